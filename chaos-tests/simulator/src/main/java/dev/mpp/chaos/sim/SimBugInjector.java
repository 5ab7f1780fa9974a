package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PoolViewBuilder;
import dev.mpp.core.model.ServerViewBuilder;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.CheckpointView;
import dev.mpp.core.model.SiteView.PoolView;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Applies the injected bugs that affect the configuration or the traffic between controllers and
 * the lease store. Without such a bug, values pass through unchanged. Simulation thread only.
 */
final class SimBugInjector {
  private final BugSelection bugs;
  private final Map<Integer, CommandOrigin> lastProposed = new HashMap<>();

  /** The sites that have applied a release since the last failsafe record. */
  private final Set<Integer> sitesAfterRelease = new HashSet<>();

  SimBugInjector(BugSelection bugs) {
    this.bugs = bugs;
  }

  /**
   * Returns the timing to configure at a site. The checkers keep using the deployment's true
   * timing.
   */
  LeaseTiming distortTiming(LeaseTiming timing, int site) {
    if (bugs.isEnabled(InjectedBug.UNEQUAL_LEASE) && site % 2 == 1) {
      return new LeaseTiming(
          timing.durationNanos() / 2,
          timing.renewIntervalNanos() / 2,
          timing.fenceBudgetNanos() / 2,
          0.001,
          timing.claimStaggerNanos(),
          timing.deadManWorstCaseNanos() / 2);
    }
    if (bugs.isEnabled(InjectedBug.LATE_FENCE)) {
      return new LeaseTiming(
          timing.durationNanos(),
          timing.renewIntervalNanos(),
          1,
          0.001,
          timing.claimStaggerNanos(),
          1);
    }
    if (bugs.isEnabled(InjectedBug.LONG_LOCK)) {
      return new LeaseTiming(
          timing.durationNanos(),
          timing.renewIntervalNanos(),
          timing.fenceBudgetNanos(),
          0.001,
          timing.claimStaggerNanos(),
          1);
    }
    return timing;
  }

  void recordProposal(SimSite site, LeaseCommand command) {
    if (bugs.isEnabled(InjectedBug.COUNT_FROM_APPLY) && command instanceof LeaseCommand.Renew) {
      lastProposed.put(site.index, command.origin());
    }
  }

  /** Returns a peer's view as the receiving site will see it. */
  SiteView distortPeerView(SiteView view) {
    if (bugs.isEnabled(InjectedBug.STALE_CHECKPOINTS)) {
      List<CheckpointView> checkpoints =
          view.checkpoints().stream()
              .map(
                  c ->
                      new CheckpointView(
                          c.spec(),
                          c.kind(),
                          c.consecutiveFailures(),
                          c.status(),
                          c.lastWallMillis(),
                          c.message(),
                          c.consecutiveFailures() == 0 ? view.sequence() : 0,
                          1))
              .toList();
      return SimSite.copyView(view, checkpoints, view.pools(), view.links());
    }
    if (bugs.isEnabled(InjectedBug.DISTANT_ACKS_STAY)) {
      List<PoolView> pools = view.pools().stream().map(SimBugInjector::withoutAdmissions).toList();
      return SimSite.copyView(view, view.checkpoints(), pools, view.links());
    }
    if (bugs.isEnabled(InjectedBug.NO_ADDRESS_HOLD_DOWN)) {
      return withoutAlert(view, NetworkAlert.Kind.ADDRESS_HOLD_DOWN);
    }
    if (bugs.isEnabled(InjectedBug.ISOLATED_TARGET)) {
      return withoutAlert(view, NetworkAlert.Kind.ISOLATED);
    }
    return bugs.isEnabled(InjectedBug.NO_ISOLATION_HOLD_DOWN)
        ? withoutAlert(view, NetworkAlert.Kind.ISOLATION_HOLD_DOWN)
        : view;
  }

  private static PoolView withoutAdmissions(PoolView pool) {
    return PoolViewBuilder.builder(pool)
        .servers(
            pool.servers().stream()
                .map(server -> ServerViewBuilder.builder(server).admitted(false).build())
                .toList())
        .build();
  }

  private static SiteView withoutAlert(SiteView view, NetworkAlert.Kind kind) {
    List<PoolView> pools =
        view.pools().stream()
            .map(
                p ->
                    new PoolView(
                        p.service(),
                        p.name(),
                        p.status(),
                        p.eligible(),
                        p.reason(),
                        p.candidatePosition(),
                        p.progress(),
                        p.servers(),
                        p.phase(),
                        p.blockers(),
                        p.assignment(),
                        p.alerts().stream().filter(alert -> alert.kind() != kind).toList(),
                        p.losses(),
                        p.failoverPhase(),
                        p.cluster(),
                        p.stoppedReplicas(),
                        p.failsafe()))
            .toList();
    return SimSite.copyView(view, view.checkpoints(), pools, view.links());
  }

