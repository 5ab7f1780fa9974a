package dev.mpp.chaos.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;

/** Files, sockets and threads whose failure nobody here can do anything about. */
public final class Io {
  /** A thread for each task, in the network of whoever gives it; virtual ones are in none. */
  public static final Executor THREADS = task -> Thread.ofPlatform().daemon().start(task);

  private Io() {}

  /** What may fail. */
  public interface Source<T> {
    T get() throws IOException;
  }

  /** What may fail in any way. */
  public interface Step {
    void run() throws Exception;
  }

  /** An IOException becomes an unchecked one. */
  public static <T> T get(Source<T> source) {
    try {
      return source.get();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** For what may be gone already: then there is nothing left to do. Says whether it was done. */
  public static boolean quietly(Step step) {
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

  /** The same in one of the {@link #THREADS}; nobody waits for it. */
  public static void aside(Step step) {
    THREADS.execute(() -> quietly(step));
  }

  /** A file's text; bytes that are no UTF-8 do no harm. */
  public static String read(Path file) {
    return new String(get(() -> Files.readAllBytes(file)), StandardCharsets.UTF_8);
  }
}
