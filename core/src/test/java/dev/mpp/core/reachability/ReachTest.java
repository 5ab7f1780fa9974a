package dev.mpp.core.reachability;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.CheckpointClass;
import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.Reach;
import dev.mpp.core.reachability.ReachRule.CheckpointStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests checkpoint health and the reach and pool status derived from it. */
class ReachTest {
  private static final CheckpointProbeResult OK = new CheckpointProbeResult(true, "connected", 900);
  private static final CheckpointProbeResult BAD = new CheckpointProbeResult(false, "refused", 900);

  private static CheckpointState stateAfterFailures(int failures) {
    CheckpointState state = CheckpointState.INITIAL;
    for (int i = 0; i < failures; i++) {
      state = state.afterProbe(BAD, FailureThresholds.DEFAULT);
    }
    return state;
  }

  /**
   * Builds checkpoints from letters: I (internal), E (edge) and X (external). Lower case means
   * FAIL.
   */
  private static List<CheckpointStatus> checkpoints(String letters) {
    List<CheckpointStatus> list = new ArrayList<>();
    for (char c : letters.toCharArray()) {
      CheckpointClass kind =
          switch (Character.toUpperCase(c)) {
            case 'I' -> CheckpointClass.INTERNAL;
            case 'E' -> CheckpointClass.EDGE;
            default -> CheckpointClass.EXTERNAL;
          };
      list.add(
          new CheckpointStatus(
              kind, stateAfterFailures(Character.isLowerCase(c) ? 4 : 0).isFailed()));
    }
    return list;
  }

  @Test
  void usesCustomFailureThresholds() {
    FailureThresholds slow = FailureThresholds.parse("2,4,8,10");
    CheckpointState state = CheckpointState.INITIAL;
    for (int failed = 1; failed <= 10; failed++) {
      state = state.afterProbe(BAD, slow);
      HealthLevel expected =
          failed < 2
              ? HealthLevel.OK
              : failed < 4
                  ? HealthLevel.OK_INFO
                  : failed < 8
                      ? HealthLevel.OK_WARN
                      : failed < 10 ? HealthLevel.OK_CRITICAL : HealthLevel.FAIL;
      assertEquals(expected, state.status(), failed + " failures");
    }
  }

  @Test
  void healthDegradesWithConsecutiveFailuresAndRecovers() {
    assertEquals(new CheckpointState(-1, HealthLevel.OK, ""), stateAfterFailures(0));
    assertEquals(new CheckpointState(1, HealthLevel.OK_INFO, "refused"), stateAfterFailures(1));
    assertEquals(new CheckpointState(2, HealthLevel.OK_WARN, "refused"), stateAfterFailures(2));
    assertEquals(new CheckpointState(3, HealthLevel.OK_CRITICAL, "refused"), stateAfterFailures(3));
    assertFalse(stateAfterFailures(3).isFailed());
    assertEquals(new CheckpointState(4, HealthLevel.FAIL, "refused"), stateAfterFailures(4));
    assertEquals(new CheckpointState(9, HealthLevel.FAIL, "refused"), stateAfterFailures(9));
    CheckpointState again = stateAfterFailures(9).afterProbe(OK, FailureThresholds.DEFAULT);
    assertEquals(new CheckpointState(0, HealthLevel.OK, "(recovering) refused"), again);
    assertEquals(
        new CheckpointState(0, HealthLevel.OK, ""),
        again.afterProbe(OK, FailureThresholds.DEFAULT));
  }

  @ParameterizedTest
  @CsvSource({
    "IEX,  GLOBAL",
    "iEX, GLOBAL",
    "ieX, GLOBAL",
    "ieXx, GLOBAL",
    "IEx, WAN",
    "iEx, WAN",
    "Iex,  LAN",
    "iex, NONE",
    "IE, WAN",
    "I, LAN",
    "X, GLOBAL",
    "x, NONE",
    "Ix, LAN"
  })
  void reachIsFarthestRespondingClass(String letters, Reach expected) {
    assertEquals(expected, new ReachRule(checkpoints(letters), true).reach());
    assertEquals(expected, new ReachRule(checkpoints(letters), false).reach());
  }

  @Test
  void reachWithoutCheckpointsIsGlobalOnlyInQuorumMode() {
    assertEquals(Reach.GLOBAL, new ReachRule(List.of(), true).reach());
    assertEquals(Reach.NONE, new ReachRule(List.of(), false).reach());
  }

  @ParameterizedTest
  @CsvSource({
    // require-reachability, checkpoints, quorum mode, isolated, expected status
    "GLOBAL, IEX, true,  false, OK",
    "GLOBAL, iex, true,  false, OK",
    "GLOBAL, IEX, true,  true,  OK",
    "GLOBAL, IEx, true,  true,  FAIL",
    "WAN,    IEx, true,  true,  OK",
    "LAN,    iex, true,  true,  FAIL",
    "NONE,   iex, true,  true,  OK",
    // In quorum mode, classes without checkpoints are skipped.
    "GLOBAL, IE,  true,  true,  OK",
    "GLOBAL, Ie,  true,  true,  FAIL",
    "GLOBAL, '',  true,  true,  OK",
    // Otherwise checkpoints are the only evidence, so a missing class counts as unreachable.
    "GLOBAL, IE,  false, true,  FAIL",
    "WAN,    IE,  false, true,  OK",
    "GLOBAL, '',  false, true,  FAIL",
    "GLOBAL, '',  false, false, OK"
  })
  void poolFailsWhenIsolatedWithInsufficientReach(
      Reach required, String letters, boolean quorumMode, boolean isolated, HealthLevel expected) {
    ReachRule rule = new ReachRule(checkpoints(letters), quorumMode);
    assertEquals(expected, status(rule.poolFailureReason(false, required, isolated, false)));
    assertEquals(expected, status(rule.poolFailureReason(false, required, isolated, true)));
  }

  private static HealthLevel status(Optional<String> failure) {
    return failure.isPresent() ? HealthLevel.FAIL : HealthLevel.OK;
  }

  @ParameterizedTest
  @CsvSource({
    "iex, true,  FAIL",
    "iex, false, OK",
    "ieX, true, OK",
    "Iex, true, OK",
    "'', true, OK"
  })
  void classicPolicyFailsOnlyWhenEverythingIsDown(
      String letters, boolean unreachable, HealthLevel expected) {
    ReachRule rule = new ReachRule(checkpoints(letters), true);
    assertEquals(expected, status(rule.poolFailureReason(true, Reach.GLOBAL, true, unreachable)));
    assertEquals(expected, status(rule.poolFailureReason(true, Reach.GLOBAL, false, unreachable)));
  }

  @Test
  void failureNamesRequiredCheckpoints() {
    ReachRule rule = new ReachRule(checkpoints("IEx"), true);
    assertEquals(
        "it reaches neither the other sites nor an external checkpoint",
        rule.poolFailureReason(false, Reach.GLOBAL, true, false).orElseThrow());
  }

  @Test
  void globalIsFartherThanLan() {
    assertTrue(Reach.GLOBAL.isSufficientFor(Reach.LAN));
  }
}
