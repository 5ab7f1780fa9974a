package dev.mpp.node.peers;

import static dev.mpp.node.peers.PeerExchangeFixture.await;
import static dev.mpp.node.peers.PeerExchangeFixture.loopback;
import static dev.mpp.node.peers.PeerExchangeFixture.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TcpProxy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.readiness.ServerProfileBuilder;
import dev.mpp.node.FreePorts;
import dev.mpp.node.wire.DeliveryState;
import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.proto.v1.Hello;
import dev.mpp.proto.v1.PeerExchangeGrpc;
import dev.mpp.proto.v1.PeerMessage;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the peer exchange over real loopback sockets. */
final class PeerExchangeIT {
  private static final long DETECTION_LIMIT_MILLIS = 2_500;

  private final int portOne = FreePorts.next();
  private final int portTwo = FreePorts.next();

  private static PeerExchangeFixture site(String name, int port, String peerName, int peerPort)
      throws Exception {
    return new PeerExchangeFixture(name, "test", port, List.of(peer(peerName, loopback(peerPort))));
  }

  @Test
  void viewsTravelBothWaysAndTheNewestWins() throws Exception {
    try (PeerExchangeFixture siteOne = site("one", portOne, "two", portTwo);
        PeerExchangeFixture siteTwo = site("two", portTwo, "one", portOne)) {
      siteOne.publishView("early");
      await("link", 5_000, () -> siteOne.isConnectedTo("two") && siteTwo.isConnectedTo("one"));
      siteTwo.publishView("from two");
      await(
          "both views",
          2_000,
          () -> siteTwo.hasViewFrom("one", "early") && siteOne.hasViewFrom("two", "from two"));
      for (int i = 0; i < 10_000; i++) {
        siteOne.publishView("view " + i);
      }
      await("the last view", 5_000, () -> siteTwo.hasViewFrom("one", "view 9999"));
      long last = 0;
      for (var view : siteTwo.receivedViews) {
        assertTrue(view.sequence() > last, "views out of order or twice");
        last = view.sequence();
      }
      await("rtt", 2_000, () -> siteOne.rttMicrosByPeer.getOrDefault(siteTwo.site, -1L) >= 0);
      assertTrue(siteOne.isConnectedTo("two"));
    }
  }

