package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.ReplicationIntegrity;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.node.mysql.account.OutsideChannels;
import dev.mpp.node.mysql.sql.BinlogEngineCheck;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the statements of a poll in one round trip, with follow-up queries only when needed. Polls
 * are serialized, and expensive values are cached between full polls.
 *
 * <p>The dead-man switch is reported as present if the scheduler is on and the server is prepared;
 * whether it really runs is checked elsewhere. MariaDB's {@code mysql.event} is not read, because
 * the scheduler locks it for a disk write on every run.
 */
public final class ServerPoller {
  private static final String STALLED_POLLS_QUERY =
      "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE TIME >= 2"
          + " AND USER IN ('mppfence', SUBSTRING_INDEX(USER(), '@', 1))"
          + " AND INFO IN ('SHOW BINLOG STATUS', 'SHOW SLAVE STATUS', 'SHOW ALL SLAVES STATUS')"
          + " HAVING COUNT(*) >= 5";

  private static final Logger LOG = LoggerFactory.getLogger(ServerPoller.class);
  private static final int ER_NOT_SUPPORTED_YET = 1235;

  /** The interval between full polls, which also read the expensive values. */
  public static final long FULL_POLL_INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();

  /**
   * Reads MySQL's {@code super_read_only}, when it was last set, and the XA counters. While these
   * stay unchanged, local transactions can only be FLUSH or similar, because the flag refuses all
   * other writes, even an administrator's, except XA COMMIT of a prepared transaction.
   */
  private static final String READ_ONLY_PROOF_SQL =
      "SELECT CONCAT(@@global.super_read_only, ' ', (SELECT COALESCE(SET_TIME, VARIABLE_SOURCE)"
          + " FROM performance_schema.variables_info WHERE VARIABLE_NAME = 'super_read_only')) AS"
          + " closed;SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_xa_commit', 'Com_xa_rollback')";

  private final Dialect dialect;
  private final boolean mariaDb;
  private final String baseQuery;
  final ReplicaIntegrityMonitor integrityMonitor;
  private final FailsafeStatusReader failsafe;
  private final RejoinStateReader rejoinState;
  private final GtidGapReader gaps = new GtidGapReader();
  private final LocalWriteDetector localWriteDetector = new LocalWriteDetector();

  /** MySQL: the server's own GTIDs when {@link #READ_ONLY_PROOF_SQL} last ran. */
  private String localGtids = "";

  private String readOnlyProof = "";

  /** Local transactions that are proven to change no data. */
  private String harmlessGtids = "";

  /** MySQL: the error log entry for the applier's last failure. */
  private String lastApplierError = "";

  private SemiSyncVariables semiSyncVariables;
  private final AtomicBoolean mayAcknowledge = new AtomicBoolean();

  /** Whether the server waits for ACKs. The expensive counters are read only then. */
  private boolean semiSyncSource;

  private boolean readOnlyReplica;
  private boolean deadManPostponed;

  /** Whether this session may call {@code mpp.show_status}, which exposes privileged status. */
  private boolean canCallShowStatus;

  /**
   * Whether the server is prepared. Not rechecked once true, because listing procedures reads the
   * disk.
   */
  private boolean prepared;

  private boolean galeraMember;

  private long lastFullPollNanos;

  /** See {@link ReplicationIntegrity#namedChannelSources()}. Null while the server is writable. */
  private @Nullable Map<String, Boolean> namedChannels;

  private volatile OutsideChannels outsideChannels = OutsideChannels.NONE;

  ServerPoller(Dialect dialect, boolean observed) {
    this.dialect = dialect;
    this.mariaDb = dialect.mariaDb();
    this.failsafe = new FailsafeStatusReader(dialect);
    this.rejoinState = new RejoinStateReader(mariaDb);
    this.integrityMonitor = new ReplicaIntegrityMonitor(dialect, observed);
    this.semiSyncVariables = mariaDb ? SemiSyncVariables.MARIADB : SemiSyncVariables.NONE;
    this.baseQuery =
        "SELECT @@version AS version, @@global.event_scheduler AS scheduler, %s AS read_only, %s AS executed, %s, %s"
            .formatted(
                dialect.readOnlyExpression(),
                dialect.executedGtidsExpression(),
                ReplicaIntegrityMonitor.variableColumns(dialect),
                dialect.choose(
                    LocalWriteDetector.POLL_COLUMNS,
                    "@@server_uuid AS server_uuid, @@global.read_only AS refuses, @@global.offline_mode AS offline"));
  }

