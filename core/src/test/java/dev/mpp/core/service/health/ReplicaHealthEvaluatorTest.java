package dev.mpp.core.service.health;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.assertEndsWith;
import static dev.mpp.core.Asserts.assertStartsWith;
import static dev.mpp.core.fixture.ControllerFixture.A;
import static dev.mpp.core.fixture.ControllerFixture.B;
import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.REMOTE_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static dev.mpp.core.fixture.ControllerFixture.TIMING;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.ServerDiagnosis;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ReplicationStatus.ErrorKind;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.pool.PollResult;
import dev.mpp.core.pool.PoolMessage;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/**
 * Tests the health evaluation of a replica that has diverged although its GTID position looks
 * valid.
 */
final class ReplicaHealthEvaluatorTest {
  private static final long SECOND = 1_000_000_000L;

  private static final String GAP = "0-1000101>1-99";

  private final ReplicaHealthEvaluator evaluator = new ReplicaHealthEvaluator(60, false, true);
  private final LocalServerState server =
      new LocalServerState(SERVICE, FIRST_SERVER, TIMING, () -> 8 * SECOND);
  private FactsBuilder active = stopped("0-1-1000107");

  private PollResult evaluateAt(int seconds, FactsBuilder facts) {
    ServerObservation source = ServerObservation.ofActive(B, REMOTE_SERVER, active.build());
    return evaluator.evaluate(server, facts.build(), Optional.of(source), seconds * SECOND);
  }

  private void assertHealthyAt(int seconds, FactsBuilder facts) {
    assertEquals(PollResult.HEALTHY, evaluateAt(seconds, facts), "at " + seconds);
  }

  private PollResult.ReplicationFailure assertFailsAt(int seconds, FactsBuilder facts) {
    return assertInstanceOf(PollResult.ReplicationFailure.class, evaluateAt(seconds, facts));
  }

  private static FactsBuilder diverged() {
    return withIoThreadStopped("").error(ErrorKind.DIVERGED, "error 1236: it never had 0-1-105");
  }

  private static FactsBuilder withIoThreadStopped(String error) {
    return stopped("0-1-105").threads(false, false, true).error(error);
  }

  @Test
  void reportsDivergenceAfterGraceAndDuringRetry() {
    assertHealthyAt(10, diverged());
    assertFalse(server.divergence.isErrant(), "the error may be of an earlier role");
    PollResult.ReplicationFailure failure = assertFailsAt(13, diverged());
    assertContains(
        failure.error(), "has diverged from ACTIVE " + REMOTE_SERVER, "it never had 0-1-105");
    assertTrue(server.divergence.isErrant(), "it is not promoted even if no server is ACTIVE");
    assertEquals(
        failure, evaluateAt(14, withIoThreadStopped("")), "its receiver was just started again");
  }

  @Test
  void requiresReseedAfterUnloggedWritesAlthoughNoGtidIsErrant() {
    assertHealthyAt(10, replica("0-1-105"));
    FactsBuilder unlogged = replica("0-1-105").withRisk(ConsistencyRisk.UNLOGGED_WRITES);
    assertContains(assertFailsAt(11, unlogged).error(), "reseeded after a backup");
    assertTrue(server.divergence.isErrant(), "MPP does not start its replication");
  }

  @Test
  void forgetsOldErrorOnceReplicationRuns() {
    assertHealthyAt(10, diverged());
    assertHealthyAt(12, replica("0-1-105"));
    assertHealthyAt(20, withIoThreadStopped(""));
    assertEquals(
        "replication I/O thread is not running",
        assertFailsAt(24, withIoThreadStopped("")).error());
    assertFalse(server.divergence.isErrant());
  }

  /** {@code mpp recover} alone fixes none of the first three causes. */
  @Test
  void remedyMatchesCause() {
    String rejoin = "mpp rejoin " + FIRST_SERVER + " --admin root";
    assertEquals(rejoin, remedy(diverged()));
    assertEquals(rejoin, remedy("SSL is required, but the server has none"));
    assertStartsWith(remedy("the disk is full"), "fix the reported error, then run mpp recover");
    assertStartsWith(
        remedy(assertFailsAt(90, stopped("0-1-105").connecting())),
        "make sure that " + FIRST_SERVER + " can connect and log in to its source");

    active.gap(GAP);
    assertHealthyAt(100, replica("0-1-105"));
    PollResult errant = evaluateAt(110, replica("0-1-105"));
    assertEquals(HealthCause.Kind.ERRANT_TRANSACTIONS.withDetail("0-1-100..105"), errant.cause());
    assertStartsWith(remedy(errant), "review the transactions: mpp server errant " + FIRST_SERVER);
  }

