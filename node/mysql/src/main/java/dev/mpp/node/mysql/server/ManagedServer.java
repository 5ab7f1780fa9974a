package dev.mpp.node.mysql.server;

import dev.mpp.core.event.SiteCommand.SetSemiSync.Action;
import dev.mpp.core.model.CommitPacing;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.LoginProbeResult;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.Vitals;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.MySqlServer.SessionKillResult;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.LoginLimiter;
import dev.mpp.node.mysql.connection.ReconnectingSession;
import dev.mpp.node.mysql.sql.CommitDiagnostics;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SchemaVersion;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.sql.TableDefinitionCheck;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A MySQL or MariaDB server that MPP manages through the sessions of {@link ManagedServerContext}.
 * On the ACTIVE server an additional session commits heartbeats. Thread-safe.
 */
final class ManagedServer implements MySqlServer {
  private static final Logger log = LoggerFactory.getLogger(ManagedServer.class);
  private static final Duration MAINTENANCE_INTERVAL = Duration.ofSeconds(5);

  /** Preloads the procedures that a fence calls, so that a fence does not wait for the disk. */
  private static final String WARM_UP_SQL = "CALL mpp.fence_server(0);CALL mpp.kill_sessions('')";

  /** If these tables are altered, the next planned restart or promotion fails. */
  private static final Set<String> CRITICAL_TABLES = Set.of("mpp.armed", "mpp.canary");

  private static final Duration REARM_TIMEOUT = Duration.ofSeconds(3);

  /** The time limit for diagnosing why polls hang. */
  private static final Duration DIAGNOSIS_TIMEOUT = Duration.ofSeconds(1);

  private static final long DIAGNOSIS_VALIDITY_NANOS = Duration.ofSeconds(10).toNanos();

  private final ManagedServerContext context;
  private final TripwireSession tripwire;
  private final ApplicationLoginBlocker loginBlocker;
  private final LoginBarrier loginBarrier;
  private final CommitHeartbeat heartbeats;
  private final SessionMonitor sessions;
  private final XaMonitor xa;
  private final GroupCommitDelay commitDelay;
  private final BinlogPurgeGuard purgeGuard;
  private final OverloadDetector overload;
  private final LoginProbe loginProbe;
  private final HarmlessErrantRepairer errantRepair;
  private final ApplicationEventSwitcher events;
  private final OutsideChannelSwitcher outsideChannels;
  private final ServerFencer fence;
  private final ServerPromoter promoter;
  private final ServerReplication replication;
  private final AtomicBoolean diagnosing = new AtomicBoolean();
  private volatile HangDiagnosis hangDiagnosis = new HangDiagnosis("", false, 0);
  private final Runnable triggerMaintenance;

  /** The source of IDs for {@link ManagedServerContext#promotionId}. */
  private final AtomicLong lastPromotionId = new AtomicLong();

  /**
   * The service, epoch and site under which the server is ACTIVE, used for re-arming. Cleared under
   * {@code armingLock} before the dead-man switch is disarmed.
   */
  private volatile ServerCommand.@Nullable Adopt activeAdoption;

  private final ReentrantLock armingLock = new ReentrantLock();

  /** The definitions of {@link #CRITICAL_TABLES} by name. Maintenance thread only. */
  private final Map<String, String> expectedTables = new TreeMap<>();

  /** An {@code mpp} schema problem that an operator must fix, with its remedy; empty if none. */
  private volatile String schemaProblem = "";

  /** Without {@code mpp.armed} the dead-man switch cannot be armed and is reported as absent. */
  private volatile boolean armedTableMissing;

  /**
   * Whether the ACTIVE server's dead-man switch was found disarmed. It is reported as absent until
   * re-armed.
   */
  private volatile boolean unarmed;

  /**
   * Detects a running CLONE, which needs {@code super_read_only} off and would be aborted by a
   * fence. The server has no data to report meanwhile. The session is identified by its locks
   * because its displayed statement changes.
   */
  private static final String CLONE_RUNNING_QUERY =
      "SELECT 1 FROM information_schema.PROCESSLIST WHERE ID = IS_USED_LOCK('mpp_lease')"
          + " AND ID = IS_USED_LOCK('mpp_clone') AND USER = ?";

  private static final String RESEED_MESSAGE = "mpp rejoin is reseeding this server";

