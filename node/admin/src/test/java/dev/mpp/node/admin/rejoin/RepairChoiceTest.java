package dev.mpp.node.admin.rejoin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.admin.RevertRefusal;
import dev.mpp.node.admin.RevertRefusedException;
import dev.mpp.node.admin.rejoin.RejoinOptions.Repair;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RepairChoiceTest {
  @ParameterizedTest(name = "{0} with {1}: {2}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          RESEED    | nothing                               | Reseed
          RESEED    | errant plan harmless                  | Reseed
          SAME_ROWS | nothing                               | None
          SAME_ROWS | errant                                | AssumeSameRows
          SAME_ROWS | obstacle                              | ask, then Reseed for obstacle
          ANY       | nothing                               | None
          ANY       | obstacle                              | ask, then Reseed for obstacle
          ANY       | errant obstacle harmless              | ask, then Reseed for obstacle
          ANY       | errant                                | OptionMissing
          ANY       | errant harmless                       | ClearHarmless
          ANY       | errant plan harmless blocker          | ClearHarmless
          ANY       | errant harmless relay-log outside     | ClearHarmless
          ANY       | errant plan harmless rows             | Revert
          ANY       | errant plan                           | Revert
          ANY       | errant plan rows blocker              | Reseed for blocker
          ANY       | errant plan rows blocker outside      | Reseed for blocker
          ANY       | errant plan rows outside              | OUTSIDE_TRANSACTIONS
          ANY       | errant plan reverted outside          | Revert
          REVERT    | nothing                               | None
          REVERT    | obstacle                              | None
          REVERT    | errant obstacle harmless              | NEEDS_RESEED
          REVERT    | errant harmless                       | ClearHarmless
          REVERT    | errant harmless relay-log             | OptionMissing
          REVERT    | errant plan harmless                  | ClearHarmless
          REVERT    | errant plan harmless relay-log        | Revert
          REVERT    | errant plan harmless reverted         | Revert
          REVERT    | errant plan harmless outside          | OUTSIDE_TRANSACTIONS
          REVERT    | errant plan harmless rows             | Revert
          REVERT    | errant plan rows blocker              | NEEDS_RESEED
          REVERT    | errant plan rows blocker outside      | OUTSIDE_TRANSACTIONS
          REVERT    | errant plan reverted outside          | Revert
          """)
  void choosesTheLeastDestructiveAllowedRepair(Repair allowed, String words, String expected) {
    Set<String> found = Set.of(words.split(" "));
    var plan =
        new RepairChoice.Plan(
            found.contains("rows"), found.contains("reverted"), find(found, "blocker"));
    var findings =
        new RepairChoice.Findings(
            found.contains("errant"),
            find(found, "obstacle"),
            find(found, "plan").map(_ -> plan),
            find(found, "harmless"),
            find(found, "outside"),
            found.contains("relay-log"));
    assertEquals(expected, describe(RepairChoice.of(allowed, findings)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"ANY | ask, then Reseed for other rows", "REVERT | NEEDS_RESEED"})
  void neverReseedsWithoutConsentAfterRollback(Repair allowed, String expected) {
    var rollback = new RevertRefusedException(RevertRefusal.Kind.ROWS_DIFFER, "other rows");
    assertEquals(expected, describe(RepairChoice.afterRollback(allowed, rollback)));
  }

  private static Optional<String> find(Set<String> words, String word) {
    return Optional.of(word).filter(words::contains);
  }

  private static String describe(RepairChoice choice) {
    return switch (choice) {
      case RepairChoice.Refuse refuse -> refuse.reason().name();
      case RepairChoice.Reseed(Optional<String> reason, boolean isUnrequested) ->
          (isUnrequested ? "ask, then Reseed" : "Reseed") + reason.map(r -> " for " + r).orElse("");
      default -> choice.getClass().getSimpleName();
    };
  }
}
