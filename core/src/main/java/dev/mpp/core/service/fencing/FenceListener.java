package dev.mpp.core.service.fencing;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.writability.Writability;

/**
 * Receives the results of fences. Fencing never asks the listener whether to fence. Event-loop
 * thread only.
 */
public interface FenceListener {
  /**
   * Called when the site stops waiting for a local server's fence, because the fence was verified
   * or {@link Writability#allowsSuccession} holds. A verified fence can follow an unverified one.
   *
   * @param detail the evidence, for messages
   */
  void onFenceEnded(LocalServerState server, String detail, StepContext step);

  /**
   * Offers a result that may belong to a direct fence at the former ACTIVE site.
   *
   * @return whether the listener had requested that fence
   */
  boolean acceptRemoteFenceResult(SiteEvent.FenceDone result);
}
