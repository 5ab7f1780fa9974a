package dev.mpp.chaos.demo;

import dev.mpp.chaos.check.Attempt;
import dev.mpp.chaos.client.Login;
import dev.mpp.chaos.client.Probe;
import dev.mpp.chaos.lab.Ports;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.process.Child;
import dev.mpp.chaos.process.Children;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Entrance;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Machine;
import dev.mpp.chaos.process.Mpp;
import dev.mpp.chaos.process.Place;
import dev.mpp.servers.InstalledServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Real servers and nodes on loopback addresses, put together by hand; all end with the test. */
public abstract class Rig {
  final Ports ports;
  private final List<AutoCloseable> open = new ArrayList<>();
  private final Set<String> nodes = new TreeSet<>();
  private final Map<Site, Child> databases = new HashMap<>();

  @SuppressWarnings("NullAway.Init")
  @TempDir
  private Path folder;

  Rig(int portOffset) {
    ports = Ports.demo(portOffset);
  }

  @AfterEach
  final void end() throws Exception {
    for (AutoCloseable one : open.reversed()) {
      one.close();
    }
  }

  final <T extends AutoCloseable> T closedAtTheEnd(T one) {
    open.add(one);
    return one;
  }

  /** Prepares and starts the site's server. MPP opens none whose source mpp.yml lacks. */
  final DatabaseServer database(Site site, Site source) {
    Place place =
        new Place(site.label(), folder.resolve(site.label()), site.address(), Entrance.HERE);
    InstalledServer binaries = Machine.server(Optional.empty());
    DatabaseServer server =
        new DatabaseServer(
            new Folder(folder), place, source.address(), ports.mysql(), site.serverId(), binaries);
    server.prepare();
    Child child = server.start();
    databases.put(site, child);
    open.add(child::kill);
    return server;
  }

  final void killDatabase(Site site) {
    Objects.requireNonNull(databases.get(site)).kill();
  }

  final Login app() {
    return Login.app(ports.mysql(), new Folder(folder).secret("app"));
  }

  final Probe probe(Site site) {
    return closedAtTheEnd(Probe.writes(site.address(), app()));
  }

  /**
   * Starts a node, with {@code --bootstrap} the first time.
   *
   * @param name of its folder
   * @param config its mpp.yml, but for the directory of its data and the ports
   */
  final Child node(String name, String config, String... options) throws IOException {
    Path home = Files.createDirectories(folder.resolve(name));
    new Folder(folder).secret("mpp");
    new Folder(folder).secret("repl");
    String own =
        "data-dir: %s\nports: {exchange: %d, ledger: %d, operator: %d, http: %d, dns: %d, twin: %d}\n"
            .formatted(
                home.resolve("data"),
                ports.exchange(),
                ports.ledger(),
                ports.operator(),
                ports.http(),
                ports.dns(),
                ports.ledger() + 2);
    Path file = Files.writeString(home.resolve("mpp.yml"), config + own);

    List<String> small = List.of("-XX:TieredStopAtLevel=1", "-Xmx192m");
    List<String> command = new ArrayList<>(Mpp.Program.of("dev.mpp.node.Main", small).words());
    command.addAll(List.of("node", "--config", file.toString()));
    command.addAll(List.of(options));
    if (!Files.exists(home.resolve("data"))) {
      command.add("--bootstrap");
    }
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(":"))
            .filter(entry -> !Files.exists(Path.of(entry, "logback-test.xml")))
            .map(entry -> Path.of(entry).toAbsolutePath().toString())
            .collect(Collectors.joining(":"));
    Children children = new Children(folder.resolve("processes"));
    Child child = children.start(name, command, Map.of("CLASSPATH", classPath), home, log(name));
    nodes.add(name);
    open.add(child::kill);
    return child;
  }

  /** Runs mpp against the node at that address; returns what it printed. */
  final String mpp(String address, String line) throws IOException {
    Path answer = Files.createTempFile(folder, "answer", "");
    Place here = new Place("operator", folder, address, Entrance.HERE);
    Child child =
        new Mpp(here, "", Mpp.Program.small(), new Children(folder.resolve("processes")))
            .start(answer, ("--node " + address + ":" + ports.operator() + " " + line).split(" "));
    await("mpp " + line + " ends", 60, () -> !child.alive());
    return Files.readString(answer);
  }

  final Path log(String node) {
    return folder.resolve(node).resolve("node.log");
  }

  /** What a failure shows. */
  String evidence() {
    return nodes.stream()
        .map(name -> "--- " + name + "\n" + Folder.tail(log(name), 60))
        .collect(Collectors.joining("\n"));
  }

  final void await(String what, long seconds, BooleanSupplier condition) {
    try {
      Awaitility.await(what).atMost(Duration.ofSeconds(seconds)).until(condition::getAsBoolean);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(e.getMessage() + "\n" + evidence(), e);
    }
  }

  /** Where the time itself is what is tested. */
  final void awaitSecondsSince(long instant, long seconds) {
    await(seconds + " s", seconds + 240, () -> millisSince(instant) > seconds * 1000);
  }

  static long millisSince(long instant) {
    return (System.nanoTime() - instant) / 1_000_000;
  }

  /** The longest time without an accepted write since then. */
  public static long pauseMillis(Probe probe, long from) {
    long last = from;
    long longest = 0;
    for (Attempt a : probe.attempts()) {
      if (a.done() > from && a.outcome() == Attempt.Outcome.ACCEPTED) {
        longest = Math.max(longest, a.done() - last);
        last = a.done();
      }
    }
    return longest / 1_000_000;
  }
}
