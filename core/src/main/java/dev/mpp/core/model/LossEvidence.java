package dev.mpp.core.model;

import dev.mpp.core.Buildable;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a site knows about the data that past failovers may have lost. The site publishes all of it,
 * and stores everything except the reports, inspections and XA completions, which it can derive
 * again. See docs/concepts/replication.md.
 *
 * @param audits of the site's own servers that are or were ACTIVE and do not replicate yet
 * @param replacements the site's promotions whose former ACTIVE servers have not rejoined yet
 * @param reports about servers of any site; only the ACTIVE site has any
 * @param inspections of the site's own servers that have errant transactions
 * @param reverts the latest automatic reverts on the site's servers, oldest first for each server
 * @param xaCompletions the errant ones of the site's own servers, and those of any server that the
 *     site has recently repaired
 */
@Buildable
public record LossEvidence(
    List<CommitAudit> audits,
    List<Replacement> replacements,
    List<LossReport> reports,
    List<ErrantInspection> inspections,
    List<Revert> reverts,
    List<XaCompletion> xaCompletions)
    implements LossEvidenceBuilder.With {
  public static final LossEvidence NONE =
      new LossEvidence(List.of(), List.of(), List.of(), List.of(), List.of(), List.of());

  public LossEvidence {
    audits = List.copyOf(audits);
    replacements = List.copyOf(replacements);
    reports = List.copyOf(reports);
    inspections = List.copyOf(inspections);
    reverts = List.copyOf(reverts);
    xaCompletions = List.copyOf(xaCompletions);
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
   * Errant transactions with application rows that automatic rejoin has saved and reverts.
   *
   * @param file where the transactions are saved, on the host of the node that reverted them
   * @param wallMillis when they were saved, in epoch milliseconds; for display and notifications
   */
  public record Revert(ServerAddress server, Transactions errant, String file, long wallMillis) {}

  /** Returns the inspection of the server at this position, if there is one. */
  public Optional<ErrantInspection> findInspection(ServerAddress server, GtidSet position) {
    return inspections.stream()
        .filter(inspection -> inspection.server().equals(server) && inspection.appliesTo(position))
        .findFirst();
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
        List.of(),
        reverts.stream().filter(revert -> revert.server().equals(server)).toList(),
        List.of());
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
        concat(inspections, other.inspections),
        concat(reverts, other.reverts),
        concat(xaCompletions, other.xaCompletions));
  }

  private static <T> List<T> concat(List<T> first, List<T> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }
}
