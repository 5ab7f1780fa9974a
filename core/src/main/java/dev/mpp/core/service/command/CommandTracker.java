package dev.mpp.core.service.command;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.lease.LeaseClock;

/**
 * Tracks one kind of command, of which at most one is awaited at a time: its ID, when the next one
 * is due, and how the last one ended. A new command supersedes the previous one, whose result is
 * then ignored although the server may still execute it.
 *
 * <p>Instants are monotonic, and {@link LeaseClock#NEVER} means none. Event-loop thread only.
 */
public final class CommandTracker {
  /** Both are short, because commits or a handover may be waiting for the command. */
  private static final long FIRST_BACKOFF_NANOS = 150_000_000L;

  private static final long MAX_BACKOFF_NANOS = 1_000_000_000L;

  private long backoffNanos;
  private long lastId;
  private boolean pending;
  private long sentAtNanos = LeaseClock.NEVER;
  private long answeredAtNanos = LeaseClock.NEVER;
  private long dueAtNanos = LeaseClock.NEVER;
  private String lastOutcome = "";

  /**
   * Starts to await a new command and returns its ID. Use {@link CommandRouter#begin} instead for a
   * command whose result is a {@code ChangeDone} event.
   */
  public long begin(CommandIds ids, long nowNanos) {
    lastId = ids.next();
    pending = true;
    sentAtNanos = nowNanos;
    return lastId;
  }

  /** Returns whether a command was sent and has been neither answered nor abandoned. */
  public boolean isPending() {
    return pending;
  }

  /** Returns whether the ID is that of the pending command. */
  public boolean isAwaiting(long commandId) {
    return pending && commandId == lastId;
  }

  /**
   * Ends the pending command if it has the given ID.
   *
   * @return false if the result is outdated or belongs to another command
   */
  public boolean complete(long commandId, long nowNanos) {
    if (!isAwaiting(commandId)) {
      return false;
    }
    pending = false;
    answeredAtNanos = nowNanos;
    return true;
  }

  /** Stops awaiting the pending command, if there is one. */
  public void abandon() {
    pending = false;
  }

  /** Abandons any pending command and forgets all instants and the last outcome. */
  public void reset() {
    pending = false;
    sentAtNanos = LeaseClock.NEVER;
    answeredAtNanos = LeaseClock.NEVER;
    dueAtNanos = LeaseClock.NEVER;
    lastOutcome = "";
  }

  /** Returns when the last command was sent. */
  public long sentAtNanos() {
    return sentAtNanos;
  }

  /** Returns when a command was last completed. */
  public long answeredAtNanos() {
    return answeredAtNanos;
  }

  /** Sets the earliest time for the next command. */
  public void scheduleAt(long instantNanos) {
    dueAtNanos = instantNanos;
  }

  /**
   * Schedules the next command after a result: at once after a success, and otherwise after a delay
   * that doubles with each consecutive failure.
   */
  public void scheduleWithBackoff(boolean succeeded, long nowNanos) {
    backoffNanos =
        succeeded ? 0 : Math.clamp(2 * backoffNanos, FIRST_BACKOFF_NANOS, MAX_BACKOFF_NANOS);
    dueAtNanos = nowNanos + backoffNanos;
  }

  /** Returns whether the scheduled time has come, whether or not a command is pending. */
  public boolean isDue(long nowNanos) {
    return nowNanos >= dueAtNanos;
  }

  /**
   * Records how the last command ended, usually its error. The text is only for messages.
   *
   * @return whether the text differs from the previous one, and is therefore worth journaling
   */
  public boolean recordOutcome(String outcome) {
    boolean changed = !outcome.equals(lastOutcome);
    lastOutcome = outcome;
    return changed;
  }

  /** Returns the last recorded outcome, or an empty string. */
  public String lastOutcome() {
    return lastOutcome;
  }

  long lastId() {
    return lastId;
  }
}
