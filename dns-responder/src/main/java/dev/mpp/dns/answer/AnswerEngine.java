package dev.mpp.dns.answer;

import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.DnsWire;
import dev.mpp.dns.record.EncodedRecord;
import dev.mpp.dns.record.LookupName;
import dev.mpp.dns.record.ProximityOrder;
import dev.mpp.dns.record.QuerySource;
import dev.mpp.dns.record.RecordSet;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.dns.zone.AnswerTtl;
import dev.mpp.dns.zone.Delegation;
import dev.mpp.dns.zone.OwnerRecords;
import dev.mpp.dns.zone.Zone;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Type;

/**
 * Turns a query into a response. The same packet, table, time, client and transport produce the
 * same bytes: there is no I/O, clock or randomness. Not thread-safe, because it reuses scratch
 * space.
 *
 * <pre>
 * Query                                         Response
 * shorter than a header, or QR = 1              none
 * opcode other than QUERY                       NOTIMP, without the question
 * no question, but a cookie                     NOERROR with a cookie (RFC 7873 section 5.4)
 * QDCOUNT other than 1, question unreadable     FORMERR, without the question (RFC 9619)
 * answers, second or bad OPT, trailing bytes    FORMERR
 * malformed cookie or client subnet             FORMERR (RFC 7873, RFC 7871)
 * EDNS version other than 0                     BADVERS
 * CH TXT for a server identification name       the text if configured, else REFUSED (RFC 4892)
 * class other than IN; AXFR, IXFR; other zones  REFUSED
 * type OPT, TKEY, TSIG or NXNAME                FORMERR
 * live name past its deadline, no static data   SERVFAIL
 * restricted records, unauthorized client       REFUSED
 * at or below a zone cut                        referral: NS and glue, without AA
 * name exists                                   its records, or SOA in authority (RFC 2308)
 * name matches a wildcard                       as above, from the wildcard (RFC 4592)
 * below a DNAME                                 DNAME, synthesized CNAME, target (RFC 6672)
 * type ANY                                      one record set (RFC 8482)
 * name does not exist                           NXDOMAIN, SOA in authority
 * response does not fit                         TC, no records
 * </pre>
 *
 * <p>{@link DnssecAnswerWriter} adds DNSSEC records when a query for a signed zone sets DO. {@code
 * TransferQueryHandler} handles TSIG and authorized zone transfers.
 */
public final class AnswerEngine {
  private static final byte[] NO_ID = {};

  private final WireQuery query = new WireQuery();
  private final LookupName aliasTarget = new LookupName();
  private final byte[] nameScratch = new byte[DnsName.MAX_LENGTH];
  private final @Nullable Object[] visitedAliases = new @Nullable Object[AnswerTable.MAX_ALIASES];
  private final int[] visitedNameHashes = new int[AnswerTable.MAX_ALIASES];
  private final ChaosClassRecords chaos;
  private final byte[] nsid;
  private final @Nullable ServerCookies cookies;
  private final byte[] cookieScratch = new byte[32];
  private final DnssecAnswerWriter signed = new DnssecAnswerWriter(query);
  private WireQuery.ParseResult verdict = WireQuery.ParseResult.DROP;
  private int rateLimitKey;
  private int synthesisSourceHash;

  /** Creates an engine without a server identity or cookies. */
  public AnswerEngine() {
    this(DnsServerIdentity.NONE, Optional.empty());
  }

  public AnswerEngine(DnsServerIdentity identity, Optional<ServerCookies> cookies) {
    this.chaos = new ChaosClassRecords(identity);
    this.nsid = identity.nsid();
    this.cookies = cookies.orElse(null);
  }

