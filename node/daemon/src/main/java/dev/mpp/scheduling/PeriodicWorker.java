package dev.mpp.scheduling;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a task on a dedicated thread until closed, with a delay after each run. {@link #wake}
 * cuts the delay short, and concurrent wake-ups are coalesced. An exception is logged and does not
 * stop the worker.
 */
public abstract class PeriodicWorker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeriodicWorker.class);
  private static final Duration DELAY_AFTER_FAILURE = Duration.ofSeconds(3);

  private final Thread.Builder threadBuilder;
  private final Semaphore wakeups = new Semaphore(0);
  private volatile @Nullable Thread thread;
  private volatile boolean closed;

  protected PeriodicWorker(Thread.Builder threadBuilder) {
    this.threadBuilder = threadBuilder;
  }

  /** Runs the task and returns the delay before the next run. The first run begins at start. */
  protected abstract Duration runOnce() throws InterruptedException;

  public final void start() {
    thread = threadBuilder.start(this::run);
  }

  /** Ensures that another run starts after this call, without the usual delay. Does not block. */
  public final void wake() {
    wakeups.release();
  }

  /**
   * Calls {@code runOnce} until closed, waiting for its returned delay or a wake-up between calls.
   * Logs and retries after an exception.
   */
  private void run() {
    try {
      while (!closed) {
        Duration delay = DELAY_AFTER_FAILURE;
        try {
          delay = runOnce();
        } catch (RuntimeException e) {
          LOG.error("{} failed and will be retried", Thread.currentThread().getName(), e);
        }
        if (wakeups.tryAcquire(delay.toNanos(), TimeUnit.NANOSECONDS)) {
          wakeups.drainPermits();
        }
      }
    } catch (InterruptedException e) {
      // Closed.
    }
  }

  /**
   * Returns the retry delay, which doubles with each failure up to the maximum.
   *
   * @param previousFailures consecutive failures before the latest one
   */
  protected static long backoffNanos(int previousFailures, long initialMillis, long maxMillis) {
    return Math.min(initialMillis << Math.min(previousFailures, 20), maxMillis) * 1_000_000;
  }

  protected final boolean isClosed() {
    return closed;
  }

  /** Stops the worker, interrupting the current run without waiting for it. */
  @Override
  public void close() {
    closed = true;
    Thread running = thread;
    if (running != null) {
      running.interrupt();
    }
  }
}
