package dev.mpp.client.routing;

/** The key {@code state} of the routing API. */
public enum WriterState {
  /** The destination accepts writes. */
  SERVING,

  /** The destination still accepts writes, but a fence may follow. */
  DOUBT,

  /** The destination has been made read-only. */
  FENCED,

  /** There is no current evidence. The destination may well accept writes. */
  UNKNOWN;

  boolean isWarning() {
    return this == DOUBT || this == FENCED;
  }
}
