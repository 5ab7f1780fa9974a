package dev.mpp.core.model;

import java.util.Optional;
import java.util.stream.Stream;

/**
 * Why one of MPP's own commands holds a server in a failed state. The purpose is stored as a tag at
 * the start of the override's reason, so the tags must not change. Unrelated to a {@link
 * TrafficHold}. See ADR 47.
 */
public enum HoldPurpose {
  /** {@code mpp server add} has not touched the server's data. */
  ADD("mpp server add (preparing)"),
  /** {@code mpp server add} has begun to replace the server's data. */
  ADD_COPY("mpp server add (copying)"),
  /** {@code mpp rejoin} has begun to replace the server's data. */
  RESEED("mpp rejoin --reseed"),
  /** {@code mpp server remove} is taking the server out of its pool. */
  REMOVE("mpp server remove");

  private final String tag;

  HoldPurpose(String tag) {
    this.tag = tag;
  }

  /** Returns the override reason that records this purpose. */
  public String toReason(String detail) {
    return tag + " must finish or be run again" + (detail.isBlank() ? "" : "; " + detail);
  }

  static Optional<HoldPurpose> ofReason(String reason) {
    return Stream.of(values()).filter(purpose -> reason.startsWith(purpose.tag)).findFirst();
  }

  /** Returns whether the server's data may be an incomplete copy. */
  public boolean isCopying() {
    return this == ADD_COPY || this == RESEED;
  }
}
