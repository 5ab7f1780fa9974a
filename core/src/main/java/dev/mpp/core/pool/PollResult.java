package dev.mpp.core.pool;

import dev.mpp.core.model.HealthCause;

/** The evaluation of one poll of one server. */
public sealed interface PollResult {
  /**
   * The server is healthy.
   *
   * @param warning a problem that needs attention but does not fail the server; empty if none. It
   *     only caps the health level at OK_WARN
   */
  record Healthy(String warning) implements PollResult {}

  /**
   * MPP could not connect, authenticate or query in time.
   *
   * @param reasonToKeep why an ACTIVE server keeps its role anyway; empty if it does not
   * @param serving whether that reason shows that the server is serving clients
   */
  record ConnectFailure(String error, String reasonToKeep, boolean serving) implements PollResult {
    /** Takes a sentence on what shows that the server is serving, or an empty string. */
    public ConnectFailure(String error, String servingEvidence) {
      this(error, servingEvidence, !servingEvidence.isEmpty());
    }

    public ConnectFailure(String error) {
      this(error, "");
    }
  }

  /**
   * The poll failed, and no poll has succeeded since this process started. The server, its host or
   * MPP may still be starting, so an UNKNOWN server stays UNKNOWN. Once the failure limit is
   * reached, other servers no longer wait for it.
   */
  record NeverReached(String error) implements PollResult {}

  /** The server responds, but replication is not configured, stopped, broken or lagging too far. */
  record ReplicationFailure(String error, HealthCause cause) implements PollResult {
    public ReplicationFailure(String error) {
      this(error, HealthCause.NONE);
    }
  }

  /**
   * Returns UNREACHABLE_BUT_SERVING if MPP could not connect but has evidence that the server is
   * still serving, otherwise no cause.
   */
  default HealthCause cause() {
    return this instanceof ConnectFailure failure && failure.serving()
        ? HealthCause.Kind.UNREACHABLE_BUT_SERVING.withDetail("")
        : HealthCause.NONE;
  }

  @SuppressWarnings("ClassInitializationDeadlock") // Only the event loop evaluates polls.
  PollResult HEALTHY = new Healthy("");
}
