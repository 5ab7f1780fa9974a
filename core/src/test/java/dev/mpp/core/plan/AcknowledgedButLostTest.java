package dev.mpp.core.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.LeftRole;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.model.Doubt;
import dev.mpp.core.model.GtidGap;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.Guard;
import dev.mpp.core.model.Kept;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.NodeOverride;
import dev.mpp.core.model.RelayLog;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.Copying;
import dev.mpp.core.model.SiteView.NodeView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.State;
import dev.mpp.core.pair.PairSnapshot;
import dev.mpp.core.site.CheckpointBoard;
import dev.mpp.core.site.SiteController;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A replica acknowledged writes that are not, or may not be, in its data. */
final class AcknowledgedButLostTest extends HandPlay {
  private static final String LISTED = "1700000000/5/6";
  private static final Kept LEFT_OUT =
      Kept.NOTHING.with(Map.of(Doubt.LEFT_ROWS_OUT, "replicate_ignore_table=a.b"), "");
  private static final Kept HAD =
      Kept.NOTHING.active(Optional.of(GtidSet.parse("0-1-50000")), false, 1);
  private long views = 1;

  private static ServerFacts with(ServerFacts f, String relayLog, String leavesOut, long delay) {
    return f.with(new Copying(RelayLog.parse(relayLog), leavesOut, delay, "", ""));
  }

  private static ServerFacts replica(String relayLog) {
    return with(facts(true, true, true), relayLog, "", 0);
  }

  /** B was ACTIVE with this site in sync, and is gone for good. */
  private void lostItsActive() {
    standby(replica(LISTED));
    Origin b = new Origin(B, "b1", 1);
    apply(new LedgerCommand.Claim(b, S, 0, 0));
    apply(new LedgerCommand.SetInSyncSites(b, S, 1, Set.of(A, B), RelayLog.parse(LISTED)));
    apply(new LedgerCommand.ConfirmActive(b, S, 1));
    commands.clear();
    now += 20_000 * MS;
  }

  private boolean claims(ServerFacts facts) {
    now += 1000 * MS;
    poll(facts);
    List<SiteCommand.Propose> proposed = take(SiteCommand.Propose.class);
    return proposed.stream().anyMatch(p -> p.command() instanceof LedgerCommand.Claim);
  }

  private List<Guard> guards() {
    return controller.view(now, Map.of()).pool(S).orElseThrow().guards();
  }

  private Guard guard(Guard.Kind kind) {
    return guards().stream().filter(g -> g.kind() == kind).findFirst().orElseThrow();
  }

  @Test
  void takesOverWithTheRelayLogThatItHadWhenItWasListed() {
    lostItsActive();
    assertTrue(claims(replica("1700000000/9/6")), controller.sentence(S, now));
  }

  @Test
  void threadsThatRunProveNothing() {
    lostItsActive();
    assertFalse(claims(replica("1700000060/5/6")), "its server was restarted, and replicates");
    assertFalse(claims(replica("1700000000/7/8")), "somebody said STOP SLAVE; START SLAVE");
    Guard why = guard(Guard.Kind.RECEIVER);
    assertTrue(why.what().contains("started anew"), why.what());
    assertTrue(why.remedy().contains("start, stop or reset no replication here"), why.remedy());
  }

  /** The former ACTIVE is burnt: nobody else can end the wait. */
  @Test
  void anOperatorMayGiveUpWhatOnlyALostServerHas() {
    lostItsActive();
    assertFalse(claims(replica("1700000060/5/6")), "its server was restarted");
    assertTrue(
        guard(Guard.Kind.RECEIVER).remedy().endsWith("at a: mpp takeover " + S + " --force"));
    event(new SiteEvent.OperatorTakeover(S, "ann", "site2 burnt down"));
    String answer = take(SiteCommand.Answered.class).getFirst().answers().getFirst().line();
    assertTrue(answer.contains("at risk: not known"), answer);
    assertTrue(claims(replica("1700000060/5/6")), controller.sentence(S, now));
  }

  /** Nobody gave up what the former site acknowledged after it had come back. */
  @Test
  void theWordOfAnOperatorEndsWhenTheOtherSiteServesAgain() {
    lostItsActive();
    assertFalse(claims(replica("1700000060/5/6")), "its server was restarted");
    event(new SiteEvent.OperatorTakeover(S, "ann", "site2 burnt down"));
    commands.clear();
    Origin b = new Origin(B, "b1", 3);
    apply(new LedgerCommand.Renew(b, List.of(new LedgerCommand.Held(S, 1))));
    commands.clear();
    now += 20_000 * MS;
    assertFalse(claims(replica("1700000060/5/6")), "it took writes, and is lost again");
  }

