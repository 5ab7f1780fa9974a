package dev.mpp.core.model;

import dev.mpp.core.Buildable;
import java.util.Optional;
import java.util.OptionalLong;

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
   * @param position what the server had executed when it was first seen read-only, or {@code
   *     unprotected} if the audit {@linkplain #concludeUnexplained covers no commit}
   * @param protection the finding for the commits between {@code unprotected} and that position
   */
  public record Conclusion(GtidSet position, Protection protection) {}

  /**
   * Returns the audit of a server that was not observed while it was ACTIVE. Any commit without an
   * ACK that the server has counted may belong to that term.
   *
   * @param position what the server had executed when it was first seen read-only
   */
  public static CommitAudit unobserved(ServerAddress server, GtidSet position, ServerFacts facts) {
    var open =
        new CommitAudit(server, GtidSet.parse(""), 0, Protection.UNVERIFIED, Optional.empty());
    boolean explained = facts.deadMan().releasedBeforeFence().equals(OptionalLong.of(0));
    return open.hasCountRisen(facts) && !explained
        ? open.concludeUnexplained()
        : open.conclude(position, Protection.UNVERIFIED);
  }

  /**
   * Returns whether the server has counted a commit without an ACK since this audit's poll. A
   * restart and {@code FLUSH STATUS} reset the count, so a lower count other than 0 has risen too.
   *
   * <p>On MySQL the count is evidence only while semi-sync is enabled. A fence disables semi-sync
   * to end the waiting commits of killed clients, and the server keeps no record of that fence.
   */
  public boolean hasCountRisen(ServerFacts facts) {
    long count = facts.semiSync().releasedCommits();
    return count != 0
        && count != releasedCommits
        && (facts.isMariaDb() || facts.semiSync().sourceEnabled());
  }

  /**
   * Returns a copy for a server whose count has risen, either by a fence that left no record or by
   * a commit that a client saw succeed. The conclusion covers no commit, so the verdict on every
   * errant commit of a client is "unknown".
   */
  public CommitAudit concludeUnexplained() {
    return conclude(unprotected, Protection.UNVERIFIED);
  }

  /** Returns whether the conclusion is that of {@link #concludeUnexplained}. */
  public boolean isUnexplained() {
    return equals(concludeUnexplained());
  }

  /** Returns a copy with that conclusion. */
  public CommitAudit conclude(GtidSet position, Protection protection) {
    return withConclusion(Optional.of(new Conclusion(position, protection)));
  }
}
