package dev.mpp.core.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.lease.SiteOrder;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.State;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** A planned switchover at the holder's site and at the target, step by step. */
final class SwitchoverTest extends HandPlay {
  private static final Origin FROM_B = new Origin(B, "b1", 100);
  private long views = 1;

  private void order() {
    event(
        new SiteEvent.OperatorSwitchover(S, "m1", B, 5_000 * MS, false, "ann", "rack maintenance"));
  }

  private String answer() {
    return take(SiteCommand.Answered.class).getLast().answers().getFirst().line();
  }

  /** A is ACTIVE and counts on B; everybody is heard. */
  private void steady() {
    becomeActive();
    long stated = ledger.entry(S).stated() + 1;
    apply(new LedgerCommand.SetInSyncSites(new Origin(A, "a1", stated), S, 1, Set.of(A, B)));
    everybody();
    poll(facts(false, true, false));
  }

  private void everybody() {
    viewOfB(views++, true, "0-1-10");
    viewOfWitness(views++);
  }

  private List<LedgerCommand> proposed(Class<? extends LedgerCommand> kind) {
    return take(SiteCommand.Propose.class).stream()
        .map(SiteCommand.Propose::command)
        .filter(kind::isInstance)
        .toList();
  }

  private void fenceAtOnce() {
    order();
    commit();
    fenced(true);
  }

  @Test
  void theHolderFencesReadsItsPositionAndHandsOver() {
    steady();
    order();
    assertEquals("OK: moving mysql.eraser.test to b", answer());
    commit();
    assertEquals("m1", ledger.entry(S).switchover().orElseThrow().id());
    assertEquals("FENCE", phase());
    fenced(true);
    assertEquals(State.STANDBY, state());
    assertEquals("POSITION", phase());
    assertTrue(proposed(LedgerCommand.Handover.class).isEmpty(), "a poll from after the fence");
    now += MS;
    poll(facts("0-1-12", true, true, false));
    assertEquals("DRAIN", phase());
    assertTrue(proposed(LedgerCommand.Handover.class).isEmpty(), "b has executed 10 of 12");
    viewOfB(views++, true, "0-1-12");
    LedgerCommand.Handover h =
        (LedgerCommand.Handover) proposed(LedgerCommand.Handover.class).getFirst();
    assertEquals(GtidSet.parse("0-1-12"), h.position());
    apply(h);
    assertTrue(ledger.entry(S).holder().isEmpty());
    assertEquals("", phase());
    at(now / MS + 300);
    assertTrue(proposed(LedgerCommand.Claim.class).isEmpty(), "the role is meant for b");
    apply(new LedgerCommand.Claim(FROM_B, S, 1, ledger.entry(S).renewal()));
    apply(new LedgerCommand.ConfirmActive(FROM_B, S, 2));
    assertTrue(ledger.entry(S).settings().lastSwitchover().orElseThrow().done());
    assertFalse(controller.lease(S).holds(now));
  }

  /** Under rpo: zero it has received everything, however late its applier is. */
  @Test
  void writesGoOnWhileTheTargetAppliesLate() {
    steady();
    viewOfB(views++, true, applying(5, 10));
    order();
    commit();
    assertEquals("CATCH_UP", phase());
    at(now / MS + 1_100);
    viewOfB(views++, true, applying(10, 20));
    assertEquals("CATCH_UP", phase(), "that took too long");
    at(now / MS + 200);
    viewOfB(views++, true, applying(20, 22));
    assertEquals("FENCE", phase());
  }

  private ServerFacts applying(long executed, long received) {
    ServerFacts f = acknowledging(facts("0-1-" + received, true, true, true));
    GtidSet applied = GtidSet.parse("0-1-" + executed);
    return new ServerFacts(f.version(), true, applied, f.replication(), f.semiSync(), true);
  }

  @Test
  void aPollThatBeganBeforeTheFenceMayNotKnowTheLastWrite() {
    steady();
    fenceAtOnce();
    long before = now - MS;
    now += MS;
    poll(facts("0-1-10", true, true, false), before);
    assertEquals("POSITION", phase());
    assertTrue(proposed(LedgerCommand.Handover.class).isEmpty(), "b has 10");
    poll(facts("0-1-12", true, true, false));
    assertEquals("DRAIN", phase());
  }

