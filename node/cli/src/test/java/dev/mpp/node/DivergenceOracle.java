package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Determines divergence directly from two servers' rows and their {@code gtid_executed} (MySQL) or
 * {@code gtid_binlog_state} (MariaDB). Shares no code with the product that it checks.
 *
 * @param former the former ACTIVE server, which has returned
 * @param active the current ACTIVE server
 */
record DivergenceOracle(ServerProcess former, ServerProcess active) {
  /**
   * Returns the GTIDs that only the former ACTIVE server has, formatted as by {@code mpp server
   * errant}, or an empty string.
   */
  String errantGtids() throws SQLException {
    String formerGtids = readGtidState(former);
    return formerGtids.contains(":")
        ? stripWhitespace(
            active.queryValue(
                "SELECT GTID_SUBTRACT('" + formerGtids + "', @@global.gtid_executed)"))
        : String.join(
            ",",
            rangesOnlyOnFormer(
                lastSequenceByStream(formerGtids), lastSequenceByStream(readGtidState(active))));
  }

  static boolean hasRow(ServerProcess server, int row) throws SQLException {
    return server.queryValue("SELECT COUNT(*) FROM app.t WHERE id = " + row).equals("1");
  }

  /**
   * Asserts that no errant transaction reached the ACTIVE server.
   *
   * @param errant the errant GTIDs
   * @param rows IDs of the rows that only the former ACTIVE server may have
   */
  void assertNothingMerged(String errant, List<Integer> rows) throws SQLException {
    for (int row : rows) {
      assertEquals(true, hasRow(former, row), "row " + row + " is at " + former.address());
      assertEquals(false, hasRow(active, row), "row " + row + " was merged into the ACTIVE");
    }
    if (errant.contains(":")) {
      assertEquals(
          errant,
          stripWhitespace(
              active.queryValue("SELECT GTID_SUBTRACT('" + errant + "', @@global.gtid_executed)")),
          "none of these transactions is on the ACTIVE");
    } else {
      assertEquals(errant, errantGtids(), "none of these transactions is on the ACTIVE");
    }
  }

  private static String readGtidState(ServerProcess server) throws SQLException {
    String mariaDb = server.queryValue("SHOW GLOBAL VARIABLES LIKE 'gtid_binlog_state'");
    return stripWhitespace(
        server.queryValue(
            mariaDb.isEmpty()
                ? "SELECT @@global.gtid_executed"
                : "SELECT @@global.gtid_binlog_state"));
  }

  private static String stripWhitespace(String gtids) {
    return gtids.replaceAll("\\s+", "");
  }

  /** Maps each MariaDB domain-server pair to its highest sequence number. */
  private static Map<String, Long> lastSequenceByStream(String state) {
    Map<String, Long> last = new HashMap<>();
    for (String gtid : state.split(",")) {
      int dash = gtid.lastIndexOf('-');
      last.merge(gtid.substring(0, dash), Long.parseLong(gtid.substring(dash + 1)), Math::max);
    }
    return last;
  }

  private static List<String> rangesOnlyOnFormer(
      Map<String, Long> former, Map<String, Long> active) {
    List<String> ranges = new ArrayList<>();
    new TreeMap<>(former)
        .forEach(
            (stream, last) -> {
              long activeSequence = active.getOrDefault(stream, 0L);
              if (last == activeSequence + 1) {
                ranges.add(stream + "-" + last);
              } else if (last > activeSequence) {
                ranges.add(stream + "-" + (activeSequence + 1) + ".." + last);
              }
            });
    return ranges;
  }
}
