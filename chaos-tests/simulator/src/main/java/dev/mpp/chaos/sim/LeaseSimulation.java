package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.DecisionListener;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.Scenario;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.Buildable;
import dev.mpp.core.model.SiteId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs one seeded simulation. Bursts of faults alternate with quiet periods while the safety
 * checker watches. All faults are then healed, and each service must become writable at exactly one
 * site within a time limit and stay there.
 *
 * <p>A run is deterministic and uses a single thread.
 */
public final class LeaseSimulation {
  private static final long MS = SimWorld.MS;
  private static final long MINUTE_NANOS = 60_000 * MS;
  private static final long STARTUP_NANOS = 10_000 * MS;

  /** The time allowed for recovery after the last fault and a hold-down. */
  private static final long RECOVERY_TIMEOUT_NANOS = 90_000 * MS;

  private static final long STABILITY_WINDOW_NANOS = 20_000 * MS;

  private final SimWorld world;
  private final Scenario scenario;
  private final SimRandom random;
  private final SimFaults faults;
  private final SimOperator operator;

  private LeaseSimulation(SimWorld world) {
    this.world = world;
    this.scenario = world.scenario;
    this.random = world.randomStream("schedule");
    this.faults = world.faults;
    this.operator = new SimOperator(world);
  }

  /**
   * The parameters of a simulation.
   *
   * @param sites 3 or 5 for Raft voters, 2 for pair mode, or 1 for a single site
   * @param minutes the simulated duration of fault injection
   * @param required the features that every seed has
   * @param forbidden the features that no seed has
   * @param script replaces the random faults, the recovery and the finales
   */
  @Buildable
  public record Plan(
      int sites,
      int minutes,
      BugSelection bugs,
      Set<Feature> required,
      Set<Feature> forbidden,
      Optional<Consumer<BugScript>> script)
      implements PlanBuilder.With {
    /** Returns a plan without a bug, in which each seed draws further features. */
    public static Plan of(int sites, int minutes, Feature... required) {
      return new Plan(
          sites, minutes, BugSelection.NONE, Set.of(required), Set.of(), Optional.empty());
    }

    /**
     * Returns this plan with the bug and the features that the bug needs. Seeds then draw at most
     * noise, so that all other settings keep their shipped defaults.
     */
    public Plan withBug(InjectedBug bug) {
      Set<Feature> needed = new HashSet<>(required);
      needed.addAll(bug.neededFeatures());
      Set<Feature> unneeded = EnumSet.allOf(Feature.class);
      unneeded.removeAll(Scenario.withPrerequisites(sites, needed));
      unneeded.removeIf(
          feature -> feature.kind() == Feature.Kind.NOISE && BugScript.find(bug).isEmpty());
      unneeded.addAll(forbidden);
      return new Plan(sites, minutes, new BugSelection(bug), needed, unneeded, BugScript.find(bug));
    }

    /** Returns a plan that draws the same scenarios but injects no bug. */
    public Plan withoutBug() {
      return withBugs(BugSelection.NONE);
    }

    Scenario drawScenario(long seed) {
      return Scenario.draw(seed, sites, required, forbidden);
    }
  }

