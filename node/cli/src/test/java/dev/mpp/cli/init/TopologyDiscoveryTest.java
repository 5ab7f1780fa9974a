package dev.mpp.cli.init;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.check.Severity;
import dev.mpp.core.model.ServerAddress;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the limit on the number of servers, which counts unreachable servers too. */
class TopologyDiscoveryTest {
  private final InitFindings findings = new InitFindings();
  private int connectionAttempts;

  @Test
  void acceptsFiftyNineServers() throws InterruptedException {
    discover(59);
    assertFalse(findings.hasSeverity(Severity.ERROR));
  }

  @ParameterizedTest
  @ValueSource(ints = {60, 1_000})
  void stopsConnectingAtSixtiethServer(int servers) throws InterruptedException {
    discover(servers);
    assertContains(findings.toLines().toString(), "more than 59 servers");
    assertEquals(60, connectionAttempts);
  }

  private void discover(int servers) throws InterruptedException {
    TopologySurvey.Opener unreachable =
        _ -> {
          connectionAttempts++;
          throw new IOException("connection timed out");
        };
    try (var discovery = new TopologyDiscovery(unreachable, findings, List.of(), List.of())) {
      discovery.discoverFrom(
          IntStream.rangeClosed(1, servers)
              .mapToObj(p -> new ServerAddress("192.0.2.1", p))
              .toList());
    }
  }
}
