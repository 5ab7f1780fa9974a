package dev.mpp.core.model;

/** An operator's unverified statement about a server's data, made with {@code mpp recover}. */
public enum DataDeclaration {
  /** No statement. The server keeps its {@linkplain ConsistencyRisk consistency risks}. */
  NONE,

  /** The server has every row of the ACTIVE server, which clears its reported risks. */
  COMPLETE,

  /**
   * The server has a new, complete copy of the data. This also covers skipped transactions that no
   * poll has reported yet, and ends the hold of a copy.
   */
  RESEEDED
}
