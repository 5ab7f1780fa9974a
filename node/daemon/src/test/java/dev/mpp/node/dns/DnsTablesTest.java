package dev.mpp.node.dns;

import static dev.mpp.Records.with;
import static dev.mpp.node.dns.DnsSnapshotFixture.NOW_NANOS;
import static dev.mpp.node.dns.DnsSnapshotFixture.SECOND_NANOS;
import static dev.mpp.node.dns.DnsSnapshotFixture.SERVICE;
import static dev.mpp.node.dns.DnsSnapshotFixture.SETTINGS;
import static dev.mpp.node.dns.DnsSnapshotFixture.SITE1;
import static dev.mpp.node.dns.DnsSnapshotFixture.SITE2;
import static dev.mpp.node.dns.DnsSnapshotFixture.active;
import static dev.mpp.node.dns.DnsSnapshotFixture.siteAddress;
import static dev.mpp.node.dns.DnsSnapshotFixture.view;
import static dev.mpp.node.wire.SiteViews.bare;
import static dev.mpp.view.snapshot.SnapshotFixtures.SITE1_PRIMARY;
import static dev.mpp.view.snapshot.SnapshotFixtures.healthyServer;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.FailsafeState;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.dns.answer.AnswerEngine;
import dev.mpp.dns.answer.ResponseBuffer;
import dev.mpp.dns.answer.Transport;
import dev.mpp.dns.record.QuerySource;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.dns.zone.StalePolicy;
import dev.mpp.dns.zonefile.ZoneFile;
import dev.mpp.view.routing.DnsAnswerSelector;
import dev.mpp.view.snapshot.FailsafeSnapshots;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.ActiveServerReport;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Tests the DNS answers derived from a node snapshot. */
final class DnsTablesTest {
  private static final String NAME = "mysql.eraser.test.";
  private static final SiteId SITE3 = new SiteId("site3");

  /** The snapshot at site1 while site2 is ACTIVE. */
  private static final DnsSnapshotFixture REMOTE_ACTIVE = active(SITE2, 7).seenBy(SITE1);

  private DnsTables tables = new DnsTables(SETTINGS, Optional.empty());
  private final AnswerTableCache cache = new AnswerTableCache();
  private final QuerySource client = new QuerySource();

  private void configure(Object... changes) {
    tables = new DnsTables(with(SETTINGS, changes), Optional.empty());
  }

  private void setClientAddress(String address) {
    client.setAddress(InetAddress.ofLiteral(address));
  }

  /** Returns the response code, followed by the TTL and data of each answer record. */
  private String query(DnsSnapshotFixture fixture, long nowNanos, String name, int type)
      throws IOException {
    return query(fixture.snapshot(), nowNanos, name, type);
  }

  private String query(NodeSnapshot snapshot, long nowNanos, String name, int type)
      throws IOException {
    Message question = Message.newQuery(Record.newRecord(Name.fromString(name), type, DClass.IN));
    question.getHeader().setID(0);
    byte[] query = question.toWire();
    ResponseBuffer out = new ResponseBuffer();
    AnswerTable table = cache.tableFor(tables, snapshot);
    new AnswerEngine().answer(query, query.length, client, table, nowNanos, Transport.UDP, out);
    Message response = new Message(Arrays.copyOf(out.bytes(), out.length()));
    return response.getSection(Section.ANSWER).stream()
        .map(r -> " " + r.getTTL() + " " + r.rdataToString())
        .collect(joining(";", Rcode.string(response.getRcode()), ""));
  }

  private String query(DnsSnapshotFixture fixture, String name, int type) throws IOException {
    return query(fixture, NOW_NANOS, name, type);
  }

  private String queryWriteAddress(DnsSnapshotFixture fixture, long nowNanos) throws IOException {
    return query(fixture, nowNanos, NAME, Type.A);
  }

  // ---- the name for writes

