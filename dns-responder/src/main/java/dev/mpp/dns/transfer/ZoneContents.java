package dev.mpp.dns.transfer;

import dev.mpp.dns.dnssec.Denial;
import dev.mpp.dns.dnssec.KeyRing;
import dev.mpp.dns.dnssec.SignedZone;
import dev.mpp.dns.dnssec.ZoneSigner;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.EncodedRecord;
import dev.mpp.dns.record.RecordSet;
import dev.mpp.dns.zone.Zone;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Name;
import org.xbill.DNS.Type;

/**
 * All records of a zone at one instant, for secondaries. Immutable.
 *
 * @param soa also the first and the last record of a transfer
 * @param lines the others
 * @param signed whether there are signatures among them, which are others at every server
 */
record ZoneContents(DnsName apex, long serial, Line soa, SequencedSet<Line> lines, boolean signed) {

  /** One record. Two are equal if a secondary could not tell them apart. */
  record Line(DnsName owner, long ttl, EncodedRecord data) {}

  /**
   * @throws IllegalArgumentException if the zone is signed and cannot be copied so
   */
  static ZoneContents of(Zone zone) {
    SignedZone signing = SignedZone.of(zone);
    return new ZoneContents(
        zone.apex(),
        zone.serial(),
        new Line(zone.apex(), zone.soa().ttl(), zone.soa().record(0)),
        signing == null ? unsigned(zone) : signed(zone, signing),
        signing != null);
  }

  private static SequencedSet<Line> unsigned(Zone zone) {
    SequencedSet<Line> lines = new LinkedHashSet<>();
    for (RecordSet set : zone.sets()) {
      if (set.type() != Type.SOA && !set.live() && !set.restricted()) {
        add(lines, set);
      }
    }
    zone.delegations().values().forEach(cut -> add(lines, cut.nameServers()));
    zone.hidden().forEach(set -> add(lines, set));
    return lines;
  }

  /**
   * A signed zone as other name servers serve it: they cannot sign, so every signature and every
   * denial they may need is in it.
   *
   * <pre>
   * record sets, DS                  and their RRSIG
   * DNSKEY, CDS, CDNSKEY             as at our own servers
   * NS at a cut, glue, what is       unsigned: the child's (RFC 4035 section 2.2)
   *   hidden below a cut
   * NSEC                             one chain through every name with records, cuts included, glue
   *                                  and names below cuts excluded (RFC 4035 section 2.3)
   * </pre>
   *
   * Our own servers deny with records of their own for each name ({@link Denial}), under the same
   * keys. Resolvers may conclude from the chain that a name or type does not exist and ask nobody
   * (RFC 8198), so the chain must know every name and type that our servers answer: a zone with
   * records that a copy would leave out has no signed copy.
   *
   * <p>Signs what is not signed yet, which takes its time.
   */
  private static SequencedSet<Line> signed(Zone zone, SignedZone signing) {
    signing.requireCopyable();
    ZoneSigner signer = signing.signer();
    while (true) {
      KeyRing.Stage stage = signer.stage();
      SequencedSet<Line> lines = unsigned(zone);
      List<RecordSet> made = new ArrayList<>(signing.keySets());
      made.addAll(chain(zone, made));
      made.forEach(set -> add(lines, set));
      for (RecordSet set : Stream.concat(zone.sets().stream(), made.stream()).toList()) {
        signer.lasting(set).forEach(s -> lines.add(new Line(set.owner(), set.ttl(), s)));
      }
      if (signer.stage().equals(stage)) {
        return lines; // else half of it may be signed with keys that the other half does not have
      }
    }
  }

  /** Names in the order of RFC 4034 section 6.1; behind the last comes the first, the apex. */
  private static List<RecordSet> chain(Zone zone, List<RecordSet> keys) {
    List<RecordSet> sets = new ArrayList<>(zone.sets());
    sets.addAll(keys);
    zone.delegations().values().forEach(cut -> sets.add(cut.nameServers()));
    TreeMap<Name, List<Integer>> types = new TreeMap<>();
    sets.forEach(
        s -> types.computeIfAbsent(s.owner().toName(), n -> new ArrayList<>()).add(s.type()));
    List<RecordSet> chain = new ArrayList<>();
    types.forEach(
        (name, there) -> {
          DnsName next =
              DnsName.of(Objects.requireNonNullElse(types.higherKey(name), types.firstKey()));
          chain.add(Denial.between(DnsName.of(name), next, there, zone.negativeTtl(), zone.apex()));
        });
    return chain;
  }

  private static void add(SequencedSet<Line> lines, RecordSet set) {
    for (int i = 0; i < set.size(); i++) {
      lines.add(new Line(set.owner(), set.ttl(), set.record(i)));
    }
  }

  /** What a whole transfer carries, in order (RFC 5936 section 2.2). */
  List<Line> whole() {
    List<Line> all = new ArrayList<>(lines.size() + 2);
    all.add(soa);
    all.addAll(lines);
    all.add(soa);
    return all;
  }

  /**
   * What an incremental transfer from {@code old} carries, in order (RFC 1995 section 4), as one
   * step; null where the whole zone is no longer, and for a signed zone: whoever has that serial
   * may have it from another site, with other signatures (ECDSA makes new ones each time), and
   * could not take those away that this site would name.
   */
  @Nullable List<Line> since(ZoneContents old) {
    if (signed || old.signed) {
      return null;
    }
    List<Line> all = new ArrayList<>();
    all.add(soa);
    all.add(old.soa);
    old.lines.stream().filter(line -> !lines.contains(line)).forEach(all::add);
    all.add(soa);
    lines.stream().filter(line -> !old.lines.contains(line)).forEach(all::add);
    all.add(soa);
    return all.size() > lines.size() + 2 ? null : all;
  }
}
