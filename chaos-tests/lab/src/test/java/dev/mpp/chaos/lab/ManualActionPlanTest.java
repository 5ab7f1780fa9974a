package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.check.AcknowledgedWrite;
import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.lab.ManualActionPlan.Side;
import dev.mpp.chaos.lab.ManualActionPlan.Step;
import dev.mpp.chaos.process.LabFlavor;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the random generation of manual DBA actions for chaos runs. */
final class ManualActionPlanTest {
  private static final List<ManualActionPlan> PLANS =
      LongStream.range(0, 3_000)
          .mapToObj(
              seed -> ManualActionPlan.generate(new SplittableRandom(seed), LabFlavor.MARIADB))
          .toList();

  @ParameterizedTest
  @EnumSource(LabFlavor.class)
  void sameSeedGivesSamePlan(LabFlavor flavor) {
    assertEquals(
        ManualActionPlan.generate(new SplittableRandom(7), flavor),
        ManualActionPlan.generate(new SplittableRandom(7), flavor));
  }

  @Test
  void seedsCoverEveryManualAction() {
    Set<ManualAction> coveredActions = EnumSet.noneOf(ManualAction.class);
    for (ManualActionPlan plan : PLANS) {
      for (Step step : plan.steps()) {
        if (step instanceof Step.RunSql(ManualAction action, Side side)) {
          coveredActions.add(action);
        }
      }
    }
    assertEquals(EnumSet.allOf(ManualAction.class), coveredActions);
  }

  /** In the known data loss, a standby restarted alone and had discarded its relay log. */
  @Test
  void seedsCoverKnownDataLossScenario() {
    Step holdRow = new Step.HoldRow();
    Step startStandby = new Step.Start(ProcessKind.MYSQL, Side.STANDBY, true);
    Step startFormerActive = new Step.Start(ProcessKind.MYSQL, Side.ACTIVE, false);
    long count =
        PLANS.stream()
            .map(ManualActionPlan::steps)
            .filter(steps -> steps.contains(holdRow) && steps.contains(startFormerActive))
            .filter(steps -> steps.indexOf(startStandby) > steps.indexOf(holdRow))
            .filter(steps -> steps.lastIndexOf(startStandby) < steps.lastIndexOf(startFormerActive))
            .filter(steps -> steps.contains(new Step.AwaitActive()))
            .count();
    assertTrue(count > 50, () -> count + " of " + PLANS.size());
  }

  @Test
  void usesOnlyActionsSupportedByFlavor() {
    assertTrue(ManualAction.standbyActions(LabFlavor.MARIADB).contains(ManualAction.SKIP));
    assertFalse(ManualAction.standbyActions(LabFlavor.MYSQL).contains(ManualAction.SKIP));
    assertEquals(
        "STOP SLAVE;\nSET GLOBAL gtid_slave_pos = '0-1-5';\nSTART SLAVE;",
        ManualAction.POSITION.sql(LabFlavor.MARIADB, "0-1-5"));
  }

  @Test
  void excludesWritesToManuallyWritableServerFromGuarantee() {
    ManualWriteWindows windows = new ManualWriteWindows();
    long beforeNanos = System.nanoTime();
    windows.begin("standby").markCompleted();
    long nowNanos = System.nanoTime();
    AcknowledgedWrite earlier =
        new AcknowledgedWrite(new RowKey(1, 1), "standby", beforeNanos - 1, nowNanos);
    AcknowledgedWrite insideWindow =
        new AcknowledgedWrite(new RowKey(1, 2), "standby", nowNanos, nowNanos + 1);
    AcknowledgedWrite elsewhere =
        new AcknowledgedWrite(new RowKey(2, 1), "active", nowNanos, nowNanos + 1);
    AcknowledgedWrite later =
        new AcknowledgedWrite(
            new RowKey(1, 3), "standby", nowNanos + 4_100_000_000L, nowNanos + 4_200_000_000L);
    assertEquals(
        List.of(earlier, elsewhere, later),
        windows.excludeManualWrites(List.of(earlier, insideWindow, elsewhere, later)));
    assertTrue(windows.isManuallyWritable("standby"));
    assertFalse(windows.isManuallyWritable("active"));
  }
}
