package dev.mpp.core.service.promotion;

import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.ServerFacts;

/**
 * Decides whether a successor that is still applying its relay log leaves the ACTIVE role to
 * another server (R38). The first row that applies decides.
 *
 * <pre>
 * condition                                               verdict
 * ------------------------------------------------------  ------------------
 * the successor is nearly ready, or can still receive     CONTINUE
 * an operator chose the successor                         CHOSEN_BY_OPERATOR
 * the role was already given back in this incident        ALREADY_GIVEN_BACK
 * the other server is the last writer, and had stalled    STALLED
 * the same, and a crash can lose its commits              NOT_DURABLE
 * the other server's rows may not match its GTIDs         CONSISTENCY_RISK
 * it lacks a transaction that the successor has received  INCOMPLETE
 * otherwise                                               GIVE_BACK
 * </pre>
 */
final class GiveBackRule {
  private GiveBackRule() {}

  /** The decision. Every verdict but {@link #GIVE_BACK} lets the promotion continue. */
  enum Verdict {
    CONTINUE(""),
    CHOSEN_BY_OPERATOR("an operator chose its successor"),
    ALREADY_GIVEN_BACK("the role was already given back once in this incident"),
    STALLED("it had stalled, or an operator requested the failover"),
    NOT_DURABLE(
        "its settings let a crash lose commits (sync_binlog, innodb_flush_log_at_trx_commit)"),
    CONSISTENCY_RISK("its rows may not match its GTID position"),
    INCOMPLETE("it lacks transactions that its successor has received"),
    GIVE_BACK("");

    /** The reason for a refusal, as a clause for the journal; otherwise empty. */
    final String refusal;

    Verdict(String refusal) {
      this.refusal = refusal;
    }
  }

  /**
   * The server that is being promoted.
   *
   * @param facts the result of its last successful poll
   * @param overdue whether it has already used up one time budget for applying its relay log
   */
  record Successor(
      ServerFacts facts, ApplyBacklog backlog, boolean overdue, boolean chosenByOperator) {

    /** An estimate outweighs the time spent, because a long catch-up may be about to end. */
    boolean isFarFromReady() {
      return backlog.isSlow() || (overdue && !backlog.isEstimated());
    }
  }

  /**
   * The server that would get the role instead.
   *
   * @param stalled whether it is the last writer and lost the role because it could not commit
   * @param nonDurable whether it is the last writer and has, or had, settings that are not durable
   */
  record Alternative(
      ServerFacts facts, boolean stalled, boolean nonDurable, boolean hasConsistencyRisk) {}

  static Verdict decide(Successor successor, Alternative alternative, boolean alreadyGivenBack) {
    if (!successor.isFarFromReady() || successor.facts().isIoThreadStarted()) {
      return Verdict.CONTINUE;
    } else if (successor.chosenByOperator()) {
      return Verdict.CHOSEN_BY_OPERATOR;
    } else if (alreadyGivenBack) {
      return Verdict.ALREADY_GIVEN_BACK;
    } else if (alternative.stalled()) {
      return Verdict.STALLED;
    } else if (alternative.nonDurable()) {
      return Verdict.NOT_DURABLE;
    } else if (alternative.hasConsistencyRisk()) {
      return Verdict.CONSISTENCY_RISK;
    }
    return alternative.facts().executed().contains(successor.facts().significantTransactions())
        ? Verdict.GIVE_BACK
        : Verdict.INCOMPLETE;
  }
}
