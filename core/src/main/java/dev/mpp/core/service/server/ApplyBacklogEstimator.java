package dev.mpp.core.service.server;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.ApplyBacklog.State;
import dev.mpp.core.model.ServerFacts;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Estimates one server's {@link ApplyBacklog} from the GTID positions in its polls, which works
 * alike for both flavors and any number of applier threads. Event-loop thread only.
 *
 * <p>The apply rate is measured only while there is a backlog, because an idle applier shows the
 * application's write rate instead of its own capacity. The best recent rate counts, because the
 * applier no longer competes with the I/O thread once the source has failed.
 */
public final class ApplyBacklogEstimator {
  private static final long WINDOW_NANOS = 10_000_000_000L;

  /** The shortest period that yields an apply rate or shows that a position has stopped moving. */
  private static final long MEASUREMENT_NANOS = 2_500_000_000L;

  /** Limits the number of samples while a failover polls rapidly. */
  private static final long SAMPLE_SPACING_NANOS = 500_000_000L;

  private static final long PERSISTENT_AFTER_NANOS = 30_000_000_000L;

  /** A new backlog of this size is normal for a replica that keeps up with concurrent clients. */
  private static final long IN_FLIGHT_TRANSACTIONS = 100;

  /** An applier keeps up while it could apply its backlog within this time. */
  private static final double KEEPING_UP_SECONDS = 0.25;

  /** An applier whose rate falls below this share of its earlier rate may be blocked. */
  private static final double BLOCKED_RATE_SHARE = 0.8;

  /** The fewest sequence numbers that a promotion skips on MariaDB; see {@code promotion.sql}. */
  private static final long MIN_GTID_GAP = 1_000_000;

  private record Sample(long atNanos, long executed, long received) {}

  /** The recent polls during which the applier had work, oldest first. */
  private final List<Sample> samples = new ArrayList<>();

  private @Nullable Sample previous;

  /** The start of the period for the next {@link #recentRate}. */
  private @Nullable Sample rateStart;

  /** See {@link ApplyBacklog#applyRate}. */
  private long recentRate;

  /** The apply rate at the last poll at which the applier kept up, and the time of that poll. */
  private long keepingUpRate;

  private long keepingUpAtNanos;

  private long bootTimeSeconds;
  private long lastReceivedAtNanos;

  /** The size of a jump in the received position that the applier has not reached; otherwise 0. */
  private long pendingGap;

  private long slowSinceNanos = LeaseClock.NEVER;
  private ApplyBacklog current = ApplyBacklog.UNREPORTED;

  public ApplyBacklog current() {
    return current;
  }

  /** Returns whether the polls of the last few seconds showed no newly received transaction. */
  public boolean hasStoppedReceiving() {
    return previous != null && previous.atNanos() - lastReceivedAtNanos >= MEASUREMENT_NANOS;
  }

  /** Withdraws the estimate. The warning remains, so that one lost poll does not repeat it. */
  void onFailedPoll() {
    current = new ApplyBacklog(State.UNREPORTED, 0, 0, current.persistent());
  }

  void onSuccessfulPoll(ServerFacts facts, long nowNanos) {
    if (facts.access() == ServerFacts.WriteAccess.ALL) {
      previous = null;
      slowSinceNanos = LeaseClock.NEVER;
      current = ApplyBacklog.UNREPORTED;
      return;
    }
    Sample sample = new Sample(nowNanos, facts.executed().progress(), facts.progress());
    trackPositions(sample, facts);
    long transactions = sample.received() - sample.executed();
    if (pendingGap > 0 && transactions >= pendingGap) {
      transactions -= pendingGap - 1;
    }
    ApplyBacklog estimate;
    if (transactions == 0) {
      samples.clear();
      estimate = ApplyBacklog.EMPTY;
    } else if (!facts.replication().orElseThrow().applierRunning()) {
      samples.clear();
      estimate = unknown(State.STOPPED, transactions);
    } else {
      addSample(sample, transactions);
      estimate = estimate(sample, transactions);
    }
    if (transactions <= KEEPING_UP_SECONDS * recentRate) {
      keepingUpRate = recentRate;
      keepingUpAtNanos = nowNanos;
    }
    long applyRate = transactions > 0 && !mayBeInLongTransaction(nowNanos) ? recentRate : 0;
    current = trackPersistence(estimate, nowNanos).withApplyRate(applyRate);
  }

  /**
   * An overloaded applier works at least as fast as before. One that has only just fallen behind
   * and is slower than before may have been blocked for part of the measured period.
   */
  private boolean mayBeInLongTransaction(long nowNanos) {
    return recentRate < BLOCKED_RATE_SHARE * keepingUpRate
        && nowNanos - keepingUpAtNanos < MEASUREMENT_NANOS;
  }