  /** Returns the state that a starting process will read from disk. */
  SiteEvent.ServerStateRestored distortPersistedState(SiteEvent.ServerStateRestored r) {
    return bugs.isEnabled(InjectedBug.FILTER_FORGOTTEN)
        ? new SiteEvent.ServerStateRestored(
            r.service(), r.server(), r.state().withRisks(Map.of(), r.state().harmlessGtids()))
        : r;
  }

  /** Returns the event without any pause if {@link InjectedBug#PAUSE_IGNORED} is enabled. */
  SiteEvent hidePause(SiteEvent event) {
    if (!bugs.isEnabled(InjectedBug.PAUSE_IGNORED)
        || !(event instanceof SiteEvent.LeaseCommandApplied applied)) {
      return event;
    }
    LeaseStoreState state = applied.newState();
    for (ServiceName service : applied.newState().entries().keySet()) {
      state =
          state
              .apply(new LeaseCommand.Pause(applied.command().origin(), service, false, "", ""))
              .state();
    }
    return new SiteEvent.LeaseCommandApplied(
        applied.command(), applied.outcome(), state, applied.sinceReceivedNanos());
  }

  /** Returns the command as the lease store will apply it. */
  LeaseCommand distortCommand(LeaseCommand command, LeaseStoreState state) {
    return switch (command) {
      case LeaseCommand.Claim c when bugs.isEnabled(InjectedBug.BLIND_CLAIM) -> {
        LeaseEntry lease = state.entry(c.service());
        yield new LeaseCommand.Claim(c.origin(), c.service(), lease.epoch(), lease.renewalCount());
      }
      case LeaseCommand.Renew r when bugs.isEnabled(InjectedBug.STALE_RENEWAL) ->
          turnStaleRenewalIntoClaim(r, state);
      default -> command;
    };
  }

  private static LeaseCommand turnStaleRenewalIntoClaim(
      LeaseCommand.Renew r, LeaseStoreState state) {
    for (LeaseCommand.HeldLease h : r.heldLeases()) {
      LeaseEntry lease = state.entry(h.service());
      if (!lease.isHeldBy(r.origin().site(), r.origin().incarnation())) {
        return new LeaseCommand.Claim(r.origin(), h.service(), lease.epoch(), lease.renewalCount());
      }
    }
    return r;
  }

  private static LeaseStoreState withoutRestartGrace(LeaseStoreState state) {
    return state.withEntries(
        state.entries().values().stream()
            .map(lease -> lease.withSettings(lease.settings().withRestart(Optional.empty())))
            .toList());
  }

  /** Hides the records of all servers at other sites. */
  private static LeaseStoreState withoutFailsafeRecords(LeaseStoreState state, SiteId site) {
    return state.withEntries(
        state.entries().values().stream()
            .map(
                lease ->
                    lease.wasLastWriter(site)
                        ? lease
                        : lease.toBuilder().failsafe(Optional.empty()).build())
            .toList());
  }

  /**
   * Builds the event that tells a member of an applied log entry, distorted by the injected bug if
   * there is one.
   */
  SiteEvent.LeaseCommandApplied toAppliedEvent(SimSite site, SimRaftLeaseStore.Entry entry) {
    LeaseCommand c = entry.command();
    CommandOrigin latest = lastProposed.get(site.index);
    if (latest != null
        && c instanceof LeaseCommand.Renew r
        && entry.proposer() == site.index
        && latest.incarnation().equals(c.origin().incarnation())) {
      c = new LeaseCommand.Renew(latest, List.copyOf(r.heldLeases()));
    }
    if (bugs.isEnabled(InjectedBug.MISDATED_RENEWAL) && c instanceof LeaseCommand.Renew r) {
      LeaseCommand.SeenView last =
          new LeaseCommand.SeenView(site.id, site.incarnation(), site.lastViewSequence);
      c = new LeaseCommand.Renew(r.origin(), r.heldLeases(), List.of(last));
    }
    LeaseStoreState after = entry.after();
    if (bugs.isEnabled(InjectedBug.NO_GRACE) && entry.proposer() != site.index) {
      after = withoutRestartGrace(after);
    }
    if (c instanceof LeaseCommand.Release) {
      sitesAfterRelease.add(site.index);
    } else if (c instanceof LeaseCommand.SetFailsafe) {
      sitesAfterRelease.remove(site.index);
    }
    if ((bugs.isEnabled(InjectedBug.RELEASE_IS_FENCE) && sitesAfterRelease.contains(site.index))
        || bugs.isEnabled(InjectedBug.PERMIT_IGNORED)) {
      after = withoutFailsafeRecords(after, site.id);
    }
    long backdateNanos = bugs.isEnabled(InjectedBug.COUNT_BEFORE) ? 2_000 * SimWorld.MS : 0;
    return new SiteEvent.LeaseCommandApplied(
        c, entry.outcome(), after, site.entryAgeNanos(entry.appendedAtNanos()) + backdateNanos);
  }
}