  /** It is back with what only it has before anybody has gone on without it. */
  @Test
  void theWordOfAnOperatorEndsWhenTheLostSiteIsBack() {
    lostItsActive();
    assertFalse(claims(replica("1700000060/5/6")), "its server was restarted");
    event(new SiteEvent.OperatorTakeover(S, "ann", "site2 burnt down"));
    assertTrue(claims(replica("1700000060/5/6")), "nobody has agreed yet");
    now += MS;
    viewOfB(views++, false, "0-1-10");
    assertTrue(told("b is heard again, and a does not hold the role"), commands.toString());
    assertFalse(claims(replica("1700000060/5/6")), controller.sentence(S, now));
    commands.clear();
    event(new SiteEvent.OperatorTakeover(S, "ann", "its disk is gone"));
    assertTrue(claims(replica("1700000060/5/6")), "only its MPP was back");
  }

  /** Two sites without a witness: MPP runs on another host than the server that burnt down. */
  @Test
  void theDataOfALostServerIsGivenUpWhileItsSiteIsHeard() {
    lostItsActive();
    assertFalse(claims(replica("1700000060/5/6")), "its server was restarted");
    event(new SiteEvent.PairChanged(new PairSnapshot(true, true, false, Map.of())));
    event(new SiteEvent.OperatorTakeover(S, "ann", "its disk is gone"));
    assertEquals(List.of(), take(SiteCommand.ForceTakeover.class), "the other site is asked");
    assertTrue(claims(replica("1700000060/5/6")), controller.sentence(S, now));
  }

  /** Two sites without a witness: the order was about a site that is silent. */
  @Test
  void theWordOfAnOperatorEndsWhenTheOtherSiteOfAPairIsHeard() {
    lostItsActive();
    assertFalse(claims(replica("1700000060/5/6")), "its server was restarted");
    event(new SiteEvent.PairChanged(new PairSnapshot(false, false, true, Map.of(S, "silent"))));
    event(new SiteEvent.OperatorTakeover(S, "ann", "site2 burnt down"));
    assertEquals(1, take(SiteCommand.ForceTakeover.class).size());
    event(new SiteEvent.PairChanged(new PairSnapshot(true, true, false, Map.of())));
    assertFalse(claims(replica("1700000060/5/6")), controller.sentence(S, now));
    assertTrue(told("b is heard again, and a does not hold the role"), commands.toString());
  }

  /** It may hold the role and go on alone: no message of its ledger arrives. */
  @Test
  void aSiteThatIsHeardAndDoesNotAnswerIsNotPassedOver() {
    lostItsActive();
    assertFalse(claims(replica("1700000060/5/6")), "its server was restarted");
    PairSnapshot unanswered = new PairSnapshot(true, false, false, Map.of());
    event(new SiteEvent.PairChanged(unanswered));
    event(new SiteEvent.OperatorTakeover(S, "ann", "its disk is gone"));
    String refused = take(SiteCommand.Answered.class).getFirst().answers().getFirst().line();
    assertTrue(refused.contains("the other site is heard and does not answer"), refused);
    assertFalse(claims(replica("1700000060/5/6")), controller.sentence(S, now));

    event(new SiteEvent.PairChanged(new PairSnapshot(true, true, false, Map.of())));
    event(new SiteEvent.OperatorTakeover(S, "ann", "its disk is gone"));
    commands.clear();
    event(new SiteEvent.PairChanged(unanswered));
    assertFalse(claims(replica("1700000060/5/6")), "since then it may have taken the role");
    assertTrue(told("the order is over"), commands.toString());
  }

  /** Two sites without a witness: who burnt down cannot resume the service. */
  @Test
  void anOrderAloneEndsAPause() {
    lostItsActive();
    apply(new LedgerCommand.Pause(new Origin(B, "b1", 9), S, true, "bob", "firmware"));
    event(new SiteEvent.PairChanged(new PairSnapshot(false, false, true, Map.of())));
    commands.clear();
    assertFalse(claims(replica(LISTED)), "it is paused");
    assertTrue(guards().stream().anyMatch(g -> g.kind() == Guard.Kind.PAUSED), guards().toString());
    event(new SiteEvent.OperatorTakeover(S, "ann", "site2 burnt down"));
    String answer = take(SiteCommand.Answered.class).getFirst().answers().getFirst().line();
    assertTrue(answer.contains("and ends the pause of bob"), answer);
    assertTrue(claims(replica(LISTED)), controller.sentence(S, now));
  }

