package dev.mpp.chaos.external;

import dev.mpp.chaos.lab.InjectedFault;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.LinkImpairment;
import dev.mpp.chaos.lab.LinkImpairment.Kind;
import dev.mpp.chaos.lab.NetworkNamespace;
import dev.mpp.chaos.lab.RunContext;
import dev.mpp.chaos.lab.TransparentProxyRoute;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.core.settings.LeaseProfile;
import eu.rekawek.toxiproxy.Proxy;
import eu.rekawek.toxiproxy.ToxiproxyClient;
import eu.rekawek.toxiproxy.model.Toxic;
import eu.rekawek.toxiproxy.model.ToxicDirection;
import eu.rekawek.toxiproxy.model.ToxicList;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Degrades the links between sites with one Toxiproxy per site. The proxies run until the lab
 * stops, and inserting them breaks existing connections once. Exits with 0 on success, 1 if a run
 * failed, or 2 if it could not start.
 */
@Command(
    name = "links",
    mixinStandardHelpOptions = true,
    description = {
      "Degrade the links between sites under load and report how MPP responds."
          + " Tests latency, jitter, low bandwidth, fragmentation, resets and one-way loss.",
      "The sites run in local network namespaces. Requires root and toxiproxy-server.",
      "A run fails if an acknowledged row is lost, two servers are writable, or"
          + " writes do not resume after the links recover."
    })
public final class LinksCommand implements Callable<Integer> {
  private static final String HOST = "127.0.0.1";
  private static final long SLICE_BYTES = 64;

  /**
   * The base port of Toxiproxy's API. The site number is added because Java pools connections by
   * address and port, regardless of the network namespace.
   */
  private static final int FIRST_PORT = 8474;

  /** The kinds of TCP traffic between sites. */
  enum Link {
    /** gRPC between the nodes. */
    EXCHANGE(LabPorts.DEFAULT.exchange()),
    /** Raft (Ratis) between the nodes. */
    RAFT(LabPorts.DEFAULT.leaseStore()),
    /** Replication between servers, and one site's probes of another site's server. */
    REPLICATION(LabPorts.DEFAULT.mysql());

    private final int port;

    Link(int port) {
      this.port = port;
    }

    /** Returns the stable name used in command-line options. */
    public String externalName() {
      return switch (this) {
        case EXCHANGE -> "EXCHANGE";
        case RAFT -> "RAFT";
        case REPLICATION -> "REPLICATION";
      };
    }

    @Override
    public String toString() {
      return externalName();
    }
  }

  /**
   * The connections of one kind from one site to another.
   *
   * @param proxy carries these connections; its methods contact Toxiproxy in the calling thread's
   *     network namespace
   */
  private record ProxiedRoute(LabSite from, LabSite to, Link link, Proxy proxy) {}

  /** A change applied to a route after all of its toxics have been removed. */
  private interface RouteChange {
    void apply(ProxiedRoute route) throws IOException;
  }

  @Parameters(
      paramLabel = "KIND[:AMOUNT]",
      description =
          "Impairments, each with an optional amount: good, latency, jitter"
              + " (round-trip ms), bandwidth (KB/s), slices (µs between fragments), resets"
              + " (percentage of seconds), silence (drop ACTIVE to standby), deafness (drop"
              + " standby to ACTIVE). Default: all, with preset amounts")
  private List<String> kinds = List.of();

  @Option(
      names = "--toxiproxy",
      paramLabel = "PROGRAM",
      description = "Toxiproxy's server (default: toxiproxy-server on the PATH)")
  private Optional<Path> toxiproxy = Optional.empty();

  @Option(
      names = "--profile",
      description = "lease.profile: default, fast or wan (default: default)")
  private LeaseProfile profile = LeaseProfile.DEFAULT;

  @Option(
      names = "--link",
      split = ",",
      paramLabel = "LINK",
      description = "Links to degrade: exchange, raft, replication (default: all three)")
  private List<Link> links = List.of(Link.values());

  @Mixin private LabOptions options = new LabOptions();

  private final Map<NetworkNamespace, List<ProxiedRoute>> routesByNamespace = new LinkedHashMap<>();

  @Override
  public Integer call() {
    List<LinkImpairment> impairments =
        kinds.isEmpty()
            ? LinkImpairment.defaults()
            : kinds.stream().flatMap(kind -> LinkImpairment.parse(kind).stream()).toList();
    String remedy =
        "download it from github.com/Shopify/toxiproxy/releases, and specify its"
            + " path with --toxiproxy PROGRAM";
    Path program = SystemCommands.require("toxiproxy-server", toxiproxy, remedy);
    String lease = profile.name().toLowerCase(Locale.ROOT);
    try (Lab lab =
        options.startLab(LabTopology.ofSites(3).withSetting("profile", lease), Program.small())) {
      lab.sites().forEach(site -> startToxiproxy(lab, program, site));
      var cases =
          impairments.stream()
              .map(
                  impairment ->
                      impairment.asCase().injecting(scene -> createFault(impairment, scene)));
      return options.runScripts(
          lab, cases.map(testCase -> testCase.toCampaignScript(4, false)).toList());
    }
  }

