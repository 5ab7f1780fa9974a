package dev.mpp.core.service;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.assertEndsWith;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.diagnosis.SiteDiagnosis;
import dev.mpp.core.event.FenceDoneBuilder;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerState;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how replica progress affects an ACTIVE server that its own site cannot poll. */
final class ReplicaEvidenceTest extends ControllerFixture {
  /** A peer's poll interval plus the delivery time of its view. */
  private static final long VIEW_DELAY_MILLIS = 1600;

  private long received = 10;
  private boolean replicaConnected = true;
  private boolean peerReachable = true;

  /** Starts with an ACTIVE server and one successful poll. */
  ReplicaEvidenceTest() {
    becomeActive();
    poll(writable());
    commands.clear();
  }

  /** Advances time with renewals and peer views, and fails a poll at each interval. */
  private void failPollsFor(
      PollFailure failure, long millis, long intervalMillis, boolean replicaAdvances) {
    for (long passed = 100; passed <= millis; passed += 100) {
      advanceWithRenewals(100);
      if (peerReachable) {
        received += replicaAdvances ? 1 : 0;
        FactsBuilder replica =
            replica("0-1-" + received).from(FIRST_SERVER).threads(true, replicaConnected, true);
        receiveViewOfB(true, ServerState.STANDBY, replica);
        receiveViewOfWitness();
      }
      if (passed % intervalMillis == 0) {
        dispatch(
            new SiteEvent.PollFailed(
                SERVICE, FIRST_SERVER, failure, failure.describe("a test"), nowNanos / MS));
      }
    }
  }

  /**
   * Lets B take over without being in sync, so that only the evidence can keep the server ACTIVE.
   */
  private void useAsynchronousReplication() {
    leaseState = SiteFixtures.vacantLeaseLastActiveAt(SERVICE, A);
    start(draft -> draft.rpoZero = false, FIRST_SERVER);
    becomeActive();
    poll(writable());
    commands.clear();
  }

  private String message() {
    return poolServer(FIRST_SERVER).message();
  }

  private void assertStaysActive() {
    assertEquals(ServerState.ACTIVE, state(), this::message);
    assertNo(SiteCommand.FenceServer.class);
  }

  private void assertFailedAndFenced() {
    assertEquals(ServerState.FAILED_OFFLINE, state(), this::message);
    assertEquals(1, take(SiteCommand.FenceServer.class).size());
  }

  @Test
  void staysActiveOnLoginFailureWhileReplicaReceives() {
    failPollsFor(PollFailure.AUTHENTICATION, 10_000, 200, true);
    assertStaysActive();
    assertEquals(HealthLevel.OK_CRITICAL, poolServer(FIRST_SERVER).status());
    assertEndsWith(
        message(), "kept ACTIVE: replica " + REMOTE_SERVER + " is still receiving from it");
    failPollsFor(PollFailure.AUTHENTICATION, 2_500, 200, false);
    assertStaysActive();
    failPollsFor(PollFailure.AUTHENTICATION, 1_000, 200, false);
    assertFailedAndFenced();
  }

  /** A REVOKE is replicated, so the standby cannot be polled either. */
  @Test
  void staysActiveWhenWritableButPrivilegesAreMissing() {
    peerReachable = false;
    failPollsFor(PollFailure.MISSING_PRIVILEGES, 3_000, 200, false);
    peerReachable = true;
    failPollsFor(PollFailure.MISSING_PRIVILEGES, 60_000, 200, false);
    assertStaysActive();
    assertEndsWith(message(), "kept ACTIVE: it reports that it is writable");
    assertEndsWith(
        SiteDiagnosis.ofPool(A, view(), true).getFirst().remedy().toString(),
        "mpp mysql prepare " + FIRST_SERVER);
    failPollsFor(PollFailure.REFUSED, 1_000, 200, false);
    assertFailedAndFenced();
  }

  @Test
  void failsOnceReplicasAreKnownToReceiveNothing() {
    failPollsFor(PollFailure.TOO_MANY_CONNECTIONS, VIEW_DELAY_MILLIS + 2_500, 200, false);
    assertStaysActive();
    assertContains(message(), "waiting to see whether its replicas still receive writes");
    failPollsFor(PollFailure.TOO_MANY_CONNECTIONS, 1_000, 200, false);
    assertFailedAndFenced();
  }

