package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.SimClock;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.chaos.sim.base.SimTransactionLog;
import dev.mpp.chaos.sim.base.WritePeriod;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.AckWaits;
import dev.mpp.core.model.BinlogProblem;
import dev.mpp.core.model.CommitDelay;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ReplicationIntegrity;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.ReplicationStatus.ErrorKind;
import dev.mpp.core.model.RestartPosition;
import dev.mpp.core.model.SemiSyncAckMode;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.SemiSyncStatusBuilder;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.core.model.Vitals;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A simplified model of a MariaDB server with one replication source, based on the measurements in
 * MYSQL.md. Client writes and replication between two events are computed lazily by {@link
 * SimService}. Simulation thread only.
 */
final class SimServer {
  private static final long MS = SimWorld.MS;
  private static final long EVENT_PERIOD_NANOS = 1_000 * MS;
  private static final long NET_TIMEOUT_NANOS = 8_000 * MS;

  /** Polls report a heartbeat commit that waits for an ACK after this time at the latest. */
  private static final long ACK_WAIT_DETECTION_NANOS = 8_000 * MS;

  private static final int CLIENTS = 8;
  private static final long GTID_JUMP = 1_000_000;

  /**
   * The time within which a running MPP node reacts to an unknown replica by removing the other
   * site from the in-sync set.
   */
  static final long UNKNOWN_REPLICA_DETECTION_NANOS = 5_000 * MS;

  final ServerAddress address;

  /** The address in the form in which replicas report their source. */
  private final String name;

  final int id;
  final int site;
  final SimService service;
  final SimTransactionLog log = new SimTransactionLog();
  final SimFailsafe failsafe;
  private final SimWorld world;
  private final SimRandom random;
  private final SimClock clock;
  private final long eventPhaseNanos;

  @Nullable SimServer source;

  /** A firewall answers every MPP node with a TCP reset; clients and replicas are not affected. */
  boolean rejectsMpp;

  /** A firewall drops the packets of every MPP node; clients and replicas are not affected. */
  boolean dropsMpp;

  /** A firewall resets the connections of replicas. */
  boolean rejectsReplicas;

  /** Whether the host of a server that is down does not answer at all. */
  boolean poweredOff;

  /** Whether the server counts as frozen because a fence hook has disabled its switch port. */
  private boolean disconnected;

  boolean up = true;
  boolean frozen;
  private long frozenAtNanos;
  private long thawedAtNanos;

  /**
   * Whether the server was suspended while writable, so that it may serve clients until its own
   * timers fire.
   */
  boolean resumedWritable;

  boolean readOnly = true;

  /** MySQL's {@code read_only} without {@code super_read_only}: administrators can write. */
  private boolean writableByAdministrators;

  boolean ioThreadStarted;
  boolean ioThreadConnected;

  /** Identifies the I/O thread's connection, which survives a freeze and a short link failure. */
  long connectionId;

  private long sourceContactNanos;

  /**
   * The semi-sync replica setting in {@code my.cnf}. The runtime value is reset to it at each
   * start.
   */
  private final boolean acksEnabledInOptionFile;

  private boolean acksEnabled;

  /**
   * The semi-sync replica setting when the current connection was made, which is the value that the
   * source uses.
   */
  private boolean acksEnabledAtConnect;

  /**
   * The source of the single session that sends ACKs although the variable is off, or null. The
   * session survives a freeze and a short link failure, but not a restart of the source.
   */
  private @Nullable SimServer ackSessionSource;

  private long ackSessionBootCount;
  private long ackSessionContactNanos;
  private long ackSessionStartNanos;

  /** The source's log position when the ACK session began. Only later transactions trigger ACKs. */
  private long ackSessionStartPosition;

  /** Whether attempts to connect as the semi-sync replica fail, which polls do not reveal. */
  boolean ackSessionFails;

  /** Whether the server reports its I/O thread as stopped while the thread is still running. */
  private boolean falselyReportsStopped;

  /** When the transactions in flight from the source arrive. */
  private long arrivalNanos;

  private long inFlightPosition;
  private long arrivedPosition;
  private SimHeartbeatLog inFlightHeartbeats = SimHeartbeatLog.EMPTY;
  private SimHeartbeatLog arrivedHeartbeats = SimHeartbeatLog.EMPTY;

  boolean sqlThreadRunning;
  boolean semiSync;

  /** {@code Rpl_semi_sync_master_no_tx}. */
  long releasedCommits;

  long bootCount = 1;

  private int replicationStarts;

  /**
   * The number of executed transactions. The rest of the log is only received and is lost in a
   * crash.
   */
  long applied;

  /** The log position up to which local commits have been acknowledged or never will be. */
  long acked;

  /** The position in the source's log up to which this server has received transactions. */
  private long received;

  /** Whether a {@code SET read_only} is still pending, which blocks promotion. */
  boolean fencePending;

  /**
   * Makes promotions fail immediately for a reason that polls do not show. {@code
   * promotionFailsLate} fails them after clients are admitted.
   */
  boolean promotionFailsEarly;

  boolean promotionFailsLate;

  /** Makes promotions run out of time before they change anything. */
  boolean promotionTimesOut;

  /**
   * How far the injected bug sets the clock back, which delays the event scheduler by the same
   * amount.
   */
  private static final long CLOCK_SET_BACK_NANOS = 60_000_000_000L;

  /**
   * When the lock's session expires unless refreshed; {@code Long.MIN_VALUE} if there is no
   * session.
   */
  private long lockUntilNanos = Long.MIN_VALUE;

  private long lockSession;

  /**
   * Until this time the dead-man switch ignores a missing lock; {@code Long.MIN_VALUE} if it never
   * does.
   */
  private long toleratedUntilNanos = Long.MIN_VALUE;

  /**
   * In single-site mode, the dead-man switch ignores a missing lock while one of these replicas is
   * connected.
   */
  private @Nullable List<SimServer> continuityReplicas;

  private long replicaCheckValidUntilNanos = Long.MIN_VALUE;

  private boolean eventScheduled;
  private long nextWriteNanos;
  private @Nullable WritePeriod writePeriod;

  /** The epoch of the last promotion, as recorded by the canary. */
  long epoch;

  /** Until this time disk writes hang, which blocks commits and fences. */
  private long diskHangEndNanos;

  private long diskHangStartNanos;

  /** How a stall of the commits appears to MPP. */
  enum Stall {
    /** The server reports a full disk. */
    DISK_FULL,
    /** The disk provably hangs. A fence disconnects the clients, and takes effect with the thaw. */
    HUNG,
    /** The fence's own statements hang too, so clients continue to write briefly after the thaw. */
    HUNG_WITH_FENCE,
    /** SQL cannot tell the stall from a large commit. */
    AMBIGUOUS
  }

  private Stall stall = Stall.AMBIGUOUS;

  /**
   * Whether the source's binary log was reset, so that equal GTIDs may denote different
   * transactions.
   */
  private boolean hasAmbiguousGtids;

  /** What an administrator last wrote between a restart and a promotion, or null. */
  private @Nullable WritePeriod restartWrites;

  /** Whether those writes are in the current binary log file, and no promotion follows them. */
  private boolean showsRestartWrites;

