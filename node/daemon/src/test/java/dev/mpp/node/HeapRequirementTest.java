package dev.mpp.node;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class HeapRequirementTest {
  @Test
  void refusesServersBeyondHeapAndRecommendsOneThatSuffices() {
    assertEquals(Optional.empty(), HeapRequirement.findShortage(2_730, 256 << 20));
    assertContains(
        HeapRequirement.findShortage(2_731, 256 << 20).orElseThrow(), "at most 2730", "-Xmx2731m");
    assertEquals(Optional.empty(), HeapRequirement.findShortage(2_731, 2_731L << 20));
  }
}