  /** Whether one session holds both locks of {@link PrepareSql#maintenancePrologue}. */
  private static final String MAINTENANCE_QUERY =
      "SELECT IS_USED_LOCK('mpp_prepare') = IS_USED_LOCK('mpp_lease') AS locked, @@global.super_read_only AS finished";

  private final MaintenanceAllowance maintenanceAllowance = new MaintenanceAllowance();

  /** The time that a failover or switchover normally takes at most. */
  private static final long ROLE_CHANGE_NANOS = Duration.ofSeconds(1).toNanos();

  /** When the last promotion, or the last fence of the writable server, began; monotonic. */
  private volatile long roleChangeAtNanos;

  private record HangDiagnosis(String reason, boolean applierBusy, long atNanos) {}

  ManagedServer(ServerOptions options, LoginLimiter loginLimiter) {
    context = new ManagedServerContext(options, loginLimiter);
    roleChangeAtNanos = context.clock.getAsLong() - ROLE_CHANGE_NANOS;
    tripwire = new TripwireSession(context);
    loginBlocker = new ApplicationLoginBlocker(context);
    outsideChannels = new OutsideChannelSwitcher(context);
    fence = new ServerFencer(context, loginBlocker, outsideChannels::onFenceBlocked);
    loginBarrier = new LoginBarrier(context);
    promoter = new ServerPromoter(context, loginBlocker, loginBarrier, fence);
    replication = new ServerReplication(context);
    heartbeats = new CommitHeartbeat(context);
    sessions = new SessionMonitor(context, heartbeats);
    xa = new XaMonitor(context);
    commitDelay = new GroupCommitDelay(context);
    purgeGuard = new BinlogPurgeGuard(context);
    overload = new OverloadDetector(context);
    loginProbe = new LoginProbe(context, heartbeats);
    errantRepair = new HarmlessErrantRepairer(context);
    events = new ApplicationEventSwitcher(context);
    triggerMaintenance =
        context.schedulePeriodic(
            context.virtualThreadBuilder("keeper"),
            () -> MAINTENANCE_INTERVAL,
            this::runMaintenance);
    context.start();
  }

  @Override
  public ServerAddress address() {
    return context.options.address();
  }

  @Override
  public PollResult poll() {
    try {
      return pollServer();
    } finally {
      outsideChannels.onPoll();
    }
  }

