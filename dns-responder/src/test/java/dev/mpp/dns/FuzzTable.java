package dev.mpp.dns;

import dev.mpp.dns.answer.AnswerEngine;
import dev.mpp.dns.answer.ServerCookies;
import dev.mpp.dns.answer.ServerIdentity;
import dev.mpp.dns.record.AccessList;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Near;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.transfer.TransferRule;
import dev.mpp.dns.transfer.TransferZones;
import dev.mpp.dns.transfer.TsigKey;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.dns.zone.Zone;
import dev.mpp.dns.zone.ZoneBuilder;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.xbill.DNS.Type;

/** Zones with one of everything that an answer can be made of. */
public final class FuzzTable {
  private static final Rdata SITE1 = Rdata.address("198.51.100.1");
  private static final Rdata SITE2 = Rdata.address("203.0.113.2");

  private FuzzTable() {}

  /** Names below a DNAME to here may be too long. */
  private static final String LONG = ("l".repeat(60) + ".").repeat(3);

  public static AnswerTable table() {
    return Example.withSubzone(zone());
  }

  private static Zone zone() {

    return Example.zone()
        .records("ro.vip.example.", 5, SITE1, SITE2)
        .near(
            "ro.vip.example.",
            List.of(
                new Near("10.0.0.0/8", List.of(SITE1)), new Near("2001:db8::/32", List.of(SITE2))))
        .records("s.vip.example.", 5, SITE1, Rdata.txt("epoch=7"))
        .readers("s.vip.example.", Type.TXT, AccessList.of(List.of("10.1.0.0/16", "::1")))
        .records("m.vip.example.", 5, Example.addresses(60))
        .records(
            "c.vip.example.",
            600,
            Example.ns("ns.c.vip.example."),
            Example.ns("ns.elsewhere.test."))
        .records("ns.c.vip.example.", 600, SITE1, Rdata.address("2001:db8::77"))
        .records("i.vip.example.", 60, Example.cname("www.c.vip.example."))
        .records("*.w.vip.example.", 60, SITE1, SITE2)
        .records("*.a.w.vip.example.", 60, Example.cname("x.w.vip.example."))
        .records("d.vip.example.", 60, Rdata.dname(DnsName.of(LONG + "w.vip.example.")))
        .records("n.vip.example.", 60, Rdata.dname(DnsName.of("w.vip.example.")))
        .build();
  }

  /**
   * For secondaries: a zone with a past, one of several messages, and one that becomes stale at
   * {@link Example#LEASE_END}. Who is in 10.0.0.0/8 or signs may have them, one at a time.
   */
  public static TransferZones transfers(TsigKey key) {
    TransferRule near =
        new TransferRule(Optional.of(AccessList.of(List.of("10.0.0.0/8"))), Optional.empty());
    TransferRule signed = new TransferRule(Optional.empty(), Optional.of(key));
    TransferZones zones = new TransferZones(List.of(near, signed), List.of(), 1);
    for (int serial = 5; serial <= 7; serial++) {
      ZoneBuilder zone =
          transferred("vip.example.", serial)
              .records("ns1.vip.example.", 3600, Rdata.address("192.0.2.53"))
              .records("db.vip.example.", 5, Rdata.address("198.51.100." + serial));
      zones.publish(zone.build(), OptionalLong.empty());
    }
    ZoneBuilder large = transferred("l.example.", 1);
    for (String name : List.of("a", "b", "c")) {
      Rdata text = Rdata.txt(Collections.nCopies(40, name.repeat(250)).toArray(String[]::new));
      large.records(name + ".l.example.", 60, text);
    }
    zones.publish(large.build(), OptionalLong.empty());
    zones.publish(transferred("s.example.", 1).build(), OptionalLong.of(Example.LEASE_END));
    return zones;
  }

  private static ZoneBuilder transferred(String apex, int serial) {
    return Zone.builder(apex, 300, Example.soa(serial)).ns(3600, "ns.elsewhere.test.");
  }

  public static AnswerEngine engine() {
    return new AnswerEngine(
        new ServerIdentity(Optional.of("site1"), Optional.of("1")),
        Optional.of(ServerCookies.of(List.of(new byte[16]))));
  }
}
