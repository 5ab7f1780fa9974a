package dev.mpp.node.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests which connection is evicted when a limit is reached. */
final class ConnectionLimitTest {
  @Test
  void evictsOldestConnectionOfBusiestClient() {
    ConnectionLimit<Integer> limit = new ConnectionLimit<>(4, 4);
    assertEquals(Optional.empty(), limit.admit(1, "a"));
    assertEquals(Optional.empty(), limit.admit(2, "b"));
    assertEquals(Optional.empty(), limit.admit(3, "b"));
    assertEquals(Optional.empty(), limit.admit(4, "c"));
    assertFalse(limit.shouldPauseAccepting());
    assertEquals(Optional.of(2), limit.admit(5, "d"), "not the oldest of all");
    assertTrue(
        limit.shouldPauseAccepting(), "no connection is accepted while one is still closing");
    limit.release(2);
    assertFalse(limit.shouldPauseAccepting());
    assertEquals(Optional.of(1), limit.admit(6, "e"), "everybody has one");
  }

  @Test
  void enforcesPerSiteLimit() {
    ConnectionLimit<Integer> limit = new ConnectionLimit<>(100, 2);
    assertEquals(Optional.empty(), limit.admit(1, "site1"));
    assertEquals(Optional.empty(), limit.admit(2, "witness"));
    assertEquals(Optional.empty(), limit.admit(3, "witness"));
    assertEquals(Optional.of(2), limit.admit(4, "witness"));
  }
}
