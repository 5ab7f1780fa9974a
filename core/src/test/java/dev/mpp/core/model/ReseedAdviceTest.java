package dev.mpp.core.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReseedAdviceTest {
  private static final ReseedAdvice ADVICE = new ReseedAdvice("--option", "convert a.$1");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          mpp rejoin db:3306 --reseed --admin root; or wait | mpp rejoin db:3306 --reseed --admin root --option (first convert a.$1); or wait
          reseed it (mpp rejoin --reseed) | reseed it (mpp rejoin --reseed --option (first convert a.$1))
          mpp rejoin [::1]:3306 --discard-errant --out d.sql --admin root | mpp rejoin [::1]:3306 --discard-errant --out d.sql --admin root --option
          mpp server add db:3306 | mpp server add db:3306 --option (first convert a.$1)
          mpp rejoin db:3306 --admin root | mpp rejoin db:3306 --admin root
          mpp recover db:3306 --reseeded | mpp recover db:3306 --reseeded
          """)
  void completesOnlyCommandsThatCopyData(String remedy, String expected) {
    assertEquals(expected, ADVICE.complete(remedy));
    assertEquals(remedy, ReseedAdvice.NONE.complete(remedy));
  }

  @Test
  void completesEveryUsualRemedyThatReseeds() {
    Stream.concat(
            Arrays.stream(FaultCode.values()).map(FaultCode::remedy),
            Arrays.stream(ConsistencyRisk.values())
                .map(risk -> risk.remedyFor(ServerAddress.parse("db:3306"))))
        .filter(remedy -> remedy.matches(".*--(reseed|discard-errant)\\b.*"))
        .forEach(remedy -> assertNotEquals(remedy, ADVICE.complete(remedy)));
  }
}
