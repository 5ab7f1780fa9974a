package dev.mpp.cli.install;

import dev.mpp.cli.install.OptionFiles.Option;
import dev.mpp.core.model.ServerAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Verifies that a server would start with the options of MPP's fragments. An option takes effect if
 * the server program prints the same value with and without that option as its last argument, so
 * MPP needs to know neither the spellings of options nor those of values. Not thread-safe.
 */
final class PrecedenceVerifier {
  private final InstallPlan plan;
  private final ServerAddress server;
  private final OptionFiles files;
  private final Set<Path> fragments;

  /**
   * Creates a verifier.
   *
   * @param files the server's options, with the planned fragments
   * @param fragments the paths of the planned fragments
   */
  PrecedenceVerifier(
      InstallPlan plan, ServerAddress server, OptionFiles files, Set<Path> fragments) {
    this.plan = plan;
    this.server = server;
    this.files = files;
    this.fragments = fragments;
  }

  /**
   * Adds a problem for each option that is overridden from outside the fragments, and a warning for
   * each that an operator has changed within them.
   *
   * @param wanted the bundle's options, each with its line as the origin
   * @param planned the options of the planned fragments, each with its line as the origin
   */
  void verify(List<Option> wanted, List<Option> planned, Optional<ServerProgram> program) {
    List<Option> unverified = wanted;
    if (program.isPresent()) {
      try {
        unverified = verifyWithProgram(program.get(), wanted, planned);
      } catch (IOException e) {
        plan.warnings.add(describeNotVerified(server, String.valueOf(e.getMessage())));
      }
    }
    for (Option option : unverified) {
      files
          .findEffective(option.name())
          .filter(effective -> !effective.value().equalsIgnoreCase(option.value()))
          .ifPresent(
              effective -> {
                if (isFragment(effective.origin())) {
                  reportKept(option, effective.origin(), effective.value());
                } else {
                  reportOverridden(option, effective.origin());
                }
              });
    }
  }

  /** Returns the warning for a server whose program cannot be asked. */
  static String describeNotVerified(ServerAddress server, String reason) {
    return ("%s: not verified that the server starts with MPP's options, because %s. Make sure"
            + " that no later option overrides them, above all read_only")
        .formatted(server, reason);
  }

  /** Returns the options that the program does not print, such as those of an absent plugin. */
  private List<Option> verifyWithProgram(
      ServerProgram program, List<Option> wanted, List<Option> planned) throws IOException {
    // MySQL lists its installed plugins in the data directory, which the program does not see.
    List<String> plugins =
        wanted.stream()
            .map(option -> option.origin().replace('-', '_'))
            .filter(line -> line.matches(".*rpl_semi_sync_(source|replica|master|slave)_.*"))
            .map(line -> line.replaceFirst(".*rpl_semi_sync_([a-z]+)_.*", "semisync_$1.so"))
            .distinct()
            .map(library -> "--plugin-load-add=" + library)
            .toList();
    Map<String, String> actual = program.readValues(files, plugins);
    Map<String, String> expected = program.readValues(files, append(plugins, wanted));
    List<Option> different =
        wanted.stream().filter(option -> differs(option, actual, expected)).toList();
    Map<String, String> installed =
        different.isEmpty() ? expected : program.readValues(files, append(plugins, planned));
    for (Option option : different) {
      Optional<String> origin = files.findLastMention(option.name()).map(Option::origin);
      if (origin.filter(this::isFragment).isPresent() && !differs(option, actual, installed)) {
        reportKept(option, origin.get(), actual.getOrDefault(option.name(), ""));
      } else {
        reportOverridden(option, origin.filter(o -> !isFragment(o)).orElse("another option"));
      }
    }
    return wanted.stream().filter(option -> !actual.containsKey(option.name())).toList();
  }

  private static List<String> append(List<String> arguments, List<Option> options) {
    return Stream.concat(
            arguments.stream(), options.stream().map(option -> Option.toArgument(option.origin())))
        .toList();
  }

  private static boolean differs(Option option, Map<String, String> a, Map<String, String> b) {
    return !Objects.equals(a.get(option.name()), b.get(option.name()));
  }

  private boolean isFragment(String origin) {
    return fragments.stream().anyMatch(file -> file.toString().equals(origin));
  }

  private void reportKept(Option option, String file, String value) {
    plan.warnings.add(
        "%s keeps its value %s, although the bundle has %s"
            .formatted(file, value, option.origin()));
  }

  private void reportOverridden(Option option, String origin) {
    plan.problems.add(
        "%s: %s would override %s in %s: remove the option there, or name a directory that is read later with --option-dir"
            .formatted(server, origin, option.origin(), fragments.iterator().next().getParent()));
  }
}
