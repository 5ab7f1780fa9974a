package dev.mpp.node.leasestore.ratis;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.mpp.node.leasestore.LeaseStoreStartException;
import dev.mpp.node.leasestore.RaftStorageDirectory;
import dev.mpp.node.wire.ProtoMessages;
import dev.mpp.proto.v1.ProgressMark;
import dev.mpp.proto.v1.RaftPosition;
import dev.mpp.proto.v1.StorageHistoryFile;
import dev.mpp.proto.v1.StorageRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Comparator;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.random.RandomGenerator;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.apache.ratis.io.CorruptedFileException;

/**
 * Issues the local member's progress marks, and recognizes a mark that the storage has forgotten.
 * Thread-safe. See docs/safety.md.
 *
 * <p>A mark states only what is on disk and cannot be undone within its term, so no crash can leave
 * the storage behind a mark. A mark is compared with the run that issued it instead of the current
 * state, so catching up after a rollback does not hide the rollback:
 *
 * <pre>
 * Run of the mark   The mark proves a rollback if
 * unknown           always: the run started after the copy was made
 * earlier           the next run started behind the mark
 * current           this process has not issued it: the memory was rolled back too
 * </pre>
 *
 * <p>Marks with a wrong MAC are ignored. They are forged, or belong to another storage with the
 * same member ID, as after a new bootstrap.
 */
final class StorageHistory {
  static final String FILE = "history";

  /** Orders the positions of one run. */
  static final Comparator<RaftPosition> POSITION_ORDER =
      Comparator.comparingLong(RaftPosition::getTerm)
          .thenComparingLong(RaftPosition::getLogLength)
          .thenComparing(position -> !position.getVotedFor().isEmpty());

  /** The number of runs, and of the current run's terms, whose marks can be checked. */
  private static final int MAX_RETAINED = 1_000;

  private static final String MAC_ALGORITHM = "HmacSHA256";
  private static final int KEY_BYTES = 32;
  private static final int MAC_BYTES = 16;

  private final Path file;
  private final String memberId;
  private final StorageHistoryFile stored;
  private final StorageRun run;
  private final Mac mac;

  /** The highest position that this run has issued in each term. */
  private final NavigableMap<Long, RaftPosition> issuedByTerm = new TreeMap<>();

  private ProgressMark latestMark;

  private StorageHistory(Path file, String memberId, StorageHistoryFile stored) {
    this.file = file;
    this.memberId = memberId;
    this.stored = stored;
    this.run = stored.getRunsList().getLast();
    try {
      mac = Mac.getInstance(MAC_ALGORITHM);
      mac.init(new SecretKeySpec(stored.getKey().toByteArray(), MAC_ALGORITHM));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java runtime supports " + MAC_ALGORITHM, e);
    }
    // The end of the log may be uncommitted, and the leader of the same term may truncate it.
    RaftPosition first = run.getStart().toBuilder().clearLogLength().build();
    issuedByTerm.put(first.getTerm(), first);
    latestMark = createMark(first);
  }

  /**
   * Durably records the start of a run, creating the history if the directory has none.
   *
   * @param start the Raft state on disk, which must be synced
   * @param random the source of the key and of the run's ID
   * @throws CorruptedFileException if the history is unreadable
   */
  static StorageHistory startRun(
      Path directory, String memberId, RaftPosition start, RandomGenerator random)
      throws IOException {
    Path file = directory.resolve(FILE);
    StorageHistoryFile.Builder history = Files.exists(file) ? read(file) : create(random);
    long number = history.getRunsCount() == 0 ? 1 : history.getRunsList().getLast().getNumber() + 1;
    history.addRuns(
        StorageRun.newBuilder().setNumber(number).setId(random.nextLong()).setStart(start));
    if (history.getRunsCount() > MAX_RETAINED) {
      history.removeRuns(0);
    }
    StorageHistoryFile stored = history.build();
    RaftStorageDirectory.replaceDurably(file, stored.toByteArray());
    return new StorageHistory(file, memberId, stored);
  }

  /** Throws if {@link #startRun} could not read the history. Changes nothing. */
  static void verify(Path directory) throws IOException {
    if (Files.exists(directory.resolve(FILE))) {
      var _ = read(directory.resolve(FILE));
    }
  }

  private static StorageHistoryFile.Builder create(RandomGenerator random) {
    byte[] key = new byte[KEY_BYTES];
    random.nextBytes(key);
    return StorageHistoryFile.newBuilder().setKey(ByteString.copyFrom(key));
  }

