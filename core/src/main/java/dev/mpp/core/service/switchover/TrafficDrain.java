package dev.mpp.core.service.switchover;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.RouterDirectory;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.TrafficHold;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Requests a traffic hold for a planned switchover and waits for the routers to acknowledge it.
 * Routers can only postpone the fence of that switchover, by at most {@code switchover-drain}; no
 * other fence and no promotion consults this class. Event-loop thread only.
 */
public final class TrafficDrain {
  /**
   * How long a precondition may stay unmet after the drain. Replication lag fluctuates, and polls
   * take time to show that a write has ended.
   */
  private static final long RECHECK_NANOS = 2_000_000_000L;

  /** Added to the longest drain and write pause, for the re-check and the promotion. */
  private static final long EXPIRY_MARGIN_NANOS = RECHECK_NANOS + 3_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandIds commandIds;
  private final RouterDirectory routers;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final StrictSemiSync strictMode;

  /** The requested hold as of {@link #startedAtNanos}, or null. */
  private @Nullable TrafficHold hold;

  private Optional<ServerAddress> source = Optional.empty();
  private long startedAtNanos;
  private long drainedAtNanos = LeaseClock.NEVER;
  private boolean fenceStarted;

  public TrafficDrain(ServiceContext context, RouterDirectory routers, StrictSemiSync strictMode) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandIds = context.commandIds();
    this.routers = routers;
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.strictMode = strictMode;
  }

  /**
   * Returns whether a switchover that starts now has routers to drain and a working server to drain
   * them from.
   */
  public boolean isRequired(long nowNanos) {
    return topology.service().switchoverDrainNanos() > 0
        && findServingServer(nowNanos).isPresent()
        && hasRouters(nowNanos);
  }

  boolean hasRouters(long nowNanos) {
    return !routers.findRouters(topology.name(), nowNanos).isEmpty();
  }

  /** Requests a new hold and returns a description for the journal. */
  String begin(StepContext step) {
    long drainNanos = topology.service().switchoverDrainNanos();
    String id =
        "%s-%x-%d"
            .formatted(
                topology.localSite(),
                topology.config().incarnation().hashCode(),
                commandIds.next());
    hold =
        new TrafficHold(
            topology.name(),
            id,
            topology.localSite(),
            lease.entry().epoch(),
            true,
            drainNanos,
            drainNanos + topology.service().maxSwitchoverPauseNanos() + EXPIRY_MARGIN_NANOS);
    source = findServingServer(step.nowNanos());
    startedAtNanos = step.nowNanos();
    drainedAtNanos = LeaseClock.NEVER;
    fenceStarted = false;
    step.emit(new SiteCommand.PublishSnapshot());
    return "holding new work and waiting up to %d ms for transactions to finish: %s"
        .formatted(drainNanos / 1_000_000, describePendingRouters(id, step.nowNanos()));
  }

  /** Returns why the drain cannot continue, or empty if it can. */
  Optional<String> findInterruption(long nowNanos) {
    if (!findServingServer(nowNanos).equals(source)) {
      return Optional.of("the ACTIVE server stopped serving while traffic was draining");
    }
    return requestedHold(nowNanos).isEmpty()
        ? Optional.of("the traffic hold expired")
        : Optional.empty();
  }

  /**
   * Returns true once all routers have acknowledged or the deadline has passed, and journals which
   * of the two happened.
   */
  boolean awaitRouters(StepContext step) {
    if (drainedAtNanos != LeaseClock.NEVER) {
      return true;
    }
    TrafficHold current = Objects.requireNonNull(hold);
    long elapsedNanos = step.nowNanos() - startedAtNanos;
    if (routers.findRouters(topology.name(), step.nowNanos()).values().stream()
        .allMatch(report -> report.hasDrained(current.id()))) {
      journal.append(
          step,
          JournalKind.TRAFFIC,
          topology.localSite(),
          "DRAINED",
          "all reachable routers drained in %d ms".formatted(elapsedNanos / 1_000_000));
    } else if (elapsedNanos >= current.drainRemainingNanos()) {
      journal.append(
          step,
          JournalKind.TRAFFIC,
          topology.localSite(),
          "TIMED OUT",
          ("no acknowledgement within switchover-drain from %s; the fence will abort"
                  + " any open transactions")
              .formatted(describePendingRouters(current.id(), step.nowNanos())));
    } else {
      return false;
    }
    drainedAtNanos = step.nowNanos();
    return true;
  }

  /** Returns whether a precondition that is still unmet must now cancel the switchover. */
  boolean isRecheckOverdue(long nowNanos) {
    return drainedAtNanos != LeaseClock.NEVER && nowNanos - drainedAtNanos >= RECHECK_NANOS;
  }

  /** Keeps the hold, if there is one, until a server is writable again. */
  void onFenceStarted() {
    fenceStarted = true;
  }

  /** Withdraws the hold of a cancelled switchover, unless the fence has already begun. */
  void cancel(StepContext step) {
    if (!fenceStarted) {
      release("the switchover ended before the fence", step);
    }
  }

  /**
   * Withdraws the request once a local server serves again, the lease is gone, or the hold has
   * expired.
   */
  public void releaseIfDue(StepContext step) {
    if (hold == null) {
      return;
    }
    if (requestedHold(step.nowNanos()).isEmpty()) {
      release("the traffic hold expired", step);
    } else if (lease.entry().epoch() > hold.epoch() || lease.entry().settings().isHandedOver()) {
      if (lease.entry().serving()) {
        release("the new ACTIVE server is confirmed", step);
      }
    } else if (!lease.holdsLease(step.nowNanos())) {
      release("this site no longer holds the lease", step);
    } else if (fenceStarted && !ownership.switchoverPhase().requiresFence()) {
      findServingServer(step.nowNanos())
          .ifPresent(server -> release(server + " is writable", step));
    }
  }

  private void release(String reason, StepContext step) {
    if (hold != null) {
      hold = null;
      journal.append(
          step,
          JournalKind.TRAFFIC,
          topology.localSite(),
          "RELEASED",
          "after %d ms: %s".formatted((step.nowNanos() - startedAtNanos) / 1_000_000, reason));
      step.emit(new SiteCommand.PublishSnapshot());
    }
  }

  /** Returns the unexpired hold that this site requests. */
  public Optional<TrafficHold> requestedHold(long nowNanos) {
    return hold == null
        ? Optional.empty()
        : Optional.of(hold.after(nowNanos - startedAtNanos, !fenceStarted))
            .filter(current -> current.remainingNanos() > 0);
  }

  /** Returns the ACTIVE server if it responds, is writable and is not about to be fenced. */
  private Optional<ServerAddress> findServingServer(long nowNanos) {
    if (!lease.canActAsHolder(nowNanos) || !localPool.poolHealth().ok()) {
      return Optional.empty();
    }
    return localPool
        .pool()
        .active()
        .filter(
            server -> server.respondedToLastPoll() && server.pending() == PoolState.Pending.NONE)
        .map(PoolState.Server::address)
        .filter(address -> !strictMode.isSuspended(address));
  }

  private String describePendingRouters(String holdId, long nowNanos) {
    StringJoiner text = new StringJoiner("; ");
    routers
        .findRouters(topology.name(), nowNanos)
        .forEach(
            (site, report) -> {
              if (!report.hasDrained(holdId)) {
                String names =
                    report.pending().isEmpty()
                        ? "the routers"
                        : String.join(", ", report.pending());
                text.add("%s at %s (%d registered)".formatted(names, site, report.count()));
              }
            });
    return text.toString();
  }
}
