package dev.mpp.cli.router;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.cli.install.InstallPlan;
import dev.mpp.cli.install.InstallPlan.Ownership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Files to write or delete, in order, with the means to restore them. Not thread-safe. */
final class FileChanges {
  private final List<Change> changes = new ArrayList<>();

  /** A file's absence is an empty optional. */
  private record Change(
      Path file, Optional<SavedFile> before, Optional<byte[]> after, boolean isSecret) {}

  private record SavedFile(byte[] content, Ownership ownership) {}

  void write(Path file, String text) throws IOException {
    add(file, Optional.of(text.getBytes(UTF_8)), false);
  }

  /** Plans a copy. Only root and the group that is passed to {@link #apply} can read a secret. */
  void copy(Path source, Path target, boolean isSecret) throws IOException {
    if (!source.equals(target)) {
      add(target, Optional.of(Files.readAllBytes(source)), isSecret);
    }
  }

  void delete(Path file) throws IOException {
    add(file, Optional.empty(), false);
  }

  private void add(Path file, Optional<byte[]> after, boolean isSecret) throws IOException {
    Optional<SavedFile> before =
        Files.exists(file)
            ? Optional.of(new SavedFile(Files.readAllBytes(file), Ownership.of(file)))
            : Optional.empty();
    if (!Arrays.equals(before.map(SavedFile::content).orElse(null), after.orElse(null))) {
      changes.add(new Change(file, before, after, isSecret));
    }
  }

  List<String> describe() {
    return changes.stream()
        .map(
            change ->
                (change.after().isEmpty()
                        ? "delete "
                        : change.before().isEmpty() ? "install " : "update ")
                    + change.file())
        .toList();
  }

  void apply(int secretsGroup) throws IOException {
    Ownership everyone = Ownership.ofCurrentUser(0644);
    Ownership restricted = new Ownership(everyone.uid(), secretsGroup, 0640);
    for (Change change : changes) {
      if (change.after().isPresent()) {
        InstallPlan.write(
            change.file(), change.after().get(), change.isSecret() ? restricted : everyone);
      } else {
        Files.deleteIfExists(change.file());
      }
    }
  }

  void restore() throws IOException {
    for (Change change : changes.reversed()) {
      if (change.before().isPresent()) {
        SavedFile saved = change.before().get();
        InstallPlan.write(change.file(), saved.content(), saved.ownership());
      } else {
        Files.deleteIfExists(change.file());
      }
    }
  }
}
