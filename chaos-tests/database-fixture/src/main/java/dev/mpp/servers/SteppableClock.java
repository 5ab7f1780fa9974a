package dev.mpp.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A private wall clock for the processes that are started with {@link #environment}, provided by
 * libfaketime. The machine's clock and the processes' monotonic clocks are not affected.
 * Thread-safe.
 *
 * <p>A process follows a step within two seconds. Unlike a step of the kernel's clock, a step does
 * not change a timed wait that has already begun.
 */
public final class SteppableClock {
  private static final Duration STEP = Duration.ofMinutes(10);

  private final Path library;
  private final Path offsetFile;
  private final long createdAtNanos = System.nanoTime();
  private Duration lowestOffset = Duration.ZERO;
  private Duration highestOffset = Duration.ZERO;

  /**
   * Creates a clock that shows the machine's time.
   *
   * @param offsetFile an absolute path for the file from which the processes read the offset
   * @throws IllegalStateException if libfaketime is not installed
   */
  public SteppableClock(Path offsetFile) {
    this.library = findLibrary();
    this.offsetFile = offsetFile;
    writeOffset(Duration.ZERO);
  }

  private static Path findLibrary() {
    return Stream.of("/usr/lib/x86_64-linux-gnu", "/usr/lib/aarch64-linux-gnu", "/usr/lib64")
        .map(directory -> Path.of(directory, "faketime", "libfaketimeMT.so.1"))
        .filter(Files::exists)
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalStateException("clock steps need the package libfaketime; install it"));
  }

  /** Returns the environment variables that make a process use this clock. */
  public Map<String, String> environment() {
    return Map.of(
        "LD_PRELOAD", library.toString(),
        "FAKETIME_TIMESTAMP_FILE", offsetFile.toString(),
        "FAKETIME_CACHE_DURATION", "1",
        "FAKETIME_DONT_FAKE_MONOTONIC", "1",
        // The workaround for old versions of glibc ends every timed wait of a JVM at once.
        "FAKETIME_FORCE_MONOTONIC_FIX", "0",
        "NO_FAKE_STAT", "1");
  }

  /** Deletes the files that libfaketime leaves behind if the process is killed, at JVM exit. */
  public static void cleanUpOnExit(long pid) {
    Path.of("/dev/shm/faketime_shm_" + pid).toFile().deleteOnExit();
    Path.of("/dev/shm/sem.faketime_sem_" + pid).toFile().deleteOnExit();
  }

  /** Steps back to at least ten minutes before the start of every process that uses this clock. */
  public synchronized void stepBack() {
    lowestOffset = lowestOffset.minusNanos(System.nanoTime() - createdAtNanos).minus(STEP);
    writeOffset(lowestOffset);
  }

  /** Steps forward to ten minutes after the latest time that this clock could have shown. */
  public synchronized void stepForward() {
    highestOffset = highestOffset.plus(STEP);
    writeOffset(highestOffset);
  }

  private void writeOffset(Duration offset) {
    try {
      Path next = offsetFile.resolveSibling(offsetFile.getFileName() + ".new");
      Files.writeString(next, "%+d\n".formatted(offset.toSeconds()));
      Files.move(next, offsetFile, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