  private String phase() {
    return controller.view(now, Map.of()).pools().getFirst().phase();
  }

  @Test
  void aTargetThatDoesNotCatchUpLeavesTheRoleAndEndsTheMove() {
    steady();
    fenceAtOnce();
    now += MS;
    poll(facts("0-1-12", true, true, false));
    assertEquals("DRAIN", phase());
    for (int i = 0; i < 7; i++) {
      at(now / MS + 500);
      commit();
      everybody();
    }
    assertFalse(ledger.entry(S).settings().lastSwitchover().orElseThrow().done());
    assertTrue(
        ledger.entry(S).settings().lastSwitchover().orElseThrow().reason().contains("did not show"),
        ledger.entry(S).settings().lastSwitchover().toString());
    assertTrue(ledger.entry(S).heldBy(A, "a1"));
    assertEquals(1, ledger.entry(S).epoch());
    now += MS;
    poll(facts("0-1-12", true, true, false));
    SiteCommand.Prepare p = take(SiteCommand.Prepare.class).getLast();
    event(new SiteEvent.PrepareDone(S, NODE, p.commandId(), true, Optional.empty(), ""));
    commit();
    event(new SiteEvent.Tick());
    SiteCommand.MakeWritable w = take(SiteCommand.MakeWritable.class).getLast();
    event(new SiteEvent.WritableDone(S, NODE, w.commandId(), true, ""));
    assertEquals(State.ACTIVE, state());
  }

  @Test
  void afterAProposedHandoverTheNodeStaysFencedUntilTheLedgerAnswers() {
    steady();
    fenceAtOnce();
    now += MS;
    poll(facts("0-1-10", true, true, false));
    assertEquals("HANDOVER", phase());
    List<LedgerCommand> first = proposed(LedgerCommand.Handover.class);
    assertEquals(1, first.size());
    for (int i = 0; i < 8; i++) {
      at(now / MS + 500);
      take(SiteCommand.Propose.class).stream()
          .map(SiteCommand.Propose::command)
          .filter(c -> c instanceof LedgerCommand.Renew)
          .forEach(this::apply);
      everybody();
      poll(facts("0-1-10", true, true, false));
    }
    assertTrue(take(SiteCommand.Prepare.class).isEmpty(), "it may have been committed");
    assertTrue(proposed(LedgerCommand.CancelSwitchover.class).isEmpty());
    apply(first.getFirst());
    assertTrue(ledger.entry(S).holder().isEmpty());
    assertTrue(take(SiteCommand.Prepare.class).isEmpty());
  }

  @Test
  void anEndThatTheLedgerHasBeforeTheHandoverTakesTheRoleBack() {
    steady();
    fenceAtOnce();
    now += MS;
    poll(facts("0-1-10", true, true, false));
    LedgerCommand handover = proposed(LedgerCommand.Handover.class).getFirst();
    apply(new LedgerCommand.CancelSwitchover(FROM_B, S, "m1", "ann: wrong site"));
    apply(handover);
    assertTrue(ledger.entry(S).heldBy(A, "a1"));
    now += MS;
    poll(facts("0-1-10", true, true, false));
    assertEquals(1, take(SiteCommand.Prepare.class).size());
  }

  @Test
  void theSourceTakesBackWhatItsTargetDoesNotClaim() {
    steady();
    fenceAtOnce();
    now += MS;
    poll(facts("0-1-10", true, true, false));
    commit();
    assertTrue(ledger.entry(S).holder().isEmpty());
    SiteCommand.StartReplication follow = take(SiteCommand.StartReplication.class).getLast();
    event(new SiteEvent.ChangeDone(S, NODE, follow.commandId(), false, "still connecting"));
    long handedOver = now;
    at(now / MS + 1_400);
    poll(facts("0-1-10", true, true, false));
    assertTrue(proposed(LedgerCommand.Claim.class).isEmpty());
    at(handedOver / MS + 2_200);
    poll(facts("0-1-10", true, true, false));
    at(handedOver / MS + 2_600);
    assertFalse(proposed(LedgerCommand.Claim.class).isEmpty(), controller.sentence(S, now));
  }

