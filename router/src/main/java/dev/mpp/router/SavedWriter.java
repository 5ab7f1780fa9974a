package dev.mpp.router;

import dev.mpp.client.routing.RoutingReport;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * Keeps a service's last writer in a file, for a start during which no node answers. An outdated
 * address is harmless only because MPP fences a former writer. Thread-safe.
 */
final class SavedWriter {
  private static final System.Logger LOG = System.getLogger(SavedWriter.class.getName());

  private final Path file;
  private volatile Optional<String> writer;

  /** Reads the file. A missing or damaged file means that no writer is saved. */
  SavedWriter(Path directory, String service) {
    file = directory.resolve(service + ".writer");
    writer = read(file);
  }

  Optional<String> get() {
    return writer;
  }

  /** Saves the writer in the background, or deletes the file if the writer is empty. */
  void set(Optional<String> current, Executor blockingTasks) {
    if (!current.equals(writer)) {
      writer = current;
      blockingTasks.execute(this::write);
    }
  }

  private static Optional<String> read(Path file) {
    try {
      return Optional.of(Files.readString(file).strip()).filter(RoutingReport::isAddress);
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      LOG.log(Level.WARNING, "ignoring the saved writer in {0}: {1}", file, e);
      return Optional.empty();
    }
  }

  private synchronized void write() {
    Optional<String> current = writer;
    try {
      if (current.isEmpty()) {
        Files.deleteIfExists(file);
        return;
      }
      Path next = Files.createDirectories(file.getParent()).resolve(file.getFileName() + ".new");
      Files.writeString(next, current.get() + "\n");
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot save the writer in {0}: {1}", file, e);
    }
  }
}
