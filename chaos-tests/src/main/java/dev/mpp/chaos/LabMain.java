package dev.mpp.chaos;

import dev.mpp.chaos.applications.ApplicationsCommand;
import dev.mpp.chaos.bench.CostCommand;
import dev.mpp.chaos.bench.StrangersCommand;
import dev.mpp.chaos.broken.ForgetfulNode;
import dev.mpp.chaos.firstday.FirstDayCommand;
import dev.mpp.chaos.lab.Case;
import dev.mpp.chaos.lab.Cases;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.lab.Production;
import dev.mpp.chaos.lab.Resolvers;
import dev.mpp.chaos.lab.Soak;
import dev.mpp.chaos.process.Mpp;
import dev.mpp.chaos.process.Mpp.Program;
import dev.mpp.chaos.process.Trouble;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ./mpp chaos}. */
@Command(
    name = "mpp chaos",
    mixinStandardHelpOptions = true,
    description = {
      "Real sites under real partitions, in network namespaces of this machine; needs root.",
      "Each case breaks something under load, and a judge whose way to the servers is never cut"
          + " says what came of it. See docs/testing.md; mpp chaos list has the cases."
    },
    subcommands = {
      CostCommand.class,
      StrangersCommand.class,
      FirstDayCommand.class,
      ApplicationsCommand.class
    })
public final class LabMain implements Callable<Integer> {
  @Parameters(
      arity = "0..*",
      paramLabel = "CASE",
      description =
          "of those of mpp chaos list, one after the other on one lab; failures, servers and"
              + " switchover-faults are all of a kind; by-hand plays random combinations;"
              + " soak a fault every three minutes")
  private List<String> names = List.of();

  @Option(
      names = "--sites",
      defaultValue = "3",
      description = "two data sites and 1 to 5 witnesses: 3 to 7 (default: ${DEFAULT-VALUE})")
  private int sites;

  @Option(
      names = "--servers",
      defaultValue = "2",
      description =
          "at each site, 1 to 9, in cases with several servers (default: ${DEFAULT-VALUE})")
  private int servers;

  @Option(
      names = "--data-sites",
      defaultValue = "2",
      description =
          "sites with servers, 2 to 7; any case with --servers 1 (default: ${DEFAULT-VALUE})")
  private int dataSites;

  @Option(
      names = "--writers",
      defaultValue = "4",
      description =
          "clients that follow DNS and write; one more beside each server is never cut off"
              + " (default: ${DEFAULT-VALUE})")
  private int writers;

  @Option(
      names = "--resolvers",
      description = {
        "a real unbound among the clients and one inside the site that is lost: neither may keep"
            + " that site's address beyond its lease.",
        "With isolate-active, kill-active, kill-active-node, freeze-active-node"
      })
  private boolean resolvers;

  @Option(
      names = "--forgetful",
      description =
          "by-hand with a deliberate bug: MPP does not see what happened to a relay log, nor what a"
              + " replica leaves out. Then rows must be missing")
  private boolean forgetful;

  @Mixin private LabOptions options = new LabOptions();

  private LabMain() {}

  /** See the class. */
  public static void main(String[] args) {
    System.exit(LabOptions.execute(new CommandLine(new LabMain()), args));
  }

  @Override
  public Integer call() {
    if (names.isEmpty() || sites < 3 || sites > 7 || writers < 1) {
      throw new Trouble(
          "it needs a CASE, 3 to 7 --sites and one of the --writers", "./mpp chaos list has them");
    }
    Production usual = Production.network(sites);
    if (names.equals(List.of("by-hand"))) {
      Program node =
          forgetful ? Program.of(ForgetfulNode.class.getName(), Mpp.SMALL) : Program.small();
      return options.playOnNewOnes(
          Cases.BY_HAND, play -> options.within(usual.with("hold-down", "2s"), node, play::play));
    }
    if (names.equals(List.of("soak"))) {
      return options.within(
          usual.withServers(2),
          Program.installed(Mpp.SMALL),
          lab -> options.play(lab, List.of(new Soak(writers))));
    }
    List<Case> chosen = Cases.named(names);
    if (dataSites != 2 || chosen.stream().anyMatch(Cases.SERVERS::contains)) {
      boolean fits = dataSites >= 2 && dataSites <= 7 && servers <= 9 && servers * dataSites >= 3;
      if (!(Cases.SERVERS.containsAll(chosen) || servers == 1) || !fits) {
        throw new Trouble(
            "2 to 7 --data-sites need 3 servers or more; with several at a site only the cases of"
                + " servers are played",
            "the first ones: ./mpp chaos servers");
      }
      // Hundreds of runs: nodes start with their archive of classes, and servers return sooner.
      Production several = usual.withDataSites(dataSites).withServers(servers);
      return play(several.with("hold-down", "2s"), Program.installed(Mpp.SMALL), chosen);
    }
    if (resolvers) {
      resolversFit(chosen);
    }
    // With the longest TTL that is allowed nothing but the lease bounds what resolvers keep.
    Production production = resolvers ? usual.with("ttl", "" + Production.LEASE) : usual;
    return play(
        Cases.needSmallDisks(chosen) ? production.withSmallDisks() : production,
        Program.small(),
        chosen);
  }

  private int play(Production production, Program node, List<Case> chosen) {
    return options.within(
        production,
        node,
        lab ->
            options.play(
                lab, chosen.stream().map(one -> Cases.runs(one, writers, resolvers)).toList()));
  }

  private static void resolversFit(List<Case> chosen) {
    for (Case one : chosen) {
      if (!one.endsLease()) {
        throw new Trouble(
            "--resolvers with %s: no lease runs out there".formatted(one.label()),
            Cases.SITES.stream()
                .filter(Case::endsLease)
                .map(Case::label)
                .collect(Collectors.joining(", ", "cases for it: ", "")));
      }
    }
    Resolvers.unbound();
  }

  @Command(name = "list", description = "The cases: what is done, and what must come of it.")
  int list() {
    Cases.all()
        .forEach(
            one ->
                LabOptions.ANSWER.printf(
                    "%-20s %s%n%21s%s%n", one.label(), one.text(), "", one.expects()));
    LabOptions.ANSWER.println(
        "\nand by-hand, soak, applications, first-day, cost, strangers: --help has more;"
            + " bad lines between sites, and containers: lab/run --help");
    return 0;
  }
}
