package dev.mpp.core.service.health;

import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.ReplicationIntegrity;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.Vitals;
import dev.mpp.core.pool.PollResult;
import java.util.Locale;
import java.util.Map;

/**
 * Finds problems on a reachable server that need an operator's attention but do not fail the
 * server.
 *
 * <p>Commits that wait for a semi-sync ACK are never a failure, however long they wait. That is the
 * durability policy working, and failing the server would neither complete nor lose them.
 *
 * @param rpoZero whether the ACTIVE server must keep all acknowledged commits after a crash
 */
public record ServerWarnings(boolean failOnCommitStall, boolean rpoZero) {
  /**
   * Evaluates a server that is ACTIVE or being promoted. Blocked or rejected commits fail the poll
   * if {@code failOnCommitStall} is set.
   *
   * @param unknownReplicas the number of replicas that send ACKs but should not
   */
  public PollResult evaluateActive(ServerFacts facts, int unknownReplicas) {
    CommitProbe probe = facts.commitProbe();
    String problem =
        switch (probe.outcome()) {
          case UNKNOWN, DONE -> probe.detail();
          case WAITS_FOR_REPLICA ->
              "commits have been waiting %s for a semi-sync ACK".formatted(formatDuration(probe));
          case STALLED ->
              "commits have been stalled for %s: %s"
                  .formatted(formatDuration(probe), probe.detail());
          case FAILED -> "commits fail: " + probe.detail();
        };
    if (probe.isStalledOrFailed() && failOnCommitStall) {
      return new PollResult.ConnectFailure("the server responds, but " + problem);
    }
    if (problem.isEmpty()) {
      problem = semiSyncWarning(facts);
    }
    if (problem.isEmpty() && unknownReplicas > 0) {
      problem = unknownReplicaWarning(unknownReplicas, facts.isMariaDb());
    }
    return healthyWithWarning(
        problem.isEmpty() ? integrityWarning(facts.integrity()) : problem, facts);
  }

  /**
   * Returns a warning about writes missing from the binary log or, under {@code rpo: zero},
   * non-durable settings. Returns an empty string if neither applies.
   */
  private String integrityWarning(ReplicationIntegrity integrity) {
    if (integrity.binlogProblem().isPresent()) {
      return "its binary log omits writes ("
          + integrity.binlogProblem().get().describe()
          + "), so they are not replicated";
    }
    return rpoZero && !integrity.nonDurableSettings().isEmpty()
        ? "a host crash would lose acknowledged commits (" + integrity.nonDurableSettings() + ")"
        : "";
  }

  /** Evaluates a replicating standby. */
  public static PollResult evaluateStandby(ServerFacts facts) {
    CommitProbe probe = facts.commitProbe();
    String unwritableReason = facts.vitals().unwritableReason();
    if (!unwritableReason.isEmpty()) {
      return healthyWithWarning("it would be unable to accept writes: " + unwritableReason, facts);
    }
    Map<ConsistencyRisk, String> risks = facts.integrity().risks();
    return healthyWithWarning(
        !risks.isEmpty()
            ? "it " + ConsistencyRisk.describe(risks)
            : probe.outcome() == CommitProbe.Outcome.UNKNOWN ? probe.detail() : "",
        facts);
  }

  /**
   * Returns a healthy result with the most important warning, if any: a refused login, then the
   * given warning, exhausted connections, and other login problems.
   *
   * @param primaryWarning the caller's warning, or an empty string
   */
  private static PollResult healthyWithWarning(String primaryWarning, ServerFacts facts) {
    Vitals vitals = facts.vitals();
    String warning = primaryWarning;
    if (warning.isEmpty() && vitals.isAtConnectionLimit()) {
      warning =
          "connections are exhausted: %d of %d (max_connections); new clients are rejected"
              .formatted(vitals.connections(), vitals.connectionLimit());
    }
    if (warning.isEmpty() || vitals.login().refused()) {
      warning = vitals.login().problem();
    }
    return warning.isEmpty() ? PollResult.HEALTHY : new PollResult.Healthy(warning);
  }

  /**
   * Returns a warning if the server has fallen back to asynchronous replication, otherwise an empty
   * string. MPP sets the maximum timeout, so a fallback means that the setting was changed.
   */
  private static String semiSyncWarning(ServerFacts facts) {
    SemiSyncStatus status = facts.semiSync();
    return status.sourceEnabled() && status.clients() > 0 && !status.operational()
        ? "semi-sync is degraded: the server fell back to asynchronous replication;"
            + " check rpl_semi_sync_"
            + (facts.isMariaDb() ? "master" : "source")
            + "_timeout (fallbacks since startup: "
            + status.asyncFallbacks()
            + ")"
        : "";
  }

  /**
   * Returns a warning about extra semi-sync replicas, which may hold the only copy of a commit but
   * are not promoted for that reason. An extra replica may be a managed server that this MPP
   * version has not yet prepared.
   *
   * @param count the number of extra replicas
   * @param mariaDb whether the suggested SQL uses MariaDB syntax
   */
  private static String unknownReplicaWarning(int count, boolean mariaDb) {
    return count
        + (count == 1 ? " unexpected replica sends" : " unexpected replicas send")
        + " semi-sync ACKs, so the standby may be missing acknowledged commits. Find"
        + " the host with SHOW PROCESSLIST (Binlog Dump). If MPP manages it, run mpp"
        + " mysql prepare for that server; otherwise disable semi-sync in its my.cnf and run there:"
        + " SET GLOBAL rpl_semi_sync_"
        + (mariaDb
            ? "slave_enabled=0; STOP SLAVE IO_THREAD; START SLAVE IO_THREAD"
            : "replica_enabled=0; STOP REPLICA IO_THREAD; START REPLICA IO_THREAD");
  }

  private static String formatDuration(CommitProbe probe) {
    return String.format(Locale.ROOT, "%.1f s", probe.millis() / 1000.0);
  }

  /**
   * Returns the diagnosis for an ACTIVE server with {@code count} unexpected semi-sync replicas.
   */
  public static HealthCause unexpectedAckCause(int count, ServerFacts facts) {
    return HealthCause.Kind.UNEXPECTED_ACK.withDetail(
        unknownReplicaWarning(count, facts.isMariaDb()));
  }
}
