package dev.mpp.node.mysql.server;

import dev.mpp.core.model.ServerActivity;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.statements.FenceStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Watches the XA transactions of a read-only MySQL server, because {@code super_read_only} does not
 * refuse {@code XA COMMIT}. Does nothing on MariaDB. Polls call it one at a time.
 *
 * <p>The counter does not identify transactions. {@code offline_mode} is no remedy, because it also
 * disconnects replicas and ends at a restart.
 */
final class XaMonitor {
  private static final long UNUSED_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final String COUNTERS_QUERY =
      "SELECT @@server_uuid AS uuid;SHOW GLOBAL STATUS LIKE 'Com_xa_commit'";

  private final ManagedServerContext context;
  private boolean replicating;
  private String serverUuid = "";

  /** The server's own GTIDs at the last poll; null unless that poll found the server read-only. */
  private @Nullable String ownGtids;

  private long bootEpochSeconds;
  private long commitCount;
  private long countedAtNanos;
  private volatile String prepared = "";
  private volatile boolean committed;

  XaMonitor(ManagedServerContext context) {
    this.context = context;
    countedAtNanos = context.clock.getAsLong();
  }

  /** Omits the IDs, which applications often build from their data. */
  static String describePrepared(long count) {
    return "%d prepared XA transaction%s (see XA RECOVER)".formatted(count, count == 1 ? "" : "s");
  }

  /**
   * Counts the prepared transactions of a server that may just have been fenced. If there are none,
   * the position that the poll reads afterwards is final.
   */
  void beforePoll(Connection connection) throws SQLException {
    boolean serving = context.isPromoted() && !context.readOnly;
    prepared = "";
    if (context.dialect().mariaDb() || replicating || serving) {
      return;
    }
    try {
      int count = FenceStatements.listPreparedXids(connection).size();
      prepared = count == 0 ? "" : describePrepared(count);
    } catch (SQLException e) {
      // An unprepared server denies the statement, which must not fail the poll.
      if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
    }
  }

  /**
   * Checks whether new local transactions may be XA commits. Those from around the fence count only
   * if semi-sync is off, because they otherwise needed an ACK like any other commit.
   */
  void afterPoll(Connection connection, ServerFacts facts, boolean newSession) throws SQLException {
    replicating = facts.isReadOnly() && facts.isIoThreadStarted();
    long polledBootSeconds = context.flavor.poller().bootEpochSeconds();
    if (polledBootSeconds != bootEpochSeconds) {
      bootEpochSeconds = polledBootSeconds;
      commitCount = 0; // A restart resets the server's counter.
    }
    if (context.dialect().mariaDb() || !facts.isReadOnly()) {
      if (!context.dialect().mariaDb()) {
        countOrdinaryCommits(connection, facts.semiSync().waitingSessions() > 0);
      }
      ownGtids = null;
      prepared = "";
      committed = false;
      return;
    }
    if (!newSession && findOwnGtids(facts).equals(ownGtids)) {
      return;
    }
    List<List<Map<String, String>>> results = Rows.query(connection, COUNTERS_QUERY);
    Map<String, String> counters = Rows.toVariableMap(results.getLast());
    serverUuid = Rows.text(Rows.firstRowOfResults(results), "uuid");
    long nowNanos = context.clock.getAsLong();
    long count = Rows.number(counters, "Com_xa_commit");
    committed |=
        count > commitCount
            && (ownGtids == null
                ? !facts.semiSync().sourceEnabled()
                : !ownGtids.equals(findOwnGtids(facts)));
    ownGtids = findOwnGtids(facts);
    commitCount = count;
    countedAtNanos = nowNanos;
  }

  /**
   * Keeps the commits of a writable server from counting after its fence. The counter is read
   * rarely until a client has used XA, because the query is not cheap.
   *
   * @param commitsWait whether commits wait for an ACK, and so may become errant
   */
  private void countOrdinaryCommits(Connection connection, boolean commitsWait)
      throws SQLException {
    long nowNanos = context.clock.getAsLong();
    if (!commitsWait
        && ownGtids == null
        && commitCount == 0
        && nowNanos - countedAtNanos < UNUSED_INTERVAL_NANOS) {
      return;
    }
    List<List<Map<String, String>>> results =
        Rows.query(
            connection,
            "SHOW GLOBAL STATUS LIKE 'Com_xa_commit';SELECT @@global.read_only AS fenced");
    if (!Rows.isOn(results.getLast().getFirst(), "fenced")) {
      commitCount = Rows.number(Rows.toVariableMap(results.getFirst()), "Com_xa_commit");
      countedAtNanos = nowNanos;
    }
  }

  /** Adds the results of the last poll. */
  ServerActivity addTo(ServerActivity activity) {
    return activity.withXa(prepared, committed);
  }

  private String findOwnGtids(ServerFacts facts) {
    return Stream.of(facts.executed().toString().split(",", -1))
        .filter(gtids -> gtids.strip().startsWith(serverUuid))
        .collect(Collectors.joining(","));
  }
}
