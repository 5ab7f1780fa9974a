package dev.mpp.node.admin.rejoin;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.FenceRetry;
import dev.mpp.node.admin.FenceRetry.RetryableStep;
import dev.mpp.node.admin.RejoinLock;
import dev.mpp.node.admin.RepairRefusedException;
import dev.mpp.node.admin.RepairRefusedException.Reason;
import dev.mpp.node.admin.RevertRefusedException;
import dev.mpp.node.admin.copy.Reseed;
import dev.mpp.node.admin.rejoin.RejoinOptions.Repair;
import dev.mpp.node.admin.rejoin.RejoinSupervisor.Change;
import dev.mpp.node.admin.rejoin.RepairChoice.Findings;
import dev.mpp.node.admin.revert.ErrantTransactionReverter;
import dev.mpp.node.admin.revert.GtidReservation;
import dev.mpp.node.admin.server.EmptiedMemoryTables;
import dev.mpp.node.admin.server.OutsideTransactions;
import dev.mpp.node.admin.server.RepairServers;
import dev.mpp.node.admin.server.ReplicaSetup;
import dev.mpp.node.admin.server.WaitingHeartbeats;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.binlog.HarmlessErrantTransactions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.GtidStateGuard;
import dev.mpp.node.mysql.statements.RejoinStateReader;
import dev.mpp.node.mysql.statements.ReusedGtidCheck;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Repairs a read-only server so that it can replicate from the ACTIVE server. Both {@code mpp
 * rejoin} and automatic rejoin run this procedure, each with its own {@link RejoinSupervisor}.
 * {@link RejoinStep} lists the steps, {@link RepairChoice} decides, and the {@link RejoinLock}
 * keeps other repairs out. Methods block. Not thread-safe.
 *
 * <p>The errant transactions are exported before the binary logs are archived:
 *
 * <ul>
 *   <li>The archive step may rotate the binary logs, and a rotation deletes expired files, which
 *       may hold the only copy of an errant transaction.
 *   <li>The archive can be large, and must not take the disk space that the export needs.
 *   <li>An incomplete export, or an operator who reads the export, can call off the rejoin. No hook
 *       has run by then, and no archive is left behind.
 * </ul>
 *
 * <p>An interrupted rejoin resumes when it is run again, because each step reads its progress from
 * the servers: {@code mpp.taken_back} has the reverted transactions, and {@code mpp.binlog_reset}
 * the GTID state that an unfinished reset was to set.
 */
public final class Rejoin {
  /** The result of {@link #run}. */
  public sealed interface Outcome {
    /** The server has no errant transactions any more, and no rows were changed. */
    record Consistent() implements Outcome {}

    /**
     * The errant transactions are reverted. The server awaits a {@code RevertedRowComparison}.
     *
     * @param awaited MySQL: servers that are unreachable or still have the transactions, each with
     *     the reason; the server can replicate only when there are none
     */
    record Reverted(
        ErrantTransactionReverter plan, ServerAddress active, Map<ServerAddress, String> awaited)
        implements Outcome {}

    /** The server has new data, replicates, and is back in service. */
    record Reseeded() implements Outcome {}
  }

  private final RepairServers servers;
  private final RejoinOptions options;
  private final RejoinSupervisor supervisor;
  private final Optional<Reseed> reseed;
  private @Nullable RejoinLock lock;

  /**
   * Creates a rejoin without connecting to a server.
   *
   * @param reseed the fallback if a revert is impossible; without it, the data is never replaced
   */
  public Rejoin(
      RepairServers servers,
      RejoinOptions options,
      RejoinSupervisor supervisor,
      Optional<Reseed> reseed) {
    this.servers = servers;
    this.options = options;
    this.supervisor = supervisor;
    this.reseed = reseed;
  }

  /**
   * Compares the server with the ACTIVE server, and repairs it as the options permit. Only a reseed
   * also starts replication.
   *
   * @param active the observer's session on the ACTIVE server
   * @throws RepairRefusedException if the repair must not continue
   * @throws IOException if a server fails; the rejoin can be run again
   */
  public Outcome run(ServerSession active) throws IOException {
    try (var _ = acquireLock()) {
      return repair(active);
    }
  }

  private RejoinLock acquireLock() throws IOException {
    lock =
        RejoinLock.acquire(
            servers.observerSessions(servers.server()), supervisor.isInteractive(), supervisor);
    return lock;
  }

