package dev.mpp.dns.dnssec;

import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.EncodedRecord;
import dev.mpp.dns.record.LookupName;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.record.RecordSet;
import dev.mpp.dns.record.Wire;
import dev.mpp.dns.zone.Owner;
import dev.mpp.dns.zone.Signer;
import dev.mpp.dns.zone.Zone;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DNSOutput;
import org.xbill.DNS.Record;
import org.xbill.DNS.Type;

/**
 * Signs what a zone answers, at the moment it is first needed, and remembers it.
 *
 * <p>Inception and expiration are functions of the name, the type and the wall clock, so all sites
 * sign alike. Signatures of what is in the zone are made by the {@link SigningSweep} before anybody
 * asks; only names that do not exist are signed for a query, within a budget and with a cache of
 * fixed size. For any number of threads.
 */
public final class ZoneSigner implements Signer {
  private static final System.Logger LOG = System.getLogger(ZoneSigner.class.getName());

  /** Clocks differ (RFC 6781 section 4.4.2.2): signatures are valid from an hour before now. */
  private static final long BACKDATED = 3600;

  private static final int ABSENT_SLOTS = 4096;
  private static final int MOST_KEPT = 20_000;
  private static final long UNUSED_SECONDS = 3600;

  /** The records at the apex that follow from the keys alone, for as long as they do. */
  private record Apex(KeyRing ring, KeyRing.Stage stage, Map<Integer, RecordSet> sets) {
    boolean holds(KeyRing keys, long now) {
      return ring == keys && stage.from() <= now && now < stage.until();
    }
  }

  /** What a signature is of. */
  private record Content(DnsName owner, int type, long ttl, List<Rdata> data) {}

  private record Kept(SignedSet signed, long usedAt) {}

  /**
   * A signed set of a name that does not exist.
   *
   * @param from what it was made of
   */
  private record Made(RecordSet set, Object from) {}

  private final DnsName zone;
  private final SigningPolicy policy;
  private final LongSupplier unixSeconds;

  /**
   * Signatures by what they sign: a new table has mostly what the one before had, and a role that
   * comes back has its signatures still.
   */
  private final Map<Content, Kept> memory = new ConcurrentHashMap<>();

  private final AtomicReferenceArray<@Nullable Made> absent =
      new AtomicReferenceArray<>(ABSENT_SLOTS);
  private final SigningBudget budget;
  private final AtomicLong made = new AtomicLong();
  private volatile @Nullable Apex apex;
  private volatile KeyRing ring;
  private volatile boolean complained;
  private volatile @Nullable KeyDirectory directory;
  private volatile String stamp = "";
  private volatile String told = "";

  /**
   * Reads the keys, and reads them again when their files change.
   *
   * @param unixSeconds the wall clock, read once a query that wants signatures
   * @throws KeyFileException if the zone cannot be signed with them
   */
  public static ZoneSigner open(
      KeyDirectory directory, DnsName zone, SigningPolicy policy, LongSupplier unixSeconds)
      throws KeyFileException {
    String stamp = directory.stamp(zone); // before the keys: what changes meanwhile is read again
    ZoneSigner signer = new ZoneSigner(directory.read(zone), policy, unixSeconds);
    signer.stamp = stamp;
    signer.directory = directory;
    return signer;
  }

  /** Signs with these keys for good. */
  public ZoneSigner(KeyRing ring, SigningPolicy policy, LongSupplier unixSeconds) {
    this.zone = ring.zone();
    this.ring = ring;
    this.policy = policy;
    this.unixSeconds = unixSeconds;
    this.budget = new SigningBudget(policy.denialsPerSecond());
  }

  public DnsName zone() {
    return zone;
  }

  @Override
  public Signed sign(Zone signed, Set<DnsName> below) {
    return new SignedZone(this, signed, below);
  }

  /** Who signs a zone, or null. */
  public static @Nullable ZoneSigner of(Zone zone) {
    SignedZone signed = SignedZone.of(zone);
    return signed == null ? null : signed.signer();
  }

