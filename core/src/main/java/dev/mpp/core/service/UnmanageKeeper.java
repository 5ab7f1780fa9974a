package dev.mpp.core.service;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.Management;
import dev.mpp.core.model.NodeAddress;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * {@code mpp release}: lets the servers of a service go. Each is disarmed and stays as it is, the
 * writable one first; then the ledger hears of it.
 *
 * <pre>
 * the writable server here      this process        then
 * ----------------------------  ------------------  ---------------------------------------------
 * takes writes                  holds the lease     disarm it; from then on nothing is fenced here
 * takes writes                  was restarted       the same: it was disarmed, or will be in time
 * none does                     any                 the role is taken as always, then the above
 * </pre>
 *
 * That nothing is fenced though the lease may end is safe: the ledger grants the role to no other
 * site until this one has let go, and to nobody after it.
 */
public final class UnmanageKeeper {
  private static final long RETRY = 700_000_000L;

  private final ServiceController state;
  private final Set<NodeAddress> free = new HashSet<>();
  private @Nullable NodeAddress asked;
  private long command;
  private long nextTry = LeaseClock.NEVER;

  public UnmanageKeeper(ServiceController state) {
    this.state = state;
  }

  /** Whether this site has to let its servers go. */
  public boolean due() {
    LeaseEntry g = state.entry();
    return g.settings().is(Management.Mode.RELEASING)
        && g.servedBy().equals(Optional.of(state.self()));
  }

  /**
   * Does what is due.
   *
   * @return whether nothing else may be decided for this service now
   */
  public boolean pursue(StepContext turn) {
    NodeTrack writer = state.lease.learnt() && due() ? writer() : null;
    if (writer == null) {
      free.clear();
      command = 0;
      return false;
    }
    if (turn.now() < nextTry || (command != 0 && turn.now() - nextTry < 4 * RETRY)) {
      return true;
    }
    nextTry = turn.now() + RETRY;
    NodeTrack next = free.contains(writer.address) ? other() : writer;
    if (next != null) {
      asked = next.address;
      command = state.ids.next();
      turn.add(new SiteCommand.ReleaseServer(state.name(), next.address, command));
    } else {
      long epoch = state.entry().epoch();
      turn.propose(origin -> new LedgerCommand.LetGo(origin, state.name(), epoch, false));
    }
    return true;
  }

  private @Nullable NodeTrack writer() {
    return state.tracks().stream()
        .filter(t -> state.openings.current() == null)
        .filter(t -> t.trouble == null && t.facts().filter(f -> !f.readOnly()).isPresent())
        .filter(t -> !t.fence.isPending() && !t.writableInFlight)
        .findFirst()
        .orElse(null);
  }

  /** Another one that answers and is not free yet. */
  private @Nullable NodeTrack other() {
    return state.tracks().stream()
        .filter(t -> t.trouble == null && t.facts().isPresent() && !free.contains(t.address))
        .findFirst()
        .orElse(null);
  }

  public void changeDone(SiteEvent.ChangeDone e, StepContext turn) {
    if (command == 0 || e.commandId() != command || !e.node().equals(asked)) {
      return;
    }
    command = 0;
    if (e.ok()) {
      free.add(e.node());
      nextTry = turn.now();
    }
    state.journal(turn, "release", e.node(), e.ok() ? "DISARMED" : "FAILED", e.detail());
  }
}
