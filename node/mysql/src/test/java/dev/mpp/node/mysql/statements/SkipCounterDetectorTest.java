package dev.mpp.node.mysql.statements;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests the detection of skipped transactions with values observed on MariaDB 11.4 (see {@code
 * MariaDbReplicationIntegrityIT}).
 */
class SkipCounterDetectorTest {
  private final SkipCounterDetector detector = new SkipCounterDetector();
  private long position = 1_000;
  private long commits = 1_000;
  private int starts = 1;
  private boolean skipCounterSet;

  private String poll() {
    String gtid = "0-1-" + position;
    return detector.detectSkips(
        Map.of(
            "applied",
            gtid,
            "logged",
            gtid,
            "commits",
            "" + commits,
            "starts",
            "" + starts,
            "skip_counter_set",
            skipCounterSet ? "1" : "0",
            "log_slave_updates",
            "1"),
        Map.of("Slave_SQL_Running", "Yes", "Slave_DDL_Groups", "0"));
  }

  private void apply(int transactions) {
    position += transactions;
    commits += transactions;
  }

  /**
   * Simulates several minutes of polls during which every applied transaction counts as a commit.
   */
  private void simulateSteadyReplication() {
    for (int i = 0; i < 150; i++) {
      apply(3);
      assertEquals("", poll());
    }
  }

  @Test
  void detectsFirstUseFromServerFlag() {
    poll();
    skipCounterSet = true;
    starts++;
    position++;
    apply(4);
    assertEquals("sql_slave_skip_counter was set manually before 0-1-1005", poll());
    assertEquals("", poll());
  }

  @Test
  void reportsFirstUseThatBusyCountersCannotRuleOut() {
    poll();
    skipCounterSet = true;
    starts++;
    commits += 3;
    assertEquals("sql_slave_skip_counter was set manually before 0-1-1000", poll());
  }

  @Test
  void ignoresRefusedStatementButDetectsTheSkipThatFollows() {
    poll();
    skipCounterSet = true;
    apply(5);
    assertEquals("", poll());
    starts++;
    commits += 3;
    assertEquals("", poll(), "a backup stopped the applier of a busy replica");
    position += 3;
    assertEquals("", poll());
    starts++;
    position++;
    assertEquals("sql_slave_skip_counter was set manually before 0-1-1009", poll());
  }

  @Test
  void detectsLaterUseFromCommitCounts() {
    skipCounterSet = true;
    assertEquals("", poll(), "before MPP came, or in its last run");
    simulateSteadyReplication();
    starts++;
    apply(2);
    assertEquals("", poll(), "a backup stopped the applier");
    starts++;
    position++;
    apply(2);
    assertTrue(poll().startsWith("1 transaction was skipped manually"));
    assertEquals("", poll());
  }

  /** Like skipped transactions, these statements are missing from the replica's binary log. */
  @Test
  void ignoresStatementsThatChangeNoRows() {
    skipCounterSet = true;
    simulateSteadyReplication();
    for (int i = 0; i < 150; i++) {
      starts += i % 3 == 2 ? 1 : 0;
      position++;
      assertEquals("", poll(), "look " + i);
    }
  }

  @Test
  void ignoresPromotionGtidJump() {
    skipCounterSet = true;
    simulateSteadyReplication();
    starts++;
    position += 1_000_001;
    commits++;
    assertEquals("", poll());
  }
}
