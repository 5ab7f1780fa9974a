package dev.mpp.node.loop;

import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.lease.SwitchoverEntry.Outcome;
import dev.mpp.core.lease.SwitchoverPhase;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.proto.v1.MeasuredTiming;
import dev.mpp.proto.v1.MeasuredTimingsReply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures the stages of each service's last failover or switchover from the monotonic times of
 * this node's snapshots. A stage is measured only if its start was observed. That excludes the time
 * before the first failed poll, and changes that this node learned from the lease store after a
 * restart or isolation. Thread-safe.
 */
public final class FailoverTimingRecorder {
  /** The holder's switchover phases during which no server accepts writes. */
  private static final Set<String> WRITE_PAUSE_PHASES =
      Set.of(
          SwitchoverPhase.FENCE.name(),
          SwitchoverPhase.POSITION.name(),
          SwitchoverPhase.APPLY.name(),
          SwitchoverPhase.HANDOVER.name());

  /** The local lease store replica may be this stale during a leader election. */
  private static final long MAX_STALENESS_NANOS = 10_000_000_000L;

  private final LongSupplier wallMillis;
  private final long sinceWallMillis;
  private final Map<ServiceName, ServiceTimings> timingsByService = new LinkedHashMap<>();

  public FailoverTimingRecorder(LongSupplier wallMillis) {
    this.wallMillis = wallMillis;
    this.sinceWallMillis = wallMillis.getAsLong();
  }

  /** Processes the next snapshot. Cheap enough for the event-loop thread. */
  public synchronized void onSnapshot(NodeSnapshot snapshot) {
    for (NodeSnapshot.Service current : snapshot.services()) {
      List<ServerView> servers =
          snapshot.localView().pool(current.name()).map(pool -> pool.servers()).orElseGet(List::of);
      timingsByService
          .computeIfAbsent(current.name(), ServiceTimings::new)
          .onSnapshot(snapshot, current, servers);
    }
  }

  /** Returns the latest measured duration of each failover stage for every service. */
  public synchronized MeasuredTimingsReply measuredTimings() {
    List<MeasuredTiming> timings = new ArrayList<>();
    timingsByService
        .values()
        .forEach(serviceTimings -> timings.addAll(serviceTimings.latestByStage.values()));
    return MeasuredTimingsReply.newBuilder()
        .setSinceWallMillis(sinceWallMillis)
        .addAllTimings(timings)
        .build();
  }

  private final class ServiceTimings {
    private final ServiceName service;
    private final Map<String, MeasuredTiming> latestByStage = new LinkedHashMap<>();
    private final Map<ServerAddress, Long> firstFailedPollNanos = new HashMap<>();
    private final Map<ServerAddress, ServerState> states = new HashMap<>();
    private @Nullable Long failedAtNanos;
    private @Nullable Long vacantAtNanos;
    private @Nullable Long claimedAtNanos;
    private @Nullable Long pausedAtNanos;
    private NodeSnapshot.@Nullable Service previous;

    ServiceTimings(ServiceName service) {
      this.service = service;
    }

    void onSnapshot(NodeSnapshot snapshot, NodeSnapshot.Service current, List<ServerView> servers) {
      long nowNanos = snapshot.takenAtNanos();
      servers.forEach(server -> trackServer(server, nowNanos));
      if (!snapshot.hasQuorum(nowNanos, MAX_STALENESS_NANOS)) {
        previous = null;
        vacantAtNanos = null;
        claimedAtNanos = null;
        pausedAtNanos = null;
        return;
      }
      NodeSnapshot.Service old = previous;
      if (old != null) {
        trackLease(old, current, snapshot.localView().site(), nowNanos);
        trackSwitchover(snapshot, current, nowNanos);
      }
      previous = current;
    }

