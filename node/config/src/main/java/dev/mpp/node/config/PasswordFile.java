package dev.mpp.node.config;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A password file during rotation. The new password is staged in a sibling {@code .new} file before
 * any server receives it, so that an interrupted rotation can always be resumed.
 */
public final class PasswordFile {
  private final Path path;
  private final Path pendingPath;

  /** Opens an existing password file, following symbolic links. */
  public PasswordFile(Path path) throws IOException {
    this.path = path.toRealPath();
    this.pendingPath = this.path.resolveSibling(this.path.getFileName() + ".new");
  }

  public Path pendingPath() {
    return pendingPath;
  }

  /** Returns the staged password of an unfinished rotation, if any. */
  public Optional<String> readPendingPassword() throws IOException {
    return Files.exists(pendingPath)
        ? Optional.of(SecretSource.readFile(pendingPath, SecretSource.Shape.FIRST_LINE))
        : Optional.empty();
  }

  /**
   * Writes the {@code .new} file with the original's mode, owner, group and any lines after the
   * first.
   */
  public void stageNewPassword(String password) throws IOException {
    Path tempFile = pendingPath.resolveSibling(pendingPath.getFileName() + ".part");
    Files.deleteIfExists(tempFile);
    List<String> rest = Utf8Text.read(path).lines().skip(1).toList();
    String text =
        Stream.concat(Stream.of(password), rest.stream())
            .collect(Collectors.joining("\n", "", "\n"));
    PosixFileAttributes original = Files.readAttributes(path, PosixFileAttributes.class);
    var ownerOnly = PosixFilePermissions.fromString("rw-------");
    Files.createFile(tempFile, PosixFilePermissions.asFileAttribute(ownerOnly));
    Files.write(
        tempFile,
        text.getBytes(StandardCharsets.UTF_8),
        StandardOpenOption.SYNC,
        StandardOpenOption.WRITE);
    PosixFileAttributeView view =
        Files.getFileAttributeView(tempFile, PosixFileAttributeView.class);
    PosixFileAttributes current = view.readAttributes();
    if (!current.owner().equals(original.owner())) {
      view.setOwner(original.owner());
    }
    if (!current.group().equals(original.group())) {
      view.setGroup(original.group());
    }
    view.setPermissions(original.permissions());
    moveDurably(tempFile, pendingPath);
  }

  /** Atomically replaces the password file with the staged file. */
  public void commitNewPassword() throws IOException {
    moveDurably(pendingPath, path);
  }

  private static void moveDurably(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    try (FileChannel folder = FileChannel.open(to.toAbsolutePath().getParent())) {
      folder.force(true);
    }
  }
}
