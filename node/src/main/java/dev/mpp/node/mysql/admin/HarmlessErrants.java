package dev.mpp.node.mysql.admin;

import dev.mpp.core.model.MariaDbGtidSet.Range;
import dev.mpp.node.mysql.Lacking;
import dev.mpp.node.mysql.admin.BinlogReader.Transaction;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Deeds;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlText;
import dev.mpp.node.mysql.statements.Channel;
import dev.mpp.node.mysql.statements.Dialect;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Transactions that a server has and the ACTIVE lacks, of which each is a statement that changes no
 * row, as FLUSH and ANALYZE TABLE are. The server needs no new copy of the data for them.
 */
public final class HarmlessErrants {
  /** {@code ANALYZE UPDATE …} would run the update; REPAIR may take rows away. */
  private static final Pattern STATEMENT =
      Pattern.compile(
          "(?is)(use `[^`]*`; *)?(?>/\\*(?!M?!).*?\\*/ *)*(FLUSH\\s|(ANALYZE|OPTIMIZE)\\s+TABLE\\s).*");

  private HarmlessErrants() {}

  /** Whether a statement, as the binary log shows it, changes no row. */
  public static boolean harmless(String statement) {
    return STATEMENT.matcher(statement).matches();
  }

  /**
   * @param server with an account that may read its binary log
   * @return their GTIDs and what they did, for operators; empty when one of them may have changed
   *     something, or is not in the binary log any more
   * @throws IOException if the server fails, or refuses; the message names it
   */
  public static Optional<String> of(ServerSession server, Lacking lacking) throws IOException {
    List<String> all = new ArrayList<>();
    for (Transaction t : BinlogReader.all(server, lacking)) {
      if (t.statements().isEmpty()
          || !t.statements().stream().allMatch(HarmlessErrants::harmless)) {
        return Optional.empty();
      }
      all.add(t.gtid() + " " + String.join("; ", t.statements()));
    }
    return all.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", all));
  }

  /**
   * Whether they are history: the binary log has none of them any more, and on MariaDB the ACTIVE
   * has never heard of the servers that wrote them.
   */
  public static boolean old(ServerSession server, Lacking lacking) throws IOException {
    if (lacking instanceof Lacking.OfMariaDb m && m.ranges().stream().anyMatch(r -> r.from() > 1)) {
      return false;
    }
    AtomicBoolean found = new AtomicBoolean();
    var _ = BinlogReader.read(server, lacking, Optional.empty(), _ -> found.set(true));
    return !found.get();
  }

  static String gtid(Range r, long number) {
    return r.stream().domain() + "-" + r.stream().server() + "-" + number;
  }

  /**
   * Has the two servers agree again. MariaDB: the server's binary log begins anew without them, by
   * {@code mpp.forget}. MySQL: the ACTIVE commits empty transactions under their GTIDs.
   *
   * @param server MariaDB: with MPP's account
   * @param active MySQL: with an administrator's account
   * @throws IOException if one of them refuses; the message names it
   */
  public static void settle(ServerSession server, ServerSession active, Lacking lacking)
      throws IOException {
    switch (lacking) {
      case Lacking.OfMariaDb m -> server.tell(c -> forget(c, m));
      case Lacking.OfMySql m -> {
        for (String range : m.items()) {
          active.tell(c -> empty(c, range));
        }
      }
    }
  }

  /**
   * @param range {@code uuid:7} or {@code uuid:7-9}, with a tag before the numbers or none
   */
  private static void empty(Connection c, String range) throws SQLException {
    int numbers = range.lastIndexOf(':') + 1;
    String[] ends = range.substring(numbers).split("-", -1);
    try {
      for (long n = Long.parseLong(ends[0]); n <= Long.parseLong(ends[ends.length - 1]); n++) {
        Rows.query(c, "SET gtid_next = " + SqlText.literal(range.substring(0, numbers) + n));
        Rows.query(c, "BEGIN;COMMIT");
      }
    } finally {
      Rows.query(c, "SET gtid_next = 'AUTOMATIC'");
    }
  }

  /** Until both steps are done the server shows them, and this can be run again. */
  private static void forget(Connection c, Lacking.OfMariaDb lacking) throws SQLException {
    String state = state(c);
    List<String> next = new ArrayList<>(items(state));
    for (Range r : lacking.ranges()) {
      if (next.remove(gtid(r, r.to())) && r.from() > 1) {
        next.add(gtid(r, r.from() - 1));
      }
    }
    forget(c, state, next);
    // Those that it applied as a replica: it goes on after the last one that is left of the domain.
    List<String> position = new ArrayList<>();
    List<String> applied = items(Rows.value(c, "SELECT @@global.gtid_slave_pos"));
    for (String last : applied) {
      (lacking.has(last) ? items(sorted(next)).reversed() : List.of(last))
          .stream()
              .filter(gtid -> !gtid.isEmpty() && part(gtid, 0) == part(last, 0))
              .findFirst()
              .ifPresent(position::add);
    }
    if (applied.stream().anyMatch(lacking::has)) {
      Deeds.replicate(c, "stop");
      Rows.query(c, "CALL mpp.new_relay_log()");
      Rows.query(c, "SET GLOBAL gtid_slave_pos = ?", String.join(",", position));
    }
  }

  public static String state(Connection c) throws SQLException {
    return Rows.value(c, "SELECT @@global.gtid_binlog_state");
  }

  public static List<String> items(String state) {
    return List.of(state.split(",", -1));
  }

  /**
   * The receiver goes on meanwhile, and with it the relay log.
   *
   * @param state that the binary log has now, and {@code next} what it is to begin with
   */
  public static void forget(Connection c, String state, List<String> next) throws SQLException {
    boolean applies = Channel.own(c, Dialect.of(true)).filter(Channel::receives).isPresent();
    try {
      Rows.query(c, "CALL mpp.forget(?, ?)", state, sorted(next));
    } finally {
      if (applies) {
        Deeds.replicate(c, "start applier");
      }
    }
  }

  /** The last transaction of each domain comes last: the server goes on from there. */
  private static String sorted(List<String> gtids) {
    return gtids.stream()
        .filter(s -> !s.isEmpty())
        .sorted(
            Comparator.comparingLong((String s) -> part(s, 0)).thenComparingLong(s -> part(s, 2)))
        .collect(Collectors.joining(","));
  }

  static long part(String gtid, int index) {
    return Long.parseLong(gtid.split("-", -1)[index]);
  }
}
