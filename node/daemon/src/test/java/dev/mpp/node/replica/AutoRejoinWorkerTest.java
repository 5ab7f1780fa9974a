package dev.mpp.node.replica;

import static dev.mpp.Records.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.LossReport.Verdict;
import dev.mpp.core.model.ReseedAdvice;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.Transactions;
import dev.mpp.node.admin.RepairRefusedException;
import dev.mpp.node.admin.RepairRefusedException.Reason;
import dev.mpp.node.config.ConfigFixtures;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Which servers are rejoined. {@code DivergenceContract} tests the rejoin itself on real servers.
 */
final class AutoRejoinWorkerTest {
  private static final ServerView ERRANT =
      SnapshotFixtures.server(
          SnapshotFixtures.SITE1_SECONDARY,
          ServerType.SECONDARY,
          0,
          HealthLevel.OK,
          ServerState.FAILED_ONLINE,
          "",
          HealthCause.Kind.ERRANT_TRANSACTIONS.withDetail("0-2-5..9"));

  private final NodeSnapshot proven = snapshot(ERRANT, Verdict.UNACKNOWLEDGED);
  private ServiceConfig config;

  @BeforeEach
  void configure(@TempDir Path dir) throws Exception {
    String text =
        ConfigFixtures.edit(
            ConfigFixtures.minimal(),
            "mysql: {user",
            "auto-rejoin: {user: rejoin, password-env: PATH}\n    mysql: {user");
    config =
        with(
            ConfigFixtures.config(dir, text).services().getFirst(),
            "name",
            SnapshotFixtures.SERVICE);
  }

  @Test
  void rejoinsServerWhoseTransactionsAreProvenUnacknowledged() {
    assertEquals(List.of(SnapshotFixtures.SITE1_SECONDARY), selected(proven));
  }

  @Test
  void rejoinsServerIfNoLossIsExpected() {
    assertEquals(List.of(ERRANT.address()), selected(snapshot(ERRANT, Verdict.UNVERIFIED)));
    assertEquals(List.of(ERRANT.address()), selected(snapshot(ERRANT, Verdict.STRAY_WRITES)));
  }

  @Test
  void waitsForOperatorOnEvidenceOfLoss() {
    assertEquals(List.of(), selected(snapshot(ERRANT)));
    for (Verdict verdict :
        List.of(Verdict.UNKNOWN, Verdict.SHUTDOWN, Verdict.SURVIVED_CRASH, Verdict.UNPROTECTED)) {
      assertEquals(List.of(), selected(snapshot(ERRANT, verdict)), verdict::name);
    }
  }

  @Test
  void answersRequestForInspectionDuringPauseAndWithoutAccount() {
    config = with(config, "autoRejoin", Optional.empty());
    assertEquals(
        List.of(ERRANT.address()),
        selected(SnapshotFixtures.paused(snapshot(ERRANT, Verdict.UNCHECKED))));
  }

  @Test
  void waitsWhileServiceIsPausedOrServerIsHeld() {
    assertEquals(List.of(), selected(SnapshotFixtures.paused(proven)));
    ServerView held =
        SnapshotFixtures.reseedingServer(SnapshotFixtures.SITE1_SECONDARY)
            .withCause(ERRANT.cause());
    assertEquals(List.of(), selected(snapshot(held, Verdict.UNACKNOWLEDGED)));
  }

  @Test
  void doesNothingOnStandbyInstanceOrWithoutQuorum() {
    assertEquals(List.of(), selected(proven.withLocalView(proven.localView().withPassive(true))));
    assertEquals(List.of(), selected(proven.withLeaseStoreFreshAtNanos(0L)));
  }

  @Test
  void doesNothingUnlessConfigured() {
    config = with(config, "autoRejoin", Optional.empty());
    assertEquals(List.of(), selected(proven));
  }

  @Test
  void retriesFailureButNeverRefusal() {
    assertEquals(
        List.of(true, false),
        Stream.of(
                new IOException("no room"), new RepairRefusedException(Reason.NEEDS_RESEED, "DDL"))
            .map(failure -> Optional.of(problem(failure, true)))
            .map(problem -> new AutoRejoinWorker.Attempt(0, Duration.ofSeconds(15), problem))
            .map(attempt -> attempt.isRetryDue(Duration.ofDays(1).toNanos()))
            .toList());
  }

  @Test
  void callsOperatorButKeepsTryingWhenOutsideTransactionsDoNotArrive() {
    var refusal = new RepairRefusedException(Reason.OUTSIDE_TRANSACTIONS, "channel is stopped");
    assertEquals(FaultCode.AUTO_REJOIN_FAILED, problem(refusal, false).warning().code());
    assertEquals(FaultCode.AUTO_REJOIN_REFUSED, problem(refusal, true).warning().code());
    assertFalse(problem(refusal, true).isFinal());
  }

  @Test
  void givesUpWhenExportIsIncompleteAgain() {
    var refusal = new RepairRefusedException(Reason.EXPORT_INCOMPLETE, "the log is damaged");
    assertFalse(problem(refusal, false).isFinal());
    assertTrue(problem(refusal, true).isFinal());
    assertEquals(FaultCode.AUTO_REJOIN_REFUSED, problem(refusal, true).warning().code());
  }

  private static RejoinProblem problem(Exception failure, boolean isRepeated) {
    return RejoinProblem.of(
        new SiteId("a"), SnapshotFixtures.SITE2_PRIMARY, ReseedAdvice.NONE, failure, isRepeated);
  }

  private List<ServerAddress> selected(NodeSnapshot snapshot) {
    return RejoinJobs.find(snapshot, config, SnapshotFixtures.NOW_NANOS).stream()
        .flatMap(job -> job.report().stream().map(LossReport::server))
        .toList();
  }

  @Test
  void examinesErrantServerWithoutReportUnlessPausedOrUnconfigured() {
    assertEquals(List.of(ERRANT.address()), examined(snapshot(ERRANT)));
    assertEquals(List.of(ERRANT.address()), examined(snapshot(ERRANT, Verdict.UNKNOWN)));
    assertEquals(List.of(), examined(SnapshotFixtures.paused(snapshot(ERRANT))));
    config = with(config, "autoRejoin", Optional.empty());
    assertEquals(List.of(), examined(snapshot(ERRANT)));
  }

  private List<ServerAddress> examined(NodeSnapshot snapshot) {
    return RejoinJobs.find(snapshot, config, SnapshotFixtures.NOW_NANOS).stream()
        .filter(job -> job.report().isEmpty())
        .map(job -> job.target().server())
        .toList();
  }

  private static NodeSnapshot snapshot(ServerView old, Verdict... verdicts) {
    NodeSnapshot snapshot =
        SnapshotFixtures.snapshot(
            List.of(
                SnapshotFixtures.healthyServer(SnapshotFixtures.SITE1_PRIMARY, ServerState.ACTIVE),
                old),
            true);
    List<LossReport> reports =
        Stream.of(verdicts)
            .map(
                verdict ->
                    new LossReport(
                        old.address(),
                        GtidSet.parse("0-2-9"),
                        new Transactions("0-2-5..9", 5),
                        verdict))
            .toList();
    return snapshot.withLocalView(
        SnapshotFixtures.withPoolChanges(
            snapshot.localView(), pool -> pool.withLosses(LossEvidence.NONE.withReports(reports))));
  }
}
