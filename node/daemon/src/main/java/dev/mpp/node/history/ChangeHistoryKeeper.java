package dev.mpp.node.history;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import dev.mpp.proto.v1.ChangeHistoryRecord;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.view.status.history.ChangeHistory;
import dev.mpp.view.status.history.OutageHistory;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the node's {@link ChangeHistory} in {@code mpp.db}, and exchanges it with the peers.
 * Thread-safe.
 *
 * <p>Every run rewrites the record, and only the next run uses it. A release with another format
 * counts its runs but ignores the record, so a downgrade leaves no outdated history behind.
 */
public final class ChangeHistoryKeeper extends PeriodicWorker {
  /** The record's format, which is part of its key. */
  public static final int FORMAT = 1;

  static final String KEY = "change-history-" + FORMAT;
  private static final Logger LOG = LoggerFactory.getLogger(ChangeHistoryKeeper.class);
  private static final Duration INTERVAL = Duration.ofMillis(250);

  private final NodeStore store;
  private final long run;
  private final OutageHistory history;
  private volatile Consumer<dev.mpp.proto.v1.ChangeHistory> publisher = _ -> {};
  private long savedVersion = -1;

  /**
   * Restores the previous run's history. Call it before the first update of {@code history}.
   *
   * @param run the number of this run of the node, which increases by 1 at every start
   */
  public ChangeHistoryKeeper(NodeStore store, long run, OutageHistory history)
      throws StoreException {
    super(Thread.ofVirtual().name("change-history"));
    this.store = store;
    this.run = run;
    this.history = history;
    store
        .get(KEY, Function.identity())
        .flatMap(ChangeHistoryKeeper::parse)
        .filter(record -> record.getRun() == run - 1)
        .ifPresent(record -> history.restore(ChangeHistoryCodec.decode(record.getHistory())));
    save();
    savedVersion = -1; // The peers have not received it yet.
  }

  private static Optional<ChangeHistoryRecord> parse(byte[] stored) {
    try {
      return Optional.of(ChangeHistoryRecord.parseFrom(stored));
    } catch (InvalidProtocolBufferException e) {
      LOG.warn("the record {} in mpp.db is damaged and is discarded: {}", KEY, e.getMessage());
      return Optional.empty();
    }
  }

  /**
   * Starts storing and publishing changes.
   *
   * @param peers sends a history to the other sites; must not block
   */
  public void start(Consumer<dev.mpp.proto.v1.ChangeHistory> peers) {
    publisher = peers;
    start();
  }

  /** Receives another site's history. Does not block. */
  public void onPeerHistory(SiteId peer, dev.mpp.proto.v1.ChangeHistory message) {
    history.onPeerChanges(peer, ChangeHistoryCodec.decode(message).changesOnly());
  }

  @Override
  protected Duration runOnce() {
    save();
    return INTERVAL;
  }

  private synchronized void save() {
    long version = history.changeVersion();
    if (version != savedVersion) {
      savedVersion = version;
      ChangeHistory changes = history.changeHistory();
      var record =
          ChangeHistoryRecord.newBuilder()
              .setRun(run)
              .setHistory(ChangeHistoryCodec.encode(changes));
      var _ = store.put(KEY, record.build().toByteArray()); // The store reports a failed write.
      publisher.accept(ChangeHistoryCodec.encode(changes.changesOnly()));
    }
  }

  @Override
  public void close() {
    super.close();
    publisher = _ -> {};
    save();
  }
}
