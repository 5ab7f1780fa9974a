package dev.mpp.chaos.bench;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.model.SiteView;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/**
 * Measures the event loop's cost per event at a site with {@code services} steady three-server
 * services.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
public class DecisionBenchmark {
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final int TICKS_PER_SECOND = 20;
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  @Param({"1", "1000"})
  public int services;

  private BenchSite site = new BenchSite(0);

  /** Creates the benchmark site and runs it to a steady state. */
  @Setup
  public void settle() {
    site = new BenchSite(services).settle();
  }

  /**
   * Counts CPU time, which other load on the machine does not inflate. Includes lease store
   * updates, which a real node applies on another thread.
   */
  @State(Scope.Thread)
  @AuxCounters(AuxCounters.Type.EVENTS)
  public static class CpuCounters {
    public long decisionNanos;
    public long seconds;
  }

  /** Handles an unchanged poll result without advancing time. */
  @Benchmark
  public List<SiteCommand> nodeAnswered() {
    return site.controller().handle(site.nextPoll(), site.nowNanos());
  }

  /** Handles a 50 ms tick. Every tenth tick includes a lease renewal through the lease store. */
  @Benchmark
  public void tick() {
    site.advanceTime(SECOND_NANOS / TICKS_PER_SECOND);
    site.tick();
  }

  /** Builds the site view for peers and operators. */
  @Benchmark
  public SiteView view() {
    return site.controller().view(site.nowNanos(), Map.of());
  }

  /** Handles one second of events: a poll of every server, 20 ticks and the lease renewals. */
  @Benchmark
  public void second(CpuCounters counters) {
    long startCpuNanos = THREADS.getCurrentThreadCpuTime();
    int polls = 3 * services;
    for (int tick = 0; tick < TICKS_PER_SECOND; tick++) {
      for (int poll = tick * polls / TICKS_PER_SECOND;
          poll < (tick + 1) * polls / TICKS_PER_SECOND;
          poll++) {
        site.advanceTime(SECOND_NANOS / polls);
        site.dispatch(site.nextPoll());
      }
      site.tick();
    }
    counters.decisionNanos += THREADS.getCurrentThreadCpuTime() - startCpuNanos;
    counters.seconds++;
  }
}
