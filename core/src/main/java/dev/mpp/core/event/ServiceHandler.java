package dev.mpp.core.event;

import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.settings.SiteSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tracks the local pool of one service, whatever its kind. The handler is a {@link RunningService}
 * while this process acts for the service, and otherwise a passive copy that decides nothing. All
 * times are monotonic nanoseconds. Event-loop thread only. See docs/architecture.md.
 */
public interface ServiceHandler {
  /** Returns the current settings of the service. */
  SiteSettings.Service service();

  /** Returns the state of the service's local pool. */
  PoolState pool();

  /** Records a successful or failed poll and schedules the next poll. */
  void onPollResult(SiteEvent.ServiceEvent poll, StepContext step);

  /**
   * Returns the refusals with which the state of the local pool prevents a reload.
   *
   * @param newPool empty if the reload removes the service
   */
  List<OperatorResult> findReloadObstacles(Optional<PoolConfig> newPool, long nowNanos);

  /**
   * Applies reloaded settings.
   *
   * @param newSettings must contain the service, satisfy {@link SiteSettings#canReloadTo} and have
   *     no {@linkplain #findReloadObstacles obstacles}
   */
  void applySettings(SiteSettings newSettings, long nowNanos);

  /** Returns this site's role and its reason in one sentence. */
  String summary(long nowNanos);

  /**
   * Returns the pool view for peers and operators.
   *
   * @param skippedPolls the number of skipped polls by server
   */
  PoolView view(long nowNanos, Map<ServerAddress, Long> skippedPolls);
}