  /**
   * The outcome of one seed.
   *
   * @param exercised the features that took effect
   * @param violations the safety violations; empty if there were none
   * @param recoveryFailures the services that were not writable at exactly one site at the end
   * @param falseVerdicts the findings of {@link VerdictChecker}
   * @param checkedSeconds for how long verdicts were checked, on average over the services
   * @param acknowledgements how often writes were acknowledged to clients
   * @param promotions how often a server became writable
   * @param needlessFences the counts of {@link NeedlessFenceCounter} by cause
   * @param warnings how the warnings to routers turned out
   * @param steps the number of simulator steps
   * @param seconds the simulated duration
   * @param trace every decision and fault in order; empty unless tracing was requested
   */
  public record Result(
      long seed,
      Set<Feature> exercised,
      List<String> violations,
      List<String> recoveryFailures,
      List<String> falseVerdicts,
      double checkedSeconds,
      long acknowledgements,
      long promotions,
      Map<String, Integer> needlessFences,
      List<FenceWarning> warnings,
      long steps,
      double seconds,
      List<String> trace) {
    /** Returns whether a safety checker or the verdict checker has a finding. */
    boolean hasViolation() {
      return !violations.isEmpty() || !falseVerdicts.isEmpty();
    }

    public boolean isSuccessful() {
      return violations.isEmpty() && recoveryFailures.isEmpty() && falseVerdicts.isEmpty();
    }

    /** Returns the first of {@link #firstFindings}. Requires an unsuccessful run. */
    String firstFinding() {
      return firstFindings().getFirst();
    }

    /** Returns the first violation, recovery failure and false verdict, as far as they exist. */
    List<String> firstFindings() {
      return Stream.of(violations, recoveryFailures, falseVerdicts)
          .flatMap(findings -> findings.stream().limit(1))
          .toList();
    }

    void print(Consumer<String> lines) {
      trace.forEach(lines);
      violations.forEach(v -> lines.accept("VIOLATION: " + v));
      falseVerdicts.forEach(v -> lines.accept("VIOLATION: " + v));
    }
  }

  /**
   * Runs one simulation. The same plan and seed always produce the same result.
   *
   * @param tracing whether to include an event log in the result
   */
  public static Result run(Plan plan, long seed, boolean tracing) {
    return run(plan, seed, tracing, true, DecisionListener.NONE);
  }

  /**
   * Runs one seed and reports its decisions.
   *
   * @param skipIdleSteps whether to omit steps that change nothing; the trace is the same either
   *     way
   * @param listener notified of every event that a site handled
   */
  static Result run(
      Plan plan, long seed, boolean tracing, boolean skipIdleSteps, DecisionListener listener) {
    Scenario scenario = plan.drawScenario(seed);
    if (scenario.has(Feature.SERVER_PARTITIONS)) {
      return SingleSiteSimulation.run(plan, scenario, tracing, listener);
    }
    List<String> trace = new ArrayList<>();
    SimWorld world =
        new SimWorld(
            SimDeployment.of(scenario, plan.bugs()),
            scenario,
            plan.bugs(),
            tracing ? trace : null,
            skipIdleSteps,
            listener);
    long startNanos = world.time.now();
    LeaseSimulation simulation = new LeaseSimulation(world);
    simulation.startDeployment();
    List<String> recoveryFailures =
        plan.script()
            .map(simulation::runScript)
            .orElseGet(() -> simulation.runPhases(plan.minutes()));
    return new Result(
        seed,
        Set.copyOf(world.exercised),
        List.copyOf(world.checker.violations()),
        recoveryFailures,
        world.services.stream().flatMap(s -> s.verdictChecker.findings().stream()).toList(),
        world.services.stream().mapToLong(s -> s.verdictChecker.checkedNanos()).average().orElse(0)
            / 1e9,
        world.checker.acknowledgements(),
        world.checker.promotions(),
        world.needlessFences.counts(),
        world.warnings.outcomes(),
        world.time.scheduledCount(),
        (world.time.now() - startNanos) / 1e9,
        trace);
  }

  /** Runs the script and watches its consequences. Returns a failure if it could not start. */
  private List<String> runScript(Consumer<BugScript> script) {
    world.advance(STABILITY_WINDOW_NANOS);
    SimServer active = world.services.getFirst().writer().orElse(null);
    if (active == null) {
      return findUnavailableServices();
    }
    script.accept(new BugScript(world, active));
    world.advance(RECOVERY_TIMEOUT_NANOS);
    return List.of();
  }

