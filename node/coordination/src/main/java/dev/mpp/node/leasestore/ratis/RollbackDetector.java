package dev.mpp.node.leasestore.ratis;

import static org.apache.ratis.client.impl.ClientProtoUtils.toRaftRpcRequestProtoBuilder;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.mpp.node.leasestore.LeaseStoreConfig;
import dev.mpp.node.leasestore.RaftStorageDirectory;
import dev.mpp.proto.v1.ProgressMark;
import dev.mpp.proto.v1.ProgressMarks;
import dev.mpp.proto.v1.RaftPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.ReadIndexReplyProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the local voter's storage has gone back in time, and then keeps the voter out of
 * elections and commits (assumption A2 of safety.md). Thread-safe.
 *
 * <p>Every vote, append and probe, and every reply, carries all progress marks that its sender
 * knows. The receiver checks the marks that it issued itself ({@link StorageHistory}) before it
 * acts on the message, and keeps the others ({@link PeerMarks}). {@link RollbackInterceptor} and
 * {@link EagerCommitRpcType} connect this class to the transport. The replies to probes also carry
 * the end of the sender's log, for the {@link VoteRestriction}.
 */
final class RollbackDetector {
  private static final Logger LOG = LoggerFactory.getLogger(RollbackDetector.class);

  /** The field that carries the marks in Ratis's messages. Ratis ignores unknown fields. */
  private static final int MARKS_FIELD = 7401;

  private static final int LOG_END_FIELD = 7402;

  private enum State {
    /** The member waits for the other voters' marks, and neither votes nor acknowledges. */
    CHECKING,
    /** No member has shown a rollback. */
    TRUSTED,
    /** The storage has forgotten a vote or an acknowledgement. This state is final. */
    ROLLED_BACK
  }

  private record OpenStorage(
      RaftStorage raft, StorageHistory history, PeerMarks peerMarks, VoteRestriction restriction) {}

  private final String memberId;
  private final LeaseStoreConfig config;

  /** Limits the wait for voters that are down, so that a bare majority can start. */
  private final Duration checkTimeout;

  private final AtomicReference<State> state = new AtomicReference<>(State.CHECKING);

  /** The members whose marks this process has checked. */
  private final Set<RaftPeerId> answeredMembers = ConcurrentHashMap.newKeySet();

  private final Set<RaftPeerId> probedMembers = ConcurrentHashMap.newKeySet();
  private volatile @Nullable OpenStorage storage;
  private volatile RaftServer.@Nullable Division division;
  private volatile @Nullable RaftStorageMetadata syncedMetadata;
  private volatile @Nullable String rollbackEvidence;
  private volatile long checkStartNanos;

  RollbackDetector(RaftPeerId memberId, LeaseStoreConfig config) {
    this.memberId = memberId.toString();
    this.config = config;
    this.checkTimeout = config.timings().electionMin().plus(config.timings().electionMax());
  }

  /**
   * Records the start of this run. Call once, before Ratis opens the log.
   *
   * @param lastLogIndex the index of the last entry in the log or snapshot; -1 if both are empty
   */
  void onStorageOpened(RaftStorage raft, long lastLogIndex) throws IOException {
    Path directory = raft.getStorageDir().getRoot().toPath();
    // A killed process can leave entries in the page cache, which Ratis considers flushed.
    RaftStorageDirectory.syncTree(directory);
    RaftStorageMetadata metadata = raft.getMetadataFile().getMetadata();
    syncedMetadata = metadata;
    StorageHistory history =
        StorageHistory.startRun(
            directory, memberId, toPosition(metadata, lastLogIndex), new SecureRandom());
    storage =
        new OpenStorage(
            raft, history, PeerMarks.load(directory), new VoteRestriction(directory, lastLogIndex));
    Optional<String> recorded = history.recordedRollback();
    if (recorded.isPresent()) {
      state.set(State.ROLLED_BACK);
      rollbackEvidence = recorded.get();
    } else if (history.isFirstRun() || !config.localMember().isVoter()) {
      state.set(State.TRUSTED);
    }
  }

