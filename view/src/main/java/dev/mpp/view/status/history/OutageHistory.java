package dev.mpp.view.status.history;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.ServerKey;
import dev.mpp.view.status.evidence.ActiveLocation;
import dev.mpp.view.status.evidence.ServiceEvidence;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Derives a history of faults and write outages from node snapshots, for status output and
 * notifications. {@link #update} is called several times per second. Conditions that predate the
 * first call have no known start. Thread-safe: this class's lock guards the trackers that it owns.
 *
 * <p>An outage ends when a server is writable again and the lease store confirms that. The start of
 * a switchover or a crash is observed, and {@link #onRoleChange} supplies the exact times. For
 * other faults, the duration is only a bound; see {@link Outage.Precision}.
 *
 * <p>Each site measures outages with its own clock and the views that it received, so the figures
 * differ between sites and each description names the observing site.
 *
 * <p>A site that was down or had no quorum takes the role changes and operator commands that it
 * missed from its peers' {@link ChangeHistory}, and labels them as late.
 */
public final class OutageHistory {
  /** Interval between scans of all servers. Outages are evaluated on every update. */
  private static final long FAULT_SCAN_INTERVAL_NANOS = 500_000_000L;

  private record ServiceHistory(OutageDetector detector, OutageLog log) {}

  private final Consumer<AppendJournal> journal;
  private final Map<ServiceName, ServiceHistory> histories = new HashMap<>();
  private final FaultTracker faults = new FaultTracker();
  private final ServerStateTracker serverStates = new ServerStateTracker();
  private final CatchUpWindow catchUp = new CatchUpWindow();
  private final SettingTracker settings = new SettingTracker();
  private final RoleChangeTracker roleChanges = new RoleChangeTracker();
  private final Map<SiteId, ChangeHistory> peerChanges = new LinkedHashMap<>();
  private CatchUpWindow.Phase phase = CatchUpWindow.Phase.BEHIND;
  private long lastUpdateNanos;
  private long lastUpdateWallMillis;
  private boolean initialized;
  private long lastScanAtNanos;

  /**
   * Creates an empty history.
   *
   * @param journal receives the summary entries; must not block
   */
  public OutageHistory(Consumer<AppendJournal> journal) {
    this.journal = journal;
  }

  /** Continues the history of the previous process. Call it before the first update. */
  public synchronized void restore(ChangeHistory stored) {
    settings.restore(stored);
    roleChanges.restore(stored);
  }

  /** Returns the history that the next process and the peers need. */
  public synchronized ChangeHistory changeHistory() {
    return new ChangeHistory(
        settings.settings(), roleChanges.writers(), settings.changes(), roleChanges.changes());
  }

  /** Returns a number that increases whenever {@link #changeHistory} changes. */
  public synchronized long changeVersion() {
    return settings.version() + roleChanges.version();
  }

  /** Replaces what is known about another site's history. */
  public synchronized void onPeerChanges(SiteId peer, ChangeHistory changes) {
    peerChanges.put(peer, changes);
  }

  /** Extracts failover causes and loss assessments. Called for every entry of the local journal. */
  public synchronized void onJournalEntry(AppendJournal entry) {
    settings.onJournalEntry(entry);
    if (!entry.service().isEmpty()) {
      historyOf(new ServiceName(entry.service())).detector().onJournalEntry(entry);
    }
  }

  /**
   * Receives the times of a failover or switchover, which the event loop measures more precisely
   * than {@link #update} can.
   *
   * @param startedAtNanos the monotonic time of the first failed poll, or at which a switchover
   *     paused writes
   */
  public synchronized void onRoleChange(
      ServiceName service, ActiveLocation to, long startedAtNanos, long endedAtNanos) {
    historyOf(service).detector().timer().onRoleChange(to, startedAtNanos, endedAtNanos);
  }

  /** Returns the duration of the last role change if it began after the given monotonic time. */
  public synchronized OptionalLong findRoleChangeNanos(ServiceName service, long afterNanos) {
    return historyOf(service).detector().timer().findRoleChangeNanos(afterNanos);
  }

  /**
   * Updates the history from a snapshot, and journals the faults and outages that started or ended.
   *
   * @param nowNanos current time on the monotonic clock that the snapshot uses
   */
  public void update(NodeSnapshot snapshot, long nowNanos, long wallMillis) {
    List<AppendJournal> entries = new ArrayList<>();
    synchronized (this) {
      lastUpdateNanos = nowNanos;
      lastUpdateWallMillis = wallMillis;
      phase = catchUp.update(snapshot, nowNanos);
      if (phase == CatchUpWindow.Phase.BEHIND) {
        roleChanges.onBehind();
      }
      entries.addAll(settings.update(snapshot, phase, peerChanges.values(), nowNanos, wallMillis));
      if (!initialized || nowNanos - lastScanAtNanos >= FAULT_SCAN_INTERVAL_NANOS) {
        entries.addAll(faults.update(snapshot, nowNanos));
        faults.servicesWithSplitBrain().forEach(service -> historyOf(service).log().onSplitBrain());
        serverStates.update(snapshot, nowNanos);
        lastScanAtNanos = nowNanos;
      }
      List<ServiceEvidence> services =
          snapshot.services().stream()
              .map(service -> new ServiceEvidence(snapshot, service, nowNanos))
              .toList();
      for (ServiceEvidence service : services) {
        findDetector(service.name()).ifPresent(detector -> detector.trackFailsafeMode(service));
      }
      // Without a quorum, the lease store may still be replaying old lease changes.
      if (snapshot.hasQuorum(nowNanos)) {
        services.forEach(service -> entries.addAll(updateOutages(service, wallMillis)));
      } else {
        histories.values().forEach(history -> history.detector().onQuorumMissing());
      }
      initialized = true;
    }
    entries.sort(Comparator.comparingLong(entry -> -entry.detail().ageNanos()));
    entries.forEach(journal);
  }

  /** Returns the journal entries for an outage that has ended and for corrected data losses. */
  private List<AppendJournal> updateOutages(ServiceEvidence evidence, long wallMillis) {
    if (evidence.snapshot().isObserveOnly(evidence.service())) {
      // Otherwise the time spent in observe mode would count as an outage.
      histories.remove(evidence.name());
      if (phase == CatchUpWindow.Phase.CURRENT) {
        roleChanges.forget(evidence.name());
      }
      return List.of();
    }
    ServiceHistory history = historyOf(evidence.name());
    List<AppendJournal> entries = new ArrayList<>();
    Optional<Outage> ended = history.detector().update(evidence, wallMillis);
    ended.ifPresent(outage -> entries.addAll(recordOutage(evidence, outage, wallMillis)));
    Optional<ActiveLocation> location = history.detector().lastLocation();
    if (location.isPresent()) {
      roleChanges.onWritable(evidence, location.get(), wallMillis);
      roleChanges
          .takeRestored(evidence.name(), evidence.nowNanos(), wallMillis)
          .forEach(history.log()::add);
    }
    if (phase == CatchUpWindow.Phase.CURRENT) {
      entries.addAll(recordMissedOutages(evidence, wallMillis));
    }
    history.log().expire(evidence.nowNanos());
    for (LossReport loss : history.log().correctLosses(evidence, history.detector().lastWriter())) {
      entries.add(JournalSummaries.ofLossCorrection(evidence.service(), loss));
    }
    return entries;
  }

  /** Returns the outage's journal entries, unless a peer may still report the outage's time. */
  private List<AppendJournal> recordOutage(
      ServiceEvidence evidence, Outage outage, long wallMillis) {
    boolean inferred = outage.source() == Outage.Source.INFERRED;
    List<AppendJournal> entries = new ArrayList<>();
    if (!inferred) {
      entries.add(JournalSummaries.ofOutage(outage));
    } else if (!outage.hasServerChanged()) {
      entries.add(JournalSummaries.ofMissedOutage(outage, evidence.nowNanos()));
    } else if (roleChanges.hasInferredChange(evidence.name())) {
      entries.addAll(recordMissedOutages(evidence, wallMillis));
    }
    historyOf(evidence.name()).log().add(outage);
    if (outage.hasServerChanged()) {
      roleChanges.onRoleChange(outage);
    }
    return entries;
  }

  /** Returns the journal entries for the role changes during this node's last absence. */
  private List<AppendJournal> recordMissedOutages(ServiceEvidence evidence, long wallMillis) {
    Optional<RoleChangeTracker.Missed> missed =
        roleChanges.closeGap(evidence, peerChanges.values(), wallMillis);
    missed.ifPresent(m -> historyOf(evidence.name()).log().addMissed(m.outages(), m.replaced()));
    return missed.stream()
        .flatMap(m -> m.outages().stream())
        .map(outage -> JournalSummaries.ofMissedOutage(outage, evidence.nowNanos()))
        .toList();
  }

  /**
   * Returns how long a server has been in its current state, or empty if the transition was not
   * observed.
   */
  public synchronized OptionalLong stateDurationMillis(
      SiteId site, ServiceName service, ServerAddress address, long nowNanos) {
    return serverStates.durationMillis(new ServerKey(site, service, address), nowNanos);
  }

  /** Returns how long a fault has lasted, or empty if it is not tracked or its start is unknown. */
  public synchronized OptionalLong faultDurationMillis(
      ServiceName service, Fault fault, long nowNanos) {
    if (fault.code() != FaultCode.SITE_MAINTENANCE) {
      return faults.durationMillis(service, fault, nowNanos);
    }
    long wallMillis = lastUpdateWallMillis + (nowNanos - lastUpdateNanos) / 1_000_000;
    return settings.findRestrictionWallMillis(fault.site()).stream()
        .map(sinceMillis -> Math.max(0, wallMillis - sinceMillis))
        .findFirst();
  }

  /**
   * Returns the time since the service was last known to be writable, or empty if that is unknown.
   */
  public synchronized OptionalLong outageDurationMillis(ServiceName service, long nowNanos) {
    return findDetector(service)
        .map(detector -> detector.timer().elapsedMillis(nowNanos))
        .orElse(OptionalLong.empty());
  }

  /** Returns the most recent finished outage. */
  public synchronized Optional<Outage> lastOutage(ServiceName service) {
    return Optional.ofNullable(histories.get(service)).flatMap(history -> history.log().last());
  }

  /** Returns the service's outages of the last hour, oldest first. */
  public synchronized List<Outage> outages(ServiceName service) {
    ServiceHistory history = histories.get(service);
    return history == null ? List.of() : history.log().list();
  }

  /**
   * Returns the outages of the last hour as one list per service, oldest first. Omits those from
   * before this process, for which other nodes have sent the notifications.
   */
  public synchronized List<List<Outage>> recentOutages() {
    return histories.values().stream()
        .map(
            history ->
                history.log().list().stream().filter(outage -> !outage.predatesProcess()).toList())
        .toList();
  }

  /** Discards all recorded outages, so that this node does not report them. */
  public synchronized void clearOutages() {
    histories.values().forEach(history -> history.log().clear());
  }

  /** Returns whether the lease store showed a renewal after the given monotonic time. */
  public synchronized boolean hasLeaseRenewedSince(ServiceName service, long sinceNanos) {
    return findDetector(service)
        .filter(detector -> detector.hasLeaseRenewedSince(sinceNanos))
        .isPresent();
  }

  /** Returns whether a switchover within the ACTIVE site has taken the role from its writer. */
  public synchronized boolean hasWriterSteppedDown(ServiceEvidence evidence) {
    return findDetector(evidence.name())
        .filter(detector -> detector.hasWriterSteppedDown(evidence))
        .isPresent();
  }

  private Optional<OutageDetector> findDetector(ServiceName service) {
    return Optional.ofNullable(histories.get(service)).map(ServiceHistory::detector);
  }

  private ServiceHistory historyOf(ServiceName service) {
    return histories.computeIfAbsent(
        service, _ -> new ServiceHistory(new OutageDetector(faults), new OutageLog()));
  }
}
