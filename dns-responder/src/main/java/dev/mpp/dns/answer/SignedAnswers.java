package dev.mpp.dns.answer;

import dev.mpp.dns.dnssec.SignedZone;
import dev.mpp.dns.record.EncodedRecord;
import dev.mpp.dns.record.LookupName;
import dev.mpp.dns.record.RecordSet;
import dev.mpp.dns.zone.Owner;
import dev.mpp.dns.zone.Zone;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Type;

/**
 * What DNSSEC adds to the answers of one engine. Everything here is skipped for who did not ask
 * with DO, or asked for a zone that nobody signs.
 *
 * <pre>
 * answers                signatures behind each record set
 * no such type           SOA and the name's own NSEC, signed (RFC 9824 section 3.2)
 * no such name           the same with NXNAME and NOERROR; NXDOMAIN for who says CO (section 5.1)
 * too many such names    SERVFAIL
 * by a wildcard          signed for the very name, as if it existed: no proof is needed that it
 *                        does not; within the budget of names that do not exist
 * referral               DS, or the NSEC that says there is none, signed (RFC 4035 section 3.1.4)
 * DNSKEY CDS CDNSKEY     at the apex, with or without DO
 * NSEC asked for         the name's own; RRSIG: that of one set (RFC 8482 in spirit)
 * clock cannot be right  SERVFAIL
 * </pre>
 *
 * AD and CD stay clear (RFC 4035 section 3.1.6). Mutable scratch of one thread.
 */
final class SignedAnswers {
  /** How a denial went. */
  enum Outcome {
    NOT_WANTED,
    WRITTEN,
    TOO_LONG,
    TOO_MANY
  }

  private final WireQuery query;
  private @Nullable SignedZone zone;
  private long nowNanos;
  private @Nullable Owner wildcard;
  private @Nullable LookupName expanded;
  private DnsCounters.@Nullable Event trouble;

  SignedAnswers(WireQuery query) {
    this.query = query;
  }

  /** Forgets the query before. */
  void begin() {
    zone = null;
    wildcard = null;
    trouble = null;
  }

  DnsCounters.@Nullable Event trouble() {
    return trouble;
  }

  /**
   * What follows is of that zone.
   *
   * @return false if it cannot be signed at present
   */
  boolean enter(Zone entered, long now, Response out) {
    SignedZone signing = SignedZone.of(entered);
    wildcard = null;
    if (signing == null || !query.dnssecOk()) {
      zone = null;
      return true;
    }
    zone = signing;
    nowNanos = now;
    if (query.compactOk()) {
      out.compactOk();
    }
    return ready(signing);
  }

  /** What follows is told of a name that does not exist, from the records of a wildcard. */
  void expand(Owner from, LookupName name) {
    wildcard = from;
    expanded = name;
  }

  private boolean ready(SignedZone signing) {
    if (signing.signer().ready()) {
      return true;
    }
    trouble = DnsCounters.Event.CLOCK_WRONG;
    return false;
  }

  /** A set at a name that exists and does not come from the table; null if there is none. */
  @Nullable RecordSet made(Zone of, LookupName name) {
    SignedZone signing = SignedZone.of(of);
    if (signing == null) {
      return null;
    }
    if (query.type() == Type.NSEC) {
      return denial(signing, name);
    }
    return name.length() == of.apex().length() ? signing.ofKeys(query.type()) : null;
  }

  /** The NSEC record of a name that does not exist, if that is what was asked for, or null. */
  @Nullable RecordSet absent(LookupName name) {
    return zone == null || query.type() != Type.NSEC
        ? null
        : zone.signer().absent(name, zone.negativeTtl(), nowNanos);
  }

  /**
   * Answers a query for RRSIG with the signatures of one set of the name, as for ANY; or nothing.
   *
   * @param shown a set of the name that may be told, or null
   */
  boolean onlySignatures(
      Zone of, @Nullable RecordSet shown, LookupName name, int nameAt, int apexAt, Response out) {
    SignedZone signing = SignedZone.of(of);
    if (query.type() != Type.RRSIG || signing == null || !ready(signing)) {
      return false;
    }
    zone = signing;
    RecordSet set = shown == null ? denial(signing, name) : shown;
    return set != null && answer(set, set.ttl(), nameAt, apexAt, out);
  }

  /** Signs a set that was written to the answer section; false if it does not fit. */
  boolean answer(RecordSet set, long ttl, int nameAt, int apexAt, Response out) {
    if (zone == null) {
      return true;
    }
    RecordSet told = expanded(zone, set);
    if (told == null) {
      trouble = DnsCounters.Event.DENIAL_LIMITED;
      return false;
    }
    List<EncodedRecord> signatures = zone.signer().signatures(told);
    for (int i = 0; i < signatures.size(); i++) {
      if (!out.answer(signatures.get(i), nameAt, ttl, apexAt)) {
        return false;
      }
    }
    return true;
  }

  /** The set as it is signed: of a wildcard it is that of the name itself; null: too many. */
  private @Nullable RecordSet expanded(SignedZone signing, RecordSet set) {
    return wildcard == null || expanded == null || !set.owner().isWildcard()
        ? set
        : signing.signer().expanded(expanded, set, nowNanos);
  }

  /** The NSEC record of a name that exists, or for which a wildcard stands; else null. */
  private @Nullable RecordSet denial(SignedZone signing, LookupName name) {
    return wildcard == null
        ? signing.denial(name)
        : signing.signer().expandedDenial(name, wildcard, signing.negativeTtl(), nowNanos);
  }

  /** Says whether the child is signed; false if it does not fit. */
  boolean referral(LookupName name, int cutAt, int apexAt, Response out) {
    RecordSet proof = zone == null ? null : zone.proof(name);
    return proof == null
        || (records(proof, proof.ttl(), cutAt, apexAt, out)
            && signatures(proof, proof.ttl(), cutAt, apexAt, out));
  }

  /** Proves what the SOA record in front of it says. */
  Outcome denial(LookupName name, long ttl, int nameAt, int apexAt, Response out) {
    SignedZone signing = zone;
    if (signing == null) {
      return Outcome.NOT_WANTED;
    }
    RecordSet denial = denial(signing, name);
    if (denial == null && wildcard == null) {
      denial = signing.signer().absent(name, signing.negativeTtl(), nowNanos);
    }
    if (denial == null) {
      trouble = DnsCounters.Event.DENIAL_LIMITED;
      return Outcome.TOO_MANY;
    }
    boolean fits =
        signatures(signing.soa(), ttl, apexAt, apexAt, out)
            && records(denial, ttl, nameAt, apexAt, out)
            && signatures(denial, ttl, nameAt, apexAt, out);
    return fits ? Outcome.WRITTEN : Outcome.TOO_LONG;
  }

  private static boolean records(RecordSet set, long ttl, int ownerAt, int apexAt, Response out) {
    for (int i = 0; i < set.size(); i++) {
      if (!out.authority(set.record(i), ownerAt, ttl, apexAt)) {
        return false;
      }
    }
    return true;
  }

  private boolean signatures(RecordSet set, long ttl, int ownerAt, int apexAt, Response out) {
    if (zone == null) {
      return true;
    }
    List<EncodedRecord> signatures = zone.signer().signatures(set);
    for (int i = 0; i < signatures.size(); i++) {
      if (!out.authority(signatures.get(i), ownerAt, ttl, apexAt)) {
        return false;
      }
    }
    return true;
  }
}
