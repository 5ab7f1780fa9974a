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
 * {@link RejoinStep} lists the steps, and the {@link RejoinLock} keeps other repairs out. Methods
 * block. Not thread-safe.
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
    return switch (options.repair()) {
      case ANY -> chooseRepair(divergence, active);
      case SAME_ROWS ->
          divergence.errant().isEmpty()
              ? chooseRepair(divergence, active)
              : assumeSameRows(divergence);
      case REVERT ->
          divergence.errant().isEmpty()
              ? new Outcome.Consistent()
              : revertOrRefuse(divergence, active);
      case RESEED -> reseed(divergence, safeguards(divergence), active);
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
    boolean needsNewRelayLog =
        divergence.errant() instanceof ErrantGtidSet.OfMariaDb errant
            && runAsObserver(
                server -> HarmlessErrantTransactions.wereReplicated(server.connection(), errant));
    return !needsNewRelayLog
        && findOutsideTransactions(divergence, active).isEmpty()
        && tryResolveHarmless(divergence);
  }

  private void finishInterruptedReset() throws IOException {
    supervisor.beginStep(RejoinStep.RESUME);
    boolean isFinished =
        runAsObserver(
            server -> GtidStateGuard.finishInterruptedReset(server.connection(), server.dialect()));
    // chooseRepair finds the lost state again, and offers a reseed.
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

  /** Tries the repairs from the least to the most destructive. */
  private Outcome chooseRepair(Divergence divergence, ServerSession active) throws IOException {
    DiscardSafeguards safeguards = safeguards(divergence);
    Optional<String> obstacle = findObstacleToReplication(active);
    if (obstacle.isPresent()) {
      return offerReseed(obstacle.get(), divergence, safeguards, active);
    }
    if (divergence.errant().isEmpty()) {
      return new Outcome.Consistent();
    }
    Optional<ErrantTransactionReverter> plan =
        options.exportFile().isPresent() && hasAdministrator()
            ? Optional.of(plan(divergence))
            : Optional.empty();
    if (plan.filter(ErrantTransactionReverter::changesRows).isEmpty()
        && tryResolveHarmless(divergence)) {
      return new Outcome.Consistent();
    }
    requireOptionsToDiscard(divergence);
    Optional<String> blocker = plan.orElseThrow().revertBlocker();
    if (blocker.isEmpty()) {
      try {
        return revert(divergence, plan.get(), safeguards, active);
      } catch (RevertRefusedException e) {
        supervisor.report("nothing was reverted");
        return offerReseed(e.refusal().reason(), divergence, safeguards, active);
      }
    }
    supervisor.report("the server must be reseeded, because " + blocker.get());
    return reseed(divergence, safeguards, active);
  }

  private Outcome offerReseed(
      String reason, Divergence divergence, DiscardSafeguards safeguards, ServerSession active)
      throws IOException {
    supervisor.report("the server must be reseeded, because " + reason);
    supervisor.confirm(Change.UNREQUESTED_RESEED, divergence);
    return reseed(divergence, safeguards, active);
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

  private void requireOptionsToDiscard(Divergence divergence) throws IOException {
    boolean hasErrant = !divergence.errant().isEmpty();
    if (hasErrant && options.exportFile().isEmpty()) {
      String hint =
          hasAdministrator() || runAsObserver(BinlogReader::canReadBinlog)
              ? ""
              : "; if they may be harmless statements such as FLUSH, add --admin USER so"
                  + " that MPP can check";
      throw refusal(
          Reason.OPTION_MISSING,
          ("review the errant transactions (%s), then add --discard-errant --out discarded.sql to"
                  + " discard them; if they predate the binary logs, see --same-rows%s")
              .formatted(divergence.exportCommandLine(null), hint));
    }
    if (!hasAdministrator()) {
      throw new RepairRefusedException(
          Reason.OPTION_MISSING,
          (hasErrant ? "reverting errant transactions" : "reseeding")
              + " needs --admin USER, an administrator account that exists on all servers");
    }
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

  /**
   * Reconciles the GTID sets if the errant transactions change no rows, and returns whether it did.
   * On MariaDB, this deletes the server's binary logs.
   */
  private boolean tryResolveHarmless(Divergence divergence) throws IOException {
    try (ServerSession server = serverSessions().open();
        ServerSession active = servers.privilegedSessions(divergence.active()).open()) {
      if (!hasAdministrator() && !(server.isMariaDb() && BinlogReader.canReadBinlog(server))) {
        return false;
      }
      Optional<String> harmless =
          HarmlessErrantTransactions.describeIfHarmless(server, divergence.errant());
      if (harmless.isEmpty()) {
        return false;
      }
      supervisor.report(
          "the errant transactions change no rows, so no reseed is needed: " + harmless.get());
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
      return true;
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

  private ErrantTransactionReverter plan(Divergence divergence) throws IOException {
    supervisor.beginStep(RejoinStep.PLAN);
    return ErrantTransactionReverter.plan(serverSessions(), divergence.comparison());
  }

  private Outcome revertOrRefuse(Divergence divergence, ServerSession active) throws IOException {
    Optional<String> reused = findReusedGtids(active);
    if (reused.isPresent()) {
      throw new RepairRefusedException(
          Reason.NEEDS_RESEED, "it has to be reseeded, because " + reused.get());
    }
    try {
      ErrantTransactionReverter plan = plan(divergence);
      return !plan.changesRows() && !plan.isAlreadyReverted() && tryHeal(active)
          ? new Outcome.Consistent()
          : revert(divergence, plan, safeguards(divergence), active);
    } catch (RevertRefusedException e) {
      throw new RepairRefusedException(
          Reason.NEEDS_RESEED, e.getMessage() + "; it has to be reseeded (--reseed)");
    }
  }

  /**
   * Reverts all of the errant transactions or none.
   *
   * @throws RevertRefusedException if the revert proves impossible after the export
   */
  private Outcome revert(
      Divergence divergence,
      ErrantTransactionReverter plan,
      DiscardSafeguards safeguards,
      ServerSession active)
      throws IOException {
    OutsideTransactions outside = findOutsideTransactions(divergence, active);
    if (!outside.isEmpty() && !plan.isAlreadyReverted()) {
      throw refusal(Reason.OUTSIDE_TRANSACTIONS, outside.describe());
    }
    if (plan.revertBlocker().isPresent()) {
      throw new RepairRefusedException(
          Reason.NEEDS_RESEED, "it has to be reseeded, because " + plan.revertBlocker().get());
    }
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

  private Outcome reseed(Divergence divergence, DiscardSafeguards safeguards, ServerSession active)
      throws IOException {
    requireOptionsToDiscard(divergence);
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
