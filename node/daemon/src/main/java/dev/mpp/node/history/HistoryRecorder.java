package dev.mpp.node.history;

import dev.mpp.core.model.AckWaits;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.proto.v1.History;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.failover.FailoverPrediction;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Records each service's commit rate, ACK wait, replication lag and predicted failover time for the
 * dashboard's time axis. Keeps one value per second for an hour, or for less time if there are more
 * than 50 services. The data takes at most 5 MB for 1,000 services and is lost when the process
 * restarts. Thread-safe; not for the event loop, which must not wait for readers.
 */
public final class HistoryRecorder {
  /** Half a step, so that scheduling jitter leaves no step without a sample. */
  public static final Duration SAMPLE_INTERVAL = Duration.ofMillis(500);

  static final int MAX_STEPS = 3_600;
  static final int MIN_STEPS = 300;
  static final int UNKNOWN = -1;

  private static final int STEPS_OF_ALL_SERVICES = 50 * MAX_STEPS;
  private static final long STEP_NANOS = 1_000_000_000L;

  private Map<ServiceName, TimeSeries> seriesByService = Map.of();

  /**
   * Adds one sample of every service, unless the snapshot is outdated.
   *
   * @param nowNanos current time on the snapshots' monotonic clock
   */
  public synchronized void sample(NodeSnapshot snapshot, long nowNanos) {
    if (nowNanos - snapshot.takenAtNanos() > NodeSnapshot.STALE_AFTER_NANOS) {
      return;
    }
    int steps =
        Math.clamp(
            STEPS_OF_ALL_SERVICES / Math.max(1, snapshot.services().size()), MIN_STEPS, MAX_STEPS);
    Map<ServiceName, TimeSeries> next = new HashMap<>();
    for (NodeSnapshot.Service service : snapshot.services()) {
      TimeSeries known = seriesByService.get(service.name());
      TimeSeries series = known == null ? new TimeSeries(steps, nowNanos) : known;
      series.sample(snapshot, service, nowNanos);
      next.put(service.name(), series);
    }
    seriesByService = next;
  }

  /**
   * Returns a service's completed steps, beginning no earlier than its first sample. The result has
   * no values for an unknown service.
   *
   * @param seconds the maximum length of the history; 0 or less for all of it
   * @param nowNanos current time on the snapshots' monotonic clock
   * @param wallMillis the same instant in epoch milliseconds
   */
  public synchronized History read(
      ServiceName service, int seconds, long nowNanos, long wallMillis) {
    History.Builder history =
        History.newBuilder()
            .setService(service.name())
            .setEndWallMillis(wallMillis - Math.floorMod(nowNanos, STEP_NANOS) / 1_000_000)
            .setStepMillis(STEP_NANOS / 1_000_000);
    TimeSeries series = seriesByService.get(service);
    if (series != null) {
      series.addTo(history, seconds > 0 ? seconds : MAX_STEPS, stepAt(nowNanos));
    }
    return history.build();
  }

  private static long stepAt(long nanos) {
    return Math.floorDiv(nanos, STEP_NANOS);
  }

  /**
   * A server's latest poll, and the rates between that poll and the one before.
   *
   * @param polledAtWallMillis by the clock of the server's own site
   */
  private record Rates(
      long polledAtWallMillis, ServerFacts facts, long commitsPerSecond, long ackWaitMicros) {

    static Rates first(long polledAtWallMillis, ServerFacts facts) {
      return new Rates(polledAtWallMillis, facts, UNKNOWN, UNKNOWN);
    }

    Rates advance(long wallMillis, ServerFacts next) {
      long elapsedMillis = wallMillis - polledAtWallMillis;
      if (elapsedMillis < 0) {
        return first(wallMillis, next);
      }
      if (elapsedMillis < SAMPLE_INTERVAL.toMillis()) {
        return this; // The same poll, or one that is too close for a meaningful rate.
      }
      long commits = countCommitsUntil(next);
      return new Rates(
          wallMillis,
          next,
          commits < 0 ? UNKNOWN : Math.round(commits * 1_000.0 / elapsedMillis),
          averageAckWaitUntil(next));
    }

    /** Does not count the sequence numbers that MariaDB skips at a promotion. */
    private long countCommitsUntil(ServerFacts next) {
      return facts.galera().isPresent() && next.galera().isPresent()
          ? next.galera().get().progress().position() - facts.galera().get().progress().position()
          : next.executed().transactionsMissingFrom(facts.executed()).count();
    }

    /** Keeps the previous average if no commit has waited in between. */
    private long averageAckWaitUntil(ServerFacts next) {
      AckWaits before = facts.semiSync().ackWaits();
      AckWaits after = next.semiSync().ackWaits();
      long commits = after.commits() - before.commits();
      long micros = after.totalMicros() - before.totalMicros();
      if (!next.semiSync().sourceEnabled() || commits < 0 || micros < 0) {
        return UNKNOWN;
      }
      return commits == 0 ? ackWaitMicros : micros / commits;
    }
  }

  /** The ring buffers of one service, indexed by step number. */
  private static final class TimeSeries {
    private final int[] commitsPerSecond;
    private final int[] ackWaitMicros;
    private final int[] lagSeconds;
    private final int[] predictedFailoverMillis;
    private final long firstStep;
    private long newestStep;

    /** Includes the replicas, so that a promoted server has a rate from its first poll. */
    private Map<ServerAddress, Rates> ratesByServer = Map.of();

