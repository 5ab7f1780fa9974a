package dev.mpp.core.model;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The state that one poll read from a server.
 *
 * @param version the version string, for example {@code 11.4.5-MariaDB-log}
 * @param access which accounts the read-only flags allow to write
 * @param executed all transactions in the server's own binary log
 * @param replication the replication status; empty if no source is configured
 * @param deadManWorking whether the dead-man event is installed and enabled and the event scheduler
 *     is running
 * @param loginBlock describes for operators what a fence did to block application logins; empty if
 *     nothing
 * @param vitals further health indicators
 * @param integrity whether the data that the server receives and sends is complete
 * @param galera the Galera status; present only for servers of a cluster service
 */
public record ServerFacts(
    String version,
    WriteAccess access,
    GtidSet executed,
    Optional<ReplicationStatus> replication,
    SemiSyncStatus semiSync,
    boolean deadManWorking,
    String loginBlock,
    Vitals vitals,
    ReplicationIntegrity integrity,
    Optional<GaleraStatus> galera) {

  public enum WriteAccess {
    ALL,
    /**
     * MySQL with {@code read_only} on and {@code super_read_only} off, which is common on replicas.
     */
    ADMINISTRATORS,
    NOBODY
  }

  /** Creates the facts of a server in a failover pool. */
  public ServerFacts(
      String version,
      WriteAccess access,
      GtidSet executed,
      Optional<ReplicationStatus> replication,
      SemiSyncStatus semiSync,
      boolean deadManWorking,
      String loginBlock,
      Vitals vitals,
      ReplicationIntegrity integrity) {
    this(
        version,
        access,
        executed,
        replication,
        semiSync,
        deadManWorking,
        loginBlock,
        vitals,
        integrity,
        Optional.empty());
  }

  /**
   * Creates facts with no login block, no vitals and no integrity problems. Use the {@code with…}
   * methods to add them.
   */
  public ServerFacts(
      String version,
      boolean readOnly,
      GtidSet executed,
      Optional<ReplicationStatus> replication,
      SemiSyncStatus semiSync,
      boolean deadManWorking) {
    WriteAccess writeAccess = readOnly ? WriteAccess.NOBODY : WriteAccess.ALL;
    this(
        version,
        writeAccess,
        executed,
        replication,
        semiSync,
        deadManWorking,
        "",
        Vitals.NONE,
        ReplicationIntegrity.INTACT);
  }

  /** Whether every flag that keeps clients from writing is on. */
  public boolean isReadOnly() {
    return access == WriteAccess.NOBODY;
  }

  /**
   * Returns the result of the last heartbeat commit. An unexplained stall counts as waiting for a
   * replica if other commits are waiting for an ACK, because it is queued behind them.
   */
  public CommitProbe commitProbe() {
    CommitProbe probe = vitals.commitProbe();
    boolean unexplained = probe.outcome() == CommitProbe.Outcome.STALLED && !probe.diskFull();
    return unexplained && semiSync.sourceEnabled() && semiSync.waitingSessions() > 0
        ? new CommitProbe(CommitProbe.Outcome.WAITS_FOR_REPLICA, probe.millis(), probe.detail())
        : probe;
  }

  /**
   * Returns a copy with ADMINISTRATORS access if applications are refused and the server is not
   * fully read-only.
   */
  public ServerFacts withApplicationsRefused(boolean refused) {
    return withAccess(refused && !isReadOnly() ? WriteAccess.ADMINISTRATORS : access);
  }

  public ServerFacts withAccess(WriteAccess writeAccess) {
    return new ServerFacts(
        version,
        writeAccess,
        executed,
        replication,
        semiSync,
        deadManWorking,
        loginBlock,
        vitals,
        integrity,
        galera);
  }

  public ServerFacts withVitals(Vitals other) {
    return new ServerFacts(
        version,
        access,
        executed,
        replication,
        semiSync,
        deadManWorking,
        loginBlock,
        other,
        integrity,
        galera);
  }

  public FailsafeStatus failsafe() {
    return semiSync.failsafe();
  }

  public ServerFacts withFailsafe(FailsafeStatus status) {
    return new ServerFacts(
        version,
        access,
        executed,
        replication,
        semiSync.withFailsafe(status),
        deadManWorking,
        loginBlock,
        vitals,
        integrity,
        galera);
  }

  public ServerFacts withGalera(GaleraStatus status) {
    return new ServerFacts(
        version,
        access,
        executed,
        replication,
        semiSync,
        deadManWorking,
        loginBlock,
        vitals,
        integrity,
        Optional.of(status));
  }

  public ServerFacts withIntegrity(ReplicationIntegrity other) {
    return new ServerFacts(
        version,
        access,
        executed,
        replication,
        semiSync,
        deadManWorking,
        loginBlock,
        vitals,
        other,
        galera);
  }

  /** Returns a copy with a more recent executed set, which is also added to the received set. */
  public ServerFacts withExecuted(GtidSet newExecuted) {
    Optional<ReplicationStatus> updated =
        replication.map(status -> status.withAlsoReceived(newExecuted));
    return new ServerFacts(
        version,
        access,
        newExecuted,
        updated,
        semiSync,
        deadManWorking,
        loginBlock,
        vitals,
        integrity,
        galera);
  }

  public ServerFacts withDeadMan(boolean working) {
    return new ServerFacts(
        version,
        access,
        executed,
        replication,
        semiSync,
        working,
        loginBlock,
        vitals,
        integrity,
        galera);
  }

  public ServerFacts withLoginBlock(String description) {
    return new ServerFacts(
        version,
        access,
        executed,
        replication,
        semiSync,
        deadManWorking,
        description,
        vitals,
        integrity,
        galera);
  }

  /**
   * Returns a copy with the given replication lag. Has no effect if replication is not configured.
   */
  public ServerFacts withLag(OptionalLong seconds) {
    Optional<ReplicationStatus> updated = replication.map(status -> status.withLag(seconds));
    return new ServerFacts(
        version,
        access,
        executed,
        updated,
        semiSync,
        deadManWorking,
        loginBlock,
        vitals,
        integrity,
        galera);
  }

  /**
   * The replication status of a replica.
   *
   * @param source {@code host:port} of the configured source
   * @param ioThreadStarted whether the I/O thread was started and not stopped since the server
   *     booted; it may be reconnecting
   * @param ioThreadConnected whether the I/O thread is connected to the source
   * @param errorKind the classification of the error
   * @param error the last I/O or applier error, or empty
   * @param lagSeconds the replication lag; empty if the server cannot report it
   * @param received all transactions received from the source, applied or not
   */
  public record ReplicationStatus(
      String source,
      boolean ioThreadStarted,
      boolean ioThreadConnected,
      boolean applierRunning,
      ErrorKind errorKind,
      String error,
      OptionalLong lagSeconds,
      GtidSet received) {
    /** The errors that restarting replication cannot fix. */
    public enum ErrorKind {
      /** No error, or an error without special handling. */
      OTHER,
      /** The source lacks a transaction of this server. */
      DIVERGED,
      /** The source has purged a transaction that this server needs. */
      BINLOG_PURGED,
      /** Replication is positioned by binary log file and offset. */
      NO_GTID
    }

    /** Creates a status whose error, if any, is of the kind {@link ErrorKind#OTHER}. */
    public ReplicationStatus(
        String source,
        boolean ioThreadStarted,
        boolean ioThreadConnected,
        boolean applierRunning,
        String error,
        OptionalLong lagSeconds,
        GtidSet received) {
      this(
          source,
          ioThreadStarted,
          ioThreadConnected,
          applierRunning,
          ErrorKind.OTHER,
          error,
          lagSeconds,
          received);
    }

    public boolean hasDiverged() {
      return errorKind == ErrorKind.DIVERGED;
    }

    /**
     * Returns whether the source has purged required binary logs, so that the replica must be
     * reseeded.
     */
    public boolean needsPurgedBinlogs() {
      return errorKind == ErrorKind.BINLOG_PURGED;
    }

    /**
     * Returns whether replication is positioned by GTID rather than by binary log file and offset.
     */
    public boolean usesGtid() {
      return errorKind != ErrorKind.NO_GTID;
    }

    ReplicationStatus withAlsoReceived(GtidSet additional) {
      GtidSet all = received.union(additional);
      return new ReplicationStatus(
          source,
          ioThreadStarted,
          ioThreadConnected,
          applierRunning,
          errorKind,
          error,
          lagSeconds,
          all);
    }

    ReplicationStatus withLag(OptionalLong seconds) {
      return new ReplicationStatus(
          source,
          ioThreadStarted,
          ioThreadConnected,
          applierRunning,
          errorKind,
          error,
          seconds,
          received);
    }
  }

  /**
   * Returns a copy with the given harmless transactions, or this instance if there are none.
   *
   * @param gtids transactions that the server wrote while read-only and that change no rows
   */
  public ServerFacts withHarmlessGtids(String gtids) {
    return gtids.isEmpty()
        ? this
        : withIntegrity(
            integrity.withRisks(integrity.risks(), gtids, integrity.unnotifiedServers()));
  }

  /** Returns whether the I/O thread is connected or trying to connect. */
  public boolean isIoThreadStarted() {
    return replication.filter(ReplicationStatus::ioThreadStarted).isPresent();
  }

  public boolean isConnectedToSource() {
    return replication.filter(ReplicationStatus::ioThreadConnected).isPresent();
  }

  /** Returns whether the I/O thread is connected and the applier is running. */
  public boolean isReplicating() {
    return replication
        .filter(status -> status.ioThreadConnected() && status.applierRunning())
        .isPresent();
  }

  public boolean isMariaDb() {
    return version.contains("MariaDB");
  }

  /** Returns whether the given server is the configured source, whether or not it is connected. */
  public boolean hasSource(ServerAddress server) {
    return replication.isPresent() && server.matches(replication.get().source());
  }

  /**
   * Returns the server's {@link GtidSet#progress}, including transactions received but not yet
   * applied.
   */
  public long progress() {
    return Math.max(
        executed.progress(), replication.isEmpty() ? 0 : replication.get().received().progress());
  }

  /** Returns whether the server has executed or received the target position. */
  public boolean hasReached(GtidSet target) {
    return executed.contains(target)
        || replication.filter(status -> status.received().hasReached(target)).isPresent();
  }

  /**
   * Returns the executed transactions that the ACTIVE server must also have: all except the
   * harmless ones.
   */
  public GtidSet significantExecuted() {
    return excludeHarmless(executed);
  }

  /** Returns the union of the server's executed GTIDs and those received into its relay log. */
  public GtidSet executedOrReceived() {
    return replication.map(r -> executed.union(r.received())).orElse(executed);
  }

  /**
   * Returns the executed or received transactions that another server needs in order to replace
   * this one.
   */
  public GtidSet significantTransactions() {
    return excludeHarmless(executedOrReceived());
  }

  /** Returns the given transactions without those known to change no rows. */
  public GtidSet excludeHarmless(GtidSet transactions) {
    return transactions instanceof MySqlGtidSet all && !integrity.harmlessGtids().isEmpty()
        ? all.without(GtidSet.parse(integrity.harmlessGtids()))
        : transactions;
  }

  /**
   * Evidence on whether a replica that acknowledged a transaction also has its rows. GTID positions
   * cannot show this, because filtered transactions count as executed.
   *
   * @param relayLog identifies the relay log that holds the unapplied transactions
   * @param risks the reasons why rows may be missing, each with its cause
   * @param binlogProblem what keeps commits from reaching replicas, if anything
   * @param nonDurableSettings the settings under which a host crash loses commits; empty if none
   * @param harmlessGtids transactions that the server wrote while read-only and that change no
   *     rows; empty if none
   * @param unnotifiedServers servers of other sites that were not sent everything this server wrote
   *     while ACTIVE, and whose sites do not report that risk yet
   * @param namedChannelSources for a read-only server, the {@code host:port} source of each named
   *     channel and whether it is connected
   */
  public record ReplicationIntegrity(
      RelayLogId relayLog,
      Map<ConsistencyRisk, String> risks,
      Optional<BinlogProblem> binlogProblem,
      String nonDurableSettings,
      String harmlessGtids,
      List<ServerAddress> unnotifiedServers,
      Map<String, Boolean> namedChannelSources) {
    public static final ReplicationIntegrity INTACT =
        new ReplicationIntegrity(RelayLogId.UNKNOWN, "", 0, Optional.empty(), "");

    public ReplicationIntegrity {
      risks = Collections.unmodifiableMap(new TreeMap<>(risks));
      unnotifiedServers = List.copyOf(unnotifiedServers);
      namedChannelSources = Collections.unmodifiableMap(new TreeMap<>(namedChannelSources));
    }

    /**
     * Creates the evidence from a single poll.
     *
     * @param filterCause why received transactions are omitted or applied differently: settings as
     *     {@code name=value}, or what was skipped manually; empty if there is no cause
     * @param delaySeconds the configured replication delay
     */
    public ReplicationIntegrity(
        RelayLogId relayLog,
        String filterCause,
        long delaySeconds,
        Optional<BinlogProblem> binlogProblem,
        String nonDurableSettings) {
      this(
          relayLog,
          risksFromPoll(filterCause, delaySeconds),
          binlogProblem,
          nonDurableSettings,
          "",
          List.of(),
          Map.of());
    }

    /**
     * Returns the risks caused by filtered or delayed replication, each with its detail text.
     *
     * @param filterCause why rows are omitted, or an empty string
     * @param delaySeconds the configured replication delay, or 0
     */
    private static Map<ConsistencyRisk, String> risksFromPoll(
        String filterCause, long delaySeconds) {
      Map<ConsistencyRisk, String> risks = new TreeMap<>();
      if (!filterCause.isEmpty()) {
        risks.put(ConsistencyRisk.FILTERING_CHANGES, filterCause);
      }
      if (delaySeconds > 0) {
        risks.put(ConsistencyRisk.REPLICATION_DELAY, Long.toString(delaySeconds));
      }
      return risks;
    }

    /**
     * Returns a copy with an additional risk.
     *
     * @param cause what caused the risk; if empty, no risk is added
     */
    public ReplicationIntegrity withRisk(ConsistencyRisk risk, String cause) {
      if (cause.isEmpty()) {
        return this;
      }
      Map<ConsistencyRisk, String> newRisks = new TreeMap<>(risks);
      newRisks.put(risk, cause);
      return withRisks(newRisks, harmlessGtids, unnotifiedServers);
    }

    public ReplicationIntegrity withRisks(
        Map<ConsistencyRisk, String> newRisks,
        String newHarmlessGtids,
        List<ServerAddress> newUnnotifiedServers) {
      return new ReplicationIntegrity(
          relayLog,
          newRisks,
          binlogProblem,
          nonDurableSettings,
          newHarmlessGtids,
          newUnnotifiedServers,
          namedChannelSources);
    }

    public ReplicationIntegrity withNamedChannelSources(Map<String, Boolean> sources) {
      return new ReplicationIntegrity(
          relayLog,
          risks,
          binlogProblem,
          nonDurableSettings,
          harmlessGtids,
          unnotifiedServers,
          sources);
    }

    /** Returns whether none of the server's commits can be replicated. */
    public boolean isBinlogOff() {
      return binlogProblem.filter(BinlogProblem::affectsAllCommits).isPresent();
    }

    /** Returns whether the server's tables may hold commits that no binary log contains. */
    public boolean hasUnloggedWrites() {
      return risks.containsKey(ConsistencyRisk.UNLOGGED_WRITES);
    }

    public ReplicationIntegrity withBinlogOff() {
      return new ReplicationIntegrity(
          relayLog,
          risks,
          Optional.of(BinlogProblem.of(BinlogProblem.Kind.DISABLED_AFTER_ERROR)),
          nonDurableSettings,
          harmlessGtids,
          unnotifiedServers,
          namedChannelSources);
    }

    /** Returns a copy whose relay log identity names the server. */
    public ReplicationIntegrity withServer(ServerAddress server) {
      return relayLog.isKnown()
          ? new ReplicationIntegrity(
              relayLog.withServer(server),
              risks,
              binlogProblem,
              nonDurableSettings,
              harmlessGtids,
              unnotifiedServers,
              namedChannelSources)
          : this;
    }

    /** Returns whether this replica may pass on less to its own replicas than it received. */
    public boolean isIncompleteSource() {
      return binlogProblem.isPresent()
          || risks.containsKey(ConsistencyRisk.BINLOG_GAP)
          || risks.containsKey(ConsistencyRisk.FILTERING_CHANGES)
          || risks.containsKey(ConsistencyRisk.SKIPPED_CHANGES);
    }

    /** Returns the cause of the risk, or an empty string if the server does not have it. */
    public String causeOf(ConsistencyRisk risk) {
      return risks.getOrDefault(risk, "");
    }

    /**
     * Lists the causes for which the server's rows may differ from the ACTIVE server's even after
     * it has applied everything. Returns an empty string if there are none.
     */
    public String missingRowCauses() {
      return risks.entrySet().stream()
          .filter(
              entry ->
                  entry.getKey() != ConsistencyRisk.REPLICATION_DELAY
                      && entry.getKey() != ConsistencyRisk.OLDER_COPY)
          .filter(entry -> entry.getKey() != ConsistencyRisk.BINLOG_GAP)
          .filter(entry -> entry.getKey() != ConsistencyRisk.UNLOGGED_WRITES)
          .map(Map.Entry::getValue)
          .collect(Collectors.joining(", "));
    }
  }

  /**
   * The semi-sync status of a server.
   *
   * @param sourceEnabled whether the server waits for ACKs
   * @param clients the number of connected semi-sync replicas
   * @param waitingSessions the number of commits currently waiting for an ACK
   * @param operational whether the server reports that it has not fallen back to asynchronous
   *     replication
   * @param replicaEnabled whether the server sends ACKs on every new connection to a source
   * @param asyncFallbacks how often since its start the server stopped waiting by itself and
   *     completed commits without an ACK
   * @param unsafeSettings settings, as {@code name=value}, under which a waiting server would stop
   *     waiting by itself or complete commits too early; empty if none
   * @param acknowledging whether {@code replicaEnabled} is true now or was when the current
   *     connection was made
   * @param releasedCommits commits that completed without an ACK ({@code
   *     Rpl_semi_sync_source_no_tx}); read only while {@code sourceEnabled}
   * @param releasedBeforeDeadMan that count before the dead-man switch killed the waiting commits;
   *     empty unless the switch recorded it at the server's present position
   * @param failsafe the state of failsafe heartbeats, which depend on semi-sync ACKs
   * @param ackWaits how long commits have waited for ACKs; read only while {@code sourceEnabled}
   */
  public record SemiSyncStatus(
      boolean sourceEnabled,
      int clients,
      int waitingSessions,
      boolean operational,
      boolean replicaEnabled,
      int asyncFallbacks,
      String unsafeSettings,
      boolean acknowledging,
      long releasedCommits,
      OptionalLong releasedBeforeDeadMan,
      FailsafeStatus failsafe,
      AckWaits ackWaits) {
    public static final SemiSyncStatus OFF = new SemiSyncStatus(false, 0, 0, false, false);

    /** Creates a status without failsafe mode and ACK waits. */
    public SemiSyncStatus(
        boolean sourceEnabled,
        int clients,
        int waitingSessions,
        boolean operational,
        boolean replicaEnabled,
        int asyncFallbacks,
        String unsafeSettings,
        boolean acknowledging,
        long releasedCommits,
        OptionalLong releasedBeforeDeadMan) {
      this(
          sourceEnabled,
          clients,
          waitingSessions,
          operational,
          replicaEnabled,
          asyncFallbacks,
          unsafeSettings,
          acknowledging,
          releasedCommits,
          releasedBeforeDeadMan,
          FailsafeStatus.NONE,
          AckWaits.NONE);
    }

    /** Creates a status without a record of the dead-man switch. */
    public SemiSyncStatus(
        boolean sourceEnabled,
        int clients,
        int waitingSessions,
        boolean operational,
        boolean replicaEnabled,
        int asyncFallbacks,
        String unsafeSettings,
        boolean acknowledging,
        long releasedCommits) {
      this(
          sourceEnabled,
          clients,
          waitingSessions,
          operational,
          replicaEnabled,
          asyncFallbacks,
          unsafeSettings,
          acknowledging,
          releasedCommits,
          OptionalLong.empty());
    }

    /** Creates the status of a server that has never fallen back to asynchronous replication. */
    public SemiSyncStatus(
        boolean sourceEnabled,
        int clients,
        int waitingSessions,
        boolean operational,
        boolean replicaEnabled) {
      this(
          sourceEnabled,
          clients,
          waitingSessions,
          operational,
          replicaEnabled,
          0,
          "",
          replicaEnabled,
          0);
    }

    SemiSyncStatus withFailsafe(FailsafeStatus status) {
      return new SemiSyncStatus(
          sourceEnabled,
          clients,
          waitingSessions,
          operational,
          replicaEnabled,
          asyncFallbacks,
          unsafeSettings,
          acknowledging,
          releasedCommits,
          releasedBeforeDeadMan,
          status,
          ackWaits);
    }

    /**
     * Returns whether commits reliably wait for an ACK from a single replica. With a second
     * semi-sync client, an ACK may come from a replica that is never promoted.
     */
    public boolean isInForce() {
      return sourceEnabled && operational && unsafeSettings.isEmpty() && clients <= 1;
    }
  }

  /**
   * Indicators that distinguish a healthy server from one that merely responds.
   *
   * @param connections the number of open connections; -1 if unknown
   * @param connectionLimit {@code max_connections}; -1 if unknown
   * @param commitProbe the result of this node's last heartbeat commit
   * @param login whether this node could open a new session
   * @param unwritableReason why checks on the standby show that it could not accept writes, for
   *     operators; empty if no problem is known
   * @param offlineMode whether {@code offline_mode} rejects applications, other than as part of a
   *     fence
   * @param activity what clients are doing on the server
   * @param bootTimeSeconds when the server started, by its own clock; 0 if unknown
   * @param pacing the delay that this node adds to the server's commits
   */
  public record Vitals(
      int connections,
      int connectionLimit,
      CommitProbe commitProbe,
      LoginProbeResult login,
      String unwritableReason,
      boolean offlineMode,
      ServerActivity activity,
      long bootTimeSeconds,
      CommitPacing pacing) {
    public static final Vitals NONE = new Vitals(-1, -1, CommitProbe.NONE);

    /** Creates vitals with no known login or write problem. */
    public Vitals(int connections, int connectionLimit, CommitProbe commitProbe) {
      this(
          connections,
          connectionLimit,
          commitProbe,
          LoginProbeResult.WORKS,
          "",
          false,
          ServerActivity.NONE,
          0,
          CommitPacing.NONE);
    }

    public Vitals withCommitProbe(CommitProbe other) {
      return new Vitals(
          connections,
          connectionLimit,
          other,
          login,
          unwritableReason,
          offlineMode,
          activity,
          bootTimeSeconds,
          pacing);
    }

    public Vitals withLogin(LoginProbeResult other) {
      return new Vitals(
          connections,
          connectionLimit,
          commitProbe,
          other,
          unwritableReason,
          offlineMode,
          activity,
          bootTimeSeconds,
          pacing);
    }

    public Vitals withUnwritableReason(String reason) {
      return new Vitals(
          connections,
          connectionLimit,
          commitProbe,
          login,
          reason,
          offlineMode,
          activity,
          bootTimeSeconds,
          pacing);
    }

    public Vitals withPacing(CommitPacing other) {
      return new Vitals(
          connections,
          connectionLimit,
          commitProbe,
          login,
          unwritableReason,
          offlineMode,
          activity,
          bootTimeSeconds,
          other);
    }

    public Vitals withActivity(ServerActivity other) {
      return new Vitals(
          connections,
          connectionLimit,
          commitProbe,
          login,
          unwritableReason,
          offlineMode,
          other,
          bootTimeSeconds,
          pacing);
    }

    public Vitals withBootTime(long seconds) {
      return new Vitals(
          connections,
          connectionLimit,
          commitProbe,
          login,
          unwritableReason,
          offlineMode,
          activity,
          seconds,
          pacing);
    }

    /** Returns whether both boot times are known and differ. */
    public boolean hasRestartedSince(Vitals earlier) {
      return bootTimeSeconds != 0
          && earlier.bootTimeSeconds != 0
          && bootTimeSeconds != earlier.bootTimeSeconds;
    }

    /**
     * Returns a copy for a server in {@code offline_mode}. If the server is writable, its commits
     * count as failed because no application can commit.
     */
    public Vitals withOfflineMode(boolean writable) {
      String reason = PollFailure.OFFLINE_MODE.description();
      CommitProbe probe =
          writable ? new CommitProbe(CommitProbe.Outcome.FAILED, 0, reason) : commitProbe;
      return new Vitals(
          connections,
          connectionLimit,
          probe,
          login,
          reason,
          true,
          activity,
          bootTimeSeconds,
          pacing);
    }

    /**
     * Returns whether new clients are rejected. Accounts entitled to the reserved connection may
     * still connect.
     */
    public boolean isAtConnectionLimit() {
      return connectionLimit > 0 && connections >= connectionLimit;
    }
  }

  /**
   * The result of the last attempt to open a new session. Existing sessions survive a password
   * change and would hide that new logins fail.
   *
   * @param refused whether every known password was rejected; the server then cannot be promoted,
   *     which needs a new session
   * @param problem the problem and its remedy, for operators; empty if none
   */
  public record LoginProbeResult(boolean refused, String problem) {
    public static final LoginProbeResult WORKS = new LoginProbeResult(false, "");
  }

  /**
   * The result of a heartbeat commit.
   *
   * @param millis how long the commit took, or has been blocked so far
   * @param detail the server's message for a blocked or failed commit, or the missing prerequisite
   *     of a commit that was not attempted; for a completed commit, a note on slow commits;
   *     otherwise empty
   * @param diskFull whether the server reports a full disk as the cause
   * @param delay why this commit is blocked, or whether the recent commits were slow
   */
  public record CommitProbe(
      Outcome outcome, long millis, String detail, boolean diskFull, CommitDelay delay) {
    public static final CommitProbe NONE = new CommitProbe(Outcome.UNKNOWN, 0, "");

    public CommitProbe(Outcome outcome, long millis, String detail) {
      this(outcome, millis, detail, false);
    }

    public CommitProbe(Outcome outcome, long millis, String detail, boolean diskFull) {
      this(outcome, millis, detail, diskFull, CommitDelay.UNKNOWN);
    }

    /** Returns whether the stall also delays a fence. A fence ends a lock by killing its holder. */
    public boolean blocksFence() {
      return outcome == Outcome.STALLED && delay != CommitDelay.LOCK;
    }

    public boolean isStalledOrFailed() {
      return outcome == Outcome.STALLED || outcome == Outcome.FAILED;
    }

    public enum Outcome {
      /** No commit has been attempted, for example because the server is not ACTIVE. */
      UNKNOWN,
      DONE,
      /** The commit is waiting for a semi-sync ACK. */
      WAITS_FOR_REPLICA,
      /** The commit is blocked. */
      STALLED,
      /** The server rejected the commit. */
      FAILED
    }
  }
}
