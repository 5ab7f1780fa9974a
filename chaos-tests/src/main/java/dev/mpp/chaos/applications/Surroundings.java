package dev.mpp.chaos.applications;

import dev.mpp.chaos.applications.Client.Way;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.process.Entrance;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Forwarder;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Mpp;
import dev.mpp.chaos.process.Reachable;
import dev.mpp.chaos.process.Repeated;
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

/**
 * The resolver and the balancers of a run, with the files that {@code mpp integrations} writes.
 * They end with the demo.
 *
 * @param notes are told what was put in the place of something that this machine does not have
 */
record Surroundings(Lab demo, Path folder, Consumer<String> notes) {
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
  private static final String STAND_IN =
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

  /** Starts what these ways need; it has answers as soon as MPP has some. */
  void start(Collection<Way> ways) {
    Folder.wipe(folder);
    Mpp node = demo.node(demo.data().getFirst());
    node.typing("", "integrations", "--config", "mpp.yml", "--out", folder.toString());
    for (Way way : ways) {
      List<String> command = List.of("/bin/sh", "-c", command(way));
      demo.listener(way.program, Entrance.HERE, command, folder, way.address, way.port);
    }
  }

  /** Each in the foreground, and as who started it: otherwise it would outlive that one. */
  private String command(Way way) {
    return switch (way) {
      case DNS ->
          "exec dnsmasq --no-daemon --no-resolv --no-hosts --bind-interfaces"
              + " --conf-file=\"$PWD/dnsmasq.conf\" --listen-address="
              + way.address;
      case UNBOUND -> {
        edit("unbound.conf", text -> UNBOUND_OPTIONS.formatted(way.address) + text);
        yield "exec unbound -d -c \"$PWD/unbound.conf\"";
      }
      case BIND -> {
        edit("named.conf", text -> BIND_OPTIONS.formatted(way.address) + text);
        yield "exec named -g -n 1 -c \"$PWD/named.conf\"";
      }
      case HAPROXY -> {
        edit("haproxy.cfg", text -> "defaults\n    mode tcp\n\n" + text);
        edit("haproxy.cfg", text -> text.replace(" :33", " " + way.address + ":33"));
        yield "exec haproxy -db -f \"$PWD/haproxy.cfg\"";
      }
      case LDIRECTORD -> {
        edit("ldirectord.cf", text -> text.replace("192.0.2.1", way.address));
        edit("ldirectord.cf", text -> text.replace("/usr/local/sbin", folder.toString()));
        if (!Files.exists(Path.of("/proc/net/ip_vs"))) {
          standIn(way);
        }
        // Its notes in /run and /var/log are gone with it.
        yield "exec unshare --mount /bin/sh -c 'mount -t tmpfs none /run && mount -t tmpfs none"
            + " /var/log && exec ldirectord -d \"$PWD/ldirectord.cf\" start'";
      }
    };
  }

  private void edit(String name, UnaryOperator<String> edit) {
    Folder.write(folder.resolve(name), edit.apply(Io.read(folder.resolve(name))));
  }

  /**
   * What IPVS does for one address, where the kernel has none: connections go in turn to the
   * servers of a table, and end when their server is taken out of it ({@code expire_nodest_conn}).
   * The table is a folder with a file {@code ADDRESS:PORT} for each server.
   */
  private void standIn(Way way) {
    Folder.writeProgram(folder.resolve("ipvsadm"), STAND_IN);
    Io.get(() -> Files.createSymbolicLink(folder.resolve("mpp-check-ro"), Path.of("mpp-check")));
    Path table =
        Io.get(() -> Files.createDirectories(folder.resolve(way.address + ":" + way.port)));
    AtomicInteger turn = new AtomicInteger();
    ServerSocket listener = Io.get(() -> Reachable.listen(way.address, way.port, 100));
    var forwarder = new Forwarder(listener, () -> next(servers(table), turn), Duration.ZERO);
    demo.endsWithIt(forwarder);
    Runnable expire = () -> forwarder.end(Predicate.not(servers(table)::contains));
    demo.endsWithIt(new Repeated("virtual-server", Duration.ofMillis(50), expire));
    notes.accept(
        "ldirectord: this kernel has no IPVS; a stand-in forwards connections by ldirectord's"
            + " table. keepalived needs IPVS to start, and uses the same check");
  }

  private static List<InetSocketAddress> servers(Path table) {
    return Folder.files(table).stream()
        .map(file -> file.getFileName().toString().split(":"))
        .map(parts -> new InetSocketAddress(parts[0], Integer.parseInt(parts[1])))
        .toList();
  }

  private static Optional<InetSocketAddress> next(List<InetSocketAddress> all, AtomicInteger turn) {
    return all.stream().skip(turn.getAndIncrement() % Math.max(1, all.size())).findFirst();
  }
}
