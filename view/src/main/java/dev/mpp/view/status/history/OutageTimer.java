package dev.mpp.view.status.history;

import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.status.evidence.ActiveLocation;
import dev.mpp.view.status.evidence.WriterHealth;
import dev.mpp.view.status.history.Outage.Precision;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Remembers when one service last worked, and measures its outages from those times. All times are
 * monotonic. Not thread-safe.
 */
final class OutageTimer {
  /** The duration of an outage, or empty if the start was missed. */
  record Measurement(OptionalLong durationNanos, Precision precision) {}

  /** The observed phases of a failover or switchover, in monotonic time. */
  private record RoleChange(ActiveLocation to, long startedAtNanos, long endedAtNanos) {}

  /** A shorter gap on the same server is treated as a late poll, not as an outage. */
  private static final long MIN_INTERRUPTION_NANOS = 1_000_000_000L;

  /** When the service was last known to be writable, or {@link Long#MIN_VALUE} if unknown. */
  private long lastWritableAtNanos = Long.MIN_VALUE;

  /** Timestamp of the poll that set {@link #lastWritableAtNanos}; used to recognize a new poll. */
  private long lastPollWallMillis;

  /**
   * When probes last reached the ACTIVE site's address or the last outage ended, or {@link
   * Long#MIN_VALUE} if unknown.
   */
  private long addressWorkedAtNanos = Long.MIN_VALUE;

  /** Like {@link #addressWorkedAtNanos}, for the ACTIVE site's checkpoints. */
  private long checkpointsWorkedAtNanos = Long.MIN_VALUE;

  /** The first poll failure of the writable server since its last healthy poll. */
  private Optional<PollFailure> firstPollFailure = Optional.empty();

  /** When the writable server's blocked heartbeat commit began; empty while commits complete. */
  private OptionalLong commitBlockedAtNanos = OptionalLong.empty();

  /** Whether writes were suspended or waited for a replica when the last promotion had ended. */
  private boolean resumedLate;

  private @Nullable RoleChange lastRoleChange;

  void onRoleChange(ActiveLocation to, long startedAtNanos, long endedAtNanos) {
    lastRoleChange = new RoleChange(to, startedAtNanos, endedAtNanos);
  }

  /** Returns the duration of the last role change if it began after the given time. */
  OptionalLong findRoleChangeNanos(long afterNanos) {
    RoleChange change = lastRoleChange;
    return change != null && change.startedAtNanos() - afterNanos >= 0
        ? OptionalLong.of(change.endedAtNanos() - change.startedAtNanos())
        : OptionalLong.empty();
  }

  /** Counts the service as writable until the given time, for which failsafe heartbeats vouch. */
  void onFailsafeHeartbeats(long writableAtNanos) {
    lastWritableAtNanos = Math.max(lastWritableAtNanos, writableAtNanos);
    commitBlockedAtNanos = OptionalLong.empty();
  }

  /** Counts a service that was known to be writable as writable until the given time. */
  void onStillWritable(long untilNanos) {
    if (lastWritableAtNanos != Long.MIN_VALUE) {
      lastWritableAtNanos = Math.max(lastWritableAtNanos, untilNanos);
    }
  }

  void onCommitsBlockedSince(long sinceNanos) {
    commitBlockedAtNanos =
        OptionalLong.of(Math.min(sinceNanos, commitBlockedAtNanos.orElse(sinceNanos)));
  }

  /** Records the first signs of an outage on the server that was last writable. */
  void trackOutageStart(ServerView writer, long nowNanos) {
    firstPollFailure = firstPollFailure.or(writer::pollFailure);
    CommitProbe probe = writer.facts().map(ServerFacts::commitProbe).orElse(CommitProbe.NONE);
    if (commitBlockedAtNanos.isEmpty()
        && (probe.isStalledOrFailed() || WriterHealth.isWaitingForAck(writer))) {
      commitBlockedAtNanos = OptionalLong.of(nowNanos - probe.millis() * 1_000_000);
    }
  }

  /** Records that the current outage continues because commits wait for a replica. */
  void onWaitingForReplica() {
    resumedLate = true;
  }

  /** Makes the duration of the current outage unknown, because this site missed part of it. */
  void forgetStart() {
    lastWritableAtNanos = Long.MIN_VALUE;
  }

  void onOutageEnded(long nowNanos) {
    firstPollFailure = Optional.empty();
    resumedLate = false;
    commitBlockedAtNanos = OptionalLong.empty();
    addressWorkedAtNanos = nowNanos;
    checkpointsWorkedAtNanos = nowNanos;
  }

