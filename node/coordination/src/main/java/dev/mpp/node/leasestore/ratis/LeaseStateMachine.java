package dev.mpp.node.leasestore.ratis;

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.leasestore.LeaseStoreCodec;
import dev.mpp.node.leasestore.RaftStorageDirectory;
import dev.mpp.node.leasestore.UnreadableLeaseDataException;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft state machine. Applies committed entries in order through {@link LeaseStoreState#apply}
 * on Ratis's updater thread, which also takes and reloads snapshots. An entry that cannot be read
 * or applied is fatal, because skipping it would make this replica diverge silently.
 */
final class LeaseStateMachine extends BaseStateMachine {
  private static final Logger LOG = LoggerFactory.getLogger(LeaseStateMachine.class);

  /** See {@link RaftStorageDirectory#verifyAndMarkInUse} and {@link RollbackDetector}. */
  interface StorageOpenedCallback {
    void onOpened(RaftStorage storage, StoredLog log) throws IOException;
  }

  private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();
  private final LeaseStore.Listener listener;
  private final RaftAdmissionPolicy policy;
  private final StorageOpenedCallback storageOpened;
  private final Consumer<String> onFatal;

  /** The directory of the Raft group; null before {@link #initialize}. */
  private volatile @Nullable Path directory;

  /** Confined to the updater thread, and to the starting thread before that. */
  private LeaseStoreState state = LeaseStoreState.EMPTY;

  LeaseStateMachine(
      LeaseStore.Listener listener,
      RaftAdmissionPolicy policy,
      StorageOpenedCallback storageOpened,
      Consumer<String> onFatal) {
    this.listener = listener;
    this.policy = policy;
    this.storageOpened = storageOpened;
    this.onFatal = onFatal;
  }

  /** Called once the storage is formatted or found, before this member can vote or acknowledge. */
  @Override
  public void initialize(RaftServer server, RaftGroupId group, RaftStorage raftStorage)
      throws IOException {
    super.initialize(server, group, raftStorage);
    directory = raftStorage.getStorageDir().getRoot().toPath();
    storage.init(raftStorage);
    loadSnapshot();
    StoredLog log = StoredLog.read(raftStorage, getLastAppliedTermIndex());
    storageOpened.onOpened(raftStorage, log);
    log.deleteObsoleteSegments();
    getLifeCycle().transition(LifeCycle.State.STARTING);
    getLifeCycle().transition(LifeCycle.State.RUNNING);
  }

  /**
   * Makes a received snapshot count in votes, and its new name durable. Ratis has already purged
   * the log, and would compare candidates with the previous snapshot until {@link #reinitialize}
   * runs. Thread-safe.
   */
  void registerReceivedSnapshot() throws IOException {
    storage.loadLatestSnapshot();
    RaftStorageDirectory.sync(Objects.requireNonNull(directory));
  }

  /**
   * Called just before a received snapshot replaces the previous snapshot and the log. Syncs the
   * received file, which Ratis does not do.
   */
  @Override
  public void pause() {
    try {
      RaftStorageDirectory.syncTree(Objects.requireNonNull(directory).resolve("tmp"));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot store the received snapshot", e);
    }
    getLifeCycle().transition(LifeCycle.State.PAUSING);
    getLifeCycle().transition(LifeCycle.State.PAUSED);
  }

  /** Loads a snapshot received from the leader. */
  @Override
  public void reinitialize() throws IOException {
    storage.loadLatestSnapshot();
    try {
      loadSnapshot();
    } catch (IOException | RuntimeException e) {
      onFatal.accept("the lease store cannot load the received snapshot: " + e.getMessage());
      throw e;
    }
    getLifeCycle().transition(LifeCycle.State.STARTING);
    getLifeCycle().transition(LifeCycle.State.RUNNING);
  }

  /** Verifies a snapshot's checksum and decodes it. */
  static LeaseStoreState readSnapshot(SingleFileSnapshotInfo snapshot) throws IOException {
    FileInfo file = snapshot.getFile();
    if (file.getFileDigest() == null) {
      throw new IOException("the lease store snapshot " + file.getPath() + " has no checksum");
    }
    MD5FileUtil.verifySavedMD5(file.getPath().toFile(), file.getFileDigest());
    return LeaseStoreCodec.decodeState(Files.readAllBytes(file.getPath()));
  }

  private void loadSnapshot() throws IOException {
    SingleFileSnapshotInfo snapshot = storage.getLatestSnapshot();
    if (snapshot == null) {
      state = LeaseStoreState.EMPTY;
      setLastAppliedTermIndex(TermIndex.INITIAL_VALUE);
    } else {
      state = readSnapshot(snapshot);
      setLastAppliedTermIndex(snapshot.getTermIndex());
    }
    policy.onRestored(state);
    listener.onRestored(state);
  }

  /**
   * Rejects unreadable proposals and those that {@link RaftAdmissionPolicy#checkProposal} refuses.
   * This must happen before they reach the log, because Ratis makes the leader step down if the log
   * rejects an entry. Called on the leader, from any thread.
   */
  @Override
  public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
    TransactionContext context = super.startTransaction(request);
    byte[] bytes = request.getMessage().getContent().toByteArray();
    Optional<String> refusal;
    try {
      refusal = policy.checkProposal(LeaseStoreCodec.decodeCommand(bytes), bytes.length);
    } catch (UnreadableLeaseDataException e) {
      refusal = Optional.of(String.valueOf(e.getMessage()));
    }
    refusal
        .map(reason -> new IOException("the leader refused a proposal: " + reason))
        .ifPresent(context::setException);
    return context;
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext context) {
    LogEntryProto entry = context.getLogEntry();
    try {
      LeaseCommand command =
          LeaseStoreCodec.decodeCommand(entry.getStateMachineLogEntry().getLogData().toByteArray());
      LeaseStoreState.Applied applied = state.apply(command);
      state = applied.state();
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
      policy.onApplied(entry.getTerm(), command, applied.outcome(), state);
      long waitedNanos = policy.takeNanosSinceArrival(entry.getTerm(), entry.getIndex());
      listener.onApplied(command, applied.outcome(), state, waitedNanos);
      return CompletableFuture.completedFuture(
          Message.valueOf(ByteString.copyFrom(LeaseStoreCodec.encode(applied.outcome()))));
    } catch (RuntimeException e) {
      boolean newer = e instanceof UnreadableLeaseDataException;
      String reason =
          e.getMessage() + (newer ? ". Upgrade this node to the version of the others" : "");
      onFatal.accept("the lease store stopped at entry %d: %s".formatted(entry.getIndex(), reason));
      // Thrown, not returned: a failed future would be logged and the entry skipped.
      throw e;
    }
  }

  /**
   * Writes a snapshot. The file gets its final name only after its content and checksum are synced,
   * so a crash leaves the previous snapshot and the log.
   */
  @Override
  public long takeSnapshot() throws IOException {
    TermIndex last = getLastAppliedTermIndex();
    if (last == null || last.getIndex() < 0) {
      return RaftLog.INVALID_LOG_INDEX;
    }
    File target = storage.getSnapshotFile(last.getTerm(), last.getIndex());
    Path path = target.toPath();
    if (!Files.exists(path)) {
      Path tmp = path.resolveSibling("taking." + path.getFileName());
      RaftStorageDirectory.writeAndSync(tmp, LeaseStoreCodec.encode(state));
      MD5FileUtil.saveMD5File(target, MD5FileUtil.computeMd5ForFile(tmp.toFile()));
      RaftStorageDirectory.renameAndSync(tmp, path);
    }
    FileInfo file = new FileInfo(path, MD5FileUtil.readStoredMd5ForFile(target));
    storage.updateLatestSnapshot(new SingleFileSnapshotInfo(file, last.getTerm(), last.getIndex()));
    return last.getIndex();
  }

  @Override
  public StateMachineStorage getStateMachineStorage() {
    return storage;
  }

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
    LOG.info("Lease store: {} is the Raft leader, as seen by {}", leader, member.getPeerId());
  }

  /**
   * Terminates the process when the disk is full or failing. The replica would never acknowledge
   * again, even after space is freed. The other members continue.
   */
  @Override
  public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
    onFatal.accept(
        ("the lease store cannot be written: %s. Free space in data-dir or replace"
                + " the disk, then start MPP again")
            .formatted(Objects.requireNonNullElse(cause.getMessage(), cause.toString())));
  }
}