    private void trackServer(ServerView server, long nowNanos) {
      ServerState previousState = states.put(server.address(), server.state());
      boolean failed = server.state().isFailed();
      if (previousState == ServerState.ACTIVE && failed) {
        Long firstFailureNanos = firstFailedPollNanos.get(server.address());
        if (firstFailureNanos != null) {
          recordStage(
              "detection",
              nowNanos - firstFailureNanos,
              "first failed poll of " + server.address() + " to " + server.state());
        }
        failedAtNanos = nowNanos;
      }
      Long failureNanos = failedAtNanos;
      if (failureNanos != null
          && previousState == ServerState.STANDBY
          && server.state() == ServerState.ACTIVE) {
        recordStage(
            "takeover",
            nowNanos - failureNanos,
            "ACTIVE server FAILED to ACTIVE at " + server.address());
        failedAtNanos = null;
      }
      if (server.consecutiveFailures() < 1
          || failed
          || (previousState != ServerState.ACTIVE && server.state() == ServerState.ACTIVE)) {
        firstFailedPollNanos.remove(server.address());
      } else {
        firstFailedPollNanos.putIfAbsent(server.address(), nowNanos);
      }
    }

    private void trackLease(
        NodeSnapshot.Service old, NodeSnapshot.Service current, SiteId self, long nowNanos) {
      Optional<SiteId> holder = current.entry().holder();
      boolean newEpoch = current.entry().epoch() > old.entry().epoch();
      boolean vacant =
          holder.isEmpty() || (!current.holdsLease() && current.leaseEndNanos() - nowNanos <= 0);
      if (failedAtNanos != null
          && old.entry().holder().filter(self::equals).isPresent()
          && (holder.isEmpty() || newEpoch)) {
        recordStage(
            "release",
            nowNanos - failedAtNanos,
            "ACTIVE server FAILED to lease released by " + self);
        failedAtNanos = null;
      }
      if (newEpoch) {
        if (vacantAtNanos != null) {
          recordStage(
              "claim",
              nowNanos - vacantAtNanos,
              "lease free to acquired by " + describeHolder(current));
        }
        vacantAtNanos = null;
        claimedAtNanos = nowNanos;
      } else if (vacant && vacantAtNanos == null) {
        vacantAtNanos = nowNanos;
      } else if (!vacant) {
        vacantAtNanos = null;
      }
      if (current.entry().serving()
          && claimedAtNanos != null
          && (newEpoch || !old.entry().serving())) {
        recordStage(
            "promotion",
            nowNanos - claimedAtNanos,
            "lease acquired to serving at " + describeHolder(current));
        claimedAtNanos = null;
      }
    }

    /**
     * Measures the write pause, from the fence at the old site until the target confirms its
     * server.
     */
    private void trackSwitchover(
        NodeSnapshot snapshot, NodeSnapshot.Service current, long nowNanos) {
      Optional<SwitchoverEntry> switchover = current.entry().switchover();
      if (switchover.isPresent()
          && pausedAtNanos == null
          && areWritesPaused(snapshot, switchover.get())) {
        pausedAtNanos = nowNanos;
      } else if (switchover.isEmpty() && pausedAtNanos != null) {
        boolean done =
            current.entry().settings().lastSwitchover().filter(Outcome::succeeded).isPresent();
        if (done && current.entry().serving()) {
          recordStage(
              "switchover",
              nowNanos - pausedAtNanos,
              "writes paused until ACTIVE at " + describeHolder(current));
        }
        pausedAtNanos = null;
      }
    }

    /** Returns whether the switchover has reached a phase in which clients cannot write. */
    private boolean areWritesPaused(NodeSnapshot snapshot, SwitchoverEntry switchover) {
      return switchover.position().isPresent()
          || snapshot.lastKnownViews().stream()
              .flatMap(view -> view.pool(service).stream())
              .anyMatch(pool -> WRITE_PAUSE_PHASES.contains(pool.phase()));
    }

    private static String describeHolder(NodeSnapshot.Service current) {
      String holder = current.entry().holder().map(SiteId::name).orElse("no site");
      return holder + " in epoch " + current.entry().epoch();
    }

    /**
     * Replaces the latest measurement of the named failover stage.
     *
     * @param text a description shown with the measurement
     */
    private void recordStage(String stage, long durationNanos, String text) {
      latestByStage.put(
          stage,
          MeasuredTiming.newBuilder()
              .setService(service.name())
              .setStage(stage)
              .setMillis(durationNanos / 1_000_000)
              .setWallMillis(wallMillis.getAsLong())
              .setText(text)
              .build());
    }
  }
}
