package dev.mpp.chaos.lab;

/** A case as shown by {@code mpp chaos list}. */
public interface ListedCase {
  /** Returns the name on the command line. */
  String label();

  /** Describes the fault or action. */
  String description();

  String expectedOutcome();

  /** Formats the case as two lines. */
  default String listing() {
    return "%-20s %s%n%21s%s".formatted(label(), description(), "", expectedOutcome());
  }
}