  @Test
  void advisesWaitingOnlyIfMppWillStartReplication() {
    assertHealthyAt(10, withIoThreadStopped(""));
    assertStartsWith(remedy(assertFailsAt(14, withIoThreadStopped(""))), "wait for MPP to start");

    ServerObservation source = ServerObservation.ofActive(B, REMOTE_SERVER, active.build());
    PollResult whilePaused =
        new ReplicaHealthEvaluator(60, false, /* repairing= */ false)
            .evaluate(server, withIoThreadStopped("").build(), Optional.of(source), 15 * SECOND);
    assertStartsWith(remedy(whilePaused), "fix the reported error");

    server.replicationRetry.setNeedsOperator(true);
    assertStartsWith(remedy(assertFailsAt(16, withIoThreadStopped(""))), "fix the reported error");
  }

  private String remedy(String error) {
    return remedy(withIoThreadStopped(error));
  }

  private String remedy(FactsBuilder facts) {
    assertHealthyAt(10, replica("0-1-105"));
    assertHealthyAt(11, facts);
    return remedy(evaluateAt(15, facts));
  }

  @Test
  void recommendsWaitingForLaggingReturnedServer() {
    PollResult lags = evaluateAt(10, replica("0-1-105").lag(OptionalLong.of(4000)));
    assertStartsWith(remedy(lags, ServerState.FAILED_OFFLINE), "wait; if the lag keeps growing");
  }

  @Test
  void recommendsRemovingConfiguredDelay() {
    FactsBuilder late = replica("0-1-105").lag(OptionalLong.of(4000)).withDelay(3600);
    server.polls.replaceFacts(late.build());
    assertEndsWith(remedy(evaluateAt(10, late)), "set its replication delay to 0");
  }

  private String remedy(PollResult failure) {
    return remedy(failure, ServerState.FAILED_ONLINE);
  }

  private String remedy(PollResult failure, ServerState state) {
    server.health.recordDiagnosis(failure.cause());
    PoolState.Server failed =
        PoolState.Server.of(
            FIRST_SERVER,
            ServerType.PRIMARY,
            4,
            HealthLevel.FAIL,
            HealthLevel.FAIL,
            state,
            PoolMessage.of("any words"));
    return ServerDiagnosis.findFault(A, server.toView(failed, 0, Optional.empty()))
        .orElseThrow()
        .remedy()
        .toString();
  }

  @Test
  void failsReplicaOfDifferentFlavor() {
    FactsBuilder mySql = replica("3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5");
    assertContains(
        assertFailsAt(10, mySql).error(), "replication between MySQL and MariaDB is not supported");
  }

  /** The source reports no error, and both replication threads run. */
  @Test
  void detectsRunningReplicaPositionedInGtidGap() {
    active.gap(GAP);
    assertHealthyAt(10, replica("0-1-105")); // The ACTIVE server's position may be out of date.
    assertHealthyAt(17, replica("0-1-105"));
    assertEndsWith(assertFailsAt(18, replica("0-1-105")).error(), "does not have: 0-1-100..105");
    assertTrue(server.divergence.isErrant());
    assertFalse(server.errantDetector.isClean(), "not proven");
  }

  /** The ACTIVE server's observed position always lags slightly. */
  @Test
  void toleratesReplicaAheadOfStaleSourcePosition() {
    for (int second = 10; second < 60; second++) {
      active = stopped("0-1-" + (1_999_997 + second));
      assertHealthyAt(second, replica("0-1-" + (2_000_000 + second)));
      assertEquals(second > 12, server.errantDetector.isClean(), "at " + second);
    }
    active = stopped("0-1-2000070");
    assertHealthyAt(60, replica("0-1-2000070,0-2-5"));
    active = stopped("0-1-2000080");
    assertEndsWith(
        assertFailsAt(68, replica("0-1-2000075,0-2-5")).error(), "does not have: 0-2-1..5");
  }

  @Test
  void detectsErrantTransactionsWithIoThreadStopped() {
    active.gap(GAP);
    assertHealthyAt(10, withIoThreadStopped(""));
    assertFalse(
        server.errantDetector.isClean(), "it may have received it after the ACTIVE was polled");
    assertEndsWith(
        assertFailsAt(18, withIoThreadStopped("")).error(), "does not have: 0-1-100..105");
  }
}
