package dev.mpp.core.service.consistency;

import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.BinlogProblem;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.ReplicationIntegrity;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.Transactions;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.server.ActivePosition;
import dev.mpp.core.service.server.DataAtRisk;
import dev.mpp.core.service.server.ErrantTransactionDetector;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which transactions the servers of one service provably have, across all sites. Event-loop
 * thread only.
 *
 * <ul>
 *   <li>{@link #findActiveOtherThan} finds the current writer from local polls and the holder's
 *       view.
 *   <li>{@link #update} records the last ACTIVE server's positions from the same sources and, for a
 *       local server, in {@link PersistentServerStates}.
 *   <li>{@link #dataAtRisk} computes what a promotion would lose of them.
 *   <li>{@link #lostTransactionCount} detects data that was replaced by an older copy.
 *   <li>{@link #findServersBehind} compares candidates by their polls since the ACTIVE server
 *       failed. {@link ErrantTransactionDetector} detects errant transactions.
 *   <li>{@link #consistencyRisks} lists why rows may be missing despite a complete position.
 *   <li>{@link #missingAcknowledgedWrites} and {@link #findDonor} use polls that began after the
 *       writer was fenced or that show its semi-sync replica stopped.
 *   <li>{@link #hasAllAcknowledgedWrites} combines these checks.
 * </ul>
 *
 * <p>Under {@code rpo: zero}, {@code EligibilityRule} never automatically promotes a server that
 * may lack an acknowledged commit, is an older copy or has a consistency risk; {@code mpp takeover
 * --force} overrides this. Another site takes over only with the recorded semi-sync replica and its
 * unbroken relay log.
 *
 * <p>A poll reveals a skipped transaction or filter within seconds (A13 in docs/safety.md). If the
 * ACTIVE server is lost earlier, those rows may be lost. Otherwise the server leaves the in-sync
 * set, and it and its replicas keep the risk until they are reseeded ({@code mpp rejoin --reseed})
 * or an operator has compared the data ({@code mpp recover}). An older copy keeps its risk until it
 * has caught up or another server has been ACTIVE. A restored backup that lacks no more than a
 * crash can lose (one transaction per session within the last {@link #DURABLE_AFTER_NANOS}) looks
 * like a crash, and is promoted if it appears before another server takes over.
 *
 * <p>A server counts as fenced when its fence is verified or its port is closed, because it boots
 * read-only. The position of a fenced server that is not replicating is final. The loss window
 * starts when a view was sent ({@link StepContext#earliestViewTimeNanos}), not when it arrived. It
 * ends when the former ACTIVE site released its lease or the lease expired as seen from here,
 * whichever this site's claim relies on.
 */
public final class GtidTracker {
  /** Ten minutes of distinct positions for a busy server that is polled every second. */
  private static final int MAX_POSITIONS = 600;

  /** After this time, even a server with non-durable settings has written a commit to disk. */
  private static final long DURABLE_AFTER_NANOS = 35_000_000_000L;

  /**
   * The lower bound for in-flight transactions, also used if the server does not report its
   * connection limit.
   */
  private static final int MIN_ASSUMED_CONNECTIONS = 1_000;

  private static final int MIN_TRANSACTIONS_FOR_RESET = 10;

  private static final String UNSENT_WRITES_CAUSE =
      "the ACTIVE site reports that some writes were not sent to it";

  /**
   * How long a due local promotion may take to learn what is missing and fetch it. After that the
   * role goes to another site.
   */
  public static final long EVIDENCE_WAIT_NANOS = 1_500_000_000L;

  /**
   * Evidence that a server has lost transactions which it had while ACTIVE.
   *
   * @param missingCount how many transactions of {@code formerPosition} are missing
   * @param certain whether that position was durable, so that a crash cannot explain the loss
   */
  private record OlderCopy(ActivePosition formerPosition, long missingCount, boolean certain) {}

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final PersistentServerStates persistentStates;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final PairPeerTracker pairPeer;
  private final InSyncSetState inSyncSet;
  private final InitialActiveElection initialElection;

  /**
   * Observations that each contain every acknowledged commit, because they were taken after the
   * local writer was fenced or could no longer get ACKs.
   */
  private List<ServerObservation> completeServers = List.of();

  /** Explains why {@link #completeServers} is empty. */
  private Supplier<String> noEvidenceReason =
      () -> "the last writable server at this site is unknown";

  /** Servers that lack writes, which their own sites may not know yet. */
  private final Set<ServerAddress> unnotifiedServers = new LinkedHashSet<>();

  /** For each remote server reported to lack rows, the incarnation that reported it. */
  private final Map<ServerAddress, String> riskReporters = new HashMap<>();

  /** The distinct positions observed on the last ACTIVE server, oldest first. */
  private final Deque<ActivePosition> positionHistory = new ArrayDeque<>();

  /**
   * When the former ACTIVE server stopped being writable; {@link LeaseClock#NEVER} while it may
   * still be.
   */
  private long writesStoppedAtNanos = LeaseClock.NEVER;

  /** The lease entry's epoch at the last update. */
  private long lastEpoch;

  private boolean wasServing;

  /**
   * When the lease store last showed a promotion, or a claim that may have come from the last
   * ACTIVE site.
   */
  private long lastPromotionAtNanos = LeaseClock.NEVER;

  /** The latest epoch in which the lease store showed a confirmed ACTIVE server. */
  private long lastServedEpoch;

  /** Whether the last ACTIVE site holds the lease in an epoch that has no confirmed server yet. */
  private boolean promotingAgain;

  /** The last time at which {@link #promotingAgain} may have been true. */
  private long promotingAgainAtNanos = LeaseClock.NEVER;

  /** Set while a server has fewer transactions than it had while ACTIVE. */
  private @Nullable OlderCopy olderCopy;

  /** The last processed observations of a site, if they included a writer. Compared by identity. */
  private @Nullable List<ServerObservation> lastWriterObservations;

  /**
   * The first range that the server being promoted wrote between the former ACTIVE server's
   * transactions; empty if none.
   */
  private String outOfOrderWrites = "";

  private boolean lastActiveVisible;

  public GtidTracker(
      ServiceContext context,
      PairPeerTracker pairPeer,
      InSyncSetState inSyncSet,
      InitialActiveElection initialElection) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.persistentStates = context.persistentStates();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.pairPeer = pairPeer;
    this.inSyncSet = inSyncSet;
    this.initialElection = initialElection;
  }

  /**
   * Returns whether another site has taken over, so that a local server can be ACTIVE only because
   * its fence has not completed.
   */
  public boolean isDeposed() {
    return ownership.isHeldByOtherSite()
        || (localPool.hasPendingFenceOrUnfence()
            && ownership.hasEverHadActive()
            && !isLastWriterSite());
  }

  /**
   * Computes what promoting the server now may lose. The server must have been polled successfully.
   */
  public DataAtRisk dataAtRisk(LocalServerState server, long nowNanos) {
    Optional<GtidSet> received =
        server.requireFacts().replication().map(ServerFacts.ReplicationStatus::received);
    return dataAtRisk(
        server.address,
        server.requireFacts().executed(),
        received,
        server.factsAtNanos(),
        nowNanos);
  }

  /**
   * Persists the server's risks, which no position reveals after a restart, and journals any
   * change.
   */
  public void persistAndJournalRisks(ServerAddress address, StepContext step) {
    if (persistentStates.persistIfChanged(address, step)) {
      Map<ConsistencyRisk, String> consistencyRisks = persistentStates.get(address).risks();
      String message =
          consistencyRisks.isEmpty()
              ? "its data is considered complete"
              : "it " + ConsistencyRisk.describe(consistencyRisks);
      journal.append(
          step,
          JournalKind.CONSISTENCY,
          address,
          consistencyRisks.isEmpty() ? "CONSISTENT" : "MAY LACK ROWS",
          message);
    }
  }

  // The current writer

  /**
   * Returns the ACTIVE server other than the given one, from local polls or a recent view of the
   * holder. A local server whose site has lost the lease to another site does not count, because no
   * replica may acknowledge to it.
   */
  public Optional<ServerObservation> findActiveOtherThan(ServerAddress address, StepContext step) {
    SiteId localSite = topology.localSite();
    for (ServerObservation observation : directory.observationsAt(localSite, step)) {
      if (observation.state() == ServerState.ACTIVE
          && !observation.address().equals(address)
          && !isDeposed()) {
        return Optional.of(observation).filter(local -> local.facts().isPresent());
      }
    }
    LeaseEntry entry = lease.entry();
    SiteId holder = entry.serving() ? entry.holder().orElse(localSite) : localSite;
    for (ServerObservation observation :
        holder.equals(localSite)
            ? List.<ServerObservation>of()
            : directory.observationsAt(holder, step)) {
      if (observation.state() == ServerState.ACTIVE
          && observation.consecutiveFailures() <= 1
          && observation.facts().isPresent()) {
        return Optional.of(observation);
      }
    }
    return Optional.empty();
  }

  // Positions of the last ACTIVE server

  /**
   * Updates positions and consistency risks from the latest observations. Called whenever anything
   * may have changed.
   */
  public void update(StepContext step) {
    updatePositions(step);
    exchangeRiskNotifications(step);
  }

  private void updatePositions(StepContext step) {
    updateCompleteServers(step);
    LeaseEntry entry = lease.entry();
    boolean sameSiteAgain = entry.holder().or(entry::lastActiveSite).equals(entry.lastActiveSite());
    if (entry.epoch() > lastEpoch + (sameSiteAgain ? 0 : 1) || (entry.serving() && !wasServing)) {
      lastPromotionAtNanos = step.nowNanos();
    }
    lastEpoch = entry.epoch();
    wasServing = entry.serving();
    trackRepeatedPromotion(entry, step);
    writesStoppedAtNanos =
        writesStoppedAtNanos < lease.caughtUpAtNanos() ? LeaseClock.NEVER : writesStoppedAtNanos;
    if (!lease.holdsLease(step.nowNanos())) {
      boolean claimable = lease.isClaimable(step.nowNanos());
      if (entry.serving() && !claimable) {
        writesStoppedAtNanos = LeaseClock.NEVER;
      } else if (writesStoppedAtNanos == LeaseClock.NEVER) {
        writesStoppedAtNanos = claimable ? lease.claimableSinceNanos() : step.nowNanos();
      }
    }
    SiteId site =
        entry.serving() ? entry.holder().orElse(null) : entry.lastActiveSite().orElse(null);
    if (site == null) {
      return;
    }
    boolean isLocal = site.equals(topology.localSite());
    if (!isLocal) {
      if (!lease.isCaughtUp()) {
        return; // Replayed lease entries may be outdated.
      }
      // Otherwise a local server has everything and is promoted next.
      if (entry.serving() || !isLastWriterSite()) {
        persistentStates.clearActivePositions(Optional.empty(), step);
      }
    }
    List<ServerObservation> servers = directory.observationsAt(site, step);
    if (servers == lastWriterObservations) {
      writesStoppedAtNanos = LeaseClock.NEVER;
      return; // Most events are not polls and leave the observations unchanged.
    }
    List<ServerObservation> usable = new ArrayList<>(servers);
    usable.removeIf(
        observation -> isLocal ? !observation.isReachable() : observation.facts().isEmpty());
    olderCopy = null;
    lastWriterObservations = null;
    for (ServerObservation observation : usable) {
      lastWriterObservations =
          recordObservation(observation, isLocal, step) ? servers : lastWriterObservations;
    }
    ActivePosition last = positionHistory.peekLast();
    // During replay, the lease entry names writers of the past.
    if (olderCopy == null && lease.isCaughtUp() && (last == null || !last.site().equals(site))) {
      findFencedLastWriter(usable)
          .ifPresent(observation -> recordReadOnlyPosition(observation, step));
    }
    lastActiveVisible =
        last != null && usable.removeIf(observation -> observation.address().equals(last.server()));
    if (!isLocal
        && !positionHistory.isEmpty()
        && positionHistory.getLast().fenced()
        && mayHaveBeenPromotedSince(positionHistory.getLast(), step)) {
      positionHistory.addLast(positionHistory.removeLast().asUnfenced());
    }
  }

  /**
   * Returns whether the server's site held the lease after the fenced position was sent, or holds
   * it and is unreachable. A snapshot of the lease store may have skipped a whole epoch.
   */
  private boolean mayHaveBeenPromotedSince(ActivePosition fenced, StepContext step) {
    return fenced.earliestSentAtNanos() < Math.max(lastPromotionAtNanos, lease.caughtUpAtNanos())
        || (lease.entry().isHeldBySite(fenced.site())
            && step.reachablePeer(fenced.site()).isEmpty());
  }

  /**
   * Records the GTID position of a server at the current or last ACTIVE site, and checks whether
   * its data was replaced by an older copy.
   *
   * @param isLocal whether the server is at this site
   * @return whether the server is ACTIVE and writable
   */
  private boolean recordObservation(
      ServerObservation observation, boolean isLocal, StepContext step) {
    // A server whose writes are suspended may resume them before its site's next view arrives.
    boolean mayResume =
        !isLocal
            && observation.state() == ServerState.ACTIVE
            && directory
                .peerPool(observation.site(), step)
                .filter(PoolView::isWriteSuspended)
                .isPresent();
    boolean readOnly = observation.requireFacts().isReadOnly() && !mayResume;
    if (observation.state() == ServerState.ACTIVE
        && (isLocal || observation.consecutiveFailures() <= 0)
        && !readOnly) {
      if (!isLocal
          && lease.entry().isHeldBySite(observation.site())
          && step.reachablePeer(observation.site())
              .flatMap(PeerState::view)
              .filter(view -> view.incarnation().equals(lease.entry().incarnation()))
              .isEmpty()) {
        // A delayed view of an earlier process would make the GTIDs appear to go backwards.
        return false;
      }
      detectUnsentWrites(observation, step);
      recordPosition(observation, false, step);
      writesStoppedAtNanos = LeaseClock.NEVER;
      if (isLocal) {
        if (persistentStates
            .get(observation.address())
            .risks()
            .containsKey(ConsistencyRisk.OLDER_COPY)) {
          persistentStates.setOlderCopy(
              observation.address(), null, step); // An operator has accepted the loss.
        }
        ActivePosition durablePosition = newestDurablePosition();
        persistentStates.saveActivePosition(
            durablePosition == null ? positionHistory.getLast() : durablePosition,
            durablePosition != null,
            step);
      }
      return true;
    }
    ActivePosition last = positionHistory.peekLast();
    boolean sameServer = last != null && last.server().equals(observation.address());
    boolean knownOlderCopy =
        isLocal
            && persistentStates
                .get(observation.address())
                .risks()
                .containsKey(ConsistencyRisk.OLDER_COPY);
    boolean onlyStoredPosition = isLocal && last == null;
    OlderCopy copy =
        knownOlderCopy
                || (onlyStoredPosition
                    && persistentStates.get(observation.address()).positionDurable())
            ? detectLossOfDurablePosition(storedActivePosition(observation), observation)
            : sameServer
                ? detectOlderCopy(last, observation)
                : onlyStoredPosition
                    ? detectOlderCopy(storedActivePosition(observation), observation)
                    : null;
    if (isLocal && knownOlderCopy != (copy != null && copy.certain())) {
      persistentStates.setOlderCopy(
          observation.address(), copy == null ? null : copy.formerPosition(), step);
    }
    if (copy != null) {
      olderCopy = copy;
    } else if (sameServer && readOnly && !(last.fenced() && observation.isIoThreadStarted())) {
      recordReadOnlyPosition(observation, step);
    }
    return false;
  }

  private void trackRepeatedPromotion(LeaseEntry entry, StepContext step) {
    if (promotingAgain) {
      promotingAgainAtNanos = step.nowNanos();
    }
    if (entry.serving()) {
      lastServedEpoch = entry.epoch();
    }
    promotingAgain =
        entry.epoch() > lastServedEpoch
            && entry.holder().isPresent()
            && entry.holder().equals(entry.lastActiveSite());
  }

  /**
   * Records the position of a former ACTIVE server that was read-only at its last successful poll.
   * If later polls have failed, the view repeats old facts, and the server may have been promoted
   * and have committed in between. The position is then final only if it was already recorded as
   * final and the server cannot have been promoted since.
   */
  private void recordReadOnlyPosition(ServerObservation observation, StepContext step) {
    ActivePosition last = positionHistory.peekLast();
    if (observation.pollFailure().isEmpty()) {
      recordPosition(observation, true, step);
    } else if (last == null || !last.server().equals(observation.address())) {
      recordPosition(positionHistory, observation, LeaseClock.NEVER, false);
    } else if (!last.executed().equals(observation.requireFacts().executed())) {
      recordPosition(positionHistory, observation, last.earliestSentAtNanos(), false);
    } else if (last.earliestSentAtNanos() < promotingAgainAtNanos) {
      positionHistory.addLast(positionHistory.removeLast().asUnfenced());
    }
  }

  /**
   * Marks all other servers as inconsistent if the ACTIVE server has writes that they will never
   * receive. After RESET MASTER it reuses GTIDs, so the positions soon match again although the
   * data differs. The same happens after unlogged commits and a restart. Only a data comparison or
   * a reseed can resolve this.
   */
  private void detectUnsentWrites(ServerObservation active, StepContext step) {
    ActivePosition last =
        positionHistory.isEmpty() ? storedActivePosition(active) : positionHistory.getLast();
    String binlogText = "the binary log of ACTIVE " + active.address();
    ReplicationIntegrity integrity = active.requireFacts().integrity();
    Optional<BinlogProblem> problem = integrity.binlogProblem();
    if (last != null
        && last.server().equals(active.address())
        && wasBinlogReset(last.executed(), active.requireFacts().executed())) {
      markReplicasInconsistent(active, binlogText + " was reset, so GTIDs are being reused", step);
    } else if (integrity.isBinlogOff() || (topology.service().rpoZero() && problem.isPresent())) {
      markReplicasInconsistent(
          active, binlogText + " omitted writes (" + problem.orElseThrow().cause() + ")", step);
    } else if (!outOfOrderWrites.isEmpty() && active.site().equals(topology.localSite())) {
      markReplicasInconsistent(
          active, binlogText + " contains out-of-order local writes: " + outOfOrderWrites, step);
      outOfOrderWrites = "";
    }
  }

  /**
   * Checks a local server that has applied its relay log and is about to be promoted for
   * out-of-order transactions of its own.
   */
  public void onPromotionPrepared(ServerAddress address, GtidSet executed) {
    ActivePosition last = positionHistory.peekLast();
    List<?> neverSent =
        last != null
                && !last.server().equals(address)
                && executed instanceof MariaDbGtidSet mariaDbSet
                && last.executed() instanceof MariaDbGtidSet former
            ? mariaDbSet.rangesNeverSentTo(former)
            : List.of();
    outOfOrderWrites = neverSent.isEmpty() ? "" : neverSent.getFirst().toString();
  }

  /**
   * Persists and journals the risk that the server's GTIDs were reused for different transactions,
   * unless that risk is already recorded.
   */
  private void markGtidsReused(ServerAddress localServer, String cause, StepContext step) {
    if (!persistentStates.get(localServer).risks().containsKey(ConsistencyRisk.GTID_REUSE)) {
      persistentStates.addRisk(localServer, ConsistencyRisk.GTID_REUSE, cause);
      persistAndJournalRisks(localServer, step);
      persistentStates.refreshFacts(localPool.localServer(localServer));
      directory.invalidateLocalObservations();
    }
  }

  /**
   * Marks all local servers except the ACTIVE server as affected by reused GTIDs. If the ACTIVE
   * server is local, also invalidates the in-sync set and records that other servers must be
   * notified.
   */
  private void markReplicasInconsistent(ServerObservation active, String cause, StepContext step) {
    for (ServerObservation local : directory.observationsAt(topology.localSite(), step)) {
      if (!local.address().equals(active.address())) {
        markGtidsReused(local.address(), cause, step);
      }
    }
    if (active.site().equals(topology.localSite())) {
      inSyncSet.invalidate(cause);
      updateUnnotifiedServers(localPool.localServer(active.address()), _ -> true, step);
    }
  }

  /**
   * Persists which affected remote servers do not show their risk yet (R18). Later polls do not
   * reveal the risk and a site may be unreachable, so this site publishes the list until each
   * server is seen with the risk or as ACTIVE.
   */
  private void updateUnnotifiedServers(
      LocalServerState writer, Predicate<ServerAddress> isAffected, StepContext step) {
    List<ServerAddress> stillUnnotified =
        directory.allObservations(step).stream()
            .filter(
                observation ->
                    !observation.site().equals(topology.localSite())
                        && isAffected.test(observation.address()))
            .filter(
                observation -> observation.facts().isEmpty() || !isRiskKnownAtItsSite(observation))
            .map(ServerObservation::address)
            .toList();
    if (!stillUnnotified.equals(persistentStates.get(writer.address).unnotifiedServers())) {
      persistentStates.setUnnotifiedServers(writer, stillUnnotified, step);
      directory.invalidateLocalObservations();
    }
  }

  /**
   * Returns whether the server needs no further notice of reused GTIDs, because its site already
   * reports that risk or the server is now ACTIVE and writable.
   */
  private static boolean isRiskKnownAtItsSite(ServerObservation observation) {
    return observation.requireFacts().integrity().risks().containsKey(ConsistencyRisk.GTID_REUSE)
        || (observation.state() == ServerState.ACTIVE && !observation.requireFacts().isReadOnly());
  }

  /**
   * Updates this site's outstanding risk notifications and applies those that other sites publish
   * for local servers.
   */
  private void exchangeRiskNotifications(StepContext step) {
    unnotifiedServers.clear();
    for (SiteId site : topology.service().pools().keySet()) {
      boolean isLocal = site.equals(topology.localSite());
      for (ServerObservation observation : directory.observationsAt(site, step)) {
        if (isLocal && !persistentStates.get(observation.address()).unnotifiedServers().isEmpty()) {
          updateUnnotifiedServers(
              localPool.localServer(observation.address()),
              persistentStates.get(observation.address()).unnotifiedServers()::contains,
              step);
          unnotifiedServers.addAll(persistentStates.get(observation.address()).unnotifiedServers());
        } else if (!isLocal && observation.facts().isPresent()) {
          unnotifiedServers.addAll(observation.requireFacts().integrity().unnotifiedServers());
          restoreForgottenRisk(observation, step);
        }
      }
    }
    for (ServerAddress address : unnotifiedServers) {
      if (localPool.localServerOrNull(address) != null && !localPool.isActive(address)) {
        markGtidsReused(address, UNSENT_WRITES_CAUSE, step);
      }
    }
  }

  /**
   * Notifies a site again if a risk disappeared with a restart of its node. That indicates a lost
   * disk, not a repair.
   */
  private void restoreForgottenRisk(ServerObservation observation, StepContext step) {
    boolean reportsRisk = !observation.requireFacts().integrity().missingRowCauses().isEmpty();
    if (!isLastWriterSite()) {
      riskReporters.clear();
    } else if (reportsRisk || riskReporters.containsKey(observation.address())) {
      String incarnation =
          step.reachablePeer(observation.site())
              .flatMap(PeerState::view)
              .orElseThrow()
              .incarnation();
      LocalServerState active = localPool.activeServer();
      if (reportsRisk) {
        riskReporters.put(observation.address(), incarnation);
      } else if (!riskReporters.remove(observation.address(), incarnation) && active != null) {
        riskReporters.remove(observation.address());
        List<ServerAddress> alreadyUnnotified =
            persistentStates.get(active.address).unnotifiedServers();
        updateUnnotifiedServers(
            active,
            address -> address.equals(observation.address()) || alreadyUnnotified.contains(address),
            step);
        unnotifiedServers.add(observation.address());
      }
    }
  }

  /**
   * Returns the risks that the server's site reports plus any it has not learned of yet. The
   * observation must have facts.
   */
  public Map<ConsistencyRisk, String> consistencyRisks(ServerObservation observation) {
    return observation
        .requireFacts()
        .integrity()
        .withRisk(
            ConsistencyRisk.GTID_REUSE,
            unnotifiedServers.contains(observation.address()) && !isRiskKnownAtItsSite(observation)
                ? UNSENT_WRITES_CAUSE
                : "")
        .risks();
  }

  /**
   * Returns whether the position has dropped by more than the few transactions that a crash can
   * lose.
   */
  private static boolean wasBinlogReset(GtidSet previous, GtidSet current) {
    long previousProgress = previous.progress();
    long currentProgress = current.progress();
    return currentProgress < previousProgress
        && previousProgress >= MIN_TRANSACTIONS_FOR_RESET
        && current.isComparableTo(previous)
        && (currentProgress <= previousProgress / 2
            || previous.transactionsMissingFrom(current).count() > MIN_ASSUMED_CONNECTIONS);
  }

  /**
   * Returns the position that a local server had while ACTIVE as stored on disk, without monotonic
   * times, or null.
   */
  private @Nullable ActivePosition storedActivePosition(ServerObservation observation) {
    PersistentServerState stored = persistentStates.get(observation.address());
    long never = LeaseClock.NEVER;
    return stored
        .lastActivePosition()
        .map(
            formerPosition ->
                new ActivePosition(
                    observation.site(),
                    observation.address(),
                    formerPosition,
                    never,
                    never,
                    stored.positionWallMillis(),
                    false,
                    never))
        .orElse(null);
  }

  /**
   * Adds the server's executed GTIDs to the history of ACTIVE positions.
   *
   * @param fenced whether the server was read-only when observed
   */
  private void recordPosition(ServerObservation observation, boolean fenced, StepContext step) {
    long earliestSentAtNanos =
        step.reachablePeer(observation.site())
            .map(peer -> step.earliestViewTimeNanos(peer, topology.localSite()))
            .orElse(observation.receivedAtNanos());
    recordPosition(positionHistory, observation, earliestSentAtNanos, fenced);
  }

  /**
   * Appends the position of the current or last writer to a history. A different server restarts
   * the history.
   *
   * @param positionHistory the earlier positions, oldest first
   */
  public static void recordPosition(
      Deque<ActivePosition> positionHistory,
      ServerObservation observation,
      long earliestSentAtNanos,
      boolean fenced) {
    ActivePosition last = positionHistory.peekLast();
    GtidSet executed = observation.requireFacts().executed();
    if (last != null && executed instanceof MariaDbGtidSet mariaDbSet) {
      executed = mariaDbSet.sharingGapsOf(last.executed());
    }
    long quietSinceNanos =
        observation.requireFacts().semiSync().waitingSessions() > 0
            ? LeaseClock.NEVER
            : observation.receivedAtNanos();
    if (last != null && !last.server().equals(observation.address())) {
      positionHistory.clear();
    } else if (last != null && last.executed().equals(executed)) {
      if (last.wallMillis() == observation.wallMillis()
          && last.fenced() == fenced
          && observation.wallMillis() != 0) {
        return; // A newer view repeats the same poll.
      }
      long previousQuietSinceNanos = positionHistory.removeLast().quietSinceNanos();
      quietSinceNanos =
          previousQuietSinceNanos == LeaseClock.NEVER ? quietSinceNanos : previousQuietSinceNanos;
    }
    positionHistory.addLast(
        new ActivePosition(
            observation.site(),
            observation.address(),
            executed,
            observation.receivedAtNanos(),
            earliestSentAtNanos,
            observation.wallMillis(),
            fenced,
            quietSinceNanos));
    if (positionHistory.size() > MAX_POSITIONS) {
      positionHistory.removeFirst();
    }
  }

  /**
   * Finds the last writer if it is read-only. Used to rebuild the history after a restart of this
   * process.
   */
  private Optional<ServerObservation> findFencedLastWriter(List<ServerObservation> usable) {
    return usable.stream()
        .filter(
            observation ->
                localPool.isLastWriter(observation.address())
                    && observation.requireFacts().isReadOnly())
        .findFirst();
  }

  // Older copies of the data

  /**
   * Returns how many transactions the server executed while ACTIVE and no longer has, for example
   * after a restore from backup. Returns 0 if no loss is known.
   */
  public long lostTransactionCount(ServerAddress address) {
    return olderCopy != null && olderCopy.formerPosition().server().equals(address)
        ? olderCopy.missingCount()
        : 0;
  }

  /**
   * Returns a certain loss if the server lacks any part of a position that was durable, otherwise
   * null.
   */
  private static @Nullable OlderCopy detectLossOfDurablePosition(
      @Nullable ActivePosition formerPosition, ServerObservation observation) {
    long missing =
        formerPosition == null
            ? 0
            : formerPosition
                .executed()
                .transactionsMissingFrom(observation.requireFacts().executed())
                .count();
    return missing > 0
        ? new OlderCopy(Objects.requireNonNull(formerPosition), missing, true)
        : null;
  }

  /**
   * Returns a loss that a crash cannot explain, or null. A crash loses at most one in-flight
   * transaction per session, and never a position that has been stable for a while with no commit
   * waiting.
   */
  private @Nullable OlderCopy detectOlderCopy(
      @Nullable ActivePosition formerPosition, ServerObservation observation) {
    if (formerPosition == null) {
      return null;
    }
    GtidSet current = observation.requireFacts().executed();
    long maxInFlight =
        Math.max(MIN_ASSUMED_CONNECTIONS, observation.requireFacts().vitals().connectionLimit());
    if (formerPosition.executed().progress() - current.progress() > maxInFlight) {
      // Count exactly: a promotion skips a million sequence numbers, and a crash right after it can
      // lose that jump.
      long missing = formerPosition.executed().transactionsMissingFrom(current).count();
      if (missing > maxInFlight) {
        return new OlderCopy(formerPosition, missing, false);
      }
    }
    ActivePosition durablePosition =
        formerPosition.receivedAtNanos() == LeaseClock.NEVER ? null : newestDurablePosition();
    return durablePosition == null || current.contains(durablePosition.executed())
        ? null
        : detectLossOfDurablePosition(durablePosition, observation);
  }

  /** Returns the newest position that was certainly on the server's disk, or null. */
  private @Nullable ActivePosition newestDurablePosition() {
    ActivePosition newest = positionHistory.getLast();
    for (ActivePosition position : positionHistory.reversed()) {
      if (position.quietSinceNanos() != LeaseClock.NEVER
          && newest.receivedAtNanos() - position.quietSinceNanos() >= DURABLE_AFTER_NANOS) {
        // Positions from before a binary log reset are meaningless.
        return newest.executed().contains(position.executed()) ? position : null;
      }
    }
    return null;
  }

  // Data at risk

  /**
   * Returns the observation age beyond which the ACTIVE server must have been out of contact before
   * it was lost.
   */
  public static long staleAfterNanos(LeaseTiming timing) {
    return 2 * timing.claimWaitNanos();
  }

  /**
   * Computes what promoting the server now may lose.
   *
   * @param received everything that its I/O thread reports as received, applied or not
   * @param polledAtNanos when these positions were read; while the ACTIVE server may still be
   *     writable, its later commits are not counted
   */
  public DataAtRisk dataAtRisk(
      ServerAddress address,
      GtidSet executed,
      Optional<GtidSet> received,
      long polledAtNanos,
      long nowNanos) {
    LeaseEntry entry = lease.entry();
    if (entry.lastActiveSite().isEmpty()) {
      return DataAtRisk.forFirstActive(initialElection.describeFirstActiveRisk(address));
    }
    SiteId formerSite =
        entry
            .soleInSyncSite()
            .filter(site -> !site.equals(topology.localSite()))
            .orElse(entry.lastActiveSite().get());
    OlderCopy copy = lostTransactionCount(address) > 0 ? olderCopy : null;
    ActivePosition reference =
        copy == null ? referencePosition(polledAtNanos) : copy.formerPosition();
    if (pairPeer.mayHaveServedAlone()
        && (topology.service().rpoZero()
            || reference == null
            || reference.fenced()
            || reference.site().equals(topology.localSite()))) {
      return DataAtRisk.withoutObservation(
          DataAtRisk.Basis.PEER_SERVED_ALONE, topology.otherSites().findAny().orElseThrow().name());
    }
    boolean sameServer =
        formerSite.equals(topology.localSite())
            && (reference == null
                ? topology.service().pool().servers().size() == 1
                : reference.server().equals(address));
    if (sameServer && (reference == null || executed.contains(reference.executed()))) {
      return DataAtRisk.withoutObservation(DataAtRisk.Basis.SAME_SERVER, "");
    }
    if (reference == null || !reference.site().equals(formerSite)) {
      return DataAtRisk.withoutObservation(DataAtRisk.Basis.NOT_OBSERVED, formerSite.name());
    }
    return dataAtRisk(
        positionHistory, reference, writesEndedAtNanos(reference, nowNanos), executed, received);
  }

  /**
   * Computes the data at risk from any history of a former ACTIVE server.
   *
   * @param positionHistory the observed positions, oldest first
   * @param reference the position to compare with
   * @param writesEndedAtNanos when that server stopped being writable
   */
  public static DataAtRisk dataAtRisk(
      Deque<ActivePosition> positionHistory,
      ActivePosition reference,
      long writesEndedAtNanos,
      GtidSet executed,
      Optional<GtidSet> received) {
    long windowNanos = DataAtRisk.UNKNOWN;
    for (ActivePosition position : positionHistory.reversed()) {
      if (position.receivedAtNanos() <= reference.receivedAtNanos()
          && hasReached(position.executed(), executed, received)) {
        windowNanos =
            position == reference && position.fenced()
                ? 0
                : Math.max(1, position.maxAgeAtNanos(writesEndedAtNanos));
        break;
      }
    }
    GtidSet available = received.filter(r -> r.contains(executed)).orElse(executed);
    boolean hasEverything = hasReached(reference.executed(), executed, received);
    return new DataAtRisk(
        DataAtRisk.Basis.OBSERVED,
        Optional.of(reference),
        hasEverything ? Transactions.NONE : reference.executed().transactionsMissingFrom(available),
        windowNanos,
        reference.maxAgeAtNanos(writesEndedAtNanos),
        "");
  }

  /**
   * Returns the newest position or, while the ACTIVE server may still be writable, the newest one
   * not later than the poll.
   */
  private @Nullable ActivePosition referencePosition(long polledAtNanos) {
    ActivePosition last = positionHistory.peekLast();
    return last != null && writesStoppedAtNanos == LeaseClock.NEVER && !last.fenced()
        ? positionHistory.reversed().stream()
            .filter(position -> position.receivedAtNanos() <= polledAtNanos)
            .findFirst()
            .orElse(last)
        : last;
  }

  /** Returns whether the executed or the received GTIDs cover the required position. */
  private static boolean hasReached(GtidSet target, GtidSet executed, Optional<GtidSet> received) {
    return executed.contains(target) || received.filter(r -> r.hasReached(target)).isPresent();
  }

  /**
   * Returns when the former ACTIVE server stopped being writable. If it still may be, returns the
   * observation time while it is visible and otherwise the current time.
   */
  private long writesEndedAtNanos(ActivePosition last, long nowNanos) {
    if (last.fenced()) {
      return last.receivedAtNanos();
    }
    if (writesStoppedAtNanos != LeaseClock.NEVER
        && writesStoppedAtNanos >= last.receivedAtNanos()
        && !pairPeer.mayHaveServedAlone()) {
      return writesStoppedAtNanos;
    }
    return lastActiveVisible ? last.receivedAtNanos() : Math.max(nowNanos, last.receivedAtNanos());
  }

  // Acknowledged commits

  /**
   * Returns the acknowledged commits that a local server lacks when another local server was the
   * last writer under {@code rpo: zero}. In all other cases it reports no loss.
   *
   * <p>A position read while the writer could still commit proves nothing. A position read
   * afterwards, from the writer or its semi-sync replica, is complete (R20).
   */
  public WriteLoss missingAcknowledgedWrites(LocalServerState server) {
    Optional<ServerFacts> facts = server.facts();
    if (!topology.service().rpoZero()
        || !isLastWriterSite()
        || localPool.isLastWriter(server.address)) {
      return new WriteLoss.None();
    }
    if (isIntactSemiSyncReplica(facts)) {
      return new WriteLoss.None();
    }
    if (completeServers.isEmpty()) {
      return new WriteLoss.Unknown(noEvidenceReason.get());
    }
    GtidSet available =
        facts.map(GtidTracker::executedOrReceived).orElseGet(() -> GtidSet.parse(""));
    if (completeServers.stream()
        .anyMatch(
            observation ->
                available.contains(significantTransactions(observation.requireFacts())))) {
      return new WriteLoss.None();
    }
    return new WriteLoss.Known(
        significantTransactions(completeServers.getFirst().requireFacts())
            .transactionsMissingFrom(available));
  }

  /**
   * Returns whether membership in the in-sync set proves that a site has every acknowledged commit.
   * In pair mode without {@code rpo: zero}, a lone holder may have continued without the peer
   * knowing.
   */
  public static boolean isInSyncSetReliable(
      SiteSettings.Service service, boolean pairMode, int serversAtSite) {
    return service.rpoZero() || (service.semiSync() && !pairMode && serversAtSite == 1);
  }

  /** Returns whether the local server provably has every acknowledged commit. */
  public boolean hasAllAcknowledgedWrites(LocalServerState server) {
    return isInSyncSetReliable(
            topology.service(), pairPeer.pair().isPresent(), localPool.localServers().size())
        && lease.entry().inSyncSites().contains(topology.localSite())
        && !pairPeer.mayHaveServedAlone()
        && consistencyRisks(server).isEmpty()
        && missingAcknowledgedWrites(server) instanceof WriteLoss.None
        && isRelayLogIntact(server);
  }

  /**
   * Returns why the local server's rows may not match its position. For the last writer, only risks
   * that affect its own writes count.
   */
  public Map<ConsistencyRisk, String> consistencyRisks(LocalServerState server) {
    Map<ConsistencyRisk, String> risks = new TreeMap<>();
    server.facts().ifPresent(serverFacts -> risks.putAll(serverFacts.integrity().risks()));
    risks.remove(ConsistencyRisk.OLDER_COPY); // Recomputed below from the current position.
    if (isLastWriterSite() && localPool.isLastWriter(server.address)) {
      risks.keySet().removeIf(risk -> !risk.affectsOwnWrites());
    }
    if (lostTransactionCount(server.address) > 0) {
      risks.put(ConsistencyRisk.OLDER_COPY, Long.toString(lostTransactionCount(server.address)));
    }
    return risks;
  }

  /**
   * Returns whether everything that the server acknowledged is in its data or in the relay log with
   * which it joined the in-sync set (R15). Running threads do not prove this, because starting them
   * may have discarded that relay log.
   */
  public boolean isRelayLogIntact(LocalServerState server) {
    ServerFacts serverFacts = server.facts().orElse(null);
    if (serverFacts == null || isLastWriterSite()) {
      return serverFacts != null;
    }
    RelayLogId inSyncRelayLog = lease.entry().relayLog();
    return inSyncRelayLog.isKnown()
        ? serverFacts.integrity().relayLog().isContinuationOf(inSyncRelayLog)
        : serverFacts.isIoThreadStarted()
            || serverFacts.replication().filter(r -> r.applierRunning()).isPresent();
  }

  /**
   * Returns a final position that contains every acknowledged commit and that the server has
   * executed or received. Empty if there is none or the server was the last writer.
   */
  public Optional<GtidSet> requiredPosition(LocalServerState server) {
    GtidSet available =
        server
            .facts()
            .filter(serverFacts -> !localPool.isLastWriter(server.address))
            .map(GtidTracker::executedOrReceived)
            .orElse(null);
    return completeServers.stream()
        .filter(this::isFinalPosition)
        .map(observation -> significantTransactions(observation.requireFacts()))
        .filter(position -> available != null && available.contains(position))
        .findFirst();
  }

  /**
   * Returns whether the semi-sync replica's I/O thread must stop before the candidate is promoted.
   * If the old ACTIVE server merely refuses connections, that replica's position may still grow
   * (R20), so matching it is enough to claim the lease but not to promote. A candidate that is
   * itself the semi-sync replica needs no separate stop, because promotion stops its I/O thread.
   */
  public boolean needsSemiSyncReplicaStopped(LocalServerState candidate) {
    return !localPool.isLastWriter(candidate.address)
        && !isIntactSemiSyncReplica(candidate.facts())
        && !completeServers.stream().allMatch(this::isFinalPosition)
        && requiredPosition(candidate).isEmpty();
  }

  /**
   * Returns whether the writer has apparently crashed and the semi-sync replica has not reported
   * its position yet. Only a position read after the replica's I/O thread has stopped will allow
   * the promotion, so requesting the stop now saves a round trip.
   */
  public boolean willNeedSemiSyncReplicaStopped(LocalServerState candidate) {
    LocalServerState writer = lease.entry().writer().map(localPool::localServerOrNull).orElse(null);
    return writer != null
        && writer.fencedAtNanos() != LeaseClock.NEVER
        && writer.isFencedOnlyByRefusal()
        && writer.pollFailure() == PollFailure.REFUSED
        && inSyncRelayLog().isKnown()
        && missingAcknowledgedWrites(candidate) instanceof WriteLoss.Unknown;
  }

  /**
   * Returns whether the server can receive no more transactions from the last ACTIVE server. False
   * only if that local source is presumed fenced merely because it refuses connections, and this
   * replica's I/O thread is still started.
   */
  private boolean isFinalPosition(ServerObservation server) {
    LocalServerState writer = lease.entry().writer().map(localPool::localServerOrNull).orElse(null);
    return writer == null
        || !writer.isFencedOnlyByRefusal()
        || server.address().equals(writer.address)
        || !server.isIoThreadStarted();
  }

  /**
   * Returns a server from which the {@linkplain #missingAcknowledgedWrites missing commits} can be
   * fetched, preferring the current source.
   */
  public Optional<ServerAddress> findDonor(ServerFacts lacking) {
    GtidSet available = persistentStates.withAllLocalHarmlessGtids(lacking).significantExecuted();
    return completeServers.stream()
        .filter(
            observation ->
                observation.isReachable()
                    && observation.requireFacts().executed().contains(available))
        .filter(
            observation ->
                consistencyRisks(observation).isEmpty()
                    && !observation.requireFacts().integrity().isIncompleteSource())
        .map(ServerObservation::address)
        .min(Comparator.comparing(donor -> !lacking.hasSource(donor)));
  }

  /**
   * Returns whether the fence of the last local writer has failed, so that it may still be
   * writable. Applies only under {@code rpo: zero} with several local servers.
   */
  public boolean isWriterFenceUnanswered() {
    return writerFenceUnansweredSinceNanos() != LeaseClock.NEVER;
  }

  /**
   * Returns when the still failing fence of the last ACTIVE server began. Returns {@code
   * LeaseClock.NEVER} unless there is such a fence in a local pool of several servers under {@code
   * rpo: zero}.
   */
  private long writerFenceUnansweredSinceNanos() {
    LocalServerState server = lease.entry().writer().map(localPool::localServerOrNull).orElse(null);
    return server != null
            && topology.service().rpoZero()
            && localPool.localServers().size() > 1
            && isLastWriterSite()
            && server.fencedAtNanos() == LeaseClock.NEVER
            && server.fence.isPending()
            && !server.fence.lastFailure().isEmpty()
        ? server.fence.startedAtNanos()
        : LeaseClock.NEVER;
  }

  /**
   * Returns whether evidence of the acknowledged commits may still arrive, because the local writer
   * is not fenced yet or was fenced less than {@link #EVIDENCE_WAIT_NANOS} ago. A local successor
   * is preferred and is waited for that long.
   */
  public boolean isAwaitingEvidence(long nowNanos) {
    long fencedAtNanos = fencedAtNanos(lease.entry().writer().orElse(null));
    return fencedAtNanos == LeaseClock.NEVER || nowNanos - fencedAtNanos < EVIDENCE_WAIT_NANOS;
  }

  /**
   * Returns since when a local server is known to be fenced, or {@link LeaseClock#NEVER} if it may
   * still commit.
   */
  private long fencedAtNanos(@Nullable ServerAddress address) {
    LocalServerState server = localPool.localServerOrNull(address);
    return server == null ? LeaseClock.NEVER : server.fencedAtNanos();
  }

  /** Returns whether any server of this site accepted the last writes. */
  public boolean isLastWriterSite() {
    return lease.entry().wasLastWriter(topology.localSite());
  }

  /** Returns the union of the server's executed GTIDs and those received into its relay log. */
  public static GtidSet executedOrReceived(ServerFacts serverFacts) {
    return serverFacts
        .replication()
        .map(r -> serverFacts.executed().union(r.received()))
        .orElse(serverFacts.executed());
  }

  /**
   * Returns the executed or received transactions that another server needs in order to replace
   * this one.
   */
  public static GtidSet significantTransactions(ServerFacts serverFacts) {
    return serverFacts.excludeHarmless(executedOrReceived(serverFacts));
  }

  private void updateCompleteServers(StepContext step) {
    completeServers = List.of();
    ServerAddress writer = lease.entry().writer().orElse(null);
    List<PoolConfig.Member> localMembers = topology.service().pool().servers();
    if (writer == null
        || !topology.service().rpoZero()
        || !isLastWriterSite()
        || (localMembers.size() == 1 && localMembers.getFirst().address().equals(writer))) {
      return;
    }
    if (localMembers.stream().noneMatch(member -> member.address().equals(writer))) {
      String addressHint =
          " (if only the server's address changed, mpp takeover --force loses no data)";
      String removedText = ", the last writable server, is no longer in mpp.yml";
      boolean elsewhere =
          topology.service().pools().values().stream().anyMatch(pool -> pool.contains(writer));
      noEvidenceReason =
          elsewhere
              ? () -> writer + " at another site was being promoted and may have accepted writes"
              : () -> writer + removedText + (localMembers.size() == 1 ? addressHint : "");
      return;
    }
    long fencedAtNanos = fencedAtNanos(writer);
    long unansweredSinceNanos = writerFenceUnansweredSinceNanos();
    if (fencedAtNanos == LeaseClock.NEVER && unansweredSinceNanos == LeaseClock.NEVER) {
      noEvidenceReason = () -> writer + " may still be writable";
      return;
    }
    RelayLogId inSyncRelayLog = inSyncRelayLog();
    Optional<GtidSet> formerPosition = persistentStates.get(writer).lastActivePosition();
    List<ServerObservation> complete = new ArrayList<>();
    boolean relayLogRestarted = false;
    for (ServerObservation observation : directory.allObservations(step)) {
      boolean isInSyncReplica = isIntactSemiSyncReplica(observation.facts());
      relayLogRestarted |=
          !isInSyncReplica
              && observation.isReachable()
              && inSyncRelayLog.belongsTo(observation.address());
      boolean isComplete =
          fencedAtNanos == LeaseClock.NEVER
              // No other replica was assigned, and this one does not resume by itself.
              ? isInSyncReplica
                  && observation.polledAfterNanos() >= unansweredSinceNanos
                  && !observation.isIoThreadStarted()
                  && !observation.requireFacts().semiSync().replicaEnabled()
              : observation.polledAfterNanos() >= fencedAtNanos
                  && (observation.address().equals(writer)
                      ? observation.isReachable()
                          && observation.requireFacts().isReadOnly()
                          && stillHasPosition(observation, formerPosition)
                      : isInSyncReplica);
      if (isComplete) {
        complete.add(observation);
      }
    }
    completeServers = complete;
    String problem = relayLogRestarted ? "has started a new relay log" : "has not responded";
    noEvidenceReason =
        () ->
            inSyncRelayLog.isKnown()
                ? "the last semi-sync replica, "
                    + inSyncRelayLog.server()
                    + ", "
                    + problem
                    + " since its last ACK"
                : "only " + writer + " is known to have the latest writes";
  }

  /**
   * Returns the semi-sync replica's relay log, or unknown if this site knows that the recorded
   * in-sync set is wrong.
   */
  private RelayLogId inSyncRelayLog() {
    return inSyncSet.isInvalid() ? RelayLogId.UNKNOWN : lease.entry().relayLog();
  }

  /**
   * Returns whether the server still has the relay log that was recorded for the in-sync replica,
   * without a reset since then.
   */
  private boolean isIntactSemiSyncReplica(Optional<ServerFacts> facts) {
    return facts
        .filter(
            serverFacts -> serverFacts.integrity().relayLog().isContinuationOf(inSyncRelayLog()))
        .isPresent();
  }

  /**
   * Returns whether the server still has its stored position, which a restore or binary log reset
   * would have removed.
   */
  private static boolean stillHasPosition(ServerObservation observation, Optional<GtidSet> target) {
    return target
        .filter(w -> !executedOrReceived(observation.requireFacts()).contains(w))
        .isEmpty();
  }

  // Comparing candidates

  /**
   * Returns the candidates that lack transactions which another one has executed or received. Equal
   * or diverged candidates are left to pool priority. A replica is never ahead of its own source,
   * whatever the polls show.
   *
   * @param activeUnhealthySinceNanos earlier polls are ignored, because while the source is
   *     sending, a server can seem behind merely by being polled first
   */
  public Set<ServerAddress> findServersBehind(
      List<ServerObservation> candidates, long activeUnhealthySinceNanos, long nowNanos) {
    long earliestPollNanos =
        Math.max(activeUnhealthySinceNanos, nowNanos - 3 * topology.service().pollIntervalNanos());
    return findServersBehind(
        candidates.stream()
            .filter(
                observation ->
                    observation.facts().isPresent()
                        && observation.receivedAtNanos() >= earliestPollNanos)
            .toList());
  }

  /** Returns the servers whose position is a strict subset of another one's. */
  public static Set<ServerAddress> findServersBehind(List<ServerObservation> polled) {
    Set<ServerAddress> behind = new HashSet<>();
    for (ServerObservation observation : polled) {
      GtidSet ownPosition = comparablePosition(observation, polled);
      for (ServerObservation other : polled) {
        GtidSet otherPosition = comparablePosition(other, polled);
        if (other != observation
            && !other.hasSource(observation)
            && otherPosition.contains(ownPosition)
            && !ownPosition.contains(otherPosition)) {
          behind.add(observation.address());
        }
      }
    }
    return behind;
  }

  /**
   * Returns the server's position without harmless transactions. Received transactions count,
   * because they are applied before promotion.
   */
  private static GtidSet comparablePosition(
      ServerObservation observation, List<ServerObservation> polled) {
    GtidSet available =
        observation
            .requireFacts()
            .replication()
            .map(ServerFacts.ReplicationStatus::received)
            .orElse(observation.requireFacts().executed());
    for (ServerObservation other : polled) {
      available = other.requireFacts().excludeHarmless(available);
    }
    return available;
  }
}
