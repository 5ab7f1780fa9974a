package dev.mpp.node.mysql;

import org.junit.jupiter.api.Test;

/** Runs {@link ClockStepContract} against MySQL. */
@WithMySql
class MySqlClockStepIT extends ClockStepContract {

  /** The scheduler is already waiting for the old time when the fence hides the step from MPP. */
  @Test
  void fencesItselfAfterStepThatPrecededEarlierFence() throws Exception {
    db.executeLocally(
        "SET time_zone = '+00:00'; ALTER DEFINER = mppfence@localhost EVENT mpp.dead_man"
            + " ON SCHEDULE EVERY 1 SECOND STARTS NOW() - INTERVAL 1 DAY");
    db.execute("SET GLOBAL read_only = 0");
    await("the event has run", () -> !db.lastDeadManRun().isEmpty());
    stepBack();
    sleep(seconds(2));
    db.execute(db.setReadOnlySql());

    ManagedServerFixture server = manage(db).awaitReachable();
    server.promote(1);
    server.close();
    await("the dead-man switch fences the server", db::isFenced);
  }
}