  /** Runs fault bursts, recovery and the finales, and returns the recovery failures. */
  private List<String> runPhases(int minutes) {
    long lastFaultNanos = injectFaultBursts(minutes * MINUTE_NANOS);
    // No simulated operator rejoins errant replicas, without which strict mode may never recover.
    configureStrictIfSelected(false);
    List<String> recoveryFailures =
        hasNoViolations() ? healAndVerifyRecovery(lastFaultNanos) : List.of();
    if (scenario.has(Feature.REGIONS)
        && scenario.isRpoZero()
        && recoveryFailures.isEmpty()
        && hasNoViolations()) {
      new SimRegionScenarios(world, random.pick(world.services)).runRandomScenario();
    }
    configureStrictIfSelected(true);
    for (Feature feature : scenario.features()) {
      if (feature.kind() == Feature.Kind.FINALE
          && recoveryFailures.isEmpty()
          && hasNoViolations()) {
        recoveryFailures = runFinale(feature);
      }
    }
    return recoveryFailures;
  }

  private void startDeployment() {
    world.log(scenario + ": " + world.deployment);
    if (scenario.has(Feature.ROUTERS)) {
      world.routers = new SimRouters(world, operator);
    }
    if (scenario.has(Feature.ONBOARDING)) {
      new SimOnboarding(world).setUp();
    }
    if (scenario.has(Feature.UPLINK_FAULTS)) {
      world.uplinks.enableDetailedModel();
      faults.addSiteNetworkFaults();
    }
    configureStrictIfSelected(true);
    world.advance(STARTUP_NANOS);
    SimServerFaults serverFaults = new SimServerFaults(world);
    world.serverFaults = serverFaults.isEnabled() ? serverFaults : null;
    if (world.pair != null && scenario.has(Feature.ALONE_IN_TURN)) {
      new SimPairFaults(world, faults, world.pair).runSitesAloneInTurn();
    }
  }

  private void configureStrictIfSelected(boolean on) {
    if (scenario.has(Feature.STRICT_MODE)) {
      world.configureStrict(on);
    }
  }

  /** Runs a finale if the deployment meets its preconditions, and returns the recovery failures. */
  private List<String> runFinale(Feature finale) {
    SimService service = random.pick(world.services);
    SimDurabilityFaults durability = new SimDurabilityFaults(world);
    List<String> failures = new ArrayList<>();
    switch (finale) {
      case NODE_OUTAGES ->
          durability
              .findHealthyActive(service)
              .ifPresent(
                  active -> failures.addAll(new SimNodeOutages(world, active).runRandomOutage()));
      case RETURNING_SERVERS ->
          durability.findHealthyActive(service).ifPresent(durability::loseAndRestoreServers);
      case FIREWALL -> durability.findHealthyActive(service).ifPresent(durability::rejectMpp);
      case ALL_SERVERS_CRASH ->
          durability
              .findHealthyActive(service)
              .ifPresent(_ -> failures.addAll(durability.crashAllServers(service)));
      case LOAD_BALANCERS -> {
        new SimNetworkScenarios(world, operator)
            .runWithLoadBalancers()
            .forEach(world.checker::recordClientViolation);
        // Lets an automatic failback finish.
        world.advance(world.deployment.holdDownNanos() + STABILITY_WINDOW_NANOS);
      }
      case NETWORK_SCENARIO -> {
        world.uplinks.enableDetailedModel();
        new SimNetworkScenarios(world, operator)
            .run()
            .forEach(world.checker::recordClientViolation);
        world.advance(2 * STABILITY_WINDOW_NANOS);
      }
      case FORCED_TAKEOVER -> failures.addAll(verifyForcedTakeoverAfterSiteLoss());
      case SITE_LOSS -> service.writer().ifPresent(this::loseActiveSite);
      case PERMANENT_FAULTS -> {
        world.exercised.add(finale);
        for (int i = 0; i < 4 && failures.isEmpty() && hasNoViolations(); i++) {
          failures.addAll(
              verifyRecoveryFromPermanentFault((SimRaftLeaseStore) world.leaseStore, i == 0));
        }
      }
      case ACTIVE_RESTARTS_FIRST ->
          service.writer().ifPresent(durability::restartActiveBeforeReplicas);
      case SUSPENDED_NODE ->
          service.writer().ifPresent(active -> suspendAndIsolate(world.sites[active.site]));
      default -> throw new IllegalArgumentException(finale + " is not a finale");
    }
    return failures;
  }

