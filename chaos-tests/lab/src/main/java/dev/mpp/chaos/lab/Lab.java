package dev.mpp.chaos.lab;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.lab.ProcessKind.Action;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.LocalPorts;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.RestartableProcess;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A deployment of local processes, either on loopback or in network namespaces whose links can be
 * cut. Every mutating method blocks until its change is complete.
 */
public final class Lab implements Deployment {
  /** Generous, because several labs often share a slow machine. */
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(5);

  /** Each poll queries all servers and nodes, so faster polling would take CPU from them. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final LabDirectory folder;
  private final LabConsole console;
  private final LabTopology topology;
  private final LabPorts ports;
  private final Optional<NamespaceNetwork> network;
  private final LabFlavor flavor;
  private final CheckpointTargets checkpointTargets;
  private volatile Optional<LoopbackNetwork> relays = Optional.empty();
  private final Map<LabSite, List<DatabaseServer>> servers = new LinkedHashMap<>();
  private final Map<LabSite, LabNode> nodes = new LinkedHashMap<>();

  private final Map<LabSite, FaultyDisk> disks = new ConcurrentHashMap<>();
  private final List<AutoCloseable> resources = new CopyOnWriteArrayList<>();
  private final AtomicBoolean closed = new AtomicBoolean();

  /**
   * Creates the lab without starting it.
   *
   * @param network empty for loopback
   * @param installed the database server installation
   * @param programs the launch command of each site's node
   */
  public Lab(
      LabDirectory folder,
      LabConsole console,
      LabTopology topology,
      Optional<NamespaceNetwork> network,
      InstalledServer installed,
      Function<LabSite, Program> programs) {
    this.folder = folder;
    this.console = console;
    this.topology = topology;
    this.network = network;
    ports = topology.ports();
    checkpointTargets = closeWithLab(new CheckpointTargets(ports));
    flavor = LabFlavor.of(installed);
    // Create the secrets before the sites are prepared in parallel.
    List.of("app", "repl", "root", "mpp").forEach(folder::secret);
    for (LabSite site : sites()) {
      // Without TLS the operator API is reachable only from the node's own host.
      String operatorAddress =
          (network.isPresent() ? "127.0.0.1" : site.address()) + ":" + ports.operator();
      nodes.put(
          site,
          new LabNode(
              hostOf(site), operatorAddress, programs.apply(site), folder.processLauncher()));
    }
    for (LabSite site : topology.isFleet() ? List.<LabSite>of() : dataSites()) {
      List<DatabaseServer> siteServers = new ArrayList<>();
      String peer = peer(site).address();
      for (LabHost place : serverHosts(site)) {
        int id = site.serverId() + siteServers.size();
        siteServers.add(new DatabaseServer(folder, place, peer, ports.mysql(), id, installed));
      }
      servers.put(site, siteServers);
    }
    if (topology.layout().documented()) {
      servers().forEach(DatabaseServer::withoutMppSetup);
    } else if (hasMoreThanTwoServers()) {
      servers().forEach(DatabaseServer::disableAcksAtBoot);
    }
  }

  /**
   * Creates and starts a fresh lab in network namespaces. Permanently moves the calling thread, and
   * the threads it later starts, into the clients' namespace.
   *
   * @param serverHome a server installation; empty for the system's MariaDB
   */
  public static Lab inNamespaces(
      LabTopology topology, Optional<Path> serverHome, Function<LabSite, Program> programs) {
    return inNamespaces(topology, serverHome, programs, _ -> {});
  }

