package dev.mpp.core.service;

import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.event.SiteCommand.StartReplication;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.model.ServerState;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests what a standby's node repeats and reports when its server rejects a command. */
final class ReplicationCommandFailureTest extends ControllerFixture {
  private static final String SHUTDOWN = "Server shutdown in progress";

  private StartReplication findReplicationStopped() {
    completeStartup();
    makeActive(nextOriginOfB());
    receiveViewOfB(false, ServerState.ACTIVE, writable("0-9-50"));
    poll(stopped("0-9-40"));
    return takeFirst(StartReplication.class);
  }

  @Test
  void sendsNothingToServerThatIsShuttingDown() {
    StartReplication start = findReplicationStopped();
    refusePolls(FIRST_SERVER, 1);
    complete(start, false, SHUTDOWN);
    refusePolls(FIRST_SERVER, 1);
    tick(500);
    assertReplicationNotStarted(lastDecision());
  }

  /** A failed poll ends the backoff of repairs, because the server may return with other data. */
  @Test
  void backsOffWhilePollsFailAndSucceedInTurn() {
    complete(findReplicationStopped(), false, SHUTDOWN);
    int starts = 0;
    for (int i = 0; i < 100; i++) {
      tick(20);
      refusePolls(FIRST_SERVER, 1);
      poll(stopped("0-9-40"));
      for (StartReplication start : take(StartReplication.class)) {
        complete(start, false, SHUTDOWN);
        starts++;
      }
    }
    assertTrue(starts >= 1 && starts <= 3, starts + " starts in 2 s");
  }

  @Test
  void journalsOnlyFailureOfRejectedStart() {
    complete(findReplicationStopped(), false, SHUTDOWN);
    assertEquals(List.of("could not start replication: " + SHUTDOWN), replicationEntries());
  }

  @Test
  void journalsStartOnceServerHasConfirmedIt() {
    StartReplication start = findReplicationStopped();
    assertEquals(List.of(), replicationEntries());
    complete(start);
    assertEquals(List.of("replication was stopped; started"), replicationEntries());
  }

  private List<String> replicationEntries() {
    return journal("replication").stream().map(AppendJournal::message).toList();
  }
}
