package dev.mpp.node.admin.server;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.check.AdministratorRolePlanner;
import dev.mpp.node.mysql.check.ServerPreparation;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.LoginBarrierText;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import dev.mpp.node.mysql.statements.SemiSyncVariables;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Removes what {@link ServerPreparation} installed from a released server: the dead-man event, the
 * login barrier, the procedures, the {@code mpp} schema, and MPP's accounts and roles. Also unlocks
 * accounts that a fence locked, and ends a commit delay. The read-only state is unchanged, nothing
 * is written to the binary log, and all steps are idempotent.
 *
 * @param statements the statements to run, in order; empty if nothing of MPP remains
 */
public record ServerUninstaller(ServerSession server, List<String> statements) {
  private static final String BLOCKED_ACCOUNTS_QUERY = "SELECT user, host FROM mpp.blocked";

  /**
   * Determines what has to be removed, without changing anything.
   *
   * @param administrator a session that may drop accounts and schemas
   * @param users MPP's users; the administrator's own user is never dropped
   * @throws IOException if the server fails
   */
  public static ServerUninstaller plan(ServerSession administrator, List<String> users)
      throws IOException {
    return new ServerUninstaller(
        administrator,
        administrator.query(
            connection -> planStatements(connection, administrator.isMariaDb(), users)));
  }

  /**
   * Returns a plan that also clears a writable server's stopped channel if it points at one of the
   * given servers. The channel dates from before the promotion and would resume after a restart
   * without {@code skip-slave-start}.
   */
  public ServerUninstaller withStaleSourceReset(Set<ServerAddress> otherServers)
      throws IOException {
    Optional<ReplicationChannel> stoppedChannel =
        server
            .query(source -> server.defaultChannel())
            .filter(source -> !source.isIoThreadStarted());
    if (!server.isWritable()
        || stoppedChannel
            .filter(channel -> otherServers.contains(channel.sourceAddress()))
            .isEmpty()) {
      return this;
    }
    List<String> extended = new ArrayList<>(statements);
    extended.addAll(
        0,
        server.isMariaDb()
            ? List.of("STOP SLAVE", "RESET SLAVE ALL")
            : List.of("STOP REPLICA FOR CHANNEL ''", "RESET REPLICA ALL FOR CHANNEL ''"));
    return new ServerUninstaller(server, extended);
  }

  /**
   * Returns, without running them, the statements that unlock accounts blocked by MPP and drop
   * MPP's schema and accounts.
   */
  private static List<String> planStatements(
      Connection connection, boolean mariaDb, List<String> users) throws SQLException {
    List<String> planned = new ArrayList<>();
    LoginBarrierText.planRemoval(connection).ifPresent(planned::add);
    for (Map<String, String> row : queryIfTableExists(connection, BLOCKED_ACCOUNTS_QUERY)) {
      planned.add("ALTER USER " + account(row) + " ACCOUNT UNLOCK");
    }
    if (!queryIfTableExists(
            connection, "SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = 'mpp'")
        .isEmpty()) {
      planEndOfPacing(connection, mariaDb).ifPresent(planned::add);
      planned.add("DROP EVENT IF EXISTS mpp.dead_man");
      planned.add("DROP DATABASE IF EXISTS mpp");
    }
    String accounts =
        "SELECT User, Host FROM mysql.user WHERE (FIND_IN_SET(User, ?) AND User <> SUBSTRING_INDEX(CURRENT_USER(), '@', 1))"
            + " OR User = 'mpp_probe' OR (User IN ('mppfence', 'mpp_stop') AND Host = 'localhost') ORDER BY User, Host";
    for (Map<String, String> row : Rows.queryRows(connection, accounts, String.join(",", users))) {
      planned.add("DROP USER IF EXISTS " + account(row));
    }
    if (mariaDb) {
      planned.addAll(AdministratorRolePlanner.planRemoval(connection));
    }
    return planned;
  }

  /**
   * Returns the statement that restores the operator's group commit settings if MPP still delays
   * commits. Without the dead-man event, the delay would never end. See {@code pacing.sql}.
   */
  private static Optional<String> planEndOfPacing(Connection connection, boolean mariaDb)
      throws SQLException {
    String delay = mariaDb ? "binlog_commit_wait_usec" : "binlog_group_commit_sync_delay";
    String count = mariaDb ? "binlog_commit_wait_count" : "binlog_group_commit_sync_no_delay_count";
    String query = "SELECT * FROM mpp.pacing WHERE @@GLOBAL.%s DIV 1000 = 97".formatted(count);
    return queryIfTableExists(connection, query).stream()
        .findFirst()
        .map(
            saved ->
                "SET GLOBAL %s = %d, GLOBAL %s = %d"
                    .formatted(
                        delay,
                        Rows.number(saved, "wait_micros"),
                        count,
                        Rows.number(saved, "wait_count")));
  }

  /** Returns no rows if the table does not exist. */
  private static List<Map<String, String>> queryIfTableExists(Connection connection, String sql)
      throws SQLException {
    return ServerError.NO_TABLE.defaultOnError(List.of(), () -> Rows.queryRows(connection, sql));
  }

  /** Returns the row's user and host as a quoted SQL account name. */
  private static String account(Map<String, String> row) {
    return SqlQuoting.account(Rows.text(row, "user"), Rows.text(row, "host"));
  }

  /** Returns a plan that also turns off {@code offline_mode}, which a fence may have set. */
  public ServerUninstaller withOfflineModeDisabled() {
    List<String> extended = new ArrayList<>(statements);
    extended.addFirst("SET GLOBAL offline_mode = 0");
    return new ServerUninstaller(server, extended);
  }

