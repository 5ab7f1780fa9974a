package dev.mpp.node.admin.copy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that discarded GTIDs are journaled completely, in entries of bounded length. */
class ReseedHoldTest {
  @Test
  void splitsIntoBoundedChunksWithoutLoss() {
    List<String> items =
        IntStream.range(0, 40)
            .mapToObj("6620a42b-e62d-11f1-b21c-02fc00000001:%d"::formatted)
            .toList();
    List<String> parts = ReseedHold.joinIntoChunks(items);
    assertTrue(parts.size() > 1, parts.toString());
    assertTrue(parts.stream().allMatch(p -> p.length() <= 420), parts.toString());
    assertEquals(String.join(", ", items), String.join(", ", parts));
    assertEquals(List.of("a, b"), ReseedHold.joinIntoChunks(List.of("a", "b")));
    assertEquals(List.of(), ReseedHold.joinIntoChunks(List.of()));
  }
}
