package dev.mpp.node.leasestore.ratis;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.mpp.node.leasestore.RaftStorageDirectory;
import dev.mpp.proto.v1.ProgressMark;
import dev.mpp.proto.v1.ProgressMarks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The progress marks of the other voters: the highest mark of each of a voter's recent runs.
 * Thread-safe.
 *
 * <p>The mark of an earlier run stays until its voter has checked it. Otherwise a rolled-back voter
 * would replace the evidence by starting a new run. Only the issuer can verify a mark, so the marks
 * here may be forged, and their number and size are limited.
 */
final class PeerMarks {
  static final String FILE = "peer-marks";

  private static final Logger LOG = LoggerFactory.getLogger(PeerMarks.class);
  private static final int MAX_RUNS_PER_VOTER = 4;
  private static final int MAX_MARK_BYTES = 600;

  private final Path file;

  /** Each voter's marks, in the order in which their runs became known. */
  private final Map<String, List<ProgressMark>> marksByVoter = new TreeMap<>();

  /** Guards {@link #savedMarks} and the file, so that a slow disk does not block messages. */
  private final Object fileLock = new Object();

  private List<ProgressMark> savedMarks = List.of();

  private PeerMarks(Path file) {
    this.file = file;
  }

  /** Reads the saved marks. A missing or damaged file counts as empty. */
  static PeerMarks load(Path directory) throws IOException {
    PeerMarks marks = new PeerMarks(directory.resolve(FILE));
    if (Files.exists(marks.file)) {
      try {
        for (ProgressMark mark :
            ProgressMarks.parseFrom(Files.readAllBytes(marks.file)).getMarksList()) {
          marks.record(mark, true);
        }
      } catch (InvalidProtocolBufferException e) {
        LOG.warn("Lease store: ignoring the damaged file {}: {}", marks.file, e.getMessage());
      }
    }
    return marks;
  }

  /**
   * Records a mark.
   *
   * @param fromIssuer false if another member relayed the mark; its run may then be one that was
   *     already checked and dropped
   */
  synchronized void record(ProgressMark mark, boolean fromIssuer) {
    if (mark.getSerializedSize() > MAX_MARK_BYTES) {
      return;
    }
    List<ProgressMark> known =
        marksByVoter.computeIfAbsent(mark.getMemberId(), _ -> new ArrayList<>());
    for (int i = 0; i < known.size(); i++) {
      if (known.get(i).getRunId() == mark.getRunId()) {
        if (isAhead(mark, known.get(i))) {
          known.set(i, mark);
        }
        return;
      }
    }
    if (fromIssuer || known.stream().allMatch(old -> old.getRunNumber() < mark.getRunNumber())) {
      if (known.size() == MAX_RUNS_PER_VOTER) {
        known.removeLast(); // The older runs have waited longest for their check.
      }
      known.add(mark);
    }
  }

  /** Returns whether a higher mark of the same run is known. */
  synchronized boolean isOutdated(ProgressMark mark) {
    return marksByVoter.getOrDefault(mark.getMemberId(), List.of()).stream()
        .anyMatch(known -> known.getRunId() == mark.getRunId() && isAhead(known, mark));
  }

  private static boolean isAhead(ProgressMark a, ProgressMark b) {
    return StorageHistory.POSITION_ORDER.compare(a.getPosition(), b.getPosition()) > 0;
  }

  /** Returns whether the voter has marks of earlier runs to check. */
  synchronized boolean hasUncheckedRuns(String voter) {
    return marksByVoter.getOrDefault(voter, List.of()).size() > 1;
  }

  /**
   * Drops the marks of earlier runs that a voter has checked.
   *
   * @param shown the marks that the voter received
   * @param current the mark with which the voter answered
   */
  synchronized void dropCheckedRuns(List<ProgressMark> shown, ProgressMark current) {
    List<ProgressMark> known = marksByVoter.get(current.getMemberId());
    if (known != null) {
      known.removeIf(mark -> mark.getRunId() != current.getRunId() && shown.contains(mark));
    }
  }

  /** Drops the marks of all voters that the predicate rejects. */
  synchronized void retainVoters(Predicate<String> isVoter) {
    marksByVoter.keySet().removeIf(isVoter.negate());
  }

  synchronized List<ProgressMark> all() {
    return marksByVoter.values().stream().flatMap(List::stream).toList();
  }

  /** Writes the marks to disk if they have changed. Blocks while the disk hangs. */
  void save() throws IOException {
    synchronized (fileLock) {
      List<ProgressMark> marks = all();
      if (!marks.equals(savedMarks)) {
        byte[] content = ProgressMarks.newBuilder().addAllMarks(marks).build().toByteArray();
        // The directory is not synced, because the previous file is almost as good.
        RaftStorageDirectory.replaceAtomically(file, content);
        savedMarks = marks;
      }
    }
  }
}
