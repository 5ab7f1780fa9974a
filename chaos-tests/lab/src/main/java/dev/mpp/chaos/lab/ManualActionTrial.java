package dev.mpp.chaos.lab;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mpp.chaos.check.AcknowledgedWrite;
import dev.mpp.chaos.check.ClientHistory;
import dev.mpp.chaos.check.DnsObservation;
import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.check.ServerProbeHistory;
import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.client.RowAudit;
import dev.mpp.chaos.client.ServerQueries;
import dev.mpp.chaos.lab.ManualActionPlan.Side;
import dev.mpp.chaos.lab.ManualActionPlan.Step;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Runs one {@link ManualActionPlan}, starting from a pair in sync and restoring it by following
 * MPP's advice. Rows are audited continuously: every acknowledged row must be on every writable
 * server at all times.
 */
// runSql already records each statement's result
@SuppressWarnings("FutureReturnValueIgnored")
final class ManualActionTrial extends Trial {
  /**
   * Time from the last manual action to the first commit acknowledged by the next ACTIVE server.
   */
  private static final String TAKEOVER_METRIC = "takeoverMs";

  /** From when every process was started again to the first acknowledged write. */
  private static final String RECOVERY_METRIC = "backMs";

  /** From the first step to a pair in sync. */
  private static final String TOTAL_METRIC = "tookMs";

  /** The lease, an election, and a promotion, on a busy machine. */
  private static final Duration TAKEOVER_LIMIT = Duration.ofSeconds(10);

  private static final Duration TAKEOVER_GRACE = Duration.ofMillis(500);

  /** Allows for process startup and a full takeover. */
  private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(45);

  private static final Duration STATEMENT_WAIT = Duration.ofSeconds(2);
  private static final Duration SELF_HEAL_TIMEOUT = Duration.ofSeconds(12);
  private static final Duration SYNC_TIMEOUT = Duration.ofSeconds(60);

  private final Lab lab;
  private final LabFlavor flavor;
  private final ManualActionPlan plan;
  private final ManualWriteWindows manualWindows = new ManualWriteWindows();
  private final List<RowAudit> audits;
  private final List<Connection> readers = new ArrayList<>();
  private final Set<ManualAction> executedActions = EnumSet.noneOf(ManualAction.class);

  ManualActionTrial(RunContext scene) {
    super(scene, "manual-changes");
    lab = scene.localLab();
    flavor = lab.endpoints().flavor();
    plan = ManualActionPlan.generate(new SplittableRandom(scene.seed()), flavor);
    details.put(RunResult.FAULT_KEY, plan.describe());
    audits = lab.endpoints().siteHosts().stream().map(this::startAudit).toList();
  }

  /**
   * Starts a background check that the host's server contains the required acknowledged writes when
   * it is writable. No writes are required while the test has made the server writable manually.
   */
  private RowAudit startAudit(LabHost place) {
    ServerQueries server = lab.endpoints().queries(place);
    Supplier<List<AcknowledgedWrite>> required =
        () -> manualWindows.isManuallyWritable(place.address()) ? List.of() : requiredWrites();
    return place
        .network()
        .runInside(() -> new RowAudit(server, load.runId(), load.flagProbe(place), required));
  }

  private List<AcknowledgedWrite> requiredWrites() {
    return manualWindows.excludeManualWrites(load.localAcks());
  }

  @Override
  public void close() {
    readers.forEach(ClientLogin::abort);
    audits.parallelStream().forEach(RowAudit::close);
  }

  /** The plan contains its own random pauses. */
  @Override
  protected Duration maxStartDelay() {
    return Duration.ZERO;
  }

  /** Returns the site that had the given role when the trial started. */
  private LabSite site(Side side) {
    return side == Side.ACTIVE ? scene.active() : scene.standby();
  }

  /**
   * Returns the site of the only writable server, ignoring servers that were made writable
   * manually.
   */
  private Optional<LabSite> activeSite() {
    List<LabHost> writable =
        lab.endpoints().siteHosts().stream()
            .filter(
                place ->
                    load.flagProbe(place).isAccepting()
                        && !manualWindows.isManuallyWritable(place.address()))
            .toList();
    return writable.size() == 1
        ? Optional.of(lab.siteNamed(writable.getFirst().label()))
        : Optional.empty();
  }

  /**
   * Waits until a site is ACTIVE and every writer has had a commit acknowledged since {@code
   * sinceNanos}.
   *
   * @return false on timeout
   */
  private boolean awaitServing(long sinceNanos, Duration limit) {
    return Waits.await(limit, () -> activeSite().isPresent() && load.allAckedSince(sinceNanos));
  }

