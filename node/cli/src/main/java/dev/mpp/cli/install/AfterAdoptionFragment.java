package dev.mpp.cli.install;

import dev.mpp.cli.init.OptionFileFragment;
import dev.mpp.cli.install.OptionFiles.Option;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.check.OptionFilePlanner;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Derives a pool member's {@code zz-mpp-after-adoption.cnf} from its flavor and its service. A
 * service that was added after {@code mpp init} has no fragments in the bundle, and a service that
 * was changed can need more options than its fragment has.
 */
final class AfterAdoptionFragment {
  private AfterAdoptionFragment() {}

  /** Returns whether a bundle's fragment is for MariaDB; empty if it has no generated section. */
  static Optional<Boolean> isForMariaDb(String bundled) {
    return bundled
        .lines()
        .filter(line -> line.startsWith("["))
        .findFirst()
        .flatMap(
            section ->
                List.of(true, false).stream()
                    .filter(mariaDb -> OptionFilePlanner.sectionOf(mariaDb).equals(section))
                    .findFirst());
  }

  /**
   * Returns the whole text.
   *
   * @param bundled the bundle's text, whose options are kept; may be empty
   * @param options the server's current options
   */
  static String derive(
      ServerAddress server,
      boolean mariaDb,
      boolean semiSync,
      String bundled,
      OptionFiles options) {
    List<String> lines = new ArrayList<>(OptionFilePlanner.listLinesOnceManaged(mariaDb, semiSync));
    List<String> present =
        FragmentInstaller.listOptions(bundled).stream().map(Option::name).toList();
    if (present.isEmpty()) {
      // Otherwise, mpp init has decided this from the running server's value.
      String timeout = options.findEffective("replica_net_timeout").map(Option::value).orElse("");
      OptionFilePlanner.findNetTimeoutLine(mariaDb, timeout).ifPresent(lines::add);
    }
    String start =
        present.isEmpty()
            ? OptionFileFragment.AFTER_ADOPTION.render(
                server, OptionFilePlanner.sectionOf(mariaDb), List.of(), "")
            : bundled;
    return lines.stream()
        .filter(line -> !present.contains(Option.parse(line, "").name()))
        .map(line -> line + "\n")
        .collect(Collectors.joining("", start.stripTrailing() + "\n", ""));
  }
}
