package dev.mpp.cli;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.TextAssertions.collapseWhitespace;
import static dev.mpp.cli.CliRunner.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.LinkView;
import dev.mpp.core.pool.PollResult;
import dev.mpp.core.service.health.ServerWarnings;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/**
 * Tests promotion blockers, site loss forecasts, peer listing and journal commands against an
 * operator server on loopback.
 */
public final class OperatorQueriesTest extends CliTestBase {

  // ---- ready --blockers ---------------------------------------------------------------------

  /** Returns a snapshot in which site2 reports the given promotion blockers. */
  private static NodeSnapshot withSite2Blockers(
      NodeSnapshot snapshot, PromotionBlocker... blockers) {
    SiteView view =
        SnapshotFixtures.withPoolChanges(
            site2View(snapshot), pool -> pool.withEligible(false).withBlockers(List.of(blockers)));
    var site2 =
        snapshot
            .peers()
            .getFirst()
            .withRttMicros(210)
            .withView(Optional.of(withLinks(view, view.links())));
    return snapshot.withPeers(List.of(site2, snapshot.peers().getLast()));
  }

  private static SiteView withLinks(SiteView view, List<LinkView> links) {
    var replica = Optional.of(new SiteView.LeaseStoreReplicaView("site1", 1250, 100, ""));
    return view.withLinks(links).withLeaseStore(replica);
  }

  private static SiteView site2View(NodeSnapshot snapshot) {
    return snapshot.peers().getFirst().view().orElseThrow();
  }

  private static final PromotionBlocker LEASE_HELD_BLOCKER =
      new PromotionBlocker(
          PromotionBlocker.Kind.LEASE_HELD, "site1 holds the lease of epoch 7", "it is free when");
  private static final PromotionBlocker SERVER_DOWN_BLOCKER =
      new PromotionBlocker(
          PromotionBlocker.Kind.SERVER_INELIGIBLE,
          "10.2.0.1:3306 is FAILED_OFFLINE, FAIL: \u001b[31mrefused " + "x ".repeat(60) + "end",
          "mpp recover 10.2.0.1:3306");

  @Test
  void printsEveryBlockerWithRemedyAndViewAge() throws Exception {
    control.snapshot = withSite2Blockers(control.snapshot, LEASE_HELD_BLOCKER, SERVER_DOWN_BLOCKER);
    CliResult result = mpp("ready --blockers %s site2", SERVICE);
    result
        .assertExit(1)
        .assertOutContains(
            "site2 for " + SERVICE + ": not ACTIVE; site1 is ACTIVE in epoch 7",
            "(reported 0.2 s ago)",
            "  LEASE_HELD  site1 holds the lease of epoch 7\n",
            "-> mpp recover 10.2.0.1:3306")
        .assertOutOmits("\u001b")
        .assertMaxWidth(100);
    result.unwrapped().assertOutContains("x x end");
    var json = mpp("ready --blockers %s SITE2 --json", SERVICE).json();
    assertEquals("PROMOTION_BLOCKER_KIND_SERVER_INELIGIBLE", json.at("/blockers/1/kind").asText());
    assertEquals(200, json.path("ageMillis").asInt());
    assertFalse(json.path("stale").asBoolean(true));
    assertEquals("site1", json.path("activeSite").asText());
  }

  @Test
  void blockersWithoutSiteAlsoShowTheCauseAtAnotherSite() throws Exception {
    control.snapshot = withSite2Blockers(control.snapshot, LEASE_HELD_BLOCKER, SERVER_DOWN_BLOCKER);
    mpp("ready --blockers %s", SERVICE)
        .assertExit(0)
        .assertOutContains("site1 for " + SERVICE + ": ACTIVE", "-> mpp recover 10.2.0.1:3306");
    assertEquals("site1", mpp("ready --blockers %s --json", SERVICE).json().path("site").asText());
  }

  @Test
  void marksInSyncSiteWhoseDataIsIncomplete() {
    var blocker = new PromotionBlocker(PromotionBlocker.Kind.INCOMPLETE_DATA, "it lacks rows", "");
    control.snapshot = withSite2Blockers(control.snapshot, blocker);
    mpp("status").assertOutContains("in sync: site1, site2 (data incomplete)");
  }

  @Test
  void listsCheckpointsOfUnreachableSiteAsUnknown() {
    mpp("list checkpoint site2 OK").assertExit(0);
    var site2 = control.snapshot.peers().getFirst().withConnected(false);
    control.snapshot =
        control.snapshot.withPeers(List.of(site2, control.snapshot.peers().getLast()));
    mpp("list checkpoint site2 OK").assertExit(1);
    mpp("list checkpoint site2 UNKNOWN").assertOutContains("old: was OK");
  }