  /**
   * Records that a server of the pool accepts commits.
   *
   * @param viewAtNanos when the pool's view was taken or received
   */
  void onWritable(PoolView pool, ServerView writer, long viewAtNanos, long nowNanos) {
    firstPollFailure = Optional.empty();
    resumedLate = false;
    if (!WriterHealth.isWaitingForAck(writer)) {
      commitBlockedAtNanos = OptionalLong.empty();
    }
    if (!isAddressUnanswered(pool)) {
      addressWorkedAtNanos = nowNanos;
    }
    if (!hasFailingCheckpoints(pool)) {
      checkpointsWorkedAtNanos = nowNanos;
    }
    if (writer.lastWallMillis() != lastPollWallMillis || lastWritableAtNanos == Long.MIN_VALUE) {
      lastPollWallMillis = writer.lastWallMillis();
      lastWritableAtNanos = viewAtNanos;
    }
  }

  /** Returns the time since the service was last known to be writable, or empty if unknown. */
  OptionalLong elapsedMillis(long nowNanos) {
    if (lastWritableAtNanos == Long.MIN_VALUE) {
      return OptionalLong.empty();
    }
    long startNanos = Math.min(lastWritableAtNanos, commitBlockedAtNanos.orElse(Long.MAX_VALUE));
    return OptionalLong.of((nowNanos - startNanos) / 1_000_000);
  }

  /** Returns whether a gap on the same server has lasted long enough to count as an outage. */
  boolean isInterruption(long nowNanos) {
    return lastWritableAtNanos != Long.MIN_VALUE
        && nowNanos - lastWritableAtNanos >= MIN_INTERRUPTION_NANOS;
  }

  /** Returns the duration of the outage that has just ended at the given location. */
  Measurement measure(ActiveLocation target, OutageCauseTracker.Cause cause, long nowNanos) {
    long writableAtNanos = lastWritableAtNanos;
    if (writableAtNanos == Long.MIN_VALUE) {
      return new Measurement(OptionalLong.empty(), Precision.UPPER_BOUND);
    }
    if (cause.leftIsolatedSite() && checkpointsWorkedAtNanos != Long.MIN_VALUE) {
      return new Measurement(
          OptionalLong.of(nowNanos - checkpointsWorkedAtNanos), Precision.SINCE_ISOLATION);
    }
    Optional<RoleChange> change =
        Optional.ofNullable(lastRoleChange)
            .filter(c -> c.to().site().equals(target.site()) && c.to().epoch() == target.epoch())
            .filter(c -> c.endedAtNanos() - writableAtNanos > 0);
    long endNanos = change.filter(_ -> !resumedLate).map(RoleChange::endedAtNanos).orElse(nowNanos);
    // Clients may have been failing while polls still succeeded.
    long unnoticedNanos = commitBlockedAtNanos.orElse(Long.MAX_VALUE);
    if (cause.addressFailed()) {
      unnoticedNanos = Math.min(unnoticedNanos, Math.min(addressWorkedAtNanos, writableAtNanos));
    }
    if (unnoticedNanos <= writableAtNanos) {
      return new Measurement(
          unnoticedNanos == Long.MIN_VALUE
              ? OptionalLong.empty()
              : OptionalLong.of(endNanos - unnoticedNanos),
          Precision.LOWER_BOUND);
    }
    // A crash closes MPP's sessions, which starts a poll at once. Any other fault needs a timeout.
    boolean crashed =
        firstPollFailure.filter(f -> f.indicatesServerDown() || f == PollFailure.RESET).isPresent();
    return change.isPresent() && (cause.requestedBy().isPresent() || crashed)
        ? new Measurement(
            OptionalLong.of(endNanos - change.get().startedAtNanos()), Precision.MEASURED)
        : new Measurement(OptionalLong.of(endNanos - writableAtNanos), Precision.UPPER_BOUND);
  }

  /** A failure is reported as not checked until enough probes have confirmed it. */
  private static boolean isAddressUnanswered(PoolView pool) {
    return pool.hasAlert(NetworkAlert.Kind.ADDRESS_NOT_CHECKED)
        || pool.hasAlert(NetworkAlert.Kind.ADDRESS_FAILING);
  }

  private static boolean hasFailingCheckpoints(PoolView pool) {
    return pool.hasAlert(NetworkAlert.Kind.CHECKPOINTS_FAILING)
        || pool.hasAlert(NetworkAlert.Kind.ISOLATED);
  }
}
