package dev.mpp.node.admin.binlog;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.mpp.node.admin.DiskReserve;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A directory of archived binary logs, with one subdirectory for each rejoin. A subdirectory gets
 * its final name only when it is complete and on disk. Its file {@code CONTENTS} has a line {@code
 * delete TIME FILE} for each file that expires.
 *
 * <p>The archive usually shares a disk with the lease store, so it always leaves a reserve free and
 * syncs in small steps. The node and commands may use it concurrently. Methods block.
 *
 * @param root created when needed; its parent must exist
 */
public record BinlogArchive(Path root) {
  private static final String CONTENTS = "CONTENTS";
  private static final String EXPIRY_PREFIX = "delete ";
  private static final String PARTIAL_SUFFIX = ".partial";
  private static final Duration ABANDONED_AFTER = Duration.ofHours(1);

  private static final DateTimeFormatter NAME_TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  /** Returns the archive of the node with this {@code data-dir}. */
  public static BinlogArchive inDataDirectory(Path dataDir) {
    return new BinlogArchive(dataDir.resolve("binlog-archive"));
  }

  /** Returns the complete subdirectory that was created with this name. */
  Optional<Path> find(String name) throws IOException {
    return list(root).stream()
        .filter(directory -> directory.getFileName().toString().endsWith("Z-" + name))
        .findFirst();
  }

  /**
   * Starts a subdirectory, and removes what an interrupted attempt with the same name left.
   *
   * @throws IOException if {@code expectedBytes} do not fit
   */
  public Writer create(String name, long expectedBytes, Instant now) throws IOException {
    Path parent = root.toAbsolutePath().resolveSibling(".");
    if (!Files.isDirectory(root)) {
      if (!Files.isWritable(parent)) {
        throw new IOException(
            root
                + " cannot be created: run the command as root on an MPP host, or give --archive-dir");
      }
      Files.createDirectory(root, permissions("rwx------"));
      giveTo(Files.getOwner(parent), root);
      sync(parent);
    }
    Path partial = root.resolve(name + PARTIAL_SUFFIX);
    deleteDirectory(partial);
    DiskReserve.requireRoom(root, expectedBytes);
    Files.createDirectory(partial, permissions("rwx------"));
    return new Writer(partial, root.resolve(NAME_TIME.format(now) + "-" + name));
  }

  /** Deletes expired files, subdirectories without binary logs, and abandoned attempts. */
  public void deleteExpired(Instant now) throws IOException {
    for (Path directory : list(root)) {
      Path contents = directory.resolve(CONTENTS);
      if (directory.toString().endsWith(PARTIAL_SUFFIX)) {
        if (lastChange(directory).plus(ABANDONED_AFTER).isBefore(now)) {
          deleteDirectory(directory);
        }
      } else if (Files.isRegularFile(contents)) {
        List<String> lines = Files.readAllLines(contents);
        for (Path file : list(directory)) {
          if (lines.stream().anyMatch(line -> hasExpired(line, file, now))) {
            Files.delete(file);
          }
        }
        if (list(directory).equals(List.of(contents))) {
          deleteDirectory(directory);
        }
      }
    }
  }

  /** Returns the complete subdirectories with a binary log that never expires. */
  public List<Path> listWithoutRetention() throws IOException {
    List<Path> kept = new ArrayList<>();
    for (Path directory : list(root)) {
      Path contents = directory.resolve(CONTENTS);
      if (!directory.toString().endsWith(PARTIAL_SUFFIX) && Files.isRegularFile(contents)) {
        List<String> lines = Files.readAllLines(contents);
        if (list(directory).stream()
            .filter(file -> !file.equals(contents))
            .anyMatch(
                file -> lines.stream().noneMatch(line -> hasExpired(line, file, Instant.MAX)))) {
          kept.add(directory);
        }
      }
    }
    return kept;
  }

  private static boolean hasExpired(String line, Path file, Instant now) {
    String[] words = line.split(" ", -1);
    try {
      return line.startsWith(EXPIRY_PREFIX)
          && words.length == 3
          && words[2].equals(file.getFileName().toString())
          && Instant.parse(words[1]).isBefore(now);
    } catch (DateTimeParseException e) {
      return false; // An operator has edited the line.
    }
  }

  private static Instant lastChange(Path directory) throws IOException {
    Instant last = Files.getLastModifiedTime(directory).toInstant();
    for (Path file : list(directory)) {
      Instant changed = Files.getLastModifiedTime(file).toInstant();
      last = changed.isAfter(last) ? changed : last;
    }
    return last;
  }

  /** Fills one subdirectory. Closing it without {@link #commit} deletes it. Not thread-safe. */
  public final class Writer implements AutoCloseable {
    private final Path partial;
    private final Path complete;
    private final StringBuilder expiryLines = new StringBuilder();

    private Writer(Path partial, Path complete) {
      this.partial = partial;
      this.complete = complete;
    }

    /** Creates a file that only its owner can read. Writes fail when only the reserve is left. */
    public OutputStream createFile(String name) throws IOException {
      return DiskReserve.createFile(partial.resolve(name));
    }

    public void expireAt(String name, Instant time) {
      expiryLines.append(EXPIRY_PREFIX + time.truncatedTo(ChronoUnit.SECONDS) + " " + name + "\n");
    }

    /** Completes the subdirectory and returns its path. */
    public Path commit(String description) throws IOException {
      try (OutputStream out = createFile(CONTENTS)) {
        out.write((description + "\n" + expiryLines).getBytes(UTF_8));
      }
      // A command runs as root, but the node must be able to delete the files.
      UserPrincipal owner = Files.getOwner(root);
      for (Path file : list(partial)) {
        giveTo(owner, file);
      }
      sync(partial);
      giveTo(owner, partial);
      Files.move(partial, complete, StandardCopyOption.ATOMIC_MOVE);
      sync(root);
      return complete;
    }

    @Override
    public void close() throws IOException {
      deleteDirectory(partial);
    }
  }

  /** Changes the owner if this process is allowed to. Otherwise the operator deletes the files. */
  private static void giveTo(UserPrincipal owner, Path path) throws IOException {
    if (Files.getOwner(path, NOFOLLOW_LINKS).getName().equals("root")) {
      Files.getFileAttributeView(path, PosixFileAttributeView.class, NOFOLLOW_LINKS)
          .setOwner(owner);
    }
  }

  private static void deleteDirectory(Path directory) throws IOException {
    if (Files.isDirectory(directory, NOFOLLOW_LINKS)) {
      for (Path file : list(directory)) {
        Files.deleteIfExists(file);
      }
      Files.deleteIfExists(directory);
    }
  }

  /** Returns an empty list if the path is not a directory. */
  public static List<Path> list(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.sorted().toList();
    }
  }

  private static void sync(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory)) {
      channel.force(true);
    }
  }

  private static FileAttribute<?> permissions(String text) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(text));
  }
}
