package dev.mpp.core.service.writability;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.service.writability.Writability.Fenced;
import dev.mpp.core.service.writability.Writability.Reason;
import dev.mpp.core.service.writability.Writability.WritableIndefinitely;
import dev.mpp.core.service.writability.Writability.WritableUntil;
import dev.mpp.core.service.writability.WritabilityEvidence.Contradiction;
import dev.mpp.core.service.writability.WritabilityEvidence.DeadMan;
import dev.mpp.core.service.writability.WritabilityEvidence.ExtendedBy;
import dev.mpp.core.service.writability.WritabilityEvidence.Fence;
import dev.mpp.core.service.writability.WritabilityEvidence.LockExtension;
import dev.mpp.core.service.writability.WritabilityEvidence.Permit;
import dev.mpp.core.service.writability.WritabilityEvidence.ReplicaCheck;
import java.util.Optional;

/**
 * Decides until when a server may accept writes. This is the only place that combines the four
 * mechanisms that keep a server writable without its node: the restart grace period, the site's
 * other instance, the replica check of a single site, and the permit.
 *
 * <p>The table is in docs/safety.md under "When a server may accept writes", and {@link #assess}
 * has its rows in the same order. The methods read no clock and change nothing. See docs/safety.md.
 */
public final class WritabilityRule {
  /**
   * How long a server may take to notice that no replica is connected. Its event runs every second,
   * checks every 5 s and waits 2 s for the result; the rest is slack.
   */
  private static final long REPLICA_CHECK_NANOS = 10_000_000_000L;

  private WritabilityRule() {}

  /** Returns how long the server may still accept writes, with the reason. */
  public static Writability assess(
      WritabilityEvidence evidence, LeaseTiming timing, long nowNanos) {
    if (evidence.contradiction() == Contradiction.SEEN_WRITABLE) {
      return new WritableIndefinitely(Reason.SEEN_WRITABLE);
    }
    if (evidence.contradiction() == Contradiction.PROMOTION_IN_FLIGHT) {
      return new WritableIndefinitely(Reason.PROMOTION_IN_FLIGHT);
    }
    return switch (evidence.fence()) {
      case NOT_REQUESTED -> new WritableIndefinitely(Reason.ACTIVE);
      case VERIFIED -> new Fenced(Reason.VERIFIED);
      case QUIESCED -> new Fenced(Reason.STALLED);
      case UNVERIFIED, REFUSED, STALLED ->
          findDeadManWait(evidence, timing, nowNanos)
              .orElseGet(() -> assessAfterDeadManWait(evidence, timing, nowNanos));
    };
  }

  /**
   * Returns whether a fence is unverified and nothing but a permit can have delayed the dead-man
   * switch up to the given instant. Unlike {@link #assess}, this ignores any contradiction, so it
   * tells whether a poll that shows the server writable is one.
   */
  public static boolean isDeadManWaitOver(
      WritabilityEvidence evidence, LeaseTiming timing, long atNanos) {
    return switch (evidence.fence()) {
      case NOT_REQUESTED, VERIFIED -> false;
      case QUIESCED -> true; // MPP has done all that the switch could do.
      case UNVERIFIED, REFUSED, STALLED -> findDeadManWait(evidence, timing, atNanos).isEmpty();
    };
  }

  /** Returns the longest time from the loss of a single site's last replica to a fenced server. */
  public static long replicaCheckWaitNanos(LeaseTiming timing) {
    return timing.deadManWorstCaseNanos() + REPLICA_CHECK_NANOS;
  }

  /** Returns the longest wait for the dead-man switch, or empty if all waits have ended. */
  private static Optional<Writability> findDeadManWait(
      WritabilityEvidence evidence, LeaseTiming timing, long nowNanos) {
    var wait =
        new WritableUntil(
            evidence.lockReleasedAtNanos() + timing.deadManWorstCaseNanos(), Reason.DEAD_MAN_LOCK);
    ReplicaCheck replicas = evidence.replicaCheck().orElse(null);
    if (replicas != null) {
      if (replicas.disconnectedSinceNanos() == LeaseClock.NEVER) {
        return Optional.of(new WritableIndefinitely(Reason.REPLICA_CHECK));
      }
      wait =
          later(
              wait,
              replicas.disconnectedSinceNanos() + replicaCheckWaitNanos(timing),
              Reason.REPLICA_CHECK);
    }
    LockExtension extension = evidence.lockExtension().orElse(null);
    if (extension != null) {
      // The server begins to check its replicas only when the extension has ended.
      wait =
          later(
              wait,
              extension.untilNanos() + (replicas == null ? 0 : REPLICA_CHECK_NANOS),
              extension.by() == ExtendedBy.RESTART ? Reason.RESTART_GRACE : Reason.OTHER_INSTANCE);
    }
    return nowNanos < wait.deadlineNanos() ? Optional.of(wait) : Optional.empty();
  }

  private static WritableUntil later(WritableUntil wait, long deadlineNanos, Reason reason) {
    return deadlineNanos > wait.deadlineNanos() ? new WritableUntil(deadlineNanos, reason) : wait;
  }

  private static Writability assessAfterDeadManWait(
      WritabilityEvidence evidence, LeaseTiming timing, long nowNanos) {
    if (evidence.fence() == Fence.STALLED) {
      return new Fenced(Reason.STALLED);
    }
    if (evidence.deadMan() == DeadMan.UNKNOWN) {
      return new WritableIndefinitely(Reason.NO_DEAD_MAN);
    }
    var fenced =
        new Fenced(evidence.deadMan() == DeadMan.WORKING ? Reason.DEAD_MAN : Reason.DECLARED_DOWN);
    return switch (evidence.permit().orElse(null)) {
      case null -> fenced;
      case Permit.ReplicaReceiving _ -> new WritableIndefinitely(Reason.PERMIT_RENEWED);
      case Permit.ReplicaUnreachable _ -> new WritableIndefinitely(Reason.PERMIT_UNKNOWN);
      case Permit.ReplicaStopped _ when evidence.fence() == Fence.REFUSED ->
          new Fenced(Reason.CRASHED);
      case Permit.ReplicaStopped stopped ->
          awaitPermit(stopped.lastReceiptAtNanos(), timing, nowNanos).orElse(fenced);
      case Permit.ReplicaExcluded excluded ->
          awaitPermit(excluded.sinceNanos(), timing, nowNanos).orElse(fenced);
    };
  }

  private static Optional<Writability> awaitPermit(
      long lastAckAtNanos, LeaseTiming timing, long nowNanos) {
    long deadlineNanos = lastAckAtNanos + timing.permitWaitNanos();
    return nowNanos < deadlineNanos
        ? Optional.of(new WritableUntil(deadlineNanos, Reason.PERMIT_EXPIRING))
        : Optional.empty();
  }
}
