package dev.mpp.core.service.eligibility;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.event.Eligibility;
import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.BlockingFact;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.consistency.AcknowledgedWriteEvidence;
import dev.mpp.core.service.consistency.DataLossPolicy;
import dev.mpp.core.service.consistency.FirstActiveSelector;
import dev.mpp.core.service.consistency.InitialActiveElection;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.server.DeadManEvidence;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.LossAcceptance;
import dev.mpp.core.service.state.PromotionFailures;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this site's servers and their data qualify it for the ACTIVE role of a service.
 * {@code RoleDecider} decides whether the lease is available and which site claims first.
 * Event-loop thread only.
 */
public final class EligibilityRule {
  /** MPP sees the dead-man switch of a restarted server run within this time. For wording only. */
  private static final long FIRST_DEAD_MAN_RUN_NANOS = 5_000_000_000L;

  /**
   * How long other sites get to claim the lease before a site whose server appears unwritable does.
   */
  private static final long LAST_RESORT_DELAY_NANOS = 10_000_000_000L;

  /**
   * The longer delay if another site also has every acknowledged commit, because its host may come
   * back.
   */
  private static final long LAST_RESORT_DELAY_WITH_IN_SYNC_PEER_NANOS = 300_000_000_000L;

  public static final String NOT_CAUGHT_UP_MESSAGE =
      "it has not caught up with the lease store since it started";

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;
  private final LossAcceptance lossAcceptance;
  private final PromotionFailures promotionFailures;
  private final PairPeerTracker pairPeer;
  private final InitialActiveElection initialElection;
  private final AcknowledgedWriteEvidence writeEvidence;
  private final DataLossPolicy lossPolicy;
  private final PromotionCandidates candidates;

  private final LongFunction<List<PromotionBlocker>> siteBlockers;

