package dev.mpp.core.service.consistency;

import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.service.server.ActivePosition;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Records the positions of the current or last ACTIVE server from local polls and from its site's
 * views, and has each observation checked for unsent writes and older copies. Event-loop thread
 * only.
 *
 * <p>A position counts as final only if the server was read-only and cannot have been promoted
 * since. A position is dated by when its view was sent ({@link StepContext#earliestViewTimeNanos}),
 * not by when the view arrived.
 */
public final class ActivePositionTracker {
  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final PersistentServerStates persistentStates;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final ActivePositionHistory positionHistory;
  private final WritablePeriodTracker writablePeriod;
  private final OlderCopyDetector olderCopies;
  private final UnsentWriteDetector unsentWrites;

  /** The last processed observations of a site, if they included a writer. Compared by identity. */
  private @Nullable List<ServerObservation> lastWriterObservations;

  public ActivePositionTracker(
      ServiceContext context,
      ActivePositionHistory positionHistory,
      WritablePeriodTracker writablePeriod,
      OlderCopyDetector olderCopies,
      UnsentWriteDetector unsentWrites) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.persistentStates = context.persistentStates();
    this.ownership = context.ownership();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.positionHistory = positionHistory;
    this.writablePeriod = writablePeriod;
    this.olderCopies = olderCopies;
    this.unsentWrites = unsentWrites;
  }

  /** Processes the lease entry and the latest observations. Called in every evaluation. */
  public void update(StepContext step) {
    writablePeriod.update(step);
    LeaseEntry entry = lease.entry();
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
      if (entry.serving() || !ownership.isLastWriterSite()) {
        persistentStates.clearActivePositions(Optional.empty(), step);
      }
    }
    List<ServerObservation> servers = directory.observationsAt(site, step);
    if (servers == lastWriterObservations) {
      writablePeriod.markStillWritable();
      return; // Most events are not polls and leave the observations unchanged.
    }
    List<ServerObservation> usable = new ArrayList<>(servers);
    usable.removeIf(
        observation -> isLocal ? !observation.isReachable() : observation.facts().isEmpty());
    olderCopies.clearFinding();
    lastWriterObservations = null;
    for (ServerObservation observation : usable) {
      lastWriterObservations =
          recordObservation(observation, isLocal, step) ? servers : lastWriterObservations;
    }
    ActivePosition last = positionHistory.newestOrNull();
    // During replay, the lease entry names writers of the past.
    if (!olderCopies.hasFinding()
        && lease.isCaughtUp()
        && (last == null || !last.site().equals(site))) {
      findFencedLastWriter(usable)
          .ifPresent(observation -> recordReadOnlyPosition(observation, step));
    }
    writablePeriod.recordLastActiveVisible(
        last != null
            && usable.stream()
                .anyMatch(observation -> observation.address().equals(last.server())));
    if (!isLocal
        && !positionHistory.isEmpty()
        && positionHistory.newest().fenced()
        && writablePeriod.mayHaveBeenPromotedSince(positionHistory.newest(), step)) {
      positionHistory.markNewestUnfenced();
    }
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
      unsentWrites.detectUnsentWrites(observation, step);
      recordPosition(observation, false, step);
      writablePeriod.markStillWritable();
      if (isLocal) {
        olderCopies.saveActivePosition(observation.address(), step);
      }
      return true;
    }
    unsentWrites.detectUnloggedWrites(observation, step);
    ActivePosition last = positionHistory.newestOrNull();
    boolean isOlderCopy = olderCopies.checkServer(observation, isLocal, step);
    if (!isOlderCopy
        && last != null
        && last.server().equals(observation.address())
        && readOnly
        && !(last.fenced() && observation.isIoThreadStarted())) {
      recordReadOnlyPosition(observation, step);
    }
    return false;
  }

  /**
   * Records the position of a former ACTIVE server that was read-only at its last successful poll.
   * If later polls have failed, the view repeats old facts, and the server may have been promoted
   * and have committed in between. The position is then final only if it was already recorded as
   * final and the server cannot have been promoted since.
   */
  private void recordReadOnlyPosition(ServerObservation observation, StepContext step) {
    ActivePosition last = positionHistory.newestOrNull();
    if (observation.pollFailure().isEmpty()) {
      recordPosition(observation, true, step);
    } else if (last == null || !last.server().equals(observation.address())) {
      positionHistory.append(observation, LeaseClock.NEVER, false);
    } else if (!last.executed().equals(observation.requireFacts().executed())) {
      positionHistory.append(observation, last.earliestSentAtNanos(), false);
    } else if (writablePeriod.wasPromotingAgainSince(last)) {
      positionHistory.markNewestUnfenced();
    }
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
    positionHistory.append(observation, earliestSentAtNanos, fenced);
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
}