  /**
   * Like {@link #inNamespaces(LabTopology, Optional, Function)}, with a preparation step.
   *
   * @param beforeStart runs when the network exists, before the lab starts any process
   */
  public static Lab inNamespaces(
      LabTopology topology,
      Optional<Path> serverHome,
      Function<LabSite, Program> programs,
      Consumer<Lab> beforeStart) {
    InstalledServer installed = HostRequirements.findServer(serverHome);
    if (!HostRequirements.IS_ROOT) {
      throw new LabException(
          "creating network namespaces requires root", "run it as root, or use ./mpp demo");
    }
    LabConsole console = new LabConsole();
    LabDirectory folder = defaultFolder();
    var lock =
        folder.lock("lab", "to run a second lab, set MPP_LAB_DIR to another directory", console);
    for (String name : NamespaceNetwork.removeStale()) {
      console.log("removed a namespace left over from an earlier lab: " + name);
    }
    FaultyDisk.unmountBelow(folder.root());
    topology.sites().forEach(site -> LabDirectory.deleteRecursively(folder.resolve(site.label())));
    // Certificates of an earlier lab's MySQL servers would have MPP demand TLS of MariaDB.
    List.of("bootstrapped", "known-servers")
        .forEach(file -> LabDirectory.deleteRecursively(folder.resolve(file)));
    var addresses =
        topology.sites().stream().collect(Collectors.toMap(LabSite::label, LabSite::address));
    NamespaceNetwork network = NamespaceNetwork.build(addresses);
    Function<LabSite, Program> nodes = programs.andThen(Program::withHighPriority);
    Lab lab = new Lab(folder, console, topology, Optional.of(network), installed, nodes);
    lab.resources.addAll(List.of(lock, network));
    lab.closeOnShutdown();
    try {
      for (LabSite site : lab.dataSites()) {
        for (String address : topology.serverAddresses(site)) {
          if (topology.layout().documented()) {
            network.addHost(site, address);
          } else if (!address.equals(site.address())) {
            network.addSiteAddress(site.label(), address);
          }
        }
      }
      if (topology.layout().roundTrip().isPositive()) {
        network.delayBetweenSites(topology.layout().roundTrip());
      }
      network.namespace(NamespaceNetwork.CLIENTS).enter();
      beforeStart.accept(lab);
      lab.startAll();
      return lab;
    } catch (RuntimeException e) {
      lab.close();
      throw e;
    }
  }

  /** Returns {@code $MPP_LAB_DIR}, or else {@code .mpp-lab} next to the launcher. */
  public static LabDirectory defaultFolder() {
    return LabDirectory.fromEnvironment("MPP_LAB_DIR", ".mpp-lab");
  }

  /** Ctrl-C and SIGTERM arrive as a shutdown of this JVM. */
  public void closeOnShutdown() {
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
  }

  /**
   * Puts TCP relays in front of a loopback lab so that its links can fail. Call before {@link
   * #startAll}.
   */
  public void useRelays() {
    relays = Optional.of(closeWithLab(new LoopbackNetwork()));
    daemons().forEach(daemon -> daemon.listenAt(LoopbackNetwork.backendAddress(daemon.address())));
  }

  /** Starts the servers in parallel, initializing them if necessary, and then the nodes. */
  public void startAll() {
    if (topology.disks() == LabTopology.Disks.PER_SITE) {
      sites()
          .forEach(
              site ->
                  disks.put(site, closeWithLab(FaultyDisk.mountLoopback(hostOf(site).folder()))));
    }
    nodes.forEach((site, node) -> node.configure(topology.renderConfig(site)));
    startCheckpointTargets();
    inParallel(dataSites(), this::startSiteServers);
    servers.forEach((site, all) -> all.forEach(server -> server.announceOptionFile(node(site))));
    if (topology.layout().documented()) {
      new GuidedInstallation(this).run();
    }
    startNodes();
  }

  /** Starts the configured nodes, with {@code --bootstrap} until {@link #confirmBootstrap}. */
  public void startNodes() {
    boolean first = !Files.exists(folder.resolve("bootstrapped"));
    nodes.forEach((site, node) -> onStarted(site, node, first ? node.bootstrap() : node.start()));
  }

  /** Starts the targets of {@link LabTopology#checkpoints}. Call in the clients' network. */
  public void startCheckpointTargets() {
    for (LabSite site : dataSites()) {
      checkpointTargets.start(topology.externalTarget(site));
      hostOf(site).network().runInside(() -> startCheckpointTarget(site.internalTarget()));
      hostOf(site).network().runInside(() -> startCheckpointTarget(site.edge()));
      if (network.isPresent()) {
        hostOf(site).network().runInside(() -> startCheckpointTarget(site.publicAddress()));
      }
    }
  }

