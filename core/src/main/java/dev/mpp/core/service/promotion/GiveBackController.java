package dev.mpp.core.service.promotion;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.BlockingFact;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.pool.PoolEvent;
import dev.mpp.core.service.consistency.ConsistencyRiskTracker;
import dev.mpp.core.service.promotion.GiveBackRule.Alternative;
import dev.mpp.core.service.promotion.GiveBackRule.Successor;
import dev.mpp.core.service.promotion.GiveBackRule.Verdict;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.LossAcceptance;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets writes resume on whichever complete server is ready first, by applying {@link GiveBackRule}
 * at both ends of a slow failover (R38).
 *
 * <ol>
 *   <li>The last writer's site ends the hold-down of that server once it has restarted. The site
 *       then reports whether it is eligible, as always.
 *   <li>The successor's site abandons its promotion for an eligible site, and releases the lease as
 *       after any failed promotion (R20). The in-sync set has not changed yet.
 * </ol>
 *
 * <p>Nothing here makes a server writable: an ordinary promotion follows. An incident ends when
 * another server becomes the writer, or when the service has had an ACTIVE server for the whole
 * hold-down. Event-loop thread only.
 */
public final class GiveBackController {
  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final LossAcceptance lossAcceptance;
  private final PromotionState promotionState;
  private final ConsistencyRiskTracker riskTracker;
  private final PoolDriver poolDriver;

  /** The latest observation of the writer that the lease store records; null if there is none. */
  private @Nullable ServerObservation writer;

  private LastWriterHistory history = new LastWriterHistory();
  private long servingSinceNanos = LeaseClock.NEVER;
  private boolean holdDownSkipped;
  private boolean givenBack;

  /** The last epoch in which an operator chose the successor. That choice outlasts its command. */
  private long forcedEpoch = -1;

  private long journaledRefusalEpoch = -1;

