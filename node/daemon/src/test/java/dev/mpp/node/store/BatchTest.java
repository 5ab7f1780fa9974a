package dev.mpp.node.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that repeated state updates do not grow a pending write batch. */
class BatchTest {
  @Test
  void coalescesPendingServerStates() {
    StoreWriter.Batch batch = new StoreWriter.Batch();
    for (int failures = 0; failures < 10_000; failures++) {
      var unused =
          batch.add("node 10.0.0." + failures % 3, Optional.of(new byte[] {(byte) failures}));
    }
    assertEquals(1, batch.commitFutures.size());
  }
}
