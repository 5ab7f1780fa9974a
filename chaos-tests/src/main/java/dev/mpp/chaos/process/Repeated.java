package dev.mpp.chaos.process;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** Does something again and again, in a thread of its own, until it is closed. */
public final class Repeated implements AutoCloseable {
  private final Thread thread;
  private volatile boolean over;

  /**
   * The thread is in the network of the one that makes it.
   *
   * @param period from one beginning to the next; what takes longer is followed at once
   * @param end what is left to do then
   */
  public Repeated(String name, Duration period, Runnable step, Runnable end) {
    thread = Thread.ofPlatform().daemon().name(name).unstarted(() -> run(period, step, end));
    thread.start();
  }

  public Repeated(String name, Duration period, Runnable step) {
    this(name, period, step, () -> {});
  }

  private void run(Duration period, Runnable step, Runnable end) {
    while (!over) {
      long next = System.nanoTime() + period.toNanos();
      step.run();
      LockSupport.parkNanos(next - System.nanoTime());
    }
    end.run();
  }

  /** Does it beside threads that only compute, so that everything has to wait for the processor. */
  public static void onBusyMachine(Runnable action) {
    int count = 2 * Runtime.getRuntime().availableProcessors();
    List<Repeated> threads =
        Stream.generate(() -> new Repeated("busy", Duration.ZERO, Thread::onSpinWait))
            .limit(count)
            .toList();
    try {
      action.run();
    } finally {
      threads.forEach(Repeated::close);
    }
  }

  /** Returns when the last step has ended, or takes more than five seconds. */
  @Override
  public void close() {
    over = true;
    LockSupport.unpark(thread);
    Io.quietly(() -> thread.join(5_000));
  }
}