  /**
   * Answers one packet. Neither the packet nor the client is modified.
   *
   * @param length the query's length, from 0 to {@code packet.length}
   * @param nowNanos the current time on the clock of the {@link AnswerTtl} deadlines
   * @param out receives the response
   * @return false if no response must be sent; {@code out} is then undefined
   */
  public boolean answer(
      byte[] packet,
      int length,
      QuerySource client,
      AnswerTable table,
      long nowNanos,
      Transport transport,
      ResponseBuffer out) {
    rateLimitKey = 0;
    synthesisSourceHash = 0;
    signed.reset();
    verdict = query.parse(packet, length);
    switch (verdict) {
      case DROP -> {
        return false;
      }
      case NOT_IMPLEMENTED -> respondWithCode(client, transport, Rcode.NOTIMP, out);
      case BAD_QUESTION, MALFORMED -> respondWithCode(client, transport, Rcode.FORMERR, out);
      case COOKIE_ONLY ->
          respondWithCode(client, transport, cookies == null ? Rcode.FORMERR : Rcode.NOERROR, out);
      case VALID -> {
        beginResponse(client, transport, out);
        answerQuestion(client, table, nowNanos, out);
      }
    }
    return true;
  }

  /** The last query; valid until the next one. */
  public WireQuery query() {
    return query;
  }

  /** Whether the last query was well-formed. */
  public boolean isQueryWellFormed() {
    return verdict == WireQuery.ParseResult.VALID;
  }

  /** Replaces the last response with one that has the given code and no records. */
  public void respondWithCode(
      QuerySource client, Transport transport, Rcode code, ResponseBuffer out) {
    beginResponse(client, transport, out);
    out.finish(code, false);
  }

  /** Replaces the last response with a truncated one, which makes the client retry over TCP. */
  public void truncate(QuerySource client, Transport transport, ResponseBuffer out) {
    beginResponse(client, transport, out);
    out.finishTruncated(Rcode.NOERROR, false);
  }

  /** Starts a response to the last query. */
  public void beginResponse(QuerySource client, Transport transport, ResponseBuffer out) {
    boolean cookie = cookies != null && query.cookieLength() > 0;
    out.begin(query, transport, query.ednsVersion() == 0 ? nsid : NO_ID, cookie);
    if (cookie && cookies != null) {
      cookies.write(query.packet(), query.cookieOffset(), client, cookieScratch, out.cookie(), 0);
    }
  }

  /**
   * Writes SERVFAIL for a packet on which {@link #answer} threw. Returns false if no response must
   * be sent.
   */
  public boolean respondServfail(byte[] packet, int length, ResponseBuffer out) {
    if (query.parse(packet, length) == WireQuery.ParseResult.DROP) {
      return false;
    }
    out.writeHeaderOnly(packet, Rcode.SERVFAIL);
    return true;
  }

  /**
   * Replaces a rate-limited response with a short TC or BADCOOKIE response that gives no
   * amplification. A client with a real source address can retry over TCP or with the cookie.
   *
   * @return false if the query was not well-formed and no response must be sent
   */
  public boolean respondSlip(QuerySource client, Transport transport, ResponseBuffer out) {
    if (verdict != WireQuery.ParseResult.VALID) {
      return false;
    }
    beginResponse(client, transport, out);
    if (cookies != null && query.cookieLength() > 0) {
      out.finish(Rcode.BADCOOKIE, false);
    } else {
      out.finishTruncated(Rcode.NOERROR, false);
    }
    return true;
  }

  /** Returns whether the last query had a server cookie that proves its source address. */
  public boolean hasValidServerCookie(QuerySource client) {
    return cookies != null
        && query.cookieLength() > 0
        && cookies.isValid(
            query.packet(), query.cookieOffset(), query.cookieLength(), client, cookieScratch);
  }

  /**
   * Returns the key by which the last response is rate-limited: a hash of name and type for an
   * answer, a hash of the zone for a nonexistent name, and 0 for errors. A flood of random names
   * therefore shares one key.
   */
  public int rateLimitKey() {
    return rateLimitKey;
  }

  /** The type last asked for; 0 if none was read. */
  public int queryType() {
    return query.type();
  }

  /** Returns why the last response could not be signed, or null. */
  public DnsCounters.@Nullable Event signingFailure() {
    return signed.signingFailure();
  }

