package dev.mpp.chaos.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;

/** Helpers for I/O whose failures the lab cannot handle. */
public final class UncheckedIo {
  /**
   * Starts a platform thread per task, which inherits the caller's network namespace. Virtual
   * threads do not.
   */
  public static final Executor THREADS = task -> Thread.ofPlatform().daemon().start(task);

  private UncheckedIo() {}

  public interface IoSupplier<T> {
    T get() throws IOException;
  }

  public interface ThrowingRunnable {
    void run() throws Exception;
  }

  /** Returns the supplier's value, wrapping any {@link IOException} in an unchecked exception. */
  public static <T> T get(IoSupplier<T> source) {
    try {
      return source.get();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Runs the step, ignoring any exception, and returns whether it succeeded. */
  public static boolean tryRun(ThrowingRunnable step) {
    try {
      step.run();
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (Exception e) {
      return false;
    }
  }

  /** Runs the step on a new thread, ignoring any exception. */
  public static void runInBackground(ThrowingRunnable step) {
    THREADS.execute(() -> tryRun(step));
  }

  /** Reads a file as UTF-8, replacing invalid bytes. */
  public static String read(Path file) {
    return new String(get(() -> Files.readAllBytes(file)), StandardCharsets.UTF_8);
  }
}
