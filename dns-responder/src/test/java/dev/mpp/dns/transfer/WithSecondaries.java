package dev.mpp.dns.transfer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.dns.Loopback;
import dev.mpp.dns.answer.DnsCounters;
import dev.mpp.dns.record.AccessList;
import dev.mpp.dns.socket.DnsBindException;
import dev.mpp.dns.zone.Zone;
import dev.mpp.dns.zone.ZoneBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.TSIG;
import org.xbill.DNS.ZoneTransferIn;

/** A responder on real sockets that hands zones out, and dnsjava as its secondary. */
abstract class WithSecondaries {
  static final Name APEX = Name.fromConstantString("vip.example.");
  static final TransferRule LOOPBACK =
      new TransferRule(Optional.of(AccessList.loopback()), Optional.empty());

  TransferZones zones;
  Loopback server;

  @BeforeEach
  void start() throws DnsBindException {
    serve(new TransferZones(List.of(LOOPBACK), List.of(), 4));
  }

  @AfterEach
  void stop() {
    server.close();
    assertEquals(0, server.events(DnsCounters.Event.INTERNAL_ERROR));
  }

  /** In place of the responder before. */
  void serve(TransferZones what) throws DnsBindException {
    if (server != null) {
      stop();
    }
    zones = what;
    // No deadline ends a transfer while a slow machine looks away.
    server = new Loopback(Loopback.config(64, Duration.ofMinutes(2), Duration.ofMinutes(2)), zones);
  }

  boolean publish(Zone zone) {
    return zones.publish(zone, OptionalLong.empty());
  }

  boolean publish(ZoneBuilder zone) {
    return publish(zone.build());
  }

  List<Record> whole(@Nullable TSIG key) throws Exception {
    return run(ZoneTransferIn.newAXFR(APEX, server.address(), key)).getAXFR();
  }

  ZoneTransferIn since(long serial) throws Exception {
    return run(ZoneTransferIn.newIXFR(APEX, serial, false, server.address(), null));
  }

  private static ZoneTransferIn run(ZoneTransferIn transfer) throws Exception {
    transfer.setTimeout(Duration.ofMillis(Loopback.PATIENCE_MILLIS));
    transfer.run();
    return transfer;
  }
}
