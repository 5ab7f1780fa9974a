package dev.mpp.node.admin.server;

import dev.mpp.core.model.XaCompletion;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.binlog.TransactionSearch;
import dev.mpp.node.mysql.binlog.XaStep;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the XA commits and rollbacks among a MySQL server's errant transactions, and the {@code XA
 * PREPARE} that each of them completed. Changes nothing. Stateless.
 */
public final class XaCompletionFinder {
  /** Limits the size of a site's view. */
  private static final int MAX_COMPLETIONS = 500;

  private XaCompletionFinder() {}

  /**
   * Returns the completions, oldest first, except those whose {@code XA PREPARE} is not in the
   * binary log. Blocks while it reads that log.
   *
   * @param server a session that may read the binary log
   * @throws IOException if a server fails or denies access
   */
  public static List<XaCompletion> find(ServerSession server, ServerSession active)
      throws IOException {
    ErrantGtidSet errant = ErrantTransactionCheck.of(server, active).errant();
    if (server.isMariaDb() || errant.isEmpty()) {
      return List.of();
    }
    List<XaStep> completions = new ArrayList<>();
    var _ =
        BinlogReader.read(
            server,
            errant,
            transaction ->
                XaStep.of(transaction)
                    .filter(step -> step.kind() != XaStep.Kind.START)
                    .filter(_ -> completions.size() < MAX_COMPLETIONS)
                    .ifPresent(completions::add));
    Map<XaStep, XaStep> previous =
        server.query(connection -> findPreviousSteps(connection, completions));
    List<XaCompletion> found = new ArrayList<>();
    for (XaStep step : completions) {
      XaStep prepare = previous.get(step);
      if (prepare != null && prepare.kind() == XaStep.Kind.START) {
        found.add(
            new XaCompletion(
                server.address(),
                step.gtid(),
                prepare.gtid(),
                step.kind() == XaStep.Kind.COMMIT,
                false));
      }
    }
    return found;
  }

  /** Maps each step to the last earlier step with its XID. Reads the newest files first. */
  private static Map<XaStep, XaStep> findPreviousSteps(Connection connection, List<XaStep> steps)
      throws SQLException {
    Map<XaStep, XaStep> previous = new HashMap<>();
    List<XaStep> pending = new ArrayList<>();
    for (String file : BinlogReader.listFiles(connection).reversed()) {
      steps.stream().filter(step -> step.file().equals(file)).forEach(pending::add);
      if (pending.isEmpty()) {
        continue;
      }
      BinlogReader.readFile(
          connection,
          file,
          TransactionSearch.FIRST_POSITION,
          transaction ->
              XaStep.of(transaction)
                  .ifPresent(
                      earlier ->
                          pending.stream()
                              .filter(step -> precedes(earlier, step))
                              .forEach(step -> previous.put(step, earlier))));
      pending.removeAll(previous.keySet());
    }
    return previous;
  }

  /** The candidate must come from the step's file or an older one. */
  private static boolean precedes(XaStep candidate, XaStep step) {
    return candidate.xid().equals(step.xid())
        && (!candidate.file().equals(step.file()) || candidate.position() < step.position());
  }
}
