package dev.mpp.cli.init;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests finding the default gateway in the Linux routing table. */
class DefaultGatewayTest {
  private static final String HEADER = "Iface Destination Gateway Flags RefCnt Use Metric Mask\n";

  @Test
  void proposesPreferredGatewayOnlyForItsOwnNetwork() {
    String routes =
        """
        eth1 00000000 017100CB 0003 0 0 600 00000000
        eth0 00000000 FE6433C6 0003 0 0 100 00000000
        eth0 006433C6 00000000 0001 0 0 100 00FFFFFF
        eth1 007100CB 00000000 0001 0 0 600 00FFFFFF
        eth0 000012C6 146433C6 0003 0 0 0 0000FFFF
        """;
    DefaultGateway gateway = DefaultGateway.parse(HEADER + routes).orElseThrow();
    assertEquals("198.51.100.254", gateway.address());
    assertTrue(gateway.isGatewayFor("198.51.100.7"));
    assertTrue(gateway.isGatewayFor("127.0.0.1"));
    for (String elsewhere : List.of("203.0.113.7", "198.18.7.7", "c633:6407::1", "db1")) {
      assertFalse(gateway.isGatewayFor(elsewhere), elsewhere);
    }
  }

  @Test
  void findsNothingWithoutGateway() {
    assertEquals(Optional.empty(), DefaultGateway.parse(HEADER));
    assertEquals(
        Optional.empty(),
        DefaultGateway.parse(HEADER + "wg0 00000000 00000000 0001 0 0 0 00000000"));
  }
}
