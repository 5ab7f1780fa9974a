package dev.mpp.view.routing;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.lease.RestartGrace;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.ClusterHistory;
import dev.mpp.core.model.ClusterView;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.routing.LoadBalancerCheck.Answer;
import dev.mpp.view.routing.LoadBalancerCheck.Kind;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshotBuilder;
import dev.mpp.view.snapshot.ServiceBuilder;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests load balancer check results for every combination of server state and health level. */
final class LoadBalancerCheckTest {
  /** Sentinel server count: two servers are configured, but site2 has loaded only the first. */
  private static final int SECOND_SERVER_NOT_LOADED = 3;

  /** Sentinel server count: site2 has two servers and has not yet polled the second. */
  private static final int SECOND_SERVER_NOT_POLLED = 4;

  private static final Duration LEASE = Duration.ofSeconds(6);
  private static final LoadBalancerCheck CHECK =
      new LoadBalancerCheck(LEASE, () -> Duration.ofSeconds(10));

  /** Rows: state; columns: OK OK_INFO OK_WARN OK_CRITICAL FAIL; U up, - down. */
  private static final String RW =
      """
      UNKNOWN         - - - - -
      STANDBY         - - - - -
      ACTIVE          U U U U -
      FAILED_ONLINE   - - - - -
      FAILED_OFFLINE  - - - - -
      """;

  private static final String RO_ALONE =
      """
      UNKNOWN         - - - - -
      STANDBY         U - - - -
      ACTIVE          U U U U -
      FAILED_ONLINE   - - - - -
      FAILED_OFFLINE  - - - - -
      """;

  private static final String RO_BESIDE_A_GOOD_STANDBY =
      """
      UNKNOWN         - - - - -
      STANDBY         U - - - -
      ACTIVE          - - - - -
      FAILED_ONLINE   - - - - -
      FAILED_OFFLINE  - - - - -
      """;

  private static final String LOCAL =
      """
      UNKNOWN         U U U U -
      STANDBY         U U U U -
      ACTIVE          U U U U -
      FAILED_ONLINE   - - - - -
      FAILED_OFFLINE  - - - - -
      """;

  private static final String ALL_DOWN = RW.replace(" U", " -");

  private static ServerView primary(ServerState state, HealthLevel status) {
    return SnapshotFixtures.server(
        SnapshotFixtures.SITE1_PRIMARY, ServerType.PRIMARY, 0, status, state, "");
  }

  private static ServerView secondary(ServerState state, HealthLevel status) {
    return SnapshotFixtures.server(
        SnapshotFixtures.SITE1_SECONDARY, ServerType.SECONDARY, 0, status, state, "");
  }

  private static Answer evaluate(LoadBalancerCheck check, Kind kind, NodeSnapshot snapshot) {
    return check
        .evaluate(
            kind,
            SnapshotFixtures.SITE1_PRIMARY,
            Optional.empty(),
            snapshot,
            SnapshotFixtures.NOW_NANOS)
        .answer();
  }

  private interface SnapshotFactory {
    NodeSnapshot create(ServerView server);
  }

  private static String renderTable(LoadBalancerCheck check, Kind kind, SnapshotFactory factory) {
    StringBuilder table = new StringBuilder();
    for (ServerState state : ServerState.values()) {
      table.append(String.format("%-15s", state));
      for (HealthLevel status : HealthLevel.values()) {
        Answer answer = evaluate(check, kind, factory.create(primary(state, status)));
        table.append(answer == Answer.UP ? " U" : " -");
      }
      table.append('\n');
    }
    return table.toString();
  }

  private static NodeSnapshot withoutHealthyStandby(ServerView server) {
    return SnapshotFixtures.snapshot(
        List.of(server, secondary(ServerState.STANDBY, HealthLevel.OK_INFO)), true);
  }

