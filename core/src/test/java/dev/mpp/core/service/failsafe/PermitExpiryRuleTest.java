package dev.mpp.core.service.failsafe;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.service.failsafe.PermitExpiryRule.Decision;
import dev.mpp.core.service.failsafe.PermitExpiryRule.Evidence;
import dev.mpp.core.service.failsafe.PermitExpiryRule.Replica;
import dev.mpp.core.service.failsafe.PermitExpiryRule.Writer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests each row of the decision table for R29, on both sides of the end of the wait. */
final class PermitExpiryRuleTest {
  private static final long WAIT_NANOS = 5;

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # writer, replica,     forced, since receipt, since start, decision
          FENCED,   RECEIVING,   false,  0,             0,           CONTINUE
          FENCED,   UNREACHABLE, false,  0,             0,           CONTINUE
          CRASHED,  STOPPED,     false,  0,             0,           CONTINUE
          CRASHED,  RECEIVING,   false,  9,             9,           STOP_REPLICA
          CRASHED,  REPLACED,    false,  9,             4,           WAIT
          CRASHED,  UNREACHABLE, false,  9,             9,           BLOCKED
          UNKNOWN,  STOPPED,     false,  4,             9,           WAIT
          UNKNOWN,  STOPPED,     true,   4,             9,           WAIT
          UNKNOWN,  STOPPED,     false,  5,             0,           CONTINUE
          UNKNOWN,  REPLACED,    false,  9,             4,           WAIT
          UNKNOWN,  REPLACED,    false,  0,             5,           CONTINUE
          UNKNOWN,  RECEIVING,   false,  9,             9,           STOP_REPLICA
          UNKNOWN,  RECEIVING,   true,   9,             9,           STOP_REPLICA
          UNKNOWN,  UNREACHABLE, false,  9,             9,           BLOCKED
          UNKNOWN,  UNREACHABLE, true,   9,             4,           WAIT
          UNKNOWN,  UNREACHABLE, true,   0,             5,           CONTINUE
          """)
  void followsDecisionTable(
      Writer writer,
      Replica replica,
      boolean forced,
      long sinceReceiptNanos,
      long sinceStartNanos,
      Decision expected) {
    var evidence = new Evidence(writer, replica, forced, sinceReceiptNanos, sinceStartNanos);
    assertEquals(expected, PermitExpiryRule.decide(evidence, WAIT_NANOS));
  }
}
