package dev.mpp.view.status.alert;

import static dev.mpp.view.snapshot.SnapshotFixtures.NOW_NANOS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.FailsafeState;
import dev.mpp.core.model.FailsafeStatus;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.SiteView;
import dev.mpp.view.snapshot.FailsafeSnapshots;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.util.List;
import org.junit.jupiter.api.Test;

class FailsafeWarningsTest {
  private static final long EARLIER_NANOS = NOW_NANOS - 30_000_000_000L;

  private final FailsafeWarnings warnings = new FailsafeWarnings();

  @Test
  void namesMissingPermitAlthoughReplicaReceivesHeartbeats() {
    assertWarnsAfterDelay(
        snapshot(new FailsafeStatus(true, false, 0), FailsafeState.READY), "obtains no permit");
  }

  @Test
  void namesServerThatHasNotEnabledTheMode() {
    assertWarnsAfterDelay(notEnabled(), "has not enabled the mode");
  }

  @Test
  void namesMissingInSyncReplica() {
    assertWarnsAfterDelay(
        SnapshotFixtures.withOnlySite1InSync(notEnabled()), "no replica at another site");
  }

  @Test
  void startsAgainAfterTheModeWasReady() {
    update(notEnabled(), EARLIER_NANOS);
    NodeSnapshot ready = snapshot(new FailsafeStatus(true, true, 0), FailsafeState.READY);
    assertEquals(List.of(), update(ready, NOW_NANOS));
    assertEquals(List.of(), update(notEnabled(), NOW_NANOS));
  }

  @Test
  void ignoresServiceWithoutFailsafeMode() {
    update(notEnabled(), EARLIER_NANOS);
    assertEquals(List.of(), warnings.update(notEnabled(), _ -> false, NOW_NANOS));
  }

  private void assertWarnsAfterDelay(NodeSnapshot snapshot, String reason) {
    assertEquals(List.of(), update(snapshot, EARLIER_NANOS));
    NodeWarning warning = update(snapshot, NOW_NANOS).getFirst();
    assertEquals(FaultCode.FAILSAFE_UNAVAILABLE, warning.code());
    assertTrue(warning.message().contains(reason), warning.message());
  }

  private List<NodeWarning> update(NodeSnapshot snapshot, long nowNanos) {
    return warnings.update(snapshot, _ -> true, nowNanos);
  }

  private static NodeSnapshot notEnabled() {
    return snapshot(FailsafeStatus.NONE, FailsafeState.NONE);
  }

  private static NodeSnapshot snapshot(FailsafeStatus writerStatus, FailsafeState standbyState) {
    SiteView site = FailsafeSnapshots.writerSite(FailsafeState.NONE);
    SiteView.ServerView server = site.pools().getFirst().servers().getFirst();
    var facts = server.facts().map(polled -> polled.withFailsafe(writerStatus));
    return FailsafeSnapshots.leased(
        SnapshotFixtures.withPoolChanges(
            site, pool -> pool.withServers(List.of(server.withFacts(facts)))),
        FailsafeSnapshots.standbySite(standbyState));
  }
}
