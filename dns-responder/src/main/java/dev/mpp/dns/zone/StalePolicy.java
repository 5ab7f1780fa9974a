package dev.mpp.dns.zone;

/** What a live name answers once its {@link AnswerTtl.Lease#staleAfterNanos} has passed. */
public enum StalePolicy {
  /** SERVFAIL, so that resolvers ask the zone's next server. The default. */
  SERVFAIL,
  /** For dnsmasq, which waits for another server's answer after this one only. */
  REFUSED,
  /** The last agreed records with TTL 0, for ever: availability before truth. */
  LAST_KNOWN
}
