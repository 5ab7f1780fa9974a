package dev.mpp.node.admin.table;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.admin.table.TableDefinition.Storage;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogicalCopyObstaclesTest {
  @ParameterizedTest
  @CsvSource({
    "false, date, STORED, cast(`ts` as date), true",
    "true, date, STORED, cast(`ts` as date), false",
    "false, date, VIRTUAL, cast(`ts` as date), false",
    "false, int, STORED, 1, false",
    "true, bigint, SYSTEM_TIME, ROW START, true",
    "false, timestamp, SYSTEM_TIME, ROW START, false"
  })
  void predictsRefusalFromTheDefinition(
      boolean isUtc, String type, Storage storage, String expression, boolean isRefused) {
    List<Column> columns =
        List.of(
            new Column("ts", "timestamp", "timestamp", "", 0, false, Storage.PLAIN, ""),
            new Column("g", type, type, "", 0, false, storage, expression));
    var table =
        new TableDefinition(new TableName("s", "t"), "BASE TABLE", "InnoDB", columns, List.of());
    assertEquals(isRefused, new LogicalCopyObstacles(isUtc).findLikely(table).isPresent());
  }
}
