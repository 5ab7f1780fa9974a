package dev.mpp.core.event;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** One event's turn: the instant, what is known of the peers, and the commands that come of it. */
public final class StepContext {
  private final long now;
  private final Map<SiteId, PeerTrack> peers;
  private final Supplier<Origin> origins;
  private final ToLongFunction<SiteView.Name> views;
  private final List<SiteCommand> commands = new ArrayList<>();

  /**
   * @param views when this process made that view, {@link dev.mpp.core.lease.LeaseClock#NEVER} if
   *     it did not, or too long ago
   */
  public StepContext(
      long now,
      Map<SiteId, PeerTrack> peers,
      Supplier<Origin> origins,
      ToLongFunction<SiteView.Name> views) {
    this.now = now;
    this.peers = peers;
    this.origins = origins;
    this.views = views;
  }

  /** When this process made that view, NEVER if it did not, or too long ago. */
  public long madeAt(SiteView.Name view) {
    return views.applyAsLong(view);
  }

  /**
   * The earliest instant at which the last view of another site was made: it may have waited in a
   * socket while this process was suspended. NEVER when it is older than what is remembered. Of a
   * site that names no view of this one, as older versions, it is when the view came.
   */
  public long sentAfter(PeerTrack peer, SiteId self) {
    for (SiteView.LinkView l : peer.view().orElseThrow().links()) {
      if (l.peer().equals(self) && !l.after().equals(SiteView.Name.NONE)) {
        long made = madeAt(l.after());
        return made == LeaseClock.NEVER
            ? made
            : Math.min(peer.heardAt(), made + l.ageMillis() * 1_000_000);
      }
    }
    return peer.heardAt();
  }

  public long now() {
    return now;
  }

  public void add(SiteCommand command) {
    commands.add(command);
  }

  public List<SiteCommand> commands() {
    return commands;
  }

  /** Proposes a ledger command; returns the sequence of its origin. */
  public long propose(Function<Origin, LedgerCommand> command) {
    Origin origin = origins.get();
    commands.add(new SiteCommand.Propose(command.apply(origin)));
    return origin.sequence();
  }

  /** When the peer was last heard, {@link dev.mpp.core.lease.LeaseClock#NEVER} if it never was. */
  long heardAt(SiteId site) {
    PeerTrack p = peers.get(site);
    return p == null ? dev.mpp.core.lease.LeaseClock.NEVER : p.heardAt();
  }

  /** The peer if it was heard within the time after which it counts as silent. */
  public Optional<PeerTrack> fresh(SiteId site) {
    PeerTrack p = peers.get(site);
    return p != null && p.fresh(now) ? Optional.of(p) : Optional.empty();
  }
}