  private void answerQuestion(
      QuerySource client, AnswerTable table, long nowNanos, ResponseBuffer out) {
    if (query.ednsVersion() != 0) {
      out.finish(Rcode.BADVERS, false);
      return;
    }
    if (query.queryClass() == DnsWire.CLASS_CH) {
      answerChaos(out);
      return;
    }
    Rcode refusal = rejectionCode();
    if (refusal != null) {
      out.finish(refusal, false);
      return;
    }
    Zone zone = findZone(table, query.name());
    if (zone == null) {
      out.finish(Rcode.REFUSED, false);
      return;
    }
    rateLimitKey = zone.apex().hashCode();
    resolve(client, table, zone, nowNanos, out);
  }

  /**
   * Returns the authoritative zone, or null. A DS query at an apex belongs to the parent zone (RFC
   * 4035 section 3.1.4.1).
   */
  private @Nullable Zone findZone(AnswerTable table, LookupName name) {
    Zone zone = table.findZone(name);
    if (zone != null && query.type() == Type.DS && name.length() == zone.apex().length()) {
      Zone parent = table.findParentZone(name);
      return parent == null ? zone : parent;
    }
    return zone;
  }

  /**
   * Returns the error code for an unsupported query class or type, or null if the query can be
   * answered normally.
   */
  private @Nullable Rcode rejectionCode() {
    if (query.queryClass() != DnsWire.CLASS_IN) {
      return Rcode.REFUSED;
    }
    return switch (query.type()) {
      case Type.AXFR, Type.IXFR -> Rcode.REFUSED;
      case Type.OPT, Type.TKEY, Type.TSIG, Type.NXNAME -> Rcode.FORMERR;
      default -> null;
    };
  }

  private void answerChaos(ResponseBuffer out) {
    EncodedRecord text =
        query.type() == Type.TXT || query.type() == Type.ANY ? chaos.findTxt(query.name()) : null;
    if (text == null || !out.addAnswer(text, DnsWire.HEADER_BYTES, 0, DnsWire.HEADER_BYTES)) {
      out.finish(Rcode.REFUSED, false);
    } else {
      out.finish(Rcode.NOERROR, true);
    }
  }

  /** RFC 1034 section 4.3.2: follows CNAMEs and DNAMEs while they lead to zones of ours. */
  private void resolve(
      QuerySource client, AnswerTable table, Zone first, long nowNanos, ResponseBuffer out) {
    Zone zone = first;
    LookupName name = query.name();
    int nameOffset = DnsWire.HEADER_BYTES;
    int apexOffset = nameOffset + name.length() - zone.apex().length();
    for (int aliases = 0; ; aliases++) {
      if (!signed.enterZone(zone, nowNanos, out)) {
        finishIncomplete(out);
        return;
      }
      Delegation delegation = zone.findDelegation(name);
      if (delegation != null && !isDsQueryAtCut(delegation, name)) {
        int cutOffset = nameOffset + name.length() - delegation.cut().length();
        writeReferral(delegation, name, cutOffset, apexOffset, aliases > 0, out);
        return;
      }
      int targetOffset;
      boolean targetUncompressed;
      RecordSet dname = zone.findDname(name);
      if (dname != null) {
        if (detectAliasLoop(dname, 0, aliases)) {
          out.finish(Rcode.NOERROR, true);
          return;
        }
        targetOffset = writeDname(client, dname, name, nameOffset, apexOffset, out);
        if (targetOffset == 0) {
          return;
        }
        targetUncompressed = true;
      } else {
        OwnerRecords owner = findOwner(zone, name);
        if (owner == null) {
          RecordSet nsec = signed.nsecForAbsentName(name);
          if (nsec != null) {
            closeAnswer(
                writeSigned(client, nsec, nsec.ttlSeconds(), nameOffset, apexOffset, out), out);
            return;
          }
          writeNegativeAnswer(
              Rcode.NXDOMAIN, zone, zone.negativeTtlSeconds(), name, nameOffset, apexOffset, out);
          return;
        }
        DnsName target = aliasToFollow(owner);
        if (target == null) {
          answerFrom(client, owner, zone, name, nameOffset, apexOffset, nowNanos, out);
          return;
        }
        if (detectAliasLoop(owner, name.hash(0), aliases)) {
          out.finish(Rcode.NOERROR, true);
          return;
        }
        rateLimitKey = answerRateLimitKey();
        targetOffset = out.length() + 2 + EncodedRecord.RDATA_OFFSET;
        if (!writeSet(client, owner, Type.CNAME, nameOffset, apexOffset, out)) {
          finishIncomplete(out);
          return;
        }
        target.copyInto(aliasTarget);
        targetUncompressed = false;
      }
      Zone next = aliases < AnswerTable.MAX_ALIASES ? findZone(table, aliasTarget) : null;
      if (next == null || (targetUncompressed && asksForAlias())) {
        out.finish(Rcode.NOERROR, true);
        return;
      }
      // The apex offset does not change within a zone. A child zone's apex lies in the uncompressed
      // part of the target, because only the parent's apex is compressed.
      if (next != zone || targetUncompressed) {
        apexOffset = targetOffset + aliasTarget.length() - next.apex().length();
      }
      zone = next;
      name = aliasTarget;
      nameOffset = targetOffset;
    }
  }

