package dev.mpp.core.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.State;
import dev.mpp.core.pool.PoolState;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** A replica of an administrator's whose source no longer has the binary logs that it needs. */
final class PurgedReplicaTest extends HandPlay {
  private static final NodeAddress SECOND = NodeAddress.parse("10.0.0.2:3306");

  PurgedReplicaTest() {
    super(false, NODE, SECOND);
  }

  private static ServerFacts facts(String executed, boolean readOnly, Optional<String> error) {
    GtidSet gtids = GtidSet.parse(executed);
    return new ServerFacts(
        "11.4",
        readOnly,
        gtids,
        error.map(
            e ->
                new ServerFacts.Replication(
                    NODE.toString(), false, false, true, e, OptionalLong.empty(), gtids)),
        ServerFacts.SemiSync.OFF,
        true);
  }

  /** Polls for so many minutes; returns how often its replication was started. */
  private int started(int minutes) {
    int starts = 0;
    for (int i = 0; i < minutes * 60; i++) {
      poll(NODE, facts("0-1-1000", false, Optional.empty()));
      String refused = ServerFacts.Replication.PURGED + "error 1236";
      poll(SECOND, facts("0-1-10", true, Optional.of(refused)));
      for (SiteCommand.StartReplication s : take(SiteCommand.StartReplication.class)) {
        starts++;
        event(new SiteEvent.ChangeDone(S, SECOND, s.commandId(), false, "error 1236"));
      }
      for (int tenth = 0; tenth < 10; tenth++) {
        at(now / MS + 100);
        commit();
      }
      // Each commit would look through all that piled up.
      commands.removeIf(
          c -> !(c instanceof SiteCommand.StartReplication || c instanceof SiteCommand.Propose));
    }
    return starts;
  }

  @Test
  void isSaidToNeedACopyAndAskedLessAndLess() {
    becomeActive();
    assertTrue(started(10) <= 15);
    int later = started(10);
    assertTrue(later >= 9 && later <= 10, "once a minute, not " + later);
    PoolState.Node second = controller.pool(S).node(SECOND).orElseThrow();
    assertEquals(State.FAILED_ONLINE, second.state());
    assertTrue(
        second.message().contains("mpp rejoin 10.0.0.2:3306 --copy"), () -> second.message());
    event(new SiteEvent.NodeUnreachable(S, SECOND, "refused", true, 0));
    for (int tenth = 0; tenth < 25; tenth++) {
      at(now / MS + 100);
      commit();
    }
    poll(NODE, facts("0-1-1000", false, Optional.empty()));
    poll(SECOND, facts("0-1-1000", true, Optional.of("")));
    event(new SiteEvent.Tick());
    assertFalse(take(SiteCommand.StartReplication.class).isEmpty(), "it came back with a copy");
  }
}
