package dev.mpp.chaos.check;

/**
 * One write attempt as observed by the client.
 *
 * @param server the server's address
 * @param sentNanos taken before the statement was sent
 * @param doneNanos taken after the outcome was known
 */
public record WriteAttempt(String server, long sentNanos, long doneNanos, Outcome outcome) {

  /** The result of a write as the client saw it. */
  public enum Outcome {
    /** Committed: the server was writable at some instant between sending and completion. */
    ACCEPTED,
    /** The server rejected the write because it is read-only. */
    REFUSED,
    /** No connection, a time-out, a lost connection: it may have been committed or not. */
    UNKNOWN
  }

  public WriteAttempt {
    if (doneNanos < sentNanos) {
      throw new IllegalArgumentException("done before sent: " + doneNanos + " < " + sentNanos);
    }
  }

  public boolean accepted() {
    return outcome == Outcome.ACCEPTED;
  }

  /** Returns whether this attempt both started and finished within the span. */
  boolean within(TimeSpan span) {
    return span.fromNanos() <= sentNanos && doneNanos <= span.toNanos();
  }
}
