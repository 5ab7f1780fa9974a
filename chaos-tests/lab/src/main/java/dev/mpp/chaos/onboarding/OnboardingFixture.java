package dev.mpp.chaos.onboarding;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mpp.chaos.check.AcknowledgedWrite;
import dev.mpp.chaos.check.HistoryChecker;
import dev.mpp.chaos.check.SplitBrainDetector;
import dev.mpp.chaos.check.WriteAttempt;
import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.client.RowWriter.FailedWrite;
import dev.mpp.chaos.client.ServerQueries;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.Workload;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.LocalPorts;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.SystemCommands.Result;
import dev.mpp.chaos.process.Template;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The fixture for one onboarding scenario: an ordinary source and replica under application load,
 * with the steps that an operator performs to introduce MPP. Safety checks query the application
 * and the servers, not MPP. Used by the scenario's thread only.
 */
final class OnboardingFixture implements AutoCloseable {
  static final String SERVICE = LabTopology.SERVICE;
  static final LabPorts PORTS = new LabPorts(13_306, 5_300, 7_400, 8_081);

  /** The speed target from the last setup step until the pair is managed. */
  static final Duration ADOPTION_TIMEOUT = Duration.ofSeconds(15);

  /** How long to watch for an unwanted promotion; several times the hold-down period. */
  static final Duration OBSERVATION_PERIOD = Duration.ofSeconds(45);

  static final Duration MINUTE = Duration.ofMinutes(1);
  static final String READ_ONLY_OPTION = "read_only=1";
  static final String LOG_UPDATES_OPTION = "log_slave_updates=ON";

  /** Service settings with which a demoted or restarted server soon becomes a standby again. */
  static final String QUICK_RECOVERY_SETTINGS =
      """
    hold-down: 2s
    replication: managed
    replication-account: {user: repl, password-file: ../secrets/repl, tls: false}
    """
          .indent(4);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  /**
   * Matches an option file line in command output: indented by four spaces, with an optional
   * comment.
   */
  private static final Pattern OPTION_LINE =
      Pattern.compile("(?m)^ {4}([a-z][a-z0-9_-]*(?:=\\S+)?) *(?:#.*)?$");

  /** The three machines: two with a server, and the witness's. */
  enum Host {
    SITE1,
    SITE2,
    WITNESS;

    /** With a database server. */
    static final List<Host> SITES = List.of(SITE1, SITE2);

    /** The value as written in the configuration. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * The result of one check. Component names are JSON keys.
   *
   * @param value a human-readable value with its unit
   * @param right whether the check passed
   */
  record CheckResult(String name, String value, boolean right) {
    @Override
    public String toString() {
      return (right ? "" : "FAILED: ") + name + ": " + value;
    }
  }

  /**
   * The first three octets of this lab's addresses. Separate loopback subnets let labs run in
   * parallel without root.
   */
  final String subnetPrefix = findFreeSubnet();

  final LabDirectory folder;
  final Lab lab;
  final Workload load;

  /** Uses long timeouts, as applications do, so that a slow write does not count as failed. */
  final ClientLogin login;

  /** The duration of fault injection in scenarios where it is configurable. */
  final Duration faultDuration;

  final List<CheckResult> results = new ArrayList<>();

  /** Describes the steps that succeeded but missed their speed target. */
  final List<String> missedTargets = new ArrayList<>();

  /** The values for the mpp.yml template. */
  private final Map<String, Object> templateValues = new HashMap<>();

  private volatile boolean clientsUseDns;

