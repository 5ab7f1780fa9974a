package dev.mpp.chaos.lab;

/** What {@code mpp chaos list} says of a case, whoever plays it. */
public interface Listed {
  /** Of the command line. */
  String label();

  /** What is done. */
  String text();

  /** What must come of it. */
  String expects();

  /** Two lines for people. */
  default String listing() {
    return "%-20s %s%n%21s%s".formatted(label(), text(), "", expects());
  }
}
