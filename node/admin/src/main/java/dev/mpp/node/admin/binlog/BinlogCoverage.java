package dev.mpp.node.admin.binlog;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.MariaDbGtidSet.Range;
import dev.mpp.core.model.MySqlGtidSet;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.binlog.BinlogReader.LogFile;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the binary log files of a server whose transactions are not all in the ACTIVE server's
 * binary logs. Compares GTIDs, and ignores the transactions that are being discarded. Stateless.
 */
final class BinlogCoverage {
  private static final Pattern MARIADB_GTID = Pattern.compile("GTID (\\d+)-\\d+-(\\d+)");

  /** Limited because the ACTIVE server blocks commits while it reads its newest file. */
  private static final int SEARCHED_EVENTS = 500;

  private BinlogCoverage() {}

  /**
   * Returns the uncovered files, oldest first.
   *
   * @param files all files of {@code server}
   * @throws SQLException if the logs of either server cannot be inspected
   */
  static List<LogFile> findUncovered(
      ServerSession server, List<LogFile> files, ServerSession active, ErrantGtidSet discarded)
      throws SQLException {
    return switch (discarded) {
      case ErrantGtidSet.OfMySql set -> findOnMySql(server, files, active, set.set());
      case ErrantGtidSet.OfMariaDb set -> findOnMariaDb(server, files, active, set.ranges());
    };
  }

  private static List<LogFile> findOnMySql(
      ServerSession server, List<LogFile> files, ServerSession active, MySqlGtidSet discarded)
      throws SQLException {
    List<GtidSet> boundaries = readBoundaries(server, files);
    GtidSet inActiveLogs = readLoggedGtids(active);
    List<LogFile> uncovered = new ArrayList<>();
    for (int i = 0; i < files.size(); i++) {
      boolean lacksGtids =
          boundaries.get(i + 1) instanceof MySqlGtidSet end
              && !inActiveLogs.contains(end.without(boundaries.get(i)).without(discarded));
      if (lacksGtids || predatesGtids(server.connection(), files.get(i))) {
        uncovered.add(files.get(i));
      }
    }
    return uncovered;
  }

  private static boolean predatesGtids(Connection server, LogFile file) throws SQLException {
    return BinlogReader.readEvents(server, file.name(), 4, 3).stream()
        .anyMatch(event -> Rows.text(event, "Event_type").equals("Anonymous_Gtid"));
  }

  /** Sequence numbers increase within a domain, so the logs hold a range of each domain. */
  private static List<LogFile> findOnMariaDb(
      ServerSession server, List<LogFile> files, ServerSession active, List<Range> discarded)
      throws SQLException {
    List<GtidSet> boundaries = readBoundaries(server, files);
    List<LogFile> activeFiles = BinlogReader.listFilesWithSizes(active.connection());
    List<GtidSet> activeBoundaries = readBoundaries(active, activeFiles);
    Map<Long, Long> activeStarts = new HashMap<>();
    List<LogFile> uncovered = new ArrayList<>();
    for (int i = 0; i < files.size(); i++) {
      for (Range range : asMariaDb(boundaries.get(i + 1)).rangesMissingFrom(boundaries.get(i))) {
        long lastKept =
            discarded.stream()
                .filter(errant -> errant.stream().equals(range.stream()))
                .mapToLong(errant -> errant.from() - 1)
                .reduce(range.to(), Math::min);
        if (lastKept < range.from()) {
          continue;
        }
        long domain = range.stream().domain();
        if (!activeStarts.containsKey(domain)) {
          activeStarts.put(domain, findStart(active, activeFiles, activeBoundaries, domain));
        }
        long start = highestSequence(boundaries.get(i), domain);
        if (start == 0) {
          start = findFirstSequence(server, files.get(i), domain, 1) - 1;
        }
        if (start < activeStarts.getOrDefault(domain, Long.MAX_VALUE)
            || !activeBoundaries
                .getLast()
                .contains(new MariaDbGtidSet(Map.of(range.stream(), lastKept)))) {
          uncovered.add(files.get(i));
          break;
        }
      }
    }
    return uncovered;
  }

  /**
   * Returns the sequence number after which the logs hold the whole domain. The first file of a
   * restored server lists no earlier GTIDs, so an absent domain does not prove a start at 1.
   */
  private static long findStart(
      ServerSession server, List<LogFile> files, List<GtidSet> boundaries, long domain)
      throws SQLException {
    for (int i = 0; i < boundaries.size(); i++) {
      long highest = highestSequence(boundaries.get(i), domain);
      if (highest > 0) {
        return i == 0 ? highest : findFirstSequence(server, files.get(i - 1), domain, highest) - 1;
      }
    }
    return Long.MAX_VALUE;
  }

  /** Returns the domain's first sequence number in the file, or {@code ifUnknown}. */
  private static long findFirstSequence(
      ServerSession server, LogFile file, long domain, long ifUnknown) throws SQLException {
    for (var event :
        BinlogReader.readEvents(server.connection(), file.name(), 4, SEARCHED_EVENTS)) {
      Matcher gtid = MARIADB_GTID.matcher(Rows.text(event, "Info"));
      if (Rows.text(event, "Event_type").equals("Gtid")
          && gtid.find()
          && Long.parseLong(gtid.group(1)) == domain) {
        return Long.parseLong(gtid.group(2));
      }
    }
    return ifUnknown;
  }

  /** Returns the GTIDs logged before each file, followed by those at the end of the last file. */
  private static List<GtidSet> readBoundaries(ServerSession server, List<LogFile> files)
      throws SQLException {
    List<GtidSet> boundaries = new ArrayList<>();
    for (LogFile file : files) {
      boundaries.add(BinlogReader.previousGtids(server.connection(), file.name()));
    }
    boundaries.add(readLoggedGtids(server));
    return boundaries;
  }

  /** Returns MariaDB's binary log state, or exactly the GTIDs in MySQL's binary logs. */
  private static GtidSet readLoggedGtids(ServerSession server) throws SQLException {
    String sql =
        server
            .dialect()
            .choose(
                "SELECT @@global.gtid_binlog_state",
                "SELECT GTID_SUBTRACT(@@global.gtid_executed, @@global.gtid_purged)");
    return GtidSet.parse(Rows.queryValue(server.connection(), sql));
  }

  private static long highestSequence(GtidSet gtids, long domain) {
    return asMariaDb(gtids).lastSequences().entrySet().stream()
        .filter(last -> last.getKey().domain() == domain)
        .mapToLong(Map.Entry::getValue)
        .max()
        .orElse(0);
  }

  private static MariaDbGtidSet asMariaDb(GtidSet gtids) {
    return gtids instanceof MariaDbGtidSet set ? set : new MariaDbGtidSet(Map.of());
  }
}
