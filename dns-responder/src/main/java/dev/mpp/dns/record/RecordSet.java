package dev.mpp.dns.record;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Type;

/**
 * An RRset: all records of one type at one name, pre-encoded. Immutable except for its thread-safe
 * signature cache.
 */
public final class RecordSet {
  /**
   * A larger set would not fit in a message after a CNAME chain, and resolvers would not accept it.
   */
  private static final int MAX_OCTETS = 16_384;

  private static final int OWNER_POINTER = 2;

  private final int type;
  private final long ttlSeconds;
  private final boolean live;
  private final EncodedRecord[] records;
  private final @Nullable AccessList readers;
  private final @Nullable ProximityOrder proximityOrder;
  private final DnsName owner;
  private final List<Rdata> data;
  private final DnsName target;
  private volatile @Nullable Signatures cachedSignatures;

  /** Creates a static, unrestricted set without proximity rules. */
  public static RecordSet of(
      DnsName owner, int type, long ttlSeconds, List<Rdata> data, DnsName apex) {
    return new RecordSet(owner, type, ttlSeconds, false, data, apex, null, List.of());
  }

  /**
   * Creates a set.
   *
   * @param data records of the given type
   * @param readers the clients that may query it; null for all
   * @param proximityRules the addresses to list first for each client network
   */
  public RecordSet(
      DnsName owner,
      int type,
      long ttlSeconds,
      boolean live,
      List<Rdata> data,
      DnsName apex,
      @Nullable AccessList readers,
      List<ProximityRule> proximityRules) {
    this.owner = owner;
    this.data = List.copyOf(data);
    this.type = type;
    this.ttlSeconds = ttlSeconds;
    this.live = live;
    this.target = type == Type.CNAME || type == Type.DNAME ? data.getFirst().target() : owner;
    this.records = data.stream().map(d -> EncodedRecord.of(d, apex)).toArray(EncodedRecord[]::new);
    this.readers = readers;
    this.proximityOrder =
        proximityRules.isEmpty() || !isRoundRobin()
            ? null
            : new ProximityOrder(proximityRules, this.data);
    int octets = Arrays.stream(records).mapToInt(r -> OWNER_POINTER + r.length()).sum();
    if (octets > MAX_OCTETS) {
      throw new IllegalArgumentException(
          "%s: its %s records take %s octets; at most %s fit into a message: remove some"
              .formatted(owner, Type.string(type), octets, MAX_OCTETS));
    }
  }

  public DnsName owner() {
    return owner;
  }

  public List<Rdata> data() {
    return data;
  }

  /** Where a CNAME or DNAME leads; the owner itself for other types. */
  public DnsName target() {
    return target;
  }

  /** Returns the signatures cached by the {@code Signer}, or null. */
  public @Nullable Signatures cachedSignatures() {
    return cachedSignatures;
  }

  public void cacheSignatures(Signatures signatures) {
    cachedSignatures = signatures;
  }

  public int type() {
    return type;
  }

  /** Returns the configured TTL, which is an upper bound for a live set. */
  public long ttlSeconds() {
    return ttlSeconds;
  }

  /** Returns whether the set's validity is limited by its owner's {@code AnswerTtl}. */
  public boolean isLive() {
    return live;
  }

  public int size() {
    return records.length;
  }

  public EncodedRecord record(int i) {
    return records[i];
  }

  public boolean isReadableBy(QuerySource client) {
    return readers == null || readers.contains(client);
  }

  /** Returns whether the set has an access list. */
  public boolean isRestricted() {
    return readers != null;
  }

  /** Returns the ordering by client network, or null if there is none. */
  public @Nullable ProximityOrder proximityOrder() {
    return proximityOrder;
  }

  /** Returns whether the record order is rotated to spread load (RFC 1794). */
  public boolean isRoundRobin() {
    return type == Type.A || type == Type.AAAA;
  }

  /** Opaque signature data that a signer caches on a record set. */
  public interface Signatures {}
}
