package dev.mpp.cli.install;

import com.google.common.hash.Hashing;
import dev.mpp.cli.install.InstallPlan.Ownership;
import dev.mpp.node.config.read.ConfigFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Plans the content, owners and modes of {@code /etc/mpp}. A record of every version of a file that
 * came from a bundle tells a new bundle from a later change on this host. Not thread-safe.
 *
 * <pre>
 * bundle's version   installed version   result if they differ
 * recorded           any                 kept, because the installed version is the later one
 * new                recorded            replaced
 * new                not recorded        refused
 * </pre>
 */
final class ConfigDirectory {
  /** The only directory that the units and the stop hook know. */
  static final Path STANDARD_PATH = Path.of("/etc/mpp");

  private static final String RECORD_FILE = ".installed";

  /** A bundle that differs in these files belongs to another site or deployment. */
  private static final Set<String> IDENTITY_FILES = Set.of(ConfigFile.SITE_FILE, "tls/ca.crt");

  /** The files whose owners and modes are corrected even if no bundle is given. */
  private static final List<String> STANDARD_ENTRIES =
      List.of("mpp.yml", ConfigFile.SITE_FILE, "known-servers", "tls", "secrets", "mysql");

  private final Path directory;
  private final NodeUser user;
  private final InstallPlan plan;
  private final Set<String> recordedVersions = new TreeSet<>();
  private final Set<Path> plannedDirectories = new HashSet<>();

  ConfigDirectory(Path directory, NodeUser user, InstallPlan plan) {
    this.directory = directory;
    this.user = user;
    this.plan = plan;
  }

