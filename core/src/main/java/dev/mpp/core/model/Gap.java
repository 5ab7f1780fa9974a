package dev.mpp.core.model;

/** What a server provably lacks of the writes that clients were told are saved. */
public sealed interface Gap {
  /** It has all of them. */
  record Nothing() implements Gap {}

  /** It lacks these. */
  record Exactly(Transactions missing) implements Gap {}

  /**
   * Nobody who knows can be asked.
   *
   * @param why the rest of a sentence that begins so
   */
  record Unknown(String why) implements Gap {}

  /** A clause, for people. */
  default String words() {
    return switch (this) {
      case Nothing n -> "no confirmed write was lost";
      case Exactly e -> e.missing().words() + " may be lost: " + e.missing().set();
      case Unknown u -> "whether writes were lost is not known: " + u.why();
    };
  }
}
