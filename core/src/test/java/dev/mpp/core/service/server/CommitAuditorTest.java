package dev.mpp.core.service.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.FenceDoneBuilder;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.model.CommitAudit;
import dev.mpp.core.model.CommitAudit.Protection;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.SemiSyncStatusBuilder;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.core.model.ServiceName;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each test starts with a verified audit and a count of 4 commits without an ACK. */
final class CommitAuditorTest {
  private static final ServerAddress SERVER = ServerAddress.parse("db1:3306");
  private CommitAuditor auditor = new CommitAuditor(SERVER);

  @BeforeEach
  void observeWritableServer() {
    auditor.onWritablePoll(facts(false, "0-1-2", counters(4)));
    auditor.onWritablePoll(facts(false, "0-1-3", counters(4)));
  }

  @ParameterizedTest
  @CsvSource({
    "4, 0-1-9, VERIFIED",
    "5, 0-1-9, BROKEN",
    "4, 0-1-10, VERIFIED",
    "5, 0-1-10, UNVERIFIED"
  })
  void usesLateRecordOfDeadManSwitchAfterRestart(
      long recorded, String position, Protection expected) {
    restartNode();
    auditor.onFencedPoll(facts(true, "0-1-9", counters(0)));
    assertEquals(Protection.UNVERIFIED, conclusion());
    auditor.onFencedPoll(
        facts(true, position, counters(0))
            .withDeadMan(new DeadManStatus(true, OptionalLong.of(recorded))));
    assertEquals(expected, conclusion());
  }