  @Test
  void warnsOfReachableSiteWithStaleLeaseStore() {
    NodeSnapshot snapshot = control.snapshot;
    var behind = Optional.of(new SiteView.LeaseStoreReplicaView("", 1250, 20_000, ""));
    var view = Optional.of(site2View(snapshot).withLeaseStore(behind));
    var site2 = snapshot.peers().getFirst().withView(view);
    var fresh = Optional.of(new SiteView.LeaseStoreReplicaView("", 1300, 100, ""));
    var link = snapshot.localView().links().getFirst().withPeer(site2.site()).withUp(true);
    var local = snapshot.localView().withLeaseStore(fresh).withLinks(List.of(link));
    control.snapshot =
        snapshot.withLocalView(local).withPeers(List.of(site2, snapshot.peers().getLast()));
    mpp("status")
        .unwrapped()
        .assertOutContains(
            "! site2 is reachable, but its lease store is not replicating: check that ports.lease-store");
  }

  /**
   * The standby never gets in sync while an extra replica sends ACKs, so the remedy must point to
   * that third server.
   */
  @Test
  void explainsHowToFindExtraSemiSyncReplica() {
    ServerFacts facts =
        control.snapshot.localView().pools().getFirst().servers().getFirst().facts().orElseThrow();
    String warning =
        assertInstanceOf(
                PollResult.Healthy.class, new ServerWarnings(false, false).evaluateActive(facts, 1))
            .warning();
    NodeSnapshot snapshot =
        SnapshotFixtures.snapshot(
            List.of(
                SnapshotFixtures.server(
                        SnapshotFixtures.SITE1_PRIMARY,
                        ServerType.PRIMARY,
                        0,
                        HealthLevel.OK_WARN,
                        ServerState.ACTIVE,
                        warning)
                    .withCause(ServerWarnings.unexpectedAckCause(1, facts))),
            true);
    PromotionBlocker behind =
        new PromotionBlocker(
            PromotionBlocker.Kind.NOT_IN_SYNC, "writes may be missing", "let it catch up");
    control.snapshot = withSite2Blockers(snapshot, LEASE_HELD_BLOCKER, behind);
    String out = collapseWhitespace(mpp("ready --blockers %s site2", SERVICE).out());
    assertNotContains(out, "let it catch up");
    assertContains(
        out,
        "on the ACTIVE server 10.1.0.1:3306: 1 unexpected replica sends",
        "Find the host with SHOW PROCESSLIST",
        "SET GLOBAL rpl_semi_sync_");
  }

  @Test
  void reportsNoBlockersForActiveOrEligibleSite() {
    mpp("ready --blockers %s site1", SERVICE)
        .assertExit(0)
        .assertOutContains(": ACTIVE in epoch 7, serving");
    control.snapshot =
        SnapshotFixtures.withLeaseEnd(
            control.snapshot, SnapshotFixtures.NOW_NANOS - 1_000_000_000L);
    mpp("ready --blockers %s site2", SERVICE)
        .assertExit(0)
        .assertOutContains("eligible for promotion; no site is ACTIVE");
  }

  @Test
  void reportsNotServingWhenCommitsStall() {
    var server = control.snapshot.localView().pools().getFirst().servers().getFirst();
    var stalledCommits = new CommitProbe(CommitProbe.Outcome.STALLED, 900, "a lock", false);
    server =
        server.withFacts(
            server.facts().map(f -> f.withVitals(f.vitals().withCommitProbe(stalledCommits))));
    control.snapshot = SnapshotFixtures.snapshot(List.of(server), true);
    mpp("ready --blockers")
        .assertExit(1)
        .unwrapped()
        .assertOutContains(
            "in epoch 7, not serving",
            "cannot commit (a lock)",
            "check 10.1.0.1:3306 for a full or stalled disk");
    mpp("status --all").assertOutContains("ACTIVE at site1, not serving");
  }