  private void startSiteServers(LabSite site) {
    if (!servers.containsKey(site)) {
      return;
    }
    for (DatabaseServer server : servers(site)) {
      if (!server.isInitialized()) {
        console.log(site + ": initializing server " + server.address() + " (first run only)");
        server.initialize();
      }
    }
    if (topology.disks() == LabTopology.Disks.SMALL) {
      disks.put(site, closeWithLab(FaultyDisk.tmpfsWithData(server(site).dataDirectory())));
    } else if (topology.disks() == LabTopology.Disks.PER_SERVER) {
      disks.put(site, closeWithLab(FaultyDisk.loopbackWithData(server(site).dataDirectory())));
    }
    start(ProcessKind.MYSQL, site);
    if (hasMoreThanTwoServers() || topology.hasRejoinAccount()) {
      String account =
          "CREATE USER IF NOT EXISTS %s IDENTIFIED BY '%s';\nGRANT ALL ON *.* TO %1$s;"
              .formatted(RejoinOperator.ADMIN, folder.secret("root"));
      servers(site).forEach(server -> server.runWithoutBinlog(account));
    }
  }

  /**
   * Starts HTTP and TCP checkpoint targets in the current thread's network namespace, and returns
   * the TCP target's host and port.
   */
  public String startCheckpointTarget(String address) {
    checkpointTargets.start(address);
    return address + ":" + ports.checkpointTcp();
  }

  boolean hasMoreThanTwoServers() {
    return dataSites().size() * topology.serversPerSite() > 2;
  }

  /** Records that the lease store exists, so that later starts do not bootstrap it again. */
  public void confirmBootstrap() {
    LabDirectory.write(folder.resolve("bootstrapped"), "");
  }

  public LabTopology topology() {
    return topology;
  }

  LabFlavor flavor() {
    return flavor;
  }

  private Optional<String> findFailsafeProblem() {
    return !topology.hasFailsafe()
            || dataSites().stream().allMatch(s -> metricsMatch(s, ScrapedMetrics::isFailsafeReady))
        ? Optional.empty()
        : Optional.of("failsafe mode is not ready");
  }

  /** Returns the site's writable server, or else its first running one, or else its first. */
  public DatabaseServer server(LabSite site) {
    List<DatabaseServer> responsive =
        servers(site).stream()
            .filter(s -> s.running().filter(child -> !child.isFrozen()).isPresent())
            .toList();
    DatabaseServer first = (responsive.isEmpty() ? servers(site) : responsive).getFirst();
    return responsive.stream()
        .filter(s -> responsive.size() > 1 && !s.isReadOnly())
        .findFirst()
        .orElse(first);
  }

  List<DatabaseServer> servers(LabSite site) {
    return Optional.ofNullable(servers.get(site))
        .orElseThrow(() -> new LabException(site + " has no MySQL server"));
  }

  /** Returns the servers of all sites. */
  public List<DatabaseServer> servers() {
    return servers.values().stream().flatMap(List::stream).toList();
  }

  /** Returns the site's node, which also runs CLI commands on that host. */
  public LabNode node(LabSite site) {
    return Objects.requireNonNull(nodes.get(site));
  }

  /** Returns the site's node, or the server chosen by {@link #server}. */
  RestartableProcess daemon(ProcessKind part, LabSite site) {
    return part == ProcessKind.MYSQL ? server(site) : node(site);
  }

  /** Returns all of the site's processes of this kind, in {@code mpp.yml} order. */
  public List<? extends RestartableProcess> daemons(ProcessKind part, LabSite site) {
    return part == ProcessKind.MYSQL ? servers(site) : List.of(node(site));
  }

  /** Returns all MPP nodes and database servers. */
  private Stream<RestartableProcess> daemons() {
    return Stream.concat(nodes.values().stream(), servers().stream());
  }

  /** Returns the process if it is running or frozen. */
  public Optional<ChildProcess> running(ProcessKind part, LabSite site) {
    return daemon(part, site).running();
  }

  /** Starts the site's stopped processes of this kind, and waits for servers to answer. */
  public void start(ProcessKind part, LabSite site) {
    daemons(part, site).stream()
        .filter(daemon -> daemon.running().isEmpty())
        .forEach(daemon -> onStarted(site, daemon, daemon.start()));
  }

