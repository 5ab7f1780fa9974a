package dev.mpp.core.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.model.ServerAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that a candidate is skipped exactly when it lacks data that another candidate has. */
final class LaggingCandidateTest {
  private static final ServerAddress FIRST = ServerAddress.parse("10.0.0.1:3306");
  private static final ServerAddress SECOND = ServerAddress.parse("10.0.0.2:3306");
  private static final ServerAddress THIRD = ServerAddress.parse("10.0.0.3:3306");

  private PoolState state =
      PoolState.initial(
          PoolConfig.failover("p", SiteFixtures.members(List.of(FIRST, SECOND, THIRD))));

  /** Applies the event and returns the servers that received commands. */
  private List<ServerAddress> step(PoolEvent event) {
    PoolStep step = state.apply(event);
    state = step.state();
    return step.commands().stream().map(PoolCommand::server).toList();
  }

  private void pollHealthy(ServerAddress... servers) {
    for (ServerAddress n : servers) {
      assertEquals(List.of(), step(new PoolEvent.Polled(Map.of(n, PollResult.HEALTHY))));
    }
  }

  private List<ServerAddress> grantLeaseWithLagging(ServerAddress... behind) {
    state = state.withBehind(Set.of(behind));
    return step(new PoolEvent.WritePermission(true, "lease"));
  }

  @Test
  void promotesFirstServerThatIsNotBehind() {
    pollHealthy(FIRST, SECOND, THIRD);
    assertEquals(List.of(SECOND), grantLeaseWithLagging(FIRST, THIRD));
  }

  @Test
  void skipsPrimaryThatIsBehind() {
    pollHealthy(FIRST, SECOND, THIRD);
    assertEquals(List.of(THIRD), grantLeaseWithLagging(FIRST, SECOND));
  }

  @Test
  void usesPoolOrderWhenNoServerIsBehind() {
    pollHealthy(FIRST, SECOND, THIRD);
    assertEquals(List.of(FIRST), grantLeaseWithLagging());
  }

  @Test
  void promotesLaggingServerWhenNoOtherIsEligible() {
    pollHealthy(FIRST);
    assertEquals(List.of(FIRST), grantLeaseWithLagging(FIRST));
  }

  /** That server will be evaluated within a few polls and may have the most data. */
  @Test
  void waitsForHigherRankedServerInUnknownState() {
    pollHealthy(SECOND, THIRD);
    assertEquals(List.of(), grantLeaseWithLagging(SECOND));
    pollHealthy(FIRST);
    assertEquals(List.of(FIRST), step(new PoolEvent.Polled(Map.of(FIRST, PollResult.HEALTHY))));
  }
}
