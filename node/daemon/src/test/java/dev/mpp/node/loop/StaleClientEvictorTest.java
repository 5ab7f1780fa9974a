package dev.mpp.node.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.node.InMemoryServer;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreFixtures;
import dev.mpp.node.wire.SiteViews;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshotBuilder;
import dev.mpp.view.snapshot.ServiceBuilder;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests when, on which server and by which node stale client sessions are killed. Uses a real store
 * and a simulated clock.
 */
class StaleClientEvictorTest {
  private static final ServiceName SERVICE = new ServiceName("db.example.com");
  private static final ServerAddress SITE1_SERVER = new ServerAddress("10.1.0.1", 3306);
  private static final ServerAddress SITE2_SERVER = new ServerAddress("10.2.0.1", 3306);
  private static final long NANOS_PER_MILLI = 1_000_000L;

  @TempDir private Path dir;
  private MppConfig config;
  @AutoClose private NodeStore store;
  private StaleClientEvictor evictor;
  private long nowNanos = 1_000_000 * NANOS_PER_MILLI;
  private NodeSnapshot snapshot;

  /**
   * One entry per attempt: milliseconds since the last role change, the server's host and the
   * session ID limit.
   */
  private final List<String> evictions = new ArrayList<>();

  private final List<ServerAddress> unreachableServers = new ArrayList<>();
  private long roleChangedAtNanos;
  private EvictionStub evictionStub =
      maxSessionId -> new InMemoryServer.SessionKillResult(true, 40, 1, 0, "");

  private interface EvictionStub {
    InMemoryServer.SessionKillResult resultFor(long maxSessionId);
  }

  @BeforeEach
  void open() throws Exception {
    Path file =
        Files.writeString(
            dir.resolve("mpp.yml"),
            """
            deployment: demo
            site: site1
            insecure: true
            sites:
              - {name: site1, address: 10.1.0.9}
              - {name: site2, address: 10.2.0.9}
              - {name: witness, address: 10.3.0.9, witness: true}
            services:
              - name: db.example.com
                mysql: {user: mpp, password-env: PATH}
                sites:
                  - {site: site1, addresses: [10.1.0.1], pool: "name:a;primary:10.1.0.1:3306"}
                  - {site: site2, addresses: [10.2.0.1], pool: "name:b;primary:10.2.0.1:3306"}
            dns:
              zone: example.com
              ttl: 2s
              name-servers: [{name: ns1.example.com, address: 10.1.0.9}]
            """);
    config = ConfigFile.load(file, Optional.empty()).config();
    start();
  }

  private void start() throws Exception {
    store = StoreFixtures.open(dir.resolve("data"));
    evictor =
        new StaleClientEvictor(
            () -> config,
            () -> snapshot,
            () -> nowNanos,
            store,
            (service, server) ->
                new InMemoryServer(server, List.of(), Assertions::fail) {
                  @Override
                  public SessionKillResult killIdleClientSessions(
                      long maxSessionId, Duration timeout) {
                    evictions.add(
                        (nowNanos - roleChangedAtNanos) / NANOS_PER_MILLI
                            + " "
                            + server.host()
                            + " "
                            + maxSessionId);
                    return evictionStub.resultFor(maxSessionId);
                  }
                },
            Runnable::run);
  }

  private SiteView view(String site, ServerAddress server, ServerState state, long dnsEpoch) {
    var pollFailure =
        Optional.of(PollFailure.CONNECT_TIMEOUT).filter(_ -> unreachableServers.contains(server));
    var serverView = SnapshotFixtures.healthyServer(server, state).withPollFailure(pollFailure);
    var pools = List.of(SnapshotFixtures.eligiblePool(SERVICE, List.of(serverView)));
    var roles = List.of(new SiteView.RoleView(SERVICE, dnsEpoch));
    return SiteViews.bare(new SiteId(site), site + "-run-1", 7).withPools(pools).withRoles(roles);
  }

