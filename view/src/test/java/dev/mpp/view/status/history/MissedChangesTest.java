package dev.mpp.view.status.history;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.view.snapshot.SnapshotFixtures.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.SiteDiagnosis;
import dev.mpp.core.event.JournalDetail;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Peer;
import dev.mpp.view.snapshot.SnapshotFixtures;
import dev.mpp.view.status.evidence.ServiceFaults;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests what a node reports about its absence, beside a peer that has seen everything. */
final class MissedChangesTest {
  private static final long SECOND = 1_000_000_000L;
  private static final SiteId SITE1 = new SiteId("site1");
  private static final SiteId SITE2 = new SiteId("site2");
  private static final SiteMaintenance DRAIN =
      new SiteMaintenance(SiteMaintenance.Mode.DRAIN, "ann", "racks");

  enum Absence {
    STOPPED,
    PARTITIONED
  }

  /** A journal entry with the second at which it is dated. */
  private record Dated(long second, AppendJournal entry) {
    @Override
    public String toString() {
      return second + " " + entry.kind() + " " + entry.reason();
    }
  }

  private final List<Dated> journal = new ArrayList<>();
  private final List<AppendJournal> peerJournal = new ArrayList<>();
  private final OutageHistory peer = new OutageHistory(peerJournal::add);
  private OutageHistory node = new OutageHistory(this::write);
  private Optional<Absence> absence = Optional.empty();
  private boolean peerSendsHistory = true;
  private long nowNanos = SnapshotFixtures.NOW_NANOS;
  private SiteId active = SITE1;
  private ServerAddress site2Server = SnapshotFixtures.SITE2_PRIMARY;
  private boolean site2ServerFailed;
  private long epoch = 7;
  private OperatorSettings settings = OperatorSettings.NONE;
  private Map<SiteId, SiteMaintenance> restrictions = Map.of();

  @BeforeEach
  void settle() {
    runUntil(10);
  }

  private void write(AppendJournal entry) {
    long age = entry.detail().ageNanos();
    journal.add(new Dated((nowNanos - age - SnapshotFixtures.NOW_NANOS) / SECOND, entry));
  }

  private ServerView server(SiteId site, ServerAddress address, boolean failed) {
    ServerState state = active.equals(site) ? ServerState.ACTIVE : ServerState.STANDBY;
    ServerView view =
        SnapshotFixtures.server(
            address,
            ServerType.PRIMARY,
            failed ? 9 : 0,
            failed ? HealthLevel.FAIL : HealthLevel.OK,
            failed ? ServerState.FAILED_OFFLINE : state,
            "");
    return view.withLastWallMillis(nowNanos / (SECOND / 2));
  }

  private NodeSnapshot snapshot(boolean quorum) {
    var local = List.of(server(SITE1, SnapshotFixtures.SITE1_PRIMARY, false));
    var remote = List.of(server(SITE2, site2Server, site2ServerFailed));
    NodeSnapshot base = SnapshotFixtures.snapshot(local, true);
    var view = SnapshotFixtures.site("site2", remote, HealthLevel.OK, true, "");
    NodeSnapshot.Service service = base.services().getFirst();
    LeaseEntry entry =
        service.entry().toBuilder()
            .epoch(epoch)
            .holder(active, "run")
            .lastActiveSite(Optional.of(active))
            .settings(settings)
            .build();
    service = service.withEntry(entry).withLeaseEndNanos(nowNanos + 6 * SECOND);
    return base.withTakenAtNanos(nowNanos)
        .withPeers(List.of(new Peer(SITE2, false, quorum, nowNanos, 9, Optional.of(view))))
        .withServices(List.of(service.withHoldsLease(false)))
        .withSiteRestrictions(restrictions)
        .withLeaseStoreFreshAtNanos(quorum ? nowNanos : nowNanos - 60 * SECOND);
  }

