package dev.mpp.node.mysql.statements;

import dev.mpp.core.Buildable;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.node.mysql.sql.CommitDiagnostics;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The SQL statements of a fence.
 *
 * <p>MariaDB uses {@code read_only}, which accounts with {@code READ ONLY ADMIN} bypass. KILL also
 * ends a wait for a semi-sync ACK.
 *
 * <p>MySQL uses {@code super_read_only}. While the SET is pending, the server shows {@code
 * super_read_only=1, read_only=0}, so both are checked. KILL disconnects the client immediately but
 * does not end a commit that waits for an ACK, and the SET waits for that commit. An X Protocol
 * client stays connected until its statement ends, and then sees the commit succeed.
 */
public record FenceStatements(Dialect dialect) {
  private static final Set<String> SYSTEM_USERS =
      Set.of("system user", "event_scheduler", "unauthenticated user", "mysql.session", "mppfence");
  private static final Set<String> INTERNAL_COMMANDS =
      Set.of("Binlog Dump", "Binlog Dump GTID", "Daemon");
  private static final String CANARY_TABLE = "mpp.canary";
  private static final String ACK_WAIT_STATE = "Waiting for semi-sync ACK";

  private static final int MAX_LISTED_SESSIONS = 3;

  /**
   * Sets the read-only flag, blocking until running writes have ended. If an interrupted reseed
   * left no procedure, the flag is set directly, which MPP's account may do after a CLONE attempt.
   *
   * @return whether the server is known to have been read-only for applications already
   */
  public boolean setReadOnly(Connection connection) throws SQLException {
    try {
      String call = "SELECT @@global.read_only AS closed;CALL mpp.fence_server(1)";
      return ReadOnlyFlag.of(StoredProcedures.callForRow(connection, call), "closed")
          == ReadOnlyFlag.ON;
    } catch (SQLException e) {
      String setFlagSql = "SET GLOBAL " + dialect.choose("read_only", "super_read_only") + " = 1";
      if (!ServerError.NO_PROCEDURE_OR_SCHEMA.matches(e)) {
        throw e;
      }
      try {
        Rows.query(connection, setFlagSql);
      } catch (SQLException directFailure) {
        throw ServerError.DENIED.matches(directFailure) ? e : directFailure;
      }
    }
    return false;
  }

  /**
   * On MySQL, disables semi-sync waiting so that killed commits can finish. Their clients are
   * disconnected and never learn that they succeeded. Disable only while the SET is pending, so
   * that no write can start, and no client is alive.
   *
   * @param waitForAcks true to restore waiting if the server did not become read-only
   */
  public void setSemiSyncWaiting(Connection connection, boolean waitForAcks) throws SQLException {
    if (!dialect.mariaDb()) {
      SemiSyncVariables.setSourceEnabledFast(connection, waitForAcks);
    }
  }

  /**
   * Returns the server's count of commits without an ACK. Read it before {@link
   * #setSemiSyncWaiting} raises it.
   */
  public OptionalLong releasedCommits(Connection connection) throws SQLException {
    return optionalNumber(
        Rows.queryRow(connection, "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_%_no_tx'"), "Value");
  }

  /**
   * On MariaDB, saves the count of commits without an ACK that preceded the kills of a verified
   * fence. The dead-man switch may have killed commits for the same fence, and only the server can
   * combine the counts. The record also outlasts this process.
   */
  public void recordReleasedCommits(Connection connection, long count) throws SQLException {
    if (dialect.mariaDb()) {
      StoredProcedures.call(connection, "CALL mpp.record_node_fence(?)", count);
    }
  }

  private static OptionalLong optionalNumber(Map<String, String> row, String column) {
    return Rows.text(row, column).isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(Rows.number(row, column));
  }

  /**
   * Describes what can still write on a fenced server, or returns an empty string. {@code
   * super_read_only} does not prevent {@code XA COMMIT} of a prepared transaction.
   */
  public String describeRemainingWriters(Connection connection) throws SQLException {
    int prepared = dialect.mariaDb() ? 0 : listPreparedXids(connection).size();
    return prepared == 0
        ? ""
        : prepared + " prepared XA transactions: XA COMMIT is not refused on a fenced MySQL";
  }

