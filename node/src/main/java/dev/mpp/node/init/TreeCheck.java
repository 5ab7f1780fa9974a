package dev.mpp.node.init;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.mysql.check.Portrait;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What can be said of the servers of one service together only: who writes, who follows whom. The
 * rules for one server alone are those of {@code mpp mysql check}.
 */
record TreeCheck(Discovery found, Tree tree, Changes changes) {

  void look() {
    for (Member m : tree.members()) {
      unseen(m);
      m.portrait().ifPresent(p -> names(m, p));
    }
    loopback();
    families();
    writers();
    tree.replicas().forEach(this::writableReplica);
    shape();
    tree.members().stream().filter(tree.readOnly()::contains).forEach(m -> aside(m, "read-only"));
    tree.followers().keySet().forEach(m -> aside(m, "followers"));
  }

  private void unseen(Member m) {
    if (!m.problem().isEmpty()) {
      changes.say(
          m,
          "ERROR UNREACHABLE | it could not be looked at: %s; what the file says of it comes from the others | %s",
          m.problem(),
          m.problem().contains("not supported")
              ? "upgrade it, or leave it out: MPP cannot talk to it"
              : "make it reachable for this account with the privileges that mpp init --help"
                  + " names, then run this again with --force");
    }
  }

  private void aside(Member m, String key) {
    changes.say(
        m,
        "OK NEVER_ACTIVE | %s, so the file has it under %s: it follows the ACTIVE server and never takes over. If it is meant to, change that and run this again",
        Policy.unfit(m),
        key);
  }

  /** A name that means one server here and another one there. */
  private void names(Member m, Portrait portrait) {
    for (Portrait.Source source : portrait.sources()) {
      NodeAddress address = source.address();
      Optional<Member> here = found.at(address);
      Optional<Member> there = found.sourceOf(m, source);
      if (here.isPresent() && !there.equals(here)) {
        changes.say(
            m,
            "ERROR NAME | it follows %s, which is the server with server_id %s there and another one, %s, from here: MPP would take the one for the other | %s",
            address,
            source.serverId(),
            here.get().name(),
            there.isPresent()
                ? "have it follow an address: " + there.get().name()
                : "add the right one: --from HOST:PORT");
      }
    }
  }

  /** An address that means another host wherever it is used. */
  private void loopback() {
    List<Member> here =
        tree.members().stream().filter(m -> Hosts.loopback(m.address().host())).toList();
    if (!here.isEmpty() && here.size() < tree.members().size()) {
      changes.say(
          here,
          "ERROR NAME | the other servers are on other hosts, where this address is not this server | replace it in the file by the address under which they reach it, or --from that one");
    }
  }

  private void families() {
    Map<Boolean, List<Member>> families =
        tree.members().stream()
            .filter(m -> m.portrait().isPresent())
            .collect(Collectors.partitioningBy(m -> m.portrait().orElseThrow().mariaDb()));
    if (families.values().stream().noneMatch(List::isEmpty)) {
      changes.say(
          tree.members(),
          "ERROR FAMILY | MariaDB and MySQL servers follow each other: neither family can follow the other by GTID, so MPP takes one of them only | leave the servers of one family out of the file");
    }
  }

  private void writers() {
    List<Member> writers = tree.members().stream().filter(Member::wrote).toList();
    if (writers.size() > 1) {
      changes.say(
          writers,
          "ERROR TWO_WRITERS | they all take writes now: MPP keeps one server writable, and the writes to the others fail from then on | have every application write to %s, or name another one as primary in the file",
          tree.primary().name());
    } else if (tree.members().stream().noneMatch(Member::writable)
        && tree.primary().problem().isEmpty()) {
      changes.say(
          tree.primary(),
          "WARNING NO_WRITER | no server of the service takes writes now; %s was taken for the primary because the others follow it | look whether that is right",
          tree.primary().name());
    }
  }

  private void writableReplica(Member m) {
    if (m.writable()) {
      boolean mariaDb = m.portrait().orElseThrow().mariaDb();
      String flag = mariaDb ? "read_only" : "super_read_only";
      changes.say(
          m,
          "ERROR WRITABLE_REPLICA | it is a replica and not read-only: what anybody writes there no other server has, and MPP takes over nothing while a second server is writable | SET GLOBAL %s = 1, and %s=1 in the configuration; writers there have to go to %s first",
          flag,
          flag,
          tree.primary().name());
    }
  }

  private void shape() {
    if (tree.circular()) {
      changes.say(
          tree.primary(),
          "OK CIRCULAR | it follows %s although it is the primary: MPP stops that receiver, and gives it a source when the roles change",
          source(tree.primary()));
    }
    for (Member m : tree.replicas()) {
      Member source = tree.sources().get(m);
      if (source != null && !source.equals(tree.primary()) && !tree.circular()) {
        changes.say(
            m,
            "OK CHAIN | it follows the replica %s: MPP has it follow the primary, or the acting server of its own site",
            source.name());
      }
    }
  }

  private String source(Member m) {
    Member source = tree.sources().get(m);
    return source == null ? "nobody" : source.name();
  }
}
