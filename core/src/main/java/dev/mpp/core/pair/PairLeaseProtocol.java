package dev.mpp.core.pair;

import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pair.LeaseRegister.Version;
import dev.mpp.core.pair.PairMessage.RegisterUpdate;
import dev.mpp.core.pair.PairPersistentState.VersionedMaintenance;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One site's side of the lease store for two sites without a witness, or for a single site. It
 * turns inputs into outputs, reads no clock and performs no I/O. Confined to one thread.
 *
 * <p>Each service has a register with one owner, and only the owner sequences its commands. A
 * command commits when the peer acknowledges it, which for all commands but renewals requires it to
 * be on disk. If the peer stops acknowledging, a site may commit alone as follows:
 *
 * <ul>
 *   <li>The owner commits while its reach is sufficient and has had no interruption longer than a
 *       lease since it last synchronized with the peer ({@link #isAuthoritative}).
 *   <li>The other site, or the owner after such an interruption or a restart, may commit only a
 *       claim. That requires prolonged silence on all channels, sufficient reach, and either proof
 *       that the peer is down ({@link PeerDownDetector}) or a forced takeover. The claimant then
 *       owns the register.
 *   <li>A site without a peer commits renewals immediately and other commands once they are on
 *       disk.
 * </ul>
 *
 * <p>Copies of a register are ordered by {@link Version}. A site always adopts a higher version, so
 * the higher epoch wins when the sites reconnect; {@link #tryRaiseEpochAbovePeer} is the exception.
 */
public final class PairLeaseProtocol {
  /**
   * The epochs that a unilateral claim skips per second since the sites last synchronized (P8). The
   * peer may have started epochs alone, and none of them may win on reconnection. The role cannot
   * change faster than this, and if the sites were alone in turn, the later one skips more.
   */
  static final long EPOCHS_SKIPPED_PER_SECOND = 10;

  /** A forced takeover must win over any epoch that the lost site started earlier. */
  private static final long EPOCHS_SKIPPED_WHEN_FORCED = 1_000_000;

  /** More changes than a site can make while one message is in transit. */
  private static final long VERSIONS_SKIPPED_AFTER_RESTART = 1_000;

  static final long SECOND_NANOS = 1_000_000_000L;

  /** How often the peer's addresses are probed while the peer is reachable. */
  private static final long REACHABLE_PROBE_INTERVAL_NANOS = 10 * SECOND_NANOS;

  private static final long FORCE_VALIDITY_NANOS = 60 * SECOND_NANOS;
  private static final int MAX_TRACKED_MESSAGES = 64;
  private static final int MAX_CACHED_RESULTS = 256;
  private static final int MAX_PEER_INCARNATIONS = 8;

  private static final String OUTDATED_STORE_MESSAGE =
      " has an outdated lease store, which would undo later changes made here:"
          + " stop MPP there, move the directory named lease-store out of its data-dir, and"
          + " start it with --bootstrap";

  private final PairConfig config;
  private final PairTiming timing;
  private final PeerDownDetector peerDownDetector;
  private final long startedAtNanos;

  // Replicated state.
  private final Map<ServiceName, LeaseRegister> registers;
  private final Map<SiteId, VersionedMaintenance> siteMaintenance;

  /** The state of all registers, including uncommitted commands. */
  private LeaseStoreState tentativeState;

  /** The state last published to the controller. */
  private LeaseStoreState committedState;

  private PairPersistentState persistedState;
  private @Nullable PairPersistentState writeInProgress;
  private boolean dirty;

  /** Whether this store has ever had everything that the peer knew. */
  private boolean everSynced;

  private boolean syncedSinceStart;

  /** See {@link PairPersistentState#wasSingleSite}. */
  private boolean wasSingleSite;

  /**
   * Whether the peer's last message came from a store that predates this site's single-site
   * operation.
   */
  private boolean peerStoreOutdated;

  // Commands in progress.
  private final Deque<QueuedProposal> queuedProposals = new ArrayDeque<>();
  private final List<UncommittedCommand> uncommitted = new ArrayList<>();
  private final List<DeferredResult> deferredResults = new ArrayList<>();

  /** Leases that the peer has granted to this site and that are not on the local disk yet. */
  private final Map<ServiceName, LeaseRegister> grantsAwaitingDisk = new LinkedHashMap<>();

  /** The services for which this process has sequenced a change. */
  private final Set<ServiceName> sequencedServices = new HashSet<>();

  // Leases.
  /** The latest possible expiry of each lease granted to this process. */
  private final Map<ServiceName, Long> leaseEndNanos = new HashMap<>();

  /**
   * Until when a local lease may still run although a higher epoch of the peer has superseded it.
   */
  private final Map<ServiceName, Long> supersededUntilNanos = new HashMap<>();

  /** When this site claimed a lease without the peer; removed once the peer knows of the claim. */
  private final Map<ServiceName, Long> unilateralClaimAtNanos = new HashMap<>();

  /**
   * For services with a new epoch since the last synchronization, the epoch at that
   * synchronization.
   */
  private final Map<ServiceName, Long> epochsAtLastSync = new HashMap<>();

  private final Map<ServiceName, ForceRequest> forceRequests = new HashMap<>();

  // Reach.
  /** The start of the latest checkpoint probe that showed sufficient reach. */
  private Map<ServiceName, Long> reachConfirmedAtNanos = Map.of();

  /**
   * While the peer is unreachable, the values of {@link #reachConfirmedAtNanos} during the last
   * wait before a takeover, by the time at which each became current.
   */
  private final NavigableMap<Long, Map<ServiceName, Long>> reachHistory = new TreeMap<>();

  /** Since when all checkpoint probes have succeeded. */
  private final Map<ServiceName, Long> probesPassingSinceNanos = new HashMap<>();

  /**
   * When the local register was last known to be authoritative without an acknowledgement from the
   * peer.
   */
  private final Map<ServiceName, Long> authoritativeAtNanos = new HashMap<>();

  /** When the next checkpoint result becomes too old. */
  private long nextReachExpiryNanos = PairInput.ReachUpdate.ALWAYS;

  // Messages.
  /** Empty until the peer's first message. */
  private String peerIncarnation = "";

  private final Map<Long, SentMessage> sentMessages = boundedMap(MAX_TRACKED_MESSAGES);
  private final Map<Long, List<RegisterUpdate>> receivedUpdates = boundedMap(MAX_TRACKED_MESSAGES);
  private final Map<String, Long> highestSequenceByIncarnation = boundedMap(MAX_PEER_INCARNATIONS);

  /** The register versions that the peer is known to have. */
  private final Map<ServiceName, Version> peerVersions = new HashMap<>();

  /** The services that the peer's last message excluded from its acknowledgements. */
  private Set<ServiceName> withheldServices = Set.of();

  private final Map<CommandOrigin, ForwardedResult> forwardedResults =
      boundedMap(MAX_CACHED_RESULTS);

  /** The commands forwarded by the peer that are waiting for a result. */
  private List<CommandOrigin> pendingPeerCommands = List.of();

  /** The origin sequences of the local commands last forwarded to the peer. */
  private Set<Long> forwardedSequences = Set.of();

  private long messageSequence;
  private long highestAckedSequence;
  private long lastContactAtNanos;

  /** When the last lease replication message arrived. Views do not count. */
  private long lastMessageAtNanos;

  /**
   * When the last message that this site acknowledged arrived. The peer may rely on that
   * acknowledgement.
   */
  private long lastAckedReceiptAtNanos;

  /**
   * No messages are acknowledged until then. Otherwise a peer that can send but not receive would
   * have to be assumed to rely on acknowledgements forever.
   */
  private long withholdAcksUntilNanos;

  /** When this site sent the latest message that the peer has acknowledged. */
  private long lastAckedSendAtNanos;

  private long lastHeartbeatAtNanos = LeaseClock.NEVER;
  private long lastProbeAtNanos = LeaseClock.NEVER;
  private boolean probeInProgress;

  /** Whether to send a message now instead of with the next heartbeat. */
  private boolean sendNow;

  private boolean requestReply;
  private @Nullable PairSnapshot snapshot;
  private List<PairOutput> outputs = new ArrayList<>();

  /** A local proposal that has not been sequenced yet. */
  private record QueuedProposal(LeaseCommand command, long sinceNanos) {}

  /**
   * A command that this site has sequenced as the owner but not committed.
   *
   * @param atNanos when the command was sequenced
   * @param changedRegisters the resulting registers; each is removed when it commits
   */
  private record UncommittedCommand(
      LeaseCommand command, long atNanos, Map<ServiceName, LeaseRegister> changedRegisters) {
    UncommittedCommand(LeaseCommand command, long atNanos, List<LeaseRegister> changedRegisters) {
      this(command, atNanos, new TreeMap<>());
      changedRegisters.forEach(register -> this.changedRegisters.put(register.service(), register));
    }
  }

  /**
   * The result of a local command that changed nothing. It is delivered once the local state is
   * known to be current.
   *
   * @param barrierSequence the first message sent after the command
   */
  private record DeferredResult(
      LeaseCommand command, LeaseCommandResult outcome, long barrierSequence, long sinceNanos) {}

  /** The result of a forwarded command, sent to the peer once {@code register} is on disk. */
  private record ForwardedResult(LeaseCommandResult outcome, Optional<LeaseRegister> register) {}

  private record SentMessage(long atNanos, List<RegisterUpdate> updates) {}

  private record ForceRequest(LeaseRegister.ForcedTakeover takeover, long untilNanos) {}

  /**
   * Restores the protocol state.
   *
   * @param stored the state on disk; {@link PairPersistentState#EMPTY} for a new store
   */
  public PairLeaseProtocol(PairConfig config, PairPersistentState stored, long nowNanos) {
    this.config = config;
    this.timing = config.timing();
    this.peerDownDetector =
        new PeerDownDetector(
            config.probeTargets(),
            stored.verifiedPeerAddresses(),
            PairTiming.PEER_PROBE_ROUND_NANOS,
            5 * PairTiming.PEER_PROBE_ROUND_NANOS);
    this.startedAtNanos = nowNanos;
    this.lastContactAtNanos = nowNanos;
    this.lastMessageAtNanos = nowNanos;
    this.lastAckedReceiptAtNanos = nowNanos;
    this.withholdAcksUntilNanos = nowNanos;
    this.lastAckedSendAtNanos = nowNanos;
    this.registers = new TreeMap<>(stored.registers());
    this.siteMaintenance = new TreeMap<>(stored.siteMaintenance());
    this.persistedState = stored;
    this.everSynced = stored.everSynced();
    this.wasSingleSite = stored.wasSingleSite();
    this.tentativeState = stored.toLeaseStoreState();
    this.committedState = tentativeState;
    stored
        .supersededServices()
        .forEach(service -> supersededUntilNanos.put(service, nowNanos + timing.leaseNanos()));
  }

  /** Returns a map that evicts its oldest entry when it exceeds the size. */
  private static <K, V> Map<K, V> boundedMap(int maxSize) {
    return new LinkedHashMap<>() {
      @Override
      protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
        return size() > maxSize;
      }
    };
  }

  /** Returns the committed state, with which the controller starts. */
  public LeaseStoreState committedState() {
    return committedState;
  }

  /**
   * Handles one input, performs all work that is due and returns the resulting outputs.
   *
   * @param nowNanos the monotonic time, which must never decrease
   */
  public List<PairOutput> handle(PairInput input, long nowNanos) {
    switch (input) {
      case PairInput.Tick tick -> {}
      case PairInput.Propose proposal -> propose(proposal.command(), nowNanos);
      case PairInput.Received received -> onMessage(received.message(), nowNanos);
      case PairInput.PeerContact contact -> recordPeerContact(nowNanos);
      case PairInput.Persisted persisted -> onPersisted();
      case PairInput.ReachUpdate reach -> reachConfirmedAtNanos = reach.confirmedAtNanos();
      case PairInput.ProbeResults probes -> {
        probeInProgress = false;
        dirty |=
            peerDownDetector.recordProbeResults(
                probes.startedAtNanos(), probes.results(), isPeerReachable(nowNanos));
      }
      case PairInput.ForceTakeover force -> {
        if (!isPeerReachable(nowNanos)) { // A reachable peer cannot be declared down.
          LeaseRegister.ForcedTakeover takeover =
              new LeaseRegister.ForcedTakeover(force.requestedBy(), force.reason());
          forceRequests.put(
              force.service(), new ForceRequest(takeover, nowNanos + FORCE_VALIDITY_NANOS));
        }
      }
    }
    refreshReach(nowNanos);
    updateReachHistory(nowNanos);
    while (rollBackUnsafeInSyncUpdate(nowNanos)) {
      // Repeat for every service, because any remaining update would be committed next.
    }
    processQueuedProposals(nowNanos);
    commitReadyCommands(nowNanos);
    boolean upToDate = !deferredResults.isEmpty() && isCurrentWithoutPeer(nowNanos);
    deferredResults.removeIf(deferred -> tryDeliverDeferred(deferred, upToDate, nowNanos));
    persistIfDirty();
    probePeerIfDue(nowNanos);
    sendIfDue(nowNanos);
    publishSnapshotIfChanged(nowNanos);
    List<PairOutput> result = outputs;
    outputs = new ArrayList<>();
    return result;
  }

  /**
   * Returns the time before which ticks have no effect unless another input arrives. It is at most
   * {@code nowNanos} while the peer is unreachable. A caller that skips ticks must deliver one
   * before the process is suspended, as proof that it was running.
   */
  public long nextDeadlineNanos(long nowNanos) {
    boolean unwritten = dirty && writeInProgress == null;
    if (!isPeerReachable(nowNanos)
        || !isPeerAcknowledging(nowNanos)
        || lastHeartbeatAtNanos == LeaseClock.NEVER
        || unwritten) {
      return nowNanos;
    }
    long deadlineNanos =
        Math.min(
            nextReachExpiryNanos,
            Math.min(lastContactAtNanos, lastAckedSendAtNanos) + timing.continueAloneAfterNanos());
    deadlineNanos = Math.min(deadlineNanos, lastHeartbeatAtNanos + timing.heartbeatNanos());
    if (!probeInProgress && !config.probeTargets().isEmpty()) {
      deadlineNanos = Math.min(deadlineNanos, lastProbeAtNanos + reachableProbeIntervalNanos());
    }
    for (QueuedProposal queued : queuedProposals) {
      deadlineNanos =
          Math.min(deadlineNanos, queued.sinceNanos() + timing.disconnectedAfterNanos() + 1);
    }
    for (DeferredResult deferred : deferredResults) {
      deadlineNanos = Math.min(deadlineNanos, deferred.sinceNanos() + timing.leaseNanos() + 1);
    }
    return deadlineNanos;
  }

  // Authority

  private boolean isPeerReachable(long nowNanos) {
    return nowNanos - lastContactAtNanos < timing.continueAloneAfterNanos();
  }

  /**
   * Returns whether the peer has acknowledged a protocol message that was sent within the timeout
   * for continuing alone.
   */
  private boolean isPeerAcknowledging(long nowNanos) {
    return !peerIncarnation.isEmpty()
        && nowNanos - lastAckedSendAtNanos < timing.continueAloneAfterNanos();
  }

  /**
   * Returns the site that orders changes to the service's lease, which is the configured initial
   * owner until a lease is stored.
   */
  private SiteId owner(ServiceName service) {
    LeaseRegister register = registers.get(service);
    return register == null ? config.initialOwner() : register.owner();
  }

  /** Returns whether this site owns the service's register and its copy is authoritative. */
  private boolean canSequence(ServiceName service, long nowNanos) {
    return owner(service).equals(config.localSite()) && isAuthoritative(service, nowNanos);
  }

  /**
   * Returns whether the local copy of an owned register is still authoritative. Since it last
   * synchronized, the site must have had either contact or sufficient reach, with no interruption
   * longer than a lease. After a longer interruption, including a suspension of the process, the
   * peer may have taken over.
   */
  private boolean isAuthoritative(ServiceName service, long nowNanos) {
    Long lastAuthoritativeNanos = authoritativeAtNanos.get(service);
    return config.isSingleSite()
        || (syncedSinceStart && nowNanos - lastAckedSendAtNanos <= timing.leaseNanos())
        || (lastAuthoritativeNanos != null
            && nowNanos - lastAuthoritativeNanos <= timing.leaseNanos());
  }

  /**
   * Returns whether this site's network reachability was recently confirmed for the service. Always
   * true in a single-site deployment.
   */
  private boolean hasSufficientReach(ServiceName service, long nowNanos) {
    Long atNanos = reachConfirmedAtNanos.get(service);
    return config.isSingleSite()
        || (atNanos != null && isRecent(atNanos, timing.reachMaxAgeNanos(), nowNanos));
  }

  /**
   * Returns whether the peer is not acknowledging and this site may commit the service's commands
   * without it.
   */
  private boolean canCommitAlone(ServiceName service, long nowNanos) {
    return !isPeerAcknowledging(nowNanos)
        && canSequence(service, nowNanos)
        && hasSufficientReach(service, nowNanos);
  }

  /** Updates the reach bookkeeping from the latest checkpoint results and expires old results. */
  private void refreshReach(long nowNanos) {
    nextReachExpiryNanos = PairInput.ReachUpdate.ALWAYS;
    probesPassingSinceNanos.keySet().retainAll(reachConfirmedAtNanos.keySet());
    reachConfirmedAtNanos.forEach(
        (service, atNanos) -> {
          boolean probesPassing = isRecent(atNanos, timing.probeMaxAgeNanos(), nowNanos);
          if (probesPassing) {
            probesPassingSinceNanos.putIfAbsent(service, nowNanos);
          } else {
            probesPassingSinceNanos.remove(service);
          }
          if (hasSufficientReach(service, nowNanos)) {
            if (isAuthoritative(service, nowNanos)) {
              authoritativeAtNanos.put(service, nowNanos);
            }
            if (atNanos != PairInput.ReachUpdate.ALWAYS) {
              long maxAgeNanos =
                  probesPassing ? timing.probeMaxAgeNanos() : timing.reachMaxAgeNanos();
              nextReachExpiryNanos = Math.min(nextReachExpiryNanos, atNanos + maxAgeNanos + 1);
            }
          }
        });
  }

  private void updateReachHistory(long nowNanos) {
    if (config.isSingleSite() || isPeerReachable(nowNanos)) {
      reachHistory.clear();
      return;
    }
    if (reachHistory.isEmpty()
        || !reachHistory.lastEntry().getValue().equals(reachConfirmedAtNanos)) {
      reachHistory.put(nowNanos, reachConfirmedAtNanos);
    }
    if (reachHistory.floorKey(nowNanos - timing.takeoverAfterNanos())
        instanceof Long oldestNeeded) {
      reachHistory.headMap(oldestNeeded).clear();
    }
  }

  /**
   * Returns the start of the latest successful checkpoint probe that was known a whole takeover
   * wait ago, or {@link LeaseClock#NEVER}.
   */
  private long reachConfirmedBeforeWaitNanos(ServiceName service, long nowNanos) {
    var known = reachHistory.floorEntry(nowNanos - timing.takeoverAfterNanos());
    return known == null
        ? LeaseClock.NEVER
        : known.getValue().getOrDefault(service, LeaseClock.NEVER);
  }

  /** Returns whether the timestamp is within the maximum age or is the {@code ALWAYS} sentinel. */
  private static boolean isRecent(long atNanos, long maxAgeNanos, long nowNanos) {
    return atNanos == PairInput.ReachUpdate.ALWAYS || nowNanos - atNanos <= maxAgeNanos;
  }

  private Optional<LeaseRegister.ForcedTakeover> validForcedTakeover(
      ServiceName service, long nowNanos) {
    return Optional.ofNullable(forceRequests.get(service))
        .filter(request -> nowNanos < request.untilNanos())
        .map(ForceRequest::takeover);
  }

  /**
   * Returns why this site may not claim the lease without the peer's agreement, or empty if it may.
   */
  private Optional<String> unilateralClaimBlocker(ServiceName service, long nowNanos) {
    if (config.isSingleSite()) {
      return Optional.empty();
    }
    String peerName = config.peer().name();
    if (isPeerReachable(nowNanos)) {
      return Optional.of(
          peerName
              + (peerStoreOutdated
                  ? OUTDATED_STORE_MESSAGE
                  : " is reachable but has not agreed yet"));
    }
    if (!everSynced) {
      return Optional.of(
          "this site's lease store is new and "
              + peerName
              + " is unreachable, so the last epoch is unknown");
    }
    Long passingSinceNanos = probesPassingSinceNanos.get(service);
    if (passingSinceNanos == null) {
      return Optional.of(
          hasSufficientReach(service, nowNanos)
              ? peerName + " is unreachable, and a local checkpoint failed its latest probe"
              : peerName
                  + " is unreachable, and this site's checkpoints show insufficient reachability");
    }
    if (validForcedTakeover(service, nowNanos).isPresent()) {
      return Optional.empty();
    }
    PeerDownDetector.Verdict verdict =
        peerDownDetector.evaluate(
            service,
            Math.max(lastContactAtNanos, passingSinceNanos),
            reachConfirmedBeforeWaitNanos(service, nowNanos),
            timing.takeoverAfterNanos(),
            nowNanos);
    return verdict.provenDown()
        ? missingWritesBlocker(service, nowNanos)
        : Optional.of(peerName + " is unreachable but not proven down: " + verdict.explanation());
  }

  /**
   * Returns a blocker if the service has {@code rpo: zero} and this site may lack acknowledged
   * commits. Proof that the peer is down is not enough then.
   */
  private Optional<String> missingWritesBlocker(ServiceName service, long nowNanos) {
    String reason =
        syncedSinceStart
            ? "ran on its own for too long"
            : "has not been in contact since this node started";
    return Optional.of(
            ("%s is down, but %s: it may have acknowledged commits that are missing here"
                    + " (rpo: zero)")
                .formatted(config.peer(), reason))
        .filter(
            _ -> config.rpoZeroServices().contains(service) && mayBeBehindPeer(service, nowNanos));
  }

  /**
   * Returns whether the peer may have accepted writes without this site in the in-sync set.
   *
   * <p>The peer does so no earlier than {@link PairTiming#relyOnInSyncNanos} after it acknowledged
   * a message. After a restart the stored in-sync set proves nothing, because an operator may have
   * forced a takeover in the meantime. Without {@code rpo: zero}, the peer can take over while out
   * of sync and promotes its server without waiting for this site to learn of it.
   */
  private boolean mayBeBehindPeer(ServiceName service, long nowNanos) {
    LeaseEntry entry = tentativeState.entry(service);
    boolean mayBeDroppedFromInSync = nowNanos - lastAckedSendAtNanos >= timing.relyOnInSyncNanos();
    boolean peerIsPromoting =
        entry.isHeldBySite(config.peer()) && !entry.lastActiveSite().equals(entry.holder());
    return !syncedSinceStart
        || (config.rpoZeroServices().contains(service)
            ? mayBeDroppedFromInSync && isPeerInSync(entry)
            : mayBeDroppedFromInSync || peerIsPromoting);
  }

  /**
   * Returns whether the peer has every acknowledged commit. An empty in-sync set includes all
   * sites.
   */
  private boolean isPeerInSync(LeaseEntry entry) {
    return entry.inSyncSites().isEmpty() || entry.inSyncSites().contains(config.peer());
  }

  /**
   * Returns whether committing the command alone would remove the peer from the in-sync set while
   * the peer may still rely on being in it (P7).
   *
   * @param before the entry to which the command applies
   */
  private boolean dropsPeerFromInSync(LeaseCommand command, LeaseEntry before, long nowNanos) {
    return command instanceof LeaseCommand.SetInSyncSites update
        && !isPeerAcknowledging(nowNanos)
        && config.rpoZeroServices().contains(update.service())
        && !update.sites().contains(config.peer())
        && isPeerInSync(before)
        && !claimedWhilePeerSilent(update.service())
        && nowNanos - lastAckedReceiptAtNanos < timing.dropPeerAfterNanos();
  }

  /**
   * Returns whether this site claimed the lease unilaterally and has had no contact with the peer
   * since.
   */
  private boolean claimedWhilePeerSilent(ServiceName service) {
    Long atNanos = unilateralClaimAtNanos.get(service);
    return atNanos != null && lastContactAtNanos < atNanos;
  }

  // Local proposals

  /**
   * Queues a lease command. No-ops and site maintenance changes bypass the queue and are evaluated
   * locally.
   */
  private void propose(LeaseCommand command, long nowNanos) {
    if (command instanceof LeaseCommand.NoOp) {
      deferResult(command, new LeaseCommandResult.Accepted(List.of()), nowNanos);
    } else if (command instanceof LeaseCommand.SetSiteMaintenance maintenance) {
      // It takes effect locally once it is on disk, and at the peer when the peer receives it.
      LeaseStoreState.Applied applied = tentativeState.apply(maintenance);
      if (applied.outcome() instanceof LeaseCommandResult.Refused refused) {
        deferResult(command, refused, nowNanos);
      } else {
        VersionedMaintenance before = siteMaintenance.get(maintenance.site());
        siteMaintenance.put(
            maintenance.site(),
            new VersionedMaintenance(before == null ? 1 : before.changeCount() + 1, maintenance));
        tentativeState = applied.state();
        dirty = true;
      }
    } else {
      queuedProposals.add(new QueuedProposal(command, nowNanos));
    }
  }

  private void deferResult(LeaseCommand command, LeaseCommandResult outcome, long nowNanos) {
    deferredResults.add(new DeferredResult(command, outcome, messageSequence + 1, nowNanos));
    requestReply = true;
  }

  /**
   * Delivers a deferred result once this site has everything that the peer knew before the command,
   * or abandons it after a lease duration.
   *
   * @return whether the result is no longer pending
   */
  private boolean tryDeliverDeferred(DeferredResult deferred, boolean upToDate, long nowNanos) {
    if (upToDate || highestAckedSequence >= deferred.barrierSequence()) {
      emitApplied(deferred.command(), deferred.outcome());
      return true;
    }
    return nowNanos - deferred.sinceNanos() > timing.leaseNanos()
        && abandonProposal(deferred.command(), config.peer() + " is unreachable");
  }

  /** Returns whether the local state is known to be current without hearing from the peer. */
  private boolean isCurrentWithoutPeer(long nowNanos) {
    return config.services().stream()
        .anyMatch(
            service ->
                canCommitAlone(service, nowNanos)
                    || unilateralClaimBlocker(service, nowNanos).isEmpty());
  }

  /** Reports that a proposal was abandoned. Always returns true. */
  private boolean abandonProposal(LeaseCommand command, String reason) {
    return outputs.add(new PairOutput.ProposalAbandoned(command.origin().sequence(), reason));
  }

  /** Sequences the queued proposals where possible and abandons those that have timed out. */
  private void processQueuedProposals(long nowNanos) {
    for (int i = queuedProposals.size(); i > 0; i--) {
      QueuedProposal queued = queuedProposals.remove();
      boolean finished =
          nowNanos - queued.sinceNanos() > timing.disconnectedAfterNanos()
              ? abandonProposal(queued.command(), config.peer() + " did not agree in time")
              : trySequence(queued.command(), nowNanos);
      if (!finished) {
        queuedProposals.add(queued);
      }
    }
  }

  /**
   * Sequences a local command if this site may do so now, or schedules its forwarding to the owner.
   *
   * @return false if the command must stay queued
   */
  private boolean trySequence(LeaseCommand command, long nowNanos) {
    if (command instanceof LeaseCommand.Renew renew) {
      // Renew only the leases that this site may renew now, and drop the rest.
      Set<ServiceName> renewable =
          renew.heldLeases().stream()
              .map(LeaseCommand.HeldLease::service)
              .filter(
                  service ->
                      canSequence(service, nowNanos)
                          && (isPeerAcknowledging(nowNanos)
                              || hasSufficientReach(service, nowNanos)))
              .collect(Collectors.toSet());
      if (!renewable.isEmpty()) {
        applyAsOwner(LeaseRegister.restrictTo(renew, renewable), nowNanos, false);
      }
      return !renewable.isEmpty();
    }
    ServiceName service = serviceOf(command);
    if (dropsPeerFromInSync(command, tentativeState.entry(service), nowNanos)) {
      // Withhold ACKs only in a one-way partition. After a full partition, two withholding sites
      // would never resume.
      withholdAcksUntilNanos =
          lastAckedReceiptAtNanos - lastAckedSendAtNanos > timing.continueAloneAfterNanos()
              ? nowNanos + timing.leaseNanos()
              : withholdAcksUntilNanos;
      return false;
    }
    boolean canGetAgreement = isPeerAcknowledging(nowNanos) || config.isSingleSite();
    if (canSequence(service, nowNanos)
        && (canGetAgreement || (!isClaim(command) && hasSufficientReach(service, nowNanos)))) {
      applyAsOwner(command, nowNanos, false);
      return true;
    }
    if (isClaim(command) && unilateralClaimBlocker(service, nowNanos).isEmpty()) {
      // The peer is proven down or the takeover is forced. This site now owns the register.
      if (applyAsOwner(command, nowNanos, true) instanceof LeaseCommandResult.Accepted) {
        authoritativeAtNanos.put(service, nowNanos);
        unilateralClaimAtNanos.put(service, nowNanos);
        forceRequests.remove(service);
      }
      return true;
    }
    sendNow |= isOwnedByPeer(command) && !forwardedSequences.contains(command.origin().sequence());
    return false;
  }

  private static boolean isClaim(LeaseCommand command) {
    return command instanceof LeaseCommand.Claim;
  }

  private static ServiceName serviceOf(LeaseCommand command) {
    if (command instanceof LeaseCommand.ServiceCommand serviceCommand) {
      return serviceCommand.service();
    }
    throw new IllegalArgumentException("command does not refer to a single service: " + command);
  }

  // Commit and publication

  /**
   * Applies a command to the tentative state and queues it for commit. An accepted claim of the
   * peer is published immediately.
   *
   * @param unilateral whether the command is a claim without the peer
   */
  private LeaseCommandResult applyAsOwner(LeaseCommand command, long nowNanos, boolean unilateral) {
    boolean replacesStranded = unilateral && hasStrandedCommands(serviceOf(command), nowNanos);
    LeaseStoreState base = replacesStranded ? committedState : tentativeState;
    LeaseStoreState.Applied applied =
        (unilateral ? stateForUnilateralClaim(base, command, nowNanos) : base).apply(command);
    if (applied.outcome() instanceof LeaseCommandResult.Accepted accepted) {
      if (replacesStranded) {
        discardUncommitted(serviceOf(command));
      }
      List<LeaseRegister> changed = new ArrayList<>(accepted.services().size());
      for (ServiceName service : accepted.services()) {
        changed.add(nextRegister(applied.state().entry(service), command, nowNanos, unilateral));
      }
      changed.forEach(this::storeLocalChange);
      // A claim's epoch was adjusted. Other commands keep the entries as applied.
      tentativeState =
          isClaim(command) ? tentativeState.withEntries(entries(changed)) : applied.state();
      LeaseRegister first = changed.getFirst();
      if (first.owner().equals(config.localSite())) {
        uncommitted.add(new UncommittedCommand(command, nowNanos, changed));
      } else {
        // The peer's claim makes it the owner and supersedes the uncommitted local commands.
        discardUncommitted(first.service());
        publishCommitted(command, changed);
      }
    } else if (isLocalOrigin(command.origin())) {
      deferResult(command, applied.outcome(), nowNanos);
    }
    return applied.outcome();
  }

  /**
   * Returns whether the service has commands that cannot commit without the peer, because this site
   * has lost its authority. The controller has not seen them, so its claim must replace them.
   */
  private boolean hasStrandedCommands(ServiceName service, long nowNanos) {
    return !canSequence(service, nowNanos)
        && uncommitted.stream()
            .anyMatch(pending -> pending.changedRegisters().containsKey(service));
  }

  /**
   * Returns the state to which a unilateral claim applies. A forced takeover ends a pause first.
   */
  private LeaseStoreState stateForUnilateralClaim(
      LeaseStoreState base, LeaseCommand claim, long nowNanos) {
    ServiceName service = serviceOf(claim);
    return validForcedTakeover(service, nowNanos)
        .filter(takeover -> base.entry(service).paused().isPresent())
        .map(
            takeover ->
                new LeaseCommand.Pause(
                    claim.origin(), service, false, takeover.requestedBy(), takeover.reason()))
        .map(resume -> base.apply(resume).state())
        .orElse(base);
  }

  /**
   * Builds the next version of a service's replicated lease record after a command.
   *
   * @param unilateral whether the change is made without the peer's agreement
   */
  private LeaseRegister nextRegister(
      LeaseEntry next, LeaseCommand command, long nowNanos, boolean unilateral) {
    ServiceName service = next.service();
    LeaseRegister before = registers.get(service);
    // A process skips versions with its first change. Its predecessor's last change may still be in
    // transit to the peer, and two changes with the same version would be indistinguishable.
    long changes =
        version(service).changeCount()
            + (sequencedServices.add(service) ? VERSIONS_SKIPPED_AFTER_RESTART : 0);
    return LeaseRegister.afterCommand(
        changes,
        before == null ? Version.NONE : before.durableVersion(),
        isClaim(command) && !config.isSingleSite()
            ? assignClaimEpoch(next, nowNanos, unilateral)
            : next,
        owner(service),
        command,
        isClaim(command)
            ? validForcedTakeover(service, nowNanos).filter(takeover -> unilateral)
            : Optional.ofNullable(before).flatMap(LeaseRegister::forcedTakeover));
  }

  /**
   * Moves a claim to the next epoch that its holder may use, skipping epochs for a unilateral claim
   * (P8). The site whose name sorts first uses even epochs and the other odd ones, so the two never
   * hold the same epoch even if both claim alone.
   */
  private LeaseEntry assignClaimEpoch(LeaseEntry claimed, long nowNanos, boolean unilateral) {
    long minEpoch = claimed.epoch();
    if (unilateral) {
      ServiceName service = claimed.service();
      // The claim may replace an uncommitted claim, which the peer may have received.
      minEpoch = Math.max(minEpoch, version(service).epoch() + 1);
      long seconds = (nowNanos - lastAckedSendAtNanos) / SECOND_NANOS + 1;
      long lastCommonEpoch = epochsAtLastSync.getOrDefault(service, version(service).epoch());
      long forcedSkip =
          validForcedTakeover(service, nowNanos).isPresent() ? EPOCHS_SKIPPED_WHEN_FORCED : 0;
      minEpoch =
          Math.max(minEpoch, lastCommonEpoch + seconds * EPOCHS_SKIPPED_PER_SECOND + forcedSkip);
    }
    boolean selfFirst = config.localSite().compareTo(config.peer()) < 0;
    boolean even = claimed.isHeldBySite(selfFirst ? config.localSite() : config.peer());
    return claimed.toBuilder()
        .epoch(minEpoch % 2 == (even ? 0 : 1) ? minEpoch : minEpoch + 1)
        .build();
  }

  /**
   * Returns the version of the service's local lease record, or {@code Version.NONE} if there is no
   * record.
   */
  private Version version(ServiceName service) {
    LeaseRegister register = registers.get(service);
    return register == null ? Version.NONE : register.version();
  }

  private void storeLocalChange(LeaseRegister register) {
    Version before = version(register.service());
    if (register.version().epoch() > before.epoch()) {
      epochsAtLastSync.putIfAbsent(register.service(), before.epoch());
    }
    storeRegister(register);
    requestReply = true;
  }

  private void storeRegister(LeaseRegister register) {
    LeaseRegister before = registers.put(register.service(), register);
    dirty |= !isDurable(register) || register.crossedRenewalPersistInterval(before);
  }

  /** Commits the commands that the peer has acknowledged or that may be committed alone. */
  private void commitReadyCommands(long nowNanos) {
    for (UncommittedCommand pending : uncommitted) {
      List<LeaseRegister> committed =
          pending.changedRegisters().values().stream()
              .filter(register -> canCommit(pending.command(), register, nowNanos))
              .toList();
      if (!committed.isEmpty()) {
        // A synthetic renewal (sequence 0) does not extend the lease.
        CommandOrigin origin = pending.command().origin();
        boolean granted =
            LeaseClock.startsLeasePeriod(pending.command())
                && isLocalOrigin(origin)
                && origin.sequence() != 0;
        for (LeaseRegister register : committed) {
          pending.changedRegisters().remove(register.service());
          if (granted) {
            leaseEndNanos.put(register.service(), pending.atNanos() + timing.leaseNanos());
          } else if (isLocalOrigin(origin) && register.entry().holder().isEmpty()) {
            leaseEndNanos.computeIfPresent(
                register.service(), (_, untilNanos) -> Math.min(untilNanos, pending.atNanos()));
          }
        }
        publishCommitted(
            LeaseRegister.restrictTo(pending.command(), services(committed)), committed);
      }
    }
    uncommitted.removeIf(pending -> pending.changedRegisters().isEmpty());
  }

  /**
   * Returns whether the peer has the register or this site may commit it alone. An owner may keep
   * its lease alone, but needs the same evidence as the other site to claim a released lease: the
   * peer may meanwhile have proven that this site is not serving.
   */
  private boolean canCommit(LeaseCommand command, LeaseRegister register, long nowNanos) {
    ServiceName service = register.service();
    return peerHasVersion(service, register.version())
        || (isDurable(register) && canRenewWhileWithheld(command, register, nowNanos))
        || (isDurable(register)
            && canCommitAlone(service, nowNanos)
            && (!isClaim(command)
                || claimedWhilePeerSilent(service)
                || unilateralClaimBlocker(service, nowNanos).isEmpty()));
  }

  /**
   * Returns whether a renewal may commit although the peer withholds acknowledgements (P10).
   * Withholding targets the next claim, so an existing lease continues as if the peer were
   * unreachable.
   */
  private boolean canRenewWhileWithheld(
      LeaseCommand command, LeaseRegister register, long nowNanos) {
    ServiceName service = register.service();
    LeaseEntry committedEntry = committedState.entry(service);
    return withheldServices.contains(service)
        && command instanceof LeaseCommand.Renew
        && committedEntry.isHeldBy(config.localSite(), config.incarnation())
        && committedEntry.inSyncSites().equals(register.entry().inSyncSites())
        && canSequence(service, nowNanos)
        && hasSufficientReach(service, nowNanos);
  }

  /**
   * Rolls back one unacknowledged update that would remove the peer from the in-sync set too early,
   * together with the service's later commands, so that renewals do not wait for it. If the peer
   * received the update anyway, it merely underestimates the in-sync set.
   *
   * @return whether an update was rolled back
   */
  private boolean rollBackUnsafeInSyncUpdate(long nowNanos) {
    Map<ServiceName, LeaseEntry> before = new HashMap<>();
    for (UncommittedCommand pending : uncommitted) {
      for (LeaseRegister register : pending.changedRegisters().values()) {
        ServiceName service = register.service();
        LeaseEntry base = before.getOrDefault(service, committedState.entry(service));
        before.put(service, register.entry());
        if (!peerHasVersion(service, register.version())
            && dropsPeerFromInSync(pending.command(), base, nowNanos)) {
          rollBackFrom(base, pending);
          return true;
        }
      }
    }
    return false;
  }

  private void rollBackFrom(LeaseEntry base, UncommittedCommand from) {
    ServiceName service = base.service();
    for (UncommittedCommand pending :
        uncommitted.subList(uncommitted.indexOf(from), uncommitted.size())) {
      if (removeService(pending, service) != null) {
        abandonProposal(pending.command(), config.peer() + " may still rely on being in sync");
      }
    }
    uncommitted.removeIf(pending -> pending.changedRegisters().isEmpty());
    resequenceAsRenewal(base, from.atNanos());
  }

  /**
   * Replaces the newest version of a locally held register with {@code base}, sequenced as a
   * synthetic renewal.
   */
  private void resequenceAsRenewal(LeaseEntry base, long atNanos) {
    LeaseRegister last = Objects.requireNonNull(registers.get(base.service()));
    LeaseEntry renewed = base.toBuilder().renewalCount(last.entry().renewalCount() + 1).build();
    long changes = last.version().changeCount();
    LeaseCommand renewal = syntheticRenewal(base);
    Version next = new Version(renewed.epoch(), changes + 1);
    LeaseRegister durable =
        LeaseRegister.afterCommand(
            changes, next, renewed, config.localSite(), renewal, last.forcedTakeover());
    storeLocalChange(durable);
    tentativeState = tentativeState.withEntries(List.of(renewed));
    uncommitted.add(new UncommittedCommand(renewal, atNanos, List.of(durable)));
  }

  /**
   * Removes the service from an uncommitted command. Returns its register if it was the last one of
   * a local command, otherwise null.
   */
  private @Nullable LeaseRegister removeService(UncommittedCommand pending, ServiceName service) {
    LeaseRegister register = pending.changedRegisters().remove(service);
    return pending.changedRegisters().isEmpty() && isLocalOrigin(pending.command().origin())
        ? register
        : null;
  }

  /** Creates a renewal with sequence 0, which marks it as not proposed by any process. */
  private static LeaseCommand syntheticRenewal(LeaseEntry entry) {
    return new LeaseCommand.Renew(
        new CommandOrigin(entry.holder().orElseThrow(), entry.incarnation(), 0),
        List.of(new LeaseCommand.HeldLease(entry.service(), entry.epoch())));
  }

  /**
   * Drops the service's uncommitted commands after its register was superseded. A release or
   * handover is reported as applied, other local commands as abandoned.
   */
  private void discardUncommitted(ServiceName service) {
    for (UncommittedCommand pending : uncommitted) {
      LeaseRegister register = removeService(pending, service);
      if (register != null) {
        if (pending.command() instanceof LeaseCommand.Release
            || pending.command() instanceof LeaseCommand.Handover) {
          publishCommitted(
              pending.command(), List.of(register)); // Only the holder could have refused it.
        } else {
          abandonProposal(pending.command(), "superseded: the role has moved");
        }
      }
    }
    uncommitted.removeIf(pending -> pending.changedRegisters().isEmpty());
    grantsAwaitingDisk.remove(service);
  }

  private void publishCommitted(LeaseCommand command, List<LeaseRegister> changed) {
    committedState = committedState.withEntries(entries(changed));
    emitApplied(command, new LeaseCommandResult.Accepted(services(changed)));
  }

  private static List<LeaseEntry> entries(List<LeaseRegister> registers) {
    return registers.stream().map(LeaseRegister::entry).toList();
  }

  private static List<ServiceName> services(List<LeaseRegister> registers) {
    return registers.stream().map(LeaseRegister::service).toList();
  }

  private void emitApplied(LeaseCommand command, LeaseCommandResult outcome) {
    boolean isLocal = isLocalOrigin(command.origin());
    if (isLocal) {
      long sequence = command.origin().sequence();
      queuedProposals.removeIf(queued -> queued.command().origin().sequence() == sequence);
    }
    outputs.add(new PairOutput.Applied(command, outcome, committedState, isLocal));
  }

  /**
   * Returns whether this process proposed the command. Commands from before a restart do not count.
   */
  private boolean isLocalOrigin(CommandOrigin origin) {
    return origin.site().equals(config.localSite())
        && origin.incarnation().equals(config.incarnation());
  }

  // Persistence

  /** Returns whether the register's last change that requires durability is on disk. */
  private boolean isDurable(LeaseRegister register) {
    LeaseRegister persisted = persistedState.registers().get(register.service());
    return (persisted == null ? Version.NONE : persisted.version())
        .isAtLeast(register.durableVersion());
  }

  /** Requests a write of the changed state unless a write is already in progress. */
  private void persistIfDirty() {
    if (dirty && writeInProgress == null) {
      dirty = false;
      writeInProgress =
          new PairPersistentState(
              everSynced,
              wasSingleSite,
              registers,
              siteMaintenance,
              peerDownDetector.verifiedTargets(),
              supersededUntilNanos.keySet());
      outputs.add(new PairOutput.Persist(writeInProgress));
    }
  }

  private void onPersisted() {
    PairPersistentState before = persistedState;
    if (writeInProgress == null) {
      return;
    }
    persistedState = writeInProgress;
    writeInProgress = null;
    for (VersionedMaintenance maintenance : siteMaintenance.values()) {
      SiteId site = maintenance.lastCommand().site();
      if (maintenance.equals(persistedState.siteMaintenance().get(site))
          && !maintenance.equals(before.siteMaintenance().get(site))) {
        committedState = maintenance.applyTo(committedState);
        emitApplied(maintenance.lastCommand(), new LeaseCommandResult.Accepted(List.of()));
      }
    }
    for (LeaseRegister register : List.copyOf(grantsAwaitingDisk.values())) {
      if (isDurable(register)) {
        grantsAwaitingDisk.remove(register.service());
        publishCommitted(register.lastCommand(), List.of(register));
      }
    }
    sendNow = true;
  }

  // Messages from the peer

  /** Records contact with the peer, which cancels any pending forced takeover. */
  private void recordPeerContact(long nowNanos) {
    lastContactAtNanos = nowNanos;
    forceRequests.clear();
  }

  private void onMessage(PairMessage message, long nowNanos) {
    if (!message.senderSite().equals(config.peer())) {
      return;
    }
    // Only this site has sequenced these registers, so a higher version must come from an outdated
    // store.
    peerStoreOutdated =
        wasSingleSite
            && message.updates().stream()
                .map(RegisterUpdate::register)
                .filter(register -> registers.containsKey(register.service()))
                .anyMatch(
                    register -> register.version().compareTo(version(register.service())) > 0);
    if (peerStoreOutdated) {
      recordPeerContact(nowNanos);
      return;
    }
    if (!message.incarnation().equals(peerIncarnation)) {
      // The peer's new process may lack what its predecessor did not persist. A delayed message
      // from the predecessor can arrive after this one, which only causes a retransmission.
      peerIncarnation = message.incarnation();
      peerVersions.clear();
      sentMessages.clear();
      receivedUpdates.clear();
    }
    recordPeerContact(nowNanos);
    lastMessageAtNanos = nowNanos;
    withheldServices = message.unacknowledgedServices();
    List<LeaseRegister> newer = new ArrayList<>();
    List<LeaseRegister> toPublish = new ArrayList<>();
    for (RegisterUpdate update : message.updates()) {
      LeaseRegister register = update.register();
      if (!message.unacknowledgedServices().contains(register.service())) {
        // A restarted peer also sends back withheld registers, which it has not agreed to yet.
        recordPeerVersion(register);
      }
      if (register.version().compareTo(version(register.service())) > 0
          && !tryRaiseEpochAbovePeer(register.entry(), nowNanos)) {
        adoptPeerRegister(update, toPublish, nowNanos);
        newer.add(register);
      }
    }
    tentativeState = tentativeState.withEntries(entries(newer));
    for (VersionedMaintenance maintenance : message.siteMaintenance()) {
      VersionedMaintenance local = siteMaintenance.get(maintenance.lastCommand().site());
      if (local == null || maintenance.isNewerThan(local)) {
        siteMaintenance.put(maintenance.lastCommand().site(), maintenance);
        tentativeState = maintenance.applyTo(tentativeState);
        dirty = true;
      }
    }
    publishAdopted(toPublish);
    boolean duplicate = receivedUpdates.put(message.sequence(), message.updates()) != null;
    if (message.receiverIncarnation().equals(config.incarnation())) {
      dirty |= !everSynced || wasSingleSite;
      everSynced = true;
      wasSingleSite = false;
      syncedSinceStart = true;
      epochsAtLastSync.clear();
      if (!duplicate) {
        processAcks(message.ackedSequences(), message.unacknowledgedServices());
      }
      unilateralClaimAtNanos
          .keySet()
          .removeIf(service -> peerHasVersion(service, new Version(version(service).epoch(), 0)));
      for (PairMessage.CommandResult result : message.commandResults()) {
        for (QueuedProposal queued : List.copyOf(queuedProposals)) {
          if (queued.command().origin().sequence() == result.sequence()) {
            emitApplied(queued.command(), result.outcome());
          }
        }
      }
    }
    long before = highestSequenceByIncarnation.getOrDefault(peerIncarnation, 0L);
    if (message.sequence() > before) {
      highestSequenceByIncarnation.put(peerIncarnation, message.sequence());
      processForwardedCommands(message.forwardedCommands(), nowNanos);
    }
    sendNow |= message.replyRequested();
  }

  /**
   * Implements P8 for a process that could not measure how long the sites were apart. If this
   * process claimed the lease alone and is still serving, and the peer no longer holds its higher
   * epoch, the local epoch is raised above the peer's.
   *
   * @return whether the epoch was raised
   */
  private boolean tryRaiseEpochAbovePeer(LeaseEntry peerEntry, long nowNanos) {
    ServiceName service = peerEntry.service();
    LeaseEntry localEntry = committedState.entry(service); // Uncommitted changes are discarded.
    if (!unilateralClaimAtNanos.containsKey(service)
        || !localEntry.serving()
        || !tentativeState.entry(service).isHeldBy(config.localSite(), config.incarnation())
        || nowNanos >= leaseEndNanos.getOrDefault(service, nowNanos)
        || peerEntry.isHeldBy(config.peer(), peerIncarnation)) {
      return false;
    }
    // Leave a margin, because the peer may claim again before it learns of this.
    LeaseEntry raised =
        localEntry.toBuilder().epoch(peerEntry.epoch() + VERSIONS_SKIPPED_AFTER_RESTART).build();
    discardUncommitted(service);
    resequenceAsRenewal(assignClaimEpoch(raised, nowNanos, false), nowNanos);
    return true;
  }

  /**
   * Replaces the local register with the peer's newer version.
   *
   * @param toPublish receives the register unless it grants the lease to this process and must
   *     reach the disk first
   */
  private void adoptPeerRegister(
      RegisterUpdate update, List<LeaseRegister> toPublish, long nowNanos) {
    LeaseRegister register = update.register();
    ServiceName service = register.service();
    supersedeLocalLease(update, nowNanos);
    discardUncommitted(service);
    unilateralClaimAtNanos.remove(service);
    boolean missedChanges =
        hasMissedChanges(version(service), register.version(), nowNanos - lastAckedSendAtNanos);
    storeRegister(register);
    if (register.entry().isHeldBy(config.localSite(), config.incarnation())) {
      // The peer has granted the lease. It takes effect only once it is on disk.
      queuedProposals.removeIf(
          queued -> queued.command().origin().equals(register.lastCommand().origin()));
      grantsAwaitingDisk.put(service, register);
      leaseEndNanos.put(service, nowNanos + timing.leaseNanos());
      return;
    }
    if (missedChanges
        && !isClaim(register.lastCommand())
        && !(register.lastCommand() instanceof LeaseCommand.Renew)
        && register.entry().holder().isPresent()) {
      // A missed change may have been a renewal, so the wait for the lease starts now.
      publishCommitted(syntheticRenewal(register.entry()), List.of(register));
    }
    toPublish.add(register);
  }

  /**
   * Handles a higher epoch from the peer and reports a split brain if the leases overlapped. A
   * lease that this process or its predecessor held alone does not end immediately: the peer's next
   * epoch is acknowledged only after it has expired (P10).
   */
  private void supersedeLocalLease(RegisterUpdate update, long nowNanos) {
    LeaseEntry next = update.register().entry();
    ServiceName service = next.service();
    LeaseRegister register = registers.get(service);
    LeaseEntry localEntry = register == null ? LeaseEntry.unclaimed(service) : register.entry();
    if (next.epoch() <= localEntry.epoch()) {
      return;
    }
    // A lease that was held alone and has since been released may also have overlapped.
    boolean lastHeldHere =
        localEntry.isHeldBy(config.localSite(), config.incarnation())
            || localEntry.holder().isEmpty();
    Long ownLeaseEndNanos = lastHeldHere ? leaseEndNanos.get(service) : null;
    long untilNanos =
        ownLeaseEndNanos == null ? startedAtNanos + timing.leaseNanos() : ownLeaseEndNanos;
    if (nowNanos < untilNanos && localEntry.isHeldBySite(config.localSite())) {
      supersededUntilNanos.merge(service, untilNanos, Math::max);
    }
    long endedAgoNanos = Math.max(0, nowNanos - untilNanos);
    // A grant that is not on disk has not been acted on.
    if (ownLeaseEndNanos != null
        && !grantsAwaitingDisk.containsKey(service)
        && update.claimAgeNanos() > endedAgoNanos) {
      Optional<LeaseRegister.ForcedTakeover> takeover = update.register().forcedTakeover();
      outputs.add(
          new PairOutput.SplitBrain(
              service,
              localEntry.epoch(),
              next.epoch(),
              update.claimAgeNanos(),
              endedAgoNanos,
              takeover));
    } else if ((ownLeaseEndNanos == null || update.claimAgeNanos() < 0)
        && haveBothServedAlone(
            localEntry, update.register(), ownLeaseEndNanos != null && nowNanos < untilNanos)) {
      outputs.add(
          new PairOutput.SplitBrain(
              service,
              localEntry.epoch(),
              next.epoch(),
              PairOutput.SplitBrain.UNKNOWN,
              endedAgoNanos,
              Optional.empty()));
    }
  }

  /**
   * Returns whether the stored lease records show a split brain, for use after a restart has lost
   * the timestamps. The peer must have been ACTIVE in an epoch that this site never agreed to,
   * although this site kept its lease or had removed the peer from the in-sync set.
   *
   * @param leaseUnexpired whether this site's lease is still valid
   */
  private boolean haveBothServedAlone(
      LeaseEntry localEntry, LeaseRegister peerRegister, boolean leaseUnexpired) {
    ServiceName service = localEntry.service();
    boolean keptLease = leaseUnexpired && !unilateralClaimAtNanos.containsKey(service);
    return localEntry.lastActiveSite().equals(Optional.of(config.localSite()))
        && owner(service).equals(config.localSite())
        && peerRegister.entry().lastActiveSite().equals(Optional.of(config.peer()))
        && peerRegister.forcedTakeover().isEmpty()
        && (keptLease || (config.rpoZeroServices().contains(service) && !isPeerInSync(localEntry)));
  }

  /**
   * Returns whether the peer's version follows changes that this site never saw. Versions skipped
   * by a restarted peer do not count. After a long silence, however, the same difference could be
   * real changes, including renewals of an unexpired lease.
   */
  boolean hasMissedChanges(Version localVersion, Version next, long sinceLastSyncNanos) {
    long changeDelta = next.changeCount() - localVersion.changeCount();
    boolean isRestartSkip =
        changeDelta == VERSIONS_SKIPPED_AFTER_RESTART + 1
            && sinceLastSyncNanos < 2 * timing.leaseNanos();
    // In different epochs, each site counted its own changes.
    return (changeDelta > 1 && !isRestartSkip) || next.epoch() != localVersion.epoch();
  }

  /**
   * Publishes the adopted registers. Registers changed by the same renewal are published as one
   * command.
   */
  private void publishAdopted(List<LeaseRegister> toPublish) {
    Map<CommandOrigin, List<LeaseRegister>> renewals = new LinkedHashMap<>();
    for (LeaseRegister register : toPublish) {
      if (register.lastCommand() instanceof LeaseCommand.Renew) {
        renewals
            .computeIfAbsent(register.lastCommand().origin(), unused -> new ArrayList<>())
            .add(register);
      } else {
        publishCommitted(register.lastCommand(), List.of(register));
      }
    }
    renewals.forEach(
        (origin, renewed) -> publishCommitted(mergeRenewals(origin, renewed), renewed));
  }

  private static LeaseCommand mergeRenewals(CommandOrigin origin, List<LeaseRegister> renewed) {
    List<LeaseCommand.HeldLease> held = new ArrayList<>();
    renewed.forEach(
        register -> held.addAll(((LeaseCommand.Renew) register.lastCommand()).heldLeases()));
    return renewed.size() == 1
        ? renewed.getFirst().lastCommand()
        : new LeaseCommand.Renew(origin, held);
  }

  /**
   * Sequences the commands that the peer forwarded for locally owned registers and caches their
   * results.
   */
  private void processForwardedCommands(List<LeaseCommand> forwards, long nowNanos) {
    pendingPeerCommands = forwards.stream().map(LeaseCommand::origin).distinct().toList();
    for (LeaseCommand forwarded : forwards) {
      if (!forwardedResults.containsKey(forwarded.origin())
          && forwarded.origin().site().equals(config.peer())
          && forwarded instanceof LeaseCommand.ServiceCommand serviceCommand
          && canSequence(serviceCommand.service(), nowNanos)
          && !(isClaim(forwarded) && mayPredecessorHoldLease(serviceCommand.service(), nowNanos))) {
        LeaseCommandResult outcome = applyAsOwner(forwarded, nowNanos, false);
        Optional<LeaseRegister> changedRegister =
            Optional.ofNullable(registers.get(serviceCommand.service()))
                .filter(register -> outcome instanceof LeaseCommandResult.Accepted);
        forwardedResults.put(forwarded.origin(), new ForwardedResult(outcome, changedRegister));
      }
    }
  }

  /**
   * Returns whether the lease of this site's previous process may still be running (P9). Renewals
   * are not persisted, so neither site knows how long that process renewed alone.
   */
  private boolean mayPredecessorHoldLease(ServiceName service, long nowNanos) {
    LeaseEntry entry = tentativeState.entry(service);
    return entry.isHeldBySite(config.localSite())
        && !entry.isHeldBy(config.localSite(), config.incarnation())
        && nowNanos - startedAtNanos < timing.leaseNanos();
  }

  /**
   * Records the peer's acknowledgements of local messages.
   *
   * @param withheld the services that do not count as acknowledged and are sent again
   */
  private void processAcks(List<Long> ackedSequences, Set<ServiceName> withheld) {
    for (Long sequence : ackedSequences) {
      SentMessage message = sentMessages.remove(sequence);
      if (message != null) {
        lastAckedSendAtNanos = Math.max(lastAckedSendAtNanos, message.atNanos());
        highestAckedSequence = Math.max(highestAckedSequence, sequence);
        message.updates().stream()
            .map(RegisterUpdate::register)
            .filter(register -> !withheld.contains(register.service()))
            .forEach(this::recordPeerVersion);
      }
    }
  }

  private void recordPeerVersion(LeaseRegister register) {
    peerVersions.merge(register.service(), register.version(), (a, b) -> a.isAtLeast(b) ? a : b);
  }

  /**
   * Returns whether the peer is known to have this version of the service's lease record or a later
   * one.
   */
  private boolean peerHasVersion(ServiceName service, Version version) {
    return peerVersions.getOrDefault(service, Version.NONE).isAtLeast(version);
  }

  // Outgoing messages and probes

  private void sendIfDue(long nowNanos) {
    boolean heartbeatDue =
        lastHeartbeatAtNanos == LeaseClock.NEVER
            || nowNanos - lastHeartbeatAtNanos >= timing.heartbeatNanos();
    if (config.isSingleSite() || !(heartbeatDue || sendNow || requestReply)) {
      return;
    }
    List<RegisterUpdate> updates = new ArrayList<>();
    for (LeaseRegister newest : registers.values()) {
      // Send only state that survives a crash. Some version must be sent, because omitting a
      // register tells the peer that it is up to date.
      LeaseRegister register =
          isDurable(newest) ? newest : persistedState.registers().get(newest.service());
      if (register != null && !peerHasVersion(register.service(), register.version())) {
        boolean committed =
            committedState.entry(register.service()).epoch() >= register.version().epoch()
                || register.lastCommand() instanceof LeaseCommand.Renew;
        Long claimedAtNanos = committed ? unilateralClaimAtNanos.get(register.service()) : null;
        updates.add(
            new RegisterUpdate(register, claimedAtNanos == null ? -1 : nowNanos - claimedAtNanos));
      }
    }
    List<LeaseCommand> forwards =
        queuedProposals.stream().map(QueuedProposal::command).filter(this::isOwnedByPeer).toList();
    forwardedSequences =
        forwards.stream().map(command -> command.origin().sequence()).collect(Collectors.toSet());
    List<PairMessage.CommandResult> replies = new ArrayList<>();
    for (CommandOrigin origin : pendingPeerCommands) {
      ForwardedResult result = forwardedResults.get(origin);
      if (result != null && result.register().filter(register -> !isDurable(register)).isEmpty()) {
        replies.add(new PairMessage.CommandResult(origin.sequence(), result.outcome()));
      }
    }
    dirty |= supersededUntilNanos.values().removeIf(untilNanos -> nowNanos >= untilNanos);
    boolean sendsAcks = nowNanos >= withholdAcksUntilNanos || isPeerAcknowledging(nowNanos);
    lastAckedReceiptAtNanos = sendsAcks ? lastMessageAtNanos : lastAckedReceiptAtNanos;
    List<Long> acks = new ArrayList<>(receivedUpdates.size());
    receivedUpdates.forEach(
        (sequence, messageUpdates) -> {
          boolean canAck = sendsAcks;
          for (int i = 0; canAck && i < messageUpdates.size(); i++) {
            canAck = isDurable(messageUpdates.get(i).register());
          }
          if (canAck) {
            acks.add(sequence);
          }
        });
    sentMessages.put(++messageSequence, new SentMessage(nowNanos, updates));
    outputs.add(
        new PairOutput.Send(
            new PairMessage(
                config.localSite(),
                config.incarnation(),
                peerIncarnation,
                messageSequence,
                heartbeatDue || requestReply,
                updates,
                List.copyOf(persistedState.siteMaintenance().values()),
                acks,
                supersededUntilNanos.keySet(),
                forwards,
                replies)));
    lastHeartbeatAtNanos = heartbeatDue ? nowNanos : lastHeartbeatAtNanos;
    sendNow = false;
    requestReply = false;
  }

  /** Returns whether the command must be forwarded because the peer owns its register. */
  private boolean isOwnedByPeer(LeaseCommand command) {
    return command instanceof LeaseCommand.ServiceCommand serviceCommand
        && owner(serviceCommand.service()).equals(config.peer());
  }

  /**
   * Returns the time between probes of a reachable peer. Once an independent path has missed a
   * probe, the remaining probes that show it to be broken span the wait before a takeover (P12).
   */
  private long reachableProbeIntervalNanos() {
    long retryNanos = timing.takeoverAfterNanos() / (PeerDownDetector.BROKEN_PATH_PROBES - 1);
    return peerDownDetector.hasSuspectPath()
        ? Math.min(REACHABLE_PROBE_INTERVAL_NANOS, retryNanos)
        : REACHABLE_PROBE_INTERVAL_NANOS;
  }

  private void probePeerIfDue(long nowNanos) {
    boolean peerReachable = isPeerReachable(nowNanos);
    long intervalNanos =
        peerReachable ? reachableProbeIntervalNanos() : PairTiming.PEER_PROBE_ROUND_NANOS;
    if (!probeInProgress
        && !config.probeTargets().isEmpty()
        && (lastProbeAtNanos == LeaseClock.NEVER || nowNanos - lastProbeAtNanos >= intervalNanos)) {
      probeInProgress = true;
      lastProbeAtNanos = nowNanos;
      outputs.add(
          new PairOutput.ProbePeer(
              !peerReachable && nowNanos - lastContactAtNanos >= timing.disconnectedAfterNanos()));
    }
  }

  private void publishSnapshotIfChanged(long nowNanos) {
    if (config.isSingleSite()) {
      return;
    }
    boolean peerReachable = isPeerReachable(nowNanos);
    Map<ServiceName, String> claimBlockers = new TreeMap<>();
    Set<ServiceName> possiblyBehind = new HashSet<>();
    for (ServiceName service :
        peerReachable && !peerStoreOutdated ? Set.<ServiceName>of() : config.services()) {
      if (peerStoreOutdated
          || !canSequence(service, nowNanos)
          || tentativeState.entry(service).holder().isEmpty()) {
        unilateralClaimBlocker(service, nowNanos)
            .ifPresent(reason -> claimBlockers.put(service, reason));
      }
      if (!peerReachable && !canSequence(service, nowNanos) && mayBeBehindPeer(service, nowNanos)) {
        possiblyBehind.add(service);
      }
    }
    boolean disconnected =
        nowNanos - Math.max(lastContactAtNanos, lastAckedSendAtNanos)
            >= timing.disconnectedAfterNanos();
    PairSnapshot next =
        new PairSnapshot(
            peerReachable,
            isPeerAcknowledging(nowNanos),
            disconnected,
            claimBlockers,
            peerReachable || everSynced,
            possiblyBehind,
            peerReachable && peerDownDetector.areIndependentPathsDown());
    if (!next.equals(snapshot)) {
      snapshot = next;
      outputs.add(new PairOutput.Snapshot(next));
    }
  }

  /** For tests and logs. */
  @Override
  public String toString() {
    return "%s: registers %s, told %s, tentative %s, waiting %s"
        .formatted(
            config.localSite(),
            registers.values(),
            committedState.entries().values(),
            uncommitted,
            queuedProposals);
  }
}
