package dev.mpp.view.snapshot;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.CheckpointClass;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PoolViewBuilder;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ReplicationStatusBuilder;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.model.TrafficView;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.core.settings.ServiceDefaults;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Builds node snapshots. The standard one has an ACTIVE site, a standby site whose server is
 * recovering, and an unreachable witness.
 */
public final class SnapshotFixtures {
  public static final ServiceName SERVICE = new ServiceName("mysql.eraser.com");
  public static final ServerAddress SITE1_PRIMARY = new ServerAddress("10.1.0.1", 3306);
  public static final ServerAddress SITE1_SECONDARY = new ServerAddress("10.1.0.2", 3306);
  public static final ServerAddress SITE2_PRIMARY = new ServerAddress("10.2.0.1", 3306);

  /** 2007-11-20 15:33:04 UTC. */
  public static final long WALL_MILLIS = 1_195_572_784_000L;

  /** The current time on the fixtures' monotonic clock. */
  public static final long NOW_NANOS = 1_000_000_000_000L;

  private SnapshotFixtures() {}

  public static SiteView.ServerView server(
      ServerAddress address,
      ServerType type,
      int consecutiveFailures,
      HealthLevel status,
      ServerState state,
      String message) {
    return server(address, type, consecutiveFailures, status, state, message, HealthCause.NONE);
  }

  /**
   * Returns a server held in FAILED_ONLINE by an override, as during {@code mpp rejoin --reseed}.
   */
  public static SiteView.ServerView reseedingServer(ServerAddress address) {
    var override =
        new SiteView.OverrideView(ServerOverride.parse("state", "FAILED_ONLINE"), 0, "", "");
    var failed =
        server(address, ServerType.PRIMARY, 0, HealthLevel.OK, ServerState.FAILED_ONLINE, "");
    return failed.withOverride(Optional.of(override));
  }

  public static SiteView.ServerView server(
      ServerAddress address,
      ServerType type,
      int consecutiveFailures,
      HealthLevel status,
      ServerState state,
      String message,
      HealthCause cause) {
    return new SiteView.ServerView(
        address,
        type,
        consecutiveFailures,
        status,
        status,
        state,
        message,
        consecutiveFailures < 0 ? 0 : WALL_MILLIS,
        2,
        Optional.of(facts(state)),
        Optional.empty(),
        Optional.empty(),
        cause,
        SiteView.ViewId.NONE,
        state == ServerState.STANDBY ? ApplyBacklog.EMPTY : ApplyBacklog.UNREPORTED,
        false,
        Optional.empty());
  }

  private static ServerFacts facts(ServerState state) {
    GtidSet gtids = GtidSet.parse("0-1-4711");
    return ServerFactsBuilder.builder()
        .version("11.4.5-MariaDB-log")
        .access(WriteAccess.ofReadOnly(state != ServerState.ACTIVE))
        .executed(gtids)
        .semiSync(SemiSyncStatus.OFF)
        .deadMan(DeadManStatus.of(true))
        .replication(
            state == ServerState.ACTIVE
                ? Optional.empty()
                : Optional.of(
                    ReplicationStatusBuilder.builder()
                        .source(SITE1_PRIMARY.toString())
                        .ioThreadStarted(true)
                        .ioThreadConnected(true)
                        .applierRunning(true)
                        .error("")
                        .lagSeconds(OptionalLong.of(1))
                        .received(gtids)
                        .build()))
        .build();
  }

