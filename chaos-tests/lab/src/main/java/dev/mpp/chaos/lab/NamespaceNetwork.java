package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.ProcessIdentity;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A simulated WAN. Each site, and the clients, have a network namespace with one link ({@code wan})
 * to a router namespace. Links are cut by blackhole rules in the router (ip-rule(8)), which
 * silently drop traffic for any ordered pair of addresses and need no firewall. Checkers bypass the
 * router by entering the namespaces.
 *
 * <p>Traffic between two data sites counts as their private link. Traffic to clients, witnesses,
 * external checkpoints and public addresses counts as the site's uplink. Each can fail separately.
 *
 * <p>A lab records its process identity before creating namespaces, so that a later lab removes
 * only orphaned namespaces and their processes.
 */
public final class NamespaceNetwork implements AutoCloseable {
  /** Where writers, DNS clients and the targets of checkpoints are. */
  public static final String CLIENTS = "clients";

  /** External targets of checkpoints. */
  static final String EXTERNAL_TARGET = "192.0.2.10";

  /** Clients, external checkpoints and the public addresses of the sites. */
  private static final String INTERNET = "192.0.2.0/24";

  /** The rule selector that matches every address. */
  public static final String ALL = "all";

  static final String GATEWAY = "198.51.100.254";
  private static final Path OWNERS = Path.of("/run/mpp-lab");
  private static final Pattern NAME = Pattern.compile("(mpplab[0-9a-f]{6})-[a-z0-9-]+");

  private final String id = "mpplab%06x".formatted(ThreadLocalRandom.current().nextInt(1 << 24));
  final NetworkNamespace router = namespace("middle");
  private final List<NetworkNamespace> namespaces = new ArrayList<>(List.of(router));
  private final List<String> undoCommands = new ArrayList<>();
  private Optional<List<String>> deferredRules = Optional.empty();
  private Optional<PacketDelay> delay = Optional.empty();

  /** Each site's internal addresses by site label, with the site's own address first. */
  private final Map<String, List<String>> addresses = new ConcurrentHashMap<>();

  private NamespaceNetwork() {
    LabDirectory.write(OWNERS.resolve(id), ProcessIdentity.self().format());
  }

  /**
   * Creates the namespaces and links.
   *
   * @param sites addresses by site label
   */
  public static NamespaceNetwork build(Map<String, String> sites) {
    NamespaceNetwork network = new NamespaceNetwork();
    try {
      network.createTopology(sites);
      return network;
    } catch (LabException e) {
      network.close();
      throw new LabException(
          "cannot create network namespaces: " + e.getMessage(),
          "it needs root with CAP_SYS_ADMIN and CAP_NET_ADMIN (not an unprivileged container)");
    }
  }

  /**
   * Creates and connects the namespaces of the router, sites and clients.
   *
   * @param sites the IP address of each site, by label
   */
  private void createTopology(Map<String, String> sites) {
    SystemCommands.run("ip", "netns", "add", router.name());
    router.setSysctls("1", "ip_forward");
    // Disable ICMP rate limiting. Two limits share one budget, so "prohibit" would soon drop
    // instead of reject.
    router.setSysctls("0", "icmp_ratemask");
    // During a one-way partition, reverse-path filtering must not drop the other direction.
    router.setSysctls("0", "conf/all/rp_filter", "conf/default/rp_filter");
    sites.forEach(this::createSite);
    NetworkNamespace clients = createLinkedNamespace(CLIENTS);
    Stream.of("192.0.2.1", EXTERNAL_TARGET)
        .forEach(address -> clients.ip("addr add " + address + "/24 dev wan"));
    clients.ip("route add default via 192.0.2.254");
    router.ip("addr add 192.0.2.254/24 dev " + CLIENTS);
  }

  /** Adds a host in the namespace {@code label}, linked directly to the router. */
  public void addRoutedHost(String label, String address) {
    createLinkedNamespace(label)
        .ip(
            "addr add %s peer %s dev wan".formatted(address, GATEWAY),
            "route add default via " + GATEWAY);
    router.ip("addr add %s peer %s dev %s".formatted(GATEWAY, address, label));
  }

  private void createSite(String label, String address) {
    addRoutedHost(label, address);
    addresses.put(label, new CopyOnWriteArrayList<>(List.of(address)));
    addSiteAddress(label, "198.51.100." + (100 + LabSite.lastByte(address)));
    addSiteAddress(label, edgeAddress(address));
    assignAddress(label, publicAddress(address));
  }

