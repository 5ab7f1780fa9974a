package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.ReplicationStatusBuilder;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.core.model.ServiceName;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Polls one local server. At most one poll is in flight, and each has a timeout. Simulation thread
 * only.
 */
final class SimPoller {
  private static final long MS = SimWorld.MS;
  private static final long TIMEOUT_NANOS = 700 * MS;

  private final SimWorld world;
  private final SimRandom random;
  private final SimSite site;
  final ServerAddress address;
  private final ServiceName service;
  private @Nullable ServerFacts lastFacts;

  /** The last result in which the server was connected to its source or was writable. */
  private @Nullable ServerFacts lastConnectedFacts;

  private long succeededAtNanos;
  private boolean pollInFlight;
  private boolean accessDenied;

  /** The time after which every poll fails although the server works; 0 if polls are answered. */
  private long forcedTimeoutNanos;

  /** The true time of the next poll, or {@code Long.MAX_VALUE} if none is scheduled. */
  private long nextPollNanos = Long.MAX_VALUE;

  SimPoller(SimWorld world, SimSite site, ServerAddress address, ServiceName service) {
    this.world = world;
    this.random = world.randomStream("polls");
    this.site = site;
    this.address = address;
    this.service = service;
  }

  /** Sets whether the server rejects MPP's login, and polls immediately. */
  void setAccessDenied(boolean on) {
    accessDenied = on;
    pollWithin(0);
  }

  /** Makes all further polls time out, as on an overloaded server that keeps its dead-man lock. */
  void timeOutAfter(long timeoutNanos) {
    forcedTimeoutNanos = timeoutNanos;
  }

  /** Returns whether polls fail although the server may be reachable. */
  boolean isRejected() {
    return accessDenied || forcedTimeoutNanos > 0;
  }

  /** Returns whether the last poll succeeded, and is no older than the duration. */
  boolean hasSucceededWithin(long durationNanos) {
    return lastFacts != null && world.time.now() - succeededAtNanos <= durationNanos;
  }

  void onProcessStarted() {
    pollInFlight = false;
    nextPollNanos = Long.MAX_VALUE;
    lastFacts = null;
    pollWithin(random.nanosBetweenMillis(0, 20));
  }

  void pollWithin(long delayNanos) {
    long pollNanos = world.time.now() + delayNanos;
    if (pollNanos < nextPollNanos) {
      nextPollNanos = pollNanos;
      if (!pollInFlight) {
        site.at(pollNanos, () -> poll(pollNanos));
      }
    }
  }

  /**
   * Simulates a poll and schedules the delivery of its result, unless the node is frozen or a poll
   * is in progress.
   *
   * @param dueNanos the time for which this poll was scheduled; a rescheduled poll is skipped
   */
  private void poll(long dueNanos) {
    if (site.frozen && dueNanos == nextPollNanos) {
      nextPollNanos = Long.MAX_VALUE; // The server is polled again when the process resumes.
    }
    if (site.frozen || pollInFlight || dueNanos != nextPollNanos) {
      return;
    }
    nextPollNanos = Long.MAX_VALUE;
    pollInFlight = true;
    SimServer server = world.server(address);
    SiteEvent answer;
    boolean stateChanged = false;
    long delayNanos;
    if ((!server.up || server.rejectsMpp) && !site.losesPacketsTo(server)) {
      delayNanos = random.nanosBetweenMillis(0, 3);
      answer = unreachable("Connection refused", true);
    } else if (server.frozen || site.losesPacketsTo(server)) {
      delayNanos = TIMEOUT_NANOS;
      answer = unreachable("no answer in 700 ms", false);
    } else if (forcedTimeoutNanos > 0) {
      delayNanos = forcedTimeoutNanos;
      answer = unreachable("no answer", false);
    } else if (accessDenied) {
      delayNanos = random.nanosBetweenMillis(0, 3);
      answer = accessDeniedEvent(server);
    } else {
      delayNanos = random.nanosBetweenMillis(1, 12);
      ServerFacts facts = server.facts();
      world.giveBacks.onPolled(server);
      ServerFacts before = lastFacts;
      lastFacts = facts;
      succeededAtNanos = world.time.now();
      stateChanged = before == null || !hasSameState(before, facts);
      lastConnectedFacts =
          facts.isConnectedToSource() || !facts.isReadOnly() ? facts : lastConnectedFacts;
      ServerFacts stale =
          world.bugs.isEnabled(InjectedBug.READ_BEFORE_STOP) ? lastConnectedFacts : null;
      ServerFacts reported =
          stale == null || facts == stale || !stale.isReadOnly()
              ? facts
              : withEarlierPosition(stale, facts);
      answer =
          new SiteEvent.PollSucceeded(
              service, address, reported, site.now(), world.daemon.wallMillis());
    }
    boolean changed = stateChanged;
    site.after(delayNanos, () -> completePoll(answer, changed));
  }

