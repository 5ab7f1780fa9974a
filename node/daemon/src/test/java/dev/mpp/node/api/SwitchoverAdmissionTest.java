package dev.mpp.node.api;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.view.snapshot.SnapshotFixtures.NOW_NANOS;
import static dev.mpp.view.snapshot.SnapshotFixtures.SERVICE;
import static dev.mpp.view.snapshot.SnapshotFixtures.SITE1_PRIMARY;
import static dev.mpp.view.snapshot.SnapshotFixtures.SITE1_SECONDARY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SwitchoverEntryBuilder;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.readiness.ServerProfileBuilder;
import dev.mpp.proto.v1.OperatorReply;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.proto.v1.OperatorResult;
import dev.mpp.proto.v1.OperatorResult.Outcome;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a switchover is admitted by the same rules, however it is requested. */
final class SwitchoverAdmissionTest {
  /** The ways to request a switchover. The first two move the role to the PRIMARY of site1. */
  enum Form {
    TO_PRIMARY,
    TO_SERVER,
    TO_SITE
  }

  private final FakeNodeControl node = new FakeNodeControl();
  private boolean clientDisconnected;

  @BeforeEach
  void makeSecondaryActive() {
    node.snapshot = snapshot(ServerState.STANDBY, ServerState.ACTIVE);
    node.nextResults = FakeNodeControl.started("the PRIMARY is being made ACTIVE");
  }

  @Test
  void startsSwitchoverToPrimaryAfterHooks() {
    assertEquals(Outcome.STARTED, execute(Form.TO_PRIMARY).getOutcome());
    assertEquals(1, node.hookRuns.get());
    assertEquals(
        List.of(new SiteEvent.OperatorActivate(SERVICE, Optional.empty(), "ann", "test")),
        executedEvents());
  }

  @ParameterizedTest
  @EnumSource
  void givesEveryInspectionTenSeconds(Form form) {
    List<Duration> timeouts = new ArrayList<>();
    node.onRefreshReadiness = timeouts::add;
    preview(form);
    assertEquals(List.of(Duration.ofSeconds(10)), timeouts);
  }

  @ParameterizedTest
  @EnumSource
  void refusesTargetThatFailsReadinessCheck(Form form) {
    giveAllServersOneId();
    assertRefused(form, "the same server_id");
    assertEquals(0, node.hookRuns.get());
  }

  @Test
  void namesCommandThatCanOverrideReadinessOfPrimary() {
    giveAllServersOneId();
    assertContains(execute(Form.TO_PRIMARY).getRemedy(), "--to HOST:PORT --force");
  }

  /** Without an ACTIVE server, the earlier snapshot allows no comparison of settings. */
  @ParameterizedTest
  @EnumSource(names = {"TO_PRIMARY", "TO_SERVER"})
  void evaluatesReadinessOnSnapshotAfterInspection(Form form) {
    giveAllServersOneId();
    NodeSnapshot afterInspection = node.snapshot;
    node.snapshot = snapshot(ServerState.STANDBY, ServerState.STANDBY);
    node.onRefreshReadiness = _ -> node.snapshot = afterInspection;
    assertRefused(form, "the same server_id");
  }

  @ParameterizedTest
  @EnumSource(names = {"TO_PRIMARY", "TO_SERVER"})
  void refusesTargetWithErrorWhileNoServerIsActive(Form form) {
    node.snapshot = snapshot(ServerState.STANDBY, ServerState.STANDBY);
    var error = Finding.error(CheckId.VERSION, "it is misconfigured", "correct it");
    var profile =
        ServerProfileBuilder.builder()
            .service(SERVICE)
            .address(SITE1_PRIMARY)
            .version("11.4.5-MariaDB")
            .sections(Map.of())
            .build();
    node.profiles =
        (_, _, server) ->
            Optional.<ServerProfile>of(profile.withFindings(List.of(error)))
                .filter(_ -> server.equals(SITE1_PRIMARY));
    assertRefused(form, "it is misconfigured");
  }

  /** The controller decides later than the snapshot was taken, and may hold the lease by then. */
  @Test
  void runsHooksAlthoughSnapshotShowsNoLease() {
    node.snapshot =
        SnapshotFixtures.withServiceChanges(
            node.snapshot, service -> service.withHoldsLease(false));
    node.veto = Optional.of("a batch runs");
    assertRefused(Form.TO_PRIMARY, "a hook vetoed the switchover: a batch runs");
  }

  @ParameterizedTest
  @EnumSource(names = {"TO_PRIMARY", "TO_SERVER"})
  void runsNoHookForRequestThatControllerRefuses(Form form) {
    node.nextResults = FakeNodeControl.refused("it has not caught up", "");
    assertRefused(form, "it has not caught up");
    assertEquals(0, node.hookRuns.get());
  }

