package dev.mpp.node.admin.server;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MySqlGtidSet;
import dev.mpp.core.model.XaCompletion;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.binlog.BinlogReader.Transaction;
import dev.mpp.node.mysql.binlog.HarmlessErrantTransactions;
import dev.mpp.node.mysql.binlog.TransactionSearch;
import dev.mpp.node.mysql.binlog.XaStep;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Gives the ACTIVE MySQL server the errant GTID of another server's {@code XA COMMIT} or {@code XA
 * ROLLBACK}, but only together with the same outcome of the same {@code XA PREPARE}.
 *
 * <pre>
 * the transaction on the ACTIVE server   errant commit      errant rollback
 * -------------------------------------  -----------------  -----------------
 * not in the binary log                  NOT_FOUND          NOT_FOUND
 * prepared                               COMMITTED          STILL_PREPARED
 * committed                              SAME_OUTCOME       OTHER_OUTCOME
 * rolled back                            OTHER_OUTCOME      SAME_OUTCOME
 * </pre>
 *
 * <p>A rollback is never repeated, because a reseed or an operator may have run it only to release
 * a standby's locks. No stored procedure can do this work: MySQL takes an XID only as a literal,
 * and cannot prepare XA statements. Not thread-safe.
 */
public final class XaCompleter {
  /**
   * The result of repeating an XA commit or rollback. Only the first two results change a server.
   */
  public enum Result {
    /** The ACTIVE server has committed the transaction under the errant GTID. */
    COMMITTED,
    /** Each server has received the other's GTID as an empty transaction. */
    SAME_OUTCOME,
    /** The ACTIVE server has logged the errant GTID before. */
    ALREADY_PRESENT,
    STILL_PREPARED,
    OTHER_OUTCOME,
    NOT_FOUND
  }

  private final ServerSession active;
  private final Set<String> prepareGtids;

  /** The wanted prepares by GTID, and the next step with the XID of each. */
  private final Map<String, XaStep> prepares = new HashMap<>();

  private final Map<XaStep, XaStep> nextSteps = new HashMap<>();

  /** The wanted prepares that have no next step yet, by XID. */
  private final Map<String, XaStep> open = new HashMap<>();

  private String file;

  /** The start of the last transaction that was read, or of the file. */
  private long position = TransactionSearch.FIRST_POSITION;

  /**
   * Reads the ACTIVE server's binary log from the first of the prepares on.
   *
   * @param active a session with all privileges, which the caller must close after any exception
   * @param completions not empty
   */
  public XaCompleter(ServerSession active, List<XaCompletion> completions) throws IOException {
    this.active = active;
    this.prepareGtids =
        completions.stream().map(XaCompletion::prepareGtid).collect(Collectors.toSet());
    ErrantGtidSet wanted = parseGtids(String.join(",", prepareGtids));
    this.file =
        active.query(c -> new TransactionSearch(c, wanted, Optional.empty()).files().getFirst());
    active.execute(this::readNewTransactions);
  }

  /**
   * Applies the table of this class to one of the constructor's completions.
   *
   * @param holders open sessions that may reserve GTIDs, one for each server with the errant GTID
   * @throws IOException if a server fails; a failed commit leaves the GTID unused
   */
  public Result complete(XaCompletion completion, List<AdminSessionFactory> holders)
      throws IOException {
    if (GtidSet.parse(Rows.text(active.readGtidsAndReadOnly(), "state"))
        .contains(GtidSet.parse(completion.gtid()))) {
      return Result.ALREADY_PRESENT;
    }
    active.execute(this::readNewTransactions);
    XaStep prepare = prepares.get(completion.prepareGtid());
    if (prepare == null) {
      return Result.NOT_FOUND;
    }
    XaStep next = nextSteps.get(prepare);
    if (next == null) {
      if (!completion.isCommit()) {
        return Result.STILL_PREPARED;
      }
      commit(prepare, completion.gtid());
      return Result.COMMITTED;
    }
    if (next.gtid().equals(completion.gtid())) {
      return Result.ALREADY_PRESENT; // An earlier attempt still waits for its semi-sync ACK.
    }
    if (next.kind() != (completion.isCommit() ? XaStep.Kind.COMMIT : XaStep.Kind.ROLLBACK)) {
      return Result.OTHER_OUTCOME;
    }
    // The servers stay errant until the last step, so none replicates the completion a second time.
    for (AdminSessionFactory holder : holders) {
      try (ServerSession server = holder.open()) {
        reserve(server, next.gtid());
      }
    }
    reserve(active, completion.gtid());
    return Result.SAME_OUTCOME;
  }

  /**
   * MySQL cannot make a commit conditional on its prepare, so this checks afterwards that no client
   * has completed the transaction and prepared the XID again since the last read.
   */
  private void commit(XaStep prepare, String gtid) throws IOException {
    active.execute(
        connection -> {
          try {
            Rows.query(
                connection,
                "SET SESSION sql_log_bin = 1; SET SESSION gtid_next = ?; XA COMMIT "
                    + prepare.xid()
                    + "; SET SESSION gtid_next = 'AUTOMATIC'",
                gtid);
          } catch (SQLException e) {
            // The server's message can quote the XID.
            throw new SQLException(
                "XA COMMIT failed with error " + e.getErrorCode(),
                e.getSQLState(),
                e.getErrorCode());
          }
          readNewTransactions(connection);
        });
    XaStep next = nextSteps.get(prepare);
    if (next == null || !next.gtid().equals(gtid)) {
      throw new IOException(
          ("a client reused the XID at the same moment, so %s may have committed a later"
                  + " transaction on %s; compare it with the transaction manager's log")
              .formatted(gtid, active.address()));
    }
  }

  private static void reserve(ServerSession server, String gtid) throws IOException {
    HarmlessErrantTransactions.resolve(server, server, parseGtids(gtid));
  }

  private static ErrantGtidSet parseGtids(String gtids) throws IOException {
    if (GtidSet.parse(gtids) instanceof MySqlGtidSet set) {
      return new ErrantGtidSet.OfMySql(set);
    }
    throw new IOException("not the GTIDs of a MySQL server: " + gtids);
  }

  private void readNewTransactions(Connection connection) throws SQLException {
    List<String> files = BinlogReader.listFiles(connection);
    if (!files.contains(file)) {
      throw new SQLException("the binary log " + file + " was purged");
    }
    for (String name : files.subList(files.indexOf(file), files.size())) {
      if (!name.equals(file)) {
        file = name;
        position = TransactionSearch.FIRST_POSITION;
      }
      BinlogReader.readFile(connection, file, position, this::visit);
    }
  }

  private void visit(Transaction transaction) {
    if (transaction.position() > position) {
      position = transaction.position();
      XaStep.of(transaction).ifPresent(this::visit);
    }
  }

  private void visit(XaStep step) {
    XaStep prepare = open.remove(step.xid());
    if (prepare != null) {
      nextSteps.put(prepare, step);
    }
    if (step.kind() == XaStep.Kind.START && prepareGtids.contains(step.gtid())) {
      prepares.put(step.gtid(), step);
      open.put(step.xid(), step);
    }
  }
}
