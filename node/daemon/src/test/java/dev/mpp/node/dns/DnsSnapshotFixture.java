package dev.mpp.node.dns;

import static dev.mpp.node.wire.SiteViews.bare;
import static dev.mpp.view.snapshot.SnapshotFixtures.withPoolChanges;
import static dev.mpp.view.snapshot.SnapshotFixtures.withServiceChanges;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.dns.zone.ExtraRecords;
import dev.mpp.dns.zone.StalePolicy;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.SiteAddress;
import dev.mpp.view.snapshot.NodeSnapshotBuilder;
import dev.mpp.view.snapshot.ServiceBuilder;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * An immutable builder of snapshots of a two-site service as one site sees it, taken at monotonic
 * time 100 s.
 */
record DnsSnapshotFixture(NodeSnapshot snapshot) {
  static final long SECOND_NANOS = 1_000_000_000L;
  static final long NOW_NANOS = 100 * SECOND_NANOS;
  static final ServiceName SERVICE = new ServiceName("mysql.eraser.test");
  static final SiteId SITE1 = new SiteId("site1");
  static final SiteId SITE2 = new SiteId("site2");

  /** Settings of the zone that contains the service. */
  static final DnsTables.Settings SETTINGS =
      new DnsTables.Settings(
          "eraser.test",
          2,
          List.of(new DnsTables.NameServer("ns1.eraser.test", "192.0.2.1")),
          6 * SECOND_NANOS,
          StalePolicy.SERVFAIL,
          "dba.eraser.test",
          "ro",
          10,
          Map.of(),
          List.of(),
          ExtraRecords.NONE,
          Optional.empty());

  /** Returns the snapshot of a site that is itself ACTIVE in the epoch. */
  static DnsSnapshotFixture active(SiteId site, long epoch) {
    LeaseEntry entry =
        LeaseEntry.unclaimed(SERVICE).toBuilder()
            .epoch(epoch)
            .holder(site, "of " + site)
            .renewalCount(9)
            .serving(true)
            .lastActiveSite(Optional.of(site))
            .build();
    var addresses =
        List.of(
            siteAddress(SITE1, 3306, "198.51.100.1"),
            siteAddress(SITE2, 3306, "203.0.113.2", "2001:db8::2"));
    long leaseEndNanos = NOW_NANOS + 5 * SECOND_NANOS;
    var services =
        List.of(
            ServiceBuilder.builder()
                .name(SERVICE)
                .entry(entry)
                .leaseEndNanos(leaseEndNanos)
                .holdsLease(true)
                .validUntilNanos(leaseEndNanos)
                .summary("")
                .addresses(addresses)
                .build());
    var storeHealth =
        new LeaseStoreHealth("", "", 1, 1, "", LeaseStoreHealth.Participation.RAFT_VOTER);
    return new DnsSnapshotFixture(
        NodeSnapshotBuilder.builder()
            .takenAtNanos(NOW_NANOS)
            .localView(view(site, HealthLevel.OK))
            .peers(List.of())
            .services(services)
            .leaseStoreHealth(storeHealth)
            .leaseStoreFreshAtNanos(NOW_NANOS)
            .insecure(false)
            .lastEventSequence(0)
            .build());
  }

  /** Describes a site whose only server is at the first address. */
  static SiteAddress siteAddress(SiteId site, int port, String... addresses) {
    return new SiteAddress(
        site, List.of(addresses), List.of(new ServerAddress(addresses[0], port)));
  }

  static SiteView view(SiteId site, HealthLevel status, SiteView.ServerView... servers) {
    var pool = SnapshotFixtures.eligiblePool(SERVICE, List.of(servers));
    return bare(site, "of " + site, 1)
        .withPools(List.of(pool.withStatus(status).withEligible(false)));
  }

  DnsSnapshotFixture seenBy(SiteId site) {
    return withChanges(before -> before.withLocalView(view(site, HealthLevel.OK))).holding(false);
  }

  /** Sets the local view and the views just received from the peers. */
  DnsSnapshotFixture withViews(SiteView local, SiteView... peerViews) {
    var peers =
        Stream.of(peerViews)
            .map(v -> new NodeSnapshot.Peer(v.site(), false, true, NOW_NANOS, 1, Optional.of(v)));
    return withChanges(before -> before.withLocalView(local).withPeers(peers.toList()));
  }

  DnsSnapshotFixture promoting(SiteId lastActiveSite) {
    return withLeaseChanges(
        lease -> lease.serving(false).lastActiveSite(Optional.of(lastActiveSite)));
  }

  DnsSnapshotFixture withoutHolder() {
    return withLeaseChanges(lease -> lease.holder(Optional.empty(), "").serving(false))
        .leaseEnd(Long.MIN_VALUE)
        .holding(false);
  }

  DnsSnapshotFixture renewed(long times) {
    return withLeaseChanges(lease -> lease.renewalCount(times));
  }

  DnsSnapshotFixture observed() {
    var management =
        new ManagementState(ManagementState.Mode.OBSERVED, Optional.of(SITE1), "ann", "");
    return withLeaseChanges(
        lease -> lease.settings(OperatorSettings.NONE.withManagement(Optional.of(management))));
  }

  DnsSnapshotFixture holding(boolean holdsLease) {
    return withServiceChanges(service -> service.withHoldsLease(holdsLease));
  }

  DnsSnapshotFixture leaseEnd(long leaseEndNanos) {
    return withServiceChanges(
        service -> service.withLeaseEndNanos(leaseEndNanos).withValidUntilNanos(leaseEndNanos));
  }

  DnsSnapshotFixture freshAt(long freshAtNanos) {
    return withChanges(before -> before.withLeaseStoreFreshAtNanos(freshAtNanos));
  }

  DnsSnapshotFixture asPassive() {
    return withChanges(before -> before.withLocalView(snapshot.localView().withPassive(true)));
  }

  DnsSnapshotFixture withPoolHealth(HealthLevel status) {
    return withChanges(
        before ->
            before.withLocalView(
                withPoolChanges(snapshot.localView(), pool -> pool.withStatus(status))));
  }

  DnsSnapshotFixture withChanges(UnaryOperator<NodeSnapshot> change) {
    return new DnsSnapshotFixture(change.apply(snapshot));
  }

  DnsSnapshotFixture withServiceChanges(UnaryOperator<NodeSnapshot.Service> change) {
    return new DnsSnapshotFixture(SnapshotFixtures.withServiceChanges(snapshot, change));
  }

  private DnsSnapshotFixture withLeaseChanges(UnaryOperator<LeaseEntry.Builder> change) {
    return new DnsSnapshotFixture(
        SnapshotFixtures.mapLeases(snapshot, entry -> change.apply(entry.toBuilder()).build()));
  }
}