  /** Returns the name's own records, else those of a matching wildcard, else null. */
  private @Nullable OwnerRecords findOwner(Zone zone, LookupName name) {
    OwnerRecords owner = zone.findOwner(name);
    if (owner != null) {
      return owner;
    }
    OwnerRecords wildcard = zone.findWildcard(name);
    if (wildcard != null) {
      signed.useWildcard(wildcard, name);
      if (!wildcard.sets().isEmpty()) {
        recordSynthesisSource(wildcard.sets().getFirst().owner());
      }
    }
    return wildcard;
  }

  /**
   * Records a step of the alias chain and returns true if that step was already visited.
   *
   * @param alias a CNAME owner or a DNAME record set
   * @param nameHash distinguishes different names that match the same wildcard
   * @param aliases the number of steps so far
   */
  private boolean detectAliasLoop(Object alias, int nameHash, int aliases) {
    for (int i = 0; i < Math.min(aliases, visitedAliases.length); i++) {
      if (visitedAliases[i] == alias && visitedNameHashes[i] == nameHash) {
        return true;
      }
    }
    if (aliases < visitedAliases.length) {
      visitedAliases[aliases] = alias;
      visitedNameHashes[aliases] = nameHash;
    }
    return false;
  }

  /**
   * Writes a DNAME record and the synthesized CNAME, and stores the new name in {@link
   * #aliasTarget}.
   *
   * @return the target's offset in the message, or 0 if the response has been finished
   */
  private int writeDname(
      QuerySource client,
      RecordSet dname,
      LookupName name,
      int nameOffset,
      int apexOffset,
      ResponseBuffer out) {
    recordSynthesisSource(dname.owner());
    rateLimitKey = answerRateLimitKey();
    int labels = name.length() - dname.owner().length();
    if (!writeSigned(client, dname, dname.ttlSeconds(), nameOffset + labels, apexOffset, out)) {
      finishIncomplete(out);
      return 0;
    }
    DnsName target = dname.target();
    if (!aliasTarget.substituteSuffix(name, labels, target, nameScratch)) {
      out.finish(Rcode.YXDOMAIN, true);
      return 0;
    }
    int targetOffset = out.addSynthesizedCname(nameOffset, dname.ttlSeconds(), aliasTarget);
    if (targetOffset == 0) {
      finishIncomplete(out);
    }
    return targetOffset;
  }

  /**
   * Finishes a response that cannot be completed: with TC if it is too large, or SERVFAIL if
   * signing failed.
   */
  private void finishIncomplete(ResponseBuffer out) {
    if (signed.signingFailure() == null) {
      out.finishTruncated(Rcode.NOERROR, true);
    } else {
      out.clearRecords();
      out.finish(Rcode.SERVFAIL, false);
    }
  }

  /** The parent answers DS queries at a zone cut (RFC 4035 section 3.1.4.1). */
  private boolean isDsQueryAtCut(Delegation delegation, LookupName name) {
    return query.type() == Type.DS && name.length() == delegation.cut().length();
  }

