package dev.mpp.view.snapshot;

import static dev.mpp.view.snapshot.SnapshotFixtures.NOW_NANOS;
import static dev.mpp.view.snapshot.SnapshotFixtures.SERVICE;
import static dev.mpp.view.snapshot.SnapshotFixtures.SITE1_PRIMARY;
import static dev.mpp.view.snapshot.SnapshotFixtures.SITE2_PRIMARY;
import static dev.mpp.view.snapshot.SnapshotFixtures.healthyServer;
import static dev.mpp.view.snapshot.SnapshotFixtures.withPoolChanges;
import static dev.mpp.view.snapshot.SnapshotFixtures.withServiceChanges;

import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.model.FailsafeState;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Builds snapshots in which site1's server has a failsafe record, with its replica at site2. */
public final class FailsafeSnapshots {
  private static final long LONG_AGO_NANOS = NOW_NANOS - 20_000_000_000L;

  private FailsafeSnapshots() {}

  public static SiteView writerSite(FailsafeState state) {
    return site("site1", healthyServer(SITE1_PRIMARY, ServerState.ACTIVE), state);
  }

  /** Returns site1's view after a restart, before its writable server is ACTIVE again. */
  public static SiteView restartedWriterSite(FailsafeState state) {
    var server = healthyServer(SITE1_PRIMARY, ServerState.ACTIVE).withState(ServerState.STANDBY);
    return site("site1", server, state).withIncarnation("site1-run-2");
  }

  /** Returns site1's view after it has fenced its server. */
  public static SiteView fencedWriterSite() {
    return site("site1", healthyServer(SITE1_PRIMARY, ServerState.STANDBY), FailsafeState.NONE);
  }

  public static SiteView standbySite(FailsafeState state) {
    return site("site2", healthyServer(SITE2_PRIMARY, ServerState.STANDBY), state);
  }

  public static SiteView witness() {
    return SnapshotFixtures.site("site3", List.of(), HealthLevel.OK, false, "")
        .withPools(List.of())
        .withWitness(true);
  }

  private static SiteView site(String name, SiteView.ServerView server, FailsafeState state) {
    var view = SnapshotFixtures.site(name, List.of(server), HealthLevel.OK, true, "");
    return withPoolChanges(view, pool -> pool.withFailsafe(state));
  }

  private static SiteView linkedTo(SiteView view, List<SiteView> running) {
    var links =
        running.stream()
            .map(SiteView::site)
            .filter(peer -> !peer.equals(view.site()))
            .map(peer -> new SiteView.LinkView(peer, true, 1, 1, SiteView.ViewId.NONE));
    return view.withLinks(links.toList());
  }

  /** Returns a snapshot with a valid lease. Sites without a view are unreachable. */
  public static NodeSnapshot leased(SiteView local, SiteView... reachable) {
    NodeSnapshot base = SnapshotFixtures.standard();
    NodeSnapshot.Service service = base.service(SERVICE);
    List<SiteView> running = Stream.concat(Stream.of(local), Stream.of(reachable)).toList();
    var peers =
        Stream.of("site1", "site2", "site3")
            .map(SiteId::new)
            .filter(site -> !site.equals(local.site()))
            .map(
                site -> {
                  var view =
                      Stream.of(reachable)
                          .filter(v -> v.site().equals(site))
                          .map(v -> linkedTo(v, running))
                          .findFirst();
                  long contactNanos = view.isPresent() ? NOW_NANOS : LONG_AGO_NANOS;
                  return new NodeSnapshot.Peer(
                      site, site.name().equals("site3"), view.isPresent(), contactNanos, 1, view);
                });
    var grant = Optional.of(new FailsafeGrant(SITE1_PRIMARY, SITE2_PRIMARY));
    var writers = List.of(SITE1_PRIMARY);
    return withServiceChanges(
        base.withLocalView(linkedTo(local, running)).withPeers(peers.toList()).withInsecure(false),
        s ->
            s.withEntry(
                    service.entry().toBuilder()
                        .failsafe(grant)
                        .writer(Optional.of(SITE1_PRIMARY))
                        .build())
                .withHoldsLease(local.incarnation().equals("site1-run-1"))
                .withAddresses(
                    List.of(
                        service
                            .addresses()
                            .getFirst()
                            .withActiveServers(writers)
                            .withPool(writers)
                            .withReportedInEpoch(true),
                        service.addresses().getLast())));
  }

  /** Returns a snapshot with an expired lease, which has a quorum if another site is reachable. */
  public static NodeSnapshot expired(SiteView local, SiteView... reachable) {
    NodeSnapshot snapshot = SnapshotFixtures.withLeaseEnd(leased(local, reachable), LONG_AGO_NANOS);
    return reachable.length > 0 ? snapshot : snapshot.withLeaseStoreFreshAtNanos(LONG_AGO_NANOS);
  }

  /** Returns the snapshot of a process that has never had a quorum. */
  public static NodeSnapshot restarted(SiteView local) {
    return SnapshotFixtures.withLeaseEnd(leased(local), Long.MIN_VALUE)
        .withLeaseStoreFreshAtNanos(Long.MIN_VALUE);
  }
}
