package dev.mpp.core.service.server;

import dev.mpp.core.lease.LeaseClock;

/**
 * When a local server was last promoted and fenced, and how reliable the evidence for that fence
 * is. Times are monotonic. Event-loop thread only.
 */
public final class WritabilityState {
  public static final String FIREWALL_MESSAGE =
      "it refused MPP's connections while a replica was still connected: a firewall rejects MPP, or its shutdown was slow";

  private long promotedAtNanos = LeaseClock.NEVER;
  private boolean makeWritableInFlight;
  private long fencedAtNanos = LeaseClock.NEVER;
  private boolean fencedOnlyByRefusal;
  private boolean firewalled;

  /** Records that a command to make the server writable was sent. */
  public void beginMakeWritable() {
    makeWritableInFlight = true;
  }

  /** Records that the command to make the server writable was answered, successfully or not. */
  public void endMakeWritable() {
    makeWritableInFlight = false;
  }

  /**
   * Returns whether a command that makes the server writable has been sent and not yet answered.
   */
  public boolean isMakeWritableInFlight() {
    return makeWritableInFlight;
  }

  void recordPromotion(long nowNanos) {
    promotedAtNanos = nowNanos;
  }

  /**
   * Records the end of a write suspension, so that earlier polls are ignored as they are after a
   * promotion.
   */
  public void recordWritesResumed(long nowNanos) {
    promotedAtNanos = nowNanos;
  }

  /** When this process last made the server ACTIVE. */
  public long promotedAtNanos() {
    return promotedAtNanos;
  }

  /** Records that the server may acknowledge commits from now on. */
  public void markPossiblyWritable() {
    fencedAtNanos = LeaseClock.NEVER;
  }

  /**
   * Records a verified fence.
   *
   * @param byRefusal whether the only evidence is that the server refuses connections
   */
  public void markFenced(boolean byRefusal, long nowNanos) {
    fencedOnlyByRefusal = byRefusal;
    fencedAtNanos = nowNanos;
  }

  /** Records that a poll found the server read-only while no fence was pending. */
  public void markObservedReadOnly(long nowNanos) {
    fencedAtNanos = nowNanos;
  }

  /**
   * Since when the server is known to acknowledge no commits; {@link LeaseClock#NEVER} while it
   * may. An expired dead-man timeout is no proof, because a frozen server may resume with waiting
   * commits.
   */
  public long fencedAtNanos() {
    return fencedAtNanos;
  }

  /**
   * Whether {@link #fencedAtNanos} rests only on refused connections, which a firewall also causes.
   */
  public boolean isFencedOnlyByRefusal() {
    return fencedOnlyByRefusal;
  }

  /**
   * Records that the server runs although it refuses MPP's connections. The next answered poll
   * clears the mark.
   */
  public void markFirewalled() {
    firewalled = true;
  }

  void onSuccessfulPoll() {
    firewalled = false;
  }

  /**
   * Returns whether the server refused MPP's connections while a replica stayed connected. Refusals
   * then do not count as a fence until a poll succeeds again.
   */
  public boolean isFirewalled() {
    return firewalled;
  }
}
