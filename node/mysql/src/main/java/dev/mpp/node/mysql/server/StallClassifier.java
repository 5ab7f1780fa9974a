package dev.mpp.node.mysql.server;

import dev.mpp.core.model.CommitDelay;
import dev.mpp.node.mysql.sql.CommitDiagnostics;
import java.time.Duration;
import java.util.List;

/**
 * Derives the cause of a stalled commit from successive samples. The functions read no clock and
 * change nothing. See rule R27.
 *
 * <p>A disk counts as hung only on positive evidence that lasts for {@link #WINDOW_NANOS}. Missing
 * samples or counters never prove a hung disk.
 */
final class StallClassifier {
  /** Sampling begins about 3 s after commits stop, so a hung disk is reported after about 15 s. */
  static final long WINDOW_NANOS = Duration.ofSeconds(12).toNanos();

  /** A working InnoDB flushes its redo log about once a second. */
  private static final long RECENT_NANOS = Duration.ofSeconds(3).toNanos();

  /**
   * The single sync that follows this much binary log may take long, and no counter shows its
   * progress.
   */
  private static final long LARGE_COMMIT_BYTES = 64L << 20;

  private StallClassifier() {}

  /**
   * Classifies one stall.
   *
   * @param samples oldest first; not empty
   */
  static CommitDelay classify(List<StallSample> samples) {
    StallSample last = samples.getLast();
    if (CommitDiagnostics.isWaitingForLock(last.state())) {
      return CommitDelay.LOCK;
    }
    if (isLarge(last)) {
      return CommitDelay.LARGE_TRANSACTION;
    }
    List<StallSample> window = lastSpanning(WINDOW_NANOS, samples);
    if (!window.isEmpty()
        && window.stream()
            .allMatch(sample -> isUnexplained(sample) && !hasProgressed(sample, last))) {
      StallSample first = window.getFirst();
      if (first.redoCurrent() > first.redoFlushed() && first.redoFlushed() == last.redoFlushed()) {
        return CommitDelay.DATA_VOLUME_HUNG;
      }
      if (window.stream()
              .allMatch(
                  sample ->
                      sample.binlogBytes().isPresent()
                          && CommitDiagnostics.isCommitting(sample.state()))
          && doesRedoKeepUp(window)) {
        return CommitDelay.BINLOG_VOLUME_HUNG;
      }
    }
    return lastSpanning(RECENT_NANOS, samples).stream()
            .anyMatch(sample -> hasProgressed(sample, last))
        ? CommitDelay.SLOW
        : CommitDelay.UNKNOWN;
  }

  /**
   * Returns the fewest latest samples that span the duration, or an empty list if all samples span
   * less.
   */
  static List<StallSample> lastSpanning(long durationNanos, List<StallSample> samples) {
    for (int i = samples.size() - 1; i >= 0; i--) {
      if (samples.getLast().atNanos() - samples.get(i).atNanos() >= durationNanos) {
        return samples.subList(i, samples.size());
      }
    }
    return List.of();
  }

  private static boolean isLarge(StallSample sample) {
    return sample.largeTransaction() || sample.binlogBytes().orElse(0) >= LARGE_COMMIT_BYTES;
  }

  private static boolean isUnexplained(StallSample sample) {
    return sample.redoFlushed() > 0
        && !isLarge(sample)
        && !CommitDiagnostics.isWaitingForLock(sample.state())
        && !CommitDiagnostics.isWaitingForAck(sample.state());
  }

  private static boolean hasProgressed(StallSample earlier, StallSample later) {
    return earlier.transactions() != later.transactions()
        || (earlier.binlogBytes().isPresent()
            && later.binlogBytes().isPresent()
            && !earlier.binlogBytes().equals(later.binlogBytes()));
  }

  /**
   * Returns whether InnoDB kept making and flushing changes. MySQL's event scheduler commits such a
   * change, without the binary log, for every run of the dead-man switch.
   */
  private static boolean doesRedoKeepUp(List<StallSample> window) {
    for (int end = 1; end <= window.size(); end++) {
      List<StallSample> recent = lastSpanning(RECENT_NANOS, window.subList(0, end));
      if (!recent.isEmpty() && recent.getLast().redoFlushed() <= recent.getFirst().redoCurrent()) {
        return false;
      }
    }
    return true;
  }
}
