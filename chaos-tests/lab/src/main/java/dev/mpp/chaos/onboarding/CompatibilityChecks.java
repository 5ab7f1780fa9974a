package dev.mpp.chaos.onboarding;

import dev.mpp.chaos.check.RunFindings;
import dev.mpp.chaos.lab.ChaosCase;
import dev.mpp.chaos.lab.ChaosCases;
import dev.mpp.chaos.lab.ChaosScript;
import dev.mpp.chaos.lab.RunResult;
import dev.mpp.chaos.lab.ScriptRunner;
import dev.mpp.chaos.lab.Workload;
import dev.mpp.chaos.onboarding.OnboardingFixture.Host;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.SystemCommands.Result;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The checks of {@code mpp compatibility}. They install MPP on two temporary servers with the
 * commands that an operator uses, and then inject faults under the lab's independent history
 * checker. Not thread-safe.
 */
public final class CompatibilityChecks implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final Path directory;
  private final InstalledServer installed;
  private final List<String> serverOptions;
  private final LabConsole console;
  private @Nullable OnboardingFixture fixture;
  private String series = "";

  /**
   * Defines the checks without starting anything.
   *
   * @param directory an empty directory for all data and logs
   * @param serverOptions additional option file lines for both servers
   */
  public CompatibilityChecks(
      Path directory, InstalledServer installed, List<String> serverOptions, LabConsole console) {
    this.directory = directory;
    this.installed = installed;
    this.serverOptions = List.copyOf(serverOptions);
    this.console = console;
  }

  /**
   * Returns the checks by name, in order. Each check requires the previous one to have passed. A
   * check blocks, and either returns what it verified or throws a {@link LabException}.
   */
  public Map<String, Supplier<String>> checks() {
    Map<String, Supplier<String>> checks = new LinkedHashMap<>();
    checks.put("servers", this::startServers);
    checks.put("discovery", this::discoverServers);
    checks.put("preparation", this::prepareServers);
    checks.put("adoption", this::adoptPrimary);
    ChaosCases.COMPATIBILITY.forEach(fault -> checks.put(fault.label(), () -> injectFault(fault)));
    checks.put("recovery", this::awaitRecovery);
    checks.put("revert", this::revertStandby);
    checks.put("reseed", this::reseedStandby);
    return checks;
  }

  private String startServers() {
    fixture = new OnboardingFixture(directory, "compatibility", installed, Duration.ZERO, console);
    fixture()
        .lab
        .servers()
        .forEach(server -> server.appendOptions(serverOptions.toArray(String[]::new)));
    String logUpdates =
        fixture().primary().flavor().translate(OnboardingFixture.LOG_UPDATES_OPTION);
    fixture().primary().appendOptions(logUpdates);
    fixture()
        .startUnmanagedPair(
            OnboardingFixture.READ_ONLY_OPTION,
            logUpdates,
            "report_host=" + fixture().replica().address());
    fixture()
        .primary()
        .run("CREATE TABLE demo.probe (server VARCHAR(64) PRIMARY KEY, n BIGINT NOT NULL)");
    if (!Waits.await(
        TIMEOUT, () -> fixture().replica().queryReturns("SELECT COUNT(*) FROM demo.probe", "0"))) {
      throw new LabException("the replica does not replicate; see " + fixture().replica().log());
    }
    series =
        fixture().lab.endpoints().version().replaceFirst("^(?:5\\.5\\.5-)?(\\d+\\.\\d+).*", "$1");
    fixture()
        .setConfigValue(
            "more",
            OnboardingFixture.QUICK_RECOVERY_SETTINGS
                + "    allow-untested-series: ["
                + series
                + "]");
    // The checker's limit for the dead-man switch assumes the default timings.
    fixture().setConfigValue("profile", "default");
    return "a primary and a replica of series " + series + " are running with GTID replication";
  }

  private String discoverServers() {
    Result result =
        fixture()
            .node(Host.SITE1)
            .runCli(
                "init",
                "--from=" + fixture().hostAndPort(Host.SITE1),
                "--site=site1=" + fixture().primary().address(),
                "--site=site2=" + fixture().replica().address(),
                "--service=" + fixture().lab.topology().service(),
                "--allow-untested-series=" + series,
                "--admin=root",
                "--admin-password-file=" + fixture().folder.resolve("secrets/root"),
                "--replication-password-file=" + fixture().folder.resolve("secrets/repl"),
                "--out=" + fixture().folder.resolve("bundles"),
                "--pair",
                "--accept-new",
                "--no-checkpoints",
                "--no-tls");
    // Exit status 1 means that the servers have yet to be prepared.
    if (result.exitCode() > 1 || !Files.isDirectory(fragmentDirectory(Host.SITE2))) {
      throw new LabException("mpp init did not write files for both servers:\n" + result.output());
    }
    return "mpp init found both servers and generated their option files";
  }

  private String prepareServers() {
    Result result = fixture().runMysqlCommand(Host.SITE1, "prepare", "--all");
    // Exit status 1 can also mean that a setting awaits a restart. The command writes
    // mpp.version last, so a row in that table shows that the installation is complete.
    if (result.exitCode() > 1
        || !fixture().lab.servers().stream()
            .allMatch(server -> server.queryReturns("SELECT COUNT(*) FROM mpp.version", "1"))) {
      throw new LabException("mpp mysql prepare failed:\n" + result.output());
    }
    installFragment("zz-mpp.cnf");
    fixture().expectNoFailedWrites();
    requireExpectationsMet();
    return "mpp mysql prepare installed the accounts, procedures and dead-man event";
  }

  private String adoptPrimary() {
    fixture().startNodes(Host.values());
    awaitHealthyStatus();
    fixture().expectSemiSync(TIMEOUT);
    fixture().expectHealthy();
    fixture().expectNoSplitBrain();
    requireExpectationsMet();
    installFragment("zz-mpp-after-adoption.cnf");
    return "MPP adopted the primary and enabled semi-sync without a failed write";
  }

  private String injectFault(ChaosCase fault) {
    awaitHealthyStatus();
    ChaosScript script =
        fault.toScriptWithoutTargets(new Workload.Clients(3, 1, true), _ -> List.of());
    RunResult result =
        new ScriptRunner(fixture().lab, script, 1, false).run(0, 1).runs().getFirst();
    RunFindings findings = result.findings();
    if (!findings.passed()) {
      throw new LabException(String.join("\n", findings.violations()));
    }
    return "%s\nno split brain; %d of %d acknowledged commits lost"
            .formatted(fault.description(), findings.ackedRowsLost(), findings.ackedRows())
        + (result.repairs().reseeded() == 0
            ? ""
            : "\nthe old ACTIVE server had unacknowledged transactions and was reseeded");
  }

  private String awaitRecovery() {
    awaitHealthyStatus();
    // Only the killed server has been restarted with the generated option files.
    Host standby = findStandby();
    Result result = fixture().runMysqlCommand(standby, "check", fixture().hostAndPort(standby));
    if (result.exitCode() != 0) {
      throw new LabException("mpp mysql check failed:\n" + result.output());
    }
    return "the killed server is a standby again, and passes mpp mysql check";
  }

  private String revertStandby() {
    new RepairChecks(fixture(), findStandby()).revert();
    awaitHealthyStatus();
    return "mpp rejoin reverted an errant transaction, and the standby has the ACTIVE server's rows";
  }

  private String reseedStandby() {
    new RepairChecks(fixture(), findStandby()).reseed(installed);
    awaitHealthyStatus();
    return "mpp rejoin --reseed replaced the standby's data with the ACTIVE server's";
  }

  private Host findStandby() {
    return fixture().primary().isReadOnly() ? Host.SITE1 : Host.SITE2;
  }

  private void awaitHealthyStatus() {
    if (!Waits.await(
        TIMEOUT,
        Duration.ofMillis(250),
        () -> fixture().lab.notReadyReason().isEmpty() && fixture().lab.isStatusOk())) {
      throw new LabException("mpp status did not become OK:\n" + fixture().status(Host.SITE1));
    }
  }

  /** Adds an option file from {@code mpp init} to both servers, effective at their next start. */
  private void installFragment(String name) {
    for (Host host : Host.SITES) {
      fixture().server(host).appendOptions(UncheckedIo.read(fragmentDirectory(host).resolve(name)));
    }
  }

  private Path fragmentDirectory(Host host) {
    return fixture()
        .folder
        .resolve(
            "bundles/hosts/" + host + "/mysql/" + fixture().hostAndPort(host).replace(':', '_'));
  }

  private void requireExpectationsMet() {
    String failures =
        fixture().results.stream()
            .filter(result -> !result.right())
            .map(result -> result.name() + ": " + result.value())
            .collect(Collectors.joining("\n"));
    if (!failures.isEmpty()) {
      throw new LabException(failures);
    }
  }

  private OnboardingFixture fixture() {
    return Objects.requireNonNull(fixture, "the servers have not been started");
  }

  /** Kills all servers and nodes, and leaves their files in place. */
  @Override
  public void close() {
    if (fixture != null) {
      fixture.close();
    }
  }
}
