package dev.mpp.core.service.continuity;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.writability.Writability;
import java.util.Optional;

/**
 * Tells a promotion until when the writer that it replaces may accept writes, although that
 * writer's lease has ended (R29). Event-loop thread only.
 */
public interface FormerWriterMonitor {
  /**
   * Returns the writer at another site if it runs on its permit: its replica is connected and has
   * just received a transaction.
   */
  Optional<ServerAddress> findRunningWriter(StepContext step);

  /** Records a verified fence of that writer, which counts for all promotions in this epoch. */
  void onRunningWriterFenced();

  /** Discards the evidence of an earlier promotion. */
  void onPromotionStarted(LocalServerState server, long nowNanos);

  /** Takes the result of a direct fence at the former ACTIVE site. */
  void onRemoteFenceDone(SiteEvent.FenceDone result);

  /** Records that the candidate has stopped its I/O thread and executed everything it received. */
  void onCandidatePrepared(GtidSet executed, long nowNanos);

  /** Assesses the former writer for the current promotion, with the latest polls. */
  Writability assess(StepContext step);

  /**
   * Returns the replica that keeps the former writer writable, unless it is the candidate, which
   * its promotion stops.
   */
  Optional<ServerObservation> findReplicaToStop(StepContext step);

  /** Explains why a promotion fails while {@link #assess} returns no deadline. */
  String describeUnstoppableWriter();

  /** Returns the former writer that no reachable node can stop, if there is one. */
  Optional<TakeoverHazard> findTakeoverHazard(StepContext step);

  /**
   * Records a forced takeover. If {@link #findTakeoverHazard} finds a silent writer, the operator
   * has confirmed that the writer or its replica is powered off.
   */
  void onTakeoverForced(StepContext step);
}