  /**
   * Makes the next poll check whether the current replication connection sends ACKs. Thread-safe.
   */
  public void requestAckStatusCheck() {
    mayAcknowledge.set(true);
  }

  /** Makes the next poll read the state of failsafe mode. Never blocks. */
  public void onFailsafeChanged() {
    failsafe.onChanged();
  }

  /** Tells later polls which named channels are expected. Thread-safe. */
  public void setOutsideChannels(OutsideChannels configured) {
    outsideChannels = configured;
  }

  Dialect dialect() {
    return dialect;
  }

  /**
   * Polls the server.
   *
   * @param nowNanos monotonic time
   * @param newSession whether the connection is new, which invalidates cached values
   */
  public synchronized ServerFacts read(Connection connection, long nowNanos, boolean newSession)
      throws SQLException {
    galeraMember = (newSession || galeraMember) && GaleraStatusReader.isMember(connection);
    if (galeraMember) {
      throw new SQLException(GaleraStatusReader.NEEDS_CLUSTER_LOGIC, "HY000", ER_NOT_SUPPORTED_YET);
    }
    boolean fullPoll = newSession || nowNanos - lastFullPollNanos >= FULL_POLL_INTERVAL_NANOS;
    try {
      return read(connection, nowNanos, newSession, fullPoll);
    } catch (SQLException e) {
      if (!mariaDb && ServerError.NO_PROCEDURE.matches(e) && !newSession) {
        // The procedure is missing or being replaced. A later poll checks again.
        canCallShowStatus = false;
        return read(connection, nowNanos, false, false);
      }
      if (mariaDb || !ServerError.UNKNOWN_VARIABLE.matches(e)) {
        throw e;
      }
      semiSyncVariables = SemiSyncVariables.NONE; // A plugin was uninstalled.
      return read(connection, nowNanos, newSession, true);
    }
  }

