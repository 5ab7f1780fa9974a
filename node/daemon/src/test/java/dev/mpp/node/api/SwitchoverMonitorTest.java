package dev.mpp.node.api;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.lease.SwitchoverEntryBuilder;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.proto.v1.SwitchoverEnd;
import dev.mpp.proto.v1.SwitchoverEnd.Result;
import dev.mpp.proto.v1.SwitchoverRequest;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests the outcome that is reported for a switchover to site1 in strict mode. */
final class SwitchoverMonitorTest {
  private static final SiteId TARGET = new SiteId("site1");

  private final FakeNodeControl node = new FakeNodeControl();
  private long nowNanos = SnapshotFixtures.NOW_NANOS;

  @Test
  void pauseLastsFromDrainUntilTargetAcceptsWrites() {
    node.snapshot = draining();
    SwitchoverEnd end =
        run(
            "move",
            phase -> {
              if (phase.equals("DRAIN_TRAFFIC")) {
                advance(2, suspended());
              } else if (phase.equals("RESUME")) {
                advance(3, completed());
              }
            });
    assertEquals(Result.DONE, end.getResult(), end.getText());
    assertEquals(5_000, end.getWritePauseMillis());
  }

  @Test
  void doesNotSucceedWhileWritesStaySuspended() {
    node.snapshot = suspended();
    SwitchoverEnd end = run("move", _ -> advance(20, suspended()));
    assertEquals(Result.UNKNOWN, end.getResult());
    assertContains(end.getText(), "semi-sync-strict keeps the server read-only");
  }

  @Test
  void repeatedCommandDoesNotSucceedWhileWritesStaySuspended() {
    node.snapshot = suspended();
    assertEquals(Result.REFUSED, run("again", _ -> {}).getResult());
    assertTrue(node.submittedEvents.isEmpty());
  }

  private SwitchoverEnd run(String id, Consumer<String> onPhase) {
    var request = SwitchoverRequest.newBuilder().setId(id).setReason("test").setUser("ann");
    request
        .getSwitchoverBuilder()
        .setService(SnapshotFixtures.SERVICE.name())
        .setSite(TARGET.name());
    return new SwitchoverMonitor(
            node,
            request.build(),
            () -> nowNanos,
            event -> onPhase.accept(event.getPhase().getName()),
            () -> false,
            TimeUnit.MINUTES.toNanos(1))
        .run();
  }

  private void advance(int seconds, NodeSnapshot next) {
    nowNanos += TimeUnit.SECONDS.toNanos(seconds);
    node.snapshot = next;
  }

  private static NodeSnapshot draining() {
    var running =
        SwitchoverEntryBuilder.builder()
            .id("move")
            .target(TARGET)
            .catchUpBudgetNanos(1)
            .requestedBy("ann")
            .reason("test")
            .build();
    return snapshot(
        OperatorSettings.NONE.withSwitchover(Optional.of(running)),
        pool -> pool.withPhase(SwitchoverPhase.DRAIN_TRAFFIC));
  }

  private static NodeSnapshot suspended() {
    return completed(new PromotionBlocker(PromotionBlocker.Kind.WRITES_SUSPENDED, "", ""));
  }

  private static NodeSnapshot completed(PromotionBlocker... blockers) {
    var outcome = new SwitchoverEntry.Outcome("move", TARGET, true, "");
    return snapshot(
        OperatorSettings.NONE.withLastSwitchover(Optional.of(outcome)),
        pool -> pool.withBlockers(List.of(blockers)));
  }

  private static NodeSnapshot snapshot(
      OperatorSettings settings, UnaryOperator<SiteView.PoolView> poolChange) {
    NodeSnapshot base = SnapshotFixtures.standard();
    LeaseEntry entry = base.service(SnapshotFixtures.SERVICE).entry();
    SiteView view =
        SnapshotFixtures.withPoolChanges(base.localView(), poolChange)
            .withRoles(List.of(new SiteView.RoleView(SnapshotFixtures.SERVICE, entry.epoch())));
    return SnapshotFixtures.withServiceChanges(
        base.withLocalView(view).withPeers(List.of()),
        service -> service.withEntry(entry.withSettings(settings)));
  }
}
