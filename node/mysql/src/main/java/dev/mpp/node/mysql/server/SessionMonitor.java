package dev.mpp.node.mysql.server;

import dev.mpp.core.model.ServerActivity;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.statements.FenceStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Samples the client sessions of a writable server for work that a fence would interrupt, and for
 * lock queues. It runs beside the poll, so that a slow sample cannot fail the server. The result
 * may be read from any thread.
 */
final class SessionMonitor {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final long MAX_AGE_NANOS = Duration.ofSeconds(10).toNanos();

  /** How long a dump counts as running after one of its table scans was seen. */
  private static final long DUMP_GAP_NANOS = Duration.ofSeconds(10).toNanos();

  /**
   * A killed statement delays a fence until it is rolled back, at about 30,000 rows per second on a
   * small machine. Earlier statements of its transaction do not.
   */
  private static final int LARGE_WRITE_ROWS = 50_000;

  private static final int LOCK_QUEUE_SECONDS = 10;
  private static final int MAX_LISTED = 3;

  private static final String SESSIONS_QUERY =
      """
      SELECT ID AS id, USER AS user, COMMAND AS command, TIME AS seconds, STATE AS state, \
      LEFT(INFO, 1000) AS statement FROM information_schema.PROCESSLIST \
      WHERE USER NOT IN ('event_scheduler', 'mppfence', SUBSTRING_INDEX(USER(), '@', 1)) \
      AND COMMAND NOT IN ('Binlog Dump', 'Binlog Dump GTID', 'Daemon', 'Killed') \
      AND (COMMAND <> 'Sleep' OR ID IN (%s)) ORDER BY TIME DESC, ID LIMIT 2000\
      """;

  private static final String TRANSACTIONS_QUERY =
      """
      SELECT trx_mysql_thread_id AS id, trx_rows_modified AS changed FROM information_schema.INNODB_TRX \
      WHERE trx_rows_modified >= %d\
      """
          .formatted(LARGE_WRITE_ROWS);

  private static final String COUNTERS_QUERY =
      Stream.concat(
              RecentDdl.counterNames(),
              Stream.of(ExplicitTableLocks.LOCK_COUNTER, ExplicitTableLocks.UNLOCK_COUNTER))
          .sorted()
          .collect(
              Collectors.joining("', '", "SHOW GLOBAL STATUS WHERE Variable_name IN ('", "')"));

  /** trx_started is in the system's time zone, whatever the session's is. */
  private static final String OPEN_TRANSACTIONS_QUERY =
      """
      SELECT trx_mysql_thread_id FROM information_schema.INNODB_TRX \
      WHERE trx_started <= CONVERT_TZ(NOW(), @@session.time_zone, 'SYSTEM') - INTERVAL %d SECOND LIMIT 2000\
      """;

  private record Sample(ServerActivity activity, long atNanos) {}

  private final ManagedServerContext context;
  private final CommitHeartbeat heartbeats;
  private volatile Sample lastSample = new Sample(ServerActivity.NONE, 0);

  /** When each dump's session was last seen in a table scan. Sampling thread only. */
  private final Map<Long, Long> dumpSeenAtNanos = new HashMap<>();

  /** The prepared XA transactions of the previous sample. Sampling thread only. */
  private List<String> previousXids = List.of();

  /** The statement counters of the previous sample. Sampling thread only, like the next two. */
  private final Map<String, Long> previousCounters = new HashMap<>();

  private final RecentDdl recentDdl = new RecentDdl();
  private final ExplicitTableLocks tableLocks = new ExplicitTableLocks();

  SessionMonitor(ManagedServerContext context, CommitHeartbeat heartbeats) {
    this.context = context;
    this.heartbeats = heartbeats;
    context.schedulePeriodic(
        context.virtualThreadBuilder("sessions"), () -> INTERVAL, this::sample);
  }

  /** Returns the latest sample, or no activity if the server is read-only. Never blocks. */
  ServerActivity activity() {
    Sample sample = lastSample;
    return context.readOnly || context.clock.getAsLong() - sample.atNanos() > MAX_AGE_NANOS
        ? ServerActivity.NONE
        : sample.activity();
  }