  /**
   * Reads the server's writability, GTIDs, replication and semi-sync state.
   *
   * @param newSession whether this is the connection's first poll, which refreshes cached server
   *     information
   * @param fullPoll whether to include the less frequent checks
   */
  private ServerFacts read(
      Connection connection, long nowNanos, boolean newSession, boolean fullPoll)
      throws SQLException {
    if (newSession || (fullPoll && !(canCallShowStatus && prepared))) {
      Set<String> procedures = StoredProcedures.listCallable(connection);
      canCallShowStatus = procedures.contains("show_status");
      prepared = mariaDb && procedures.contains("promote_server");
    }
    if (newSession) {
      onNewSession(connection);
    }
    boolean readSkipCounter =
        mariaDb && fullPoll && readOnlyReplica && integrityMonitor.hasNoBinlogFilters();
    boolean readMySqlSetup = !mariaDb && fullPoll;
    boolean readBinlogStatus = mariaDb && readOnlyReplica;
    boolean readCounters = semiSyncSource;
    String sql =
        baseQuery
            + semiSyncVariables.pollColumns(!mariaDb)
            + integrityMonitor.extraPollColumn(fullPoll)
            + (readSkipCounter ? SkipCounterDetector.APPLIED_COLUMN : "")
            + (";" + ReplicationChannel.statusQuery(dialect, canCallShowStatus))
            + (readSkipCounter ? SkipCounterDetector.COUNTERS_SQL : "")
            + (readMySqlSetup
                ? canCallShowStatus ? ";CALL mpp.show_status('dead man')" : ";SELECT 0 AS ready"
                : "")
            + (readMySqlSetup ? ";" + SemiSyncVariables.ENABLED_VARIABLES_QUERY : "")
            + (readCounters ? ";" + semiSyncVariables.sourceCountersQuery() : "")
            + (readBinlogStatus
                ? canCallShowStatus ? ";CALL mpp.show_status('log')" : ";SHOW BINLOG STATUS"
                : "");
    Iterator<List<Map<String, String>>> results = Rows.query(connection, sql).iterator();
    Map<String, String> row = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    row.putAll(Rows.firstRow(results.next()));
    List<Map<String, String>> channels = results.next();
    Optional<ReplicationChannel> source = ReplicationChannel.findDefault(channels, dialect);
    for (int i = 0; readSkipCounter && i < SkipCounterDetector.RESULT_SET_COUNT; i++) {
      row.putAll(Rows.firstRow(results.next()));
    }
    if (readMySqlSetup) {
      Map<String, String> event = Rows.firstRow(results.next());
      deadManPostponed = Rows.isOn(event, "postponed");
      prepared = Rows.isOn(event, "ready");
      row.putAll(event);
      lastApplierError = Rows.text(event, "stopped");
      semiSyncVariables = SemiSyncVariables.of(results.next(), row);
    }
    if (fullPoll) {
      lastFullPollNanos = nowNanos;
    }
    List<Map<String, String>> counters = readCounters ? results.next() : List.of();
    semiSyncSource = Rows.isOn(row, "source_enabled");
    if (semiSyncSource && !readCounters) {
      counters = Rows.queryRows(connection, semiSyncVariables.sourceCountersQuery());
    }
    // The variable may have been on when the I/O thread connected. Without an I/O thread there are
    // no ACKs.
    if (Rows.isOn(row, "replica_enabled")) {
      requestAckStatusCheck();
    } else if (row.containsKey("replica_enabled")
        && source.filter(ReplicationChannel::isIoThreadStarted).isPresent()
        && (mayAcknowledge.getAndSet(false) || fullPoll)) {
      // Read the variable again, last. A semi-sync assignment may have started since the first
      // read, and is not complete until the variable is off again.
      var recheck =
          Rows.query(
              connection,
              semiSyncVariables.replicaStatusQuery()
                  + ";SELECT "
                  + semiSyncVariables.replicaEnabledColumn());
      List<Map<String, String>> status = recheck.getFirst();
      row.putAll(Rows.firstRow(recheck.getLast()));
      if (status.stream().anyMatch(statusRow -> Rows.isOn(statusRow, "Value"))) {
        requestAckStatusCheck();
      }
      counters = Stream.concat(counters.stream(), status.stream()).toList();
    }
    boolean readOnly = ReadOnlyFlag.isOn(row, "read_only");
    Map<String, String> log = readBinlogStatus ? Rows.firstRow(results.next()) : Map.of();
    // Reading the binary log status waits for commits in progress. On a writable MariaDB server the
    // heartbeats check logging instead.
    if (readBinlogStatus || Rows.text(row, "binlog_error_action").equals("IGNORE_ERROR")) {
      integrityMonitor.recordBinlogStatus(
          readBinlogStatus ? log : dialect.readBinlogStatus(connection, canCallShowStatus));
    }
    if (mariaDb) {
      boolean replicating =
          source
              .filter(channel -> channel.isConnected() && channel.isSqlThreadRunning())
              .isPresent();
      localWriteDetector.onPoll(row, log, replicating);
      readOnlyReplica = source.isPresent() && readOnly;
    } else if (canCallShowStatus && hasOneChannelWithinService(channels) && readOnly) {
      trackHarmlessLocalGtids(connection, row, newSession, fullPoll);
    } else {
      readOnlyProof = "";
      harmlessGtids = "";
    }
    if (prepared
        && mariaDb
        && readOnly
        && source.filter(ReplicationChannel::isIoThreadStarted).isEmpty()) {
      row.putAll(readFenceRecord(connection));
      if (!semiSyncSource) {
        // The loss report needs this count even if semi-sync was disabled after the fence.
        var released = Rows.queryRows(connection, semiSyncVariables.releasedCommitsQuery());
        counters = Stream.concat(counters.stream(), released.stream()).toList();
      }
    }
    ServerFacts facts =
        toFacts(row, source, counters)
            .withApplicationsRefused(!mariaDb && ReadOnlyFlag.isOn(row, "refuses"));
    facts = Rows.isOn(row, "offline") ? facts.withLoginBlock("offline_mode=1") : facts;
    Map<String, String> status =
        source.map(channel -> withAllReceivedGtids(channel.row(), channels)).orElse(Map.of());
    if (outsideChannels.active()) {
      // While strict mode suspends writes, these channels advance the position of a read-only
      // server.
      integrityMonitor.skipDetector.reset();
    }
    ReplicationIntegrity integrity =
        integrityMonitor.read(
            connection, row, status, source.filter(ReplicationChannel::isConnected).isPresent());
    if (prepared) {
      boolean mayHaveChanged = newSession || (readOnly && !facts.isIoThreadStarted());
      integrity =
          integrity.withRisk(
              ConsistencyRisk.UNLOGGED_WRITES,
              integrityMonitor.binlogFailure.poll(connection, mayHaveChanged));
    }
    if (facts.access() == WriteAccess.ALL) {
      rejoinState.onWritable();
    } else if (prepared) {
      rejoinState.poll(connection, fullPoll, !facts.isIoThreadStarted());
    }
    integrity = rejoinState.addRiskTo(integrity);
    if (facts.access() == WriteAccess.ALL) {
      namedChannels = null;
    } else if (namedChannels == null || fullPoll) {
      namedChannels = readNamedChannels(connection, channels);
    }
    facts =
        facts.withIntegrity(
            namedChannels == null ? integrity : integrity.withNamedChannelSources(namedChannels));
    facts = facts.withFailsafe(failsafe.read(connection, facts, status));
    return mariaDb
        ? gaps.addGapsTo(connection, newSession, facts)
        : facts.withHarmlessGtids(harmlessGtids);
  }