  private void onStarted(LabSite site, RestartableProcess daemon, ChildProcess child) {
    if (closed.get()) {
      child.kill();
      throw new LabException("the deployment is shutting down");
    }
    int[] relayed =
        daemon instanceof LabNode
            ? new int[] {ports.exchange(), ports.leaseStore()}
            : new int[] {ports.mysql()};
    relays.ifPresent(loopback -> loopback.attach(site, child, daemon.address(), relayed));
    String name = site + ": " + (daemon instanceof LabNode ? ProcessKind.NODE : ProcessKind.MYSQL);
    console.log("%s is up (pid %d)".formatted(name, child.pid()));

    child.onUnexpectedExit(
        code -> reportExit(name + " exited unexpectedly (status " + code + ")", daemon.log()));
  }

  private void reportExit(String message, Path log) {
    console.log(message + "; the end of " + log + ":\n" + LabDirectory.tail(log, 6));
  }

  @Override
  public void control(Action action, ProcessKind part, LabSite site) {
    Supplier<LabException> down =
        () -> new LabException(part + " of " + site + " is not running", "start it");
    switch (action) {
      case START -> start(part, site);
      case THAW ->
          daemons(part, site).forEach(daemon -> daemon.running().ifPresent(ChildProcess::thaw));
      case KILL -> running(part, site).orElseThrow(down).kill();
      case FREEZE -> running(part, site).orElseThrow(down).freeze();
    }
    if (action != Action.START) {
      console.log("%s: %s %s".formatted(site, part, action.pastTense));
    }
  }

  /** Sends SIGKILL to all given processes as simultaneously as possible. */
  private void kill(Stream<? extends RestartableProcess> daemons, String message) {
    daemons.parallel().forEach(RestartableProcess::kill);
    console.log(message + " at once (SIGKILL)");
  }

  public void killAll() {
    kill(daemons(), "killed every process");
  }

  void killSite(LabSite site) {
    kill(
        Stream.concat(servers(site).stream(), Stream.of(node(site))),
        site + ": killed all processes");
  }

  void killServers() {
    kill(servers().stream(), "killed every server");
  }

  /**
   * Starts all processes at once, so that nodes meet servers in crash recovery. Waits until all are
   * up, which can take minutes on a busy machine.
   */
  public void startTogether() {
    inParallel(sites(), site -> site.processKinds().reversed().forEach(part -> start(part, site)));
    sites().forEach(site -> Waits.await(READY_TIMEOUT, () -> metrics(site).isPresent()));
  }

  /** Restarts a node as for an upgrade: SIGTERM, followed by an immediate start. */
  public void restartNode(LabSite site) {
    running(ProcessKind.NODE, site).orElseThrow().stop(Duration.ofSeconds(30));
    start(ProcessKind.NODE, site);
    Waits.await(READY_TIMEOUT, () -> metrics(site).isPresent());
  }

  /**
   * Runs {@code mpp switchover} and waits for it.
   *
   * @throws LabException with the command's output if it fails
   */
  public void switchover(LabSite to) {
    SystemCommands.Result result = node(to).runCli(topology.switchoverArguments(to, "lab"));
    if (result.exitCode() != 0) {
      throw new LabException("the switchover to " + to + " failed", result.output().strip());
    }
    console.log("switched over to " + to);
  }

  @Override
  public void cutOneWay(LabSite from, LabSite to) {
    hostAddresses(from).forEach(a -> hostAddresses(to).forEach(b -> links().cutOneWay(a, b)));
  }

  /** Returns the addresses of the site's node and servers. */
  public List<String> hostAddresses(LabSite site) {
    return Stream.concat(Stream.of(site.address()), topology.serverAddresses(site).stream())
        .distinct()
        .toList();
  }

  /** The network namespace of a site's first server. */
  NetworkNamespace serverNamespace(LabSite site) {
    return (NetworkNamespace) serverHosts(site).getFirst().network();
  }

  @Override
  public void isolate(LabSite site) {
    if (relays.isPresent()) {
      relays.get().isolate(site);
      checkpointTargets.stop(topology.externalTarget(site));
      checkpointTargets.stop(site.edge());
    } else {
      links().isolate(site);
    }
  }