  private void sample() {
    long nowNanos = context.clock.getAsLong();
    if (context.readOnly) {
      // The DDL that a standby applies is not a job on this server.
      previousCounters.clear();
      recentDdl.clear();
      tableLocks.clear();
    }
    if (context.readOnly || !context.reachable) {
      lastSample = new Sample(ServerActivity.NONE, nowNanos);
      dumpSeenAtNanos.clear();
      previousXids = List.of();
    } else if (context.adminSession.isIdle() && !context.commitsStalled && !heartbeats.diskFull) {
      // These queries may need the disk.
      try {
        lastSample =
            new Sample(context.adminSession.callWithPollTimeout(c -> read(c, nowNanos)), nowNanos);
      } catch (ServerCallException e) {
        // The previous sample applies until it is too old. Polls report a failed server.
      }
    }
  }

  private ServerActivity read(Connection connection, long nowNanos) throws SQLException {
    dumpSeenAtNanos.values().removeIf(seenNanos -> nowNanos - seenNanos > DUMP_GAP_NANOS);
    List<Long> backups = new ArrayList<>(readLockHolders(connection, "backup locks"));
    backups.addAll(dumpSeenAtNanos.keySet());
    recordCounters(connection, nowNanos);
    Map<Long, Long> changedRows = readLargeTransactions(connection);
    List<ClientSession> sessions =
        readSessions(
            connection, Stream.concat(backups.stream(), changedRows.keySet().stream()).toList());
    List<String> work = new ArrayList<>();
    boolean listsDdl = false;
    for (ClientSession session : sessions) {
      if (session.isDumping()) {
        dumpSeenAtNanos.put(session.id(), nowNanos);
      }
      if (session.mayBeMigrating() && session.isLongStatement()) {
        recentDdl.recordLongStatement(Duration.ofSeconds(session.seconds()), nowNanos);
      }
      if (session.isDumping() || session.isCloning() || backups.contains(session.id())) {
        work.add("a backup in " + session.name());
      } else if (session.isChangingTables() && !isRoutine(session)) {
        work.add(session.describe());
        listsDdl |= session.mayBeMigrating();
      } else if (changedRows.containsKey(session.id())) {
        work.add(
            "a transaction that has changed %d rows in %s"
                .formatted(changedRows.get(session.id()), session.name()));
      }
    }
    // A transaction manager normally completes a prepared transaction within milliseconds.
    List<String> xids = FenceStatements.listPreparedXids(connection);
    long lasting = xids.stream().filter(Set.copyOf(previousXids)::contains).count();
    if (lasting > 0) {
      work.add(XaMonitor.describePrepared(lasting));
    }
    previousXids = xids;
    tableLocks.describe().ifPresent(work::add);
    if (!listsDdl) {
      recentDdl.describe(nowNanos).ifPresent(work::add);
    }
    return ServerActivity.ofSessions(
        describeLargeWrite(sessions, changedRows),
        summarize(work),
        describeLockQueue(connection, sessions));
  }

  /** A service that runs such statements constantly could otherwise never switch over. */
  private boolean isRoutine(ClientSession session) {
    return !session.isLongStatement()
        && (session.mayUseScratchTable()
            || (session.mayBeMigrating() && recentDdl.areChangesRoutine()));
  }

  private void recordCounters(Connection connection, long nowNanos) throws SQLException {
    Map<String, Long> increases = new HashMap<>();
    for (Map<String, String> row : Rows.queryRows(connection, COUNTERS_QUERY)) {
      String name = Rows.text(row, "Variable_name").toLowerCase(Locale.ROOT);
      long value = Rows.number(row, "Value");
      // A table lock from before the first sample may still be held.
      long initial = name.equals(ExplicitTableLocks.LOCK_COUNTER) ? 0 : value;
      increases.put(name, value - previousCounters.getOrDefault(name, initial));
      previousCounters.put(name, value);
    }
    recentDdl.recordCounters(increases, nowNanos);
    if (tableLocks.recordCounters(increases, nowNanos)) {
      Map<String, String> report = Rows.queryRow(connection, "SHOW ENGINE INNODB STATUS");
      tableLocks.recordInnoDbStatus(Rows.text(report, "Status"), nowNanos);
    }
  }