  private PollResult pollServer() {
    long nowNanos = context.clock.getAsLong();
    long previousSessionId = context.pollSession.connectionId();
    overload.onPollStarted(nowNanos);
    try {
      ServerFacts facts =
          context.pollSession.callExtensibly(
              nowNanos + context.options.pollTimeout().toNanos(),
              this::extendPoll,
              connection -> {
                boolean newSession = context.pollSession.connectionId() != previousSessionId;
                xa.beforePoll(connection);
                context.flavor.poller().setOutsideChannels(context.options.outsideChannels().get());
                ServerFacts polled = context.flavor.poller().read(connection, nowNanos, newSession);
                xa.afterPoll(connection, polled, newSession);
                if (polled.access() == ServerFacts.WriteAccess.ADMINISTRATORS
                    && Rows.exists(connection, CLONE_RUNNING_QUERY, context.managerUser())) {
                  throw new SQLException(RESEED_MESSAGE, "HY000", 1290);
                }
                return tripwire.withDeadManStatus(
                    connection,
                    allowMaintenance(connection, polled, nowNanos),
                    nowNanos,
                    newSession);
              });
      facts =
          facts.withDeadManWorking(
              facts.deadManWorking() && !armedTableMissing && (facts.isReadOnly() || !unarmed));
      String binlogGap =
          context.options.hasAtMostTwoServers() ? "" : context.flavor.poller().binlogGapReason();
      facts =
          facts.withIntegrity(
              heartbeats
                  .withBinlogStatus(facts.integrity())
                  .withRisk(ConsistencyRisk.BINLOG_GAP, binlogGap));
      facts = replication.withStartRefusal(facts);
      context.semiSync = facts.semiSync();
      context.readOnly = facts.isReadOnly();
      fence.recordConnectResult(false);
      fence.onPoll(facts);
      heartbeats.onPoll(facts);
      purgeGuard.onPoll(facts);
      if (!context.reachable) {
        context.reachable = true;
        hangDiagnosis = new HangDiagnosis("", false, nowNanos);
        triggerMaintenance.run();
        events.onServerReachable();
      }
      tripwire.allowReconnect();
      if (context.options.hasAtMostTwoServers() && !context.isPromoted()) {
        context.flavor.poller().localWrites().ifPresent(errantRepair::repairAsync);
      }
      boolean logOff = facts.isReadOnly() && facts.integrity().isBinlogOff();
      String writeProblem =
          logOff
              ? "its binary log: " + facts.integrity().binlogProblem().orElseThrow().describe()
              : loginProbe.writeProblem();
      Vitals vitals =
          heartbeats
              .vitals()
              .withLogin(mostUrgentLoginStatus(loginProbe.lastResult()))
              .withUnwritableReason(writeProblem)
              .withPacing(commitDelay.current())
              .withActivity(xa.addTo(sessions.activity()));
      return new PollResult.Answered(
          loginBlocker
              .annotateFacts(facts, vitals)
              .withBootTimeSeconds(context.flavor.poller().bootEpochSeconds()),
          errantRepair.takeJournalNote() + tripwire.takeJournalNote());
    } catch (ServerCallException e) {
      context.reachable = false;
      fence.recordConnectResult(e.kind() == ServerCallException.Kind.REFUSED);
      boolean accessDenied = e.failure() == PollFailure.MISSING_PRIVILEGES;
      Map<String, String> basicState = accessDenied ? readUnprivilegedState() : Map.of();
      if (Rows.isOn(basicState, "empty_log")) {
        context.flavor.poller().onReseed();
        // The last schema check may have run while the reseed was dropping the old tables.
        schemaProblem = "";
        armedTableMissing = false;
      }
      if (e.kind() == ServerCallException.Kind.SQL) {
        context.pollSession.disconnect(); // A session keeps the privileges it had at login.
      }
      String hint = pollFailureHint(e, previousSessionId);

      if (overload.wasPollTooSlow(heartbeats.lastResult())) {
        return new PollResult.ConnectFailed(
            PollFailure.OVERLOADED, PollFailure.OVERLOADED.description() + hint);
      }
      HangDiagnosis cause = hangDiagnosis;
      if (e.failure() == PollFailure.NO_ANSWER
          && cause.applierBusy()
          && context.clock.getAsLong() - cause.atNanos() <= DIAGNOSIS_VALIDITY_NANOS) {
        return new PollResult.ConnectFailed(
            PollFailure.APPLIER_BUSY, PollFailure.APPLIER_BUSY.description());
      }
      return new PollResult.ConnectFailed(
          accessDenied && ReadOnlyFlag.of(basicState, "closed") != ReadOnlyFlag.OFF
              ? PollFailure.QUERY_FAILED
              : e.failure(),
          explainDeniedAccess(basicState).orElse(e.getMessage() + hint));
    }
  }

  /** CLONE first drops the mpp schema, whose absence otherwise needs an operator. */
  private static Optional<String> explainDeniedAccess(Map<String, String> unprivilegedState) {
    if (Rows.isOn(unprivilegedState, "cloning")) {
      return Optional.of(RESEED_MESSAGE);
    }
    return Rows.text(unprivilegedState, "prepared").equals("0")
        ? Optional.of("its mpp schema is missing (possibly dropped): run mpp mysql prepare for it")
        : Optional.empty();
  }

  /** Returns whether a poll continues although its timeout has passed. */
  private boolean extendPoll() {
    if (!overload.isPollExtended() && !context.flavor.isKnownMySql()) {
      outsideChannels.onPollBlocked();
    }
    return !isHangExplained() && overload.extendPoll();
  }

  /** Returns whether a full disk or a lock, and not the load, is known to block the polls. */
  private boolean isHangExplained() {
    HangDiagnosis diagnosis = hangDiagnosis;
    return heartbeats.diskFull
        || (!diagnosis.reason().isEmpty()
            && context.clock.getAsLong() - diagnosis.atNanos() <= DIAGNOSIS_VALIDITY_NANOS);
  }

