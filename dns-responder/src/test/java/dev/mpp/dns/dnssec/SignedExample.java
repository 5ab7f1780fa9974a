package dev.mpp.dns.dnssec;

import static dev.mpp.dns.Example.ns;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.dns.zone.AnswerTtl;
import dev.mpp.dns.zone.ZoneBuilder;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.xbill.DNS.Message;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Type;

/** A signed zone with one of everything, on a wall clock that the test sets. */
public final class SignedExample {
  public static final DnsName ZONE = DnsName.of("vip.example.");
  public static final long NOW = Instant.parse("2027-03-01T12:00:00Z").getEpochSecond();
  public static final long DAY = 86_400;
  public static final int DO = 0x8000;
  public static final int CO = 0x4000;

  public final AtomicLong clock = new AtomicLong(NOW);
  public final ZoneSigner signer;
  public final AnswerTable table;

  public SignedExample(List<SigningKey> keys) {
    this(keys, SigningPolicy.DEFAULT);
  }

  public SignedExample(List<SigningKey> keys, SigningPolicy policy) {
    signer = new ZoneSigner(new KeyRing(ZONE, keys), policy, clock::get);
    table = Example.withSubzone(zone().build().signedBy(signer)); // nobody signs the one below
  }

  public static SigningKey key(
      boolean secureEntryPoint, DnssecAlgorithm algorithm, KeyTimes times) {
    try {
      return SigningKey.generate(ZONE, secureEntryPoint, algorithm, times);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  public static SigningKey csk(DnssecAlgorithm algorithm) {
    return key(true, algorithm, KeyTimes.activeFrom(NOW - 100 * DAY, NOW - 100 * DAY));
  }

  public static SigningKey csk() {
    return csk(DnssecAlgorithm.ECDSAP256SHA256);
  }

  public static SigningKey csk(long created, long activate) {
    return key(true, DnssecAlgorithm.ECDSAP256SHA256, KeyTimes.activeFrom(created, activate));
  }

  public static SigningKey zsk(long created, long activate) {
    return key(false, DnssecAlgorithm.ECDSAP256SHA256, KeyTimes.activeFrom(created, activate));
  }

  public static SignedExample ofOneKey() {
    return new SignedExample(List.of(csk()));
  }

  /** A KSK, and a ZSK that signs the zone. */
  public static List<SigningKey> twoKeys() {
    return List.of(csk(), zsk(NOW - 90 * DAY, NOW - 80 * DAY));
  }

  public static ZoneBuilder zone() {
    AnswerTtl lease = AnswerTtl.lease(Example.LEASE_END, Example.STALE_AFTER);
    return Example.zone()
        .live(
            "ro.vip.example.",
            5,
            lease,
            Rdata.address("203.0.113.9"),
            Rdata.address("192.0.2.200"),
            Rdata.address("198.51.100.30"))
        .records("MiXeD.vip.example.", 60, Example.cname("DB.vip.example."))
        .records("mail.vip.example.", 60, Rdata.opaque(Type.MX, mx("MX.Vip.Example.")))
        .records("srv.vip.example.", 60, Rdata.srv(1, 2, 3306, DnsName.of("Host.Vip.Example.")))
        .records("signed.vip.example.", 600, ns("ns.elsewhere.test."))
        .records("signed.vip.example.", 600, Example.ds())
        .records("unsigned.vip.example.", 600, ns("ns.unsigned.vip.example."))
        .records("ns.unsigned.vip.example.", 600, Rdata.address("192.0.2.77"))
        .records("into.vip.example.", 60, Example.cname("www.unsigned.vip.example."))
        .records("nowhere-near.vip.example.", 60, Example.cname("a.b.c.vip.example."));
  }

  private static byte[] mx(String host) {
    byte[] name = DnsName.of(host).wire();
    return ByteBuffer.allocate(2 + name.length).putShort((short) 10).put(name).array();
  }

  /** With EDNS flags as given and 1232 octets. */
  public static Message query(String name, int type, int flags) {
    return Ask.with(Ask.query(name, type), new OPTRecord(1232, 0, 0, flags));
  }

  public Instant instant() {
    return Instant.ofEpochSecond(clock.get());
  }

  /** The keys as a validator would have them that asked now. */
  public Validator validator() {
    Message keys = new Ask(table).ask(query(ZONE.toString(), Type.DNSKEY, DO));
    return Validator.of(keys, instant());
  }
}