  /**
   * The node wakes up after the failover, and only its own clock tells it that its lease has ended.
   */
  private void suspendAndIsolate(SimSite site) {
    world.log("FAULT suspend and isolate " + site.id);
    world.exercised.add(Feature.SUSPENDED_NODE);
    site.freeze();
    faults.changeLinks(() -> world.net.isolate(site.index, true));
    world.advance(2 * STABILITY_WINDOW_NANOS);
    site.thaw();
    world.advance(STABILITY_WINDOW_NANOS);
  }

  private boolean hasNoViolations() {
    return world.checker.violations().isEmpty();
  }

  /**
   * Alternates between bursts of faults a few seconds apart and quiet periods.
   *
   * @return the simulated time of the last fault, in nanoseconds
   */
  private long injectFaultBursts(long durationNanos) {
    SimServerFaults serverFaults = world.serverFaults;
    long lastFaultNanos = world.time.now();
    long endNanos = lastFaultNanos + durationNanos;
    while (world.time.now() < endNanos && hasNoViolations()) {
      int faultCount = 1 + random.nextInt(12);
      for (int i = 0; i < faultCount && world.time.now() < endNanos && hasNoViolations(); i++) {
        if (world.routers != null) {
          // The next fault strikes during or shortly after the drain.
          world.routers.requestSwitchover(random.pick(world.services));
          world.advance(random.nanosBetweenMillis(0, 4_000));
        }
        if (serverFaults != null && random.oneIn(2)) {
          // Most server faults need a working service, which the next fault may interrupt.
          serverFaults.injectRandomFaults();
          world.advance(random.nanosBetweenMillis(0, 4_000));
        }
        faults.injectRandomFault();
        if (random.oneIn(3)) {
          operator.issueRandomCommand();
        }
        if (scenario.has(Feature.RPO_CHANGES)) {
          world.time.after(random.nanosBetweenMillis(0, 9_000), operator::relaxRpoTemporarily);
        }
        if (scenario.has(Feature.POOL_RELOADS) && random.oneIn(3)) {
          operator.reloadRandomPool();
        }

        if (scenario.has(Feature.MANUAL_STATEMENTS)) {
          world.time.after(random.nanosBetweenMillis(0, 9_000), faults::runManualStatement);
        }
        lastFaultNanos = world.time.now();
        world.advance(
            random.oneIn(4)
                ? random.nanosBetweenMillis(0, 500)
                : random.nanosBetweenMillis(0, 9_000));
      }
      world.advance(
          Math.min(
              random.nanosBetweenMillis(5_000, 180_000), Math.max(0, endNanos - world.time.now())));
    }
    return lastFaultNanos;
  }

