package dev.mpp.node.init;

import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.Portrait;
import dev.mpp.node.mysql.check.ServerCheck;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** What the file proposes for a service, from how its servers are used today. */
final class Policy {
  static final String MANAGER = "mpp";

  private Policy() {}

  static boolean waits(Tree tree) {
    return tree.primary().portrait().filter(Portrait::semiSync).isPresent();
  }

  /**
   * Whether no acknowledged write may be lost: with servers at several sites, and with more than
   * two only where MPP says itself which of them acknowledges.
   */
  static boolean zero(Tree tree, Sites sites) {
    return waits(tree)
        && sites.names().stream().filter(s -> !sites.at(s, tree).isEmpty()).count() >= 2
        && (tree.members().size() == 2 || managed(tree));
  }

  /** Two servers that follow each other need nobody to configure them. */
  static boolean managed(Tree tree) {
    boolean circle = tree.members().size() == 2 && tree.sources().size() == 2;
    return !circle && tree.login().filter(s -> usable(s.account())).isPresent();
  }

  /** As the configuration and {@link Credentials} allow it. */
  private static boolean usable(String account) {
    return account.length() <= 32 && !account.matches(".*['\"`\\\\\\s].*");
  }

  /** What {@code mpp mysql check} would look for once the file is in use. */
  static ServerCheck.Wanted wanted(Tree tree, Sites sites, Member server) {
    boolean managed = managed(tree);
    // With replication: managed a server without a source gets one.
    boolean alone = managed && !tree.sources().containsKey(server);
    return new ServerCheck.Wanted(
        MANAGER,
        waits(tree),
        zero(tree, sites),
        false,
        managed
            ? Optional.of(
                new ServerCheck.ReplicationLogin(
                    new Credentials(tree.login().orElseThrow().account(), () -> ""), List.of("%")))
            : Optional.empty(),
        false,
        alone
            ? Set.of()
            : tree.members().stream().map(Member::address).collect(Collectors.toSet()),
        ServerCheck.Use.CANDIDATE);
  }
}
