package dev.mpp.core.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests parsing and comparison of MySQL and MariaDB GTID sets. */
class GtidSetTest {
  private static final String A = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
  private static final String B = "4f22fa47-71ca-11e1-9e33-c80aa9429562";
  private static final String[] SOURCES = {A, B, A + ":nightly"};
  private static final int NUMBERS = 12;

  @Test
  void sharesEqualGapLists() {
    MariaDbGtidSet earlier = withGap("0-1-1000200", "0-1000101>1-99");
    MariaDbGtidSet later = withGap("0-1-1000300", "0-1000101>1-99");
    assertEquals(later, later.sharingGapsOf(earlier));
    assertSame(earlier.gaps(), later.sharingGapsOf(earlier).gaps());
    MariaDbGtidSet other = withGap("0-1-1000300", "0-1000101>1-98");
    assertSame(other, other.sharingGapsOf(earlier));
  }

  private static MariaDbGtidSet withGap(String executed, String gap) {
    return MariaDbGtidSet.of(executed).withGaps(List.of(GtidGap.parse(gap)));
  }

  @Test
  void parsesAndNormalizesMySqlSets() {
    assertEquals(
        A + ":1-5:8," + B + ":7",
        GtidSet.parse(A.toUpperCase(java.util.Locale.ROOT) + ":1-3:4-5:8,\n" + B + ":7")
            .toString());
    // MySQL 8.4 and newer list untagged intervals, then each tag with its intervals.
    GtidSet tagged = GtidSet.parse(A + ":1-3:nightly:1-2:4," + B + ":7");
    assertEquals(A + ":1-3," + A + ":nightly:1-2:4," + B + ":7", tagged.toString());
    assertEquals(tagged, GtidSet.parse(tagged.toString()));
    assertEquals(7, tagged.progress());
    assertTrue(tagged.contains(GtidSet.parse(A + ":nightly:4")));
    assertFalse(tagged.contains(GtidSet.parse(A + ":4")));
  }

  @Test
  void rejectsMalformedSetAndQuotesIt() {
    for (String bad : new String[] {A + ":5-3", A + ":0", A + ":1-", "0-1", "abc", "0-1-x"}) {
      IllegalArgumentException e =
          assertThrows(IllegalArgumentException.class, () -> GtidSet.parse(bad), bad);
      assertTrue(e.getMessage().contains(bad), e.getMessage());
    }
  }

  @Test
  void setsOfDifferentFlavorsAreIncomparable() {
    GtidSet mySql = GtidSet.parse(A + ":1-5");
    GtidSet mariaDb = GtidSet.parse("0-1-5");
    GtidSet empty = GtidSet.parse("");
    assertFalse(mySql.isComparableTo(mariaDb) || mariaDb.isComparableTo(mySql));
    assertFalse(mySql.contains(mariaDb) || mariaDb.contains(mySql));
    assertFalse(mySql.hasReached(mariaDb) || mariaDb.hasReached(mySql));
    assertTrue(mySql.isComparableTo(empty) && empty.isComparableTo(mySql));
    assertTrue(mySql.contains(empty) && mySql.hasReached(empty) && !empty.contains(mySql));
    assertEquals(mySql.toString(), mySql.formatMissingFrom(empty));
  }

  @Test
  void countsTransactionsInDifference() {
    GtidSet mySql = GtidSet.parse(A + ":1-10:20," + B + ":1-3");
    assertEquals(
        new Transactions(A + ":8-10:20," + B + ":3", 5),
        mySql.transactionsMissingFrom(GtidSet.parse(A + ":1-7," + B + ":1-2")));
    assertEquals(Transactions.NONE, mySql.transactionsMissingFrom(mySql));
    assertEquals(
        14,
        mySql.transactionsMissingFrom(GtidSet.parse("0-1-5")).count(),
        "another family has none of it");
    GtidSet mariaDb = GtidSet.parse("0-1-99,0-2-150,7-1-3");
    assertEquals(
        new Transactions("0-2-121..150", 30),
        mariaDb.transactionsMissingFrom(GtidSet.parse("0-1-99,0-2-120,7-1-3")));
    assertEquals(
        new Transactions("0-2-100..150,7-1-1..3", 54),
        mariaDb.transactionsMissingFrom(GtidSet.parse("0-1-99,0-3-140")),
        "server 2 began after what both have");
  }

  /**
   * MySQL's highest sequence number is 2^63 - 2, because the successor of any higher number would
   * overflow.
   */
  @Test
  void saturatesTransactionCountOnOverflow() {
    GtidSet all = GtidSet.parse(A + ":1-9223372036854775806," + B + ":1-9223372036854775806");
    assertEquals(Long.MAX_VALUE, all.progress());
    assertTrue(all.contains(GtidSet.parse(A + ":1-5")));
    assertThrows(IllegalArgumentException.class, () -> GtidSet.parse(A + ":1-9223372036854775807"));
    assertEquals(
        Long.MAX_VALUE,
        GtidSet.parse("0-1-9223372036854775807,1-1-9223372036854775807").progress());
  }

  @Test
  void mariaDbPositionReachesGoalByLastGtidPerDomain() {
    GtidSet goal = GtidSet.parse("0-1-100,0-2-200");
    assertTrue(GtidSet.parse("0-2-200").hasReached(goal));
    assertFalse(GtidSet.parse("0-2-200").contains(goal));
    assertFalse(GtidSet.parse("0-2-199").hasReached(goal));
  }

  @Test
  void matchesNaiveSetImplementation() {
    Random random = new Random(25);
    for (int i = 0; i < 20_000; i++) {
      Set<String> first = randomTransactions(random);
      Set<String> second = randomTransactions(random);
      GtidSet a = GtidSet.parse(String.join(",", first));
      GtidSet b = GtidSet.parse(String.join(",", second));
      assertEquals(first.size(), a.progress());
      assertEquals(a, GtidSet.parse(a.toString()));
      assertEquals(first.containsAll(second), a.contains(b), first + " contains " + second);
      assertEquals(first.containsAll(second), a.hasReached(b));
      assertEquals(GtidSet.parse(a + "," + b), a.union(b));
      first.removeAll(second);
      assertEquals(GtidSet.parse(String.join(",", first)), GtidSet.parse(a.formatMissingFrom(b)));
    }
  }

  private static Set<String> randomTransactions(Random random) {
    Set<String> set = new TreeSet<>();
    for (String source : SOURCES) {
      int howMany = random.nextInt(4);
      for (int i = 0; i < howMany; i++) {
        int from = 1 + random.nextInt(NUMBERS);
        int to = Math.min(NUMBERS, from + random.nextInt(4));
        for (int n = from; n <= to; n++) {
          set.add(source + ":" + n);
        }
      }
    }
    return set;
  }
}