  /**
   * Heals all faults, acts as the operator where MPP requires one, and returns the recovery
   * failures.
   */
  private List<String> healAndVerifyRecovery(long lastFaultNanos) {
    // Every fault expires. In pair mode, also wait while the operator keeps a site down as
    // promised.
    long faultsEndNanos = lastFaultNanos + (world.pair == null ? 35_000 : 75_000) * MS;
    world.advance(Math.max(0, faultsEndNanos - world.time.now()));
    for (int i = 0; i < 80 && world.isAnySiteKeptDown(); i++) {
      world.advance(1_000 * MS);
    }
    faults.heal();
    // An operator command can be lost like any proposal, so the operator checks and retries.
    for (int i = 1; i <= 3; i++) {
      world.time.after(i * 4_000 * MS, operator::revertAllCommands);
    }
    SimServerFaults serverFaults = world.serverFaults;
    for (int i = 1; i <= 5 && serverFaults != null; i++) {
      world.time.after(i * 10_000 * MS, () -> world.services.forEach(serverFaults::repair));
    }
    world.advance(13_000 * MS);
    long endNanos = world.time.now() + world.deployment.holdDownNanos() + RECOVERY_TIMEOUT_NANOS;
    long operatorInterventionNanos = endNanos - RECOVERY_TIMEOUT_NANOS / 2;
    while (world.time.now() < endNanos
        && hasNoViolations()
        && !findUnavailableServices().isEmpty()) {
      if (world.time.now() >= operatorInterventionNanos) {
        if (scenario.has(Feature.MANUAL_STATEMENTS)
            && world.time.now() < operatorInterventionNanos + 5_000 * MS
            && servicesWithoutWriter().stream()
                .anyMatch(s -> world.leaseStore.latestLease(s.name).serving())) {
          // A server that was manually made read-only must recover without an operator.
          break;
        }
        if (serverFaults != null) {
          world.services.forEach(serverFaults::forceTakeoverAfterBinlogReset);
        }
        operator.recoverAll(); // Only an operator can decide about errant transactions.
        // After the servers have been polled again, the operator also accepts a loss beyond the RPO
        // bound, or continues although the last promoted server lacks rows.
        boolean hasRpoBound = world.deployment.rpoBound().isPresent();
        if (hasRpoBound
            || servicesWithoutWriter().stream()
                .anyMatch(s -> isLastPromotedServerInconsistent(s))) {
          world.time.after(
              3_000 * MS,
              () -> forceTakeover(null, s -> hasRpoBound || isLastPromotedServerInconsistent(s)));
        }
        // The operator also states which of several servers the application uses.
        world.time.after(2_000 * MS, () -> SimOnboarding.resolveFirstActiveAsOperator(world));
      }
      world.advance(5_000 * MS);
    }
    List<String> findings = findUnavailableServices();
    if (findings.isEmpty()) {
      findings = verifyActiveRoleIsStable();
    }
    if (findings.isEmpty()) {
      world.services.forEach(world.answerObserver::askAfterRecovery);
    }
    if (findings.isEmpty() && !findIncompleteInSyncSets().isEmpty()) {
      if (serverFaults != null) {
        world.services.forEach(serverFaults::repair);
      }
      // A replica that had failed rejoins after its hold-down.
      long deadlineNanos = world.time.now() + world.deployment.holdDownNanos() + 10_000 * MS;
      while (world.time.now() < deadlineNanos && !findIncompleteInSyncSets().isEmpty()) {
        world.advance(5_000 * MS);
      }
      findings = findIncompleteInSyncSets();
    }
    if (findings.isEmpty() && world.deployment.memberCount() > 2) {
      findings = verifyPlannedRestarts();
    }
    if (findings.isEmpty() && world.routers != null) {
      world.services.forEach(world.routers::verifyUndisturbedSwitchover);
    }
    for (String line : findings) {
      world.log("NOT HEALED: " + line);
    }
    return findings;
  }

  /**
   * Returns a message for each service that does not have both exactly one writable server and a
   * lease confirmed as ACTIVE.
   */
  private List<String> findUnavailableServices() {
    List<String> findings = new ArrayList<>();
    for (SimService s : world.services) {
      long writable = s.servers.stream().filter(SimServer::isWritable).count();
      boolean serving = world.leaseStore.latestLease(s.name).serving();
      if (writable != 1 || !serving) {
        findings.add(s.name + ": " + writable + " servers are writable" + describeSiteDecisions(s));
      }
    }
    return findings;
  }

  /**
   * Returns each running site's status summary for the service, each preceded by a semicolon for
   * appending to a message.
   */
  private String describeSiteDecisions(SimService s) {
    return world.sitesWith(s).stream()
        .filter(site -> site.running)
        .map(site -> "; " + site.id + " says: " + site.lastDecision(s))
        .collect(Collectors.joining());
  }

  /**
   * Returns findings if the ACTIVE role keeps moving without faults. One move, to the preferred
   * site, is allowed.
   */
  private List<String> verifyActiveRoleIsStable() {
    List<Long> before = epochs();
    world.advance(STABILITY_WINDOW_NANOS);
    for (int i = 0; i < 2 && !findUnavailableServices().isEmpty(); i++) {
      world.advance(2_000 * MS); // That move may be in progress.
    }
    List<String> findings = findUnavailableServices();
    List<Long> after = epochs();
    for (int i = 0; i < after.size() && findings.isEmpty(); i++) {
      if (after.get(i) > before.get(i) + 1) {
        return List.of("the ACTIVE role moved without a fault: epochs " + before + ", " + after);
      }
    }
    return findings;
  }