  /**
   * Reports a MySQL standby as read-only while {@code mpp mysql prepare} has switched {@code
   * super_read_only} off, because a fence would leave the schema half installed. The dead-man
   * switch makes the same exception. {@code read_only} stays on, and the session holds the lock
   * that a promotion needs. The same applies when a rejoin commits empty transactions on an ACTIVE
   * server that strict mode keeps read-only.
   */
  private ServerFacts allowMaintenance(Connection connection, ServerFacts facts, long nowNanos)
      throws SQLException {
    if (facts.isReadOnly()) {
      maintenanceAllowance.recordReadOnly(nowNanos);
    }
    if (facts.access() != ServerFacts.WriteAccess.ADMINISTRATORS
        || !context.readOnly
        || maintenanceAllowance.isExpired(nowNanos)) {
      return facts;
    }
    Map<String, String> maintenance = Rows.queryRow(connection, MAINTENANCE_QUERY);
    if (Rows.isOn(maintenance, "locked")
        && StoredProcedures.evictLockHolder(connection, "mpp_prepare").isEmpty()) {
      maintenanceAllowance.extendOnProgress(connection, nowNanos);
      return facts.withAccess(ServerFacts.WriteAccess.NOBODY);
    }
    return Rows.isOn(maintenance, "finished")
        ? context.flavor.poller().read(connection, nowNanos, false)
        : facts;
  }

  /**
   * Reads what an account without privileges can still see, including schemas on which it once had
   * privileges. Returns an empty map on failure.
   */
  private Map<String, String> readUnprivilegedState() {
    String sql =
        "SELECT @@global.read_only AS closed, EXISTS ("
            + CLONE_RUNNING_QUERY
            + ") AS cloning, (SELECT COUNT(*) FROM information_schema.SCHEMATA"
            + " WHERE SCHEMA_NAME = 'mpp') AS prepared /*M! , @@global.gtid_binlog_state = '' AS empty_log */";
    return context
        .pollSession
        .tryCall(
            context.options.pollTimeout(),
            connection -> Rows.queryRow(connection, sql, context.managerUser()))
        .orElse(Map.of());
  }

  /**
   * Selects the problem to report: a rejected login first, then a damaged schema, then other
   * warnings.
   */
  private LoginProbeResult mostUrgentLoginStatus(LoginProbeResult last) {
    String otherProblem =
        Stream.of(
                schemaProblem,
                overload.problem(),
                outsideChannels.problem(),
                events.problem(),
                loginBarrier.problem(),
                context.flavor.poller().describeEmptiedTables())
            .filter(problem -> !problem.isEmpty())
            .findFirst()
            .orElse("");
    boolean loginHasPriority = schemaProblem.isEmpty() ? !last.problem().isEmpty() : last.refused();
    return loginHasPriority || otherProblem.isEmpty()
        ? last
        : new LoginProbeResult(false, otherProblem);
  }

  /**
   * Returns a message suffix that explains why a live server does not answer polls, or an empty
   * string. For example, a full disk blocks reading the binary log position or the replica status.
   * Never blocks, but may start a background diagnosis.
   */
  private String pollFailureHint(ServerCallException e, long pollSessionId) {
    if (e.failure() != PollFailure.NO_ANSWER) {
      return CommitDiagnostics.isDiskFull(e) ? "; its disk is full" : "";
    }
    CommitProbe commits = heartbeats.lastResult();
    if (commits.outcome() == CommitProbe.Outcome.STALLED) {
      return "; commits have been stalled for "
          + commits.millis() / 1000
          + " s: "
          + commits.detail();
    }
    if ((context.adminSession.isIdle() || context.readOnly)
        && diagnosing.compareAndSet(false, true)) {
      Thread.ofVirtual().name("hang-diagnosis").start(() -> diagnoseHang(pollSessionId));
    }
    HangDiagnosis diagnosis = hangDiagnosis;
    return diagnosis.reason().isEmpty()
            || context.clock.getAsLong() - diagnosis.atNanos() > DIAGNOSIS_VALIDITY_NANOS
        ? ""
        : "; " + diagnosis.reason();
  }

  /**
   * Uses another session to find out why a poll is not answered, and stores the diagnosis.
   *
   * @param pollSessionId the server's connection ID for the blocked poll
   */
  private void diagnoseHang(long pollSessionId) {
    try {
      // On a replica the admin session may be waiting for the applier as well.
      ReconnectingSession session =
          context.adminSession.isIdle() ? context.adminSession : context.diagnosisSession;
      Optional<HangDiagnosis> cause =
          session.tryCall(
              DIAGNOSIS_TIMEOUT,
              connection -> {
                String reason = findHangReason(connection, pollSessionId);
                return new HangDiagnosis(
                    reason,
                    reason.isEmpty() && ApplierActivity.isBusy(connection),
                    context.clock.getAsLong());
              });
      HangDiagnosis previous = hangDiagnosis;
      hangDiagnosis = cause.orElse(new HangDiagnosis(previous.reason(), false, previous.atNanos()));
    } finally {
      diagnosing.set(false);
    }
  }

