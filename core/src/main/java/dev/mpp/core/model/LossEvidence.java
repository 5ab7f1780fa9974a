package dev.mpp.core.model;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a site knows about the data that past failovers may have lost. The site publishes all of it,
 * and stores everything except the reports, which it can derive again. See ADR 33.
 *
 * @param audits of the site's own servers that are or were ACTIVE and do not replicate yet
 * @param replacements the site's promotions whose former ACTIVE servers have not rejoined yet
 * @param reports about servers of any site; only the ACTIVE site has any
 * @param unreviewed the reverts on the site's servers that no operator has acknowledged, oldest
 *     first
 */
public record LossEvidence(
    List<CommitAudit> audits,
    List<Replacement> replacements,
    List<LossReport> reports,
    List<UnverifiedRevert> unreviewed) {
  public static final LossEvidence NONE =
      new LossEvidence(List.of(), List.of(), List.of(), List.of());

  public LossEvidence {
    audits = List.copyOf(audits);
    replacements = List.copyOf(replacements);
    reports = List.copyOf(reports);
    unreviewed = List.copyOf(unreviewed);
  }

  /** The promotion of a local server in place of a former ACTIVE server of any site. */
  public record Replacement(ServerAddress former, ServerAddress successor, Basis basis) {}

  /** Which of the former ACTIVE server's commits its successor had. */
  public enum Basis {
    /** All commits up to a verified fence, as in a switchover. */
    FINAL_POSITION,
    /** All commits that received an ACK, as in an automatic failover under {@code rpo: zero}. */
    IN_SYNC,
    /** The promotion was forced, or its server was not in sync. */
    NOT_IN_SYNC
  }

  /**
   * Errant transactions that automatic rejoin reverts although clients may have seen them succeed.
   *
   * @param file where the transactions are saved, on the host of the node that reverted them
   */
  public record UnverifiedRevert(ServerAddress server, Transactions errant, String file) {}

  public LossEvidence withAudits(List<CommitAudit> newAudits) {
    return new LossEvidence(newAudits, replacements, reports, unreviewed);
  }

  public LossEvidence withReplacements(List<Replacement> newReplacements) {
    return new LossEvidence(audits, newReplacements, reports, unreviewed);
  }

  public LossEvidence withReports(List<LossReport> newReports) {
    return new LossEvidence(audits, replacements, newReports, unreviewed);
  }

  public LossEvidence withUnreviewed(List<UnverifiedRevert> newUnreviewed) {
    return new LossEvidence(audits, replacements, reports, newUnreviewed);
  }

  /** Returns the server's audit, if there is one. */
  public Optional<CommitAudit> findAudit(ServerAddress server) {
    return audits.stream().filter(audit -> audit.server().equals(server)).findFirst();
  }

  /** Returns the part that belongs in a local server's {@link PersistentServerState}. */
  public LossEvidence storedWith(ServerAddress server) {
    return new LossEvidence(
        findAudit(server).stream().toList(),
        replacements.stream()
            .filter(replacement -> replacement.successor().equals(server))
            .toList(),
        List.of(),
        unreviewed.stream().filter(revert -> revert.server().equals(server)).toList());
  }

  /** Returns this evidence followed by the other. */
  public LossEvidence plus(LossEvidence other) {
    if (equals(NONE) || other.equals(NONE)) {
      return equals(NONE) ? other : this;
    }
    return new LossEvidence(
        concat(audits, other.audits),
        concat(replacements, other.replacements),
        concat(reports, other.reports),
        concat(unreviewed, other.unreviewed));
  }

  private static <T> List<T> concat(List<T> first, List<T> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }
}
