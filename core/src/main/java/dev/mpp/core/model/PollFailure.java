package dev.mpp.core.model;

import java.util.Optional;
import java.util.stream.Stream;

/**
 * The reason why a poll failed. The {@linkplain #description description} starts the message that
 * operators see in the status, the journal and {@code mpp ready --blockers}. The {@linkplain #code
 * code} is for scripts.
 */
public enum PollFailure {
  REFUSED("connection refused", ": nothing is listening on the port", Liveness.UNKNOWN),
  /** Refusals that are no evidence of a crash (R25). */
  FIREWALLED("a firewall is probably rejecting MPP's connections", Liveness.UNKNOWN),
  UNRESOLVED("the host name cannot be resolved", Liveness.UNKNOWN),
  UNREACHABLE("no route to host", Liveness.UNKNOWN),
  CONNECT_TIMEOUT(
      "connection timed out", ": the host is down, or packets are being dropped", Liveness.UNKNOWN),
  NO_GREETING(
      "handshake timed out",
      ": the server is frozen, overloaded or waiting for reverse DNS",
      Liveness.UNKNOWN),
  NO_ANSWER(
      "query timed out", ": the server is frozen, overloaded or unreachable", Liveness.UNKNOWN),
  /**
   * Reported only for a read-only server that answers other queries. It proves nothing about the
   * server's position.
   */
  APPLIER_BUSY(
      "the server is running",
      ", but its polls time out: it is applying a large transaction or long statement, or it is overloaded",
      Liveness.UNKNOWN),
  /** Reported only for an ACTIVE server that keeps answering the refreshes of its dead-man lock. */
  OVERLOADED(
      "the server is overloaded",
      ": it answers simple statements, but MPP's polls time out",
      Liveness.ALIVE),
  RESET("connection lost", Liveness.UNKNOWN),
  TOO_MANY_CONNECTIONS("too many connections", Liveness.ALIVE),
  ACCOUNT_LIMIT("the manager account has reached its connection limit", Liveness.ALIVE),
  AUTHENTICATION("authentication failed", Liveness.ALIVE),
  HOST_DENIED("the server does not accept connections from this host", Liveness.ALIVE),
  TLS("TLS failed", Liveness.ALIVE),
  UNENCRYPTED(
      "caching_sha2_password requires TLS or the server's RSA public key",
      ": enable" + " TLS on the server, or set mysql.server-public-key-file in mpp.yml",
      Liveness.ALIVE),
  IDENTITY_UNVERIFIED(
      "the server requested the actual password",
      ", but its identity is unverified:" + " it could be an impostor",
      Liveness.ALIVE),
  OFFLINE_MODE("the server is in offline mode", Liveness.ALIVE),
  SHUTTING_DOWN("the server is shutting down", Liveness.STOPPING),
  KILLED("the session was killed", Liveness.ALIVE),
  /**
   * Reported only for a writable server, whose remaining state MPP lacks the privileges to read.
   */
  MISSING_PRIVILEGES(
      "MPP lacks the required privileges",
      ": run mpp mysql prepare for this server",
      Liveness.ALIVE),
  QUERY_FAILED("the server returned an error", Liveness.ALIVE),
  UNSUPPORTED("not supported", Liveness.ALIVE),
  INTERNAL("internal error", Liveness.UNKNOWN);

  private enum Liveness {
    UNKNOWN,
    ALIVE,
    STOPPING
  }

  private final String summary;
  private final String description;
  private final Liveness liveness;

  PollFailure(String summary, Liveness liveness) {
    this(summary, "", liveness);
  }

  /** The explanation continues the summary and starts with its own punctuation. */
  PollFailure(String summary, String explanation, Liveness liveness) {
    this.summary = summary;
    this.description = summary + explanation;
    this.liveness = liveness;
  }

  /**
   * Looks up a failure by its {@linkplain #code code}. Returns empty for an empty code and INTERNAL
   * for a code from a newer version.
   */
  public static Optional<PollFailure> of(String code) {
    if (code.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        Stream.of(values())
            .filter(failure -> failure.code().equals(code))
            .findFirst()
            .orElse(INTERNAL));
  }

  /** Returns the name for scripts, for example {@code too-many-connections}. */
  public String code() {
    return switch (this) {
      case REFUSED -> "refused";
      case FIREWALLED -> "firewalled";
      case UNRESOLVED -> "unresolved";
      case UNREACHABLE -> "unreachable";
      case CONNECT_TIMEOUT -> "connect-timeout";
      case NO_GREETING -> "no-greeting";
      case NO_ANSWER -> "no-answer";
      case APPLIER_BUSY -> "applier-busy";
      case OVERLOADED -> "overloaded";
      case RESET -> "reset";
      case TOO_MANY_CONNECTIONS -> "too-many-connections";
      case ACCOUNT_LIMIT -> "account-limit";
      case AUTHENTICATION -> "authentication";
      case HOST_DENIED -> "host-denied";
      case TLS -> "tls";
      case UNENCRYPTED -> "unencrypted";
      case IDENTITY_UNVERIFIED -> "identity-unverified";
      case OFFLINE_MODE -> "offline-mode";
      case SHUTTING_DOWN -> "shutting-down";
      case KILLED -> "killed";
      case MISSING_PRIVILEGES -> "missing-privileges";
      case QUERY_FAILED -> "query-failed";
      case UNSUPPORTED -> "unsupported";
      case INTERNAL -> "internal";
    };
  }

  /** Returns the failure in a few words, without its explanation or remedy. */
  public String summary() {
    return summary;
  }

  public String description() {
    return description;
  }

  /** Returns the description followed by the server's or operating system's message, if any. */
  public String describe(String detail) {
    return detail.isEmpty() ? description : description + " (" + detail + ")";
  }

  /**
   * Returns whether the error came from the server itself, which is therefore running and not
   * shutting down.
   */
  public boolean provesServerAlive() {
    return liveness == Liveness.ALIVE;
  }

  /** Returns whether the poll ran out of time, which a slow server causes as well as a dead one. */
  public boolean isTimeout() {
    return this == CONNECT_TIMEOUT
        || this == NO_GREETING
        || this == NO_ANSWER
        || this == OVERLOADED;
  }

  /** Returns whether the connection was refused or the server reported that it is shutting down. */
  public boolean indicatesServerDown() {
    return this == REFUSED || liveness == Liveness.STOPPING;
  }
}
