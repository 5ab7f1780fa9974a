package dev.mpp.core.service.network;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.pair.PairSnapshot;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.Optional;

/**
 * Pair mode: tracks what an unreachable peer may have done to the local ACTIVE server or concluded
 * about it. Event-loop thread only.
 */
public final class PairPeerTracker {
  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final SplitBrainTracker splitBrain;

  /** Whether the ACTIVE server stopped being writable while the peer was disconnected. */
  private boolean fencedWhileDisconnected;

  private boolean mayHaveServedAlone;

  private long lastWritableAtNanos = LeaseClock.NEVER;

  private Optional<PairSnapshot> pair = Optional.empty();

  public PairPeerTracker(ServiceContext context, SplitBrainTracker splitBrain) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.splitBrain = splitBrain;
  }

  /**
   * Returns whether the peer has been unreachable on all channels for so long that reach decides.
   */
  private boolean isDisconnected() {
    return pair.isPresent() && pair.get().disconnected();
  }

  /** Returns whether the peer is unreachable and so cannot agree to a claim. */
  public boolean isUnreachable() {
    return pair.isPresent() && !pair.get().peerReachable();
  }

  public void onActiveWritable(long nowNanos) {
    lastWritableAtNanos = nowNanos;
    mayHaveServedAlone = false;
  }

  public void onActiveFoundReadOnly() {
    fencedWhileDisconnected |= isDisconnected();
  }

  /** Stores the new pair status and journals any change in whether this site may take over. */
  public void onPairChanged(PairSnapshot snapshot, StepContext step) {
    Optional<String> before = claimBlocker();
    pair = Optional.of(snapshot);
    fencedWhileDisconnected &= !snapshot.peerReachable();
    mayHaveServedAlone =
        !snapshot.peerReachable()
            && (mayHaveServedAlone || snapshot.possiblyBehind().contains(topology.name()))
            && topology.otherSites().findAny().isPresent();
    Optional<String> after = claimBlocker();
    if (!before.equals(after)) {
      String message =
          after.map(reason -> "cannot take over: " + reason).orElse("can take over if needed");
      journal.append(step, JournalKind.PAIR, topology.localSite(), "", message);
    }
  }

  /**
   * Returns why the pool is FAIL regardless of its reach. The peer may have fenced the local
   * servers in order to take over, or proven that none is serving. This site therefore releases the
   * lease and claims it again only with the peer's agreement or its own proof.
   */
  public Optional<String> poolFailureReason() {
    return fencedWhileDisconnected
        ? Optional.of(
            "While the peer was unreachable, the ACTIVE server was fenced externally or"
                + " was unavailable for a full lease duration.")
        : Optional.empty();
  }

  /**
   * Fails the pool if no server has been writable for a lease duration while disconnected, because
   * the peer may have taken that as proof.
   */
  public void detectServiceGap(long nowNanos) {
    if (!lease.holdsLease(nowNanos)) {
      fencedWhileDisconnected = false;
      return;
    }
    fencedWhileDisconnected |=
        isDisconnected()
            && lease.entry().serving()
            && localPool.pool().active().isEmpty()
            && lastWritableAtNanos != LeaseClock.NEVER
            && nowNanos - lastWritableAtNanos > topology.config().timing().durationNanos();
  }

  /** Returns why the pair's lease store would refuse this site's claim now. */
  public Optional<String> claimBlocker() {
    return pair.flatMap(snapshot -> snapshot.claimBlocker(topology.name()));
  }

  /** Journals and records the period during which both sites may have been writable. */
  public void onSplitBrain(SiteEvent.SplitBrainDetected event, StepContext step) {
    String cause =
        event.forcedBy().isEmpty() ? "automatic failover" : "forced by " + event.forcedBy();
    String message =
        ("split brain: the other site took over while this site held the role (%s),"
                + " so both may have been writable %s. Writes made here in that period,"
                + " including acknowledged commits, are missing at the other site; list them"
                + " with mpp server errant")
            .formatted(cause, event.window());
    journal.append(
        step,
        JournalKind.SPLIT_BRAIN,
        topology.localSite(),
        event.ownEpoch(),
        event.peerEpoch(),
        message);
    splitBrain.record(event.window(), localPool.pool(), step);
  }

  /** Returns an alert while this site could not prove the loss of its peer as configured. */
  public Optional<NetworkAlert> independentPathAlert() {
    return pair.filter(PairSnapshot::independentPathsDown)
        .flatMap(_ -> topology.otherSites().findFirst())
        .map(
            peer ->
                new NetworkAlert(
                    NetworkAlert.Kind.INDEPENDENT_PATH_DOWN,
                    "it would not take over automatically if " + peer + " were lost",
                    Remedy.of(
                        "repair the independent-paths of "
                            + peer
                            + ", or correct them in mpp.yml")));
  }

  /** The status of the pair; empty outside pair mode. */
  public Optional<PairSnapshot> pair() {
    return pair;
  }

  /**
   * Returns whether the other site of the pair may have accepted writes while out of contact, so
   * that this site may lack them. The flag is cleared once a local server is writable.
   */
  public boolean mayHaveServedAlone() {
    return mayHaveServedAlone;
  }
}
