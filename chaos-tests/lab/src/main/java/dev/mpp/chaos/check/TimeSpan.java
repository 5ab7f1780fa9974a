package dev.mpp.chaos.check;

/** A closed interval of monotonic time. */
record TimeSpan(long fromNanos, long toNanos) {

  TimeSpan {
    if (toNanos < fromNanos) {
      throw new IllegalArgumentException("ends before it starts: " + fromNanos + ".." + toNanos);
    }
  }

  /** Returns the length of the intersection, or 0 if the spans are disjoint. */
  long overlapNanos(TimeSpan other) {
    return Math.max(0, Math.min(toNanos, other.toNanos) - Math.max(fromNanos, other.fromNanos));
  }
}
