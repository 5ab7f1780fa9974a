package dev.mpp.core.event;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What this node knows about one peer: its latest view and the state of the link. Event-loop thread
 * only.
 */
public final class PeerState {
  /** A peer that sends no view for this long counts as unreachable. */
  public static final long UNREACHABLE_AFTER_NANOS = 2_500_000_000L;

  /** More views than can arrive during one poll of a server. */
  private static final int MAX_RECENT_VIEWS = 64;

  public final SiteId site;

  /** The peer's latest rejection of this node; cleared when a view arrives. */
  public SiteEvent.@Nullable RejectedByPeer rejection;

  /** Why the peer cannot be connected although it answers. For display only. */
  public Optional<Problem> handshakeFailure = Optional.empty();

  private long lastContactAtNanos = LeaseClock.NEVER;
  private Object contactToken = new Object();
  private boolean linkUp;
  private long rttMicros = -1;
  private @Nullable SiteView view;
  private Map<ServiceName, PoolView> pools = Map.of();

  /** The recent views with their arrival times, newest first. */
  private final Deque<ViewArrival> recentViews = new ArrayDeque<>();

  private record ViewArrival(SiteView.ViewId view, long atNanos) {}

  public PeerState(SiteId site) {
    this.site = site;
  }

  /**
   * Records a view from the peer. Views of a passive instance are ignored, and an out-of-order view
   * only counts as contact.
   */
  public void recordView(SiteView newView, long nowNanos) {
    if (newView.passive()) {
      return;
    }
    lastContactAtNanos = nowNanos;
    rejection = null;
    contactToken = new Object();
    boolean sameProcess = view != null && view.incarnation().equals(newView.incarnation());
    if (sameProcess && view != null && newView.sequence() < view.sequence()) {
      return;
    }
    if (!sameProcess) {
      recentViews.clear();
    }
    recentViews.addFirst(
        new ViewArrival(new SiteView.ViewId(newView.incarnation(), newView.sequence()), nowNanos));
    if (recentViews.size() > MAX_RECENT_VIEWS) {
      recentViews.removeLast();
    }
    view = newView;
    pools =
        newView.pools().stream()
            .collect(Collectors.toMap(PoolView::service, pool -> pool, (a, b) -> b));
  }

  /**
   * Records the link state and round-trip time. A connection does not count as contact, so the age
   * of the last view is unchanged.
   *
   * @return whether the link went up or down
   */
  public boolean updateLink(boolean isUp, long newRttMicros) {
    boolean changed = isUp != linkUp;
    linkUp = isUp;
    rttMicros = newRttMicros;
    return changed;
  }

  /**
   * Returns the newest view that had arrived by the instant, or {@link SiteView.ViewId#NONE} if
   * that is unknown.
   */
  public SiteView.ViewId newestViewReceivedBy(long instantNanos) {
    return recentViews.stream()
        .filter(arrival -> arrival.atNanos() <= instantNanos)
        .findFirst()
        .map(ViewArrival::view)
        .orElse(SiteView.ViewId.NONE);
  }

  boolean hasRecentView(long nowNanos) {
    return view != null
        && lastContactAtNanos != LeaseClock.NEVER
        && nowNanos - lastContactAtNanos <= UNREACHABLE_AFTER_NANOS;
  }

  /** Returns the service's pool from the peer's latest view. */
  public Optional<PoolView> pool(ServiceName service) {
    return Optional.ofNullable(pools.get(service));
  }

  /**
   * Returns the last view received from the peer, regardless of its age, or empty if there is none.
   */
  public Optional<SiteView> view() {
    return Optional.ofNullable(view);
  }

  /**
   * Returns an object that is replaced on every contact, so that callers can invalidate caches by
   * identity.
   */
  public Object contactToken() {
    return contactToken;
  }

  public boolean isLinkUp() {
    return linkUp;
  }

  public long lastContactAtNanos() {
    return lastContactAtNanos;
  }

  public long rttMicros() {
    return rttMicros;
  }

  /** Returns the peer's last view if that view is recent and the link is still up. */
  public Optional<SiteView> liveView(long nowNanos) {
    return linkUp && hasRecentView(nowNanos) ? view() : Optional.empty();
  }
}
