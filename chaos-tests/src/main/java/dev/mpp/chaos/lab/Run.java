package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.Findings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * One run.
 *
 * @param words by name, in the order of the report: what was done, and what came of it
 * @param figures by name, in milliseconds and in the order of the report; empty: it never happened
 * @param played false: it never came to its fault
 */
public record Run(
    long seed,
    Map<String, String> words,
    Map<String, OptionalLong> figures,
    Findings findings,
    Repairs repairs,
    boolean played) {
  /** The longest wait of a client that keeps its connection, as connection pools do. */
  static final String POOLED = "pooledMs";

  /** The word for what was done. */
  public static final String FAULT = "fault";

  /** A word that differs little from run to run: how often each occurred is told below them. */
  static final String WHY = "why";

  /**
   * Servers that kept transactions which nobody had confirmed: never a loss, but an operator's
   * work.
   *
   * @param takenBack had them taken back, row by row
   * @param copied needed a new copy of the data
   */
  public record Repairs(int takenBack, int copied) {
    static final Repairs NONE = new Repairs(0, 0);

    Repairs and(Repairs more) {
      return new Repairs(takenBack + more.takenBack, copied + more.copied);
    }

    String text() {
      return "servers that had unconfirmed transactions taken back: %d, that needed a copy: %d"
          .formatted(takenBack, copied);
    }
  }

  /** One that never came to its fault. */
  public static Run notRun(long seed, String why) {
    return new Run(seed, Map.of(), Map.of(), Findings.notRun(why), Repairs.NONE, false);
  }

  Run and(Repairs more) {
    return new Run(seed, words, figures, findings, repairs.and(more), played);
  }

  /** The same with what else was wrong. */
  Run with(List<String> violations) {
    Findings all = findings.with(violations.toArray(String[]::new));
    return new Run(seed, words, figures, all, repairs, played);
  }

  public String word(String name) {
    return words.getOrDefault(name, "");
  }

  public OptionalLong figure(String name) {
    return figures.getOrDefault(name, OptionalLong.empty());
  }

  /** Everything but what was wrong, on a line or two. */
  String text() {
    String said = String.join("; ", words.values().stream().filter(w -> !w.isEmpty()).toList());
    List<String> all = new ArrayList<>();
    figures.forEach((name, figure) -> figure.ifPresent(value -> all.add(name + " " + value)));
    String measured = all.isEmpty() ? "" : String.join(", ", all) + "; ";
    return "%s: %s%n       %s%d rows acknowledged, %d lost, %d ms two writable, %d role changes%s"
        .formatted(
            said,
            findings.passed() ? "pass" : "FAIL",
            measured,
            findings.ackedRows(),
            findings.ackedRowsLost(),
            findings.dualWritableMs(),
            findings.roleChanges(),
            repairs.equals(Repairs.NONE) ? "" : "; " + repairs.text());
  }
}
