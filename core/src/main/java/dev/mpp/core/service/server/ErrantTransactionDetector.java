package dev.mpp.core.service.server;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.WriteLoss;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects transactions that a server has and the writable server lacks. The two are polled at
 * different times, so a transaction that was just replicated can appear errant. A difference is
 * certain:
 *
 * <ul>
 *   <li>immediately, if the server has no replication configured;
 *   <li>after the settle time, if its I/O thread has stopped;
 *   <li>for a replicating server, if a later poll of the writer still lacks part of an earlier
 *       position.
 * </ul>
 *
 * <p>Event-loop thread only.
 */
public final class ErrantTransactionDetector {
  private static final WriteLoss COMPARING =
      new WriteLoss.Unknown("the GTID sets are being compared");

  private final LongSupplier settleTimeNanos;
  private @Nullable ServerAddress comparedWriter;
  private @Nullable GtidSet baseline;
  private long baselineAtNanos = LeaseClock.NEVER;

  private long ioThreadStoppedSinceNanos = LeaseClock.NEVER;

  private boolean clean;

  /** Whether the writer is known to lack part of {@link #baseline}. */
  private boolean errantConfirmed;

  private List<String> errantHeartbeats = List.of();

  /**
   * Creates a detector.
   *
   * @param settleTimeNanos supplies the time after which an observation of the writer is certain to
   *     be newer than a given poll
   */
  public ErrantTransactionDetector(LongSupplier settleTimeNanos) {
    this.settleTimeNanos = settleTimeNanos;
  }

  /**
   * Records a poll and returns the server's errant transactions: none, an exact set, or unknown
   * while the comparison is still settling.
   */
  public WriteLoss compare(ServerFacts facts, ServerObservation writer, long nowNanos) {
    errantHeartbeats = List.of();
    GtidSet writerExecuted = writer.requireFacts().executed();
    GtidSet serverExecuted = facts.significantExecuted();
    if (!writer.address().equals(comparedWriter)) {
      reset();
      comparedWriter = writer.address();
    }
    boolean receiving = facts.isIoThreadStarted();
    ioThreadStoppedSinceNanos =
        LeaseClock.trackTrueSince(!receiving, ioThreadStoppedSinceNanos, nowNanos);
    if (writerExecuted.contains(serverExecuted)) {
      baseline = null;
      clean = true;
      errantConfirmed = false;
      return new WriteLoss.None();
    }
    boolean positionStable =
        facts.replication().isEmpty()
            || nowNanos - ioThreadStoppedSinceNanos >= settleTimeNanos.getAsLong();
    if (!receiving && positionStable && (writer.isReachable() || errantConfirmed)) {
      // Backdate the baseline so that the finding stands even if the I/O thread is started now.
      baseline = serverExecuted;
      baselineAtNanos = nowNanos - settleTimeNanos.getAsLong();
      clean = false;
      errantConfirmed = true;
      errantHeartbeats = HeartbeatGtids.findIfOnlyMissing(serverExecuted, writerExecuted);
      return new WriteLoss.Known(serverExecuted.transactionsMissingFrom(writerExecuted));
    }
    // Discard a baseline that the server no longer has, because its data was replaced.
    GtidSet validBaseline = baseline != null && serverExecuted.contains(baseline) ? baseline : null;
    if (validBaseline == null || writerExecuted.contains(validBaseline)) {
      clean |= validBaseline != null;
      errantConfirmed = false;
      baseline = serverExecuted;
      baselineAtNanos = nowNanos;
    } else if (!writer.isReachable() && !errantConfirmed) {
      baselineAtNanos = nowNanos; // The observation of an unreachable writer does not get newer.
    } else if (nowNanos - baselineAtNanos >= settleTimeNanos.getAsLong()) {
      clean = false;
      errantConfirmed = true;
      errantHeartbeats = HeartbeatGtids.findIfOnlyMissing(validBaseline, writerExecuted);
      return new WriteLoss.Known(validBaseline.transactionsMissingFrom(writerExecuted));
    }
    return clean ? new WriteLoss.None() : COMPARING;
  }

  /**
   * Returns whether the current ACTIVE server had a complete position of this server, and no errant
   * transaction was found since.
   */
  public boolean isClean() {
    return clean;
  }

  /**
   * Returns the first errant transactions of the last comparison if all of them are MPP's
   * heartbeats, which the ACTIVE site repeats. Otherwise returns an empty list.
   */
  public List<String> errantHeartbeats() {
    return errantHeartbeats;
  }

  /** Discards all findings, for example because the server may return with different data. */
  public void reset() {
    comparedWriter = null;
    errantHeartbeats = List.of();
    baseline = null;
    ioThreadStoppedSinceNanos = LeaseClock.NEVER;
    clean = false;
    errantConfirmed = false;
  }
}