  /**
   * Creates the lab and starts only the read-only probes of both servers.
   *
   * @param root holds the scenario's directory and one freshly installed server per version, from
   *     which both servers are copied
   */
  OnboardingFixture(
      Path root,
      String label,
      InstalledServer installed,
      Duration faultDuration,
      LabConsole console) {
    this.faultDuration = faultDuration;
    LabDirectory templateFolder = new LabDirectory(root.resolve("stock-" + installed.version()));
    LabHost place =
        new LabHost(
            "template",
            templateFolder.resolve("template"),
            subnetPrefix + 9,
            NetworkContext.CURRENT);
    var template =
        new DatabaseServer(templateFolder, place, "", PORTS.mysql(), 9, installed)
            .withoutMppSetup();
    folder = new LabDirectory(root.resolve("cases").resolve(label));
    List.of(templateFolder, folder).forEach(used -> used.processLauncher().killLeftovers());
    if (!template.isInitialized()) {
      console.log("installing a server with " + installed.program() + " (once)");
      template.initialize();
    }
    LabDirectory.deleteRecursively(folder.root());
    LabDirectory.copy(templateFolder.resolve("secrets"), folder.resolve("secrets"), Set.of());
    var pair =
        new LabTopology(
            LabSite.DEMO.stream().map(s -> s.inSubnet(subnetPrefix)).toList(), PORTS, SERVICE);
    // Each scenario writes its own mpp.yml, so the lab must not wait for failsafe mode.
    lab =
        new Lab(
            folder,
            console,
            pair.withoutFailsafe(),
            Optional.empty(),
            installed,
            _ -> LabNode.Program.small());
    for (DatabaseServer server : lab.servers()) {
      template.copyTo(server);
      server.withoutMppSetup().writeOptionFile();
    }
    lab.sites().forEach(site -> templateValues.put(site.label(), site.address()));
    templateValues.putAll(Map.of("priority1", 100, "priority2", 50, "dns.port", PORTS.dns()));
    // All three sites share one machine, which may be busy.
    setConfigValue("profile", "wan");
    // A short hold-down exposes unwanted promotions sooner.
    setConfigValue("more", "    hold-down: 10s");
    setConfigValue("pool1", "primary: " + hostAndPort(Host.SITE1));
    setConfigValue(
        "second",
        "      - {site: site2, addresses: [%s], pool: {name: shop2, primary: %s}}"
            .formatted(replica().address(), hostAndPort(Host.SITE2)));
    login = lab.endpoints().login().withTimeouts(5_000, 20_000);
    load = new Workload(lab.endpoints(), 0, new Workload.Clients(0, 0, false));
  }

  /** Returns the prefix of an unused 127.x.y.0/24 network. */
  private static String findFreeSubnet() {
    Random random = new Random();
    for (int tries = 0; tries < 50; tries++) {
      String subnetPrefix = "127.%d.%d.".formatted(random.nextInt(30, 250), random.nextInt(1, 250));
      if (Stream.of(subnetPrefix + 1, subnetPrefix + 2, subnetPrefix + 3)
          .allMatch(OnboardingFixture::hasFreePorts)) {
        return subnetPrefix;
      }
    }
    throw new LabException(
        "no free loopback addresses: one of the ports " + PORTS + " is in use",
        "check with: ss -ltn");
  }

  private static boolean hasFreePorts(String address) {
    return LocalPorts.tcpPortsInUse(address, PORTS.mysql(), PORTS.dns()).isEmpty()
        && LocalPorts.tcpPortsInUse(address, PORTS.nodePorts()).isEmpty();
  }

  LabSite site(Host host) {
    return lab.siteNamed(host.toString());
  }

  DatabaseServer server(Host host) {
    return lab.server(site(host));
  }

  DatabaseServer primary() {
    return server(Host.SITE1);
  }

  DatabaseServer replica() {
    return server(Host.SITE2);
  }

  LabNode node(Host host) {
    return lab.node(site(host));
  }

  /** Returns the server's address as used in mpp.yml and commands. */
  String hostAndPort(Host host) {
    return site(host).address() + ":" + PORTS.mysql();
  }

  void log(String message) {
    lab.console().log("  " + message);
  }

  /** Starts the pre-MPP setup: a primary with ten writers and a read-only replica. */
  void startUnmanagedPair() {
    startUnmanagedPair(READ_ONLY_OPTION, LOG_UPDATES_OPTION);
  }

  /** Starts the pre-MPP setup with these lines in the replica's option file. */
  void startUnmanagedPair(String... lines) {
    replica().appendOptions(lines);
    lab.servers().forEach(DatabaseServer::start);
    startReplication(replica(), primary().address());
    Optional<String> primary = Optional.of(primary().address());
    startWriters(10, () -> clientsUseDns ? lab.endpoints().resolve() : primary);
    String version = lab.endpoints().version();
    log(
        "in production: %s, 10 writers at %s, its replica %s with %s"
            .formatted(
                version,
                hostAndPort(Host.SITE1),
                hostAndPort(Host.SITE2),
                String.join(", ", lines)));
  }

  /** Adds writers and waits until each has written. */
  void startWriters(int count, Supplier<Optional<String>> addressSupplier) {
    long startNanos = System.nanoTime();
    load.addApplicationWriters(count, addressSupplier, login);
    if (!Waits.await(MINUTE, () -> load.allAckedSince(startNanos))) {
      throw new LabException("the application cannot write: " + load.describeState());
    }
  }

  /** Makes writers resolve the service name through MPP from their next connection on. */
  void switchClientsToDns() {
    clientsUseDns = true;
  }

  void startReplication(DatabaseServer server, String source) {
    server.configureSource(source);
    server.run(server.flavor().translate("START SLAVE"));
  }