  @Test
  void onlyReadChecksAreUpWhileStrictModeSuspendsWrites() {
    NodeSnapshot writable = withoutHealthyStandby(primary(ServerState.ACTIVE, HealthLevel.OK));
    var guards =
        List.of(new PromotionBlocker(PromotionBlocker.Kind.WRITES_SUSPENDED, "no replica", ""));
    NodeSnapshot suspended =
        writable.withLocalView(
            SnapshotFixtures.withPoolChanges(
                writable.localView(), pool -> pool.withBlockers(guards)));
    assertEquals(Answer.DOWN, evaluate(CHECK, Kind.RW, suspended));
    assertEquals(Answer.UP, evaluate(CHECK, Kind.RO, suspended));
  }

  @Test
  void outdatedGaleraMemberIsDownEvenBeforeLeaseStoreHasLoaded() {
    NodeSnapshot healthy = withoutHealthyStandby(primary(ServerState.ACTIVE, HealthLevel.OK));
    var history =
        ClusterHistory.EMPTY.with(
            new ClusterHistory.Member(
                SnapshotFixtures.SITE1_PRIMARY, 100, 0, 3, ClusterHistory.Standing.OUTDATED, 50));
    NodeSnapshot held =
        healthy.withLocalView(
            SnapshotFixtures.withPoolChanges(
                healthy.localView(),
                pool -> pool.withCluster(Optional.of(new ClusterView("", List.of(), history)))));
    for (Kind kind : Kind.values()) {
      assertEquals(
          Answer.DOWN, evaluate(CHECK, kind, held.withLeaseStoreFreshAtNanos(Long.MIN_VALUE)));
    }
  }

  @Test
  void passiveInstanceAnswersUnknownForStaleView() {
    NodeSnapshot justNow = SnapshotFixtures.withTwoInstances(true, false);
    var unreachable =
        new NodeSnapshot.OtherInstance(
            justNow.otherInstance().orElseThrow().up(),
            SnapshotFixtures.NOW_NANOS - 2 * LEASE.toNanos(),
            justNow.otherInstance().orElseThrow().summary(),
            justNow.otherInstance().orElseThrow().view(),
            justNow.otherInstance().orElseThrow().notReady());
    NodeSnapshot longAgo = justNow.withOtherInstance(Optional.of(unreachable));
    assertEquals(Answer.UP, evaluate(CHECK, Kind.LOCAL, justNow));
    assertEquals(Answer.UNKNOWN, evaluate(CHECK, Kind.LOCAL, longAgo));
    assertEquals(Answer.UNKNOWN, evaluate(CHECK, Kind.RO, longAgo));
    assertEquals(Answer.UP, evaluate(CHECK, Kind.RW, longAgo));
  }

  @Test
  void matchesDecisionTables() {
    assertEquals(RW, renderTable(CHECK, Kind.RW, LoadBalancerCheckTest::withoutHealthyStandby));
    assertEquals(
        RO_ALONE, renderTable(CHECK, Kind.RO, LoadBalancerCheckTest::withoutHealthyStandby));
    assertEquals(
        RO_BESIDE_A_GOOD_STANDBY,
        renderTable(
            CHECK,
            Kind.RO,
            n ->
                SnapshotFixtures.snapshot(
                    List.of(n, secondary(ServerState.STANDBY, HealthLevel.OK)), true)));
    assertEquals(
        LOCAL, renderTable(CHECK, Kind.LOCAL, LoadBalancerCheckTest::withoutHealthyStandby));
  }