  /**
   * Returns the full disk or lock wait that explains the blocked poll according to the process
   * list, or an empty string if there is none.
   */
  private static String findHangReason(Connection connection, long pollSessionId)
      throws SQLException {
    String pollWaitReason = "";
    for (Map<String, String> row : Rows.queryRows(connection, "SHOW PROCESSLIST")) {
      String state = Rows.text(row, "State");
      if (CommitDiagnostics.DISK_FULL_STATES.contains(state)) {
        return "its disk is full";
      }
      if (Rows.number(row, "Id") == pollSessionId && state.startsWith("Waiting for")) {
        pollWaitReason = CommitDiagnostics.explainState(state);
      }
    }
    return pollWaitReason;
  }

  /**
   * Re-arms the ACTIVE server's dead-man switch. After the {@code mpp} schema is dropped, {@code
   * mpp mysql prepare} creates an unarmed switch that would silently do nothing.
   */
  private void rearmDeadManIfNeeded() {
    armingLock.lock();
    try {
      ServerCommand.Adopt adoption = activeAdoption;
      String armedQuery = "SELECT 1 FROM mpp.armed";
      if (adoption == null || context.deadManLock.sessionId() == 0 || !context.isPromoted()) {
        return;
      }
      unarmed =
          !context.adminSession.callWithin(
              REARM_TIMEOUT, connection -> Rows.exists(connection, armedQuery));
      if (!unarmed) {
        return;
      }
      CommandResult result =
          promoter.adopt(adoption, false, context.clock.getAsLong() + REARM_TIMEOUT.toNanos());
      unarmed = !result.isOk();
      log.warn(
          "{}: the dead-man switch was found disarmed, possibly after DROP DATABASE mpp: {}",
          address(),
          result.isOk() ? "re-armed" : result.detail());
    } catch (ServerCallException e) {
      log.debug(
          "{}: could not check whether the dead-man switch is armed: {}",
          address(),
          e.getMessage());
    } finally {
      armingLock.unlock();
    }
  }

  /**
   * Describes a missing or changed MPP table or a missing heartbeat row, with its remedy. Returns
   * an empty string if there is no problem. The tables of a newer schema only have to exist.
   */
  private String findSchemaProblem(Connection connection) throws SQLException {
    if (expectedTables.isEmpty()) {
      expectedTables.putAll(
          PrepareSql.of(context.dialect().mariaDb(), context.options.credentials(), List.of())
              .tableDefinitions());
      expectedTables.keySet().retainAll(CRITICAL_TABLES);
    }
    for (Map.Entry<String, String> expected : expectedTables.entrySet()) {
      TableDefinitionCheck table =
          TableDefinitionCheck.read(connection, expected.getKey(), expected.getValue());
      if (table.name().equals("mpp.armed")) {
        armedTableMissing = table.actualDefinition().isEmpty();
      }
      if (!table.matchesExpected()
          && (table.actualDefinition().isEmpty() || !SchemaVersion.read(connection).isNewer())) {
        return table.problem() + ": " + table.remedy();
      }
    }
    ServerCommand.Adopt adoption = activeAdoption;
    boolean expectsHeartbeats =
        context.isPromoted() && !context.readOnly && !context.options.heartbeatInterval().isZero();
    if (adoption == null
        || !expectsHeartbeats
        || !heartbeats.lastResult().equals(CommitProbe.NONE)) {
      return "";
    }
    // MPP does not re-insert the row, because that would stop a replica that still has it.
    return Rows.exists(connection, "SELECT 1 FROM mpp.canary WHERE service = ?", adoption.service())
        ? ""
        : ("the heartbeat row of this service is missing from mpp.canary: run INSERT"
                + " INTO mpp.canary (service, epoch, site) VALUES (%s, %d, %s) there, with"
                + " sql_log_bin=0 if the replicas still have it")
            .formatted(
                SqlQuoting.literal(adoption.service()),
                adoption.epoch(),
                SqlQuoting.literal(adoption.site()));
  }

  private void setActiveAdoption(ServerCommand.@Nullable Adopt adoption) {
    armingLock.lock();
    activeAdoption = adoption;
    unarmed = false;
    armingLock.unlock();
  }

