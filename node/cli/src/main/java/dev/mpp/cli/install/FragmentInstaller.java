package dev.mpp.cli.install;

import dev.mpp.cli.init.OptionFileFragment;
import dev.mpp.cli.install.OptionFiles.Option;
import dev.mpp.core.model.ServerAddress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Plans the my.cnf fragments of one server, and verifies that they would take effect. An installed
 * fragment keeps its options, because a new bundle omits those that the server already has. Not
 * thread-safe.
 */
final class FragmentInstaller {
  private static final String SEMI_SYNC_REPLICA = "rpl_semi_sync_replica_enabled";

  private final InstallPlan plan;
  private final ServerAddress server;
  private final Map<OptionFileFragment, String> fragments;
  private final Path directory;
  private final String groupSuffix;
  private final boolean selectsSemiSyncReplica;

  /** Whether MPP manages a server's service. */
  enum Mode {
    MANAGED,
    OBSERVED,
    UNKNOWN
  }

  /**
   * Creates an installer.
   *
   * @param fragments the texts from the bundle
   * @param directory the real path of the option directory
   * @param groupSuffix the server's {@code --defaults-group-suffix}, which separates the options of
   *     servers that share their files; may be empty
   * @param selectsSemiSyncReplica whether MPP decides at runtime which replica sends ACKs
   */
  FragmentInstaller(
      InstallPlan plan,
      ServerAddress server,
      Map<OptionFileFragment, String> fragments,
      Path directory,
      String groupSuffix,
      boolean selectsSemiSyncReplica) {
    this.plan = plan;
    this.server = server;
    this.fragments = fragments;
    this.directory = directory;
    this.groupSuffix = groupSuffix;
    this.selectsSemiSyncReplica = selectsSemiSyncReplica;
  }

  Path fileOf(OptionFileFragment fragment) {
    return directory.resolve(fragment.fileName().replace(".cnf", groupSuffix + ".cnf"));
  }

  /** Returns whether the server is a pool member. An external replica never changes its role. */
  boolean needsAfterAdoptionFragment() {
    return !listOptions(fragments.getOrDefault(OptionFileFragment.AFTER_ADOPTION, "")).isEmpty();
  }

  /** Adds the changes, and returns whether the after-adoption fragment exists afterwards. */
  boolean planFiles(Mode mode) throws IOException {
    if (fragments.containsKey(OptionFileFragment.BASE)) {
      planFile(OptionFileFragment.BASE);
    }
    Path file = fileOf(OptionFileFragment.AFTER_ADOPTION);
    if (mode == Mode.MANAGED && needsAfterAdoptionFragment()) {
      planFile(OptionFileFragment.AFTER_ADOPTION);
      return true;
    }
    if (mode == Mode.OBSERVED && Files.exists(file)) {
      plan.add("delete " + file + ", because the service is not managed", () -> Files.delete(file));
      plan.warnings.add(
          "your own my.cnf now decides whether %s starts read-only: set read_only=1 only if it is a replica"
              .formatted(server));
      return false;
    }
    return Files.exists(file);
  }

  private void planFile(OptionFileFragment fragment) throws IOException {
    Path file = fileOf(fragment);
    String text = render(fragment);
    if (!Files.exists(file) || !Files.readString(file).equals(text)) {
      plan.addPublicFile(file, text.getBytes(StandardCharsets.UTF_8));
    }
  }

  /** Returns the installed text with the options that it lacks, or else the bundle's text. */
  private String render(OptionFileFragment fragment) throws IOException {
    String wanted = fragments.getOrDefault(fragment, "").replace("]\n", groupSuffix + "]\n");
    String text = Files.exists(fileOf(fragment)) ? Files.readString(fileOf(fragment)) : wanted;
    List<String> present = listOptions(text).stream().map(Option::name).toList();
    List<String> lines = new ArrayList<>(text.lines().toList());
    List<String> missing =
        wanted
            .lines()
            .filter(line -> isOption(line) && !present.contains(Option.parse(line, "").name()))
            .filter(line -> !isObsolete(line))
            .toList();
    Optional<String> section = findLastSection(wanted);
    if (!missing.isEmpty() && !section.equals(findLastSection(text))) {
      section.ifPresent(lines::add);
    }
    lines.addAll(missing);
    lines.removeIf(this::isObsolete);
    return String.join("\n", lines) + "\n";
  }

  private boolean isObsolete(String line) {
    Option option = Option.parse(line, "");
    return selectsSemiSyncReplica
        && option.name().equals(SEMI_SYNC_REPLICA)
        && option.value().equals("1");
  }

  /**
   * Reports each option that would not take effect. The after-adoption fragment is always included,
   * so that a conflict shows before MPP takes control.
   *
   * @param arguments the server's command line, without the program
   * @param program empty if the server's program cannot be asked
   */
  void verifyPrecedence(
      List<String> arguments, OptionFiles.Sources sources, Optional<ServerProgram> program)
      throws IOException {
    Map<Path, String> plannedFiles = new HashMap<>();
    Map<String, Option> wanted = new LinkedHashMap<>();
    // The server reads zz-mpp-after-adoption.cnf before zz-mpp.cnf.
    List<Option> planned = new ArrayList<>();
    for (OptionFileFragment fragment : OptionFileFragment.values()) {
      String text = render(fragment);
      plannedFiles.put(fileOf(fragment), text);
      planned.addAll(0, listOptions(text));
      listOptions(fragments.getOrDefault(fragment, "")).stream()
          .filter(option -> !isObsolete(option.origin()))
          .forEach(option -> wanted.put(option.name(), option));
    }
    new PrecedenceVerifier(
            plan, server, OptionFiles.read(arguments, sources, plannedFiles), plannedFiles.keySet())
        .verify(List.copyOf(wanted.values()), planned, program);
  }

  private static boolean isOption(String line) {
    return line.matches("\\s*[A-Za-z].*");
  }

  static List<Option> listOptions(String text) {
    return text.lines().filter(FragmentInstaller::isOption).map(l -> Option.parse(l, l)).toList();
  }

  private static Optional<String> findLastSection(String text) {
    return text.lines().filter(line -> line.startsWith("[")).reduce((_, last) -> last);
  }
}
