package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.TestProcesses;
import dev.mpp.cli.Main;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the virtual thread scheduler settings applied at startup. */
class MainIT {
  private static final int WAITERS = 12;

  @TempDir Path dir;

  /**
   * Runs in a separate JVM with two cores. A virtual thread that waits in native code pins its
   * carrier.
   */
  @Test
  void pinnedVirtualThreadsDoNotStarveOthers() throws Exception {
    Path out = dir.resolve("out");
    Process process =
        TestProcesses.javaProcess(
                "-XX:ActiveProcessorCount=2 -Djdk.virtualThreadScheduler.maxPoolSize=64",
                PinnedThreadsMain.class)
            .redirectErrorStream(true)
            .redirectOutput(out.toFile())
            .start();
    try {
      boolean ended = process.waitFor(60, TimeUnit.SECONDS);
      assertEquals("another ran", Files.readString(out).lines().reduce("", (a, b) -> b));
      assertEquals(true, ended);
    } finally {
      process.destroyForcibly();
    }
  }

  /** Starts virtual threads that block in a class initializer, then checks that another can run. */
  static final class PinnedThreadsMain {
    static final class BlockingInitializer {
      static final long READY;

      static {
        try {
          new CountDownLatch(1).await(); // blocks until the process exits
        } catch (InterruptedException e) {
          throw new IllegalStateException(e);
        }
        READY = System.nanoTime();
      }

      private BlockingInitializer() {}
    }

    private PinnedThreadsMain() {}

    public static void main(String[] args) throws Exception {
      int unused =
          Main.run(new String[] {"--version"}, dev.mpp.node.mysql.server.MySqlServers::open);
      for (int i = 0; i < WAITERS; i++) {
        Thread.ofVirtual().start(() -> System.out.println(BlockingInitializer.READY));
      }
      Thread.ofVirtual().start(() -> System.out.println("another ran")).join();
      System.exit(0);
    }
  }
}
