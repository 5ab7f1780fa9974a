package dev.mpp.node.admin.server;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import dev.mpp.node.mysql.statements.SemiSyncVariables;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The SQL for a server that joins or leaves a pool. Methods block, write nothing to the binary log
 * and can be repeated.
 *
 * @param server an administrator's session
 */
public record PoolMembership(ServerSession server) {
  private static final String USER_SCHEMAS_QUERY =
      """
      SELECT TABLE_SCHEMA FROM information_schema.TABLES
      UNION SELECT ROUTINE_SCHEMA FROM information_schema.ROUTINES
      UNION SELECT EVENT_SCHEMA FROM information_schema.EVENTS ORDER BY 1""";
  private static final Set<String> SYSTEM_SCHEMAS =
      Set.of("information_schema", "performance_schema", "sys", "mysql", "mpp");

  /** Omits system threads, MPP's sessions, and an administrator's idle local shell. */
  private static final String CLIENTS_QUERY =
      """
      SELECT USER, HOST, COMMAND LIKE 'Binlog Dump%' AS is_replica FROM information_schema.PROCESSLIST
      WHERE ID <> CONNECTION_ID() AND COMMAND NOT IN ('Daemon', 'Connect', 'Killed')
        AND USER NOT IN (?, 'mppfence', 'mpp_probe', 'system user', 'event_scheduler', 'unauthenticated user')
        AND NOT IS_USED_LOCK(CONCAT('mpp_command_', ID)) <=> ID
        AND NOT (USER = 'root' AND HOST = 'localhost' AND COMMAND = 'Sleep' AND DB IS NULL)""";

  private static final int MAX_LISTED_CLIENTS = 5;
  private static final int APPLY_TIMEOUT_SECONDS = 30;

  /**
   * Lists the application's schemas that contain tables, views, routines or events.
   *
   * @throws IOException if the account might not see all of them
   */
  public List<String> listSchemasWithData() throws IOException {
    if (!server.query(connection -> Privileges.currentUserHasAny(connection, "SELECT"))) {
      throw new IOException(
          server.address()
              + ": the --admin account needs SELECT ON *.* to check whether the server is empty");
    }
    return server.query(connection -> Rows.queryColumn(connection, USER_SCHEMAS_QUERY)).stream()
        .filter(name -> !SYSTEM_SCHEMAS.contains(name))
        .toList();
  }

  /**
   * Throws an {@link IOException} with the remedies if the server may be in use outside the
   * service: it is writable, has clients or replicas, or replicates from an unknown source.
   *
   * @param managerUser the user name of MPP's account
   * @param serviceServers the sources from which the server may replicate
   * @param mayBeWritable true for an incomplete copy, which MPP cannot fence after a restart
   */
  public void requireUnused(
      String managerUser, Set<ServerAddress> serviceServers, boolean mayBeWritable)
      throws IOException {
    if (!server.query(connection -> Privileges.currentUserHasAny(connection, "PROCESS"))) {
      throw new IOException(
          server.address()
              + ": the --admin account needs PROCESS ON *.* to check whether the server is in use");
    }
    List<String> uses = new ArrayList<>();
    if (!mayBeWritable
        && server.query(
            connection ->
                Rows.exists(connection, "SELECT 1 FROM DUAL WHERE " + ReadOnlyFlag.IS_OFF_SQL))) {
      uses.add(
          "it is writable: run SET GLOBAL " + server.dialect().readOnlyVariable() + " = 1 on it");
    }
    server.query(connection -> Rows.queryRows(connection, CLIENTS_QUERY, managerUser)).stream()
        .map(PoolMembership::describeClient)
        .distinct()
        .limit(MAX_LISTED_CLIENTS)
        .forEach(uses::add);
    String channelsQuery = server.dialect().choose("SHOW ALL SLAVES STATUS", "SHOW REPLICA STATUS");
    for (Map<String, String> row :
        server.query(connection -> Rows.queryRows(connection, channelsQuery))) {
      var channel = new ReplicationChannel(server.isMariaDb(), row);
      if (!channel.ioThreadState().equals("No")
          && !serviceServers.contains(channel.sourceAddress())) {
        uses.add(
            "it replicates from "
                + channel.sourceAddress()
                + ", which is not in this service: run STOP REPLICA on it");
      }
    }
    if (!uses.isEmpty()) {
      throw new IOException(
          "%s contains data and may be in use, so nothing was changed. Check the address. If the data really can be deleted, do the following and run the command again:\n  %s"
              .formatted(server.address(), String.join("\n  ", uses)));
    }
  }