  private boolean binlogDisabled;

  /** Whether clients have written without the binary log since the last promotion. */
  private boolean wroteUnlogged;

  /**
   * Whether a transaction was skipped manually. This stays visible, whereas a filter is visible
   * only while set.
   */
  private boolean skipped;

  private boolean filterEnabled;

  /** The risk that polls report as the cause of a corrupt row, or null. */
  private @Nullable ConsistencyRisk damage;

  /** Whether replication is delayed by one hour. */
  private boolean delayed;

  /** Until this time the SQL thread is applying one transaction and cannot be stopped. */
  private long busyUntilNanos;

  /** The data before a backup was restored, or null if none was restored. */
  private @Nullable SimTransactionLog logBeforeRestore;

  /** The GTIDs from before a restore or a crash, which an injected bug keeps reporting. */
  private @Nullable GtidSet falselyReportedGtids;

  /** When an unknown replica began sending ACKs; {@code Long.MAX_VALUE} if there is none. */
  private long unknownReplicaSinceNanos = Long.MAX_VALUE;

  /** When a configured replica last sent an ACK to this server. */
  private long knownReplicaAckNanos;

  /** The number of managed semi-sync replicas at the last poll. */
  private int lastKnownReplicaCount;

  private long promotedAtNanos;

  /** Since when every poll has found commits without ACKs; {@code Long.MAX_VALUE} otherwise. */
  private long withoutAcksSinceNanos = Long.MAX_VALUE;

  /** Whether strict mode was configured when the server became writable. */
  private boolean promotedInStrictMode;

  /** Whether the next replicated transaction will be skipped. */
  private boolean skipsNext;

  /**
   * For each write period, the first transaction whose rows are missing although its GTID is
   * counted.
   */
  private final Map<Integer, Long> firstMissingRows = new HashMap<>();

  /**
   * The missing transactions that are also absent from this server's binary log. {@code
   * inheritedGaps} holds those of the current source.
   */
  private final Map<Integer, Long> firstUnlogged = new HashMap<>();

  private final Map<Integer, Long> inheritedGaps = new HashMap<>();

  /**
   * Whether MPP promoted or adopted the server, so that it fences itself when the lock is not held.
   */
  private boolean deadManArmed;

  /**
   * Creates a running, read-only server.
   *
   * @param acksEnabled whether {@code my.cnf} enables semi-sync ACKs
   */
  SimServer(
      SimWorld world,
      SimService service,
      ServerAddress address,
      int id,
      int site,
      boolean acksEnabled) {
    this.acksEnabledInOptionFile = acksEnabled;
    this.acksEnabled = acksEnabled;
    this.world = world;
    this.random = world.randomStream("servers");
    this.service = service;
    this.address = address;
    this.name = address.toString();
    this.id = id;
    this.site = site;
    this.clock = world.newClock();
    this.eventPhaseNanos = random.nanosBetweenMillis(0, 1000);
    this.failsafe = new SimFailsafe(world, this);
  }

  boolean isWritable() {
    return up && !frozen && !readOnly;
  }

  /** Adds the values that change with this server's availability, role or replication. */
  void captureState(List<Object> state) {
    Collections.addAll(
        state,
        up,
        bootCount,
        frozen,
        frozenAtNanos,
        readOnly,
        promotedAtNanos,
        isDiskHung(),
        diskHangStartNanos,
        semiSync,
        ioThreadStarted,
        ioThreadConnected,
        connectionId,
        sqlThreadRunning,
        rejectsMpp,
        dropsMpp,
        rejectsReplicas,
        poweredOff,
        unknownReplicaSinceNanos,
        lacksRows(),
        filterEnabled,
        delayed,
        binlogDisabled,
        isApplyingLargeTransaction(),
        ackSessionSource != null);
  }

  boolean isResponsive() {
    return up && !frozen;
  }

  /** Returns whether the server is up, and was neither frozen nor stalled within the duration. */
  boolean hasBeenHealthyFor(long durationNanos) {
    return isResponsive()
        && Math.max(thawedAtNanos, diskHangEndNanos) < world.time.now() - durationNanos;
  }

  // Process lifecycle

  void crash() {
    if (!up) {
      return;
    }
    service.catchUp();
    if (readOnly || !semiSync) {
      acked = log.total();
    }
    up = false;
    disconnected = false;
    frozen = false;
    resumedWritable = false;
    bootCount++;
    releasedCommits = 0;
    showsRestartWrites = false;
    binlogDisabled = false;
    busyUntilNanos = 0;
    ackSessionSource = null;
    falselyReportsStopped = false;
    ioThreadStarted = false;
    ioThreadConnected = false;
    sqlThreadRunning = false;
    semiSync = false;
    fencePending = false;
    lockUntilNanos = Long.MIN_VALUE;
    log.truncate(applied);
    connectionId++;
    failsafe.onCrashed();
    service.notifyChecker(this);
  }

  /**
   * Starts the server read-only with replication stopped, and truncates the unacknowledged tail of
   * its log.
   */
  void boot() {
    if (up) {
      return;
    }
    service.catchUp();
    up = true;
    poweredOff = false;
    acksEnabled = acksEnabledInOptionFile;
    boolean writable =
        world.bugs.isEnabled(InjectedBug.BOOTS_WRITABLE) && !readOnly && deadManArmed;
    readOnly = true;
    writableByAdministrators = false;
    if (world.bugs.isEnabled(InjectedBug.TRUNCATION_UNSEEN)) {
      falselyReportedGtids = executed();
    }
    log.truncate(acked);
    applied = log.total();
    if (writable) {
      promote(epoch);
    }
    service.notifyChecker(this);
  }

  void freeze() {
    if (isResponsive()) {
      service.catchUp();
      frozen = true;
      frozenAtNanos = world.time.now();
      service.notifyChecker(this);
    }
  }

  /** Cuts a running server off from clients, replicas and nodes until {@link #thaw}. */
  void disconnect() {
    freeze();
    disconnected = true;
  }

  boolean isDisconnected() {
    return disconnected;
  }

  /** Resumes a frozen server and schedules any pending fence and the next dead-man check. */
  void thaw() {
    if (!frozen) {
      return;
    }
    if (disconnected && isDiskHung()) {
      world.time.at(diskHangEndNanos, this::thaw); // It cannot be made read-only earlier.
      return;
    }
    boolean several =
        service.servers.size() > 2 && world.deployment.rpoZero() && world.deployment.managed();
    if (several && acksEnabledInOptionFile && !hidesAcks()) {
      // Assumption A14. The simulated option files violate it, and MPP corrects only reachable
      // servers.
      setAcksEnabled(false);
    }
    service.catchUp();
    thawedAtNanos = world.time.now();
    frozen = false;
    resumedWritable = !readOnly && !world.bugs.isEnabled(InjectedBug.SERVER_FREEZES);
    if (world.time.now() - frozenAtNanos > 1000 * MS) {
      lockUntilNanos =
          Math.min(lockUntilNanos, world.time.now() + random.nanosBetweenMillis(0, 100));
    }
    if (disconnected) {
      disconnected = false;
      fence(); // Assumption A16: the server is read-only before it is connected again.
    }
    service.notifyChecker(this);
    if (fencePending) {
      world.time.after(random.nanosBetweenMillis(0, 20), this::fence);
    }
    scheduleDeadManEvent(Math.max(world.time.now(), lockUntilNanos));
  }

