package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.CommitPacing;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.pacing.PacingRule;
import dev.mpp.node.admin.server.ServerUninstaller;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a real server delays commits on request, and that the delay always ends. */
abstract class PacingContract extends RealServerTestBase {
  private static final CommitPacing MAXIMUM =
      new CommitPacing(PacingRule.MAX_DELAY_MICROS, false, "");

  /** The operator's delay and group size. */
  private static final String OWN_SETTINGS = "300 7";

  private final String delayVariable =
      byFlavor("binlog_commit_wait_usec", "binlog_group_commit_sync_delay");
  private final String countVariable =
      byFlavor("binlog_commit_wait_count", "binlog_group_commit_sync_no_delay_count");

  private ServerProcess db;
  private long epoch;
  private ManagedServerFixture server;
  private DeadManLockRenewer renewals;

  @BeforeAll
  void startServer() throws Exception {
    db = startPrepared(73);
  }

  @BeforeEach
  void promoteAndPace() throws Exception {
    db.execute("SET GLOBAL %s = 300, GLOBAL %s = 7".formatted(delayVariable, countVariable));
    server = wrap(db.manage(seconds(3), millis(500)));
    renewals = new DeadManLockRenewer(server);
    server.awaitSessions(db);
    server.assertSucceeds(promoteCommand(++epoch));
    pace(MAXIMUM);
    assertTrue(settings().startsWith("50000 97"), settings());
  }

  @AfterEach
  void close() throws Exception {
    renewals.close();
    server.releaseDeadManLock();
    server.perform(ManagedServerFixture.FENCE, DEFAULT_TIMEOUT);
  }

  private void pace(CommitPacing pacing) throws Exception {
    await("the server accepts " + pacing, () -> server.delegate.paceCommits(pacing));
  }

  private String settings() throws SQLException {
    return db.queryValue(
        "SELECT CONCAT(@@GLOBAL.%s, ' ', @@GLOBAL.%s)".formatted(delayVariable, countVariable));
  }

  private void awaitOwnSettings() throws Exception {
    await("the operator's settings are restored", () -> settings().equals(OWN_SETTINGS));
  }

  @Test
  void reportsWarningAfterEndingDelay() throws Exception {
    var ended = new CommitPacing(0, true, "");
    await(
        "polls report the warning",
        () -> server.delegate.paceCommits(ended) && server.vitals().pacing().equals(ended));
    assertEquals(OWN_SETTINGS, settings());
  }

  @Test
  void delaysCommitsAndRestoresOperatorSettings() throws Exception {
    await(
        "a heartbeat is delayed, but counts as a normal commit",
        () -> {
          pace(MAXIMUM);
          CommitProbe probe = server.vitals().commitProbe();
          return probe.outcome() == CommitProbe.Outcome.DONE
              && probe.millis() >= 50
              && probe.detail().isEmpty()
              && server.vitals().pacing().equals(MAXIMUM);
        });
    long commitCount = server.delegate.readCommitCount().orElseThrow();
    await("the count rises", () -> server.delegate.readCommitCount().orElse(0) > commitCount);
    pace(CommitPacing.NONE);
    assertEquals(OWN_SETTINGS, settings());
    assertEquals(CommitPacing.NONE, server.vitals().pacing());
  }

  @Test
  void endsDelayThatIsNotRenewed() throws Exception {
    awaitOwnSettings();
    assertFalse(db.isReadOnly());
  }

  @Test
  void keepsValueThatOperatorSetsMeanwhile() throws Exception {
    db.execute("SET GLOBAL " + delayVariable + " = 400");
    pace(MAXIMUM);
    pace(CommitPacing.NONE);
    assertEquals("400 7", settings());
  }

  @Test
  void removesDelayAfterFenceAndRefusesNewOne() throws Exception {
    server.fence();
    server.awaitReachable();
    awaitOwnSettings();
    assertFalse(server.delegate.paceCommits(MAXIMUM));
    assertEquals(OWN_SETTINGS, settings());
  }

  /** {@code mpp service release} drops the dead-man event before the delay has expired. */
  @Test
  void uninstallRestoresOperatorSettings() throws Exception {
    try (ServerSession admin = db.openAdminSession()) {
      pace(MAXIMUM);
      server.assertSucceeds(new ServerCommand.Release());
      ServerUninstaller.plan(admin, List.of()).apply();
      assertEquals(OWN_SETTINGS, settings());
    } finally {
      db.prepareAgain();
    }
  }

  /** MySQL runs no more events after this fence. */
  @Test
  void removesDelayWhenDeadManSwitchFences() throws Exception {
    renewals.close();
    server.close();
    await("the dead-man switch fences", db::isFenced);
    awaitOwnSettings();
  }

  @Test
  void ignoresSavedSettingsAfterRestart() throws Exception {
    db.kill();
    db.restart();
    String configured = settings();
    pace(CommitPacing.NONE);
    assertEquals(byFlavor("100000 0", "0 0"), configured);
    assertEquals(configured, settings());
  }

  @Test
  void reportsMissingProcedure() throws Exception {
    db.executeUnlogged("DROP PROCEDURE mpp.pace_commits");
    try {
      await(
          "the error is reported",
          () ->
              !server.delegate.paceCommits(MAXIMUM)
                  && server.vitals().pacing().error().contains("mpp mysql prepare"));
      awaitOwnSettings();
    } finally {
      db.prepareAgain();
    }
  }
}
