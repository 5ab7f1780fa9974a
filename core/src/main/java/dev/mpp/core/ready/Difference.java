package dev.mpp.core.ready;

import dev.mpp.core.text.PlainText;
import java.util.Set;

/**
 * One thing that a server has otherwise than the ACTIVE one.
 *
 * @param name one word in capitals, for scripts: {@code SQL_MODE}, {@code ACCOUNT}
 * @param what one sentence without a final stop
 * @param remedy what an operator can do about it
 */
public record Difference(Weight weight, String name, String what, String remedy) {
  static final String REPLICATION = "REPLICATION";

  private static final int LONGEST = 400;

  public Difference {
    what = PlainText.cut(what, LONGEST);
    remedy = PlainText.cut(remedy, LONGEST);
  }

  /** Whether the ACTIVE server could not follow this one after a switchover. */
  public boolean strands() {
    return Set.of("SERVER_ID", "SERVER_UUID", REPLICATION).contains(name);
  }

  /** How much it matters, the weightiest first. Shown to operators and scripts by these names. */
  public enum Weight {
    /** After a takeover the application, or a part of it, fails or gets other results. */
    BREAKS,
    /** After a takeover there is less room, or it takes longer. */
    SLOWS,
    /** It may matter to somebody. */
    DIFFERS,
    /** It could not be compared. */
    UNSEEN;

    /** Whether it is a difference, and not the want of one. */
    public boolean counts() {
      return this != UNSEEN;
    }
  }
}
