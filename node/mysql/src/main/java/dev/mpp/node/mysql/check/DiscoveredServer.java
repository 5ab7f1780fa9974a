package dev.mpp.node.mysql.check;

import dev.mpp.core.Buildable;
import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.account.ChannelCertificates;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.ReadCache;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.GaleraStatusReader;
import dev.mpp.node.mysql.statements.ReplicaIntegrityMonitor;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a running server reports about itself, its sources and its replicas. Discovery changes
 * nothing. Values that the account may not read are empty and listed in {@code deniedChecks}.
 *
 * @param host the server's {@code hostname}
 * @param writable whether applications can write
 * @param localWriteMarker an opaque value that changes with each local, non-replicated commit;
 *     empty if unavailable
 * @param gtidMode MySQL's {@code OFF}, {@code OFF_PERMISSIVE}, {@code ON_PERMISSIVE} or {@code ON};
 *     always {@code ON} for MariaDB
 * @param sources all configured channels, the default channel first
 * @param replicas the registered replicas
 * @param binlogReaderHosts the hosts that currently read the binary log
 * @param semiSync whether commits currently wait for a semi-sync ACK
 * @param cluster the unsupported cluster it belongs to, such as {@code an NDB cluster}
 * @param deniedChecks what could not be read, each with the required grant
 */
