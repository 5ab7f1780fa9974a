package dev.mpp.chaos.check;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the checker's detection of errant MariaDB and MySQL GTIDs. */
class ErrantGtidsTest {

  @Test
  void findsNoErrantGtidsInSubset() {
    assertEquals(List.of(), ErrantGtids.find("0-1-5", "0-1-17,0-2-9", "0-1-17,0-2-30"));
    assertEquals(List.of(), ErrantGtids.find("", "", "0-1-1"));
  }

  @Test
  void reportsGtidsMissingOnOtherServer() {
    assertEquals(List.of("0-1-18"), ErrantGtids.find("0-1-5", "0-1-18", "0-1-17,0-2-30"));
    assertEquals(List.of("0-1-18"), ErrantGtids.find("0-1-5", "0-1-18", "0-2-30"));
    assertEquals(
        List.of("3-1-2"),
        ErrantGtids.find("0-1-5", "0-1-5,3-1-2", "0-1-5,0-2-6"),
        "another domain");
  }

  @Test
  void ignoresGtidsBeforeBaseline() {
    assertEquals(List.of(), ErrantGtids.find("0-1-500", "0-1-500,0-2-3", "0-2-3"));
  }

  @Test
  void supportsMySqlGtidSets() {
    String uuid1 = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
    String uuid2 = "4e11fa47-71ca-11e1-9e33-c80aa9429562";
    String formerActiveGtids = uuid1 + ":1-9:12,\n" + uuid2 + ":1-3";
    assertEquals(
        List.of(), ErrantGtids.find("", formerActiveGtids, uuid1 + ":1-30," + uuid2 + ":1-3"));
    assertEquals(
        List.of(uuid1 + ":8-9", uuid1 + ":12", uuid2 + ":3"),
        ErrantGtids.find(uuid1 + ":1-5", formerActiveGtids, uuid1 + ":1-7," + uuid2 + ":1-2"));
    assertEquals(
        List.of(uuid1 + ":maintenance:2"),
        ErrantGtids.find(
            uuid1 + ":1", uuid1 + ":1-2:maintenance:1-2", uuid1 + ":1-2:maintenance:1"),
        "tags of 8.3 and newer");
  }
}
