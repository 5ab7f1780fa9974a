package dev.mpp.node.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.store.StoreListener;
import dev.mpp.node.wire.FeatureLevel;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the gate of one node, whose peers are b and w, with a real {@code mpp.db}. */
final class FeatureGateTest {
  private static final int NEW = FeatureLevel.CURRENT.number();
  private static final int OLD = NEW - 1;

  private final SortedSet<String> otherNodes = new TreeSet<>(List.of("b", "w"));
  private NodeStore store;
  private FeatureGate gate;
  private long run;
  private long nowNanos;

  @BeforeEach
  void start(@TempDir Path dir) throws StoreException {
    store =
        NodeStore.open(
            dir,
            new StoreListener() {
              @Override
              public void onWriteFailed(StoreException failure, int attempts) {}

              @Override
              public void onWriteRecovered() {}
            });
    restart();
  }

  @AfterEach
  void closeStore() throws StoreException {
    store.close();
  }

  private void restart() throws StoreException {
    store.flush();
    gate = FeatureGateStorage.open(store, ++run, () -> otherNodes, () -> nowNanos);
  }

  private void upgradeAll() {
    otherNodes.forEach(node -> gate.onAnnounced(node, NEW, OLD));
    assertTrue(isOpen());
  }

  private boolean isOpen() {
    return gate.findBlocker(FeatureLevel.CURRENT).isEmpty();
  }

  private List<String> warnings() {
    return gate.warnings().stream().map(NodeWarning::message).toList();
  }

  @Test
  void silentNodeKeepsGateClosed() {
    gate.onAnnounced("b", NEW, OLD);

    assertFalse(isOpen());
    assertEquals(List.of("w"), gate.status().getUnreachableNodesList());
    assertEquals(Optional.empty(), gate.findBlocker(FeatureLevel.V0_1));
    assertEquals(List.of(), warnings(), "w may still be connecting");
    nowNanos += FeatureGate.CONNECT_GRACE.toNanos();
    assertEquals(
        List.of("features that need MPP 0.3 on every node are not active yet: w is unreachable"),
        warnings());
  }

  @Test
  void namesEveryNodeThatKeepsGateClosed() {
    gate.onAnnounced("b", OLD, OLD);

    assertEquals(
        List.of(
            "features that need MPP 0.3 on every node are not active yet:"
                + " b runs an older version, w is unreachable"),
        warnings());
  }

  @Test
  void namesReleaseThatIsTooOldForRollingUpgrade() {
    gate.onAnnounced("b", FeatureLevel.V0_1.number(), 0);
    gate.onAnnounced("w", NEW, OLD);

    assertEquals(
        List.of(
            "features that need MPP 0.3 on every node are not active yet:"
                + " b runs MPP 0.1, which cannot run beside MPP 0.3"),
        warnings());
  }

  @Test
  void staysOpenWithoutWarningWhenNodesFailAndRestart() throws StoreException {
    upgradeAll();
    otherNodes.forEach(gate::onDisconnected);
    assertTrue(isOpen());

    restart();
    restart();
    nowNanos += FeatureGate.CONNECT_GRACE.toNanos();

    assertTrue(isOpen());
    assertEquals(List.of(), warnings());
  }

  @Test
  void ignoresAnnouncementOfNodeThatMayHaveBeenDowngradedSince() {
    gate.onAnnounced("b", NEW, OLD);
    gate.onDisconnected("b");
    gate.onAnnounced("w", NEW, OLD);

    assertFalse(isOpen());
  }

  @Test
  void downgradedNodeClosesGateUntilItIsUpgradedAgain() throws StoreException {
    upgradeAll();

    gate.onAnnounced("b", OLD, OLD);
    assertFalse(isOpen());
    restart();
    gate.onAnnounced("w", NEW, NEW);
    assertFalse(isOpen(), "w has missed the downgrade of b");

    gate.onAnnounced("b", NEW, OLD);
    assertTrue(isOpen());
  }

  @Test
  void forgetsOpenGateAfterThisNodeRanOlderVersion() throws StoreException {
    upgradeAll();

    run++;
    restart();

    assertFalse(isOpen());
  }

  @Test
  void nodeWithEmptyDiskLearnsOpenGateFromAnyPeer() {
    gate.onAnnounced("b", NEW, NEW);

    assertTrue(isOpen());
  }

  @Test
  void opensWhenDeadOutdatedNodeIsRemoved() {
    gate.onAnnounced("b", NEW, OLD);
    gate.onAnnounced("w", OLD, OLD);
    gate.onDisconnected("w");
    assertFalse(isOpen());

    otherNodes.remove("w");

    assertTrue(isOpen());
  }

  @Test
  void neverActivatesLevelOfLaterRelease() {
    otherNodes.forEach(node -> gate.onAnnounced(node, NEW + 1, NEW + 1));

    assertEquals(NEW, gate.activeLevel());
  }

  @Test
  void continuesFromOpenGateOfPreviousRelease() throws StoreException {
    store.put("feature-gate", run + " " + OLD).join();

    restart();
    gate.onAnnounced("b", OLD, OLD);

    assertEquals(OLD, gate.activeLevel());
    assertFalse(isOpen());
  }

  @Test
  void startsClosedAfterDamagedRecord() throws StoreException {
    upgradeAll();
    store.put("feature-gate", run + " ?").join();

    restart();

    assertFalse(isOpen());
  }
}