  @Test
  void withoutTheLeaseNothingIsWritable() {
    SnapshotFactory noLease = n -> SnapshotFixtures.snapshot(List.of(n), false);
    assertEquals(ALL_DOWN, renderTable(CHECK, Kind.RW, noLease));
    NodeSnapshot holding = withoutHealthyStandby(primary(ServerState.ACTIVE, HealthLevel.OK));
    long leaseEndNanos = holding.services().getFirst().validUntilNanos();
    // The loop is alive but the lease ended before its next snapshot.
    var longLeaseCheck =
        new LoadBalancerCheck(Duration.ofSeconds(60), () -> Duration.ofSeconds(10));
    assertEquals(
        Answer.UP,
        longLeaseCheck
            .evaluate(
                Kind.RW,
                SnapshotFixtures.SITE1_PRIMARY,
                Optional.empty(),
                holding,
                leaseEndNanos - 1)
            .answer());
    assertEquals(
        Answer.UNKNOWN,
        longLeaseCheck
            .evaluate(
                Kind.RW, SnapshotFixtures.SITE1_PRIMARY, Optional.empty(), holding, leaseEndNanos)
            .answer());
  }

  @Test
  void notUpForStuckLoopFailedPoolOrUnpolledServer() {
    long stale = SnapshotFixtures.NOW_NANOS - LEASE.toNanos() - 1;
    SnapshotFactory stuck = n -> SnapshotFixtures.snapshot(List.of(n), true, HealthLevel.OK, stale);
    SnapshotFactory failedPool =
        n ->
            SnapshotFixtures.snapshot(
                List.of(n), true, HealthLevel.FAIL, SnapshotFixtures.NOW_NANOS);
    SnapshotFactory notPolled =
        n ->
            withoutHealthyStandby(
                SnapshotFixtures.server(
                    SnapshotFixtures.SITE1_PRIMARY,
                    ServerType.PRIMARY,
                    -1,
                    n.status(),
                    n.state(),
                    ""));
    for (Kind kind : Kind.values()) {
      assertEquals(ALL_DOWN, renderTable(CHECK, kind, stuck), "stuck loop, " + kind);
      assertEquals(ALL_DOWN, renderTable(CHECK, kind, failedPool), "failed pool, " + kind);
      assertEquals(ALL_DOWN, renderTable(CHECK, kind, notPolled), "not polled, " + kind);
    }
  }

  @Test
  void reportsUnknownServer() {
    NodeSnapshot snapshot = withoutHealthyStandby(primary(ServerState.ACTIVE, HealthLevel.OK));
    var unknownServer = new ServerAddress("10.9.9.9", 3306);
    var verdict =
        CHECK.evaluate(
            Kind.RW, unknownServer, Optional.empty(), snapshot, SnapshotFixtures.NOW_NANOS);
    assertEquals(Answer.NO_SUCH_NODE, verdict.answer());
    var otherService = Optional.of(new ServiceName("other.eraser.com"));
    assertEquals(
        Answer.NO_SUCH_NODE,
        CHECK
            .evaluate(
                Kind.RW,
                SnapshotFixtures.SITE1_PRIMARY,
                otherService,
                snapshot,
                SnapshotFixtures.NOW_NANOS)
            .answer());
    var local =
        CHECK.evaluate(
            Kind.RW,
            SnapshotFixtures.SITE1_PRIMARY,
            Optional.of(SnapshotFixtures.SERVICE),
            snapshot,
            SnapshotFixtures.NOW_NANOS);
    assertEquals("UP 10.1.0.1:3306 ACTIVE/OK, epoch 7", local.responseLine());
    assertContains(verdict.responseLine(), "not a server of any site");
  }

  private static final SiteId SITE1 = new SiteId("site1");
  private static final SiteId SITE2 = new SiteId("site2");
  private static final ServerAddress SITE2_SECONDARY = new ServerAddress("10.2.0.2", 3306);
  private static final long NANOS_PER_MILLI = 1_000_000;

