package dev.mpp.node.admin.copy;

import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The size of a donor's tables and indexes, and how long a copy of them may take.
 *
 * @param bytes 0 if the account sees no table
 */
public record CopyEstimate(long bytes, CopyMethod method) {
  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;

  private static final long LOGICAL_MIB_PER_SECOND = 20;

  /** About what a link of one gigabit carries. */
  private static final long PHYSICAL_MIB_PER_SECOND = 100;

  /** From here on, a logical copy takes about ten minutes. */
  private static final long LARGE_BYTES = 10 * GIB;

  private static final String SIZE_QUERY =
      "SELECT IFNULL(SUM(DATA_LENGTH + INDEX_LENGTH), 0) AS bytes FROM information_schema.TABLES"
          + " WHERE TABLE_SCHEMA NOT IN ('information_schema', 'performance_schema')";

  /**
   * Table statistics can lag far behind the data, and MySQL caches them for a day. The size of
   * InnoDB's files is current, but covers only tables with a file of their own.
   */
  public static CopyEstimate of(ServerSession donor, CopyMethod method) throws IOException {
    long statistics =
        Rows.number(donor.query(connection -> Rows.queryRow(connection, SIZE_QUERY)), "bytes");
    long files =
        donor.query(_ -> ServerError.DENIED.defaultOnError(0L, () -> readFileBytes(donor)));
    return new CopyEstimate(Math.max(statistics, files), method);
  }

  /** Returns the size of the files of all InnoDB tables that have their own. Needs PROCESS. */
  static long readFileBytes(ServerSession server) throws SQLException {
    String sql =
        "SELECT SUM(FILE_SIZE) AS bytes FROM information_schema.%s WHERE NAME LIKE '%%/%%'"
            .formatted(server.dialect().choose("INNODB_SYS_TABLESPACES", "INNODB_TABLESPACES"));
    return Rows.number(Rows.queryRow(server.connection(), sql), "bytes");
  }

  /** Returns lines for the list of a copy's consequences. */
  List<String> describe() {
    List<String> lines = new ArrayList<>();
    if (bytes > 0) {
      long rate = method == CopyMethod.LOGICAL ? LOGICAL_MIB_PER_SECOND : PHYSICAL_MIB_PER_SECOND;
      lines.add(
          "it copies about %s, which takes %s at an assumed %d MiB/s"
              .formatted(formatSize(bytes), formatTime(bytes / MIB / rate), rate));
    }
    if (method == CopyMethod.LOGICAL && bytes >= LARGE_BYTES) {
      lines.add("this is several times slower than copying files" + LogicalCopy.USE_BACKUP_HINT);
    }
    return lines;
  }

  static String formatSize(long bytes) {
    return bytes < GIB
        ? Math.ceilDiv(bytes, MIB) + " MiB"
        : String.format(Locale.ROOT, "%.1f GiB", (double) bytes / GIB);
  }

  private static String formatTime(long seconds) {
    if (seconds < 60) {
      return "less than a minute";
    }
    return seconds < 2 * 3600
        ? Math.ceilDiv(seconds, 60) + " min"
        : String.format(Locale.ROOT, "%.1f h", seconds / 3600.0);
  }
}