  /** Discards the samples after a restart, a reset or a jump of the executed position. */
  private void trackPositions(Sample sample, ServerFacts facts) {
    Sample before = previous;
    long bootTime = facts.integrity().relayLog().bootTimeSeconds();
    if (before == null
        || bootTime != bootTimeSeconds
        || sample.executed() < before.executed()
        || (facts.isMariaDb() && sample.executed() - before.executed() >= MIN_GTID_GAP)) {
      samples.clear();
      pendingGap = 0;
      rateStart = null;
    } else if (facts.isMariaDb() && sample.received() - before.received() >= MIN_GTID_GAP) {
      pendingGap = sample.received() - before.received();
    }
    if (before == null || sample.received() != before.received()) {
      lastReceivedAtNanos = sample.atNanos();
    }
    measureRecentRate(sample, before != null && sample.executed() > before.executed());
    bootTimeSeconds = bootTime;
    previous = sample;
  }

  private void measureRecentRate(Sample sample, boolean hasAdvanced) {
    if (rateStart == null) {
      recentRate = 0;
      rateStart = sample;
    } else if (sample.atNanos() - rateStart.atNanos() >= SAMPLE_SPACING_NANOS) {
      recentRate = Math.round(1_000 * ratePerMilli(rateStart, sample));
      rateStart = sample;
    }
    recentRate = hasAdvanced ? recentRate : 0;
  }

  private void addSample(Sample sample, long transactions) {
    if (!samples.isEmpty() && sample.executed() >= samples.getLast().received()) {
      // The applier may have been idle, so its rate says nothing about a much larger backlog.
      Sample last = samples.getLast();
      samples.clear();
      if (isComparableWork(sample.executed() - last.executed(), transactions)) {
        samples.add(last);
      }
    }
    if (samples.isEmpty()
        || sample.atNanos() - samples.getLast().atNanos() >= SAMPLE_SPACING_NANOS) {
      samples.add(sample);
    }
    while (samples.size() > 1 && sample.atNanos() - samples.get(1).atNanos() >= WINDOW_NANOS) {
      samples.removeFirst();
    }
  }

  private static boolean isComparableWork(long applied, long remaining) {
    return 2.0 * applied >= remaining;
  }

  private ApplyBacklog estimate(Sample latest, long transactions) {
    if (samples.stream()
        .anyMatch(old -> old.executed() == latest.executed() && isMeasurable(old, latest))) {
      return unknown(State.STALLED, transactions);
    }
    Sample first = samples.getFirst();
    if (!isMeasurable(first, latest)
        && !isComparableWork(latest.executed() - first.executed(), transactions)) {
      return transactions <= IN_FLIGHT_TRANSACTIONS
          ? new ApplyBacklog(State.ESTIMATED, transactions, 0, false)
          : unknown(State.MEASURING, transactions);
    }
    double bestRate = ratePerMilli(first, latest);
    for (Sample from : samples) {
      for (Sample to : samples) {
        if (isMeasurable(from, to)) {
          bestRate = Math.max(bestRate, ratePerMilli(from, to));
        }
      }
    }
    return new ApplyBacklog(
        State.ESTIMATED, transactions, Math.round(transactions / bestRate), false);
  }

  private static boolean isMeasurable(Sample from, Sample to) {
    return to.atNanos() - from.atNanos() >= MEASUREMENT_NANOS;
  }

  private static double ratePerMilli(Sample from, Sample to) {
    return (to.executed() - from.executed()) * 1e6 / Math.max(1, to.atNanos() - from.atNanos());
  }

  private static ApplyBacklog unknown(State state, long transactions) {
    return new ApplyBacklog(state, transactions, 0, false);
  }

  /** A slow period ends only at half the threshold, so that the warning does not flap. */
  private ApplyBacklog trackPersistence(ApplyBacklog estimate, long nowNanos) {
    if (estimate.isEstimated() && estimate.catchUpMillis() < ApplyBacklog.SLOW_MILLIS / 2) {
      slowSinceNanos = LeaseClock.NEVER;
      return estimate;
    }
    if (estimate.isSlow() && slowSinceNanos == LeaseClock.NEVER) {
      slowSinceNanos = nowNanos;
    }
    boolean persistent =
        current.persistent()
            || (estimate.isSlow() && nowNanos - slowSinceNanos >= PERSISTENT_AFTER_NANOS);
    return new ApplyBacklog(
        estimate.state(), estimate.transactions(), estimate.catchUpMillis(), persistent);
  }
}
