package dev.mpp.dns.dnssec;

import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.record.RecordSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.xbill.DNS.DNSOutput;
import org.xbill.DNS.Type;

/**
 * Compact denial of existence (RFC 9824): for every name an NSEC record of its own, which says what
 * types there are and that the next name is the next possible one. No name of the zone is told to
 * who does not know it. Secondaries, which cannot sign, get a chain of the names that there are.
 */
public final class Denial {

  private Denial() {}

  /** Of a name that exists, with these types or none. */
  static RecordSet existing(DnsName name, Collection<Integer> types, long ttl, DnsName apex) {
    return between(name, successor(name, apex), types, ttl, apex);
  }

  /** Of a name that does not exist. */
  static RecordSet absent(DnsName name, long ttl, DnsName apex) {
    return existing(name, List.of(Type.NXNAME), ttl, apex);
  }

  /**
   * Of a zone cut: what lies below it is not denied, so the next name is the next one beside it
   * (RFC 9824 section 3.4).
   */
  static RecordSet cut(DnsName name, boolean signedChild, long ttl, DnsName apex) {
    List<Integer> types = signedChild ? List.of(Type.NS, Type.DS) : List.of(Type.NS);
    return between(name, sibling(name, apex), types, ttl, apex);
  }

  /** Of a name in a chain: between it and {@code next} there is none. */
  public static RecordSet between(
      DnsName name, DnsName next, Collection<Integer> types, long ttl, DnsName apex) {
    List<Integer> all = new ArrayList<>(types);
    all.addAll(List.of(Type.RRSIG, Type.NSEC));
    return RecordSet.of(name, Type.NSEC, ttl, List.of(Rdata.nsec(next, all)), apex);
  }

  /** The name after it in canonical order: below it, or beside it where that would be too long. */
  private static DnsName successor(DnsName name, DnsName apex) {
    return name.length() + 2 > DnsName.MAX_LENGTH ? sibling(name, apex) : below(name, new byte[1]);
  }

  private static DnsName below(DnsName parent, byte[] label) {
    DNSOutput wire = new DNSOutput();
    wire.writeCountedString(label);
    wire.writeByteArray(parent.wire());
    return DnsName.ofWire(wire.toByteArray());
  }

  /**
   * The first possible name behind everything below {@code name}: a zero octet more in its first
   * label, or without room for one the next higher octet (RFC 4471 section 3.1.2).
   */
  private static DnsName sibling(DnsName name, DnsName apex) {
    DnsName parent = name.parent();
    if (parent == null || name.equals(apex)) {
      return apex; // behind the last name comes the first
    }
    byte[] wire = name.lowerWire();
    byte[] label = Arrays.copyOfRange(wire, 1, 1 + wire[0]);
    if (label.length < DnsName.MAX_LABEL && wire.length < DnsName.MAX_LENGTH) {
      return below(parent, Arrays.copyOf(label, label.length + 1));
    }
    for (int last = label.length - 1; last >= 0; last--) {
      if (label[last] != (byte) 0xff) {
        // Capitals count as small letters in this order: the next one after @ is [.
        label[last] = (byte) (label[last] == '@' ? '[' : label[last] + 1);
        return below(parent, Arrays.copyOf(label, last + 1));
      }
    }
    return sibling(parent, apex); // nothing is behind such a label but what is behind its parent
  }
}