  /** Configured outside channels do not count, because they do not run on a replica. */
  private boolean hasOneChannelWithinService(List<Map<String, String>> channels) {
    return channels.stream()
            .filter(row -> !outsideChannels.contains(new ReplicationChannel(mariaDb, row).name()))
            .count()
        == 1;
  }

  /**
   * Reads what the dead-man switch recorded after the server's last own transaction; empty if that
   * is unavailable.
   */
  private static Map<String, String> readFenceRecord(Connection connection) throws SQLException {
    try {
      Map<String, String> row =
          Rows.queryRow(
              connection,
              "SET STATEMENT lock_wait_timeout = 0 FOR SELECT commits_without_ack, gtid_position,"
                  + " @@global.gtid_binlog_state AS state, @@global.server_id AS server_id"
                  + " FROM mpp.fence_record");
      // An outside channel or a heartbeat can still commit after the fence.
      Pattern ownGtid =
          Pattern.compile(
              "(?!%s-)\\d+-%d-\\d+"
                  .formatted(HeartbeatGtids.DOMAIN_PATTERN, Rows.number(row, "server_id")));
      List<String> own =
          Stream.of(Rows.text(row, "state").split(",", -1))
              .filter(ownGtid.asMatchPredicate())
              .toList();
      return !own.isEmpty()
              && List.of(Rows.text(row, "gtid_position").split(",", -1)).containsAll(own)
          ? Map.of("commits_without_ack", Rows.text(row, "commits_without_ack"))
          : Map.of();
    } catch (SQLException e) {
      if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
      return Map.of();
    }
  }

  /**
   * Maps the source of each named channel to whether it is connected. MariaDB needs a separate
   * query. Configured outside channels are skipped, as are Group Replication channels, which have
   * no source.
   */
  private Map<String, Boolean> readNamedChannels(
      Connection connection, List<Map<String, String>> polledChannels) throws SQLException {
    String sql = canCallShowStatus ? "CALL mpp.show_status('replicas')" : "SHOW ALL SLAVES STATUS";
    return (mariaDb ? Rows.queryRows(connection, sql) : polledChannels)
        .stream()
            .map(row -> new ReplicationChannel(mariaDb, row))
            .filter(
                channel -> channel.isNamed() && !channel.name().startsWith("group_replication_"))
            .filter(channel -> !outsideChannels.contains(channel.name()))
            .collect(
                Collectors.toMap(
                    ReplicationChannel::sourceHostAndPort,
                    ReplicationChannel::isConnected,
                    Boolean::logicalOr));
  }

  private ServerFacts toFacts(
      Map<String, String> row,
      Optional<ReplicationChannel> source,
      List<Map<String, String>> counters)
      throws SQLException {
    boolean readOnly = ReadOnlyFlag.isOn(row, "read_only");
    String executed = Rows.text(row, "executed");
    return ServerFactsBuilder.builder()
        .version(Rows.text(row, "version"))
        .access(WriteAccess.ofReadOnly(readOnly))
        .executed(GtidSet.parse(executed))
        .semiSync(semiSyncVariables.toFacts(row, counters))
        .deadMan(
            new DeadManStatus(
                Rows.isOn(row, "scheduler") && (prepared || (mariaDb && !readOnly)),
                row.containsKey("commits_without_ack")
                    ? OptionalLong.of(Rows.number(row, "commits_without_ack"))
                    : OptionalLong.empty()))
        .replication(
            source.map(channel -> channel.withWorkerError(lastApplierError).toFacts(executed)))
        .build();
  }

  private void onNewSession(Connection connection) throws SQLException {
    semiSyncVariables = mariaDb ? semiSyncVariables : SemiSyncVariables.NONE;
    failsafe.onChanged();
    semiSyncSource = false;
    // On a full disk these statements outlive their clients, so each poll would use up another
    // connection.
    if (mariaDb && Rows.exists(connection, STALLED_POLLS_QUERY)) {
      throw new SQLException(new SocketTimeoutException("Read timed out"));
    }
    if (mariaDb) {
      // The option changes only with a restart, and a failed poll closes its session.
      BinlogEngineCheck.requireFileBasedBinlog(connection);
    }
    integrityMonitor.onNewSession(connection, canCallShowStatus);
  }

