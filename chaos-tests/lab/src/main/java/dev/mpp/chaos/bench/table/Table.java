package dev.mpp.chaos.bench.table;

import java.io.PrintStream;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import java.util.stream.DoubleStream;

/** Prints each row as soon as it is measured, so that an interrupted run keeps its results. */
record Table(PrintStream out) {
  /** A value to compare with, in the unit of its row. */
  record Baseline(String name, double value) {}

  /** A goal, and whether the row meets it; empty if there is nothing to decide. */
  record Target(String text, Optional<Boolean> met) {
    static final Target NONE = new Target("Report only", Optional.empty());

    Target(String text, boolean met) {
      this(text, Optional.of(met));
    }
  }

  void printHeader() {
    printCells("Feature", "Input", "MPP", "Baseline", "Ratio", "Target", "Met");
    printCells("---", "---", "---", "---", "---", "---", "---");
  }

  void print(
      String feature,
      String input,
      double value,
      String unit,
      Optional<Baseline> baseline,
      Target target) {
    printCells(
        feature,
        input,
        round(value) + " " + unit,
        baseline.map(b -> b.name + ": " + round(b.value) + " " + unit).orElse(""),
        baseline.filter(b -> b.value > 0).map(b -> round(value / b.value)).orElse(""),
        target.text,
        target.met.map(met -> met ? "Yes" : "No").orElse(""));
  }

  void printFailure(String subject, String reason) {
    printCells(subject, "", "Failed: " + reason.replace("|", "\\|"), "", "", "", "No");
  }

  private void printCells(String... cells) {
    out.println("| " + String.join(" | ", cells) + " |");
    out.flush();
  }

  /** Rounds to three significant digits. */
  static String round(double value) {
    return BigDecimal.valueOf(value).round(new MathContext(3)).toPlainString();
  }

  static double median(int runs, DoubleSupplier measurement) {
    return median(DoubleStream.generate(measurement).limit(runs).toArray());
  }

  static double median(double[] values) {
    double[] sorted = Arrays.stream(values).sorted().toArray();
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }
}
