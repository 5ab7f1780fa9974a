package dev.mpp.cli.terminal;

import dev.mpp.core.text.ElapsedTime;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Says on stderr what a command is doing, once the command has printed nothing for two seconds, and
 * then every ten seconds. Prints nothing while the command waits for input. Thread-safe.
 *
 * <p>A <em>step</em>, such as a copy, is expected to take long, and is also reported to a log file.
 * A <em>hint</em> is reported only to a terminal, and only if no step is running.
 */
public final class ProgressPrinter {
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** Ends a step, a hint or a pause. */
  public interface Scope extends AutoCloseable {
    @Override
    void close();
  }

  private record Activity(Supplier<String> description, long startNanos) {}

  private final PrintWriter err;
  private final boolean showsHints;
  private final LongSupplier clock;
  private final List<Activity> steps = new ArrayList<>();
  private final List<Activity> hints = new ArrayList<>();
  private int pauses;
  private long dueNanos;
  private boolean timerRunning;

  /**
   * Creates a printer without an activity.
   *
   * @param showsHints whether {@code err} is a terminal
   * @param clock monotonic time in nanoseconds
   */
  ProgressPrinter(PrintWriter err, boolean showsHints, LongSupplier clock) {
    this.err = new SanitizingWriter(err, false);
    this.showsHints = showsHints;
    this.clock = clock;
  }

  /**
   * Starts to report a long step.
   *
   * @param description called on another thread; may block
   */
  public Scope startStep(Supplier<String> description) {
    return start(steps, description);
  }

  /** Describes work that normally ends too soon to be reported. The innermost hint is shown. */
  public Scope startHint(String description) {
    return showsHints ? start(hints, () -> description) : () -> {};
  }

  /** Suspends the reports during input or output. The silence is then measured from its end. */
  public synchronized Scope pause() {
    pauses++;
    return this::resume;
  }

  /**
   * Waits until there is no obstacle, reporting the current one as a step.
   *
   * @return the obstacle at the timeout; empty on success
   */
  public Optional<String> await(Duration timeout, Supplier<Optional<String>> findObstacle) {
    long deadlineNanos = clock.getAsLong() + timeout.toNanos();
    Optional<String> obstacle = findObstacle.get();
    var latest = new AtomicReference<>(obstacle.orElse(""));
    try (var _ = startStep(() -> "waiting: " + latest.get())) {
      while (obstacle.isPresent() && clock.getAsLong() - deadlineNanos < 0) {
        latest.set(obstacle.get());
        LockSupport.parkNanos(POLL_NANOS);
        obstacle = findObstacle.get();
      }
    }
    return obstacle;
  }

  private synchronized void resume() {
    pauses--;
    dueNanos = clock.getAsLong() + SILENCE_NANOS;
  }

  private synchronized Scope start(List<Activity> activities, Supplier<String> description) {
    var activity = new Activity(description, clock.getAsLong());
    if (findCurrent().isEmpty()) {
      dueNanos = activity.startNanos() + SILENCE_NANOS;
    }
    activities.add(activity);
    if (!timerRunning) {
      timerRunning = true;
      Thread.ofPlatform().daemon().name("progress").start(this::runTimer);
    }
    return () -> end(activities, activity);
  }

  private synchronized void end(List<Activity> activities, Activity activity) {
    activities.remove(activity);
  }

  private void runTimer() {
    while (keepTimerRunning()) {
      LockSupport.parkNanos(CHECK_NANOS);
      printIfDue();
    }
  }

  private synchronized boolean keepTimerRunning() {
    timerRunning = findCurrent().isPresent();
    return timerRunning;
  }

  /** Prints at most one line. Reads the description without the lock, because it may block. */
  void printIfDue() {
    findDue().ifPresent(activity -> print(activity, activity.description().get()));
  }

  private synchronized void print(Activity activity, String text) {
    if (findDue().equals(Optional.of(activity))) {
      long nowNanos = clock.getAsLong();
      dueNanos = nowNanos + REPEAT_NANOS;
      long elapsedMillis = TimeUnit.NANOSECONDS.toMillis(nowNanos - activity.startNanos());
      err.printf("  %s (after %s)%n", text, ElapsedTime.formatWholeUnits(elapsedMillis));
    }
  }

  private synchronized Optional<Activity> findDue() {
    return findCurrent().filter(_ -> pauses == 0 && clock.getAsLong() - dueNanos >= 0);
  }

  private synchronized Optional<Activity> findCurrent() {
    List<Activity> activities = steps.isEmpty() ? hints : steps;
    return activities.isEmpty() ? Optional.empty() : Optional.of(activities.getLast());
  }
}
