package dev.mpp.core.switchover;

import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreLimits;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The result of one precondition of a planned switchover, evaluated on the current views. A request
 * is refused if any fails, and the holder checks again before it pauses writes.
 *
 * <ul>
 *   <li>{@code role}: a site holds the lease and is serving.
 *   <li>{@code free}: the service is not paused and has no other switchover.
 *   <li>{@code target}: the target is another site and is not drained or in maintenance.
 *   <li>{@code answers}: every member is reachable, unless the operator waives this.
 *   <li>{@code ready}: the target reports an OK pool and a replicating server with a dead-man
 *       switch. Under {@code rpo: zero} it has every acknowledged commit, or will once it is the
 *       semi-sync replica.
 *   <li>{@code reach}: the target's checkpoints show the required reach, and its service address
 *       has not failed. Listed only on failure.
 *   <li>{@code commits}: no stall would block the fence. Listed only on failure.
 *   <li>{@code position}: the lease store can record the GTID position. Listed only on failure.
 *   <li>{@code waits}: never fails; names a large write that the holder waits for before it pauses
 *       writes.
 *   <li>{@code work}: never fails; lists the running work that the holder waits for or interrupts.
 * </ul>
 *
 * @param name the short name of the condition
 * @param text the finding in one sentence
 * @param warning whether the condition is accepted although it was overridden or not fully checked
 */
public record SwitchoverPrecondition(String name, boolean ok, String text, boolean warning) {

  /** Creates the result of a condition that was fully checked. */
  public SwitchoverPrecondition(String name, boolean ok, String text) {
    this(name, ok, text, false);
  }

  /**
   * The state on which the preconditions are evaluated.
   *
   * @param pools the service's pool from every recent view, including the local one
   * @param unreachable the members without a recent view
   */
  public record Context(
      LeaseEntry entry,
      Map<SiteId, PoolView> pools,
      Set<SiteId> unreachable,
      Map<SiteId, SiteMaintenance> siteMaintenance) {
    public Context {
      pools = Map.copyOf(pools);
      unreachable = Set.copyOf(unreachable);
      siteMaintenance = Map.copyOf(siteMaintenance);
    }
  }

  /**
   * Evaluates all preconditions of a switchover to the target.
   *
   * @param ignoreUnreachable whether unreachable members other than the holder and target are
   *     acceptable
   */
  public static List<SwitchoverPrecondition> evaluateAll(
      Context context, SiteId target, boolean ignoreUnreachable) {
    List<SwitchoverPrecondition> preconditions = new ArrayList<>();
    preconditions.add(checkActiveSite(context.entry()));
    preconditions.add(checkNotPausedOrSwitching(context.entry()));
    preconditions.add(checkTargetAllowed(context, target));
    preconditions.add(checkMembersReachable(context, target, ignoreUnreachable));
    preconditions.add(checkTargetReady(context, target));
    Optional.ofNullable(context.pools().get(target))
        .flatMap(PoolView::reachProblem)
        .map(alert -> describe(target, alert) + "; " + alert.problem().remedy())
        .ifPresent(reason -> preconditions.add(new SwitchoverPrecondition("reach", false, reason)));
    context.entry().holder().map(context.pools()::get).stream()
        .flatMap(pool -> pool.servers().stream())
        .flatMap(
            server -> server.facts().map(facts -> facts.vitals().activity().largeWrite()).stream())
        .filter(reason -> !reason.isEmpty())
        .forEach(reason -> preconditions.add(new SwitchoverPrecondition("waits", true, reason)));
    context
        .entry()
        .holder()
        .map(context.pools()::get)
        .filter(pool -> pool.cluster().isEmpty())
        .stream()
        .flatMap(pool -> pool.servers().stream())
        .filter(server -> server.state() == ServerState.ACTIVE)
        .filter(
            server -> server.facts().filter(facts -> facts.commitProbe().blocksFence()).isPresent())
        .forEach(
            server ->
                preconditions.add(
                    new SwitchoverPrecondition("commits", false, describeStall(server.address()))));
    context.entry().holder().map(context.pools()::get).stream()
        .flatMap(pool -> pool.servers().stream())
        .filter(server -> server.state() == ServerState.ACTIVE)
        .flatMap(server -> server.facts().flatMap(f -> findPositionProblem(f.executed())).stream())
        .forEach(text -> preconditions.add(new SwitchoverPrecondition("position", false, text)));
    return preconditions;
  }

  /** Returns why the lease store could not record a handover at about this position, if so. */
  public static Optional<String> findPositionProblem(GtidSet executed) {
    return LeaseStoreLimits.explainUnusablePosition(executed.toString().length())
        .map(problem -> problem + ": " + LeaseStoreLimits.POSITION_REMEDY);
  }

  /**
   * Returns the warning about work on the ACTIVE server that a fence would interrupt.
   *
   * @param interrupted whether the operator has chosen not to wait for the work
   */
  public static SwitchoverPrecondition ofRunningWork(String work, boolean interrupted) {
    String text = interrupted ? "--force interrupts " + work : "the switchover waits for " + work;
    return new SwitchoverPrecondition("work", true, text, true);
  }

