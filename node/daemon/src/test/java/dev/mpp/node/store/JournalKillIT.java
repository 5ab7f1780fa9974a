package dev.mpp.node.store;

import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the journal keeps every acknowledged entry, without gaps, after {@code kill -9} at
 * random moments.
 */
class JournalKillIT {
  @TempDir Path dir;

  @Test
  @Timeout(value = 3, unit = TimeUnit.MINUTES)
  void acknowledgedEntriesSurviveAKill() throws Exception {
    assertSurvivesKills(3);
  }

  @Test
  @Tag("soak")
  @Timeout(value = 3, unit = TimeUnit.MINUTES)
  void acknowledgedEntriesSurviveManyKills() throws Exception {
    assertSurvivesKills(10);
  }

  private void assertSurvivesKills(int rounds) throws Exception {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    long acknowledged = 0;
    for (int round = 1; round <= rounds; round++) {
      long last = runAndKill(1 + random.nextInt(400));
      String context = "seed " + seed + ", round " + round;
      assertTrue(last > acknowledged, context);
      acknowledged = last;
      try (NodeStore store = NodeStore.open(dir, new StoreFixtures.RecordingStoreListener())) {
        List<Long> found =
            store.readJournal(0, 1_000_000).stream().map(JournalEntry::sequence).toList();
        assertTrue(found.size() >= acknowledged, context + ": " + found.size() + " of " + last);
        assertEquals(LongStream.rangeClosed(1, found.size()).boxed().toList(), found, context);
      }
    }
  }

  /**
   * Kills the child after the given number of acknowledgements and returns the last sequence number
   * that it printed.
   */
  private long runAndKill(int killAfterAcks) throws Exception {
    Process child =
        TestProcesses.javaProcess(
                "-Xshare:auto -XX:TieredStopAtLevel=1 -Xmx64m --enable-native-access=ALL-UNNAMED",
                StoreChild.class,
                dir.toString())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (BufferedReader out = child.inputReader()) {
      long last = 0;
      String line = completeLine(out);
      for (int ackCount = 1; line != null; ackCount++) {
        last = Long.parseLong(line);
        if (ackCount == 1) {
          assertThrowsInUse(child);
        }
        if (ackCount == killAfterAcks) {
          // Process.destroyForcibly would also close the pipe and discard unread output.
          child.toHandle().destroyForcibly();
        }
        line = completeLine(out);
      }
      assertTrue(child.waitFor(30, SECONDS));
      return last;
    } finally {
      child.destroyForcibly();
    }
  }

  private void assertThrowsInUse(Process child) {
    assertThrowsWithMessage(
        StoreException.class,
        () -> NodeStore.open(dir, new StoreFixtures.RecordingStoreListener()).close(),
        "is in use by process " + child.pid());
  }

  /**
   * Returns the next line, or null at the end. A line truncated by the kill does not count as an
   * acknowledgement.
   */
  private static @Nullable String completeLine(BufferedReader out) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = out.read(); c >= 0; c = out.read()) {
      if (c == '\n') {
        return line.toString();
      }
      line.append((char) c);
    }
    return null;
  }
}
