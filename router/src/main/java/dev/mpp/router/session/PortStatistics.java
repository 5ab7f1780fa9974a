package dev.mpp.router.session;

/** The counters of one port since the router started. Event-loop thread only. */
public final class PortStatistics {
  private final long[] closes = new long[CloseReason.values().length];
  private long logins;
  private long waitNanos;
  private long connectFailures;
  private long requestBytes;
  private long responseBytes;

  public long closes(CloseReason reason) {
    return closes[reason.ordinal()];
  }

  /** Returns the number of clients that have received a server's greeting. */
  public long logins() {
    return logins;
  }

  /** Returns the total time for which those clients waited for the greeting. */
  public long waitNanos() {
    return waitNanos;
  }

  public long connectFailures() {
    return connectFailures;
  }

  public long requestBytes() {
    return requestBytes;
  }

  public long responseBytes() {
    return responseBytes;
  }

  void addClose(CloseReason reason) {
    closes[reason.ordinal()]++;
  }

  void addLogin(long waitedNanos) {
    logins++;
    waitNanos += waitedNanos;
  }

  void addConnectFailure() {
    connectFailures++;
  }

  void addRequestBytes(int count) {
    requestBytes += count;
  }

  void addResponseBytes(int count) {
    responseBytes += count;
  }
}
