package dev.mpp.node.mysql.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.model.CommitDelay;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The decision table for the cause of a stalled commit, with one sample per second. */
final class StallClassifierTest {
  /** A flush interval of 0 means that the LSNs are unknown. No binary log rate means MariaDB. */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      textBlock =
          """
          # case, seconds, state, many rows, seconds per flush, per transaction, binary log bytes, per second
          frozen data volume,       12, Commit,   false, 99, 99, 0,     , DATA_VOLUME_HUNG
          frozen before the commit, 12, updating, false, 99, 99, 0,    0, DATA_VOLUME_HUNG
          short freeze,             11, Commit,   false, 99, 99, 0,    0, UNKNOWN
          frozen log volume,        12, Commit,   false,  1, 99, 0,    0, BINLOG_VOLUME_HUNG
          short log freeze,         11, Commit,   false,  1, 99, 0,    0, UNKNOWN
          no binary log counter,    60, Commit,   false,  1, 99, 0,     , UNKNOWN
          no LSNs,                  60, Commit,   false,  0, 99, 0,    0, UNKNOWN
          a few huge rows,          60, Commit,   false, 99, 99, 0, 9000, SLOW
          sync of huge rows,        60, Commit,   false,  1, 99, 99000000, 0, LARGE_TRANSACTION
          many rows,                60, Commit,   true,  99, 99, 0,     , LARGE_TRANSACTION
          slow disk,                60, Commit,   false, 10, 99, 0,    0, UNKNOWN
          other commits complete,   60, Commit,   false, 99, 10, 0,     , SLOW
          row lock,                 60, updating, false,  1, 99, 0,    0, UNKNOWN
          read lock,                60, Waiting for backup lock,   false, 99, 99, 0, , LOCK
          ACK wait,                 60, Waiting for semi-sync ACK, false, 99, 99, 0, , UNKNOWN
          """)
  void followsDecisionTable(
      String name,
      int seconds,
      String state,
      boolean manyRows,
      int flushSeconds,
      int transactionSeconds,
      long binlogBytes,
      @Nullable Long binlogRate,
      CommitDelay expected) {
    List<StallSample> samples = new ArrayList<>();
    for (int second = 0; second <= seconds; second++) {
      assertFalse(
          second > 0 && StallClassifier.classify(samples).isDiskHung(), name + " at " + second);
      samples.add(
          new StallSample(
              second * 1_000_000_000L,
              state,
              manyRows,
              second / transactionSeconds,
              flushSeconds == 0 ? 0 : 101L + second,
              flushSeconds == 0 ? 0 : 100L + second - second % flushSeconds,
              binlogRate == null
                  ? OptionalLong.empty()
                  : OptionalLong.of(binlogBytes + second * binlogRate)));
    }
    assertEquals(expected, StallClassifier.classify(samples));
  }

  @Test
  void idleRedoLogProvesNothing() {
    List<StallSample> samples =
        LongStream.range(0, 60)
            .mapToObj(
                second ->
                    new StallSample(
                        second * 1_000_000_000L, "Commit", false, 0, 100, 100, OptionalLong.of(0)))
            .toList();
    assertEquals(CommitDelay.UNKNOWN, StallClassifier.classify(samples));
  }
}
