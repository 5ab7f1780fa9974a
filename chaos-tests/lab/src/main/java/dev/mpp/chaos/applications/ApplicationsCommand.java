package dev.mpp.chaos.applications;

import dev.mpp.chaos.lab.ChaosScript;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.ListedCase;
import dev.mpp.chaos.lab.Workload;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code ./mpp chaos applications} command, which measures faults at real applications. */
@Command(
    name = "applications",
    mixinStandardHelpOptions = true,
    description = {
      "Inject faults while Zabbix and common connection pools write with their factory settings,"
          + " and report what each application experienced. Every client uses every route at the"
          + " same time. Requires root.",
      "The command fails if an application behind the router exits, hangs, sees a read-only error,"
          + " or loses or doubles a value, or if a pool pauses over a second longer than the server."
    })
public final class ApplicationsCommand implements Callable<Integer> {
  public static final List<? extends ListedCase> FAULTS = List.of(ApplicationFault.values());

  private static final Duration ROUND_TRIP = Duration.ofMillis(20);

  /** The checker's own clients, which probe the servers and follow DNS. */
  private static final Workload.Clients CHECK_CLIENTS = new Workload.Clients(1, 0, true);

  @Option(
      names = "--clients",
      split = ",",
      paramLabel = "CLIENT",
      defaultValue = "zabbix,hikari-mysql,sqlalchemy,mysql2,go,php-request",
      description =
          "Default: ${DEFAULT-VALUE}. Others: hikari-mariadb, hikari-srv, tomcat, c3p0,"
              + " r2dbc-mariadb, r2dbc-mysql, php-worker.")
  private List<String> clients = List.of();

  @Option(
      names = "--routes",
      split = ",",
      paramLabel = "ROUTE",
      defaultValue = "router,router-tls,dns,haproxy",
      description =
          "Default: ${DEFAULT-VALUE}. dns uses Unbound. Others: dnsmasq, bind, ldirectord.")
  private List<String> routes = List.of();

  @Option(
      names = "--faults",
      split = ",",
      paramLabel = "FAULT",
      defaultValue = "switchover,crash,frozen-server,partition,lost-uplink,lost-site",
      description = "Default: ${DEFAULT-VALUE}. 'mpp chaos list' has the others.")
  private List<String> faults = List.of();

  @Option(
      names = "--recommended-settings",
      description =
          "Give the pools the settings that the manual recommends without the router. They must"
              + " then recover on every route.")
  private boolean recommendedSettings;

  @Option(
      names = "--prepare",
      description = "Only download the applications' libraries, for a later offline run.")
  private boolean prepare;

  @Mixin private LabOptions options = new LabOptions();

  @Override
  public Integer call() {
    List<ApplicationFault> chosenFaults =
        LabException.requireByLabel(
            "fault", List.of(ApplicationFault.values()), ApplicationFault::label, faults);
    List<Route> chosenRoutes =
        LabException.requireByLabel("route", List.of(Route.values()), Route::label, routes).stream()
            .distinct()
            .toList();
    List<PoolClient> pools = choosePools();
    boolean withZabbix = clients.contains(ZabbixServer.LABEL);
    LabDirectory home = Lab.defaultFolder();
    ClientPrograms programs = new ClientPrograms(home.resolve("applications/clients"));
    requirePrograms(programs.prepare(pools), withZabbix, chosenRoutes);
    if (prepare) {
      return 0;
    }
    options.enforceSpeedTargets();
    LabNode.Program node = LabNode.Program.installed(LabNode.SMALL_JVM_OPTIONS);
    try (Lab lab =
        Lab.inNamespaces(
            topologyFor(chosenRoutes),
            options.server,
            _ -> node,
            created -> ApplicationServers.initialize(created, chosenRoutes, withZabbix))) {
      lab.awaitReady();
      ApplicationHost host = ApplicationHost.create(lab, home.resolve("applications/logs"));
      new RoutingServices(lab, host.network(), home.resolve("applications/routes"), options::note)
          .start(chosenRoutes);
      List<Application> applications = new ArrayList<>();
      for (Route route : chosenRoutes) {
        if (withZabbix) {
          applications.add(new ZabbixServer(host, route));
        }
        pools.stream()
            .filter(pool -> pool.canUse(route))
            .map(pool -> new PoolApplication(host, route, pool, programs, recommendedSettings))
            .forEach(applications::add);
      }
      applications.forEach(lab::closeWithLab);
      return options.runScripts(
          lab, chosenFaults.stream().map(fault -> script(fault, host, applications)).toList());
    }
  }

  private List<PoolClient> choosePools() {
    List<String> labels =
        Stream.concat(
                Stream.of(ZabbixServer.LABEL),
                Stream.of(PoolClient.values()).map(PoolClient::label))
            .toList();
    List<String> chosen = LabException.requireByLabel("client", labels, label -> label, clients);
    return Stream.of(PoolClient.values()).filter(pool -> chosen.contains(pool.label())).toList();
  }

  /** Throws with every remedy if a program is missing, because a partial run proves less. */
  private static void requirePrograms(
      Map<PoolClient, String> missingPools, boolean withZabbix, List<Route> routes) {
    List<String> remedies = new ArrayList<>();
    missingPools.forEach((pool, remedy) -> remedies.add(pool.label() + ": " + remedy));
    ZabbixServer.missingToolHint().filter(_ -> withZabbix).ifPresent(remedies::add);
    routes.stream().map(Route::missingToolHint).flatMap(Optional::stream).forEach(remedies::add);
    if (!remedies.isEmpty()) {
      throw new LabException(
          "programs are missing; install them, or choose others with --clients and --routes",
          String.join("\n", remedies));
    }
  }

  /** Returns the default deployment, which {@code mpp init} sets up. */
  private static LabTopology topologyFor(List<Route> routes) {
    LabTopology topology =
        LabTopology.ofSites(3)
            .withRejoinAccount(true)
            .withLayout(new LabTopology.Layout(true, ROUND_TRIP));
    // dnsmasq.conf requires this setting.
    return routes.contains(Route.DNSMASQ) ? topology.withSetting("stale", "refused") : topology;
  }

  private ChaosScript script(
      ApplicationFault fault, ApplicationHost host, List<Application> applications) {
    return new ChaosScript(
        fault.label(),
        CHECK_CLIENTS,
        false,
        List.of(),
        scene ->
            new ApplicationsTrial(
                scene, fault, host, applications, recommendedSettings, options::note));
  }
}
