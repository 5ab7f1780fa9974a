package dev.mpp.checkpoints;

import java.net.SocketTimeoutException;
import java.time.Duration;

/** A point of {@link System#nanoTime}, the clock that sockets wait by. */
record Deadline(long end) {
  static Deadline in(Duration time) {
    return new Deadline(System.nanoTime() + time.toNanos());
  }

  /** Zero or more. */
  Duration remaining() {
    return Duration.ofNanos(Math.max(0, end - System.nanoTime()));
  }

  boolean passed() {
    return remaining().isZero();
  }

  /**
   * What is left, for a socket option where 0 would mean for ever.
   *
   * @throws SocketTimeoutException when less than a millisecond is left
   */
  int remainingMillis() throws SocketTimeoutException {
    long millis = remaining().toMillis();
    if (millis == 0) {
      throw new SocketTimeoutException("out of time");
    }
    return Math.toIntExact(millis);
  }

  /** A deadline after one of {@code parts} equal parts of what is left. */
  Deadline part(int parts) {
    return in(remaining().dividedBy(parts));
  }

  /** Until something unanswered is sent again: a fair part of what is left, at most a second. */
  Deadline turn(int sendingsLeft) {
    return sendingsLeft == 1 ? this : part(sendingsLeft).atMost(Duration.ofSeconds(1));
  }

  /** The earlier of this one and {@code atMost} from now. */
  Deadline atMost(Duration atMost) {
    Duration left = remaining();
    return in(left.compareTo(atMost) < 0 ? left : atMost);
  }
}