  public static SiteView site(
      String name,
      List<SiteView.ServerView> servers,
      HealthLevel poolHealth,
      boolean eligible,
      String reason) {
    return new SiteView(
        new SiteId(name),
        name + "-run-1",
        7,
        false,
        "0.1.0",
        "c0ffee",
        Reach.GLOBAL,
        List.of(
            new SiteView.CheckpointView(
                "external:http:www.google.com:default",
                CheckpointClass.EXTERNAL,
                0,
                HealthLevel.OK,
                WALL_MILLIS,
                "",
                12,
                700),
            new SiteView.CheckpointView(
                "edge:simple:router." + name + ".eraser.com:default",
                CheckpointClass.EDGE,
                2,
                HealthLevel.OK_WARN,
                WALL_MILLIS,
                "connection timed out after 4 s",
                0,
                0)),
        List.of(
            PoolViewBuilder.builder()
                .service(SERVICE)
                .name("mysql.eraser.com_pool")
                .status(poolHealth)
                .eligible(eligible)
                .progress(4711)
                .servers(servers)
                .phase(SwitchoverPhase.NONE)
                .reason(reason)
                .candidatePosition(Optional.of(GtidSet.parse("0-1-4711")))
                .build()),
        List.of(
            new SiteView.LinkView(new SiteId("site3"), false, -1, 12_400, SiteView.ViewId.NONE)),
        List.of(),
        Optional.empty(),
        "",
        false,
        TrafficView.NONE,
        List.of(),
        "");
  }

  public static SiteView.PoolView eligiblePool(
      ServiceName service, List<SiteView.ServerView> servers) {
    return PoolViewBuilder.builder()
        .service(service)
        .name("p")
        .status(HealthLevel.OK)
        .eligible(true)
        .progress(1)
        .servers(servers)
        .phase(SwitchoverPhase.NONE)
        .build();
  }

  /** Returns a PRIMARY server whose polls succeed. */
  public static SiteView.ServerView healthyServer(ServerAddress address, ServerState state) {
    return server(address, ServerType.PRIMARY, 0, HealthLevel.OK, state, "");
  }

  /** Returns a copy of the view with the change applied to every pool. */
  public static SiteView withPoolChanges(SiteView view, UnaryOperator<SiteView.PoolView> change) {
    return view.withPools(view.pools().stream().map(change).toList());
  }

  /** Returns a copy of the snapshot with the change applied to every service. */
  public static NodeSnapshot withServiceChanges(
      NodeSnapshot base, UnaryOperator<NodeSnapshot.Service> change) {
    return base.withServices(base.services().stream().map(change).toList());
  }

  /** Returns a copy in which the last polls found all local servers read-only. */
  public static NodeSnapshot withLocalServersFenced(NodeSnapshot base) {
    List<SiteView.ServerView> fenced =
        base.localView().pools().getFirst().servers().stream()
            .map(s -> s.withFacts(s.facts().map(facts -> facts.withAccess(WriteAccess.NOBODY))))
            .toList();
    return base.withLocalView(withPoolChanges(base.localView(), pool -> pool.withServers(fenced)));
  }

  public static NodeSnapshot standard() {
    return snapshot(
        List.of(
            server(SITE1_PRIMARY, ServerType.PRIMARY, 0, HealthLevel.OK, ServerState.ACTIVE, ""),
            server(
                SITE1_SECONDARY,
                ServerType.SECONDARY,
                45,
                HealthLevel.FAIL,
                ServerState.FAILED_OFFLINE,
                "Could not connect to mysql host 10.1.0.2:3306: Too many connections")),
        true);
  }

  public static NodeSnapshot snapshot(List<SiteView.ServerView> servers, boolean holdsLease) {
    return snapshot(servers, holdsLease, HealthLevel.OK, NOW_NANOS - 100_000_000L);
  }