  /**
   * Finds services whose replicas are healthy but missing from the in-sync set, which prevents a
   * failover.
   */
  private List<String> findIncompleteInSyncSets() {
    return world.services.stream()
        .filter(
            s ->
                world.deployment.rpoZero()
                    && world.leaseStore.latestLease(s.name).inSyncSites().size() < 2)
        .filter(s -> world.deployment.dataSites() > 1 || lacksRecordedLocalReplica(s))
        .filter(
            s ->
                s.servers.stream()
                    .allMatch(
                        server ->
                            server.isWritable()
                                || (server.isConnectedToSource() && server.sqlThreadRunning)))
        .map(
            s ->
                s.name
                    + ": both sites are replicas; in-sync set "
                    + world.leaseStore.latestLease(s.name).inSyncSites())
        .toList();
  }

  /**
   * Returns whether a single site has recorded no semi-sync replica although its pool has a
   * suitable server.
   */
  private boolean lacksRecordedLocalReplica(SimService s) {
    return !world.leaseStore.latestLease(s.name).relayLog().isKnown()
        && world.sites[0].pool(s.name).stream().filter(n -> !world.isReportingReplica(n)).count()
            > 1;
  }

  /**
   * Destroys an ACTIVE site and crashes the other servers, which lose their unapplied relay logs.
   * Only an operator can accept that loss. Returns the services that stay unavailable after the
   * operator has done so.
   */
  private List<String> verifyForcedTakeoverAfterSiteLoss() {
    SimSite lost = null;
    for (SimSite site : world.sites) {
      lost = world.services.stream().anyMatch(site::isActiveFor) ? site : lost;
    }
    if (lost == null) {
      return List.of();
    }
    world.log("BURNT DOWN " + lost.id);
    world.exercised.add(Feature.FORCED_TAKEOVER);
    faults.loseSite(lost, false);
    for (SimServer server : world.servers()) {
      faults.crash(server);
      if (server.site != lost.index) {
        world.time.after(2_000 * MS, () -> faults.boot(server));
      }
    }
    world.advance(30_000 * MS);
    forceTakeover(lost, _ -> true);
    world.advance(3_000 * MS);
    if (!servicesWithoutWriter().isEmpty()) {
      operator.recoverAll(); // The refusal message recommends this command.
      operator.recoverIncompleteServers();
      world.advance(3_000 * MS);
      forceTakeover(lost, _ -> true);
    }
    world.advance(20_000 * MS);
    Optional<SiteId> lostSite = Optional.of(lost.id);
    if (servicesWithoutWriter().stream()
        .anyMatch(s -> !world.leaseStore.latestLease(s.name).lastActiveSite().equals(lostSite))) {
      world.advance(3_000 * MS); // The takeover succeeded, and a failback has paused writes.
    }
    List<String> findings =
        servicesWithoutWriter().stream()
            .map(
                s ->
                    s.name + ": no server is writable, although an operator accepted the data loss")
            .toList();
    // The lost site returns with the abandoned writes, which must not be mixed with newer ones.
    faults.heal();
    world.advance(40_000 * MS);
    return findings;
  }

  /**
   * Checks that an in-sync site that reported itself ready takes over automatically when the ACTIVE
   * site is permanently lost.
   */
  private void loseActiveSite(SimServer active) {
    world.exercised.add(Feature.SITE_LOSS);
    SimService service = active.service;
    SimServerFaults serverFaults = world.serverFaults;
    if (world.pair != null && serverFaults != null && scenario.has(Feature.UNKNOWN_REPLICAS)) {
      serverFaults
          .findManagedActive(service)
          .ifPresent(serverFaults::attachUnknownReplicaDuringPartition);
      return;
    }
    // A pair has no evidence that the site is down, because the site's router still answers.
    boolean canTakeOver =
        (serverFaults == null || serverFaults.injectFinalFault(active))
            && world.pair == null
            && hasReadyStandby(service, active);
    boolean hasInSyncStandby = world.leaseStore.latestLease(service.name).inSyncSites().size() > 1;
    boolean promised =
        world.pair == null
            && world.deployment.dataSites() > 1
            && service.verdictChecker.isFailoverPromised(world.time.now());
    faults.loseSite(world.sites[active.site], !active.isDiskHung());
    world.advance(45_000 * MS);
    if (promised && service.writer().isEmpty()) {
      service.verdictChecker.recordBrokenPromise(describeSiteDecisions(service), world.time.now());
    }
    if (canTakeOver && hasInSyncStandby && service.writer().isEmpty()) {
      world.checker.recordMissedFailover(service, describeSiteDecisions(service), world.time.now());
    }
  }

