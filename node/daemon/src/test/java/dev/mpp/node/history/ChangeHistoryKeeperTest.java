package dev.mpp.node.history;

import static dev.mpp.Records.with;
import static dev.mpp.node.wire.CodecAssertions.assertComplete;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.text.PlainText;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.store.StoreListener;
import dev.mpp.node.wire.RandomRecords;
import dev.mpp.view.status.history.ChangeHistory;
import dev.mpp.view.status.history.ChangeHistory.Key;
import dev.mpp.view.status.history.ChangeHistory.RoleChange;
import dev.mpp.view.status.history.ChangeHistory.Setting;
import dev.mpp.view.status.history.ChangeHistory.Topic;
import dev.mpp.view.status.history.ChangeHistory.Value;
import dev.mpp.view.status.history.OutageHistory;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the history of changes in a real {@code mpp.db}. */
final class ChangeHistoryKeeperTest {
  private static final Setting DRAIN =
      new Setting(
          new Key(Topic.SITE_RESTRICTION, "site2"), new Value("drain", "ann", "racks"), 1234, true);
  private static final ChangeHistory DRAINED =
      new ChangeHistory(List.of(DRAIN), List.of(), List.of(), List.of());

  @AutoClose private NodeStore store;

  @BeforeEach
  void openStore(@TempDir Path dir) throws StoreException {
    store =
        NodeStore.open(
            dir,
            new StoreListener() {
              @Override
              public void onWriteFailed(StoreException failure, int attempts) {}

              @Override
              public void onWriteRecovered() {}
            });
  }

  /** Starts and stops a run, and returns the history that it has stored. */
  private ChangeHistory run(long number, ChangeHistory added) throws StoreException {
    OutageHistory history = new OutageHistory(_ -> {});
    try (var _ = new ChangeHistoryKeeper(store, number, history)) {
      history.restore(added);
    }
    store.flush();
    return history.changeHistory();
  }

  @Test
  void keepsHistoryAcrossRuns() throws StoreException {
    run(1, DRAINED);

    assertEquals(DRAINED, run(2, ChangeHistory.EMPTY));
    assertEquals(DRAINED, run(3, ChangeHistory.EMPTY));
  }

  @Test
  void discardsHistoryFromBeforeRunOfOlderRelease() throws StoreException {
    run(1, DRAINED);

    assertEquals(ChangeHistory.EMPTY, run(3, ChangeHistory.EMPTY));
  }

  @Test
  void discardsDamagedRecord() throws StoreException {
    store.put(ChangeHistoryKeeper.KEY, new byte[] {-1, -1, -1}).join();

    assertEquals(ChangeHistory.EMPTY, run(1, ChangeHistory.EMPTY));
  }

  @Test
  void skipsUnknownAndMalformedEntries() {
    var message = ChangeHistoryCodec.encode(DRAINED).toBuilder();
    message.addSettingsBuilder().getKeyBuilder().setTopicValue(99);
    message.addRoleChangesBuilder().setService("not a service");
    message.addWritersBuilder().setService("db").getLocationBuilder().setSite("a").setServer("::");

    assertEquals(DRAINED, ChangeHistoryCodec.decode(message.build()));
  }

  @Test
  void codecIsComplete() throws Exception {
    assertComplete(
        ChangeHistory.class,
        new RandomRecords().constrain(RoleChange.class, ChangeHistoryKeeperTest::sanitize),
        history -> ChangeHistoryCodec.decode(ChangeHistoryCodec.encode(history)));
  }

  /** A peer's texts about a role change reach notifications, so the codec sanitizes them. */
  private static RoleChange sanitize(RoleChange change) {
    return with(
        change,
        "cause",
        PlainText.sanitizeLine(change.cause()),
        "requestedBy",
        change.requestedBy().map(PlainText::sanitizeLine));
  }
}
