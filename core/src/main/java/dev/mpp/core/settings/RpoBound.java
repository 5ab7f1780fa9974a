package dev.mpp.core.settings;

import java.util.OptionalLong;

/**
 * The most that a failover may lose without an operator's approval ({@code rpo: {bounded: …}}).
 *
 * <pre>
 * knowledge of the former ACTIVE server           seconds: N             transactions: M
 * ----------------------------------------------  ---------------------  --------------------
 * there was none, or it was this server           within                 within
 * handed over, or seen fenced and fully received  within                 within
 * observed recently                               if committed within N  if at most M missing
 * observed too long before it stopped writing     if committed within N  exceeded
 * never observed                                  exceeded               exceeded
 * </pre>
 *
 * @param maxWindowNanos everything that may be missing must have been committed within this time
 *     before the former ACTIVE server stopped being writable; empty for no time bound
 * @param maxTransactions how many of its observed transactions may be missing; empty for no such
 *     bound
 */
public record RpoBound(OptionalLong maxWindowNanos, OptionalLong maxTransactions) {

  public RpoBound {
    if (maxWindowNanos.isEmpty() && maxTransactions.isEmpty()) {
      throw new IllegalArgumentException("an RPO bound requires seconds, transactions, or both");
    }
  }

  /** Formats the bound as in {@code mpp.yml}. */
  @Override
  public String toString() {
    String seconds =
        maxWindowNanos.isPresent() ? "seconds: " + maxWindowNanos.getAsLong() / 1_000_000_000L : "";
    String count =
        maxTransactions.isPresent() ? "transactions: " + maxTransactions.getAsLong() : "";
    return "{" + seconds + (seconds.isEmpty() || count.isEmpty() ? "" : ", ") + count + "}";
  }
}
