package dev.mpp.core.model;

/**
 * Why one of MPP's own commands holds a server in a failed state. The purpose is a field of the
 * override, independent of its free-text reason. Unrelated to a {@link TrafficHold}.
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

  private final String command;

  HoldPurpose(String command) {
    this.command = command;
  }

  /** Returns the reason that operators see with the override; the detail may be empty. */
  public String toReason(String detail) {
    return command + " must finish or be run again" + (detail.isBlank() ? "" : "; " + detail);
  }

  /** Returns whether the server's data may be an incomplete copy. */
  public boolean isCopying() {
    return this == ADD_COPY || this == RESEED;
  }
}