  /** Cancels have released every waiting commit, so the fence had nothing to kill or record. */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # version,      semi-sync, count, node restarted, covered up to
          11.4.5-MariaDB, true,      5,     false,          0-1-3
          11.4.5-MariaDB, true,      5,     true,           0-1-3
          11.4.5-MariaDB, false,     5,     false,          0-1-3
          11.4.5-MariaDB, true,      1,     false,          0-1-3
          11.4.5-MariaDB, true,      4,     true,           0-1-9
          11.4.5-MariaDB, false,     0,     true,           0-1-9
          8.4.3,          true,      5,     true,           0-1-3
          8.4.3,          false,     5,     false,          0-1-9
          """)
  void coversNoCommitWhenCountRoseWithoutRecord(
      String version, boolean semiSync, long count, boolean restarted, String covered) {
    if (restarted) {
      restartNode();
    }
    SemiSyncStatus status = counters(count).withSourceEnabled(semiSync);
    auditor.onFencedPoll(facts(true, "0-1-9", status).withVersion(version));
    assertConclusion(covered, Protection.UNVERIFIED);
  }

  @Test
  void keepsUnexplainedRiseWhenNodeAndServerRestart() {
    auditor.onFencedPoll(facts(true, "0-1-9", counters(5)));
    restartNode();
    auditor.onFencedPoll(facts(true, "0-1-9", SemiSyncStatus.OFF));
    assertConclusion("0-1-3", Protection.UNVERIFIED);
  }

  @Test
  void keepsRiseThatRestartResetDuringFence() {
    auditor.onPollDuringFence(facts(false, "0-1-9", counters(5)));
    auditor.onRestart();
    auditor.onFencedPoll(facts(true, "0-1-9", SemiSyncStatus.OFF));
    assertConclusion("0-1-3", Protection.UNVERIFIED);
  }

  /** That poll read its position before the commit that it counted. */
  @Test
  void recordDoesNotExplainRiseAtLastWritablePoll() {
    auditor.onWritablePoll(facts(false, "0-1-4", counters(8)));
    auditor.onFencedPoll(fencedWithRecord(8));
    assertConclusion("0-1-4", Protection.UNVERIFIED);
  }

  @Test
  void countOfNodesFenceExplainsRise() {
    auditor.onPollDuringFence(facts(false, "0-1-9", counters(5)));
    auditor.onFenceResult(
        FenceDoneBuilder.builder()
            .service(new ServiceName("db.example.com"))
            .server(SERVER)
            .commandId(1)
            .outcome(FenceOutcome.FENCED)
            .micros(0)
            .detail("")
            .releasedBeforeFence(OptionalLong.of(4))
            .build());
    auditor.onFencedPoll(facts(true, "0-1-9", counters(5)));
    assertConclusion("0-1-9", Protection.VERIFIED);
  }

  @ParameterizedTest
  @CsvSource({"4, VERIFIED", "5, BROKEN"})
  void lateRecordDecidesUnexplainedRise(long recorded, Protection expected) {
    auditor.onFencedPoll(facts(true, "0-1-9", counters(8)));
    restartNode();
    auditor.onFencedPoll(fencedWithRecord(recorded));
    assertConclusion("0-1-9", expected);
  }

  /** The node has lost its data directory, and with it the count from before the failure. */
  @Test
  void unobservedServerMustHaveCountedNothingBeforeItsFence() {
    assertFalse(auditUnobserved(facts(true, "0-1-9", counters(0))).isUnexplained());
    assertFalse(auditUnobserved(fencedWithRecord(0)).isUnexplained());
    assertTrue(auditUnobserved(facts(true, "0-1-9", counters(1))).isUnexplained());
    assertTrue(auditUnobserved(fencedWithRecord(1)).isUnexplained());
  }

  private static CommitAudit auditUnobserved(ServerFacts facts) {
    return CommitAudit.unobserved(SERVER, facts.executed(), facts);
  }

  private void assertConclusion(String position, Protection protection) {
    assertEquals(
        new CommitAudit.Conclusion(GtidSet.parse(position), protection),
        audit().conclusion().orElseThrow());
  }

  /** The dead-man switch kills commits in two attempts while the node still polls. */
  @ParameterizedTest
  @CsvSource({"4, 0-1-3, VERIFIED", "6, 0-1-7, VERIFIED", "5, 0-1-9, BROKEN"})
  void discardsPollsOfCounterThatTheFenceHadRaised(
      long recorded, String unprotected, Protection expected) {
    auditor.onWritablePoll(facts(false, "0-1-6", counters(6)));
    auditor.onWritablePoll(facts(false, "0-1-7", counters(6)));
    auditor.onWritablePoll(facts(false, "0-1-9", counters(8)));
    auditor.onFencedPoll(fencedWithRecord(recorded));
    assertEquals(expected, conclusion());
    assertEquals(GtidSet.parse(unprotected), audit().unprotected());
  }

  @Test
  void recordDoesNotExcuseCommitsWhileSemiSyncWasOff() {
    auditor.onWritablePoll(facts(false, "0-1-5", counters(6)));
    auditor.onWritablePoll(facts(false, "0-1-6", SemiSyncStatus.OFF));
    auditor.onWritablePoll(facts(false, "0-1-9", counters(8)));
    auditor.onFencedPoll(fencedWithRecord(4));
    assertEquals(Protection.BROKEN, conclusion());
  }

  private static ServerFacts fencedWithRecord(long recorded) {
    return facts(true, "0-1-9", counters(8))
        .withDeadMan(new DeadManStatus(true, OptionalLong.of(recorded)));
  }

  @Test
  void unchangedCounterProvesNothingAfterRestart() {
    restartNode();
    auditor.onFencedPoll(facts(true, "0-1-9", counters(4)));
    assertEquals(Protection.UNVERIFIED, conclusion());
  }

  @Test
  void suspectsLossWhenServerReturnsWritable() {
    auditor.onPollDuringFence(facts(false, "0-1-8", SemiSyncStatus.OFF));
    auditor.onFencedPoll(facts(true, "0-1-9", SemiSyncStatus.OFF));
    assertEquals(Protection.BROKEN, conclusion());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void steadyWritesDoNotChangeStoredAudit(boolean semiSync) {
    SemiSyncStatus status = semiSync ? counters(4) : SemiSyncStatus.OFF;
    auditor.onWritablePoll(facts(false, "0-1-4", status));
    LossEvidence stored = auditor.update(LossEvidence.NONE);
    auditor.onWritablePoll(facts(false, "0-1-5", status));
    assertEquals(stored, auditor.update(stored));
  }

  private void restartNode() {
    LossEvidence stored = auditor.update(LossEvidence.NONE);
    auditor = new CommitAuditor(SERVER);
    auditor.restore(stored);
  }

  private Protection conclusion() {
    return audit().conclusion().orElseThrow().protection();
  }

  private CommitAudit audit() {
    return auditor.update(LossEvidence.NONE).audits().getFirst();
  }

  private static SemiSyncStatus counters(long released) {
    return SemiSyncStatusBuilder.builder()
        .sourceEnabled(true)
        .clients(1)
        .waitingSessions(0)
        .operational(true)
        .replicaEnabled(false)
        .acknowledging(false)
        .releasedCommits(released)
        .build();
  }

  private static ServerFacts facts(boolean readOnly, String executed, SemiSyncStatus semiSync) {
    return ServerFactsBuilder.builder()
        .version("11.4.5-MariaDB")
        .access(WriteAccess.ofReadOnly(readOnly))
        .executed(GtidSet.parse(executed))
        .semiSync(semiSync)
        .deadMan(DeadManStatus.of(true))
        .build();
  }
}