  private RejoinLock lock() {
    return Objects.requireNonNull(lock);
  }

  private Outcome repair(ServerSession active) throws IOException {
    if (options.repair() == Repair.RESEED && hasAdministrator() && reseed.isPresent()) {
      reseed.get().fenceAfterInterruptedCopy();
    }
    if (options.repair() != Repair.RESEED) {
      finishInterruptedReset();
    }
    Divergence divergence = compare(active);
    if (lock().hasWaited()) {
      supervisor.requireUnchanged(divergence);
    }
    if (options.repair() == Repair.ANY || options.repair() == Repair.SAME_ROWS) {
      requireNoAwaitedChannel(divergence, active);
    }
    discardErrantRelayLog(divergence, active);
    boolean hasErrant = !divergence.errant().isEmpty();
    // Reading the binary log can take long, so each inspection runs only if it can matter.
    Optional<String> obstacle =
        switch (options.repair()) {
          case ANY -> findObstacleToReplication(active);
          case SAME_ROWS -> hasErrant ? Optional.empty() : findObstacleToReplication(active);
          case REVERT -> hasErrant ? findReusedGtids(active) : Optional.empty();
          case RESEED -> Optional.empty();
        };
    boolean revertsOnly = options.repair() == Repair.REVERT;
    boolean examines =
        hasErrant && obstacle.isEmpty() && (revertsOnly || options.repair() == Repair.ANY);
    Optional<ErrantTransactionReverter> plan = Optional.empty();
    if (examines && (revertsOnly || (options.exportFile().isPresent() && hasAdministrator()))) {
      supervisor.beginStep(RejoinStep.PLAN);
      plan = Optional.of(ErrantTransactionReverter.plan(serverSessions(), divergence.comparison()));
    }
    Findings findings =
        examines
            ? examineErrant(divergence, plan, active)
            : new Findings(
                hasErrant, obstacle, Optional.empty(), Optional.empty(), Optional.empty(), false);
    return perform(
        RepairChoice.of(options.repair(), findings),
        divergence,
        plan,
        safeguards(divergence),
        active);
  }

  private Findings examineErrant(
      Divergence divergence, Optional<ErrantTransactionReverter> plan, ServerSession active)
      throws IOException {
    Optional<String> harmless = Optional.empty();
    if (plan.filter(ErrantTransactionReverter::changesRows).isEmpty()) {
      try (ServerSession server = serverSessions().open()) {
        if (hasAdministrator() || (server.isMariaDb() && BinlogReader.canReadBinlog(server))) {
          harmless = HarmlessErrantTransactions.describeIfHarmless(server, divergence.errant());
        }
      }
    }
    OutsideTransactions outside = findOutsideTransactions(divergence, active);
    return new Findings(
        true,
        Optional.empty(),
        plan.map(
            p -> new RepairChoice.Plan(p.changesRows(), p.isAlreadyReverted(), p.revertBlocker())),
        harmless,
        outside.isEmpty() ? Optional.empty() : Optional.of(outside.describe()),
        harmless.isPresent()
            && divergence.errant() instanceof ErrantGtidSet.OfMariaDb errant
            && runAsObserver(
                server -> HarmlessErrantTransactions.wereReplicated(server.connection(), errant)));
  }

  private Outcome perform(
      RepairChoice choice,
      Divergence divergence,
      Optional<ErrantTransactionReverter> plan,
      DiscardSafeguards safeguards,
      ServerSession active)
      throws IOException {
    return switch (choice) {
      case RepairChoice.None _ -> new Outcome.Consistent();
      case RepairChoice.AssumeSameRows _ -> assumeSameRows(divergence);
      case RepairChoice.ClearHarmless(String description) -> clearHarmless(divergence, description);
      case RepairChoice.OptionMissing _ -> throw describeMissingOption(divergence);
      case RepairChoice.Refuse(Reason reason, String message) ->
          throw new RepairRefusedException(reason, message);
      case RepairChoice.Reseed chosen -> reseed(chosen, divergence, safeguards, active);
      case RepairChoice.Revert _ -> {
        try {
          yield revert(plan.orElseThrow(), safeguards, active);
        } catch (RevertRefusedException e) {
          supervisor.report("nothing was reverted");
          yield perform(
              RepairChoice.afterRollback(options.repair(), e),
              divergence,
              plan,
              safeguards,
              active);
        }
      }
    };
  }

