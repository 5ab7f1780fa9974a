package dev.mpp.node.loop;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.model.ServiceName;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Delays lease claims while many other services wait for their Raft proposals to commit. A granted
 * lease must be used within seconds, so a node that claims more leases than it can handle loses
 * them and has to start again. Failovers that have begun therefore take precedence over new ones.
 *
 * <p>Delaying or dropping a claim is safe, because the network may do the same: the lease counts
 * from the creation of the claim (safety rule R1), and the service repeats the claim. Times are
 * monotonic. Event-loop thread only.
 *
 * <p>A fixed limit on concurrent failovers would slow down a fast machine, because a promotion
 * mostly waits for servers.
 */
final class ClaimPacer {
  /** Claims are sent at once while fewer services than this wait for a proposal. */
  static final int UNPACED_SERVICES = 8;

  /** How many services may wait for a proposal while the event loop keeps up with its events. */
  static final int MAX_SERVICES = 24;

  /**
   * After this time, a sent proposal is considered lost, and a delayed claim is dropped unless its
   * service has repeated it.
   */
  static final long EXPIRY_NANOS = 1_500_000_000L;

  private record DelayedClaim(SiteCommand.Propose proposal, long createdAtNanos) {}

  private final Consumer<SiteCommand.Propose> sender;
  private final Map<ServiceName, Long> sentAtNanos = new HashMap<>();

  /** The latest claim of each service, in the order of the services' first claims. */
  private final Map<ServiceName, DelayedClaim> delayed = new LinkedHashMap<>();

  ClaimPacer(Consumer<SiteCommand.Propose> sender) {
    this.sender = sender;
  }

  /** Sends the proposal, unless it is a claim that has to wait for {@link #sendDelayedClaims}. */
  void propose(SiteCommand.Propose proposal, long nowNanos) {
    if (proposal.command() instanceof LeaseCommand.Claim claim && isBusy()) {
      delayed.put(claim.service(), new DelayedClaim(proposal, nowNanos));
    } else {
      send(proposal, nowNanos);
    }
  }

  /**
   * Records that the lease store has applied a command from any site. Call before the controller
   * handles the command.
   */
  void onApplied(LeaseCommand command, LeaseCommandResult outcome) {
    if (command instanceof LeaseCommand.ServiceCommand applied) {
      sentAtNanos.remove(applied.service());
      if (command instanceof LeaseCommand.Claim && outcome instanceof LeaseCommandResult.Accepted) {
        delayed.remove(applied.service());
      }
    }
  }

  /**
   * Sends as many delayed claims as there is room for.
   *
   * @param backlog whether the event loop could not handle all queued events
   */
  void sendDelayedClaims(boolean backlog, long nowNanos) {
    sentAtNanos.values().removeIf(atNanos -> nowNanos - atNanos >= EXPIRY_NANOS);
    int limit = backlog ? UNPACED_SERVICES / 2 : MAX_SERVICES;
    for (var claims = delayed.values().iterator();
        claims.hasNext() && sentAtNanos.size() < limit; ) {
      DelayedClaim claim = claims.next();
      claims.remove();
      if (nowNanos - claim.createdAtNanos() < EXPIRY_NANOS) {
        send(claim.proposal(), nowNanos);
      }
    }
  }

  /** Returns whether many services are changing their leases at once. */
  boolean isBusy() {
    return !delayed.isEmpty() || sentAtNanos.size() >= UNPACED_SERVICES;
  }

  private void send(SiteCommand.Propose proposal, long nowNanos) {
    if (proposal.command() instanceof LeaseCommand.ServiceCommand command) {
      // A retry does not extend the wait, so proposals that never commit cannot block claims.
      sentAtNanos.putIfAbsent(command.service(), nowNanos);
    }
    sender.accept(proposal);
  }
}
