package dev.mpp.cli.init;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Collects files in a private temporary directory, so that they can be validated before anything in
 * the target directory changes. Paths are relative to either directory. Not thread-safe.
 */
public final class StagedDirectory implements AutoCloseable {
  private static final String OWNER_ONLY = "rw-------";

  private final Path target;
  private final Path staging;

  /** The files to publish, in the order in which they were added. */
  private final Set<String> files = new LinkedHashSet<>();

  public StagedDirectory(Path target) throws IOException {
    if (Files.exists(target) && !Files.isDirectory(target)) {
      throw new IOException(target + " is not a directory: specify a directory with --out");
    }
    this.target = target;
    this.staging = Files.createTempDirectory("mpp-init-");
  }

  Path staged(String path) {
    return staging.resolve(path);
  }

  Path published(String path) {
    return target.resolve(path);
  }

  Optional<String> readPublished(String path) throws IOException {
    return Files.exists(published(path))
        ? Optional.of(Files.readString(published(path)))
        : Optional.empty();
  }

  void add(String path, String text) throws IOException {
    add(path, text, "rw-r--r--");
  }

  private void add(String path, String text, String mode) throws IOException {
    Files.createDirectories(staged(path).getParent());
    Files.setPosixFilePermissions(
        Files.writeString(staged(path), text), PosixFilePermissions.fromString(mode));
    files.add(path);
  }

  void addSecret(String path, String text) throws IOException {
    add(path, text, OWNER_ONLY);
  }

  /** Returns the files that are new, or whose content or mode differs in the target directory. */
  public List<String> changedFiles() throws IOException {
    List<String> changed = new ArrayList<>();
    for (String path : files) {
      if (!Files.exists(published(path))
          || Files.mismatch(staged(path), published(path)) >= 0
          || !Files.getPosixFilePermissions(staged(path))
              .equals(Files.getPosixFilePermissions(published(path)))) {
        changed.add(path);
      }
    }
    return changed;
  }

  /** Writes the changed files in order, each atomically. */
  public void publish() throws IOException {
    createDirectory(target.toAbsolutePath(), "rwx------");
    for (String path : changedFiles()) {
      Path file = published(path).toAbsolutePath();
      createDirectory(Objects.requireNonNull(file.getParent()), "rwxr-xr-x");
      Path partial = file.resolveSibling("." + file.getFileName() + ".part");
      Files.deleteIfExists(partial);
      Files.createFile(
          partial,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(OWNER_ONLY)));
      Files.write(partial, Files.readAllBytes(staged(path)), StandardOpenOption.SYNC);
      Files.setPosixFilePermissions(partial, Files.getPosixFilePermissions(staged(path)));
      Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
    }
  }

  private static void createDirectory(Path directory, String mode) throws IOException {
    Files.createDirectories(
        directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode)));
  }

  /** Deletes the temporary directory. */
  @Override
  public void close() throws IOException {
    try (Stream<Path> tree = Files.walk(staging)) {
      for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