  void stopReplica() {
    replica().run(replica().flavor().translate("STOP SLAVE"));
  }

  /** Stops replication and removes the replica's source configuration. */
  void resetReplica() {
    replica().run(replica().flavor().translate("STOP SLAVE;\nRESET SLAVE ALL"));
  }

  /** Restarts the replica with additional option file lines. */
  void restartReplica(String... lines) {
    replica().appendOptions(lines);
    replica().latest().ifPresent(up -> up.stop(MINUTE));
    replica().start();
    log("site2 restarted with " + List.of(lines));
  }

  /** Overrides a value in the mpp.yml template. Call this before using MPP. */
  void setConfigValue(String key, String value) {
    templateValues.put(key, value);
  }

  /** Writes the shared mpp.yml for the host and returns its node. */
  private LabNode configuredNode(Host host) {
    templateValues.put("site", host);
    node(host).configure(Template.fill("/onboarding/mpp.yml", templateValues));
    return node(host);
  }

  /** Runs an {@code mpp mysql} subcommand with the database's root account. */
  Result runMysqlCommand(Host host, String command, String... servers) {
    List<String> arguments = new ArrayList<>(List.of("mysql", command));
    arguments.addAll(List.of(servers));
    arguments.addAll(List.of("--config", node(host).configFile().toString(), "--admin", "root"));
    arguments.addAll(List.of("--admin-password-file", folder.resolve("secrets/root").toString()));
    return configuredNode(host).runCli(arguments.toArray(String[]::new));
  }

  /** Runs {@code mpp mysql prepare} and returns the option file lines that it recommends. */
  String[] prepare(Host... hosts) {
    return prepareByAddress(Stream.of(hosts).map(this::hostAndPort).toArray(String[]::new));
  }

  /**
   * Runs {@code mpp mysql prepare} for the given server addresses and returns the option file lines
   * that it recommends.
   */
  String[] prepareByAddress(String... names) {
    Result answer =
        runMysqlCommand(
            Host.SITE1,
            "prepare",
            Stream.concat(Stream.of("--verbose"), Stream.of(names)).toArray(String[]::new));
    log("mpp mysql prepare %s: exit %d".formatted(String.join(" ", names), answer.exitCode()));
    if (answer.exitCode() > 1) {
      throw new LabException("preparation failed: " + answer.output());
    }
    return OPTION_LINE
        .matcher(answer.output())
        .results()
        .map(r -> r.group(1))
        .toArray(String[]::new);
  }

  /** Prepares the replica, then applies any recommended option file lines with a restart. */
  void prepareAndReconfigureReplica() {
    String[] lines = prepare(Host.SITE2);
    if (lines.length > 0) {
      restartReplica(lines);
    }
  }

  /** Runs {@code mpp node --bootstrap} on the hosts and waits for their operator ports. */
  void startNodes(Host... hosts) {
    Stream.of(hosts).forEach(host -> configuredNode(host).bootstrap());
    awaitNodes(hosts);
    log("mpp node --bootstrap: " + List.of(hosts));
  }

  void awaitNodes(Host... hosts) {
    for (Host host : hosts) {
      BooleanSupplier listens = () -> LocalPorts.acceptsTcp(site(host).address(), PORTS.operator());
      if (!Waits.await(Duration.ofMinutes(3), Duration.ofMillis(100), listens)) {
        throw new LabException("a node failed to start: " + LabDirectory.tail(node(host).log(), 6));
      }
    }
  }

  /** Prepares both servers, starts all nodes and expects site1 to become ACTIVE. */
  void bringUnderManagement() {
    prepare(Host.SITE1, Host.SITE2);
    startNodes(Host.values());
    expectActive(Host.SITE1, ADOPTION_TIMEOUT);
  }

  /** Prepares both servers, starts all nodes and expects neither server's writability to change. */
  void startAndExpectNoChange() {
    prepare(Host.SITE1, Host.SITE2);
    startNodes(Host.values());
    expectWritabilityUnchanged(OBSERVATION_PERIOD);
  }

  /** Runs {@code mpp switchover} and expects every client to write at the target site. */
  void switchover(Host to) {
    expectSemiSync(MINUTE);
    switchClientsToDns();
    Result answer =
        node(to).runCli(lab.topology().switchoverArguments(site(to), "first switchover"));
    String more = answer.exitCode() == 0 ? "" : "\n" + answer.output();
    log("mpp switchover --to %s: exit %d%s".formatted(to, answer.exitCode(), more));
    expectActive(to, ADOPTION_TIMEOUT);
    long promotedNanos = System.nanoTime();
    boolean writing = Waits.await(MINUTE, () -> load.allAckedSince(promotedNanos));
    check("clients", writing ? "writing again" : load.describeState(), writing);
  }

