package dev.mpp.node;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.core.settings.ServiceDefaults;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.site.CheckpointTracker;
import dev.mpp.core.site.SiteController;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A site with a thousand services of three servers each, all at loopback addresses. */
public final class LargeSiteFixture {
  static final int POOL_COUNT = 1_000;
  public static final int SERVER_COUNT = 3 * POOL_COUNT;
  static final Duration POLL_INTERVAL = ServiceDefaults.POLL_INTERVAL;
  private static final SiteId SELF = new SiteId("site1");

  private final int[] ports;

  /**
   * Creates the fixture.
   *
   * @param ports ports of the real servers, assigned to the addresses round-robin
   */
  public LargeSiteFixture(int... ports) {
    this.ports = ports;
  }

  public static ServiceName service(int pool) {
    return new ServiceName("service" + pool + ".example.com");
  }

  /** Returns the address of the server with this index. Three consecutive servers form a pool. */
  public ServerAddress address(int index) {
    return new ServerAddress(
        "127.%d.%d.%d".formatted(1 + (index >> 14), (index >> 7) & 127, 1 + (index & 127)),
        ports[index % ports.length]);
  }

  public SiteController controller(long nowNanos, SiteId... witnesses) {
    return new SiteController(
        settings(witnesses), new CheckpointTracker(List.of(), true), Map.of(), Map.of(), nowNanos);
  }

  public SiteSettings settings(SiteId... witnesses) {
    Map<SiteId, SiteSettings.Member> members = new HashMap<>();
    members.put(SELF, new SiteSettings.Member(false, 1));
    List.of(witnesses).forEach(w -> members.put(w, new SiteSettings.Member(true, 0)));
    List<SiteSettings.Service> services = new ArrayList<>();
    for (int pool = 0; pool < POOL_COUNT; pool++) {
      services.add(serviceSettings(pool, members.size()));
    }
    return SiteSettings.of(SELF, "1", "test", LeaseProfile.DEFAULT.timing(), members, services);
  }

  private SiteSettings.Service serviceSettings(int pool, int nodeCount) {
    List<PoolConfig.Member> servers = new ArrayList<>();
    for (int n = 0; n < 3; n++) {
      servers.add(
          new PoolConfig.Member(
              address(3 * pool + n), n == 0 ? ServerType.PRIMARY : ServerType.SECONDARY));
    }
    return SiteSettings.Service.of(
        service(pool),
        PoolConfig.failover("pool" + pool, servers),
        Map.of(SELF, servers.stream().map(PoolConfig.Member::address).toList()),
        nodeCount,
        _ -> {});
  }
}
