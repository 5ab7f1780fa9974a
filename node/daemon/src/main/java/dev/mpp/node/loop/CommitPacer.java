package dev.mpp.node.loop;

import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.CommitPacing;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.pacing.FailoverBudget;
import dev.mpp.core.pacing.PacingRule;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.failover.FailoverPrediction;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@link PacingRule} to the ACTIVE servers of this site whose service has a {@code
 * failover-budget}. It only reads the snapshot, so fencing and promotion cannot depend on it. While
 * the successor keeps up, it sends nothing to the server.
 */
public final class CommitPacer extends PeriodicWorker {
  /** Shorter breaks do not end a period of pacing in the journal. */
  private static final long QUIET_NANOS = Duration.ofSeconds(10).toNanos();

  private final Supplier<MppConfig> config;
  private final Supplier<@Nullable NodeSnapshot> snapshot;
  private final LongSupplier clock;
  private final BiFunction<ServiceName, ServerAddress, MySqlServer> serverLookup;
  private final Consumer<AppendJournal> journal;
  private final Executor threads;

  /** The servers whose successor is or recently was behind. Worker thread only. */
  private final Map<ServerAddress, PacedServer> servers = new HashMap<>();

  /** The input for one step of an ACTIVE server. */
  private record Demand(
      ServiceName service, long epoch, FailoverBudget budget, ApplyBacklog backlog) {}

  /**
   * Creates the worker without starting it.
   *
   * @param clock monotonic nanoseconds
   * @param threads runs the steps, which block on a server
   */
  public CommitPacer(
      Supplier<MppConfig> config,
      Supplier<@Nullable NodeSnapshot> snapshot,
      LongSupplier clock,
      BiFunction<ServiceName, ServerAddress, MySqlServer> serverLookup,
      Consumer<AppendJournal> journal,
      Executor threads) {
    super(Thread.ofVirtual().name("commit-pacer"));
    this.config = config;
    this.snapshot = snapshot;
    this.clock = clock;
    this.serverLookup = serverLookup;
    this.journal = journal;
    this.threads = threads;
  }

  @Override
  protected Duration runOnce() {
    Map<ServerAddress, Demand> demands = findDemands();
    servers.values().removeIf(PacedServer::isFinished);
    demands.forEach(
        (address, demand) -> {
          if (!advance(PacingRule.State.IDLE, demand, OptionalDouble.empty()).isIdle()) {
            servers.computeIfAbsent(address, _ -> new PacedServer(address, demand));
          }
        });
    servers.forEach((address, server) -> server.startStep(demands.get(address)));
    return PacingRule.INTERVAL;
  }

  private Map<ServerAddress, Demand> findDemands() {
    Map<ServerAddress, Demand> demands = new HashMap<>();
    NodeSnapshot current = snapshot.get();
    long nowNanos = clock.getAsLong();
    if (current == null || nowNanos - current.takenAtNanos() > NodeSnapshot.STALE_AFTER_NANOS) {
      return demands;
    }
    for (ServiceConfig settings : config.get().services()) {
      NodeSnapshot.Service service =
          settings.failoverBudget().flatMap(_ -> current.findService(settings.name())).orElse(null);
      if (service == null || !service.holdsLease()) {
        continue;
      }
      var demand =
          new Demand(
              service.name(),
              service.entry().epoch(),
              settings.findBudget().orElseThrow(),
              FailoverPrediction.ofBestSuccessor(current, service, nowNanos)
                  .map(FailoverPrediction::backlog)
                  .orElse(ApplyBacklog.UNREPORTED));
      current
          .freshServers(current.localView().site(), service.name(), nowNanos)
          .filter(CommitPacer::mayDelay)
          .forEach(server -> demands.put(server.address(), demand));
    }
    return demands;
  }

  /** Without the dead-man event, a delay would outlive this process. */
  private static boolean mayDelay(ServerView server) {
    return server.state() == ServerState.ACTIVE
        && server.facts().filter(ServerFacts::deadManWorking).isPresent();
  }