  // Administrator mistakes and disk faults

  /** The clients send no writes for the given time. */
  void pauseClients(long nanos) {
    service.catchUp();
    nextWriteNanos = Math.max(nextWriteNanos, world.time.now() + nanos);
  }

  boolean isDiskHung() {
    return world.time.now() < diskHangEndNanos;
  }

  void hangDisk(long durationNanos) {
    hangDisk(durationNanos, random.pick(List.of(Stall.values())));
  }

  /** Returns whether a fence has disconnected the clients and waits only for the disk. */
  boolean isQuiesced() {
    return isWritable()
        && isDiskHung()
        && stall == Stall.HUNG
        && fencePending
        && resumedWritable
        && semiSync;
  }

  void hangDisk(long durationNanos, Stall appearance) {
    // A pending fence keeps its effect if the hang is extended.
    stall = isDiskHung() ? stall : appearance;
    service.catchUp();
    diskHangStartNanos = world.time.now();
    diskHangEndNanos = diskHangStartNanos + durationNanos;
    if (!world.bugs.isEnabled(InjectedBug.PENDING_FENCE_LEAKS)) {
      nextWriteNanos = Math.max(nextWriteNanos, diskHangEndNanos);
    }
  }

  /** Simulates {@code sql_slave_skip_counter} or an equivalent on a replica. */
  void skipNextTransaction() {
    service.catchUp();
    skipsNext = true;
  }

  /**
   * Crashes and restarts the server with a row that differs from the source.
   *
   * @param reportedRisk the risk that polls will report; null restarts the server without the risky
   *     setting and corrupts nothing
   */
  void crashAndCorruptRow(@Nullable ConsistencyRisk reportedRisk) {
    crash();
    if (reportedRisk != null && applied > 0) {
      int period = log.periodAt(applied - 1);
      firstMissingRows.merge(period, log.countInPeriod(period, applied) - 1, Math::min);
    }
    damage = reportedRisk;
    boot();
  }

  /** Enables or disables a replication filter that makes the server omit rows. */
  void setFilterEnabled(boolean on) {
    service.catchUp();
    filterEnabled = on;
  }

  /**
   * Enables or disables delayed replication, during which received transactions are not applied.
   */
  void setDelayed(boolean on) {
    if (on != delayed) {
      service.catchUp();
      delayed = on;
    }
  }

  /** Occupies the SQL thread with the next transaction, as a table without a primary key would. */
  void startLargeTransaction(long durationNanos) {
    service.catchUp();
    busyUntilNanos = world.time.now() + durationNanos;
  }

  boolean isApplyingLargeTransaction() {
    return world.time.now() < busyUntilNanos && sqlThreadRunning && applied < log.total();
  }

  /** Replaces the data with a backup that lacks the latest transactions. */
  void restoreBackup(long missingTransactions) {
    service.catchUp();
    GtidSet previous = executed();
    crash();
    logBeforeRestore = new SimTransactionLog();
    logBeforeRestore.copyFrom(log, log.total());
    falselyReportedGtids = world.bugs.isEnabled(InjectedBug.OLDER_UNSEEN) ? previous : null;
    log.truncate(Math.max(0, log.total() - missingTransactions));
    acked = log.total();
    boot();
  }

  /**
   * Returns to the data from before a restore, unless the server has since been promoted or caught
   * up.
   */
  void undoRestore() {
    SimTransactionLog previous = logBeforeRestore;
    logBeforeRestore = null;
    if (previous != null && readOnly && previous.total() > log.total()) {
      world.log("FAULT " + address + " is restored to its earlier data");
      boolean wasUp = up;
      crash();
      log.copyFrom(previous, previous.total());
      acked = log.total();
      if (wasUp) {
        boot();
      }
    }
  }

  /** Connects or disconnects a simulated replica that is not in MPP's configuration. */
  void setUnknownReplica(boolean on) {
    service.catchUp();
    unknownReplicaSinceNanos = on ? world.time.now() : Long.MAX_VALUE;
  }

  /** Returns since when all ACKs have come from the unknown replica, which must be attached. */
  long onlyUnknownAcksSinceNanos() {
    return Math.max(Math.max(knownReplicaAckNanos, promotedAtNanos), unknownReplicaSinceNanos);
  }

  boolean hasUnknownReplica() {
    return unknownReplicaSinceNanos != Long.MAX_VALUE;
  }

  /**
   * Completes waiting commits on an unknown replica's ACK. They carry no guarantee, and are hidden
   * from the checker, until MPP has had time to remove the other site from the in-sync set.
   */
  void receiveUnknownReplicaAck() {
    if (hasUnknownReplica() && semiSync && isWritable()) {
      long since = Math.max(unknownReplicaSinceNanos, promotedAtNanos);
      // An isolated site of a pair cannot notify its peer before its lease expires.
      boolean canNotifyPeer = world.pair == null || world.uplinks.isUplinkUp(site);
      if (canNotifyPeer
          && world.sites[site].hasObservedAsActiveFor(this, UNKNOWN_REPLICA_DETECTION_NANOS)
          && world.time.now() - since >= UNKNOWN_REPLICA_DETECTION_NANOS) {
        acknowledgeCommits(log.total());
      } else {
        acked = log.total();
      }
    }
  }

  /** Strict mode is guaranteed only from the first promotion after it was configured. */
  void onStrictModeChanged() {
    promotedInStrictMode = false;
  }

  long promotedAtNanos() {
    return promotedAtNanos;
  }

  /**
   * Simulates {@code RESET MASTER} on a writable server, which restarts its GTID sequence.
   *
   * @param disableBinlog whether to commit without a binary log until the next restart instead
   */
  void resetBinlog(boolean disableBinlog) {
    service.catchUp();
    WritePeriod before = writePeriod;
    if (!isWritable() || before == null) {
      return;
    }
    long last = log.lastSequence();
    acknowledgeCommits(semiSync ? acked : log.total());
    binlogDisabled = disableBinlog && !world.bugs.isEnabled(InjectedBug.RESET_UNSEEN);
    if (disableBinlog
        || world.bugs.isEnabled(
            InjectedBug.RESET_UNSEEN)) { // Polls see no discontinuity in the GTIDs.
      WritePeriod newPeriod = new WritePeriod(world.nextWritePeriod(), id, last + 1);
      writePeriod = newPeriod;
      // Replicas do not request GTIDs that they already have.
      service.servers.stream()
          .filter(s -> s != this)
          .forEach(s -> s.firstMissingRows.put(newPeriod.number(), 0L));
    } else {
      log.reset();
      failsafe.replaceLog(SimHeartbeatLog.EMPTY);
      writePeriod = new WritePeriod(world.nextWritePeriod(), id, 1);
    }
    for (SimServer s : service.servers) {
      s.hasAmbiguousGtids |= s != this;
      s.updateConnection();
    }
  }