  @Test
  void capsTtlAtRemainingLease() throws IOException {
    assertEquals("NOERROR 2 203.0.113.2", queryWriteAddress(REMOTE_ACTIVE, NOW_NANOS));
    assertEquals(
        "NOERROR 1 203.0.113.2", queryWriteAddress(REMOTE_ACTIVE, NOW_NANOS + 3 * SECOND_NANOS));
    assertEquals(
        "NOERROR 0 203.0.113.2",
        queryWriteAddress(REMOTE_ACTIVE, NOW_NANOS + 3 * SECOND_NANOS + 1));
    assertEquals(
        "NOERROR 0 203.0.113.2", queryWriteAddress(REMOTE_ACTIVE, NOW_NANOS + 5 * SECOND_NANOS));
    assertEquals(
        "SERVFAIL",
        queryWriteAddress(REMOTE_ACTIVE, NOW_NANOS + 6 * SECOND_NANOS),
        "the lease state is older than the lease duration");
    assertEquals("NOERROR 2 \"epoch=7 active=site2\"", query(REMOTE_ACTIVE, NAME, Type.TXT));
  }

  @Test
  void renewalMovesDeadlinesWithoutEncodingRecordsAgain() throws IOException {
    long laterNanos = NOW_NANOS + 60 * SECOND_NANOS;
    DnsSnapshotFixture renewed =
        REMOTE_ACTIVE.freshAt(laterNanos).leaseEnd(laterNanos + 5 * SECOND_NANOS);
    assertSame(
        cache.tableFor(tables, REMOTE_ACTIVE.snapshot()).zones().getFirst().soa(),
        cache.tableFor(tables, renewed.snapshot()).zones().getFirst().soa());
    assertEquals("NOERROR 2 203.0.113.2", queryWriteAddress(renewed, laterNanos));
    assertTrue(query(renewed, laterNanos, "_mysql._tcp." + NAME, Type.SRV).startsWith("NOERROR 2"));
    assertEquals(
        "NOERROR 0 203.0.113.2", queryWriteAddress(renewed.leaseEnd(laterNanos), laterNanos));
    assertEquals("SERVFAIL", queryWriteAddress(REMOTE_ACTIVE, laterNanos));
  }

  @Test
  void answersLastActiveSiteWithZeroTtlDuringFailover() throws IOException {
    assertEquals(
        "NOERROR 0 203.0.113.2", queryWriteAddress(REMOTE_ACTIVE.withoutHolder(), NOW_NANOS));
    DnsSnapshotFixture claimed = REMOTE_ACTIVE.promoting(SITE2);
    assertEquals("NOERROR 0 203.0.113.2", queryWriteAddress(claimed, NOW_NANOS));
    assertEquals("NOERROR 0 \"epoch=7 active=none\"", query(claimed, NAME, Type.TXT));
  }

  @Test
  void answersWithZeroTtlFromFirstFailedPoll() throws IOException {
    NodeSnapshot healthy = active(SITE2, 7).snapshot();
    var view =
        SnapshotFixtures.withPoolChanges(
            healthy.localView(),
            pool -> pool.withFailoverPhase(Optional.of(FailoverPhase.DETECTION)));
    NodeSnapshot failing = healthy.withLocalView(view);
    assertFalse(DnsAnswerSelector.hasSameAnswers(healthy, failing));
    assertEquals("NOERROR 2 203.0.113.2", query(healthy, NOW_NANOS, NAME, Type.A));
    assertEquals("NOERROR 0 203.0.113.2", query(failing, NOW_NANOS, NAME, Type.A));
  }

  @Test
  void answersServfailWhileActiveSiteIsUnknown() throws IOException {
    DnsSnapshotFixture restarted =
        REMOTE_ACTIVE.leaseEnd(LeaseClock.NEVER).freshAt(LeaseClock.NEVER);
    assertEquals("SERVFAIL", queryWriteAddress(restarted, NOW_NANOS));
    DnsSnapshotFixture never =
        REMOTE_ACTIVE
            .withoutHolder()
            .withServiceChanges(service -> service.withEntry(LeaseEntry.unclaimed(SERVICE)));
    assertEquals("SERVFAIL", queryWriteAddress(never, NOW_NANOS));
  }

  @Test
  void ownAddressIsNotCacheableWithoutLease() throws IOException {
    DnsSnapshotFixture fencing = active(SITE2, 7).holding(false);
    assertEquals("NOERROR 0 203.0.113.2", queryWriteAddress(fencing, NOW_NANOS));
    DnsSnapshotFixture isolated = fencing.withPoolHealth(HealthLevel.FAIL);
    assertEquals("SERVFAIL", queryWriteAddress(isolated, NOW_NANOS));
    assertEquals("NOERROR 2 203.0.113.2", queryWriteAddress(active(SITE2, 7), NOW_NANOS));
  }

