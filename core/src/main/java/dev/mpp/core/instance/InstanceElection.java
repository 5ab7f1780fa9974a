package dev.mpp.core.instance;

import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.ActingInstance;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.settings.SiteSettings;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides when this instance takes over from the site's other instance.
 *
 * <p>Only the lease store grants authority: an instance acts from when its own {@code
 * TakeOverInstance} is applied until another one is. The LAN group only determines how soon a
 * takeover is proposed:
 *
 * <pre>
 * acting instance on the LAN  in the lease store           this instance takes over
 * --------------------------  ---------------------------  ------------------------------------
 * handing over                any                          immediately
 * gone or restarted           silent for T                 if it has the other's state
 *                             silent for T + 1 s or 2 s    otherwise (first or second instance)
 * present                     silent for half a lease      yes; it cannot reach the store
 * gone                        renewing (LAN partition)     never
 * none has ever acted         any                          after T; the second instance later
 * </pre>
 *
 * <p>T is 1.5 renewal intervals plus 250 ms. Silence counts only while the local copy is current: a
 * command of this process must have been committed after the other instance's last one. An
 * unnecessary takeover is harmless, because the lease store makes it a clean handover.
 *
 * <p>Event-loop thread only.
 */
public final class InstanceElection {
  public enum Role {
    PASSIVE("PASSIVE"),
    ACTING("ACTING"),
    /** Makes no decisions or proposals, and keeps the dead-man locks until it is replaced. */
    HANDING_OVER("HANDING_OVER");

    private final String externalName;

    Role(String externalName) {
      this.externalName = externalName;
    }

    /** Returns the stable name used in the journal. */
    public String externalName() {
      return externalName;
    }

    @Override
    public String toString() {
      return externalName();
    }
  }

  private static final long SLACK_NANOS = 250_000_000L;
  private static final long RANK_DELAY_NANOS = 1_000_000_000L;
  private static final long TAKEOVER_RETRY_NANOS = 700_000_000L;
  private static final long HANDOVER_TIMEOUT_NANOS = 1_500_000_000L;

  /**
   * An instance that has committed nothing for this long cannot tell the other's silence from its
   * own lag.
   */
  private static final long MAX_AGE_NANOS = 1_500_000_000L;

  /** A longer gap between events means that the process was suspended. */
  private static final long SUSPENSION_THRESHOLD_NANOS = 1_000_000_000L;

  private final SiteId localSite;
  private final String incarnation;
  private final SiteSettings.InstancePair instancePair;
  private final LeaseTiming timing;

  private Role role = Role.PASSIVE;
  private ActingInstance acting = ActingInstance.NONE;
  private long highestKnownTerm;
  private boolean linkUp;
  private @Nullable InstanceHeartbeat lastHeartbeat;
  private long lastHeartbeatAtNanos = LeaseClock.NEVER;

  /** The newest heartbeat sent by the acting instance. */
  private @Nullable InstanceHeartbeat actingHeartbeat;

  private long actingHeartbeatAtNanos = LeaseClock.NEVER;
  private long lastActingCommandAtNanos = LeaseClock.NEVER;
  private final Map<ServiceName, Long> inSyncSequences = new HashMap<>();
  private @Nullable Inheritance inheritance;
  private long caughtUpAtNanos = LeaseClock.NEVER;
  private long nextTakeoverAtNanos = LeaseClock.NEVER;
  private long handoverDeadlineNanos = LeaseClock.NEVER;
  private long lastTickAtNanos = LeaseClock.NEVER;
  private long resumedAtNanos = LeaseClock.NEVER;

  public InstanceElection(SiteSettings config, SiteSettings.InstancePair instancePair) {
    this.localSite = config.localSite();
    this.incarnation = config.incarnation();
    this.instancePair = instancePair;
    this.timing = config.timing();
  }

  /**
   * What is known about the previously acting instance.
   *
   * @param heartbeat its newest heartbeat, if any
   * @param inSyncSequences the sequence of its last committed in-sync update for each service
   * @param lastCommandAtNanos when its last command was applied here
   */
  public record Inheritance(
      Optional<InstanceHeartbeat> heartbeat,
      Map<ServiceName, Long> inSyncSequences,
      long lastCommandAtNanos) {

    /**
     * Returns whether the heartbeat shows every server that the instance may have made writable. A
     * promotion first commits an in-sync update, and none is accepted after the takeover. If no
     * operation was in progress at the heartbeat and no update followed, no promotion can be in
     * progress now.
     */
    public boolean isComplete(ServiceName service) {
      return heartbeat.isPresent()
          && !heartbeat.get().busyServices().contains(service)
          && inSyncSequences.getOrDefault(service, 0L) <= heartbeat.get().lastProposalSequence();
    }
  }