  @Test
  void anOrderThatCanChangeNothingIsRefused() {
    lostItsActive();
    assertFalse(claims(replica("1700000060/5/6")), "its server was restarted");
    event(new SiteEvent.PairChanged(new PairSnapshot(false, false, true, Map.of(), false)));
    event(new SiteEvent.OperatorTakeover(S, "ann", "site2 burnt down"));
    String answer = take(SiteCommand.Answered.class).getFirst().answers().getFirst().line();
    assertTrue(answer.contains("has never met the other site's"), answer);
  }

  /** It was lost a moment ago. */
  @Test
  void anOrderThatComesBeforeTheEndOfTheLeaseIsToBeGivenAgain() {
    standby(replica(LISTED));
    Origin b = new Origin(B, "b1", 1);
    apply(new LedgerCommand.Claim(b, S, 0, 0));
    apply(new LedgerCommand.ConfirmActive(b, S, 1));
    event(new SiteEvent.OperatorTakeover(S, "ann", "site2 burnt down"));
    String answer = take(SiteCommand.Answered.class).getFirst().answers().getFirst().line();
    assertTrue(answer.contains("b holds the lease"), answer);
    assertTrue(answer.contains("order this again when its lease is over"), answer);
  }

  /** The claim waits for something else, and the minute is nearly over. */
  @Test
  void aSecondOrderIsNotJudgedByTheFirst() {
    lostItsActive();
    assertFalse(claims(replica("1700000060/5/6")), "its server was restarted");
    event(new SiteEvent.OperatorTakeover(S, "ann", "site2 burnt down"));
    now += 55_000 * MS;
    commands.clear();
    event(new SiteEvent.OperatorTakeover(S, "ann", "site2 burnt down"));
    String answer = take(SiteCommand.Answered.class).getFirst().answers().getFirst().line();
    assertTrue(answer.contains("a claims"), answer);
    now += 30_000 * MS;
    assertTrue(claims(replica("1700000060/5/6")), controller.sentence(S, now));
  }

  private boolean told(String why) {
    return commands.stream()
        .anyMatch(c -> c instanceof SiteCommand.Journal j && j.reason().contains(why));
  }

  /** A restart of this process forgets nothing: the ledger knows the relay log. */
  @Test
  void whatWasInSyncIsKnownByTheLedger() {
    assertEquals(RelayLog.UNKNOWN, ledger.entry(S).relayLog());
    lostItsActive();
    assertEquals(RelayLog.parse(LISTED), ledger.entry(S).relayLog());
    Origin b = new Origin(B, "b1", 2);
    apply(new LedgerCommand.SetInSyncSites(b, S, 1, Set.of(B)));
    assertEquals(RelayLog.UNKNOWN, ledger.entry(S).relayLog());
  }

  @Test
  void aServerThatLeavesRowsOutDoesNotTakeOver() {
    lostItsActive();
    assertFalse(claims(with(facts(true, true, true), LISTED, "replicate_ignore_table=a.b", 0)));
    Guard why = guard(Guard.Kind.INCOMPLETE);
    assertTrue(why.what().contains("replicate_ignore_table=a.b"), why.what());
    assertFalse(claims(with(facts(true, true, true), LISTED, "", 300)));
    assertTrue(
        guards().stream().anyMatch(g -> g.what().contains("300 s late on purpose")),
        guards().toString());
  }

  @Test
  void whatItLeftOutIsMissingWhenTheSettingIsGoneToo() {
    lostItsActive();
    assertFalse(claims(with(facts(true, true, true), LISTED, "replicate_ignore_table=a.b", 0)));
    assertFalse(claims(replica(LISTED)), "its rows did not come back");
    assertTrue(
        guard(Guard.Kind.INCOMPLETE)
            .what()
            .contains("left out or changed what it received (replicate_ignore_table=a.b)"));
    event(
        new SiteEvent.OperatorRecover(
            S, Optional.of(NODE), false, false, "ann", "compared and mended"));
    assertTrue(claims(replica(LISTED)), controller.sentence(S, now));
  }

  @Test
  void aRestartOfThisProcessDoesNotForgetWhatItLeftOut() {
    event(new SiteEvent.Remembered(S, NODE, LEFT_OUT));
    lostItsActive();
    assertFalse(claims(replica(LISTED)), "its rows did not come back");
    assertTrue(guard(Guard.Kind.INCOMPLETE).what().contains("replicate_ignore_table=a.b"));
  }

