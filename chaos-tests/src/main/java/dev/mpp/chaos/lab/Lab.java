package dev.mpp.chaos.lab;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.lab.Part.Order;
import dev.mpp.chaos.process.Child;
import dev.mpp.chaos.process.Children;
import dev.mpp.chaos.process.Console;
import dev.mpp.chaos.process.Daemon;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Entrance;
import dev.mpp.chaos.process.Family;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Machine;
import dev.mpp.chaos.process.Mpp;
import dev.mpp.chaos.process.Mpp.Program;
import dev.mpp.chaos.process.Place;
import dev.mpp.chaos.process.Reachable;
import dev.mpp.chaos.process.StaleProcesses;
import dev.mpp.chaos.process.Trouble;
import dev.mpp.chaos.process.World;
import dev.mpp.servers.InstalledServer;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A deployment of processes of this machine: on loopback, or in a network of its own, where the
 * links can be cut. Every method that changes something waits until it is done.
 */
public final class Lab implements Deployment, AutoCloseable {
  /** Machines that run this are slow, and often several labs share one. */
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  /** A look asks every server and node, which need the processor for what is waited for. */
  private static final Duration LOOK = Duration.ofMillis(100);

  private final Folder folder;
  private final Console console;
  private final Production production;
  private final Optional<Network> network;
  private final InstalledServer installed;
  private final Children children;
  private final Map<Site, List<DatabaseServer>> servers = new LinkedHashMap<>();
  private final Map<Site, Mpp> nodes = new LinkedHashMap<>();
  private final Map<Site, SmallDisk> disks = new ConcurrentHashMap<>();
  private final List<AutoCloseable> open = new CopyOnWriteArrayList<>();
  private final AtomicBoolean closed = new AtomicBoolean();

  /**
   * @param network empty: loopback
   * @param installed what its servers are
   * @param programs what the node of a site is started with
   */
  public Lab(
      Folder folder,
      Console console,
      Production production,
      Optional<Network> network,
      InstalledServer installed,
      Function<Site, Program> programs) {
    this.folder = folder;
    this.console = console;
    this.production = production;
    this.network = network;
    this.installed = installed;
    this.children = new Children(folder.root().resolve("processes"));
    // Made before the sites are prepared side by side.
    List.of("app", "repl", "root", "mpp").forEach(folder::secret);
    for (Site site : sites()) {
      // Without TLS it is asked on its own host only.
      String host = network.isPresent() ? "127.0.0.1" : site.address();
      String operator = host + ":" + ports().operator();
      Mpp node = new Mpp(place(site), operator, programs.apply(site), children);
      node.configure(production.text(site));
      nodes.put(site, node);
      if (!site.witness() && production.services() == 1) {
        List<Place> places = places(site);
        servers.put(
            site,
            IntStream.range(0, places.size())
                .mapToObj(
                    i ->
                        new DatabaseServer(
                            folder,
                            places.get(i),
                            peer(site).address(),
                            ports().mysql(),
                            site.serverId() + i,
                            installed,
                            children))
                .map(s -> places.size() * data().size() > 2 ? s.amongSeveral() : s)
                .toList());
      }
    }
  }