  /**
   * What site1 knows about a service at site2. In {@code SERVING}, site2 is ACTIVE.
   *
   * @param serverCount the number of servers at site2 (1 or 2), or a sentinel count
   * @param viewAgeMillis the age of site2's view, or -1 if none was received
   * @param viewIsCurrent whether the view arrived after the ACTIVE role was confirmed
   */
  private record RemoteSiteScenario(
      int serverCount,
      ServerState state,
      HealthLevel status,
      HealthLevel pool,
      long viewAgeMillis,
      boolean viewIsCurrent,
      boolean serving,
      SiteId holder,
      long leaseRemainingMillis,
      long storeAgeMillis,
      boolean restarting) {

    static final RemoteSiteScenario SERVING =
        new RemoteSiteScenario(
            1,
            ServerState.ACTIVE,
            HealthLevel.OK,
            HealthLevel.OK,
            200,
            true,
            true,
            SITE2,
            5000,
            250,
            false);

    RemoteSiteScenario withServerCount(int n) {
      return new RemoteSiteScenario(
          n,
          state,
          status,
          pool,
          viewAgeMillis,
          viewIsCurrent,
          serving,
          holder,
          leaseRemainingMillis,
          storeAgeMillis,
          restarting);
    }

    RemoteSiteScenario reporting(
        ServerState newState, HealthLevel serverHealth, HealthLevel poolHealth) {
      return new RemoteSiteScenario(
          serverCount,
          newState,
          serverHealth,
          poolHealth,
          viewAgeMillis,
          viewIsCurrent,
          serving,
          holder,
          leaseRemainingMillis,
          storeAgeMillis,
          restarting);
    }

    RemoteSiteScenario withViewAge(long ageMillis, boolean current) {
      return new RemoteSiteScenario(
          serverCount,
          state,
          status,
          pool,
          ageMillis,
          current,
          serving,
          holder,
          leaseRemainingMillis,
          storeAgeMillis,
          restarting);
    }

    RemoteSiteScenario withLease(
        boolean serves, SiteId site, long remainingMillis, long ageMillis) {
      return new RemoteSiteScenario(
          serverCount,
          state,
          status,
          pool,
          viewAgeMillis,
          viewIsCurrent,
          serves,
          site,
          remainingMillis,
          ageMillis,
          restarting);
    }

    RemoteSiteScenario restart() {
      return new RemoteSiteScenario(
          serverCount,
          state,
          status,
          pool,
          viewAgeMillis,
          viewIsCurrent,
          serving,
          holder,
          leaseRemainingMillis,
          storeAgeMillis,
          true);
    }

    String check(Kind kind) {
      return check(kind, SnapshotFixtures.SITE2_PRIMARY);
    }

    String check(Kind kind, ServerAddress server) {
      NodeSnapshot snapshot = snapshot();
      var verdict =
          CHECK.evaluate(
              kind,
              server,
              Optional.of(SnapshotFixtures.SERVICE),
              snapshot,
              SnapshotFixtures.NOW_NANOS);
      boolean servedByDns =
          Routes.find(snapshot, snapshot.services().getFirst(), LEASE.toNanos())
              .filter(
                  v ->
                      v.siteAddress().site().equals(SITE2)
                          && v.leaseEndNanos() - SnapshotFixtures.NOW_NANOS > 0)
              .isPresent();
      assertTrue(
          kind != Kind.RW || verdict.answer() != Answer.UP || servedByDns,
          "UP, and the name server would not hand it out: " + verdict);
      return verdict.responseLine();
    }

    NodeSnapshot snapshot() {
      List<ServerAddress> configuredServers =
          serverCount == 1
              ? List.of(SnapshotFixtures.SITE2_PRIMARY)
              : List.of(SnapshotFixtures.SITE2_PRIMARY, SITE2_SECONDARY);
      List<ServerView> serverViews = new ArrayList<>();
      serverViews.add(
          SnapshotFixtures.server(
              SnapshotFixtures.SITE2_PRIMARY, ServerType.PRIMARY, 0, status, state, ""));
      if (serverCount == 2 || serverCount == SECOND_SERVER_NOT_POLLED) {
        int consecutiveFailures = serverCount == 2 ? 0 : -1;
        serverViews.add(
            SnapshotFixtures.server(
                SITE2_SECONDARY,
                ServerType.SECONDARY,
                consecutiveFailures,
                HealthLevel.OK,
                ServerState.STANDBY,
                ""));
      }
      NodeSnapshot base = withoutHealthyStandby(primary(ServerState.STANDBY, HealthLevel.OK));
      long lastContactNanos =
          viewAgeMillis < 0
              ? Long.MIN_VALUE
              : SnapshotFixtures.NOW_NANOS - viewAgeMillis * NANOS_PER_MILLI;
      LeaseEntry entry =
          LeaseEntry.unclaimed(SnapshotFixtures.SERVICE).toBuilder()
              .epoch(8)
              .holder(holder, "run-1")
              .renewalCount(9)
              .serving(serving)
              .lastActiveSite(Optional.of(holder))
              .build();
      if (restarting) {
        var restart = Optional.of(new RestartGrace(30_000 * NANOS_PER_MILLI, 1, "", ""));
        entry = entry.toBuilder().settings(OperatorSettings.NONE.withRestart(restart)).build();
      }
      return NodeSnapshotBuilder.builder()
          .takenAtNanos(base.takenAtNanos())
          .localView(base.localView())
          .peers(
              List.of(
                  new NodeSnapshot.Peer(
                      SITE2,
                      false,
                      viewAgeMillis >= 0 && viewAgeMillis < 3000,
                      lastContactNanos,
                      210,
                      viewAgeMillis < 0
                          ? Optional.empty()
                          : Optional.of(
                              SnapshotFixtures.site("site2", serverViews, pool, false, "")))))
          .services(
              List.of(
                  ServiceBuilder.builder()
                      .name(SnapshotFixtures.SERVICE)
                      .entry(entry)
                      .leaseEndNanos(
                          SnapshotFixtures.NOW_NANOS + leaseRemainingMillis * NANOS_PER_MILLI)
                      .holdsLease(false)
                      .validUntilNanos(Long.MIN_VALUE)
                      .summary("")
                      .addresses(
                          List.of(
                              new NodeSnapshot.SiteAddress(
                                  SITE1,
                                  List.of("192.0.2.1"),
                                  List.of(
                                      SnapshotFixtures.SITE1_PRIMARY,
                                      SnapshotFixtures.SITE1_SECONDARY)),
                              new NodeSnapshot.SiteAddress(
                                  SITE2,
                                  List.of("198.51.100.1"),
                                  3306,
                                  List.of(),
                                  NodeSnapshot.ActiveServerReport.NONE,
                                  configuredServers,
                                  viewIsCurrent,
                                  state == ServerState.ACTIVE
                                      ? List.of(SnapshotFixtures.SITE2_PRIMARY)
                                      : List.of())))
                      .build()))
          .leaseStoreHealth(base.leaseStoreHealth())
          .leaseStoreFreshAtNanos(
              storeAgeMillis < 0
                  ? Long.MIN_VALUE
                  : SnapshotFixtures.NOW_NANOS - storeAgeMillis * NANOS_PER_MILLI)
          .insecure(false)
          .lastEventSequence(1)
          .build();
    }
  }