  /** Returns the output of {@code mpp status --all} for diagnostics. */
  String status(Host host) {
    return node(host).runCli("status", "--all").output();
  }

  /**
   * Records and logs a check. The scenario passes only if all checks pass.
   *
   * @param value the observed value, for the report
   */
  void check(String name, String value, boolean passed) {
    results.add(new CheckResult(name, value, passed));
    log(results.getLast().toString());
  }

  /** Records a check and, if it failed, logs the status of a node. */
  void check(String name, String value, boolean passed, Host queriedHost) {
    check(name, value, passed);
    if (!passed) {
      log(status(queriedHost));
    }
  }

  /** Expects semi-sync to become active on one of the servers within the limit. */
  void expectSemiSync(Duration limit) {
    long startNanos = System.nanoTime();
    var servers =
        lab.servers().stream().map(s -> new ServerQueries(s.address(), login, s.flavor())).toList();
    boolean waits =
        Waits.await(
            limit, POLL_INTERVAL, () -> servers.stream().anyMatch(ServerQueries::isSemiSyncActive));
    String format = waits ? "after %.1f s" : "not within %.0f s";
    check("in sync", format.formatted(Waits.secondsSince(startNanos)), waits, Host.SITE1);
  }

  /** Returns whether all running name servers point to the host and its server is writable. */
  private boolean isActive(Host host) {
    List<String> answers =
        lab.dataSites().stream()
            .filter(site -> lab.node(site).running().isPresent())
            .map(
                site -> lab.endpoints().nameServer(lab.hostOf(site), 500).lookUp(SERVICE).summary())
            .distinct()
            .toList();
    return answers.equals(List.of(site(host).address())) && !server(host).isReadOnly();
  }

  /** Expects the host to become ACTIVE, with the given speed target. */
  void expectActive(Host host, Duration target) {
    expectEventually(host + " ACTIVE", target, () -> isActive(host), host);
  }

  /**
   * Waits for the condition and records a missed speed target. The check fails only if the
   * condition is still false after six times the target.
   */
  void expectEventually(String name, Duration target, BooleanSupplier condition, Host queriedHost) {
    long startNanos = System.nanoTime();
    boolean met = Waits.await(target.multipliedBy(6), Duration.ofMillis(100), condition);
    double seconds = Waits.secondsSince(startNanos);
    String format = met ? "after %.1f s, target %d s" : "not within %.0f s";
    String summary = String.format(Locale.ROOT, format, seconds, target.toSeconds());
    check(name, summary, met, queriedHost);
    if (met && seconds > target.toSeconds()) {
      missedTargets.add(name + " " + summary);
    }
  }

  void expectWritabilityUnchanged(Duration period) {
    boolean primaryWritable = !primary().isReadOnly();
    boolean replicaReadOnly = replica().isReadOnly();
    long startNanos = System.nanoTime();
    BooleanSupplier change =
        () ->
            (replicaReadOnly && replica().isWritable())
                || (primaryWritable && primary().isReadOnly());
    boolean changed = Waits.await(period, POLL_INTERVAL, change);
    var flags =
        Host.SITES.stream().map(h -> h + (server(h).isReadOnly() ? " read-only" : " writable"));
    String format = changed ? "changed after %.0f s: %s" : "unchanged for %.0f s: %s";
    String states = String.join(", ", flags.toList());
    check("writable servers", format.formatted(Waits.secondsSince(startNanos), states), !changed);
  }

  /**
   * Expects {@code mpp status} or {@code mpp ready --blockers} on the host to show a message that
   * contains all keywords.
   */
  void expectExplanation(Host queriedHost, String... keywords) {
    List<String> found = new ArrayList<>();
    BooleanSupplier hasExplanation =
        () ->
            collectMatchingText(
                    node(queriedHost).runCli("status", "--json").json(), keywords, found)
                || collectMatchingText(
                    node(queriedHost)
                        .runCli("ready", "--blockers", SERVICE, "site1", "--json")
                        .json(),
                    keywords,
                    found);
    boolean explained = Waits.await(Duration.ofSeconds(90), Duration.ofSeconds(1), hasExplanation);
    check(
        "explanation",
        explained ? found.getFirst() : "no mention of " + String.join(", ", keywords),
        explained,
        queriedHost);
  }

