package dev.mpp.core.service.health;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.SiteDiagnosis;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.StartReplication;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.ReplicationStatus.ErrorKind;
import dev.mpp.core.model.ServerState;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests a manually configured replica whose source has purged the binary logs that it needs. */
final class PurgedReplicaTest extends ControllerFixture {
  private void pollBoth(FactsBuilder second) {
    poll(writable("0-1-1000").noSource());
    poll(
        SECOND_SERVER,
        second.from(FIRST_SERVER).threads(false, false, true).lag(OptionalLong.empty()));
  }

  /** Polls for the given time and returns how often MPP started replication. */
  private int countReplicationStarts(int minutes) {
    int starts = 0;
    for (int i = 0; i < minutes * 60; i++) {
      pollBoth(stopped().error(ErrorKind.BINLOG_PURGED, "error 1236"));
      for (StartReplication s : take(StartReplication.class)) {
        starts++;
        complete(s, false, "error 1236");
      }
      advanceWithRenewals(1000);
      // Discard accumulated commands, which every commit would otherwise scan.
      commands.removeIf(c -> !(c instanceof StartReplication || c instanceof SiteCommand.Propose));
    }
    return starts;
  }

  @Test
  void recommendsReseedAndBacksOffRetries() {
    start(ControllerFixture::circular, FIRST_SERVER, SECOND_SERVER);
    becomeActive();
    assertTrue(countReplicationStarts(10) <= 15);
    int later = countReplicationStarts(10);
    assertTrue(later >= 9 && later <= 10, "once a minute, not " + later);
    assertEquals(ServerState.FAILED_ONLINE, poolServer(SECOND_SERVER).state());
    assertContains(poolServer(SECOND_SERVER).message(), "it must be reseeded");
    assertEquals(
        "mpp rejoin 10.0.0.2:3306 --admin root",
        SiteDiagnosis.ofPool(A, view(), true).getFirst().remedy().toString());

    refusePolls(SECOND_SERVER, 1);
    advanceWithRenewals(2500);
    pollBoth(stopped("0-1-1000"));
    tick();
    assertFalse(take(StartReplication.class).isEmpty(), "it came back with a copy");
  }
}
