package dev.mpp.chaos.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests caching and name server fallback in {@link StubResolver}. */
class StubResolverTest {
  private static final String NAME = "db.example.com";

  @Test
  void cachesAnswerForItsTtl() throws IOException {
    try (StubDns dns = new StubDns("127.0.1.1", 60)) {
      dns.setAddress("127.0.1.1");
      StubResolver resolver =
          new StubResolver(NAME, List.of(nameServerClient("127.0.1.1", dns)), 0);
      assertEquals(Optional.of("127.0.1.1"), resolver.resolve());
      dns.setAddress("127.0.2.1");
      assertEquals(Optional.of("127.0.1.1"), resolver.resolve());
      assertEquals(1, dns.queryCount());
    }
  }

  @Test
  void doesNotCacheZeroTtl() throws IOException {
    try (StubDns dns = new StubDns("127.0.1.1", 0)) {
      dns.setAddress("127.0.1.1");
      StubResolver resolver =
          new StubResolver(NAME, List.of(nameServerClient("127.0.1.1", dns)), 0);
      assertEquals(Optional.of("127.0.1.1"), resolver.resolve());
      dns.setAddress("127.0.2.1");
      assertEquals(Optional.of("127.0.2.1"), resolver.resolve());
    }
  }

  @Test
  void sticksToNextNameServerAfterFailure() throws IOException {
    try (StubDns failing = new StubDns("127.0.1.1", 0);
        StubDns good = new StubDns("127.0.2.1", 0)) {
      good.setAddress("127.0.2.1");
      StubResolver resolver =
          new StubResolver(
              NAME,
              List.of(nameServerClient("127.0.1.1", failing), nameServerClient("127.0.2.1", good)),
              0);
      assertEquals(Optional.of("127.0.2.1"), resolver.resolve());
      assertEquals(Optional.of("127.0.2.1"), resolver.resolve());
      assertEquals(1, failing.queryCount());
    }
  }

  @Test
  void returnsEmptyWhenAllNameServersFail() throws IOException {
    try (StubDns dns = new StubDns("127.0.1.1", 0)) {
      StubResolver resolver =
          new StubResolver(NAME, List.of(nameServerClient("127.0.1.1", dns)), 0);
      assertEquals(Optional.empty(), resolver.resolve());
    }
  }

  private static NameServerClient nameServerClient(String address, StubDns dns) {
    return new NameServerClient(address, dns.port(), Duration.ofSeconds(2));
  }
}
