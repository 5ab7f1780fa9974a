package dev.mpp.node.leasestore.ratis;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.ratis.io.CorruptedFileException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.SizeInBytes;

/**
 * The result of checking the log's segment files against the latest snapshot at startup. The files
 * are read directly, because Ratis opens the log later and may then vote immediately.
 *
 * @param lastIndex the highest index in the log or the snapshot; -1 if both are empty
 * @param obsoleteSegments the segments that end before the snapshot's last entry, oldest first
 * @param tornEntry the half-written entry that follows {@code lastIndex}, if there is one
 */
record StoredLog(long lastIndex, List<Path> obsoleteSegments, Optional<TornEntry> tornEntry) {
  private static final String OPEN_SEGMENT_PREFIX = "log_inprogress_";

  /**
   * Reads all segments without changing them.
   *
   * @param snapshot the snapshot's last entry; its index is -1 if there is no snapshot
   * @throws CorruptedFileException if the log is unreadable or does not continue the snapshot
   */
  static StoredLog read(RaftStorage storage, TermIndex snapshot) throws IOException {
    return read(storage, snapshot, _ -> {});
  }

  /** Like {@link #read(RaftStorage, TermIndex)}, and reports each entry after the snapshot. */
  static StoredLog read(
      RaftStorage storage, TermIndex snapshot, Consumer<LogEntryProto> laterEntries)
      throws IOException {
    long lastIndex = snapshot.getIndex();
    List<Path> obsolete = new ArrayList<>();
    Optional<TornEntry> tornEntry = Optional.empty();
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    for (LogSegmentPath segment : segments) {
      List<LogEntryProto> entries = new ArrayList<>();
      tornEntry = readEntries(segment, segment.equals(segments.getLast()), entries);
      for (LogEntryProto entry : entries) {
        if (entry.getIndex() > lastIndex + 1) {
          throw damaged(
              segment,
              "entries %d to %d are missing".formatted(lastIndex + 1, entry.getIndex() - 1));
        }
        if (entry.getIndex() == snapshot.getIndex() && entry.getTerm() != snapshot.getTerm()) {
          throw damaged(
              segment,
              "entry %d has term %d in the log and term %d in the snapshot"
                  .formatted(entry.getIndex(), entry.getTerm(), snapshot.getTerm()));
        }
        if (entry.getIndex() > snapshot.getIndex()) {
          laterEntries.accept(entry);
        }
        lastIndex = Math.max(lastIndex, entry.getIndex());
      }
      if (!entries.isEmpty() && entries.getLast().getIndex() < snapshot.getIndex()) {
        obsolete.add(segment.getPath());
      }
    }
    return new StoredLog(lastIndex, List.copyOf(obsolete), tornEntry);
  }

  /** Discards the torn entry, if there is one, and restricts the votes of the storage's member. */
  void discardTornEntry(RaftStorage storage) throws IOException {
    if (tornEntry.isPresent()) {
      VoteRestriction.store(storage.getStorageDir().getRoot().toPath());
      tornEntry.get().discard();
    }
  }

  /**
   * Completes an interrupted purge. Ratis would keep an obsolete open segment, vote according to
   * its last entry and fail every append.
   */
  void deleteObsoleteSegments() throws IOException {
    for (Path segment : obsoleteSegments) {
      Files.delete(segment);
    }
  }

  /** Adds the segment's entries to the list, and returns the torn entry that follows them. */
  private static Optional<TornEntry> readEntries(
      LogSegmentPath segment, boolean isLast, List<LogEntryProto> entries) throws IOException {
    try {
      LogSegment.readSegmentFile(
          segment.getPath().toFile(),
          segment.getStartEnd(),
          SizeInBytes.valueOf(RatisSettings.MAX_BATCH_BYTES),
          CorruptionPolicy.EXCEPTION,
          null,
          entries::add);
      return Optional.empty();
    } catch (IOException e) {
      if (isLast && segment.getPath().getFileName().toString().startsWith(OPEN_SEGMENT_PREFIX)) {
        Optional<TornEntry> torn = TornEntry.find(segment.getPath(), entries);
        if (torn.isPresent()) {
          return torn;
        }
      }
      IOException failure = damaged(segment, "the segment is unreadable");
      failure.initCause(e);
      throw failure;
    }
  }

  private static IOException damaged(LogSegmentPath segment, String reason) {
    return new CorruptedFileException(segment.getPath().toFile(), reason);
  }
}
