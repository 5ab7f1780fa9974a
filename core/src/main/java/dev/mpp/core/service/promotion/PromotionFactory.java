package dev.mpp.core.service.promotion;

import dev.mpp.core.service.replication.InSyncSetController;
import dev.mpp.core.service.replication.SemiSyncReplicaSelector;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.ServiceContext;

/**
 * Creates each {@link Promotion} with the collaborators that its stages need. Event-loop thread
 * only.
 */
public final class PromotionFactory {
  private final ServiceContext context;
  private final SemiSyncReplicaSelector replicaSelector;
  private final StrictSemiSync strictMode;
  private final InSyncSetController inSyncController;

  public PromotionFactory(
      ServiceContext context,
      SemiSyncReplicaSelector replicaSelector,
      StrictSemiSync strictMode,
      InSyncSetController inSyncController) {
    this.context = context;
    this.replicaSelector = replicaSelector;
    this.strictMode = strictMode;
    this.inSyncController = inSyncController;
  }

  /** Creates a promotion in the current epoch, without sending any command. */
  Promotion create(
      LocalServerState server,
      String reason,
      Promotion.Kind kind,
      Promotion.Coverage coverage,
      long nowNanos) {
    return new Promotion(
        context,
        replicaSelector,
        strictMode,
        inSyncController,
        server,
        reason,
        kind,
        coverage,
        nowNanos);
  }

  /** Creates the adoption of a server that is already writable. */
  Promotion createAdoption(LocalServerState server, long nowNanos) {
    return create(server, "", Promotion.Kind.ADOPTION, Promotion.Coverage.UNPROVEN, nowNanos);
  }
}
