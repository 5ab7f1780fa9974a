package dev.mpp.core.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.plan.Sites;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Candidates whose data lack what another candidate has are passed over, and nobody else is. */
final class PassedOverTest {
  private static final NodeAddress FIRST = NodeAddress.parse("10.0.0.1:3306");
  private static final NodeAddress SECOND = NodeAddress.parse("10.0.0.2:3306");
  private static final NodeAddress THIRD = NodeAddress.parse("10.0.0.3:3306");

  private PoolState state =
      PoolState.initial(PoolConfig.failover("p", Sites.members(List.of(FIRST, SECOND, THIRD))));

  /** Returns the nodes that it has commands for. */
  private List<NodeAddress> step(PoolEvent event) {
    PoolStep step = state.step(event);
    state = step.state();
    return step.commands().stream().map(PoolCommand::node).toList();
  }

  private void healthy(NodeAddress... nodes) {
    for (NodeAddress n : nodes) {
      assertEquals(List.of(), step(new PoolEvent.Polled(Map.of(n, PollResult.HEALTHY))));
    }
  }

  private List<NodeAddress> permitted(NodeAddress... behind) {
    state = state.withBehind(Set.of(behind));
    return step(new PoolEvent.Permission(true, "lease"));
  }

  @Test
  void theFirstThatIsNotBehind() {
    healthy(FIRST, SECOND, THIRD);
    assertEquals(List.of(SECOND), permitted(FIRST, THIRD));
  }

  @Test
  void thePrimaryIsPassedOverToo() {
    healthy(FIRST, SECOND, THIRD);
    assertEquals(List.of(THIRD), permitted(FIRST, SECOND));
  }

  @Test
  void theOrderWithoutAnybodyBehind() {
    healthy(FIRST, SECOND, THIRD);
    assertEquals(List.of(FIRST), permitted());
  }

  @Test
  void oneThatIsBehindNobodyWhoCouldBePromotedIsPromoted() {
    healthy(FIRST);
    assertEquals(List.of(FIRST), permitted(FIRST));
  }

  /** It is judged within a few polls, and may have more than all of them. */
  @Test
  void oneAboveThatIsStillJudgedIsWaitedFor() {
    healthy(SECOND, THIRD);
    assertEquals(List.of(), permitted(SECOND));
    healthy(FIRST);
    assertEquals(List.of(FIRST), step(new PoolEvent.Polled(Map.of(FIRST, PollResult.HEALTHY))));
  }
}