  /**
   * Reads the files again if they changed. Keys that cannot be used are reported, and those from
   * before go on. One thread calls it.
   */
  void reread() {
    if (directory == null) {
      return;
    }
    String now = directory.stamp(zone);
    if (now.equals(stamp)) {
      told = ""; // what was changed has been taken back
      return;
    }
    try {
      ring = directory.read(zone); // every signature is made anew
      LOG.log(System.Logger.Level.INFO, "zone " + zone + ": keys read again from " + directory);
      told = "";
    } catch (KeyFileException e) {
      String text = String.join("; ", e.problems());
      if (!text.equals(told)) {
        told = text;
        LOG.log(System.Logger.Level.ERROR, "the keys from before are kept: " + text);
      }
      return; // and tried again: the other file of a key may be about to come
    }
    stamp = now;
  }

  /** Why changed files are not used and the keys from before are; empty when all is well. */
  public Optional<String> filesTrouble() {
    return Optional.of(told).filter(t -> !t.isEmpty());
  }

  /** The keys that are in use. */
  public KeyRing ring() {
    return ring;
  }

  /** Tags of the keys in the DNSKEY set as of now. */
  public Set<Integer> publishedTags() {
    return stage().published().stream().map(SigningKey::tag).collect(Collectors.toSet());
  }

  /** Signatures made so far. */
  public long made() {
    return made.get();
  }

  /** Why nothing can be signed now, or null: a clock that cannot be right. */
  public @Nullable String clockTrouble() {
    long floor = Math.max(KeyTimes.BUILT, ring.madeAt() - BACKDATED);
    if (unixSeconds.getAsLong() >= floor) {
      if (complained) {
        complained = false; // written only then: every thread reads it for every such query
      }
      return null;
    }
    return "the clock of this host says "
        + KeyTimes.text(unixSeconds.getAsLong())
        + " (UTC), which is before this program or the keys of "
        + zone
        + " were made; set it. Until then whoever asks for signatures gets SERVFAIL";
  }

  /** Whether the clock may be right; tells the log once when it is not. */
  public boolean ready() {
    String trouble = clockTrouble();
    if (trouble != null && !complained) {
      complained = true;
      LOG.log(System.Logger.Level.ERROR, trouble);
    }
    return trouble == null;
  }

  /** DNSKEY, CDS or CDNSKEY as of now; null for other types. */
  @Nullable RecordSet keys(int type) {
    return SignedZone.OF_KEYS.contains(type) ? apexNow().sets().get(type) : null;
  }

  private Apex apexNow() {
    long now = unixSeconds.getAsLong();
    KeyRing keys = ring;
    Apex known = apex;
    if (known == null || !known.holds(keys, now)) {
      known = apex(keys, keys.at(now));
      apex = known;
    }
    return known;
  }

  private Apex apex(KeyRing keys, KeyRing.Stage stage) {
    return new Apex(
        keys,
        stage,
        Map.of(
            Type.DNSKEY, set(Type.DNSKEY, stage.published().stream().map(SigningKey::key)),
            Type.CDS,
                set(
                    Type.CDS,
                    stage.entryPoints().stream().map(k -> k.ds(SigningKey.Digest.SHA256))),
            Type.CDNSKEY, set(Type.CDNSKEY, stage.entryPoints().stream().map(SigningKey::key))));
  }

  /** CDS and CDNSKEY have the data of DS and DNSKEY (RFC 7344). */
  private RecordSet set(int type, Stream<Record> records) {
    List<Rdata> data = records.map(r -> Rdata.opaque(type, r.rdataToWireCanonical())).toList();
    return RecordSet.of(zone, type, KeyRing.DNSKEY_TTL, data, zone);
  }

  /** What the next query for DNSKEY or a change of keys brings at {@code now}. */
  public KeyRing.Stage stage() {
    return apexNow().stage();
  }