  @Test
  void staleLeaseStoreDoesNotAffectStaticRecords() throws IOException {
    assertEquals(
        "NOERROR 300 ns1.eraser.test.",
        query(REMOTE_ACTIVE, 200 * SECOND_NANOS, "eraser.test.", Type.NS));
    assertEquals("REFUSED", query(REMOTE_ACTIVE, "example.com.", Type.A));
  }

  // ---- addresses: servers (the ACTIVE site reports which of its servers is ACTIVE)

  /** Returns a snapshot in which site2's report names the second of its two servers. */
  static DnsSnapshotFixture withActiveServerReport(ActiveServerReport report) {
    ServerAddress second = ServerAddress.parse("203.0.113.2:3307");
    var both = List.of(ServerAddress.parse("203.0.113.1:3306"), second);
    var site =
        new NodeSnapshot.SiteAddress(
            SITE2,
            List.of(second.host()),
            second.port(),
            both,
            report,
            both,
            report.currentlyActive(),
            List.of());
    return REMOTE_ACTIVE
        .withServiceChanges(service -> service.withAddresses(List.of(site)))
        .withViews(bare(SITE1, "i", 1));
  }

  @Test
  void answersServerReportedActiveByItsSite() throws IOException {
    DnsSnapshotFixture fixture = withActiveServerReport(new ActiveServerReport(NOW_NANOS, true));
    assertEquals("NOERROR 2 203.0.113.2", queryWriteAddress(fixture, NOW_NANOS));
    assertEquals(
        "NOERROR 2 0 1 3307 203-0-113-2.site2." + NAME,
        query(fixture, "_mysql._tcp." + NAME, Type.SRV));
    assertEquals(
        "NOERROR 0 203.0.113.2",
        queryWriteAddress(fixture, NOW_NANOS + 3 * SECOND_NANOS),
        "not cached beyond the validity of the site's report");
    assertTrue(
        query(fixture, "site2." + NAME, Type.A).contains("203.0.113.1"),
        "the site's own name has all of them");
  }

  @Test
  void serverNamesKeepTheirAddressesRegardlessOfRoleAndQuorum() throws IOException {
    DnsSnapshotFixture fixture = withActiveServerReport(new ActiveServerReport(NOW_NANOS, true));
    for (DnsSnapshotFixture state :
        List.of(fixture, fixture.withoutHolder().freshAt(LeaseClock.NEVER))) {
      assertEquals("NOERROR 300 203.0.113.1", query(state, "203-0-113-1.site2." + NAME, Type.A));
      assertEquals("NOERROR 300 203.0.113.2", query(state, "203-0-113-2.site2." + NAME, Type.A));
    }
  }

  @Test
  void namesIpv6ServerWithAllGroups() throws IOException {
    var site =
        NodeSnapshot.SiteAddress.ofServers(SITE2, List.of(ServerAddress.parse("[::1]:3306")));
    DnsSnapshotFixture fixture =
        REMOTE_ACTIVE.withServiceChanges(service -> service.withAddresses(List.of(site)));
    String target = "0-0-0-0-0-0-0-1.site2." + NAME;
    assertEquals("NOERROR 2 0 1 3306 " + target, query(fixture, "_mysql._tcp." + NAME, Type.SRV));
    assertEquals("NOERROR 300 0:0:0:0:0:0:0:1", query(fixture, target, Type.AAAA));
  }

  @Test
  void srvTargetIsNeverAnotherService() throws IOException {
    Service service = REMOTE_ACTIVE.snapshot().services().getFirst();
    Service other = service.withName(new ServiceName("site2." + SERVICE.name()));
    DnsSnapshotFixture fixture =
        REMOTE_ACTIVE.withChanges(before -> before.withServices(List.of(service, other)));
    String target = "203-0-113-2.site2." + NAME;
    assertEquals(
        "NOERROR 2 0 1 3306 " + target + "; 2 0 1 3306 2001-db8-0-0-0-0-0-2.site2." + NAME,
        query(fixture, "_mysql._tcp." + NAME, Type.SRV));
    assertEquals("NOERROR 300 203.0.113.2", query(fixture, target, Type.A));
  }

