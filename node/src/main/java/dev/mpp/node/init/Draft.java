package dev.mpp.node.init;

import dev.mpp.cli.terminal.Text;
import dev.mpp.core.model.HostText;
import dev.mpp.node.config.yaml.Question;
import dev.mpp.node.mysql.check.Portrait;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The text of a first {@code mpp.yml}. Not thread-safe. */
final class Draft {
  private static final int WIDTH = 100;

  private static final String CHECKPOINTS =
      """

      # What tells a site that it is cut off, and not the others gone. More of them are better
      # (docs/configuration.md). OUTSIDE is the address of a DNS server beyond your own networks;
      # without one, delete this block.
      checkpoints:
      """;

  private static final String DNS =
      """

      # Later, when applications are to find the ACTIVE site by name (docs/applications.md); a load
      # balancer can ask MPP over HTTP instead.
      # dns:
      #   zone: db.example.com
      #   name-servers: # one for each site
      #     - {name: ns1.db.example.com, address: 192.0.2.1}
      #     - {name: ns2.db.example.com, address: 198.51.100.1}
      """;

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
    return new Draft(survey).whole(survey.trees(), survey.advice(), day);
  }

  private String whole(List<Tree> trees, List<String> changes, String day) {
    say(
        "Written by mpp init on %s from servers that ran then; nothing was changed on them. What stands in <...> only you know: mpp node --check --config FILE lists it, line by line. docs/configuration.md explains every key."
            .formatted(day));
    out.append(
        """

        # The ledger and the other sites refuse another name. Do not change it later.
        deployment: mysql
        # Which site this host is. The rest of the file is the same everywhere; or: mpp node --site
        site: %s
        # Without the package: a folder that MPP's user may write.
        # data-dir: /var/lib/mpp

        # How MPP's processes talk to each other. true: in plain text, over a private network or a tunnel.
        # Elsewhere remove this line, take the next one, and make the files with mpp certs.
        insecure: %s
        # tls: {certificate: "tls/{site}.crt", key: "tls/{site}.key", authority: tls/authority.crt}

        sites:
        """
            .formatted(sites.names().getFirst(), Question.INSECURE.token()));
    sites();
    line("\nservices:");
    for (int i = 0; i < trees.size(); i++) {
      service(trees.get(i), i + 1);
    }
    out.append(CHECKPOINTS);
    String probes = "probes: [\"external:dns:" + Question.OUTSIDE.token() + ":default\"]";
    sites.names().forEach(site -> line("  - {site: " + site + ", " + probes + "}"));
    out.append(DNS).append(changes.isEmpty() ? "" : "\n");
    changes.forEach(c -> line(Yaml.comment(c).stripTrailing()));
    return out.toString();
  }

  private void sites() {
    if (sites.guessed()) {
      say(
          "  A guess: servers of one network (/24, IPv6: /64) are at one site. To say it: mpp init --site NAME=HOST,HOST ...");
    }
    say(
        "  The addresses are those of MPP's processes: here on the hosts of the servers; another host of the site does as well.");
    Set<String> taken = new HashSet<>();
    int priority = 100;
    int open = 0;
    for (Map.Entry<String, List<Member>> site : sites.servers().entrySet()) {
      String host = site.getValue().getFirst().host();
      boolean usable = HostText.isLiteral(host) && taken.add(host);
      String address = usable ? Yaml.scalar(host) : Question.MPP_ADDRESS.token(++open);
      line("  - {name: %s, address: %s, priority: %d}".formatted(site.getKey(), address, priority));
      priority = Math.max(10, priority / 2);
    }
    if (sites.names().size() == 2) {
      say(
          "  Two sites that do not hear each other cannot tell which of them is cut off. A third vote can: one small process without MySQL, on a host that fails with neither of them.");
      String name = sites.names().contains("witness") ? "third-vote" : "witness";
      String address = Yaml.scalar(wish.witness().orElse(Question.WITNESS.token()));
      line("  - {name: %s, address: %s, witness: true}".formatted(name, address));
    }
  }

  private void service(Tree tree, int number) {
    String first = wish.service().orElse(Question.SERVICE.token());
    line("  - name: " + Yaml.scalar(number == 1 ? first : Question.SERVICE.token(number)));
    String role = tree.primary().writable() ? " takes the writes today" : " is the primary today";
    String others = String.join(", ", tree.all().stream().skip(1).map(Member::name).toList());
    String followed = others.isEmpty() ? "; nobody follows it." : ", followed by " + others + ".";
    say("    " + tree.primary().name() + role + followed);
    policy(tree);
    tree.account().ifPresent(account -> replication(tree, account));
    say("    MPP's own account on the servers; mpp mysql prepare makes it.");
    String key = wish.asksForKey() ? ", insecure-server-key: true" : "";
    line("    mysql: {user: mpp, password-file: " + Question.PASSWORD_FILE.token() + key + "}");
    line("    sites:");
    int open = 0;
    for (String site : sites.names()) {
      List<Member> here = sites.at(site, tree);
      if (here.isEmpty()) {
        continue;
      }
      line("      - site: " + site);
      if (here.size() > 1 && here.stream().allMatch(m -> HostText.isLiteral(m.host()))) {
        line("        addresses: servers  # DNS names the one that is ACTIVE");
      } else {
        String host = here.getFirst().host();
        // DNS tells the sites apart by their addresses: one of two sites leads to either.
        boolean usable =
            HostText.isLiteral(host)
                && tree.members().stream()
                    .noneMatch(m -> !here.contains(m) && m.host().equals(host));
        String address = usable ? Yaml.scalar(host) : Question.SERVICE_ADDRESS.token(++open);
        line("        addresses: [" + address + "]  # what DNS answers while this site is ACTIVE");
      }
      line("        pool:");
      line("          name: " + (number == 1 ? "" : "service" + number + "_") + site);
      List<Member> able = here.stream().filter(m -> !tree.readOnly().contains(m)).toList();
      line("          primary: " + server(able.getFirst()));
      list("          ", "secondary", able.stream().skip(1));
      list("          ", "read-only", here.stream().filter(tree.readOnly()::contains));
      Stream<Member> followers = tree.followers().keySet().stream();
      list("        ", "followers", followers.filter(m -> sites.of(m, tree).equals(site)));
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
    String own = m.portrait.map(Portrait::host).filter(host -> !host.equals(m.host())).orElse("");
    String note = m.problem.isEmpty() ? own : "not looked at";
    return Yaml.scalar(m.name()) + (note.isEmpty() ? "" : "  " + Yaml.comment(note));
  }

  private void policy(Tree tree) {
    boolean zero = tree.zero(sites);
    String safe = "    A failover loses no confirmed write";
    if (!zero) {
      say(
          "    A failover may lose what had not arrived: rpo: zero is for a second site, or a third server.");
    } else if (!tree.spread(sites)) {
      say(safe + ": each commit waits for a replica.");
    } else if (tree.waits()) {
      say(
          safe
              + ". Commits wait for a replica today (semi-sync); MPP has them wait for one at another site.");
    } else {
      say(
          safe
              + ". For that each commit takes a round trip to another site longer than today. With rpo: availability and semi-sync: false it does not, and a failover may lose what had not arrived.");
    }
    line("    rpo: " + (zero ? "zero" : "availability"));
    line("    semi-sync: " + (zero || tree.waits()));
  }

  private void replication(Tree tree, String account) {
    String which =
        tree.login().filter(s -> s.account().equals(account)).isPresent()
            ? "the account that is in use for it today."
            : "a new account; mpp mysql prepare makes it.";
    say("    MPP says who follows whom, with " + which);
    line("    replication: managed");
    boolean tls = tree.login().map(Portrait.Source::tls).orElse(true);
    line(
        "    replication-account: {user: %s, password-file: %s, tls: %s}%s"
            .formatted(
                Yaml.scalar(account),
                Question.REPLICATION_PASSWORD_FILE.token(),
                tls,
                tls ? "" : " # as today: rows travel unencrypted"));
  }

  /** A comment, broken between words, and indented as the text is. */
  private void say(String indented) {
    String text = indented.stripLeading();
    String indent = " ".repeat(indented.length() - text.length());
    StringBuilder line = new StringBuilder(indent + "#");
    for (String word : Text.clean(text).split(" ", -1)) {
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