  /**
   * Clears the errant GTIDs if all errant transactions change no rows, and otherwise changes
   * nothing. Keeps the I/O thread and the relay log, which may hold the only other copy of
   * acknowledged commits.
   *
   * @return whether GTIDs were cleared
   * @throws IOException if a server fails; the call can be repeated
   */
  public boolean healIfHarmless(ServerSession active) throws IOException {
    try (var _ = acquireLock()) {
      return tryHeal(active);
    }
  }

  private boolean tryHeal(ServerSession active) throws IOException {
    Divergence divergence = runAsObserver(server -> Divergence.of(server, active));
    if (divergence.errant().isEmpty()
        || !divergence.comparison().readOnly()
        || findReusedGtids(active).isPresent()) {
      return false;
    }
    supervisor.admit(divergence);
    Findings findings = examineErrant(divergence, Optional.empty(), active);
    if (RepairChoice.of(Repair.REVERT, findings)
        instanceof RepairChoice.ClearHarmless(String description)) {
      clearHarmless(divergence, description);
      return true;
    }
    return false;
  }

  private void finishInterruptedReset() throws IOException {
    supervisor.beginStep(RejoinStep.RESUME);
    boolean isFinished =
        runAsObserver(
            server -> GtidStateGuard.finishInterruptedReset(server.connection(), server.dialect()));
    // The lost state is also an obstacle to replication, for which a reseed is offered.
    if (!isFinished && options.repair() != Repair.ANY) {
      throw new RepairRefusedException(
          Reason.NEEDS_RESEED,
          "the server must be reseeded (--reseed), because " + GtidStateGuard.STATE_LOST);
    }
  }

  private Divergence compare(ServerSession active) throws IOException {
    supervisor.beginStep(RejoinStep.COMPARE);
    Divergence divergence =
        runAsObserver(
            server -> {
              WaitingHeartbeats.release(server);
              return Divergence.of(server, active);
            });
    if (!divergence.comparison().readOnly()) {
      throw new RepairRefusedException(
          Reason.STATE_CHANGED,
          servers.server()
              + " is writable: either it is the ACTIVE server, or MPP has not fenced it yet");
    }
    divergence.describe().forEach(supervisor::report);
    supervisor.admit(divergence);
    return divergence;
  }

  /** Transactions that the ACTIVE server will still fetch from an outside source need no repair. */
  private void requireNoAwaitedChannel(Divergence divergence, ServerSession active)
      throws IOException {
    if (!divergence.errant().isEmpty()) {
      OutsideTransactions outside = findOutsideTransactions(divergence, active);
      if (outside.isAwaitingChannel()) {
        throw refusal(Reason.OUTSIDE_TRANSACTIONS, outside.describe());
      }
    }
  }

  private OutsideTransactions findOutsideTransactions(Divergence divergence, ServerSession active)
      throws IOException {
    var others = servers.remainingServers(active.address(), servers::observerSessions);
    return runAsObserver(
        server -> OutsideTransactions.find(divergence.errant(), server, active, others));
  }

  private void discardErrantRelayLog(Divergence divergence, ServerSession active)
      throws IOException {
    List<String> gtids =
        runAsObserver(
            server ->
                canInspectRelayLog(server)
                    ? divergence.comparison().errantIncludingRelayLog(server, active)
                    : List.of());
    if (gtids.isEmpty()) {
      return;
    }
    supervisor.beginStep(RejoinStep.DISCARD_RELAY_LOG);
    supervisor.report(divergence.describeRelayLog(gtids));
    if (options.exportFile().isEmpty()) {
      throw refusal(
          Reason.OPTION_MISSING,
          "add --discard-errant --out discarded.sql to discard these transactions");
    }
    safeguards(divergence).beforeChange(Change.DELETE_RELAY_LOG);
    lock().renew();
    try (ServerSession server = servers.observerSessions(servers.server()).open()) {
      server.execute(
          c -> Rows.query(c, "CALL mpp.control_replication('stop');CALL mpp.new_relay_log()"));
    }
    supervisor.report("relay log deleted");
  }