  /**
   * Injects a permanent fault and checks recovery. If a Raft leader can reach the site of an
   * up-to-date server, writes must be acknowledged again, and the roles must then remain stable.
   *
   * @param cutLinks true to cut links, false to destroy a site or server
   * @return the failure messages; empty if the deployment recovered
   */
  private List<String> verifyRecoveryFromPermanentFault(
      SimRaftLeaseStore leaseStore, boolean cutLinks) {
    List<SimServer> upToDateServers =
        world.servers().stream().filter(this::isUpToDateCandidate).toList();
    if (cutLinks) {
      faults.cutLinksPermanently();
    } else {
      faults.loseServerOrSitePermanently();
    }
    // A failback waits for the hold-down of the pool and then for its own.
    world.advance(
        RECOVERY_TIMEOUT_NANOS
            + (world.deployment.siteFailback() ? 2 * world.deployment.holdDownNanos() : 0));
    List<Object> before = leaseStore.roleSnapshot();
    world.advance(STABILITY_WINDOW_NANOS);
    for (SimServer s : upToDateServers) {
      SimSite site = world.sites[s.site];
      // An ACTIVE site that is becoming isolated may just have removed this site from the in-sync
      // set. Also, the semi-sync replica of one service is chosen regardless of where the other
      // service moves.
      boolean dropped =
          (cutLinks || world.services.size() > 1)
              && world.deployment.rpoZero()
              && !leaseStore.latestLease(s.service.name).inSyncSites().contains(site.id);
      if (s.up
          && site.isAlive()
          && !dropped
          && leaseStore.canReachPotentialLeader(s.site)
          && !hasRecentAcknowledgement(s.service)) {
        return List.of(
            "no write is acknowledged, although "
                + s.address
                + " could send ACKs"
                + describeSiteDecisions(s.service));
      }
    }
    return before.equals(leaseStore.roleSnapshot())
        ? List.of()
        : List.of(
            "roles keep changing without a fault: " + before + ", " + leaseStore.roleSnapshot());
  }

  /**
   * Returns whether the server is expected to be promotable: it is a pool member that is writable
   * or replicates from the writable server. Always false for a reporting replica, and for a service
   * that is paused, has a bounded RPO or has no recent acknowledged commit.
   */
  private boolean isUpToDateCandidate(SimServer s) {
    SimServer writer = s.service.writer().orElse(null);
    return hasRecentAcknowledgement(s.service)
        && world.deployment.rpoBound().isEmpty()
        && world.leaseStore.latestLease(s.service.name).paused().isEmpty()
        && !world.isReportingReplica(s.address)
        && world.sites[s.site].pool(s.service.name).contains(s.address)
        && (s == writer || (s.source == writer && s.isConnectedToSource() && s.sqlThreadRunning));
  }

  /**
   * Returns whether a commit was acknowledged to a client within the last half of the stability
   * window.
   */
  private boolean hasRecentAcknowledgement(SimService service) {
    return world.checker.hasAcknowledgedSince(
        service, world.time.now() - STABILITY_WINDOW_NANOS / 2);
  }

  private boolean hasReadyStandby(SimService service, SimServer active) {
    return world.sitesWith(service).stream()
        .filter(site -> site.index != active.site)
        .anyMatch(site -> site.isReadyToTakeOver(service));
  }

