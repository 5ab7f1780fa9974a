package dev.mpp.core.model;

/**
 * The result of a heartbeat commit.
 *
 * @param millis how long the commit took, or has been blocked so far
 * @param detail the server's message for a blocked or failed commit, or the missing prerequisite of
 *     a commit that was not attempted; for a completed commit, a note on slow commits; otherwise
 *     empty
 * @param diskFull whether the server reports a full disk as the cause
 * @param delay why this commit is blocked, or whether the recent commits were slow
 */
public record CommitProbe(
    Outcome outcome, long millis, String detail, boolean diskFull, CommitDelay delay) {
  public static final CommitProbe NONE = new CommitProbe(Outcome.UNKNOWN, 0, "");

  public CommitProbe(Outcome outcome, long millis, String detail) {
    this(outcome, millis, detail, false);
  }

  public CommitProbe(Outcome outcome, long millis, String detail, boolean diskFull) {
    this(outcome, millis, detail, diskFull, CommitDelay.UNKNOWN);
  }

  /** Returns whether the stall also delays a fence. A fence ends a lock by killing its holder. */
  public boolean blocksFence() {
    return outcome == Outcome.STALLED && delay != CommitDelay.LOCK;
  }

  /** Returns whether a lock on MPP's own table keeps the heartbeat from testing commits. */
  public boolean isPreventedByLock() {
    return outcome == Outcome.UNKNOWN && delay == CommitDelay.LOCK;
  }

  public boolean isStalledOrFailed() {
    return outcome == Outcome.STALLED || outcome == Outcome.FAILED;
  }

  public enum Outcome {
    /** No commit has been attempted, for example because the server is not ACTIVE. */
    UNKNOWN,
    DONE,
    /** The commit is waiting for a semi-sync ACK. */
    WAITS_FOR_REPLICA,
    /** The commit is blocked. */
    STALLED,
    /** The server rejected the commit. */
    FAILED
  }
}