  /** Sets the running replica and asks the other members for their marks. */
  void attach(RaftServer.Division running) {
    checkStartNanos = System.nanoTime();
    division = running;
    probeMembersIfDue();
  }

  private OpenStorage storage() {
    return Objects.requireNonNull(storage);
  }

  /** Returns whether this member may now vote, stand for election and acknowledge entries. */
  boolean canParticipate() {
    return state.get() == State.TRUSTED;
  }

  /** Returns whether this member may vote for the candidate, which may be this member. */
  boolean mayVoteFor(RequestVoteRequestProto request) {
    RaftServer.Division running = division;
    VoteRestriction restriction = storage().restriction();
    return canParticipate()
        && (running == null
            ? !restriction.isActive()
            : restriction.permitsVote(
                TermIndex.valueOf(request.getCandidateLastEntry()), listOtherVoters(running)));
  }

  /** Notes an append that this member has admitted. */
  void onAppend(AppendEntriesRequestProto request) {
    storage().restriction().recordLeaderCommit(request.getLeaderTerm(), request.getLeaderCommit());
  }

  /** Call regularly, after {@link #attach}. Blocks for a disk write when the restriction ends. */
  void endRestrictionIfRefilled() throws IOException {
    RaftServer.Division running = Objects.requireNonNull(division);
    VoteRestriction restriction = storage().restriction();
    long term = running.getInfo().getCurrentTerm();
    if (running.getInfo().isLeader()) {
      restriction.recordLeaderCommit(term, running.getRaftLog().getLastCommittedIndex());
    }
    restriction.endIfRefilled(term, running.getStateMachine().getLastAppliedTermIndex());
  }

  private List<RaftPeerId> listOtherVoters(RaftServer.Division running) {
    return running.getRaftConf().getAllPeers().stream()
        .map(RaftPeer::getId)
        .filter(id -> !id.toString().equals(memberId))
        .toList();
  }

  boolean isRolledBack() {
    return state.get() == State.ROLLED_BACK;
  }

  /** Returns a clause that explains how a rollback was detected, or empty if there was none. */
  Optional<String> rollbackEvidence() {
    return Optional.ofNullable(rollbackEvidence);
  }

  /**
   * Probes the members that have not answered since the start or have marks to check, and ends the
   * initial check when its time is up. Call several times a second, after {@link #attach}. Does not
   * wait for replies.
   */
  void probeMembersIfDue() {
    RaftServer.Division running = Objects.requireNonNull(division);
    List<RaftPeer> members = new ArrayList<>(running.getRaftConf().getAllPeers());
    members.addAll(running.getRaftConf().getAllPeers(RaftPeerRole.LISTENER));
    for (RaftPeer member : members) {
      RaftPeerId id = member.getId();
      boolean due =
          !id.toString().equals(memberId)
              && !isRolledBack()
              && ((!answeredMembers.contains(id) && !storage().history().isFirstRun())
                  || storage().peerMarks().hasUncheckedRuns(id.toString())
                  || storage().restriction().isActive());
      if (due && probedMembers.add(id)) {
        var unused = probe(id).whenComplete((_, _) -> probedMembers.remove(id));
      }
    }
    endCheckIfComplete();
  }

  private void endCheckIfComplete() {
    RaftServer.Division running = division;
    if (running == null || state.get() != State.CHECKING) {
      return;
    }
    List<RaftPeerId> silentVoters =
        listOtherVoters(running).stream().filter(id -> !answeredMembers.contains(id)).toList();
    if (silentVoters.isEmpty()) {
      state.compareAndSet(State.CHECKING, State.TRUSTED);
    } else if (System.nanoTime() - checkStartNanos > checkTimeout.toNanos()
        && state.compareAndSet(State.CHECKING, State.TRUSTED)) {
      LOG.info(
          "Lease store: {} starts voting although {} did not confirm that its data is current",
          memberId,
          silentVoters);
    }
  }