  /** The RRSIG records of a set of this zone. */
  public List<EncodedRecord> signatures(RecordSet set) {
    long now = unixSeconds.getAsLong();
    KeyRing keys = ring;
    SignedSet signed = SignedSet.of(set);
    return (signed != null && signed.good(keys, now) ? signed : renew(set, keys, now)).records();
  }

  /**
   * As {@link #signatures}, but none that is due: for who keeps them for a while, or makes them
   * ahead.
   */
  public List<EncodedRecord> lasting(RecordSet set) {
    long now = unixSeconds.getAsLong();
    KeyRing keys = ring;
    SignedSet signed = SignedSet.of(set);
    return (signed == null || signed.due(keys, now) ? renew(set, keys, now) : signed).records();
  }

  private SignedSet renew(RecordSet set, KeyRing keys, long now) {
    Content content = new Content(set.owner(), set.type(), set.ttl(), set.data());
    Kept kept = memory.get(content);
    SignedSet signed =
        kept == null || kept.signed().due(keys, now) ? sign(set, keys, now) : kept.signed();
    if (kept != null || memory.size() < MOST_KEPT) {
      memory.put(content, new Kept(signed, now));
    }
    set.signed(signed);
    return signed;
  }

  /**
   * The proof that a name does not exist, with its signatures made.
   *
   * @param name lives as long as it likes: a copy is kept
   * @return null if too many were asked for lately
   */
  public @Nullable RecordSet absent(LookupName name, long ttl, long nowNanos) {
    RecordSet known = known(name, Type.NSEC, this, ttl);
    if (known != null || !budget.take(nowNanos)) {
      return known;
    }
    return keep(name, this, Denial.absent(name.copy(), ttl, zone));
  }

  /**
   * The records of a wildcard as those of a name that it stands for, with their signatures.
   *
   * @return null if too many were asked for lately
   */
  public @Nullable RecordSet expanded(LookupName name, RecordSet wildcard, long nowNanos) {
    RecordSet known = known(name, wildcard.type(), wildcard.data(), wildcard.ttl());
    if (known != null || !budget.take(nowNanos)) {
      return known;
    }
    return keep(
        name,
        wildcard.data(),
        RecordSet.of(name.copy(), wildcard.type(), wildcard.ttl(), wildcard.data(), zone));
  }

  /** The proof that a name for which a wildcard stands has no other types than that, or null. */
  public @Nullable RecordSet expandedDenial(
      LookupName name, Owner wildcard, long ttl, long nowNanos) {
    List<Integer> types = wildcard.sets().stream().map(RecordSet::type).toList();
    RecordSet known = known(name, Type.NSEC, types, ttl);
    if (known != null || !budget.take(nowNanos)) {
      return known;
    }
    return keep(name, types, Denial.existing(name.copy(), types, ttl, zone));
  }

  private static int slot(LookupName name, int type) {
    int hash = name.hash(0) + type;
    return (hash ^ (hash >>> 16)) & (ABSENT_SLOTS - 1);
  }

  private @Nullable RecordSet known(LookupName name, int type, Object from, long ttl) {
    Made made = absent.get(slot(name, type));
    if (made == null || !made.from().equals(from)) {
      return null;
    }
    RecordSet set = made.set();
    SignedSet signed = SignedSet.of(set);
    return set.type() == type
            && set.ttl() == ttl
            && name.matches(set.owner(), 0)
            && signed != null
            && !signed.due(ring, unixSeconds.getAsLong())
        ? set
        : null;
  }

  private RecordSet keep(LookupName name, Object from, RecordSet set) {
    set.signed(sign(set, ring, unixSeconds.getAsLong()));
    absent.set(slot(name, set.type()), new Made(set, from));
    return set;
  }

