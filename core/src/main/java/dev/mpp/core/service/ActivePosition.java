package dev.mpp.core.service;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.SiteId;

/**
 * What a server that was ACTIVE had executed when it was seen.
 *
 * @param at when this process heard of it
 * @param wallMillis of the poll, by the clock of its site, for display
 * @param fenced it was read-only already and received nothing: this is all it had
 * @param quietSince when it was seen first with that, and no commit waited; {@code Long.MIN_VALUE}
 *     when one did
 */
public record ActivePosition(
    SiteId site,
    NodeAddress node,
    GtidSet executed,
    long at,
    long wallMillis,
    boolean fenced,
    long quietSince) {

  ActivePosition unfenced() {
    return new ActivePosition(site, node, executed, at, wallMillis, false, quietSince);
  }
}
