package dev.mpp.node.init;

import dev.mpp.node.mysql.check.Portrait;
import dev.mpp.node.mysql.sql.Finding;
import java.util.ArrayList;
import java.util.List;

/**
 * From replication by file and position to GTID, while the servers run. MySQL: the manual's
 * "Enabling GTID Transactions Online"; every step has to be done on all servers before the next.
 * MariaDB gives every transaction a GTID, so that each replica changes over by itself.
 */
final class GtidWay {
  private static final List<String> MODES = List.of("OFF", "OFF_PERMISSIVE", "ON_PERMISSIVE", "ON");

  private final Tree tree;
  private final List<Member> seen;
  private final List<String> steps = new ArrayList<>();

  private GtidWay(Tree tree) {
    this.tree = tree;
    this.seen = tree.members().stream().filter(m -> m.portrait().isPresent()).toList();
  }

  /** Says the way; false when everything is by GTID, as far as it was seen. */
  static boolean needed(Tree tree, Changes changes) {
    GtidWay way = new GtidWay(tree);
    List<Member> positional = way.seen.stream().filter(GtidWay::positional).toList();
    boolean without = way.seen.stream().anyMatch(m -> !mode(m).equals("ON"));
    if (positional.isEmpty() && !without) {
      return false;
    }
    if (way.seen.getFirst().portrait().orElseThrow().mariaDb()) {
      positional.forEach(way::mariaDb);
    } else {
      way.mySql(positional, without);
    }
    String what =
        positional.isEmpty()
            ? "its transactions have no GTIDs: MPP cannot tell which server has which of them, and takes over nothing"
            : "it replicates by file and position: after a change of the primary nobody knows where a replica has to go on, so MPP needs GTIDs";
    Finding finding =
        Finding.of(
            "ERROR GTID | %s | the steps below, in this order; clients notice nothing of them",
            what);
    changes.add(positional.isEmpty() ? way.seen : positional, finding, way.steps);
    return true;
  }

  /** Whether its replication, if any, is by file and position. */
  private static boolean positional(Member m) {
    return m.portrait().orElseThrow().sources().stream().anyMatch(s -> !s.byGtid());
  }

  private static String mode(Member m) {
    return m.portrait().map(Portrait::gtidMode).orElse("ON");
  }

  /** What the primary wrote itself counts as received, otherwise it would ask for all of it. */
  private void mariaDb(Member m) {
    step(
        m,
        "STOP SLAVE; CHANGE MASTER TO MASTER_USE_GTID=slave_pos"
            + (m.equals(tree.primary()) ? ", MASTER_DEMOTE_TO_SLAVE=1" : "")
            + "; START SLAVE;");
  }

  private void mySql(List<Member> positional, boolean without) {
    if (without) {
      all("SET GLOBAL enforce_gtid_consistency = WARN;");
      steps.add(
          "-- let the applications run for a day; what the error log says of GTID consistency has"
              + " to be changed in them first");
      all("SET GLOBAL enforce_gtid_consistency = ON;");
      for (String mode : MODES.subList(1, 3)) {
        seen.stream()
            .filter(m -> MODES.indexOf(mode(m)) < MODES.indexOf(mode))
            .forEach(m -> step(m, "SET GLOBAL gtid_mode = " + mode + ";"));
      }
      all("SHOW STATUS LIKE 'Ongoing_anonymous_transaction_count';  -- until it is 0");
      step(tree.primary(), status(tree.primary()) + ";  -- File and Position");
      positional.stream()
          .filter(m -> !m.equals(tree.primary()))
          .forEach(m -> step(m, "SELECT SOURCE_POS_WAIT('File', Position);  -- those of before"));
      seen.stream()
          .filter(m -> !mode(m).equals("ON"))
          .forEach(m -> step(m, "SET GLOBAL gtid_mode = ON;"));
      steps.add(
          "-- in the configuration of each, section [mysqld]: gtid_mode=ON and"
              + " enforce_gtid_consistency=ON");
    }
    positional.forEach(
        m ->
            step(
                m,
                "STOP REPLICA; CHANGE REPLICATION SOURCE TO SOURCE_AUTO_POSITION=1; START"
                    + " REPLICA;"));
  }

  /** The old name ended with 8.4, the new one began with 8.2. */
  private static String status(Member m) {
    String version = m.portrait().map(Portrait::version).orElse("8.0");
    return version.startsWith("8.0.") || version.startsWith("8.1.")
        ? "SHOW MASTER STATUS"
        : "SHOW BINARY LOG STATUS";
  }

  private void all(String sql) {
    seen.forEach(m -> step(m, sql));
  }

  private void step(Member m, String sql) {
    steps.add("on " + m.name() + ": " + sql);
  }
}
