package dev.mpp.core.service.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the warnings for replication chains that do not lead to the ACTIVE server. */
final class ReplicationSourceWarningsTest {
  /** Creates a server view. An empty {@code source} means that the server has none. */
  private static ServerView server(String host, ServerState state, String source) {
    FactsBuilder facts =
        (state == ServerState.ACTIVE ? FactsBuilder.writable("") : FactsBuilder.stopped(""))
            .replicating();
    facts = source.isEmpty() ? facts.noSource() : facts.from(new ServerAddress(source, 3306));
    return SiteFixtures.serverView(
        new ServerAddress(host, 3306), state, facts, 0, SiteView.ViewId.NONE);
  }

  private static List<String> warnings(ServerView... servers) {
    return ReplicationSourceWarnings.of(new ServiceName("orders.example.com"), List.of(servers))
        .stream()
        .map(NodeWarning::message)
        .toList();
  }

  @Test
  void acceptsChainOrRingLeadingToActive() {
    assertEquals(
        List.of(),
        warnings(
            server("10.1.0.1", ServerState.ACTIVE, "10.3.0.1"),
            server("10.2.0.1", ServerState.STANDBY, "10.1.0.1"),
            server("10.3.0.1", ServerState.STANDBY, "10.2.0.1"),
            server("10.3.0.2", ServerState.FAILED_ONLINE, "")));
  }

  @Test
  void warnsOfUnknownSourceAndDetachedCycle() {
    assertEquals(
        List.of(
            "orders.example.com: 10.2.0.1:3306 replicates from db7:3306, which is not in"
                + " mpp.yml: MPP cannot tell whether that chain leads to ACTIVE 10.1.0.1:3306",
            "orders.example.com: 10.3.0.1:3306 (through 10.2.0.1:3306) replicates from"
                + " db7:3306, which is not in mpp.yml: MPP cannot tell whether that chain"
                + " leads to ACTIVE 10.1.0.1:3306",
            "orders.example.com: 10.4.0.1:3306 replicates from 10.4.0.2:3306 instead of"
                + " ACTIVE 10.1.0.1:3306",
            "orders.example.com: 10.4.0.2:3306 replicates from 10.4.0.1:3306 instead of"
                + " ACTIVE 10.1.0.1:3306"),
        warnings(
            server("10.1.0.1", ServerState.ACTIVE, ""),
            server("10.2.0.1", ServerState.STANDBY, "db7"),
            server("10.3.0.1", ServerState.STANDBY, "10.2.0.1"),
            server("10.4.0.1", ServerState.STANDBY, "10.4.0.2"),
            server("10.4.0.2", ServerState.STANDBY, "10.4.0.1")));
  }

  @Test
  void doesNotWarnWithoutActiveServer() {
    assertEquals(List.of(), warnings(server("10.2.0.1", ServerState.STANDBY, "db7")));
  }
}
