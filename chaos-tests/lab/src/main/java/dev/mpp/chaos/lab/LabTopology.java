package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LocalPorts;
import dev.mpp.chaos.process.Template;
import dev.mpp.core.Buildable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Describes a lab deployment before any fault is injected.
 *
 * @param service the service name, which has its own DNS zone
 * @param serviceCount the number of services; see {@link #withServices}
 * @param serversPerSite the number of database servers at each site
 * @param disks the storage that the sites use
 * @param settings overrides for the default values of the configuration template
 * @param layout where the processes run, and how the servers are set up
 */
@Buildable
public record LabTopology(
    List<LabSite> sites,
    LabPorts ports,
    String service,
    int serviceCount,
    int serversPerSite,
    Disks disks,
    Map<String, String> settings,
    Layout layout)
    implements LabTopologyBuilder.With {
  public static final String SERVICE = "db.example.com";

  /** The lease duration of the default profile. */
  public static final int LEASE_SECONDS = 6;

  private static final String NO_INDEPENDENT_PATHS = "no-independent-paths";

  private static final String NO_FAILSAFE = "    failsafe: false";
  private static final String REJOIN = "rejoin";
  private static final String AUTOMATIC = "automatic";

  private static final String FLEET = "fleet";
  private static final int FIRST_FLEET_PORT = 20_000;

  static final String POLL = "{interval: 1s, retry-interval: 200ms, timeout: 700ms}";

  /**
   * The storage layout: the lab's shared disk, a small fillable disk per server, a freezable disk
   * per server, or a freezable disk per site.
   */
  public enum Disks {
    SHARED,
    SMALL,
    PER_SERVER,
    PER_SITE
  }

  /** One service, with one server at each site that is no witness. */
  public LabTopology(List<LabSite> sites, LabPorts ports, String service) {
    this(sites, ports, service, 1, 1, Disks.SHARED, Map.of(), Layout.COLOCATED);
  }

  /**
   * Where the processes run, and how the servers are set up.
   *
   * @param documented every server has its own host and is set up by {@link GuidedInstallation};
   *     otherwise a site's processes share a host and are set up from templates
   * @param roundTrip added latency between any two sites; zero for none
   */
  public record Layout(boolean documented, Duration roundTrip) {
    static final Layout COLOCATED = new Layout(false, Duration.ZERO);
  }

  /** The addresses of a site's servers, in pool order. */
  List<String> serverAddresses(LabSite site) {
    return layout.documented()
        ? site.serverAddresses(serversPerSite + 1).subList(1, serversPerSite + 1)
        : site.serverAddresses(serversPerSite);
  }

  /**
   * Returns a topology for namespaces or containers, with two data sites and the remaining sites as
   * witnesses.
   */
  public static LabTopology ofSites(int sites) {
    return new LabTopology(LabSite.forNetwork(sites, 2), LabPorts.DEFAULT, SERVICE);
  }

  /** Returns a topology with this many data sites, plus a witness if that number is even. */
  public static LabTopology ofDataSites(int count) {
    return new LabTopology(LabSite.forNetwork(count | 1, count), LabPorts.DEFAULT, SERVICE);
  }

  public static LabTopology demo(LabPorts ports) {
    return new LabTopology(LabSite.DEMO, ports, SERVICE).withSetting("deployment", "demo");
  }

  /**
   * Returns a copy with this many servers per site. MPP manages replication unless there are
   * exactly two in total.
   */
  public LabTopology withServers(int count) {
    LabTopology resized = withServersPerSite(count);
    return count * dataSites().size() == 2
        ? resized.withSetting("replication", "")
        : resized.withManagedReplication();
  }

  /** Returns a copy in which MPP knows the replication account, as after {@code mpp init}. */
  public LabTopology withManagedReplication() {
    return withSetting(
        "replication",
        "\n    replication: managed\n    replication-account:"
            + " {user: repl, password-file: ../secrets/repl, tls: false}");
  }

  /**
   * Returns a copy with more YAML after the last service: indented keys of that service, then
   * top-level keys.
   */
  public LabTopology withExtraConfig(String yaml) {
    return withSetting("extra", settings.getOrDefault("extra", "") + "\n" + yaml);
  }

  /** Returns a copy whose service never falls back to asynchronous replication. */
  public LabTopology withStrictMode() {
    return withExtraConfig("    semi-sync-strict: true");
  }

  /** Returns a copy whose ACTIVE server fences itself when MPP fails. */
  public LabTopology withoutFailsafe() {
    // Further keys of the service must precede any top-level keys.
    return withSetting("extra", "\n" + NO_FAILSAFE + settings.getOrDefault("extra", ""));
  }

  /** Returns whether the service uses failsafe mode, which is the default where it applies. */
  public boolean hasFailsafe() {
    return sites.size() >= 3 && dataSites().size() >= 2 && !isFailsafeDisabled();
  }

  private boolean isFailsafeDisabled() {
    return settings.getOrDefault("extra", "").contains(NO_FAILSAFE);
  }

  /**
   * Returns a copy whose servers have an administrative account for rejoining.
   *
   * @param automatic whether to keep the automatic rejoin that {@code mpp init} configures, which
   *     requires the documented layout
   */
  public LabTopology withRejoinAccount(boolean automatic) {
    return withSetting(REJOIN, automatic ? AUTOMATIC : "manual");
  }

  boolean hasRejoinAccount() {
    return settings.containsKey(REJOIN);
  }

  boolean hasAutomaticRejoin() {
    return AUTOMATIC.equals(settings.get(REJOIN));
  }

  /** Returns a copy with one template value overridden. */
  public LabTopology withSetting(String key, String value) {
    Map<String, String> all = new HashMap<>(settings);
    all.put(key, value);
    return withSettings(all);
  }

  /** Returns a deployment in which a pair does not probe the other site's public address. */
  public LabTopology withoutIndependentPaths() {
    return withSetting(NO_INDEPENDENT_PATHS, "true");
  }

  /**
   * Returns a copy with this many services, called a fleet. The lab starts no database servers for
   * a fleet; the caller provides them at each {@link #serverPort}.
   */
  public LabTopology withServices(int count) {
    return withServiceCount(count)
        .withSetting(FLEET, "true")
        // Lets the first site claim every service. The delay does not apply once that site is lost.
        .withSetting("profile", "default, stagger: 10s");
  }

  boolean isFleet() {
    return settings.containsKey(FLEET);
  }

  /** Returns the name of the service with this index, starting at 0. */
  public String serviceName(int index) {
    return isFleet() ? "service%d.%s".formatted(index, zone()) : service;
  }

  /** Returns the port of the servers of the service with this index, starting at 0. */
  public int serverPort(int index) {
    return isFleet() ? FIRST_FLEET_PORT + index : ports.mysql();
  }

  /**
   * Returns a copy with the disks that the cases need. Small disks also lower the lag limit to 10
   * s.
   */
  public LabTopology withDisksFor(List<ChaosCase> cases) {
    var needed =
        cases.stream()
            .map(chaosCase -> chaosCase.disks)
            .filter(d -> d != Disks.SHARED)
            .distinct()
            .toList();
    if (needed.size() > 1) {
      throw new LabException(
          "the selected cases need different disk setups", "run those cases separately");
    }
    return withDisks(needed.isEmpty() ? disks : needed.getFirst());
  }

  /** Returns a copy with this storage layout. Small disks also lower the lag limit to 10 s. */
  @Override
  public LabTopology withDisks(Disks kind) {
    var next = with().disks(kind).build();
    return kind == Disks.SMALL ? next.withSetting("lag-limit", "10s") : next;
  }

  private boolean isDemo() {
    return "demo".equals(settings.get("deployment"));
  }

  /** Returns the DNS zone, which is the service name without its first label. */
  String zone() {
    return service.substring(service.indexOf('.') + 1);
  }

  /** The sites with servers. */
  public List<LabSite> dataSites() {
    return sites.stream().filter(site -> !site.witness()).toList();
  }

  /** The address of a site's external checkpoints. In the demo, each site has its own. */
  String externalTarget(LabSite site) {
    return isDemo() ? "127.0.9." + site.number() : NamespaceNetwork.EXTERNAL_TARGET;
  }

  /** The arguments of {@code mpp} for a planned switchover. */
  public String[] switchoverArguments(LabSite to, String reason) {
    return new String[] {"switchover", service, "--to", to.label(), "--reason", reason};
  }

  /** Returns the deployment's addresses and ports that are already in use. */
  public List<String> portsInUse() {
    List<String> taken = new ArrayList<>();
    List<String> targets = new ArrayList<>();
    sites.forEach(
        site -> taken.addAll(LocalPorts.tcpPortsInUse(site.address(), ports.nodePorts())));
    for (LabSite site : dataSites()) {
      taken.addAll(LocalPorts.tcpPortsInUse(site.address(), ports.dns()));
      site.serverAddresses(serversPerSite)
          .forEach(address -> taken.addAll(LocalPorts.tcpPortsInUse(address, ports.mysql())));
      if (!LocalPorts.isUdpPortFree(site.address(), ports.dns())) {
        taken.add(site.address() + ":" + ports.dns() + " (UDP)");
      }
      targets.addAll(List.of(site.internalTarget(), site.edge(), externalTarget(site)));
    }
    targets.forEach(
        address ->
            taken.addAll(
                LocalPorts.tcpPortsInUse(address, ports.checkpointHttp(), ports.checkpointTcp())));
    return taken;
  }

  /** The mpp.yml of a site. */
  public String renderConfig(LabSite site) {
    Map<String, Object> values = new HashMap<>(Map.of("profile", "default", "ttl", "1"));
    values.putAll(Map.of("hold-down", "5s", "lag-limit", "30s", "replication", ""));
    values.put("stale", "servfail");
    values.put("extra", "");
    values.put("deployment", isDemo() ? "demo" : "lab");
    values.put("insecure", !isDemo()); // Traffic stays between the namespaces of one machine.
    values.put("poll", POLL);
    values.putAll(Map.of("site", site.label(), "zone", zone(), "dns", ports.dns()));
    values.putAll(Map.of("exchange", ports.exchange(), "raft", ports.leaseStore()));
    values.putAll(Map.of("operator", ports.operator(), "http", ports.http()));
    values.put("sites", lines(sites, this::siteYaml));
    values.put("checkpoints", "\n" + lines(dataSites(), this::checkpointsYaml));
    values.put("name.servers", lines(dataSites(), this::nameServerYaml));
    values.putAll(settings);
    List<Integer> indices = IntStream.range(0, serviceCount).boxed().toList();
    values.putIfAbsent("services", lines(indices, index -> serviceYaml(index, values)));
    return Template.fill("/demo/mpp.yml", values);
  }

  private static <T> String lines(List<T> all, Function<T, String> line) {
    return all.stream().map(line).collect(Collectors.joining("\n"));
  }

  private String nameServerYaml(LabSite site) {
    return "    - {name: ns%d.%s, address: %s}".formatted(site.number(), zone(), site.address());
  }

  private String siteYaml(LabSite site) {
    String role = site.witness() ? "witness: true" : "priority: " + 100 / site.number();
    if (sites.size() == 2 && !settings.containsKey(NO_INDEPENDENT_PATHS)) {
      role +=
          ", independent-paths: [\"simple:%s:%d\"]"
              .formatted(site.publicAddress(), ports.checkpointTcp());
    }
    return "  - {name: %s, address: %s, %s}".formatted(site, site.address(), role);
  }

  /**
   * Renders the YAML of the service with this index.
   *
   * @param values the template variables; the service name and pools are added to this map
   */
  private String serviceYaml(int index, Map<String, Object> values) {
    values.put("service", serviceName(index));
    values.put("pools", lines(dataSites(), site -> poolYaml(index, site)));
    String yaml = Template.fill("/demo/service.yml", values).stripTrailing();
    // The extra keys follow only the last service.
    return isFailsafeDisabled() && index < serviceCount - 1 ? yaml + "\n" + NO_FAILSAFE : yaml;
  }

  /**
   * Renders the YAML of a site's pool. With several services, each service's servers use a separate
   * port.
   *
   * @param index the service's index
   */
  private String poolYaml(int index, LabSite site) {
    String port = ":" + serverPort(index);
    String name = serviceCount == 1 ? zone().replaceAll("\\..*", "") : "p" + index;
    String addresses = serversPerSite == 1 ? "[" + site.address() + "]" : "servers";
    String members = String.join(port + ";secondary:", site.serverAddresses(serversPerSite)) + port;
    return "      - {site: %s, addresses: %s, pool: \"name:%s_%1$s;primary:%s\"}"
        .formatted(site, addresses, name, members);
  }

  private String checkpointsYaml(LabSite site) {
    return "  - site: %s\n    interval: 2s\n    probes:\n".formatted(site)
        + lines(checkpoints(site), probe -> "      - \"" + probe + "\"");
  }

  /** Returns the site's checkpoints: an HTTP and a TCP probe of each class. */
  public List<String> checkpoints(LabSite site) {
    return List.of(
        "external:http:" + externalTarget(site) + ":" + ports.checkpointHttp(),
        "external:simple:" + externalTarget(site) + ":" + ports.checkpointTcp(),
        "edge:http:" + site.edge() + ":" + ports.checkpointHttp(),
        "edge:simple:" + site.edge() + ":" + ports.checkpointTcp(),
        "internal:http:" + site.internalTarget() + ":" + ports.checkpointHttp(),
        "internal:simple:" + site.internalTarget() + ":" + ports.checkpointTcp());
  }
}