  /** After an interrupted reseed, MPP's inspection procedure is missing. */
  private boolean canInspectRelayLog(ServerSession server) throws IOException {
    return options.repair() != Repair.RESEED
        || server.query(c -> StoredProcedures.listCallable(c).contains("show_status"));
  }

  /** Returns why the server could not replicate even without errant transactions. */
  private Optional<String> findObstacleToReplication(ServerSession active) throws IOException {
    if (runAsObserver(server -> RejoinStateReader.read(server.connection(), server.isMariaDb()))
            .comparison()
        == RejoinStateReader.Comparison.ROWS_DIFFER) {
      return Optional.of("its rows differed from the ACTIVE server's after a revert");
    }
    ReplicaSetup.ChannelStatus channel = runAsObserver(ReplicaSetup::readStatus);
    if (channel.needsPurgedBinlogs() && channel.replicatesFrom(active.address())) {
      return Optional.of("its source has purged required binary logs");
    }
    Optional<GtidSet> activeGtids = Optional.of(active.query(active.dialect()::readExecutedGtids));
    return runAsObserver(
        server ->
            GtidStateGuard.findReseedReason(server.connection(), server.dialect(), activeGtids));
  }

  /** The errant GTIDs of such a server omit transactions that a repair would have to undo. */
  private Optional<String> findReusedGtids(ServerSession active) throws IOException {
    GtidSet activeGtids = active.query(active.dialect()::readExecutedGtids);
    return runAsObserver(server -> ReusedGtidCheck.findReason(server.connection(), activeGtids));
  }

  private boolean lacksExportFile(Divergence divergence) {
    return !divergence.errant().isEmpty() && options.exportFile().isEmpty();
  }

  private RepairRefusedException describeMissingOption(Divergence divergence) throws IOException {
    if (lacksExportFile(divergence)) {
      String hint =
          hasAdministrator() || runAsObserver(BinlogReader::canReadBinlog)
              ? ""
              : "; if they may be harmless statements such as FLUSH, add --admin USER so"
                  + " that MPP can check";
      return refusal(
          Reason.OPTION_MISSING,
          ("review the errant transactions (%s), then add --discard-errant --out discarded.sql to"
                  + " discard them; if they predate the binary logs, see --same-rows%s")
              .formatted(divergence.exportCommandLine(null), hint));
    }
    return new RepairRefusedException(
        Reason.OPTION_MISSING,
        (divergence.errant().isEmpty() ? "reseeding" : "reverting errant transactions")
            + " needs --admin USER, an administrator account that exists on all servers");
  }

  private Outcome assumeSameRows(Divergence divergence) throws IOException {
    try (ServerSession server = serverSessions().open();
        ServerSession active = servers.privilegedSessions(divergence.active()).open()) {
      if (!HarmlessErrantTransactions.areHistorical(server, divergence.errant())) {
        throw refusal(
            Reason.OPTION_MISSING,
            "--same-rows does not apply to recent errant transactions; review them (%s)"
                .formatted(divergence.exportCommandLine(null)));
      }
      if (server.isMariaDb()) {
        safeguards(divergence).beforeDeletingLogs(Change.ASSUME_SAME_ROWS);
      } else {
        safeguards(divergence).beforeChange(Change.ASSUME_SAME_ROWS);
      }
      beginRepair();
      HarmlessErrantTransactions.resolve(server, active, divergence.errant());
    }
    supervisor.report("errant GTIDs cleared without comparing rows (--same-rows)");
    return new Outcome.Consistent();
  }

  /** Reconciles the GTID sets. On MariaDB, this deletes the server's binary logs. */
  private Outcome clearHarmless(Divergence divergence, String description) throws IOException {
    try (ServerSession server = serverSessions().open();
        ServerSession active = servers.privilegedSessions(divergence.active()).open()) {
      supervisor.report(
          "the errant transactions change no rows, so no reseed is needed: " + description);
      if (server.isMariaDb()) {
        safeguards(divergence).beforeDeletingLogs(Change.DELETE_BINARY_LOGS);
      } else {
        supervisor.requireUnchanged(divergence);
      }
      beginRepair();
      for (var table : EmptiedMemoryTables.record(server, active, divergence.errant())) {
        supervisor.report(
            "a restart emptied the MEMORY table %s, which now differs from the ACTIVE server's"
                .formatted(table));
      }
      if (divergence.errant() instanceof ErrantGtidSet.OfMariaDb errant) {
        new GtidReservation(active, Map.of(), servers.externalReplicas().withoutReplicas())
            .skipSequenceNumbers(server, errant.ranges());
        removeExaminedGtids(server, errant, divergence.comparison().executed());
        supervisor.report("the server's binary logs were deleted to remove the errant GTIDs");
      } else {
        HarmlessErrantTransactions.resolve(server, active, divergence.errant());
      }
      return new Outcome.Consistent();
    }
  }