  public static NodeSnapshot snapshot(
      List<SiteView.ServerView> servers,
      boolean holdsLease,
      HealthLevel poolHealth,
      long takenAtNanos) {
    SiteView local = site("site1", servers, poolHealth, true, "Holds the lease.");
    SiteView site2 =
        site(
            "site2",
            List.of(
                server(
                    SITE2_PRIMARY,
                    ServerType.PRIMARY,
                    1,
                    HealthLevel.OK_INFO,
                    ServerState.STANDBY,
                    "(recovering) \u001b[31mLost connection")),
            HealthLevel.OK,
            true,
            "ready to take over with 10.2.0.1:3306");
    return NodeSnapshotBuilder.builder()
        .takenAtNanos(takenAtNanos)
        .localView(local)
        .peers(
            List.of(
                new NodeSnapshot.Peer(
                    new SiteId("site2"),
                    false,
                    true,
                    NOW_NANOS - 200_000_000L,
                    210,
                    Optional.of(site2)),
                new NodeSnapshot.Peer(
                    new SiteId("site3"),
                    true,
                    false,
                    NOW_NANOS - 12_400_000_000L,
                    -1,
                    Optional.empty())))
        .services(
            List.of(
                ServiceBuilder.builder()
                    .name(SERVICE)
                    .entry(
                        LeaseEntry.unclaimed(SERVICE).toBuilder()
                            .epoch(7)
                            .holder(new SiteId(holdsLease ? "site1" : "site2"), "site1-run-1")
                            .renewalCount(1204)
                            .serving(true)
                            .lastActiveSite(Optional.of(new SiteId("site1")))
                            .inSyncSites(Set.of(new SiteId("site1"), new SiteId("site2")))
                            .build())
                    .leaseEndNanos(NOW_NANOS + 5_200_000_000L)
                    .holdsLease(holdsLease)
                    .validUntilNanos(holdsLease ? NOW_NANOS + 4_900_000_000L : Long.MIN_VALUE)
                    .summary("site1 holds the lease and 10.1.0.1:3306 is writable.")
                    .addresses(
                        List.of(
                            new NodeSnapshot.SiteAddress(
                                new SiteId("site1"),
                                List.of("192.0.2.1"),
                                List.of(SITE1_PRIMARY, SITE1_SECONDARY)),
                            new NodeSnapshot.SiteAddress(
                                new SiteId("site2"),
                                List.of("198.51.100.1"),
                                List.of(SITE2_PRIMARY))))
                    .build()))
        .leaseStoreHealth(
            new LeaseStoreHealth(
                "site1", "LEADER", 3, 1250, "", LeaseStoreHealth.Participation.RAFT_VOTER))
        .leaseStoreFreshAtNanos(NOW_NANOS - 250_000_000L)
        .insecure(true)
        .lastEventSequence(12)
        .build();
  }

  /** Two data sites and a witness with the defaults: {@code rpo: zero} and failsafe mode. */
  public static FailoverPlan.PlanSettings quorumSetting(ServiceName service) {
    Map<SiteId, SiteSettings.Member> members = new LinkedHashMap<>();
    members.put(new SiteId("site1"), new SiteSettings.Member(false, 100));
    members.put(new SiteId("site2"), new SiteSettings.Member(false, 90));
    members.put(new SiteId("site3"), new SiteSettings.Member(true, 0));
    long ms = 1_000_000;
    return new FailoverPlan.PlanSettings(
        service,
        members,
        Set.of(new SiteId("site1"), new SiteId("site2")),
        true,
        LeaseProfile.DEFAULT.timing(),
        LeaseProfile.DEFAULT.electionMax().toNanos(),
        OptionalLong.of(1000 * ms),
        Optional.empty(),
        OptionalLong.empty(),
        Set.of(),
        OptionalLong.of(ServiceDefaults.FAILSAFE_TAKEOVER_DELAY.toNanos()));
  }

  /** Two sites without a witness. */
  public static FailoverPlan.PlanSettings pairSetting(ServiceName service) {
    FailoverPlan.PlanSettings base = quorumSetting(service);
    Map<SiteId, SiteSettings.Member> members = new LinkedHashMap<>(base.members());
    members.keySet().retainAll(base.dataSites());
    return new FailoverPlan.PlanSettings(
        service,
        members,
        base.dataSites(),
        base.rpoZero(),
        base.timing(),
        base.maxElectionNanos(),
        base.ttlNanos(),
        base.rpoBound(),
        OptionalLong.of(9_000_000_000L),
        Set.of(),
        OptionalLong.empty());
  }

  /**
   * Returns a copy in which this node holds no lease and each lease is known to end at the given
   * time.
   */
  public static NodeSnapshot withLeaseEnd(NodeSnapshot base, long leaseEndNanos) {
    return withServiceChanges(
        base,
        service ->
            service
                .withLeaseEndNanos(leaseEndNanos)
                .withHoldsLease(false)
                .withValidUntilNanos(Long.MIN_VALUE));
  }

