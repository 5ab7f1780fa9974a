package dev.mpp.node.mysql.statements;

import dev.mpp.node.mysql.sql.CommitStates;
import dev.mpp.node.mysql.sql.Deeds;
import dev.mpp.node.mysql.sql.LinkException;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The statements of a fence. MariaDB: {@code read_only}, which accounts with {@code READ ONLY
 * ADMIN} pass; a KILL ends a wait for an acknowledgement, too. MySQL: {@code super_read_only};
 * while that is pending the server shows {@code super_read_only=1, read_only=0}, and both count.
 * There a KILL closes the client's connection at once but does not end a commit that waits for a
 * semi-synchronous acknowledgement, and the flag waits for that commit.
 */
public record Fencing(Dialect dialect) {
  private static final Set<String> NOBODYS =
      Set.of("system user", "event_scheduler", "unauthenticated user", "mysql.session", "mppfence");
  private static final Set<String> INTERNAL = Set.of("Binlog Dump", "Binlog Dump GTID", "Daemon");
  private static final String CANARY = "mpp.canary";
  private static final String ACK = "Waiting for semi-sync ACK";
  private static final String ALL = "SHOW FULL PROCESSLIST";
  private static final int NAMED = 3;

  /** Sets the flag; comes back when nobody writes any more. */
  public boolean close(Connection c) throws SQLException {
    Deeds.run(c, "CALL mpp.close_server(1)");
    return true;
  }

  /** Has the server know what {@link #close} does, so that a fence has not to wait for its disk. */
  public boolean ready(Connection c) throws SQLException {
    Deeds.run(c, "CALL mpp.close_server(0);CALL mpp.end_sessions('')");
    return true;
  }

  /**
   * MySQL: {@code offline_mode}, which lets administrators in only, unless a replica reads the
   * binary log here.
   *
   * @return what was done, for the operator; empty when a replica does
   */
  public Optional<String> goOffline(Connection c) throws SQLException {
    if (dialect.mariaDb()) {
      return Optional.of("fence.offline-mode means nothing here: MariaDB has no offline_mode");
    }
    Map<String, String> row =
        Rows.row(
            c,
            "SELECT @@global.offline_mode AS off, (SELECT COUNT(*) FROM"
                + " information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%') AS replicas");
    if (Rows.on(row, "off")) {
      return Optional.of("offline_mode is on");
    }
    if (Rows.number(row, "replicas") > 0) {
      return Optional.empty();
    }
    Deeds.run(c, "CALL mpp.keep_out(1)");
    return Optional.of("offline_mode set");
  }

  /** Whether administrators only may log in. */
  public boolean offline(Connection c) throws SQLException {
    return !dialect.mariaDb() && Rows.isSet(c, "offline_mode");
  }

  /** Undoes {@link #goOffline}. */
  public void goOnline(Connection c) throws SQLException {
    if (!dialect.mariaDb()) {
      Deeds.run(c, "CALL mpp.keep_out(0)");
    }
  }

  /**
   * MySQL: lets commits end that wait for an acknowledgement and were killed: their clients have
   * been cut off and will never be told that they succeeded. Called only while the flag is pending,
   * so that nobody can start to write, and no client is alive.
   *
   * @param wait undoes that, on a server that was not made read-only after all
   */
  public void freeWaiting(Connection c, boolean wait) throws SQLException {
    if (!dialect.mariaDb()) {
      SemiSyncNames.waitsNow(c, wait);
    }
  }

  /**
   * What can still write to a fenced server, for the operator; empty when nothing can. {@code XA
   * COMMIT} of a prepared transaction is not refused by {@code super_read_only}.
   */
  public String remains(Connection c) throws SQLException {
    int prepared = dialect.mariaDb() ? 0 : Rows.list(c, "XA RECOVER").size();
    return prepared == 0
        ? ""
        : prepared + " prepared XA transactions: XA COMMIT is not refused on a fenced MySQL";
  }

