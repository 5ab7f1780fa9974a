package dev.mpp.core.service.network;

import static dev.mpp.core.Asserts.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.AddressObservation;
import dev.mpp.core.model.AddressObservation.State;
import dev.mpp.core.model.AddressReport;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.NetworkAlert.Kind;
import dev.mpp.core.model.PoolViewBuilder;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.model.TrafficView;
import dev.mpp.core.reachability.AddressProbeResult;
import dev.mpp.core.reachability.AddressProbeResult.ExpectedRoute;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests site A's reaction to the probes of the service addresses (R26). */
final class FailingAddressTest extends ControllerFixture {
  private static final String HOST_A = "192.0.2.1";
  private static final String HOST_B = "192.0.2.2";

  private boolean writePortWorks = true;
  private boolean readPortWorks = true;
  private List<ServerAddress> routedServers = List.of(FIRST_SERVER);

  /** The result of each probe of B's address; empty if no probe finishes. */
  private Optional<Boolean> addressOfBWorks = Optional.of(true);

  /** What B reports about A's address; empty if B has never reached it. */
  private Optional<State> seenByB = Optional.empty();

  private void configure(boolean failback) {
    start(
        options -> {
          shortHoldDown(options);
          options.siteFailback = failback;
        },
        FIRST_SERVER);
    dispatch(
        new SiteEvent.AddressProbesConfigured(
            SERVICE, Map.of(A, List.of(HOST_A), B, List.of(HOST_B))));
  }

  private void startActive() {
    configure(false);
    becomeActive();
    probeForSeconds(6);
  }

  private void setLoadBalancerWorking(boolean working) {
    writePortWorks = working;
    readPortWorks = working;
    seenByB = Optional.of(working ? State.WORKING : State.FAILING);
  }

  private void probeForSeconds(int seconds) {
    repeat(seconds, this::probe);
  }

  private void probe() {
    advanceWithRenewals(1_000);
    boolean active = !leaseEntry().isHeldBySite(B);
    if (!active) {
      renewAsB();
    } else if (state() == ServerState.ACTIVE) {
      poll(FactsBuilder.writable());
    }
    long epoch = leaseEntry().epoch();
    dispatch(
        new SiteEvent.AddressProbed(
            SERVICE,
            new AddressProbeResult(
                A,
                HOST_A,
                new ExpectedRoute(epoch, active, routedServers),
                active && writePortWorks,
                readPortWorks,
                "refused",
                nowNanos)));
    addressOfBWorks.ifPresent(
        works ->
            dispatch(
                new SiteEvent.AddressProbed(
                    SERVICE,
                    new AddressProbeResult(
                        B,
                        HOST_B,
                        new ExpectedRoute(epoch, !active, List.of(REMOTE_SERVER)),
                        works && !active,
                        works,
                        "refused",
                        nowNanos))));
    receiveViews(epoch);
    commit();
  }

  private void receiveViews(long epoch) {
    var server =
        SiteFixtures.serverView(
            REMOTE_SERVER,
            ServerState.STANDBY,
            FactsBuilder.replica("0-1-10"),
            ++viewSequence,
            SiteView.ViewId.NONE);
    var pool =
        PoolViewBuilder.builder()
            .service(SERVICE)
            .name("p")
            .status(HealthLevel.OK)
            .eligible(true)
            .progress(10)
            .servers(List.of(server))
            .phase(SwitchoverPhase.NONE)
            .reason("ready")
            .candidatePosition(Optional.of(GtidSet.parse("0-1-10")))
            .build();
    var report =
        new AddressReport(
            SERVICE,
            seenByB
                .map(
                    seen ->
                        new AddressObservation(
                            A, HOST_A, seen, epoch, "refused", readPortWorks, List.of()))
                .stream()
                .toList());
    dispatch(new SiteEvent.PeerLinkChanged(B, true, 1_000));
    dispatch(
        new SiteEvent.PeerViewReceived(
            new SiteView(
                B,
                "b1",
                viewSequence,
                false,
                "test",
                "",
                Reach.GLOBAL,
                List.of(),
                List.of(pool),
                List.of(),
                List.of(),
                Optional.empty(),
                "",
                false,
                new TrafficView(List.of(), List.of(), List.of(report)),
                List.of(),
                "")));
    receiveViewOfWitness();
  }

