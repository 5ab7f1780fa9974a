package dev.mpp.core.service.failsafe;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.service.network.SplitBrainTracker;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceTopology;
import org.jspecify.annotations.Nullable;

/**
 * Detects, when a partition ends, that the local server stayed writable in failsafe mode after
 * another site had become ACTIVE. Only a forced takeover on a false assumption causes this (R29).
 *
 * <p>The lease store has no timestamps. But the new holder renews at most once per interval, so the
 * renewals that follow its confirmation show how long ago, at least, its server became writable.
 * Event-loop thread only.
 */
public final class WriterOverlapDetector {

  /** Renewals that may have been proposed before the confirmation, although they follow it. */
  private static final int RENEWALS_IN_FLIGHT = 2;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final SplitBrainTracker splitBrain;

  /** The latest state of the lease in which the local server had the permit; null if none. */
  private @Nullable LeaseEntry ownEntry;

  /** When the last poll began that showed that server writable on a valid permit. */
  private long writableAtNanos = LeaseClock.NEVER;

  /** The previous evaluation's state of the lease. */
  private @Nullable LeaseEntry previousEntry;

  /** The first state of the lease in which the current holder was ACTIVE; null before that. */
  private @Nullable LeaseEntry successorEntry;

  public WriterOverlapDetector(ServiceContext context, SplitBrainTracker splitBrain) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.splitBrain = splitBrain;
  }

  /** Compares the lease with the local writer's polls; called in every evaluation. */
  public void update(StepContext step) {
    LeaseEntry entry = lease.entry();
    LeaseEntry previous = previousEntry;
    previousEntry = entry;
    if (entry.isHeldBySite(topology.localSite())) {
      trackLocalWriter(entry);
      return;
    }
    LeaseEntry own = ownEntry;
    if (own == null || previous == null || !entry.serving() || entry.holder().isEmpty()) {
      return;
    }
    if (successorEntry == null || successorEntry.epoch() != entry.epoch()) {
      successorEntry = entry;
    }
    long renewals = entry.renewalCount() - successorEntry.renewalCount() - RENEWALS_IN_FLIGHT;
    // Half of the interval is a generous allowance for the drift of the clocks.
    long activeForNanos = renewals * topology.config().timing().renewIntervalNanos() / 2;
    long writableAgeNanos = step.nowNanos() - writableAtNanos;
    // After a long partition, a snapshot delivers the claim and all that followed it at once.
    boolean missedForcedTakeover =
        previous.epoch() == own.epoch()
            && !own.inSyncSites().contains(entry.holder().get())
            && writableAgeNanos < 2 * topology.service().pollIntervalNanos();
    if (activeForNanos > writableAgeNanos || missedForcedTakeover) {
      report(own, entry.holder().get(), step);
      ownEntry = null;
    }
  }

  private void trackLocalWriter(LeaseEntry entry) {
    successorEntry = null;
    LocalServerState writer =
        entry.failsafe().map(grant -> localPool.localServerOrNull(grant.server())).orElse(null);
    if (writer == null || !lease.isCaughtUp()) {
      ownEntry = null;
    } else if (writer.polls.isWritable() && writer.polls.requireFacts().failsafe().permitValid()) {
      ownEntry = entry;
      writableAtNanos = writer.polls.pollStartedAtNanos();
    }
  }

  private void report(LeaseEntry own, SiteId successor, StepContext step) {
    String period = "from the takeover at %s until the partition ended".formatted(successor);
    journal.append(
        step,
        JournalKind.SPLIT_BRAIN,
        topology.localSite(),
        own.epoch(),
        lease.entry().epoch(),
        ("split brain: %s stayed writable in failsafe mode %s. The commits that it acknowledged"
                + " during the partition are missing on the ACTIVE server; list them with mpp"
                + " server errant")
            .formatted(own.failsafe().orElseThrow().server(), period));
    splitBrain.record(period, localPool.pool(), step);
  }
}
