package dev.mpp.checkpoints;

import dev.mpp.core.reachability.CheckpointProbeResult;
import dev.mpp.core.reachability.CheckpointSchedule;
import dev.mpp.core.reachability.CheckpointSchedule.StartedProbe;
import dev.mpp.core.reachability.CheckpointSpec;
import java.lang.System.Logger;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Runs each checkpoint according to its {@link CheckpointSchedule}, on virtual threads and subject
 * to a shared concurrency limit. Thread-safe.
 *
 * <p>A checkpoint holds one permit for a whole round, including the retries that overlap an overdue
 * probe. An unresponsive target holds its permit for at least the timeout, and a network outage
 * makes most targets unresponsive. Checkpoints whose last probe failed may therefore hold at most
 * half of the permits. Both queues are fair, so no checkpoint starves.
 */
public final class CheckpointRunner implements AutoCloseable {
  private static final Logger LOG = System.getLogger(CheckpointRunner.class.getName());
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  /** A checkpoint and its probe, which may be run by several threads at once. */
  public record Task(CheckpointSpec spec, Probe probe) {}

  /**
   * The result of a scheduled probe.
   *
   * @param startedAtNanos the start time according to {@link System#nanoTime}
   */
  public record Result(
      CheckpointSpec spec, CheckpointProbeResult probeResult, long startedAtNanos) {}

  private record FinishedProbe(StartedProbe probe, CheckpointProbeResult result) {}

  private final Semaphore permits;
  private final Semaphore failingPermits;
  private final Consumer<Result> consumer;
  private final ExecutorService executor =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("checkpoint-", 0).factory());
  private boolean closed;

  private CheckpointRunner(int concurrency, Consumer<Result> consumer) {
    if (concurrency < 1) {
      throw new IllegalArgumentException(
          "probe concurrency must be at least 1, but is " + concurrency);
    }
    this.permits = new Semaphore(concurrency, true);
    this.failingPermits = new Semaphore(Math.max(1, concurrency / 2), true);
    this.consumer = consumer;
  }

  /**
   * Starts running the tasks.
   *
   * @param concurrency the maximum number of checkpoints that are probed at once; at least 1
   * @param random the source of jitter
   * @param consumer receives results one at a time on the runner's threads, never after {@link
   *     #close} returns; must not block, and its exceptions are logged
   */
  public static CheckpointRunner start(
      List<Task> tasks, int concurrency, SplittableRandom random, Consumer<Result> consumer) {
    CheckpointRunner runner = new CheckpointRunner(concurrency, consumer);
    long nowNanos = System.nanoTime();
    for (Task task : tasks) {
      var schedule =
          new CheckpointSchedule(task.spec().profile(), random.split()::nextDouble, nowNanos);
      runner.executor.execute(() -> runner.runSchedule(task, schedule));
    }
    return runner;
  }

  private void runSchedule(Task task, CheckpointSchedule schedule) {
    try {
      boolean ok = true;
      while (!executor.isShutdown()) {
        TimeUnit.NANOSECONDS.sleep(schedule.nextProbeAtNanos() - System.nanoTime());
        ok = ok ? runRoundWithPermit(task, schedule) : runRoundOfFailingTarget(task, schedule);
      }
    } catch (InterruptedException | RejectedExecutionException e) {
      LOG.log(Logger.Level.DEBUG, "checkpoint {0} stopped", task.spec());
    }
  }

  private boolean runRoundOfFailingTarget(Task task, CheckpointSchedule schedule)
      throws InterruptedException {
    failingPermits.acquire();
    try {
      return runRoundWithPermit(task, schedule);
    } finally {
      failingPermits.release();
    }
  }

  private boolean runRoundWithPermit(Task task, CheckpointSchedule schedule)
      throws InterruptedException {
    permits.acquire();
    try {
      return runRound(task, schedule);
    } finally {
      permits.release();
    }
  }

  /**
   * Runs a regular probe and its retries, and returns whether one succeeded. Probes that are still
   * running then are left to finish, because a MySQL server counts aborted handshakes as errors.
   */
  private boolean runRound(Task task, CheckpointSchedule schedule) throws InterruptedException {
    BlockingQueue<FinishedProbe> finished = new LinkedBlockingQueue<>();
    boolean ok = false;
    do {
      long nowNanos = System.nanoTime();
      if (!schedule.isRoundInProgress() || nowNanos >= schedule.nextProbeAtNanos()) {
        StartedProbe probe = schedule.startProbe(nowNanos);
        executor.execute(() -> runProbe(task, probe, finished));
      }
      long deadlineNanos = schedule.nextDeadlineNanos();
      FinishedProbe next =
          deadlineNanos == CheckpointSchedule.NOT_SCHEDULED
              ? finished.take()
              : finished.poll(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      for (; next != null; next = finished.poll()) {
        schedule.recordResult(next.probe(), next.result());
      }
      for (CheckpointSchedule.Report report : schedule.takeReports(System.nanoTime())) {
        ok = report.result().ok();
        deliver(new Result(task.spec(), report.result(), report.startedAtNanos()));
      }
    } while (schedule.isRoundInProgress());
    return ok;
  }

  private static void runProbe(
      Task task, StartedProbe probe, BlockingQueue<FinishedProbe> finished) {
    try {
      finished.add(new FinishedProbe(probe, task.probe().run()));
    } catch (InterruptedException e) {
      LOG.log(Logger.Level.DEBUG, "probe of {0} stopped", task.spec());
    } catch (RuntimeException e) {
      LOG.log(Logger.Level.WARNING, "probe of " + task.spec() + " failed unexpectedly", e);
      var failure = new CheckpointProbeResult(false, "internal probe error: " + e, 0);
      finished.add(new FinishedProbe(probe, failure));
    }
  }

  /** Passes the result to the consumer, unless the runner is closed. */
  private synchronized void deliver(Result result) {
    if (closed) {
      return;
    }
    try {
      consumer.accept(result);
    } catch (RuntimeException e) {
      LOG.log(Logger.Level.WARNING, "could not deliver the probe result of " + result.spec(), e);
    }
  }

  /** Interrupts running probes and waits up to 2 s for their threads. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    executor.shutdownNow();
    try {
      if (!executor.awaitTermination(CLOSE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
        LOG.log(Logger.Level.WARNING, "a checkpoint probe did not stop");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
