package dev.mpp.node.peers;

import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.proto.v1.SiteView;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Encodes large views as deltas that contain only the changed pools. A view of a thousand pools is
 * a megabyte and is sent twice a second, mostly unchanged. An instance decodes one stream and is
 * confined to the exchange thread.
 */
final class ViewDeltaCodec {
  /** Smaller views are always sent in full. */
  static final int MIN_POOLS_FOR_DELTA = 16;

  /** At least one in this many views is sent in full. */
  static final int FULL_VIEW_EVERY = 120;

  /** The pools received on this stream; empty while there is no base for deltas. */
  private final Map<ServiceName, PoolView> pools = new LinkedHashMap<>();

  /**
   * Returns a delta for a receiver that has {@code before}, or null if the view must be sent in
   * full.
   */
  static @Nullable SiteView deltaBetween(SiteView before, SiteView after) {
    int count = after.getPoolsCount();
    if (count < MIN_POOLS_FOR_DELTA || before.getPoolsCount() != count) {
      return null;
    }
    SiteView.Builder delta = after.toBuilder().clearPools().setPartial(true);
    for (int i = 0; i < count; i++) {
      var oldPool = before.getPools(i);
      var newPool = after.getPools(i);
      if (!oldPool.equals(newPool)) {
        if (!oldPool.getService().equals(newPool.getService())) {
          return null;
        }
        delta.addPools(newPool);
      }
    }
    return delta.build();
  }

  /**
   * Applies the stream's next view.
   *
   * @param partial whether the view is a delta
   * @return the full view, or empty if the delta has no base
   */
  Optional<dev.mpp.core.model.SiteView> reconstruct(
      dev.mpp.core.model.SiteView view, boolean partial) {
    if (!partial) {
      reset();
      view.pools().forEach(pool -> pools.put(pool.service(), pool));
      // Deltas are never sent for a view with few pools or a duplicate pool.
      if (pools.size() < MIN_POOLS_FOR_DELTA || pools.size() != view.pools().size()) {
        reset();
      }
      return Optional.of(view);
    }
    for (PoolView changed : view.pools()) {
      if (pools.replace(changed.service(), changed) == null) {
        reset();
      }
    }
    return pools.isEmpty()
        ? Optional.empty()
        : Optional.of(
            view.withPoolsAndNodeState(
                List.copyOf(pools.values()), view.leaseStore(), view.problems()));
  }

  /** Discards the base, so that deltas are ignored until the next full view. */
  void reset() {
    pools.clear();
  }
}