  /** Returns the number of changed rows by session ID. */
  private static Map<Long, Long> readLargeTransactions(Connection connection) throws SQLException {
    return Rows.queryRows(connection, TRANSACTIONS_QUERY).stream()
        .collect(
            Collectors.toMap(
                row -> Rows.number(row, "id"), row -> Rows.number(row, "changed"), Long::sum));
  }

  /**
   * Returns the busy client sessions and the given idle ones, the longest-running first. The
   * applier of an outside channel counts while it runs DDL, which a fence would kill too.
   */
  private static List<ClientSession> readSessions(Connection connection, List<Long> idleIds)
      throws SQLException {
    String ids = idleIds.stream().map(id -> ", " + id).collect(Collectors.joining("", "0", ""));
    return Rows.queryRows(connection, SESSIONS_QUERY.formatted(ids)).stream()
        .map(
            row ->
                new ClientSession(
                    Rows.number(row, "id"),
                    PlainText.sanitizeLine(Rows.text(row, "user"), 80),
                    Rows.text(row, "command"),
                    Rows.number(row, "seconds"),
                    Rows.text(row, "state"),
                    Rows.text(row, "statement")))
        .filter(session -> !session.user().equals("system user") || session.isChangingTables())
        .toList();
  }

  /** Returns no sessions on MariaDB, which by default does not show metadata locks. */
  private List<Long> readLockHolders(Connection connection, String topic) throws SQLException {
    try {
      return context.dialect().mariaDb()
          ? List.of()
          : readIds(connection, "CALL mpp.show_status('" + topic + "')");
    } catch (SQLException e) {
      if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
      return List.of(); // The schema is outdated, which the readiness checks report.
    }
  }

  private static List<Long> readIds(Connection connection, String sql) throws SQLException {
    return Rows.queryColumn(connection, sql).stream()
        .filter(id -> id.matches("[0-9]{1,18}"))
        .map(Long::valueOf)
        .toList();
  }

  private static String describeLargeWrite(
      List<ClientSession> sessions, Map<Long, Long> changedRows) {
    return sessions.stream()
        .filter(session -> session.mayBeLongWrite() && changedRows.containsKey(session.id()))
        .findFirst()
        .map(
            writer ->
                "%s has changed %d rows, and writes may pause until they are put back: wait for it, or KILL it"
                    .formatted(writer.name(), changedRows.get(writer.id())))
        .orElse("");
  }

  /**
   * Names the head of a lock queue and what it waits for. A blocker's statement or transaction is
   * at least as old as the longest wait. MySQL also shows which sessions lock the tables concerned.
   */
  private String describeLockQueue(Connection connection, List<ClientSession> sessions)
      throws SQLException {
    List<ClientSession> waiting =
        sessions.stream()
            .filter(
                session -> session.isWaitingForLock() && session.seconds() >= LOCK_QUEUE_SECONDS)
            .toList();
    if (waiting.size() < 2) {
      return "";
    }
    ClientSession first =
        waiting.stream()
            .filter(session -> session.seconds() >= waiting.getFirst().seconds() - 1)
            .filter(ClientSession::needsExclusiveLock)
            .findFirst()
            .orElse(waiting.getFirst());
    List<Long> holders = readLockHolders(connection, "table locks");
    List<Long> suspects =
        holders.isEmpty()
            ? readIds(connection, OPEN_TRANSACTIONS_QUERY.formatted(first.seconds() - 1))
            : holders;
    List<String> blockers =
        readSessions(connection, suspects).stream()
            .filter(session -> !session.isWaitingForLock())
            .filter(
                session ->
                    suspects.contains(session.id())
                        || (holders.isEmpty() && session.seconds() >= first.seconds()))
            .map(ClientSession::describe)
            .toList();
    return "%d sessions wait for a table flush or a metadata lock; the first, %s, %s"
        .formatted(
            waiting.size(),
            first.describe(),
            blockers.isEmpty()
                ? "probably waits for an idle session that ran LOCK TABLES"
                : (holders.isEmpty() ? "probably waits for " : "waits for ") + summarize(blockers));
  }

  private static String summarize(List<String> items) {
    return items.stream().limit(MAX_LISTED).collect(Collectors.joining(", "))
        + (items.size() > MAX_LISTED ? " and " + (items.size() - MAX_LISTED) + " more" : "");
  }
}
