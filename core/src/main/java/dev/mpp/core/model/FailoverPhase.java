package dev.mpp.core.model;

import java.util.Optional;
import java.util.stream.Stream;

/**
 * A phase of a failover or switchover, as reported for timing. No promotion or fence depends on it.
 * A phase can be skipped or occur more than once.
 */
public enum FailoverPhase {
  /** Polls of the ACTIVE server are failing, or its site has stopped renewing the lease. */
  DETECTION("detection"),
  /** Routers hold new work while open transactions finish. The server is still writable. */
  DRAIN("drain"),
  /** The old server is being made read-only or verified to be down. */
  FENCE("fence"),
  /** The lease is being released and claimed. */
  LEASE_TRANSFER("lease-transfer"),
  /** The candidate is being chosen, and receives and applies the remaining transactions. */
  CATCH_UP("catch-up"),
  /** After a switchover, the old server is connecting as the candidate's semi-sync replica. */
  REPLICA_CONNECT("replica-connect"),
  /** The in-sync set is being recorded and the candidate made writable. */
  PROMOTION("promotion"),
  /** The new server is being confirmed in the lease store, which updates DNS and routers. */
  PUBLICATION("publication");

  private final String code;

  FailoverPhase(String code) {
    this.code = code;
  }

  /** Returns the name in views, the journal, metrics and the API. */
  public String code() {
    return code;
  }

  /** Looks up a phase. Returns empty for an empty code and for a code from a newer version. */
  public static Optional<FailoverPhase> of(String code) {
    return code.isEmpty()
        ? Optional.empty()
        : Stream.of(values()).filter(phase -> phase.code.equals(code)).findFirst();
  }
}
