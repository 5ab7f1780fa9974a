package dev.mpp.dns.zone;

import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.QuerySource;
import dev.mpp.dns.record.RecordSet;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Type;

/**
 * The immutable record sets of one owner name. A name without records is an empty non-terminal (RFC
 * 8020).
 */
public final class OwnerRecords {
  static final OwnerRecords EMPTY_NON_TERMINAL = new OwnerRecords(List.of(), null, 0);

  private final RecordSet[] sets;
  private final @Nullable AnswerTtl liveness;
  private final long maxLiveTtlSeconds;
  private final @Nullable DnsName aliasTarget;

  /**
   * Creates the entry.
   *
   * @param liveness null if all records are static
   * @param maxLiveTtlSeconds caps the TTL of negative answers for a live name
   */
  OwnerRecords(List<RecordSet> sets, @Nullable AnswerTtl liveness, long maxLiveTtlSeconds) {
    this.sets =
        sets.stream().sorted(Comparator.comparing(RecordSet::type)).toArray(RecordSet[]::new);
    this.liveness = liveness;
    this.maxLiveTtlSeconds = maxLiveTtlSeconds;
    RecordSet alias = find(Type.CNAME);
    this.aliasTarget = alias == null ? null : alias.target();
  }

  private OwnerRecords(OwnerRecords records, AnswerTtl liveness) {
    this.sets = records.sets;
    this.liveness = liveness;
    this.maxLiveTtlSeconds = records.maxLiveTtlSeconds;
    this.aliasTarget = records.aliasTarget;
  }

  /**
   * Returns the same records with other deadlines. A static or unknown name is returned unchanged.
   */
  OwnerRecords withDeadlines(AnswerTtl.Lease deadlines) {
    return liveness instanceof AnswerTtl.Lease ? new OwnerRecords(this, deadlines) : this;
  }

  /** Every set at the name, the lowest type first. */
  public List<RecordSet> sets() {
    return List.of(sets);
  }

  /** Returns the record set with this DNS type code, or null. */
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

  /** Returns whether the name's live records are in the UNKNOWN phase and must not be served. */
  public boolean isStale(long nowNanos) {
    return liveness != null && liveness.phase(nowNanos) == AnswerTtl.Phase.UNKNOWN;
  }

  /** Returns whether stale queries get REFUSED instead of SERVFAIL. */
  public boolean refusesWhenStale() {
    return liveness != null && liveness.whenStale() == StalePolicy.REFUSED;
  }

  /** Returns the TTL to serve for one of this name's sets. */
  public long ttlSeconds(RecordSet set, long nowNanos) {
    return set.isLive() && liveness != null
        ? liveness.ttlSeconds(set.ttlSeconds(), nowNanos)
        : set.ttlSeconds();
  }

  /**
   * Returns the TTL of a NODATA answer. For a live name it is bounded by the lease, because the
   * next ACTIVE server may have the missing type.
   */
  public long negativeTtlSeconds(long configuredSeconds, long nowNanos) {
    return liveness == null
        ? configuredSeconds
        : liveness.ttlSeconds(Math.min(configuredSeconds, maxLiveTtlSeconds), nowNanos);
  }

  /**
   * Selects the single record set that answers a query of type ANY (RFC 8482 section 4.1).
   *
   * @return the set with the lowest DNS type code that the client may read and that is not stale,
   *     or null if there is none
   */
  public @Nullable RecordSet findForAnyQuery(long nowNanos, QuerySource client) {
    for (RecordSet set : sets) {
      if ((!set.isLive() || !isStale(nowNanos)) && set.isReadableBy(client)) {
        return set;
      }
    }
    return null;
  }
}
