package dev.mpp.chaos.demo;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.check.Attempt;
import dev.mpp.chaos.client.Login;
import dev.mpp.chaos.client.Probe;
import dev.mpp.chaos.lab.Ports;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.process.Child;
import dev.mpp.chaos.process.Children;
import dev.mpp.chaos.process.Console;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Entrance;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Machine;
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
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * A site that is alone, with two real servers and a writer: MPP is killed, and nobody notices; the
 * ACTIVE server is killed, and the other one takes over.
 */
@Tag("nightly")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(900)
class AloneTest {
  private static final Duration GENEROUS = Duration.ofMinutes(4);
  private static final String CONFIG =
      """
      deployment: alone
      site: site1
      data-dir: %s
      sites:
        - {name: site1, address: 127.0.3.2}
      ports: {exchange: %d, ledger: %d, operator: %d, http: %d, dns: %d}
      services:
        - name: mysql.eraser.test
          rpo: availability
          semi-sync: false
          replication: managed
          replication-account: {user: repl, password-file: ../secrets/repl, tls: false}
          mysql: {user: mpp, password-file: ../secrets/mpp}
          sites:
            - site: site1
              addresses: servers
              pool: "name:p;primary:127.0.1.1:%8$d;secondary:127.0.2.1:%8$d"
      """;

  private final Ports ports = Ports.demo(7_300);
  private final Console console = new Console(System.out);
  private final List<AutoCloseable> open = new ArrayList<>();
  private final Map<Site, DatabaseServer> servers = new HashMap<>();

  @SuppressWarnings("NullAway.Init")
  @TempDir
  private Path folder;

  @SuppressWarnings("NullAway.Init")
  private Folder layout;

  @SuppressWarnings("NullAway.Init")
  private Children children;

  private Place place(Site site) {
    return new Place(site.label(), folder.resolve(site.label()), site.address(), Entrance.HERE);
  }

  @AfterEach
  void end() throws Exception {
    for (AutoCloseable one : open.reversed()) {
      one.close();
    }
  }

  @Test
  void mppDiesAndTheServerTakesWrites() throws Exception {
    layout = new Folder(folder);
    children = new Children(folder.resolve("processes"));
    InstalledServer binaries = Machine.server(Optional.empty());
    Map<Site, Child> databases = new HashMap<>();
    for (Site site : List.of(Site.SITE1, Site.SITE2)) {
      databases.put(site, database(site, binaries));
    }
    Child node = node();
    Probe first = probe(Site.SITE1);
    Probe second = probe(Site.SITE2);
    await("writes are accepted", first::accepting);
    awaitTold(1);
    await("the other one follows", () -> position(Site.SITE2).equals(position(Site.SITE1)));

    long killed = System.nanoTime();
    node.kill();
    pass(Duration.ofSeconds(25)); // its dead-man asks several times
    assertTrue(first.accepting(), "it takes writes without MPP");
    Child next = node();
    awaitTold(2);
    refusedNothing(first, killed);

    await(
        "it has started",
        () -> log().lastIndexOf(" runs, incarnation") > log().lastIndexOf("left-open"));
    pass(Duration.ofSeconds(3)); // then it knows what to do at a signal
    next.stop(Duration.ofSeconds(20));
    assertTrue(
        log().contains("takes writes without it"),
        () -> "it ends in order\n" + Folder.tail(folder.resolve("mpp/node.log"), 60));
    pass(Duration.ofSeconds(12));
    Child unused = node();
    awaitTold(3);
    refusedNothing(first, killed);
    System.out.println("ALONE longest time between two writes: " + pause(first, killed) + " ms");

    await("the other one follows", () -> position(Site.SITE2).equals(position(Site.SITE1)));
    long lost = System.nanoTime();
    java.util.Objects.requireNonNull(databases.get(Site.SITE1)).kill();
    await("the other server takes over", second::accepting);
    System.out.println("ALONE failover inside: " + (System.nanoTime() - lost) / 1_000_000 + " ms");
  }

  private static void pass(Duration time) {
    long until = System.nanoTime() + time.toNanos();
    assertTrue(Deadline.await(GENEROUS, () -> System.nanoTime() - until > 0));
  }

  /** That often a process has found or made the server ACTIVE, and told it what to go by. */
  private void awaitTold(int times) {
    await("told again", () -> log().split("it stays open without", -1).length > times);
  }

  private static void refusedNothing(Probe probe, long since) {
    List<Attempt> refused =
        probe.attempts().stream()
            .filter(a -> a.done() > since && a.outcome() != Attempt.Outcome.ACCEPTED)
            .toList();
    assertTrue(refused.isEmpty(), "refused: " + refused);
  }

  private static long pause(Probe probe, long from) {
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

  private String position(Site site) {
    DatabaseServer server = java.util.Objects.requireNonNull(servers.get(site));
    return server.run("SELECT COUNT(*) FROM mpp.canary");
  }

  private Child database(Site site, InstalledServer binaries) {
    DatabaseServer server =
        new DatabaseServer(
            layout, place(site), Site.SITE2.address(), ports.mysql(), site.serverId(), binaries);
    servers.put(site, server);
    server.prepare();
    Child child = server.start();
    open.add(child::kill);
    return child;
  }

  private Probe probe(Site site) {
    Probe probe = Probe.writes(site.address(), Login.app(ports.mysql(), layout.secret("app")));
    open.add(probe);
    return probe;
  }

  private Child node() throws IOException {
    Path home = Files.createDirectories(folder.resolve("mpp"));
    boolean bootstrap = !Files.exists(home.resolve("data"));
    layout.secret("mpp");
    layout.secret("repl");
    Files.writeString(
        home.resolve("mpp.yml"),
        CONFIG.formatted(
            home.resolve("data"),
            ports.exchange(),
            ports.ledger(),
            ports.operator(),
            ports.http(),
            ports.dns(),
            0,
            ports.mysql()));
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Xmx192m",
            "dev.mpp.node.Main",
            "node",
            "--config",
            home.resolve("mpp.yml").toString()));
    if (bootstrap) {
      command.add("--bootstrap");
    }
    Child child =
        children.start(
            "node",
            command,
            Map.of(
                "CLASSPATH",
                Stream.of(System.getProperty("java.class.path").split(":"))
                    .filter(entry -> !Files.exists(Path.of(entry, "logback-test.xml")))
                    .map(entry -> Path.of(entry).toAbsolutePath().toString())
                    .collect(Collectors.joining(":"))),
            home,
            home.resolve("node.log"));
    open.add(child::kill);
    return child;
  }

  private String log() {
    try {
      return Files.readString(folder.resolve("mpp").resolve("node.log"));
    } catch (IOException e) {
      return "";
    }
  }

  private void await(String what, java.util.function.BooleanSupplier condition) {
    assertTrue(
        Deadline.await(GENEROUS, condition),
        () -> "not in time: " + what + "\n" + Folder.tail(folder.resolve("mpp/node.log"), 60));
  }
}
