package dev.mpp.node.admin.server;

import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.CommitDiagnostics;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.SemiSyncVariables;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Completes heartbeats that wait for a semi-sync ACK on a fenced server. A heartbeat can commit
 * just after the fence, when no replica is left to acknowledge it. Rotating or resetting the binary
 * log would then wait forever, while holding a lock that MPP's polls need.
 */
public final class WaitingHeartbeats {
  /** The definer of MPP's procedures, and the applier. Neither reports a commit to a client. */
  private static final Set<String> INTERNAL_USERS = Set.of("mppfence", "system user");

  private static final int MAX_CHECKS = 250;
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(20);

  private WaitingHeartbeats() {}

  /**
   * Completes the waiting heartbeats, and leaves semi-sync enabled. Does nothing on a writable
   * server. Call it before comparing GTIDs, because MySQL shows a GTID only after the commit.
   *
   * @throws IOException if the server fails, or a client's commit is waiting too; that client would
   *     see its commit succeed just before the rejoin discards it
   */
  public static void release(ServerSession server) throws IOException {
    for (int checks = 0; ; checks++) {
      List<Map<String, String>> commits = listCommits(server);
      if (commits.isEmpty() || server.isWritable()) {
        return;
      }
      if (commits.stream().anyMatch(WaitingHeartbeats::isWaitingForAck)) {
        requireDisconnectedClients(server, commits);
        server.execute(SemiSyncVariables::releaseWaitingCommits);
      } else if (checks == 0) {
        return;
      }
      if (checks == MAX_CHECKS) {
        throw new IOException(
            server.address() + " is still completing commits: run the command again");
      }
      LockSupport.parkNanos(CHECK_INTERVAL.toNanos());
    }
  }

  /**
   * Fails unless an operator has killed every committing client. A killed session stays in the
   * process list until the commit ahead of it ends. MariaDB also shows {@code Killed} after {@code
   * KILL QUERY}, which leaves the client connected, so those sessions are killed again.
   */
  private static void requireDisconnectedClients(
      ServerSession server, List<Map<String, String>> commits) throws IOException {
    // If the session that waits for the ACK is killed first, the rest of its group reports success.
    List<Map<String, String>> clients =
        commits.stream()
            .filter(commit -> !INTERNAL_USERS.contains(Rows.text(commit, "User")))
            .sorted(Comparator.comparing(WaitingHeartbeats::isWaitingForAck))
            .toList();
    List<Long> ids = clients.stream().map(client -> Rows.number(client, "Id")).toList();
    if (!clients.stream().allMatch(client -> Rows.text(client, "Command").equals("Killed"))) {
      throw new IOException(
          ("%s is read-only, but has client commits that are waiting for a semi-sync ACK: run KILL"
                  + " for the sessions %s, in this order")
              .formatted(server.address(), ids));
    }
    if (!ids.isEmpty()) {
      var _ = server.query(connection -> StoredProcedures.killSessions(connection, ids));
    }
  }

  /** Avoids information_schema, which MySQL cannot query while its disk is full. */
  private static List<Map<String, String>> listCommits(ServerSession server) throws IOException {
    return server.query(connection -> Rows.queryRows(connection, "SHOW PROCESSLIST")).stream()
        .filter(
            session ->
                isWaitingForAck(session)
                    || CommitDiagnostics.isCommitting(Rows.text(session, "State")))
        .toList();
  }

  private static boolean isWaitingForAck(Map<String, String> session) {
    return CommitDiagnostics.isWaitingForAck(Rows.text(session, "State"));
  }
}