  /** Returns the IDs of prepared XA transactions in the syntax of {@code XA ROLLBACK}. */
  public static List<String> listPreparedXids(Connection connection) throws SQLException {
    List<String> ids = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet resultSet = statement.executeQuery("XA RECOVER")) {
      while (resultSet.next()) {
        ByteBuffer data = ByteBuffer.wrap(resultSet.getBytes("data"));
        String id =
            xidPartLiteral(data, resultSet.getInt("gtrid_length"))
                + ","
                + xidPartLiteral(data, data.remaining());
        ids.add((id + "," + resultSet.getLong("formatID")).replaceFirst(",'',1$", ""));
      }
    }
    return ids;
  }

  /** Quotes up to 64 application-chosen bytes, in hexadecimal unless they form a plain word. */
  private static String xidPartLiteral(ByteBuffer data, int length) {
    byte[] bytes = new byte[Math.clamp(length, 0, Math.min(64, data.remaining()))];
    data.get(bytes);
    String word = new String(bytes, StandardCharsets.ISO_8859_1);
    return word.matches("[\\w.:-]*")
        ? "'" + word + "'"
        : "X'" + HexFormat.of().formatHex(bytes) + "'";
  }

  /**
   * The progress of a fence as seen by one inspection.
   *
   * @param readOnly whether all flags were read back as on
   * @param liveClients the number of client sessions whose client can still receive a result
   * @param oldestClientId the lowest ID among them; 0 if none or unknown
   * @param newestSessionId the highest ID of any session
   * @param setPending whether the SET statement is waiting on the server
   * @param setBlocksWrites whether that statement has requested its lock, so that no write can
   *     start
   * @param promotingSessionAlive whether the session that was making the server writable still
   *     exists
   * @param killedCount the sessions killed by this inspection
   * @param orphanedAckWaiters the sessions without a client that wait for an ACK, including the
   *     applier if semi-sync was left enabled on a replica
   * @param localGtids the server's own logged transactions; only for comparison
   * @param clientNames up to three client sessions, busy ones first, including killed ones that
   *     have not ended
   * @param releasedBeforeKill on MariaDB, the count of commits without an ACK just before this
   *     inspection killed a waiting commit; empty if it killed none
   */
  @Buildable
  public record FenceStatus(
      boolean readOnly,
      long liveClients,
      long oldestClientId,
      long newestSessionId,
      boolean setPending,
      boolean setBlocksWrites,
      boolean promotingSessionAlive,
      long killedCount,
      long orphanedAckWaiters,
      String localGtids,
      String clientNames,
      OptionalLong releasedBeforeKill)
      implements FenceStatusBuilder.With {

    private FenceStatus withoutAckWaiters() {
      return withOrphanedAckWaiters(0);
    }

    private FenceStatus withUnlistedClients(long count, String names) {
      return with()
          .liveClients(Math.max(liveClients, count))
          .oldestClientId(0)
          .clientNames(clientNames.isEmpty() ? names : names + ", " + clientNames)
          .build();
    }
  }

  /**
   * Reads the flags and sessions.
   *
   * @param kill whether to first kill every session that could write. The oldest go first, because
   *     they are the blockers and clients that have just reconnected are not.
   */
  public FenceStatus inspect(Connection connection, ManagerSessions sessions, boolean kill)
      throws SQLException {
    if (!kill) {
      return readStatus(connection, sessions, 0, false);
    }
    if (dialect.mariaDb()) {
      String killSql =
          "CALL mpp.kill_sessions((SELECT GROUP_CONCAT(ID)"
              + sessions.killTargetsClause(dialect)
              + "));";
      List<List<Map<String, String>>> rows =
          StoredProcedures.call(
              connection,
              "SET @mpp_is_fencing = 1, @mpp_commits_without_ack = NULL;"
                  + killSql
                  + statusQuery(sessions, ", @mpp_commits_without_ack AS released"));
      killFalseReplicas(connection, rows.getLast().getFirst());
      return toStatus(
          rows.getLast().getFirst(),
          rows.stream().flatMap(List::stream).mapToLong(row -> Rows.number(row, "killed")).sum());
    }
    List<Long> victims;
    try {
      String oldestFirst = "SELECT ID" + sessions.liveClientsClause() + " ORDER BY ID";
      victims = Rows.queryColumn(connection, oldestFirst).stream().map(Long::valueOf).toList();
    } catch (SQLException e) {
      rethrowUnlessMySqlDiskFull(e);
      victims = listLiveClientIds(connection, sessions);
    }
    long killedCount = StoredProcedures.killSessions(connection, victims);
    return readStatus(connection, sessions, killedCount, true);
  }

  /**
   * Kills clients that imitate a replica, if any could be blocking the fence. Such a client can
   * write under {@code LOCK TABLES} while the SET is pending.
   *
   * @param status the row of {@link #statusQuery}
   */
  private static void killFalseReplicas(Connection connection, Map<String, String> status)
      throws SQLException {
    if (Rows.isOn(status, "suspects") && ReadOnlyFlag.of(status, "read_only") != ReadOnlyFlag.ON) {
      StoredProcedures.call(connection, "CALL mpp.kill_false_replicas()");
    }
  }

  /** Like {@link #inspect}, but avoids MySQL's temporary tables, which need the data volume. */
  public FenceStatus inspectStalled(Connection connection, ManagerSessions sessions, boolean kill)
      throws SQLException {
    if (dialect.mariaDb()) {
      return inspect(connection, sessions, kill);
    }
    long killedCount =
        kill
            ? StoredProcedures.killSessions(connection, listLiveClientIds(connection, sessions))
            : 0;
    return addXProtocolClients(
        connection, readStatusFromProcessList(connection, sessions, killedCount));
  }

  /**
   * Counts MySQL's X Protocol sessions as live clients until the flag is set. Such a session
   * disappears from the process list when it is killed, even while its commit is waiting.
   */
  private FenceStatus addXProtocolClients(Connection connection, FenceStatus status)
      throws SQLException {
    if (dialect.mariaDb() || status.readOnly()) {
      return status;
    }
    try {
      long count =
          Rows.queryRows(connection, "SHOW GLOBAL STATUS LIKE 'Mysqlx_sessions'").stream()
              .mapToLong(row -> Rows.number(row, "Value"))
              .sum();
      return count <= 0
          ? status
          : status.withUnlistedClients(count, count + " X Protocol sessions");
    } catch (SQLException e) {
      rethrowUnlessMySqlDiskFull(e);
      return status.withoutAckWaiters(); // Nothing is released until the count can be read.
    }
  }

  /**
   * Reads the read-only state and remaining client sessions, falling back to the process list if
   * MySQL's disk is full.
   *
   * @param killedCount the number of sessions just killed, copied into the result
   * @param kill whether to kill clients that imitate a replica
   */
  private FenceStatus readStatus(
      Connection connection, ManagerSessions sessions, long killedCount, boolean kill)
      throws SQLException {
    try {
      Map<String, String> row = Rows.queryRow(connection, statusQuery(sessions, ""));
      if (kill) {
        killFalseReplicas(connection, row);
      }
      return addXProtocolClients(connection, toStatus(row, killedCount));
    } catch (SQLException e) {
      rethrowUnlessMySqlDiskFull(e);
      return addXProtocolClients(
          connection, readStatusFromProcessList(connection, sessions, killedCount));
    }
  }

  /**
   * Returns normally only if MySQL has no space for temporary files, in which case only SHOW
   * PROCESSLIST works.
   */
  private void rethrowUnlessMySqlDiskFull(SQLException failure) throws SQLException {
    if (dialect.mariaDb() || !CommitDiagnostics.isDiskFull(ServerCallException.of(failure))) {
      throw failure;
    }
  }

  private static FenceStatus toStatus(Map<String, String> row, long killedCount) {
    return new FenceStatus(
        ReadOnlyFlag.of(row, "read_only") == ReadOnlyFlag.ON,
        Rows.number(row, "alive"),
        Rows.number(row, "oldest"),
        Rows.number(row, "newest"),
        Rows.isOn(row, "pending"),
        Rows.isOn(row, "blocks_writes"),
        Rows.isOn(row, "doubtful"),
        killedCount,
        Rows.number(row, "stuck"),
        Rows.text(row, "position"),
        Rows.text(row, "names"),
        optionalNumber(row, "released"));
  }

  /** Returns a query for the GTIDs that the server itself originated and its read-only state. */
  private String stateQuery() {
    return "SELECT "
        + dialect.choose(
            // Skips the domains of the heartbeats.
            "COALESCE(REGEXP_SUBSTR(@@global.gtid_binlog_state, CONCAT('(?<![0-9])(?!"
                + HeartbeatGtids.DOMAIN_PATTERN
                + "-)[0-9]+-',"
                + " @@global.server_id, '-[0-9]+')), '')",
            "COALESCE(REGEXP_SUBSTR(@@global.gtid_executed, CONCAT(@@global.server_uuid, '[^,]*')),"
                + " '')")
        + " AS position, "
        + dialect.readOnlyExpression()
        + " AS read_only";
  }

  /**
   * Returns a single-row query for the fence's progress: the read-only state, remaining clients,
   * and whether the fencing and promoting sessions are still running.
   *
   * @param extraColumns further columns, each preceded by a comma
   */
  private String statusQuery(ManagerSessions sessions, String extraColumns) {
    // Every reference to PROCESSLIST fills a temporary table, so the query reads it only once. The
    // aggregates need their own SELECT: next to them, MariaDB misreports @@read_only.
    String query =
        """
        %1$s, summary.*%2$s FROM (SELECT
          COUNT(IF(%3$s AND COMMAND <> 'Killed', 1, NULL)) AS alive,
          COALESCE(MIN(IF(%3$s AND COMMAND <> 'Killed', ID, NULL)), 0) AS oldest,
          MAX(ID) AS newest,
          REPLACE(SUBSTRING_INDEX(GROUP_CONCAT(
            IF(%3$s, CONCAT(USER, '@', HOST, ' (session ', ID,
              IF(COMMAND = 'Killed', ', killed', ''), ')'), NULL)
            ORDER BY COMMAND = 'Sleep', TIME DESC, ID SEPARATOR '|'), '|', %4$d), '|', ', ') AS names,
          COUNT(IF(ID = %5$d AND INFO LIKE 'SET GLOBAL %6$s%%', 1, NULL)) > 0 AS pending,
          COUNT(IF(ID = %5$d AND STATE LIKE 'Waiting for %%lock', 1, NULL)) > 0 AS blocks_writes,
          COUNT(IF(ID <> 0 AND ID = %7$d, 1, NULL)) > 0 AS doubtful,
          COUNT(IF(COMMAND IN ('Binlog Dump', 'Binlog Dump GTID', 'Daemon')
            AND STATE IN ('Writing to net', 'Sending to client'), 1, NULL)) > 0 AS suspects,
          COUNT(IF(%8$s, 1, NULL)) AS stuck
        FROM information_schema.PROCESSLIST) AS summary\
        """;
    String orphanedAckWaiter =
        "STATE LIKE '"
            + ACK_WAIT_STATE
            + "%' AND (COMMAND = 'Killed' OR USER IN ('system user', 'mppfence'))";
    return query.formatted(
        stateQuery(),
        extraColumns,
        sessions.clientCondition(),
        MAX_LISTED_SESSIONS,
        sessions.fenceSetSessionId(),
        dialect.readOnlyVariable(),
        sessions.promotingSessionId(),
        dialect.choose("FALSE", orphanedAckWaiter));
  }

  /**
   * Identifies MPP's sessions, which a fence spares.
   *
   * @param fenceSetSessionId the session that sets the flag
   * @param promotingSessionId a session that may be making the server writable and is not spared; 0
   *     if none
   * @param ownSessionIds this process's other sessions
   * @param managerUser the account whose sessions are spared unless they write
   */
  public record ManagerSessions(
      long fenceSetSessionId,
      long promotingSessionId,
      List<Long> ownSessionIds,
      String managerUser) {
    /**
     * Returns FROM and WHERE clauses that select sessions that could write and are not being
     * killed.
     */
    public String liveClientsClause() {
      return " FROM information_schema.PROCESSLIST WHERE "
          + clientCondition()
          + " AND COMMAND <> 'Killed'";
    }

    /**
     * Returns FROM and WHERE clauses that select the sessions to kill. On MariaDB, they include
     * those shown as {@code Killed}: after {@code KILL QUERY}, a session has that label until its
     * next statement, but keeps its client and its locks.
     */
    public String killTargetsClause(Dialect dialect) {
      return dialect.choose(
          " FROM information_schema.PROCESSLIST WHERE " + clientCondition(), liveClientsClause());
    }

    /**
     * Returns the condition that selects the sessions that a fence must kill. System threads and
     * MPP's sessions are excluded, except MPP sessions that may still promote the server or write
     * to the canary table.
     */
    private String clientCondition() {
      String spared =
          Stream.concat(
                  Stream.of(0L, fenceSetSessionId),
                  ownSessionIds.stream().filter(id -> id != promotingSessionId))
              .map(String::valueOf)
              .distinct()
              .collect(Collectors.joining(","));
      return "ID <> CONNECTION_ID() AND ID NOT IN ("
          + spared
          + (") AND USER NOT IN ('" + String.join("','", SYSTEM_USERS))
          + ("') AND COMMAND NOT IN ('" + String.join("','", INTERNAL_COMMANDS))
          + "') AND (USER <> '%s' OR ID = %d OR COALESCE(INFO,'') LIKE '%%%s%%')"
              .formatted(managerUser, promotingSessionId, CANARY_TABLE);
    }

    /**
     * Returns whether a fence must kill this session, by the same rules as {@code clientCondition}.
     */
    private boolean isClient(ProcessListEntry process) {
      return process.id() != 0
          && process.id() != fenceSetSessionId
          && (process.id() == promotingSessionId || !ownSessionIds.contains(process.id()))
          && !SYSTEM_USERS.contains(process.user())
          && !INTERNAL_COMMANDS.contains(process.command())
          && (!process.user().equals(managerUser)
              || process.id() == promotingSessionId
              || process.info().contains(CANARY_TABLE));
    }
  }

  /**
   * Selects the client sessions, oldest first, from {@code SHOW FULL PROCESSLIST}. Unlike
   * information_schema queries, it works when MySQL has no space for temporary files.
   */
  private static List<ProcessListEntry> filterClients(
      Connection connection, List<ProcessListEntry> processes, ManagerSessions sessions)
      throws SQLException {
    long self = Rows.number(Rows.queryRow(connection, "SELECT CONNECTION_ID() AS id"), "id");
    return processes.stream()
        .filter(process -> process.id() != self && sessions.isClient(process))
        .sorted(Comparator.comparingLong(ProcessListEntry::id))
        .toList();
  }

  /**
   * Returns the sessions that {@link ManagerSessions#liveClientsClause} would select, oldest first,
   * without needing temporary files.
   */
  static List<Long> listLiveClientIds(Connection connection, ManagerSessions sessions)
      throws SQLException {
    List<ProcessListEntry> clients =
        filterClients(connection, ProcessListEntry.readAll(connection), sessions);
    return clients.stream()
        .filter(process -> !process.isKilled())
        .map(ProcessListEntry::id)
        .toList();
  }

  /** Computes the result of {@link #statusQuery} without needing temporary files. */
  FenceStatus readStatusFromProcessList(
      Connection connection, ManagerSessions sessions, long killedCount) throws SQLException {
    Map<String, String> state = Rows.queryRow(connection, stateQuery());
    List<ProcessListEntry> processes = ProcessListEntry.readAll(connection);
    List<ProcessListEntry> clients = filterClients(connection, processes, sessions);
    Comparator<ProcessListEntry> busyFirst =
        Comparator.comparing((ProcessListEntry process) -> process.command().equals("Sleep"))
            .thenComparing(process -> -Rows.number(process.row(), "Time"));
    String setPrefix = "SET GLOBAL " + dialect.readOnlyVariable();
    return new FenceStatus(
        ReadOnlyFlag.of(state, "read_only") == ReadOnlyFlag.ON,
        clients.stream().filter(process -> !process.isKilled()).count(),
        clients.stream()
            .filter(process -> !process.isKilled())
            .mapToLong(ProcessListEntry::id)
            .min()
            .orElse(0),
        processes.stream().mapToLong(ProcessListEntry::id).max().orElse(0),
        processes.stream()
            .anyMatch(
                process ->
                    process.id() == sessions.fenceSetSessionId()
                        && process.info().startsWith(setPrefix)),
        processes.stream()
            .anyMatch(
                process ->
                    process.id() == sessions.fenceSetSessionId()
                        && CommitDiagnostics.isWaitingForLock(Rows.text(process.row(), "State"))),
        processes.stream()
            .anyMatch(
                process -> process.id() != 0 && process.id() == sessions.promotingSessionId()),
        killedCount,
        processes.stream().filter(ProcessListEntry::isOrphanedAckWaiter).count(),
        Rows.text(state, "position"),
        clients.stream()
            .sorted(busyFirst)
            .limit(MAX_LISTED_SESSIONS)
            .map(ProcessListEntry::describe)
            .collect(Collectors.joining(", ")),
        OptionalLong.empty());
  }

  /** A row of {@code SHOW FULL PROCESSLIST}. */
  private record ProcessListEntry(long id, String user, String command, Map<String, String> row) {
    static List<ProcessListEntry> readAll(Connection connection) throws SQLException {
      return Rows.queryRows(connection, "SHOW FULL PROCESSLIST").stream()
          .map(ProcessListEntry::new)
          .toList();
    }

    ProcessListEntry(Map<String, String> row) {
      this(Rows.number(row, "Id"), Rows.text(row, "User"), Rows.text(row, "Command"), row);
    }

    /** Returns the session's current statement, or an empty string. */
    String info() {
      return Rows.text(row, "Info");
    }

    boolean isKilled() {
      return command.equals("Killed");
    }

    /**
     * Returns whether a killed session, system thread or failsafe heartbeat is still waiting for a
     * semi-sync ACK.
     */
    boolean isOrphanedAckWaiter() {
      return Rows.text(row, "State").startsWith(ACK_WAIT_STATE)
          && (isKilled() || user.equals("system user") || user.equals("mppfence"));
    }

    String describe() {
      return "%s@%s (session %d%s)"
          .formatted(user, Rows.text(row, "Host"), id, isKilled() ? ", killed" : "");
    }
  }
}
