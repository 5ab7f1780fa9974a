package dev.mpp.chaos.process;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** Repeats a step on a dedicated thread until closed. */
public final class RepeatingTask implements AutoCloseable {
  private final Thread thread;
  private volatile boolean closed;

  /**
   * Starts the thread, which inherits the caller's network namespace.
   *
   * @param period the time between starts; a longer step is followed immediately by the next
   * @param onClose runs on that thread after the last step
   */
  public RepeatingTask(String name, Duration period, Runnable step, Runnable onClose) {
    thread = Thread.ofPlatform().daemon().name(name).unstarted(() -> run(period, step, onClose));
    thread.start();
  }

  public RepeatingTask(String name, Duration period, Runnable step) {
    this(name, period, step, () -> {});
  }

  private void run(Duration period, Runnable step, Runnable onClose) {
    while (!closed) {
      long nextNanos = System.nanoTime() + period.toNanos();
      step.run();
      LockSupport.parkNanos(nextNanos - System.nanoTime());
    }
    onClose.run();
  }

  /** Runs the action while spinning threads saturate all processors. */
  public static void runUnderCpuLoad(Runnable action) {
    int count = 2 * Runtime.getRuntime().availableProcessors();
    List<RepeatingTask> threads =
        Stream.generate(() -> new RepeatingTask("busy", Duration.ZERO, Thread::onSpinWait))
            .limit(count)
            .toList();
    try {
      action.run();
    } finally {
      threads.forEach(RepeatingTask::close);
    }
  }

  /** Stops repeating and waits up to five seconds for the current step. */
  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
    UncheckedIo.tryRun(() -> thread.join(5_000));
  }
}
