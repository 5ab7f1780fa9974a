package dev.mpp.core.service.promotion;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.service.consistency.DataAtRiskEstimator;
import dev.mpp.core.service.consistency.LossReporter;
import dev.mpp.core.service.consistency.UnsentWriteDetector;
import dev.mpp.core.service.server.ActivePosition;
import dev.mpp.core.service.server.DataAtRisk;
import dev.mpp.core.service.state.LossAcceptance;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.Optional;

/**
 * Journals what a promotion may lose (kind {@code at-risk}), with the exact GTIDs, before the
 * server becomes writable. {@link LossReporter} adds the verdict when the former ACTIVE server
 * returns. Event-loop thread only.
 */
public final class PromotionRiskRecorder {

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceJournal journal;
  private final LossAcceptance lossAcceptance;
  private final UnsentWriteDetector unsentWrites;
  private final DataAtRiskEstimator lossEstimator;
  private final LossReporter lossReporter;

  /** The server that took the last writes before the current promotion. */
  private Optional<ServerAddress> replacedWriter = Optional.empty();

  public PromotionRiskRecorder(
      ServiceContext context,
      UnsentWriteDetector unsentWrites,
      DataAtRiskEstimator lossEstimator,
      LossReporter lossReporter) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.journal = context.journal();
    this.lossAcceptance = context.lossAcceptance();
    this.unsentWrites = unsentWrites;
    this.lossEstimator = lossEstimator;
    this.lossReporter = lossReporter;
  }

  /**
   * Computes and journals the final data at risk once the server has applied its relay log. The
   * promotion fails if the risk exceeds the RPO bound.
   */
  void assessPreparedPromotion(Promotion promotion, StepContext step) {
    GtidSet executed = promotion.executed().orElse(null);
    unsentWrites.onPromotionPrepared(
        promotion.address(),
        executed == null ? promotion.server.polls.requireFacts().executed() : executed);
    DataAtRisk risk =
        executed == null
            ? lossEstimator.dataAtRisk(promotion.server, step.nowNanos())
            : lossEstimator.dataAtRisk(
                promotion.address(), executed, Optional.empty(), step.nowNanos(), step.nowNanos());
    boolean boundApplies = !promotion.inSync && !lossAcceptance.isLossAccepted(step.nowNanos());
    // An unconfirmed promotion accepted writes only briefly, so its loss is within any bound, but
    // it is not zero.
    Optional<ServerAddress> unconfirmedWriter =
        lease
            .entry()
            .writer()
            .filter(
                writer ->
                    !promotion.inSync && risk.isLossless() && !writer.equals(promotion.address()))
            .filter(
                writer ->
                    risk.formerActive()
                        .filter(position -> position.server().equals(writer))
                        .isEmpty());
    promotion.recordRisk(
        unconfirmedWriter
            .map(
                writer ->
                    DataAtRisk.withoutObservation(
                        DataAtRisk.Basis.UNCONFIRMED_PROMOTION, writer.toString()))
            .orElse(risk),
        boundApplies
            ? topology
                .service()
                .rpoBound()
                .flatMap(
                    bound ->
                        risk.findBoundViolation(
                            bound, DataAtRiskEstimator.staleAfterNanos(topology.config().timing())))
            : Optional.empty());
    DataAtRisk exact = promotion.risk().orElse(risk);
    replacedWriter = risk.formerActive().map(ActivePosition::server).or(lease.entry()::writer);
    String missingRowCauses = missingRowCauses(promotion, exact);
    WriteLoss loss =
        !missingRowCauses.isEmpty()
            ? new WriteLoss.Unknown("this server skipped rows because of " + missingRowCauses)
            : promotion.inSync && !exact.isLossless()
                ? new WriteLoss.Unverified(WriteLoss.OldServer.UNCHECKED)
                : exact.writeLoss();
    String from = exact.formerActive().map(position -> position.server().toString()).orElse("");
    step.emit(
        journal
            .journalEntry(
                JournalKind.AT_RISK,
                promotion.address(),
                from,
                summary(promotion, exact),
                describe(promotion, exact),
                "")
            .withWriteLoss(loss));
  }

  /**
   * Records a completed promotion. Its possible loss is shown until the former ACTIVE server
   * returns.
   */
  void onPromoted(Promotion promotion, StepContext step) {
    DataAtRisk risk = promotion.risk().orElse(null);
    LossEvidence.Basis basis =
        !promotion.inSync || lossAcceptance.isLossAccepted(step.nowNanos())
            ? LossEvidence.Basis.NOT_IN_SYNC
            : risk != null && risk.isLossless()
                ? LossEvidence.Basis.FINAL_POSITION
                : LossEvidence.Basis.IN_SYNC;
    lossReporter.onPromotion(promotion.address(), replacedWriter, basis, step);
    if (risk == null || risk.kind() == DataAtRisk.Basis.SAME_SERVER) {
      return; // The risk from this server's earlier promotion is still unresolved.
    }

    boolean lossless = risk.isLossless() && missingRowCauses(promotion, risk).isEmpty();
    lossReporter.recordDataAtRisk(lossless ? "" : summary(promotion, risk));
  }

  /** Returns a short description of the data that the promotion may lose. */
  static String summary(Promotion promotion, DataAtRisk risk) {
    return !missingRowCauses(promotion, risk).isEmpty()
        ? "rows that it skipped"
        : promotion.inSync && !risk.isLossless() ? "none expected" : risk.summary();
  }

  /**
   * Returns why the server may lack rows of the former ACTIVE server that its position does not
   * reveal, such as a filter.
   */
  private static String missingRowCauses(Promotion promotion, DataAtRisk risk) {
    boolean noOtherWriter =
        risk.kind() == DataAtRisk.Basis.SAME_SERVER || risk.kind() == DataAtRisk.Basis.FIRST_ACTIVE;
    return noOtherWriter
        ? ""
        : promotion
            .server
            .polls
            .facts()
            .map(facts -> facts.integrity().missingRowCauses())
            .orElse("");
  }

  /**
   * Describes the transactions that the promotion may lose, and any rows that replication omitted
   * on the promoted server.
   */
  private String describe(Promotion promotion, DataAtRisk risk) {
    String missingRowCauses = missingRowCauses(promotion, risk);
    return missingRowCauses.isEmpty()
        ? describeTransactions(promotion, risk)
        : "rows from the former ACTIVE server that this server skipped because of "
            + missingRowCauses
            + " (not visible in GTID positions); transactions: "
            + describeTransactions(promotion, risk);
  }

  private String describeTransactions(Promotion promotion, DataAtRisk risk) {
    if (!promotion.inSync || risk.isLossless()) {
      return risk.describe();
    }
    return "none expected: this site was in sync, so every commit that received a semi-sync ACK before epoch %d is here; whether the old server acknowledged other commits is unknown until it is checked; commits without an ACK: %s"
        .formatted(lease.entry().epoch(), risk.describe());
  }
}