  @Test
  void aServerThatDiesInItsFenceGivesTheRoleUp() {
    steady();
    order();
    commit();
    fenced(true);
    for (int i = 0; i < 6; i++) {
      now += 200 * MS;
      event(new SiteEvent.NodeUnreachable(S, NODE, "refused", true, 0));
      commit();
      everybody();
    }
    assertTrue(ledger.entry(S).holder().isEmpty(), ledger.entry(S).toString());
    assertTrue(ledger.entry(S).switchover().isEmpty(), "a failover now");
  }

  @Test
  void theTargetClaimsAtOnceAndOpensOnlyWithEverything() {
    standby(facts(true, true, true));
    at(100);
    commit();
    apply(new LedgerCommand.Claim(FROM_B, S, 0, 0));
    apply(new LedgerCommand.ConfirmActive(FROM_B, S, 1));
    SwitchoverEntry move = new SwitchoverEntry("m2", A, 1, "ann", "", Optional.empty());
    apply(new LedgerCommand.StartSwitchover(FROM_B, S, 1, move));
    assertEquals("TAKE_OVER", phase());
    poll(facts("0-1-10", true, true, true));
    commands.clear();
    apply(
        new LedgerCommand.Handover(new Origin(B, "b1", 101), S, 1, "m2", GtidSet.parse("0-1-11")));
    LedgerCommand claim = proposed(LedgerCommand.Claim.class).getFirst();
    apply(claim);
    now += MS;
    poll(facts("0-1-10", true, true, true));
    SiteCommand.Prepare p = take(SiteCommand.Prepare.class).getFirst();
    event(
        new SiteEvent.PrepareDone(
            S, NODE, p.commandId(), true, Optional.of(GtidSet.parse("0-1-10")), ""));
    commit();
    event(new SiteEvent.Tick());
    assertTrue(take(SiteCommand.MakeWritable.class).isEmpty(), "transaction 11 is missing");
    fenced(true);
    commit();
    assertTrue(ledger.entry(S).holder().isEmpty(), "given back");
  }

  @Test
  void theSourceFollowsAsSoonAsTheRoleIsHandedOverAndOnlyOnce() {
    steady();
    fenceAtOnce();
    now += MS;
    poll(waiting(facts("0-1-10", true, true, false), 0));
    assertTrue(take(SiteCommand.StartReplication.class).isEmpty(), "it may still go back");
    commit();
    assertTrue(ledger.entry(S).holder().isEmpty());
    assertFalse(take(SiteCommand.SemiSync.class).getLast().on());
    SiteCommand.StartReplication start = take(SiteCommand.StartReplication.class).getFirst();
    event(new SiteEvent.ChangeDone(S, NODE, start.commandId(), false, "the server was busy"));
    poll(facts("0-1-10", true, true, false));
    apply(new LedgerCommand.Claim(FROM_B, S, 1, ledger.entry(S).renewal()));
    apply(new LedgerCommand.SetInSyncSites(new Origin(B, "b1", 101), S, 2, Set.of(A, B)));
    at(now / MS + 3_000);
    poll(facts("0-1-10", true, true, false));
    assertTrue(
        take(SiteCommand.StartReplication.class).isEmpty(),
        "its relay log may hold what b's clients were told");
  }

  private static ServerFacts waiting(ServerFacts f, int clients) {
    return waiting(f, clients, 0);
  }

  private static ServerFacts waiting(ServerFacts f, int clients, int givenUp) {
    return new ServerFacts(
        f.version(),
        f.readOnly(),
        f.executed(),
        f.replication(),
        new ServerFacts.SemiSync(true, clients, 0, true, true, givenUp, "", true),
        f.deadMan());
  }

