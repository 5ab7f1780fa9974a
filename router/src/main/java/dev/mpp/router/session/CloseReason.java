package dev.mpp.router.session;

/** The reason for closing a client's connection. The names are labels of a metric. */
public enum CloseReason {
  /** The client closed the connection. */
  CLIENT,

  /** The server closed the connection, or stopped answering. */
  SERVER,

  /** The connection was idle while its server was being left. */
  DRAINED,

  /** The server was fenced or replaced, or the time for draining was over. */
  RESET,

  /** No server could be reached within the time for which a client may wait. */
  NO_SERVER,

  /** The server answered with a read-only error. */
  READ_ONLY,

  /** The server's login barrier refused the login. */
  LOGIN_BARRIER,

  /** The client sent a {@code KILL} that may have been meant for another server. */
  LATE_KILL
}
