package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.readiness.ChannelOptions;
import dev.mpp.core.readiness.ServerProfileBuilder;
import dev.mpp.node.mysql.check.FragmentState;
import dev.mpp.node.mysql.check.RequirementsBuilder;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerInspector;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.servers.SteppableClock;
import java.sql.Connection;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Steps the wall clock of a real server forward, and back to before the server's start. */
abstract class ClockStepContract extends RealServerTestBase {
  ServerProcess db;
  private SteppableClock clock;

  @BeforeEach
  void startServer() throws Exception {
    db = startPrepared(61);
    db.prepareAgain(); // The schedule of the dead-man event starts now.
    clock = db.restartWithOwnClock();
  }

  final void stepBack() throws Exception {
    clock.stepBack();
    awaitServerTime("< " + Instant.now().minus(seconds(300)).getEpochSecond());
  }

  final void stepForward() throws Exception {
    clock.stepForward();
    awaitServerTime("> " + Instant.now().plus(seconds(300)).getEpochSecond());
  }

  private void awaitServerTime(String comparison) throws Exception {
    await("the clock has stepped", () -> db.evaluatesTrue("UNIX_TIMESTAMP() " + comparison));
  }

  /** Polls on a new connection, as a restarted node does. */
  private ServerFacts pollAsNewNode() throws Exception {
    try (ManagedServerFixture server = manage(db)) {
      return server.facts();
    }
  }

  @Test
  void answersPollsAndTellsStepsFromRestarts() throws Exception {
    ServerFacts before = pollAsNewNode();
    stepBack();
    assertEquals(before.bootTimeSeconds(), pollAsNewNode().bootTimeSeconds());
    stepForward();
    assertEquals(before.bootTimeSeconds(), pollAsNewNode().bootTimeSeconds());
    stepBack();
    db.restart();
    assertTrue(pollAsNewNode().hasRestartedSince(before));
  }

  @Test
  void tellsClockThatWasSetBackFromPostponedEvent() throws Exception {
    stepBack();
    assertEquals(List.of(), findSchemaProblems());

    db.executeLocally(
        "SET time_zone = '+00:00'; ALTER DEFINER = mppfence@localhost EVENT mpp.dead_man"
            + " ON SCHEDULE EVERY 1 SECOND STARTS NOW() + INTERVAL 5 MINUTE");
    assertContains(findSchemaProblems().toString(), "not currently scheduled to run every second");
  }

  @Test
  void doesNotMistakeClockThatWasSetBackForPasswordChange() throws Exception {
    db.executeLocally("ALTER USER repl@'%' IDENTIFIED BY 'repl'");
    stepBack();
    ServerProcess replica = startPrepared(62);
    replica.configureSource(db);
    replica.executeInDialect("START SLAVE");
    await("the replica connects", () -> db.countSessions("COMMAND LIKE 'Binlog Dump%'") == 1);
    assertContains(inspect().toString(), "MPP does not know the password");
  }

  private List<Finding> findSchemaProblems() throws Exception {
    return inspect().stream().filter(f -> f.check().equals(CheckId.MPP_SCHEMA)).toList();
  }

  /** Runs the readiness checks, for a service whose replication the operator manages. */
  private List<Finding> inspect() throws Exception {
    ServerAddress replica = new ServerAddress("127.0.0.2", 3306);
    var channels = Map.of(replica, new ChannelOptions("repl", false, "", false, false));
    var requirements =
        RequirementsBuilder.builder()
            .managerUser("mpp")
            .semiSync(true)
            .rpoZero(true)
            .blocksAccounts(false)
            .kind(ServiceKind.FAILOVER)
            .servers(Set.of(db.address(), replica))
            .usage(ServerCheck.ServerUsage.CANDIDATE)
            .allowedUntestedSeries(List.of())
            .adminAccounts(List.of())
            .outsideChannels(List.of())
            .build();
    var expected =
        new ServerInspector.Expectations(
            requirements,
            MANAGER,
            Optional.empty(),
            channels,
            Optional::empty,
            FragmentState.INSTALLED);
    var profile =
        ServerProfileBuilder.builder()
            .service(new ServiceName("db.example.com"))
            .address(db.address())
            .version("")
            .sections(Map.of())
            .build();
    try (ServerSession session = ServerSession.open(db.address(), MANAGER, DEFAULT_TIMEOUT)) {
      return new ServerInspector()
          .inspect(session, profile, expected, System.nanoTime())
          .findings();
    }
  }

  /** MySQL's scheduler sleeps on a standby, so MPP cannot notice the step before the promotion. */
  @Test
  void fencesItselfIfNodeDiesRightAfterPromotion() throws Exception {
    ManagedServerFixture server = manage(db).awaitReachable();
    server.awaitDeadMan();
    stepBack();
    if (mariaDb) {
      server.awaitFacts("MPP notices the step", facts -> !facts.deadManWorking());
      server.awaitDeadMan();
    }
    server.promote(1);
    server.close();
    await("the dead-man switch fences the server", db::isFenced);
  }

  /** MySQL's last run repeats meanwhile, but only scheduled runs renew the failsafe permit. */
  @Test
  void restartsScheduleOfActiveServer() throws Exception {
    ManagedServerFixture server = manage(db).awaitReachable();
    server.awaitDeadMan();
    server.promote(1);
    await("the event has run", () -> !db.lastDeadManRun().isEmpty());
    sleep(seconds(2)); // A run has found the server writable.
    stepBack();
    String hasRunAgain =
        "LAST_EXECUTED <= UTC_TIMESTAMP() FROM information_schema.EVENTS"
            + " WHERE EVENT_NAME = 'dead_man'";
    server.awaitFacts("the scheduler starts runs again", _ -> db.evaluatesTrue(hasRunAgain));
    assertFalse(db.isReadOnly());
  }

  @Test
  void refusesPromotionWhoseAgeIsUnknown() throws Exception {
    try (ServerSession session = ServerSession.open(db.address(), MANAGER, DEFAULT_TIMEOUT)) {
      Connection manager = session.connection();
      Rows.query(manager, "DO GET_LOCK('mpp_lease', 10)");
      String sentAt = Rows.queryValue(manager, "SELECT SYSDATE(6)");
      stepBack();
      String call =
          "CALL mpp.promote_server('orders', %s, ?, 1000000)"
              .formatted(byFlavor("1, 1, 'site1'", "1"));
      assertContains(Rows.text(Rows.queryRow(manager, call, sentAt), "verdict"), "deadline");
      assertTrue(db.isFenced());
    }
  }

  @Test
  void keepsSoleServerWritableUntilItRestarts() throws Exception {
    stepBack();
    ManagedServerFixture server = manage(db).awaitReachable();
    server.awaitDeadMan();
    server.promote(1);
    server.assertSucceeds(new ServerCommand.StayWritableUnmanaged(List.of()));
    server.close();
    sleep(seconds(6));
    assertFalse(db.isReadOnly());

    db.restart();
    db.execute("SET GLOBAL read_only = 0");
    await("the dead-man switch fences the server", db::isFenced);
  }
}
