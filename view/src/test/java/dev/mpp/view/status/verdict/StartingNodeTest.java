package dev.mpp.view.status.verdict;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.view.snapshot.SnapshotFixtures.NOW_NANOS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.model.FaultCode;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Peer;
import dev.mpp.view.snapshot.SnapshotFixtures;
import dev.mpp.view.status.history.OutageHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a node says about peers from which it has not heard since its start. */
final class StartingNodeTest {
  private static final long SECOND = 1_000_000_000L;

  private final List<AppendJournal> journal = new ArrayList<>();
  private final OutageHistory history = new OutageHistory(journal::add);

  private static NodeSnapshot unconnected(long uptimeSeconds, boolean storeLoaded) {
    NodeSnapshot healthy = SnapshotFixtures.standard();
    List<Peer> peers =
        healthy.peers().stream()
            .map(p -> new Peer(p.site(), p.witness(), false, Long.MIN_VALUE, -1, Optional.empty()))
            .toList();
    var startedAtNanos = OptionalLong.of(NOW_NANOS - uptimeSeconds * SECOND);
    NodeSnapshot snapshot = healthy.withPeers(peers).withStartedAtNanos(startedAtNanos);
    var service =
        healthy.services().getFirst().withLeaseEndNanos(Long.MIN_VALUE).withHoldsLease(false);
    return storeLoaded
        ? snapshot
        : snapshot.withLeaseStoreFreshAtNanos(Long.MIN_VALUE).withServices(List.of(service));
  }

  private ServiceVerdict evaluate(NodeSnapshot snapshot) {
    return VerdictEvaluator.evaluate(snapshot, snapshot.services().getFirst(), history, NOW_NANOS);
  }

  private List<AppendJournal> entriesAboutPeers() {
    return journal.stream().filter(entry -> entry.subject().startsWith("site")).toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void blamesNoPeerAndKeepsLevelWhileConnecting(boolean storeLoaded) {
    ServiceVerdict starting = evaluate(unconnected(5, storeLoaded));
    ServiceVerdict later = evaluate(unconnected(11, storeLoaded));

    assertEquals(Optional.of(FaultCode.NODE_STARTING), starting.code(), starting::toSingleLine);
    assertFalse(
        starting.toSingleLine().matches(".*(unreachable|cannot reach|lost quorum).*"),
        starting::toSingleLine);
    assertEquals(later.level(), starting.level());
    assertEquals(
        Optional.of(storeLoaded ? FaultCode.SITE_UNREACHABLE : FaultCode.QUORUM_LOST),
        later.code());
  }

  @Test
  void journalsSilentPeerOnlyAfterTheStart() {
    NodeSnapshot snapshot = unconnected(0, false);
    for (int second = 0; second < 30; second++) {
      history.update(snapshot, NOW_NANOS + second * SECOND, 0);
    }
    assertEquals(List.of(), entriesAboutPeers());

    for (int second = 30; second < 32; second++) {
      history.update(snapshot, NOW_NANOS + second * SECOND, 0);
    }
    assertContains(
        entriesAboutPeers().getFirst().reason(), "is unreachable; this node did not see when");
  }
}
