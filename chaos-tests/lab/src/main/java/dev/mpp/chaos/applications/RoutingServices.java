package dev.mpp.chaos.applications;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.LabRouter;
import dev.mpp.chaos.process.LocalPorts;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.RepeatingTask;
import dev.mpp.chaos.process.TcpForwarder;
import dev.mpp.chaos.process.UncheckedIo;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Runs the router, and the resolvers and load balancers with the configuration that {@code mpp
 * config integrations} generates. They stop with the lab.
 *
 * @param host the network of the applications' host
 * @param notes receives a message when a missing feature is emulated
 */
record RoutingServices(Lab demo, NetworkContext host, Path folder, Consumer<String> notes) {
  private static final String UNBOUND_OPTIONS =
      """
      server:
          interface: %s
          username: ""
          chroot: ""
          pidfile: ""
          use-syslog: no
      """;

  private static final String BIND_OPTIONS =
      """
      options { listen-on { %s; }; pid-file none; session-keyfile none; dnssec-validation no; };
      controls { };
      """;

  /** ldirectord prefers an ipvsadm in its own folder. */
  private static final String FAKE_IPVSADM =
      """
      #!/bin/sh
      command=$1
      while [ $# -gt 0 ]; do
        case $1 in -t) service=$2 ;; -r) server=$2 ;; esac
        shift
      done
      case $command in
        -A) mkdir -p "$service" ;;
        -a | -e) : >"$service/$server" ;;
        -d) rm -f "$service/$server" ;;
        -L)
          echo; echo; echo
          for service in *:*; do
            echo "TCP  $service rr"
            for server in "$service"/*:*; do
              [ ! -e "$server" ] || echo "  -> ${server##*/} Masq 1 0 0"
            done
          done
          ;;
      esac
      """;

  /** Starts the services for these routes. They answer as soon as MPP does. */
  void start(Collection<Route> routes) {
    LabDirectory.deleteRecursively(folder);
    LabNode node = demo.node(demo.dataSites().getFirst());
    node.runCliWithInput(
        "", "config", "integrations", "--config", "mpp.yml", "--out", folder.toString());
    for (Route route : routes.stream().map(Route::withoutTls).distinct().toList()) {
      if (route.isRouter()) {
        startRouter();
      } else {
        List<String> command = List.of("/bin/sh", "-c", prepareStartCommand(route));
        demo.startAuxiliaryServer(route.program, host, command, folder, route.address, route.port);
      }
    }
  }

  private void startRouter() {
    String nodes = demo.sites().stream().map(LabSite::address).collect(Collectors.joining(","));
    demo.closeWithLab(
        LabRouter.start(
            new LabDirectory(folder),
            host,
            LabNode.Program.installed(LabNode.SMALL_JVM_OPTIONS),
            Route.ROUTER.port,
            List.of("--service", demo.topology().service(), "--nodes", nodes)));
  }

  /**
   * Adapts the route's configuration and returns its command. Services run in the foreground and
   * keep their user, so that they die with the parent process.
   */
  private String prepareStartCommand(Route route) {
    return switch (route) {
      case ROUTER, ROUTER_TLS -> throw new IllegalArgumentException("the router has no template");
      case DNSMASQ ->
          "exec dnsmasq --no-daemon --no-resolv --no-hosts --bind-interfaces"
              + " --conf-file=\"$PWD/dnsmasq.conf\" --listen-address="
              + route.address;
      case DNS -> {
        edit("unbound.conf", text -> UNBOUND_OPTIONS.formatted(route.address) + text);
        yield "exec unbound -d -c \"$PWD/unbound.conf\"";
      }
      case BIND -> {
        edit("named.conf", text -> BIND_OPTIONS.formatted(route.address) + text);
        yield "exec named -g -n 1 -c \"$PWD/named.conf\"";
      }
      case HAPROXY -> {
        edit("haproxy.cfg", text -> "defaults\n    mode tcp\n\n" + text);
        edit("haproxy.cfg", text -> text.replace(" :33", " " + route.address + ":33"));
        yield "exec haproxy -db -f \"$PWD/haproxy.cfg\"";
      }
      case LDIRECTORD -> {
        edit("ldirectord.cf", text -> text.replace("192.0.2.1", route.address));
        edit("ldirectord.cf", text -> text.replace("/usr/local/sbin", folder.toString()));
        if (!Files.exists(Path.of("/proc/net/ip_vs"))) {
          demo.closeWithLab(host.runInside(() -> emulateIpvs(route)));
        }
        // A private /run and /var/log discard its files when it exits.
        yield "exec unshare --mount /bin/sh -c 'mount -t tmpfs none /run && mount -t tmpfs none"
            + " /var/log && exec ldirectord -d \"$PWD/ldirectord.cf\" start'";
      }
    };
  }

  /** Rewrites the named file in the working directory by applying the function to its contents. */
  private void edit(String name, UnaryOperator<String> edit) {
    LabDirectory.write(folder.resolve(name), edit.apply(UncheckedIo.read(folder.resolve(name))));
  }

  /**
   * Emulates IPVS for one address on kernels without it. Connections are distributed round-robin
   * and closed when their server leaves the table ({@code expire_nodest_conn}). The table is a
   * directory with one {@code ADDRESS:PORT} file per server.
   *
   * @return the task that closes those connections
   */
  private RepeatingTask emulateIpvs(Route route) {
    LabDirectory.writeExecutable(folder.resolve("ipvsadm"), FAKE_IPVSADM);
    UncheckedIo.get(
        () -> Files.createSymbolicLink(folder.resolve("mpp-check-ro"), Path.of("mpp-check")));
    Path table =
        UncheckedIo.get(
            () -> Files.createDirectories(folder.resolve(route.address + ":" + route.port)));
    AtomicInteger counter = new AtomicInteger();
    ServerSocket listener =
        UncheckedIo.get(() -> LocalPorts.listen(route.address, route.port, 100));
    var forwarder =
        new TcpForwarder(listener, () -> nextRoundRobin(servers(table), counter), Duration.ZERO);
    demo.closeWithLab(forwarder);
    Runnable expire = () -> forwarder.closeConnectionsTo(Predicate.not(servers(table)::contains));
    notes.accept(
        "ldirectord: this kernel has no IPVS, so a TCP proxy forwards connections"
            + " according to ldirectord's table. keepalived uses the same check but cannot"
            + " start without IPVS");
    return new RepeatingTask("virtual-server", Duration.ofMillis(50), expire);
  }

  /** Returns the addresses in a directory whose files are named {@code host:port}. */
  private static List<InetSocketAddress> servers(Path table) {
    return LabDirectory.files(table).stream()
        .map(file -> file.getFileName().toString().split(":"))
        .map(parts -> new InetSocketAddress(parts[0], Integer.parseInt(parts[1])))
        .toList();
  }

  private static Optional<InetSocketAddress> nextRoundRobin(
      List<InetSocketAddress> servers, AtomicInteger counter) {
    return servers.stream()
        .skip(counter.getAndIncrement() % Math.max(1, servers.size()))
        .findFirst();
  }
}