  public GiveBackController(
      ServiceContext context,
      PromotionState promotionState,
      ConsistencyRiskTracker riskTracker,
      PoolDriver poolDriver) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.lossAcceptance = context.lossAcceptance();
    this.promotionState = promotionState;
    this.riskTracker = riskTracker;
    this.poolDriver = poolDriver;
  }

  /** Follows the last writer and the current incident. Called in every evaluation. */
  public void update(StepContext step) {
    ServerObservation current = directory.findLastWriter(step).orElse(null);
    boolean replaced =
        current != null && writer != null && !current.address().equals(writer.address());
    if (replaced) {
      history = new LastWriterHistory();
    }
    if (current != null) {
      writer = current;
      history.record(current);
    }
    boolean serving = lease.entry().serving();
    servingSinceNanos = LeaseClock.trackTrueSince(serving, servingSinceNanos, step.nowNanos());
    if (replaced
        || (serving && step.nowNanos() - servingSinceNanos >= topology.service().holdDownNanos())) {
      holdDownSkipped = false;
      givenBack = false;
    }
    if (lease.holdsLease(step.nowNanos())
        && (lossAcceptance.isLossAccepted(step.nowNanos()) || localPool.pool().hasPinnedServer())) {
      forcedEpoch = lease.entry().epoch();
    }
  }

  // At the last writer's site

  /**
   * Ends the hold-down of a local last writer that has restarted and would get the role back if it
   * were not failed.
   */
  public void recoverLastWriter(StepContext step) {
    ServerObservation returned = writer;
    if (returned == null || !returned.state().isFailed() || !history.hasRestarted()) {
      return;
    }
    LocalServerState server = localPool.localServerOrNull(returned.address());
    if (server != null
        && topology.service().pool().autoRecovery()
        && isFencedAndReachable(returned)
        && server.health.healthySinceNanos() != LeaseClock.NEVER
        && !server.fence.isPending()
        && !server.divergence.isErrant()
        && findSuccessors(step)
            .map(
                other -> GiveBackRule.decide(other, assess(returned), holdDownSkipped || givenBack))
            .anyMatch(Verdict.GIVE_BACK::equals)) {
      String proof = "it has restarted with every transaction that its successor is still applying";
      poolDriver.applyPoolEvent(new PoolEvent.ProvenClean(server.address, proof), step);
      // An override keeps the server failed.
      if (!localPool.pool().findServer(server.address).orElseThrow().state().isFailed()) {
        holdDownSkipped = true;
        localPool.pollWithin(server.address, 0, step);
      }
    }
  }

  /**
   * Returns whether the server must stay failed while its successor catches up, even after the
   * hold-down. The successor's site may not know why the server lost the role.
   */
  public boolean mustStayFailed(LocalServerState server, StepContext step) {
    return isWriter(server.address)
        && hasWriterStalled()
        && findSuccessors(step).findAny().isPresent();
  }

  /**
   * Returns the server that the holder is preparing for a failover. Another site's view does not
   * name that server, so all its standbys are returned.
   */
  private Stream<Successor> findSuccessors(StepContext step) {
    Promotion local = promotionState.currentPromotion();
    if (local != null) {
      return findSuccessor(local).stream();
    }
    LeaseEntry entry = lease.entry();
    return entry
        .holder()
        .filter(_ -> !entry.serving() && !isHandedOver() && !lease.isClaimable(step.nowNanos()))
        .filter(site -> !site.equals(topology.localSite()))
        .flatMap(site -> directory.peerPool(site, step))
        .filter(pool -> pool.failoverPhase().equals(Optional.of(FailoverPhase.CATCH_UP)))
        .stream()
        .flatMap(pool -> pool.servers().stream())
        .filter(server -> server.state() == ServerState.STANDBY && server.facts().isPresent())
        .map(
            server ->
                new Successor(
                    server.facts().orElseThrow(),
                    server.backlog(),
                    /* overdue= */ false,
                    server.override().filter(view -> view.settings().pinsActive()).isPresent()));
  }

  // At the successor's site

  /**
   * Abandons the promotion if a complete server is ready sooner. Otherwise journals once why the
   * last writer, although it is back, does not get the role.
   */
  void giveBackIfFaster(Promotion promotion, StepContext step) {
    Successor successor = findSuccessor(promotion).orElse(null);
    if (successor == null || !successor.isFarFromReady()) {
      return;
    }
    for (ServerObservation other : findReadyServers(step)) {
      if (GiveBackRule.decide(successor, assess(other), givenBack) == Verdict.GIVE_BACK) {
        givenBack = true;
        String work = successor.overdue() ? promotion.applierWork() : "is applying its relay log";
        String reason = "it %s, which %s has already finished".formatted(work, other);
        journal.append(step, JournalKind.PROMOTION, promotion.address(), "GIVING BACK", reason);
        promotion.giveBack(other.site(), reason);
        return;
      }
    }
    ServerObservation returned = writer;
    if (returned != null
        && isFencedAndReachable(returned)
        && !isWriter(promotion.address())
        && journaledRefusalEpoch != promotion.epoch) {
      String refusal = GiveBackRule.decide(successor, assess(returned), givenBack).refusal;
      if (!refusal.isEmpty()) {
        journaledRefusalEpoch = promotion.epoch;
        String reason = "writes do not resume on %s, because %s".formatted(returned, refusal);
        journal.append(step, JournalKind.PROMOTION, promotion.address(), "WAITING", reason);
        promotion.recordGiveBackRefusal(reason);
      }
    }
  }

  /** Returns the promotion's server while it applies its relay log in a failover. */
  private Optional<Successor> findSuccessor(Promotion promotion) {
    LocalServerState server = promotion.server;
    return promotion.isApplyingRelayLog()
            && !isHandedOver()
            && server.polls.wasPolledSince(promotion.startedAtNanos)
        ? Optional.of(
            new Successor(
                server.polls.requireFacts(),
                server.backlog.current(),
                !promotion.applierWork().isEmpty(),
                forcedEpoch == promotion.epoch))
        : Optional.empty();
  }

  /**
   * Returns the servers that could be promoted at once: those of other eligible sites, and a local
   * last writer that has restarted. Without a restart, it has given up the role on purpose.
   */
  private List<ServerObservation> findReadyServers(StepContext step) {
    return directory.allObservations(step).stream()
        .filter(server -> server.state() == ServerState.STANDBY && server.isPotentialSuccessor())
        .filter(GiveBackController::isFencedAndReachable)
        .filter(
            server ->
                server.site().equals(topology.localSite())
                    ? isWriter(server.address()) && isLocalWriterReady(server)
                    : isEligible(server.site(), step) && !isOutrankedByWriter(server))
        .toList();
  }

  private boolean isLocalWriterReady(ServerObservation observation) {
    LocalServerState server = localPool.localServer(observation.address());
    ServerFacts facts = observation.requireFacts();
    return history.hasRestarted()
        && localPool.promotionCandidates().contains(server)
        && facts.deadManWorking()
        && BlockingFact.findIn(facts).isEmpty()
        && server.unwritableReason().isEmpty();
  }

  private boolean isEligible(SiteId site, StepContext step) {
    return directory
        .peerPool(site, step)
        .filter(PoolView::eligible)
        .filter(pool -> pool.reachProblem().isEmpty())
        .isPresent();
  }

  /** Returns whether the server's site might promote the last writer instead of this server. */
  private boolean isOutrankedByWriter(ServerObservation server) {
    return writer != null
        && !isWriter(server.address())
        && writer.site().equals(server.site())
        && writer.isReachable()
        && writer.isPotentialSuccessor();
  }

  // At both sites

  private Alternative assess(ServerObservation server) {
    ServerFacts facts = server.requireFacts();
    boolean wasWriter = isWriter(server.address());
    boolean nonDurable =
        history.hadNonDurableSettings() || !facts.integrity().nonDurableSettings().isEmpty();
    return new Alternative(
        facts,
        wasWriter && hasWriterStalled(),
        wasWriter && nonDurable,
        !riskTracker.consistencyRisks(server).isEmpty());
  }

  private boolean hasWriterStalled() {
    LocalServerState local = writer == null ? null : localPool.localServerOrNull(writer.address());
    return history.hasStalled() || (local != null && local.health.wasFailedForStall());
  }

  private boolean isWriter(ServerAddress address) {
    return writer != null && writer.address().equals(address);
  }

  private boolean isHandedOver() {
    return lease.entry().switchover().flatMap(SwitchoverEntry::position).isPresent();
  }

  private static boolean isFencedAndReachable(ServerObservation server) {
    return server.isReachable() && server.requireFacts().isReadOnly();
  }
}