  /** Returns the regular files below a directory, keyed by relative path. Follows no links. */
  static Map<String, Path> listFiles(Path root) throws IOException {
    Map<String, Path> files = new TreeMap<>();
    if (Files.isDirectory(root)) {
      Path start = root.toRealPath();
      try (Stream<Path> tree = Files.walk(start, 4)) {
        tree.filter(file -> Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS))
            .forEach(file -> files.put(start.relativize(file).toString(), file));
      }
    }
    files.keySet().removeIf(name -> name.startsWith("data/") || name.matches("(.*/)?\\..*"));
    return files;
  }

  /** Like {@link #listFiles}, but only for the files that {@code mpp init} generates. */
  static Map<String, Path> listStandardFiles(Path root) throws IOException {
    Map<String, Path> files = new TreeMap<>();
    for (String entry : STANDARD_ENTRIES) {
      Path path = root.resolve(entry);
      if (Files.isRegularFile(path)) {
        files.put(entry, path);
      }
      listFiles(path).forEach((name, file) -> files.put(entry + "/" + name, file));
    }
    files.keySet().removeIf(name -> name.matches("mysql(?!/[^/]+_\\d+/zz-mpp[a-z-]*\\.cnf$).*"));
    return files;
  }

  /**
   * Adds the changes to the plan.
   *
   * @param bundle the files to install, keyed by their path within the directory
   * @param force whether to replace every file that differs
   */
  void planFiles(Map<String, Path> bundle, boolean force) throws IOException {
    Path record = directory.resolve(RECORD_FILE);
    List<String> earlier = Files.exists(record) ? Files.readAllLines(record) : List.of();
    recordedVersions.addAll(earlier);
    Set<String> names = new TreeSet<>(bundle.keySet());
    names.addAll(listStandardFiles(directory).keySet());
    for (String name : names) {
      Path file = directory.resolve(name);
      planDirectory(Objects.requireNonNull(file.getParent()));
      Path source = bundle.get(name);
      if (source == null || !planContent(name, source, force)) {
        planOwnership(file, ownershipOf(name, Ownership.of(file).mode()));
      }
    }
    if (recordedVersions.size() > earlier.size()) {
      byte[] text = (String.join("\n", recordedVersions) + "\n").getBytes(StandardCharsets.UTF_8);
      plan.addUnreported(() -> InstallPlan.write(record, text, Ownership.ofCurrentUser(0600)));
    }
  }

  /** Adds the creation or update of one of the command's own records, which the node may read. */
  void planRecord(String name, String text) throws IOException {
    Path file = directory.resolve(name);
    planDirectory(Objects.requireNonNull(file.getParent()));
    if (!Files.exists(file) || !Files.readString(file).equals(text)) {
      byte[] content = text.getBytes(StandardCharsets.UTF_8);
      plan.addUnreported(() -> InstallPlan.write(file, content, Ownership.ofCurrentUser(0644)));
    }
  }

  /** Adds the deletion of a record, if it exists. */
  void planRecordDeletion(String name) {
    Path file = directory.resolve(name);
    if (Files.exists(file)) {
      plan.addUnreported(() -> Files.delete(file));
    }
  }

  /** Returns whether the file will be written. */
  private boolean planContent(String name, Path source, boolean force) throws IOException {
    Path file = directory.resolve(name);
    byte[] content = Files.readAllBytes(source);
    boolean isNewVersion = recordedVersions.add(versionOf(name, content));
    boolean exists = Files.exists(file);
    if (exists) {
      byte[] installed = Files.readAllBytes(file);
      if (Arrays.equals(installed, content)) {
        return false;
      } else if (!force && !isNewVersion) {
        plan.keptFiles.add(file);
        return false;
      } else if (!force && IDENTITY_FILES.contains(name)) {
        plan.problems.add(
            "%s shows that the bundle belongs to another site or deployment: use this host's bundle, or add --force"
                .formatted(file));
        return false;
      } else if (!force && !recordedVersions.contains(versionOf(name, installed))) {
        plan.problems.add(
            "%s was changed on this host and differs from the bundle: copy it into the bundle to keep it, or add --force to replace it"
                .formatted(file));
        return false;
      }
    }
    Ownership ownership = ownershipOf(name, isStandard(name) ? 0644 : Ownership.of(source).mode());
    plan.add(
        (exists ? "update " : "install ") + file,
        () -> InstallPlan.write(file, content, ownership));
    return true;
  }

  private void planDirectory(Path path) throws IOException {
    if (!path.startsWith(directory) || !plannedDirectories.add(path)) {
      return;
    }
    planDirectory(Objects.requireNonNull(path.getParent()));
    Ownership ownership = ownedByAdministrator(0750);
    if (!Files.isDirectory(path)) {
      plan.addUnreported(() -> ownership.applyTo(Files.createDirectories(path)));
    } else if (!path.equals(directory) || path.equals(STANDARD_PATH)) {
      // Another directory with an mpp.yml, such as /etc, may serve other purposes too.
      planOwnership(path, ownership);
    }
  }

  private void planOwnership(Path path, Ownership ownership) throws IOException {
    if (!Files.isSymbolicLink(path) && !Ownership.of(path).equals(ownership)) {
      plan.add("set the owner and mode of " + path, () -> ownership.applyTo(path));
    }
  }

  /** Only the node may read a secret. It can read every other file, but cannot change it. */
  private Ownership ownershipOf(String name, int currentMode) throws IOException {
    return name.startsWith("secrets/")
            || name.endsWith(".key")
            || (!isStandard(name) && (currentMode & 0177) == 0)
        ? new Ownership(user.uid(), user.groups().getFirst(), 0600)
        : ownedByAdministrator((currentMode & 0755) | 0440 | ((currentMode & 0100) >> 3));
  }

  /** An operator may have added other files to a bundle, such as a hook or a private token. */
  private static boolean isStandard(String name) {
    return STANDARD_ENTRIES.contains(name.split("/", 2)[0]);
  }

  private Ownership ownedByAdministrator(int mode) throws IOException {
    return new Ownership(Ownership.ofCurrentUser(mode).uid(), user.groups().getFirst(), mode);
  }

  private static String versionOf(String name, byte[] content) {
    return Hashing.sha256().hashBytes(content) + "  " + name;
  }
}
