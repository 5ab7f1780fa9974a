package dev.mpp.core.site;

import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.RunningService;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.instance.InstanceElection;
import dev.mpp.core.lease.ActingInstance;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * This process's side of the lease store. It tracks proposals and applied commands, knows how
 * current the local copy is, and renews leases. Event-loop thread only.
 */
final class LeaseStoreClient {
  /**
   * A proposal whose time is evicted before it commits grants or renews nothing for this process.
   */
  private static final int PROPOSALS_PER_SERVICE = 16;

  private static final int MIN_TRACKED_PROPOSALS = 1024;

  /** Ten seconds at twenty views a second, which is longer than any view stays relevant. */
  private static final int TRACKED_VIEWS = 256;

  private static final long TAKEOVER_RETRY_NANOS = 1_000_000_000L;
  private static final long RECENT_ROLE_NANOS = 60_000_000_000L;

  /** Views are sent every half second. The rest allows for transit and a late renewal. */
  private static final long VIEW_DELAY_NANOS = 700_000_000L;

  private final ServiceRegistry services;
  private final @Nullable InstanceElection election;
  private final long startedAtNanos;
  private final Map<Long, Long> proposalTimes =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Long> eldest) {
          return size()
              > Math.max(MIN_TRACKED_PROPOSALS, PROPOSALS_PER_SERVICE * services.leases.size());
        }
      };

  long lastProposalSequence;

  /** A ring buffer of view creation times, indexed by sequence number. Sequences start at 1. */
  private final long[] viewTimesNanos = new long[TRACKED_VIEWS];

  private long lastViewSequence;

  /**
   * Everything committed before this instant has been applied here. It is when this process
   * proposed its last applied command, or created the last view that another site's renewal
   * references (R16). {@code NEVER} until one of its own commands is applied.
   */
  long freshSinceNanos = LeaseClock.NEVER;

  /** When this process proposed its last applied command. */
  private long lastOwnCommitProposedAtNanos = LeaseClock.NEVER;

  /** When this process created the last view that another site's renewal references. */
  private long lastSeenViewAtNanos = LeaseClock.NEVER;

  /** The last applied state; empty until the lease store has delivered one. */
  Optional<LeaseStoreState> state = Optional.empty();

  private boolean wasCaughtUp;

  /** When a renewal or no-op was last due. */
  long lastHeartbeatAtNanos = LeaseClock.NEVER;

  private long nextTakeoverAtNanos = LeaseClock.NEVER;

  /** When each ACTIVE confirmation of the last minute was applied. */
  private final Map<ServiceName, Long> roleConfirmedAtNanos = new LinkedHashMap<>();

  final RaftLeaderPlacement leaderPlacement;

  LeaseStoreClient(ServiceRegistry services, long startedAtNanos) {
    this.leaderPlacement = new RaftLeaderPlacement(services, startedAtNanos);
    this.services = services;
    this.election = services.election;
    this.startedAtNanos = startedAtNanos;
  }

  /**
   * Returns the origin for a new proposal and records the time from which its lease would count
   * (R1).
   */
  CommandOrigin nextOrigin(long nowNanos) {
    long sequence = ++lastProposalSequence;
    proposalTimes.put(sequence, nowNanos);
    return new CommandOrigin(services.config.localSite(), services.config.incarnation(), sequence);
  }

  /**
   * Returns the sequence number of a new view and records its time.
   *
   * @param nowNanos must have been read before any of the view's content
   */
  long nextViewSequence(long nowNanos) {
    lastViewSequence++;
    viewTimesNanos[(int) (lastViewSequence % TRACKED_VIEWS)] = nowNanos;
    return lastViewSequence;
  }

  /**
   * Returns when this process created the view, or {@link LeaseClock#NEVER} if the view is another
   * process's or too old.
   */
  long viewCreatedAtNanos(SiteView.ViewId view) {
    long sequence = view.sequence();
    return view.incarnation().equals(services.config.incarnation())
            && sequence >= 1
            && sequence <= lastViewSequence
            && sequence > lastViewSequence - TRACKED_VIEWS
        ? viewTimesNanos[(int) (sequence % TRACKED_VIEWS)]
        : LeaseClock.NEVER;
  }

  /**
   * Returns whether the local copy has caught up, or ceased to be caught up, since the last call.
   */
  boolean pollCaughtUpChanged() {
    boolean caughtUp = freshSinceNanos != LeaseClock.NEVER;
    boolean changed = caughtUp != wasCaughtUp;
    wasCaughtUp = caughtUp;
    return changed;
  }

  /**
   * Returns when the site counts as having no quorum: one lease after its copy was last known
   * current, or two leases after its last own committed proposal, whichever is earlier.
   */
  long quorumLossDeadlineNanos() {
    long leaseNanos = services.config.timing().durationNanos();
    long sinceNanos = freshSinceNanos == LeaseClock.NEVER ? startedAtNanos : freshSinceNanos;
    return lastOwnCommitProposedAtNanos == LeaseClock.NEVER
        ? sinceNanos + leaseNanos
        : Math.min(sinceNanos, lastOwnCommitProposedAtNanos + leaseNanos) + leaseNanos;
  }

  /** Returns whether any proposal of this process has been committed. */
  boolean hasHadQuorum() {
    return lastOwnCommitProposedAtNanos != LeaseClock.NEVER;
  }

  void onSnapshotRestored(LeaseStoreState loaded, long nowNanos) {
    state = Optional.of(loaded);
    freshSinceNanos = LeaseClock.NEVER;
    if (election != null) {
      election.onSnapshotRestored(loaded.actingInstance(services.config.localSite()));
    }
    services.leases.forEach(
        (name, lease) -> lease.onSnapshotRestored(loaded.entry(name), nowNanos));
  }

  void onCommandApplied(SiteEvent.LeaseCommandApplied event, StepContext step) {
    state = Optional.of(event.newState());
    SiteSettings config = services.config;
    CommandOrigin origin = event.command().origin();
    boolean proposedLocally =
        origin.site().equals(config.localSite())
            && origin.incarnation().equals(config.incarnation());
    Long proposed = proposedLocally ? proposalTimes.remove(origin.sequence()) : null;
    long proposedAtNanos = proposed == null ? LeaseClock.NEVER : proposed;
    if (event.command() instanceof LeaseCommand.Renew renewal && !proposedLocally) {
      refreshFromRenewal(renewal, step.nowNanos());
    }
    List<ServiceName> changed =
        event.outcome() instanceof LeaseCommandResult.Accepted accepted
            ? accepted.services()
            : List.of();
    for (ServiceName name : changed) {
      LeaseClock lease = services.leases.get(name);
      if (lease != null) {
        lease.onCommandApplied(
            event.command(),
            event.newState().entry(name),
            proposedAtNanos,
            freshSinceNanos,
            step.nowNanos() - event.sinceReceivedNanos());
      }

      RunningService service = services.running.get(name);
      boolean renewal =
          event.command() instanceof LeaseCommand.Renew && services.isInControl(step.nowNanos());
      if (service != null && !(renewal && service.tryHandleRenewal(step))) {
        services.markAffected(service, step.nowNanos());
      }
    }
    if (election != null) {
      election.onCommandApplied(event, proposedLocally, step.nowNanos());
    }
    if (proposedLocally
        && election == null
        && event.command() instanceof LeaseCommand.TakeOverInstance) {
      changed.forEach(
          name ->
              services.withController(
                  name, controller -> controller.releaseInheritedLease(step.nowNanos())));
    }
    if (event.command() instanceof LeaseCommand.ConfirmActive confirm && !changed.isEmpty()) {
      roleConfirmedAtNanos.put(confirm.service(), step.nowNanos());
    }
    if (proposedAtNanos != LeaseClock.NEVER) {
      lastOwnCommitProposedAtNanos = Math.max(lastOwnCommitProposedAtNanos, proposedAtNanos);
      markCaughtUp(proposedAtNanos, step.nowNanos());
      leaderPlacement.recordCommit(proposedAtNanos, step.nowNanos());
    }
    if (event.command() instanceof LeaseCommand.ServiceCommand serviceCommand) {
      services.withController(
          serviceCommand.service(),
          controller ->
              controller.onLeaseCommandApplied(
                  event.command(), event.outcome(), proposedLocally, step));
    }
  }

  /**
   * Advances the freshness of the local copy from another site's renewal. A renewal that references
   * a local view was proposed after that view, so it proves as much as an own command. It cannot
   * replace the first own command, which alone shows that this process can reach the lease store.
   */
  private void refreshFromRenewal(LeaseCommand.Renew renewal, long nowNanos) {
    if (freshSinceNanos == LeaseClock.NEVER || election != null) {
      return;
    }
    for (LeaseCommand.SeenView seenView : renewal.seenViews()) {
      long createdAtNanos =
          viewCreatedAtNanos(new SiteView.ViewId(seenView.incarnation(), seenView.sequence()));
      if (seenView.site().equals(services.config.localSite())
          && createdAtNanos != LeaseClock.NEVER) {
        lastSeenViewAtNanos = Math.max(lastSeenViewAtNanos, createdAtNanos);
        markCaughtUp(createdAtNanos, nowNanos);
      }
    }
  }

  private void markCaughtUp(long proposedAtNanos, long nowNanos) {
    freshSinceNanos = Math.max(freshSinceNanos, proposedAtNanos);
    services.leases.values().forEach(clock -> clock.markCaughtUp(proposedAtNanos, nowNanos));
    if (election != null) {
      election.markCaughtUp(proposedAtNanos, nowNanos);
    }
  }

  /**
   * Makes this process the acting instance of a site that used to have two, because the lease store
   * accepts claims only from the acting one. It waits until the other instance has no known lease.
   * Any lease that the other claimed meanwhile is released after it expires, since its state is
   * unknown here, and is then claimed as usual.
   */
  void takeOverFromRemovedInstance(StepContext step) {
    SiteId localSite = services.config.localSite();
    ActingInstance acting =
        state.map(store -> store.actingInstance(localSite)).orElse(ActingInstance.NONE);
    if (election != null
        || acting.term() == 0
        || acting.incarnation().equals(services.config.incarnation())
        || freshSinceNanos == LeaseClock.NEVER
        || step.nowNanos() < nextTakeoverAtNanos
        || services.leases.values().stream()
            .anyMatch(
                clock ->
                    clock.entry().isHeldBySite(localSite) && !clock.isClaimable(step.nowNanos()))) {
      return;
    }
    nextTakeoverAtNanos = step.nowNanos() + TAKEOVER_RETRY_NANOS;
    long term = acting.term();
    step.propose(origin -> new LeaseCommand.TakeOverInstance(origin, term));
  }

  /**
   * Renews all held leases in one command per renewal interval. Without leases it proposes a no-op,
   * unless other sites' renewals already prove the local copy current. It still proposes one per
   * lease duration, to detect a broken connection before a claim needs it.
   */
  void proposeHeartbeatIfDue(StepContext step) {
    long nowNanos = step.nowNanos();
    LeaseTiming timing = services.config.timing();
    if ((lastHeartbeatAtNanos != LeaseClock.NEVER
            && nowNanos - lastHeartbeatAtNanos < timing.renewIntervalNanos())
        || (election != null && election.role() == InstanceElection.Role.HANDING_OVER)) {
      return;
    }
    lastHeartbeatAtNanos = nowNanos;
    List<LeaseCommand.HeldLease> held = new ArrayList<>();
    for (RunningService service : services.running.values()) {
      if (services.isInControl(nowNanos) && service.shouldRenewLease(nowNanos)) {
        ServiceName name = service.service().name();
        held.add(new LeaseCommand.HeldLease(name, services.lease(name).entry().epoch()));
      }
    }
    boolean refreshedByRenewals =
        freshSinceNanos != LeaseClock.NEVER
            && lastSeenViewAtNanos != LeaseClock.NEVER
            && nowNanos - lastSeenViewAtNanos < timing.renewIntervalNanos() + VIEW_DELAY_NANOS
            && nowNanos - lastOwnCommitProposedAtNanos < timing.durationNanos();
    if (!held.isEmpty()) {
      List<LeaseCommand.SeenView> seenViews = collectSeenViews(step);
      step.propose(origin -> new LeaseCommand.Renew(origin, held, seenViews));
    } else if (!refreshedByRenewals) {
      step.propose(LeaseCommand.NoOp::new);
    }
  }

  /**
   * Returns the peer views to reference in a renewal. A pair has no shared log, and sites with two
   * instances are excluded because the instances monitor each other's commands.
   */
  private List<LeaseCommand.SeenView> collectSeenViews(StepContext step) {
    return services.config.members().size() < 3
        ? List.of()
        : services.config.members().keySet().stream()
            .sorted()
            .flatMap(site -> step.reachablePeer(site).flatMap(PeerState::view).stream())
            .filter(view -> view.instance().isEmpty())
            .map(
                view -> new LeaseCommand.SeenView(view.site(), view.incarnation(), view.sequence()))
            .toList();
  }

  /** Returns the roles confirmed within the last minute that are still being served. */
  List<SiteView.RoleView> recentlyConfirmedRoles(long nowNanos) {
    roleConfirmedAtNanos.values().removeIf(atNanos -> nowNanos - atNanos > RECENT_ROLE_NANOS);
    return roleConfirmedAtNanos.keySet().stream()
        .flatMap(service -> Optional.ofNullable(services.leases.get(service)).stream())
        .map(LeaseClock::entry)
        .filter(LeaseEntry::serving)
        .map(entry -> new SiteView.RoleView(entry.service(), entry.epoch()))
        .toList();
  }
}