  /**
   * Does something with a lab in network namespaces that is up, made from nothing, and takes it
   * down whatever happens. The calling thread is moved into the clients' namespace for good, and so
   * is what it starts.
   *
   * @param named a folder with a server; empty: the installed MariaDB
   */
  public static <T> T within(
      Console console,
      Production production,
      Optional<Path> named,
      Function<Site, Program> programs,
      Function<Lab, T> action) {
    Machine.check();
    InstalledServer installed = Machine.server(named);
    if (!"root".equals(System.getProperty("user.name"))) {
      throw new Trouble(
          "network namespaces can be made by root only", "run it as root, or look at ./mpp demo");
    }
    Folder folder = usualFolder();
    FileLock lock = folder.lock("a lab", "set MPP_LAB_DIR to another folder for a second one");
    StaleProcesses.clean(folder.root().resolve("processes"))
        .forEach(killed -> console.say("ended a process left over from an earlier lab: " + killed));
    Network.removeStale()
        .forEach(name -> console.say("removed a namespace left over from an earlier lab: " + name));
    SmallDisk.unmountBelow(folder.root());
    Map<String, String> addresses = new LinkedHashMap<>();
    production.sites().forEach(site -> addresses.put(site.label(), site.address()));
    Network network = Network.build(addresses);
    try {
      Site.withServers(production.sites())
          .forEach(
              s ->
                  network.add(
                      s.label(), s.servers(production.servers()).subList(1, production.servers())));
      network.namespace(Network.CLIENTS).enter();
      production.sites().forEach(site -> Folder.wipe(folder.root().resolve(site.label())));
      // Certificates of an earlier lab's MySQL servers would have MPP demand TLS of MariaDB.
      List.of("bootstrapped", "known-servers").forEach(f -> Folder.wipe(folder.root().resolve(f)));
      Function<Site, Program> nodes = programs.andThen(Program::favoured);
      Lab lab = new Lab(folder, console, production, Optional.of(network), installed, nodes);
      // Ctrl-C and SIGTERM arrive as a shutdown of this JVM.
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(lab::close));
      try (lab) {
        lab.up();
        return action.apply(lab);
      }
    } finally {
      network.close();
      Io.quietly(lock.channel()::close);
    }
  }

  /** Of {@code $MPP_LAB_DIR}, else {@code .mpp-lab} beside the launcher. */
  public static Folder usualFolder() {
    return chosenFolder("MPP_LAB_DIR", ".mpp-lab");
  }

  /** A folder that a variable names, or that is beside the launcher. */
  public static Folder chosenFolder(String variable, String otherwise) {
    String chosen = System.getenv().getOrDefault(variable, "");
    Path root =
        chosen.isBlank()
            ? Path.of(System.getProperty("mpp.home", ".")).resolve(otherwise)
            : Path.of(chosen);
    return new Folder(root.toAbsolutePath().normalize());
  }

  /** Starts everything: servers side by side, then the nodes. What is missing is made. */
  public void up() {
    open.add(new World(production.world(), ports().world(), ports().worldTcp()));
    together(data(), this::upWithServer);
    boolean first = !Files.exists(bootstrapped());
    for (Site site : sites()) {
      Mpp node = node(site);
      started(Part.NODE, site, node, first ? node.bootstrap() : node.start());
    }
  }

  private void upWithServer(Site site) {
    List<String> inside = List.of(site.inside());
    open.add(
        place(site)
            .entrance()
            .inside(() -> new World(inside, ports().world(), ports().worldTcp())));
    if (servers.containsKey(site)) {
      for (DatabaseServer server : servers.get(site)) {
        if (!server.prepared()) {
          console.say(site.label() + ": initialising its server " + server.address() + " (once)");
          server.prepare();
        }
      }
      if (production.smallDisks()) {
        disks.put(site, new SmallDisk(server(site).data()));
      }
      start(Part.MYSQL, site);
      if (several()) {
        String account =
            "CREATE USER IF NOT EXISTS %s IDENTIFIED BY '%s';\nGRANT ALL ON *.* TO %1$s;"
                .formatted(Rejoins.ADMIN, folder.secret("root"));
        servers(site).forEach(server -> server.locally(account));
      }
    }
  }

  /** It has more servers than a pair. */
  boolean several() {
    return data().size() * production.servers() > 2;
  }

  private Path bootstrapped() {
    return folder.root().resolve("bootstrapped");
  }

  /** The ledger exists from now on; later starts do not create it again. */
  public void confirmBootstrap() {
    Folder.write(bootstrapped(), "");
  }

  private Ports ports() {
    return production.ports();
  }

  public Production production() {
    return production;
  }

  /** Of several the one that takes writes, or else the first that answers. */
  public DatabaseServer server(Site site) {
    List<DatabaseServer> all = servers(site);
    List<DatabaseServer> up =
        all.size() == 1
            ? all
            : all.stream()
                .filter(s -> s.running().filter(child -> !child.frozen()).isPresent())
                .toList();
    return up.stream()
        .filter(s -> up.size() > 1 && !s.readOnly())
        .findFirst()
        .or(() -> up.stream().findFirst())
        .orElse(all.getFirst());
  }

  List<DatabaseServer> servers(Site site) {
    return Optional.ofNullable(servers.get(site))
        .orElseThrow(() -> new Trouble(site.label() + " has no MySQL server", ""));
  }

  /** Its node, and the commands of whoever is logged in there. */
  public Mpp node(Site site) {
    return Optional.ofNullable(nodes.get(site)).orElseThrow();
  }

  private Daemon daemon(Part part, Site site) {
    return part == Part.MYSQL ? server(site) : node(site);
  }

  /** Every one of the kind, in the order of {@code mpp.yml}. */
  public List<? extends Daemon> daemons(Part part, Site site) {
    return part == Part.MYSQL ? servers(site) : List.of(node(site));
  }

  /** Empty when it does not run; a frozen one does. */
  public Optional<Child> running(Part part, Site site) {
    return daemon(part, site).running();
  }

  /** Starts all that do not run; a server is up when it answers. */
  public void start(Part part, Site site) {
    for (Daemon daemon : daemons(part, site)) {
      if (daemon.running().isEmpty()) {
        started(part, site, daemon, daemon.start());
      }
    }
  }

  private void started(Part part, Site site, Daemon daemon, Child child) {
    if (closed.get()) {
      child.kill();
      throw new Trouble("everything is being taken down", "");
    }
    console.say("%s: %s is up (pid %d)".formatted(site.label(), part, child.pid()));
    child.onExit(
        () -> {
          if (!child.expected()) {
            Path log = daemon.log();
            console.say(
                "%s: %s ended by itself (exit %d); the end of %s:%n%s"
                    .formatted(site.label(), part, child.exitCode(), log, Folder.tail(log, 6)));
          }
        });
  }

  @Override
  public void order(Order order, Part part, Site site) {
    if (order == Order.START) {
      start(part, site);
      return;
    }
    if (order == Order.THAW) {
      daemons(part, site).stream()
          .flatMap(daemon -> daemon.running().stream())
          .filter(Child::frozen)
          .forEach(Child::thaw);
      console.say("%s: %s %s".formatted(site.label(), part, order.done()));
      return;
    }
    Child child =
        running(part, site)
            .orElseThrow(
                () ->
                    new Trouble("%s of %s does not run".formatted(part, site.label()), "start it"));
    switch (order) {
      case KILL -> child.kill();
      case FREEZE -> child.freeze();
      default -> child.thaw();
    }
    console.say("%s: %s %s".formatted(site.label(), part, order.done()));
  }

  /** SIGKILL to all of them as nearly at once as one thread can. */
  public void killAll() {
    daemons().parallel().forEach(Daemon::kill);
    console.say("killed every process at once (SIGKILL)");
  }

  private Stream<Daemon> daemons() {
    return Stream.concat(nodes.values().stream(), servers.values().stream().flatMap(List::stream));
  }

  /**
   * Everything at once, servers that recover and nodes that cannot reach them yet. Returns when all
   * of them are up: a busy machine takes minutes for that alone.
   */
  public void startTogether() {
    together(
        sites(),
        site -> {
          start(Part.NODE, site);
          if (!site.witness()) {
            start(Part.MYSQL, site);
          }
        });
    sites().forEach(this::awaitNode);
  }

  private void awaitNode(Site site) {
    Deadline.await(PATIENCE, () -> gauges(site).isPresent());
  }

  /** What a supervisor does for an upgrade: SIGTERM, and the next process as soon as it ended. */
  public void restartNode(Site site) {
    running(Part.NODE, site).orElseThrow().stop(Duration.ofSeconds(30));
    start(Part.NODE, site);
    awaitNode(site);
  }

  /**
   * A planned switchover, as somebody orders it with {@code mpp}. Returns when it is done.
   *
   * @throws Trouble with what the command said, when it was not done
   */
  public void switchover(Site to) {
    Mpp.Answer said =
        node(to).order("switchover", production.service(), "--to", to.label(), "--reason", "lab");
    if (said.status() != 0) {
      throw new Trouble("no switchover to " + to.label(), said.text().strip());
    }
    console.say("switched over to " + to.label());
  }

  @Override
  public void cut(Site from, Site to) {
    for (String one : from.servers(production.servers())) {
      to.servers(production.servers()).forEach(other -> links().cut(one, other));
    }
  }

  @Override
  public void isolate(Site site) {
    site.servers(production.servers()).forEach(one -> links().sever(one, Network.ALL));
  }

  /** Where links can be cut. */
  public Network links() {
    return network.orElseThrow(
        () -> new Trouble("on loopback no link can be cut", "./mpp chaos has a network"));
  }

  SmallDisk disk(Site site) {
    return Optional.ofNullable(disks.get(site)).orElseThrow();
  }

  @Override
  public void heal() {
    network.ifPresent(Network::heal);
    for (Part part : Part.values()) {
      together(
          part == Part.MYSQL ? List.copyOf(servers.keySet()) : sites(), site -> heal(part, site));
    }
  }

  private void heal(Part part, Site site) {
    for (Daemon daemon : daemons(part, site)) {
      daemon.newest().filter(Child::frozen).ifPresent(Child::thaw);
      if (daemon.newest().filter(Child::killed).isPresent()) {
        started(part, site, daemon, daemon.start());
      }
    }
  }

  @Override
  public Optional<String> ended() {
    return daemons()
        .flatMap(daemon -> daemon.newest().stream())
        .filter(child -> !child.alive() && !child.expected())
        .findFirst()
        .map(child -> child.name() + " ended by itself");
  }

  /**
   * The site that is ACTIVE, once the other one has every acknowledged write.
   *
   * @throws Trouble after five minutes
   */
  public Site ready() {
    boolean ready =
        Deadline.await(PATIENCE, LOOK, () -> missing().isEmpty() && active().isPresent());
    return active()
        .filter(site -> ready)
        .orElseThrow(
            () ->
                new Trouble(
                    "within 5 minutes no site became ACTIVE with the other one in sync",
                    describe() + "\nlook: ./mpp status; the logs are in " + folder.root()));
  }

  /**
   * Before the clients come: what they write while nodes start, replicas would have to catch up
   * with. A new binary log is short: a crash recovery and {@code mpp rejoin} read all of it.
   */
  void awaitQuietStart() {
    Deadline.await(Duration.ofMinutes(1), LOOK, () -> ended().isPresent() || missing().isEmpty());
    servers.values().stream()
        .flatMap(List::stream)
        .forEach(server -> Io.quietly(() -> server.run("FLUSH LOCAL BINARY LOGS")));
  }

  /** As {@link #heal}; a server that kept writes which nobody confirmed gets a copy of the data. */
  public Site restore() {
    heal();
    Deadline.await(PATIENCE, LOOK, () -> missing().isEmpty() || diverged());
    int unused = repair();
    return ready();
  }

  @Override
  public int repair() {
    // A node may be too busy to answer at once.
    Deadline.await(
        Duration.ofSeconds(20), () -> data().stream().allMatch(s -> gauges(s).isPresent()));
    int repaired = 0;
    for (Site site : data()) {
      for (DatabaseServer server : servers(site)) {
        if (gauges(site).filter(g -> g.diverged(server.address())).isPresent()) {
          copyData(site, server);
          repaired++;
        }
      }
    }
    return repaired;
  }

  private Optional<DatabaseServer> writable() {
    return servers.values().stream()
        .flatMap(List::stream)
        .filter(s -> s.ask("SELECT @@global.read_only").equals(Optional.of("0")))
        .findFirst();
  }

  /** Whose word the ACTIVE waits for, by that server's own; empty when it waits for nobody. */
  Optional<DatabaseServer> acknowledging() {
    return servers.values().stream()
        .flatMap(List::stream)
        .filter(s -> s.running().isPresent() && s.readOnly() && s.acknowledges())
        .findFirst();
  }

  /** SIGKILL to everything that a site has. */
  void killSite(Site site) {
    Stream.concat(servers(site).stream(), Stream.of(node(site))).parallel().forEach(Daemon::kill);
    console.say(site.label() + ": everything killed at once (SIGKILL)");
  }

  /** SIGKILL to every server of every site. */
  void killServers() {
    servers.values().stream().flatMap(List::stream).parallel().forEach(Daemon::kill);
    console.say("killed every server at once (SIGKILL)");
  }

  /**
   * What an operator does with a server that lacks rows, or kept some that the ACTIVE never had: it
   * gets a new copy of the ACTIVE's data, and MPP is told.
   */
  void copyData(Site from, Site to) {
    copyData(server(from), to, server(to));
  }

  void copyData(Site site, DatabaseServer to) {
    copyData(writable().orElseGet(() -> server(peer(site))), site, to);
  }

  private void copyData(DatabaseServer from, Site site, DatabaseServer to) {
    console.say("%s gets a copy of the data of %s".formatted(to.address(), from.address()));
    to.kill();
    from.copyTo(to);
    start(Part.MYSQL, site);
    Family family = to.family();
    String forget =
        family.replica("STOP", ";\n")
            + family.replica("RESET", "ALL;\n")
            + (family == Family.MARIADB ? "SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos;\n" : "");
    for (int left = 5; ; left--) {
      try {
        to.run(forget);
        to.follow(from.address()); // MPP starts it
        break;
      } catch (Trouble e) { // MPP ended the session, or started replication meanwhile
        if (left == 1) {
          throw e;
        }
        Deadline.pause(Duration.ofMillis(300));
      }
    }
    // A standby that left something out stays out of sync until an operator says otherwise.
    String server = to.address() + ":" + ports().mysql();
    node(site).order("recover", server, "--reason", "a new copy of the data");
  }

  /** Starts a program that is no part of the deployment, and ends with it; its log is beside. */
  public Child program(String name, Entrance where, List<String> command, Path in) {
    List<String> line = Stream.concat(where.words().stream(), command.stream()).toList();
    Io.get(() -> Files.createDirectories(in));
    Child child = children.start(name, line, Map.of(), in, in.resolve(name + ".log"));
    open.add(child::kill);
    return child;
  }

  /** What a program of the system says in the network of a site; empty when it fails. */
  public String inside(Site site, String... words) {
    Stream<String> all = Stream.concat(place(site).entrance().words().stream(), Stream.of(words));
    return Tool.ask(all.toArray(String[]::new)).orElse("");
  }

  /** Something that ends with it. */
  public void endsWithIt(AutoCloseable one) {
    open.add(one);
  }

  public Children children() {
    return children;
  }

  public Place place(Site site) {
    Entrance entrance = network.<Entrance>map(n -> n.namespace(site.label())).orElse(Entrance.HERE);
    return new Place(site.label(), folder.root().resolve(site.label()), site.address(), entrance);
  }

  /** Of its servers; that of the first is its own. */
  public List<Place> places(Site site) {
    Place first = place(site);
    return site.servers(production.servers()).stream()
        .map(address -> address.equals(site.address()) ? first : first.with(address))
        .toList();
  }

  @Override
  public Stage stage() {
    return new Stage(
        production.service(),
        data().stream().map(this::place).toList(),
        data().stream().flatMap(site -> places(site).stream()).toList(),
        ports().mysql(),
        ports().dns(),
        folder.secret("app"),
        Family.of(installed));
  }

  @Override
  public List<Site> sites() {
    return production.sites();
  }

  /** By the judge's way. */
  @Override
  public Optional<Gauges> gauges(Site site) {
    return place(site).entrance().inside(() -> Gauges.read(site.address(), ports().http()));
  }

  /** What its node answers on its own host; empty when nothing. */
  Optional<String> page(Site site, String path) {
    return place(site).entrance().inside(() -> Gauges.page(site.address(), ports().http(), path));
  }

  /** What {@code mpp status} has there; empty while its node does not answer. */
  JsonNode status(Site site) {
    return Io.get(() -> new ObjectMapper().readTree(page(site, "/api/v1/status").orElse("{}")));
  }

  /** Of more than two servers each one stands by, too, and the status says that all is well. */
  @Override
  public Optional<String> missing() {
    Optional<String> missing = Deployment.super.missing();
    if (missing.isPresent() || !several()) {
      return missing;
    }
    JsonNode status = status(data().getFirst());
    boolean well =
        status.findPath("verdict").path("level").asText().equals("OK")
            && status.findParents("host").stream()
                .allMatch(server -> server.path("state").asText().matches(".*(ACTIVE|STANDBY)"));
    return well ? Optional.empty() : Optional.of(verdict(data().getFirst()));
  }

  /** The first line of that. */
  String verdict(Site site) {
    return status(site).findPath("verdict").path("sentence").asText();
  }

  @Override
  public Console console() {
    return console;
  }

  @Override
  public Path folder() {
    return folder.root();
  }

  @Override
  public List<Path> logs() {
    return Stream.concat(
            daemons().map(Daemon::log),
            nodes.values().stream()
                .flatMap(
                    n -> Stream.of("data/mpp.db", "data/mpp.db-wal").map(n.log()::resolveSibling)))
        .filter(Files::exists)
        .toList();
  }

  public boolean closed() {
    return closed.get();
  }

  /** Ends everything: nodes, servers, the rest. May be called again. */
  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    if (network.isEmpty()) { // data that is made anew at each start is worth no waiting
      stop(nodes.values().stream(), Duration.ofSeconds(6));
      stop(servers.values().stream().flatMap(List::stream), Duration.ofSeconds(15));
    }
    daemons().parallel().forEach(Daemon::kill);
    open.forEach(one -> Io.quietly(one::close));
    disks.values().forEach(SmallDisk::close);
    network.ifPresent(Network::close);
  }

  private static void stop(Stream<? extends Daemon> daemons, Duration patience) {
    daemons.parallel().forEach(daemon -> daemon.newest().ifPresent(child -> child.stop(patience)));
  }

  /** Returns, or fails, when the step has ended at every site. */
  private static void together(List<Site> sites, Consumer<Site> step) {
    // Not virtual ones: those are in no namespace.
    CompletableFuture<?>[] all =
        sites.stream()
            .map(
                site ->
                    CompletableFuture.runAsync(
                        () -> step.accept(site), task -> Thread.ofPlatform().daemon().start(task)))
            .toArray(CompletableFuture<?>[]::new);
    try {
      CompletableFuture.allOf(all).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof Trouble known) {
        throw known;
      }
      String names = sites.stream().map(Site::label).collect(Collectors.joining(", "));
      throw new Trouble("preparing " + names + " failed: " + e.getCause(), "");
    }
  }

  /** Nobody holds a port that it needs. */
  public static List<String> taken(Production production) {
    Ports p = production.ports();
    Stream<String> nodes =
        production.sites().stream()
            .flatMap(s -> taken(s.address(), p.exchange(), p.ledger(), p.operator(), p.http()));
    Stream<String> servers =
        Site.withServers(production.sites())
            .flatMap(
                s ->
                    Stream.concat(
                        Stream.concat(
                            taken(s.address(), p.dns()),
                            s.servers(production.servers()).stream()
                                .flatMap(address -> taken(address, p.mysql()))),
                        Reachable.freeUdp(s.address(), p.dns())
                            ? Stream.of()
                            : Stream.of(s.address() + ":" + p.dns() + " (UDP)")));
    Stream<String> world =
        Stream.concat(
                production.world().stream(), Site.withServers(production.sites()).map(Site::inside))
            .flatMap(address -> taken(address, p.world(), p.worldTcp()));
    return Stream.of(nodes, servers, world).flatMap(s -> s).toList();
  }

  private static Stream<String> taken(String address, Integer... ports) {
    return Stream.of(ports)
        .filter(port -> !Reachable.freeTcp(address, port))
        .map(port -> address + ":" + port);
  }
}