    TimeSeries(int steps, long nowNanos) {
      // One further slot holds the step in progress.
      commitsPerSecond = unknownValues(steps + 1);
      ackWaitMicros = unknownValues(steps + 1);
      lagSeconds = unknownValues(steps + 1);
      predictedFailoverMillis = unknownValues(steps + 1);
      firstStep = stepAt(nowNanos);
      newestStep = firstStep;
    }

    private static int[] unknownValues(int length) {
      int[] values = new int[length];
      Arrays.fill(values, UNKNOWN);
      return values;
    }

    /** Merges the current values into their step, which keeps the worst value of each series. */
    void sample(NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
      List<PoolView> pools =
          snapshot.freshViews(nowNanos).stream()
              .flatMap(view -> view.pool(service.name()).stream())
              .toList();
      // After a failed poll the facts are left over from an earlier poll.
      List<ServerView> polled =
          pools.stream()
              .flatMap(pool -> pool.servers().stream())
              .filter(server -> server.pollFailure().isEmpty() && server.facts().isPresent())
              .toList();
      updateRates(polled);
      advanceTo(stepAt(nowNanos));
      int slot = slotOf(newestStep);

      Optional<ServerAddress> writer =
          snapshot.activeServer(service.name(), nowNanos).map(active -> active.server());
      Optional<ServerView> polledWriter =
          polled.stream()
              .filter(server -> writer.map(server.address()::equals).orElse(isActive(server)))
              .findFirst();
      if (polledWriter.isPresent()) {
        sampleWriter(polledWriter.get(), slot);
      } else if (pools.size() >= service.addresses().size() && haveNoWriter(pools)) {
        commitsPerSecond[slot] = 0;
      }
      for (ServerView server : polled) {
        if (!polledWriter.equals(Optional.of(server))) {
          server
              .facts()
              .flatMap(ServerFacts::replication)
              .ifPresent(status -> raise(lagSeconds, slot, status.lagSeconds().orElse(UNKNOWN)));
        }
      }
      FailoverPrediction.of(snapshot, service, nowNanos)
          .ifPresent(
              prediction ->
                  raise(predictedFailoverMillis, slot, prediction.millis().orElse(UNKNOWN)));
    }

    private static boolean isActive(ServerView server) {
      return server.state() == ServerState.ACTIVE;
    }

    /** A server whose poll merely timed out may still be committing. */
    private static boolean haveNoWriter(List<PoolView> pools) {
      return pools.stream()
          .flatMap(pool -> pool.servers().stream())
          .filter(server -> isActive(server) || server.state() == ServerState.UNKNOWN)
          .allMatch(
              server ->
                  server
                      .pollFailure()
                      .filter(failure -> failure.indicatesServerDown())
                      .isPresent());
    }

    private void updateRates(List<ServerView> polled) {
      Map<ServerAddress, Rates> next = new HashMap<>();
      for (ServerView server : polled) {
        ServerFacts facts = server.facts().orElseThrow();
        Rates before = ratesByServer.get(server.address());
        next.put(
            server.address(),
            before == null
                ? Rates.first(server.lastWallMillis(), facts)
                : before.advance(server.lastWallMillis(), facts));
      }
      ratesByServer = next;
    }

    private void sampleWriter(ServerView writer, int slot) {
      Rates rates = ratesByServer.get(writer.address());
      if (rates == null) {
        return;
      }
      int rate = toInt(rates.commitsPerSecond());
      if (rate != UNKNOWN && (commitsPerSecond[slot] == UNKNOWN || rate < commitsPerSecond[slot])) {
        commitsPerSecond[slot] = rate;
      }
      raise(ackWaitMicros, slot, rates.ackWaitMicros());
      // The server's counters include a wait only after it has ended.
      CommitProbe heartbeat = writer.facts().orElseThrow().commitProbe();
      if (heartbeat.outcome() == CommitProbe.Outcome.WAITS_FOR_REPLICA) {
        raise(ackWaitMicros, slot, toInt(heartbeat.millis()) * 1_000L);
      }
    }

    private static void raise(int[] values, int slot, long value) {
      values[slot] = Math.max(values[slot], toInt(value));
    }

    private static int toInt(long value) {
      return Math.clamp(value, UNKNOWN, Integer.MAX_VALUE);
    }

    private int slotOf(long step) {
      return Math.floorMod(step, lagSeconds.length);
    }

    /** Advances to a step, and marks it and all skipped steps as unknown. */
    private void advanceTo(long step) {
      for (long next = Math.max(newestStep, step - lagSeconds.length) + 1; next <= step; next++) {
        int slot = slotOf(next);
        commitsPerSecond[slot] = UNKNOWN;
        ackWaitMicros[slot] = UNKNOWN;
        lagSeconds[slot] = UNKNOWN;
        predictedFailoverMillis[slot] = UNKNOWN;
      }
      newestStep = Math.max(newestStep, step);
    }

    void addTo(History.Builder history, int maxSteps, long currentStep) {
      advanceTo(currentStep);
      long oldestKept = Math.max(firstStep, newestStep - (lagSeconds.length - 1));
      for (long step = Math.max(oldestKept, currentStep - maxSteps); step < currentStep; step++) {
        int slot = slotOf(step);
        history
            .addCommitsPerSecond(commitsPerSecond[slot])
            .addAckWaitMicros(ackWaitMicros[slot])
            .addLagSeconds(lagSeconds[slot])
            .addPredictedFailoverMillis(predictedFailoverMillis[slot]);
      }
    }
  }
}