  /**
   * Writes a referral. Sets TC unless all glue fits (RFC 9471 section 3).
   *
   * @param cutOffset the message offset of the delegated name
   * @param apexOffset the message offset of the zone's name
   * @param authoritative whether to set the AA bit
   */
  private void writeReferral(
      Delegation delegation,
      LookupName name,
      int cutOffset,
      int apexOffset,
      boolean authoritative,
      ResponseBuffer out) {
    RecordSet servers = delegation.nameServers();
    for (int i = 0; i < servers.size(); i++) {
      if (!out.addAuthority(servers.record(i), cutOffset, servers.ttlSeconds(), apexOffset)) {
        out.finishTruncated(Rcode.NOERROR, authoritative);
        return;
      }
    }
    if (!signed.addReferralProof(name, cutOffset, apexOffset, out)) {
      out.finishTruncated(Rcode.NOERROR, authoritative);
      return;
    }
    for (Delegation.Glue glue : delegation.glue()) {
      RecordSet set = glue.addresses();
      for (int i = 0; i < set.size(); i++) {
        if (!out.addAdditional(glue.owner(), set.record(i), set.ttlSeconds(), apexOffset)) {
          out.finishTruncated(Rcode.NOERROR, authoritative);
          return;
        }
      }
    }
    out.finish(Rcode.NOERROR, authoritative);
  }

  /**
   * Returns a hash of the query name and type for rate limiting. Answers synthesized from the same
   * source name share a key.
   */
  private int answerRateLimitKey() {
    return (synthesisSourceHash == 0 ? query.name().hash(0) : synthesisSourceHash) * 31
        + query.type();
  }

  /** Makes all names synthesized from one wildcard or DNAME share a rate-limit key. */
  private void recordSynthesisSource(DnsName owner) {
    synthesisSourceHash = synthesisSourceHash == 0 ? owner.hashCode() : synthesisSourceHash;
  }

  /** Returns the CNAME target, or null if there is none or the query is for CNAME or ANY. */
  private @Nullable DnsName aliasToFollow(OwnerRecords owner) {
    return asksForAlias() ? null : owner.aliasTarget();
  }

  /** Returns whether the query type is CNAME or ANY, for which aliases are not followed. */
  private boolean asksForAlias() {
    return query.type() == Type.CNAME || query.type() == Type.ANY;
  }

  /**
   * Appends the owner's records of this type, if any, and their signatures to the answer section.
   *
   * @return false if they could not be written completely
   */
  private boolean writeSet(
      QuerySource client,
      OwnerRecords owner,
      int type,
      int nameOffset,
      int apexOffset,
      ResponseBuffer out) {
    RecordSet set = owner.find(type);
    return set == null || writeSigned(client, set, set.ttlSeconds(), nameOffset, apexOffset, out);
  }

  /**
   * Completes the response for an existing name with its records, a no-data answer, or an error if
   * the records are restricted or stale. The offsets locate the name and zone apex in the message.
   */
  private void answerFrom(
      QuerySource client,
      OwnerRecords owner,
      Zone zone,
      LookupName name,
      int nameOffset,
      int apexOffset,
      long nowNanos,
      ResponseBuffer out) {
    RecordSet set =
        query.type() == Type.ANY
            ? owner.findForAnyQuery(nowNanos, client)
            : owner.find(query.type());
    if (set == null && zone.signing() != null) {
      set = signed.generatedSet(zone, name);
    }
    if (set == null
        && signed.answerRrsigQuery(
            zone, owner.findForAnyQuery(nowNanos, client), name, nameOffset, apexOffset, out)) {
      out.finish(Rcode.NOERROR, true);
      return;
    }
    boolean isStatic = set != null && !set.isLive();
    if (set != null && !set.isReadableBy(client)) {
      out.clearRecords();
      out.finish(Rcode.REFUSED, false);
    } else if (!isStatic && owner.isStale(nowNanos)) {
      out.clearRecords();
      out.finish(owner.refusesWhenStale() ? Rcode.REFUSED : Rcode.SERVFAIL, false);
    } else if (set == null) {
      // Do not share the key of nonexistent names.
      rateLimitKey = synthesisSourceHash == 0 ? query.name().hash(0) : synthesisSourceHash;
      long ttl = owner.negativeTtlSeconds(zone.negativeTtlSeconds(), nowNanos);
      writeNegativeAnswer(Rcode.NOERROR, zone, ttl, name, nameOffset, apexOffset, out);
    } else {
      rateLimitKey = answerRateLimitKey();
      long ttl = owner.ttlSeconds(set, nowNanos);
      closeAnswer(writeSigned(client, set, ttl, nameOffset, apexOffset, out), out);
    }
  }

