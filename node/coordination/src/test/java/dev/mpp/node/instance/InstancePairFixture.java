package dev.mpp.node.instance;

import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.pool.PoolMessage;
import dev.mpp.node.FreePorts;
import dev.mpp.node.wire.SiteViews;
import dev.mpp.tls.MutualTls;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.awaitility.Awaitility;

/**
 * Creates the groups and heartbeats of two instances, a and b, of one site over loopback sockets.
 */
final class InstancePairFixture {
  static final String ADDRESS_A = "127.0.1.2";
  static final String ADDRESS_B = "127.0.1.3";
  static final SiteId SITE = new SiteId("site1");
  private static final ServiceName SERVICE = new ServiceName("mysql.eraser.test");

  static final class RecordingListener implements Consumer<SiteEvent> {
    final List<InstanceHeartbeat> received = new CopyOnWriteArrayList<>();
    final AtomicInteger linkChanges = new AtomicInteger();
    volatile boolean linkUp;

    void await(InstanceHeartbeat expected) throws Exception {
      InstancePairFixture.await(
          expected.view().instance() + " is reachable", () -> received.contains(expected));
    }

    @Override
    public void accept(SiteEvent event) {
      if (event instanceof SiteEvent.InstanceLinkChanged link) {
        linkUp = link.up();
        linkChanges.incrementAndGet();
      } else {
        received.add(((SiteEvent.InstanceHeartbeatReceived) event).state());
      }
    }
  }

  static InstanceHeartbeat heartbeat(String instance, long sequence) {
    SiteView bare = SiteViews.bare(SITE, instance + "1", sequence);
    SiteView view = bare.withVersion("test").withInstance(instance).withPassive(true);
    return new InstanceHeartbeat(
        view,
        7,
        true,
        false,
        true,
        sequence,
        123,
        Set.of(SERVICE),
        List.of(
            new InstanceHeartbeat.ServerDetail(
                SERVICE,
                ServerAddress.parse("10.0.0.1:3306"),
                HealthLevel.OK_WARN,
                new PoolMessage(PoolMessage.Kind.READY_TO_RELINQUISH, "any words", true))),
        Set.of(ServerAddress.parse("[::1]:3306")));
  }

  static int freePort() {
    return FreePorts.next(ADDRESS_A);
  }

  static InstanceGroup startGroup(String instance, int port, RecordingListener listener) {
    return startGroup(instance, port, Optional.empty(), listener);
  }

  static InstanceGroup startGroup(
      String instance, int port, Optional<MutualTls> tls, RecordingListener listener) {
    boolean isInstanceA = instance.equals("a");
    return new InstanceGroup(
            new InstanceGroupConfig(
                "test",
                SITE,
                instance,
                InetSocketAddress.createUnresolved(isInstanceA ? ADDRESS_A : ADDRESS_B, port),
                InetSocketAddress.createUnresolved(isInstanceA ? ADDRESS_B : ADDRESS_A, port)),
            tls,
            listener)
        .start();
  }

  static void await(String description, Callable<Boolean> condition) throws Exception {
    Awaitility.await(description).atMost(Duration.ofSeconds(40)).until(condition);
  }

  private InstancePairFixture() {}
}