  @Test
  void usesZeroTtlDuringLocalFailover() throws IOException {
    assertEquals(
        "NOERROR 0 203.0.113.2",
        queryWriteAddress(
            withActiveServerReport(new ActiveServerReport(NOW_NANOS, false)), NOW_NANOS));
  }

  @Test
  void answersServfailWhenLiveSiteReportIsStale() throws IOException {
    DnsSnapshotFixture old =
        withActiveServerReport(new ActiveServerReport(NOW_NANOS - 4 * SECOND_NANOS, true));
    assertEquals("SERVFAIL", queryWriteAddress(old, NOW_NANOS), "it renews, so it lives");
    assertEquals(
        "NOERROR 0 203.0.113.2",
        queryWriteAddress(old.leaseEnd(NOW_NANOS + SECOND_NANOS), NOW_NANOS),
        "no renewal: a failover is in progress and no better answer is known");
    configure("stale", StalePolicy.LAST_KNOWN);
    assertEquals("NOERROR 0 203.0.113.2", queryWriteAddress(old, NOW_NANOS));
  }

  /**
   * The lease store does not record a failover within a site, so secondaries must refresh
   * continually.
   */
  @Test
  void advancesSerialEveryFewRenewals() {
    configure("secondaries", Optional.of(new DnsTables.Secondaries(30, 0)));
    DnsSnapshotFixture fixture = withActiveServerReport(new ActiveServerReport(NOW_NANOS, true));
    long before = tables.serial(fixture.renewed(1600).snapshot());
    assertEquals(before, tables.serial(fixture.renewed(1607).snapshot()));
    assertNotEquals(before, tables.serial(fixture.renewed(1608).snapshot()));
    Service idle = fixture.renewed(1_000_000).snapshot().services().getFirst();
    LongUnaryOperator serialWithOlderService =
        n -> {
          NodeSnapshot s = fixture.renewed(n).snapshot();
          return tables.serial(s.withServices(List.of(idle, s.services().getFirst())));
        };
    assertNotEquals(
        serialWithOlderService.applyAsLong(1600),
        serialWithOlderService.applyAsLong(1608),
        "beside an older service");
  }

  /** This state occurs after {@code mpp node remove}, until the log has been replayed. */
  @Test
  void answersServfailForUnconfiguredHolder() throws IOException {
    assertEquals(
        "SERVFAIL",
        queryWriteAddress(
            REMOTE_ACTIVE.withServiceChanges(
                service ->
                    service.withAddresses(List.of(siteAddress(SITE1, 3306, "198.51.100.1")))),
            NOW_NANOS));
  }

  // ---- names for reads, for sites and for SRV

  /** Returns the snapshot of the ACTIVE site1, one of three sites, with the given peer views. */
  private static DnsSnapshotFixture withPeers(SiteView... others) {
    var addresses =
        List.of(
            siteAddress(SITE1, 3306, "198.51.100.1", "2001:db8::1"),
            siteAddress(SITE2, 3307, "203.0.113.2"),
            siteAddress(SITE3, 3306, "192.0.2.3"));
    return active(SITE1, 7)
        .withServiceChanges(service -> service.withAddresses(addresses))
        .withViews(activeView(SITE1), others);
  }

  private static SiteView activeView(SiteId site) {
    return view(site, HealthLevel.OK, healthyServer(SITE1_PRIMARY, ServerState.ACTIVE));
  }

  private static SiteView standbyView(SiteId site, long lagSeconds) {
    return view(site, HealthLevel.OK, replica(OptionalLong.of(lagSeconds)));
  }

  private static SiteView.ServerView replica(OptionalLong lagSeconds) {
    SiteView.ServerView server = healthyServer(SITE1_PRIMARY, ServerState.STANDBY);
    ServerFacts facts = server.facts().orElseThrow();
    var replication = facts.replication().map(r -> r.withLagSeconds(lagSeconds));
    return server.withFacts(Optional.of(facts.withReplication(replication)));
  }