  @Test
  void whatItLeftOutIsKeptOnDisk() {
    standby(with(facts(true, true, true), LISTED, "replicate_ignore_table=a.b", 0));
    assertTrue(kept(LEFT_OUT), commands.toString());
    event(
        new SiteEvent.OperatorRecover(
            S, Optional.of(NODE), false, false, "ann", "compared and mended"));
    assertTrue(kept(Kept.NOTHING), commands.toString());
    assertTrue(commands.contains(new SiteCommand.Repaired(S, NODE)));
  }

  @Test
  void pollsForgetOnlyWhatAnOperatorWasToldOrCopiedAnew() {
    SiteCommand forget = new SiteCommand.Repaired(S, NODE);
    standby(replica(LISTED));
    event(new SiteEvent.OperatorRecover(S, Optional.of(NODE), false, false, "ann", "it is back"));
    assertFalse(commands.contains(forget));
    assertFalse(commands.toString().contains("takes your word"));
    event(new SiteEvent.OperatorRecover(S, Optional.of(NODE), false, true, "ann", "a new copy"));
    assertTrue(commands.contains(forget));
    assertTrue(commands.toString().contains("cannot check it: rows that it lacks are lost"));
  }

  @Test
  void aRecoveryThatIsRefusedEndsNoDoubt() {
    standby(with(facts(true, true, true), LISTED, "replicate_ignore_table=a.b", 0));
    NodeOverride out = NodeOverride.parse("state", "FAILED_ONLINE");
    event(new SiteEvent.OperatorOverride(S, NODE, out, 0, 0, "ann", "rebuild"));
    event(new SiteEvent.OperatorRecover(S, Optional.of(NODE), false, true, "ann", ""));
    assertTrue(commands.toString().contains("by an override"), commands.toString());
    assertFalse(kept(Kept.NOTHING) || commands.contains(new SiteCommand.Repaired(S, NODE)));
  }

  private boolean kept(Kept what) {
    return commands.contains(new SiteCommand.Remember(S, NODE, what));
  }

  /**
   * Somebody had opened the standby by hand; this server came back and received what was written
   * there, which its applier refuses.
   */
  @Test
  void whatItReceivedAfterItWasActiveItselfIsNotNeeded() {
    standby(replica(LISTED));
    Origin a = new Origin(A, "a0", 1);
    apply(new LedgerCommand.Claim(a, S, 0, 0));
    apply(new LedgerCommand.SetInSyncSites(a, S, 1, Set.of(A, B), RelayLog.parse(LISTED)));
    apply(new LedgerCommand.ConfirmActive(a, S, 1));
    now += 20_000 * MS;
    poll(replica("1700000060/7/8"));
    commit();
    now += MS;
    poll(replica("1700000060/7/8"));
    SiteCommand.Prepare p = take(SiteCommand.Prepare.class).getFirst();
    event(
        new SiteEvent.PrepareDone(
            S,
            NODE,
            p.commandId(),
            false,
            Optional.of(GtidSet.parse("0-1-10")),
            "received but not applied: 0-2-9..0-2-11; out of order"));
    commit();
    event(new SiteEvent.Tick());
    assertEquals(1, take(SiteCommand.MakeWritable.class).size(), controller.sentence(S, now));
  }

  @Test
  void anOperatorIsWarnedBefore() {
    standby(with(facts(true, true, true), LISTED, "replicate_ignore_table=a.b", 0));
    NodeView shown = controller.view(now, Map.of()).pool(S).orElseThrow().nodes().getFirst();
    assertTrue(shown.message().contains("replicate_ignore_table=a.b"), shown.message());
  }

  // ---- at the ACTIVE ------------------------------------------------------------------------

  /** The standby's receiver has a connection. */
  private boolean connected = true;

  private ServerFacts acknowledging(String executed, Copying copying) {
    ServerFacts f = facts(executed, true, true, true);
    Optional<ServerFacts.Replication> replication =
        f.replication()
            .map(
                r ->
                    new ServerFacts.Replication(
                        r.source(), true, connected, true, "", r.lagSeconds(), r.received()));
    return new ServerFacts(
            f.version(),
            true,
            f.executed(),
            replication,
            new ServerFacts.SemiSync(false, 0, 0, false, true),
            true)
        .with(copying);
  }

  /** Settings of the ACTIVE by which it would stop waiting by itself. */
  private String loose = "";

  /** Whether the ACTIVE waits, and how many commits hang. */
  private boolean waits = true;

  private int hanging;

  /** Replicas that acknowledge. */
  private int clients = 1;

