package dev.mpp.dns.record;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DNSOutput;
import org.xbill.DNS.Type;

/**
 * A record in wire form but for its owner, its TTL, and the place in the message where its zone's
 * apex stands.
 *
 * <p>Every question that is answered ends in the apex of some zone of ours, so a name in the data
 * compresses by pointing at that apex: the offsets to patch are known when the table is built, and
 * answering needs no search for earlier names.
 */
public final class EncodedRecord {
  /** Where the data starts: after type, class, TTL and length. */
  public static final int RDATA = 10;

  private static final int TTL = 4;
  private static final int NO_POINTER = 0;

  private final byte[] body;
  private int firstPointer = NO_POINTER;
  private int secondPointer = NO_POINTER;

  private EncodedRecord(Rdata data, int klass, DnsName apex) {
    DNSOutput out = new DNSOutput();
    out.writeU16(data.type());
    out.writeU16(klass);
    out.writeByteArray(new byte[RDATA - TTL]);
    byte[] octets = data.octets();
    int at = 0;
    // No others are compressed: not those of SRV (RFC 2782) and DNAME (RFC 6672), for one.
    int names =
        switch (data.type()) {
          case Type.SOA -> 2;
          case Type.NS, Type.CNAME -> 1;
          default -> 0;
        };
    for (; names > 0; names--) {
      int start = at;
      while (octets[at] != 0) {
        at += 1 + octets[at];
      }
      compress(out, DnsName.ofWire(Arrays.copyOfRange(octets, start, ++at)), apex);
    }
    out.writeByteArray(octets, at, octets.length - at);
    out.writeU16At(out.current() - RDATA, RDATA - 2);
    body = out.toByteArray();
  }

  private void compress(DNSOutput out, DnsName name, DnsName apex) {
    if (!name.isAtOrBelow(apex)) {
      out.writeByteArray(name.wire());
      return;
    }
    out.writeByteArray(name.prefix(apex));
    if (firstPointer == NO_POINTER) {
      firstPointer = out.current();
    } else {
      secondPointer = out.current();
    }
    out.writeU16(0);
  }

  public static EncodedRecord of(Rdata data, DnsName apex) {
    return new EncodedRecord(data, Wire.CLASS_IN, apex);
  }

  /** Of class CH, with names written out. */
  public static EncodedRecord chaos(Rdata data) {
    return new EncodedRecord(data, Wire.CLASS_CH, DnsName.ROOT);
  }

  public int length() {
    return body.length;
  }

  @Override
  public boolean equals(@Nullable Object o) {
    return o instanceof EncodedRecord other
        && firstPointer == other.firstPointer
        && secondPointer == other.secondPointer
        && Arrays.equals(body, other.body);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(body);
  }

  /** Copies the record to {@code out[at..]}; {@code apexAt} is the apex's offset in the message. */
  public void writeTo(byte[] out, int at, long ttl, int apexAt) {
    System.arraycopy(body, 0, out, at, body.length);
    Wire.putU32(out, at + TTL, ttl);
    if (firstPointer != NO_POINTER) {
      Wire.putU16(out, at + firstPointer, Wire.POINTER | apexAt);
    }
    if (secondPointer != NO_POINTER) {
      Wire.putU16(out, at + secondPointer, Wire.POINTER | apexAt);
    }
  }
}