  /**
   * Runs periodically. Opens or tests the reserve sessions, checks the dead-man switch and schema,
   * and completes what a fence left unfinished.
   */
  private void runMaintenance() throws InterruptedException {
    for (ReconnectingSession session :
        List.of(context.fenceVerifySession, context.fenceSetSession, context.adminSession)) {
      if (session.connectionId() != 0) {
        warmUp(session);
      } else if (isReachable() && !session.isBusy()) {
        // Queue without holding the session, so that a fence can open it in the meantime.
        context.loginLimiter.runReserveLogin(() -> warmUp(session));
      }
    }
    if (context.commitsStalled) {
      return; // Each check that hangs would leave another session on the server.
    }
    if (isReachable() && !context.readOnly) {
      rearmDeadManIfNeeded();
    }
    if (isReachable() && context.adminSession.isIdle() && !isSchemaCheckPostponed()) {
      schemaProblem =
          context
              .adminSession
              .tryCall(
                  context.options.pollTimeout(),
                  connection ->
                      Rows.withShortLockWait(connection, () -> findSchemaProblem(connection)))
              .orElse(schemaProblem);
    }
    if (isReachable()) {
      if (loginBlocker.isOfflineModePending()) {
        log.info("{}: {}", address(), loginBlocker.tryEnableOfflineMode());
      }
      loginBlocker.refreshLockedAccounts();
      if (context.readOnly && context.adminSession.isIdle() && !isSchemaCheckPostponed()) {
        commitDelay.removeLeftover();
      }
      if (context.adminSession.isIdle() && !isSchemaCheckPostponed()) {
        purgeGuard.reconcile();
        loginBarrier.reconcile();
      }
    }
    // Also applies to another site's server, which is not polled.
    if (fence.shouldRetryChannelStop() && !context.isPromoted()) {
      String outcome =
          fence.stopForeignChannels(context.clock.getAsLong() + MAINTENANCE_INTERVAL.toNanos());
      log.atLevel(fence.shouldRetryChannelStop() ? Level.DEBUG : Level.INFO)
          .log("{}: fenced{}", address(), outcome);
    }
  }

  /**
   * Returns whether a role change has just begun. Its next steps need the admin session while
   * writes are paused.
   */
  private boolean isSchemaCheckPostponed() {
    return context.clock.getAsLong() - roleChangeAtNanos < ROLE_CHANGE_NANOS;
  }

  private boolean isReachable() {
    return context.reachable && !context.closed;
  }

  private void warmUp(ReconnectingSession session) {
    try {
      if (isReachable() && !session.isBusy()) {
        session.callWithPollTimeout(connection -> StoredProcedures.call(connection, WARM_UP_SQL));
      }
    } catch (ServerCallException e) {
      log.debug("{}: {}", address(), e.getMessage());
    }
  }

  @Override
  public boolean isDeadManLockOverdue() {
    return context.deadManLock.isOverdue();
  }

  @Override
  public void onConnectionLost(Runnable listener) {
    tripwire.setConnectionLostListener(listener);
  }

  @Override
  public CommandResult execute(ServerCommand command, Duration timeout) {
    return sequenceCommand(command, timeout).get();
  }

  @Override
  public Supplier<CommandResult> sequenceCommand(ServerCommand command, Duration timeout) {
    long promotionId =
        context.promotionId.updateAndGet(
            currentId ->
                switch (command) {
                  case ServerCommand.PreparePromotion _,
                      ServerCommand.MakeWritable _,
                      ServerCommand.Adopt _ ->
                      lastPromotionId.incrementAndGet();
                  case ServerCommand.Fence _ -> 0;
                  default -> currentId;
                });
    return () -> perform(command, timeout, promotionId);
  }

  /**
   * Runs the command and returns its outcome and duration, converting server errors to a failed
   * result.
   *
   * @param promotionId identifies the promotion attempt, so that a failure cannot cancel a later
   *     attempt
   */
  private CommandResult perform(ServerCommand command, Duration timeout, long promotionId) {
    long startNanos = context.clock.getAsLong();
    long deadlineNanos = startNanos + timeout.toNanos();
    if (command instanceof ServerCommand.Fence fenceCommand) {
      return fence(fenceCommand, deadlineNanos);
    }
    CommandResult result;
    try {
      result = dispatch(command, deadlineNanos, promotionId);
    } catch (ServerCallException e) {
      boolean waitsForApplier =
          command instanceof ServerCommand.ReplicateFrom
              || command instanceof ServerCommand.StartReplication
              || command instanceof ServerCommand.StopReplication;
      result =
          CommandResult.of(
              false,
              waitsForApplier
                  ? ApplierActivity.explain(e, context.diagnosisSession)
                  : e.getMessage());
    }
    long elapsedMicros = (context.clock.getAsLong() - startNanos) / 1000;
    return result.withElapsedMicros(elapsedMicros);
  }

