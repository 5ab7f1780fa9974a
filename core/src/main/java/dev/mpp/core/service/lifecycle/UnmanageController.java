package dev.mpp.core.service.lifecycle;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.service.command.CommandRouter;
import dev.mpp.core.service.command.CommandTracker;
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

  /** How much longer an unanswered command delays the next one. */
  private static final long LOST_COMMAND_NANOS = 4 * RETRY_NANOS;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandRouter commandRouter;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final PromotionProgress promotionProgress;

  private final Set<ServerAddress> disarmed = new HashSet<>();
  private final CommandTracker command = new CommandTracker();

  public UnmanageController(ServiceContext context, PromotionProgress promotionProgress) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandRouter = context.commandRouter();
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
      command.abandon();
      return false;
    }
    if (!command.isDue(step.nowNanos() - (command.isPending() ? LOST_COMMAND_NANOS : 0))) {
      return true;
    }
    command.scheduleAt(step.nowNanos() + RETRY_NANOS);
    LocalServerState next = disarmed.contains(writer.address) ? findNextToDisarm() : writer;
    if (next != null) {
      long commandId = commandRouter.begin(command, step, this::onDisarmResult);
      step.emit(new SiteCommand.ReleaseServer(topology.name(), next.address, commandId));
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

  private void onDisarmResult(SiteEvent.ChangeDone result, StepContext step) {
    if (result.ok()) {
      disarmed.add(result.server());
      command.scheduleAt(step.nowNanos());
    }
    journal.append(
        step,
        JournalKind.RELEASE,
        result.server(),
        result.ok() ? "DISARMED" : "FAILED",
        result.detail());
  }
}
