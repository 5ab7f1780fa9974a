package dev.mpp.node.store;

import dev.mpp.access.RootFileGuard;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Chooses where the SQLite driver extracts its native library. The default temporary directory is
 * often mounted {@code noexec} on hardened hosts and in containers; the data directory is used in
 * that case.
 */
final class SqliteNativeLibrary {
  private static final String TMPDIR_PROPERTY = "org.sqlite.tmpdir";
  private static final Path MOUNTS = Path.of("/proc/self/mounts");

  private SqliteNativeLibrary() {}

  /**
   * Must be called before the driver is first used. Also deletes stale copies of the library.
   *
   * @param file the store file, whose directory is the fallback
   * @throws StoreException if both directories are mounted {@code noexec}
   */
  static synchronized void configureExtractionDirectory(Path file) throws StoreException {
    Path dataDirectory = Objects.requireNonNull(file.toAbsolutePath().getParent());
    Path tempDirectory = Path.of(System.getProperty("java.io.tmpdir"));
    deleteStaleCopies(tempDirectory);
    deleteStaleCopies(dataDirectory);
    if (System.getProperty(TMPDIR_PROPERTY) != null
        || !isMountedNoexec(readMounts(), tempDirectory)) {
      return;
    }
    if (isMountedNoexec(readMounts(), dataDirectory)) {
      throw new StoreException(
          ("cannot load SQLite's native library, because %s and %s are mounted noexec:"
                  + " choose another directory with MPP_JAVA_OPTS=-D%s=FOLDER")
              .formatted(tempDirectory, dataDirectory, TMPDIR_PROPERTY));
    }
    Optional<String> unsafe = RootFileGuard.findUnsafePath(dataDirectory);
    if (unsafe.isPresent()) {
      throw new StoreException(
          ("cannot load SQLite's native library as root, because %s is mounted noexec and %s:"
                  + " choose another directory with MPP_JAVA_OPTS=-D%s=FOLDER")
              .formatted(tempDirectory, unsafe.get(), TMPDIR_PROPERTY));
    }
    System.setProperty(TMPDIR_PROPERTY, dataDirectory.toString());
  }

  /**
   * Deletes library copies older than a minute, which killed processes leave behind. A running
   * process no longer needs its copy after loading it. Other users' files remain.
   */
  static void deleteStaleCopies(Path directory) {
    Instant cutoff = Instant.now().minusSeconds(60);
    try (DirectoryStream<Path> copies =
        Files.newDirectoryStream(directory, "sqlite-*-libsqlitejdbc.so*")) {
      for (Path copy : copies) {
        if (Files.getLastModifiedTime(copy).toInstant().isBefore(cutoff)) {
          Files.deleteIfExists(copy);
        }
      }
    } catch (IOException | DirectoryIteratorException e) {
      // The file belongs to another user or is already gone. A leftover wastes only about 1 MB.
    }
  }

  /** Returns the lines of the system's mount table, or an empty list if it cannot be read. */
  private static List<String> readMounts() {
    try {
      return Files.readAllLines(MOUNTS);
    } catch (IOException e) {
      return List.of(); // Not Linux, so assume there are no noexec mounts.
    }
  }

  /**
   * Returns whether the directory is on a file system mounted with {@code noexec}.
   *
   * @param mounts the lines of {@code /proc/self/mounts}, see proc(5); later mounts hide earlier
   *     ones
   */
  static boolean isMountedNoexec(List<String> mounts, Path directory) {
    Path absolute = directory.toAbsolutePath().normalize();
    int depth = -1;
    boolean found = false;
    for (String line : mounts) {
      String[] fields = line.split(" ", -1);
      if (fields.length < 4) {
        continue;
      }
      Path mountPoint = Path.of(fields[1].replace("\\040", " ").replace("\\134", "\\"));
      if (absolute.startsWith(mountPoint) && mountPoint.getNameCount() >= depth) {
        depth = mountPoint.getNameCount();
        found = List.of(fields[3].split(",", -1)).contains("noexec");
      }
    }
    return found;
  }
}