  public static NodeSnapshot withLastDecision(NodeSnapshot base, String decision) {
    return withServiceChanges(base, service -> service.withSummary(decision));
  }

  /** Returns a copy in which only site1 has every acknowledged commit, so site2 is ineligible. */
  public static NodeSnapshot withoutEligibleStandby(NodeSnapshot base) {
    List<NodeSnapshot.Peer> peers = new ArrayList<>(base.peers());
    NodeSnapshot.Peer p = peers.getFirst();
    List<SiteView.ServerView> servers = p.view().orElseThrow().pools().getFirst().servers();
    SiteView behind =
        site("site2", servers, HealthLevel.OK, false, "it may be missing acknowledged commits");
    peers.set(
        0,
        new NodeSnapshot.Peer(p.site(), false, true, p.lastContactNanos(), 9, Optional.of(behind)));
    return withOnlySite1InSync(base.withPeers(peers).withInsecure(false).withLastEventSequence(1));
  }

  /**
   * Removes site2 from the in-sync set but leaves it eligible, as when semi-sync is not required.
   */
  public static NodeSnapshot withOnlySite1InSync(NodeSnapshot base) {
    return mapLeases(base, e -> e.toBuilder().inSyncSites(Set.of(new SiteId("site1"))).build());
  }

  /** Returns a copy in which the user ann has paused the service. */
  public static NodeSnapshot paused(NodeSnapshot base) {
    var paused = Optional.of(new LeaseEntry.Paused("ann", "firmware"));
    return mapLeases(
        base, e -> e.toBuilder().settings(OperatorSettings.NONE.withPaused(paused)).build());
  }

  /** Returns a copy in which the user ann has set the SECONDARY server's weight to 0. */
  public static NodeSnapshot overridden(NodeSnapshot base) {
    SiteView.PoolView pool = base.localView().pools().getFirst();
    var override =
        new SiteView.OverrideView(ServerOverride.parse("weight", "0"), 0, "ann", "slow disk");
    SiteView.ServerView overriddenServer =
        pool.servers().get(1).withOverride(Optional.of(override));
    return base.withLocalView(
        withPoolChanges(
            base.localView(),
            p -> p.withServers(List.of(pool.servers().getFirst(), overriddenServer))));
  }

  /** Returns a copy of the snapshot with the change applied to every lease. */
  public static NodeSnapshot mapLeases(NodeSnapshot base, UnaryOperator<LeaseEntry> change) {
    return withServiceChanges(base, service -> service.withEntry(change.apply(service.entry())));
  }

  /**
   * Returns a copy in which site2 was last reachable 13 s ago and reported an ACTIVE server then.
   */
  public static NodeSnapshot withUnreachableSite2(NodeSnapshot base) {
    SiteView site2 =
        site(
            "site2",
            List.of(
                server(
                    SITE2_PRIMARY,
                    ServerType.PRIMARY,
                    0,
                    HealthLevel.OK,
                    ServerState.ACTIVE,
                    "it was so")),
            HealthLevel.OK,
            false,
            "Holds the lease.");
    var peer =
        new NodeSnapshot.Peer(
            site2.site(), false, false, NOW_NANOS - 13_000_000_000L, -1, Optional.of(site2));
    return base.withPeers(List.of(peer));
  }

  public static final String INSTANCE_SUMMARY =
      "b is passive, a acts for site1 (term 7); ready to take over";

  /**
   * Returns the snapshot of instance b at a site with two instances.
   *
   * @param passive whether b is passive; a has the opposite role
   * @param peerUp whether instance a is reachable
   */
  public static NodeSnapshot withTwoInstances(boolean passive, boolean peerUp) {
    NodeSnapshot base = standard();
    SiteView b = base.localView().withInstance("b").withPassive(passive);
    SiteView a = base.localView().withInstance("a").withPassive(!passive);
    var peerInstance =
        new NodeSnapshot.OtherInstance(
            peerUp, NOW_NANOS - 210_000_000L, INSTANCE_SUMMARY, Optional.of(a), false);
    return base.withLocalView(b).withOtherInstance(Optional.of(peerInstance));
  }
}
