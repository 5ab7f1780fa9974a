package dev.mpp.dns.record;

import dev.mpp.dns.zone.AnswerTtl;
import dev.mpp.dns.zone.Signer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Type;

/** All records of one type at one name, ready to be written. */
public final class RecordSet {
  /** Larger sets would not fit a message behind a chain of aliases, nor any sane resolver. */
  private static final int MAX_OCTETS = 16_384;

  private static final int OWNER_POINTER = 2;

  private final int type;
  private final long ttl;
  private final boolean live;
  private final EncodedRecord[] records;
  private final @Nullable AccessList readers;
  private final @Nullable Nearness nearness;
  private final DnsName owner;
  private final List<Rdata> data;
  private final DnsName target;
  private volatile @Nullable Signatures signed;

  /** A set for everybody, in no order. */
  public static RecordSet of(DnsName owner, int type, long ttl, List<Rdata> data, DnsName apex) {
    return new RecordSet(owner, type, ttl, false, data, apex, null, List.of());
  }

  /**
   * @param data of that type
   * @param apex of the zone
   * @param readers who may see it; null for everybody
   * @param near which addresses come first for whom
   */
  public RecordSet(
      DnsName owner,
      int type,
      long ttl,
      boolean live,
      List<Rdata> data,
      DnsName apex,
      @Nullable AccessList readers,
      List<Near> near) {
    this.owner = owner;
    this.data = List.copyOf(data);
    this.type = type;
    this.ttl = ttl;
    this.live = live;
    this.target = type == Type.CNAME || type == Type.DNAME ? data.getFirst().target() : owner;
    this.records = data.stream().map(d -> EncodedRecord.of(d, apex)).toArray(EncodedRecord[]::new);
    this.readers = readers;
    this.nearness = near.isEmpty() || !rotates() ? null : new Nearness(near, this.data);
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

  /** Its signatures, if somebody asked for them or foresaw it; see {@link Signer}. */
  public @Nullable Signatures signed() {
    return signed;
  }

  public void signed(Signatures signatures) {
    signed = signatures;
  }

  public int type() {
    return type;
  }

  /** Configured seconds; for a live set the upper bound. */
  public long ttl() {
    return ttl;
  }

  /** Whether the set is believed only as long as its owner's {@link AnswerTtl} says. */
  public boolean live() {
    return live;
  }

  public int size() {
    return records.length;
  }

  public EncodedRecord record(int i) {
    return records[i];
  }

  /** Whether the client may see it. */
  public boolean readable(Client client) {
    return readers == null || readers.contains(client);
  }

  /** Whether only some clients may see it. */
  public boolean restricted() {
    return readers != null;
  }

  /** Which records come first for whom, or null. */
  public @Nullable Nearness nearness() {
    return nearness;
  }

  /** Whether order carries no meaning to a server but spreads clients (RFC 1794). */
  public boolean rotates() {
    return type == Type.A || type == Type.AAAA;
  }

  /** What a signer keeps beside a record set. */
  public interface Signatures {}
}
