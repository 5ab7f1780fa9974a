package dev.mpp.node.dns;

import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.Rcode;

/** Tests the warning raised when a secondary refuses NOTIFY. */
final class ZoneNotifyTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @Test
  void clearsWarningWhenSecondaryAcceptsNotify() throws Exception {
    try (var secondary = new DatagramSocket(0, InetAddress.getLoopbackAddress());
        var notify =
            new ZoneNotify(
                "shop.test.",
                (InetSocketAddress) secondary.getLocalSocketAddress(),
                Optional.empty())) {
      secondary.setSoTimeout((int) TIMEOUT.toMillis());
      notify.start();
      notify.announce(7);
      for (int rcode : new int[] {Rcode.REFUSED, Rcode.NOERROR}) {
        var packet = new DatagramPacket(new byte[512], 512);
        secondary.receive(packet);
        packet.getData()[2] |= (byte) 0x80; // QR, RFC 1035 4.1.1
        packet.getData()[3] = (byte) rcode;
        secondary.send(packet);
        Awaitility.await(Rcode.string(rcode))
            .atMost(TIMEOUT)
            .until(() -> notify.warning().isEmpty() == (rcode == Rcode.NOERROR));
      }
    }
  }
}
