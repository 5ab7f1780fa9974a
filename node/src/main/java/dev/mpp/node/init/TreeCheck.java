package dev.mpp.node.init;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.mysql.check.Portrait;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What can be said of the servers of one service together only: who writes, who follows whom. The
 * rules for one server alone are those of {@code mpp mysql check}.
 */
final class TreeCheck {
  private final Discovery found;
  private final Tree tree;
  private final List<Change> changes = new ArrayList<>();

  private TreeCheck(Discovery found, Tree tree) {
    this.found = found;
    this.tree = tree;
  }

  static List<Change> of(Discovery found, Tree tree) {
    TreeCheck check = new TreeCheck(found, tree);
    for (Member m : tree.members()) {
      check.unseen(m);
      m.portrait().ifPresent(p -> check.names(m, p));
    }
    check.loopback();
    check.families();
    check.writers();
    tree.replicas().forEach(check::writableReplica);
    check.shape();
    tree.members().stream()
        .filter(tree.readOnly()::contains)
        .forEach(m -> check.aside(m, "read-only"));
    tree.followers().keySet().forEach(m -> check.aside(m, "followers"));
    return List.copyOf(check.changes);
  }

  private void unseen(Member m) {
    if (!m.problem().isEmpty()) {
      changes.add(
          Change.error(
              "UNREACHABLE",
              "it could not be looked at: "
                  + m.problem()
                  + "; what the file says of it comes from the others",
              m.problem().contains("not supported")
                  ? "upgrade it, or leave it out: MPP cannot talk to it"
                  : "make it reachable for this account with the privileges that mpp init --help"
                      + " names, then run this again with --force",
              m));
    }
  }

  private void aside(Member m, String key) {
    changes.add(
        Change.note(
            "NEVER_ACTIVE",
            "%s, so the file has it under %s: it follows the ACTIVE server and never takes over. If it is meant to, change that and run this again"
                .formatted(Policy.unfit(m), key),
            m));
  }

  /** A name that means one server here and another one there. */
  private void names(Member m, Portrait portrait) {
    for (Portrait.Source source : portrait.sources()) {
      NodeAddress address = source.address();
      Optional<Member> here =
          found.members().stream().filter(o -> o.names().contains(address)).findFirst();
      Optional<Member> there = found.sourceOf(m, source);
      if (here.isPresent() && !there.equals(here)) {
        changes.add(
            Change.error(
                "NAME",
                "it follows "
                    + address
                    + ", which is the server with server_id "
                    + source.serverId()
                    + " there and another one, "
                    + here.get().name()
                    + ", from here: MPP would take the one for the other",
                there.isPresent()
                    ? "have it follow an address: " + there.get().name()
                    : "add the right one: --from HOST:PORT",
                m));
      }
    }
  }

  /** An address that means another host wherever it is used. */
  private void loopback() {
    List<Member> here =
        tree.members().stream().filter(m -> Hosts.loopback(m.address().host())).toList();
    if (!here.isEmpty() && here.size() < tree.members().size()) {
      changes.add(
          Change.error(
              "NAME",
              "the other servers are on other hosts, where this address is not this server",
              "replace it in the file by the address under which they reach it, or --from that one",
              here.toArray(Member[]::new)));
    }
  }

  private void families() {
    Map<Boolean, List<Member>> families =
        tree.members().stream()
            .filter(m -> m.portrait().isPresent())
            .collect(Collectors.partitioningBy(m -> m.portrait().orElseThrow().mariaDb()));
    if (families.values().stream().noneMatch(List::isEmpty)) {
      changes.add(
          Change.error(
              "FAMILY",
              "MariaDB and MySQL servers follow each other: neither family can follow the other by"
                  + " GTID, so MPP takes one of them only",
              "leave the servers of one family out of the file",
              tree.members().toArray(Member[]::new)));
    }
  }

  private void writers() {
    List<Member> writers = tree.members().stream().filter(Member::wrote).toList();
    if (writers.size() > 1) {
      changes.add(
          Change.error(
              "TWO_WRITERS",
              "they all take writes now: MPP keeps one server writable, and the writes to the"
                  + " others fail from then on",
              "have every application write to "
                  + tree.primary().name()
                  + ", or name another one as primary in the file",
              writers.toArray(Member[]::new)));
    } else if (tree.members().stream().noneMatch(Member::writable)
        && tree.primary().problem().isEmpty()) {
      changes.add(
          Change.warning(
              "NO_WRITER",
              "no server of the service takes writes now; "
                  + tree.primary().name()
                  + " was taken for the primary because the others follow it",
              "look whether that is right",
              tree.primary()));
    }
  }

  private void writableReplica(Member m) {
    if (m.writable()) {
      boolean mariaDb = m.portrait().orElseThrow().mariaDb();
      String flag = mariaDb ? "read_only" : "super_read_only";
      changes.add(
          Change.error(
              "WRITABLE_REPLICA",
              "it is a replica and not read-only: what anybody writes there no other server has,"
                  + " and MPP takes over nothing while a second server is writable",
              "SET GLOBAL "
                  + flag
                  + " = 1, and "
                  + flag
                  + "=1 in the configuration; writers there have to go to "
                  + tree.primary().name()
                  + " first",
              m));
    }
  }

  private void shape() {
    if (tree.circular()) {
      changes.add(
          Change.note(
              "CIRCULAR",
              "it follows "
                  + source(tree.primary())
                  + " although it is the primary: MPP stops that receiver, and gives it a source when"
                  + " the roles change",
              tree.primary()));
    }
    for (Member m : tree.replicas()) {
      Member source = tree.sources().get(m);
      if (source != null && !source.equals(tree.primary()) && !tree.circular()) {
        changes.add(
            Change.note(
                "CHAIN",
                "it follows the replica "
                    + source.name()
                    + ": MPP has it follow the primary, or the acting"
                    + " server of its own site",
                m));
      }
    }
  }

  private String source(Member m) {
    Member source = tree.sources().get(m);
    return source == null ? "nobody" : source.name();
  }
}
