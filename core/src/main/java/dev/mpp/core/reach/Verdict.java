package dev.mpp.core.reach;

/**
 * What one run of a probe found.
 *
 * @param message what went wrong, or what answered; one line, never empty when not {@code ok}
 * @param micros how long the run took, in microseconds, 0 or more
 * @param silent the target was asked and nothing came back: not a wrong answer, nor a failure here
 */
public record Verdict(boolean ok, String message, long micros, boolean silent) {
  public Verdict(boolean ok, String message, long micros) {
    this(ok, message, micros, false);
  }

  public Verdict {
    if (micros < 0) {
      throw new IllegalArgumentException("a probe took " + micros + " microseconds");
    }
    if (!ok && message.isBlank()) {
      throw new IllegalArgumentException("a failed probe says why");
    }
  }
}
