package dev.mpp.core.service.server;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.CommitAudit;
import dev.mpp.core.model.CommitAudit.Protection;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records which commits a local server may have acknowledged without a semi-sync ACK while it was
 * ACTIVE.
 *
 * <p>The commits between two observations are verified if semi-sync was in force at both and the
 * server's count of commits without an ACK did not change. A fence raises that count itself, so the
 * last observation is the value that MPP's fence or the dead-man switch read before. Polls that saw
 * a higher value than the server's record of the fence are discarded. The audit is stored with the
 * server's persistent state. Event-loop thread only. See docs/concepts/replication.md.
 *
 * <p>Missing evidence never gives the verdict "none lost", and a rise of the count that no fence
 * explains gives the verdict "unknown". The dead-man event records its count only after the kills,
 * because an earlier write would queue behind the pending read_only statement and delay the fence.
 */
public final class CommitAuditor {
  /** More than the attempts of one fence whose kills a poll is likely to see separately. */
  private static final int MAX_EARLIER_AUDITS = 32;

  private final ServerAddress server;

  /** The audit before each recent rise of the count, since semi-sync was last not in force. */
  private final Deque<CommitAudit> earlierAudits = new ArrayDeque<>();

  private @Nullable CommitAudit audit;
  private boolean restored;
  private int asyncFallbacks;
  private OptionalLong releasedBeforeFence = OptionalLong.empty();
  private boolean missedPoll;
  private boolean mayHaveRestarted;
  private boolean seenWritableWithoutSemiSync;

  /** Whether the last writable poll saw the count rise, so that its position is no upper bound. */
  private boolean roseAtLastPoll;

  private boolean roseDuringFence;

  CommitAuditor(ServerAddress server) {
    this.server = server;
  }

  /** Continues the audit of an earlier process. Only the first call has an effect. */
  public void restore(LossEvidence stored) {
    if (!restored) {
      restored = true;
      audit = stored.findAudit(server).orElse(null);
      missedPoll = true;
      mayHaveRestarted = true;
    }
  }

  /**
   * Returns the evidence with the current audit. While replication stays asynchronous, the stored
   * audit is kept, because it already puts every later commit in doubt and each poll would
   * otherwise write to disk.
   */
  public LossEvidence update(LossEvidence stored) {
    boolean stillAsynchronous =
        audit != null
            && isAsynchronous(audit)
            && stored.findAudit(server).filter(CommitAuditor::isAsynchronous).isPresent();
    return stillAsynchronous
        ? stored
        : stored.withAudits(audit == null ? List.of() : List.of(audit));
  }

  private static boolean isAsynchronous(CommitAudit audit) {
    return audit.conclusion().isEmpty() && audit.lastInterval() == Protection.BROKEN;
  }

  /** Discards the record of an earlier term as ACTIVE. */
  public void reset() {
    audit = null;
    earlierAudits.clear();
    restored = true;
  }

  /** Records a poll of the writable ACTIVE server, taken while no fence is pending. */
  public void onWritablePoll(ServerFacts facts) {
    SemiSyncStatus semiSync = facts.semiSync();
    boolean verified = isUnchanged(semiSync);
    roseAtLastPoll = audit != null && audit.conclusion().isEmpty() && audit.hasCountRisen(facts);
    roseDuringFence = false;
    trackEarlierAudits(semiSync);
    // A poll reads the position before the counters, so only the next position is an upper bound.
    if (audit == null || !verified || audit.lastInterval() != Protection.VERIFIED) {
      Protection interval =
          verified
              ? Protection.VERIFIED
              : semiSync.isInForce() ? Protection.UNVERIFIED : Protection.BROKEN;
      audit =
          new CommitAudit(
              server, facts.executed(), semiSync.releasedCommits(), interval, Optional.empty());
    }
    asyncFallbacks = semiSync.asyncFallbacks();
    releasedBeforeFence = OptionalLong.empty();
    missedPoll = false;
    mayHaveRestarted = false;
    seenWritableWithoutSemiSync = false;
  }

  /** Keeps the audit from before a rise of the count, which may prove to be the work of a fence. */
  private void trackEarlierAudits(SemiSyncStatus current) {
    if (audit == null
        || !isContinuous(audit, current)
        || current.releasedCommits() < audit.releasedCommits()) {
      earlierAudits.clear();
    } else if (current.releasedCommits() > audit.releasedCommits()) {
      earlierAudits.addLast(audit);
      if (earlierAudits.size() > MAX_EARLIER_AUDITS) {
        earlierAudits.removeFirst();
      }
    }
  }

  /**
   * Records a poll taken while a fence is pending, which can show that the server restarted
   * writable, or a count that a restart resets before the fence ends.
   */
  public void onPollDuringFence(ServerFacts facts) {
    seenWritableWithoutSemiSync |=
        facts.access() == ServerFacts.WriteAccess.ALL && !facts.semiSync().sourceEnabled();
    roseDuringFence |= audit != null && audit.hasCountRisen(facts);
  }

