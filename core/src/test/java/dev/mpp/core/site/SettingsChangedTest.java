package dev.mpp.core.site;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.assertStartsWith;
import static dev.mpp.core.Asserts.only;
import static dev.mpp.core.plan.Facts.replica;
import static dev.mpp.core.plan.Facts.stopped;
import static dev.mpp.core.plan.Facts.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.FenceNode;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteEvent.SettingsChanged;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.event.SiteSettings.Member;
import dev.mpp.core.event.SiteSettings.Service;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.model.Answer;
import dev.mpp.core.model.Ladder;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.State;
import dev.mpp.core.plan.HandPlay;
import dev.mpp.core.plan.Sites;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.reach.CheckpointSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** A running site goes on with other settings. */
final class SettingsChangedTest extends HandPlay {
  /** Everything is different that may be. */
  private SiteSettings allNew(Ladder ladder, long pollInterval) {
    Service s = settings.service(S);
    PoolConfig p = s.pool();
    Consumer<SiteSettings.Draft> changes =
        draft -> {
          draft.rpoZero = !s.rpoZero();
          draft.semiSync = s.semiSync();
          draft.requireReach = Reach.NONE;
          draft.classicPolicy = true;
          draft.lagLimit = 5;
          draft.holdDown = 7000 * MS;
          draft.stallFails = true;
          draft.pollInterval = pollInterval;
          draft.retryInterval = pollInterval / 4;
        };
    PoolConfig pool = new PoolConfig(p.name(), p.nodes(), p.roles(), ladder, p.failAt(), false);
    var members =
        Map.of(A, new Member(false, 1), B, new Member(false, 900), W, new Member(true, 0));
    return settings("new", members, List.of(Service.of(S, pool, s.pools(), changes)));
  }

  /** Other servers here, the PRIMARY first. */
  private SiteSettings with(NodeAddress... servers) {
    return with(false, servers);
  }

  private SiteSettings with(boolean rpoZero, NodeAddress... servers) {
    Consumer<SiteSettings.Draft> set =
        draft -> {
          draft.rpoZero = rpoZero;
          draft.semiSync = true;
        };
    return with(List.of(service(set, servers)));
  }

  private SiteSettings with(List<Service> services) {
    return settings("", settings.members(), services);
  }

  private void accepted(SiteSettings next, CheckpointSpec... checkpoints) {
    Answer answer = order(new SettingsChanged(next, List.of(checkpoints), false));
    assertInstanceOf(Answer.Done.class, answer, answer::line);
  }

  /** Asserts it, and returns why. */
  private String refused(SiteSettings next) {
    return assertInstanceOf(
            Answer.Refused.class, order(new SettingsChanged(next, List.of(), false)))
        .why();
  }

  private List<NodeAddress> servers() {
    return view().nodes().stream().map(SiteView.NodeView::address).toList();
  }

  @Test
  void theActiveServerStaysWhatItIsAndIsJudgedByTheNewSettings() {
    becomeActive();
    long epoch = entry().epoch();
    accepted(allNew(Ladder.parse("1,1,1,2"), 9000 * MS));
    assertEquals("new", controller.view(now, Map.of()).configHash());
    assertEquals(State.ACTIVE, state());
    assertNo(FenceNode.class);
    assertNo(SiteCommand.SetReadOnly.class);
    assertNo(SiteCommand.DropDeadMan.class);
    commit();
    assertEquals(epoch, entry().epoch());
    assertTrue(entry().serving());

    commands.clear();
    poll(writable());
    assertEquals(9000 * MS, last(SiteCommand.PollWithin.class).delay());
    refused(NODE, 2);
    assertEquals(State.FAILED_OFFLINE, state(), "the ladder ends at two now, and not at four");
  }

  @Test
  void whatARunningSiteCannotTakeChangesNothing() {
    becomeActive();
    timing = new LeaseTiming(9000 * MS, 500 * MS, 1500 * MS, 0.001, 300 * MS, 1000 * MS);
    refused(allNew(Ladder.DEFAULT, 1000 * MS));
    refused(SiteSettings.of(B, settings.incarnation(), "", TIMING, Map.of(), List.of()));
    assertEquals("", controller.view(now, Map.of()).configHash());
    assertEquals(State.ACTIVE, state());
  }

  @Test
  void aNewServerIsFencedIfItTakesWritesAndTheActiveOneStaysThoughAnotherIsPrimary() {
    becomeActive();
    accepted(with(SECOND, NODE));
    assertEquals(List.of(SECOND), polledAtOnce());
    assertNo(FenceNode.class);
    poll(SECOND, writable());
    assertEquals(SECOND, only(take(FenceNode.class)).node());

    for (int i = 0; i < 5; i++) {
      now += 1000 * MS;
      poll(SECOND, replica());
      poll(writable());
      commit();
    }
    assertEquals(State.ACTIVE, state());
    assertTrue(take(FenceNode.class).stream().noneMatch(f -> f.node().equals(NODE)));
  }

  @Test
  void theActiveServerIsNotTakenOut() {
    becomeActive();
    assertEquals(NODE + " is ACTIVE and cannot be taken out of pool p", refused(with(SECOND)));
    assertEquals(List.of(NODE), servers());
    event(new SettingsChanged(with(NODE, SECOND), List.of(), true));
    assertEquals(List.of(NODE), servers(), "a trial changes nothing");

    accepted(with(NODE, SECOND));
    accepted(with(NODE));
    assertEquals(List.of(NODE), servers());
    poll(SECOND, replica()); // of a poll that was under way
    event(new SiteEvent.ChangeDone(S, SECOND, 1, true, "")); // and of a command

    assertEquals(State.ACTIVE, state());
  }