  /**
   * Exchanges marks with a member. The future fails if the member does not answer within the
   * minimum election timeout, or was rolled back.
   */
  CompletableFuture<?> probe(RaftPeerId member) {
    RaftServer.Division running = Objects.requireNonNull(division);
    // ReadIndex is the only server-to-server call without side effects.
    var request = ReadIndexRequestProto.newBuilder();
    request.setServerRequest(toRaftRpcRequestProtoBuilder(running.getMemberId(), member));
    ReadIndexRequestProto marked = attachMarks(request.build());
    try {
      return running
          .getRaftServer()
          .getServerRpc()
          .async()
          .readIndexAsync(marked)
          .thenAccept(reply -> onProbeReply(member, marked, reply));
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private void onProbeReply(RaftPeerId member, Message request, Message reply) {
    checkMarks(member, reply);
    findOwnMark(member, reply)
        .ifPresent(current -> storage().peerMarks().dropCheckedRuns(readMarks(request), current));
    readLogEnd(reply).ifPresent(end -> storage().restriction().recordLogEnd(member, end));
  }

  /** Returns the reply to a probe. Its log end is what this member would state as a candidate. */
  ReadIndexReplyProto createProbeReply() {
    ReadIndexReplyProto reply = attachMarks(ReadIndexReplyProto.getDefaultInstance());
    RaftServer.Division running = division;
    if (running == null) {
      return reply;
    }
    TermIndex logEnd =
        Optional.ofNullable(running.getRaftLog().getLastEntryTermIndex())
            .or(
                () ->
                    Optional.ofNullable(running.getStateMachine().getLatestSnapshot())
                        .map(SnapshotInfo::getTermIndex))
            .orElse(TermIndex.INITIAL_VALUE);
    var field =
        UnknownFieldSet.Field.newBuilder().addVarint(logEnd.getTerm()).addVarint(logEnd.getIndex());
    return reply.toBuilder()
        .mergeUnknownFields(
            UnknownFieldSet.newBuilder().addField(LOG_END_FIELD, field.build()).build())
        .build();
  }

  private static Optional<TermIndex> readLogEnd(Message reply) {
    return Optional.of(reply.getUnknownFields().getField(LOG_END_FIELD).getVarintList())
        .filter(values -> values.size() == 2)
        .map(values -> TermIndex.valueOf(values.getFirst(), values.getLast()));
  }

  /**
   * Raises this member's mark to its current term and vote. Blocks for a directory sync if they
   * have changed, because Ratis does not make the rename of its metadata file durable.
   *
   * @param term the term in which this member acknowledged or committed {@code logIndex}
   * @param logIndex an index up to which the log is on disk and matches the log of that term's
   *     leader; -1 for none
   */
  void recordProgress(long term, long logIndex) {
    RaftStorage raft = storage().raft();
    try {
      RaftStorageMetadata metadata = raft.getMetadataFile().getMetadata();
      if (!metadata.equals(syncedMetadata)) {
        RaftStorageDirectory.sync(raft.getStorageDir().getCurrentDir().toPath());
        syncedMetadata = metadata;
      }
      storage().history().advance(toPosition(metadata, metadata.getTerm() == term ? logIndex : -1));
    } catch (IOException e) {
      LOG.debug("Lease store: keeping the previous progress mark", e);
    }
  }

  private static RaftPosition toPosition(RaftStorageMetadata metadata, long logIndex) {
    return RaftPosition.newBuilder()
        .setTerm(metadata.getTerm())
        .setVotedFor(metadata.getVotedFor().toString())
        .setLogLength(logIndex + 1)
        .build();
  }

  /** Returns a copy of an outgoing message with all marks that this member knows. */
  <M extends Message> M attachMarks(M message) {
    List<ProgressMark> marks = new ArrayList<>(storage().peerMarks().all());
    if (config.localMember().isVoter() && canParticipate()) {
      marks.add(storage().history().latestMark());
    }
    return withMarks(message, marks);
  }

  @SuppressWarnings("unchecked") // A message's builder builds the same type.
  static <M extends Message> M withMarks(M message, List<ProgressMark> marks) {
    byte[] encoded = ProgressMarks.newBuilder().addAllMarks(marks).build().toByteArray();
    var field = UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.copyFrom(encoded));
    var fields = UnknownFieldSet.newBuilder().addField(MARKS_FIELD, field.build());
    return (M) message.toBuilder().setUnknownFields(fields.build()).build();
  }

  /** Returns whether the message has a list of marks, which may be empty. */
  static boolean hasMarks(Message message) {
    return message.getUnknownFields().hasField(MARKS_FIELD);
  }

  /** Returns the marks in a message; empty if it has none or they are unreadable. */
  static List<ProgressMark> readMarks(Message message) {
    List<ByteString> values =
        message.getUnknownFields().getField(MARKS_FIELD).getLengthDelimitedList();
    try {
      return values.isEmpty()
          ? List.of()
          : ProgressMarks.parseFrom(values.getFirst().toByteArray()).getMarksList();
    } catch (InvalidProtocolBufferException e) {
      return List.of();
    }
  }

  private static Optional<ProgressMark> findOwnMark(RaftPeerId sender, Message message) {
    return readMarks(message).stream()
        .filter(mark -> mark.getMemberId().equals(sender.toString()))
        .findFirst();
  }

  /**
   * Returns whether the sender has already shown a higher mark than the one in this message. Either
   * the message was overtaken, or the sender's memory was rolled back.
   */
  boolean isOutdated(RaftPeerId sender, Message message) {
    return findOwnMark(sender, message).filter(storage().peerMarks()::isOutdated).isPresent();
  }

  /**
   * Checks and records the marks in a received message. Call before acting on the message, and then
   * ask {@link #canParticipate}. Blocks for a disk write if the marks prove a rollback.
   */
  void checkMarks(RaftPeerId sender, Message message) {
    if (!hasMarks(message)) {
      return;
    }
    for (ProgressMark mark : readMarks(message)) {
      if (mark.getMemberId().equals(memberId)) {
        if (storage().history().hasForgotten(mark)) {
          onRollbackDetected(sender, mark.getPosition());
        }
      } else if (isVoter(mark.getMemberId())) {
        storage().peerMarks().record(mark, mark.getMemberId().equals(sender.toString()));
      }
    }
    RaftServer.Division running = division;
    if (running != null
        && running.getRaftConf().getPeer(sender, RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER)
            != null) {
      answeredMembers.add(sender);
      endCheckIfComplete();
    }
  }

  private boolean isVoter(String id) {
    RaftServer.Division running = division;
    return running != null
        && running.getRaftConf().getAllPeers().stream()
            .anyMatch(peer -> peer.getId().toString().equals(id));
  }

  private void onRollbackDetected(RaftPeerId witness, RaftPosition forgotten) {
    if (state.getAndSet(State.ROLLED_BACK) == State.ROLLED_BACK) {
      return;
    }
    String evidence =
        "%s has proof of a later state, in Raft term %d"
            .formatted(RaftAdmissionPolicy.printable(witness.toString()), forgotten.getTerm());
    try {
      storage().history().recordRollback(evidence);
    } catch (IOException e) {
      LOG.warn("Lease store: cannot record the rollback on disk: {}", e.toString());
    }
    rollbackEvidence = evidence;
  }

  /** Saves the other voters' marks, so that they outlast this process. Blocks on the disk. */
  void savePeerMarks() throws IOException {
    storage().peerMarks().retainVoters(this::isVoter);
    storage().peerMarks().save();
  }
}
