package dev.mpp.core.pair;

import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.Map;
import java.util.Set;

/**
 * What a site keeps on disk.
 *
 * @param met whether this storage ever held all that the peer knows: one that never did does not
 *     know which epochs were used, and takes nothing without its peer
 * @param lone it was that of a site alone, and has not met the peer since: that one's must be new
 * @param answered targets that have answered while the peer was heard: silence of others proves
 *     nothing
 * @param displaced services in which a lease of this site may still run that a higher epoch has
 *     ended: the next process does not know for how long
 */
public record PairStored(
    boolean met,
    boolean lone,
    Map<ServiceName, Register> registers,
    Map<SiteId, Ordered> orders,
    Set<String> answered,
    Set<ServiceName> displaced) {
  public static final PairStored EMPTY =
      new PairStored(false, false, Map.of(), Map.of(), Set.of(), Set.of());

  public PairStored {
    registers = Map.copyOf(registers);
    orders = Map.copyOf(orders);
    answered = Set.copyOf(answered);
    displaced = Set.copyOf(displaced);
  }

  LedgerState state() {
    LedgerState all =
        LedgerState.EMPTY.with(registers.values().stream().map(Register::entry).toList());
    for (Ordered o : orders.values()) {
      all = o.in(all);
    }
    return all;
  }

  /**
   * An operator's order about a site as one of the two keeps it. It has no owner: each of them may
   * change it without the other, and of two versions the later wins on both sides.
   *
   * @param changes ever made to it
   * @param last the command that made it; its origin breaks a tie
   */
  public record Ordered(long changes, LedgerCommand.OrderSite last) {
    LedgerState in(LedgerState state) {
      return state.with(last.site(), last.order());
    }

    boolean newerThan(Ordered o) {
      return changes != o.changes
          ? changes > o.changes
          : last.origin().site().compareTo(o.last().origin().site()) > 0;
    }
  }
}
