package dev.mpp.core.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** Tests when a relay log counts as the continuation of a recorded one. */
final class RelayLogIdTest {
  private static final RelayLogId RECORDED = RelayLogId.parse("1700000000/5/6");

  private static boolean continues(String current) {
    return RelayLogId.parse(current).isContinuationOf(RECORDED);
  }

  @Test
  void continuesWhileEitherThreadSurvives() {
    assertTrue(continues("1700000000/5/6"));
    assertTrue(continues("1700000000/9/6"), "the receiver was started again");
    assertTrue(continues("1700000000//6"), "the receiver is stopped");
    assertTrue(continues("1700000000/5/9"));
    assertFalse(continues("1700000000/8/9"), "both were");
    assertFalse(continues("1700000000//"), "it may be thrown away at any moment");
    assertFalse(continues("1700000060/5/6"), "the server was restarted, with the same numbers");
    assertFalse(continues(""), "the state is unknown");
    assertFalse(RECORDED.isContinuationOf(RelayLogId.UNKNOWN));
  }

  /** With several channels, a surviving thread cannot be attributed to its channel. */
  @Test
  void requiresAllThreadsToSurviveWithMultipleChannels() {
    assertFalse(
        RelayLogId.parse("17/5,7/6,8").isContinuationOf(RelayLogId.parse("17/5,9/6,10")),
        "one connection continued, the other was restarted");
  }

  @Test
  void roundTripsThroughText() {
    assertEquals("1700000000/5/6", RECORDED.toString());
    assertEquals("", RelayLogId.UNKNOWN.toString());
    assertEquals(RelayLogId.UNKNOWN, RelayLogId.parse(""));
    assertThrows(IllegalArgumentException.class, () -> RelayLogId.parse("5/6"));
  }
}