  /**
   * Runs the handler for the command's type.
   *
   * @param promotionId identifies the promotion attempt, so that a failure cannot cancel a later
   *     attempt
   */
  private CommandResult dispatch(ServerCommand command, long deadlineNanos, long promotionId)
      throws ServerCallException {
    return switch (command) {
      case ServerCommand.Fence fenceCommand -> fence(fenceCommand, deadlineNanos);
      case ServerCommand.ReadFinalPosition _ ->
          context.adminSession.call(deadlineNanos, fence::readFinalPosition);
      case ServerCommand.PreparePromotion _ -> {
        roleChangeAtNanos = context.clock.getAsLong();
        CommandResult result = promoter.preparePromotion(deadlineNanos);
        finishPromotionStep(promotionId, result.isOk() || !result.applierActivity().isEmpty());
        yield result;
      }
      case ServerCommand.MakeWritable makeWritable -> {
        CommandResult result = promoter.makeWritable(makeWritable, deadlineNanos);
        if (result.isOk()) {
          context.readOnly = false;
          fence.markWritable();
          events.onWritabilityChanged(true);
          outsideChannels.onMadeWritable();
          setActiveAdoption(
              new ServerCommand.Adopt(
                  makeWritable.service(), makeWritable.epoch(), makeWritable.site()));
        }
        yield result;
      }
      case ServerCommand.Adopt adopt -> {
        CommandResult result = promoter.adopt(adopt, true, deadlineNanos);
        finishPromotionStep(promotionId, result.isOk());
        if (result.isOk()) {
          fence.markWritable();
          setActiveAdoption(adopt);
          events.recordAtAdoption(deadlineNanos);
        }
        yield result;
      }
      case ServerCommand.Release _ -> {
        // Clear this before disarming, which also waits for a concurrent re-arm.
        setActiveAdoption(null);
        CommandResult result = promoter.release(deadlineNanos);
        finishPromotionStep(promotionId, !result.isOk());
        loginBarrier.release(deadlineNanos);
        yield result;
      }
      case ServerCommand.SetReadOnly _ ->
          context.adminSession.call(deadlineNanos, promoter::setReadOnly);
      case ServerCommand.TolerateMissingLock tolerate ->
          promoter.tolerateMissingLock(tolerate.gracePeriod(), deadlineNanos);
      case ServerCommand.StayWritableUnmanaged stayWritable ->
          promoter.allowUnmanagedWrites(stayWritable.replicas(), deadlineNanos);
      case ServerCommand.PrepareFailsafe _ -> promoter.prepareFailsafe(deadlineNanos);
      case ServerCommand.SetFailsafe failsafe ->
          promoter.setFailsafe(failsafe.enabled(), deadlineNanos);
      case ServerCommand.RepeatHeartbeats repeat ->
          context.helperSession.call(
              deadlineNanos,
              connection -> ServerReplication.repeatHeartbeats(connection, repeat.gtids()));
      case ServerCommand.StartReplication startReplication ->
          context.adminSession.call(
              deadlineNanos,
              connection ->
                  replication.start(
                      connection,
                      startReplication.ackMode(),
                      startReplication.activeGtids(),
                      deadlineNanos));
      case ServerCommand.ReplicateFrom replicateFrom ->
          context.adminSession.call(
              deadlineNanos,
              connection -> replication.replicateFrom(connection, replicateFrom, deadlineNanos));
      case ServerCommand.StopReplication _ -> {
        context.adminSession.run(
            deadlineNanos, connection -> StoredProcedures.controlReplication(connection, "stop"));
        yield CommandResult.of(true, "stopped");
      }
      case ServerCommand.MarkRepaired _ -> {
        context.flavor.markRepaired();
        yield CommandResult.of(true, "forgotten");
      }
      case ServerCommand.StopIoThread _ -> {
        promoter.stopIoThread(deadlineNanos);
        yield CommandResult.of(true, "the I/O thread is stopped");
      }
      case ServerCommand.SetSemiSyncSource semiSync ->
          context.adminSession.call(
              deadlineNanos,
              connection ->
                  semiSync.mode() == Action.UNBLOCK_COMMITS
                      ? replication.unblockCommits(
                          connection, semiSync.replicaPosition().orElseThrow())
                      : ServerReplication.setSemiSyncSource(connection, semiSync.mode()));
    };
  }

