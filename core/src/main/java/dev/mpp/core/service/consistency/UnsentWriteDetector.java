package dev.mpp.core.service.consistency;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.BinlogProblem;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.ReplicationIntegrity;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.service.server.ActivePosition;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.List;
import java.util.Optional;

/**
 * Detects writes of the ACTIVE server that replication will never deliver: after a binary log
 * reset, with binary logging off, or out of GTID order. Reports them to {@link
 * ConsistencyRiskTracker}. Event-loop thread only.
 */
public final class UnsentWriteDetector {
  private static final int MIN_TRANSACTIONS_FOR_RESET = 10;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final PersistentServerStates persistentStates;
  private final ActivePositionHistory positionHistory;
  private final ConsistencyRiskTracker riskTracker;

  /**
   * The first range that the server being promoted wrote between the former ACTIVE server's
   * transactions; empty if none.
   */
  private String outOfOrderWrites = "";

  /** Whether the server being promoted has unlogged writes. Its promotion voids its record. */
  private boolean promotedWithUnloggedWrites;

  public UnsentWriteDetector(
      ServiceContext context,
      ActivePositionHistory positionHistory,
      ConsistencyRiskTracker riskTracker) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.persistentStates = context.persistentStates();
    this.positionHistory = positionHistory;
    this.riskTracker = riskTracker;
  }

  /**
   * Marks all other servers as inconsistent if the ACTIVE server has writes that they will never
   * receive. After RESET MASTER it reuses GTIDs, so the positions soon match again although the
   * data differs. The same happens after unlogged commits and a restart. Only a data comparison or
   * a reseed can resolve this.
   *
   * @param active an observation that has not been appended to the position history yet
   */
  void detectUnsentWrites(ServerObservation active, StepContext step) {
    ActivePosition last =
        positionHistory.isEmpty()
            ? persistentStates.storedActivePosition(active)
            : positionHistory.newest();
    String binlogText = "the binary log of ACTIVE " + active.address();
    ReplicationIntegrity integrity = active.requireFacts().integrity();
    Optional<BinlogProblem> problem = integrity.binlogProblem();
    if (last != null
        && last.server().equals(active.address())
        && wasBinlogReset(last.executed(), active.requireFacts().executed())) {
      riskTracker.markReplicasInconsistent(
          active, binlogText + " was reset, so GTIDs are being reused", step);
    } else if (integrity.isBinlogOff() || (topology.service().rpoZero() && problem.isPresent())) {
      riskTracker.markReplicasInconsistent(
          active, binlogText + " omitted writes (" + problem.orElseThrow().cause() + ")", step);
    } else if (integrity.hasUnloggedWrites()
        || (promotedWithUnloggedWrites && active.site().equals(topology.localSite()))) {
      markUnloggedWrites(active, step);
      promotedWithUnloggedWrites = false;
    } else if (!outOfOrderWrites.isEmpty() && active.site().equals(topology.localSite())) {
      riskTracker.markReplicasInconsistent(
          active, binlogText + " contains out-of-order local writes: " + outOfOrderWrites, step);
      outOfOrderWrites = "";
    }
  }

  /**
   * Marks all other servers as inconsistent if the read-only last writer has recorded unlogged
   * writes, and no other site has claimed the role. That server then has the only copy (R18).
   */
  void detectUnloggedWrites(ServerObservation server, StepContext step) {
    LeaseEntry entry = lease.entry();
    // A site without the lease may not have learned of a takeover yet.
    if (server.requireFacts().integrity().hasUnloggedWrites()
        && entry.wasLastWriter(server.site())
        && entry.writer().orElse(server.address()).equals(server.address())
        && entry.holder().orElse(server.site()).equals(server.site())
        && (!server.site().equals(topology.localSite()) || lease.holdsLease(step.nowNanos()))) {
      markUnloggedWrites(server, step);
    }
  }

  /** Marks all other servers as lacking the rows that the writer did not log. */
  void markUnloggedWrites(ServerObservation writer, StepContext step) {
    riskTracker.markReplicasInconsistent(
        writer,
        "the binary log of ACTIVE %s omitted writes (%s)"
            .formatted(
                writer.address(),
                BinlogProblem.of(BinlogProblem.Kind.DISABLED_AFTER_ERROR).cause()),
        step);
  }

  /**
   * Checks a local server that has applied its relay log and is about to be promoted for unlogged
   * writes and out-of-order transactions of its own.
   */
  public void onPromotionPrepared(ServerAddress address, GtidSet executed) {
    promotedWithUnloggedWrites =
        persistentStates.get(address).risks().containsKey(ConsistencyRisk.UNLOGGED_WRITES);
    ActivePosition last = positionHistory.newestOrNull();
    List<?> neverSent =
        last != null
                && !last.server().equals(address)
                && executed instanceof MariaDbGtidSet mariaDbSet
                && last.executed() instanceof MariaDbGtidSet former
            ? mariaDbSet.rangesNeverSentTo(former)
            : List.of();
    outOfOrderWrites = neverSent.isEmpty() ? "" : neverSent.getFirst().toString();
  }

  /**
   * Returns whether the position has dropped by more than the few transactions that a crash can
   * lose.
   */
  private static boolean wasBinlogReset(GtidSet previous, GtidSet current) {
    long previousProgress = previous.progress();
    long currentProgress = current.progress();
    return currentProgress < previousProgress
        && previousProgress >= MIN_TRANSACTIONS_FOR_RESET
        && current.isComparableTo(previous)
        && (currentProgress <= previousProgress / 2
            || previous.transactionsMissingFrom(current).count()
                > OlderCopyDetector.MIN_ASSUMED_CONNECTIONS);
  }
}