  /**
   * Finishes the response.
   *
   * @param complete whether all records and signatures were written, which makes it an
   *     authoritative NOERROR answer
   */
  private void closeAnswer(boolean complete, ResponseBuffer out) {
    if (complete) {
      out.finish(Rcode.NOERROR, true);
    } else {
      finishIncomplete(out);
    }
  }

  /**
   * Appends the records and any required DNSSEC signatures to the answer section.
   *
   * @return false if they could not be written completely
   */
  private boolean writeSigned(
      QuerySource client,
      RecordSet set,
      long ttl,
      int nameOffset,
      int apexOffset,
      ResponseBuffer out) {
    return writeSet(client, set, ttl, nameOffset, apexOffset, out)
        && signed.addAnswerSignatures(set, ttl, nameOffset, apexOffset, out);
  }

  /**
   * Appends the records to the answer section, nearest first if proximity rules exist. Address sets
   * are rotated by the query ID, which resolvers choose at random.
   *
   * @return whether all records fit
   */
  private boolean writeSet(
      QuerySource client,
      RecordSet set,
      long ttl,
      int nameOffset,
      int apexOffset,
      ResponseBuffer out) {
    int size = set.size();
    int first = set.isRoundRobin() ? query.id() % size : 0;
    ProximityOrder proximity = set.proximityOrder();
    if (proximity != null) {
      return writeNearestFirst(client, proximity, set, first, ttl, nameOffset, apexOffset, out);
    }
    for (int i = 0; i < size; i++) {
      if (!out.addAnswer(set.record((first + i) % size), nameOffset, ttl, apexOffset)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Appends the records preferred for the client's EDNS subnet or source address, followed by the
   * others.
   *
   * @param first the record index at which the rotation starts
   * @return whether all records fit
   */
  private boolean writeNearestFirst(
      QuerySource client,
      ProximityOrder proximity,
      RecordSet set,
      int first,
      long ttl,
      int nameOffset,
      int apexOffset,
      ResponseBuffer out) {
    int rule;
    if (query.subnetLength() > 0) {
      rule = proximity.findRule(query.subnetHigh(), query.subnetLow(), query.subnetBits());
      out.setSubnetScope(proximity.scopePrefixLength(rule, query.isSubnetIpv4()));
    } else {
      rule = proximity.findRule(client.high(), client.low(), 128);
    }
    int size = set.size();
    for (int pass = 0; pass < 2; pass++) {
      for (int i = 0; i < size; i++) {
        int record = (first + i) % size;
        boolean near = rule >= 0 && proximity.isPreferred(rule, record);
        if (near == (pass == 0)
            && !out.addAnswer(set.record(record), nameOffset, ttl, apexOffset)) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * Completes an NXDOMAIN or no-data response with the SOA record and any requested DNSSEC denial.
   * The offsets locate the name and zone apex in the message.
   */
  private void writeNegativeAnswer(
      Rcode code,
      Zone zone,
      long ttl,
      LookupName name,
      int nameOffset,
      int apexOffset,
      ResponseBuffer out) {
    if (!out.addAuthority(zone.soa().record(0), apexOffset, ttl, apexOffset)) {
      out.finishTruncated(code, true);
      return;
    }
    switch (signed.addDenial(name, ttl, nameOffset, apexOffset, out)) {
      case NOT_REQUESTED -> out.finish(code, true);
      case WRITTEN -> out.finish(query.compactOk() ? code : Rcode.NOERROR, true);
      case TOO_LONG -> out.finishTruncated(Rcode.NOERROR, true);
      case BUDGET_EXHAUSTED -> {
        out.clearRecords();
        out.finish(Rcode.SERVFAIL, false);
      }
    }
  }
}
