package dev.mpp.core.event;

import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.lease.SiteOrder;
import dev.mpp.core.model.SiteId;
import java.util.Map;
import java.util.Optional;

/** What operators ordered about whole sites, as this site's replica has it. */
public final class SiteOrders {
  private Map<SiteId, SiteOrder> orders = Map.of();

  /** Returns whether anything is different. */
  public boolean learn(LedgerState state) {
    boolean changed = orders != state.sites() && !orders.equals(state.sites());
    orders = state.sites();
    return changed;
  }

  public Optional<SiteOrder> of(SiteId site) {
    return Optional.ofNullable(orders.get(site));
  }

  public Map<SiteId, SiteOrder> all() {
    return orders;
  }

  public static String text(SiteId site, SiteOrder order) {
    String reason = order.reason().isEmpty() ? "" : ": " + order.reason();
    String is = order.mode() == SiteOrder.Mode.DRAIN ? "drained" : "in maintenance";
    return "%s is %s by %s%s".formatted(site, is, order.by(), reason);
  }
}
