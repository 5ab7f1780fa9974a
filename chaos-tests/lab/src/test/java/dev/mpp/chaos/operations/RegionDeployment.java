package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.OperationsLab.await;
import static dev.mpp.chaos.operations.ProfileDeployment.ADMIN_PASSWORD;
import static dev.mpp.chaos.operations.ProfileDeployment.INSTALL_GUIDE;
import static dev.mpp.chaos.operations.ProfileDeployment.readCommand;
import static java.util.stream.Collectors.joining;

import dev.mpp.chaos.lab.ServiceEndpoints;
import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.operations.OperationsLab.Invocation;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Sites with one ordinary server each in two regions, and a witness, as {@code mpp init} sets them
 * up. The regions and the witness are 80 ms apart. Not thread-safe.
 */
final class RegionDeployment {

  static final Duration ROUND_TRIP = Duration.ofMillis(80);
  static final String SERVICE = "db.example.com";
  static final String ADMIN = " --admin root" + ADMIN_PASSWORD;

  /** The options of {@code mpp init} that put all four sites into their regions. */
  static final String TWO_REGIONS = "--region a=a1,a2 --region b=b1,b2";

  private static final int STATUS_OK = 0;
  private static final int STATUS_OBSERVING = 3;

  /** A site with a server. The letter is its region. */
  enum Site {
    A1(Host.SITE1),
    A2(Host.NEW_SERVER),
    B1(Host.SITE2_SERVER),
    B2(Host.SITE2_NODE);

    final Host host;

    Site(Host host) {
      this.host = host;
    }

    Site neighbour() {
      return values()[ordinal() ^ 1];
    }

    /** Returns the site with the same number in the other region. */
    Site distant() {
      return values()[ordinal() ^ 2];
    }

    List<Site> region() {
      return List.of(this, neighbour());
    }