@Buildable
public record DiscoveredServer(
    String version,
    boolean mariaDb,
    String host,
    ServerCheck.Identity identity,
    boolean writable,
    String localWriteMarker,
    String gtidMode,
    List<Source> sources,
    List<Replica> replicas,
    Set<String> binlogReaderHosts,
    boolean semiSync,
    Optional<String> cluster,
    GaleraStatus galera,
    List<Finding> deniedChecks)
    implements DiscoveredServerBuilder.With {
  private static final CheckId RECEIVERS = new CheckId("RECEIVERS");
  private static final CheckId REPLICAS = new CheckId("REPLICAS");

  private static final String BINLOG_READERS_QUERY =
      "SELECT HOST AS host FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%'";

  /** Counts client writes since startup. Rows applied by replication are not counted. */
  private static final String WRITE_COUNTERS_QUERY =
      "SHOW GLOBAL STATUS WHERE Variable_name IN"
          + " ('Com_insert', 'Com_update', 'Com_delete', 'Com_replace', 'Com_load')";

  /**
   * A configured replication source.
   *
   * @param channel empty for the default channel
   * @param serverId the source's ID, 0 before the first connection
   * @param uuid the source's UUID; MySQL only
   * @param account the replication user
   * @param tls whether the channel requires TLS
   * @param byGtid false if it replicates by file and position
   * @param ioThreadStarted whether the I/O thread is running or connecting
   * @param filters the replication filters with their values; empty if none
   * @param delaySeconds the configured replication delay
   */
  public record Source(
      String channel,
      ServerAddress address,
      long serverId,
      String uuid,
      String account,
      boolean tls,
      ChannelCertificates certificates,
      boolean byGtid,
      boolean ioThreadStarted,
      String filters,
      long delaySeconds) {}

  /**
   * A replica as it registered with the server.
   *
   * @param host empty unless the replica sets {@code report_host}
   * @param port the replica's port, 0 if unknown
   */
  public record Replica(long serverId, String host, int port) {}

  /**
   * Reads the server's state and topology.
   *
   * @throws IOException if the server fails; the message names it
   */
  public static DiscoveredServer discover(ServerSession server) throws IOException {
    return server.inspect(connection -> discover(server, new CheckContext(server)));
  }

  /** Returns a copy without the sources of the given named channels. */
  public DiscoveredServer withoutChannels(List<String> names) {
    return withSources(
        sources.stream()
            .filter(s -> names.stream().noneMatch(s.channel()::equalsIgnoreCase))
            .toList());
  }

  /** Reads the server's identity, writability, replication sources and replicas. */
  private static DiscoveredServer discover(ServerSession server, CheckContext context)
      throws SQLException, IOException {
    GaleraStatus galera = GaleraStatusReader.readStatus(server.connection());
    if (galera.isEnabled() && !galera.isUsable()) {
      throw new IOException(
          server.address() + " is a Galera member in state " + galera.describeState());
    }

    Connection connection = server.connection();
    boolean mariaDb = server.isMariaDb();
    ReadCache.prefetch(connection, List.of(BINLOG_READERS_QUERY, semiSyncQuery(mariaDb)));
    Privileges.prefetchGranted(connection, List.of(""));
    var row =
        Rows.queryRow(
            connection, "SELECT @@global.hostname AS host, @@global.read_only AS read_only");
    // MariaDB 11.4 requests TLS by default and falls back to an unencrypted connection.
    boolean tls = !mariaDb || server.offersTls();
    List<Source> sources = new ArrayList<>();
    context.runCheck(CheckId.SOURCE, () -> collectSources(context, tls, sources));
    List<Replica> replicas = new ArrayList<>();
    context.runCheck(REPLICAS, () -> collectReplicas(context, replicas));
    Set<String> binlogReaderHosts = readBinlogReaderHosts(context);
    return new DiscoveredServer(
        server.version(),
        mariaDb,
        Rows.text(row, "host"),
        context.readIdentity(),
        !ReadOnlyFlag.isOn(row, "read_only"),
        readLocalWriteMarker(context),
        mariaDb ? "ON" : Rows.queryValue(connection, "SELECT @@global.gtid_mode"),
        sources,
        replicas,
        binlogReaderHosts,
        isSemiSyncActive(context),
        context.findUnsupportedCluster(),
        galera,
        context.findings());
  }

  /** Returns whether the server has committed a local transaction since it was discovered. */
  public boolean hasNewLocalWrites(ServerSession server) throws IOException {
    return !localWriteMarker.equals(
        server.query(connection -> readLocalWriteMarker(new CheckContext(server))));
  }

  /**
   * Returns whether two sessions are connected to the same server, by looking for one in the
   * other's process list. Every account can see its own sessions.
   */
  public static boolean isSameServer(ServerSession first, ServerSession second) throws IOException {
    String ownSessionQuery =
        "SELECT ID AS id, HOST AS host FROM information_schema.PROCESSLIST"
            + " WHERE ID = CONNECTION_ID()";
    Map<String, String> session =
        second.query(connection -> Rows.queryRow(connection, ownSessionQuery));
    String lookupQuery = "SELECT 1 FROM information_schema.PROCESSLIST WHERE ID = ? AND HOST = ?";
    return first.query(
        connection ->
            Rows.exists(
                connection, lookupQuery, Rows.number(session, "id"), Rows.text(session, "host")));
  }

  /**
   * Adds the source of each configured replication channel, except Group Replication channels, to
   * {@code found} and sorts that list by channel name.
   *
   * @param tls whether a channel's TLS setting can be taken to mean that TLS is used; if false,
   *     only channels with certificate options are reported as using TLS
   */
  private static void collectSources(CheckContext context, boolean tls, List<Source> found)
      throws SQLException {
    for (ReplicationChannel channel :
        ReplicationChannel.readAll(context.connection(), context.dialect())) {
      if (!channel.sourceField("Host").isEmpty()
          && !channel.name().startsWith("group_replication_")) {
        found.add(
            new Source(
                channel.name(),
                channel.sourceAddress(),
                Rows.number(
                    channel.row(), (context.isMariaDb() ? "Master" : "Source") + "_Server_Id"),
                channel.sourceField("UUID"),
                channel.sourceField("User"),
                // Certificate options show that the operator requires TLS, so never drop it then.
                channel.usesTls() && (tls || !channel.certificates().isEmpty()),
                channel.certificates(),
                channel.usesGtid(),
                channel.isIoThreadStarted(),
                ReplicaIntegrityMonitor.describeLossySettings(Map.of(), channel.row()),
                Rows.number(channel.row(), "SQL_Delay")));
      }
    }
    found.sort(Comparator.comparing(Source::channel));
  }

  private static void collectReplicas(CheckContext context, List<Replica> found)
      throws SQLException {
    for (var row :
        Rows.queryRows(
            context.connection(), context.isMariaDb() ? "SHOW SLAVE HOSTS" : "SHOW REPLICAS")) {
      int port = (int) Rows.number(row, "Port");
      found.add(new Replica(Rows.number(row, "Server_id"), Rows.text(row, "Host"), port));
    }
  }

  /**
   * Returns the hosts that are reading this server's binary log. Adds a finding if the account
   * lacks PROCESS, because the process list is then silently incomplete.
   */
  private static Set<String> readBinlogReaderHosts(CheckContext context) throws SQLException {
    if (!Privileges.currentUserHasAny(context.connection(), "PROCESS")) {
      context.add(
          Finding.notChecked(
              RECEIVERS,
              "this account cannot list replication connections, so a replica without"
                  + " report_host may be missed",
              "GRANT PROCESS ON *.* TO " + Privileges.currentAccount(context.connection())));
    }
    return Rows.queryColumn(context.connection(), BINLOG_READERS_QUERY).stream()
        .map(host -> host.replaceFirst(":[^:]*$", "").replaceAll("[\\[\\]]", ""))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns an opaque value that changes when the server accepts writes, based on its own GTIDs or,
   * without GTIDs, on its write counters.
   */
  private static String readLocalWriteMarker(CheckContext context) throws SQLException {
    Connection connection = context.connection();
    if (context.isMariaDb()) {
      String localGtidPattern = "\\d+-" + context.readIdentity().serverId() + "-\\d+";
      String[] state =
          Rows.queryValue(connection, "SELECT @@global.gtid_binlog_state").split(",\\s*", -1);
      return Stream.of(state)
          .filter(gtid -> gtid.matches(localGtidPattern))
          .sorted()
          .toList()
          .toString();
    }
    String sql =
        "SELECT @@global.gtid_mode AS mode, @@global.server_uuid AS uuid, @@global.gtid_executed AS executed";
    Map<String, String> gtids = Rows.queryRow(connection, sql);
    if (Rows.isOn(gtids, "mode")) {
      return Stream.of(Rows.text(gtids, "executed").split(",\\s*", -1))
          .filter(part -> part.startsWith(Rows.text(gtids, "uuid")))
          .findFirst()
          .orElse("");
    }
    return Rows.queryRows(connection, WRITE_COUNTERS_QUERY).stream()
        .map(row -> Rows.text(row, "Value"))
        .toList()
        .toString();
  }

  private static String semiSyncQuery(boolean mariaDb) {
    return "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_" + (mariaDb ? "master_%'" : "%'");
  }

  /**
   * Returns whether the server is an operational semi-sync source with at least one semi-sync
   * replica.
   */
  private static boolean isSemiSyncActive(CheckContext context) throws SQLException {
    Map<String, String> status =
        Rows.toVariableMap(
            Rows.queryRows(context.connection(), semiSyncQuery(context.isMariaDb())));
    return Stream.of("Rpl_semi_sync_master", "Rpl_semi_sync_source")
        .anyMatch(
            prefix ->
                Rows.isOn(status, prefix + "_status")
                    && Rows.number(status, prefix + "_clients") > 0);
  }
}
