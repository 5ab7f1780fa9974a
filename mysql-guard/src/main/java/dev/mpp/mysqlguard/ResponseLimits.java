package dev.mpp.mysqlguard;

import java.time.Duration;

/**
 * Time and memory limits on a server's responses. The socket timeout handles a silent server; these
 * limits handle one that keeps sending.
 *
 * @param loginTimeout the limit for the whole login
 * @param packetTimeout from the first to the last byte of a packet
 * @param responseTimeout from the first to the last byte of a response, which may span several slow
 *     statements of a multi-statement query
 * @param heapDivisor one response may use {@code 1 / heapDivisor} of the heap
 */
public record ResponseLimits(
    Duration loginTimeout, Duration packetTimeout, Duration responseTimeout, int heapDivisor) {
  private static final long MIN_RESPONSE_BYTES = 4 << 20;

  /** Returns the heap limit for one response. */
  long maxResponseBytes() {
    return Math.max(MIN_RESPONSE_BYTES, Runtime.getRuntime().maxMemory() / heapDivisor);
  }

  /** Returns the heap limit for the large responses of all connections combined. */
  static long maxTotalBytes() {
    return Runtime.getRuntime().maxMemory() / 4;
  }
}
