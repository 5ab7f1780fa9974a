package dev.mpp.chaos.lab;

import dev.mpp.chaos.lab.CaseReport.Target;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A fault to inject into a deployment and the expected outcome. Every case also requires no split
 * brain, no lost acknowledged row, and all servers in sync at the end. Configured once through the
 * fluent methods, usually in {@link ChaosCases}, and not modified afterwards.
 */
public final class ChaosCase implements ListedCase {
  /** The expected effect of the fault on the ACTIVE role. */
  enum ExpectedRole {
    /** The other data site becomes ACTIVE. */
    TAKEOVER("the other site becomes writable"),
    /** Another server at the same site becomes ACTIVE. */
    LOCAL_FAILOVER("the local replica becomes writable"),
    /** The ACTIVE server keeps its role and is never read-only. */
    NEVER_FENCED("no fencing and no role change"),
    /** The ACTIVE server keeps its role. */
    KEPT("no role change"),
    /** TAKEOVER if the fault hits the ACTIVE site, and otherwise NEVER_FENCED. */
    TAKEOVER_IF_ACTIVE_HIT("the ACTIVE server is fenced only if the fault affects its site"),
    /** No failed write, and the same server all the time. */
    UNNOTICED("no failed writes and no role change"),
    /** Some server is writable in the end. */
    ANY("a server eventually becomes writable");

    private final String text;

    ExpectedRole(String text) {
      this.text = text;
    }

    /** Returns whether another server must accept writes before the fault is healed. */
    boolean requiresFailover() {
      return this == TAKEOVER || this == LOCAL_FAILOVER;
    }

    @Override
    public String toString() {
      return text;
    }
  }

  /** Options that change how a case is run or checked. */
  enum Trait {
    /** Failover may be impossible. Every site's status must then say which server to start. */
    MAY_NEED_OPERATOR,
    /** The alert of {@link #expectAlert} concerns the standby server. */
    ALERT_AT_STANDBY,
    /** MPP cannot fence, so the dead-man switch must do so within its budget. */
    DEAD_MAN,
    /** Like {@link #DEAD_MAN}, but the last permit of failsafe mode must run out first. */
    PERMIT_EXPIRES,
    /** The ACTIVE server is frozen and resumes with read_only off, so flags are not checked. */
    SERVER_FROZEN,
    /**
     * MPP cannot distinguish the fault from a crash, so read_only stays off until the dead-man
     * switch acts (R25). Meanwhile, the old ACTIVE server must acknowledge no commit, but its
     * read_only flag alone does not count as a split brain.
     */
    LOOKS_CRASHED,
    /**
     * MPP cannot log in, so pooled connections stay on the old server until the fault is healed.
     */
    LOCKED_OUT,
    /** Raft leadership is first moved away from the ACTIVE site. */
    NON_ACTIVE_LEADER,
    /** A new process continues as ACTIVE in the next epoch. */
    NEXT_EPOCH,
    /** The ACTIVE site continues in the same or a later epoch, depending on who returns first. */
    MAY_RESUME,
    /** All of MPP's name servers are down, so only direct connections can be expected to write. */
    NO_DNS,
    /** The old ACTIVE server stays writable until the failsafe takeover delay has passed. */
    POSTPONED,
    /**
     * The server must fence itself while a heartbeat waits for its ACK, which can take longer on
     * MySQL. It must acknowledge no commit meanwhile.
     */
    UNACKNOWLEDGED_HEARTBEAT,
    /**
     * Requires a witness, because a pair cannot prove that the site is down and waits for an
     * operator.
     */
    NEEDS_WITNESS,
    /**
     * The ACTIVE site loses the internet: its external checkpoints and its pool must become FAIL.
     */
    ISOLATES,
    /** The fault is switched on and off every 2 s. */
    FLAPS,
    /** Every node must report OK after the fault is healed, without an operator. */
    ENDS_OK,
    /** A lagging standby must catch up on its own. */
    CATCHES_UP,
    /** The former ACTIVE server must have no transactions that the new one lacks. */
    NO_ERRANT_TRANSACTIONS
  }