  private static String describeClient(Map<String, String> session) {
    String account =
        PlainText.sanitizeLine(
            Rows.text(session, "USER")
                + "@"
                + Rows.text(session, "HOST").replaceFirst(":\\d+$", ""),
            200);
    return Rows.isOn(session, "is_replica")
        ? "it has the replica " + account + ": stop that replica or change its source"
        : "it has the client " + account + ": disconnect that client";
  }

  /**
   * Returns whether the server has MPP's schema and a GTID position, as a backup of a pool member
   * does.
   */
  public boolean hasRestoredBackup() throws IOException {
    String position = server.dialect().choose("@@global.gtid_slave_pos", "@@global.gtid_executed");
    String sql =
        "SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = 'mpp' AND "
            + position
            + " <> ''";
    return server.query(connection -> Rows.exists(connection, sql));
  }

  /** Returns the host parts of the user's accounts. */
  public List<String> listAccountHosts(String user) throws IOException {
    return server
        .query(
            connection ->
                Rows.queryRows(
                    connection, "SELECT Host AS name FROM mysql.user WHERE User = ?", user))
        .stream()
        .map(row -> Rows.text(row, "name"))
        .toList();
  }

  /**
   * Throws an {@link IOException} if both servers have the same {@code server_id}. This also
   * detects two addresses of the same server.
   */
  public void requireDistinctFrom(ServerSession other) throws IOException {
    ServerSession.Query<String> serverId =
        connection -> Rows.queryValue(connection, "SELECT @@server_id");
    String id = server.query(serverId);
    if (id.equals(other.query(serverId))) {
      throw new IOException(
          "%s and %s both have server_id %s: check that they are different servers, and give each its own server_id"
              .formatted(server.address(), other.address(), id));
    }
  }

  /**
   * Stops the I/O thread, so that the server sends no more semi-sync ACKs. The applier continues,
   * so the relay log is kept.
   */
  public void stopReceiving() throws IOException {
    if (server.query(_ -> server.defaultChannel()).isPresent()) {
      run("STOP SLAVE IO_THREAD", "STOP REPLICA IO_THREAD FOR CHANNEL ''");
    }
  }

  /**
   * Like {@link #detach}, but first applies everything that the server has acknowledged.
   *
   * @throws IOException if the relay log is not applied within 30 seconds
   */
  public void applyRelayLogAndDetach() throws IOException {
    stopReceiving();
    String received =
        server
            .query(_ -> server.defaultChannel())
            .filter(ReplicationChannel::isSqlThreadRunning)
            .map(ReplicationChannel::receivedGtids)
            .orElse("");
    if (!received.isEmpty()
        && !server.query(
            connection ->
                server.dialect().awaitGtids(connection, received, APPLY_TIMEOUT_SECONDS))) {
      throw new IOException(
          server.address() + " is still applying its relay log; run the command again");
    }
    detach();
  }

  /** Deletes the replication source and the relay log, and disables semi-sync. */
  public void detach() throws IOException {
    if (server.query(_ -> server.defaultChannel()).isPresent()) {
      run(
          "STOP SLAVE;RESET SLAVE ALL",
          "STOP REPLICA FOR CHANNEL '';RESET REPLICA ALL FOR CHANNEL ''");
    }
    SemiSyncVariables names = server.query(SemiSyncVariables::read);
    for (String prefix : List.of(names.replicaPrefix(), names.sourcePrefix())) {
      if (!prefix.isEmpty()) {
        server.execute(
            connection -> Rows.query(connection, "SET GLOBAL " + prefix + "_enabled = 0"));
      }
    }
  }

  private void run(String mariaDbSql, String mySqlSql) throws IOException {
    server.execute(
        connection -> Rows.query(connection, server.dialect().choose(mariaDbSql, mySqlSql)));
  }
}
