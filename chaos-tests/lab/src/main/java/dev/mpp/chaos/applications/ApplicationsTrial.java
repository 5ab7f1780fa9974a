package dev.mpp.chaos.applications;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.check.ApplicationOutcome;
import dev.mpp.chaos.check.ClientHistory;
import dev.mpp.chaos.check.Expectation;
import dev.mpp.chaos.check.RunFindings;
import dev.mpp.chaos.check.WriteAttempt;
import dev.mpp.chaos.check.WritePause;
import dev.mpp.chaos.lab.ResultTable;
import dev.mpp.chaos.lab.RunContext;
import dev.mpp.chaos.lab.Trial;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.Waits;
import java.time.Duration;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * One fault while the applications write. The applications must recover while the fault lasts,
 * unless it hides the new ACTIVE server from them. Their values are checked after the old server
 * has returned.
 */
final class ApplicationsTrial extends Trial {
  /** How much longer than the server a pool may pause behind the router. */
  private static final long MAX_EXTRA_PAUSE_MILLIS = 1_000;

  /** Allows for many programs starting at once on a small machine. */
  private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(3);

  private static final Duration FAILOVER_TIMEOUT = Duration.ofMinutes(1);

  /** An application that needs longer has hung. The JVM caches an address for 30 s. */
  private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(40);