  /** MPP 0.2 announces protocol 2, and a later release may announce any higher version. */
  @ParameterizedTest
  @CsvSource({"1, FAILED_PRECONDITION", "2, OK", "99, OK"})
  void acceptsProtocolOfPreviousAndLaterReleases(int version, Status.Code expected)
      throws Exception {
    try (PeerExchangeFixture siteOne = site("one", portOne, "two", portTwo)) {
      ManagedChannel channel =
          Grpc.newChannelBuilderForAddress(
                  "127.0.0.1", siteOne.exchange.port(), InsecureChannelCredentials.create())
              .build();
      try {
        var call = PeerExchangeGrpc.newBlockingV2Stub(channel).exchange();
        Hello.Builder hello =
            Hello.newBuilder().setSite("two").setDeployment("test").setIncarnation("1");
        hello.setSupportedFeatureLevel(FeatureLevel.CURRENT.number() - 1);
        call.write(PeerMessage.newBuilder().setHello(hello.setProtocolVersion(version)).build());
        if (expected == Status.Code.OK) {
          Hello reply = call.read().getHello();
          assertTrue(reply.getProtocolVersion() >= 2, "MPP 0.2 would refuse this node");
        } else {
          assertEquals(
              expected, assertThrows(StatusException.class, call::read).getStatus().getCode());
        }
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void refusesPeerThatSkipsMinorVersionUntilItIsUpgraded() throws Exception {
    String advice = "two runs MPP 0.1, which cannot run beside MPP 0.3 -> upgrade MPP at two";
    try (PeerExchangeFixture siteOne = site("one", portOne, "two", portTwo)) {
      try (PeerExchangeFixture outdated =
          new PeerExchangeFixture(
              "two",
              "test",
              portTwo,
              List.of(peer("one", loopback(portOne))),
              GrpcTransport.plaintext(),
              () -> new PeerExchangeConfig.Announcement("two", FeatureLevel.V0_1.number(), 0))) {
        outdated.publishView("outdated");
        await("the advice at one", 30_000, () -> siteOne.handshakeAdvice.equals(advice));
        await("the advice at two", 30_000, () -> outdated.handshakeAdvice.equals(advice));
      }
      assertEquals(List.of(), siteOne.linkChanges);
      assertEquals(List.of(), siteOne.receivedViews);

      try (PeerExchangeFixture upgraded = site("two", portTwo, "one", portOne)) {
        upgraded.publishView("upgraded");
        await("the view", 30_000, () -> siteOne.hasViewFrom("two", "upgraded"));
        await("no advice", 30_000, () -> siteOne.handshakeAdvice.isEmpty());
      }
    }
  }

  private static ServerProfile profile(int port, String version) {
    return ServerProfileBuilder.builder()
        .service(new ServiceName("mysql.eraser.test"))
        .address(new ServerAddress("10.0.0.1", port))
        .version(version)
        .sections(Map.of(ServerProfile.Kind.SETTING, Map.of("sql_mode", "ANSI")))
        .build();
  }

  @Test
  void sendsProfilesAndDeliveriesOnConnectAndChange() throws Exception {
    DeliveryState deliveries =
        new DeliveryState(Map.of("pager role/db.example.com", 8L), Set.of("pager"));
    try (PeerExchangeFixture siteOne = site("one", portOne, "two", portTwo)) {
      siteOne.exchange.publish(profile(3306, "first"));
      siteOne.exchange.publish(profile(3306, "second"));
      siteOne.exchange.publish(profile(3307, "other"));
      siteOne.exchange.publish(deliveries);
      try (PeerExchangeFixture siteTwo = site("two", portTwo, "one", portOne)) {
        await(
            "both",
            10_000,
            () -> siteTwo.profileVersions.equals(Map.of(3306, "second", 3307, "other")));
        await("deliveries", 10_000, () -> siteTwo.deliveries.containsValue(deliveries));
        siteOne.exchange.publish(profile(3307, "changed"));
        await("a change", 10_000, () -> "changed".equals(siteTwo.profileVersions.get(3307)));
      }
      try (PeerExchangeFixture siteTwo = site("two", portTwo, "one", portOne)) {
        await("a new stream", 10_000, () -> siteTwo.profileVersions.size() == 2);
      }
    }
  }

  @Test
  void oneDirectionIsEnough() throws Exception {
    int unusedPort = FreePorts.next();
    try (PeerExchangeFixture siteOne = site("one", portOne, "two", unusedPort);
        PeerExchangeFixture siteTwo = site("two", 0, "one", portOne)) {
      siteOne.publishView("hello from one");
      siteTwo.publishView("hello from two");
      await(
          "views through the one stream",
          5_000,
          () ->
              siteOne.hasViewFrom("two", "hello from two")
                  && siteTwo.hasViewFrom("one", "hello from one"));
      assertTrue(siteOne.isConnectedTo("two"));
    }
  }

  @Test
  void aStoppedPeerIsDownAndAfterARestartUpAgain() throws Exception {
    try (PeerExchangeFixture siteOne = site("one", portOne, "two", portTwo)) {
      PeerExchangeFixture first = site("two", portTwo, "one", portOne);
      await("link", 5_000, () -> siteOne.isConnectedTo("two"));
      first.publishView("first run");
      await("view of the first run", 2_000, () -> siteOne.hasViewFrom("two", "first run"));
      first.close();
      await("link down", DETECTION_LIMIT_MILLIS, () -> !siteOne.isConnectedTo("two"));
      try (PeerExchangeFixture second = site("two", portTwo, "one", portOne)) {
        second.publishView("second run");
        await("link up again", DETECTION_LIMIT_MILLIS, () -> siteOne.isConnectedTo("two"));
        await("view of the second run", 2_000, () -> siteOne.hasViewFrom("two", "second run"));
      }
    }
  }

  @Test
  @Tag("timing-sensitive")
  void detectsBlackHoleAndReconnects() throws Exception {
    try (PeerExchangeFixture siteTwo = site("two", portTwo, "one", 1);
        TcpProxy proxy = new TcpProxy(portTwo);
        PeerExchangeFixture siteOne =
            new PeerExchangeFixture("one", "test", 0, List.of(peer("two", proxy.address())))) {
      await("link", 5_000, () -> siteOne.isConnectedTo("two") && siteTwo.isConnectedTo("one"));
      proxy.stall();
      long elapsedMillis =
          await("silence noticed", DETECTION_LIMIT_MILLIS, () -> !siteOne.isConnectedTo("two"));
      await("silence noticed there", DETECTION_LIMIT_MILLIS, () -> !siteTwo.isConnectedTo("one"));
      System.out.println("black hole detected after " + elapsedMillis + " ms");
      int before = proxy.acceptedCount();
      proxy.heal();
      siteTwo.publishView("through a fresh connection");
      await("link healed", 3_500, () -> siteOne.hasViewFrom("two", "through a fresh connection"));
      assertTrue(proxy.acceptedCount() > before);
      assertEquals(List.of("two up", "two down", "two up"), collapseRepeats(siteOne.linkChanges));
    }
  }

  private static List<String> collapseRepeats(List<String> changes) {
    var runs = new java.util.ArrayList<String>();
    for (String change : changes) {
      if (runs.isEmpty() || !runs.getLast().equals(change)) {
        runs.add(change);
      }
    }
    return runs;
  }

  @Test
  void theSecondAddressIsTriedWhenTheFirstIsDead() throws Exception {
    var addresses = List.of(loopback(1), InetSocketAddress.createUnresolved("localhost", portTwo));
    try (PeerExchangeFixture siteTwo = site("two", portTwo, "one", 1);
        PeerExchangeFixture siteOne =
            new PeerExchangeFixture(
                "one",
                "test",
                0,
                List.of(new PeerExchangeConfig.Peer(new SiteId("two"), addresses)))) {
      siteTwo.publishView("found");
      await("view", 5_000, () -> siteOne.hasViewFrom("two", "found"));
    }
  }

  @Test
  void rejectsUnknownPeers() throws Exception {
    try (PeerExchangeFixture siteTwo = site("two", portTwo, "one", 1);
        PeerExchangeFixture foreign =
            new PeerExchangeFixture("one", "staging", 0, List.of(peer("two", loopback(portTwo))));
        PeerExchangeFixture unknown = site("three", 0, "two", portTwo);
        PeerExchangeFixture wrongName = site("one", 0, "four", portTwo);
        PeerExchangeFixture good = site("one", 0, "two", portTwo)) {
      foreign.publishView("foreign");
      unknown.publishView("unknown");
      wrongName.publishView("wrong name");
      good.publishView("good");
      await("the good one", 5_000, () -> siteTwo.hasViewFrom("one", "good"));
      assertEquals(1, siteTwo.receivedViews.stream().map(v -> v.version()).distinct().count());
      assertFalse(foreign.isConnectedTo("two"));
      assertFalse(unknown.isConnectedTo("two"));
      assertFalse(wrongName.isConnectedTo("four"));
    }
  }

  /**
   * A node that is told it was removed gives up its ACTIVE role. A second instance that is not yet
   * configured must not do so.
   */
  @Test
  void reportsRemovalOnlyToUnconfiguredSite() throws Exception {
    var instance = new PeerExchangeConfig.Peer(new SiteId("one"), "a", List.of(loopback(1)));
    try (PeerExchangeFixture siteTwo =
            new PeerExchangeFixture("two", "d", portTwo, List.of(instance));
        PeerExchangeFixture other =
            new PeerExchangeFixture("one", "d", 0, List.of(peer("two", loopback(portTwo))));
        PeerExchangeFixture removedSite =
            new PeerExchangeFixture("three", "d", 0, List.of(peer("two", loopback(portTwo))))) {
      await("three refusals", 5_000, () -> removedSite.removalReporters.size() >= 3);
      assertEquals(siteTwo.site, removedSite.removalReporters.getFirst());
      assertFalse(other.isConnectedTo("two"));
      assertEquals(List.of(), other.removalReporters);
    }
  }

  @Test
  void unsafeConfigurationsAreRefused() {
    var self = new SiteId("one");
    assertThrows(
        IllegalArgumentException.class,
        () ->
            new PeerExchangeConfig(
                self,
                "",
                "r",
                "d",
                () -> new PeerExchangeConfig.SharedConfiguration("h", Map::of),
                PeerExchangeFixture.announcement("one"),
                loopback(0),
                List.of(peer("one", loopback(1)))));
  }
}