  @Test
  void ignoresRemoteReplicaWhenConnectionIsRefused() {
    failPollsFor(PollFailure.REFUSED, 1_000, 200, true);
    assertFailedAndFenced();
  }

  /**
   * The cases are a firewall, the last commits of a shutdown, and a crash after a long overload.
   */
  @ParameterizedTest
  @CsvSource({"0, 2000, false", "0, 600, true", "5000, 200, true"})
  void refusalDoesNotProveServerDownWhileLocalReplicaReceives(
      long exhaustedMillis, long advancingMillis, boolean down) {
    leaseState = SiteFixtures.vacantLeaseLastActiveAt(SERVICE, A);
    start(FIRST_SERVER, SECOND_SERVER);
    becomeActive();
    poll(writable());
    for (long at = -exhaustedMillis; state() == ServerState.ACTIVE && at < 9_000; at += 200) {
      advanceWithRenewals(200);
      PollFailure failure = at < 0 ? PollFailure.TOO_MANY_CONNECTIONS : PollFailure.REFUSED;
      dispatch(new SiteEvent.PollFailed(SERVICE, FIRST_SERVER, failure, failure.describe(""), 0));
      poll(
          SECOND_SERVER,
          replica("0-1-" + (at < advancingMillis ? ++received : received)).from(FIRST_SERVER));
    }
    poll(SECOND_SERVER, replica("0-1-" + received).from(FIRST_SERVER).threads(true, false, true));
    long fence = takeLast(SiteCommand.FenceServer.class).commandId();
    dispatch(
        FenceDoneBuilder.builder()
            .service(SERVICE)
            .server(FIRST_SERVER)
            .commandId(fence)
            .outcome(FenceOutcome.DOWN)
            .micros(0)
            .detail("")
            .build());
    assertEquals(down, journal("fence").stream().anyMatch(j -> j.to().equals("FENCED")));
  }

  /** Progress reported just after the failure happened before it. */
  @Test
  void failsAtThresholdDespiteEarlierReplicaProgress() {
    useAsynchronousReplication();
    failPollsFor(PollFailure.NO_ANSWER, 900, 200, true);
    assertFailedAndFenced();
  }

  @Test
  void staysActiveWhenOnlyMppCannotReachServer() {
    useAsynchronousReplication();
    failPollsFor(PollFailure.CONNECT_TIMEOUT, 8_000, 900, true);
    assertStaysActive();
    assertEquals(8, poolServer(FIRST_SERVER).consecutiveFailures());
  }

  @Test
  void failsWhenReplicaIsConnectedButIdle() {
    useAsynchronousReplication();
    failPollsFor(PollFailure.NO_GREETING, 4_000, 900, false);
    assertFailedAndFenced();
  }

  @Test
  void overloadedServerStaysActiveUntilItsCommitsStop() {
    useAsynchronousReplication();
    failPollsFor(PollFailure.OVERLOADED, 20_000, 4_000, true);
    failPollsFor(PollFailure.OVERLOADED, 8_000, 4_000, false);
    assertStaysActive();
    Fault fault = SiteDiagnosis.ofPool(A, view(), true).getFirst();
    assertEquals(List.of("the server is overloaded"), fault.details());
    assertContains(fault.remedy().toString(), "SHOW PROCESSLIST");
    failPollsFor(PollFailure.OVERLOADED, 4_000, 4_000, false);
    assertFailedAndFenced();
  }

  @Test
  void ignoresReconnectingReplica() {
    replicaConnected = false;
    failPollsFor(PollFailure.AUTHENTICATION, 1_000, 200, true);
    assertFailedAndFenced();
  }

  @Test
  void failsWithoutWaitingWhenPeersAreUnreachable() {
    peerReachable = false;
    failPollsFor(PollFailure.AUTHENTICATION, 1_000, 200, true);
    assertFalse(state() == ServerState.ACTIVE, this::message);
  }

  @Test
  void journalsPollFailureChangesAndRecovery() {
    failPollsFor(PollFailure.NO_ANSWER, 200, 200, false);
    failPollsFor(PollFailure.NO_GREETING, 400, 200, false);
    repeat(2, () -> poll(writable()));
    List<String> transitions = journal("poll").stream().map(j -> j.from() + ">" + j.to()).toList();
    assertEquals(
        List.of(">no-answer", "no-answer>no-greeting", "no-greeting>answered"), transitions);
  }
}
