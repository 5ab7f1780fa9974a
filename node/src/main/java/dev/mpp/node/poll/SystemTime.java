package dev.mpp.node.poll;

import java.time.Instant;
import java.time.InstantSource;

/** The only place where the daemon reads clocks. */
public final class SystemTime implements InstantSource {
  /** Monotonic nanoseconds from an arbitrary origin: for every decision. */
  public long nanos() {
    return System.nanoTime();
  }

  /** Milliseconds since 1970: for display only. */
  public long wallMillis() {
    return System.currentTimeMillis();
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(wallMillis());
  }
}