  private ServerFacts writing(String executed) {
    ServerFacts f = facts(executed, false, true, false);
    return new ServerFacts(
        f.version(),
        false,
        f.executed(),
        f.replication(),
        new ServerFacts.SemiSync(waits, clients, hanging, waits, true, 0, loose, true),
        true);
  }

  /** Both are polled, and what is proposed is committed. */
  private void round(String active, String replica, Copying copying) {
    now += 300 * MS;
    viewOfB(views++, true, acknowledging(replica, copying));
    viewOfWitness(views++);
    poll(writing(active));
    commit();
    for (SiteCommand.SemiSync c : take(SiteCommand.SemiSync.class)) {
      event(new SiteEvent.ChangeDone(S, NODE, c.commandId(), true, ""));
    }
  }

  private static Copying copying(String relayLog) {
    return new Copying(RelayLog.parse(relayLog), "", 0, "", "");
  }

  private void inSync() {
    becomeActive();
    for (int i = 0; i < 12; i++) {
      round("0-1-10", "0-1-10", copying(LISTED));
    }
    assertEquals(Set.of(A, B), ledger.entry(S).inSync());
    assertEquals(RelayLog.parse(LISTED), ledger.entry(S).relayLog());
  }

  @Test
  void aReplicaThatWasStartedAnewIsListedOnlyWithEverythingFromBefore() {
    inSync();
    round("0-1-20", "0-1-15", copying("1700000000/7/8"));
    assertEquals(Set.of(A), ledger.entry(S).inSync(), "it may lack what it acknowledged");
    for (int i = 0; i < 12; i++) {
      round("0-1-20", "0-1-15", copying("1700000000/7/8"));
    }
    assertEquals(Set.of(A), ledger.entry(S).inSync(), "it lacks 16 to 20");
    for (int i = 0; i < 12; i++) {
      round("0-1-20", "0-1-20", copying("1700000000/7/8"));
    }
    assertEquals(Set.of(A, B), ledger.entry(S).inSync());
    assertEquals(RelayLog.parse("1700000000/7/8"), ledger.entry(S).relayLog());
  }

  @Test
  void oneThreadStartedAgainChangesNothingButTheNote() {
    inSync();
    for (int i = 0; i < 110; i++) {
      round("0-1-10", "0-1-10", copying("1700000000/7/6"));
      assertEquals(Set.of(A, B), ledger.entry(S).inSync());
    }
    assertEquals(RelayLog.parse("1700000000/7/6"), ledger.entry(S).relayLog());
  }

  @Test
  void anActiveThatWouldStopWaitingByItselfIsSetRight() {
    inSync();
    loose = "rpl_semi_sync_master_timeout=1000";
    round("0-1-10", "0-1-10", copying(LISTED));
    assertEquals(Set.of(A), ledger.entry(S).inSync(), "before it loses something");
    List<Boolean> told = new ArrayList<>();
    for (int i = 0; i < 12 && !told.contains(false); i++) {
      now += 300 * MS;
      poll(writing("0-1-10"));
      take(SiteCommand.SemiSync.class).forEach(c -> told.add(c.on()));
    }
    assertTrue(told.contains(false), "off, and then on as MPP has it");
  }

  /** The standby is connected, and never acknowledges: each try costs seconds without a commit. */
  @Test
  void whatEndsWaitingTwiceIsGivenMoreTime() {
    inSync();
    List<Long> pauses = new ArrayList<>();
    long off = now;
    while (pauses.size() < 4) {
      hanging = waits ? 3 : 0;
      now += 300 * MS;
      viewOfB(views++, true, acknowledging("0-1-10", copying(LISTED)));
      viewOfWitness(views++);
      poll(writing("0-1-10"));
      commit();
      for (SiteCommand.SemiSync c : take(SiteCommand.SemiSync.class)) {
        event(new SiteEvent.ChangeDone(S, NODE, c.commandId(), true, ""));
        if (waits && !c.on()) {
          off = now;
        } else if (!waits && c.on()) {
          pauses.add((now - off) / 1_000_000_000L);
        }
        waits = c.on();
      }
    }
    assertTrue(pauses.get(0) < 3, "once is no pattern: " + pauses);
    assertTrue(pauses.get(1) >= 6 && pauses.get(2) >= 12 && pauses.get(3) >= 24, pauses.toString());
  }

  private void crashed() {
    for (int i = 0; i < 20; i++) {
      now += 1000 * MS;
      event(new SiteEvent.NodeUnreachable(S, NODE, "connection refused", true, 0));
      fenced(true);
      commit();
    }
    commands.clear();
  }