  private static PacingRule.State advance(
      PacingRule.State state, Demand demand, OptionalDouble commitRate) {
    return PacingRule.next(state, demand.budget(), demand.backlog(), commitRate);
  }

  /** The pacing of one server. At most one step runs at a time, and only it changes the state. */
  private final class PacedServer {
    private final ServerAddress address;
    private final Demand firstDemand;
    private final MySqlServer server;
    private volatile boolean stepRunning;
    private PacingRule.State state = PacingRule.State.IDLE;
    private OptionalLong commitCount = OptionalLong.empty();
    private long countedAtNanos;
    private boolean mustClearPacing;
    private long lastDelayAtNanos;

    /** The longest delay since the journal reported the start; empty outside such a period. */
    private Optional<CommitPacing> longestDelay = Optional.empty();

    PacedServer(ServerAddress address, Demand firstDemand) {
      this.address = address;
      this.firstDemand = firstDemand;
      this.server = serverLookup.apply(firstDemand.service(), address);
    }

    boolean isFinished() {
      return !stepRunning && state.isIdle() && longestDelay.isEmpty();
    }

    /** The demand is null if the server is no longer ACTIVE or has no budget. */
    void startStep(@Nullable Demand demand) {
      if (!stepRunning) {
        stepRunning = true;
        threads.execute(
            () -> {
              try {
                step(demand);
              } finally {
                stepRunning = false;
              }
            });
      }
    }

    private void step(@Nullable Demand demand) {
      if (demand == null || !state.needsCommitRate()) {
        commitCount = OptionalLong.empty();
      }
      state =
          demand == null
              ? PacingRule.State.IDLE
              : advance(
                  state, demand, state.needsCommitRate() ? measureRate() : OptionalDouble.empty());
      CommitPacing pacing = state.pacing();
      if (!pacing.equals(CommitPacing.NONE)) {
        mustClearPacing = true;
        if (server.paceCommits(pacing) && pacing.isDelaying() && demand != null) {
          recordDelay(pacing, demand);
        }
      } else if (mustClearPacing) {
        // After a failure, the dead-man event or the server's maintenance removes the delay.
        var _ = server.paceCommits(pacing);
        mustClearPacing = false;
      }
      boolean suspended = state.trial().isSuspended();
      if (longestDelay.isPresent()
          && (demand == null || suspended || clock.getAsLong() - lastDelayAtNanos >= QUIET_NANOS)) {
        append(
            demand == null ? firstDemand : demand,
            "OFF",
            "commits are no longer delayed"
                + (suspended ? ", because the delay did not reduce the standby's backlog" : "")
                + "; the longest delay was "
                + longestDelay.get().formatDelay());
        longestDelay = Optional.empty();
      }
    }

    private OptionalDouble measureRate() {
      OptionalLong before = commitCount;
      long beforeNanos = countedAtNanos;
      commitCount = server.readCommitCount();
      countedAtNanos = clock.getAsLong();
      return before.isPresent() && commitCount.isPresent()
          ? OptionalDouble.of(
              (commitCount.getAsLong() - before.getAsLong())
                  * 1e9
                  / Math.max(1, countedAtNanos - beforeNanos))
          : OptionalDouble.empty();
    }

    private void recordDelay(CommitPacing pacing, Demand demand) {
      if (longestDelay.isEmpty()) {
        append(
            demand,
            "ON",
            "commits are delayed to stay within failover-budget, because the standby has %d transactions to apply at %d per second"
                .formatted(state.backlog().transactions(), Math.round(state.applyRate())));
      }
      lastDelayAtNanos = clock.getAsLong();
      longestDelay =
          longestDelay
              .filter(longest -> longest.delayMicros() >= pacing.delayMicros())
              .or(() -> Optional.of(pacing));
    }

    private void append(Demand demand, String to, String message) {
      journal.accept(
          AppendJournalBuilder.builder()
              .service(demand.service().name())
              .type(JournalKind.PACING)
              .subject(address.toString())
              .epoch(demand.epoch())
              .message(message)
              .to(to)
              .build());
    }
  }
}
