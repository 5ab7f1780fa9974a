package dev.mpp.node.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.Management;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.model.Cause;
import dev.mpp.core.model.NodeType;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.Commits;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.NodeView;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.node.api.Snapshots;
import dev.mpp.node.snapshot.NodeSnapshot.Peer;
import dev.mpp.node.snapshot.NodeSnapshot.Service;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ServiceVerdictTest {
  private static final long S = 1_000_000_000L;
  private static final SiteId SITE2 = new SiteId("site2");
  private static final NodeView ACTIVE =
      Snapshots.node(Snapshots.P1, NodeType.PRIMARY, 0, Status.OK, State.ACTIVE, "");
  private static final NodeView STANDBY =
      Snapshots.node(Snapshots.S1, NodeType.SECONDARY, 0, Status.OK, State.STANDBY, "");

  /** Two sites and a witness that hear each other, with everything well. */
  private static NodeSnapshot well(NodeView... local) {
    NodeSnapshot s =
        Snapshots.snapshot(local.length == 0 ? List.of(ACTIVE, STANDBY) : List.of(local), true);
    SiteView witness =
        new SiteView(
            new SiteId("site3"),
            "run",
            1,
            true,
            "",
            "",
            Reach.GLOBAL,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            "",
            false);
    Peer third =
        new Peer(witness.site(), true, true, Snapshots.NOW - S / 5, 9, Optional.of(witness));
    return peers(s, List.of(s.peers().getFirst(), third));
  }

  private static NodeSnapshot peers(NodeSnapshot s, List<Peer> peers) {
    return with(s, s.takenAt(), peers, s.services(), s.ledgerFreshAt());
  }

  private static NodeSnapshot service(NodeSnapshot s, UnaryOperator<Service> change) {
    List<Service> services = s.services().stream().map(change).toList();
    return with(s, s.takenAt(), s.peers(), services, s.ledgerFreshAt());
  }

  private static NodeSnapshot with(
      NodeSnapshot s, long takenAt, List<Peer> peers, List<Service> services, long freshAt) {
    return new NodeSnapshot(takenAt, s.local(), peers, services, s.ledger(), freshAt, false, 1);
  }

  private static NodeSnapshot ledger(NodeSnapshot s, boolean serving, OperatorSettings orders) {
    return service(
        s,
        v -> {
          LeaseEntry g = v.entry();
          LeaseEntry entry = g.change().serving(serving).settings(orders).build();
          return new Service(
              v.name(), entry, v.leaseEnd(), v.holding(), v.validUntil(), "", v.addresses());
        });
  }

  private static NodeSnapshot site2(NodeSnapshot s, boolean eligible, String reason) {
    Peer p = s.peers().getFirst();
    SiteView v = p.view().orElseThrow();
    SiteView view =
        Snapshots.site("site2", v.pools().getFirst().nodes(), Status.OK, eligible, reason);
    return peers(
        s,
        List.of(
            new Peer(p.site(), false, true, p.heardAt(), 9, Optional.of(view)),
            s.peers().getLast()));
  }

  private static void verdict(String line, NodeSnapshot s) {
    ServiceVerdict v =
        ServiceVerdict.of(s, s.services().getFirst(), new Chronicle(entry -> {}), Snapshots.NOW);
    assertEquals(line, "%-3s %s %s".formatted(v.level(), v.service(), v.sentence()));
  }

  @Test
  void writableAndAnotherSiteIsReady() {
    verdict("OK  mysql.eraser.com writable at site1 (10.1.0.1); site2 ready to take over", well());
  }

  @Test
  void aPrimaryThatIsNotAdoptedYetIsNotDown() {
    NodeView primary =
        new NodeView(
            Snapshots.P1,
            NodeType.PRIMARY,
            0,
            Status.OK,
            Status.OK,
            State.STANDBY,
            "",
            0,
            0,
            ACTIVE.facts(),
            Optional.empty(),
            Optional.empty(),
            Cause.NONE,
            SiteView.Name.NONE);
    verdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 takes the writes; nobody would take over until MPP"
            + " has adopted it -> if this stays: mpp why-not mysql.eraser.com",
        service(
            well(primary, STANDBY),
            v -> {
              LeaseEntry e = v.entry().change().serving(false).servedBy(Optional.empty()).build();
              return new Service(
                  v.name(), e, v.leaseEnd(), true, v.validUntil(), "", v.addresses());
            }));
  }

  @Test
  void whereNobodyHasToAcknowledgeASiteIsReadyWithoutBeingListed() {
    verdict(
        "OK  mysql.eraser.com writable at site1 (10.1.0.1); site2 ready to take over; only site1 has"
            + " every confirmed write, and losing that site may lose some",
        Snapshots.unlisted(well()));
  }

  @Test
  void nobodyCouldTakeOver() {
    verdict(
        "DEGRADED mysql.eraser.com writable at site1 (10.1.0.1); no site to fail over to: site2:"
            + " its pool is FAIL",
        site2(well(), false, "its pool is FAIL"));
    verdict(
        "DEGRADED mysql.eraser.com writable at site1 (10.1.0.1) without a standby; only site1 has"
            + " every confirmed write, and losing that site may lose some",
        Snapshots.alone(well()));
    NodeSnapshot s = well();
    Peer gone = new Peer(new SiteId("site3"), true, false, Long.MIN_VALUE, -1, Optional.empty());
    verdict(
        "DEGRADED mysql.eraser.com witness site3 does not answer; writable at site1 (10.1.0.1), and"
            + " if site1 fails nobody takes over -> start MPP at site3, or repair the way to it",
        peers(s, List.of(s.peers().getFirst(), gone)));
    Peer third = s.peers().getLast();
    SiteView lost = third.view().orElseThrow();
    SiteView without =
        new SiteView(
            lost.site(),
            lost.incarnation(),
            lost.sequence(),
            lost.witness(),
            lost.version(),
            lost.configHash(),
            lost.reach(),
            lost.checkpoints(),
            lost.pools(),
            lost.links(),
            lost.roles(),
            Optional.of(new SiteView.Replica("", -1, -1)),
            Optional.empty(),
            "",
            false);
    Peer returned = new Peer(third.site(), true, true, third.heardAt(), 9, Optional.of(without));
    verdict(
        "DEGRADED mysql.eraser.com writable at site1 (10.1.0.1); no site to fail over to: without"
            + " site1 only 1 of 3 sites could vote: site3 has no ledger yet",
        peers(s, List.of(s.peers().getFirst(), returned)));
  }

  @Test
  void operatorsKeepItWhereItIsOrMoveIt() {
    verdict(
        "DEGRADED mysql.eraser.com writable at site1 (10.1.0.1); paused by ann (firmware): nobody"
            + " takes over, whatever fails -> mpp resume mysql.eraser.com",
        Snapshots.paused(well()));
    OperatorSettings released =
        new OperatorSettings(
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.of(new Management(Management.Mode.RELEASING, "ann", "moving away")),
            Optional.empty());
    verdict(
        "DEGRADED mysql.eraser.com writable at site1 (10.1.0.1); being released: nobody takes over",
        ledger(well(), true, released));
  }

  private static NodeSnapshot observed(String reason, NodeView server) {
    Management m =
        new Management(Management.Mode.OBSERVED, Optional.of(new SiteId("site1")), "ann", reason);
    return ledger(
        peers(well(server), List.of()),
        false,
        new OperatorSettings(
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.of(m),
            Optional.empty()));
  }

  /** MPP's account went with it. */
  @Test
  void aServiceThatWasReleasedIsNotDown() {
    NodeView refused =
        Snapshots.node(
            Snapshots.P1, NodeType.PRIMARY, 9, Status.FAIL, State.FAILED_OFFLINE, "refused");
    String none =
        "DOWN mysql.eraser.com no primary found; MPP only observes and changes nothing -> mpp"
            + " status --all shows each server";
    verdict(
        "OK  mysql.eraser.com not managed by MPP since ann released it; its primary was left at"
            + " site1 (10.1.0.1)",
        observed("moving away", refused));
    verdict(none, observed("its configuration", refused));
    verdict(none, observed("moving away", STANDBY));
  }

  @Test
  void somebodyWouldTakeOverAndSomethingIsMissing() {
    NodeView failed =
        Snapshots.node(Snapshots.S1, NodeType.SECONDARY, 9, Status.FAIL, State.FAILED_OFFLINE, "");
    verdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 is down; writable at site1 (10.1.0.1);"
            + " site2 ready to take over -> start the database at 10.1.0.2:3306 (systemctl"
            + " start mariadb)",
        well(ACTIVE, failed));
  }

  @Test
  void nobodyIsActive() {
    verdict(
        "DOWN mysql.eraser.com not writable: no site is ACTIVE (last: site1); site1 takes over",
        Snapshots.lease(well(), Snapshots.NOW - S));
    NodeSnapshot s = Snapshots.lease(well(), Snapshots.NOW - S);
    verdict(
        "DOWN mysql.eraser.com not writable as far as site1 knows: it has lost quorum -> ask"
            + " another site; if there is none, start MPP there",
        with(s, s.takenAt(), s.peers(), s.services(), Snapshots.NOW - 20 * S));
  }

  /** Not the first one in the order of the pool: that one lacks what the other one confirmed. */
  @Test
  void afterOneLossTooManyTheServerThatWroteLastIsToBeStarted() {
    NodeView[] dead =
        Stream.of(Snapshots.P1, Snapshots.S1)
            .map(
                a ->
                    Snapshots.node(
                        a, NodeType.SECONDARY, 4, Status.FAIL, State.FAILED_OFFLINE, "refused"))
            .toArray(NodeView[]::new);
    verdict(
        "DOWN mysql.eraser.com not writable: 10.1.0.2:3306 at site1 is down (refused); nobody can"
            + " take over; 10.1.0.2:3306 at site1 has all the data -> start the database at"
            + " 10.1.0.2:3306 (systemctl start mariadb)",
        service(
            site2(well(dead), false, "it may lack confirmed writes"),
            v -> {
              LeaseEntry e = v.entry().change().writer(Optional.of(Snapshots.S1)).build();
              return new Service(
                  v.name(), e, v.leaseEnd(), true, v.validUntil(), "", v.addresses());
            }));
  }

  @Test
  void aSiteTakesOver() {
    verdict(
        "DOWN mysql.eraser.com not writable: site1 takes over",
        ledger(well(), false, OperatorSettings.NONE));
  }

  @Test
  void theActiveServerFailsItsPolls() {
    verdict(
        "DOWN mysql.eraser.com not writable: 10.1.0.1:3306 at site1 does not answer (refused);"
            + " site2 takes over",
        well(
            Snapshots.node(
                Snapshots.P1, NodeType.PRIMARY, 3, Status.OK_CRITICAL, State.ACTIVE, "refused"),
            STANDBY));
  }

  @Test
  void theActiveServerHasNoDeadMan() {
    NodeView open =
        new NodeView(
            ACTIVE.address(),
            ACTIVE.type(),
            ACTIVE.req(),
            ACTIVE.status(),
            ACTIVE.measured(),
            ACTIVE.state(),
            ACTIVE.message(),
            ACTIVE.lastWallMillis(),
            ACTIVE.skipped(),
            ACTIVE.facts().map(ServiceVerdictTest::withoutDeadMan),
            ACTIVE.override(),
            Optional.empty(),
            Cause.NONE,
            SiteView.Name.NONE);
    verdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 at site1 would stay writable if MPP died there (no"
            + " working dead-man); writable at site1 (10.1.0.1); site2 ready to take over -> SET"
            + " GLOBAL event_scheduler = ON at 10.1.0.1:3306, or mpp mysql prepare 10.1.0.1:3306",
        well(open, STANDBY));
  }

  private static ServerFacts withoutDeadMan(ServerFacts f) {
    return new ServerFacts(
        f.version(), f.readOnly(), f.executed(), f.replication(), f.semiSync(), false);
  }

  /** The lease is known with the first renewal that it hears of. */
  @Test
  void aNodeThatHasJustStartedDoesNotSayThatNobodyIsActive() {
    NodeSnapshot s = Snapshots.lease(well(), Long.MIN_VALUE);
    NodeSnapshot elsewhere =
        service(
            s,
            v ->
                new Service(
                    v.name(),
                    v.entry().change().holder(Optional.of(SITE2), "x").build(),
                    v.leaseEnd(),
                    false,
                    v.validUntil(),
                    "",
                    v.addresses()));
    verdict(
        "DOWN mysql.eraser.com not known yet: site1 has just started, and site2 was ACTIVE last ->"
            + " ask another site",
        elsewhere);
  }

  @Test
  void theActiveServerCannotBePolledAndServes() {
    verdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 at site1 cannot be polled, and serves; writable at"
            + " site1 (10.1.0.1); site2 ready to take over -> mpp mysql check 10.1.0.1:3306",
        well(
            Snapshots.node(
                Snapshots.P1,
                NodeType.PRIMARY,
                9,
                Status.OK_CRITICAL,
                State.ACTIVE,
                "no right; kept ACTIVE: it takes writes, by its own word",
                Cause.Kind.SERVES.of("")),
            STANDBY));
  }

  private static NodeView committing(Commits.Outcome outcome, String message) {
    NodeView n =
        Snapshots.node(Snapshots.P1, NodeType.PRIMARY, 0, Status.OK_WARN, State.ACTIVE, message);
    return new NodeView(
        n.address(),
        n.type(),
        n.req(),
        n.status(),
        n.measured(),
        n.state(),
        n.message(),
        n.lastWallMillis(),
        n.skipped(),
        n.facts().map(f -> f.with(f.vitals().with(new Commits(outcome, 900, message)))),
        n.override(),
        Optional.empty(),
        Cause.NONE,
        SiteView.Name.NONE);
  }

  /** Its polls are answered, and no client can write. */
  @Test
  void theActiveServerTakesNoCommits() {
    String line =
        "DOWN mysql.eraser.com not writable: 10.1.0.1:3306 at site1 takes no commits (the disk is"
            + " full); site2 takes over";
    verdict(line, well(committing(Commits.Outcome.STALLED, "the disk is full"), STANDBY));
    verdict(line, well(committing(Commits.Outcome.FAILED, "the disk is full"), STANDBY));
    verdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 at site1 waits for a replica with its commits;"
            + " writable at site1 (10.1.0.1); site2 ready to take over -> start the standby, or the"
            + " replication there (mpp status)",
        well(committing(Commits.Outcome.WAITS_FOR_REPLICA, "it waits"), STANDBY));
  }

  @Test
  void aFailoverInsideTheSiteHasNotEnded() {
    verdict(
        "DOWN mysql.eraser.com not writable: 10.1.0.1:3306 at site1 is down (refused); site1 opens"
            + " 10.1.0.2:3306",
        well(
            Snapshots.node(
                Snapshots.P1, NodeType.PRIMARY, 4, Status.FAIL, State.FAILED_OFFLINE, "refused"),
            STANDBY));
  }

  @Test
  void aStuckNodeKnowsNothing() {
    NodeSnapshot s = well();
    verdict(
        "DOWN mysql.eraser.com not known: site1 has decided nothing for 20 s -> ask another"
            + " node, and restart MPP at site1",
        with(s, Snapshots.NOW - 20 * S, s.peers(), s.services(), s.ledgerFreshAt()));
  }

  @Test
  void anObservedServiceHasAPrimaryOrNone() {
    OperatorSettings observed =
        new OperatorSettings(
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.of(new Management(Management.Mode.OBSERVED, "ann", "")),
            Optional.empty());
    verdict(
        "OK  mysql.eraser.com primary at site1 (10.1.0.1); MPP only observes and changes nothing",
        ledger(well(), false, observed));
    verdict(
        "DOWN mysql.eraser.com no primary found; MPP only observes and changes nothing -> mpp"
            + " status --all shows each server",
        ledger(well(STANDBY), false, observed));
  }

  @Test
  void insideOneSiteItsServersTakeOver() {
    UnaryOperator<Service> one =
        v ->
            new Service(
                v.name(),
                v.entry(),
                v.leaseEnd(),
                true,
                v.validUntil(),
                "",
                v.addresses().stream().filter(a -> !a.site().equals(SITE2)).toList());
    verdict(
        "OK  mysql.eraser.com writable at site1 (10.1.0.1); 10.1.0.2 ready to take over",
        service(well(), one));
    verdict(
        "DEGRADED mysql.eraser.com writable at site1 (10.1.0.1); no server to fail over to",
        service(well(ACTIVE), one));
  }
}