  /**
   * The crash took the transaction of the opening with it, which had left a million numbers out.
   */
  @Test
  void anActiveThatCrashedRightAfterItsOpeningIsOpenedAgain() {
    becomeActive();
    ServerFacts f = writing("0-1-1000011");
    GtidSet opened =
        ((MariaDbGtidSet) f.executed()).withGaps(List.of(GtidGap.parse("0-1000011>1-10")));
    now += 300 * MS;
    poll(new ServerFacts(f.version(), false, opened, f.replication(), f.semiSync(), f.deadMan()));
    commit();
    crashed();
    boolean claims = false;
    for (int i = 0; i < 20 && !claims; i++) {
      claims = claims(facts("0-1-10", true, true, false));
      fenced(true);
    }
    assertTrue(claims, controller.sentence(S, now));
  }

  /** The disk of the only server with everything was lost, and a backup was restored there. */
  @Test
  void aBackupInThePlaceOfTheActiveIsNotOpened() {
    becomeActive();
    round("0-1-50000", "0-1-10", copying(LISTED));
    assertEquals(Set.of(A), ledger.entry(S).inSync());
    crashed();
    for (int i = 0; i < 20; i++) {
      now += 1000 * MS;
      poll(facts("0-1-40000", true, true, false));
      fenced(true);
      commit();
      assertEquals(List.of(), take(SiteCommand.Prepare.class), "second " + i);
    }
    String why = guard(Guard.Kind.INCOMPLETE).what();
    assertTrue(why.contains("lacks 10000 transactions that it had when it was ACTIVE"), why);
    assertTrue(claims(facts("0-1-49990", true, true, false)), "a crash took ten commits with it");
  }

  /** Last night's backup of a database that takes few writes. */
  @Test
  void aBackupThatLacksLittleIsNotOpenedEither() {
    becomeActive();
    for (int i = 0; i < 200; i++) {
      round("0-1-" + (1_000 + i), "0-1-10", copying(LISTED));
    }
    crashed();
    for (int i = 0; i < 20; i++) {
      assertFalse(claims(facts("0-1-900", true, true, false)), "second " + i);
      fenced(true);
      commit();
    }
    String why = guard(Guard.Kind.INCOMPLETE).what();
    assertTrue(why.contains("transactions that it had when it was ACTIVE"), why);
    assertTrue(claims(facts("0-1-1150", true, true, false)), "a crash took the last seconds");
  }

  /** Its transactions get numbers that the standby has already: positions compare as equal. */
  @Test
  void aStandbyOfAnActiveWhoseBinaryLogWasResetIsNotWhole() {
    standby(replica(LISTED));
    Origin b = new Origin(B, "b1", 1);
    apply(new LedgerCommand.Claim(b, S, 0, 0));
    apply(new LedgerCommand.ConfirmActive(b, S, 1));
    for (String executed : List.of("0-1-10", "0-1-9", "0-1-10", "0-1-3", "0-1-12")) {
      now += 1000 * MS;
      viewOfB(views++, true, facts(executed, false, true, false), State.ACTIVE);
      poll(replica(LISTED));
    }
    String said = controller.view(now, Map.of()).pool(S).orElseThrow().nodes().getFirst().message();
    assertTrue(said.contains("was reset: numbers are used twice"), said);
    assertFalse(take(SiteCommand.Remember.class).isEmpty(), "over a restart of MPP, too");
  }

  /** Its logs had filled the disk, as the standby was down. */
  @Test
  void aResetWhileTheStandbyIsDownIsNoticed() {
    standby(replica(LISTED));
    Origin b = new Origin(B, "b1", 1);
    apply(new LedgerCommand.Claim(b, S, 0, 0));
    apply(new LedgerCommand.ConfirmActive(b, S, 1));
    for (String executed : List.of("0-1-10", "0-1-10", "0-1-3", "0-1-12")) {
      now += 1000 * MS;
      viewOfB(views++, true, facts(executed, false, true, false), State.ACTIVE);
      event(new SiteEvent.NodeUnreachable(S, NODE, "it is down", true, 0));
    }
    poll(replica(LISTED));
    Kept lacks = take(SiteCommand.Remember.class).getFirst().what();
    assertTrue(lacks.doubts().containsKey(Doubt.NUMBERS_USED_TWICE), lacks.toString());
  }

