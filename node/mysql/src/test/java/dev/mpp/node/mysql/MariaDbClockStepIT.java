package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.ConsistencyRisk;
import org.junit.jupiter.api.Test;

/** Runs {@link ClockStepContract} against MariaDB. */
class MariaDbClockStepIT extends ClockStepContract {

  /** After a reboot, NTP may correct the clock between the starts of the server and the node. */
  @Test
  void reportsXaPreparedAtStartupAlthoughUptimeIsHigh() throws Exception {
    db.execute("XA START 'p'; INSERT INTO app.t (v) VALUES (1); XA END 'p'; XA PREPARE 'p'");
    db.configureSource(db);
    db.restart();
    stepForward();
    assertContains(manage(db).integrity().causeOf(ConsistencyRisk.RECOVERED_XA), "lists 1");
  }

  /** A restart resets the counter, which then says nothing about the commits before it. */
  @Test
  void savesNoFenceRecordAfterRestartWithEarlierClock() throws Exception {
    try (ManagedServerFixture server = manage(db).awaitReachable()) {
      server.promote(1);
      server.fence();
    }
    db.executeUnlogged("DELETE FROM mpp.fence_record");
    stepBack();
    db.restart();
    db.execute("SET @mpp_commits_without_ack = 0; CALL mpp.record_fence(NULL, 0)");
    assertEquals(0, db.countRows("mpp.fence_record"));
  }
}