  /** B held the role and hands it over to A, which has prepared its server. */
  private void takenOver() {
    standby(facts(true, true, true));
    at(100);
    commit();
    apply(new LedgerCommand.Claim(FROM_B, S, 0, 0));
    apply(new LedgerCommand.ConfirmActive(FROM_B, S, 1));
    apply(new LedgerCommand.SetInSyncSites(FROM_B, S, 1, Set.of(A, B)));
    SwitchoverEntry move = new SwitchoverEntry("m2", A, 1, "ann", "", Optional.empty());
    apply(new LedgerCommand.StartSwitchover(FROM_B, S, 1, move));
    viewOfB(views++, true, "0-1-10");
    poll(facts(true, true, true));
    commands.clear();
    apply(
        new LedgerCommand.Handover(new Origin(B, "b1", 101), S, 1, "m2", GtidSet.parse("0-1-10")));
    apply(proposed(LedgerCommand.Claim.class).getFirst());
    now += MS;
    poll(facts(true, true, true));
    SiteCommand.Prepare p = take(SiteCommand.Prepare.class).getFirst();
    Optional<GtidSet> executed = Optional.of(GtidSet.parse("0-1-10"));
    assertTrue(
        take(SiteCommand.FenceRemote.class).isEmpty(),
        "the former ACTIVE stated that it is fenced");
    event(new SiteEvent.PrepareDone(S, NODE, p.commandId(), true, executed, ""));
  }

  private void change(boolean on) {
    SiteCommand.SemiSync c = take(SiteCommand.SemiSync.class).getLast();
    assertEquals(on, c.on());
    event(new SiteEvent.ChangeDone(S, NODE, c.commandId(), true, ""));
  }

  private void makeWritable(boolean ok) {
    SiteCommand.MakeWritable w = take(SiteCommand.MakeWritable.class).getLast();
    event(new SiteEvent.WritableDone(S, NODE, w.commandId(), ok, ok ? "" : "no commit"));
  }

  @Test
  void theFormerActiveThatFollowsStaysInSync() {
    takenOver();
    change(true);
    assertTrue(proposed(LedgerCommand.SetInSyncSites.class).isEmpty(), "nobody follows yet");
    now += 20 * MS;
    poll(waiting(facts(true, true, false), 1));
    commit();
    assertEquals(Set.of(A, B), ledger.entry(S).inSync());
    event(new SiteEvent.Tick());
    assertTrue(take(SiteCommand.SemiSync.class).isEmpty(), "it goes on waiting");
    makeWritable(true);
    commit();
    assertEquals(State.ACTIVE, state());
    poll(waiting(facts(false, true, false), 1));
    commit();
    assertEquals(Set.of(A, B), ledger.entry(S).inSync());
    poll(waiting(facts(false, true, false), 0));
    commit();
    assertEquals(Set.of(A), ledger.entry(S).inSync(), "as soon as it does not follow any more");
  }

  private void activeWithBInSync() {
    takenOver();
    change(true);
    now += 20 * MS;
    poll(waiting(facts(true, true, false), 1));
    commit();
    event(new SiteEvent.Tick());
    makeWritable(true);
    commit();
    poll(oneCommitWaits());
    commit();
    assertEquals(State.ACTIVE, state());
    assertEquals(Set.of(A, B), ledger.entry(S).inSync());
  }

  private static ServerFacts oneCommitWaits() {
    ServerFacts f = facts(false, true, false);
    return new ServerFacts(
        f.version(),
        f.readOnly(),
        f.executed(),
        f.replication(),
        new ServerFacts.SemiSync(true, 1, 1, true, true, 0, "", true),
        f.deadMan());
  }

  /** Three seconds, in which everybody goes on as before; renewals are committed. */
  private void threeSeconds() {
    threeSeconds("0-1-10");
  }

  private void threeSeconds(String executedByB) {
    for (int i = 0; i < 15; i++) {
      now += 200 * MS;
      viewOfB(views++, true, executedByB);
      viewOfWitness(views++);
      event(new SiteEvent.Tick());
      commit();
    }
  }

  @Test
  void aStallThatIsSeenTakesThePeerOutOfSync() {
    activeWithBInSync();
    for (int i = 0; i < 3; i++) {
      threeSeconds("0-1-9");
      poll(oneCommitWaits());
      commit();
      assertEquals(i == 0, ledger.entry(S).inSync().contains(B), "it may be slow, for some time");
    }
    assertEquals(Set.of(A), ledger.entry(S).inSync());
  }

  /** The replica's connection was reset after it had received the commit. */
  @Test
  void anAcknowledgementThatWasLostIsNotAwaitedForLong() {
    activeWithBInSync();
    threeSeconds("0-1-10");
    poll(oneCommitWaits());
    commit();
    assertEquals(Set.of(A), ledger.entry(S).inSync());
  }