  @Override
  protected void injectAndHeal() {
    if (plan.steps().contains(new Step.HoldRow())) {
      createLockableRow();
    }
    markFaultTime("ACTIVE is " + oldActive.label());
    for (Step step : plan.steps()) {
      note(step.describe());
      execute(step);
    }
    readers.forEach(ClientLogin::abort);
    lab.heal();
    note("restarting all processes");
    long startNanos = System.nanoTime();
    if (!awaitServing(startNanos, RECOVERY_TIMEOUT)) {
      var reason = lab.dataSites().stream().map(site -> site + ": " + firstBlocker(site)).toList();
      addViolation("no server is writable although all processes are running: " + reason);
    }
    recordElapsed(RECOVERY_METRIC, startNanos);
    note("writable again");
  }

  private void createLockableRow() {
    String table = "CREATE TABLE IF NOT EXISTS demo.held (id INT PRIMARY KEY, v INT);";
    scene.activeServer().run(table + "\nREPLACE INTO demo.held VALUES (1, 1);");
    if (!Waits.await(SYNC_TIMEOUT, POLL_INTERVAL, () -> load.areReplicasInSync(oldActive))) {
      throw new LabException("the standby is not replicating", firstBlocker(scene.standby()));
    }
  }

  private void execute(Step step) {
    switch (step) {
      case Step.HoldRow() -> holdRow();
      case Step.RunSql(ManualAction action, Side side) -> runAction(action, site(side));
      case Step.Kill(ProcessKind part, Side side) -> lab.daemon(part, site(side)).kill();
      case Step.Start start when start.replicating() ->
          lab.server(site(start.side())).startReplicating();
      case Step.Start start -> lab.start(start.part(), site(start.side()));
      case Step.Pause(long millis) -> Waits.pause(Duration.ofMillis(millis));
      case Step.AwaitActive() -> awaitActive();
    }
  }

  private void holdRow() {
    try {
      String hold = "BEGIN;\nSELECT v FROM demo.held WHERE id = 1 FOR UPDATE;";
      readers.add(lab.server(scene.standby()).runInOpenSession(hold));
      runSql(scene.active(), "UPDATE demo.held SET v = v + 1 WHERE id = 1;");
    } catch (LabException e) {
      note("could not lock a row: " + e.getMessage());
    }
  }

  private void runAction(ManualAction action, LabSite site) {
    // The position of the initially ACTIVE server; empty if it is down.
    String position =
        action == ManualAction.POSITION
            ? load.query(oldActive, ServerQueries::position).orElse("")
            : "";
    if (action == ManualAction.POSITION && position.isEmpty()) {
      return;
    }
    executedActions.add(action);
    String sql = action.sql(flavor, position);
    if (action.kind == ManualAction.Kind.MAKES_WRITABLE) {
      ManualWriteWindows.Window window = manualWindows.begin(site.address());
      runSql(site, sql).whenComplete((output, e) -> window.markCompleted());
    } else {
      runSql(site, sql);
    }
  }

  /**
   * Runs the SQL and waits briefly for its result. A blocked statement continues in the background.
   */
  private CompletableFuture<String> runSql(LabSite site, String sql) {
    if (sql.isEmpty()) {
      return CompletableFuture.completedFuture("");
    }
    var answer =
        CompletableFuture.supplyAsync(() -> lab.server(site).run(sql), UncheckedIo.THREADS);
    String output =
        answer
            .exceptionally(e -> String.valueOf(e.getCause()))
            .completeOnTimeout("no answer yet", STATEMENT_WAIT.toMillis(), TimeUnit.MILLISECONDS)
            .join();
    note("at " + site + ": " + sql.replace('\n', ' ') + " " + output.strip());
    return answer;
  }

  /**
   * Waits for a takeover and, if there is none, records why a site with a running server did not
   * take over.
   */
  private void awaitActive() {
    long startNanos = System.nanoTime();
    boolean taken = awaitServing(startNanos, TAKEOVER_LIMIT);
    String reason = taken ? "" : explainNoActive();
    // A slow takeover may have finished while the reason was queried.
    if (taken || awaitServing(startNanos, TAKEOVER_GRACE)) {
      details.put("tookOver", activeSite().map(LabSite::label).orElse("?"));
      recordElapsed(TAKEOVER_METRIC, startNanos);
    } else {
      details.put("tookOver", "none");
      details.put(RunResult.REASON_KEY, reason);
    }
    note("new ACTIVE site: " + details.get("tookOver") + " " + reason);
  }