  private void runUntil(long second) {
    for (; nowNanos < SnapshotFixtures.NOW_NANOS + second * SECOND; nowNanos += SECOND / 2) {
      peer.update(snapshot(true), nowNanos, nowNanos / 1_000_000);
      if (absence.isEmpty() && peerSendsHistory) {
        node.onPeerChanges(SITE2, peer.changeHistory().changesOnly());
      }
      if (!absence.equals(Optional.of(Absence.STOPPED))) {
        node.update(snapshot(absence.isEmpty()), nowNanos, nowNanos / 1_000_000);
      }
    }
  }

  private void leave(Absence how) {
    absence = Optional.of(how);
    runUntil((nowNanos - SnapshotFixtures.NOW_NANOS) / SECOND + 5);
  }

  private void comeBackAt(long second) {
    runUntil(second);
    if (absence.orElseThrow() == Absence.STOPPED) {
      ChangeHistory stored = node.changeHistory();
      node = new OutageHistory(this::write);
      node.restore(stored);
    }
    absence = Optional.empty();
    runUntil(second + 10);
  }

  private void failOverAt(long second, SiteId target) {
    runUntil(second);
    active = target;
    epoch++;
  }

  private void setPausedAt(long second, boolean paused, OutageHistory receiver) {
    runUntil(second);
    String name = SERVICE.name();
    var command = JournalDetail.Command.accepted(paused ? "pause" : "resume", "firmware");
    receiver.onJournalEntry(AppendJournal.ofCommand(name, name, epoch, command, "", "ann"));
    settings =
        settings.withPaused(
            Optional.of(new LeaseEntry.Paused("ann", "firmware")).filter(_ -> paused));
  }

  /** Returns the second, kind and target of each entry other than faults. */
  private List<String> events() {
    return journal.stream()
        .filter(dated -> !dated.entry().kind().equals("fault"))
        .map(d -> d.second() + " " + d.entry().kind() + " " + d.entry().to().split(" ", -1)[0])
        .toList();
  }

  private List<String> recentFacts() {
    return RecentOutage.select(node.outages(SERVICE), nowNanos).stream()
        .flatMap(outage -> outage.facts().stream())
        .toList();
  }

  private OptionalLong drainSeconds() {
    return node
        .faultDurationMillis(SERVICE, SiteDiagnosis.ofMaintenance(SITE2, DRAIN), nowNanos)
        .stream()
        .map(millis -> millis / 1_000)
        .findFirst();
  }

  @ParameterizedTest
  @EnumSource
  void datesMissedFailoverAsThePeerSawIt(Absence how) {
    leave(how);
    failOverAt(20, SITE2);
    comeBackAt(60);

    assertEquals(List.of("20 failover site2"), events());
    assertContains(journal.getLast().toString(), "learned of it 42 s later, from another node");
    assertEquals("50 s ago, from site1 to site2", recentFacts().getFirst());
    assertContains(recentFacts().toString(), "this node missed it");
    assertEquals(
        how == Absence.STOPPED ? 0 : 1,
        node.recentOutages().getFirst().size(),
        "a restarted node cannot know whether the notification was sent");
  }

  @ParameterizedTest
  @EnumSource
  void reportsMissedFailoversThatEndWhereTheyBegan(Absence how) {
    failOverAt(12, SITE2);
    runUntil(15);
    leave(how);
    failOverAt(30, SITE1);
    failOverAt(40, SITE2);
    comeBackAt(60);

    assertEquals(List.of("12 failover site2", "30 failover site1", "40 failover site2"), events());
  }

  @Test
  void datesFailoverWithinSiteThatStoppedNodeMissed() {
    failOverAt(12, SITE2);
    runUntil(15);
    leave(Absence.STOPPED);
    site2Server = new ServerAddress("10.2.0.2", 3306);
    comeBackAt(60);

    assertEquals(List.of("12 failover site2", "20 failover site2"), events());
  }

