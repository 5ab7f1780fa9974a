package dev.mpp.cli.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.checkpoints.dns.DnsClient;
import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.dns.DnsResponder;
import dev.mpp.dns.DnsResponderConfig;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.dns.zonefile.ZoneFile;
import dev.mpp.node.config.DnsConfig;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.Name;

/**
 * Tests the delegation check. One server acts as both the parent zone's name server and the
 * resolver.
 */
class ParentCheckTest {
  private static final String OTHER_ZONE =
      """
      $ORIGIN other.test.
      @ 60 SOA ns hostmaster 1 3600 600 86400 60
      @ 60 NS ns
      ns 60 A 127.0.0.1
      """;

  private static List<Finding> check(String delegation) throws Exception {
    String parent =
        """
        $ORIGIN org.
        @ 60 SOA ns.other.test. hostmaster 1 3600 600 86400 60
        @ 60 NS ns.other.test.
        """;
    AnswerTable table =
        AnswerTable.builder()
            .zone(ZoneFile.parse("org", parent + delegation))
            .zone(ZoneFile.parse("other", OTHER_ZONE))
            .build();
    InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (DnsResponder responder =
        new DnsResponder(
            DnsResponderConfig.listeningOn(List.of(any)), () -> table, () -> 0, () -> 0)) {
      responder.start();
      InetSocketAddress server = responder.addresses().getFirst();
      DnsCheck check =
          new DnsCheck(
              Name.fromString("example.org."),
              List.of(
                  new DnsConfig.NameServer("ns1.example.org", "192.0.2.1"),
                  new DnsConfig.NameServer("ns2.elsewhere.test", "192.0.2.2")));
      check.checkParentServers(new DnsClient(server, Duration.ofSeconds(5)), server.getPort());
      return check.results();
    }
  }

  @Test
  void checksDelegationAndGlueInParentZone() throws Exception {
    assertEquals(
        List.of(
            Finding.passed(
                new CheckId("GLUE"),
                "parent name server ns.other.test. has the correct delegation and glue")),
        check(
            """
            example 60 NS ns1.example
            example 60 NS ns2.elsewhere.test.
            ns1.example 60 A 192.0.2.1
            """));
    assertEquals(
        List.of(
            Finding.error(
                new CheckId("GLUE"),
                "parent name server ns.other.test. delegates example.org. to"
                    + " [ns1.example.org.], not to [ns1.example.org., ns2.elsewhere.test.]; has"
                    + " the addresses [192.0.2.9] for ns1.example.org, not 192.0.2.1",
                "correct the records there")),
        check(
            """
            example 60 NS ns1.example
            ns1.example 60 A 192.0.2.9
            """));
  }
}
