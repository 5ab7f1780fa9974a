package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.Ack;
import dev.mpp.chaos.check.Attempt;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

/**
 * When somebody opened a standby by hand. Until MPP, or the server's own dead-man, must have closed
 * it again, two servers may take writes by that person's doing, and what clients write there is his
 * affair; one nanosecond later both are MPP's. Thread-safe.
 */
final class OpenedByHand {
  /** A poll and a fence, or the dead-man's time-out, period and kill budget. */
  private static final long CLOSED_NANOS = Duration.ofSeconds(4).toNanos();

  private final List<Moment> moments = new CopyOnWriteArrayList<>();

  /** A statement that opens a server; it may wait there for long before it does. */
  static final class Moment {
    private final String server;
    private final long at = System.nanoTime();
    private volatile boolean over;
    private volatile long overAt;

    private Moment(String server) {
      this.server = server;
    }

    /** It was answered, or will never be. */
    void over() {
      overAt = System.nanoTime();
      over = true;
    }

    private boolean covers(long instant) {
      return instant >= at && (!over || instant - overAt <= CLOSED_NANOS);
    }
  }

  /** Somebody is about to open it. */
  Moment now(String server) {
    Moment moment = new Moment(server);
    moments.add(moment);
    return moment;
  }

  private boolean covers(String server, long instant) {
    return moments.stream().anyMatch(m -> m.server.equals(server) && m.covers(instant));
  }

  /** Without what was written where somebody had opened a server. */
  List<Ack> promised(List<Ack> acks) {
    return acks.stream().filter(ack -> !covers(ack.server(), ack.sent())).toList();
  }

  /** Looks at a server's flag: it counts as read-only while it is open by somebody's doing. */
  List<Attempt> judged(List<Attempt> looks) {
    UnaryOperator<Attempt> refused =
        a -> new Attempt(a.server(), a.sent(), a.done(), Attempt.Outcome.REFUSED);
    return looks.stream().map(a -> covers(a.server(), a.sent()) ? refused.apply(a) : a).toList();
  }

  /** Whether a server is open by somebody's doing. */
  boolean open(String server) {
    return covers(server, System.nanoTime());
  }
}