  /**
   * Disables the binary log of a writable server whose node is down. Clients keep writing until the
   * next run of the dead-man event has fenced the server.
   */
  void loseBinlogUnattended() {
    if (isWritable()) {
      resetBinlog(true);
      wroteUnlogged = true;
      long boot = bootCount;
      world.time.at(nextEventRunNanos(world.time.now()), () -> selfFence(boot));
    }
  }

  /** Writes on the restarted, read-only server, as the event of an administrator does. */
  void writeAfterRestart(int transactions) {
    restartWrites = new WritePeriod(world.nextWritePeriod(), id, log.lastSequence() + 1);
    showsRestartWrites = true;
    log.add(restartWrites, transactions);
    applied = log.total();
    acked = applied;
  }

  /** Returns what the preparation of a promotion reports about writes since the restart. */
  Optional<RestartPosition> restartPosition() {
    return Optional.ofNullable(restartWrites)
        .filter(_ -> showsRestartWrites && !world.bugs.isEnabled(InjectedBug.RESTART_WRITES_UNSEEN))
        .map(writes -> Map.of(new MariaDbGtidSet.Stream(0, id), writes.firstSequence() - 1))
        .map(kept -> new RestartPosition(id, new MariaDbGtidSet(kept)));
  }

  /** Returns whether {@code mpp.binlog_failure} has a valid row, which the fence writes. */
  boolean hasRecordedUnloggedWrites() {
    return wroteUnlogged && readOnly;
  }

  /**
   * Marks local replicas as lacking this server's skipped rows, now that the site has detected them
   * (assumption A13).
   */
  void propagateDetectedGaps() {
    for (SimServer s : service.servers) {
      if (s.source == this && s.site == site) {
        s.inheritedGaps.forEach(
            (period, first) -> s.firstMissingRows.merge(period, first, Math::min));
      }
    }
  }

  /** Returns whether the server must be reseeded before it can be a standby again. */
  boolean lacksRows() {
    return !firstMissingRows.isEmpty() || hasAmbiguousGtids;
  }

  /** Stops the server, replaces its data with the other server's and starts it. */
  void reseedFrom(SimServer other) {
    crash();
    service.catchUp();
    log.copyFrom(other.log, other.applied);
    failsafe.replaceLog(other.failsafe.executed);
    applied = log.total();
    acked = applied;
    firstMissingRows.clear();
    firstUnlogged.clear();
    inheritedGaps.clear();
    skipsNext = false;
    skipped = false;
    filterEnabled = false;
    damage = null;
    wroteUnlogged = false;
    hasAmbiguousGtids = false;
    logBeforeRestore = null;
    falselyReportedGtids = null;
    boot();
  }

  /**
   * Counts the transactions of one write period that this server has applied, stopping at the first
   * transaction whose rows were skipped or lost.
   *
   * @param period identifies one interval during which a single server was writable
   */
  long countIntactTransactions(int period) {
    long logged = log.countInPeriod(period, applied);
    return Math.min(logged, firstMissingRows.getOrDefault(period, Long.MAX_VALUE));
  }

  // Dead-man switch

  /**
   * Sets the lock's session and expiry. {@code Long.MAX_VALUE} means that the session is refreshed
   * continuously.
   */
  void lock(long session, long untilNanos) {
    if (up) {
      lockSession = session;
      lockUntilNanos = untilNanos;
      if (untilNanos != Long.MAX_VALUE) {
        scheduleDeadManEvent(untilNanos);
      }
    }
  }

  /** Returns whether the session with this ID currently holds the dead-man lock. */
  boolean isLockedBy(long session) {
    return lockSession == session && world.time.now() < lockUntilNanos;
  }

  /**
   * Suspends the dead-man switch until the given time. This survives a restart, which is read-only,
   * and ends with a promotion.
   */
  void tolerateMissingLock(long untilNanos) {
    toleratedUntilNanos = untilNanos;
    scheduleDeadManEvent(lockUntilNanos);
  }

  /** Converts a duration on this server's clock to true time. */
  long toTrueNanos(long durationNanos) {
    return clock.toTrueDuration(durationNanos);
  }

  /** Returns the time from the last refresh until the lock's session expires. */
  long lockTimeoutNanos() {
    return clock.toTrueDuration(world.deployment.lockTimeoutNanos());
  }

  /** Returns whether any session currently holds the dead-man lock. */
  boolean isLocked() {
    return world.time.now() < lockUntilNanos;
  }

  /** Schedules the dead-man event for its first run after {@code from}, in true nanoseconds. */
  private void scheduleDeadManEvent(long from) {
    if (eventScheduled || readOnly || !deadManArmed || from == Long.MAX_VALUE) {
      return;
    }
    eventScheduled = true;
    world.time.at(nextEventRunNanos(Math.max(from, world.time.now())), this::runDeadManEvent);
  }

  /** Returns the true time of the dead-man event's first run after the given true time. */
  long nextEventRunNanos(long afterNanos) {
    long local = clock.toLocalTime(afterNanos) - eventPhaseNanos;
    return clock.toTrueTime(
        (Math.floorDiv(local, EVENT_PERIOD_NANOS) + 1) * EVENT_PERIOD_NANOS + eventPhaseNanos);
  }

  private void runDeadManEvent() {
    eventScheduled = false;
    if (!isWritable()) {
      return; // The event is rescheduled when the server resumes or is promoted.
    }
    if (isLocked()) {
      scheduleDeadManEvent(lockUntilNanos);
    } else if (world.time.now() < toleratedUntilNanos || checkContinuityReplicas()) {
      scheduleDeadManEvent(world.time.now()); // The exemption may end early, so check every second.
    } else if (failsafe.hasPermit()) {
      world.checker.checkPermitIsRecorded(this, world.time.now());
      scheduleDeadManEvent(world.time.now());
    } else if (!world.bugs.isEnabled(InjectedBug.DEAD_MAN_LIES)) {
      long boot = bootCount;
      long killSessionsNanos =
          random.oneIn(4) ? random.nanosBetweenMillis(0, 950) : random.nanosBetweenMillis(0, 100);
      long clockDelayNanos =
          world.bugs.isEnabled(InjectedBug.CLOCK_SET_BACK) ? CLOCK_SET_BACK_NANOS : 0;
      long replicaCheckNanos = continuityReplicas == null ? 0 : 2_000 * MS;
      world.time.after(
          killSessionsNanos + clockDelayNanos + replicaCheckNanos, () -> selfFence(boot));
    }
  }

  /**
   * Lets a writable server stay writable without MPP, based on the connections of the given
   * replicas.
   *
   * @return false if the server is read-only
   */
  boolean enableContinuity(List<SimServer> replicas) {
    continuityReplicas = readOnly ? null : replicas;
    return !readOnly;
  }

  /**
   * Returns whether single-site continuity keeps the server writable. Every 5 s this kills the
   * replicas' sessions and checks that one reconnects.
   */
  private boolean checkContinuityReplicas() {
    List<SimServer> replicas = continuityReplicas;
    if (replicas == null || replicas.isEmpty() || world.time.now() < replicaCheckValidUntilNanos) {
      return replicas != null;
    }
    service.catchUp();
    replicas.stream()
        .filter(s -> s.ackSessionSource == this)
        .forEach(s -> s.ackSessionSource = null);
    if (replicas.stream().anyMatch(s -> s.source == this && s.isConnectedToSource())) {
      replicaCheckValidUntilNanos = world.time.now() + 5_000 * MS;
    }
    return world.time.now() < replicaCheckValidUntilNanos;
  }

