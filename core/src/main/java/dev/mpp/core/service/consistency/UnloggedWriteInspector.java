package dev.mpp.core.service.consistency;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.service.command.CommandTracker;
import dev.mpp.core.service.consistency.UnloggedWriteRule.Finding;
import dev.mpp.core.service.consistency.UnloggedWriteRule.Verdict;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LossAcceptance;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Asks another site's writer whether it has accepted writes without its binary log, and supplies
 * the answer to {@link UnloggedWriteRule} (R37).
 *
 * <p>The checks begin when the writer's site is silent and its lease has expired. The connection is
 * then already open when a promotion waits for the answer. Unlogged writes are stored as a
 * consistency risk of the local servers (R18), so they also block this site while the writer
 * restarts, and after a restart of this node. Event-loop thread only.
 */
public final class UnloggedWriteInspector {
  private static final long INTERVAL_NANOS = 1_000_000_000L;
  private static final long INTERVAL_AFTER_CLAIM_NANOS = 150_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandIds commandIds;
  private final ServerDirectory directory;
  private final LossAcceptance lossAcceptance;
  private final UnsentWriteDetector unsentWrites;
  private final CommandTracker check = new CommandTracker();

  /** The writer that is being checked, or null if none is. */
  private @Nullable ServerObservation writer;

  private Finding finding = Finding.UNKNOWN;
  private long epoch;

  public UnloggedWriteInspector(ServiceContext context, UnsentWriteDetector unsentWrites) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandIds = context.commandIds();
    this.directory = context.directory();
    this.lossAcceptance = context.lossAcceptance();
    this.unsentWrites = unsentWrites;
  }

  /** Sends the check that is due; called in every evaluation. */
  public void update(StepContext step) {
    ServerObservation current = findWriterToCheck(step).orElse(null);
    if (current == null || !isWriter(current.address())) {
      check.reset();
      finding = Finding.UNKNOWN;
    } else if (epoch != lease.entry().epoch()) {
      // Until the claim, the writer's site could have promoted the server again.
      check.reset();
      finding = hasAnswered() ? Finding.RESPONDING : Finding.UNKNOWN;
    }
    writer = current;
    epoch = lease.entry().epoch();
    if (current != null && !check.isPending() && check.isDue(step.nowNanos())) {
      step.emit(
          new SiteCommand.CheckRemoteServer(
              topology.name(),
              current.address(),
              check.begin(commandIds, step.nowNanos()),
              topology.config().timing().fenceBudgetNanos()));
    }
  }

  /** Returns the verdict for the promotion that began at the given instant. */
  public Verdict assess(long promotionStartedAtNanos, long nowNanos) {
    return writer == null
        ? Verdict.PROCEED
        : UnloggedWriteRule.decide(
            finding,
            lossAcceptance.isLossAccepted(nowNanos),
            nowNanos - promotionStartedAtNanos,
            topology.config().timing());
  }

  /** Records from a fence result whether the former ACTIVE server is reachable. */
  public void onFenceDone(SiteEvent.FenceDone result, StepContext step) {
    if (!isWriter(result.server())
        || finding == Finding.FULLY_LOGGED
        || finding == Finding.UNLOGGED_WRITES) {
      return;
    }
    if (result.outcome() == FenceOutcome.FENCED) {
      finding = Finding.RESPONDING;
      check.scheduleAt(step.nowNanos());
    } else if (result.outcome() == FenceOutcome.DOWN || finding == Finding.UNKNOWN) {
      finding = Finding.UNREACHABLE;
    }
  }

  /** Handles the result of a check, if this class requested the check. */
  public void onServerChecked(SiteEvent.RemoteServerChecked result, StepContext step) {
    if (writer == null || !check.complete(result.commandId(), step.nowNanos())) {
      return;
    }
    boolean hasClaimed = lease.holdsLease(step.nowNanos());
    check.scheduleAt(step.nowNanos() + (hasClaimed ? INTERVAL_AFTER_CLAIM_NANOS : INTERVAL_NANOS));
    if (result.hasUnloggedWrites()) {
      finding = Finding.UNLOGGED_WRITES;
      unsentWrites.markUnloggedWrites(writer, step);
    } else if (result.finalPosition().isPresent()) {
      finding = Finding.FULLY_LOGGED;
    } else if (result.writable()) {
      finding = Finding.RESPONDING;
    } else if (!hasClaimed) {
      finding = Finding.UNKNOWN;
    }
  }

  private boolean hasAnswered() {
    return finding != Finding.UNKNOWN && finding != Finding.UNREACHABLE;
  }

  private boolean isWriter(ServerAddress address) {
    return writer != null && writer.address().equals(address);
  }

  /**
   * Returns the recorded writer while this site is about to replace it. After a handover, the
   * writer's own site has checked it. Under {@code rpo: availability}, no loss blocks a promotion.
   */
  private Optional<ServerObservation> findWriterToCheck(StepContext step) {
    LeaseEntry entry = lease.entry();
    boolean hasClaimed = lease.holdsLease(step.nowNanos());
    if (!(hasClaimed || (lease.isCaughtUp() && lease.isClaimable(step.nowNanos())))
        || !(topology.service().rpoZero() || topology.service().rpoBound().isPresent())
        || entry.switchover().flatMap(SwitchoverEntry::position).isPresent()) {
      return Optional.empty();
    }
    return entry
        .lastWriterSite()
        .filter(site -> !site.equals(topology.localSite()))
        .filter(site -> hasClaimed || step.reachablePeer(site).isEmpty())
        .stream()
        .flatMap(site -> directory.observationsAt(site, step).stream())
        .filter(server -> isRecordedWriter(server, entry))
        .findFirst();
  }

  /** With two servers, the sites may know the writer under different addresses. */
  private boolean isRecordedWriter(ServerObservation server, LeaseEntry entry) {
    return topology
            .service()
            .pools()
            .getOrDefault(server.site(), List.of())
            .contains(server.address())
        && (!topology.hasMoreThanTwoServers()
            || entry.writer().equals(Optional.of(server.address())));
  }
}