  private static void assertPrefix(String expected, String actual) {
    assertTrue(actual.startsWith(expected), actual + ", expected " + expected);
  }

  @Test
  void remoteWriteCheckFollowsLeaseStore() {
    RemoteSiteScenario serves = RemoteSiteScenario.SERVING;
    assertPrefix("UP 10.2.0.1:3306 ACTIVE/OK, epoch 8", serves.check(Kind.RW));
    // unreachable, but the lease is still valid
    assertPrefix("UP", serves.withViewAge(5000, true).check(Kind.RW));
    assertPrefix(
        "UP 10.2.0.1:3306 according to the lease store",
        serves.withViewAge(-1, false).check(Kind.RW));
    assertPrefix("DOWN", serves.withLease(true, SITE1, 5000, 250).check(Kind.RW));
    assertPrefix("UNKNOWN", serves.withLease(false, SITE2, 5000, 250).check(Kind.RW));
    assertPrefix("UNKNOWN", serves.withLease(true, SITE2, 0, 250).check(Kind.RW));
    assertPrefix("UNKNOWN", serves.withLease(true, SITE2, 5000, 6001).check(Kind.RW));
    assertPrefix("UNKNOWN", serves.withLease(true, SITE2, 5000, -1).check(Kind.RW));
  }

  @Test
  void newerSiteViewOverridesLeaseStore() {
    for (ServerState state : ServerState.values()) {
      for (HealthLevel status : HealthLevel.values()) {
        boolean fit = state == ServerState.ACTIVE && status != HealthLevel.FAIL;
        RemoteSiteScenario scenario =
            RemoteSiteScenario.SERVING.reporting(state, status, HealthLevel.OK);
        assertPrefix(fit ? "UP" : "DOWN", scenario.check(Kind.RW));
        assertPrefix("UP", scenario.withViewAge(200, false).check(Kind.RW));
      }
    }
    assertPrefix(
        "DOWN",
        RemoteSiteScenario.SERVING
            .reporting(ServerState.ACTIVE, HealthLevel.OK, HealthLevel.FAIL)
            .check(Kind.RW));
  }

