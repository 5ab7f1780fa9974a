package dev.mpp.checkpoints;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.core.pair.PeerProbeTarget.Response;
import dev.mpp.core.reachability.CheckpointSpec;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests which network conditions pair mode interprets as a lost site, using a real router and
 * firewall in a second namespace.
 */
class ReachabilityProbeIT {
  private static final String NETWORK_SETUP_SCRIPT =
      """
      mount -t tmpfs none /run; ip netns add far; far="ip netns exec far"
      ip link add near type veth peer name far netns far
      ip addr add 10.0.0.1/24 dev near; ip addr add fd00::1/64 dev near nodad
      ip link set lo up; ip link set near up; $far ip link set lo up; $far ip link set far up
      for a in 10.0.0.2/24 10.1.0.9/32; do $far ip addr add $a dev far; done
      $far ip addr add fd00::2/64 dev far nodad
      ip route add 10.1.0.0/24 via 10.0.0.2; ip route add fd01::/64 via fd00::2
      ip route add prohibit 10.2.0.1; ip route add blackhole 10.2.0.2
      $far ip addr add 10.1.0.8/32 dev far; ip rule add to 10.1.0.8 ipproto udp unreachable
      echo 50 > /proc/sys/net/ipv4/neigh/near/retrans_time_ms
      $far sh -c 'cd /proc/sys/net; echo 0 > ipv4/icmp_ratemask; echo 0 > ipv6/icmp/ratelimit'
      $far nft 'table inet t { chain c { type filter hook prerouting priority 0;
        ip daddr 10.1.0.1 drop
        ip daddr 10.1.0.2 reject with icmp type admin-prohibited
        ip daddr 10.1.0.3 reject with icmp type host-prohibited
        ip daddr 10.1.0.4 reject with icmp type net-prohibited
        ip daddr 10.1.0.5 reject with icmp type port-unreachable
        ip daddr 10.1.0.6 reject with icmp type host-unreachable
        ip daddr 10.1.0.7 reject with icmp type net-unreachable
        ip6 daddr fd01::1 reject with icmpv6 type admin-prohibited
        ip6 daddr fd01::2 reject with icmpv6 type no-route
        ip6 daddr fd01::3 reject with icmpv6 type addr-unreachable
      }; chain own { type filter hook input priority 0;
        ip daddr 10.1.0.9 reject with icmp type host-unreachable
      }; }'
      exec "$@"
      """;

  /** Each line has an address and the expected results of the TCP, DNS and ICMP probes. */
  private static final String EXPECTED_RESULTS =
      """
      10.0.0.2 REFUSED REFUSED ANSWERED
      10.0.0.3 SILENT SILENT SILENT
      10.1.0.1 SILENT SILENT SILENT
      10.1.0.2 REFUSED REFUSED REFUSED
      10.1.0.3 REFUSED REFUSED REFUSED
      10.1.0.4 REFUSED REFUSED REFUSED
      10.1.0.5 REFUSED REFUSED REFUSED
      10.1.0.6 SILENT SILENT SILENT
      10.1.0.7 SILENT SILENT SILENT
      10.1.0.8 REFUSED SILENT ANSWERED
      10.1.0.9 REFUSED REFUSED REFUSED
      10.2.0.1 ANSWERED ANSWERED ANSWERED
      10.2.0.2 SILENT SILENT SILENT
      10.2.0.3 SILENT SILENT SILENT
      [fd00::2] REFUSED REFUSED ANSWERED
      [fd01::1] REFUSED REFUSED REFUSED
      [fd01::2] SILENT SILENT SILENT
      [fd01::3] SILENT SILENT SILENT
      """;

  @Test
  void distinguishesRejectionFromUnreachableTarget() throws Exception {
    assertEquals(EXPECTED_RESULTS.strip(), runBehindRouter(NamespaceProbeMain.class));
  }