  /** Returns the current facts with the GTID positions of an earlier poll. */
  private static ServerFacts withEarlierPosition(ServerFacts before, ServerFacts current) {
    ReplicationStatus r = current.replication().orElseThrow();
    ReplicationStatus stale =
        ReplicationStatusBuilder.builder()
            .source(r.source())
            .ioThreadStarted(r.ioThreadStarted())
            .ioThreadConnected(r.ioThreadConnected())
            .applierRunning(r.applierRunning())
            .error(r.error())
            .lagSeconds(r.lagSeconds())
            .received(before.replication().orElseThrow().received())
            .build();
    return ServerFactsBuilder.builder()
        .version("sim")
        .access(WriteAccess.NOBODY)
        .executed(before.executed())
        .semiSync(current.semiSync())
        .deadMan(DeadManStatus.of(true))
        .replication(Optional.of(stale))
        .build()
        .withFailsafe(current.failsafe())
        .withIntegrity(current.integrity());
  }

  private SiteEvent accessDeniedEvent(SimServer server) {
    lastFacts = null;
    return world.bugs.isEnabled(InjectedBug.DENIED_IS_FENCED)
        ? new SiteEvent.PollSucceeded(service, address, server.emptyFencedFacts(), site.now(), 0)
        : new SiteEvent.PollFailed(
            service,
            address,
            PollFailure.AUTHENTICATION,
            "access denied",
            world.daemon.wallMillis());
  }

  /**
   * Returns whether write access, semi-sync source status and replication thread states are equal.
   * GTID positions are ignored.
   */
  private static boolean hasSameState(ServerFacts a, ServerFacts b) {
    ReplicationStatus x = a.replication().orElseThrow();
    ReplicationStatus y = b.replication().orElseThrow();
    return a.access() == b.access()
        && a.semiSync().sourceEnabled() == b.semiSync().sourceEnabled()
        && a.semiSync().clients() == b.semiSync().clients()
        && x.ioThreadStarted() == y.ioThreadStarted()
        && x.ioThreadConnected() == y.ioThreadConnected()
        && x.applierRunning() == y.applierRunning();
  }

  /**
   * Discards the last polled facts and returns a failed poll event.
   *
   * @param refused true for a refused connection, false for a timeout
   */
  private SiteEvent unreachable(String error, boolean refused) {
    lastFacts = null;
    return new SiteEvent.PollFailed(service, address, error, refused, world.daemon.wallMillis());
  }

  /**
   * Delivers the poll result to the controller and schedules any poll that has been requested.
   *
   * @param stateChanged whether the site's view must be published again
   */
  private void completePoll(SiteEvent answer, boolean stateChanged) {
    if (stateChanged) {
      site.markViewChanged();
    }
    site.dispatch(answer);
    pollInFlight = false;
    if (nextPollNanos != Long.MAX_VALUE) {
      long dueNanos = nextPollNanos;
      site.at(dueNanos, () -> poll(dueNanos));
    }
  }
}