  /** The reset must not delete the binary log of a write that nobody has examined. */
  private static void removeExaminedGtids(
      ServerSession server, ErrantGtidSet.OfMariaDb errant, GtidSet examined) throws IOException {
    long serverId = Long.parseLong(server.query(c -> Rows.queryValue(c, "SELECT @@server_id")));
    String state = server.query(HarmlessErrantTransactions::readBinlogState);
    if (HarmlessErrantTransactions.splitGtids(state).stream()
        .filter(gtid -> !gtid.isEmpty())
        .filter(gtid -> HarmlessErrantTransactions.gtidComponent(gtid, 1) == serverId)
        .anyMatch(gtid -> !examined.contains(GtidSet.parse(gtid)))) {
      throw refusal(Reason.STATE_CHANGED, "the server has written further transactions");
    }
    server.execute(c -> HarmlessErrantTransactions.removeErrantGtids(c, errant, state));
  }

  /**
   * Reverts all of the errant transactions or none.
   *
   * @throws RevertRefusedException if the revert proves impossible after the export
   */
  private Outcome revert(
      ErrantTransactionReverter plan, DiscardSafeguards safeguards, ServerSession active)
      throws IOException {
    safeguards.beforeRevert(plan);
    beginRepair();
    try (ServerSession writer = servers.privilegedSessions(active.address()).open()) {
      Map<ServerAddress, String> awaited =
          plan.revert(
              writer,
              servers.remainingServers(active.address(), servers::privilegedSessions),
              servers.externalReplicas(),
              options.exportFile().orElseThrow().toAbsolutePath().resolveSibling("."));
      supervisor.report(
          "errant transactions reverted; the affected rows have their previous values");
      return new Outcome.Reverted(plan, active.address(), awaited);
    }
  }

  private void beginRepair() throws IOException {
    lock().renew();
    supervisor.beginStep(RejoinStep.REPAIR);
  }

  private Outcome reseed(
      RepairChoice.Reseed choice,
      Divergence divergence,
      DiscardSafeguards safeguards,
      ServerSession active)
      throws IOException {
    choice
        .reason()
        .ifPresent(reason -> supervisor.report("the server must be reseeded, because " + reason));
    if (choice.isUnrequested()) {
      supervisor.confirm(Change.UNREQUESTED_RESEED, divergence);
    }
    if (lacksExportFile(divergence) || !hasAdministrator()) {
      throw describeMissingOption(divergence);
    }
    Reseed.Copy copy =
        reseed
            .orElseThrow(
                () -> new RepairRefusedException(Reason.NEEDS_RESEED, "it has to be reseeded"))
            .selectDonor(active);
    try (ServerSession recipient = serverSessions().open()) {
      lock().close(); // The copy takes the lock in its own session, which ends with the old data.
      copy.checkPreconditions(recipient);
      copy.requireConsistentDonor();
      copy.requireReachableNode();
      copy.reportConsequences();
      safeguards.beforeReseed();
      supervisor.beginStep(RejoinStep.REPAIR);
      copy.run(recipient, divergence.errant(), HoldPurpose.RESEED);
    }
    return new Outcome.Reseeded();
  }

  private DiscardSafeguards safeguards(Divergence divergence) {
    return new DiscardSafeguards(servers, options, supervisor, divergence);
  }

  private boolean hasAdministrator() {
    return servers.administrator().isPresent();
  }

  private AdminSessionFactory serverSessions() {
    return servers.privilegedSessions(servers.server());
  }

  private <T> T runAsObserver(RetryableStep<T> step) throws IOException {
    return FenceRetry.runWithRetry(servers.observerSessions(servers.server()), step);
  }

  private static RepairRefusedException refusal(Reason reason, String message) {
    return new RepairRefusedException(reason, "refused: " + message);
  }
}
