package dev.mpp.chaos.applications;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.applications.Applications.Incident;
import dev.mpp.chaos.applications.Client.Way;
import dev.mpp.chaos.lab.Case;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.lab.Listed;
import dev.mpp.chaos.lab.Load;
import dev.mpp.chaos.lab.Production;
import dev.mpp.chaos.lab.Report;
import dev.mpp.chaos.lab.Run;
import dev.mpp.chaos.lab.Script;
import dev.mpp.chaos.lab.Table;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Machine;
import dev.mpp.chaos.process.Mpp;
import dev.mpp.chaos.process.Trouble;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Gatherers;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ./mpp chaos applications}. */
@Command(
    name = "applications",
    mixinStandardHelpOptions = true,
    description = {
      "Real programs with the connection pools that people have write to a lab while it is broken:"
          + " how long until the writes of each succeed again, by the programs' own lines.",
      "They find the service by DNS, through a resolver of this run, or go through a balancer with"
          + " the configuration that mpp integrations writes. Each fault is repeated until all have"
          + " met it, two for each processor at a time. Needs root."
    })
public final class ApplicationsCommand implements Callable<Integer> {
  public static final List<? extends Listed> INCIDENTS = Applications.INCIDENTS;

  /** More programs at a time would measure this machine, and not MPP. */
  private static final int TOGETHER = 2 * Runtime.getRuntime().availableProcessors();

  @Option(
      names = "--clients",
      split = ",",
      paramLabel = "CLIENT",
      description =
          "hikari-mysql, hikari-mariadb, tomcat, c3p0, r2dbc-mariadb, r2dbc-mysql, hikari-settings,"
              + " sqlalchemy, mysql2, go, php-request, php-worker through dnsmasq;"
              + " unbound, bind, haproxy, ldirectord with"
              + " sqlalchemy behind them (default: all)")
  private List<String> clients = List.of();

  @Option(
      names = "--faults",
      split = ",",
      paramLabel = "FAULT",
      description =
          "switchover, kill-database, restart-database, kill-mpp, freeze-mpp, restart-mpp,"
              + " site-lost (default: all)")
  private List<String> faults = List.of();

  @Option(
      names = "--prepare",
      description = "only fetch the programs' libraries, for a run where no registry is reached")
  private boolean prepare;

  @Mixin private LabOptions options = new LabOptions();

  @Override
  public Integer call() {
    var wanted = Trouble.unlessNamed("client", List.of(Client.values()), Client::label, clients);
    var incidents = Trouble.unlessNamed("fault", Applications.INCIDENTS, Incident::label, faults);
    if (!Machine.ROOT) {
      throw new Trouble(
          "only root may give a program another resolver", "sudo ./mpp chaos applications");
    }
    Folder home = Lab.usualFolder();
    Programs programs = new Programs(home.resolve("applications/clients"), home.children());
    Map<Client, String> missing = programs.prepare(wanted);
    missing.forEach((client, why) -> options.note("skipped: " + client.label() + "; " + why));
    if (prepare) {
      return missing.isEmpty() ? 0 : 1;
    }
    List<Client> able = wanted.stream().filter(client -> !missing.containsKey(client)).toList();
    Set<Way> ways = EnumSet.of(Way.DNS);
    able.forEach(client -> ways.add(client.way));
    // dnsmasq.conf requires this setting; the other resolvers accept either value.
    Production production = Production.network(3).with("stale", "refused");
    try (Lab demo = options.lab(production, Mpp.Program.installed(Mpp.SMALL))) {
      new Surroundings(demo, home.resolve("applications/integrations"), options::note).start(ways);
      // The programs are the load; these two say that the deployment is whole, and count rows.
      Load.Clients two = new Load.Clients(2, 0, true);
      List<Script> scripts = new ArrayList<>();
      for (Incident incident : incidents) {
        Case one = new Case(incident.label(), incident.text()).by(incident.injury());
        for (List<Client> some : able.stream().gather(Gatherers.windowFixed(TOGETHER)).toList()) {
          scripts.add(
              one.tried(two, _ -> List.of(new Applications(demo, programs, some, incident))));
        }
      }
      return options.play(demo, scripts, reports -> options.note(table(reports, able)));
    }
  }

  /** Of the first run of each. */
  private static String table(List<Report> reports, List<Client> clients) {
    List<ObjectNode> rows = new ArrayList<>();
    for (Client client : clients) {
      rows.add(Table.row("client", client.label()));
      for (Report report : reports) {
        cell(report.runs().getFirst(), client.label())
            .ifPresent(text -> rows.getLast().put(report.script(), text));
      }
    }
    return "Seconds until writes succeed again (failed writes)\n" + Table.text(rows);
  }

  private static Optional<String> cell(Run run, String client) {
    OptionalLong back = run.figure(client);
    String seconds =
        back.isEmpty() ? "never" : String.format(Locale.ROOT, "%.1f", back.getAsLong() / 1e3);
    long failed = run.figure(client + " failed").orElse(0);
    return Optional.of(seconds + " (" + failed + ")")
        .filter(_ -> run.figures().containsKey(client));
  }
}