  /**
   * What one look at the server said.
   *
   * @param readOnly every flag is read back as on
   * @param alive sessions of clients that are not being killed yet
   * @param pending the session that sets the flag is waiting in its statement
   * @param doubtful the session through which the server was being made writable is still there
   * @param killed sessions killed by this call
   * @param stuck sessions without a client that wait for an acknowledgement; the applier waits,
   *     too, where waiting was left on at a replica
   * @param position what this server itself has written to its binary log, only to be compared
   * @param names at most three of the clients' sessions, those at work first; with those that were
   *     killed and have not ended
   */
  public record Look(
      boolean readOnly,
      long alive,
      boolean pending,
      boolean doubtful,
      long killed,
      long stuck,
      String position,
      String names) {}

  /**
   * Looks at the flags and the sessions.
   *
   * @param kill first ends every session that could write, the oldest first: those in the way are,
   *     and those that come back at once are not
   */
  public Look look(Connection c, Sessions sessions, boolean kill) throws SQLException {
    if (!kill) {
      return look(c, sessions, 0);
    }
    if (dialect.mariaDb()) {
      String end = "CALL mpp.end_sessions((SELECT GROUP_CONCAT(ID)" + sessions.clients() + "));";
      List<List<Map<String, String>>> rows = Deeds.run(c, end + lookSql(sessions));
      return look(
          rows.getLast().getFirst(),
          rows.stream().flatMap(List::stream).mapToLong(row -> Rows.number(row, "ended")).sum());
    }
    List<Long> victims;
    try {
      String oldestFirst = "SELECT ID" + sessions.clients() + " ORDER BY ID";
      victims = Rows.column(c, oldestFirst).stream().map(Long::valueOf).toList();
    } catch (SQLException e) {
      withoutRoom(e);
      victims = clients(c, sessions);
    }
    return look(c, sessions, Deeds.end(c, victims));
  }

  private Look look(Connection c, Sessions sessions, long killed) throws SQLException {
    try {
      return look(Rows.row(c, lookSql(sessions)), killed);
    } catch (SQLException e) {
      withoutRoom(e);
      return listed(c, sessions, killed);
    }
  }

  /** MySQL's temporary files have no room: it can be asked by {@link #listed} only. */
  private void withoutRoom(SQLException why) throws SQLException {
    if (dialect.mariaDb() || !CommitStates.full(LinkException.of(why))) {
      throw why;
    }
  }

  private static Look look(Map<String, String> row, long killed) {
    return new Look(
        Rows.on(row, "read_only"),
        Rows.number(row, "alive"),
        Rows.on(row, "pending"),
        Rows.on(row, "doubtful"),
        killed,
        Rows.number(row, "stuck"),
        Rows.text(row, "position"),
        Rows.text(row, "names"));
  }

  private String state() {
    return "SELECT "
        + dialect.either(
            "COALESCE(REGEXP_SUBSTR(@@global.gtid_binlog_state, CONCAT('[0-9]+-',"
                + " @@global.server_id, '-[0-9]+')), '')",
            "COALESCE(REGEXP_SUBSTR(@@global.gtid_executed, CONCAT(@@global.server_uuid, '[^,]*')),"
                + " '')")
        + " AS position, "
        + dialect.closed()
        + " AS read_only";
  }

  private String lookSql(Sessions s) {
    String list = " FROM information_schema.PROCESSLIST WHERE ";
    return state()
        + (", (SELECT COUNT(*)" + s.clients() + ") AS alive")
        + ", (SELECT GROUP_CONCAT(who SEPARATOR ', ') FROM (SELECT CONCAT(USER, '@', HOST, '"
        + " (session ', ID, IF(COMMAND = 'Killed', ', killed', ''), ')') AS who"
        + s.others()
        + (" ORDER BY COMMAND = 'Sleep', TIME DESC, ID LIMIT " + NAMED + ") AS client) AS names")
        + (", EXISTS (SELECT 1" + list + "ID = " + s.setter())
        + (" AND INFO LIKE 'SET GLOBAL " + dialect.readOnly() + "%') AS pending")
        + (", EXISTS (SELECT 1" + list + "ID <> 0 AND ID = " + s.doubtful() + ") AS doubtful")
        + dialect.either(
            "",
            ", (SELECT COUNT(*)%sSTATE LIKE '%s%%' AND (COMMAND = 'Killed' OR USER = 'system user')) AS stuck"
                .formatted(list, ACK));
  }

