package dev.mpp.dns.zone;

import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.LookupName;
import dev.mpp.dns.record.NameIndex;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.record.RecordSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Type;

/** An immutable zone, validated by {@link ZoneBuilder} and indexed for lookups. */
public final class Zone {

  private final RecordSet soa;
  private final long negativeTtlSeconds;
  private final Map<DnsName, OwnerRecords> owners;
  private final Map<DnsName, Delegation> delegations;
  private final List<RecordSet> occludedSets;
  private final NameIndex<OwnerRecords> index;
  private final NameIndex<Delegation> cuts;
  private final NameIndex<OwnerRecords> wildcards;
  private final NameIndex<RecordSet> dnameIndex;
  private final Signer.@Nullable SigningData signing;

  /**
   * Indexes the records.
   *
   * @param authoritative all names except those below a zone cut
   * @param occludedSets records at or below cuts, kept for transfers
   * @param childApexes the apexes of child zones that are also served here
   */
  Zone(
      RecordSet soa,
      Map<DnsName, OwnerRecords> authoritative,
      Map<DnsName, Delegation> delegations,
      List<RecordSet> occludedSets,
      Set<DnsName> childApexes,
      @Nullable Signer signer) {
    Map<DnsName, OwnerRecords> all = new HashMap<>(authoritative);
    Map<DnsName, OwnerRecords> byEncloser = new HashMap<>();
    Map<DnsName, RecordSet> dnames = new HashMap<>();
    authoritative.forEach(
        (name, owner) -> {
          for (DnsName ancestor = name;
              ancestor != null && !ancestor.equals(soa.owner());
              ancestor = ancestor.parent()) {
            OwnerRecords ancestorRecords =
                all.computeIfAbsent(ancestor, n -> OwnerRecords.EMPTY_NON_TERMINAL);
            if (ancestor.isWildcard()) {
              byEncloser.put(Objects.requireNonNull(ancestor.parent()), ancestorRecords);
            }
          }
          RecordSet dname = owner.find(Type.DNAME);
          if (dname != null) {
            dnames.put(name, dname);
          }
        });
    this.soa = soa;
    this.negativeTtlSeconds = Math.min(soa.ttlSeconds(), soa.data().getFirst().minimum());
    this.owners = Map.copyOf(all);
    this.delegations = Map.copyOf(delegations);
    this.occludedSets = List.copyOf(occludedSets);
    this.index = new NameIndex<>(all);
    this.cuts = new NameIndex<>(delegations);
    this.wildcards = new NameIndex<>(byEncloser);
    this.dnameIndex = new NameIndex<>(dnames);
    this.signing = signer == null ? null : signer.sign(this, childApexes);
  }

  /** Copies a zone whose owners differ only in their deadlines. */
  private Zone(Zone zone, Map<DnsName, OwnerRecords> owners) {
    this.soa = zone.soa;
    this.negativeTtlSeconds = zone.negativeTtlSeconds;
    this.owners = Collections.unmodifiableMap(owners);
    this.delegations = zone.delegations;
    this.occludedSets = zone.occludedSets;
    this.index = new NameIndex<>(owners);
    this.cuts = zone.cuts;
    this.wildcards = zone.wildcards;
    this.dnameIndex = zone.dnameIndex;
    this.signing = zone.signing;
  }

  /**
   * Returns a copy in which live names have new deadlines. The copy shares the encoded records and
   * signatures, so it costs much less than building the zone.
   *
   * @param deadlines entries for names that are absent, static or unknown are ignored
   */
  public Zone withDeadlines(Map<DnsName, AnswerTtl.Lease> deadlines) {
    Map<DnsName, OwnerRecords> renewed = new HashMap<>(owners);
    deadlines.forEach(
        (name, lease) ->
            renewed.computeIfPresent(name, (_, records) -> records.withDeadlines(lease)));
    return new Zone(this, renewed);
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
   * Returns a copy that serves DNSSEC signatures on request.
   *
   * @throws IllegalArgumentException if the zone has record types reserved for the signer, or a TTL
   *     too long for key rollovers
   */
  public Zone signedBy(Signer signer) {
    return new Zone(soa, owners, delegations, occludedSets, Set.of(), signer);
  }

  /**
   * Returns a copy in which the apexes of child zones from the same table exist as empty
   * non-terminals.
   */
  Zone withChildZones(Collection<DnsName> apexes) {

    Map<DnsName, OwnerRecords> extendedOwners = new LinkedHashMap<>(owners);
    for (DnsName childApex : apexes) {
      for (DnsName owned : owners.keySet()) {
        if (owned.isAtOrBelow(childApex)
            && owners.get(owned) != OwnerRecords.EMPTY_NON_TERMINAL
            && !delegations.containsKey(owned)) {
          throw new IllegalArgumentException(
              owned + " is given in zone " + apex() + " but belongs to zone " + childApex);
        }
      }
      extendedOwners.put(childApex, OwnerRecords.EMPTY_NON_TERMINAL);
    }
    Signer signer = signing == null ? null : signing.signer();
    return new Zone(soa, extendedOwners, delegations, occludedSets, Set.copyOf(apexes), signer);
  }

  public Map<DnsName, OwnerRecords> owners() {
    return owners;
  }

  /** The sets of all owners. */
  public List<RecordSet> sets() {
    return owners.values().stream().flatMap(owner -> owner.sets().stream()).toList();
  }

  /** Returns the records stored under exactly this name, or null. */
  public @Nullable OwnerRecords findOwner(LookupName name) {
    return index.find(name, 0);
  }

  /**
   * Returns the wildcard at the closest encloser of a nonexistent name (RFC 4592 section 3.3.1), or
   * null.
   */
  public @Nullable OwnerRecords findWildcard(LookupName name) {
    for (int suffix = 1; !wildcards.isEmpty() && suffix < name.suffixCount(); suffix++) {
      if (index.find(name, suffix) != null) {
        return wildcards.find(name, suffix);
      }
    }
    return null;
  }

  /** The DNAME record above a name, or null. */
  public @Nullable RecordSet findDname(LookupName name) {
    return dnameIndex.findLongestSuffix(name, 1); // there is nothing below a DNAME
  }

  /** Returns the delegation at or above the name, or null if this zone is authoritative for it. */
  public @Nullable Delegation findDelegation(LookupName name) {
    return cuts.findLongestSuffix(name, 0); // there is no cut below a cut
  }

  /** Returns the SOA serial, from 0 to 2^32-1. */
  public long serial() {
    return soa.data().getFirst().serial();
  }

  public RecordSet soa() {
    return soa;
  }

  public Map<DnsName, Delegation> delegations() {
    return delegations;
  }

  /** Returns the records at or below zone cuts: glue, and records that are only transferred. */
  public List<RecordSet> occludedSets() {
    return occludedSets;
  }

  /** Returns the signing data, or null if the zone is unsigned. */
  public Signer.@Nullable SigningData signing() {
    return signing;
  }

  public long negativeTtlSeconds() {
    return negativeTtlSeconds;
  }
}
