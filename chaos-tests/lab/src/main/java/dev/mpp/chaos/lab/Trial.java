package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.AcknowledgedWrite;
import dev.mpp.chaos.check.ClientHistory;
import dev.mpp.chaos.check.DnsObservation;
import dev.mpp.chaos.check.Expectation;
import dev.mpp.chaos.check.HistoryChecker;
import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.check.RunFindings;
import dev.mpp.chaos.check.WriteAttempt;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One run, from a healthy deployment to a checked result. Subclasses define the fault in {@link
 * #injectAndHeal} and the pass criteria in {@link #expectation}. Used by the runner thread only.
 */
public abstract class Trial implements AutoCloseable {
  static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /** MariaDB looks once a minute whether a full disk has space again. */
  protected static final Duration SYNC_TIMEOUT = Duration.ofMinutes(3);

  protected final RunContext scene;
  protected final Deployment lab;
  protected final Workload load;

  /** The server that was ACTIVE at the beginning. */
  protected final LabHost oldActive;

  /** The server that takes over, or would. */
  protected LabHost failoverTarget;

  /** Descriptive entries for the report. */
  public final Map<String, String> details = new LinkedHashMap<>();

  public final Map<String, OptionalLong> metrics = new LinkedHashMap<>();

  /** Additional observers, which are closed with this trial. */
  final List<TrialObserver> observers = new ArrayList<>();

  /** Whether all servers had the same rows at the end, so that none needs repair. */
  boolean rowsIdentical;

  RunResult.Repairs repairs = RunResult.Repairs.NONE;

  /** The instant of the fault. */
  long faultAtNanos = System.nanoTime();

  private final String label;
  private final List<String> violations = new ArrayList<>();
  private final List<String> missedTargets = new ArrayList<>();
  private final List<Event> timeline = new ArrayList<>();

  private record Event(long atNanos, String description) {}

  /**
   * Creates a trial.
   *
   * @param label part of the evidence directory's name if the run fails
   */
  protected Trial(RunContext scene, String label) {
    this.scene = scene;
    this.lab = scene.lab();
    this.load = scene.load();
    LabHost first = load.hostOf(scene.active());
    this.oldActive = load.writableServer().filter(p -> p.site().equals(first.site())).orElse(first);
    this.failoverTarget = load.hostOf(scene.standby());
    this.label = label;
  }

  /**
   * Injects the fault, waits for its expected effect and heals it. Times are measured from {@link
   * #markFaultTime}.
   *
   * @throws RuntimeException if it cannot continue; the run fails, but its history is still checked
   */
  protected abstract void injectAndHeal();

  /** Waits until the other servers have applied all transactions of the ACTIVE server. */
  protected abstract void awaitReplicasInSync();

  /** Returns the pass criteria; called after the fault. By default any server may end up ACTIVE. */
  protected Expectation expectation() {
    return new Expectation(false, Optional.empty());
  }

  /**
   * Adds details and metrics after the history was checked. May still call {@link #addViolation}.
   */
  protected void addResults(ClientHistory history, RunFindings findings) {}

  /**
   * Returns the bound of the random delay before the fault, which spreads faults over all phases of
   * polls and renewals.
   */
  protected Duration maxStartDelay() {
    return Duration.ofMillis(1_500);
  }

  @Override
  public void close() {
    observers.forEach(TrialObserver::close);
  }

  /**
   * Injects and heals the fault, then checks the clients' history. Prints the timeline and saves
   * diagnostic evidence if the trial failed.
   */
  final RunResult run() {
    Random random = new Random(scene.seed());
    Waits.pause(Duration.ofMillis(random.nextLong(maxStartDelay().toMillis() + 1)));
    load.firstDnsWriter().ifPresent(client -> observers.add(new AvailabilityObserver(lab, client)));
    boolean completed = tryStep(this::injectAndHeal);
    // Also heal whatever an aborted script left broken.
    boolean healed = tryStep(lab::heal);
    lab.unexpectedExit().ifPresent(this::addViolation);
    Expectation expected = expectation();
    observers.forEach(TrialObserver::beforeWritersStop);
    load.stopWriters();
    Set<RowKey> present = finalRows(expected.requiresFailover() ? failoverTarget : oldActive);
    if (completed && healed) {
      tryStep(this::awaitReplicasInSync);
    }
    Optional<LabSite> dnsSite =
        Optional.of(lab.siteNamed(failoverTarget.site())).filter(_ -> expected.requiresFailover());
    ClientHistory history = buildHistory(load.dnsObservations(dnsSite), present);
    RunFindings findings = HistoryChecker.check(history, expected);
    addResults(history, findings);
    observers.forEach(observer -> observer.evaluate(this, history));
    load.pooledClientPauseMillis(faultAtNanos)
        .ifPresent(ms -> metrics.put(RunResult.POOLED_PAUSE_METRIC, OptionalLong.of(ms)));
    RunResult run =
        new RunResult(
                scene.seed(), details, metrics, findings, repairs, List.copyOf(missedTargets), true)
            .withViolations(violations);
    lab.console().print(formatTimeline());
    if (!run.findings().passed()) {
      saveEvidence(run, history);
    }
    return run;
  }

  /** Runs a step, recording any exception as a violation. Returns whether the step succeeded. */
  private boolean tryStep(Runnable step) {
    try {
      step.run();
      return true;
    } catch (RuntimeException e) {
      addViolation(ScriptRunner.describeFailure(e));
      return false;
    }
  }

  /** Records a problem that fails the run. */
  public final void addViolation(String description) {
    violations.add(description);
  }

  /**
   * Records a missed speed target, which fails the case only on request. Use {@link #addViolation}
   * for a deadline on which safety depends.
   *
   * @param subject what was timed, such as "the failover"
   */
  public final void checkSpeed(String subject, long millis, long targetMillis) {
    if (millis > targetMillis) {
      missedTargets.add("%s took %d ms, target %d ms".formatted(subject, millis, targetMillis));
    }
  }

  protected final boolean hasNoViolations() {
    return violations.isEmpty();
  }

  /** Marks the current time as the time of the fault and returns it in monotonic nanoseconds. */
  protected final long markFaultTime(String description) {
    faultAtNanos = System.nanoTime();
    note(faultAtNanos, description);
    return faultAtNanos;
  }

  /** Adds an event at the current time to the timeline. */
  protected final void note(String description) {
    note(System.nanoTime(), description);
  }

  /** Adds an event to the trial's timeline. */
  protected final void note(long atNanos, String description) {
    timeline.add(new Event(atNanos, description));
  }

  /** Records the milliseconds since the monotonic instant as a metric, and returns them. */
  final long recordElapsed(String metric, long sinceNanos) {
    long millis = Waits.millisSince(sinceNanos);
    metrics.put(metric, OptionalLong.of(millis));
    return millis;
  }

  /**
   * Reads the run's rows from the writable server, or else the fallback, after the writers have
   * stopped. If that fails, the run fails but no row counts as lost.
   */
  protected Set<RowKey> finalRows(LabHost fallback) {
    try {
      return load.rows(load.writableServer().orElse(fallback));
    } catch (LabException e) {
      addViolation("cannot read the rows to check for data loss: " + e.getMessage());
      return Stream.concat(load.acks().stream(), load.localAcks().stream())
          .map(AcknowledgedWrite::row)
          .collect(Collectors.toSet());
    }
  }

  protected ClientHistory buildHistory(List<DnsObservation> dns, Set<RowKey> present) {
    String from = oldActive.address();
    return new ClientHistory(
        faultAtNanos,
        from,
        failoverTarget.address(),
        load.acks(),
        load.localAcks(),
        load.serverHistories(),
        dns,
        present);
  }

  private String formatTimeline() {
    return timeline.stream()
        .sorted(Comparator.comparingLong(Event::atNanos))
        .map(event -> "%10s ms  %s%n".formatted(formatOffset(event.atNanos), event.description))
        .collect(Collectors.joining());
  }

  /** Saves a failed run's logs, timeline and history in an evidence directory. */
  private void saveEvidence(RunResult run, ClientHistory history) {
    String name = "%s-%d-seed%d".formatted(label, load.runId(), scene.seed());
    Path directory = lab.folder().resolve("evidence").resolve(name);
    String summary = run.describe(scene.runIndex() + 1) + run.metrics() + "\n" + run.findings();
    LabDirectory.write(directory.resolve("summary.txt"), summary + "\n\n" + formatTimeline());
    StringBuilder text = new StringBuilder("milliseconds from the fault\n");
    history.probes().forEach(probe -> text.append(formatAttempt("probe", probe)));
    history
        .servers()
        .forEach(s -> s.flags().forEach(reading -> text.append(formatAttempt("flag", reading))));
    for (AcknowledgedWrite ack : history.allAcks()) {
      String lost = history.finalRows().contains(ack.row()) ? "" : " LOST";
      String row = "writer %d row %d%s".formatted(ack.row().writer(), ack.row().seq(), lost);
      text.append(
          "ack %s %s %s %s%n"
              .formatted(
                  ack.server(), formatOffset(ack.sentNanos()), formatOffset(ack.doneNanos()), row));
    }
    for (DnsObservation observation : history.dnsAnswers()) {
      text.append(
          "dns %s %s %s%n"
              .formatted(
                  observation.responder(),
                  formatOffset(observation.atNanos()),
                  observation.answer()));
    }
    LabDirectory.write(directory.resolve("history.txt"), text.toString());
    for (Path log : lab.logs()) {
      Path copy = directory.resolve(lab.folder().relativize(log).toString().replace('/', '-'));
      UncheckedIo.tryRun(() -> Files.copy(log, copy));
    }
    lab.console().log("FAILED: " + run.findings().violations() + "; evidence in " + directory);
    observers.forEach(observer -> observer.saveEvidence(directory));
  }

  private String formatAttempt(String kind, WriteAttempt a) {
    return "%s %s %s %s %s%n"
        .formatted(
            kind,
            a.server(),
            formatOffset(a.sentNanos()),
            formatOffset(a.doneNanos()),
            a.outcome());
  }

  /** Formats an instant as milliseconds since the fault. */
  private String formatOffset(long instantNanos) {
    return String.format(Locale.ROOT, "%.1f", (instantNanos - faultAtNanos) / 1e6);
  }
}
