package dev.mpp.node.init;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.config.yaml.Question;
import dev.mpp.node.mysql.check.Portrait;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The text of a first {@code mpp.yml}. Not thread-safe. */
final class Draft {
  private static final int WIDTH = 100;

  private final Sites sites;
  private final Survey.Wish wish;
  private final StringBuilder out = new StringBuilder();

  private Draft(Survey survey) {
    this.sites = survey.sites();
    this.wish = survey.wish();
  }

  /**
   * @param day on which it was written
   */
  static String of(Survey survey, String day) {
    List<Tree> trees = survey.trees();
    List<String> changes = survey.advice();
    Draft draft = new Draft(survey);
    draft.head(day);
    draft.sites();
    draft.line("");
    draft.line("services:");
    for (int i = 0; i < trees.size(); i++) {
      draft.service(trees.get(i), i + 1);
    }
    draft.checkpoints();
    draft.dns();
    if (!changes.isEmpty()) {
      draft.line("");
      changes.forEach(c -> draft.line(Yaml.comment(c).stripTrailing()));
    }
    return draft.out.toString();
  }

  private void head(String day) {
    say(
        "Written by mpp init on "
            + day
            + " from servers that ran then; nothing was changed on them. What stands in <...> only"
            + " you know: mpp node --check --config FILE lists it, line by line."
            + " docs/configuration.md explains every key.");
    line("");
    say("The ledger and the other sites refuse another name. Do not change it later.");
    line("deployment: mysql");
    say(
        "Which site this host is. The rest of the file is the same everywhere; or: mpp node"
            + " --site");
    line("site: " + sites.names().getFirst());
    line("");
    say(
        "How MPP's processes talk to each other. true: in plain text, over a private network or a"
            + " tunnel. Elsewhere remove this line, take the next one, and make the files with mpp"
            + " certs.");
    line("insecure: " + Question.INSECURE.token());
    line(
        "# tls: {certificate: \"tls/{site}.crt\", key: \"tls/{site}.key\", authority:"
            + " tls/authority.crt}");
  }

  private void sites() {
    line("");
    line("sites:");
    if (sites.guessed()) {
      say(
          "  ",
          "A guess: servers of one network (/24, IPv6: /64) are at one site. To say it: mpp init"
              + " --site NAME=HOST,HOST ...");
    }
    say(
        "  ",
        "The addresses are those of MPP's processes: here on the hosts of the servers; another host"
            + " of the site does as well.");
    Set<String> taken = new HashSet<>();
    int priority = 100;
    int open = 0;
    for (String name : sites.names()) {
      String host = Objects.requireNonNull(sites.servers().get(name)).getFirst().address().host();
      boolean usable = Hosts.literal(host) && taken.add(host);
      line(
          "  - {name: %s, address: %s, priority: %d}"
              .formatted(
                  name, usable ? Yaml.scalar(host) : Question.MPP_ADDRESS.token(++open), priority));
      priority = Math.max(10, priority / 2);
    }
    if (sites.names().size() == 2) {
      say(
          "  ",
          "Two sites that do not hear each other cannot tell which of them is cut off. A third vote"
              + " can: one small process without MySQL, on a host that fails with neither of"
              + " them.");
      line(
          "  - {name: %s, address: %s, witness: true}"
              .formatted(
                  sites.names().contains("witness") ? "third-vote" : "witness",
                  Yaml.scalar(wish.witness().orElse(Question.WITNESS.token()))));
    }
  }

  private void service(Tree tree, int number) {
    String name =
        number == 1
            ? wish.service().orElse(Question.SERVICE.token())
            : Question.SERVICE.token(number);
    line("  - name: " + Yaml.scalar(name));
    say(
        "    ",
        tree.primary().name()
            + (tree.primary().writable() ? " takes the writes today" : " is the primary today")
            + (tree.all().size() == 1
                ? "; nobody follows it."
                : ", followed by "
                    + String.join(", ", tree.all().stream().skip(1).map(Member::name).toList())
                    + "."));
    policy(tree);
    Policy.account(tree).ifPresent(account -> replication(tree, account));
    say("    ", "MPP's own account on the servers; mpp mysql prepare makes it.");
    line(
        "    mysql: {user: mpp, password-file: "
            + Question.PASSWORD_FILE.token()
            + (wish.asksForKey() ? ", insecure-server-key: true}" : "}"));
    line("    sites:");
    int open = 0;
    for (String site : sites.names()) {
      List<Member> here = sites.at(site, tree);
      if (here.isEmpty()) {
        continue;
      }
      line("      - site: " + site);
      if (here.size() > 1 && here.stream().allMatch(m -> Hosts.literal(m.address().host()))) {
        line("        addresses: servers  # DNS names the one that is ACTIVE");
      } else {
        String host = here.getFirst().address().host();
        // DNS tells the sites apart by their addresses: one of two sites leads to either.
        boolean usable =
            Hosts.literal(host)
                && tree.members().stream()
                    .noneMatch(m -> !here.contains(m) && m.address().host().equals(host));
        line(
            "        addresses: [%s]  # what DNS answers while this site is ACTIVE"
                .formatted(usable ? Yaml.scalar(host) : Question.SERVICE_ADDRESS.token(++open)));
      }
      line("        pool:");
      line("          name: " + (number == 1 ? "" : "service" + number + "_") + site);
      List<Member> able = here.stream().filter(m -> !tree.readOnly().contains(m)).toList();
      line("          primary: " + server(able.getFirst()));
      list("          ", "secondary", able.stream().skip(1));
      list("          ", "read-only", here.stream().filter(tree.readOnly()::contains));
      list(
          "        ",
          "followers",
          tree.followers().keySet().stream().filter(m -> sites.of(m, tree).equals(site)));
    }
  }