  /** Returns why a MariaDB replica does not log what it applies; empty if it does. Thread-safe. */
  public String binlogGapReason() {
    return integrityMonitor.binlogGapReason;
  }

  /** Returns whether MySQL's dead-man event last ran in the future, as of the last full poll. */
  public boolean isDeadManPostponed() {
    return deadManPostponed;
  }

  /** Returns when the server started, by its own clock; 0 before the first poll. */
  public long bootEpochSeconds() {
    return integrityMonitor.bootEpochSeconds();
  }

  /** Resets skip detection, because a reseed moves the position without skipping anything. */
  public void onReseed() {
    integrityMonitor.skipDetector.reset();
  }

  /** Returns the local transactions of a MariaDB replica as of the last poll. Thread-safe. */
  public Optional<LocalWriteDetector.LocalWrites> localWrites() {
    return localWriteDetector.detected();
  }

  /**
   * Describes the MEMORY tables that lack rows of the ACTIVE server; empty if none. Thread-safe.
   */
  public String describeEmptiedTables() {
    return rejoinState.describeEmptiedTables();
  }

  /**
   * Records a MySQL replica's local transactions that provably changed no rows, so that they do not
   * block a promotion.
   *
   * @param newSession whether this is the connection's first poll
   * @param fullPoll whether to refresh the evidence even if the local GTIDs are unchanged
   */
  private void trackHarmlessLocalGtids(
      Connection connection, Map<String, String> row, boolean newSession, boolean fullPoll)
      throws SQLException {
    String uuid = Rows.text(row, "server_uuid");
    if (!fullPoll && extractLocalGtids(row, uuid).equals(localGtids)) {
      return;
    }
    List<List<Map<String, String>>> results =
        Rows.query(
            connection,
            READ_ONLY_PROOF_SQL
                + ";XA RECOVER;SELECT @@global.gtid_executed AS executed;"
                + READ_ONLY_PROOF_SQL);
    String currentLocalGtids = extractLocalGtids(Rows.firstRow(results.get(3)), uuid);
    // The server stayed read-only and no XA transaction was completed, which any account could do.
    String proof = Rows.text(Rows.firstRowOfResults(results), "closed") + results.get(1);
    boolean stayedReadOnly =
        proof.startsWith("1")
            && results.get(2).isEmpty()
            && results.subList(0, 2).equals(results.subList(4, 6));
    if (!currentLocalGtids.equals(localGtids)) {
      String differenceQuery = "SELECT GTID_SUBTRACT(?, ?) AS more, GTID_SUBTRACT(?, ?) AS less";
      Map<String, String> change =
          Rows.queryRow(
              connection,
              differenceQuery,
              currentLocalGtids,
              localGtids,
              localGtids,
              currentLocalGtids);
      if (!Rows.text(change, "less").isEmpty()) {
        harmlessGtids = ""; // The data was replaced, so GTIDs may recur.
      } else if (stayedReadOnly && !newSession && proof.equals(readOnlyProof)) {
        String added = Rows.text(change, "more");
        harmlessGtids = harmlessGtids.isEmpty() ? added : harmlessGtids + "," + added;
        LOG.info("local transaction on this replica changes no rows: {}", added);
      }
    }
    localGtids = currentLocalGtids;
    readOnlyProof = stayedReadOnly ? proof : "";
  }

  /**
   * Returns the part of the row's executed GTID set that has this server UUID, or an empty string.
   */
  private static String extractLocalGtids(Map<String, String> row, String uuid) {
    return Stream.of(Rows.text(row, "executed").split(",", -1))
        .map(String::strip)
        .filter(gtids -> gtids.startsWith(uuid))
        .collect(Collectors.joining(","));
  }

  /**
   * Returns the channel's row with the received GTIDs of all channels, because MySQL does not
   * report which channel delivered an executed transaction.
   */
  private static Map<String, String> withAllReceivedGtids(
      Map<String, String> channel, List<Map<String, String>> allChannels) {
    if (allChannels.size() < 2) {
      return channel;
    }
    Map<String, String> row = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    row.putAll(channel);
    row.put(
        "Retrieved_Gtid_Set",
        allChannels.stream()
            .map(channelRow -> Rows.text(channelRow, "Retrieved_Gtid_Set"))
            .filter(gtids -> !gtids.isEmpty())
            .collect(Collectors.joining(",")));
    return row;
  }
}
