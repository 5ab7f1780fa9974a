package dev.mpp.chaos.process;

import java.io.PrintStream;
import java.util.Locale;

/** What the user sees: one line per event. Thread-safe. */
public final class Console {
  private final PrintStream out;
  private final long startedAt = System.nanoTime();

  /** On standard error: standard output is for answers. */
  public Console() {
    this(System.err);
  }

  public Console(PrintStream out) {
    this.out = out;
  }

  /** One event, with the seconds since the start. */
  public void say(String text) {
    plain(String.format(Locale.ROOT, "%7.2f  %s", Deadline.secondsSince(startedAt), text));
  }

  /** Text as it is. */
  public void plain(String text) {
    out.println(text);
    out.flush();
  }
}