  @Test
  void identifiesUnreachableWitnessAndUnknownSites() {
    CliResult witness = mpp("ready --blockers %s site3", SERVICE).assertExit(1);
    witness
        .unwrapped()
        .assertOutContains("UNREACHABLE site3 has been unreachable since site1 started");
    witness.assertOutContains("NO_POOL  site3 is a witness");
    control.snapshot = SnapshotFixtures.withUnreachableSite2(control.snapshot);
    control.snapshot = withSite2Blockers(control.snapshot, LEASE_HELD_BLOCKER);
    CliResult unreachable = mpp("ready --blockers %s site2", SERVICE);
    unreachable.assertOutContains(
        "UNREACHABLE  site2 has been unreachable from site1 for 13.0 s", "(reported 13 s ago)");
    assertEquals(
        4, unreachable.out().lines().filter(l -> !l.startsWith("!")).count(), unreachable.out());
    control.snapshot = SnapshotFixtures.standard();
    CliResult unknown = mpp("ready --blockers %s site9", SERVICE).assertExit(1);
    assertEquals(
        "mpp: refused: there is no site site9; available sites: site1, site2, site3\n",
        unknown.err());
    mpp("ready --blockers no.such.service site1").assertExit(1);
    for (CliResult localResult :
        List.of(mpp("ready --blockers"), mpp("ready --blockers %s", SERVICE))) {
      localResult.assertOutContains("site1 for " + SERVICE + ": ACTIVE");
    }
    fixture.close();
    mpp("ready --blockers %s site1", SERVICE).assertExit(3);
  }

  // ---- ready --site-lost --------------------------------------------------------------------

  @Test
  void forecastReportsTargetDurationAndDataLoss() throws Exception {
    CliResult noQuorum = mpp("ready --site-lost site1");
    assertEquals(1, noQuorum.exitCode(), "the witness is silent: no majority");
    noQuorum.assertOutContains("1 of 3 nodes would remain");
    control.snapshot = fullyConnected(control.snapshot);
    mpp("ready %s --site-lost site1", SERVICE)
        .assertExit(0)
        .assertOutContains(
            "  site2 takes over in epoch 8, within 9.5 s at worst",
            "  lease expiry    6.0 s  lease.duration x (1 + drift)",
            "  site1        LOST\n",
            "  site2        NEXT         0 transactions behind",
            "no acknowledged commit would be lost",
            "! 2 of 3 nodes would remain")
        .assertMaxWidth(100);
    var json = mpp("ready --site-lost site1 --json").json();
    assertEquals("FAILOVER_OUTCOME_FAILS_OVER", json.path("outcome").asText());
    assertEquals(9_506, json.path("worstCaseMillis").asInt());
    mpp("ready --site-lost site1 --site-lost site3")
        .assertExit(1)
        .assertOutContains("No site can acquire the lease");
    mpp("ready --site-lost site2").assertExit(0);
    mpp("ready --site-lost nowhere").assertExit(1);
    mpp("ready --site-lost").assertExit(2);
  }

  /** Returns a snapshot in which all sites reach each other and site2 is an eligible standby. */
  public static NodeSnapshot fullyConnected(NodeSnapshot snapshot) {
    Map<String, Set<String>> fullMesh =
        Map.of(
            "site1", Set.of("site2", "site3"),
            "site2", Set.of("site1", "site3"),
            "site3", Set.of("site1", "site2"));
    return withConnectivity(snapshot, List.of("site1", "site2", "site3"), fullMesh);
  }

  /**
   * Returns a snapshot in which each site reaches only the listed peers. All other links are DOWN.
   */
  private static NodeSnapshot withConnectivity(
      NodeSnapshot snapshot, List<String> names, Map<String, Set<String>> reachablePeers) {
    Map<String, SiteView> views = new LinkedHashMap<>();
    for (String name : names) {
      List<LinkView> links = new ArrayList<>();
      for (String other : names) {
        if (!other.equals(name)) {
          boolean up = reachablePeers.getOrDefault(name, Set.of()).contains(other);
          links.add(
              new LinkView(
                  new SiteId(other), up, up ? 1_234 : -1, up ? 100 : 12_000, SiteView.ViewId.NONE));
        }
      }
      SiteView base =
          name.equals("site1")
              ? snapshot.localView()
              : name.equals("site2")
                  ? site2View(snapshot)
                  : SnapshotFixtures.site(name, List.of(), HealthLevel.OK, false, "");
      views.put(name, withLinks(base, links));
    }
    List<NodeSnapshot.Peer> peers =
        names.stream()
            .skip(1)
            .map(
                n ->
                    new NodeSnapshot.Peer(
                        new SiteId(n),
                        !n.equals("site2"),
                        true,
                        SnapshotFixtures.NOW_NANOS - 200_000_000L,
                        1_234,
                        Optional.ofNullable(views.get(n))))
            .toList();
    return snapshot.withLocalView(views.get("site1")).withPeers(peers);
  }

  // ---- peer connectivity ----

