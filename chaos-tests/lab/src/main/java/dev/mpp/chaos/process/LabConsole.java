package dev.mpp.chaos.process;

import java.io.PrintStream;
import java.util.Locale;

/** Prints progress messages for the user. Thread-safe. */
public final class LabConsole {
  private final PrintStream out;
  private final long startNanos = System.nanoTime();

  /** Prints to standard error, because standard output is reserved for results. */
  public LabConsole() {
    this(System.err);
  }

  public LabConsole(PrintStream out) {
    this.out = out;
  }

  /** Prints an event, prefixed with the seconds since the start. */
  public void log(String text) {
    print(String.format(Locale.ROOT, "%7.2f  %s", Waits.secondsSince(startNanos), text));
  }

  /** Prints text without a timestamp. */
  public void print(String text) {
    out.println(text);
    out.flush();
  }
}