  /**
   * Makes the holder ACTIVE in the epoch.
   *
   * @param dnsEpoch the epoch that site2's DNS answers reflect
   */
  private void setActiveSite(String holder, long epoch, boolean site2Reachable, long dnsEpoch) {
    ServerState site1State = holder.equals("site1") ? ServerState.ACTIVE : ServerState.STANDBY;
    ServerState site2State = holder.equals("site2") ? ServerState.ACTIVE : ServerState.STANDBY;
    LeaseEntry entry =
        LeaseEntry.unclaimed(SERVICE).toBuilder()
            .epoch(epoch)
            .holder(new SiteId(holder), "x")
            .renewalCount(1)
            .serving(true)
            .build();
    long tomorrow = nowNanos + 86_400_000 * NANOS_PER_MILLI;
    var site2View = Optional.of(view("site2", SITE2_SERVER, site2State, dnsEpoch));
    var peers =
        List.of(
            new NodeSnapshot.Peer(
                new SiteId("site2"), false, site2Reachable, tomorrow, 1, site2View));
    var services =
        List.of(
            ServiceBuilder.builder()
                .name(SERVICE)
                .entry(entry)
                .leaseEndNanos(tomorrow)
                .holdsLease(false)
                .validUntilNanos(0)
                .summary("")
                .addresses(List.of())
                .build());
    SiteView localView = view("site1", SITE1_SERVER, site1State, epoch);
    snapshot =
        NodeSnapshotBuilder.builder()
            .takenAtNanos(nowNanos)
            .localView(localView)
            .peers(peers)
            .services(services)
            .leaseStoreHealth(SnapshotFixtures.standard().leaseStoreHealth())
            .leaseStoreFreshAtNanos(tomorrow)
            .insecure(true)
            .lastEventSequence(0)
            .build();
    roleChangedAtNanos = nowNanos;
  }

  private void advanceMillis(long millis) {
    for (long endNanos = nowNanos + millis * NANOS_PER_MILLI;
        nowNanos < endNanos;
        nowNanos += 100 * NANOS_PER_MILLI) {
      evictor.tick();
    }
  }

  @Test
  void evictsFromFormerActiveExactlyThreeTimes() throws Exception {
    setActiveSite("site1", 1, true, 1);
    advanceMillis(60_000);
    assertEquals(List.of(), evictions, "the first ACTIVE has no former clients");
    setActiveSite("site2", 2, true, 2);
    advanceMillis(90_000);
    assertEquals(List.of("2300 10.1.0.1 0", "32000 10.1.0.1 0", "62300 10.1.0.1 0"), evictions);
    evictions.clear();

    store.close();
    start();
    advanceMillis(60_000);
    assertEquals(List.of(), evictions, "a restart of MPP ends no session");
  }

  @Test
  void resumesEvictionAfterRestart() throws Exception {
    setActiveSite("site1", 1, true, 1);
    advanceMillis(1_000);
    setActiveSite("site2", 2, true, 2);
    advanceMillis(10_000);
    assertEquals(1, evictions.size());
    store.close();
    start();
    roleChangedAtNanos = nowNanos;
    advanceMillis(60_000);
    assertEquals(
        List.of("2300 10.1.0.1 0", "32000 10.1.0.1 0"), evictions.subList(1, evictions.size()));
  }

  @Test
  void waitsBoundedTimeForStaleNameServer() {
    setActiveSite("site1", 1, true, 1);
    advanceMillis(1_000);
    setActiveSite("site2", 2, true, 1);
    advanceMillis(10_000);
    assertEquals(List.of("5300 10.1.0.1 0"), evictions);
  }

  @Test
  void activeSiteEvictsForUnreachableNode() {
    setActiveSite("site2", 1, true, 1);
    advanceMillis(1_000);
    setActiveSite("site1", 2, true, 2);
    advanceMillis(60_000);
    assertEquals(List.of(), evictions, "site2 does it itself");
    setActiveSite("site2", 3, true, 3);
    advanceMillis(90_000);
    evictions.clear();
    setActiveSite("site1", 4, false, 3);
    advanceMillis(60_000);
    assertEquals(List.of("2300 10.2.0.1 0", "32000 10.2.0.1 0"), evictions);
  }

  @Test
  void activeSiteEvictsWhenPeerCannotReachItsServer() {
    setActiveSite("site2", 1, true, 1);
    advanceMillis(1_000);
    unreachableServers.add(SITE2_SERVER);
    setActiveSite("site1", 2, true, 2);
    advanceMillis(60_000);
    assertEquals(List.of("2300 10.2.0.1 0", "32000 10.2.0.1 0"), evictions);
  }

  /** The lease duration is 6 s. */
  @Test
  void isolatedSiteEvictsOnItsOwnAndAgainAfterTakeover() throws Exception {
    setActiveSite("site1", 1, true, 1);
    advanceMillis(1_000);
    isolateSite();
    advanceMillis(200_000);
    var evictionTimes = evictions.stream().map(s -> s.replace(" 10.1.0.1 0", "")).toList();
    assertEquals(List.of("14400", "44100", "74400", "134400", "194400"), evictionTimes);

    evictions.clear();
    store.close();
    start();
    snapshot = snapshot.withLeaseStoreFreshAtNanos(Long.MIN_VALUE);
    roleChangedAtNanos = nowNanos;
    advanceMillis(20_000);
    assertEquals(List.of("14400 10.1.0.1 0"), evictions, "also when it is restarted meanwhile");

    evictions.clear();
    setActiveSite("site2", 2, true, 2);
    advanceMillis(90_000);
    assertEquals(List.of("2300 10.1.0.1 0", "32000 10.1.0.1 0", "62300 10.1.0.1 0"), evictions);
  }