  private final String label;
  private final String description;
  private final Set<Trait> traits = EnumSet.noneOf(Trait.class);
  private final List<String> expectationNotes = new ArrayList<>();
  final List<Target> targets = new ArrayList<>();
  Function<RunContext, InjectedFault> faultFactory =
      scene -> new InjectedFault("nothing", () -> {});
  ExpectedRole expectedRole = ExpectedRole.ANY;
  LabTopology.Disks disks = LabTopology.Disks.SHARED;
  Duration duration = Duration.ZERO;
  long takeoverTargetMillis;
  long pauseTargetMillis;
  long busyRecoveryMillis;
  OptionalInt maxRoleChanges = OptionalInt.empty();
  Optional<Pattern> expectedAlert = Optional.empty();
  private boolean survivedInFailsafeMode;

  /**
   * Creates a case without a fault.
   *
   * @param label the name on the command line
   */
  public ChaosCase(String label, String description) {
    this.label = label;
    this.description = description;
  }

  /** Sets the function that creates the fault for each run. */
  public ChaosCase injecting(Function<RunContext, InjectedFault> factory) {
    faultFactory = factory;
    return this;
  }

  /**
   * Expects the other site to become ACTIVE.
   *
   * @param millis the speed target for its first accepted write; 0 for none
   */
  ChaosCase expectTakeover(long millis) {
    takeoverTargetMillis = millis;
    return expectRole(ExpectedRole.TAKEOVER);
  }

  /** Expects the ACTIVE server to stay writable while the fault lasts for the given time. */
  ChaosCase expectNoFence(int seconds) {
    return expectRole(ExpectedRole.NEVER_FENCED).lastingSeconds(seconds);
  }

  /** Sets the expected outcome, allowing one role change for a failover and none otherwise. */
  ChaosCase expectRole(ExpectedRole role) {
    expectedRole = role;
    takeoverTargetMillis =
        role == ExpectedRole.TAKEOVER_IF_ACTIVE_HIT
            ? ChaosCases.LEASE_TAKEOVER_MILLIS
            : takeoverTargetMillis;
    return maxRoleChanges(role.requiresFailover() ? 1 : 0);
  }

  /** Expects no failed write instead of a takeover if the deployment uses failsafe mode. */
  ChaosCase unnoticedInFailsafeMode() {
    survivedInFailsafeMode = true;
    return noteExpectation("in failsafe mode: no failed writes and no role change for 30 s");
  }

  /** Returns the case with the expectations that apply to the deployment. */
  ChaosCase adaptTo(boolean failsafe) {
    return failsafe && survivedInFailsafeMode
        ? new ChaosCase(label, description).injecting(faultFactory).expectFailsafeMode(30)
        : this;
  }

  /** Expects no failed write while the fault lasts for the given time, nor during its repair. */
  ChaosCase expectFailsafeMode(int seconds) {
    return with(Trait.MAY_RESUME).expectRole(ExpectedRole.UNNOTICED).lastingSeconds(seconds);
  }

  ChaosCase lastingSeconds(int seconds) {
    duration = Duration.ofSeconds(seconds);
    return this;
  }

  ChaosCase maxRoleChanges(int limit) {
    maxRoleChanges = OptionalInt.of(limit);
    return this;
  }

  /** Expects the affected server's site to report a message that matches the regular expression. */
  ChaosCase expectAlert(String pattern) {
    expectedAlert = Optional.of(Pattern.compile(pattern));
    return noteExpectation("an alert matches: " + pattern);
  }

  /** Adds the trait and its expected behavior to this case, and returns this case. */
  ChaosCase with(Trait trait) {
    traits.add(trait);
    return switch (trait) {
      case MAY_NEED_OPERATOR -> noteExpectation("until then the status says which server to start");
      case ENDS_OK -> noteExpectation("every node reports OK in the end");
      case ISOLATES ->
          noteExpectation("clients outside both sites write again; the isolated pool is FAIL");
      case DEAD_MAN ->
          noteExpectation(
              "the old ACTIVE server is fenced within the dead-man timeout of "
                  + ChaosCases.DEAD_MAN_MILLIS
                  + " ms");
      default -> this;
    };
  }

  ChaosCase onDisks(LabTopology.Disks kind) {
    disks = kind;
    return this;
  }

