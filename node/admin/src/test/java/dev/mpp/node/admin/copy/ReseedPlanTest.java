package dev.mpp.node.admin.copy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.ReseedAdvice;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReseedPlanTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # MariaDB | engines     | obstacle | configured | method   | adds option | tables to convert
          true  | InnoDB           |          | false      | LOGICAL  | false |
          true  | InnoDB           |          | true       | PHYSICAL | false |
          true  | InnoDB           | computed | false      | PHYSICAL | true  |
          true  | InnoDB MyISAM    |          | false      | PHYSICAL | true  |
          true  | Aria             |          | true       | PHYSICAL | false |
          true  | MEMORY           |          | true       | LOGICAL  | false |
          true  | ROCKSDB          |          | true       | LOGICAL  | false |
          true  | MEMORY MyISAM    |          | true       | PHYSICAL | false | t.MEMORY (MEMORY)
          false | InnoDB BLACKHOLE |          | false      | CLONE    | false |
          false | MyISAM           |          | true       | CLONE    | false | t.MyISAM (MyISAM)
          """)
  void choosesMethodThatCopiesEveryTable(
      boolean isMariaDb,
      String engines,
      String obstacle,
      boolean hasSeedCommand,
      CopyMethod method,
      boolean addsOption,
      String converted) {
    Map<String, String> tables =
        Arrays.stream(engines.split(" ")).collect(Collectors.toMap(e -> "t." + e, e -> e));

    var plan = ReseedPlan.choose(isMariaDb, tables, Optional.ofNullable(obstacle), hasSeedCommand);

    assertEquals(method, plan.method());
    assertEquals(
        new ReseedAdvice(
            addsOption ? "--seed-command mpp-seed-ssh" : "",
            converted == null ? "" : "convert " + converted + " to InnoDB"),
        plan.toAdvice());
    assertEquals(plan.toAdvice().equals(ReseedAdvice.NONE), plan.toFinding().hasPassed());
  }
}
