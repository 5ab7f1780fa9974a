package dev.mpp.node.leasestore.ratis;

import dev.mpp.core.lease.LeaseCommand;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Limits a member's in-flight proposals, other than renewals. The leader processes every proposal,
 * even abandoned ones. Behind the claims of a hundred services and their retries, a renewal would
 * arrive after those leases had expired, and the cycle would repeat. Like TCP's congestion window
 * (RFC 5681), the window grows while proposals wait and replies are fast, and shrinks otherwise.
 * Thread-safe and fair.
 */
final class ProposalWindow {
  static final int MIN_SIZE = 8;
  static final int MAX_SIZE = 64;

  private final Semaphore permits = new Semaphore(MIN_SIZE, true);
  private final Set<Object> inFlight = ConcurrentHashMap.newKeySet();
  private final long slowReplyNanos;
  private int size = MIN_SIZE;

  /**
   * @param slowReplyThreshold a reply that takes longer indicates an overloaded leader
   */
  ProposalWindow(Duration slowReplyThreshold) {
    this.slowReplyNanos = slowReplyThreshold.toNanos();
  }

  /**
   * Waits for a slot. A successful call must be followed by {@link #release}.
   *
   * @throws TimeoutException if the proposal must be dropped, which callers treat like any lost
   *     proposal
   */
  void acquire(LeaseCommand command, long timeoutNanos)
      throws InterruptedException, TimeoutException {
    // Send a retry if there is room, because the original may be waiting for a dead leader.
    if (!inFlight.add(retryKey(command)) && permits.availablePermits() == 0) {
      throw new TimeoutException("not sent: an identical proposal is in flight");
    }
    boolean acquired = false;
    try {
      acquired = permits.tryAcquire(timeoutNanos, TimeUnit.NANOSECONDS);
    } finally {
      if (!acquired) {
        inFlight.remove(retryKey(command));
      }
    }
    if (!acquired) {
      throw new TimeoutException("not sent in time: too many proposals are in flight");
    }
  }

  /**
   * Frees the slot of an answered or abandoned proposal and adjusts the window.
   *
   * @param elapsedNanos the time since it was sent
   */
  synchronized void release(LeaseCommand command, long elapsedNanos) {
    inFlight.remove(retryKey(command));
    int previousSize = size;
    size =
        Math.clamp(
            size + (elapsedNanos < slowReplyNanos && permits.hasQueuedThreads() ? 1 : -1),
            MIN_SIZE,
            MAX_SIZE);
    permits.release(1 + size - previousSize);
  }

  /**
   * Returns a key that is equal for a command and the retries that a service sends until it is
   * applied.
   */
  private static Object retryKey(LeaseCommand command) {
    return switch (command) {
      case LeaseCommand.Claim(_, var service, var epoch, var renewal) ->
          List.of("claim", service, epoch, renewal);
      case LeaseCommand.ConfirmActive(_, var service, var epoch, var writer) ->
          List.of("confirm", service, epoch, writer);
      case LeaseCommand.Release(_, var service, var epoch) -> List.of("release", service, epoch);
      case LeaseCommand.SetInSyncSites update ->
          List.of(
              "in-sync",
              update.service(),
              update.epoch(),
              update.sites(),
              update.relayLog(),
              update.writer());
      default -> command;
    };
  }
}