  static String edgeAddress(String siteAddress) {
    return siteAddress.substring(0, siteAddress.lastIndexOf('.') + 1)
        + (200 + LabSite.lastByte(siteAddress));
  }

  static String publicAddress(String siteAddress) {
    return "192.0.2." + (100 + LabSite.lastByte(siteAddress));
  }

  private List<String> addressesOf(LabSite site) {
    return Objects.requireNonNull(addresses.get(site.label()));
  }

  /** Drops the site's traffic with the internet and the witnesses. The private link stays up. */
  void cutUplink(LabSite site, List<LabSite> witnesses) {
    cutBothWays(site.publicAddress(), ALL);
    addressesOf(site).forEach(address -> cutBothWays(address, INTERNET));
    witnesses.forEach(witness -> cutBetweenSites(site, witness));
  }

  /** Drops all traffic between the internal addresses of two sites, edge routers included. */
  void cutBetweenSites(LabSite first, LabSite second) {
    addressesOf(first).forEach(a -> addressesOf(second).forEach(b -> cutBothWays(a, b)));
  }

  /** Drops all traffic to and from the site. */
  void isolate(LabSite site) {
    addressesOf(site).forEach(address -> cutBothWays(address, ALL));
    cutBothWays(site.publicAddress(), ALL);
  }

  /** Creates a namespace with a veth link to the router. */
  NetworkNamespace createLinkedNamespace(String label) {
    NetworkNamespace end = namespace(label);
    namespaces.add(end);
    SystemCommands.run(
        List.of("ip", "-batch", "-"),
        "netns add %1$s\nlink add wan netns %1$s type veth peer name %2$s netns %3$s\n"
            .formatted(end.name(), label, router.name()));
    end.ip("link set lo up", "link set wan up");
    router.ip("link set %s up".formatted(label));
    return end;
  }

  public NetworkNamespace namespace(String label) {
    return new NetworkNamespace(id + "-" + label);
  }

  /** Adds an internal address to a site, for example for another server. */
  void addSiteAddress(String label, String address) {
    Objects.requireNonNull(addresses.get(label)).add(address);
    assignAddress(label, address);
  }

  /**
   * Adds a host with its own namespace to a site. The site's namespace routes for it, so traffic
   * inside the site is neither delayed nor cut.
   */
  void addHost(LabSite site, String address) {
    NetworkNamespace gateway = namespace(site.label());
    NetworkNamespace host = host(address);
    String device = "host" + LabSite.lastByte(address);
    namespaces.add(host);
    addressesOf(site).add(address);
    SystemCommands.run("ip", "netns", "add", host.name());
    gateway.setSysctls("1", "ip_forward");
    gateway.ip(
        "link add %s type veth peer name lan netns %s".formatted(device, host.name()),
        "link set %s up".formatted(device),
        "addr add %s peer %s dev %s".formatted(site.address(), address, device));
    host.ip(
        "link set lo up",
        "link set lan up",
        "addr add %s peer %s dev lan".formatted(address, site.address()),
        "route add default via " + site.address());
    router.ip("route add %s via %s dev %s".formatted(address, site.address(), site.label()));
  }

  /** The namespace of a host from {@link #addHost}. */
  NetworkNamespace host(String address) {
    return namespace("host" + LabSite.lastByte(address));
  }

  /**
   * Delays all packets between sites by half of {@code roundTrip}. Cuts take precedence. Call once.
   */
  void delayBetweenSites(Duration roundTrip) {
    delay = Optional.of(new PacketDelay(router, roundTrip.dividedBy(2)));
    router.ip("route add 198.51.100.0/24 dev %s table 300".formatted(PacketDelay.DEVICE));
    addresses
        .keySet()
        .forEach(site -> router.ip("rule add pref 300 iif %s lookup 300".formatted(site)));
  }

  /**
   * Delays all packets between hosts in different /24 networks by half of {@code roundTrip}. Cuts
   * take precedence. Call once, instead of {@link #delayBetweenSites}.
   *
   * @param hosts addresses by label, as given to {@link #addRoutedHost}
   */
  public void delayBetweenSubnets(Map<String, String> hosts, Duration roundTrip) {
    delay = Optional.of(new PacketDelay(router, roundTrip.dividedBy(2)));
    setSubnetDelayEnabled(true);
    hosts.forEach(
        (label, from) ->
            hosts.values().stream()
                .filter(to -> !to.startsWith(from.substring(0, from.lastIndexOf('.') + 1)))
                .forEach(
                    to ->
                        router.ip(
                            "rule add pref 300 iif %s to %s lookup 300".formatted(label, to))));
  }

