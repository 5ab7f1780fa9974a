package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.LeaseSimulation.Result;
import dev.mpp.chaos.sim.base.DecisionListener;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Runs a range of seeds in parallel. The results do not depend on the number of threads. */
record SeedRangeRunner(LeaseSimulation.Plan plan, long firstSeed, long count, int threads) {
  /** Limits how far each thread runs ahead while an earlier, slow seed is still running. */
  private static final int MAX_PENDING_SEEDS_PER_THREAD = 16;

  private record CompletedRun<W>(Result result, W listener) {}

  /**
   * Runs all seeds and waits for them.
   *
   * @param listenerFactory creates the decision listener for each seed
   * @param onCompleted called for each seed in seed order, on the calling thread
   */
  <W extends DecisionListener> void run(
      Supplier<W> listenerFactory, BiConsumer<Result, W> onCompleted) {
    Queue<CompletableFuture<CompletedRun<W>>> pending = new ArrayDeque<>();
    try (ExecutorService pool = Executors.newFixedThreadPool(threads)) {
      for (long next = firstSeed; next < firstSeed + count || !pending.isEmpty(); ) {
        while (next < firstSeed + count
            && pending.size() < MAX_PENDING_SEEDS_PER_THREAD * threads) {
          long seed = next++;
          pending.add(
              CompletableFuture.supplyAsync(() -> runSeed(seed, listenerFactory.get()), pool));
        }
        CompletedRun<W> completed = pending.remove().join();
        onCompleted.accept(completed.result, completed.listener);
      }
    }
  }

  private <W extends DecisionListener> CompletedRun<W> runSeed(long seed, W listener) {
    try {
      return new CompletedRun<>(LeaseSimulation.run(plan, seed, false, true, listener), listener);
    } catch (AssertionError e) {
      throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
    }
  }
}
