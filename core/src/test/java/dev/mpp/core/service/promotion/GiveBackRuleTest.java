package dev.mpp.core.service.promotion;

import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.promotion.GiveBackRule.Alternative;
import dev.mpp.core.service.promotion.GiveBackRule.Successor;
import dev.mpp.core.service.promotion.GiveBackRule.Verdict;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the decision table of R38. */
final class GiveBackRuleTest {
  private static final ApplyBacklog SLOW =
      new ApplyBacklog(ApplyBacklog.State.STALLED, 10, 0, false);
  private static final ServerFacts LAGGING = stopped("0-1-10").received("0-1-20").build();
  private static final Alternative COMPLETE = withPosition("0-1-20");

  @ParameterizedTest
  @CsvSource({
    "ESTIMATED,  4000, false, GIVE_BACK",
    "ESTIMATED,  3999, false, CONTINUE",
    "ESTIMATED,  3999, true,  CONTINUE",
    "STALLED,    0,    false, GIVE_BACK",
    "STOPPED,    0,    false, GIVE_BACK",
    "MEASURING,  0,    false, CONTINUE",
    "MEASURING,  0,    true,  GIVE_BACK",
    "UNREPORTED, 0,    false, CONTINUE",
    "UNREPORTED, 0,    true,  GIVE_BACK"
  })
  void givesBackOnlyWhileSuccessorIsFarFromReady(
      ApplyBacklog.State state, long catchUpMillis, boolean overdue, Verdict expected) {
    var backlog = new ApplyBacklog(state, 10, catchUpMillis, false);
    var successor = new Successor(LAGGING, backlog, overdue, false);
    assertEquals(expected, GiveBackRule.decide(successor, COMPLETE, false));
  }

  @Test
  void comparesNothingWhileSuccessorCanStillReceive() {
    ServerFacts connecting = stopped("0-1-10").received("0-1-20").connecting().build();
    var successor = new Successor(connecting, SLOW, true, false);
    assertEquals(Verdict.CONTINUE, GiveBackRule.decide(successor, COMPLETE, false));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0-1-10 | 0-1-20        | 0-1-21 | GIVE_BACK
          0-1-10 | 0-1-20        | 0-1-19 | INCOMPLETE
          0-1-10 | 0-1-20,7-1-3  | 0-1-21 | INCOMPLETE
          U:1-10 | U:5-20        | U:1-20 | GIVE_BACK
          U:1-10 | U:5-20        | U:1-19 | INCOMPLETE
          U:1-10 | U:11-20       | U:2-20 | INCOMPLETE
          """)
  void requiresEveryExecutedAndReceivedTransaction(
      String executed, String received, String alternative, Verdict expected) {
    String uuid = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
    ServerFacts facts =
        stopped(executed.replace("U", uuid)).received(received.replace("U", uuid)).build();
    var successor = new Successor(facts, SLOW, false, false);
    assertEquals(
        expected,
        GiveBackRule.decide(successor, withPosition(alternative.replace("U", uuid)), false));
  }

  @ParameterizedTest
  @CsvSource({
    "true,  false, false, false, false, CHOSEN_BY_OPERATOR",
    "false, true,  false, false, false, ALREADY_GIVEN_BACK",
    "false, false, true,  false, false, STALLED",
    "false, false, false, true,  false, NOT_DURABLE",
    "false, false, false, false, true,  CONSISTENCY_RISK"
  })
  void refusesDespiteEqualPositions(
      boolean chosenByOperator,
      boolean alreadyGivenBack,
      boolean stalled,
      boolean nonDurable,
      boolean hasConsistencyRisk,
      Verdict expected) {
    var successor = new Successor(LAGGING, SLOW, false, chosenByOperator);
    var alternative = new Alternative(COMPLETE.facts(), stalled, nonDurable, hasConsistencyRisk);
    assertEquals(expected, GiveBackRule.decide(successor, alternative, alreadyGivenBack));
  }

  private static Alternative withPosition(String executed) {
    return new Alternative(stopped(executed).build(), false, false, false);
  }
}
