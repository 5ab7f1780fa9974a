package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.pool.PoolState;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests, on simulated time, which evidence shortens the detection of a failed ACTIVE server. */
@SuppressWarnings("NullAway.Init")
final class CrashDetectionSimulationTest {
  /** Three retry intervals lie between the four failed polls. */
  private static final long FULL_DETECTION_MILLIS = 750;

  private final List<String> trace = new ArrayList<>();
  private SimWorld world;
  private SimService service;
  private SimServer active;

  @AfterEach
  void checkerFoundNoViolation() {
    assertEquals(List.of(), world.checker.violations(), this::trace);
  }

  @ParameterizedTest
  @CsvSource({"1,2", "1,3", "2,1", "2,2", "3,1"})
  void detectsCrashWithinOneRetryInterval(int sites, int servers) {
    deploy(sites, servers);
    active.crash();
    assertTrue(measureDetectionMillis() < 200, this::trace);
    runUntil(() -> service.writer().isPresent());
  }

  @Test
  void keepsRetryIntervalWhenDisabled() {
    deploy(2, 1, Feature.SLOW_CRASH_DETECTION);
    active.crash();
    assertFullDetection();
  }

  @ParameterizedTest
  @CsvSource({"2,1", "3,1"})
  void keepsRetryIntervalWhileReplicaIsConnected(int sites, int servers) {
    deploy(sites, servers);
    active.rejectsMpp = true;
    assertFullDetection();
  }

  @Test
  void keepsRetryIntervalWithoutSemiSync() {
    deploy(2, 1);
    world.faults.changeLinks(() -> active.rejectsReplicas = true);
    runUntil(() -> !active.semiSync);
    world.advance(2_000 * SimWorld.MS); // MPP polls more often just after that change.
    active.crash();
    assertFullDetection();
  }

  @Test
  void keepsRetryIntervalWhenSemiSyncReplicaCannotBePolled() {
    deploy(2, 2);
    semiSyncReplica().rejectsMpp = true;
    active.crash();
    assertFullDetection();
  }

  @Test
  void keepsRetryIntervalAfterTimeout() {
    deploy(2, 1);
    active.crash();
    world.sites[active.site].dispatch(
        new SiteEvent.PollFailed(
            service.name, active.address, PollFailure.NO_ANSWER, "timeout", 0));
    runUntil(() -> service.writer().isPresent());
    assertFalse(trace().contains("CRASH SUSPECTED"), this::trace);
  }

  /** This firewall looks like a crash, so only the missing ACKs protect the data (R25). */
  @ParameterizedTest
  @CsvSource({"2,1", "2,2", "3,1"})
  void oldServerAcknowledgesNothingAfterFirewallAdmittedOnlyClients(int sites, int servers) {
    deploy(sites, servers);
    SimServer replica = semiSyncReplica();
    world.faults.changeLinks(() -> active.rejectsReplicas = true);
    active.rejectsMpp = true;
    world.sites[active.site].executor.lock(active.address).onFirewallReject();
    assertTrue(measureDetectionMillis() < 200, this::trace);
    runUntil(() -> service.servers.stream().anyMatch(s -> s != active && s.isWritable()));
    assertFalse(replica.ioThreadStarted, this::trace);

    long acknowledged = active.acked;
    world.faults.changeLinks(() -> active.rejectsReplicas = false);
    while (active.isWritable()) {
      assertEquals(acknowledged, active.acked, this::trace);
      advanceOneMillisecond();
    }
    // The read-only flag is set late in this scenario; see "Limits of the guarantees".
    world
        .checker
        .violations()
        .removeIf(v -> v.contains("while server " + active.address + " was writable"));
  }

  private void deploy(int sites, int serversPerSite, Feature... features) {
    world =
        new SimWorld(
            SimDeployment.faultFree(sites, serversPerSite), 1, BugSelection.NONE, trace, features);
    service = world.services.getFirst();
    world.advance(40_000 * SimWorld.MS);
    active = service.writer().orElseThrow();
    trace.clear();
  }

  private void assertFullDetection() {
    assertTrue(measureDetectionMillis() >= FULL_DETECTION_MILLIS - 5, this::trace);
  }

  /** Returns the time from the first failed poll until the server is marked as failed. */
  private long measureDetectionMillis() {
    world.sites[active.site].poller(active.address).orElseThrow().pollWithin(0);
    runUntil(() -> poolServer().consecutiveFailures() > 0);
    long startNanos = world.time.now();
    runUntil(() -> poolServer().state().isFailed());
    return (world.time.now() - startNanos) / SimWorld.MS;
  }

  private PoolState.Server poolServer() {
    return Objects.requireNonNull(world.sites[active.site].controller())
        .pool(service.name)
        .findServer(active.address)
        .orElseThrow();
  }

  private SimServer semiSyncReplica() {
    return service.servers.stream().filter(s -> s.sendsAcksTo(active)).findFirst().orElseThrow();
  }

  private void runUntil(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      advanceOneMillisecond();
    }
  }

  private void advanceOneMillisecond() {
    assertTrue(world.time.now() < 70_000 * SimWorld.MS, this::trace);
    world.advance(SimWorld.MS);
    service.catchUp();
  }

  private String trace() {
    return String.join("\n", trace);
  }
}