  @Test
  void anOperatorWhoOpensABackupIsToldWhatIsLost() {
    becomeActive();
    round("0-1-50000", "0-1-10", copying(LISTED));
    crashed();
    ServerFacts older = facts("0-1-40000", true, true, false);
    for (int i = 0; i < 20; i++) {
      assertFalse(claims(older), "second " + i);
      fenced(true);
      commit();
    }
    commands.clear();
    event(new SiteEvent.OperatorTakeover(S, "ann", "the disk is gone"));
    String answer = take(SiteCommand.Answered.class).getFirst().answers().getFirst().line();
    assertTrue(answer.contains("(10000 transactions): ACTIVE"), answer);
    List<SiteCommand.Prepare> prepare = List.of();
    for (int i = 0; i < 20 && prepare.isEmpty(); i++) {
      now += 1000 * MS;
      poll(older);
      fenced(true);
      commit();
      prepare = take(SiteCommand.Prepare.class);
    }
    long id = prepare.getFirst().commandId();
    event(
        new SiteEvent.PrepareDone(S, NODE, id, true, Optional.of(GtidSet.parse("0-1-40000")), ""));
    List<String> told =
        commands.stream()
            .filter(SiteCommand.Journal.class::isInstance)
            .map(SiteCommand.Journal.class::cast)
            .filter(j -> j.kind().equals("at-risk"))
            .map(SiteCommand.Journal::to)
            .toList();
    assertEquals(List.of("10000 transactions"), told);
  }

  /** This process was restarted meanwhile: it knows by its disk what its server had. */
  @Test
  void aBackupIsNotOpenedAfterARestartEither() {
    event(new SiteEvent.Remembered(S, NODE, HAD));
    standby(facts("0-1-40000", true, true, false));
    Origin a = new Origin(A, "a0", 1);
    apply(new LedgerCommand.Claim(a, S, 0, 0));
    apply(new LedgerCommand.SetInSyncSites(a, S, 1, Set.of(A), RelayLog.UNKNOWN));
    apply(new LedgerCommand.ConfirmActive(a, S, 1));
    commands.clear();
    now += 20_000 * MS;
    for (int i = 0; i < 20; i++) {
      assertFalse(claims(facts("0-1-40000", true, true, false)), "second " + i);
    }
    String why = guard(Guard.Kind.INCOMPLETE).what();
    assertTrue(why.contains("lacks 10000 transactions that it had when it was ACTIVE"), why);
    assertTrue(claims(facts("0-1-49990", true, true, false)), "a crash took ten commits with it");
  }

  /** Until it has caught up with the ledger, that says who served before. */
  @Test
  void norWhileTheLedgerStillSaysThatAnotherSiteServed() {
    event(new SiteEvent.Remembered(S, NODE, HAD));
    Origin b = new Origin(B, "b0", 1);
    ledger = LedgerState.EMPTY.apply(new LedgerCommand.Claim(b, S, 0, 0)).state();
    ledger = ledger.apply(new LedgerCommand.ConfirmActive(b, S, 1)).state();
    event(new SiteEvent.LedgerRestored(ledger));
    viewOfB(views++, true, acknowledging("0-1-45000", copying(LISTED)));
    event(new SiteEvent.Tick());
    Origin a = new Origin(A, "a0", 1);
    apply(new LedgerCommand.Claim(a, S, 1, ledger.entry(S).renewal()));
    apply(new LedgerCommand.SetInSyncSites(a, S, 2, Set.of(A), RelayLog.UNKNOWN));
    apply(new LedgerCommand.ConfirmActive(a, S, 2));
    commands.clear();
    now += 20_000 * MS;
    for (int i = 0; i < 20; i++) {
      assertFalse(claims(facts("0-1-40000", true, true, false)), "second " + i);
    }
    assertTrue(guard(Guard.Kind.INCOMPLETE).what().contains("lacks 10000 transactions"));
  }

  /** It ended in order, and the role was kept for it: it does not decide at once. */
  @Test
  void norAfterARestartThatKeptTheRole() {
    becomeActive();
    LeftRole left =
        LeftRole.of(
            ledger.entry(S).epoch(),
            10_000 * MS,
            settings.service(S).pool(),
            controller.pool(S).nodes());
    SiteController next =
        new SiteController(
            settings, new CheckpointBoard(List.of(), true), Map.of(), Map.of(S, left), now);
    List<SiteCommand> done = new ArrayList<>();
    Kept both = HAD.with(LEFT_OUT.doubts(), "");
    done.addAll(next.on(new SiteEvent.Remembered(S, NODE, both), now));
    done.addAll(next.on(new SiteEvent.LedgerRestored(ledger), now));
    ServerFacts older = facts("0-1-40000", true, true, false);
    for (int i = 0; i < 40; i++) {
      now += 1000 * MS;
      done.addAll(next.on(new SiteEvent.NodeAnswered(S, NODE, older, now, 0), now));
    }
    PoolView pool = next.view(now, Map.of()).pool(S).orElseThrow();
    assertTrue(
        pool.guards().stream().anyMatch(g -> g.what().contains("lacks 10000 transactions")),
        pool.guards().toString());
    assertTrue(
        pool.nodes().getFirst().message().contains("replicate_ignore_table=a.b"), pool.toString());
    assertTrue(done.stream().noneMatch(SiteCommand.Prepare.class::isInstance));
  }