  @Test
  void multiServerSiteRequiresCurrentView() {
    RemoteSiteScenario two = RemoteSiteScenario.SERVING.withServerCount(2);
    assertPrefix("UP", two.check(Kind.RW));
    assertPrefix("DOWN", two.check(Kind.RW, SITE2_SECONDARY));
    assertPrefix("UNKNOWN", two.withViewAge(5000, true).check(Kind.RW));
    assertPrefix("UNKNOWN", two.withViewAge(200, false).check(Kind.RW));
    assertPrefix("UP", two.withViewAge(5000, true).restart().check(Kind.RW));
    assertPrefix("DOWN", two.withViewAge(5000, true).restart().check(Kind.RW, SITE2_SECONDARY));
    assertPrefix(
        "DOWN",
        RemoteSiteScenario.SERVING
            .withServerCount(SECOND_SERVER_NOT_LOADED)
            .check(Kind.RW, SITE2_SECONDARY));
    assertPrefix(
        "DOWN",
        RemoteSiteScenario.SERVING
            .withServerCount(SECOND_SERVER_NOT_POLLED)
            .check(Kind.RW, SITE2_SECONDARY));
  }

  @Test
  void readChecksRequireRecentView() {
    RemoteSiteScenario standby = RemoteSiteScenario.SERVING.withLease(true, SITE1, 5000, 250);
    for (Kind kind : List.of(Kind.RO, Kind.LOCAL)) {
      assertPrefix(
          "UP", standby.reporting(ServerState.STANDBY, HealthLevel.OK, HealthLevel.OK).check(kind));
      assertPrefix(
          "DOWN",
          standby.reporting(ServerState.STANDBY, HealthLevel.OK, HealthLevel.FAIL).check(kind));
      assertPrefix(
          "DOWN",
          standby.reporting(ServerState.FAILED_ONLINE, HealthLevel.OK, HealthLevel.OK).check(kind));
      assertPrefix(
          "UNKNOWN 10.2.0.1:3306, site2 has been unreachable for 5000 ms",
          standby
              .reporting(ServerState.STANDBY, HealthLevel.OK, HealthLevel.OK)
              .withViewAge(5000, true)
              .check(kind));
      assertPrefix(
          "UNKNOWN 10.2.0.1:3306, site2 has been unreachable since startup",
          standby.withViewAge(-1, false).check(kind));
    }
    assertPrefix("UP", RemoteSiteScenario.SERVING.check(Kind.RO));
    assertPrefix("DOWN", RemoteSiteScenario.SERVING.withServerCount(2).check(Kind.RO));
    assertPrefix(
        "UP", RemoteSiteScenario.SERVING.withServerCount(2).check(Kind.RO, SITE2_SECONDARY));
  }