  public Role role() {
    return role;
  }

  /** Returns whether this process is the site's standby instance. */
  public boolean isPassive() {
    return role == Role.PASSIVE;
  }

  /** Returns whether this instance is acting and may make decisions now. */
  public boolean isInControl(long nowNanos) {
    return role == Role.ACTING && !isResumingFromSuspension(nowNanos);
  }

  /**
   * Returns whether this acting instance was just suspended and is waiting briefly to catch up with
   * the lease store.
   */
  public boolean isResumingFromSuspension(long nowNanos) {
    return role == Role.ACTING
        && resumedAtNanos != LeaseClock.NEVER
        && nowNanos - resumedAtNanos < SUSPENSION_THRESHOLD_NANOS;
  }

  /** Detects a suspension of the process. Must be called for every event. */
  public void tick(long nowNanos) {
    if (lastTickAtNanos != LeaseClock.NEVER
        && nowNanos - lastTickAtNanos > SUSPENSION_THRESHOLD_NANOS) {
      resumedAtNanos = nowNanos;
    }
    lastTickAtNanos = nowNanos;
  }

  public void setLinkUp(boolean isUp) {
    linkUp = isUp;
  }

  /**
   * Stores the other instance's heartbeat and returns whether it is the newest one from an acting
   * instance.
   */
  public boolean recordHeartbeat(InstanceHeartbeat heartbeat, long nowNanos) {
    lastHeartbeat = heartbeat;
    lastHeartbeatAtNanos = nowNanos;
    if (heartbeat.acting() && heartbeat.term() >= acting.term()) {
      highestKnownTerm = Math.max(highestKnownTerm, heartbeat.term());
      if (actingHeartbeat == null
          || !actingHeartbeat.incarnation().equals(heartbeat.incarnation())
          || actingHeartbeat.view().sequence() <= heartbeat.view().sequence()) {
        actingHeartbeat = heartbeat;
        actingHeartbeatAtNanos = nowNanos;
        return true;
      }
    }
    return false;
  }

  /**
   * Takes the acting instance from a lease store snapshot and discards the heartbeat and timing
   * information gathered earlier.
   */
  public void onSnapshotRestored(ActingInstance restoredActing) {
    acting = restoredActing;
    // A snapshot does not show which in-sync updates followed the last heartbeat.
    actingHeartbeat = null;
    inSyncSequences.clear();
    caughtUpAtNanos = LeaseClock.NEVER;
    lastActingCommandAtNanos = LeaseClock.NEVER;
  }

  /**
   * Tracks the other instance's commands and changes of the acting instance. Called after the
   * leases have been updated.
   *
   * @param proposedLocally whether this process proposed the command
   */
  public void onCommandApplied(
      SiteEvent.LeaseCommandApplied event, boolean proposedLocally, long nowNanos) {
    ActingInstance newActing = event.newState().actingInstance(localSite);
    CommandOrigin origin = event.command().origin();
    if (!proposedLocally
        && origin.site().equals(localSite)
        && (acting.term() == 0 || origin.incarnation().equals(acting.incarnation()))) {
      lastActingCommandAtNanos = nowNanos;
      if (event.outcome() instanceof LeaseCommandResult.Accepted
          && event.command() instanceof LeaseCommand.SetInSyncSites update) {
        inSyncSequences.put(update.service(), origin.sequence());
      }
    }
    if (newActing.equals(acting)) {
      return;
    }
    if (newActing.incarnation().equals(incarnation)) {
      inheritance =
          new Inheritance(
              actingHeartbeat(),
              Map.copyOf(inSyncSequences),
              lastActingCommandAtNanos == LeaseClock.NEVER ? nowNanos : lastActingCommandAtNanos);
    } else {
      lastActingCommandAtNanos = nowNanos;
    }
    acting = newActing;
    highestKnownTerm = Math.max(highestKnownTerm, newActing.term());
    inSyncSequences.clear();
  }