  private void startToxiproxy(Lab lab, Path program, LabSite site) {
    List<LabSite> others = lab.sites().stream().filter(other -> !other.equals(site)).toList();
    var addresses = others.stream().collect(Collectors.toMap(LabSite::label, LabSite::address));
    TransparentProxyRoute detour =
        new TransparentProxyRoute(lab.links(), site.label(), site.address(), addresses);
    NetworkNamespace namespace = detour.namespace();
    int port = FIRST_PORT + site.number();
    Path folder = lab.folder().resolve("toxiproxy");
    // The default log level writes a line per packet.
    var command = List.of("env", "LOG_LEVEL=warn", "" + program, "-host", HOST, "-port", "" + port);
    lab.startAuxiliaryServer("toxiproxy-" + site, namespace, command, folder, HOST, port);
    ToxiproxyClient client = new ToxiproxyClient(HOST, port);
    List<ProxiedRoute> routes = new ArrayList<>();
    for (LabSite to : others) {
      for (Link link : Link.values()) {
        if (link != Link.REPLICATION || !(site.witness() || to.witness())) {
          String endpoint = to.address() + ":" + link.port;
          Proxy proxy =
              namespace.runInside(
                  () ->
                      UncheckedIo.get(
                          () -> client.createProxy(to + "-" + link, endpoint, endpoint)));
          routes.add(new ProxiedRoute(site, to, link, proxy));
        }
      }
    }
    routes.forEach(route -> detour.redirect(route.to.label(), route.link.port));
    routesByNamespace.put(namespace, routes);
  }

  /** Creates the fault for an impairment. Connection resets are drawn again every second. */
  private InjectedFault createFault(LinkImpairment impairment, RunContext scene) {
    Random random = new Random(scene.seed());
    Runnable draw =
        () -> reconfigureRoutes(route -> addToxics(route, impairment, scene.active(), random));
    InjectedFault fault =
        impairment.kind() == Kind.RESETS
            ? InjectedFault.repeated(impairment.describe(), 1_000, draw)
            : new InjectedFault(impairment.describe(), draw);
    return new InjectedFault(
        fault.description(),
        fault.inject(),
        () -> {
          fault.heal().run();
          reconfigureRoutes(route -> {});
        });
  }

  /** Clears each route's toxics and applies the change. Sites are processed in parallel. */
  private void reconfigureRoutes(RouteChange change) {
    routesByNamespace.entrySet().parallelStream()
        .forEach(entry -> entry.getKey().runInside(() -> apply(entry.getValue(), change)));
  }

  /**
   * Removes all Toxiproxy faults from each route and then applies the change to that route.
   *
   * @return always true; a failure throws an exception
   */
  private static boolean apply(List<ProxiedRoute> routes, RouteChange change) {
    for (ProxiedRoute route : routes) {
      try {
        for (Toxic toxic : route.proxy.toxics().getAll()) {
          toxic.remove();
        }
        change.apply(route);
      } catch (IOException e) {
        String where = route.from + " to " + route.to + ", " + route.link;
        throw new LabException("Toxiproxy rejected a request for " + where + ": " + e.getMessage());
      }
    }
    return true;
  }

  /**
   * Adds the toxics for an impairment if the route's link is selected.
   *
   * @param active the currently ACTIVE site
   */
  private void addToxics(
      ProxiedRoute route, LinkImpairment impairment, LabSite active, Random random)
      throws IOException {
    if (!links.contains(route.link)) {
      return;
    }
    ToxicList toxics = route.proxy.toxics();
    long amount = impairment.amount();
    if (impairment.kind() == Kind.RESETS && random.nextInt(100) < amount) {
      toxics.resetPeer("reset", ToxicDirection.UPSTREAM, 0);
    }
    for (ToxicDirection direction : ToxicDirection.values()) {
      String name = impairment.kind().label() + "-" + direction.name().toLowerCase(Locale.ROOT);
      boolean upstream = direction == ToxicDirection.UPSTREAM;
      switch (impairment.kind()) {
        case LATENCY ->
            toxics.latency(name, direction, upstream ? amount / 2 : amount - amount / 2);
        case JITTER -> toxics.latency(name, direction, amount / 4).setJitter(amount / 4);
        case BANDWIDTH -> toxics.bandwidth(name, direction, amount);
        // Toxiproxy 2.3 crashes when slicing without size variation, so set the variation first.
        case SLICES ->
            toxics
                .slicer(name, direction, 1 << 20, amount)
                .setSizeVariation(8)
                .setAverageSize(SLICE_BYTES);
        case GOOD, RESETS -> {}
        case SILENCE, DEAFNESS -> {
          LabSite sender = upstream ? route.from : route.to;
          boolean silent = sender.equals(active) == (impairment.kind() == Kind.SILENCE);
          if (silent && !route.from.witness() && !route.to.witness()) {
            toxics.timeout(name, direction, 0);
          }
        }
      }
    }
  }
}
