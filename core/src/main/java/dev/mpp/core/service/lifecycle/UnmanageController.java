package dev.mpp.core.service.lifecycle;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.PromotionProgress;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Performs {@code mpp service release}: disarms each server's dead-man switch, the writable server
 * first, leaves the servers unchanged and then records the completion in the lease store.
 *
 * <ul>
 *   <li>If a local server is writable, it is disarmed and nothing is fenced from then on. This also
 *       applies after a restart of MPP, when the server was already disarmed or will be in time.
 *   <li>If no server is writable, the site first takes the ACTIVE role as usual.
 * </ul>
 *
 * <p>Not fencing is safe even if the lease expires: no other site is granted the lease during the
 * release, and no site afterwards. Event-loop thread only.
 */
public final class UnmanageController {
  private static final long RETRY_NANOS = 700_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandIds commandIds;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final PromotionProgress promotionProgress;

  private final Set<ServerAddress> disarmed = new HashSet<>();
  private @Nullable ServerAddress pendingServer;
  private long pendingCommandId;
  private long nextAttemptAtNanos = LeaseClock.NEVER;

  public UnmanageController(ServiceContext context, PromotionProgress promotionProgress) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandIds = context.commandIds();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.promotionProgress = promotionProgress;
  }

  /**
   * Disarms the next server or proposes the completion.
   *
   * @return whether the release is in progress, in which case no other decision may be made for the
   *     service
   */
  public boolean advance(StepContext step) {
    LocalServerState writer =
        lease.isCaughtUp() && ownership.mustUnmanageServers() ? findWritableServer() : null;
    if (writer == null) {
      disarmed.clear();
      pendingCommandId = 0;
      return false;
    }
    if (step.nowNanos() < nextAttemptAtNanos
        || (pendingCommandId != 0 && step.nowNanos() - nextAttemptAtNanos < 4 * RETRY_NANOS)) {
      return true;
    }
    nextAttemptAtNanos = step.nowNanos() + RETRY_NANOS;
    LocalServerState next = disarmed.contains(writer.address) ? findNextToDisarm() : writer;
    if (next != null) {
      pendingServer = next.address;
      pendingCommandId = commandIds.next();
      step.emit(new SiteCommand.ReleaseServer(topology.name(), next.address, pendingCommandId));
    } else {
      long epoch = lease.entry().epoch();
      step.propose(
          origin -> new LeaseCommand.CompleteUnmanage(origin, topology.name(), epoch, false));
    }
    return true;
  }

  /**
   * Returns a reachable, writable local server that is not being fenced or made writable. Returns
   * null if there is none or a promotion is in progress.
   */
  private @Nullable LocalServerState findWritableServer() {
    return localPool.localServers().stream()
        .filter(server -> !promotionProgress.hasPromotion())
        .filter(
            server ->
                server.polls.pollFailure() == null
                    && server.polls.facts().filter(facts -> !facts.isReadOnly()).isPresent())
        .filter(server -> !server.fence.isPending() && !server.writability.isMakeWritableInFlight())
        .findFirst()
        .orElse(null);
  }

  /** Returns a reachable server that is not disarmed yet, or null. */
  private @Nullable LocalServerState findNextToDisarm() {
    return localPool.localServers().stream()
        .filter(
            server ->
                server.polls.pollFailure() == null
                    && server.polls.facts().isPresent()
                    && !disarmed.contains(server.address))
        .findFirst()
        .orElse(null);
  }

  /**
   * Records and journals the outcome of disarming a server's dead-man switch. Results of other
   * commands are ignored.
   */
  public void onChangeDone(SiteEvent.ChangeDone result, StepContext step) {
    if (pendingCommandId == 0
        || result.commandId() != pendingCommandId
        || !result.server().equals(pendingServer)) {
      return;
    }
    pendingCommandId = 0;
    if (result.ok()) {
      disarmed.add(result.server());
      nextAttemptAtNanos = step.nowNanos();
    }
    journal.append(
        step,
        JournalKind.RELEASE,
        result.server(),
        result.ok() ? "DISARMED" : "FAILED",
        result.detail());
  }
}