  void onRestart() {
    missedPoll = true;
    mayHaveRestarted = true;
  }

  void onFailedPoll(PollFailure failure) {
    missedPoll = true;
    mayHaveRestarted |= failure.indicatesServerDown();
  }

  /**
   * Stores the count of commits without an ACK that the first successful fence read. A failed fence
   * discards the count, because clients may have written since.
   */
  public void onFenceResult(SiteEvent.FenceDone result) {
    if (!result.safe()) {
      releasedBeforeFence = OptionalLong.empty();
    } else if (releasedBeforeFence.isEmpty()) {
      releasedBeforeFence = result.releasedBeforeFence();
    }
  }

  /**
   * Concludes the audit with the first poll that began after the fence. The dead-man switch writes
   * its record after the fence, so a later poll can still correct the conclusion.
   */
  public void onFencedPoll(ServerFacts facts) {
    if (audit == null) {
      return;
    }
    if (audit.conclusion().isEmpty()) {
      Protection protection = evaluateFence(audit, facts);
      audit =
          protection != Protection.BROKEN && hasUnexplainedRise(audit, facts)
              ? audit.concludeUnexplained()
              : audit.conclude(facts.executed(), protection);
    }
    OptionalLong recorded = facts.deadMan().releasedBeforeFence();
    if (recorded.isPresent() && !seenWritableWithoutSemiSync) {
      audit = applyFenceRecord(audit, recorded.getAsLong(), facts.executed());
    }
  }

  /** Returns whether the count has risen other than through the kills of this process's fence. */
  private boolean hasUnexplainedRise(CommitAudit open, ServerFacts facts) {
    return roseAtLastPoll
        || (releasedBeforeFence.isEmpty() && (roseDuringFence || open.hasCountRisen(facts)));
  }

  /** Corrects a conclusion by the count that the server has recorded at its present position. */
  private CommitAudit applyFenceRecord(CommitAudit concluded, long recorded, GtidSet executed) {
    CommitAudit.Conclusion end = concluded.conclusion().orElseThrow();
    GtidSet position = concluded.isUnexplained() ? executed : end.position();
    CommitAudit beforeKills =
        Stream.concat(earlierAudits.stream(), Stream.of(concluded))
            .filter(candidate -> candidate.releasedCommits() == recorded)
            .findFirst()
            .orElse(null);
    if (beforeKills == null) {
      boolean contradicted = end.protection() != Protection.VERIFIED && position.contains(executed);
      return contradicted ? concluded.conclude(position, Protection.BROKEN) : concluded;
    }
    // A record that already includes the rise does not explain it.
    return roseAtLastPoll && beforeKills.equals(concluded)
        ? concluded
        : beforeKills.conclude(position, beforeKills.lastInterval());
  }

  /**
   * Records that the read-only server may have acknowledged an {@code XA COMMIT}, which neither the
   * fence nor semi-sync prevents.
   */
  public void onXaCommit(ServerFacts facts) {
    boolean recorded =
        audit != null
            && audit.conclusion().filter(end -> end.protection() == Protection.BROKEN).isPresent();
    // The position of a replica keeps changing, and each change is written to disk.
    if (!recorded || !facts.isReplicating()) {
      earlierAudits.clear();
      audit =
          new CommitAudit(server, facts.executed(), 0, Protection.BROKEN, Optional.empty())
              .conclude(facts.executed(), Protection.BROKEN);
    }
  }

  /** Evaluates the commits since the last writable poll by this process's own observations. */
  private Protection evaluateFence(CommitAudit open, ServerFacts facts) {
    // On MySQL, a fence that reads the count also disables semi-sync.
    boolean released =
        releasedBeforeFence.isPresent()
            ? releasedBeforeFence.getAsLong() != open.releasedCommits()
            : seenWritableWithoutSemiSync;
    if (released || open.lastInterval() == Protection.BROKEN) {
      return Protection.BROKEN;
    }
    // A restart resets the counter, and a shutdown can acknowledge waiting commits.
    boolean observed =
        releasedBeforeFence.isPresent()
            ? !mayHaveRestarted
            : !missedPoll && isUnchanged(facts.semiSync());
    return observed ? open.lastInterval() : Protection.UNVERIFIED;
  }

  /**
   * Returns whether semi-sync was in force at both polls, with no commit released without an ACK
   * and no asynchronous fallback between them.
   */
  private boolean isUnchanged(SemiSyncStatus current) {
    return audit != null
        && isContinuous(audit, current)
        && current.releasedCommits() == audit.releasedCommits();
  }

  /** Returns whether semi-sync was in force at both polls of one term, and in between. */
  private boolean isContinuous(CommitAudit previous, SemiSyncStatus current) {
    return previous.conclusion().isEmpty()
        && previous.lastInterval() != Protection.BROKEN
        && current.isInForce()
        && current.asyncFallbacks() == asyncFallbacks;
  }
}
