package dev.mpp.node.admin.revert;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.FenceRetry;
import dev.mpp.node.admin.RepairRefusedException;
import dev.mpp.node.admin.RevertRefusal;
import dev.mpp.node.admin.RevertRefusedException;
import dev.mpp.node.admin.server.DivergedReplicaCheck;
import dev.mpp.node.admin.server.EmptiedMemoryTables;
import dev.mpp.node.admin.server.ErrantTransactionCheck;
import dev.mpp.node.admin.server.OutsideTransactions;
import dev.mpp.node.admin.server.ReplicaSetup;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.binlog.BinlogReader.Transaction;
import dev.mpp.node.mysql.binlog.HarmlessErrantTransactions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * Reverts a server's errant transactions using its own binary log, so that it can replicate again
 * without a reseed. All rows are reverted in one transaction, which also records the GTIDs in the
 * {@link RevertRecord}, so an interrupted revert can be repeated. Not thread-safe.
 *
 * <p>A revert is exact or refused: {@link RevertAnalysis} admits only what is known to be safe, and
 * {@link RowReverter} compares every row before it commits. A {@link RevertedRowComparison} with
 * the ACTIVE server follows.
 *
 * <p>The transactions may be local or replicated. After the rows, a {@link GtidReservation} keeps
 * their GTIDs from being reused. MariaDB then removes them from its binary log state and replica
 * position.
 *
 * <p>Transactions of a source outside the service are never reverted; see {@link
 * OutsideTransactions}.
 *
 * <p>A revert deletes all binary logs of the server, because neither flavor can remove only the
 * newest transactions. The caller must have the operator's consent.
 */
public final class ErrantTransactionReverter {

  private static final int MAX_ATTEMPTS = 50;
  private static final Duration RETRY_DELAY = Duration.ofMillis(20);

  private final AdminSessionFactory sessions;
  private final ErrantTransactionCheck comparison;
  private final RevertLimits limits;
  private boolean alreadyReverted;
  private boolean binlogsPurged;
  private boolean changesRows;
  private boolean changesApplicationRows;
  private Optional<Transaction> firstTransaction = Optional.empty();
  private Optional<RevertRefusal> refusal = Optional.empty();

  private ErrantTransactionReverter(
      AdminSessionFactory sessions, ErrantTransactionCheck comparison, RevertLimits limits) {
    this.sessions = sessions;
    this.comparison = comparison;
    this.limits = limits;
  }

  /**
   * Determines whether a revert is safe, without changing anything. See {@link #revertBlocker()}.
   *
   * @param sessions opens sessions that may read the binary log and change every table
   * @throws IOException if the server fails or denies access; the message names the server
   */
  public static ErrantTransactionReverter plan(
      AdminSessionFactory sessions, ErrantTransactionCheck comparison) throws IOException {
    return plan(sessions, comparison, RevertLimits.DEFAULT);
  }

  /** Plans a revert within other than the default limits. */
  public static ErrantTransactionReverter plan(
      AdminSessionFactory sessions, ErrantTransactionCheck comparison, RevertLimits limits)
      throws IOException {
    return FenceRetry.runWithRetry(
        sessions,
        server -> new ErrantTransactionReverter(sessions, comparison, limits).analyze(server));
  }

  /** Finds the first reason, if any, that prevents a revert. */
  private ErrantTransactionReverter analyze(ServerSession server) throws IOException, SQLException {
    alreadyReverted = RevertRecord.containsAll(server.connection(), comparison.errant());
    if (alreadyReverted) {
      binlogsPurged =
          comparison.errant() instanceof ErrantGtidSet.OfMySql errant
              && GtidSet.parse(Rows.queryValue(server.connection(), "SELECT @@gtid_purged"))
                  .contains(errant.set());
      return this;
    }
    var analysis = new RevertAnalysis(server, comparison.errant(), limits, null);
    refusal = analysis.run(sessions, Optional.empty());
    firstTransaction = analysis.firstTransaction();
    changesRows = analysis.changesRows();
    changesApplicationRows = analysis.changesApplicationRows();
    return this;
  }

  /**
   * Returns whether {@link #revert} deletes the binary logs; false if an earlier run has done so.
   */
  public boolean deletesBinaryLogs() {
    return !binlogsPurged;
  }

  /** Returns the kind and the text of {@link #revertBlocker}. */
  public Optional<RevertRefusal> refusal() {
    return refusal;
  }

  /** Returns why the server needs a reseed instead, or empty if a revert is safe. */
  public Optional<String> revertBlocker() {
    return refusal.map(RevertRefusal::reason);
  }

  /**
   * Returns the first errant transaction, if located, so that a large binary log is searched only
   * once.
   */
  public Optional<Transaction> firstTransaction() {
    return firstTransaction;
  }

  /** Returns whether an earlier run reverted the rows, leaving nothing to export or discard. */
  public boolean isAlreadyReverted() {
    return alreadyReverted;
  }

  /** Returns whether there are row changes to revert; false if unknown. */
  public boolean changesRows() {
    return changesRows;
  }

  /** Returns whether there are row changes to revert outside MPP's own schema. */
  public boolean changesApplicationRows() {
    return changesApplicationRows;
  }