  /**
   * Adds every JSON string that contains all keywords to {@code found}, and returns whether that
   * list is nonempty.
   */
  private static boolean collectMatchingText(JsonNode node, String[] keywords, List<String> found) {
    if (node.isTextual() && Stream.of(keywords).allMatch(node.asText()::contains)) {
      found.add(node.asText());
    }
    node.forEach(child -> collectMatchingText(child, keywords, found));
    return !found.isEmpty();
  }

  void expectNoFailedWrites() {
    List<FailedWrite> failed = load.failedSince(Long.MIN_VALUE);
    String summary = "0 of " + load.acks().size();
    if (!failed.isEmpty()) {
      double seconds = (failed.getLast().sentNanos() - failed.getFirst().sentNanos()) / 1e9;
      summary =
          "%d within %.1f s; %d succeeded".formatted(failed.size(), seconds, load.acks().size());
    }
    check("failed writes", summary + describeFirstFailure(failed), failed.isEmpty());
  }

  /** Returns a suffix for a check's value; empty if no write failed. */
  static String describeFirstFailure(List<FailedWrite> failed) {
    return failed.isEmpty() ? "" : "; the first: " + failed.getFirst().reason().split("\n", 2)[0];
  }

  /** Expects that no write failed and that the replica has every row. Stops the writers. */
  void expectHealthy() {
    expectNoFailedWrites();
    expectReplicaCaughtUp(Host.SITE1, Host.SITE2);
  }

  /** Expects site1 to become ACTIVE promptly, followed by {@link #expectHealthy}. */
  void expectAdopted() {
    expectActive(Host.SITE1, ADOPTION_TIMEOUT);
    expectHealthy();
  }

  /** Expects that no server was made writable while the other accepted writes. */
  void expectNoSplitBrain() {
    // A replica that started without read_only was not promoted, so count from when it first became
    // read-only.
    long firstReadOnlyNanos =
        flagReadings(Host.SITE2, Long.MIN_VALUE).stream()
            .filter(reading -> reading.outcome() == WriteAttempt.Outcome.REFUSED)
            .mapToLong(WriteAttempt::sentNanos)
            .min()
            .orElse(Long.MAX_VALUE);
    long sinceNanos =
        Math.max(
            firstReadOnlyNanos,
            load.acks().stream().mapToLong(AcknowledgedWrite::doneNanos).min().orElse(0));
    var overlap =
        SplitBrainDetector.measure(
            flagReadings(Host.SITE1, sinceNanos), flagReadings(Host.SITE2, sinceNanos), List.of());
    long millis = overlap.millis();
    check(
        "two writable servers",
        millis == 0 ? "never" : "for at least " + millis + " ms",
        millis == 0);
  }

  /** Returns the readings of the server's read-only flag. ACCEPTED means writable. */
  List<WriteAttempt> flagReadings(Host host, long sinceNanos) {
    return load.flagProbe(lab.hostOf(site(host))).attempts().stream()
        .filter(reading -> reading.sentNanos() >= sinceNanos)
        .toList();
  }

  /** Stops the writers and expects all acknowledged rows on the writable server. */
  void expectNoLostRows() {
    load.stopWriters();
    List<Host> writable = Host.SITES.stream().filter(host -> !server(host).isReadOnly()).toList();
    for (Host host : writable.isEmpty() ? Host.SITES : writable) {
      int lost = countMissingRows(host);
      if (lost > 0) {
        check(
            "lost rows", lost + " of " + load.acks().size() + " at " + site(host).address(), false);
        return;
      }
    }
    check("lost rows", "0 of " + load.acks().size(), true);
  }

  /** Stops the writers and expects the standby to receive every row and remain read-only. */
  void expectReplicaCaughtUp(Host active, Host standby) {
    load.stopWriters();
    Duration catchUp = Duration.ofMinutes(4);
    boolean all =
        Waits.await(catchUp, Duration.ofMillis(500), () -> countMissingRows(standby) == 0);
    String rows =
        all ? "all " + load.acks().size() : countMissingRows(standby) + " missing at " + standby;
    check("rows on both servers", rows, all);
    boolean readOnly = server(standby).isReadOnly();
    check(
        standby.toString(),
        readOnly ? "read-only, replicates from " + active : "writable",
        readOnly);
  }

  /** Counts missing acknowledged rows. All count as missing if the server is unreachable. */
  private int countMissingRows(Host host) {
    try {
      return HistoryChecker.findLostWrites(load.acks(), load.rows(lab.hostOf(site(host)))).size();
    } catch (LabException e) {
      return load.acks().size();
    }
  }

  @Override
  public void close() {
    load.close();
    lab.killAll(); // The lab is disposable, so skip a graceful shutdown.
    lab.close();
  }
}