    String serverAddress() {
      return host.address + ":3306";
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final OperationsLab lab;
  private final List<Site> sites;
  private final Map<Site, DatabaseServer> servers = new EnumMap<>(Site.class);
  private final Map<Host, Invocation> nodes = new EnumMap<>(Host.class);

  private RegionDeployment(OperationsLab lab, List<Site> sites) {
    this.lab = lab;
    this.sites = sites;
  }

  /**
   * Starts a deployment whose first site is ACTIVE, runs the scenario, and stops all processes.
   *
   * @param initOptions further options of {@code mpp init}
   */
  static void run(
      Path directory,
      InstalledServer installed,
      List<Site> sites,
      String initOptions,
      Consumer<RegionDeployment> scenario) {
    LabDirectory folder = new LabDirectory(directory);
    try (var lab = new OperationsLab(folder, installed, new LabConsole(System.out))) {
      var deployment = new RegionDeployment(lab, sites);
      lab.createHosts();
      lab.separateSubnets(ROUND_TRIP);
      try {
        deployment.startServers(folder, installed);
        deployment.install(initOptions);
        scenario.accept(deployment);
      } catch (RuntimeException | AssertionError e) {
        deployment.logDiagnostics();
        throw e;
      }
    }
    LabDirectory.deleteRecursively(directory);
  }

  private void startServers(LabDirectory folder, InstalledServer installed) {
    for (Site site : sites) {
      var server =
          new DatabaseServer(
                  folder, lab.databaseHost(site.host), "", 3306, site.ordinal() + 1, installed)
              .withoutMppSetup();
      servers.put(site, server);
      if (site == sites.getFirst()) {
        server.initialize();
      } else {
        server.writeOptionFile();
        server(sites.getFirst()).copyTo(server);
      }
      server.appendOptions(server.flavor().pick("log_slave_updates", ""));
      if (Boolean.getBoolean("regions.compressed") && Site.B1.region().contains(site)) {
        server.appendOptions(server.flavor().pick("slave", "replica") + "_compressed_protocol=ON");
      }
      var _ = server.includeOptionDirectory();
    }
    servers.values().parallelStream().forEach(DatabaseServer::start);
    for (Site site : sites.subList(1, sites.size())) {
      DatabaseServer replica = server(site);
      replica.configureSource(sites.getFirst().host.address);
      replica.run(replica.flavor().translate("SET GLOBAL read_only = 1;\nSTART SLAVE;\n"));
      await(site + " replicates", () -> ProfileDeployment.isReplicating(replica));
    }
  }

  private void install(String initOptions) {
    Site first = sites.getFirst();
    runCommand(
        first,
        "mpp init --from %s %s --witness %s --service %s --out /root/mpp-bundles --no-checkpoints --accept-new --replication-password-file /root/.mysql-repl%s %s"
            .formatted(
                first.serverAddress(),
                sites.stream().map(s -> "--site " + s + "=" + s.host.address).collect(joining(" ")),
                Host.WITNESS.address,
                SERVICE,
                ADMIN,
                initOptions),
        1);
    Path bundles = lab.file(first.host, "mpp-bundles");
    Map<Host, String> names = new EnumMap<>(Map.of(Host.WITNESS, "witness"));
    for (Site site : sites) {
      names.put(site.host, site.toString());
      SystemCommands.run(
          "cp", "-aT", bundles + "/operator", lab.file(site.host, ".mpp").toString());
    }
    installConfig(
        names.keySet().stream(), host -> "'" + bundles + "/hosts/" + names.get(host) + "'");
    runCommand(first, readCommand(INSTALL_GUIDE, "mpp mysql prepare"), 1);
    for (Host host : names.keySet()) {
      nodes.put(host, lab.start(host, readCommand(INSTALL_GUIDE, "mpp node")));
    }
    awaitStatus(STATUS_OBSERVING);
    await("the service is managed", () -> succeeds(first, "mpp service manage --reason adopted"));
    installConfig(sites.stream().map(site -> site.host), _ -> "");
    awaitOk();
  }

  private void installConfig(Stream<Host> hosts, Function<Host, String> bundle) {
    hosts
        .map(host -> lab.start(host, "mpp config install --user root " + bundle.apply(host)))
        .toList()
        .forEach(install -> lab.finish(install, 0));
  }

  OperationsLab lab() {
    return lab;
  }

  DatabaseServer server(Site site) {
    return servers.get(site);
  }

  /** Returns the application's view of the servers. */
  ServiceEndpoints endpoints() {
    return lab.endpoints()
        .withServers(sites.stream().map(site -> lab.databaseHost(site.host)).toList());
  }

  /** Waits until exactly one server is writable, and returns its site. */
  Site awaitWriter() {
    await("a server is writable", () -> findWriter().isPresent());
    return findWriter().orElseThrow();
  }

  Optional<Site> findWriter() {
    List<Site> writable = sites.stream().filter(site -> server(site).isWritable()).toList();
    return writable.size() == 1 ? Optional.of(writable.getFirst()) : Optional.empty();
  }

  /** Returns whether the given site's server, and no other, sends semi-sync ACKs. */
  boolean isOnlySemiSyncReplica(Site replica) {
    return sites.stream().allMatch(site -> server(site).isSendingAcks() == (site == replica));
  }

  /** Kills the site's node and server at once. */
  void powerOff(Site site) {
    nodes.get(site.host).process().kill();
    server(site).kill();
  }

  void powerOn(Site site) {
    server(site).start();
    startNode(site);
  }

  ChildProcess nodeProcess(Site site) {
    return nodes.get(site.host).process();
  }

  void killNode(Site site) {
    nodes.get(site.host).process().kill();
  }

  void startNode(Site site) {
    String command = nodes.get(site.host).command().replace(" --bootstrap", "");
    nodes.put(site.host, lab.start(site.host, command));
  }

  /**
   * Cuts the site's region off from the other region and from the witness, but not from clients.
   */
  void isolateRegion(Site member) {
    for (Site site : member.region()) {
      member.distant().region().forEach(other -> lab.cut(site.host, other.host));
      lab.cut(site.host, Host.WITNESS);
    }
  }

  String runCommand(Site site, String command, int maxExitCode) {
    return lab.finish(lab.start(site.host, command), maxExitCode);
  }

  boolean succeeds(Site site, String command) {
    Invocation invocation = lab.start(site.host, command);
    lab.finish(invocation, Integer.MAX_VALUE);
    return invocation.process().exitCode() == 0;
  }

  void awaitOk() {
    awaitStatus(STATUS_OK);
  }

  private void awaitStatus(int status) {
    await(
        "mpp_service_status is " + status + " on all nodes",
        () -> nodes.keySet().stream().allMatch(host -> lab.hasServiceStatus(host, status)));
  }

  private void logDiagnostics() {
    nodes
        .values()
        .forEach(node -> System.out.println(node.log() + "\n" + LabDirectory.tail(node.log(), 40)));
    sites.stream()
        .filter(site -> nodes.containsKey(site.host) && nodes.get(site.host).process().isAlive())
        .reduce((_, last) -> last)
        .ifPresent(site -> runCommand(site, "mpp status --all", Integer.MAX_VALUE));
  }
}
