package dev.mpp.node.notify;

import static dev.mpp.view.snapshot.SnapshotFixtures.NOW_NANOS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.config.NotifyConfig;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Peer;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests the notifier of a node that has not heard from its peers since its start. */
final class StartingNotifierTest {
  private static final NotifyConfig.Target PAGER =
      new NotifyConfig.Target(
          "pager",
          Set.of(NotifyConfig.Event.ISOLATED),
          Set.of(),
          Duration.ofSeconds(30),
          Optional.empty(),
          new NotifyConfig.Command(List.of("/bin/true")));

  private final AtomicInteger rounds = new AtomicInteger();
  private final List<String> outcomes = new CopyOnWriteArrayList<>();
  private volatile long nowNanos = NOW_NANOS;

  private static NodeSnapshot isolatedAndUnconnected() {
    NodeSnapshot base = SnapshotFixtures.standard();
    List<Peer> peers =
        base.peers().stream()
            .map(p -> new Peer(p.site(), p.witness(), false, Long.MIN_VALUE, -1, Optional.empty()))
            .toList();
    var alerts =
        List.of(new NetworkAlert(NetworkAlert.Kind.ISOLATED, "detail", Remedy.of("remedy")));
    var view = SnapshotFixtures.withPoolChanges(base.localView(), pool -> pool.withAlerts(alerts));
    return base.withPeers(peers).withLocalView(view).withStartedAtNanos(OptionalLong.of(NOW_NANOS));
  }

  private void runRoundsAt(long uptimeSeconds, int count) {
    nowNanos = NOW_NANOS + Duration.ofSeconds(uptimeSeconds).toNanos();
    int end = rounds.get() + count;
    await().atMost(Duration.ofSeconds(60)).until(() -> rounds.get() >= end);
  }

  @Test
  void notifiesAboutServiceOnlyAfterWaitingForPeers() {
    NodeSnapshot snapshot = isolatedAndUnconnected();
    var dependencies =
        new Notifier.Dependencies(
            () -> {
              rounds.incrementAndGet();
              return snapshot.withTakenAtNanos(nowNanos);
            },
            () -> nowNanos,
            () -> 0,
            entry -> {
              if (entry.type() == JournalKind.NOTIFY) {
                outcomes.add(entry.to());
              }
            },
            "",
            _ -> {},
            List::of,
            StandbyReadiness.ProfileSource.NONE);
    NotifyConfig config = new NotifyConfig(List.of(PAGER), List.of());
    try (var notifier =
        new Notifier("test", snapshot.localView().site(), snapshot::sites, config, dependencies)) {
      notifier.start(_ -> {}, List::of);
      runRoundsAt(0, 2);
      runRoundsAt(9, 12);
      assertEquals(List.of(), outcomes);

      runRoundsAt(11, 1);
      await().atMost(Duration.ofSeconds(60)).until(() -> outcomes.contains("DELIVERED"));
    }
  }
}
