package dev.mpp.core.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that only heartbeats, and never an application's transactions, are repeated. */
final class HeartbeatGtidsTest {
  private static final String UUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
  private static final String HEARTBEATS = "3e11fa47-71ca-11e1-9e33-6d7070686274";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0-1-9,1900000001-1-7   | 0-1-9,1900000001-1-5 | 1900000001-1-6 1900000001-1-7
          0-1-9,1900000001-1-1   | 0-1-9,0-2-1000010    | 1900000001-1-1
          1900000005-200000005-1 | 0-1-9                | 1900000005-200000005-1
          0-1-9,1900000001-1-7   | 0-1-9,1900000001-1-7 | ''
          0-1-10,1900000001-1-7  | 0-1-9,1900000001-1-6 | ''
          1900000001-2-7         | 1900000001-2-6       | ''
          1700000001-1-7         | 1700000001-1-6       | 1700000001-1-7
          1700000001-2-7         | 1700000001-2-6       | ''
          """)
  void findsMariaDbHeartbeatsOnlyIfNothingElseIsMissing(
      String server, String active, String gtids) {
    assertEquals(gtids, String.join(" ", findMissing(server, active)));
  }

  @Test
  void findsMySqlHeartbeatsOnlyIfNothingElseIsMissing() {
    String active = UUID + ":1-9," + HEARTBEATS + ":1-3:5";
    assertEquals(
        List.of(HEARTBEATS + ":4", HEARTBEATS + ":6"),
        findMissing(UUID + ":1-9," + HEARTBEATS + ":1-6", active));
    assertEquals(List.of(), findMissing(UUID + ":1-10," + HEARTBEATS + ":1-6", active));
    assertEquals(List.of(), findMissing(HEARTBEATS + ":1-6", "0-1-9"));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 199_999_999, 200_000_000, 4_294_967_295L})
  void mariaDbDomainFitsSigned32BitInteger(long serverId) {
    long domain = HeartbeatGtids.mariaDbStream(serverId).domain();
    assertTrue(domain <= Integer.MAX_VALUE);
    assertTrue(Long.toString(domain).matches(HeartbeatGtids.DOMAIN_PATTERN));
  }

  @Test
  void listsLongRangeInBatches() {
    List<String> batch = findMissing("1700000001-1-900", "1700000001-1-5");
    assertEquals("1700000001-1-6", batch.getFirst());
    assertEquals("1700000001-1-69", batch.getLast());
    assertEquals(List.of(), findMissing("1700000001-1-900,2100000000-1-1", "1700000001-1-5"));
  }

  @Test
  void readsLatestHeartbeatOfOneServer() {
    GtidSet mariaDb = GtidSet.parse("0-1-90,1900000001-1-7,1900000002-2-3");
    assertEquals(7, HeartbeatGtids.latestOf(mariaDb, 1, ""));
    assertEquals(0, HeartbeatGtids.latestOf(mariaDb, 3, ""));
    GtidSet mySql = GtidSet.parse(UUID + ":1-90," + HEARTBEATS + ":1-3:7");
    assertEquals(7, HeartbeatGtids.latestOf(mySql, 1, UUID));
    assertEquals(0, HeartbeatGtids.latestOf(GtidSet.parse(UUID + ":1-90"), 1, UUID));
  }

  @Test
  void removesHeartbeatsFromMySqlSet() {
    var gtids = (MySqlGtidSet) GtidSet.parse(UUID + ":1-9," + HEARTBEATS + ":1-6");
    assertEquals(GtidSet.parse(UUID + ":1-9"), HeartbeatGtids.without(gtids));
  }

  private static List<String> findMissing(String server, String active) {
    return HeartbeatGtids.findIfOnlyMissing(GtidSet.parse(server), GtidSet.parse(active));
  }
}