  private String queryReadAddresses(DnsSnapshotFixture fixture) throws IOException {
    return query(fixture, "ro." + NAME, Type.A);
  }

  @Test
  void everySiteWithinTheLagLimitServesReads() throws IOException {
    assertEquals(
        "NOERROR 2 198.51.100.1; 2 203.0.113.2; 2 192.0.2.3",
        queryReadAddresses(withPeers(standbyView(SITE2, 0), standbyView(SITE3, 10))));
    assertEquals(
        "NOERROR 2 198.51.100.1; 2 192.0.2.3",
        queryReadAddresses(withPeers(standbyView(SITE2, 11), standbyView(SITE3, 0))));
  }

  @Test
  void excludesUnreachableDrainedAndFailedSitesFromReads() throws IOException {
    var drained = Map.of(SITE2, new SiteMaintenance(SiteMaintenance.Mode.DRAIN, "ann", ""));
    assertEquals(
        "NOERROR 2 198.51.100.1",
        queryReadAddresses(
            withPeers(standbyView(SITE2, 0))
                .withChanges(before -> before.withSiteRestrictions(drained))));
    SiteView failed = view(SITE2, HealthLevel.FAIL, replica(OptionalLong.of(0)));
    SiteView unpolled =
        view(SITE3, HealthLevel.OK, replica(OptionalLong.of(0)).withConsecutiveFailures(-1));
    assertEquals("NOERROR 2 198.51.100.1", queryReadAddresses(withPeers(failed, unpolled)));
    SiteView lagUnknown = view(SITE2, HealthLevel.OK, replica(OptionalLong.empty()));
    assertEquals(
        "NOERROR 2 198.51.100.1",
        queryReadAddresses(withPeers(lagUnknown, activeView(SITE3))),
        "ACTIVE by its own word, but not the one that serves");
    assertEquals(
        "SERVFAIL", queryReadAddresses(withPeers().withViews(view(SITE1, HealthLevel.FAIL))));
  }

  @Test
  void listsNearestSiteFirstForConfiguredNetworks() throws IOException {
    configure("near", Map.of(SITE3, List.of("10.3.0.0/16")));
    DnsSnapshotFixture fixture = withPeers(standbyView(SITE2, 0), standbyView(SITE3, 0));
    setClientAddress("10.3.4.5");
    assertEquals("NOERROR 2 192.0.2.3; 2 198.51.100.1; 2 203.0.113.2", queryReadAddresses(fixture));
    setClientAddress("192.0.2.99");
    assertEquals("NOERROR 2 198.51.100.1; 2 203.0.113.2; 2 192.0.2.3", queryReadAddresses(fixture));
    assertEquals("NOERROR 2 198.51.100.1", queryReadAddresses(withPeers()));
    assertEquals(
        "SERVFAIL", queryReadAddresses(withPeers().withViews(view(SITE1, HealthLevel.FAIL))));
  }

  @Test
  void answersSrvAndPerSiteNames() throws IOException {
    DnsSnapshotFixture fixture = withPeers(standbyView(SITE2, 0));
    assertEquals(
        "NOERROR 2 0 1 3306 site1." + NAME, query(fixture, "_mysql._tcp." + NAME, Type.SRV));
    assertEquals(
        "NOERROR 2 0 1 3306 site1.mysql.eraser.test.; 2 0 1 3307 site2.mysql.eraser.test.",
        query(fixture, "_mysql._tcp.ro." + NAME, Type.SRV));
    assertEquals("NOERROR 300 2001:db8:0:0:0:0:0:1", query(fixture, "site1." + NAME, Type.AAAA));
    assertEquals("NOERROR 300 192.0.2.3", query(fixture, "site3." + NAME, Type.A));
    assertEquals("NXDOMAIN", query(fixture, "site4." + NAME, Type.A));
  }

  @Test
  void appliesStalePolicyWhenLeaseStoreIsStale() throws IOException {
    DnsSnapshotFixture fixture = withPeers(standbyView(SITE2, 0));
    long stale = NOW_NANOS + 7 * SECOND_NANOS;
    for (String name : List.of(NAME, "ro." + NAME, "_mysql._tcp." + NAME)) {
      configure("stale", StalePolicy.SERVFAIL);
      assertEquals("SERVFAIL", query(fixture, stale, name, Type.A), name);
      configure("stale", StalePolicy.REFUSED);
      assertEquals("REFUSED", query(fixture, stale, name, Type.A), name);
      assertEquals("REFUSED", query(fixture.freshAt(LeaseClock.NEVER), name, Type.A), name);
    }
    configure("stale", StalePolicy.LAST_KNOWN);
    assertEquals("NOERROR 0 198.51.100.1", queryWriteAddress(fixture, stale));
  }

