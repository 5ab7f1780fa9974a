package dev.mpp.chaos.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.operations.OperationsLab.Invocation;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.node.mysql.sql.SchemaVersion;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Two sites and a witness that an earlier release has installed with the defaults of {@code mpp
 * init}, apart from a short hold-down. Each host can run that release or the code under test. Used
 * by one thread.
 */
final class TwoReleaseDeployment {
  static final Host SITE1 = Host.SITE1;
  static final Host SITE2 = Host.SITE2_SERVER;
  static final Host WITNESS = Host.WITNESS;

  /** Values of {@code mpp_service_status}. */
  static final int OK = 0;

  static final int DEGRADED = 1;
  private static final int OBSERVING = 3;

  private static final String ADMIN = " --admin root --admin-password-file /root/.mysql-root";
  private static final Map<Host, String> SITE_NAMES =
      new EnumMap<>(Map.of(SITE1, "site1", SITE2, "site2", WITNESS, "witness"));

  /** The two programs. */
  enum Release {
    OLD,
    NEW
  }

  private final OperationsLab lab;
  private final LabNode.Program oldProgram;
  private final Map<Host, Invocation> nodes = new EnumMap<>(Host.class);

  /** Builds the old release, unless its build is cached. */
  TwoReleaseDeployment(OperationsLab lab, EarlierRelease oldRelease) {
    this.lab = lab;
    this.oldProgram = oldRelease.build();
  }

  /** Follows the old release's installation guide, until site1 is ACTIVE and the status is OK. */
  void installOldRelease() {
    // Exit status 1 means that the servers still need changes.
    run(
        Release.OLD,
        SITE1,
        "mpp init --from 10.1.0.1:3306 --site site1=10.1.0.1 --site site2=10.2.0.1"
            + " --witness 10.3.0.1 --out /root/mpp-bundles --service "
            + LabTopology.SERVICE
            + " --checkpoint external:icmp:192.0.2.1:default"
            + " --checkpoint external:icmp:192.0.2.10:default"
            + " --replication-password-file /root/.mysql-repl --server-ca '%s'"
                .formatted(lab.serverCa())
            + ADMIN,
        1);
    Path bundles = lab.file(SITE1, "mpp-bundles");
    SITE_NAMES.forEach(
        (host, site) -> {
          Path bundle = bundles.resolve("hosts/" + site);
          shortenHoldDown(bundle.resolve("mpp.yml"));
          installConfig(host, " '%s'".formatted(bundle));
          SystemCommands.run(
              "cp",
              "-aT",
              bundles.resolve("operator").toString(),
              lab.file(host, ".mpp").toString());
        });
    run(Release.OLD, SITE1, "mpp mysql prepare --all" + ADMIN, 0);
    SITE_NAMES.keySet().forEach(host -> startNode(Release.OLD, host, " --bootstrap"));
    awaitStatus(OBSERVING);
    run(Release.OLD, SITE1, "mpp service manage --reason adopted", 0);
    List.of(SITE1, SITE2).forEach(host -> installConfig(host, ""));
    awaitStatus(OK);
  }

  private static void shortenHoldDown(Path config) {
    String text = UncheckedIo.read(config);
    String shortened = text.replace("\n    rpo: ", "\n    hold-down: 5s\n    rpo: ");
    assertNotEquals(text, shortened, "mpp init writes the key rpo");
    UncheckedIo.get(() -> Files.writeString(config, shortened));
  }

  private void installConfig(Host host, String arguments) {
    run(Release.OLD, host, "mpp config install --user root" + arguments, 0);
  }

  /** Installs the release's {@code mpp} schema on both servers. */
  void prepare(Release release) {
    String option = release == Release.OLD ? " --allow-downgrade" : "";
    run(release, SITE1, "mpp mysql prepare --all" + option + ADMIN, 0);
  }

  /** Returns whether the installed schema is older than that of the code under test. */
  boolean hasOlderSchema() {
    String installed =
        lab.server(SITE1).queryValue("SELECT version FROM mpp.version").orElseThrow();
    return Integer.parseInt(installed) < SchemaVersion.PACKAGED.number();
  }