  /**
   * Fences the server on behalf of its dead-man switch, or reschedules the check if the server is
   * frozen.
   *
   * @param boot the boot count when the fence was scheduled; a restart cancels the fence
   */
  private void selfFence(long boot) {
    if (boot == bootCount && isWritable()) {
      world.log("dead-man switch fences " + address);
      world.needlessFences.onFenceStarted(
          this,
          world.sites[site].isAlive()
              ? "dead-man switch"
              : "dead-man switch, while the node was down or frozen");
      fence();
    } else if (frozen) {
      scheduleDeadManEvent(world.time.now());
    }
  }

  // Statements

  /**
   * Makes the server read-only and kills client sessions, so waiting commits are never
   * acknowledged. A hung disk delays the fence.
   */
  void fence() {
    if (isResponsive() && isDiskHung()) {
      service.catchUp();
      fencePending = true;
      // No new transaction can start, and running ones wait for the disk.
      resumedWritable = !readOnly;
      long boot = bootCount;
      if (world.bugs.isEnabled(InjectedBug.STALL_DISABLES_SEMI_SYNC)) {
        world.time.at(diskHangEndNanos, () -> waitForReplicas(false));
      }
      world.time.at(
          diskHangEndNanos + (stall == Stall.HUNG_WITH_FENCE && semiSync ? 500 * MS : 0),
          () -> {
            if (boot == bootCount && fencePending) {
              fence();
            }
          });
    } else if (isResponsive()) {
      service.catchUp();
      readOnly = true;
      writableByAdministrators = false;
      resumedWritable = false;
      fencePending = false;
      acked = log.total();
      failsafe.onFenced();
      service.notifyChecker(this);
    }
  }

  void fenceExceptAdministrators() {
    fence();
    writableByAdministrators = true;
  }

  boolean isReadOnlyForAll() {
    return readOnly && !writableByAdministrators;
  }

  void killLock() {
    lock(lockSession, world.time.now());
    notifyLockLost();
  }

  /** Tells the site that it must acquire the dead-man lock again. */
  void notifyLockLost() {
    world.nodesAt(world.sites[site]).forEach(node -> node.executor.lock(address).onSessionLost());
  }

  /** Breaks the lock sessions of the site's nodes without telling the server. */
  void breakLockSessions() {
    world
        .nodesAt(world.sites[site])
        .forEach(node -> node.executor.lock(address).onFirewallReject());
  }

  /** Sets whether the server rejects the logins of its site's pollers. */
  void setAccessDenied(boolean on) {
    for (SimSite node : world.nodesAt(world.sites[site])) {
      node.poller(address).ifPresent(poller -> poller.setAccessDenied(on));
    }
  }

  /** Makes the server writable, arms its dead-man switch and starts client writes. */
  void promote(long inEpoch) {
    service.catchUp();
    world.needlessFences.onPromoting(this);
    epoch = inEpoch;
    promotedAtNanos = world.time.now();
    promotedInStrictMode = world.isStrict(this);
    logBeforeRestore = null;
    deadManArmed = true;
    toleratedUntilNanos = Long.MIN_VALUE;
    failsafe.disable();
    continuityReplicas = null;
    readOnly = false;
    writableByAdministrators = false;
    wroteUnlogged = false;
    hasAmbiguousGtids = false; // This server's data is now authoritative.
    ioThreadStarted = false;
    ioThreadConnected = false;
    writeGtidJump(inEpoch);
    nextWriteNanos = world.time.now() + random.nanosBetweenMillis(0, 30);
    service.notifyChecker(this);
    if (restartWrites != null) {
      // Clients can now read these rows, so every later ACTIVE server must have them.
      int period = restartWrites.number();
      world.checker.recordAcknowledged(
          this, period, log.countInPeriod(period, applied), world.time.now());
    }
    scheduleDeadManEvent(lockUntilNanos);
  }

  /** Starts client writes without a dead-man switch, as before MPP was installed. */
  void startUnmanagedWrites() {
    readOnly = false;
    writePeriod = new WritePeriod(world.nextWritePeriod(), id, log.lastSequence() + 1);
    nextWriteNanos = world.time.now();
    world.checker.recordPreexistingWriter(this, world.time.now());
    world.answerObserver.onServerChanged(this);
  }

  /** Disarms the dead-man switch without changing whether the server is writable. */
  void release() {
    deadManArmed = false;
    failsafe.disable();
  }

  /** Returns whether the dead-man switch or a fence could make the server read-only. */
  boolean isFenceable() {
    return deadManArmed || isResponsive();
  }

  /** Returns whether clients have ever written to the server. */
  boolean hasClients() {
    return writePeriod != null;
  }

  /** Sends an operator's takeover command to this server's site. */
  void requestTakeover() {
    world.log("COMMAND an operator chooses " + address);
    world.sites[site].dispatch(
        new SiteEvent.OperatorTakeover(service.name, "ann", "the data to keep"));
  }

  /** Sends {@code mpp failover} to this server's site. */
  void requestFailover() {
    world.log("COMMAND mpp failover at the site of " + address);
    world.sites[site].dispatch(new SiteEvent.OperatorFailover(service.name, "ann", "stalled"));
  }

  /** Simulates a replica that was never made read-only and whose clients only read. */
  void disableReadOnly() {
    readOnly = false;
    world.checker.recordPreexistingWriter(this, world.time.now());
    world.answerObserver.onServerChanged(this);
  }

  /**
   * Puts a writable server under MPP's control.
   *
   * @return false if the server is read-only
   */
  boolean adopt(long inEpoch) {
    service.catchUp();
    if (readOnly) {
      return false;
    }
    epoch = inEpoch;
    promotedAtNanos = world.time.now();
    deadManArmed = true;
    failsafe.disable();
    if (writePeriod == null) {
      acked = applied; // Crash recovery never truncates what a former replica has committed.
    }
    world.checker.recordAdoption(this, world.time.now());
    scheduleDeadManEvent(lockUntilNanos);
    return true;
  }

  /**
   * Writes the transaction that precedes every promotion. It skips sequence numbers so that GTIDs
   * truncated by a restart are never reused.
   */
  void writeGtidJump(long inEpoch) {
    service.catchUp();
    failsafe.replaceLog(failsafe.executed);
    log.truncate(applied);
    showsRestartWrites = false;
    long next = log.lastSequence() + 1;
    if (world.bugs.isEnabled(InjectedBug.REUSED_GTIDS)) {
      writePeriod = new WritePeriod(world.nextWritePeriod(), id, next);
    } else {
      writePeriod = new WritePeriod(world.nextWritePeriod(), id, next + GTID_JUMP + inEpoch);
      log.add(writePeriod, 1);
      applied = log.total();
    }
    acked = log.total();
  }