  @Test
  void whatTheActiveHasIsKeptOnceAMinuteUntilAnotherSiteServes() {
    becomeActive();
    for (int i = 0; i < 130; i++) {
      now += 1000 * MS;
      viewOfB(views++, true, acknowledging("0-1-10", copying(LISTED)));
      viewOfWitness(views++);
      poll(writing("0-1-" + (1000 + i)));
      commit();
    }
    List<SiteCommand.Remember> kept = take(SiteCommand.Remember.class);
    assertEquals(3, kept.size(), kept.toString());
    GtidSet last = kept.getLast().what().active().orElseThrow();
    assertTrue(last.contains(GtidSet.parse("0-1-1050")), last.toString());
    crashed();
    Origin b = new Origin(B, "b1", 9);
    long epoch = ledger.entry(S).epoch();
    now += 20_000 * MS;
    apply(new LedgerCommand.Claim(b, S, epoch, ledger.entry(S).renewal()));
    apply(new LedgerCommand.ConfirmActive(b, S, epoch + 1));
    event(new SiteEvent.Tick());
    assertEquals(
        List.of(new SiteCommand.Remember(S, NODE, Kept.NOTHING)), take(SiteCommand.Remember.class));
  }

  /** A replica for reports that somebody gave the same settings. */
  @Test
  void aReplicaThatMppDoesNotKnowMayHaveTheOnlyCopy() {
    inSync();
    clients = 2;
    for (int i = 0; i < 30; i++) {
      round("0-1-10", "0-1-10", copying(LISTED));
    }
    assertEquals(Set.of(A, B), ledger.entry(S).inSync(), "a session that ended may be counted yet");
    for (int i = 0; i < 10; i++) {
      round("0-1-10", "0-1-10", copying(LISTED));
    }
    assertEquals(Set.of(A), ledger.entry(S).inSync());
    String shown =
        controller.view(now, Map.of()).pool(S).orElseThrow().nodes().getFirst().message();
    assertTrue(shown.contains("1 replica too many acknowledges"), shown);
    clients = 1;
    for (int i = 0; i < 32; i++) {
      round("0-1-10", "0-1-10", copying(LISTED));
    }
    assertEquals(Set.of(A, B), ledger.entry(S).inSync());
  }

  /** The one that MPP knows has lost its connection: who acknowledges is the other one. */
  @Test
  void aReplicaThatIsNotConnectedIsNotListedForAnother() {
    inSync();
    clients = 2;
    for (int i = 0; i < 40; i++) {
      round("0-1-10", "0-1-10", copying(LISTED));
    }
    assertEquals(Set.of(A), ledger.entry(S).inSync());
    clients = 1;
    connected = false;
    for (int i = 0; i < 40; i++) {
      round("0-1-10", "0-1-10", copying(LISTED));
      assertEquals(Set.of(A), ledger.entry(S).inSync());
    }
  }

  @Test
  void aListedReplicaThatOthersAcknowledgeForIsTakenOut() {
    inSync();
    connected = false;
    for (int i = 0; i < 40; i++) {
      round("0-1-20", "0-1-10", copying(LISTED));
    }
    assertEquals(Set.of(A), ledger.entry(S).inSync());
  }

  @Test
  void aReplicaThatLeavesRowsOutIsNotInSync() {
    inSync();
    Copying filtered = new Copying(RelayLog.parse(LISTED), "replicate_ignore_table=a.b", 0, "", "");
    for (int i = 0; i < 12; i++) {
      round("0-1-10", "0-1-10", filtered);
      assertEquals(Set.of(A), ledger.entry(S).inSync());
    }
    for (int i = 0; i < 12; i++) {
      round("0-1-10", "0-1-10", new Copying(RelayLog.parse(LISTED), "", 300, "", ""));
      assertEquals(Set.of(A), ledger.entry(S).inSync());
    }
  }
}
