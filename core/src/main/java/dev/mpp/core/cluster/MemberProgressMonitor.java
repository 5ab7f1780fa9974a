package dev.mpp.core.cluster;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.List;

/**
 * Detects stalled commits and brief desyncs from one member's consecutive polls. MPP cannot write
 * to a member, so a stall shows only once a client has tried to commit. Event-loop thread only.
 */
final class MemberProgressMonitor {
  /** With the default poll interval, a stall is reported after four consecutive blocked polls. */
  private static final long STALL_NANOS = 2_500_000_000L;

  /** Longer, because a bottleneck loses its read traffic. */
  private static final long BOTTLENECK_NANOS = 5_000_000_000L;

  /** Covers the final phase of a backup. Commits on the member may wait for this long. */
  private static final long BRIEF_DESYNC_NANOS = 10_000_000_000L;

  private long lastPosition = -1;
  private long blockedSinceNanos = LeaseClock.NEVER;
  private long throttlingSinceNanos = LeaseClock.NEVER;
  private long desyncedSinceNanos = LeaseClock.NEVER;

  /** Records a poll, and assesses it against the latest polls of all members. */
  GaleraStatus.Assessment assess(GaleraStatus status, List<ServerView> members, long nowNanos) {
    GaleraStatus.Progress progress = status.progress();
    List<GaleraStatus> component =
        members.stream()
            .filter(ServerView::isInService)
            .flatMap(member -> member.galera().stream())
            .filter(other -> !other.isSeparateFrom(status))
            .toList();
    boolean behind =
        component.stream().anyMatch(other -> other.progress().position() > progress.position());
    // Behind a schema change, a writer's commits show only in the queues of the other members.
    boolean queued =
        component.stream()
            .anyMatch(
                other ->
                    !other.isDonor()
                        && other.progress().queued()
                        && other.progress().position() == progress.position());
    boolean blocked =
        status.isUsable()
            && progress.position() == lastPosition
            && (behind || queued || progress.flowControlActive());
    // A donor passes through Joined while it catches up.
    boolean desynced =
        status.primary()
            && (status.isDonor()
                || (status.localState() == GaleraStatus.JOINED
                    && desyncedSinceNanos != LeaseClock.NEVER));
    lastPosition = progress.position();
    blockedSinceNanos = LeaseClock.trackTrueSince(blocked, blockedSinceNanos, nowNanos);
    throttlingSinceNanos =
        LeaseClock.trackTrueSince(progress.flowControlRequested(), throttlingSinceNanos, nowNanos);
    desyncedSinceNanos = LeaseClock.trackTrueSince(desynced, desyncedSinceNanos, nowNanos);
    boolean stalled = blocked && nowNanos - blockedSinceNanos >= STALL_NANOS;
    boolean throttling =
        progress.flowControlRequested() && nowNanos - throttlingSinceNanos >= BOTTLENECK_NANOS;
    boolean lagging = blocked && behind && nowNanos - blockedSinceNanos >= BOTTLENECK_NANOS;
    return new GaleraStatus.Assessment(
        stalled,
        throttling || (lagging && !desynced),
        desynced && nowNanos - desyncedSinceNanos < BRIEF_DESYNC_NANOS,
        false);
  }
}
