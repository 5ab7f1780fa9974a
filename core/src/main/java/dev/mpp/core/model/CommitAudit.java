package dev.mpp.core.model;

import dev.mpp.core.Buildable;
import java.util.Optional;

/**
 * What a site observed about the acknowledged commits of one of its servers while that server was
 * ACTIVE. See docs/concepts/replication.md.
 *
 * @param unprotected contains every commit before the last writable poll that the server was seen
 *     to acknowledge without a semi-sync ACK, or may have
 * @param releasedCommits the server's count of commits without an ACK at that poll
 * @param lastInterval the finding for the commits between the last two writable polls
 * @param conclusion empty until the server has been polled in its read-only state
 */
@Buildable
public record CommitAudit(
    ServerAddress server,
    GtidSet unprotected,
    long releasedCommits,
    Protection lastInterval,
    Optional<Conclusion> conclusion)
    implements CommitAuditBuilder.With {

  /** Whether commits waited for a semi-sync ACK. */
  public enum Protection {
    /** Every commit provably waited. */
    VERIFIED,
    /** Evidence is missing, but nothing indicates a commit without an ACK. */
    UNVERIFIED,
    /** Semi-sync was not in force, or the server counted a commit without an ACK. */
    BROKEN
  }

  /**
   * The end of the server's term as ACTIVE.
   *
   * @param position what the server had executed when it was first seen read-only
   * @param protection the finding for the commits between {@code unprotected} and that position
   */
  public record Conclusion(GtidSet position, Protection protection) {}

  /** Returns the audit of a server of which only the final position is known. */
  public static CommitAudit unobserved(ServerAddress server, GtidSet position) {
    return new CommitAudit(server, GtidSet.parse(""), 0, Protection.UNVERIFIED, Optional.empty())
        .conclude(position, Protection.UNVERIFIED);
  }

  /** Returns a copy with that conclusion. */
  public CommitAudit conclude(GtidSet position, Protection protection) {
    return withConclusion(Optional.of(new Conclusion(position, protection)));
  }
}
