package dev.mpp.dns.transfer;

import dev.mpp.dns.answer.AnswerEngine;
import dev.mpp.dns.answer.DnsCounters;
import dev.mpp.dns.answer.Rcode;
import dev.mpp.dns.answer.Response;
import dev.mpp.dns.answer.Transport;
import dev.mpp.dns.answer.WireQuery;
import dev.mpp.dns.record.Client;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.LookupName;
import dev.mpp.dns.record.Wire;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Type;

/**
 * What few clients ask: signed queries (RFC 8945) and transfers (RFC 5936, RFC 1995). Works on the
 * response that the engine has made already, so that other queries pay nothing for it. Of one
 * thread, or one connection; a transfer stays open here until its last message.
 *
 * <pre>
 * TSIG that cannot be read, or not last        FORMERR
 * key unknown, code or time wrong              NOTAUTH and why (sections 5.2.1 to 5.2.4)
 * AXFR, IXFR by whom no rule allows            REFUSED
 * of a name that is no such zone               NOTAUTH
 * zone stale; too many transfers               SERVFAIL
 * IXFR without SOA                             FORMERR
 * IXFR over UDP, or up to date                 the SOA alone
 * AXFR over UDP                                REFUSED
 * IXFR from a serial that is remembered        the differences; else the whole zone
 * SOA of a stale zone, by who may transfer it  SERVFAIL: a secondary must not take it for fresh
 * </pre>
 */
public final class SpecialQueries {
  /** Pointers reach no further, and a connection holds one message. */
  private static final int MESSAGE_OCTETS = 16_000;

  private final AnswerEngine engine;
  private final @Nullable TransferZones zones;
  private final DnsCounters counters;
  private @Nullable TsigExchange tsig;

  /** The records that the transfer still has to send. */
  private Deque<ZoneContents.Line> left = new ArrayDeque<>();

  private DnsName apex = DnsName.ROOT;
  private boolean placed;

  public SpecialQueries(AnswerEngine engine, @Nullable TransferZones zones, DnsCounters counters) {
    this.engine = engine;
    this.zones = zones;
    this.counters = counters;
  }

  /** Whether the query that the engine has just answered needs more. */
  public boolean concerned() {
    WireQuery query = engine.query();
    return query.tsigAt() > 0
        || zones != null
            && (query.type() == Type.SOA || query.type() == Type.AXFR || query.type() == Type.IXFR);
  }

  /** Whether the last query was signed by who knows a key. */
  public boolean proven() {
    return tsig != null && tsig.proven() != null;
  }

  /**
   * Replaces or completes the engine's response.
   *
   * @param now as for the engine
   * @param unixSeconds the wall clock
   */
  public void answer(Client client, Transport transport, long now, long unixSeconds, Response out) {
    tsig = null;
    left.clear();
    WireQuery query = engine.query();
    if (!engine.readable()) {
      return;
    }
    boolean signed = query.tsigAt() > 0;
    if (signed) {
      List<TsigKey> keys = zones == null ? List.of() : zones.keys();
      tsig = TsigExchange.of(query.packet(), query.length(), keys, unixSeconds);
    }
    TsigKey key = tsig == null ? null : tsig.proven();
    Rcode refusal = null;
    if (signed && key == null) {
      counters.event(DnsCounters.Event.TSIG_REFUSED);
      refusal = tsig == null ? Rcode.FORMERR : Rcode.NOTAUTH;
    } else if (zones != null && query.klass() == Wire.CLASS_IN && query.ednsVersion() == 0) {
      refusal =
          switch (query.type()) {
            case Type.AXFR, Type.IXFR -> begin(zones, zones.permits(client, key), transport, now);
            // A secondary that is told a serial takes its copy for fresh for another expire time.
            case Type.SOA ->
                stale(zones, now) && zones.permits(client, key) ? Rcode.SERVFAIL : null;
            default -> null; // the engine's answer is right; it only needs a signature
          };
    }
    if (refusal != null) {
      engine.respond(client, transport, refusal, out);
    } else if (!left.isEmpty()) {
      fill(client, transport, out);
    }
    sign(client, transport, unixSeconds, out);
  }

  private void sign(Client client, Transport transport, long unixSeconds, Response out) {
    if (tsig != null) {
      if (!out.fits(tsig.room())) {
        engine.truncate(client, transport, out);
      }
      tsig.sign(out, unixSeconds);
    }
  }

  private boolean stale(TransferZones from, long now) {
    LookupName name = engine.query().name();
    return from.has(name) && from.current(name, now) == null;
  }

  /** Takes the records of a transfer; or says why there is none. */
  private @Nullable Rcode begin(
      TransferZones from, boolean permitted, Transport transport, long now) {
    WireQuery query = engine.query();
    boolean incremental = query.type() == Type.IXFR;
    if (!permitted || (!incremental && transport == Transport.UDP)) {
      counters.event(DnsCounters.Event.TRANSFER_REFUSED);
      return Rcode.REFUSED;
    }
    ZoneContents current = from.current(query.name(), now);
    if (current == null) {
      counters.event(DnsCounters.Event.TRANSFER_REFUSED);
      return from.has(query.name()) ? Rcode.SERVFAIL : Rcode.NOTAUTH;
    }
    if (incremental && query.soaSerial() < 0) {
      return Rcode.FORMERR;
    }
    apex = current.apex();
    if (incremental
        && (transport == Transport.UDP
            || !TransferZones.older(query.soaSerial(), current.serial()))) {
      left = new ArrayDeque<>(List.of(current.soa()));
      return null;
    }
    if (!from.begin()) {
      counters.event(DnsCounters.Event.TRANSFER_BUSY);
      return Rcode.SERVFAIL;
    }
    placed = true;
    ZoneContents old = incremental ? from.before(query.name(), query.soaSerial()) : null;
    List<ZoneContents.Line> differences = old == null ? null : current.since(old);
    counters.event(
        differences == null
            ? DnsCounters.Event.TRANSFER_WHOLE
            : DnsCounters.Event.TRANSFER_INCREMENTAL);
    left = new ArrayDeque<>(differences == null ? current.whole() : differences);
    return null;
  }

  /** One message with as many records as it takes; the last one gives the place back. */
  private void fill(Client client, Transport transport, Response out) {
    engine.open(client, transport, out);
    int apexAt = 0;
    for (; !left.isEmpty(); left.removeFirst()) {
      ZoneContents.Line line = left.getFirst();
      apexAt = out.transfer(line.owner(), apex, line.data(), line.ttl(), apexAt, MESSAGE_OCTETS);
      if (apexAt == 0) {
        break;
      }
    }
    if (!left.isEmpty() && transport == Transport.UDP) {
      end();
      engine.truncate(client, transport, out);
      return;
    }
    out.close(Rcode.NOERROR, true);
    if (left.isEmpty()) {
      end();
    }
  }

  /** Makes the next message of the transfer that goes on; false if there is none. */
  public boolean more(Client client, long unixSeconds, Response out) {
    if (left.isEmpty()) {
      return false;
    }
    fill(client, Transport.TCP, out);
    sign(client, Transport.TCP, unixSeconds, out);
    return true;
  }

  /** Gives up what goes on, as when the connection ends. */
  public void end() {
    left = new ArrayDeque<>();
    if (placed && zones != null) {
      placed = false;
      zones.end();
    }
  }
}
