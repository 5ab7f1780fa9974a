package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests the random plans of the soak test. */
class FaultPlanTest {
  private final List<FaultPlan> plans = LongStream.range(0, 100).mapToObj(FaultPlan::draw).toList();

  @Test
  void seedDeterminesPlan() {
    assertEquals(plans.get(7), FaultPlan.draw(7));
  }

  @Test
  void everyFaultStartsWhileThePreviousOneLasts() {
    for (FaultPlan plan : plans) {
      List<FaultPlan.Entry> faults = plan.faults();
      assertTrue(faults.size() == 2 || faults.size() == 3, plan::describe);
      for (int i = 1; i < faults.size(); i++) {
        assertTrue(faults.get(i).startMillis() > faults.get(i - 1).startMillis(), plan::describe);
        assertTrue(faults.get(i).startMillis() < faults.get(i - 1).endMillis(), plan::describe);
      }
    }
  }

  @Test
  void consecutiveSeedsReachEveryFault() {
    assertEquals(
        Set.of(RandomFault.values()),
        plans.stream()
            .flatMap(plan -> plan.faults().stream())
            .map(FaultPlan.Entry::fault)
            .collect(Collectors.toSet()));
    assertTrue(plans.stream().anyMatch(plan -> plan.switchoverPhase().isPresent()));
  }
}