  @ParameterizedTest
  @EnumSource
  void admitsUnknownTimesIfNoPeerSendsHistory(Absence how) {
    peerSendsHistory = false;
    leave(how);
    failOverAt(20, SITE2);
    setPausedAt(25, true, peer);
    restrictions = Map.of(SITE2, DRAIN);
    comeBackAt(60);

    assertEquals(
        List.of("62 operator pause", "62 operator drain", "62 missed-role-change site2"), events());
    journal.stream()
        .filter(dated -> dated.second() == 62)
        .forEach(dated -> assertContains(dated.toString(), "does not know when it happened"));
    assertTrue(recentFacts().getFirst().startsWith("at least "), recentFacts()::toString);
    assertEquals(OptionalLong.empty(), drainSeconds());
  }

  @ParameterizedTest
  @EnumSource
  void keepsTimesAndRepeatsNothingAfterAnAbsence(Absence how) {
    failOverAt(12, SITE2);
    setPausedAt(14, true, peer);
    setPausedAt(17, false, peer);
    runUntil(20);
    restrictions = Map.of(SITE2, DRAIN);
    runUntil(30);
    List<String> before = events();

    leave(how);
    comeBackAt(40);
    peerSendsHistory = false;
    leave(how);
    comeBackAt(60);

    assertEquals(4, before.size(), before::toString);
    assertEquals(before, events());
    assertEquals(OptionalLong.of(50), drainSeconds());
    assertEquals("58 s ago, from site1 to site2", recentFacts().getFirst());
  }

  @Test
  void journalsPauseAndResumeThatAnotherNodeReceived() {
    setPausedAt(12, true, peer);
    setPausedAt(13, false, peer);
    runUntil(20);

    assertEquals(List.of("12 operator pause", "13 operator resume"), events());
    assertEquals("ann", journal.getLast().entry().requestedBy());
    assertEquals("resume: firmware; requested at site1", journal.getLast().entry().reason());
    assertEquals(List.of(), peerJournal, "the receiving node has journaled the commands already");
  }

  @Test
  void journalsCommandsThatAnOlderNodeReceived() {
    peerSendsHistory = false;
    setPausedAt(12, true, peer);
    setPausedAt(13, false, peer);
    runUntil(20);

    assertEquals(List.of("12 operator pause", "13 operator resume"), events());
    assertEquals("an operator", journal.getLast().entry().requestedBy());
  }

  @ParameterizedTest
  @EnumSource
  void datesMissedCommandsAsThePeerSawThem(Absence how) {
    leave(how);
    setPausedAt(20, true, peer);
    failOverAt(25, SITE2);
    setPausedAt(30, false, peer);
    runUntil(40);
    restrictions = Map.of(SITE2, DRAIN);
    comeBackAt(60);

    assertEquals(
        List.of(
            "20 operator pause", "25 failover site2", "30 operator resume", "40 operator drain"),
        events());
    assertEquals(OptionalLong.of(30), drainSeconds());
  }

  @Test
  void newNodeTakesAgeOfDrainFromPeerAndJournalsNothing() {
    restrictions = Map.of(SITE2, DRAIN);
    failOverAt(12, SITE2);
    runUntil(30);
    journal.clear();
    node = new OutageHistory(this::write);
    runUntil(40);

    assertEquals(List.of(), events());
    assertEquals(OptionalLong.of(30), drainSeconds());
  }

  @Test
  void givesNoAgeToFaultThatBeganWhileSiteWasUnreachable() {
    node = new OutageHistory(this::write);
    leave(Absence.PARTITIONED);
    site2ServerFailed = true;
    comeBackAt(60);

    NodeSnapshot snapshot = snapshot(true);
    var fault = ServiceFaults.find(snapshot, snapshot.service(SERVICE), nowNanos).getFirst();
    assertEquals(Optional.of(site2Server), fault.server());
    assertEquals(OptionalLong.empty(), node.faultDurationMillis(SERVICE, fault, nowNanos));
    assertContains(journal.toString(), "this node did not see when it began");
  }

  @Test
  void journalsReturnOfSiteThatIsStillDrained() {
    restrictions = Map.of(SITE2, DRAIN);
    runUntil(30);
    leave(Absence.PARTITIONED);
    comeBackAt(40);

    assertEquals("40 fault site2 recovered after 10 s", journal.getLast().toString());
  }
}