  @Test
  void restrictsTxtStateToAllowedNetworks() throws IOException {
    configure("stateReaders", List.of("10.0.0.0/8"));
    setClientAddress("10.9.9.9");
    assertEquals("NOERROR 2 \"epoch=7 active=site1\"", query(withPeers(), NAME, Type.TXT));
    setClientAddress("192.0.2.9");
    assertEquals("REFUSED", query(withPeers(), NAME, Type.TXT));
    assertEquals("NOERROR 2 198.51.100.1", queryWriteAddress(withPeers(), NOW_NANOS));
  }

  @Test
  void servesExtraRecords() throws Exception {
    String records = "www 60 A 192.0.2.80\nmysql 60 MX 5 www\n";
    configure("extra", ZoneFile.parseExtraRecords("extra", records, "eraser.test."));
    assertEquals("NOERROR 60 192.0.2.80", query(withPeers(), "www.eraser.test.", Type.A));
    assertEquals("NOERROR 60 5 www.eraser.test.", query(withPeers(), NAME, Type.MX));
  }

  // ---- failsafe mode

  private String queryFailsafe(NodeSnapshot snapshot, String prefix, int type, long afterSeconds)
      throws IOException {
    configure("zone", "eraser.com");
    long nowNanos = SnapshotFixtures.NOW_NANOS + afterSeconds * SECOND_NANOS;
    return query(snapshot, nowNanos, prefix + "mysql.eraser.com.", type);
  }

  @Test
  void answersWithZeroTtlWhileFailsafeHeartbeatsAreFresh() throws IOException {
    for (NodeSnapshot snapshot :
        List.of(
            FailsafeSnapshots.expired(FailsafeSnapshots.standbySite(FailsafeState.RUNNING)),
            FailsafeSnapshots.expired(FailsafeSnapshots.writerSite(FailsafeState.RUNNING)),
            FailsafeSnapshots.restarted(
                FailsafeSnapshots.restartedWriterSite(FailsafeState.RUNNING)))) {
      assertEquals("NOERROR 0 192.0.2.1", queryFailsafe(snapshot, "", Type.A, 0));
      assertTrue(queryFailsafe(snapshot, "_mysql._tcp.", Type.SRV, 0).startsWith("NOERROR 0 "));
      assertTrue(queryFailsafe(snapshot, "ro.", Type.A, 0).startsWith("NOERROR 0 "));
      assertEquals("SERVFAIL", queryFailsafe(snapshot, "", Type.A, 6), "the event loop stalled");
      assertFalse(DnsAnswerSelector.hasSameAnswers(snapshot, snapshot), "the deadlines must move");
    }
  }

  @Test
  void answersServfailWithoutQuorumOrFailsafeHeartbeats() throws IOException {
    NodeSnapshot silent =
        FailsafeSnapshots.expired(FailsafeSnapshots.standbySite(FailsafeState.NONE));
    assertEquals("SERVFAIL", queryFailsafe(silent, "", Type.A, 0));
    assertEquals("SERVFAIL", queryFailsafe(silent, "ro.", Type.A, 0));
    assertFalse(
        DnsAnswerSelector.hasSameAnswers(
            FailsafeSnapshots.expired(FailsafeSnapshots.standbySite(FailsafeState.RUNNING)),
            silent));
  }

  @Test
  void failsafeHeartbeatsDoNotChangeTtlUnderValidLease() throws IOException {
    NodeSnapshot ready =
        FailsafeSnapshots.leased(FailsafeSnapshots.writerSite(FailsafeState.READY));
    assertEquals("NOERROR 2 192.0.2.1", queryFailsafe(ready, "", Type.A, 0));
    assertEquals("NOERROR 0 192.0.2.1", queryFailsafe(ready, "", Type.A, 4));
  }
}