  /** Suspends or resumes the delay of {@link #delayBetweenSubnets}. Calls must alternate. */
  public void setSubnetDelayEnabled(boolean enabled) {
    router.ip(
        "route %s default dev %s table 300".formatted(enabled ? "add" : "del", PacketDelay.DEVICE));
  }

  private void assignAddress(String label, String address) {
    namespace(label).ip("addr add %s/32 dev lo".formatted(address));
    router.ip("route add %s dev %s".formatted(address, label));
  }

  /** Limits the rate of traffic toward the site. */
  void limitBandwidth(String label, int bitsPerSecond) {
    tc(
        "tc qdisc replace dev %s root tbf rate %dbit burst 8kb latency 2s"
            .formatted(label, bitsPerSecond));
  }

  void removeBandwidthLimit(String label) {
    tc("tc qdisc delete dev %s root".formatted(label));
  }

  /** Runs a complete {@code tc} traffic control command line in the router's namespace. */
  private void tc(String line) {
    if (SystemCommands.tryRun(router, line.split(" ")).isEmpty()) {
      throw new LabException(line + " failed", "check that the kernel has the sch_tbf module");
    }
  }

  /** Drops packets in one direction until {@link #heal}. */
  public void cutOneWay(String from, String to) {
    addRule(from, to, "blackhole");
  }

  /**
   * Adds a routing rule that lasts until {@link #heal}.
   *
   * @param action an ip-rule(8) action, optionally preceded by further selectors
   */
  synchronized void addRule(String from, String to, String action) {
    String rule = "pref 100 from %s to %s %s".formatted(from, to, action);
    String command = "rule add " + rule;
    deferredRules.ifPresentOrElse(rules -> rules.add(command), () -> router.ip(command));
    undoCommands.add("rule del " + rule);
  }

  /** Makes all cuts of the action take effect together, when the action has returned. */
  public synchronized void cutAtOnce(Runnable cuts) {
    List<String> rules = new ArrayList<>();
    deferredRules = Optional.of(rules);
    try {
      cuts.run();
    } finally {
      deferredRules = Optional.empty();
      router.ip(rules.toArray(String[]::new));
    }
  }

  public void cutBothWays(String a, String b) {
    cutOneWay(a, b);
    cutOneWay(b, a);
  }

  /** Removes all rules that cut links. */
  public synchronized void heal() {
    if (!undoCommands.isEmpty()) {
      router.ip(undoCommands.toArray(String[]::new));
      undoCommands.clear();
    }
  }

  /** Deletes the namespaces. Their processes must already have exited. */
  @Override
  public void close() {
    delay.ifPresent(device -> UncheckedIo.tryRun(device::close));
    namespaces.forEach(
        namespace -> SystemCommands.tryRun("ip", "netns", "delete", namespace.name()));
    UncheckedIo.tryRun(() -> Files.delete(OWNERS.resolve(id)));
  }

  /** Removes the namespaces of dead labs, kills their processes and returns the removed names. */
  public static List<String> removeStale() {
    List<String> removed = new ArrayList<>();
    for (String line : SystemCommands.tryRun("ip", "netns", "list").orElse("").lines().toList()) {
      Matcher name = NAME.matcher(line.split(" ")[0]);
      if (name.matches() && !hasLiveOwner(OWNERS.resolve(name.group(1)))) {
        Stream<String> pids =
            SystemCommands.tryRun("ip", "netns", "pids", name.group()).orElse("").lines();
        pids.forEach(
            pid ->
                ProcessIdentity.of(Long.parseLong(pid.strip())).ifPresent(ProcessIdentity::kill));
        SystemCommands.tryRun("ip", "netns", "delete", name.group());
        removed.add(name.group());
      }
    }
    LabDirectory.files(OWNERS).stream()
        .filter(file -> !hasLiveOwner(file))
        .forEach(LabDirectory::deleteRecursively);
    return removed;
  }

  private static boolean hasLiveOwner(Path ownerFile) {
    return ProcessIdentity.read(ownerFile).filter(ProcessIdentity::isAlive).isPresent();
  }
}