  public EligibilityRule(
      ServiceContext context,
      PairPeerTracker pairPeer,
      InitialActiveElection initialElection,
      AcknowledgedWriteEvidence writeEvidence,
      DataLossPolicy lossPolicy,
      PromotionCandidates candidates,
      LongFunction<List<PromotionBlocker>> siteBlockers) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.localPool = context.localPool();
    this.lossAcceptance = context.lossAcceptance();
    this.promotionFailures = context.promotionFailures();
    this.pairPeer = pairPeer;
    this.initialElection = initialElection;
    this.writeEvidence = writeEvidence;
    this.lossPolicy = lossPolicy;
    this.candidates = candidates;
    this.siteBlockers = siteBlockers;
  }

  /** Like {@link #evaluate}, but also treats maintenance or a drain of this site as a blocker. */
  public Eligibility evaluateForClaim(long nowNanos) {
    SiteMaintenance maintenance = ownership.blockingMaintenance().orElse(null);
    return maintenance == null
        ? evaluate(nowNanos)
        : Eligibility.ineligible(
            () -> SiteMaintenanceRegistry.describe(topology.localSite(), maintenance));
  }

  /**
   * Returns whether the site can serve, with its candidate's progress or the most important
   * blocker.
   */
  public Eligibility evaluate(long nowNanos) {
    if (!localPool.poolHealth().ok()) {
      return Eligibility.ineligible(localPool.poolHealth().reason());
    }
    BlockerCollector blockers = new BlockerCollector();
    collectBlockers(nowNanos, blockers);
    BlockerCollector.LazyBlocker first = blockers.first().orElse(null);
    if (first != null) {
      if (first.kind() == PromotionBlocker.Kind.NO_CANDIDATE) {
        return Eligibility.ineligible(() -> ServerBlockers.describeAll(topology, localPool));
      }
      return Eligibility.ineligible(
          () -> {
            PromotionBlocker blocker = first.blocker().get();
            return blocker.description()
                + (first.kind() == PromotionBlocker.Kind.FIRST_ACTIVE
                    ? ". Action: " + blocker.remedy()
                    : "");
          });
    }
    LocalServerState writer = candidates.findContinuingWriter().orElse(null);
    if (writer != null) {
      String outcome =
          ownership.hasEverHadActive() ? "remains ACTIVE" : "becomes the first ACTIVE server";
      long progress = writer.polls.requireFacts().executed().progress();
      return new Eligibility(true, () -> writer.address + " is writable and " + outcome, progress);
    }
    LocalServerState candidate = Objects.requireNonNull(candidates.bestCandidate());
    return new Eligibility(
        true,
        () -> "ready to take over with " + candidate.address,
        candidate.polls.requireFacts().progress());
  }

  /** Collects everything except the pool's health that blocks the site, most important first. */
  public void collectBlockers(long nowNanos, BlockerCollector blockers) {
    LeaseEntry.Paused pause = lease.entry().paused().orElse(null);
    boolean isLastActiveSite =
        lease.entry().lastActiveSite().equals(Optional.of(topology.localSite()));
    // In pair mode, a forced takeover overrides a pause while the peer is unreachable.
    boolean forcedWithoutPeer = lossAcceptance.isLossAccepted(nowNanos) && pairPeer.isUnreachable();
    if (pause != null && !isLastActiveSite && !forcedWithoutPeer) {
      blockers.addLazy(
          PromotionBlocker.Kind.PAUSED,
          () -> "the service is paused by " + pause.requestedBy() + ": " + pause.reason(),
          Remedy.of(
              "check with the operator who paused it, then run", mpp("resume", topology.name())));
    }
    if (promotionFailures.isBackingOff(nowNanos) && promotionFailures.wasGivenBack()) {
      blockers.addLazy(
          PromotionBlocker.Kind.PROMOTION_FAILED,
          () -> "it has given the role back, because " + promotionFailures.lastFailure(),
          "wait for the server that is ready sooner to accept writes");
    } else if (promotionFailures.isBackingOff(nowNanos)) {
      blockers.addLazy(
          PromotionBlocker.Kind.PROMOTION_FAILED,
          () -> "its last promotion failed: " + promotionFailures.lastFailure(),
          // The failure quotes MariaDB's message for ER_GTID_STRICT_OUT_OF_ORDER.
          promotionFailures.lastFailure().contains("out-of-order")
              ? "that server has local writes. Start the former ACTIVE server; if you"
                  + " cannot, run SET GLOBAL gtid_strict_mode=OFF here, and turn it ON again"
                  + " once this server is ACTIVE. Do not reset replication"
              : "MPP retries within 3 s; if the promotion fails again, fix the reported error");
    }
    if (candidates.findContinuingWriter().isPresent()) {
      return; // A server that is already writable continues without further checks.
    }
    LocalServerState unfenceable = localPool.findUnfenceableWriter(nowNanos);
    if (unfenceable != null) {
      blockers.addLazy(
          PromotionBlocker.Kind.NOT_FENCED,
          () ->
              unfenceable.address
                  + " is writable and cannot be fenced: "
                  + unfenceable.fence.lastFailure(),
          "make it read-only manually, or stop it; until then no other server at this"
              + " site is promoted");
    }
    // The other blockers then show whether that server would take over in an outage.
    LocalServerState heldDown = candidates.heldDownCandidate();
    LocalServerState candidate = heldDown != null ? heldDown : candidates.bestCandidate();
    if (heldDown != null) {
      blockers.add(holdDownBlocker(heldDown.address));
    }
    if (candidate != null
        && ownership.isExcludedByPause(candidate.address)
        && isLastActiveSite
        && !forcedWithoutPeer
        && localPool.pool().active().isEmpty()) {
      ServerAddress holder = ownership.pausedRoleHolder().orElseThrow();
      blockers.add(
          PromotionBlocker.Kind.PAUSED,
          "the service is paused, so only " + holder + " may become ACTIVE",
          Remedy.of(
              "bring " + holder + " back, or allow a failover:", mpp("resume", topology.name())));
    }
    initialElection
        .firstActiveVerdict()
        .ifPresent(verdict -> checkFirstActive(verdict, candidate, blockers));
    if (candidate == null) {
      blockers.addLazy(
          PromotionBlocker.Kind.NO_CANDIDATE,
          () -> "no server here is ready to take over",
          "repair one of its servers (below)");
    } else {
      checkCandidateServer(candidate, nowNanos, blockers);
    }
    if (!lossAcceptance.isLossAccepted(nowNanos)) {
      checkDataCompleteness(candidate, nowNanos, blockers);
    }
  }

  /**
   * Applies the rule to one server, if {@link #collectBlockers} does not tell whether that server
   * would take over in an outage.
   *
   * @param siteIsActive whether another server of this site is ACTIVE
   * @return empty unless the server is a replica at the ACTIVE site, or has just recovered
   */
  public Optional<List<PromotionBlocker>> assessServer(
      PoolState.Server poolServer, boolean siteIsActive, long nowNanos) {
    LocalServerState server = localPool.localServer(poolServer);
    boolean recovered = isAwaitingPollAfterRecovery(poolServer, server);
    if (poolServer.state() == ServerState.ACTIVE || !(siteIsActive || recovered)) {
      return Optional.empty();
    }
    boolean admitted = server.isAdmitted(poolServer) && poolServer.isLastPollHealthy();
    if (!(poolServer.isCandidate() || admitted || recovered)
        || !poolServer.allowsPromotion()
        || server.polls.facts().isEmpty()) {
      return Optional.of(List.of(ServerBlockers.of(topology, localPool, poolServer)));
    }
    BlockerCollector blockers = new BlockerCollector();
    checkCandidateServer(server, nowNanos, blockers);
    if (siteIsActive) {
      // The promotion fetches the transactions that this server lacks.
      checkConsistencyRisks(server, nowNanos, blockers);
    } else {
      checkDataCompleteness(server, nowNanos, blockers);
    }
    return Optional.of(blockers.toList());
  }

  /** A recovery resets a healthy replica to UNKNOWN, and its next poll makes it STANDBY. */
  private static boolean isAwaitingPollAfterRecovery(
      PoolState.Server poolServer, LocalServerState server) {
    return poolServer.state() == ServerState.UNKNOWN
        && server.polls.pollFailure() == null
        && server.health.diagnosis().equals(HealthCause.NONE)
        && server.polls.facts().filter(ServerFacts::isReplicating).isPresent();
  }

  private PromotionBlocker holdDownBlocker(ServerAddress server) {
    return new PromotionBlocker(
        PromotionBlocker.Kind.HOLD_DOWN,
        server + " is in its hold-down, which only an outage or mpp recover ends early",
        FaultCode.RECOVERING.remedyFor(topology.localSite(), server),
        Optional.of(server));
  }

  /**
   * Adds blockers unless every server has been observed and the candidate has all their
   * transactions (R12).
   */
  private void checkFirstActive(
      FirstActiveSelector.Verdict verdict,
      @Nullable LocalServerState candidate,
      BlockerCollector blockers) {
    verdict
        .blockers()
        .forEach(
            blocker ->
                blockers.add(blocker.withRemedy(blocker.remedy().forSite(topology.localSite()))));
    if (!verdict.toAdopt().isEmpty()) {
      ServerObservation writer = verdict.toAdopt().getFirst();
      boolean configuredReadOnly =
          localPool
              .pool()
              .findServer(writer.address())
              .filter(n -> n.type() == ServerType.READ_ONLY)
              .isPresent();
      String outcome =
          configuredReadOnly ? "is read-only in mpp.yml" : "becomes the first ACTIVE server";
      blockers.addLazy(
          PromotionBlocker.Kind.FIRST_ACTIVE,
          () -> writer + " is writable and " + outcome,
          configuredReadOnly
              ? Remedy.of(
                  "list it as primary or secondary at every site, then run", mpp("reload --all"))
              : Remedy.of("wait"));
    } else if (verdict.blockers().isEmpty()
        && candidate != null
        && !verdict.promotable().contains(candidate.address)) {
      List<PoolState.Server> completeServers =
          verdict.promotable().stream()
              .flatMap(n -> localPool.pool().findServer(n).stream())
              .toList();
      boolean configuredReadOnly =
          !completeServers.isEmpty()
              && completeServers.stream().allMatch(n -> n.type() == ServerType.READ_ONLY);
      blockers.addLazy(
          PromotionBlocker.Kind.FIRST_ACTIVE,
          () -> candidate.address + " lacks transactions that another server has",
          configuredReadOnly
              ? Remedy.of(
                  "%s has them but is listed as read-only in mpp.yml: let the other servers replicate from it, or list it as secondary at every site, then run"
                      .formatted(completeServers.getFirst().address()),
                  mpp("reload --all"))
              : Remedy.of("wait: MPP will promote a server that has all transactions"));
    }
  }

  private void checkCandidateServer(
      LocalServerState candidate, long nowNanos, BlockerCollector blockers) {
    ServerAddress address = candidate.address;
    ServerFacts facts = candidate.polls.requireFacts();
    if (!facts.isReadOnly()) {
      blockers.addLazy(
          PromotionBlocker.Kind.NOT_FENCED,
          () -> address + " is not fenced yet",
          lease.isCaughtUp()
              ? Remedy.of(
                  "MPP fences it immediately",
                  "if this persists, find out what sets read_only=0 on that server")
              : Remedy.of(
                  "MPP leaves the server unchanged until it has contacted the other sites:",
                  MppCommand.LIST_SITES));
    }
    BlockingFact.findIn(facts).forEach(fact -> blockers.add(fact.toBlocker(address)));
    // Checked after the login, because the dead-man switch cannot be observed without a session.
    if (!facts.deadManWorking()
        && nowNanos < candidate.polls.lastSeenDownAtNanos() + FIRST_DEAD_MAN_RUN_NANOS) {
      blockers.addLazy(
          PromotionBlocker.Kind.NO_DEAD_MAN,
          () -> address + " has just started, and its dead-man switch has not run yet",
          "wait a few seconds");
    } else if (!facts.deadManWorking()) {
      blockers.addLazy(
          PromotionBlocker.Kind.NO_DEAD_MAN,
          () -> address + " has " + DeadManEvidence.NO_DEAD_MAN,
          Remedy.of("set event_scheduler=ON there, and run", mpp("mysql prepare", address)));
    }
    if (!candidate.unwritableReason().isEmpty() && !isLastResort(nowNanos)) {
      blockers.addIneligibleServer(
          address,
          () -> address + " would be unable to accept writes: " + candidate.unwritableReason(),
          ("fix the cause; MPP retries within seconds. If no site claims a free lease"
                  + " for %d s, this site claims it anyway")
              .formatted(lastResortDelayNanos() / 1_000_000_000));
    }
  }

  /**
   * Returns whether to try a server that appears unwritable. The check may be outdated or wrong, so
   * it must never block the only remaining site. A site that has already claimed the lease also
   * tries.
   */
  private boolean isLastResort(long nowNanos) {
    return lossAcceptance.isLossAccepted(nowNanos)
        || (lease.holdsLease(nowNanos) && !lease.entry().serving())
        || (lease.isClaimable(nowNanos)
            && nowNanos - lease.claimableSinceNanos() >= lastResortDelayNanos());
  }

  /**
   * Returns how long this site waits before taking over as a last resort. A separate delay applies
   * under {@code rpo: zero} if another site is in sync.
   */
  private long lastResortDelayNanos() {
    return topology.service().rpoZero()
            && lease.entry().inSyncSites().stream().anyMatch(s -> !s.equals(topology.localSite()))
        ? LAST_RESORT_DELAY_WITH_IN_SYNC_PEER_NANOS
        : LAST_RESORT_DELAY_NANOS;
  }

  /**
   * Adds a blocker for each way in which promoting the candidate could lose more than the service's
   * RPO allows.
   */
  private void checkDataCompleteness(
      @Nullable LocalServerState candidate, long nowNanos, BlockerCollector blockers) {
    LeaseEntry entry = lease.entry();
    if (candidate != null && lossPolicy.isSubjectToRpoBound(candidate)) {
      checkConsistencyRisks(candidate, nowNanos, blockers);
      String missingComponent =
          pairPeer.mayHaveServedAlone()
              ? "MPP at the other site"
              : "the server of the former ACTIVE site";
      Remedy remedy = orForceTakeover(Remedy.of("bring " + missingComponent + " back"));
      lossPolicy
          .findRpoViolation(candidate, nowNanos)
          .ifPresent(reason -> blockers.add(PromotionBlocker.Kind.RPO_BOUND, reason, remedy));
    }
    // A site that recorded an in-sync set may have accepted writes and died before confirming, so
    // the absence of an earlier ACTIVE site proves nothing.
    boolean inSync = entry.inSyncSites().contains(topology.localSite());
    if (!topology.service().rpoZero()
        || entry.inSyncSites().isEmpty()
        || (initialElection.firstActiveVerdict().isPresent() && inSync)) {
      return;
    }
    if (candidate != null) {
      checkConsistencyRisks(candidate, nowNanos, blockers);
      // The promotion waits for that evidence.
      boolean awaitingEvidence =
          lease.holdsLease(nowNanos) && writeEvidence.isAwaitingEvidence(nowNanos);
      WriteLoss loss = writeEvidence.missingAcknowledgedWrites(candidate);
      // The promotion fetches them, and no other site could take over sooner.
      boolean canFetchMissing =
          topology.managesReplication()
              && inSync
              && entry.inSyncSites().size() == 1
              && !promotionFailures.hasFailedRecently(nowNanos)
              && candidate.polls.facts().flatMap(writeEvidence::findDonor).isPresent();
      if (!(loss instanceof WriteLoss.None) && !awaitingEvidence && !canFetchMissing) {
        blockers.addLazy(
            PromotionBlocker.Kind.NOT_IN_SYNC,
            () -> candidate.address + " " + DataLossPolicy.describeMissingWrites(loss),
            orForceTakeover(
                Remedy.of(
                    "bring back %s, which accepted the last writes, or its semi-sync replica"
                        .formatted(entry.writer().map(Object::toString).orElse("the server")))));
      }
    }
    boolean replicating = candidate != null && candidate.polls.requireFacts().isReplicating();
    if (!inSync
        && replicating
        && entry.inSyncSites().size() > 1
        && entry.serving()
        && !lease.isClaimable(nowNanos)) {
      blockers.addLazy(
          PromotionBlocker.Kind.NOT_SEMI_SYNC_REPLICA,
          () -> "it replicates asynchronously, because another site has the semi-sync replica",
          "none needed: it becomes the semi-sync replica if the other standby is not"
              + " eligible for failover, or during mpp switchover");
    } else if (!inSync) {
      // A replica that sends no ACKs never joins the in-sync set by waiting.
      boolean semiSyncDisabled =
          candidate != null
              && !topology.service().hasMoreThanTwoServers()
              && !candidate.polls.requireFacts().semiSync().acknowledging();
      String address = candidate == null ? "" : candidate.address.toString();
      String reason =
          semiSyncDisabled
              ? ", because %s sends no semi-sync ACKs: semi-sync is disabled or the plugin is missing"
                  .formatted(address)
              : "";
      blockers.addLazy(
          PromotionBlocker.Kind.NOT_IN_SYNC,
          () ->
              "it is not in sync, and may lack acknowledged commits of %s%s"
                  .formatted(entry.describeInSyncSites(), reason),
          semiSyncDisabled
              ? Remedy.of("enable semi-sync (no restart required):", mpp("mysql prepare", address))
              : orForceTakeover(
                  Remedy.of(
                      "if an in-sync site is ACTIVE, let this site catch up",
                      "if it is down, restart or repair its server")));
    } else if (candidate != null && !writeEvidence.isRelayLogIntact(candidate)) {
      blockers.addLazy(
          PromotionBlocker.Kind.RELAY_LOG_AT_RISK,
          () ->
              "the server or its replication was restarted or stopped since this site was"
                  + " in sync: acknowledged commits that were only in the relay log may be missing",
          orForceTakeover(
              Remedy.of(
                  "bring back the former ACTIVE server, which has those commits",
                  "until then, do not start, stop or reset replication here: that deletes the relay log, which may hold the only other copy")));
    }
  }

  /** Adds a blocker for each consistency risk that prevents the candidate's promotion. */
  private void checkConsistencyRisks(
      LocalServerState candidate, long nowNanos, BlockerCollector blockers) {
    lossPolicy
        .blockingRisks(candidate)
        .forEach(
            (risk, reason) ->
                blockers.addLazy(
                    PromotionBlocker.Kind.INCOMPLETE_DATA,
                    () -> candidate.address + " " + risk.describe(reason),
                    remedyFor(risk, candidate.address, nowNanos)));
  }

  private Remedy remedyFor(ConsistencyRisk risk, ServerAddress candidate, long nowNanos) {
    LeaseEntry entry = lease.entry();
    SiteId writerSite = entry.lastWriterSite().orElse(topology.localSite());
    if (risk == ConsistencyRisk.GTID_REUSE
        && !writerSite.equals(topology.localSite())
        && (!entry.serving() || lease.isClaimable(nowNanos))) {
      return Remedy.of(
              "to keep the writes that only %s has, repair its binary log, restart that server, and make sure that MPP runs at %s"
                  .formatted(
                      entry.writer().map(Object::toString).orElse("the former ACTIVE server"),
                      writerSite))
          .then("once " + writerSite + " is ACTIVE, run", MppCommand.reseed())
          .then(
              "or, to give those writes up, run",
              MppCommand.takeover(topology.name(), topology.localSite()))
          .forServer(topology.localSite(), candidate);
    }
    Remedy repair = risk.remedy().forServer(topology.localSite(), candidate);
    return orForceTakeover(
        risk == ConsistencyRisk.OLDER_COPY
            ? repair
            : repair
                .withPrefix("if another server is ACTIVE,")
                .then("otherwise bring back the former ACTIVE server"));
  }

  /** Appends the last resort: a forced takeover at this site. */
  private Remedy orForceTakeover(Remedy remedy) {
    return remedy.then(
        "if it is permanently lost, accept the data loss:",
        MppCommand.takeover(topology.name(), topology.localSite()));
  }

  /**
   * Returns the eligibility shown to operators and peers, which also requires that the site can
   * reach the lease store.
   */
  public Eligibility reportedEligibility(long nowNanos) {
    Eligibility local = evaluateForClaim(nowNanos);
    // A site must catch up with the lease store and fence its servers before it can claim.
    if (local.eligible() && ownership.hasEverHadActive() && !lease.isCaughtUp()) {
      return new Eligibility(false, () -> NOT_CAUGHT_UP_MESSAGE, local.progress());
    }
    return siteBlockers(nowNanos).stream()
        .filter(blocker -> local.eligible() && blocker.kind() == PromotionBlocker.Kind.NO_QUORUM)
        .map(blocker -> new Eligibility(false, blocker::description, local.progress()))
        .findFirst()
        .orElse(local);
  }

  /**
   * Returns the blockers that concern the whole site, such as a lost quorum or failing checkpoints.
   */
  public List<PromotionBlocker> siteBlockers(long nowNanos) {
    return siteBlockers.apply(nowNanos);
  }
}
