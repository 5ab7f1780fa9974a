package dev.mpp.view.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.NodeSnapshot.ActiveServerReport;
import dev.mpp.view.snapshot.NodeSnapshot.SiteAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests how the address of a site's ACTIVE server is derived from that site's views. */
class ActiveServerResolverTest {
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final ServiceName SERVICE = new ServiceName("mysql.eraser.test");
  private static final SiteId SITE = new SiteId("site2");
  private static final ServerAddress FIRST = ServerAddress.parse("203.0.113.1:3306");
  private static final ServerAddress SECOND = ServerAddress.parse("203.0.113.2:3307");
  private static final SiteAddress CONFIGURED = SiteAddress.ofServers(SITE, List.of(FIRST, SECOND));

  private final ActiveServerResolver resolver = new ActiveServerResolver();

  private static Optional<PoolView> pool(ServerState first, ServerState second) {
    return Optional.of(
        SnapshotFixtures.eligiblePool(
            SERVICE, List.of(server(FIRST, first), server(SECOND, second))));
  }

  private static ServerView server(ServerAddress address, ServerState state) {
    return SnapshotFixtures.healthyServer(address, state).withFacts(Optional.empty());
  }

  private void confirmEpoch(long epoch, long nowNanos) {
    resolver.onLeaseEntry(
        LeaseEntry.unclaimed(SERVICE).toBuilder()
            .epoch(epoch)
            .holder(SITE, "x")
            .renewalCount(1)
            .serving(true)
            .lastActiveSite(Optional.of(SITE))
            .inSyncSites(Set.of(SITE))
            .build(),
        nowNanos);
  }

  private void assertResolves(
      String expected,
      ActiveServerReport expectedReport,
      Optional<PoolView> pool,
      long receivedAtNanos) {
    SiteAddress resolved = resolver.resolve(SERVICE, CONFIGURED, pool, false, receivedAtNanos);
    assertEquals(expected, String.join(",", resolved.addresses()));
    assertEquals(expectedReport, resolved.serverReport());
  }

  @Test
  void tracksLocalFailover() {
    assertResolves(
        "", new ActiveServerReport(LeaseClock.NEVER, false), Optional.empty(), LeaseClock.NEVER);
    confirmEpoch(1, SECOND_NANOS);
    assertResolves(
        FIRST.host(),
        new ActiveServerReport(2 * SECOND_NANOS, true),
        pool(ServerState.ACTIVE, ServerState.STANDBY),
        2 * SECOND_NANOS);
    assertResolves(
        FIRST.host(),
        new ActiveServerReport(3 * SECOND_NANOS, false),
        pool(ServerState.FAILED_OFFLINE, ServerState.STANDBY),
        3 * SECOND_NANOS);
    assertResolves(
        SECOND.host(),
        new ActiveServerReport(4 * SECOND_NANOS, true),
        pool(ServerState.FAILED_OFFLINE, ServerState.ACTIVE),
        4 * SECOND_NANOS);
    assertEquals(
        3307,
        resolver
            .resolve(
                SERVICE,
                CONFIGURED,
                pool(ServerState.STANDBY, ServerState.ACTIVE),
                false,
                5 * SECOND_NANOS)
            .port());
  }

  @Test
  void viewFromBeforeEpochIsNotCacheable() {
    confirmEpoch(1, SECOND_NANOS);
    assertResolves(
        FIRST.host(),
        new ActiveServerReport(2 * SECOND_NANOS, true),
        pool(ServerState.ACTIVE, ServerState.STANDBY),
        2 * SECOND_NANOS);
    confirmEpoch(3, 5 * SECOND_NANOS);
    assertResolves(
        FIRST.host(),
        new ActiveServerReport(2 * SECOND_NANOS, false),
        pool(ServerState.ACTIVE, ServerState.STANDBY),
        2 * SECOND_NANOS);
    assertResolves(
        SECOND.host(),
        new ActiveServerReport(6 * SECOND_NANOS, true),
        pool(ServerState.STANDBY, ServerState.ACTIVE),
        6 * SECOND_NANOS);
  }

  @Test
  void acceptsReportedServerMissingFromLocalConfig() {
    confirmEpoch(1, SECOND_NANOS);
    for (String host : List.of("203.0.113.1", "2001:db8::1", "db1.example.com")) {
      SiteAddress before = SiteAddress.ofServers(SITE, List.of(SECOND));
      Optional<PoolView> pool =
          Optional.of(
              SnapshotFixtures.eligiblePool(
                  SERVICE, List.of(server(new ServerAddress(host, 3306), ServerState.ACTIVE))));
      boolean isHostName = host.endsWith("com");
      assertEquals(
          isHostName ? List.of() : List.of(host),
          new ActiveServerResolver()
              .resolve(SERVICE, before, pool, false, 2 * SECOND_NANOS)
              .addresses(),
          "DNS answers with addresses only");
    }
  }

  @Test
  void fixedAddressesIgnoreSiteReports() {
    SiteAddress fixed =
        new SiteAddress(SITE, List.of("192.0.2.1"), List.of(new ServerAddress("192.0.2.1", 3306)));
    SiteAddress resolved =
        resolver.resolve(
            SERVICE, fixed, pool(ServerState.STANDBY, ServerState.STANDBY), false, SECOND_NANOS);
    assertEquals(fixed, resolved);
    assertEquals(ActiveServerReport.NONE, resolved.serverReport());
  }

  @Test
  void singleServerIsKnownWithoutSiteReport() {
    SiteAddress single = SiteAddress.ofServers(SITE, List.of(FIRST));
    SiteAddress resolved =
        resolver.resolve(SERVICE, single, Optional.empty(), false, LeaseClock.NEVER);
    assertEquals(List.of(FIRST.host()), resolved.addresses());
    assertEquals(ActiveServerReport.NONE, resolved.serverReport());
  }

  @Test
  void usesFailsafeRecordUntilSiteReportsActiveServer() {
    resolver.onLeaseEntry(
        LeaseEntry.unclaimed(SERVICE).toBuilder()
            .epoch(1)
            .holder(SITE, "x")
            .serving(true)
            .failsafe(Optional.of(new FailsafeGrant(SECOND, ServerAddress.parse("192.0.2.1:3306"))))
            .build(),
        SECOND_NANOS);
    assertResolves(
        SECOND.host(),
        new ActiveServerReport(LeaseClock.NEVER, false),
        Optional.empty(),
        LeaseClock.NEVER);
    long laterNanos = 2 * SECOND_NANOS;
    assertResolves(
        SECOND.host(),
        new ActiveServerReport(laterNanos, false),
        pool(ServerState.STANDBY, ServerState.STANDBY),
        laterNanos);
    assertResolves(
        FIRST.host(),
        new ActiveServerReport(laterNanos, true),
        pool(ServerState.ACTIVE, ServerState.STANDBY),
        laterNanos);
  }
}
