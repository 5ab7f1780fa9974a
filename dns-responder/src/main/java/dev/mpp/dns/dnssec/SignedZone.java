package dev.mpp.dns.dnssec;

import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.LookupName;
import dev.mpp.dns.record.NameIndex;
import dev.mpp.dns.record.RecordSet;
import dev.mpp.dns.zone.Owner;
import dev.mpp.dns.zone.Signer;
import dev.mpp.dns.zone.Zone;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Type;

/** What a zone needs besides its records so that its answers can be signed. Immutable. */
public final class SignedZone implements Signer.Signed {
  /** Beside {@link #OF_KEYS}; SIG and NXT are what RRSIG and NSEC replaced. */
  private static final Set<Integer> MADE_BY_SIGNER =
      Set.of(Type.SIG, Type.NXT, Type.RRSIG, Type.NSEC, Type.NSEC3, Type.NSEC3PARAM);

  /** The sets at the apex that follow from the keys, and that the key signers sign. */
  static final List<Integer> OF_KEYS = List.of(Type.DNSKEY, Type.CDS, Type.CDNSKEY);

  private final ZoneSigner signer;
  private final Zone zone;
  private final Map<DnsName, RecordSet> all;
  private final NameIndex<RecordSet> denials;
  private final NameIndex<RecordSet> cuts;
  private final Set<DnsName> below;

  /**
   * @param below apexes of other zones of ours below this one; cuts, whether NS records say so here
   *     or not
   * @throws IllegalArgumentException if the zone cannot be signed
   */
  SignedZone(ZoneSigner signer, Zone zone, Set<DnsName> below) {
    if (!signer.zone().equals(zone.apex())) {
      throw new IllegalArgumentException(
          "zone " + zone.apex() + " cannot be signed with the keys of " + signer.zone());
    }
    this.signer = signer;
    this.zone = zone;
    this.below = Set.copyOf(below);
    this.all = new LinkedHashMap<>();
    Map<DnsName, RecordSet> proofs = new HashMap<>();
    for (Map.Entry<DnsName, Owner> entry : zone.owners().entrySet()) {
      DnsName name = entry.getKey();
      List<Integer> types = new ArrayList<>(name.equals(zone.apex()) ? OF_KEYS : List.of());
      for (RecordSet set : entry.getValue().sets()) {
        requireSignable(name, set);
        types.add(set.type());
      }
      if (zone.delegations().containsKey(name) || below.contains(name)) {
        RecordSet ds = entry.getValue().find(Type.DS);
        RecordSet denial = Denial.cut(name, ds != null, zone.negativeTtl(), zone.apex());
        all.put(name, denial);
        proofs.put(name, ds == null ? denial : ds);
      } else {
        all.put(name, Denial.existing(name, types, zone.negativeTtl(), zone.apex()));
      }
    }
    this.denials = new NameIndex<>(all);
    this.cuts = new NameIndex<>(proofs);
  }

  private static void requireSignable(DnsName name, RecordSet set) {
    if (MADE_BY_SIGNER.contains(set.type()) || OF_KEYS.contains(set.type())) {
      throw new IllegalArgumentException(
          "%s has a record of type %s, which is made while the zone is signed; remove it"
              .formatted(name, Type.string(set.type())));
    }
    if (set.ttl() > KeyRing.MAX_TTL) {
      throw new IllegalArgumentException(
          "%s: TTL %s is longer than a day, and keys are rolled by that; shorten it to 86400 or less"
              .formatted(name, set.ttl()));
    }
  }

  /**
   * Refuses what other servers would deny, as they do not get it.
   *
   * @throws IllegalArgumentException with the record or zone that is in the way
   */
  public void requireCopyable() {
    for (DnsName apex : below) {
      if (!zone.delegations().containsKey(apex)) {
        throw new IllegalArgumentException(
            ("zone %s has no NS records for %s, which is served here too: secondaries would"
                    + " deny it, signed; add them")
                .formatted(zone.apex(), apex));
      }
    }
    for (RecordSet set : zone.sets()) {
      if (set.live() || set.restricted()) {
        throw new IllegalArgumentException(
            ("%s has records of type %s that are live or for some readers only: secondaries"
                    + " would deny it, signed")
                .formatted(set.owner(), Type.string(set.type())));
      }
    }
  }

  /** What is signed of a zone, or null. */
  public static @Nullable SignedZone of(Zone zone) {
    return zone.signing() instanceof SignedZone signed ? signed : null;
  }

  @Override
  public ZoneSigner signer() {
    return signer;
  }

  public RecordSet soa() {
    return zone.soa();
  }

  public long negativeTtl() {
    return zone.negativeTtl();
  }

  /** The NSEC record of a name that exists; null for one that does not. */
  public @Nullable RecordSet denial(LookupName name) {
    return denials.find(name, 0);
  }

  /** What a referral says of the child's keys: its DS set, or that there is none. */
  public @Nullable RecordSet proof(LookupName name) {
    return cuts.enclosing(name, 0);
  }

  /** A set at the apex that follows from the keys; null for other types. */
  public @Nullable RecordSet ofKeys(int type) {
    return signer.keys(type);
  }

  /** Everything that can be asked for. */
  Stream<RecordSet> sets() {
    return Stream.of(keySets(), zone.sets(), all.values(), List.of(zone.soa()))
        .flatMap(Collection::stream);
  }

  /** All that follow from the keys, as of now. */
  public List<RecordSet> keySets() {
    return OF_KEYS.stream().flatMap(type -> Stream.ofNullable(ofKeys(type))).toList();
  }
}
