package dev.mpp.tls;

/** Notified of every rejected client. Called on network threads; must not block. */
@FunctionalInterface
public interface RejectionListener {
  /** Ignores all rejections. */
  RejectionListener NONE = (endpoint, source, reason) -> {};

  /**
   * Reports a rejected connection or call.
   *
   * @param endpoint {@code exchange}, {@code lease-store}, {@code operator} or {@code instance}
   * @param source the client address without a port
   * @param reason what was presented and why it was insufficient; truncated and sanitized because
   *     the client controls part of it
   */
  void onRejected(String endpoint, String source, String reason);
}
