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

/** The folder that everything of a deployment lies in; {@code root} is absolute. */
public record Folder(Path root) {
  /** Where the launcher is, and the sources. */
  public static final Path HOME =
      Path.of(System.getProperty("mpp.home", ".")).toAbsolutePath().normalize();

  /** The one that a variable of the environment names, or else one beside the launcher. */
  public static Folder chosen(String variable, String otherwise) {
    String chosen = System.getenv().getOrDefault(variable, "");
    Path root = chosen.isBlank() ? HOME.resolve(otherwise) : Path.of(chosen);
    return new Folder(root.toAbsolutePath().normalize());
  }

  public Path resolve(String name) {
    return root.resolve(name);
  }

  /** Of the deployment. */
  public Children children() {
    return new Children(resolve("processes"));
  }

  /** A password made on first use, readable by the owner only. */
  public String secret(String name) {
    Path file = resolve("secrets/" + name);
    if (!Files.exists(file)) {
      byte[] bytes = new byte[9];
      new SecureRandom().nextBytes(bytes);
      Path secrets = Io.get(() -> Files.createDirectories(resolve("secrets")));
      Path fresh = Io.get(() -> Files.createTempFile(secrets, name, ".new")); // is rw-------
      write(fresh, HexFormat.of().formatHex(bytes) + "\n");
      Io.get(() -> Files.move(fresh, file));
    }
    return Io.read(file).strip();
  }

  /**
   * Takes the folder, and ends what was left running there. It is held until it is closed; the
   * kernel gives it up when this process dies.
   *
   * @param what cannot be here twice: a lab, a demo
   * @param remedy for whoever tries
   */
  public Closeable claim(String what, String remedy, Console console) {
    Path file = resolve("lock");
    try {
      Files.createDirectories(root);
      var channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      if (channel.tryLock() == null) {
        channel.close();
        throw new Trouble("a " + what + " is already running in " + root, remedy);
      }
      for (String killed : children().endStale()) {
        console.say("ended a process left over from an earlier " + what + ": " + killed);
      }
      return channel;
    } catch (IOException e) {
      throw new Trouble("cannot lock " + file + ": " + e);
    }
  }

  /** Deletes a folder and all in it; nothing when it is not there. */
  public static void wipe(Path folder) {
    all(folder).reversed().forEach(path -> Io.get(() -> Files.deleteIfExists(path)));
  }

  /** It, and everything below it, folders before what is in them; nothing when it is not there. */
  private static List<Path> all(Path folder) {
    if (!Files.exists(folder)) {
      return List.of();
    }
    try (Stream<Path> all = Files.walk(folder)) {
      return all.sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The regular files below it, in order. */
  public static List<Path> files(Path folder) {
    return all(folder).stream().filter(Files::isRegularFile).toList();
  }

  /** Of all of those. */
  public static long bytes(Path folder) {
    return files(folder).stream().mapToLong(file -> file.toFile().length()).sum();
  }

  /** Copies folders and files; sockets are of no use elsewhere. */
  public static void copy(Path from, Path to, Set<String> without) {
    for (Path file : all(from)) {
      Path target = to.resolve(from.relativize(file).toString());
      if (Files.isDirectory(file)) {
        Io.get(() -> Files.createDirectories(target));
      } else if (Files.isRegularFile(file) && !without.contains(file.getFileName().toString())) {
        Io.get(() -> Files.copy(file, target));
      }
    }
  }

  /** Writes a file, and makes the folders that it is in. */
  public static Path write(Path file, String text) {
    Io.get(() -> Files.createDirectories(file.toAbsolutePath().getParent()));
    return Io.get(() -> Files.writeString(file, text));
  }

  /** The same of a script that everybody may run. */
  public static void writeProgram(Path file, String text) {
    var mode = PosixFilePermissions.fromString("rwxr-xr-x");
    Io.get(() -> Files.setPosixFilePermissions(write(file, text), mode));
  }

  /** The last lines of a log, for a message that explains why its process ended. */
  public static String tail(Path log, int lines) {
    if (!Files.isReadable(log)) {
      return "(no log at " + log + ")";
    }
    List<String> all = Io.read(log).lines().toList();
    return String.join("\n", all.subList(Math.max(0, all.size() - lines), all.size()));
  }
}