  private SignedSet sign(RecordSet set, KeyRing keys, long now) {
    KeyRing.Stage stage = keys.at(now);
    boolean ofKeys = SignedZone.OF_KEYS.contains(set.type());
    List<SigningKey> signers = ofKeys ? stage.keySigners() : List.of(stage.zoneSigner());
    long validity = policy.validity().toSeconds();
    long used = validity * 5 / 8;
    // All windows of all names do not begin at once: an offset that is the same on all sites.
    long offset = Math.floorMod(31L * set.owner().hashCode() + set.type(), used);
    long start = Math.floorDiv(now - offset, used) * used + offset;
    List<EncodedRecord> signatures =
        signers.stream().map(k -> rrsig(set, k, start - BACKDATED, start + validity)).toList();
    made.addAndGet(signatures.size());
    return new SignedSet(
        signatures, keys, start - BACKDATED, Math.min(start + used, stage.until()));
  }

  /**
   * RFC 4034 sections 3.1 and 6.3. Not by dnsjava's signer: its verifier is what judges these
   * signatures in tests.
   */
  private EncodedRecord rrsig(RecordSet set, SigningKey key, long inception, long expiration) {
    DNSOutput data = new DNSOutput();
    data.writeU16(set.type());
    data.writeU8(key.algorithm().number());
    data.writeU8(set.owner().labels());
    data.writeU32(set.ttl());
    data.writeU32(expiration & 0xffff_ffffL);
    data.writeU32(inception & 0xffff_ffffL);
    data.writeU16(key.tag());
    data.writeByteArray(zone.lowerWire());
    DNSOutput signed = new DNSOutput();
    signed.writeByteArray(data.toByteArray());
    for (byte[] one :
        set.data().stream()
            .distinct()
            .map(Rdata::canonical)
            .sorted(Arrays::compareUnsigned)
            .toList()) {
      signed.writeByteArray(set.owner().lowerWire());
      signed.writeU16(set.type());
      signed.writeU16(Wire.CLASS_IN);
      signed.writeU32(set.ttl());
      signed.writeU16(one.length);
      signed.writeByteArray(one);
    }
    data.writeByteArray(key.sign(signed.toByteArray()));
    return EncodedRecord.of(Rdata.opaque(Type.RRSIG, data.toByteArray()), zone);
  }

  /** Lets go of signatures that nobody has asked for lately. */
  void tidy() {
    long now = unixSeconds.getAsLong();
    memory.values().removeIf(k -> now - k.usedAt() > UNUSED_SECONDS);
  }

  /**
   * The signatures of a record set.
   *
   * @param records RRSIG, one a key
   * @param ring the keys they are of: with others they are made anew
   * @param inception from when on they are valid, seconds since 1970
   * @param renewAt when they are to be replaced, long before they expire
   */
  private record SignedSet(List<EncodedRecord> records, KeyRing ring, long inception, long renewAt)
      implements RecordSet.Signatures {

    /**
     * A query may be answered with signatures that are due, as the sweep is about to replace them;
     * with no sweep they are replaced by a query after that many seconds.
     */
    private static final long GRACE = 300;

    /** What was made of a set, or null. */
    static @Nullable SignedSet of(RecordSet set) {
      return set.signed() instanceof SignedSet signed ? signed : null;
    }

    boolean good(KeyRing keys, long now) {
      return ring == keys && now >= inception && now < renewAt + GRACE;
    }

    boolean due(KeyRing keys, long now) {
      return ring != keys || now < inception || now >= renewAt;
    }
  }

  /** A bucket of tokens: so many a second, a second's worth at once. For any number of threads. */
  private static final class SigningBudget {
    private static final long SECOND = 1_000_000_000L;

    private final long nanosEach;
    private long paidUntil;
    private boolean started;

    SigningBudget(int perSecond) {
      this.nanosEach = SECOND / perSecond;
    }

    /** Whether one may be had at {@code nowNanos}, on a monotonic clock. */
    synchronized boolean take(long nowNanos) {
      if (!started || paidUntil - nowNanos < -SECOND) {
        started = true;
        paidUntil = nowNanos - SECOND;
      }
      if (paidUntil - nowNanos > -nanosEach) {
        return false;
      }
      paidUntil += nanosEach;
      return true;
    }
  }
}
