package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.AcknowledgedWrite;
import dev.mpp.chaos.check.WriteAttempt;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

/**
 * Tracks the periods in which an administrator made a standby writable. Until MPP or the dead-man
 * switch must have fenced it again, a split brain and the writes on that server are attributed to
 * the administrator; afterwards they count against MPP. Thread-safe.
 */
final class ManualWriteWindows {
  /** A poll and a fence, or the dead-man's time-out, period and kill budget. */
  private static final long FENCE_GRACE_NANOS = Duration.ofSeconds(4).toNanos();

  private final List<Window> windows = new CopyOnWriteArrayList<>();

  /** The period affected by one statement, which may block for a long time before taking effect. */
  static final class Window {
    private final String server;
    private final long startNanos = System.nanoTime();
    private volatile boolean completed;
    private volatile long completedNanos;

    private Window(String server) {
      this.server = server;
    }

    /** Records that the statement returned or failed, which starts the grace period. */
    void markCompleted() {
      completedNanos = System.nanoTime();
      completed = true;
    }

    /**
     * Returns whether the instant falls between the start of the manual action and the end of the
     * grace period in which MPP must fence the server.
     */
    private boolean covers(long instantNanos) {
      return instantNanos >= startNanos
          && (!completed || instantNanos - completedNanos <= FENCE_GRACE_NANOS);
    }
  }

  /** Starts a window. Call this just before making the server writable. */
  Window begin(String server) {
    Window window = new Window(server);
    windows.add(window);
    return window;
  }

  /** Returns whether a manual action accounts for the server being writable at this instant. */
  private boolean covers(String server, long instantNanos) {
    return windows.stream().anyMatch(m -> m.server.equals(server) && m.covers(instantNanos));
  }

  /** Returns the writes that were sent outside all windows. */
  List<AcknowledgedWrite> excludeManualWrites(List<AcknowledgedWrite> acks) {
    return acks.stream().filter(ack -> !covers(ack.server(), ack.sentNanos())).toList();
  }

  /** Returns the attempts with those inside a window changed to REFUSED. */
  List<WriteAttempt> maskManualWindows(List<WriteAttempt> attempts) {
    UnaryOperator<WriteAttempt> refused =
        a ->
            new WriteAttempt(
                a.server(), a.sentNanos(), a.doneNanos(), WriteAttempt.Outcome.REFUSED);
    return attempts.stream()
        .map(a -> covers(a.server(), a.sentNanos()) ? refused.apply(a) : a)
        .toList();
  }

  /** Returns whether the server is inside a window now. */
  boolean isManuallyWritable(String server) {
    return covers(server, System.nanoTime());
  }
}
