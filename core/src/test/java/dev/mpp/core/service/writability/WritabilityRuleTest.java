package dev.mpp.core.service.writability;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.service.writability.Writability.Reason;
import dev.mpp.core.service.writability.WritabilityEvidence.Contradiction;
import dev.mpp.core.service.writability.WritabilityEvidence.DeadMan;
import dev.mpp.core.service.writability.WritabilityEvidence.ExtendedBy;
import dev.mpp.core.service.writability.WritabilityEvidence.Fence;
import dev.mpp.core.service.writability.WritabilityEvidence.LockExtension;
import dev.mpp.core.service.writability.WritabilityEvidence.Permit;
import dev.mpp.core.service.writability.WritabilityEvidence.ReplicaCheck;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests each row of the table in docs/safety.md, on both sides of every deadline. Times are in
 * seconds since the release of the lock. The dead-man switch needs 4 s, a permit 5 s, and the
 * replica check 10 s more than the switch.
 */
final class WritabilityRuleTest {
  private static final long SECOND = 1_000_000_000L;
  private static final LeaseTiming TIMING =
      new LeaseTiming(6 * SECOND, SECOND, SECOND, 0, SECOND, 4 * SECOND);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      nullValues = "-",
      textBlock =
          """
          # fence       | contradiction       | dead-man      | extension         | replicas  | permit      | now | result     | reason
          UNVERIFIED    | SEEN_WRITABLE       | WORKING       | -                 | -         | -           | 99  | indefinite | SEEN_WRITABLE
          UNVERIFIED    | SEEN_WRITABLE       | WORKING       | -                 | -         | stopped 0   | 0   | indefinite | SEEN_WRITABLE
          VERIFIED      | PROMOTION_IN_FLIGHT | WORKING       | -                 | -         | -           | 99  | indefinite | PROMOTION_IN_FLIGHT
          QUIESCED      | PROMOTION_IN_FLIGHT | WORKING       | -                 | -         | -           | 99  | indefinite | PROMOTION_IN_FLIGHT
          NOT_REQUESTED | NONE                | WORKING       | -                 | -         | -           | 99  | indefinite | ACTIVE
          VERIFIED      | NONE                | UNKNOWN       | RESTART 30        | connected | receiving   | 0   | fenced     | VERIFIED
          VERIFIED      | NONE                | WORKING       | -                 | -         | unreachable | 0   | fenced     | VERIFIED
          QUIESCED      | NONE                | UNKNOWN       | RESTART 30        | connected | receiving   | 0   | fenced     | STALLED
          UNVERIFIED    | NONE                | DECLARED_DOWN | -                 | connected | -           | 99  | indefinite | REPLICA_CHECK
          UNVERIFIED    | NONE                | WORKING       | -                 | 2         | -           | 15  | until 16   | REPLICA_CHECK
          UNVERIFIED    | NONE                | WORKING       | -                 | 2         | -           | 16  | fenced     | DEAD_MAN
          UNVERIFIED    | NONE                | WORKING       | -                 | -         | -           | 3   | until 4    | DEAD_MAN_LOCK
          UNVERIFIED    | NONE                | WORKING       | -                 | -         | -           | 4   | fenced     | DEAD_MAN
          UNVERIFIED    | NONE                | WORKING       | RESTART 2         | -         | -           | 3   | until 4    | DEAD_MAN_LOCK
          UNVERIFIED    | NONE                | WORKING       | RESTART 30        | -         | -           | 29  | until 30   | RESTART_GRACE
          UNVERIFIED    | NONE                | WORKING       | RESTART 30        | -         | -           | 30  | fenced     | DEAD_MAN
          UNVERIFIED    | NONE                | WORKING       | RESTART 30        | 2         | -           | 39  | until 40   | RESTART_GRACE
          UNVERIFIED    | NONE                | WORKING       | RESTART 30        | -         | receiving   | 30  | indefinite | PERMIT_RENEWED
          UNVERIFIED    | NONE                | WORKING       | OTHER_INSTANCE 7  | -         | -           | 6   | until 7    | OTHER_INSTANCE
          UNVERIFIED    | NONE                | WORKING       | OTHER_INSTANCE 7  | -         | -           | 7   | fenced     | DEAD_MAN
          STALLED       | NONE                | UNKNOWN       | -                 | -         | -           | 3   | until 4    | DEAD_MAN_LOCK
          STALLED       | NONE                | UNKNOWN       | -                 | -         | receiving   | 4   | fenced     | STALLED
          UNVERIFIED    | NONE                | UNKNOWN       | -                 | -         | -           | 4   | indefinite | NO_DEAD_MAN
          UNVERIFIED    | NONE                | UNKNOWN       | -                 | -         | stopped 0   | 99  | indefinite | NO_DEAD_MAN
          UNVERIFIED    | NONE                | DECLARED_DOWN | -                 | -         | -           | 3   | until 4    | DEAD_MAN_LOCK
          UNVERIFIED    | NONE                | DECLARED_DOWN | -                 | -         | -           | 4   | fenced     | DECLARED_DOWN
          UNVERIFIED    | NONE                | DECLARED_DOWN | -                 | -         | receiving   | 99  | indefinite | PERMIT_RENEWED
          UNVERIFIED    | NONE                | WORKING       | -                 | -         | receiving   | 99  | indefinite | PERMIT_RENEWED
          REFUSED       | NONE                | WORKING       | -                 | -         | receiving   | 99  | indefinite | PERMIT_RENEWED
          UNVERIFIED    | NONE                | WORKING       | -                 | -         | unreachable | 99  | indefinite | PERMIT_UNKNOWN
          REFUSED       | NONE                | WORKING       | -                 | -         | unreachable | 99  | indefinite | PERMIT_UNKNOWN
          REFUSED       | NONE                | WORKING       | -                 | -         | stopped 10  | 10  | fenced     | CRASHED
          UNVERIFIED    | NONE                | WORKING       | -                 | -         | stopped 10  | 14  | until 15   | PERMIT_EXPIRING
          UNVERIFIED    | NONE                | WORKING       | -                 | -         | stopped 10  | 15  | fenced     | DEAD_MAN
          REFUSED       | NONE                | WORKING       | -                 | -         | excluded 10 | 14  | until 15   | PERMIT_EXPIRING
          UNVERIFIED    | NONE                | WORKING       | -                 | -         | excluded 10 | 14  | until 15   | PERMIT_EXPIRING
          UNVERIFIED    | NONE                | WORKING       | -                 | -         | excluded 10 | 15  | fenced     | DEAD_MAN
          """)
  void followsTable(
      Fence fence,
      Contradiction contradiction,
      DeadMan deadMan,
      String extension,
      String replicas,
      String permit,
      long nowSeconds,
      String result,
      Reason reason) {
    var evidence =
        new WritabilityEvidence(
            fence,
            contradiction,
            deadMan,
            0,
            Optional.ofNullable(extension)
                .map(
                    text ->
                        new LockExtension(ExtendedBy.valueOf(text.split(" ")[0]), nanosIn(text))),
            Optional.ofNullable(replicas)
                .map(
                    text ->
                        new ReplicaCheck(
                            text.equals("connected") ? LeaseClock.NEVER : nanosIn(text))),
            Optional.ofNullable(permit).map(WritabilityRuleTest::parsePermit));
    Writability expected =
        switch (result) {
          case "fenced" -> new Writability.Fenced(reason);
          case "indefinite" -> new Writability.WritableIndefinitely(reason);
          default -> new Writability.WritableUntil(nanosIn(result), reason);
        };
    assertEquals(expected, WritabilityRule.assess(evidence, TIMING, nowSeconds * SECOND));
  }

  @Test
  void formerWriterWithoutPermitIsFencedAtAnyClockValue() {
    var evidence = WritabilityEvidence.ofFormerWriter(Fence.UNVERIFIED, Optional.empty());
    assertEquals(
        new Writability.Fenced(Reason.DEAD_MAN),
        WritabilityRule.assess(evidence, TIMING, -1_000_000 * SECOND));
  }

  @Test
  void deadManWaitEndsDespiteContradiction() {
    var evidence =
        new WritabilityEvidence(
            Fence.UNVERIFIED,
            Contradiction.SEEN_WRITABLE,
            DeadMan.UNKNOWN,
            0,
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    assertFalse(WritabilityRule.isDeadManWaitOver(evidence, TIMING, 4 * SECOND - 1));
    assertTrue(WritabilityRule.isDeadManWaitOver(evidence, TIMING, 4 * SECOND));
  }

  private static Permit parsePermit(String text) {
    return switch (text.split(" ")[0]) {
      case "receiving" -> new Permit.ReplicaReceiving();
      case "unreachable" -> new Permit.ReplicaUnreachable();
      case "stopped" -> new Permit.ReplicaStopped(nanosIn(text));
      case "excluded" -> new Permit.ReplicaExcluded(nanosIn(text));
      default -> throw new IllegalArgumentException(text);
    };
  }

  /** Converts the number of seconds at the end of a cell. */
  private static long nanosIn(String text) {
    return Long.parseLong(text.substring(text.lastIndexOf(' ') + 1)) * SECOND;
  }
}