  /**
   * Applies the whole relay log.
   *
   * @return false if replication is delayed or busy with a large transaction
   */
  boolean applyAll() {
    service.catchUp();
    if (delayed || isApplyingLargeTransaction()) {
      return false;
    }
    if (world.bugs.isEnabled(InjectedBug.LOST_RELAY)) {
      log.truncate(applied);
    }
    failsafe.executed = failsafe.received;
    applied = log.total();
    return true;
  }

  void replicateFrom(SimServer from) {
    service.catchUp();
    if (isApplyingLargeTransaction()) {
      stopIoThread(); // The statement waits for the SQL thread until it times out.
      return;
    }
    replicationStarts++;
    inheritedGaps.clear();
    ackSessionSource = null;
    falselyReportsStopped = false;
    source = from;
    ioThreadStarted = true;
    ioThreadConnected = false;
    sqlThreadRunning = true;
    connectionId++;
    log.truncate(applied); // MariaDB discards the relay log if both threads were stopped.
    failsafe.replaceLog(failsafe.executed);
  }

  /** Starts the stopped replication threads with the current source. */
  void startReplication() {
    SimServer from = source;
    if (from != null && !ioThreadStarted && isApplyingLargeTransaction()) {
      ioThreadStarted = true; // The SQL thread keeps running and the relay log is retained.
    } else if (from != null && !ioThreadStarted) {
      replicateFrom(from);
    } else if (!sqlThreadRunning) {
      service.catchUp();
      replicationStarts++;
      sqlThreadRunning = true;
    }
  }

  /** Stops both replication threads without leaving an error, as an administrator would. */
  void stopReplication() {
    stopIoThread();
    sqlThreadRunning = false;
  }

  void handleStopIoThreadCommand() {
    falselyReportsStopped = world.bugs.isEnabled(InjectedBug.IO_THREAD_CONTINUES);
    if (!falselyReportsStopped) {
      stopIoThread();
    }
  }

  void stopIoThread() {
    service.catchUp();
    connectionId++;
    ackSessionSource = null;
    falselyReportsStopped = false;
    ioThreadStarted = false;
    ioThreadConnected = false;
  }

  void setSemiSync(SiteCommand.SetSemiSync command) {
    switch (command.action()) {
      case UNBLOCK_COMMITS -> {
        service.catchUp();
        if (command.replicaPosition().orElseThrow().hasReached(executed())) {
          releaseWaitingCommits();
        }
      }
      case ON, OFF -> waitForReplicas(command.isEnabling());
      case RESTART -> {
        waitForReplicas(false);
        waitForReplicas(true);
      }
      case DISCONNECT_REPLICAS -> {
        service.catchUp();
        failsafe.onReplicasDisconnected();
        service.servers.stream()
            .filter(s -> s.ackSessionSource == this)
            .forEach(s -> s.ackSessionSource = null);
      }
    }
  }

  /** Enables or disables waiting for semi-sync ACKs. Disabling releases the waiting commits. */
  void waitForReplicas(boolean on) {
    service.catchUp();
    semiSync = on;
    if (!on) {
      releaseWaitingCommits();
    }
  }

  /** Acknowledges the waiting commits without an ACK, as MariaDB also does after KILL QUERY. */
  void releaseWaitingCommits() {
    service.catchUp();
    if (isWritable()) {
      failsafe.killWaitingHeartbeat();
      releasedCommits += log.total() - acked;
      acknowledgeCommits(log.total());
    }
  }

  // Activity between events

  /**
   * Generates the client writes up to the current time.
   *
   * @param promptAcks whether semi-sync ACKs arrive promptly; if not, each client of a semi-sync
   *     source blocks after one commit
   */
  void simulateClientWrites(boolean promptAcks) {
    long now = world.time.now();
    if (!isWritable() || now < nextWriteNanos || writePeriod == null) {
      return;
    }
    long intervalNanos = world.deployment.writeIntervalNanos();
    long n = (now - nextWriteNanos) / intervalNanos + 1;
    nextWriteNanos += n * intervalNanos;
    if (isWaitingForAcks() && !promptAcks) {
      // New commits cannot unblock the server once two commit groups are waiting.
      int limit =
          service.servers.stream().anyMatch(SimServer::hasMissedWaitingCommits) ? 2 : CLIENTS;
      n = Math.clamp(limit - (log.total() - acked), 0, n);
    }
    log.add(writePeriod, n);
    applied = log.total();
    if (!isWaitingForAcks()) {
      acknowledgeCommits(log.total());
    }
  }

  private boolean isWaitingForAcks() {
    return semiSync
        && !world.bugs.isEnabled(InjectedBug.EARLY_ACK)
        && !(isDiskHung() && world.bugs.isEnabled(InjectedBug.PENDING_FENCE_LEAKS));
  }

  /**
   * Acknowledges the first {@code upTo} transactions of the log to clients and reports them to the
   * checker.
   */
  private void acknowledgeCommits(long upTo) {
    if (upTo > acked) {
      acked = upTo;
      WritePeriod s = writePeriod;
      if (s != null && up) {
        if (promotedInStrictMode && world.isStrict(this)) {
          world.checker.checkStrictAcknowledgement(
              this, s.number(), log.countInPeriod(s.number(), upTo), world.time.now());
        }
        world.checker.recordAcknowledged(
            this, s.number(), log.countInPeriod(s.number(), upTo), world.time.now());
      }
    }
  }

  /** Returns whether the I/O thread has been connected since the last event. */
  boolean isConnectedToSource() {
    SimServer s = source;
    return s != null && canReach(s) && s.canServe(this);
  }

  /** Returns whether this server's I/O thread is started and can connect to the given source. */
  private boolean canReach(SimServer s) {
    return isResponsive()
        && ioThreadStarted
        && s.up
        && !s.rejectsReplicas
        && world.net.canConnect(s.site, site);
  }

  /** Returns whether the source lacks this server's position and answers with error 1236. */
  private boolean isRejectedAsDiverged() {
    SimServer s = source;
    return s != null && canReach(s) && !s.canServe(this);
  }

  /** Returns whether the binary log contains the position from which the replica would continue. */
  private boolean canServe(SimServer replica) {
    long position = log.positionOf(replica.log);
    return position >= 0
        && position <= applied
        && failsafe.executed.contains(replica.failsafe.received);
  }

  /**
   * Updates the I/O thread's connection state and resets per-connection state after a reconnect.
   */
  void updateConnection() {
    boolean before = ioThreadConnected;
    ioThreadConnected = isConnectedToSource();
    SimServer s = ackSessionSource;
    if (s != null) {
      long now = world.time.now();
      ackSessionContactNanos = frozen || ioThreadConnected && before ? now : ackSessionContactNanos;
      ackSessionSource =
          s.bootCount == ackSessionBootCount && now - ackSessionContactNanos < NET_TIMEOUT_NANOS
              ? s
              : null;
    }
    if (ioThreadConnected && !before) {
      acksEnabledAtConnect = acksEnabled;
      arrivalNanos = Long.MIN_VALUE;
      arrivedPosition = 0;
      inFlightPosition = 0;
      arrivedHeartbeats = SimHeartbeatLog.EMPTY;
      inFlightHeartbeats = SimHeartbeatLog.EMPTY;
      connectionId += world.time.now() - sourceContactNanos < NET_TIMEOUT_NANOS ? 0 : 1;
    }
    sourceContactNanos = ioThreadConnected || frozen ? world.time.now() : sourceContactNanos;
  }

