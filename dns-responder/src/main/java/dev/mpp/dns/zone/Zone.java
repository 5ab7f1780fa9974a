package dev.mpp.dns.zone;

import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.LookupName;
import dev.mpp.dns.record.NameIndex;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.record.RecordSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Type;

/** One zone, immutable: what {@link ZoneBuilder} checked, indexed for answering. */
public final class Zone {

  private final RecordSet soa;
  private final long negativeTtl;
  private final Map<DnsName, Owner> owners;
  private final Map<DnsName, Delegation> delegations;
  private final List<RecordSet> hidden;
  private final NameIndex<Owner> index;
  private final NameIndex<Delegation> cuts;
  private final NameIndex<Owner> wildcards;
  private final NameIndex<RecordSet> redirections;
  private final Signer.@Nullable Signed signing;

  /**
   * @param answered everything that this zone answers, names below a cut excluded
   * @param hidden what lies at or below cuts, for secondaries
   * @param below apexes of other zones of ours below this one
   */
  Zone(
      RecordSet soa,
      Map<DnsName, Owner> answered,
      Map<DnsName, Delegation> delegations,
      List<RecordSet> hidden,
      Set<DnsName> below,
      @Nullable Signer signer) {
    Map<DnsName, Owner> all = new HashMap<>(answered);
    Map<DnsName, Owner> byEncloser = new HashMap<>();
    Map<DnsName, RecordSet> dnames = new HashMap<>();
    answered.forEach(
        (name, owner) -> {
          for (DnsName up = name; up != null && !up.equals(soa.owner()); up = up.parent()) {
            Owner there = all.computeIfAbsent(up, n -> Owner.EMPTY_NON_TERMINAL);
            if (up.isWildcard()) {
              byEncloser.put(Objects.requireNonNull(up.parent()), there);
            }
          }
          RecordSet dname = owner.find(Type.DNAME);
          if (dname != null) {
            dnames.put(name, dname);
          }
        });
    this.soa = soa;
    this.negativeTtl = Math.min(soa.ttl(), soa.data().getFirst().minimum());
    this.owners = Map.copyOf(all);
    this.delegations = Map.copyOf(delegations);
    this.hidden = List.copyOf(hidden);
    this.index = new NameIndex<>(all);
    this.cuts = new NameIndex<>(delegations);
    this.wildcards = new NameIndex<>(byEncloser);
    this.redirections = new NameIndex<>(dnames);
    this.signing = signer == null ? null : signer.sign(this, below);
  }

  /**
   * Starts a zone.
   *
   * @param apex the zone's name, as for {@link DnsName#of}
   * @param soaTtlSeconds TTL of the SOA record, 0 to 2^31-1; negative answers use the smaller of it
   *     and {@link Rdata#minimum} (RFC 2308 section 3)
   */
  public static ZoneBuilder builder(String apex, long soaTtlSeconds, Rdata soa) {
    return new ZoneBuilder(DnsName.of(apex), soaTtlSeconds, soa);
  }

  /** The zone's name. */
  public DnsName apex() {
    return soa.owner();
  }

  /**
   * The same zone with signed answers for who asks for them.
   *
   * @throws IllegalArgumentException if it has records that only the signer may make, or a TTL that
   *     would outlive a roll of keys
   */
  public Zone signedBy(Signer signer) {
    return new Zone(soa, owners, delegations, hidden, Set.of(), signer);
  }

  /** The same zone, knowing that {@code apexes} below it exist elsewhere in the table. */
  Zone above(Collection<DnsName> apexes) {

    Map<DnsName, Owner> more = new LinkedHashMap<>(owners);
    for (DnsName below : apexes) {
      for (DnsName owned : owners.keySet()) {
        if (owned.isAtOrBelow(below)
            && owners.get(owned) != Owner.EMPTY_NON_TERMINAL
            && !delegations.containsKey(owned)) {
          throw new IllegalArgumentException(
              owned + " is given in zone " + apex() + " but belongs to zone " + below);
        }
      }
      more.put(below, Owner.EMPTY_NON_TERMINAL);
    }
    Signer signer = signing == null ? null : signing.signer();
    return new Zone(soa, more, delegations, hidden, Set.copyOf(apexes), signer);
  }

  public Map<DnsName, Owner> owners() {
    return owners;
  }

  /** The sets of all owners. */
  public List<RecordSet> sets() {
    return owners.values().stream().flatMap(owner -> owner.sets().stream()).toList();
  }

  public @Nullable Owner owner(LookupName name) {
    return index.find(name, 0);
  }

  /**
   * What answers for a name that does not exist: the wildcard at its closest encloser (RFC 4592
   * section 3.3.1), or null if there is none.
   */
  public @Nullable Owner wildcard(LookupName name) {
    for (int suffix = 1; !wildcards.isEmpty() && suffix < name.suffixes(); suffix++) {
      if (index.find(name, suffix) != null) {
        return wildcards.find(name, suffix);
      }
    }
    return null;
  }

  /** The DNAME record above a name, or null. */
  public @Nullable RecordSet redirection(LookupName name) {
    return redirections.enclosing(name, 1); // there is nothing below a DNAME
  }

  /** The cut at or above a name, or null: what lies there is not this zone's to answer. */
  public @Nullable Delegation delegation(LookupName name) {
    return cuts.enclosing(name, 0); // there is no cut below a cut
  }

  /** 0 to 2^32-1. */
  public long serial() {
    return soa.data().getFirst().serial();
  }

  public RecordSet soa() {
    return soa;
  }

  public Map<DnsName, Delegation> delegations() {
    return delegations;
  }

  /** What lies at or below cuts: glue, and what only secondaries get. */
  public List<RecordSet> hidden() {
    return hidden;
  }

  /** What is signed of it, or null. */
  public Signer.@Nullable Signed signing() {
    return signing;
  }

  public long negativeTtl() {
    return negativeTtl;
  }
}
