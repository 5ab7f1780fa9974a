package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import org.junit.jupiter.api.Test;

class MariaDbComparisonIT extends ComparisonContract {
  @Test
  void comparesHistoryAndSequences() throws Exception {
    write(
        "CREATE TABLE implicit (id INT PRIMARY KEY, v INT) WITH SYSTEM VERSIONING",
        "CREATE TABLE explicit (id INT PRIMARY KEY, v INT, s TIMESTAMP(6) AS ROW START,"
            + " e TIMESTAMP(6) AS ROW END, PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING",
        "CREATE SEQUENCE ids",
        "INSERT INTO implicit VALUES (NEXTVAL(ids), 1); UPDATE implicit SET v = 2",
        "INSERT INTO explicit (id, v) VALUES (1, 1); UPDATE explicit SET v = 2");
    assertEquals(Map.of(), compare());

    damage("DELETE HISTORY FROM implicit", "DELETE HISTORY FROM explicit", "DO SETVAL(ids, 9999)");
    assertEquals(
        Map.of(
            "implicit", "1 missing row",
            "explicit", "1 missing row",
            "ids", "1 missing row; 1 extra row"),
        compare());
  }
}
