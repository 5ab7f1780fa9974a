package dev.mpp.node.mysql.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ExplicitTableLocksTest {
  private static final String LOCKED = "mysql tables in use 1, locked 1\n";
  private static final String LOCK_STRUCTS = "1 lock struct(s), heap size 1128, 0 row lock(s)\n";
  private static final String THREAD =
      "MySQL thread id 8, OS thread handle 1, query id 15 localhost app";
  private static final String IDLE = "(0x7f99), not started\n" + LOCK_STRUCTS;
  private static final String HOLDER = "(0x7f99), not started\n" + LOCKED + LOCK_STRUCTS;
  private static final String IN_TRANSACTION =
      "21, ACTIVE 0 sec\n" + LOCKED + LOCK_STRUCTS + THREAD;
  private static final String WRITING = IN_TRANSACTION + " update\nINSERT INTO t VALUES (1)";
  private static final Map<String, Long> LOCK = Map.of(ExplicitTableLocks.LOCK_COUNTER, 1L);

  private final ExplicitTableLocks locks = new ExplicitTableLocks();
  private long nowNanos;

  @ParameterizedTest
  @ValueSource(strings = {HOLDER, IN_TRANSACTION})
  void listsLockFromSecondSampleUntilUnlock(String entry) {
    assertFalse(sample(LOCK, entry));
    assertEquals(60, countListedSeconds(entry));
    assertTrue(sample(Map.of(), WRITING));
    assertFalse(sample(Map.of(ExplicitTableLocks.UNLOCK_COUNTER, 1L), IDLE));
  }

  @Test
  void forgetsLockOfDisconnectedSession() {
    sample(LOCK, HOLDER);
    sample(Map.of(), HOLDER);
    assertEquals(10, countListedSeconds(IDLE));
    assertFalse(locks.recordCounters(Map.of(), nowNanos));
  }

  @Test
  void ignoresOrdinaryStatementsAndShortLocks() {
    sample(LOCK, WRITING);
    assertEquals(0, countListedSeconds(WRITING));
    for (int session = 0; session < 20; session++) {
      assertFalse(sample(LOCK, session + HOLDER));
    }
  }

  private long countListedSeconds(String entry) {
    return IntStream.range(0, 60).filter(_ -> sample(Map.of(), entry)).count();
  }

  private boolean sample(Map<String, Long> increases, String entry) {
    nowNanos += 1_000_000_000L;
    if (locks.recordCounters(increases, nowNanos)) {
      locks.recordInnoDbStatus(
          "LIST OF TRANSACTIONS FOR EACH SESSION:\n---TRANSACTION "
              + entry
              + "\n--------\nFILE I/O\n",
          nowNanos);
    }
    return locks.describe().isPresent();
  }
}
