package dev.mpp.core.model;

import java.util.Optional;
import java.util.stream.Stream;

/**
 * Why one of MPP's own commands holds a server in a failed state. The purpose is a field of the
 * override, independent of its free-text reason. Unrelated to a {@link TrafficHold}. See ADR 47.
 */
public enum HoldPurpose {
  /** {@code mpp server add} has not touched the server's data. */
  ADD("add", "mpp server add (preparing)"),
  /** {@code mpp server add} has begun to replace the server's data. */
  ADD_COPY("add-copy", "mpp server add (copying)"),
  /** {@code mpp rejoin} has begun to replace the server's data. */
  RESEED("reseed", "mpp rejoin --reseed"),
  /** {@code mpp server remove} is taking the server out of its pool. */
  REMOVE("remove", "mpp server remove");

  private final String storedName;
  private final String command;

  HoldPurpose(String storedName, String command) {
    this.storedName = storedName;
    this.command = command;
  }

  /** Returns the reason that operators see with the override; the detail may be empty. */
  public String toReason(String detail) {
    return command + " must finish or be run again" + (detail.isBlank() ? "" : "; " + detail);
  }

  /** Returns the name used on disk. It must not change when the constant is renamed. */
  public String storedName() {
    return storedName;
  }

  /** Returns the purpose with this {@link #storedName}, or empty if there is none. */
  public static Optional<HoldPurpose> ofStoredName(String name) {
    return Stream.of(values()).filter(purpose -> purpose.storedName.equals(name)).findFirst();
  }

  /** Returns whether the server's data may be an incomplete copy. */
  public boolean isCopying() {
    return this == ADD_COPY || this == RESEED;
  }
}
