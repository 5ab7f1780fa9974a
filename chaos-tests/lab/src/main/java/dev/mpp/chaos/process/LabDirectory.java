package dev.mpp.chaos.process;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The working directory of a deployment, with file helpers. {@code root} is absolute. */
public record LabDirectory(Path root) {
  /** The directory of the launcher and the sources. */
  public static final Path HOME =
      Path.of(System.getProperty("mpp.home", ".")).toAbsolutePath().normalize();

  /**
   * Returns the directory named by the environment variable, or else the default under {@link
   * #HOME}.
   */
  public static LabDirectory fromEnvironment(String variable, String defaultName) {
    String configured = System.getenv().getOrDefault(variable, "");
    Path root = configured.isBlank() ? HOME.resolve(defaultName) : Path.of(configured);
    return new LabDirectory(root.toAbsolutePath().normalize());
  }

  public Path resolve(String name) {
    return root.resolve(name);
  }

  public ProcessLauncher processLauncher() {
    return new ProcessLauncher(resolve("processes"));
  }

  /** A password made on first use, readable by the owner only. */
  public String secret(String name) {
    Path file = resolve("secrets/" + name);
    if (!Files.exists(file)) {
      byte[] bytes = new byte[9];
      new SecureRandom().nextBytes(bytes);
      Path secrets = UncheckedIo.get(() -> Files.createDirectories(resolve("secrets")));
      Path temporary =
          UncheckedIo.get(() -> Files.createTempFile(secrets, name, ".new")); // is rw-------
      write(temporary, HexFormat.of().formatHex(bytes) + "\n");
      UncheckedIo.get(() -> Files.move(temporary, file));
    }
    return UncheckedIo.read(file).strip();
  }

  /**
   * Locks the directory and kills leftover processes. The lock lasts until it is closed or this
   * process exits.
   *
   * @param kind "lab" or "demo", for messages
   * @param remedy shown if the directory is already locked
   */
  public Closeable lock(String kind, String remedy, LabConsole console) {
    Path file = resolve("lock");
    try {
      Files.createDirectories(root);
      var channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      if (channel.tryLock() == null) {
        channel.close();
        throw new LabException("a " + kind + " is already running in " + root, remedy);
      }
      for (String killed : processLauncher().killLeftovers()) {
        console.log("killed a process left over from an earlier " + kind + ": " + killed);
      }
      return channel;
    } catch (IOException e) {
      throw new LabException("cannot lock " + file + ": " + e);
    }
  }

  /** Deletes a directory recursively. Does nothing if the directory does not exist. */
  public static void deleteRecursively(Path folder) {
    walk(folder).reversed().forEach(path -> UncheckedIo.get(() -> Files.deleteIfExists(path)));
  }

  /** Lists the path and its descendants, parents first; empty if it does not exist. */
  private static List<Path> walk(Path folder) {
    if (!Files.exists(folder)) {
      return List.of();
    }
    try (Stream<Path> all = Files.walk(folder)) {
      return all.sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the regular files below a directory, sorted by path. */
  public static List<Path> files(Path folder) {
    return walk(folder).stream().filter(Files::isRegularFile).toList();
  }

  /** Returns the total size of the regular files under the directory. */
  public static long totalBytes(Path folder) {
    return files(folder).stream().mapToLong(file -> file.toFile().length()).sum();
  }

  /** Copies directories and regular files recursively, skipping sockets. */
  public static void copy(Path from, Path to, Set<String> excludedNames) {
    for (Path file : walk(from)) {
      Path target = to.resolve(from.relativize(file).toString());
      if (Files.isDirectory(file)) {
        UncheckedIo.get(() -> Files.createDirectories(target));
      } else if (Files.isRegularFile(file)
          && !excludedNames.contains(file.getFileName().toString())) {
        UncheckedIo.get(() -> Files.copy(file, target));
      }
    }
  }

  /** Writes a file, creating its parent directories. */
  public static Path write(Path file, String text) {
    UncheckedIo.get(() -> Files.createDirectories(file.toAbsolutePath().getParent()));
    return UncheckedIo.get(() -> Files.writeString(file, text));
  }

  /** Writes a file with mode 755. */
  public static void writeExecutable(Path file, String text) {
    var mode = PosixFilePermissions.fromString("rwxr-xr-x");
    UncheckedIo.get(() -> Files.setPosixFilePermissions(write(file, text), mode));
  }

  /** The last lines of a log, for a message that explains why its process ended. */
  public static String tail(Path log, int lines) {
    if (!Files.isReadable(log)) {
      return "(no log at " + log + ")";
    }
    List<String> all = UncheckedIo.read(log).lines().toList();
    return String.join("\n", all.subList(Math.max(0, all.size() - lines), all.size()));
  }
}