  /** Nothing where there is no server. */
  private void list(String indent, String key, Stream<Member> servers) {
    List<String> lines = servers.map(m -> indent + "  - " + server(m)).toList();
    if (!lines.isEmpty()) {
      line(indent + key + ":");
      lines.forEach(this::line);
    }
  }

  private static String server(Member m) {
    NodeAddress address = m.address();
    String host = m.portrait().map(Portrait::host).orElse("");
    return Yaml.scalar(address.toString())
        + (m.problem().isEmpty()
            ? host.isEmpty() || host.equals(address.host()) ? "" : "  " + Yaml.comment(host)
            : "  # not looked at");
  }

  private void policy(Tree tree) {
    boolean zero = Policy.zero(tree, sites);
    if (!zero) {
      say(
          "    ",
          "A failover may lose what had not arrived: rpo: zero is for a second site, or a third server.");
    } else if (sites.names().size() == 1) {
      say("    ", "A failover loses no confirmed write: each commit waits for a replica.");
    } else if (Policy.waits(tree)) {
      say(
          "    ",
          "A failover loses no confirmed write. Commits wait for a replica today (semi-sync); MPP"
              + " has them wait for one at another site.");
    } else {
      say(
          "    ",
          "A failover loses no confirmed write. For that each commit takes a round trip to another"
              + " site longer than today. With rpo: availability and semi-sync: false it does not,"
              + " and a failover may lose what had not arrived.");
    }
    line("    rpo: " + (zero ? "zero" : "availability"));
    line("    semi-sync: " + Policy.semiSync(tree, sites));
  }

  private void replication(Tree tree, String account) {
    Optional<Portrait.Source> today = tree.login().filter(s -> s.account().equals(account));
    say(
        "    ",
        "MPP says who follows whom, with "
            + (today.isPresent()
                ? "the account that is in use for it today."
                : "a new account; mpp mysql prepare makes it."));
    line("    replication: managed");
    line(
        "    replication-account: {user: %s, password-file: %s, tls: %s}"
            .formatted(
                Yaml.scalar(account),
                Question.REPLICATION_PASSWORD_FILE.token(),
                tree.login().map(Portrait.Source::tls).orElse(true)));
  }

  private void checkpoints() {
    line("");
    say(
        "What tells a site that it is cut off, and not the others gone. More of them are better"
            + " (docs/configuration.md).");
    line("checkpoints:");
    for (String site : sites.names()) {
      line(
          "  - {site: %s, probes: [\"external:dns:%s:default\"]}"
              .formatted(site, Question.OUTSIDE.token()));
    }
  }

  private void dns() {
    line("");
    say(
        "Later, when applications are to find the ACTIVE site by name (docs/applications.md); a load"
            + " balancer can ask MPP over HTTP instead.");
    line("# dns:");
    line("#   zone: db.example.com");
    line("#   name-servers: [{name: ns1.db.example.com, address: 192.0.2.1}]");
  }

  private void say(String text) {
    say("", text);
  }

  /** A comment, broken between words. */
  private void say(String indent, String text) {
    List<String> words = new ArrayList<>(List.of(Yaml.comment(text).substring(2).split(" ", -1)));
    StringBuilder line = new StringBuilder(indent + "#");
    for (String word : words) {
      if (line.length() + word.length() + 1 > WIDTH) {
        line(line.toString());
        line = new StringBuilder(indent + "#");
      }
      line.append(' ').append(word);
    }
    line(line.toString());
  }

  private void line(String text) {
    out.append(text).append('\n');
  }
}
