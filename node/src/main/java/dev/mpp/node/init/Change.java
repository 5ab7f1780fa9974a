package dev.mpp.node.init;

import dev.mpp.node.mysql.sql.Finding;
import dev.mpp.node.mysql.sql.Finding.Level;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Something that has to be otherwise before MPP may act, or had better be.
 *
 * @param check one word in capitals, as of {@code mpp mysql check}
 * @param what the fact and what it means for MPP, without a final stop
 * @param remedy in one line, empty when there is nothing to do
 * @param servers which it is about
 * @param steps what to run where, in order, when one line is not enough
 */
record Change(
    Level level,
    String check,
    String what,
    String remedy,
    List<String> servers,
    List<String> steps) {

  /** The weightiest first; what is not named here comes after these, in the order found. */
  private static final List<String> WEIGHT =
      List.of(
          "UNREACHABLE",
          "FAMILY",
          "TWO_WRITERS",
          "SERVER_ID",
          "SERVER_UUID",
          "NAME",
          "GTID",
          "SOURCE",
          "WRITABLE_REPLICA",
          "LOG_BIN",
          "LOG_SLAVE_UPDATES",
          "LOG_REPLICA_UPDATES",
          "BINLOG_FILTER",
          "REPLICATION_FILTER",
          "DELAY");

  private static final Comparator<Change> ORDER =
      Comparator.comparing(Change::level).thenComparingInt(Change::place);

  Change {
    servers = List.copyOf(servers);
    steps = List.copyOf(steps);
  }

  static Change error(String check, String what, String remedy, Member... servers) {
    return of(Level.ERROR, check, what, remedy, servers);
  }

  static Change warning(String check, String what, String remedy, Member... servers) {
    return of(Level.WARNING, check, what, remedy, servers);
  }

  /** Worth knowing, and nothing to change. */
  static Change note(String check, String what, Member... servers) {
    return of(Level.OK, check, what, "", servers);
  }

  static Change of(Finding finding, Member server) {
    return of(finding.level(), finding.check(), finding.what(), finding.remedy(), server);
  }

  private static Change of(
      Level level, String check, String what, String remedy, Member... servers) {
    return new Change(
        level,
        check,
        what,
        remedy,
        List.of(servers).stream().map(Member::name).toList(),
        List.of());
  }

  Change with(List<String> more) {
    return new Change(level, check, what, remedy, servers, more);
  }

  private int place() {
    int place = WEIGHT.indexOf(check);
    return place < 0 ? WEIGHT.size() : place;
  }

  /** What is the same on several servers is said once. */
  static List<Change> merged(List<Change> all) {
    Map<Change, List<String>> servers = new LinkedHashMap<>();
    for (Change c : all) {
      Change key = new Change(c.level, c.check, c.what, c.remedy, List.of(), c.steps);
      List<String> of = servers.computeIfAbsent(key, k -> new ArrayList<>());
      c.servers.stream().filter(s -> !of.contains(s)).forEach(of::add);
    }
    return servers.entrySet().stream()
        .map(
            e -> {
              Change c = e.getKey();
              return new Change(c.level, c.check, c.what, c.remedy, e.getValue(), c.steps);
            })
        .sorted(ORDER)
        .toList();
  }
}