  /**
   * Returns the first promotion blocker of the first site with a running server, or a message that
   * no server is running.
   */
  private String explainNoActive() {
    return lab.dataSites().stream()
        .filter(site -> lab.running(ProcessKind.MYSQL, site).isPresent())
        .findFirst()
        .map(this::firstBlocker)
        .orElse("no server is running");
  }

  /** Returns the most important blocker and its remedy from {@code mpp ready --blockers}. */
  private String firstBlocker(LabSite site) {
    LabSite queriedSite = lab.running(ProcessKind.NODE, site).isPresent() ? site : scene.witness(0);
    String service = lab.topology().service();
    JsonNode answer =
        lab.node(queriedSite).runCli("ready", "--blockers", service, site.label(), "--json").json();
    if (answer.isTextual()) {
      return "mpp ready --blockers answers: " + answer.asText().strip();
    }
    JsonNode first = answer.path("blockers").path(0);
    return first.isMissingNode()
        ? "no promotion blocker: " + answer.path("reason").asText()
        : first.path("description").asText() + " -> " + first.path("remedy").asText();
  }

  /** Returns the required rows minus those that any audit found missing. */
  @Override
  protected Set<RowKey> finalRows(LabHost fallback) {

    long nowNanos = System.nanoTime();
    if (hasNoViolations()
        && !Waits.await(
            RECOVERY_TIMEOUT, () -> audits.stream().anyMatch(a -> a.hasAuditedSince(nowNanos)))) {
      addViolation("the rows could not be read at the end");
    }
    Set<RowKey> present =
        requiredWrites().stream().map(AcknowledgedWrite::row).collect(Collectors.toSet());
    Set<RowKey> missing =
        audits.stream().flatMap(a -> a.missing().stream()).collect(Collectors.toSet());
    if (!missing.isEmpty()) {
      addViolation(missing.size() + " rows were missing on a writable server");
      present.removeAll(missing);
    }
    return present;
  }

  /**
   * Restores sync as an operator would: reverts settings and reseeds a server that may lack rows.
   */
  @Override
  protected void awaitReplicasInSync() {
    if (!hasNoViolations()) {
      return;
    }
    for (ManualAction action : executedActions) {
      lab.dataSites().forEach(site -> runSql(site, action.undoSql(flavor)));
    }
    boolean unused =
        !plan.maySkipRows()
            && Waits.await(
                SELF_HEAL_TIMEOUT, POLL_INTERVAL, () -> isInSync() || lab.hasDivergedServer());
    if (plan.maySkipRows() || !isInSync()) {
      reseedStandby();
    }
    recordElapsed(TOTAL_METRIC, faultAtNanos);
  }

  /** Returns whether a site is ACTIVE and its peer is eligible for failover. */
  private boolean isInSync() {
    return activeSite()
        .filter(site -> lab.metricsMatch(lab.peer(site), ScrapedMetrics::isEligibleStandby))
        .isPresent();
  }

  private void reseedStandby() {
    // The ACTIVE site's node may still be starting.
    LabSite standby =
        Waits.awaitValue(RECOVERY_TIMEOUT, POLL_INTERVAL, this::activeSite)
            .map(lab::peer)
            .orElse(null);
    if (standby == null) {
      addViolation("no server is writable any more: " + firstBlocker(lab.dataSites().getFirst()));
      return;
    }
    lab.reseed(standby, lab.server(standby));
    details.put("copied", standby + " was reseeded");
    if (!Waits.await(SYNC_TIMEOUT, POLL_INTERVAL, this::isInSync)) {
      addViolation("the standby is not in sync after reseeding: " + firstBlocker(standby));
    }
  }

  /** Excludes the periods in which a server was made writable manually. */
  @Override
  protected ClientHistory buildHistory(List<DnsObservation> dns, Set<RowKey> present) {
    List<ServerProbeHistory> filtered =
        load.serverHistories().stream()
            .map(
                s ->
                    new ServerProbeHistory(
                        s.server(),
                        manualWindows.maskManualWindows(s.probes()),
                        manualWindows.maskManualWindows(s.flags())))
            .toList();
    return new ClientHistory(
        faultAtNanos,
        oldActive.address(),
        failoverTarget.address(),
        requiredWrites(),
        List.of(),
        filtered,
        dns,
        present);
  }
}