  /** Explains why a switchover does not fence the ACTIVE server while this work is running. */
  public static String describeRunningWork(String work) {
    return "a switchover would interrupt %s: wait for that work to end, or use mpp switchover --force"
        .formatted(work);
  }

  /** Explains why a switchover does not continue after the fence of a MySQL server. */
  public static String describePreparedXa(ServerAddress server, String transactions) {
    return "%s can still commit %s: complete each with XA COMMIT or XA ROLLBACK, and repeat the switchover"
        .formatted(server, transactions);
  }

  /** Explains why no switchover can leave an ACTIVE server whose commits are stalled. */
  public static String describeStall(ServerAddress active) {
    return "commits on "
        + active
        + " are stalled, so it cannot be made read-only: wait, or run mpp failover";
  }

  /** Joins the failed preconditions into one sentence, or returns empty if all passed. */
  public static Optional<String> describeFailures(List<SwitchoverPrecondition> preconditions) {
    List<String> failed =
        preconditions.stream()
            .filter(precondition -> !precondition.ok())
            .map(SwitchoverPrecondition::text)
            .toList();
    return failed.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", failed));
  }

  /** Explains why a site with that {@link PoolView#reachProblem} is not a switchover target. */
  public static String describe(SiteId target, NetworkAlert problem) {
    String state =
        switch (problem.kind()) {
          case ISOLATED -> " is isolated: ";
          case ISOLATION_HOLD_DOWN -> " is recovering from isolation: ";
          case ADDRESS_FAILING -> "'s service address is failing: ";
          case ADDRESS_HOLD_DOWN -> "'s service address is recovering: ";
          default -> " may be isolated: ";
        };
    return target + state + problem.problem().describe();
  }

  private static SwitchoverPrecondition checkActiveSite(LeaseEntry entry) {
    String text =
        entry.holder().isEmpty()
            ? "no site holds the lease for %s (epoch %d): run mpp ready --blockers %1$s for the reasons"
                .formatted(entry.service(), entry.epoch())
            : entry.serving()
                ? "%s is ACTIVE in epoch %d".formatted(entry.holder().get(), entry.epoch())
                : "%s holds epoch %d and has no writable server yet"
                    .formatted(entry.holder().get(), entry.epoch());
    return new SwitchoverPrecondition("role", entry.holder().isPresent() && entry.serving(), text);
  }

  private static SwitchoverPrecondition checkNotPausedOrSwitching(LeaseEntry entry) {
    String text =
        entry
            .paused()
            .map(
                pause ->
                    "%s is paused by %s: %s"
                        .formatted(entry.service(), pause.requestedBy(), pause.reason()))
            .or(
                () ->
                    entry
                        .switchover()
                        .map(
                            switchover ->
                                "a switchover to " + switchover.target() + " is in progress"))
            .orElse("not paused, no other switchover in progress");
    return new SwitchoverPrecondition(
        "free", entry.paused().isEmpty() && entry.switchover().isEmpty(), text);
  }

  private static SwitchoverPrecondition checkTargetAllowed(Context context, SiteId target) {
    SiteMaintenance maintenance = context.siteMaintenance().get(target);
    boolean holds = context.entry().holder().equals(Optional.of(target));
    String text =
        holds
            ? target + " already holds the lease"
            : maintenance != null
                ? SiteMaintenanceRegistry.describe(target, maintenance)
                : target + " is not drained or in maintenance";
    return new SwitchoverPrecondition("target", !holds && maintenance == null, text);
  }

  /**
   * Checks that all sites are reachable.
   *
   * @param ignoreUnreachable whether to tolerate unreachable sites other than the lease holder and
   *     the destination
   */
  private static SwitchoverPrecondition checkMembersReachable(
      Context context, SiteId target, boolean ignoreUnreachable) {
    Set<SiteId> unreachable = new TreeSet<>(context.unreachable());
    boolean participantUnreachable =
        unreachable.contains(target)
            || context.entry().holder().filter(unreachable::contains).isPresent();
    boolean ok = unreachable.isEmpty() || (ignoreUnreachable && !participantUnreachable);
    String text =
        unreachable.isEmpty()
            ? "all nodes are reachable"
            : unreachable
                + (unreachable.size() == 1 ? " is" : " are")
                + " unreachable"
                + (ok
                    ? ", ignored as requested"
                    : participantUnreachable ? "" : " (use --ignore-unreachable to proceed)");
    return new SwitchoverPrecondition("answers", ok, text, ok && !unreachable.isEmpty());
  }

  private static SwitchoverPrecondition checkTargetReady(Context context, SiteId target) {
    PoolView pool = context.pools().get(target);
    return pool == null
        ? new SwitchoverPrecondition(
            "ready", false, target + " reports no pool for " + context.entry().service())
        : pool.blockersFor(PromotionPurpose.SWITCHOVER).isEmpty() && !pool.eligible()
            ? new SwitchoverPrecondition(
                "ready",
                true,
                target + " is replicating and will first become the semi-sync replica")
            : new SwitchoverPrecondition("ready", pool.eligible(), target + ": " + pool.reason());
  }
}
