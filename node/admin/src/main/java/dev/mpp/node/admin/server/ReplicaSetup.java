package dev.mpp.node.admin.server;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.ReplicationStatus.ErrorKind;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.binlog.HarmlessErrantTransactions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads a replica's channel configuration and initializes its GTID state after a reseed. Never
 * starts replication.
 */
public final class ReplicaSetup {
  private ReplicaSetup() {}

  /**
   * The default channel as the server reports it.
   *
   * @param source {@code host:port}, empty if not configured
   * @param account the replication user, empty if not configured
   * @param byGtid whether it uses {@code gtid_slave_pos} (MySQL: {@code SOURCE_AUTO_POSITION})
   * @param running whether the I/O thread is connected and the SQL thread runs
   * @param lastError the last error of either thread, empty if none
   * @param connecting whether the I/O thread is trying to connect
   * @param connectErrorCode the last error number of a disconnected I/O thread, otherwise 0
   */
  public record ChannelStatus(
      String source,
      String account,
      boolean byGtid,
      boolean running,
      ErrorKind errorKind,
      String lastError,
      boolean connecting,
      long connectErrorCode) {

    private static final ChannelStatus NONE =
        new ChannelStatus("", "", false, false, ErrorKind.OTHER, "", false, 0);

    /** Usually means that TLS is required and the source does not offer it. */
    private static final int CR_SSL_CONNECTION_ERROR = 2026;

    private static final int ER_ACCESS_DENIED_ERROR = 1045;

    /**
     * Returns whether the channel is configured for GTID replication from this server, whether or
     * not it is running.
     */
    public boolean replicatesFrom(ServerAddress active) {
      return source.equals(active.toString()) && byGtid;
    }

    public boolean hasTlsError() {
      return connectErrorCode == CR_SSL_CONNECTION_ERROR;
    }

    public boolean needsPurgedBinlogs() {
      return errorKind == ErrorKind.BINLOG_PURGED;
    }

    public boolean isAccessDenied() {
      return connectErrorCode == ER_ACCESS_DENIED_ERROR;
    }
  }

  /**
   * Returns the default replication channel's status, or {@code ChannelStatus.NONE} if it is absent
   * or cannot be parsed.
   */
  public static ChannelStatus readStatus(ServerSession server) throws IOException {
    try {
      return server
          .query(connection -> server.defaultChannel())
          .map(ReplicaSetup::toStatus)
          .orElse(ChannelStatus.NONE);
    } catch (IllegalArgumentException e) {
      return ChannelStatus.NONE;
    }
  }

  private static ChannelStatus toStatus(ReplicationChannel channel) {
    return new ChannelStatus(
        channel.sourceAddress().toString(),
        channel.sourceField("User"),
        channel.usesGtid() && !Rows.text(channel.row(), "Using_Gtid").equals("Current_Pos"),
        channel.ioThreadState().equals("Yes") && channel.isSqlThreadRunning(),
        channel.errorKind(),
        channel.lastError(),
        channel.ioThreadState().equals("Connecting"),
        channel.ioThreadState().equals("Yes") ? 0 : Rows.number(channel.row(), "Last_IO_Errno"));
  }

  public static final String SET_STATE_AS_MANAGER = "CALL mpp.init_binlog_state(?)";

  public static final String SET_STATE_AS_ADMIN = "SET GLOBAL gtid_binlog_state = ?";