  /**
   * Matches the DNS name for reads. Another site may be writing meanwhile, or this site may be shut
   * down.
   */
  @Test
  void readChecksExcludeIsolatedOrDrainedSite() {
    NodeSnapshot healthy = withoutHealthyStandby(primary(ServerState.STANDBY, HealthLevel.OK));
    NodeSnapshot isolated =
        healthy.withLeaseStoreFreshAtNanos(SnapshotFixtures.NOW_NANOS - 7000 * NANOS_PER_MILLI);
    var drain = new SiteMaintenance(SiteMaintenance.Mode.DRAIN, "ann", "racks");
    NodeSnapshot drained = healthy.withSiteRestrictions(Map.of(SITE1, drain));
    assertEquals(Answer.UP, evaluate(CHECK, Kind.RO, healthy));
    assertEquals(Answer.UNKNOWN, evaluate(CHECK, Kind.RO, isolated));
    assertEquals(Answer.DOWN, evaluate(CHECK, Kind.RO, drained));
    var isolatedPair =
        isolated.withLeaseStoreHealth(
            new LeaseStoreHealth(
                isolated.leaseStoreHealth().leader(),
                isolated.leaseStoreHealth().role(),
                isolated.leaseStoreHealth().term(),
                isolated.leaseStoreHealth().appliedIndex(),
                isolated.leaseStoreHealth().diskProblem(),
                LeaseStoreHealth.Participation.PAIR));
    assertEquals(Answer.UP, evaluate(CHECK, Kind.RO, isolatedPair));
    assertEquals(Answer.UP, evaluate(CHECK, Kind.LOCAL, isolated));
    assertEquals(Answer.UP, evaluate(CHECK, Kind.LOCAL, drained));
  }

  private static ServerView writable(ServerState state) {
    return primary(ServerState.ACTIVE, HealthLevel.OK).withState(state);
  }

  @Test
  void writerFoundAfterRestartIsUnknownUntilFencedOrReplaced() {
    for (ServerState state : List.of(ServerState.UNKNOWN, ServerState.STANDBY)) {
      NodeSnapshot found = SnapshotFixtures.snapshot(List.of(writable(state)), true);
      NodeSnapshot fenced =
          SnapshotFixtures.snapshot(List.of(primary(state, HealthLevel.OK)), true);
      NodeSnapshot replaced =
          SnapshotFixtures.snapshot(
              List.of(writable(state), secondary(ServerState.ACTIVE, HealthLevel.OK)), true);
      assertEquals(Answer.UNKNOWN, evaluate(CHECK, Kind.RW, found));
      assertEquals(Answer.DOWN, evaluate(CHECK, Kind.RW, fenced));
      assertEquals(Answer.DOWN, evaluate(CHECK, Kind.RW, replaced));
    }
  }

  @Test
  void poolThatFailsOnlyBecauseOfItsNodeIsUnknown() {
    NodeSnapshot healthy = withoutHealthyStandby(writable(ServerState.STANDBY));
    for (var cause :
        List.of(
            PromotionBlocker.Kind.STOPPING,
            PromotionBlocker.Kind.NO_QUORUM,
            PromotionBlocker.Kind.ISOLATED)) {
      var view =
          SnapshotFixtures.withPoolChanges(
              healthy.localView(),
              pool ->
                  pool.withStatus(HealthLevel.FAIL)
                      .withBlockers(List.of(new PromotionBlocker(cause, "", ""))));
      for (Kind kind : Kind.values()) {
        assertEquals(
            cause == PromotionBlocker.Kind.ISOLATED ? Answer.DOWN : Answer.UNKNOWN,
            evaluate(CHECK, kind, healthy.withLocalView(view)),
            cause + " " + kind);
      }
    }
  }

