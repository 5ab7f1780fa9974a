package dev.mpp.cli.install;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Collects the changes and the findings of an installation, so that nothing changes until every
 * check has passed. Each action is idempotent. Not thread-safe.
 */
public final class InstallPlan {
  /** The failed checks, each with its remedy. */
  final List<String> problems = new ArrayList<>();

  final List<String> warnings = new ArrayList<>();

  /** The installed files that differ from the bundle and stay as they are. */
  final List<Path> keptFiles = new ArrayList<>();

  private final List<String> descriptions = new ArrayList<>();
  private final List<Action> actions = new ArrayList<>();

  interface Action {
    void run() throws IOException;
  }

  /** A file's numeric owner and group, and its permission bits. */
  public record Ownership(int uid, int gid, int mode) {
    public static Ownership of(Path path) throws IOException {
      var attributes = Files.readAttributes(path, "unix:uid,gid,mode");
      return new Ownership(
          (int) Objects.requireNonNull(attributes.get("uid")),
          (int) Objects.requireNonNull(attributes.get("gid")),
          (int) Objects.requireNonNull(attributes.get("mode")) & 0777);
    }

    /** Returns the user and the group of this process. */
    public static Ownership ofCurrentUser(int mode) throws IOException {
      return of(Path.of("/proc/self")).withMode(mode);
    }

    Ownership withMode(int newMode) {
      return new Ownership(uid, gid, newMode);
    }

    public void applyTo(Path path) throws IOException {
      Files.setAttribute(path, "unix:uid", uid, LinkOption.NOFOLLOW_LINKS);
      Files.setAttribute(path, "unix:gid", gid, LinkOption.NOFOLLOW_LINKS);
      Files.setAttribute(path, "unix:mode", mode);
    }
  }

  /** Adds a change that is reported to the operator. */
  void add(String description, Action action) {
    descriptions.add(description);
    actions.add(action);
  }

  /** Adds an action that only maintains the command's own records. */
  void addUnreported(Action action) {
    actions.add(action);
  }

  /** Adds the creation or replacement of a file that everyone may read. */
  void addPublicFile(Path file, byte[] content) {
    add(
        (Files.exists(file) ? "update " : "install ") + file,
        () -> write(file, content, Ownership.ofCurrentUser(0644)));
  }

  List<String> changes() {
    return List.copyOf(descriptions);
  }

  void apply() throws IOException {
    for (Action action : actions) {
      action.run();
    }
  }

  /** Replaces a file atomically. No other user can read it before it has its final owner. */
  public static void write(Path file, byte[] content, Ownership ownership) throws IOException {
    Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
    Path partial = Files.createTempFile(Files.createDirectories(directory), ".mpp-", ".part");
    try {
      Files.write(partial, content, StandardOpenOption.SYNC);
      ownership.applyTo(partial);
      Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(partial);
    }
  }
}
