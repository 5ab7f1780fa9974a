package dev.mpp.chaos.bench;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.pool.PollResult;
import dev.mpp.core.pool.PoolCommand;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolEvent;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.pool.PoolStep;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.infra.Blackhole;

/**
 * Measures time and allocation per server for evaluating a healthy three-server pool whose PRIMARY
 * is ACTIVE. Pools are used round-robin, so the 1,000-pool variant shows CPU cache effects.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class PoolBenchmark {
  private static final int SERVERS_PER_POOL = 3;

  @Param({"1", "1000"})
  public int pools;

  private final List<PoolState> states = new ArrayList<>();
  private final List<PoolEvent> combinedEvents = new ArrayList<>();
  private final List<List<PoolEvent>> perServerEvents = new ArrayList<>();
  private int next;

  /** Creates the pools in a steady state and the poll events that the benchmark applies. */
  @Setup
  public void settle() {
    for (int i = 0; i < pools; i++) {
      PoolConfig config = config(i);
      Map<ServerAddress, PollResult> healthy = new HashMap<>();
      config.servers().forEach(m -> healthy.put(m.address(), PollResult.HEALTHY));
      PoolEvent all = new PoolEvent.Polled(healthy);
      combinedEvents.add(all);
      perServerEvents.add(
          config.servers().stream()
              .<PoolEvent>map(m -> new PoolEvent.Polled(Map.of(m.address(), PollResult.HEALTHY)))
              .toList());
      states.add(settled(config, all));
    }
  }

  /** Builds the configuration of the synthetic pool with this index. */
  static PoolConfig config(int i) {
    List<PoolConfig.Member> members = new ArrayList<>();
    for (int n = 0; n < SERVERS_PER_POOL; n++) {
      members.add(
          new PoolConfig.Member(
              new ServerAddress("10.%d.%d.%d".formatted(i >> 8, i & 255, n + 1), 3306),
              n == 0 ? ServerType.PRIMARY : ServerType.SECONDARY));
    }
    return PoolConfig.failover("pool" + i, members);
  }

  /**
   * Returns a pool with an ACTIVE server, produced by applying healthy polls and completing the
   * resulting commands.
   */
  private PoolState settled(PoolConfig config, PoolEvent healthy) {
    PoolStep step =
        PoolState.initial(config).apply(new PoolEvent.WritePermission(true, "lease of epoch 1"));
    for (int cycle = 0; cycle < 5; cycle++) {
      step = step.state().apply(healthy);
      for (PoolCommand c : step.commands()) {
        step =
            step.state()
                .apply(
                    switch (c) {
                      case PoolCommand.Promote p -> new PoolEvent.Promoted(p.server());
                      case PoolCommand.Fence f -> new PoolEvent.Fenced(f.server(), "");
                    });
      }
    }
    if (step.state().active().isEmpty()) {
      throw new IllegalStateException("no ACTIVE node: " + step.state());
    }
    return step.state();
  }

  private int nextPoolIndex() {
    next = next + 1 == pools ? 0 : next + 1;
    return next;
  }

  /** Delivers the results of all three servers in one event. */
  @Benchmark
  @OperationsPerInvocation(SERVERS_PER_POOL)
  public PoolStep cycle() {
    int i = nextPoolIndex();
    PoolStep step = states.get(i).apply(combinedEvents.get(i));
    states.set(i, step.state());
    return step;
  }

  /** Delivers one event per server, as the pollers do. */
  @Benchmark
  @OperationsPerInvocation(SERVERS_PER_POOL)
  public void nodeByNode(Blackhole sink) {
    int i = nextPoolIndex();
    PoolState state = states.get(i);
    for (PoolEvent e : perServerEvents.get(i)) {
      PoolStep step = state.apply(e);
      sink.consume(step);
      state = step.state();
    }
    states.set(i, state);
  }
}
