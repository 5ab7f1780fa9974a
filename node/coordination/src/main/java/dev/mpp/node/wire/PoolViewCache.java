package dev.mpp.node.wire;

import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Encodes or decodes the successive views of one site, and converts only the pools that have
 * changed. An unchanged pool yields the same object again, which makes later comparisons cheap. Not
 * thread-safe.
 */
public final class PoolViewCache {
  private record Conversion(PoolView pool, dev.mpp.proto.v1.PoolView message) {}

  /** The latest conversion of each service in the last full view, by service name. */
  private Map<String, Conversion> conversions = new HashMap<>();

  /** Returns the same message as {@link ViewCodec#encode(SiteView)}. */
  public dev.mpp.proto.v1.SiteView encode(SiteView view) {
    Map<String, Conversion> previous = conversions;
    conversions = HashMap.newHashMap(view.pools().size());
    return ViewCodec.encode(
        view,
        pool -> {
          Conversion last = previous.get(pool.service().name());
          var message =
              last != null && Objects.equals(last.pool(), pool)
                  ? last.message()
                  : ViewCodec.encode(pool);
          conversions.put(pool.service().name(), new Conversion(pool, message));
          return message;
        });
  }

  /**
   * Returns the same view as {@link ViewCodec#decode(dev.mpp.proto.v1.SiteView)}.
   *
   * @throws IllegalArgumentException if the view is malformed
   */
  public SiteView decode(dev.mpp.proto.v1.SiteView view) {
    Map<String, Conversion> previous = conversions;
    if (!view.getPartial()) {
      conversions = HashMap.newHashMap(view.getPoolsCount());
    }
    return ViewCodec.decode(
        view,
        message -> {
          Conversion last = previous.get(message.getService());
          Conversion current =
              last != null && last.message().equals(message)
                  ? last
                  : new Conversion(ViewCodec.decode(message), message);
          // A delta cannot add services, so a peer cannot make the cache grow.
          if (last != null || !view.getPartial()) {
            conversions.put(message.getService(), current);
          }
          return current.pool();
        });
  }
}