  /**
   * Reconstructs {@code gtid_binlog_state} on a reseeded MariaDB server. Its binary log is empty,
   * and {@code gtid_slave_pos} has only the last transaction of each domain. Sequence numbers
   * increase within a domain, so the server also has all lower GTIDs in the ACTIVE server's state.
   * Without this step it would appear to lack the transactions of earlier ACTIVE servers.
   *
   * @param setStateSql {@link #SET_STATE_AS_MANAGER}, or {@link #SET_STATE_AS_ADMIN} if MPP's
   *     procedures are not installed yet
   * @return whether the state was set; always false on MySQL, where a clone includes the GTID set
   */
  public static boolean initializeBinlogState(
      ServerSession server, ServerSession active, String setStateSql) throws IOException {
    if (!server.isMariaDb()) {
      return false;
    }
    String stateQuery =
        "SELECT @@global.gtid_binlog_state AS state, @@global.gtid_slave_pos AS position";
    try {
      Map<String, String> serverRow = Rows.queryRow(server.connection(), stateQuery);
      if (!Rows.text(serverRow, "state").isEmpty() || Rows.text(serverRow, "position").isEmpty()) {
        return false;
      }
      Map<String, String> activeRow = Rows.queryRow(active.connection(), stateQuery);
      StoredProcedures.call(
          server.connection(),
          setStateSql,
          binlogStateAt(
              Rows.text(activeRow, "state") + "," + Rows.text(activeRow, "position"),
              Rows.text(serverRow, "position")));
      return true;
    } catch (SQLException e) {
      throw server.wrapFailure(e);
    }
  }

  /**
   * Completes the position of a new copy of a MariaDB donor, which comes from the donor's binary
   * log. The copy also has what the donor applied before it ran with {@code log_slave_updates}.
   * Replication never delivers those GTIDs, so a switchover would wait for them in vain.
   */
  public static String completeCopyPosition(String position, ServerSession donor)
      throws IOException {
    // A replicated transaction is logged first, so this order never makes it look unlogged.
    String applied = donor.query(c -> Rows.queryValue(c, "SELECT @@global.gtid_slave_pos"));
    String logged = donor.query(HarmlessErrantTransactions::readBinlogState);
    return withUnloggedGtids(position, applied, logged);
  }

  /**
   * Advances each domain of the position to the donor's applied GTID, unless the donor has logged a
   * transaction in that domain that the copy lacks, which replication would then skip.
   *
   * @param applied the donor's {@code gtid_slave_pos}
   * @param logged the donor's {@code gtid_binlog_state}
   */
  static String withUnloggedGtids(String position, String applied, String logged) {
    Map<Long, String> gtids = newestByDomain(position);
    Map<Long, String> newestLogged = newestByDomain(logged);
    newestByDomain(applied)
        .forEach(
            (domain, gtid) -> {
              long copied = sequenceOf(gtids.get(domain));
              if (sequenceOf(gtid) > copied && sequenceOf(newestLogged.get(domain)) <= copied) {
                gtids.put(domain, gtid);
              }
            });
    return String.join(",", gtids.values());
  }

  private static Map<Long, String> newestByDomain(String gtids) {
    Map<Long, String> newest = new TreeMap<>();
    for (String gtid : gtids.isEmpty() ? List.<String>of() : List.of(gtids.split(",", -1))) {
      newest.merge(
          HarmlessErrantTransactions.gtidComponent(gtid, 0),
          gtid,
          (first, second) -> sequenceOf(first) >= sequenceOf(second) ? first : second);
    }
    return newest;
  }

  private static long sequenceOf(@Nullable String gtid) {
    return gtid == null ? 0 : HarmlessErrantTransactions.gtidComponent(gtid, 2);
  }

  /**
   * Returns the position plus each GTID of the state that has a lower sequence number in the same
   * domain. The newest GTID of each domain comes last; otherwise the server would take an older one
   * for its position, and reject a replica that asks for the newest.
   */
  static String binlogStateAt(String state, String position) {
    MariaDbGtidSet positionSet = (MariaDbGtidSet) GtidSet.parse(position);
    Map<MariaDbGtidSet.Stream, Long> sequences = new TreeMap<>(positionSet.lastSequences());
    for (var entry : ((MariaDbGtidSet) GtidSet.parse(state)).lastSequences().entrySet()) {
      long domain = entry.getKey().domain();
      if (positionSet.lastSequences().entrySet().stream()
          .anyMatch(
              positionEntry ->
                  positionEntry.getKey().domain() == domain
                      && entry.getValue() < positionEntry.getValue())) {
        sequences.putIfAbsent(entry.getKey(), entry.getValue());
      }
    }
    return HarmlessErrantTransactions.joinSorted(
        HarmlessErrantTransactions.splitGtids(new MariaDbGtidSet(sequences).toString()));
  }
}