  /**
   * Starts or reconnects the I/O thread with {@code rpl_semi_sync_slave_enabled} set according to
   * the mode.
   */
  void startReplication(SemiSyncAckMode ackMode, Runnable startThreads) {
    boolean always =
        world.bugs.isEnabled(InjectedBug.ALL_REPLICAS_ACKNOWLEDGE)
            || (ackMode == SemiSyncAckMode.ONCE
                && world.bugs.isEnabled(InjectedBug.UNLISTED_ACKNOWLEDGES));
    setAcksEnabled(
        always
            || (ackMode == SemiSyncAckMode.UNCHANGED
                ? acksEnabled
                : ackMode == SemiSyncAckMode.ALWAYS));
    ackSessionSource = ackMode == SemiSyncAckMode.UNCHANGED ? ackSessionSource : null;
    startThreads.run();
    SimServer from = source;
    if (ackMode == SemiSyncAckMode.ONCE
        && !ackSessionFails
        && from != null
        && isConnectedToSource()) {
      connectionId++;
      ackSessionSource = from;
      ackSessionStartPosition = from.log.positionOf(log);
      ackSessionBootCount = from.bootCount;
      ackSessionStartNanos = world.time.now();

      ackSessionContactNanos = world.time.now();
    } else if (ackMode == SemiSyncAckMode.ONCE) {
      stopIoThread();
    }
  }

  /** Changes the semi-sync replica setting until the next restart, and reconnects if it changed. */
  private void setAcksEnabled(boolean on) {
    service.catchUp();
    if (on != acksEnabled) {
      acksEnabled = on;
      ioThreadConnected = false;
      connectionId++;
      updateConnection();
    }
  }

  /**
   * Returns whether the other server counts this one as a semi-sync client, even if it is
   * unreachable.
   */
  boolean isSemiSyncClientOf(SimServer other) {
    return ackSessionSource == other || (sendsAcksTo(other) && !hidesAcks());
  }

  /**
   * Returns whether the ACK session is too new to be counted. MariaDB reports a connection while
   * the source is still closing the previous session.
   */
  boolean isAckSessionNotYetCounted() {
    return ackSessionSource != null && world.time.now() - ackSessionStartNanos < 400 * SimWorld.MS;
  }

  /** Returns whether an injected bug conceals that the server sends ACKs on every connection. */
  private boolean hidesAcks() {
    return service.servers.size() > 2
        && (world.bugs.isEnabled(InjectedBug.ALL_REPLICAS_ACKNOWLEDGE)
            || world.bugs.isEnabled(InjectedBug.UNLISTED_ACKNOWLEDGES));
  }

  /** Returns whether commits on the other server complete once this server has received them. */
  boolean sendsAcksTo(SimServer other) {
    return ioThreadConnected
        && (acksEnabledAtConnect || ackSessionSource == other)
        && source == other;
  }

  /**
   * Returns whether all waiting commits arrived before the ACK session, so that none gets an ACK.
   */
  boolean hasMissedWaitingCommits() {
    SimServer s = ackSessionSource;
    return s != null && s.acked < s.log.total() && s.log.total() <= ackSessionStartPosition;
  }

  boolean hasFastLinkToSource() {
    SimServer s = source;
    return s != null && world.net.extraLatencyNanos(s.site, site) == 0;
  }

  /** Advances the transfer from the source and returns the log position that has arrived. */
  private long advanceArrivedPosition(SimServer from) {
    long now = world.time.now();
    long latencyNanos = world.net.extraLatencyNanos(from.site, site);
    if (latencyNanos == 0) {
      arrivedHeartbeats = from.failsafe.executed;
      arrivalNanos = Long.MIN_VALUE;
      return from.applied;
    }
    if (now >= arrivalNanos) {
      arrivedPosition = inFlightPosition;
      inFlightPosition = from.applied;
      arrivedHeartbeats = inFlightHeartbeats;
      inFlightHeartbeats = from.failsafe.executed;
      arrivalNanos = now + latencyNanos;
    }
    return arrivedPosition;
  }

  /**
   * Receives the source's executed transactions, except those in flight, then acknowledges and
   * applies them.
   */
  void replicate() {
    SimServer s = source;
    if (!ioThreadConnected || s == null || s.frozen || isDiskHung()) {
      // Another server may be waiting to fetch these transactions from here.
      if (service.servers.size() > 2 && isResponsive() && !isDiskHung()) {
        apply();
      }
      return;
    }
    long from = s.log.positionOf(log);
    long arrived = advanceArrivedPosition(s);
    long to = arrived - (random.oneIn(4) ? random.nextInt(3) : 0);
    if (from >= 0 && to > from) {
      for (Map.Entry<Integer, Long> gap : s.firstUnlogged.entrySet()) {
        if (log.countInPeriod(gap.getKey(), log.total()) <= gap.getValue()) {
          inheritedGaps.merge(gap.getKey(), gap.getValue(), Math::min);
        }
      }
      recordReusedGtid(s, from);
      log.append(s.log, from, to);
      received = to;
    } else {
      received = Math.max(from, 0);
    }
    if (received >= arrived) { // A heartbeat follows the transactions before it.
      failsafe.received = failsafe.received.union(arrivedHeartbeats);
    }
    if (sendsAcksTo(s)) {
      s.failsafe.onReplicaAcknowledges(this);
    }
    if (sendsAcksTo(s)
        && s.semiSync
        && s.isWritable()
        && (ackSessionSource == null || received > ackSessionStartPosition)) {
      s.knownReplicaAckNanos = world.time.now();
      s.acknowledgeCommits(Math.min(received - (random.oneIn(4) ? 1 : 0), s.log.total()));
    }
    apply();
  }

  /**
   * Records missing rows if this server's last GTID denotes a different client transaction on the
   * source, which replication then never sends.
   */
  private void recordReusedGtid(SimServer from, long position) {
    if (position == 0 || log.total() == 0 || hasAmbiguousGtids) {
      return;
    }
    int period = from.log.periodAt(position - 1);
    boolean hasNoGap =
        world.bugs.isEnabled(InjectedBug.REUSED_GTIDS)
            || (from.restartWrites != null && from.restartWrites.number() == period);
    long gapTransactions = hasNoGap ? 0 : 1;
    if (period != log.periodAt(log.total() - 1)
        && from.log.countInPeriod(period, position) > gapTransactions) {
      firstMissingRows.put(period, 0L);
    }
  }

  /**
   * Simulates the SQL thread applying some or all of the relay log, and records any rows omitted by
   * a filter or skip.
   */
  private void apply() {
    long behind = log.total() - applied;
    if (sqlThreadRunning && behind > 0 && !delayed && !isApplyingLargeTransaction()) {
      if (skipsNext || filterEnabled) {
        skipped |= skipsNext;
        skipsNext = false;
        int period = log.periodAt(applied);
        firstMissingRows.merge(period, log.countInPeriod(period, applied), Math::min);
        firstUnlogged.merge(period, log.countInPeriod(period, applied), Math::min);
      }
      applied += random.nextInt(3) > 0 ? behind : random.nextInt((int) Math.min(behind, 9));
    }
    if (sqlThreadRunning && !delayed && applied == log.total()) {
      failsafe.executed = failsafe.received;
    }
  }

