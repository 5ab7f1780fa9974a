package dev.mpp.cli.drill;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.OperatorClient;
import dev.mpp.cli.client.OperatorRequests;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.drill.DrillReport.Event;
import dev.mpp.cli.drill.DrillReport.Step;
import dev.mpp.cli.drill.DrillReport.WriteStats;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.config.SecretSource;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.wiring.ConfiguredServers;
import dev.mpp.proto.v1.FailoverRole;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.proto.v1.ReadinessRequest;
import dev.mpp.proto.v1.ServerState;
import dev.mpp.proto.v1.ServiceReadiness;
import dev.mpp.proto.v1.SiteReadiness;
import dev.mpp.proto.v1.SwitchoverEnd;
import dev.mpp.proto.v1.SwitchoverEnd.Result;
import dev.mpp.proto.v1.SwitchoverEvent;
import dev.mpp.proto.v1.SwitchoverRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code mpp drill}, which rehearses failures of a live service and then restores its
 * original state.
 */
@Command(
    name = "drill",
    description = {
      "Rehearse failures on a live service and report their impact. The drill"
          + " starts only if \"mpp ready\" reports that failover is possible.",
      "The drill switches back to the original site at the end, even after Ctrl-C"
          + " or a failed step.",
    },
    footer =
        """

        Failures (--failures, in the order given; default: switchover):
          switchover  Switch over to the standby site, wait, and switch back.
          manager     Restart MPP at the ACTIVE site. Requires a supervisor such as
                      systemd.
          standby     Stop and restart the standby server with your commands.
                      Failover to that server is unavailable meanwhile.

        With --writer, two clients each write a row every 50 ms. The report shows failed \
        writes, the longest write outage (RTO) and lost acknowledged commits (RPO). \
        The account needs CREATE, DROP, INSERT and SELECT in --schema.

        Examples:
          mpp drill db.example.com --reason "quarterly test" --report drill.html
          mpp drill --failures standby --stop-standby "ssh db2 systemctl stop mysql" \
        --start-standby "ssh db2 systemctl start mysql" --reason "quarterly test"

        Exit status: 0 passed without data loss; 1 refused or failed; 2 usage error; 3 no node can be reached.""")
public final class DrillCommand extends Subcommand.WithAudit {
  /** The failures that a drill can rehearse. */
  private enum Failure {
    SWITCHOVER(
        "switch over %s → %s, wait %d s, and switch back: writes pause twice for"
            + " about a second"),
    MANAGER("restart MPP at %s: the site stays ACTIVE and writes continue"),
    STANDBY(
        "stop the server at %2$s with --stop-standby for %3$d s: commits at %1$s may"
            + " stall for a few seconds, and failover is unavailable meanwhile unless"
            + " there is a third server");

    /** Format of the line that describes this step before the drill starts. */
    final String plan;

    Failure(String plan) {
      this.plan = plan;
    }
  }

  @Parameters(paramLabel = "SERVICE", arity = "0..1", description = SERVICE_HELP)
  private String serviceName = "";

  @Option(
      names = "--failures",
      split = ",",
      paramLabel = "FAILURE",
      description = "Failures to rehearse: switchover, manager, standby.")
  private List<Failure> failures = List.of(Failure.SWITCHOVER);

