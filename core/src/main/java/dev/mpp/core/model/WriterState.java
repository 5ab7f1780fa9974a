package dev.mpp.core.model;

/** The state of a service's last confirmed writer, as the routing API reports it. */
public enum WriterState {
  /** The server accepts writes, and no fence is foreseen. */
  SERVING,
  /** The server may be fenced within moments, or may restart read-only. */
  DOUBT,
  /** The server is read-only, or its fence has been sent. */
  FENCED,
  UNKNOWN;

  /** Returns whether a write that is sent now may meet a read-only server. */
  public boolean isWarning() {
    return this == DOUBT || this == FENCED;
  }
}