  /** Records that a command which this process proposed at the given time was applied. */
  public void markCaughtUp(long proposedAtNanos, long nowNanos) {
    caughtUpAtNanos = LeaseClock.trackTrueSince(true, caughtUpAtNanos, nowNanos);
    if (proposedAtNanos >= resumedAtNanos) {
      resumedAtNanos = LeaseClock.NEVER;
    }
  }

  // Acting

  /**
   * Returns whether this instance still considers itself acting although the other has taken over.
   */
  public boolean isSuperseded() {
    return !isPassive() && (highestKnownTerm > acting.term() || !isRecordedAsActing());
  }

  /** Returns whether the lease store names this process as the instance that manages the site. */
  private boolean isRecordedAsActing() {
    return acting.incarnation().equals(incarnation);
  }

  /**
   * Returns whether this instance is passive and a current copy of the lease store names it as
   * acting.
   */
  public boolean mayStartActing(long freshSinceNanos, long nowNanos) {
    return isPassive()
        && isRecordedAsActing()
        && acting.term() >= highestKnownTerm
        && isStoreCurrent(freshSinceNanos, nowNanos);
  }

  /**
   * Returns whether the local lease store has caught up and was recently confirmed to be current.
   *
   * @param freshSinceNanos the time of that confirmation, or {@code LeaseClock.NEVER}
   */
  private boolean isStoreCurrent(long freshSinceNanos, long nowNanos) {
    return caughtUpAtNanos != LeaseClock.NEVER
        && freshSinceNanos != LeaseClock.NEVER
        && nowNanos - freshSinceNanos <= MAX_AGE_NANOS;
  }

  /**
   * Becomes the acting instance and returns the predecessor's state, or empty if this instance is
   * merely acting again.
   */
  public Optional<Inheritance> startActing() {
    role = Role.ACTING;
    Optional<Inheritance> inherited = Optional.ofNullable(inheritance);
    inheritance = null;
    return inherited;
  }

  public void becomePassive() {
    role = Role.PASSIVE;
    resumedAtNanos = LeaseClock.NEVER;
  }

  /** Returns whether the other instance could take over now. */
  public boolean isOtherInstanceReady(long nowNanos) {
    InstanceHeartbeat heartbeat = lastHeartbeat;
    return linkUp
        && heartbeat != null
        && heartbeat.ready()
        && !heartbeat.acting()
        && nowNanos - lastHeartbeatAtNanos <= MAX_AGE_NANOS;
  }

  public void beginHandover(long nowNanos) {
    role = Role.HANDING_OVER;
    handoverDeadlineNanos = nowNanos + HANDOVER_TIMEOUT_NANOS;
  }

  /**
   * Resumes acting if the other instance has not taken over in time.
   *
   * @return true only on the call that ends the handover
   */
  public boolean expireHandover(long nowNanos) {
    if (role == Role.HANDING_OVER && nowNanos >= handoverDeadlineNanos) {
      role = Role.ACTING;
      return true;
    }
    return false;
  }

  // Passive

  /**
   * Returns whether this passive instance has a current lease store and a recent heartbeat, so that
   * it could take over immediately.
   */
  public boolean isReadyToTakeOver(long freshSinceNanos, long nowNanos) {
    return isPassive()
        && isStoreCurrent(freshSinceNanos, nowNanos)
        && actingHeartbeat().isPresent()
        && nowNanos - actingHeartbeatAtNanos <= MAX_AGE_NANOS;
  }

  /** Returns why a takeover should be proposed now and starts the retry delay, or returns empty. */
  public Optional<String> pollTakeoverReason(long freshSinceNanos, long nowNanos) {
    if (!isPassive()
        || isRecordedAsActing()
        || !isStoreCurrent(freshSinceNanos, nowNanos)
        || nowNanos < nextTakeoverAtNanos) {
      return Optional.empty();
    }
    Optional<String> reason = findTakeoverReason(freshSinceNanos, nowNanos);
    if (reason.isPresent()) {
      nextTakeoverAtNanos = nowNanos + TAKEOVER_RETRY_NANOS;
    }
    return reason;
  }

