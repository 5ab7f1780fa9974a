package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.SimServer.Stall;
import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.core.model.PromotionBlocker;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which server resumes writes while the successor has a backlog (R38), on simulated time. */
@SuppressWarnings("NullAway.Init")
final class GiveBackSimulationTest {
  private static final long SECOND = 1_000 * SimWorld.MS;
  private static final int BACKLOG_SECONDS = 160;

  private final List<String> trace = new ArrayList<>();
  private SimWorld world;
  private SimService service;
  private SimServer active;

  @AfterEach
  void checkerFoundNoViolation() {
    assertEquals(List.of(), world.checker.violations(), this::trace);
  }

  @ParameterizedTest
  @CsvSource({"2,1,3", "2,1,30", "3,1,3", "2,2,3", "2,2,30", "1,2,3", "1,3,30"})
  void resumesOnRestartedServer(int sites, int servers, int downSeconds) {
    deployWithBacklog(sites, servers);
    crashWhileIdle(downSeconds);

    assertResumes();
    assertTrue(trace().contains("GIVING BACK"), this::trace);
    world.advance(20 * SECOND);
    assertEquals(Optional.of(active), service.writer(), this::trace);
    assertTrue(service.servers.stream().anyMatch(s -> s.sendsAcksTo(active)), this::trace);
  }

  @Test
  void doesNotCallGiveBackFailure() {
    deployWithBacklog(2, 1);
    crashWhileIdle(3);
    Set<String> seen = new TreeSet<>();
    for (int i = 0; i < 160; i++) {
      world.advance(50 * SimWorld.MS);
      seen.add(describeBlockers());
    }

    assertTrue(seen.toString().contains("it has given the role back"), seen::toString);
    assertFalse(seen.toString().contains("promotion failed"), seen::toString);
  }

  @Test
  void resumesAfterRebootOfWholeSite() {
    deployWithBacklog(2, 1);
    pauseClients();
    world.faults.loseSite(world.sites[active.site], true);
    world.advance(30 * SECOND);
    world.faults.heal();

    assertResumes();
  }

  @Test
  void promotesSuccessorWithoutDelayIfServerDoesNotReturn() {
    deployWithBacklog(2, 1);
    world.faults.crash(active);
    world.advance((BACKLOG_SECONDS - 2) * SECOND);

    assertTrue(service.writer().isPresent(), this::trace);
    assertFalse(trace().contains("GIVING BACK"), this::trace);
  }

  @Test
  void promotesSuccessorIfServerFailsAgainAfterGiveBack() {
    deployWithBacklog(2, 1);
    crashWhileIdle(3);
    while (!trace().contains("GIVING BACK") && world.time.now() < 40 * SECOND) {
      world.advance(10 * SimWorld.MS);
    }
    world.faults.crash(active);
    world.advance(BACKLOG_SECONDS * SECOND);

    assertNotEquals(active, service.writer().orElseThrow(), this::trace);
  }

  @Test
  void waitsForSuccessorIfCrashRecoveryTruncatedItsTransactions() {
    deployWithBacklog(2, 1);
    new BugScript(world, active).crashBeforeAckArrives();
    world.advance(2 * SECOND);
    world.faults.boot(active);

    assertWaitsForSuccessor("it lacks transactions that its successor has received");
  }

  @Test
  void resumesOncePerIncident() {
    deployWithBacklog(2, 1);
    crashWhileIdle(3);
    assertResumes();
    world.advance(15 * SECOND);
    crashWhileIdle(3);

    assertWaitsForSuccessor("already given back once");
  }

  @Test
  void resumesAgainInLaterIncident() {
    deployWithBacklog(2, 1);
    crashWhileIdle(3);
    assertResumes();
    world.advance(70 * SECOND);
    crashWhileIdle(3);

    assertResumes();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void doesNotResumeAfterStall(boolean nodeRestarts) {
    deployWithBacklog(2, 1);
    pauseClients();
    active.hangDisk(35 * SECOND, Stall.HUNG);
    world.advance(36 * SECOND);
    if (nodeRestarts) {
      world.faults.loseSite(world.sites[active.site], true);
      world.advance(5 * SECOND);
      world.faults.heal();
    } else {
      crashWhileIdle(3);
    }

    assertWaitsForSuccessor("it had stalled");
  }

  @Test
  void doesNotResumeAfterFreeze() {
    deployWithBacklog(2, 1);
    pauseClients();
    active.freeze();
    world.advance(20 * SECOND);
    active.pauseClients(5 * SECOND);
    active.thaw();
    world.advance(5 * SECOND);

    assertWaitsForSuccessor("it had stalled");
  }

  @Test
  void doesNotResumeAfterOperatorsFailover() {
    deployWithBacklog(2, 1);
    pauseClients();
    active.freeze();
    world.advance(2 * SECOND);
    active.requestFailover();
    assertTrue(world.sites[active.site].lastCommandAccepted, this::trace);
    crashWhileIdle(5);

    assertWaitsForSuccessor("");
  }

  private void deployWithBacklog(int sites, int servers) {
    SimDeployment deployment = SimDeployment.faultFree(sites, servers, 60 * SECOND);
    world = new SimWorld(deployment, 1, BugSelection.NONE, trace);
    service = world.services.getFirst();
    world.advance(15 * SECOND);
    active = service.writer().orElseThrow();
    service.servers.stream()
        .filter(s -> s != active)
        .forEach(s -> s.startLargeTransaction(BACKLOG_SECONDS * SECOND));
    world.advance(3 * SECOND);
    trace.clear();
  }

  /** Lets every commit get its ACK, so that crash recovery truncates nothing. */
  private void pauseClients() {
    active.pauseClients(3 * SECOND);
    world.advance(2 * SECOND);
  }

  private void crashWhileIdle(int downSeconds) {
    pauseClients();
    world.faults.crash(active);
    world.advance(downSeconds * SECOND);
    world.faults.boot(active);
  }

  private void assertResumes() {
    for (int seconds = 0; seconds < 8 && !active.isWritable(); seconds++) {
      world.advance(SECOND);
    }
    assertTrue(active.isWritable(), this::trace);
  }

  /** Waits beyond the hold-down, while the successor is still applying its backlog. */
  private void assertWaitsForSuccessor(String journaledReason) {
    long sinceNanos = world.time.now();
    world.advance(70 * SECOND);
    assertEquals(Optional.empty(), service.writer(), this::trace);
    assertTrue(trace().contains(journaledReason), this::trace);
    assertTrue(describeBlockers().contains(journaledReason), this::describeBlockers);
    assertFalse(active.promotedAtNanos() > sinceNanos, this::trace);
  }

  private String describeBlockers() {
    return Stream.of(world.sites)
        .flatMap(site -> site.answers().stream())
        .flatMap(answers -> answers.snapshot().localView().pools().stream())
        .flatMap(pool -> pool.blockers().stream())
        .map(PromotionBlocker::description)
        .collect(Collectors.joining("; "));
  }

  private String trace() {
    return String.join("\n", trace);
  }
}