  @Test
  void aServerThatMayHaveTheOnlyCopyOfAcknowledgedWritesIsNotReplaced() {
    ledger = LedgerState.EMPTY.with(List.of(entry().change().inSync(Set.of(A)).build()));
    standby(stopped().noDeadMan()); // so it is not opened
    SiteSettings next = with(true, SECOND);
    assertStartsWith(refused(next), NODE + " has acknowledged writes");

    claim(b());
    bLists(B);
    poll(replica());
    assertStartsWith(refused(next), NODE + " receives");

    apply(new LedgerCommand.Pause(b(), S, true, "dba", "a new server"));
    poll(stopped());
    accepted(next);
  }

  @Test
  void itsNeighbourIs() {
    accepted(with(true, NODE, SECOND));
    LeaseEntry last = entry().change().inSync(Set.of(A)).writer(Optional.of(NODE)).build();
    ledger = LedgerState.EMPTY.with(List.of(last));
    caughtUp();
    poll(stopped().noDeadMan());
    poll(SECOND, stopped().noDeadMan());
    refused(with(true, SECOND, THIRD));
    accepted(with(true, NODE, THIRD));
  }

  @Test
  void standbysAreTakenOutWhileACommandIsUnderWayAndBeforeTheirFirstAnswer() {
    start(NODE, SECOND, THIRD);
    becomeActive();
    poll(writable());
    repeat(2, () -> poll(SECOND, stopped()));
    assertEquals(SECOND, last(SiteCommand.StartReplication.class).node());
    accepted(with(NODE));
    assertEquals(List.of(NODE), servers());
  }

  /** The application wrote there before MPP came, and it is read-only since its restart. */
  @Test
  void beforeTheFirstActiveNoServerIsTakenOutThatHasMoreThanTheOthers() {
    accepted(with(NODE, SECOND));
    poll(stopped("0-1-20"));
    poll(SECOND, stopped("0-1-10"));
    assertContains(
        refused(with(SECOND)),
        "that no other server of its pool has, and this MPP has not read the ledger since it started");
    poll(SECOND, stopped("0-1-20"));
    accepted(with(SECOND));
  }

  /** Its disk may name that one as left open. */
  @Test
  void aSiteThatIsAloneTakesNoServerOutWhileNoneIsActive() {
    var alone = Map.of(A, new Member(false, 100));
    settings = settings("", alone, with(NODE, SECOND).services());
    controller =
        new SiteController(settings, new CheckpointBoard(List.of(), true), Map.of(), Map.of(), now);
    caughtUp();
    poll(stopped().noDeadMan());
    poll(SECOND, stopped().noDeadMan());
    fenced(true);
    assertContains(refused(with(NODE)), "would wait for " + SECOND + " to close itself");
  }

  @Test
  void aServerThatAnotherSiteHasIsNotTakenFromIt() {
    standby(replica());
    viewOfB(true, State.ACTIVE, writable());
    assertEquals(OTHER + " is still a server of " + B, refused(with(NODE, OTHER)));
    assertEquals(List.of(NODE), servers());
  }

  @Test
  void aNewServiceBeginsAsAtTheStartOfTheProcess() {
    becomeActive();
    ServiceName added = new ServiceName("log.eraser.test");
    NodeAddress server = NodeAddress.parse("10.0.0.9:3306");
    apply(new LedgerCommand.Claim(b(), added, 0, 0));
    apply(new LedgerCommand.ConfirmActive(b(), added, 1));
    PoolConfig pool = PoolConfig.failover("q", Sites.members(List.of(server)));
    var pools = Map.of(A, List.of(server), B, List.of(NodeAddress.parse("10.0.1.9:3306")));

    accepted(with(List.of(settings.service(S), Service.of(added, pool, pools, draft -> {}))));
    assertEquals(Set.of(server), Set.copyOf(polledAtOnce()));
    assertNo(FenceNode.class, "the ledger is not known yet");
    tick(600);
    commit();
    tick(300);
    assertEquals(server, only(take(FenceNode.class)).node());
    tick(5000);
    assertTrue(
        proposed(LedgerCommand.Claim.class).stream().noneMatch(c -> c.service().equals(added)),
        "another site has it");
    assertEquals(State.ACTIVE, state());

    accepted(with(settings.services()));
    event(new SiteEvent.NodeAnswered(added, server, replica().build(), now, 0));
    assertFalse(controller.has(added));
    assertContains(refused(with(List.of())), "cannot be taken out");
  }

  @Test
  void checkpointsThatStayKeepWhatWasFound() {
    CheckpointSpec one = CheckpointSpec.parse("external:simple:192.0.2.1:7", Map.of());
    CheckpointSpec two = CheckpointSpec.parse("external:simple:192.0.2.2:7", Map.of());
    accepted(settings, one);
    event(new SiteEvent.CheckpointResult(one.toString(), false, "silent", now, 77));
    accepted(settings, two, one);
    var shown = controller.view(now, Map.of()).checkpoints().stream();
    assertEquals(
        List.of(two + " 0", one + " 77"),
        shown.map(c -> c.spec() + " " + c.lastWallMillis()).toList());
  }
}