  /**
   * Cuts a site off from clients, witnesses and its external checkpoints. The site still reaches
   * its edge router, and the other data sites over the private link.
   */
  public void cutUplink(LabSite site) {
    if (relays.isPresent()) {
      relays.get().cutUplink(site);
      checkpointTargets.stop(topology.externalTarget(site));
    } else {
      links().cutUplink(site, sites().stream().filter(LabSite::witness).toList());
    }
  }

  /** Restores every link. Processes that were killed or frozen stay as they are. */
  public void healNetwork() {
    network.ifPresent(NamespaceNetwork::heal);
    if (relays.isPresent()) {
      relays.get().heal();
      for (LabSite site : dataSites()) {
        checkpointTargets.start(topology.externalTarget(site));
        checkpointTargets.start(site.edge());
      }
    }
  }

  /**
   * Returns the network of Linux namespaces through which tests cut or degrade links between sites.
   * Throws {@code LabException} if the lab runs on loopback addresses instead.
   */
  public NamespaceNetwork links() {
    return network.orElseThrow(
        () ->
            new LabException(
                "this deployment cannot cut that link",
                "start the demo without --no-relays, or use ./mpp chaos"));
  }

  /** Blocks all writes to the site's separate disk until {@link #heal} or {@link #close}. */
  public void hangDisk(LabSite site) {
    disk(site).hang();
  }

  FaultyDisk disk(LabSite site) {
    return Objects.requireNonNull(disks.get(site), "the sites do not have separate disks");
  }

  @Override
  public void heal() {
    healNetwork();
    disks.values().forEach(FaultyDisk::thaw);
    inParallel(List.copyOf(servers.keySet()), site -> servers(site).forEach(s -> heal(site, s)));
    inParallel(sites(), site -> heal(site, node(site)));
  }

  /** Resumes the process if it is frozen, or restarts it if it was killed. */
  private void heal(LabSite site, RestartableProcess daemon) {
    daemon.latest().filter(ChildProcess::isFrozen).ifPresent(ChildProcess::thaw);
    daemon
        .latest()
        .filter(ChildProcess::wasKilled)
        .ifPresent(_ -> onStarted(site, daemon, daemon.start()));
  }

  @Override
  public Optional<String> unexpectedExit() {
    return daemons()
        .flatMap(daemon -> daemon.latest().stream())
        .filter(ChildProcess::exitedUnexpectedly)
        .findFirst()
        .map(child -> child.name() + " exited unexpectedly");
  }

  /**
   * Waits for an ACTIVE site with an in-sync standby and returns the ACTIVE site.
   *
   * @throws LabException after five minutes
   */
  public LabSite awaitReady() {
    String problem = "no site became ACTIVE with an in-sync standby within 5 minutes";
    String hint = "\nrun ./mpp status, and see the logs in " + folder.root();
    return Waits.awaitValue(
            READY_TIMEOUT,
            POLL_INTERVAL,
            () -> activeSite().filter(_ -> notReadyReason().isEmpty()))
        .orElseThrow(() -> new LabException(problem, describe() + hint));
  }

  /**
   * Waits for readiness before clients start, so that replicas build no backlog. Also rotates the
   * binary logs, because crash recovery and {@code mpp rejoin} read the whole current log.
   */
  void awaitQuietStart() {
    Waits.await(
        Duration.ofMinutes(1),
        POLL_INTERVAL,
        () -> unexpectedExit().isPresent() || notReadyReason().isEmpty());
    servers().forEach(server -> UncheckedIo.tryRun(() -> server.run("FLUSH LOCAL BINARY LOGS")));
  }

  /**
   * Heals all faults, reseeds diverged servers and returns the ACTIVE site once the lab is ready.
   */
  public LabSite restore() {
    heal();
    Waits.await(
        READY_TIMEOUT, POLL_INTERVAL, () -> notReadyReason().isEmpty() || hasDivergedServer());
    reseedDivergedServers();
    return awaitReady();
  }

  @Override
  public int reseedDivergedServers() {
    // A node may be too busy to answer at once.
    Waits.await(
        Duration.ofSeconds(20),
        () -> dataSites().stream().allMatch(s -> metricsMatch(s, _ -> true)));
    int repaired = 0;
    for (LabSite site : dataSites()) {
      for (DatabaseServer server : servers(site)) {
        if (metricsMatch(site, gauges -> gauges.hasDivergedServer(server.address()))) {
          reseed(site, server);
          repaired++;
        }
      }
    }
    return repaired;
  }