  private static StorageHistoryFile.Builder read(Path file) throws IOException {
    try {
      StorageHistoryFile history = StorageHistoryFile.parseFrom(Files.readAllBytes(file));
      if (!ProtoMessages.hasOnlyKnownFields(history) && history.getKey().size() == KEY_BYTES) {
        throw LeaseStoreStartException.writtenByNewerVersion(file, "it has fields unknown here");
      }
      if (history.getKey().size() != KEY_BYTES || history.getRunsCount() == 0) {
        throw new CorruptedFileException(file.toFile(), "the history is incomplete");
      }
      return history.toBuilder();
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptedFileException(file.toFile(), "the history is unreadable: " + e);
    }
  }

  /** Returns whether no earlier run can have issued a mark. */
  boolean isFirstRun() {
    return run.getNumber() == 1;
  }

  /** Returns the evidence of a rollback that an earlier run recorded. */
  Optional<String> recordedRollback() {
    return stored.hasRollbackEvidence()
        ? Optional.of(stored.getRollbackEvidence())
        : Optional.empty();
  }

  /** Durably records a rollback for later runs. Call at most once. */
  void recordRollback(String evidence) throws IOException {
    RaftStorageDirectory.replaceDurably(
        file, stored.toBuilder().setRollbackEvidence(evidence).build().toByteArray());
  }

  /** Raises the latest mark to a position that is on disk. Lower positions are ignored. */
  synchronized void advance(RaftPosition position) {
    issuedByTerm.merge(position.getTerm(), position, StorageHistory::combineWithinTerm);
    if (issuedByTerm.size() > MAX_RETAINED) {
      issuedByTerm.pollFirstEntry();
    }
    RaftPosition highest = issuedByTerm.lastEntry().getValue();
    if (!highest.equals(latestMark.getPosition())) {
      latestMark = createMark(highest);
    }
  }

  private static RaftPosition combineWithinTerm(RaftPosition a, RaftPosition b) {
    return BinaryOperator.maxBy(POSITION_ORDER).apply(a, b).toBuilder()
        .setVotedFor(a.getVotedFor().isEmpty() ? b.getVotedFor() : a.getVotedFor())
        .build();
  }

  synchronized ProgressMark latestMark() {
    return latestMark;
  }

  /** Returns whether this storage issued the mark and has lost the state that the mark states. */
  synchronized boolean hasForgotten(ProgressMark mark) {
    return !isCovered(mark)
        && MessageDigest.isEqual(computeMac(mark).toByteArray(), mark.getMac().toByteArray());
  }

  /** Applies the table in the class comment. A mark that is too old to check counts as covered. */
  private boolean isCovered(ProgressMark mark) {
    long oldestNumber = stored.getRuns(0).getNumber();
    if (mark.getRunNumber() < oldestNumber) {
      return true;
    }
    if (mark.getRunNumber() > run.getNumber()) {
      return false;
    }
    int index = Math.toIntExact(mark.getRunNumber() - oldestNumber);
    if (stored.getRuns(index).getId() != mark.getRunId()) {
      return false;
    }
    RaftPosition marked = mark.getPosition();
    if (mark.getRunNumber() < run.getNumber()) {
      return covers(stored.getRuns(index + 1).getStart(), marked);
    }
    RaftPosition issued = issuedByTerm.get(marked.getTerm());
    return issued == null ? marked.getTerm() < issuedByTerm.firstKey() : covers(issued, marked);
  }

  private static boolean covers(RaftPosition reached, RaftPosition marked) {
    if (reached.getTerm() != marked.getTerm()) {
      return reached.getTerm() > marked.getTerm();
    }
    return reached.getLogLength() >= marked.getLogLength()
        && (marked.getVotedFor().isEmpty() || marked.getVotedFor().equals(reached.getVotedFor()));
  }

  private ProgressMark createMark(RaftPosition position) {
    ProgressMark.Builder mark =
        ProgressMark.newBuilder()
            .setMemberId(memberId)
            .setRunNumber(run.getNumber())
            .setRunId(run.getId())
            .setPosition(position);
    return mark.setMac(computeMac(mark.build())).build();
  }

  private ByteString computeMac(ProgressMark mark) {
    byte[] digest = mac.doFinal(mark.toBuilder().clearMac().build().toByteArray());
    return ByteString.copyFrom(digest, 0, MAC_BYTES);
  }
}