  /** After this time, the lab reseeds a server that automatic rejoin has not repaired. */
  private static final Duration REJOIN_TIMEOUT = Duration.ofMinutes(1);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);
  private static final int MAX_ERROR_LENGTH = 200;

  private final ApplicationFault fault;
  private final ApplicationHost host;
  private final List<Application> applications;
  private final boolean usesRecommendedSettings;
  private final Consumer<String> output;
  private final long unixOffsetMillis = System.currentTimeMillis() - System.nanoTime() / 1_000_000;
  private List<Application> unrecovered = List.of();
  private long injectedNanos;
  private long healStartNanos = Long.MAX_VALUE;

  /**
   * Waits until all applications write.
   *
   * @param output receives the results as soon as they are known
   */
  ApplicationsTrial(
      RunContext scene,
      ApplicationFault fault,
      ApplicationHost host,
      List<Application> applications,
      boolean usesRecommendedSettings,
      Consumer<String> output) {
    super(scene, fault.label());
    this.fault = fault;
    this.host = host;
    this.applications = applications;
    this.usesRecommendedSettings = usesRecommendedSettings;
    this.output = output;
    load.setThrottled(true); // The applications are the load.
    for (Application application : applications) {
      application.startIfStopped();
    }
    // Zabbix's processes connect one after the other, so it must write twice.
    for (int i = 0; i < 2; i++) {
      List<Application> notWriting = awaitWrites(STARTUP_TIMEOUT);
      if (!notWriting.isEmpty()) {
        throw new LabException(
            "no fault was injected, because these applications were not writing: "
                + notWriting.stream().map(a -> a.name() + " (" + a.lastLogLine() + ")").toList(),
            "the machine may be overloaded; select fewer applications with --clients");
      }
    }
  }

  /** Waits until every running application has written again, and returns those that have not. */
  private List<Application> awaitWrites(Duration timeout) {
    long sinceMillis = System.currentTimeMillis();
    List<Application> waiting = new ArrayList<>(applications);
    Waits.await(
        timeout,
        CHECK_INTERVAL,
        () -> {
          activeServer()
              .ifPresent(active -> waiting.removeIf(a -> a.hasWrittenSince(sinceMillis, active)));
          return waiting.stream().noneMatch(Application::isRunning);
        });
    return waiting;
  }

  private Optional<DatabaseServer> activeServer() {
    return load.writableServer().map(server -> host.lab().server(lab.siteNamed(server.site())));
  }

  @Override
  protected void injectAndHeal() {
    long faultNanos =
        markFaultTime(fault.label() + " of " + scene.active() + " at " + LocalTime.now());
    fault.inject(scene, host);
    injectedNanos = System.nanoTime();
    if (fault.movesRole()) {
      Waits.require(
          FAILOVER_TIMEOUT,
          () -> load.writableServer().equals(Optional.of(failoverTarget)),
          "the other site did not become writable");
    }
    Waits.pause(fault.minDuration().minusNanos(System.nanoTime() - faultNanos));
    if (fault.hiddenSites(scene).contains(scene.standby())) {
      heal();
      unrecovered = awaitWrites(RECOVERY_TIMEOUT);
    } else {
      unrecovered = awaitWrites(RECOVERY_TIMEOUT);
      heal();
    }
  }

  private void heal() {
    healStartNanos = System.nanoTime();
    lab.heal();
    note(healStartNanos, "fault repaired");
  }

  @Override
  protected void awaitReplicasInSync() {
    // MPP cannot know what a frozen server has acknowledged, and leaves its revert to an operator.
    long rejoinMillis = fault == ApplicationFault.FROZEN_SERVER ? 0 : REJOIN_TIMEOUT.toMillis();
    long startNanos = System.nanoTime();
    BooleanSupplier settled =
        () ->
            lab.hasDivergedServer()
                ? Waits.millisSince(startNanos) >= rejoinMillis
                : load.isSteady();
    if (!Waits.await(SYNC_TIMEOUT, CHECK_INTERVAL, settled)) {
      addViolation("the sites did not get back in sync: " + load.describeState());
    }
    note(lab.hasDivergedServer() ? "the former ACTIVE server has diverged" : "back in sync");
  }

  @Override
  protected Expectation expectation() {
    boolean moves = fault.movesRole();
    return new Expectation(
        moves,
        Optional.empty(),
        OptionalInt.of(moves ? 1 : 0),
        !moves,
        fault != ApplicationFault.FROZEN_SERVER);
  }

  @Override
  protected void addResults(ClientHistory history, RunFindings findings) {
    long endNanos = System.nanoTime();
    long serverPauseMillis = serverPauseMillis(history, endNanos);
    metrics.put("server pause (ms)", OptionalLong.of(serverPauseMillis));
    noteFirstProbe(history, oldActive.address(), WriteAttempt.Outcome.REFUSED, "is read-only");
    noteFirstProbe(history, failoverTarget.address(), WriteAttempt.Outcome.ACCEPTED, "is writable");
    DatabaseServer active =
        Waits.awaitValue(FAILOVER_TIMEOUT, CHECK_INTERVAL, this::activeServer)
            .orElseThrow(() -> new LabException("no server is writable: " + lab.describe()));
    List<ObjectNode> rows = new ArrayList<>();
    for (Application application : applications) {
      ApplicationOutcome outcome =
          application.evaluate(
              toUnixMillis(history.faultAtNanos()), toUnixMillis(endNanos), active);
      String state =
          !application.isRunning() ? "exited" : unrecovered.contains(application) ? "hung" : "ran";
      boolean hasRecovered = application.isRunning() && !unrecovered.contains(application);
      check(application, outcome, hasRecovered, state, serverPauseMillis);
      rows.add(
          ResultTable.row("application", application.name())
              .put("state", state)
              .put("failed", outcome.failed())
              .put("read-only errors", outcome.readOnlyErrors())
              .put("lost", outcome.lost())
              .put("doubled", outcome.doubled())
              .put("pause (s)", outcome.pauseMillis() / 1e3));
      if (!hasRecovered) {
        application.close();
      }
    }
    output.accept(
        String.format(
            Locale.ROOT,
            "%s of %s: the server paused for %.2f s%n%s%n",
            fault.label(),
            scene.active(),
            serverPauseMillis / 1e3,
            ResultTable.format(rows)));
  }

  /** Returns the longest time in which no server that the applications reached accepted writes. */
  private long serverPauseMillis(ClientHistory history, long endNanos) {
    List<String> hidden =
        fault.hiddenSites(scene).stream()
            .flatMap(site -> host.lab().hostAddresses(site).stream())
            .toList();
    List<WriteAttempt> reachable =
        history.probes().stream()
            .filter(
                probe ->
                    !hidden.contains(probe.server())
                        || probe.doneNanos() < injectedNanos
                        || probe.doneNanos() > healStartNanos)
            .toList();
    return WritePause.longestNanos(reachable, history.faultAtNanos(), endNanos) / 1_000_000;
  }

  /** Adds the first reading of the server's read-only flag with this outcome to the timeline. */
  private void noteFirstProbe(
      ClientHistory history, String server, WriteAttempt.Outcome outcome, String description) {
    history.servers().stream()
        .flatMap(probes -> probes.flags().stream())
        .filter(flag -> flag.server().equals(server) && flag.outcome() == outcome)
        .filter(flag -> flag.doneNanos() > history.faultAtNanos())
        .findFirst()
        .ifPresent(flag -> note(flag.doneNanos(), server + " " + description));
  }

  private long toUnixMillis(long nanos) {
    return unixOffsetMillis + nanos / 1_000_000;
  }

  /**
   * Records the application's figures, and each broken promise as a violation. Without the router,
   * MPP promises only that no acknowledged commit is lost, that a fault of a node goes unnoticed,
   * and that a pool with the recommended settings recovers.
   */
  private void check(
      Application application,
      ApplicationOutcome outcome,
      boolean hasRecovered,
      String state,
      long serverPauseMillis) {
    String name = application.name();
    boolean isRouted = application.route.isRouter();
    boolean isPool = application.isPool();
    metrics.put(name + " pause (ms)", OptionalLong.of(outcome.pauseMillis()));
    List<String> broken = new ArrayList<>();
    if (!hasRecovered) {
      details.put(name, state);
      if (isRouted || !fault.movesRole() || (isPool && usesRecommendedSettings)) {
        broken.add(state);
      }
    }
    count(name, "failed operations", outcome.failed(), !fault.movesRole(), broken);
    count(name, "read-only errors", outcome.readOnlyErrors(), isRouted, broken);
    count(name, "lost values", outcome.lost(), isRouted || isPool, broken);
    count(name, "doubled values", outcome.doubled(), isRouted, broken);
    if (!broken.isEmpty()) {
      String error = outcome.lastError();
      addViolation(
          "%s: %s; last error: %s"
              .formatted(
                  name,
                  String.join(", ", broken),
                  error.substring(0, Math.min(error.length(), MAX_ERROR_LENGTH))));
    }
    if (isRouted && isPool) {
      checkSpeed(
          "the pause of " + name,
          outcome.pauseMillis(),
          serverPauseMillis + MAX_EXTRA_PAUSE_MILLIS);
    }
  }

  private void count(
      String application, String what, long count, boolean isForbidden, List<String> broken) {
    if (count > 0) {
      metrics.put(application + " " + what, OptionalLong.of(count));
      if (isForbidden) {
        broken.add(count + " " + what);
      }
    }
  }
}
