package dev.mpp.core.event;

import dev.mpp.core.journal.JournalHead;
import dev.mpp.core.lease.LeaseClock;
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

/** What is known of one peer. */
public final class PeerTrack {
  /** A peer not heard for this long is silent. */
  private static final long SILENCE = 2_500_000_000L;

  /** Of views: more than come while a server is polled. */
  private static final int REMEMBERED = 64;

  public final SiteId site;

  /** The last one since it was heard. */
  public SiteEvent.@Nullable PeerDisowns disowns;

  private long heardAt = LeaseClock.NEVER;
  private Object last = new Object();
  private boolean up;
  private long rttMicros = -1;
  private @Nullable SiteView view;
  private Map<ServiceName, PoolView> pools = Map.of();
  private @Nullable JournalHead journal;
  private String told = "";

  /** The last views and when they came, the newest first. */
  private final Deque<Came> came = new ArrayDeque<>();

  private record Came(SiteView.Name view, long at) {}

  public PeerTrack(SiteId site) {
    this.site = site;
  }

  /**
   * @return the furthest end of its journal heard of before, when it is behind that now: entries
   *     were cut off, or its data directory is new
   */
  public Optional<JournalHead> heard(SiteView next, long now) {
    if (next.passive()) {
      return Optional.empty();
    }
    heardAt = now;
    disowns = null;
    last = new Object();
    boolean same = view != null && view.incarnation().equals(next.incarnation());
    if (same && view != null && next.sequence() < view.sequence()) {
      return Optional.empty();
    }
    if (!same) {
      came.clear();
    }
    came.addFirst(new Came(new SiteView.Name(next.incarnation(), next.sequence()), now));
    if (came.size() > REMEMBERED) {
      came.removeLast();
    }
    view = next;
    pools = next.pools().stream().collect(Collectors.toMap(PoolView::service, p -> p, (a, b) -> b));
    return next.journal()
        .filter(head -> next.instance().isEmpty()) // two instances keep two journals
        .flatMap(head -> journal(head, same, next.incarnation()));
  }

  /** A late view of a former run says nothing: one that went back is told by its second view. */
  private Optional<JournalHead> journal(JournalHead head, boolean same, String incarnation) {
    JournalHead before = journal;
    if (before == null || head.sequence() >= before.sequence()) {
      journal = head;
      return Optional.empty();
    }
    if (!same || told.equals(incarnation)) {
      return Optional.empty();
    }
    told = incarnation;
    return Optional.of(before);
  }

  /** The furthest end of its journal that was heard of. */
  public Optional<JournalHead> journal() {
    return Optional.ofNullable(journal);
  }

  /**
   * Returns whether it came or went: most calls bring only the time of another echo. A connection
   * is no word from the peer: its last view stays as old as it is.
   */
  public boolean link(boolean isUp, long rtt) {
    boolean changed = isUp != up;
    up = isUp;
    rttMicros = rtt;
    return changed;
  }

  /** The newest view that had come by then; {@link SiteView.Name#NONE} when that is not known. */
  public SiteView.Name heardBefore(long instant) {
    return came.stream()
        .filter(c -> c.at() <= instant)
        .findFirst()
        .map(Came::view)
        .orElse(SiteView.Name.NONE);
  }

  boolean fresh(long now) {
    return view != null && heardAt != LeaseClock.NEVER && now - heardAt <= SILENCE;
  }

  /** The service's pool as the peer showed it last. */
  public Optional<PoolView> pool(ServiceName service) {
    return Optional.ofNullable(pools.get(service));
  }

  public Optional<SiteView> view() {
    return Optional.ofNullable(view);
  }

  /** Another object each time that it is heard. */
  public Object last() {
    return last;
  }

  public boolean up() {
    return up;
  }

  public long heardAt() {
    return heardAt;
  }

  public long rttMicros() {
    return rttMicros;
  }
}