  private void assertStays(Kind alert, String detail) {
    assertEquals(Optional.empty(), leaseEntry().switchover());
    assertEquals(ServerState.ACTIVE, state());
    assertContains(view().findAlert(alert).orElseThrow().problem().describe(), detail);
  }

  private String recoverPool() {
    return sendOperatorCommand(
            new SiteEvent.OperatorRecover(
                SERVICE, Optional.empty(), false, DataDeclaration.NONE, "ann", ""))
        .toLine();
  }

  @Test
  void switchesOverAfterFiveSecondsOfFailures() {
    startActive();
    setLoadBalancerWorking(false);
    probeForSeconds(5);
    assertStays(Kind.ADDRESS_NOT_CHECKED, "waiting for");
    probeForSeconds(1);
    assertEquals(
        "a's service address is failing: refused, probed from a, b",
        leaseEntry().switchover().orElseThrow().reason());
  }

  @Test
  void staysWhileAnotherNodeReachesAddress() {
    startActive();
    setLoadBalancerWorking(false);
    seenByB = Optional.of(State.WORKING);
    probeForSeconds(10);
    assertStays(Kind.ADDRESS_PARTLY_FAILING, "probed from a");
  }

  @Test
  void staysWhenOnlyOneNodeHasReachedAddress() {
    startActive();
    writePortWorks = false;
    probeForSeconds(10);
    assertStays(Kind.ADDRESS_FAILING, "fewer than two nodes");
  }

  @Test
  void addressThatWasNeverReachedIsNotChecked() {
    writePortWorks = false;
    readPortWorks = false;
    startActive();
    probeForSeconds(30);
    assertStays(Kind.ADDRESS_NOT_CHECKED, "no node has reached " + HOST_A);
  }

  @Test
  void staysUntilOtherAddressHasAnsweredSinceFailure() {
    startActive();
    setLoadBalancerWorking(false);
    addressOfBWorks = Optional.empty();
    probeForSeconds(10);
    addressOfBWorks = Optional.of(true);
    probeForSeconds(1);
    assertStays(Kind.ADDRESS_FAILING, "no site with a working address");
    probeForSeconds(1);
    assertTrue(leaseEntry().switchover().isPresent());
  }

  @Test
  void ignoresFailuresWhileTrafficIsHeldAndWhileLoadBalancerFollows() {
    startActive();
    writePortWorks = false;
    routedServers = List.of();
    probeForSeconds(30);
    routedServers = List.of(FIRST_SERVER);
    probeForSeconds(20);
    assertStays(Kind.ADDRESS_NOT_CHECKED, "waiting for");
    probeForSeconds(1);
    assertStays(Kind.ADDRESS_FAILING, "refused");
  }

  @Test
  void failsBackOnlyOnceTargetAddressHasBeenReached() {
    configure(true);
    becomeActive();
    apply(new LeaseCommand.SetPreferredSite(nextOriginOfB(), SERVICE, Optional.of(B), "ann", ""));
    addressOfBWorks = Optional.of(false);
    probeForSeconds(30);
    assertEquals(Optional.empty(), leaseEntry().switchover());
    addressOfBWorks = Optional.of(true);
    probeForSeconds(6);
    assertTrue(leaseEntry().switchover().isPresent());
  }

  @Test
  void standbyIsNoTargetUntilAddressHasAnsweredForHoldDown() {
    configure(false);
    becomeStandby(FactsBuilder.stopped());
    makeActive(nextOriginOfB());
    probeForSeconds(1);
    setLoadBalancerWorking(false);
    probeForSeconds(6);
    assertContains(recoverPool(), "cannot return to service");
    setLoadBalancerWorking(true);
    probeForSeconds(5);
    assertEquals(Kind.ADDRESS_HOLD_DOWN, view().reachProblem().orElseThrow().kind());
    probeForSeconds(1);
    assertEquals(List.of(), view().alerts());
  }

  @Test
  void readPortDoesNotProveRepairOfWritePort() {
    startActive();
    writePortWorks = false;
    probeForSeconds(6);
    release(new CommandOrigin(A, settings.incarnation(), 100_000));
    makeActive(nextOriginOfB());
    probeForSeconds(20);
    assertContains(
        view().reachProblem().orElseThrow().problem().remedy().toString(), "repair the write port");
    recoverPool();
    assertEquals(List.of(), view().alerts());
  }
}
