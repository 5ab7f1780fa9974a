package dev.mpp.core.service.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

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
    auditor.onFencedPoll(facts(true, "0-1-9", counters(7)));
    assertEquals(Protection.UNVERIFIED, conclusion());
    auditor.onFencedPoll(
        facts(true, position, counters(7))
            .withDeadMan(new DeadManStatus(true, OptionalLong.of(recorded))));
    assertEquals(expected, conclusion());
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