  // Poll results

  /**
   * Returns the relay log identity, which changes whenever the server or its replication starts.
   */
  private RelayLogId relayLog() {
    return world.bugs.isEnabled(InjectedBug.LOST_RELAY_UNSEEN)
        ? RelayLogId.UNKNOWN
        : new RelayLogId(
            bootCount,
            ioThreadStarted ? "r" + replicationStarts : "",
            sqlThreadRunning ? "a" + replicationStarts : "");
  }

  /**
   * Returns the executed GTID set that the server reports, which an injected fault can overstate.
   */
  GtidSet executed() {
    GtidSet gtids = failsafe.executed.addTo(log.gtids(applied));
    GtidSet previous = falselyReportedGtids;
    return previous != null && previous.contains(gtids) ? previous : gtids;
  }

  /**
   * Returns the reported reason why replication omitted rows, or an empty string if there is none.
   */
  private String skippedRowsReason() {
    return world.bugs.isEnabled(InjectedBug.SKIP_UNSEEN)
        ? ""
        : filterEnabled
            ? "replicate_ignore_db=shop"
            : skipped || skipsNext ? "a transaction was skipped manually" : "";
  }

  /** Returns the facts that result from mistaking a server that denies access for a fenced one. */
  ServerFacts emptyFencedFacts() {
    return ServerFactsBuilder.builder()
        .version("sim")
        .access(WriteAccess.NOBODY)
        .executed(GtidSet.parse(""))
        .semiSync(SemiSyncStatus.OFF)
        .deadMan(DeadManStatus.of(true))
        .build();
  }

  /**
   * Counts the semi-sync clients. By assumption A13, an unknown replica appears as an extra client
   * even if a known one left at the same time.
   */
  int countSemiSyncClients() {
    boolean visible =
        hasUnknownReplica() && !world.bugs.isEnabled(InjectedBug.UNKNOWN_REPLICA_UNSEEN);
    boolean justCame = visible && world.time.now() - unknownReplicaSinceNanos < 2_000 * MS;
    lastKnownReplicaCount =
        Math.max(service.countSemiSyncReplicas(this), justCame ? lastKnownReplicaCount : 0);
    return lastKnownReplicaCount + (visible ? 1 : 0);
  }

  ServerFacts facts() {
    service.catchUp();
    var replication = Optional.of(replication());
    return ServerFactsBuilder.builder()
        .version("sim")
        .access(WriteAccess.ofReadOnly(isReadOnlyForAll()))
        .executed(executed())
        .semiSync(semiSyncStatus())
        .deadMan(DeadManStatus.of(stalledMillis() < 5_000))
        .replication(replication)
        .build()
        .withApplicationsRefused(readOnly)
        .withIntegrity(integrity())
        .withVitals(vitals())
        .withFailsafe(failsafe.status());
  }

  private ReplicationStatus replication() {
    String from = source == null ? "" : source.name;
    boolean started = ioThreadStarted && !falselyReportsStopped;
    boolean runs = ioThreadConnected && !falselyReportsStopped;
    GtidSet gtids = failsafe.received.addTo(log.gtids(log.total()));
    boolean diverged = isRejectedAsDiverged();
    return new ReplicationStatus(
        from,
        started,
        runs,
        sqlThreadRunning,
        diverged ? ErrorKind.DIVERGED : ErrorKind.OTHER,
        diverged ? "the requested position is not in its binary log" : "",
        OptionalLong.of(0),
        gtids);
  }

  private SemiSyncStatus semiSyncStatus() {
    int waitingSessions = isWritable() && semiSync && log.total() > acked ? 1 : 0;
    boolean reportsAcks = acksEnabled && !hidesAcks();
    return SemiSyncStatusBuilder.builder()
        .sourceEnabled(semiSync)
        .clients(countSemiSyncClients())
        .waitingSessions(waitingSessions)
        .operational(semiSync)
        .replicaEnabled(reportsAcks)
        .acknowledging(reportsAcks || ackSessionSource != null)
        .releasedCommits(releasedCommits)
        .ackWaits(new AckWaits(semiSync ? acked : 0, 0))
        .build();
  }

  private ReplicationIntegrity integrity() {
    int delaySeconds = delayed && !world.bugs.isEnabled(InjectedBug.DELAY_UNSEEN) ? 3_600 : 0;
    boolean visible = damage != null && !world.bugs.isEnabled(InjectedBug.DAMAGE_UNSEEN);
    return ReplicationIntegrity.ofPoll(
            relayLog(),
            skippedRowsReason(),
            delaySeconds,
            binlogDisabled
                ? Optional.of(BinlogProblem.of(BinlogProblem.Kind.DISABLED_AFTER_ERROR))
                : Optional.empty(),
            "")
        .withRisk(
            damage == null ? ConsistencyRisk.OTHER : damage, visible ? "an injected fault" : "")
        .withRisk(ConsistencyRisk.UNLOGGED_WRITES, hasRecordedUnloggedWrites() ? "its fence" : "");
  }

  /**
   * Returns how long commits, and with them the dead-man switch, have been waiting for the disk.
   */
  private long stalledMillis() {
    return isDiskHung() && isWritable() ? (world.time.now() - diskHangStartNanos) / MS : 0;
  }

  /** Returns whether a commit would wait now, because no replica sends a semi-sync ACK. */
  boolean lacksSemiSyncAcks() {
    return isWritable()
        && semiSync
        && !hasUnknownReplica()
        && service.servers.stream().noneMatch(replica -> replica.canAcknowledge(this));
  }

  boolean canAcknowledge(SimServer from) {
    return sendsAcksTo(from) && isConnectedToSource() && !isDiskHung();
  }

  private Vitals vitals() {
    long nowNanos = world.time.now();
    withoutAcksSinceNanos =
        lacksSemiSyncAcks() ? Math.min(withoutAcksSinceNanos, nowNanos) : Long.MAX_VALUE;
    long waitingNanos = nowNanos - withoutAcksSinceNanos;
    if (waitingNanos >= ACK_WAIT_DETECTION_NANOS && !isDiskHung()) {
      return Vitals.NONE.withCommitProbe(
          new CommitProbe(CommitProbe.Outcome.WAITS_FOR_REPLICA, waitingNanos / MS, ""));
    }
    if (!isDiskHung() || !isWritable()) {
      return Vitals.NONE;
    }
    boolean proven =
        (stall == Stall.HUNG || stall == Stall.HUNG_WITH_FENCE) && stalledMillis() >= 15_000;
    return Vitals.NONE.withCommitProbe(
        new CommitProbe(
            CommitProbe.Outcome.STALLED,
            stalledMillis(),
            "disk writes are stalled",
            stall == Stall.DISK_FULL,
            proven ? CommitDelay.DATA_VOLUME_HUNG : CommitDelay.UNKNOWN));
  }
}