  /** The server is out of reach, and B may have to take over: it has what was acknowledged. */
  @Test
  void aCommitThatWaitedInTheLastAnswerIsNoStall() {
    activeWithBInSync();
    for (int i = 0; i < 3; i++) {
      threeSeconds();
      event(new SiteEvent.NodeUnreachable(S, NODE, "no answer", false, 0));
      commit();
    }
    assertEquals(State.ACTIVE, state());
    assertEquals(Set.of(A, B), ledger.entry(S).inSync());
  }

  /** It waits again by the time of the poll: what it confirmed in between is nowhere else. */
  @Test
  void aServerThatGaveUpWaitingInBetweenIsTakenOutOfSyncFirst() {
    takenOver();
    change(true);
    now += 20 * MS;
    poll(waiting(facts(true, true, false), 1, 4));
    commit();
    event(new SiteEvent.Tick());
    makeWritable(true);
    commit();
    poll(waiting(facts(false, true, false), 1, 4));
    poll(waiting(facts(false, true, false), 1, 4));
    commit();
    assertEquals(Set.of(A, B), ledger.entry(S).inSync());
    commands.clear();
    poll(waiting(facts(false, true, false), 1, 5));
    SiteCommand.Journal said =
        take(SiteCommand.Journal.class).stream()
            .filter(j -> j.kind().equals("in-sync"))
            .findFirst()
            .orElseThrow();
    assertTrue(said.reason().contains("stopped waiting for acknowledgements by itself, 5 times"));
    assertTrue(take(SiteCommand.SemiSync.class).isEmpty(), "first the ledger");
    commit();
    assertEquals(Set.of(A), ledger.entry(S).inSync());
    poll(waiting(facts(false, true, false), 1, 5));
    change(false);
    viewOfB(views++, true, "0-1-10");
    poll(facts(false, true, false));
    poll(facts(false, true, false));
    poll(facts(false, true, false));
    change(true);
    for (int i = 0; i < 6; i++) {
      now += 200 * MS;
      viewOfB(views++, true, "0-1-10");
      poll(waiting(facts(false, true, false), 1, 6));
      commit();
    }
    assertEquals(Set.of(A, B), ledger.entry(S).inSync(), "the peer has everything again");
  }

  /** A proposal that meets a change of the ledger's leader may never be committed. */
  @Test
  void aListingThatIsLostIsProposedAgain() {
    becomeActive();
    everybody();
    poll(facts(false, true, false));
    change(true);
    for (int i = 0; i < 4; i++) {
      pollWaiting(50);
    }
    assertEquals(1, proposed(LedgerCommand.SetInSyncSites.class).size(), "this one is lost");
    pollWaiting(500);
    assertTrue(proposed(LedgerCommand.SetInSyncSites.class).isEmpty(), "not yet");
    pollWaiting(600);
    apply(proposed(LedgerCommand.SetInSyncSites.class).getFirst());
    assertEquals(Set.of(A, B), ledger.entry(S).inSync());
    pollWaiting(2_000);
    assertTrue(proposed(LedgerCommand.SetInSyncSites.class).isEmpty(), "it is committed");
  }

  /** Somebody switched waiting off and on: what B has from before says nothing any more. */
  @Test
  void aListingThatIsLostIsNotRepeatedForWhatWasCommittedWithoutWaiting() {
    becomeActive();
    everybody();
    poll(facts(false, true, false));
    change(true);
    for (int i = 0; i < 4; i++) {
      pollWaiting(50);
    }
    assertEquals(1, proposed(LedgerCommand.SetInSyncSites.class).size(), "this one is lost");
    now += 1_100 * MS;
    poll(facts("0-1-20", false, true, false));
    everybody();
    assertTrue(
        proposed(LedgerCommand.SetInSyncSites.class).stream()
            .allMatch(c -> ((LedgerCommand.SetInSyncSites) c).sites().equals(Set.of(A))),
        "that B is not in sync");
    for (int i = 0; i < 4; i++) {
      now += 600 * MS;
      everybody();
      poll(waiting(facts("0-1-20", false, true, false), 1));
    }
    assertEquals(
        Set.of(Set.of(A)),
        proposed(LedgerCommand.SetInSyncSites.class).stream()
            .map(c -> ((LedgerCommand.SetInSyncSites) c).sites())
            .collect(Collectors.toSet()),
        "B has 10 of 20, and the lost listing may still come");
  }

