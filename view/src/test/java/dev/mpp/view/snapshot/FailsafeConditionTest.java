package dev.mpp.view.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.FailsafeState;
import dev.mpp.core.model.SiteView;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FailsafeConditionTest {
  @Test
  void recentHeartbeatsDoNotHideAFenceByTheLeaseHolder() {
    SiteView withoutActiveServer = FailsafeSnapshots.restartedWriterSite(FailsafeState.READY);
    assertEquals(FailsafeCondition.RUNNING, conditionAt(withoutActiveServer));
    SiteView fencing =
        SnapshotFixtures.withPoolChanges(
            withoutActiveServer, pool -> pool.withFailoverPhase(Optional.of(FailoverPhase.FENCE)));
    assertEquals(FailsafeCondition.NOT_READY, conditionAt(fencing));
  }

  @Test
  void heartbeatsOfAnotherServerDoNotShowThatTheRecordedWriterRuns() {
    NodeSnapshot snapshot =
        FailsafeSnapshots.expired(
            FailsafeSnapshots.witness(), FailsafeSnapshots.standbySite(FailsafeState.READY));
    assertTrue(findWriter(snapshot).isPresent());

    // The standby replicates from SITE1_PRIMARY, whose promotion this node has missed.
    var outdated =
        new FailsafeGrant(SnapshotFixtures.SITE1_SECONDARY, SnapshotFixtures.SITE2_PRIMARY);
    var entry =
        snapshot.service(SnapshotFixtures.SERVICE).entry().toBuilder()
            .failsafe(Optional.of(outdated))
            .build();
    assertEquals(
        Optional.empty(),
        findWriter(
            SnapshotFixtures.withServiceChanges(snapshot, service -> service.withEntry(entry))));
  }

  @Test
  void recentHeartbeatsDoNotHideATakeoverByAnotherSite() {
    assertTrue(findWriterWhileStandbySiteIsIn(FailoverPhase.LEASE_TRANSFER).isPresent());
    assertEquals(Optional.empty(), findWriterWhileStandbySiteIsIn(FailoverPhase.CATCH_UP));
    assertEquals(Optional.empty(), findWriterWhileStandbySiteIsIn(FailoverPhase.PROMOTION));
  }

  private static Optional<FailsafeWriter> findWriterWhileStandbySiteIsIn(FailoverPhase phase) {
    SiteView standby =
        SnapshotFixtures.withPoolChanges(
            FailsafeSnapshots.standbySite(FailsafeState.READY),
            pool -> pool.withFailoverPhase(Optional.of(phase)));
    return findWriter(FailsafeSnapshots.expired(FailsafeSnapshots.witness(), standby));
  }

  private static Optional<FailsafeWriter> findWriter(NodeSnapshot snapshot) {
    return FailsafeWriter.findAtAnySite(
        snapshot, snapshot.service(SnapshotFixtures.SERVICE), SnapshotFixtures.NOW_NANOS);
  }

  private static FailsafeCondition conditionAt(SiteView writerSite) {
    NodeSnapshot snapshot =
        FailsafeSnapshots.leased(writerSite, FailsafeSnapshots.standbySite(FailsafeState.READY));
    return FailsafeCondition.of(
        snapshot, snapshot.service(SnapshotFixtures.SERVICE), SnapshotFixtures.NOW_NANOS);
  }
}
