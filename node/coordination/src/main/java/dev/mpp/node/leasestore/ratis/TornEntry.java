package dev.mpp.node.leasestore.ratis;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogFormat;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * A last log entry of which a power failure has left only the first sectors. Ratis fills the open
 * segment with zeros before it writes, so the rest of such an entry is zero.
 *
 * <p>An acknowledged entry whose last sector was lost later looks the same. A {@link
 * VoteRestriction} must therefore be on disk before the entry is discarded.
 *
 * @param offset the position of the entry's first byte in the segment
 */
record TornEntry(Path segment, int offset) {
  static final int SECTOR_BYTES = 512;
  private static final int CHECKSUM_BYTES = 4;

  /**
   * Returns the first unreadable entry of the open segment, if the file is zero from a sector
   * boundary within that entry onwards.
   *
   * @param readable the entries before it
   */
  static Optional<TornEntry> find(Path segment, List<LogEntryProto> readable) throws IOException {
    byte[] bytes = Files.readAllBytes(segment);
    int offset =
        SegmentedRaftLogFormat.getHeaderLength()
            + readable.stream().mapToInt(TornEntry::storedSize).sum();
    int dataEnd = bytes.length;
    while (dataEnd > offset && bytes[dataEnd - 1] == 0) {
      dataEnd--;
    }
    if (dataEnd <= offset) {
      return Optional.empty();
    }
    long zerosFrom = Math.ceilDiv(dataEnd, SECTOR_BYTES) * (long) SECTOR_BYTES;
    try {
      var entry = CodedInputStream.newInstance(bytes, offset, bytes.length - offset);
      long length = entry.readRawVarint32();
      long entryEnd = offset + entry.getTotalBytesRead() + length + CHECKSUM_BYTES;
      return length <= RatisSettings.MAX_BATCH_BYTES && zerosFrom < entryEnd
          ? Optional.of(new TornEntry(segment, offset))
          : Optional.empty();
    } catch (InvalidProtocolBufferException _) {
      return Optional.empty();
    }
  }

  private static int storedSize(LogEntryProto entry) {
    return CodedOutputStream.computeMessageSizeNoTag(entry) + CHECKSUM_BYTES;
  }

  /** Durably removes the entry from its segment. */
  void discard() throws IOException {
    try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      file.truncate(offset).force(true);
    }
  }
}