  private void pollWaiting(long millis) {
    now += millis * MS;
    everybody();
    poll(waiting(facts(false, true, false), 1));
  }

  @Test
  void aFormerActiveThatDoesNotFollowIsLeftOut() {
    takenOver();
    change(true);
    at(now / MS + 490);
    assertTrue(proposed(LedgerCommand.SetInSyncSites.class).isEmpty());
    at(now / MS + 30);
    commit();
    assertEquals(Set.of(A), ledger.entry(S).inSync());
    event(new SiteEvent.Tick());
    assertTrue(take(SiteCommand.MakeWritable.class).isEmpty(), "first it stops waiting");
    change(false);
    event(new SiteEvent.Tick());
    makeWritable(true);
    assertEquals(State.ACTIVE, state());
  }

  @Test
  void aFirstCommitWithoutAnswerLeavesItOutAndTriesAgain() {
    takenOver();
    change(true);
    now += 20 * MS;
    poll(waiting(facts(true, true, false), 1));
    commit();
    event(new SiteEvent.Tick());
    now += 1_000 * MS;
    makeWritable(false);
    assertTrue(take(SiteCommand.FenceNode.class).isEmpty());
    commit();
    assertEquals(Set.of(A), ledger.entry(S).inSync());
    event(new SiteEvent.Tick());
    change(false);
    event(new SiteEvent.Tick());
    makeWritable(false);
    assertEquals(1, take(SiteCommand.FenceNode.class).size(), "once, not for ever");
  }

  @Test
  void theGateNamesEverythingThatIsMissing() {
    becomeActive();
    viewOfB(views++, false, "0-1-10");
    order();
    String text = answer();
    assertTrue(text.startsWith("ERROR: "), text);
    assertTrue(text.contains("[w] is not heard"), text);
    assertTrue(text.contains("b: its disk is full"), text);
    everybody();
    event(new SiteEvent.OperatorPause(S, true, "bob", "firmware"));
    commit();
    order();
    assertTrue(
        take(SiteCommand.Answered.class)
            .getLast()
            .answers()
            .getFirst()
            .line()
            .contains("paused by bob"));
    assertTrue(ledger.entry(S).switchover().isEmpty());
  }

  @Test
  void aSilentMemberCanBeLeftOutButNotTheTarget() {
    becomeActive();
    viewOfB(views++, true, "0-1-10");
    event(new SiteEvent.OperatorSwitchover(S, "m1", B, MS, true, "ann", "w is down"));
    assertTrue(answer().startsWith("OK"));
    at(now / MS + 3_000);
    event(new SiteEvent.OperatorSwitchover(S, "m2", B, MS, true, "ann", "w is down"));
    assertTrue(
        take(SiteCommand.Answered.class)
            .getLast()
            .answers()
            .getFirst()
            .line()
            .contains("are not heard"));
  }

  @Test
  void aDrainedHolderMovesItsRoleAway() {
    steady();
    SiteOrder drain = new SiteOrder(SiteOrder.Mode.DRAIN, "ann", "power");
    apply(new LedgerCommand.OrderSite(FROM_B, A, Optional.of(drain), "ann", "power"));
    untilMoved(12);
    assertEquals(B, ledger.entry(S).switchover().orElseThrow().target());
    assertTrue(ledger.entry(S).switchover().get().reason().contains("drained by ann: power"));
    assertFalse(controller.view(now, Map.of()).pools().getFirst().eligible());
  }

  @Test
  void noRoleGoesBackToWhereItsServerCouldNotFollow() {
    steady();
    apply(new LedgerCommand.Prefer(FROM_B, S, Optional.of(B), "ann", ""));
    event(new SiteEvent.Strands(S, Map.of(B, "the same server_id")));
    untilMoved(120);
    assertTrue(ledger.entry(S).switchover().isEmpty());
    event(new SiteEvent.Strands(S, Map.of()));
    untilMoved(120);
    assertEquals(B, ledger.entry(S).switchover().orElseThrow().target());
  }

  private void untilMoved(int halfSeconds) {
    for (int i = 0; i < halfSeconds && ledger.entry(S).switchover().isEmpty(); i++) {
      at(now / MS + 500);
      commit();
      everybody();
      poll(facts(false, true, false));
    }
  }
}