  /**
   * Returns the semi-sync settings saved with the armed dead-man switch. See {@link
   * SemiSyncVariables#readSavedSourceSettings}.
   */
  public static Optional<String> savedSemiSyncSettings(ServerSession server) throws IOException {
    return server.query(
        connection ->
            ServerError.NO_TABLE.defaultOnError(
                Optional.empty(), () -> SemiSyncVariables.readSavedSourceSettings(connection)));
  }

  /**
   * Returns the GTID position that replicas can reach from this server, in its flavor's notation.
   */
  public static String readGtidPosition(ServerSession server) throws IOException {
    String variable = server.isMariaDb() ? "@@global.gtid_binlog_pos" : "@@global.gtid_executed";
    return server.query(connection -> Rows.queryValue(connection, "SELECT " + variable));
  }

  /** Returns the source as {@code HOST:PORT}, or empty if the I/O thread is not running. */
  public static Optional<String> runningSource(ServerSession server) throws IOException {
    return server
        .query(connection -> server.defaultChannel())
        .filter(ReplicationChannel::isIoThreadStarted)
        .map(ReplicationChannel::sourceHostAndPort);
  }

  /**
   * Waits until the replica has applied its source's position. MPP's last heartbeats write to a
   * table that is about to be dropped and would otherwise break replication.
   *
   * @return whether the position was reached in time
   */
  public boolean awaitApplied(String position, Duration timeout) throws IOException {
    return position.isEmpty()
        || server.query(
            connection ->
                server.dialect().awaitGtids(connection, position, (double) timeout.toSeconds()));
  }

  /**
   * Returns whether {@link #awaitApplied} could never succeed because the replica is behind and
   * replication is stopped.
   *
   * @param positions the GTID positions of the service's servers, by {@code HOST:PORT}
   */
  public static boolean isStoppedBehindSource(ServerSession server, Map<String, String> positions)
      throws IOException {
    Optional<ReplicationChannel> stoppedChannel =
        server
            .query(source -> server.defaultChannel())
            .filter(source -> !source.isIoThreadStarted() || !source.isSqlThreadRunning());
    String sourcePosition =
        stoppedChannel.map(channel -> positions.get(channel.sourceHostAndPort())).orElse("");
    // If the schema is missing, an earlier run has finished.
    String schema = "SHOW DATABASES LIKE 'mpp'";
    return !sourcePosition.isEmpty()
        && !server.isWritable()
        && server.query(connection -> Rows.exists(connection, schema))
        && !server.query(
            connection -> server.dialect().awaitGtids(connection, sourcePosition, 0.01));
  }

  public static boolean isSemiSyncSourceEnabled(ServerSession server) throws IOException {
    String source = server.query(SemiSyncVariables::read).sourcePrefix();
    return !source.isEmpty()
        && server.query(connection -> Rows.isGlobalOn(connection, source + "_enabled"));
  }

  /**
   * Enables or disables semi-sync ACKs for all future connections of this replica. With more than
   * two servers MPP enables ACKs for a single connection of one replica, so no replica would send
   * ACKs after a reconnect. Call before {@link #apply}.
   *
   * @return whether the I/O thread was restarted
   */
  public boolean setSemiSyncReplica(boolean enabled) throws IOException {
    return server.query(
        connection -> {
          Optional<Boolean> current = SemiSyncVariables.readReplicaEnabled(connection);
          if (current.isEmpty()
              || server.defaultChannel().filter(ReplicationChannel::isIoThreadStarted).isEmpty()
              || (current.get() == enabled
                  && SemiSyncVariables.read(connection).isConnectionAcking(connection)
                      == enabled)) {
            return false;
          }
          SemiSyncVariables.setReplicaEnabled(connection, enabled);
          StoredProcedures.controlReplication(connection, "stop receiver");
          StoredProcedures.controlReplication(connection, "start");
          return true;
        });
  }

  /**
   * Restores any saved semi-sync settings and runs the statements.
   *
   * @throws IOException at the first failing statement; the call can be repeated
   */
  public void apply() throws IOException {
    // Its site was unreachable during the release.
    if (savedSemiSyncSettings(server).orElse(null) instanceof String savedSettings) {
      server.execute(
          connection -> SemiSyncVariables.restoreSourceSettings(connection, savedSettings));
    }
    if (!statements.isEmpty()) {
      server.execute(_ -> server.runMaintenance(List.of(String.join(";", statements))));
    }
  }

  /**
   * Lists the MPP-related settings that may remain in the server's option file, with their effect
   * at the next restart.
   */
  public static List<String> optionFileAdvice(ServerSession server) throws IOException {
    boolean mariaDb = server.isMariaDb();
    boolean primary = server.isWritable();
    String readOnly = mariaDb ? "read_only=1" : "super_read_only=1";
    String skip = mariaDb ? "skip-slave-start" : "skip-replica-start";
    List<String> lines = new ArrayList<>();
    lines.add(
        primary
            ? readOnly + ": remove it, or this primary will be read-only after its next restart"
            : readOnly
                + ": can stay on a replica; remove it if you promote the server permanently");
    lines.add(skip + ": remove it, or replication will not start automatically after a restart");
    if (mariaDb) {
      lines.add(
          "init-rpl-role=SLAVE: remove it, or a restart will discard transactions that"
              + " no replica acknowledged");
    }
    Map<String, String> persisted = server.query(server.dialect()::readPersistedVariables);
    for (String name : List.of("super_read_only", "read_only", "skip_replica_start")) {
      if (persisted.getOrDefault(name, "").matches("ON|1")
          && (primary || name.startsWith("skip"))) {
        lines.add(
            name + " was set with SET PERSIST, which has the same effect: RESET PERSIST " + name);
      }
    }
    lines.add("event_scheduler=ON, the semi-synchronous settings and plugins: may stay");
    return List.copyOf(lines);
  }
}