  @Option(
      names = "--stay",
      paramLabel = "SECONDS",
      description = "How long each failure lasts, up to 3600 (default: 10).")
  private int staySeconds = 10;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description = "Write a report to this .html or .json file; may be repeated.")
  private List<Path> reports = List.of();

  @Option(
      names = "--dry-run",
      description = "Check the prerequisites and show the plan without running it.")
  private boolean dryRun;

  @Option(names = "--yes", description = "Skip the confirmation prompt.")
  private boolean yes;

  @Option(
      names = "--writer",
      paramLabel = "USER",
      description = "Database account for test writes during the drill.")
  private Optional<String> writer = Optional.empty();

  @Option(
      names = "--writer-password-file",
      paramLabel = "FILE",
      description = "File with the writer's password on the first line.")
  private @Nullable Path passwordFile;

  @Option(
      names = "--schema",
      paramLabel = "SCHEMA",
      description = "Schema in which the writer creates its test table.")
  private String schema = "";

  @Mixin private ConfiguredServers servers = new ConfiguredServers();
  @Mixin private StandbyServerControl standby = new StandbyServerControl();

  @Override
  public Integer call() {
    List<Failure> selectedFailures = failures.stream().distinct().toList();
    if (staySeconds < 1 || staySeconds > 3600) {
      throw CliFailure.usage("--stay must be 1 to 3600, not " + staySeconds);
    }
    if (writer.isPresent() && (passwordFile == null || schema.isEmpty())) {
      throw CliFailure.usage("--writer needs --writer-password-file and --schema");
    }
    standby.validateOptions(selectedFailures.contains(Failure.STANDBY));
    reports.forEach(DrillCommand::validateReportPath);
    String reason = dryRun ? "" : audit.requireReason("mpp drill", terminal());
    ServiceReadiness before = fetchReadiness(serviceName);
    String name = before.getService();
    if (before.getCluster()) {
      throw CliFailure.refused(
          name
              + " is a Galera cluster, which mpp drill does not support: test it with mpp switchover");
    }
    Optional<String> standbySite = failoverTarget(before);
    if (!before.getFailoverPossible()
        || !before.getSiteLossLimit().isEmpty()
        || standbySite.isEmpty()) {
      throw CliFailure.refused(
          "cannot start the drill: %s (mpp ready %s)".formatted(before.getSummary(), name));
    }
    if (selectedFailures.contains(Failure.MANAGER)) {
      var unused = client().pinToSite(before.getActiveSite()); // Fail now, not during the drill.
    }

    out().println(name + ": " + before.getSummary());
    selectedFailures.forEach(
        f -> printLine("  " + f.plan, before.getActiveSite(), standbySite.get(), staySeconds));
    if (dryRun) {
      return 0;
    }
    if (!yes && !terminal().confirm("Type the name of the service to begin: ", name)) {
      throw CliFailure.refused("nothing was done");
    }
    requireAsPlanned(fetchReadiness(name), before.getActiveSite(), standbySite.get());
    return new Drill(before, reason).run(selectedFailures).passed() ? 0 : CliFailure.REFUSED;
  }

  /** Returns whether the original site is ACTIVE and can fail over to the given standby site. */
  private static boolean isAsPlanned(
      ServiceReadiness current, String originalSite, String standbySite) {
    return current.getFailoverPossible()
        && current.getActiveSite().equals(originalSite)
        && failoverTarget(current).equals(Optional.of(standbySite));
  }

  /**
   * Aborts if the topology changed. During a prompt or an earlier step, the server to be stopped
   * may have become ACTIVE.
   */
  private static void requireAsPlanned(
      ServiceReadiness current, String originalSite, String standbySite) {
    if (!isAsPlanned(current, originalSite, standbySite)) {
      throw CliFailure.refused(
          "the service's state changed since the drill was planned: " + current.getSummary());
    }
  }

  /** Rejects an unusable report path before the drill starts. */
  private static void validateReportPath(Path file) {
    Path folder = file.toAbsolutePath().getParent();
    if (!file.toString().matches(".*\\.(html|json)")) {
      throw CliFailure.usage("--report " + file + ": the file name must end in .html or .json");
    }
    if (folder == null || !Files.isWritable(Files.exists(file) ? file : folder)) {
      throw CliFailure.usage("--report " + file + " cannot be written");
    }
  }

  /** Starts the write workload, or returns empty if {@code --writer} is not set. */
  private Optional<DrillWriter> startWriter(String name, long startNanos) {
    Path file = passwordFile;
    if (writer.isEmpty() || file == null) {
      return Optional.empty();
    }
    try {
      String secret = SecretSource.readPlainPassword("--writer-password-file", file);
      List<ConfiguredServers.Server> all =
          servers.loadAll().values().stream()
              .filter(s -> s.service().name().name().equals(name) && !s.isExternalReplica())
              .toList();
      if (all.isEmpty()) {
        throw CliFailure.usage("--config has no service " + name);
      }
      List<ServerAddress> addresses = all.stream().map(ConfiguredServers.Server::address).toList();
      Credentials account =
          new Credentials(writer.get(), () -> secret)
              .withEncryption(all.getFirst().connectionSecurity());
      return Optional.of(
          new DrillWriter(addresses, account, servers.connectTimeout(), schema, startNanos));
    } catch (ConfiguredServers.InvalidSelectionException e) {
      throw CliFailure.usage(e.getMessage());
    } catch (IOException | IllegalArgumentException e) {
      throw CliFailure.refused(
          "cannot start the writer (it needs CREATE, DROP, INSERT and SELECT in --schema): "
              + e.getMessage());
    }
  }

  private void printSummary(DrillReport report) {
    for (Step s : report.steps()) {
      printLine("%-4s %s: %s", s.ok() ? "ok" : "FAIL", s.name(), s.outcomeText());
    }
    report.writes().map(WriteStats::summary).ifPresent(out()::println);
    String originalSite = report.home();
    if (report.restored()) {
      printLine("%s; %s is ACTIVE as before", report.passed() ? "passed" : "FAILED", originalSite);
    } else {
      printLine(
          "FAILED, and the original state was not restored: check mpp status. To"
              + " switch back to %s: mpp switchover %s --to %1$s",
          originalSite, report.service());
    }
  }

  private void writeReport(DrillReport report, Path file) {
    try {
      boolean json = file.toString().endsWith(".json");
      Files.writeString(file, json ? report.toJson() : report.toHtml(terminal()));
    } catch (IOException e) {
      throw CliFailure.refused("the report cannot be written: " + e);
    }
  }

  /** Fetches what would happen to the service if its ACTIVE site failed now. */
  private ServiceReadiness fetchReadiness(String service) {
    ReadinessRequest request = ReadinessRequest.newBuilder().setService(service).build();
    List<ServiceReadiness> all =
        client().query(stub -> stub.checkReadiness(request)).getServicesList();
    if (all.size() != 1) {
      throw all.isEmpty()
          ? CliFailure.refused("there is no service " + service)
          : CliFailure.usage("there are several services: name one");
    }
    return all.getFirst();
  }

  /** Returns the site that would take over now, if any. */
  private static Optional<String> failoverTarget(ServiceReadiness service) {
    return service.getSitesList().stream()
        .filter(site -> site.getRole() == FailoverRole.FAILOVER_ROLE_NEXT)
        .map(SiteReadiness::getSite)
        .findFirst();
  }

  /**
   * One drill run, including restoration after any outcome. Uses only ordinary operator commands.
   * The shutdown hook may run concurrently with the main thread.
   */
  private final class Drill {
    private static final long POLL_INTERVAL_NANOS = 250_000_000L;

    /** Maximum time for a site to become ready again. */
    private static final Duration READINESS_TIMEOUT = Duration.ofMinutes(2);

    /** How long to retry calls, since nodes may be busy or restarting during a drill. */
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(20);

    private final String service;
    private final String originalSite;
    private final String standbySite;

    private final String reason;

    private final long startNanos = System.nanoTime();
    private final long startWallMillis = System.currentTimeMillis(); // For display only.
    private final List<Step> steps = new CopyOnWriteArrayList<>();
    private boolean restored;
    private volatile @Nullable DrillReport finalReport;

    Drill(ServiceReadiness before, String reason) {
      this.service = before.getService();
      this.originalSite = before.getActiveSite();
      this.standbySite = failoverTarget(before).orElse("");
      this.reason = reason;
    }

    /**
     * Rehearses each failure and restores the original state after it. Stops at the first
     * unsuccessful step or interruption, and returns the report.
     */
    DrillReport run(List<Failure> selectedFailures) {
      announce(
          "Drill of %s started: %s".formatted(service, selectedFailures).toLowerCase(Locale.ROOT));
      Optional<DrillWriter> client = startWriter(service, startNanos);
      // Handles Ctrl-C, SIGTERM and the end of a remote session.
      Runtime.getRuntime().addShutdownHook(new Thread(() -> onShutdownSignal(client)));
      for (Failure f : selectedFailures) {
        steps.add(
            switch (f) {
              case SWITCHOVER ->
                  runStep(
                      "switchover",
                      standbySite,
                      events -> switchOverAndWait(events, standbySite, staySeconds));
              case MANAGER -> runStep("restart of MPP", originalSite, this::restartActiveNode);
              case STANDBY ->
                  runStep("loss of the standby", originalSite, this::stopAndRestartStandby);
            });
        if (!steps.getLast().ok() || !restore() || standby.isAborted()) {
          break;
        }
      }
      return finish(client);
    }

    private void onShutdownSignal(Optional<DrillWriter> client) {
      if (finalReport == null) {
        err().println("mpp drill: interrupted; restoring the original state");
        standby.abort();
        steps.add(
            new Step("interrupted", elapsedMillis(), 0, false, "by a signal", "", 0, List.of()));
      }
      var _ = finish(client);
    }

    /**
     * Restores the service and writes the reports exactly once. A second caller waits and receives
     * the same report.
     */
    private synchronized DrillReport finish(Optional<DrillWriter> client) {
      if (finalReport != null) {
        return finalReport;
      }
      restore();
      Optional<WriteStats> writes = client.flatMap(this::finishWriter);
      boolean hasWriter = client.isPresent();
      List<Step> all = List.copyOf(steps);
      var report =
          new DrillReport(
              service,
              originalSite,
              audit.user(),
              reason,
              startWallMillis,
              elapsedMillis(),
              all,
              hasWriter,
              writes,
              restored);
      finalReport = report;
      String verdict = report.passed() ? "passed" : "FAILED";
      String state =
          restored ? originalSite + " is ACTIVE as before" : "the original state was not restored";
      announce("The drill of %s has ended: %s; %s".formatted(service, verdict, state));
      printSummary(report);
      out().flush();
      reports.forEach(file -> writeReport(report, file));
      return report;
    }

    /** Announces drill progress in the journal and to operators. A failure is only printed. */
    private void announce(String text) {
      try {
        OperatorRequest.AnnounceDrill.Builder announcement =
            OperatorRequest.AnnounceDrill.newBuilder().setService(service).setText(text);
        execute(client(), OperatorRequest.newBuilder().setAnnounceDrill(announcement));
      } catch (CliFailure e) {
        err().println("mpp drill: cannot send the announcement: " + e.getMessage());
      }
    }

    private void execute(OperatorClient operatorClient, OperatorRequest.Builder request) {
      OperatorRequests.execute(
          operatorClient, request.setReason(journalReason()).setUser(audit.user()).build());
    }

    private String journalReason() {
      return "drill: " + reason;
    }

    private Optional<WriteStats> finishWriter(DrillWriter client) {
      try {
        return Optional.of(client.stopAndVerify());
      } catch (IOException e) {
        err().println("mpp drill: the writes could not be counted: " + e.getMessage());
        return Optional.empty();
      }
    }

    private long elapsedMillis() {
      return (System.nanoTime() - startNanos) / 1_000_000;
    }

    /** Appends an event with the time since the drill began, and prints it. */
    private void recordEvent(List<Event> events, String text) {
      Event mark = new Event(elapsedMillis(), text);
      events.add(mark);
      out().printf(Locale.ROOT, "%8.3f s  %s%n", mark.atMs() / 1e3, text);
    }

    // ---- Status queries ----

    /** Counts the STANDBY servers at the standby site. */
    private long countStandbyServers(ServiceReadiness r) {
      return r.getSitesList().stream()
          .filter(site -> site.getSite().equals(standbySite))
          .flatMap(site -> site.getServersList().stream())
          .filter(server -> server.getState() == ServerState.SERVER_STATE_STANDBY)
          .count();
    }

    private ServiceReadiness fetchReadinessWithRetry() {
      return withRetry(() -> fetchReadiness(service));
    }

    /**
     * Retries a call for up to {@link #RETRY_TIMEOUT}, so that a briefly unavailable node does not
     * abort the drill.
     */
    private static <T> T withRetry(Supplier<T> call) {
      long deadlineNanos = System.nanoTime() + RETRY_TIMEOUT.toNanos();
      while (true) {
        try {
          return call.get();
        } catch (CliFailure e) {
          if (System.nanoTime() - deadlineNanos > 0) {
            throw e;
          }
          LockSupport.parkNanos(POLL_INTERVAL_NANOS);
        }
      }
    }

    /**
     * Polls for up to two minutes until the condition holds. Returns the last result even on
     * timeout.
     */
    private ServiceReadiness awaitReadiness(Predicate<ServiceReadiness> condition) {
      long deadlineNanos = System.nanoTime() + READINESS_TIMEOUT.toNanos();
      ServiceReadiness last = fetchReadinessWithRetry();
      while (!condition.test(last) && System.nanoTime() - deadlineNanos < 0) {
        LockSupport.parkNanos(POLL_INTERVAL_NANOS);
        last = fetchReadinessWithRetry();
      }
      return last;
    }

    // ---- Steps ----

    /**
     * Runs a step and waits until failover is possible again. Failures are recorded in the result.
     *
     * @param targetSite the site that must be ACTIVE afterwards
     * @param action returns the write pause measured by MPP, in milliseconds
     */
    private Step runStep(String title, String targetSite, ToLongFunction<List<Event>> action) {
      List<Event> events = new ArrayList<>();
      long startMillis = elapsedMillis();
      try {
        long pauseMillis = action.applyAsLong(events);
        ServiceReadiness after = awaitReadiness(ServiceReadiness::getFailoverPossible);
        boolean atTargetSite = after.getActiveSite().equals(targetSite);
        String summary =
            atTargetSite
                ? after.getSummary().replaceFirst("\\.$", "")
                : "expected %s to be ACTIVE, but found %s"
                    .formatted(targetSite, after.getActiveSite());
        boolean ok = atTargetSite && after.getFailoverPossible();
        return new Step(
            title,
            startMillis,
            elapsedMillis() - startMillis,
            ok,
            summary,
            after.getActiveSite(),
            pauseMillis,
            events);
      } catch (CliFailure e) {
        return new Step(
            title,
            startMillis,
            elapsedMillis() - startMillis,
            false,
            String.valueOf(e.getMessage()),
            "",
            0,
            events);
      }
    }

    /** Switches over, waits for the given time, and returns the write pause in milliseconds. */
    private long switchOverAndWait(List<Event> events, String targetSite, long seconds) {
      var request = SwitchoverRequest.newBuilder().setReason(journalReason()).setUser(audit.user());
      request.getSwitchoverBuilder().setService(service).setSite(targetSite);
      SwitchoverEnd end =
          OperatorRequests.runSwitchover(cli(), request, e -> recordPhase(events, e));
      recordEvent(events, end.getText());
      if (end.getResult() != Result.DONE && end.getResult() != Result.NOTHING_TO_DO) {
        throw CliFailure.refused(end.getText());
      }
      LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(seconds));
      return end.getWritePauseMillis();
    }

    private void recordPhase(List<Event> events, SwitchoverEvent event) {
      if (event.hasPhase()) {
        recordEvent(events, event.getPhase().getName() + " at " + event.getPhase().getSite());
      }
    }

    /**
     * Makes the ACTIVE site's node exit so that its supervisor restarts it. Returns a write pause
     * of 0.
     */
    private long restartActiveNode(List<Event> events) {
      var restart =
          OperatorRequest.newBuilder()
              .setRestartNode(OperatorRequest.RestartNode.getDefaultInstance());
      OperatorClient activeNode = client().pinToSite(originalSite);
      // The passive instance would accept the restart.
      if (activeNode.status().hasPeerInstance()) {
        throw CliFailure.refused(
            originalSite + " has two instances: rehearse mpp node handover instead");
      }
      execute(activeNode, restart);
      recordEvent(
          events, "the node at " + originalSite + " is exiting, to be restarted by its supervisor");
      LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(staySeconds));
      // Peers mask its absence during the grace period.
      var _ = withRetry(() -> client().pinToSite(originalSite));
      return 0;
    }

    /**
     * Stops the standby server temporarily and verifies that MPP reports the loss. The ACTIVE site
     * is unchanged, so this returns a write pause of 0.
     */
    private long stopAndRestartStandby(List<Event> events) {
      ServiceReadiness current =
          awaitReadiness(
              r ->
                  !r.getActiveSite().equals(originalSite)
                      || isAsPlanned(r, originalSite, standbySite));
      requireAsPlanned(current, originalSite, standbySite);
      long before = countStandbyServers(current);
      Predicate<ServiceReadiness> standbyIsMissing =
          r ->
              !failoverTarget(r).equals(Optional.of(standbySite))
                  || countStandbyServers(r) < before;
      recordEvent(events, "the server of " + standbySite + " is being stopped");
      standby.stop();
      recordEvent(events, "standby server stopped");
      ServiceReadiness missed = awaitReadiness(standbyIsMissing);
      if (!standbyIsMissing.test(missed)) {
        throw CliFailure.refused(
            standbySite
                + " is still eligible for failover: check that --stop-standby stops its server");
      }
      recordEvent(events, missed.getSummary());
      LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(staySeconds));
      recordEvent(events, "starting the standby server");
      standby.start();
      recordEvent(events, "standby server started");
      awaitReadiness(r -> before == 1 || countStandbyServers(r) >= before);
      return 0;
    }

    // ---- Restoration ----

    /**
     * Restarts the standby server if needed and switches back to the original site. Returns whether
     * both succeeded.
     */
    private synchronized boolean restore() {
      restored = true;
      try {
        standby.start();
      } catch (CliFailure e) {
        restored = false;
        err()
            .printf(
                "mpp drill: the server of %s may still be down: %s%n", standbySite, e.getMessage());
      }
      try {
        cancelOrAwaitSwitchover();
        if (!fetchReadinessWithRetry().getActiveSite().equals(originalSite)) {
          awaitReadiness(r -> r.getFailoverPossible() || r.getActiveSite().equals(originalSite));
          steps.add(
              runStep(
                  "switchover back",
                  originalSite,
                  events -> switchOverAndWait(events, originalSite, 0)));
          restored &= steps.getLast().active().equals(originalSite);
        }
      } catch (CliFailure e) {
        restored = false;
        err().println("mpp drill: " + e.getMessage());
      }
      return restored;
    }

    /** Cancels a running switchover, or waits for it if it can no longer be canceled. */
    private void cancelOrAwaitSwitchover() {
      OperatorRequest.ServiceTarget.Builder target =
          OperatorRequest.ServiceTarget.newBuilder().setService(service);
      long deadlineNanos = System.nanoTime() + READINESS_TIMEOUT.toNanos();
      while (isSwitchoverInProgress()) {
        try {
          execute(client(), OperatorRequest.newBuilder().setCancelSwitchover(target));
        } catch (CliFailure e) {
          // The switchover has already handed over the lease or has just finished.
        }
        if (System.nanoTime() - deadlineNanos > 0) {
          throw CliFailure.refused("timed out waiting for a switchover to finish");
        }
        LockSupport.parkNanos(POLL_INTERVAL_NANOS);
      }
    }

    private boolean isSwitchoverInProgress() {
      return withRetry(() -> client().status()).getServicesList().stream()
          .anyMatch(s -> s.getService().equals(service) && s.hasSwitchover());
    }
  }
}