  /** Returns the read-only server that reports sending semi-sync ACKs. Throws if there is none. */
  DatabaseServer semiSyncReplica() {
    return servers().stream()
        .filter(s -> s.running().isPresent() && s.isReadOnly() && s.isSendingAcks())
        .findFirst()
        .orElseThrow();
  }

  /**
   * Replaces a server's data with a copy of the ACTIVE server's and runs {@code mpp recover}, as an
   * operator would after missing rows or errant transactions.
   */
  void reseed(LabSite site, DatabaseServer to) {
    var writable = servers().stream().filter(s -> !s.equals(to) && s.isWritable()).findFirst();
    DatabaseServer from = writable.orElseGet(() -> server(peer(site)));
    if (from.running().isEmpty()) {
      throw new LabException("no running server is available to reseed %s".formatted(to.address()));
    }
    console.log("reseeding %s from %s".formatted(to.address(), from.address()));
    to.kill();
    from.copyTo(to);
    start(ProcessKind.MYSQL, site);
    String position = flavor.pick("SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos;\n", "");
    for (int attemptsLeft = 5; ; attemptsLeft--) {
      try {
        to.run(flavor.translate("STOP SLAVE;\nRESET SLAVE ALL;\n") + position);
        to.configureSource(from.address()); // MPP starts replication.
        break;
      } catch (LabException e) { // MPP ended the session, or started replication meanwhile
        if (attemptsLeft == 1) {
          throw e;
        }
        Waits.pause(Duration.ofMillis(300));
      }
    }
    // A standby that skipped transactions stays out of sync until an operator clears that state.
    String server = to.address() + ":" + ports.mysql();
    node(site).runCli("recover", server, "--data-complete", "--reason", "reseeded");
  }

  /** Starts a helper program that is killed with the lab and logs to the given directory. */
  ChildProcess startAuxiliary(
      String name, NetworkContext namespace, List<String> command, Path directory) {
    Path log = UncheckedIo.get(() -> Files.createDirectories(directory)).resolve(name + ".log");
    ChildProcess child =
        folder
            .processLauncher()
            .start(name, namespace.wrapCommand(command), Map.of(), directory, log);
    resources.add(child::kill);
    return child;
  }

  /** Starts a helper program and waits until it accepts connections. */
  public void startAuxiliaryServer(
      String name,
      NetworkContext namespace,
      List<String> command,
      Path directory,
      String address,
      int port) {
    ChildProcess child = startAuxiliary(name, namespace, command, directory);
    // Stop it gracefully, because it may have child processes.
    resources.add(() -> child.stop(Duration.ofSeconds(5)));
    if (!namespace.runInside(
        () ->
            child.awaitWhileAlive(
                Duration.ofSeconds(30), () -> LocalPorts.acceptsTcp(address, port)))) {
      String message = "%s is not listening on %s:%d".formatted(name, address, port);
      throw new LabException(message, LabDirectory.tail(directory.resolve(name + ".log"), 8));
    }
  }

  /** Registers a resource to close after the lab's processes, in reverse order of registration. */
  public <T extends AutoCloseable> T closeWithLab(T resource) {
    resources.add(resource);
    return resource;
  }

  public LabHost hostOf(LabSite site) {
    NetworkContext entrance =
        network.<NetworkContext>map(n -> n.namespace(site.label())).orElse(NetworkContext.CURRENT);
    return new LabHost(site.label(), folder.resolve(site.label()), site.address(), entrance);
  }

  /** Returns the hosts of the site's servers. The first is also the node's host. */
  public List<LabHost> serverHosts(LabSite site) {
    List<LabHost> serverHosts = new ArrayList<>();
    for (String address : topology.serverAddresses(site)) {
      LabHost serverHome = serverHosts.isEmpty() ? hostOf(site) : hostOf(site).withAddress(address);
      NetworkContext host =
          topology.layout().documented() ? links().host(address) : serverHome.network();
      serverHosts.add(new LabHost(serverHome.label(), serverHome.folder(), address, host));
    }
    return serverHosts;
  }

