package dev.mpp.dns.zone;

import dev.mpp.dns.record.Client;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.RecordSet;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Type;

/** A name that exists in a zone. Without any record it is an empty non-terminal (RFC 8020). */
public final class Owner {
  static final Owner EMPTY_NON_TERMINAL = new Owner(List.of(), null, 0);

  private final RecordSet[] sets;
  private final @Nullable AnswerTtl liveness;
  private final long liveTtl;
  private final @Nullable DnsName aliasTarget;

  /**
   * @param liveness null for a name of which everything is static
   * @param liveTtl bounds what is said about a live name
   */
  Owner(List<RecordSet> sets, @Nullable AnswerTtl liveness, long liveTtl) {
    this.sets =
        sets.stream().sorted(Comparator.comparing(RecordSet::type)).toArray(RecordSet[]::new);
    this.liveness = liveness;
    this.liveTtl = liveTtl;
    RecordSet alias = find(Type.CNAME);
    this.aliasTarget = alias == null ? null : alias.target();
  }

  /** Every set at the name, the lowest type first. */
  public List<RecordSet> sets() {
    return List.of(sets);
  }

  public @Nullable RecordSet find(int type) {
    for (RecordSet set : sets) {
      if (set.type() == type) {
        return set;
      }
    }
    return null;
  }

  /** Where the CNAME at this name leads, or null. */
  public @Nullable DnsName aliasTarget() {
    return aliasTarget;
  }

  /** Whether what is live at this name cannot be told at {@code now}. */
  public boolean unknown(long now) {
    return liveness != null && liveness.phase(now) == AnswerTtl.Phase.UNKNOWN;
  }

  /** Whether that is answered with REFUSED, and not with SERVFAIL. */
  public boolean refuses() {
    return liveness != null && liveness.whenStale() == StalePolicy.REFUSED;
  }

  /** Seconds to answer with for a set of this name. */
  public long ttl(RecordSet set, long now) {
    return set.live() && liveness != null ? liveness.ttlSeconds(set.ttl(), now) : set.ttl();
  }

  /**
   * Seconds for "no such type here". At a live name that is no more lasting than its records:
   * whoever is promoted next may have the type.
   */
  public long negativeTtl(long configured, long now) {
    return liveness == null ? configured : liveness.ttlSeconds(Math.min(configured, liveTtl), now);
  }

  /**
   * One set that can be told to the client at {@code now}, the lowest type first (RFC 8482 section
   * 4.1).
   */
  public @Nullable RecordSet any(long now, Client client) {
    for (RecordSet set : sets) {
      if ((!set.live() || !unknown(now)) && set.readable(client)) {
        return set;
      }
    }
    return null;
  }
}