  /**
   * Returns why this standby instance should take over the site now, or empty if it should keep
   * waiting.
   *
   * @param freshSinceNanos the latest time at which the local lease store is known to have been
   *     current
   */
  private Optional<String> findTakeoverReason(long freshSinceNanos, long nowNanos) {
    long silenceNanos = timing.renewIntervalNanos() * 3 / 2 + SLACK_NANOS;
    long silentSinceNanos = Math.max(lastActingCommandAtNanos, caughtUpAtNanos);
    if (acting.term() == 0) {
      long waitNanos = instancePair.first() ? silenceNanos : silenceNanos + 2 * RANK_DELAY_NANOS;
      return nowNanos - caughtUpAtNanos >= waitNanos
          ? Optional.of("no instance has been acting yet")
          : Optional.empty();
    }
    if (linkUp
        && actingHeartbeat().filter(InstanceHeartbeat::handingOver).isPresent()
        && nowNanos - actingHeartbeatAtNanos <= MAX_AGE_NANOS) {
      return Optional.of(instancePair.otherInstance() + " is handing over");
    }
    if (freshSinceNanos <= lastActingCommandAtNanos) {
      return Optional.empty();
    }
    if (linkUp
        && lastHeartbeat != null
        && lastHeartbeat.incarnation().equals(acting.incarnation())) {
      return nowNanos - silentSinceNanos >= timing.durationNanos() / 2
          ? Optional.of(
              instancePair.otherInstance()
                  + " is running, but its heartbeats do not reach the lease store")
          : Optional.empty();
    }
    long waitNanos =
        silenceNanos
            + (actingHeartbeat().isPresent()
                ? 0
                : instancePair.first() ? RANK_DELAY_NANOS : 2 * RANK_DELAY_NANOS);
    return nowNanos - silentSinceNanos >= waitNanos
        ? Optional.of(
            instancePair.otherInstance()
                + (linkUp ? " was restarted" : " is unreachable")
                + " and sends no heartbeats to the lease store")
        : Optional.empty();
  }

  /**
   * Returns the term of the site's acting instance, or 0 if no instance has acted yet. This is not
   * the Raft term.
   */
  public long term() {
    return acting.term();
  }

  // Status

  /** Returns the newest heartbeat of the instance that the lease store names as acting. */
  public Optional<InstanceHeartbeat> actingHeartbeat() {
    return Optional.ofNullable(actingHeartbeat)
        .filter(heartbeat -> heartbeat.incarnation().equals(acting.incarnation()));
  }

  public boolean isLinkUp() {
    return linkUp;
  }

  public Optional<InstanceHeartbeat> lastHeartbeat() {
    return Optional.ofNullable(lastHeartbeat);
  }

  public long lastHeartbeatAtNanos() {
    return lastHeartbeatAtNanos;
  }

  public String instance() {
    return instancePair.instance();
  }

  public String otherInstance() {
    return instancePair.otherInstance();
  }

  /** Returns whether this is the site's first instance, which holds the site's Raft vote. */
  public boolean isVoter() {
    return instancePair.first();
  }

  /**
   * Returns whether the other instance has the site's vote and is unreachable or unable to vote.
   */
  public boolean isSiteVoteMissing() {
    var otherStore = lastHeartbeat().flatMap(heartbeat -> heartbeat.view().leaseStore());
    return !isVoter()
        && (!linkUp
            || otherStore
                .filter(status -> status.appliedIndex() < 0 || !status.nonVotingReason().isEmpty())
                .isPresent());
  }

  /** Describes this instance's role and, for a standby instance, whether it is ready. */
  public String describe(boolean ready) {
    String readinessText = ready ? "; ready to take over" : "; not ready for immediate takeover";
    return isPassive() && acting.term() > 0 && !isRecordedAsActing()
        ? describe() + readinessText
        : describe();
  }

  /** Describes in one sentence which instance acts. */
  public String describe() {
    String instanceName = instancePair.instance();
    String other = instancePair.otherInstance();
    String actingText =
        " is the acting instance of %s (term %d)".formatted(localSite, acting.term());
    String noneActingText = instanceName + " is passive: " + localSite + " has no acting instance";
    return switch (role) {
      case ACTING ->
          instanceName
              + actingText
              + (linkUp
                  ? "; " + other + " is reachable"
                  : "; NO STANDBY INSTANCE: " + other + " is unreachable");
      case HANDING_OVER -> instanceName + " is handing over to " + other;
      case PASSIVE ->
          acting.term() == 0
              ? noneActingText + " yet"
              : isRecordedAsActing()
                  ? noneActingText + " until it has quorum"
                  : instanceName + " is passive, " + other + actingText;
    };
  }
}