  @Override
  public ServiceEndpoints endpoints() {
    List<LabHost> all = dataSites().stream().flatMap(site -> serverHosts(site).stream()).toList();
    String password = folder.secret("app");
    return new ServiceEndpoints(
        topology.service(),
        all,
        ports.mysql(),
        ports.dns(),
        password,
        flavor,
        dataSites().stream().collect(Collectors.toMap(LabSite::label, LabSite::address)));
  }

  @Override
  public List<LabSite> sites() {
    return topology.sites();
  }

  /** Scrapes from inside the site's namespace, which partitions do not affect. */
  @Override
  public Optional<ScrapedMetrics> metrics(LabSite site) {
    return hostOf(site)
        .network()
        .runInside(() -> ScrapedMetrics.read(site.address(), ports.http()));
  }

  /** Returns the site's status as JSON; an empty object if its node does not answer. */
  JsonNode status(LabSite site) {
    var page =
        hostOf(site)
            .network()
            .runInside(
                () -> ScrapedMetrics.httpGet(site.address(), ports.http(), "/api/v1/status"));
    return UncheckedIo.get(() -> new ObjectMapper().readTree(page.orElse("{}")));
  }

  /** Returns the first line of the site's status; empty if its node does not answer. */
  String statusSummary(LabSite site) {
    return status(site).findPath("verdict").path("summary").asText();
  }

  /**
   * Returns whether the first site reports the service as OK, which includes its readiness checks.
   */
  public boolean isStatusOk() {
    return isStatusOk(dataSites().getFirst());
  }

  boolean isStatusOk(LabSite site) {
    return status(site).findPath("verdict").path("level").asText().equals("OK");
  }

  /** With more than two servers, also requires an OK status and every server ACTIVE or STANDBY. */
  @Override
  public Optional<String> notReadyReason() {
    Optional<String> missing = Deployment.super.notReadyReason().or(this::findFailsafeProblem);
    if (missing.isPresent() || !hasMoreThanTwoServers()) {
      return missing;
    }
    JsonNode status = status(dataSites().getFirst());
    boolean healthy =
        status.findPath("verdict").path("level").asText().equals("OK")
            && status.findParents("host").stream()
                .allMatch(server -> server.path("state").asText().matches(".*(ACTIVE|STANDBY)"));
    return healthy ? Optional.empty() : Optional.of(statusSummary(dataSites().getFirst()));
  }

  @Override
  public LabConsole console() {
    return console;
  }

  @Override
  public Path folder() {
    return folder.root();
  }

  @Override
  public List<Path> logs() {
    List<Path> logs = new ArrayList<>(daemons().map(RestartableProcess::log).toList());
    for (String journal : List.of("data/mpp.db", "data/mpp.db-wal")) {
      nodes.values().forEach(node -> logs.add(node.log().resolveSibling(journal)));
    }
    return logs;
  }

  public boolean isClosed() {
    return closed.get();
  }

  /** Stops nodes, servers and other resources, in that order. Idempotent. */
  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    disks.values().forEach(FaultyDisk::thaw);
    if (network.isEmpty()) { // Only loopback labs keep their data and need a clean shutdown.
      stop(nodes.values().stream(), Duration.ofSeconds(6));
      stop(servers().stream(), Duration.ofSeconds(15));
    }
    daemons().parallel().forEach(RestartableProcess::kill);
    List.copyOf(resources).reversed().forEach(resource -> UncheckedIo.tryRun(resource::close));
  }

  private static void stop(Stream<? extends RestartableProcess> daemons, Duration timeout) {
    daemons.parallel().forEach(daemon -> daemon.latest().ifPresent(child -> child.stop(timeout)));
  }

  /** Runs the step for all sites concurrently, and waits for all of them even if one fails. */
  static void inParallel(List<LabSite> sites, Consumer<LabSite> step) {
    var all =
        sites.stream()
            .map(s -> CompletableFuture.runAsync(() -> step.accept(s), UncheckedIo.THREADS));
    try {
      CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new)).join();
    } catch (CompletionException e) {
      String message = "preparing " + sites + " failed: " + e.getCause();
      throw e.getCause() instanceof LabException known ? known : new LabException(message);
    }
  }
}