  /** Validates the host's files with the release, and restarts the node with it as planned. */
  void replaceNode(Host host, Release release) {
    run(release, host, "mpp config check", 0);
    ChildProcess previous = Objects.requireNonNull(nodes.get(host)).process();
    Invocation restart = start(Release.OLD, host, "mpp node restart --reason upgrade");
    OperationsLab.await(
        "the node has exited", () -> !previous.isAlive() || !restart.process().isAlive());
    if (!previous.isAlive()) {
      startNode(release, host);
    }
    lab.finish(restart, 0);
    assertEquals(10, previous.exitCode(), "the exit status that asks for a restart");
  }

  /** Stops the node as {@code systemctl stop} does. */
  void stopNode(Host host) {
    Objects.requireNonNull(nodes.remove(host)).process().stop(OperationsLab.TIMEOUT);
  }

  void startNode(Release release, Host host) {
    startNode(release, host, "");
  }

  private void startNode(Release release, Host host, String options) {
    nodes.put(host, start(release, host, "mpp node --config /etc/mpp/mpp.yml" + options));
  }

  /** Moves the ACTIVE role with a command on the given host. */
  void switchOver(Release release, Host from, Host to) {
    run(release, from, "mpp switchover --reason upgrade --to " + SITE_NAMES.get(to), 0);
  }

  /** Waits until the host's server replicates. */
  void awaitReplication(Host host) {
    await(
        host + " replicates",
        () ->
            Stream.of("Slave_IO_Running", "Slave_SQL_Running")
                .allMatch(
                    thread -> lab.server(host).replicaStatus(thread).orElse("").equals("Yes")));
  }

  /** Waits until the new release's features are active, which ends the upgrade. */
  void awaitOpenFeatureGate() {
    await(
        "the feature gate is open",
        () -> {
          JsonNode gate =
              new SystemCommands.Result(0, query(Release.NEW, SITE1, "mpp status --json"))
                  .json()
                  .findPath("featureGate");
          return gate.path("activeLevel").asInt() == gate.path("supportedLevel").asInt(-1);
        });
  }

  /**
   * Repeats the command until its output contains all texts. The nodes repeat their readiness
   * checks every 10 s, so only a text can show that they have seen a change.
   */
  void awaitOutput(Release release, Host host, String command, String... texts) {
    await(
        command + " reports " + List.of(texts),
        () -> {
          String output = query(release, host, command).replaceAll("\\s+", " ");
          return Stream.of(texts).allMatch(output::contains);
        });
  }

  /** Returns a command's output, whatever its exit status. */
  String query(Release release, Host host, String command) {
    Invocation query = start(release, host, command);
    assertTrue(query.process().awaitExit(OperationsLab.TIMEOUT), command + " exits");
    return UncheckedIo.read(query.log());
  }

  /** Returns what the host's running node has logged. */
  String readLog(Host host) {
    return UncheckedIo.read(Objects.requireNonNull(nodes.get(host)).log());
  }

  /** Waits until all nodes report the status. */
  void awaitStatus(int status) {
    await(
        "mpp_service_status is " + status + " on all nodes",
        () -> nodes.keySet().stream().allMatch(host -> lab.hasServiceStatus(host, status)));
  }

  /** Waits for the condition, and fails at once if a node exits. */
  void await(String description, BooleanSupplier condition) {
    OperationsLab.await(
        description,
        () -> {
          nodes.forEach(
              (host, node) -> assertTrue(node.process().isAlive(), host + "'s node is running"));
          return condition.getAsBoolean();
        });
  }

  /** Prints each node's status and journal, and its log without the Raft library's retries. */
  void printDiagnostics() {
    nodes.forEach(
        (host, node) -> {
          System.out.println(query(Release.NEW, host, "mpp status"));
          System.out.println(query(Release.NEW, host, "mpp journal"));
          LabDirectory.tail(node.log(), 400)
              .lines()
              .filter(line -> !line.contains(" o.a.r."))
              .forEach(System.out::println);
        });
  }

  /** Runs a command and returns its output. Fails if the exit status exceeds the maximum. */
  String run(Release release, Host host, String command, int maxExitCode) {
    return lab.finish(start(release, host, command), maxExitCode);
  }

  private Invocation start(Release release, Host host, String command) {
    return release == Release.OLD ? lab.start(host, command, oldProgram) : lab.start(host, command);
  }
}
