package dev.mpp.node.dns;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.DnsResponder;
import dev.mpp.dns.DnsResponderConfig;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.dns.zonefile.ZoneFile;
import dev.mpp.node.metrics.MetricSamples;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Type;

/** Tests the DNS metrics after real queries. */
@Timeout(60)
class DnsMetricsTest {
  private static final String ZONE = "$TTL 60\nx.test. SOA n h 1 1 1 1 1\n@ NS n\nn A 192.0.2.1\n";
  private static final int QUERIES = 5;

  @Test
  void countsQueriesByRcodeTypeAndLatency() throws Exception {
    AnswerTable table =
        AnswerTable.builder().zone(ZoneFile.parse("z", "$ORIGIN x.test.\n" + ZONE)).build();
    DnsResponderConfig config =
        DnsResponderConfig.listeningOn(
            List.of(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0)));
    try (DnsResponder responder = new DnsResponder(config, () -> table, () -> 0, () -> 0)) {
      responder.start();
      sendQueries(responder);
      responder.close();
      String text =
          MetricSamples.render(
              samples -> DnsMetrics.collectMetrics(responder.counters().snapshot(), samples));
      assertTrue(text.contains("\nmpp_dns_responses_total{rcode=\"noerror\"} 5.0\n"), text);
      assertTrue(text.contains("\nmpp_dns_queries_by_type_total{type=\"a\"} 5.0\n"), text);
      assertTrue(text.contains("\nmpp_dns_latency_total{within=\"+Inf\"} 5.0\n"), text);
      assertTrue(text.matches("(?s).*\nmpp_dns_latency_micros_total [1-9].*"), text);
    }
  }

  private static void sendQueries(DnsResponder responder) throws Exception {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.setSoTimeout(10_000);
      socket.connect(responder.addresses().getFirst());
      byte[] query =
          Message.newQuery(Record.newRecord(Name.fromConstantString("n.x.test."), Type.A, 1))
              .toWire();
      for (int i = 0; i < QUERIES; i++) {
        socket.send(new DatagramPacket(query, query.length));
        socket.receive(new DatagramPacket(new byte[512], 512));
      }
    }
  }
}