  @Test
  void laggingNodeDoesNotRuleOutNewWriter() {
    RemoteSiteScenario standby =
        RemoteSiteScenario.SERVING.reporting(ServerState.STANDBY, HealthLevel.OK, HealthLevel.OK);
    assertPrefix("UNKNOWN", standby.withLease(false, SITE2, 5000, 250).check(Kind.RW));
    RemoteSiteScenario unreachable = standby.withViewAge(4000, true);
    assertPrefix("UNKNOWN", unreachable.withLease(true, SITE1, 2000, 4000).check(Kind.RW));
    assertPrefix("DOWN", unreachable.withLease(true, SITE1, 5000, 250).check(Kind.RW));
  }

  @Test
  void unreachableSiteLosesReadsOnlyAfterServiceHasCarriedOnWithoutIt() {
    NodeSnapshot serving = SnapshotFixtures.standard();
    NodeSnapshot withoutWriter =
        withoutHealthyStandby(primary(ServerState.STANDBY, HealthLevel.OK));
    assertEquals(Answer.UNKNOWN, evaluateUnreachableReader(serving, 29_000));
    assertEquals(Answer.DOWN, evaluateUnreachableReader(serving, 31_000));
    assertEquals(Answer.UNKNOWN, evaluateUnreachableReader(withoutWriter, 31_000));
  }

  private static Answer evaluateUnreachableReader(NodeSnapshot base, long ageMillis) {
    long nowNanos = SnapshotFixtures.NOW_NANOS;
    var peer = base.peers().getFirst().withLastContactNanos(nowNanos - ageMillis * NANOS_PER_MILLI);
    NodeSnapshot snapshot = base.withPeers(List.of(peer));
    return CHECK
        .evaluate(Kind.RO, SnapshotFixtures.SITE2_PRIMARY, Optional.empty(), snapshot, nowNanos)
        .answer();
  }

  /** The lease is reserved for the restarted node, which has not resumed it yet. */
  @Test
  void restartedNodeAnswersUnknownUntilItResumesLease() {
    RemoteSiteScenario local = RemoteSiteScenario.SERVING.withLease(true, SITE1, 5000, 250);
    NodeSnapshot active =
        local
            .restart()
            .snapshot()
            .withLocalView(
                withoutHealthyStandby(primary(ServerState.ACTIVE, HealthLevel.OK)).localView());
    assertEquals(Answer.UNKNOWN, evaluate(CHECK, Kind.RW, active));
    assertEquals(Answer.UP, evaluate(CHECK, Kind.LOCAL, active));
  }

  @Test
  void activeServerTakesReadsOnlyWhileStandbyIsKnownToExceedTheLagLimit() {
    ServerView standby = secondary(ServerState.STANDBY, HealthLevel.OK);
    var facts = standby.facts().orElseThrow();
    for (OptionalLong lag :
        List.of(OptionalLong.of(10), OptionalLong.of(11), OptionalLong.empty())) {
      var lagging =
          facts.withReplication(facts.replication().map(status -> status.withLagSeconds(lag)));
      NodeSnapshot snapshot =
          SnapshotFixtures.snapshot(
              List.of(
                  primary(ServerState.ACTIVE, HealthLevel.OK),
                  standby.withFacts(Optional.of(lagging))),
              true);
      boolean exceeded = lag.equals(OptionalLong.of(11));
      assertEquals(exceeded ? Answer.UP : Answer.DOWN, evaluate(CHECK, Kind.RO, snapshot));
      assertEquals(
          exceeded ? Answer.DOWN : Answer.UP,
          CHECK
              .evaluate(
                  Kind.RO,
                  standby.address(),
                  Optional.empty(),
                  snapshot,
                  SnapshotFixtures.NOW_NANOS)
              .answer());
    }
  }
}