  /**
   * Who is spared.
   *
   * @param setter the session that sets the flag
   * @param doubtful the session that may be making the server writable just now, 0 when none
   * @param own further sessions of this process, spared
   * @param manager account whose sessions are spared unless they write
   */
  public record Sessions(long setter, long doubtful, List<Long> own, String manager) {
    /** Sessions that could write, without those that are being killed already. */
    public String clients() {
      return others() + " AND COMMAND <> 'Killed'";
    }

    private String others() {
      String spared =
          Stream.concat(Stream.of(0L, setter), own.stream().filter(id -> id != doubtful))
              .map(String::valueOf)
              .distinct()
              .collect(Collectors.joining(","));
      return " FROM information_schema.PROCESSLIST WHERE ID <> CONNECTION_ID() AND ID NOT IN ("
          + spared
          + (") AND USER NOT IN ('" + String.join("','", NOBODYS))
          + ("') AND COMMAND NOT IN ('" + String.join("','", INTERNAL))
          + "') AND (USER <> '%s' OR ID = %d OR COALESCE(INFO,'') LIKE '%%%s%%')"
              .formatted(manager, doubtful, CANARY);
    }

    private boolean others(Map<String, String> row) {
      long id = id(row);
      return id != 0
          && id != setter
          && (id == doubtful || !own.contains(id))
          && !NOBODYS.contains(user(row))
          && !INTERNAL.contains(command(row))
          && (!user(row).equals(manager)
              || id == doubtful
              || Rows.text(row, "Info").contains(CANARY));
    }
  }

  /**
   * Who is connected, by {@code SHOW FULL PROCESSLIST}: the only list that MySQL still gives when
   * its temporary files have no room (information_schema and its groups and orders need some).
   */
  private static List<Map<String, String>> others(
      Connection c, List<Map<String, String>> all, Sessions sessions) throws SQLException {
    long self = Rows.number(Rows.row(c, "SELECT CONNECTION_ID() AS id"), "id");
    return all.stream()
        .filter(row -> id(row) != self && sessions.others(row))
        .sorted(Comparator.comparingLong(Fencing::id))
        .toList();
  }

  /** As {@link Sessions#clients}, the oldest first. */
  static List<Long> clients(Connection c, Sessions sessions) throws SQLException {
    return others(c, Rows.list(c, ALL), sessions).stream()
        .filter(row -> !command(row).equals("Killed"))
        .map(Fencing::id)
        .toList();
  }

  /** What {@link #lookSql} says, by other statements. */
  Look listed(Connection c, Sessions sessions, long killed) throws SQLException {
    Map<String, String> state = Rows.row(c, state());
    List<Map<String, String>> all = Rows.list(c, ALL);
    List<Map<String, String>> others = others(c, all, sessions);
    Comparator<Map<String, String>> atWorkFirst =
        Comparator.<Map<String, String>, Boolean>comparing(row -> command(row).equals("Sleep"))
            .thenComparing(row -> -Rows.number(row, "Time"));
    return new Look(
        Rows.on(state, "read_only"),
        others.stream().filter(row -> !command(row).equals("Killed")).count(),
        all.stream()
            .anyMatch(
                row ->
                    id(row) == sessions.setter()
                        && Rows.text(row, "Info").startsWith("SET GLOBAL " + dialect.readOnly())),
        all.stream().anyMatch(row -> id(row) != 0 && id(row) == sessions.doubtful()),
        killed,
        all.stream()
            .filter(row -> Rows.text(row, "State").startsWith(ACK))
            .filter(row -> command(row).equals("Killed") || user(row).equals("system user"))
            .count(),
        Rows.text(state, "position"),
        others.stream()
            .sorted(atWorkFirst)
            .limit(NAMED)
            .map(
                row ->
                    "%s@%s (session %d%s)"
                        .formatted(
                            user(row),
                            Rows.text(row, "Host"),
                            id(row),
                            command(row).equals("Killed") ? ", killed" : ""))
            .collect(Collectors.joining(", ")));
  }

  private static long id(Map<String, String> row) {
    return Rows.number(row, "Id");
  }

  private static String user(Map<String, String> row) {
    return Rows.text(row, "User");
  }

  private static String command(Map<String, String> row) {
    return Rows.text(row, "Command");
  }
}
