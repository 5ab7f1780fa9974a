package dev.mpp.node.mysql.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RecentDdlTest {
  private static final long SECOND = 1_000_000_000L;

  private final RecentDdl ddl = new RecentDdl();
  private long nowNanos;

  @ParameterizedTest
  @CsvSource({
    // counters that rise each second, for how long, seconds listed meanwhile and afterwards
    "com_alter_table=1, 1, 1, 10",
    "com_create_index=1, 60, 60, 10",
    "com_alter_table=9, 400, 300, 0",
    "com_create_table=1, 60, 58, 10",
    "com_create_table=1 innodb_system_rows_updated=10, 60, 58, 10",
    "com_drop_table=1, 5, 3, 10",
    "com_create_view=1, 5, 3, 10",
    // a promotion, or a test's setup
    "com_create_table=5 com_drop_table=1 com_create_db=1, 2, 0, 0",
    // scratch tables
    "com_create_table=9 com_drop_table=9, 100, 28, 0",
    // temporary tables on MariaDB and on MySQL, and a migration beside them
    "com_create_temporary_table=9 com_drop_table=9, 100, 0, 0",
    "com_create_table=9 com_drop_table=9 innodb_system_rows_updated=1, 100, 0, 0",
    "com_create_temporary_table=9 com_drop_table=9 com_alter_table=1, 100, 100, 10",
    "com_create_table=9 com_drop_table=9 com_truncate=1 innodb_system_rows_updated=12, 100, 0, 0",
    // a restart
    "com_alter_table=-70, 1, 0, 0"
  })
  void listsMigrationsButNotConstantDdl(String counters, int seconds, int during, int after) {
    Map<String, Long> increases = new HashMap<>();
    for (String counter : counters.split(" ", -1)) {
      String[] nameAndValue = counter.split("=", -1);
      increases.put(nameAndValue[0], Long.valueOf(nameAndValue[1]));
    }
    assertEquals(during, countListedSeconds(increases, seconds));
    assertEquals(after, countListedSeconds(Map.of(), 20));
  }

  @Test
  void countsFromEndOfLongStatement() {
    for (int age = 2; age < 1_000; age++) {
      countListedSeconds(Map.of(), 1);
      ddl.recordLongStatement(Duration.ofSeconds(age), nowNanos);
    }
    assertEquals(10, countListedSeconds(Map.of(), 20));
  }

  private int countListedSeconds(Map<String, Long> increases, int seconds) {
    int listed = 0;
    for (int i = 0; i < seconds; i++) {
      nowNanos += SECOND;
      ddl.recordCounters(increases, nowNanos);
      listed += ddl.describe(nowNanos).isPresent() ? 1 : 0;
    }
    return listed;
  }
}
