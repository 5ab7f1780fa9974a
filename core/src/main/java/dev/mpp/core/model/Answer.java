package dev.mpp.core.model;

import java.util.List;
import java.util.stream.Collectors;

/**
 * What became of an operator's order, for one thing that it was about. Texts are one line, without
 * a full stop.
 */
public sealed interface Answer {

  /** It is done, or was so already. */
  record Done(String what) implements Answer {}

  /** It has begun, and goes on after the answer. */
  record Begun(String what) implements Answer {}

  /**
   * It was not done, and nothing changed.
   *
   * @param remedy what to do about it; may be empty
   */
  record Refused(String why, String remedy) implements Answer {}

  static Answer done(String what) {
    return new Done(what);
  }

  static Answer begun(String what) {
    return new Begun(what);
  }

  static Answer refused(String why) {
    return new Refused(why, "");
  }

  static Answer refused(String why, String remedy) {
    return new Refused(why, remedy);
  }

  /** Done or begun. */
  default boolean accepted() {
    return !(this instanceof Refused);
  }

  /** Whether an order came to nothing: everything that it was about was refused. */
  static boolean noneAccepted(List<Answer> answers) {
    return !answers.isEmpty() && answers.stream().noneMatch(Answer::accepted);
  }

  /** For the journal, and for clients of version 0.1: {@code OK: …} or {@code ERROR: …}. */
  default String line() {
    return (accepted() ? "OK: " : "ERROR: ") + sentence();
  }

  /** Of a refusal with the remedy behind it. */
  default String sentence() {
    return switch (this) {
      case Done d -> d.what();
      case Begun b -> b.what();
      case Refused r -> r.remedy().isEmpty() ? r.why() : r.why() + "; " + r.remedy();
    };
  }

  /** A line for each. */
  static String lines(List<Answer> answers) {
    return answers.stream().map(Answer::line).collect(Collectors.joining("\n"));
  }
}
