package dev.mpp.chaos.check;

/**
 * One answer from a recursive resolver.
 *
 * @param fromCache whether the query had RD cleared and thus asked only for cached data
 * @param answer the address or response code
 * @param askedNanos taken before the query was sent
 */
public record ResolverAnswer(
    boolean fromCache, String answer, long ttlSeconds, long askedNanos, long receivedNanos) {

  /** Returns when the answer expires. Counted from the query, so it may be early but never late. */
  long usableUntilNanos() {
    return askedNanos + ttlSeconds * 1_000_000_000L;
  }

  /** Returns whether the resolver had the answer cached or the client may cache it. */
  boolean provesCaching() {
    return fromCache || ttlSeconds > 0;
  }
}