  /** Also considers a server whose promotion failed after the lease store had recorded it (R20). */
  private boolean isLastPromotedServerInconsistent(SimService service) {
    SimServer lastPromoted =
        Collections.max(service.servers, Comparator.comparing(SimServer::promotedAtNanos));
    var recordedWriter = world.leaseStore.latestLease(service.name).writer();
    return service.servers.stream()
        .filter(s -> s == lastPromoted || recordedWriter.equals(Optional.of(s.address)))
        .anyMatch(s -> s.lacksRows() && world.sites[s.site].hasConsistencyRisk(s.address));
  }

  private List<SimService> servicesWithoutWriter() {
    return world.services.stream().filter(s -> s.writer().isEmpty()).toList();
  }

  /**
   * Forces a takeover of each matching service without a writer, at the first surviving site that
   * accepts the command.
   */
  private void forceTakeover(@Nullable SimSite lost, Predicate<SimService> filter) {
    for (SimService s : servicesWithoutWriter().stream().filter(filter).toList()) {
      for (SimSite site : world.sitesWith(s)) {
        if ((lost == null || site.index != lost.index)
            && site.requestTakeover(s.name, "the other site was destroyed")) {
          world.checker.recordLossAccepted(s.index, site.index);
          break;
        }
      }
    }
  }

  /**
   * Restarts each ACTIVE node within its grace period, or hands over to its standby instance, and
   * returns findings if that disturbed a service.
   */
  private List<String> verifyPlannedRestarts() {
    List<String> findings = new ArrayList<>();
    for (SimSite site : world.sites) {
      if (world.services.stream().anyMatch(site::isActiveFor)) {
        List<SimServer> writable = writableServers();
        long promotions = world.checker.promotions();
        long run = site.processGeneration;
        List<Object> switchovers = switchovers();
        boolean replaced =
            site.hasStandby() ? new SimInstanceFaults(world).handOver(site) : restartInGrace(site);
        world.advance(12_000 * MS);
        if (!switchovers.equals(switchovers())) {
          // A switchover (failback or drain) moved the ACTIVE role in the meantime.
          continue;
        }
        if (!replaced && site.processGeneration == run) {
          findings.add(site.id + " could not be restarted without releasing its leases");
          // Skip the check during a failback.
        } else if (writable.size() == world.services.size()
            && areAllPoolPrimaries(writable)
            && (promotions != world.checker.promotions() || !writable.equals(writableServers()))) {
          findings.add("a planned restart of " + site.id + " interrupted the service");
        } else if (world.services.stream()
            .anyMatch(s -> world.leaseStore.latestLease(s.name).restartGraceNanos() > 0)) {
          findings.add("the restart grace period of " + site.id + " never ended");
        }
      }
    }
    return findings;
  }

  /** Repeats the restart request for up to 10 s, and returns whether the process has exited. */
  private boolean restartInGrace(SimSite site) {
    long run = site.processGeneration;
    for (int i = 0; i < 5 && site.processGeneration == run; i++) {
      site.restart.request(10_000 * MS, random.nanosBetweenMillis(300, 8_000), false);
      world.advance(2_000 * MS);
    }
    return site.processGeneration != run;
  }

  /**
   * Returns a snapshot of the lease store's switchover records, which changes whenever a switchover
   * starts or ends.
   */
  private List<Object> switchovers() {
    return world.services.stream()
        .map(s -> world.leaseStore.latestLease(s.name))
        .<Object>map(lease -> List.of(lease.switchover(), lease.settings().lastSwitchover()))
        .toList();
  }

  /**
   * Returns whether each given server is the PRIMARY of its pool. Any other server stops being
   * ACTIVE when the PRIMARY recovers.
   */
  private static boolean areAllPoolPrimaries(List<SimServer> writable) {
    return writable.stream()
        .allMatch(
            server ->
                server.service.servers.stream().filter(s -> s.site == server.site).findFirst().get()
                    == server);
  }

  private List<SimServer> writableServers() {
    return world.servers().stream().filter(SimServer::isWritable).toList();
  }

  /** Returns the most recently granted lease epoch of each service, in service order. */
  private List<Long> epochs() {
    return world.services.stream().map(s -> world.checker.epoch(s.index)).toList();
  }
}
