package dev.mpp.dns.record;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.DNSOutput;
import org.xbill.DNS.NSECRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/**
 * The data of one record in wire form, its names written out. Immutable; two are equal if their
 * {@link #canonical} forms are. Factories throw {@link IllegalArgumentException}.
 */
public final class Rdata {
  /** What the responder itself reads, so that it cannot be any octets. */
  private static final Set<Integer> READ_HERE =
      Set.of(Type.A, Type.NS, Type.CNAME, Type.SOA, Type.AAAA, Type.SRV, Type.DNAME);

  /** Of a SOA: serial, refresh, retry, expire and minimum follow its names. */
  private static final int SOA_TAIL = 20;

  private final int type;
  private final byte[] data;
  private final byte[] canonical;

  private Rdata(int type, byte[] data) {
    Wire.requireU16("type", type);
    Wire.requireU16("data length", data.length);
    if (type == Type.TXT && data.length == 0) {
      throw new IllegalArgumentException("TXT needs at least one string");
    }
    this.type = type;
    this.data = data;
    int names = namesAt();
    this.canonical = names < data.length ? data.clone() : data;
    // Length octets are at most 63, which is no letter: they may be lowered with the labels.
    for (int i = names; i < data.length - (type == Type.SOA ? SOA_TAIL : 0); i++) {
      canonical[i] = DnsName.toLower(data[i]);
    }
  }

  /** What dnsjava has read or made. */
  public static Rdata of(Record record) {
    byte[] wire = record.toWire(Section.ANSWER);
    int start = record.getName().length() + EncodedRecord.RDATA;
    return new Rdata(record.getType(), Arrays.copyOfRange(wire, start, wire.length));
  }

  /**
   * Raw octets (RFC 3597), which are copied.
   *
   * @param type not a meta type, and none that has a factory here but TXT and NSEC
   */
  public static Rdata opaque(int type, byte[] data) {
    if (isMeta(type) || READ_HERE.contains(type)) {
      throw new IllegalArgumentException(Type.string(type) + " cannot be opaque data");
    }
    return new Rdata(type, data.clone());
  }

  /** Whether the number is a pseudo record or a question-only type (RFC 6895 section 3.1). */
  public static boolean isMeta(int type) {
    return type == 0 || type == Type.OPT || (type >= 128 && type <= 255);
  }

  /** A or AAAA, whichever the address is. */
  public static Rdata address(InetAddress address) {
    return new Rdata(address instanceof Inet4Address ? Type.A : Type.AAAA, address.getAddress());
  }

  /** The same from a literal; a host name is refused, never resolved. */
  public static Rdata address(String literal) {
    return address(InetAddress.ofLiteral(literal));
  }

  /** Below a zone's apex it delegates what lies there. */
  public static Rdata ns(DnsName host) {
    return new Rdata(Type.NS, host.wire());
  }

  /** Alone at its name, and static. */
  public static Rdata cname(DnsName target) {
    return new Rdata(Type.CNAME, target.wire());
  }

  /** Names below its own are answered as if they lay below the target (RFC 6672). */
  public static Rdata dname(DnsName target) {
    return new Rdata(Type.DNAME, target.wire());
  }

  /** One string or more, each at most 255 octets in UTF-8. */
  public static Rdata txt(String... strings) {
    DNSOutput out = new DNSOutput();
    for (String s : strings) {
      byte[] octets = s.getBytes(StandardCharsets.UTF_8);
      if (octets.length > 255) {
        throw new IllegalArgumentException("TXT string longer than 255 octets: " + s);
      }
      out.writeCountedString(octets);
    }
    return new Rdata(Type.TXT, out.toByteArray());
  }

  /** RFC 2782; priority, weight and port are 0 to 65535. */
  public static Rdata srv(int priority, int weight, int port, DnsName target) {
    return of(new SRVRecord(Name.root, DClass.IN, 0, priority, weight, port, target.toName()));
  }

  /**
   * RFC 1035 section 3.3.13; numbers are 0 to 2^32-1, times in seconds. Given when a zone is
   * started, never among other records.
   *
   * @param host the primary server
   * @param admin the mailbox of who is responsible, its first label before the {@code @}
   * @param minimum the TTL of negative answers (RFC 2308 section 4)
   */
  public static Rdata soa(
      DnsName host,
      DnsName admin,
      long serial,
      long refresh,
      long retry,
      long expire,
      long minimum) {
    DNSOutput out = new DNSOutput();
    out.writeByteArray(host.wire());
    out.writeByteArray(admin.wire());
    LongStream.of(serial, refresh, retry, expire, minimum).forEach(out::writeU32);
    return new Rdata(Type.SOA, out.toByteArray());
  }

  /** The next name of a zone, and the types at this one (RFC 4034 section 4). */
  public static Rdata nsec(DnsName next, Collection<Integer> types) {
    int[] all = types.stream().mapToInt(Integer::intValue).toArray();
    return of(new NSECRecord(Name.root, DClass.IN, 0, next.toName().canonicalize(), all));
  }

  /** The number of its type, as in {@link Type}. */
  public int type() {
    return type;
  }

  public byte[] octets() {
    return data.clone();
  }

  /** As it is signed, its names in lower case (RFC 4034 section 6.2). */
  public byte[] canonical() {
    return canonical.clone();
  }

  /**
   * Where the names begin, of the types that RFC 4034 section 6.2 lists; the end for others. NSEC
   * is not one (RFC 6840 section 5.1), and HINFO has no names.
   */
  private int namesAt() {
    return switch (type) {
      case Type.NS, Type.CNAME, Type.DNAME, Type.SOA, Type.PTR, Type.RP -> 0;
      case Type.MD, Type.MF, Type.MB, Type.MG, Type.MR, Type.MINFO -> 0;
      case Type.MX, Type.AFSDB, Type.RT, Type.PX, Type.KX -> 2;
      case Type.SRV -> 6;
      case Type.NAPTR -> {
        int at = 4;
        for (int strings = 0; strings < 3 && at < data.length; strings++) {
          at += 1 + (data[at] & 0xff);
        }
        yield at;
      }
      default -> data.length;
    };
  }

  /** The name that NS, CNAME or DNAME lead to; only of those. */
  public DnsName target() {
    return DnsName.ofWire(data);
  }

  /** Only of a SOA, as the next two. */
  public long serial() {
    return Wire.u32(data, data.length - SOA_TAIL);
  }

  public long minimum() {
    return Wire.u32(data, data.length - 4);
  }

  /** With another serial, modulo 2^32 (RFC 1982). */
  public Rdata withSerial(long serial) {
    byte[] other = data.clone();
    Wire.putU32(other, other.length - SOA_TAIL, serial);
    return new Rdata(type, other);
  }

  @Override
  public boolean equals(@Nullable Object o) {
    return o instanceof Rdata other
        && type == other.type
        && Arrays.equals(canonical, other.canonical);
  }

  @Override
  public int hashCode() {
    return 31 * type + Arrays.hashCode(canonical);
  }

  @Override
  public String toString() {
    return Type.string(type) + "[" + data.length + " octets]";
  }
}