  /**
   * Clears the promoted state unless the server stays promoted or a later command has replaced the
   * promotion ID.
   */
  private void finishPromotionStep(long promotionId, boolean staysPromoted) {
    if (!staysPromoted) {
      boolean unused = context.promotionId.compareAndSet(promotionId, 0);
    }
  }

  /**
   * Makes the server read-only and logs the outcome. Also disables the application's scheduled
   * events and stops replication from sources outside the service.
   */
  private CommandResult fence(ServerCommand.Fence command, long deadlineNanos) {
    long startNanos = context.clock.getAsLong();
    context.runningFences.incrementAndGet();
    try {
      boolean wasWritable = !context.readOnly;
      // An unverified fence may have set read_only, but has not stopped the events.
      boolean mayRunEvents = wasWritable || context.fenceUnverified;
      if (wasWritable) {
        roleChangeAtNanos = startNanos;
        events.disableBeforeFence(deadlineNanos);
      }
      CommandResult result = fence.fence(startNanos, deadlineNanos, command.leaseReleased());
      boolean fenced = result.outcome() == CommandResult.Outcome.FENCED;
      context.fenceUnverified = !fenced;
      if (fenced) {
        result =
            CommandResult.of(
                    result.outcome(),
                    result.elapsedMicros(),
                    result.detail() + fence.stopForeignChannels(deadlineNanos))
                .withReleasedBeforeFence(result.releasedBeforeFence());
        if (mayRunEvents) {
          events.stopAfterFence(deadlineNanos);
        }
      }
      log.info(
          "{}: fence ({}): {} after {} us, {}",
          address(),
          command.reason(),
          result.outcome(),
          result.elapsedMicros(),
          result.detail());
      triggerMaintenance.run();
      if (fenced) {
        events.onWritabilityChanged(false);
      }
      return result;
    } finally {
      context.runningFences.decrementAndGet();
    }
  }

  @Override
  public OptionalLong readCommitCount() {
    return commitDelay.readCommitCount();
  }

  @Override
  public boolean paceCommits(CommitPacing pacing) {
    return commitDelay.set(pacing);
  }

  @Override
  public List<String> describeEventsAfterFailover() {
    return events.failoverNotes();
  }

  @Override
  public void holdDeadManUntil(long deadlineNanos) {
    context.deadManLock.holdUntil(deadlineNanos);
    heartbeats.onLeaseRenewed();
  }

  @Override
  public void takeDeadManUntil(long deadlineNanos, ServerCommand.Adopt adoption) {
    context.promotionId.set(lastPromotionId.incrementAndGet());
    // Do not take armingLock: re-arming can take seconds, and this method must not block.
    activeAdoption = adoption.epoch() == 0 ? null : adoption;
    unarmed = false;
    fence.markWritable();
    context.deadManLock.takeOverUntil(deadlineNanos);
  }

  @Override
  public void releaseDeadManLock() {
    context.promotionId.set(0);
    context.deadManLock.release();
  }

  @Override
  public Set<String> sourceAccounts(Duration timeout) {
    return replication.replicationUsers(timeout);
  }

  @Override
  public SessionKillResult killIdleClientSessions(long maxSessionId, Duration timeout) {
    try {
      Map<String, String> row =
          context.adminSession.callWithin(
              timeout,
              connection ->
                  StoredProcedures.callForRow(
                      connection, "CALL mpp.kill_idle_clients(?)", maxSessionId));
      boolean readOnly = Rows.isOn(row, "closed");
      return new SessionKillResult(
          readOnly,
          Rows.number(row, "up_to"),
          Rows.number(row, "killed"),
          Rows.number(row, "busy"),
          readOnly ? "" : "the server is writable");
    } catch (ServerCallException e) {
      return new SessionKillResult(false, maxSessionId, 0, 0, e.getMessage());
    }
  }

  /** Aborts all sessions, which also releases the dead-man lock. */
  @Override
  public void close() {
    context.close();
  }
}
