package dev.mpp.dns.transfer;

import dev.mpp.dns.dnssec.SignedZone;
import dev.mpp.dns.dnssec.ZoneSigner;
import dev.mpp.dns.record.Client;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.LookupName;
import dev.mpp.dns.record.Wire;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.dns.zone.Zone;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * The zones that secondaries may fetch (RFC 5936, RFC 1995), with what they were before, so that
 * only differences need to travel. Thread-safe; {@link #publish} is for one thread at a time.
 *
 * <p>A transferred zone has no lease: a secondary serves it until its SOA expire time has passed.
 * So it is published apart from the {@link AnswerTable}, as a zone without live names, and it must
 * be the same wherever it has the same serial, as a secondary may ask several servers in turn;
 * signatures may differ.
 *
 * <p>A signed zone is signed as of the moment of {@link #publish}. Publish it with a new serial
 * every hour or so, whether it changed or not: else secondaries get new keys and signatures too
 * late.
 */
public final class TransferZones {
  private static final int SERIALS_KEPT = 32;
  private static final int LINES_KEPT = 200_000;

  private final List<TransferRule> rules;
  private final List<TsigKey> keys;
  private final Semaphore places;
  private final Map<DnsName, Held> zones = new ConcurrentHashMap<>();

  /**
   * @param current null until there is something to hand out
   * @param before older contents, the oldest first
   * @param staleAt as given to {@link #publish}
   */
  private record Held(
      @Nullable ZoneContents current, List<ZoneContents> before, OptionalLong staleAt) {
    static final Held NOTHING = new Held(null, List.of(), OptionalLong.empty());

    boolean usable(long now) {
      return staleAt.isEmpty() || staleAt.getAsLong() - now > 0;
    }
  }

  /**
   * No zone yet.
   *
   * @param rules who may fetch; none means nobody
   * @param keys that other queries may be signed with, beside those of the rules
   * @param atOnce transfers at a time, 1 to 1000; more are turned away with SERVFAIL
   * @throws IllegalArgumentException if two keys of one name differ
   */
  public TransferZones(List<TransferRule> rules, List<TsigKey> keys, int atOnce) {
    Wire.requireRange("transfers at a time", atOnce, 1000);
    this.rules = List.copyOf(rules);
    List<TsigKey> all = new ArrayList<>();
    rules.forEach(r -> r.key().ifPresent(k -> add(all, k)));
    keys.forEach(k -> add(all, k));
    this.keys = List.copyOf(all);
    this.places = new Semaphore(atOnce);
  }

  private static void add(List<TsigKey> all, TsigKey key) {
    for (TsigKey known : all) {
      if (known.name().equals(key.name()) && !known.equals(key)) {
        throw new IllegalArgumentException(
            "two different keys are called " + key.name() + "; rename one on both sides");
      }
    }
    all.add(key);
  }

  /**
   * Says that a zone is going to be published. Until then secondaries get neither the zone nor its
   * serial: a responder that has just been started would else confirm to them what it has not
   * checked.
   */
  public void expect(DnsName apex) {
    zones.putIfAbsent(apex, Held.NOTHING);
  }

  /**
   * Makes a zone the present one. Of an unsigned one, live records and those that only some clients
   * may read are left out. A signed one gets every signature first, which takes its time, and is
   * left as it was while the clock cannot be right.
   *
   * @param staleAtNanos from when on it must not be handed out, nor its serial be confirmed, on the
   *     responder's clock; empty: never
   * @return whether its serial is another than before, so that secondaries should be told
   * @throws IllegalArgumentException if the zone is signed and has live records, restricted ones,
   *     or a zone of ours below it without a delegation: secondaries would deny them with a proof
   */
  public boolean publish(Zone zone, OptionalLong staleAtNanos) {
    return publish(zone, staleAtNanos, true);
  }

  /**
   * The same of a zone that other primaries may hand out differently for a moment.
   *
   * @param alike whether every primary has the same contents for one serial; without that a
   *     secondary always gets the whole zone
   */
  public boolean publish(Zone zone, OptionalLong staleAtNanos, boolean alike) {
    ZoneSigner signer = ZoneSigner.of(zone);
    if (signer != null && !signer.ready()) {
      expect(zone.apex());
      return false;
    }
    ZoneContents next = ZoneContents.of(zone);
    Held held = zones.getOrDefault(next.apex(), Held.NOTHING);
    ZoneContents current = held.current();

    if (next.equals(current)) {
      zones.put(next.apex(), new Held(current, held.before(), staleAtNanos));
      return false;
    }
    // Without a newer serial the old contents are no base: what a secondary has of that serial
    // may be either.
    List<ZoneContents> before =
        current != null && alike && older(current.serial(), next.serial())
            ? kept(current, held.before())
            : List.of();
    zones.put(next.apex(), new Held(next, before, staleAtNanos));
    return current == null || current.serial() != next.serial();
  }

  /**
   * Looks whether {@link #publish} would take a zone, without signing anything.
   *
   * @throws IllegalArgumentException as there
   */
  public static void requireCopyable(Zone zone) {
    SignedZone signing = SignedZone.of(zone);
    if (signing != null) {
      signing.requireCopyable();
    }
  }

  /**
   * Lengthens the time for which a zone may be handed out, if it still has that serial.
   *
   * @return false if it has not: {@link #publish} it
   */
  public boolean confirm(DnsName apex, long serial, long staleAtNanos) {
    Held held = zones.getOrDefault(apex, Held.NOTHING);
    ZoneContents current = held.current();
    if (current == null || current.serial() != serial) {
      return false;
    }
    zones.put(apex, new Held(current, held.before(), OptionalLong.of(staleAtNanos)));
    return true;
  }

  private static List<ZoneContents> kept(ZoneContents current, List<ZoneContents> older) {
    if (current.signed()) {
      return List.of(); // no base for differences
    }
    List<ZoneContents> before = new ArrayList<>(older);
    before.add(current);
    int lines = before.stream().mapToInt(c -> c.lines().size()).sum();
    while (before.size() > SERIALS_KEPT || (lines > LINES_KEPT && !before.isEmpty())) {
      lines -= before.removeFirst().lines().size();
    }
    return before;
  }

  /** RFC 1982 section 3.2. */
  static boolean older(long serial, long than) {
    return (int) (serial - than) < 0;
  }

  List<TsigKey> keys() {
    return keys;
  }

  boolean permits(Client client, @Nullable TsigKey proven) {
    return rules.stream().anyMatch(rule -> rule.permits(client, proven));
  }

  boolean has(LookupName apex) {
    return find(apex) != null;
  }

  /** The zone if it may be handed out at {@code now}, or null. */
  @Nullable ZoneContents current(LookupName apex, long now) {
    Held held = find(apex);
    return held != null && held.usable(now) ? held.current() : null;
  }

  /** What the zone was at a serial, or null if that is not remembered. */
  @Nullable ZoneContents before(LookupName apex, long serial) {
    Held held = find(apex);
    if (held == null) {
      return null;
    }
    return held.before().stream().filter(c -> c.serial() == serial).findFirst().orElse(null);
  }

  private @Nullable Held find(LookupName apex) {
    for (Map.Entry<DnsName, Held> entry : zones.entrySet()) {
      if (apex.matches(entry.getKey(), 0)) {
        return entry.getValue();
      }
    }
    return null;
  }

  /** Takes a place for a transfer; false if all are taken. */
  boolean begin() {
    return places.tryAcquire();
  }

  void end() {
    places.release();
  }
}