  /** The namespace permits no ping sockets, so the probes use raw sockets. */
  @Test
  void ignoresIcmpMessagesAboutOtherTargets() throws Exception {
    assertEquals(
        """
        10.1.0.5 [REFUSED]
        10.1.0.6 [SILENT]
        [fd01::1] [REFUSED]
        [fd01::3] [SILENT]\
        """,
        runBehindRouter(ConcurrentPingMain.class));
  }

  private static String runBehindRouter(Class<?> main) throws Exception {
    var supportCheck = IcmpNamespaceIT.run(List.of("unshare", "-rnm", "nft", "list", "ruleset"));
    assumeTrue(supportCheck.exitCode() == 0, "no network namespaces for this user here, or no nft");
    return IcmpNamespaceIT.runInNamespace(NETWORK_SETUP_SCRIPT, main);
  }

  @Test
  void treatsInvalidResponseAsReachable() throws Exception {
    InetAddress loopback = InetAddress.ofLiteral("127.0.0.1");
    try (var unresponsiveListener = new ServerSocket(0, 1, loopback);
        var echo = new DatagramSocket(0, loopback);
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      assertEquals(
          Response.ANSWERED,
          ReachabilityProbe.probe("127.0.0.1", unresponsiveListener.getLocalPort()));
      var dns =
          ProbeTestSupport.spec(
              Duration.ofSeconds(1), "dns", "127.0.0.1", echo.getLocalPort(), p -> p);
      Future<Response> result = threads.submit(() -> ReachabilityProbe.probe(dns));
      var question = new DatagramPacket(new byte[512], 512);
      echo.setSoTimeout(10_000);
      echo.receive(question);
      echo.send(question);
      assertEquals(Response.ANSWERED, result.get());
    }
  }

  static final class NamespaceProbeMain {
    public static void main(String[] args) throws Exception {
      resolveRouterAddresses();
      try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
        Stream<String> hosts = EXPECTED_RESULTS.lines().map(line -> line.split(" ")[0]);
        for (Future<String> line :
            hosts.map(h -> threads.submit(() -> probeWithAllMethods(h))).toList()) {
          System.out.println(line.get());
        }
      }
    }

    private static String probeWithAllMethods(String host) throws InterruptedException {
      StringBuilder line = new StringBuilder(host);
      for (String method : List.of("simple", "dns", "icmp")) {
        CheckpointSpec spec = ProbeTestSupport.spec(Duration.ofSeconds(1), method, host, 0, p -> p);
        line.append(' ').append(ReachabilityProbe.probe(spec));
      }
      return line.toString();
    }
  }

  /** Pings four targets repeatedly and concurrently, and prints each target's distinct results. */
  static final class ConcurrentPingMain {
    private static final int PINGS_PER_TARGET = 1_000;

    public static void main(String[] args) throws Exception {
      resolveRouterAddresses();
      Stream<String> hosts = Stream.of("10.1.0.5", "10.1.0.6", "[fd01::1]", "[fd01::3]");
      try (var threads = Executors.newCachedThreadPool()) {
        for (Future<String> line :
            hosts.map(h -> threads.submit(() -> pingRepeatedly(h))).toList()) {
          System.out.println(line.get());
        }
      }
    }

    private static String pingRepeatedly(String host) throws InterruptedException {
      CheckpointSpec spec = ProbeTestSupport.spec(Duration.ofSeconds(1), "icmp", host, 0, p -> p);
      Set<Response> results = EnumSet.noneOf(Response.class);
      for (int i = 0; i < PINGS_PER_TARGET && results.size() < 2; i++) {
        results.add(ReachabilityProbe.probe(spec));
      }
      return host + " " + results;
    }
  }

  /** Also links the native calls. */
  private static void resolveRouterAddresses() throws InterruptedException {
    ReachabilityProbe.probe("10.0.0.2", 1);
    ReachabilityProbe.probe("fd00::2", 1);
  }
}