  /** Expects writes to resume while the fault lasts, with a speed target for the pause. */
  ChaosCase expectPauseAtMost(long millis) {
    pauseTargetMillis = millis;
    return noteExpectation("speed target: writes pause for " + millis + " ms at most");
  }

  /** Heals the fault under heavy CPU load and sets a speed target for resuming writes. */
  ChaosCase recoverOnBusyMachine(long millis) {
    busyRecoveryMillis = millis;
    return noteExpectation("speed target: writes resume within " + millis + " ms");
  }

  /**
   * Sets a speed target for the median and 99th percentile of a metric over all runs of a campaign.
   */
  ChaosCase withTarget(String metric, long median, long p99) {
    return withTarget(metric, median, p99, 0);
  }

  /** Sets a target that grows with the latency of the given number of cross-site round trips. */
  ChaosCase withTarget(String metric, long median, long p99, int roundTrips) {
    targets.add(new Target(metric, median, p99, roundTrips));
    return noteExpectation("speed target: " + targets.getLast().text());
  }

  /** Adds text to the case listing. It does not add a check. */
  public ChaosCase noteExpectation(String note) {
    expectationNotes.add(note);
    return this;
  }

  /** Whether the case isolates a site, for which the demo needs its relays. */
  public boolean isolatesSite() {
    return has(Trait.ISOLATES);
  }

  boolean has(Trait trait) {
    return traits.contains(trait);
  }

  @Override
  public String label() {
    return label;
  }

  @Override
  public String description() {
    return description;
  }

  @Override
  public String expectedOutcome() {
    String within =
        takeoverTargetMillis > 0
            ? " (speed target: %.1f s)".formatted(takeoverTargetMillis / 1e3)
            : "";
    return expectedRole.text
        + within
        + expectationNotes.stream().map("; "::concat).collect(Collectors.joining());
  }

  /** Returns whether the fault keeps the ACTIVE site from both renewing and releasing its lease. */
  public boolean causesLeaseExpiry() {
    return takeoverTargetMillis == ChaosCases.LEASE_TAKEOVER_MILLIS
        && targets.isEmpty()
        && expectedRole == ExpectedRole.TAKEOVER;
  }

  /**
   * Returns a script for network namespaces that also reports the statistical speed targets.
   *
   * @param writers the number of clients that follow DNS
   * @param resolvers whether to run and check real caching resolvers
   */
  public ChaosScript toCampaignScript(int writers, boolean resolvers) {
    int dnsWriters = has(Trait.NO_ERRANT_TRANSACTIONS) ? Math.max(writers, 20) : writers;
    Workload.Clients clients =
        new Workload.Clients(dnsWriters, expectedAlert.isPresent() ? 0 : 1, true);
    return script(
        clients,
        targets,
        resolvers ? scene -> List.of(new ResolverObserver(scene)) : this::alertObservers);
  }

  private List<TrialObserver> alertObservers(RunContext scene) {
    LabSite victim = has(Trait.ALERT_AT_STANDBY) ? scene.standby() : scene.active();
    return expectedAlert.stream()
        .<TrialObserver>map(pattern -> new AlertObserver(scene, pattern, victim))
        .toList();
  }

  /** Returns a script without statistical targets, suitable for any machine. */
  public ChaosScript toScriptWithoutTargets(
      Workload.Clients clients, Function<RunContext, List<TrialObserver>> observers) {
    return script(clients, List.of(), observers);
  }

  /**
   * Builds a script that runs this case under the given client load.
   *
   * @param metricTargets the speed targets over all runs
   */
  private ChaosScript script(
      Workload.Clients clients,
      List<Target> metricTargets,
      Function<RunContext, List<TrialObserver>> observers) {
    Function<RunContext, Trial> trial =
        scene -> {
          RunContext startScene =
              has(Trait.NON_ACTIVE_LEADER) ? scene.withNonActiveLeader() : scene;
          boolean failsafe = scene.lab() instanceof Lab lab && lab.topology().hasFailsafe();
          return new CaseTrial(startScene, adaptTo(failsafe), observers.apply(startScene));
        };
    // Faults on MPP's connection to its server must not affect the checker's connections.
    return new ChaosScript(label, clients, expectedAlert.isPresent(), metricTargets, trial);
  }
}