  @ParameterizedTest
  @EnumSource(names = {"TO_PRIMARY", "TO_SERVER"})
  void runsNoHookForTargetThatIsActive(Form form) {
    makePrimaryActive();
    assertEquals(Outcome.DONE, execute(form).getOutcome());
    assertEquals(0, node.hookRuns.get());
  }

  @ParameterizedTest
  @EnumSource(names = {"TO_PRIMARY", "TO_SERVER"})
  void reportsNoSuccessForActiveTargetThatRefusesWrites(Form form) {
    makePrimaryActive();
    var suspended = List.of(new PromotionBlocker(PromotionBlocker.Kind.WRITES_SUSPENDED, "", ""));
    node.snapshot =
        node.snapshot.withLocalView(
            SnapshotFixtures.withPoolChanges(
                node.snapshot.localView(), pool -> pool.withBlockers(suspended)));
    assertRefused(form, "semi-sync-strict keeps the server read-only");
  }

  @ParameterizedTest
  @EnumSource
  void startsNothingAfterClientHasDisconnected(Form form) {
    clientDisconnected = true;
    assertRefused(form, "the client disconnected before the switchover started");
  }

  @ParameterizedTest
  @EnumSource
  void refusesWhileSwitchoverToAnotherSiteIsInProgress(Form form) {
    var running =
        SwitchoverEntryBuilder.builder()
            .id("other")
            .target(new SiteId("site4"))
            .catchUpBudgetNanos(1)
            .requestedBy("bob")
            .reason("")
            .build();
    LeaseEntry entry = node.snapshot.service(SERVICE).entry();
    node.snapshot =
        SnapshotFixtures.withServiceChanges(
            node.snapshot,
            service ->
                service.withEntry(
                    entry.withSettings(entry.settings().withSwitchover(Optional.of(running)))));
    assertEquals(Outcome.REFUSED, preview(form).getResults(0).getOutcome());
    assertRefused(form, "a switchover to site4 is in progress");
  }

  @Test
  void warnsAboutChecksThatDidNotRunForPrimary() {
    assertContains(
        preview(Form.TO_PRIMARY).getWarningsList().toString(), "not checked: COMPARISON");
  }

  @ParameterizedTest
  @EnumSource
  void dryRunListsEveryEffectOnScheduledEventsAndRunsNoHook(Form form) {
    node.scheduledEvents = List.of("shop.purge moves", "shop.report stops");
    List<String> texts =
        preview(form).getResultsList().stream().map(OperatorResult::getText).toList();
    assertTrue(texts.containsAll(node.scheduledEvents), texts::toString);
    assertEquals(0, node.hookRuns.get());
    assertEquals(List.of(), executedEvents());
  }

  private void giveAllServersOneId() {
    node.setServerSetting("11.4.5-MariaDB", "server_id", _ -> "7");
  }

  private void makePrimaryActive() {
    node.snapshot = snapshot(ServerState.ACTIVE, ServerState.STANDBY);
    node.nextResults = FakeNodeControl.done("the PRIMARY is already ACTIVE");
  }

  private void assertRefused(Form form, String reason) {
    OperatorResult result = execute(form);
    assertEquals(Outcome.REFUSED, result.getOutcome(), result::toString);
    assertContains(result.getText(), reason);
    assertEquals(List.of(), executedEvents());
  }

  private List<SiteEvent> executedEvents() {
    return node.submittedEvents.stream()
        .filter(event -> !(event instanceof SiteEvent.DryRun))
        .toList();
  }

  private OperatorResult execute(Form form) {
    return send(form, false).getResults(0);
  }

  private OperatorReply preview(Form form) {
    return send(form, true);
  }

  private OperatorReply send(Form form, boolean dryRun) {
    var request = OperatorRequest.newBuilder().setUser("ann").setReason("test");
    switch (form) {
      case TO_PRIMARY -> request.getActivatePrimaryBuilder().setPool(SERVICE.name());
      case TO_SERVER -> request.getSwitchoverBuilder().setSite(SITE1_PRIMARY.toString());
      case TO_SITE -> request.getSwitchoverBuilder().setSite("site2").setIgnoreUnreachable(true);
    }
    // The fake node never completes a switchover, so end the wait for one that was started.
    BooleanSupplier hasClientLeft = () -> clientDisconnected || !executedEvents().isEmpty();
    return new OperatorRequestHandler(
            node, request.build(), dryRun, () -> NOW_NANOS, 0, 0, hasClientLeft)
        .handle();
  }

  private static NodeSnapshot snapshot(ServerState primary, ServerState secondary) {
    return SnapshotFixtures.snapshot(
        List.of(
            SnapshotFixtures.healthyServer(SITE1_PRIMARY, primary),
            SnapshotFixtures.server(
                SITE1_SECONDARY, ServerType.SECONDARY, 0, HealthLevel.OK, secondary, "")),
        true);
  }
}
