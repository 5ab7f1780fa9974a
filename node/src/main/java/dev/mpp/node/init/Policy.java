package dev.mpp.node.init;

import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.Portrait;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerCheck.Use;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** What the file proposes for a service, from how its servers are used today. */
final class Policy {
  static final String MANAGER = "mpp";

  /** For replication, where none is seen in use: preparing must not change anybody's password. */
  private static final String OWN = "mpp_repl";

  /** The default of {@code lag-limit}, in seconds. */
  private static final long LAG_LIMIT = 30;

  private Policy() {}

  static boolean waits(Tree tree) {
    return tree.primary().portrait().filter(Portrait::semiSync).isPresent();
  }

  /** Whether no acknowledged write may be lost: wherever another site could have them all. */
  static boolean zero(Tree tree, Sites sites) {
    return sites.names().stream().filter(s -> !sites.at(s, tree).isEmpty()).count() >= 2
        || tree.replicas().size() >= 2;
  }

  static boolean semiSync(Tree tree, Sites sites) {
    return waits(tree) || zero(tree, sites);
  }

  /** With which the servers are to follow each other; empty for a server that is alone. */
  static Optional<String> account(Tree tree) {
    String account = tree.login().map(Portrait.Source::account).filter(Policy::usable).orElse(OWN);
    return tree.replicas().isEmpty() ? Optional.empty() : Optional.of(account);
  }

  /** Why a replica is evidently not meant to take over; empty when nothing says so. */
  static String unfit(Member m) {
    String filters = m.source().map(Portrait.Source::filters).orElse("");
    if (!filters.isEmpty()) {
      return "it has filters (" + filters + ")";
    }
    return m.writable()
        ? "it is writable"
        : delay(m) > 0 ? "it applies " + delay(m) + " s late on purpose" : "";
  }

  private static long delay(Member m) {
    return m.source().map(Portrait.Source::delay).orElse(0L);
  }

  /**
   * Sets aside the replicas that are not meant to take over:
   *
   * <pre>
   * no replica would be left that could, or others follow it     stays; the checks say what to change
   * a little delayed, at a site with a server that could         read-only in that pool
   * filters, writable, or so late that a pool would fail it      a follower
   * </pre>
   *
   * @param sites of all servers
   */
  static Tree sorted(Tree tree, Sites sites) {
    if (tree.replicas().stream().noneMatch(m -> unfit(m).isEmpty())) {
      return tree;
    }
    List<Member> aside =
        tree.replicas().stream()
            .filter(m -> !unfit(m).isEmpty() && !tree.sources().containsValue(m))
            .toList();
    Set<Member> readOnly = new HashSet<>();
    Map<Member, Member> followers = new LinkedHashMap<>();
    for (Member m : aside) {
      Optional<Member> beside =
          sites.at(sites.of(m, tree), tree).stream().filter(o -> !aside.contains(o)).findFirst();
      boolean whole = !m.writable() && m.source().orElseThrow().filters().isEmpty();
      if (whole && delay(m) < LAG_LIMIT && beside.isPresent()) {
        readOnly.add(m);
      } else {
        followers.put(m, beside.orElse(tree.primary()));
      }
    }
    List<Member> members = tree.members().stream().filter(m -> !followers.containsKey(m)).toList();
    return new Tree(members, tree.sources(), tree.circular(), readOnly, followers);
  }

  /** As the configuration and {@link Credentials} allow it. */
  private static boolean usable(String account) {
    return account.length() <= 32 && !account.matches(".*['\"`\\\\\\s].*");
  }

  /** What {@code mpp mysql check} would look for once the file is in use. */
  static ServerCheck.Wanted wanted(Tree tree, Sites sites, Member server) {
    // With replication: managed a server without a source gets one.
    boolean alone = account(tree).isPresent() && !tree.sources().containsKey(server);
    return new ServerCheck.Wanted(
        MANAGER,
        semiSync(tree, sites),
        zero(tree, sites),
        false,
        account(tree)
            .map(a -> new ServerCheck.ReplicationLogin(new Credentials(a, () -> ""), List.of("%"))),
        false,
        alone ? Set.of() : tree.members().stream().map(Member::address).collect(Collectors.toSet()),
        tree.followers().containsKey(server)
            ? Use.FOLLOWER
            : tree.readOnly().contains(server) ? Use.READ_ONLY : Use.CANDIDATE);
  }
}