  @Test
  void listsPeerConnectivityPerSite() throws Exception {
    control.snapshot =
        withConnectivity(
            SnapshotFixtures.standard(),
            List.of("site1", "site2", "site3"),
            Map.of(
                "site1", Set.of("site2", "site3"),
                "site2", Set.of("site1"),
                "site3", Set.of("site1", "site2")));
    String out = collapseWhitespace(mpp("list").out());
    assertContains(
        out,
        "site2 site site2 CONNECTED GLOBAL",
        "connected to site1 (1.23 ms), NO contact with site3 for 12 s",
        "site3 site site3 CONNECTED",
        "connected to site1 (1.23 ms), connected to site2 (1.23 ms)");
    var json = mpp("list site2 site --json").json();
    assertEquals(1250, json.at("/0/facts/leaseStore/appliedIndex").asInt());
    control.snapshot = SnapshotFixtures.standard();
    out = collapseWhitespace(mpp("list site3").out());
    assertContains(out, "UNREACHABLE - last contact 12 s ago");
  }

  // ---- journal ------------------------------------------------------------------------------

  @Test
  void filtersAndPagesJournal() {
    for (int i = 1; i <= 2_500; i++) {
      control.appendJournalEntry(i % 2 == 0 ? "pool" : "fence", "entry " + i, "");
    }
    assertEquals(2_500, mpp("journal --since 1").out().lines().count());
    assertEquals(1_250, mpp("journal --since 1h --kind pool").out().lines().count());
    assertEquals(1_250, mpp("journal --since 90d --kind pool").out().lines().count());
    assertEquals(0, mpp("journal --since 2007-11-20T15:33:05").out().lines().count());
    assertEquals(2_500, mpp("journal --since 2007-11-20T16:33:04+01:00").out().lines().count());
    assertEquals(2, mpp("journal --since 2007-11-20 -n 2").out().lines().count());
    assertEquals(0, mpp("journal --service other.test").out().lines().count());
    assertEquals(20, mpp("journal").out().lines().count());
    mpp("journal --after 2499").assertOutContains("#2500 pool");
    mpp("journal --json -n 1").assertOutContains("entry 2500");
    mpp("journal --since yesterday")
        .assertExit(2)
        .assertErrContains("invalid --since yesterday; use 10m");
    mpp("journal --since 1 --after 1").assertExit(2);
  }

  @Test
  void journalFollowSurvivesRestartWithoutGapsOrDuplicates() throws Exception {
    control.appendJournalEntries("pool", 1, 30);
    StringWriter out = new StringWriter();
    Thread follower = Thread.ofPlatform().daemon().start(() -> followJournal(out, "-n 5"));
    awaitLines(out, 5);
    control.appendJournalEntries("pool", 31, 1_000);
    awaitLines(out, 975);

    fixture.close();
    control.appendJournalEntries("pool", 1_001, 1_700);
    try (OperatorServerFixture restarted = new OperatorServerFixture(control, fixture.port())) {
      assertEquals(fixture.port(), restarted.port());
      awaitLines(out, 1_675);
      control.appendJournalEntry("pool", "entry 1701", "");
      awaitLines(out, 1_676);
      assertEquals(
          IntStream.rangeClosed(26, 1_701).mapToObj(Integer::toString).toList(),
          out.toString().lines().map(l -> l.replaceAll(".*#(\\d+) pool.*", "$1")).toList());
      follower.interrupt();
      follower.join(TimeUnit.SECONDS.toMillis(10));
    }
  }

  private void followJournal(StringWriter out, String options) {
    fixture.shell().run(out, new StringWriter(), "journal -f " + options);
  }

  private static void awaitLines(StringWriter out, long lines) throws Exception {
    Awaitility.await(lines + " lines")
        .atMost(Duration.ofSeconds(60))
        .until(out::toString, text -> text.lines().count() >= lines);
  }

  @Test
  void filteredJournalFollowSkipsOtherKinds() throws Exception {
    StringWriter out = new StringWriter();
    Thread following = Thread.ofVirtual().start(() -> followJournal(out, "--kind fence"));
    control.awaitWatcher();
    control.appendJournalEntries("pool", 1, 700);
    control.appendJournalEntry("fence", "this one", "");
    awaitLines(out, 1);
    assertContains(out.toString(), "#701 fence");
    fixture.close();
    assertTrue(following.isAlive(), "it goes on asking");
    following.interrupt();
    assertTrue(following.join(Duration.ofSeconds(30)), "it ends when it is told to");
  }
}