  /**
   * Reverts the rows and makes the GTID sets of the server and the ACTIVE server consistent.
   *
   * @param active an administrator's session on the ACTIVE server
   * @param otherServers the service's remaining servers
   * @param spoolDirectory has room for a temporary file of the size of the errant transactions
   * @return on MySQL, the servers to wait for, each with the reason; empty if the server can
   *     replicate again
   * @throws RevertRefusedException if no row was changed, and the server needs a reseed
   * @throws IOException on failure; either all rows or none were reverted, and the call can be
   *     repeated
   */
  public Map<ServerAddress, String> revert(
      ServerSession active,
      Map<ServerAddress, AdminSessionFactory> otherServers,
      DivergedReplicaCheck externalReplicas,
      Path spoolDirectory)
      throws IOException {
    var reservation = new GtidReservation(active, otherServers, externalReplicas);
    return FenceRetry.runWithRetry(sessions, server -> revert(server, reservation, spoolDirectory));
  }

  /**
   * Stops replication, undoes the errant row changes unless that was already done, and reconciles
   * the server's logs and GTIDs with the ACTIVE server.
   *
   * @return the servers that prevent committing empty transactions for the reverted GTIDs, each
   *     with the reason; always empty on MariaDB
   */
  private Map<ServerAddress, String> revert(
      ServerSession server, GtidReservation reservation, Path spoolDirectory)
      throws IOException, SQLException {
    ServerSession active = reservation.active();
    Map<ServerAddress, AdminSessionFactory> otherServers = reservation.otherServers();
    otherServers.values().forEach(other -> stopIfReplicatingFrom(other, server.address()));
    Connection connection = server.connection();
    StoredProcedures.controlReplication(connection, "stop");
    if (!RevertRecord.containsAll(connection, comparison.errant())) {
      ErrantTransactionCheck current = ErrantTransactionCheck.of(server, active);
      if (!current.errant().equals(comparison.errant())) {
        throw new IOException(
            "the server has applied more transactions since the comparison: run the command again");
      }
      OutsideTransactions outside =
          OutsideTransactions.find(comparison.errant(), server, active, otherServers);
      if (!outside.isEmpty()) {
        throw new IOException(outside.describe());
      }
      try {
        revertRows(server, active, spoolDirectory);
      } catch (RevertRefusedException e) {
        // The rejoin lock excludes neither a node of MPP 0.2 nor a holder whose session was killed.
        if (FenceRetry.runWithRetry(
            sessions, s -> RevertRecord.containsAll(s.connection(), comparison.errant()))) {
          throw new RepairRefusedException(
              RepairRefusedException.Reason.STATE_CHANGED,
              "another rejoin has reverted the transactions meanwhile: run the command again");
        }
        throw e;
      }
    }
    // The relay log could contain the same or further errant transactions.
    if (!receivedGtids(server).isEmpty()) {
      Rows.query(connection, "CALL mpp.new_relay_log()");
    }
    if (comparison.errant() instanceof ErrantGtidSet.OfMySql errant) {
      if (deletesBinaryLogs()) {
        purgeBinlogs(connection);
      }
      return reservation.commitEmptyTransactions(errant.set());
    }
    if (comparison.errant() instanceof ErrantGtidSet.OfMariaDb errant) {
      reservation.skipSequenceNumbers(server, errant.ranges());
    }
    HarmlessErrantTransactions.resolve(server, active, comparison.errant());
    return Map.of();
  }

  /**
   * Analyzes the binary log again, because settings may have changed and further transactions may
   * have been applied since the plan was made.
   */
  private void revertRows(ServerSession server, ServerSession active, Path spoolDirectory)
      throws IOException, SQLException {
    try (var spool = new RevertSpool(spoolDirectory, limits.eventBytes())) {
      var analysis = new RevertAnalysis(server, comparison.errant(), limits, spool);
      Optional<RevertRefusal> current = analysis.run(sessions, firstTransaction);
      if (current.isPresent()) {
        throw new RevertRefusedException(current.get());
      }
      if (analysis.emptiesMemoryTable()) {
        var _ = EmptiedMemoryTables.record(server, active, comparison.errant());
      }
      RevertedRowComparison.require(server, analysis.sampleQueries());
      new RowReverter(server, analysis, spool, limits).revert(comparison.errant());
    }
  }

  /**
   * Stops the I/O thread of a replica of {@code source}, which would hold the binary log open and
   * fetch the discarded transactions. MPP restarts it later.
   */
  private static void stopIfReplicatingFrom(AdminSessionFactory other, ServerAddress source) {
    try (ServerSession session = other.open()) {
      if (source.matches(ReplicaSetup.readStatus(session).source())) {
        StoredProcedures.controlReplication(session.connection(), "stop receiver");
      }
    } catch (IOException | SQLException e) {
      // If that replica is reading the binary log, the source will refuse to reset it.
    }
  }

  /**
   * Returns the GTIDs received by the default replication channel, or an empty string if there is
   * no such channel.
   */
  static String receivedGtids(ServerSession server) throws SQLException {
    return server.defaultChannel().map(ReplicationChannel::receivedGtids).orElse("");
  }

  /**
   * Purges the binary logs, so that no replica can fetch the contents of GTIDs that are empty on
   * the ACTIVE server.
   */
  private static void purgeBinlogs(Connection server) throws SQLException, IOException {
    Rows.query(server, "FLUSH LOCAL BINARY LOGS");
    String newest = BinlogReader.listFiles(server).getLast();
    // A binlog dump session outlives its replica until it has something to send.
    for (int attemptsLeft = MAX_ATTEMPTS;
        BinlogReader.listFiles(server).size() > 1;
        attemptsLeft--) {
      if (attemptsLeft == 0) {
        throw new IOException(
            "a replica is still reading the old binary logs: stop that replica, then run"
                + " the command again");
      }
      LockSupport.parkNanos(RETRY_DELAY.toNanos());
      Rows.query(server, "PURGE BINARY LOGS TO " + SqlQuoting.literal(newest));
    }
  }
}
