package dev.mpp.node.admin.binlog;

import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.binlog.BinlogReader.LogFile;
import dev.mpp.node.mysql.binlog.HarmlessErrantTransactions;
import dev.mpp.node.mysql.binlog.TransactionSearch;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Copies one binary log file without some of its transactions, with constant memory for events of
 * any size. Not thread-safe.
 */
final class BinlogFileStream {
  private static final int MAX_DOMAINS = 10_000;

  private final LogFile file;
  private final ErrantGtidSet omitted;
  private long newestEventEpochSeconds;
  private final Map<Long, String> lastGtids = new HashMap<>();

  BinlogFileStream(LogFile file, ErrantGtidSet omitted) {
    this.file = file;
    this.omitted = omitted;
  }

  /** Returns the server's time of the newest event copied so far. */
  long newestEventEpochSeconds() {
    return newestEventEpochSeconds;
  }

  /** Returns the last copied MariaDB GTID of each domain. */
  Map<Long, String> lastGtids() {
    return Map.copyOf(lastGtids);
  }

  /**
   * Writes the file's contents to {@code out}, and closes the session.
   *
   * @throws IOException also if the file is missing or damaged; see {@link BinlogReader#isDamage}
   */
  void copy(ServerSession server, OutputStream out) throws IOException {
    long position = TransactionSearch.FIRST_POSITION;
    try (var events = new BinlogEventStream(server, List.of(file.name()), position)) {
      out.write(BinlogEventStream.MAGIC);
      boolean skipped = false;
      while (events.next()) {
        if (events.type().startsTransaction() || events.type().describesFile()) {
          skipped = omitted.contains(events.gtid());
        }
        if (!skipped) {
          events.copyTo(out);
          if (events.type() == EventType.MARIADB_GTID) {
            recordLastGtid(events.gtid());
          }
        }
        position = events.endPosition();
        newestEventEpochSeconds = Math.max(newestEventEpochSeconds, events.epochSeconds());
      }
    }
    if (position < file.bytes()) {
      throw new IOException(
          "the server sent only %d of the %d bytes of %s"
              .formatted(position, file.bytes(), file.name()));
    }
  }

  private void recordLastGtid(String gtid) {
    long domain = HarmlessErrantTransactions.gtidComponent(gtid, 0);
    if (lastGtids.size() < MAX_DOMAINS || lastGtids.containsKey(domain)) {
      lastGtids.put(domain, gtid);
    }
  }
}