  @Test
  void busySessionDoesNotShieldNewerSessionsAtIsolatedSite() {
    setActiveSite("site1", 1, true, 1);
    advanceMillis(1_000);
    isolateSite();
    advanceMillis(50_000);
    evictionStub = maxSessionId -> new InMemoryServer.SessionKillResult(true, 40, 0, 1, "");
    advanceMillis(600_000);
    evictions.clear();
    advanceMillis(70_000);
    assertEquals(
        List.of("10.1.0.1 0", "10.1.0.1 40"),
        distinctEvictionsAfterFirst().stream().sorted().toList());
  }

  @Test
  void evictsBasedOnLeaseStoreWithoutPeerView() {
    setActiveSite("site1", 1, true, 1);
    advanceMillis(1_000);
    setActiveSite("site2", 2, true, 2);
    snapshot = snapshot.withPeers(List.of());
    advanceMillis(90_000);
    assertEquals(List.of("2300 10.1.0.1 0", "32000 10.1.0.1 0", "62300 10.1.0.1 0"), evictions);
  }

  @Test
  void isolatedStandbyEvictsNothing() {
    setActiveSite("site2", 1, true, 1);
    advanceMillis(1_000);
    isolateSite();
    advanceMillis(90_000);
    assertEquals(List.of(), evictions);
  }

  /** Disconnects all peers and lets the lease expire. */
  private void isolateSite() {
    var expiring = SnapshotFixtures.withLeaseEnd(snapshot, nowNanos + 6_000 * NANOS_PER_MILLI);
    snapshot = expiring.withPeers(List.of()).withLeaseStoreFreshAtNanos(nowNanos);
    roleChangedAtNanos = nowNanos;
  }

  @Test
  void retriesBusySessionsButNotNewerOnes() {
    setActiveSite("site1", 1, true, 1);
    advanceMillis(1_000);
    setActiveSite("site2", 2, true, 2);
    evictionStub =
        maxSessionId ->
            new InMemoryServer.SessionKillResult(
                true, maxSessionId == 0 ? 40 : maxSessionId, 0, 1, "");
    advanceMillis(3_000);
    assertEquals("2300 10.1.0.1 0", evictions.getFirst());
    assertEquals(List.of("10.1.0.1 40"), distinctEvictionsAfterFirst());
    evictionStub =
        maxSessionId -> new InMemoryServer.SessionKillResult(true, maxSessionId, 1, 0, "");
    advanceMillis(1_000);
    evictions.clear();
    advanceMillis(20_000);
    assertEquals(List.of(), evictions);
  }

  @Test
  void permanentlyBusySessionAddsNoRound() {
    setActiveSite("site1", 1, true, 1);
    advanceMillis(1_000);
    setActiveSite("site2", 2, true, 2);
    evictionStub =
        maxSessionId ->
            new InMemoryServer.SessionKillResult(
                true, maxSessionId == 0 ? 40 : maxSessionId, 0, 1, "");
    advanceMillis(600_000);
    assertEquals(3, evictions.stream().filter(s -> s.endsWith(" 0")).count());
  }

  /** The server was frozen, or its host was down. */
  @Test
  void evictsOnceWhenUnreachableServerReturns() {
    setActiveSite("site1", 1, true, 1);
    advanceMillis(1_000);
    setActiveSite("site2", 2, true, 2);
    evictionStub =
        maxSessionId ->
            new InMemoryServer.SessionKillResult(false, maxSessionId, 0, 0, "no answer");
    advanceMillis(3_600_000);
    assertEquals(List.of("10.1.0.1 0"), distinctEvictionsAfterFirst());
    evictions.clear();
    evictionStub = maxSessionId -> new InMemoryServer.SessionKillResult(true, 40, 3, 0, "");
    advanceMillis(60_000);
    assertEquals(1, evictions.size(), "no client still has an old address: once is enough");
  }

  private List<String> distinctEvictionsAfterFirst() {
    return evictions.stream().skip(1).map(s -> s.substring(s.indexOf(' ') + 1)).distinct().toList();
  }
}
