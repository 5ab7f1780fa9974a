package dev.mpp.core.observe;

import static dev.mpp.core.observe.ObservedLab.A;
import static dev.mpp.core.observe.ObservedLab.FOLLOWER;
import static dev.mpp.core.observe.ObservedLab.PRIMARY;
import static dev.mpp.core.observe.ObservedLab.REPLICA;
import static dev.mpp.core.observe.ObservedLab.S;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.RpoBound;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.Management;
import dev.mpp.core.model.Answer;
import dev.mpp.core.model.Doubt;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.Kept;
import dev.mpp.core.model.NodeOverride;
import dev.mpp.core.model.PollTrouble;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.State;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A service that MPP only watches, its way to a managed one, and back. */
final class ObservedServiceTest {

  private static boolean harmless(SiteCommand c) {
    return switch (c) {
      case SiteCommand.PollWithin p -> true;
      case SiteCommand.Show s -> true;
      case SiteCommand.Remember r -> true;
      case SiteCommand.Repaired r -> true; // for MPP's own polls
      case SiteCommand.Journal j -> true;
      case SiteCommand.Answered a -> true;
      case SiteCommand.PreferLeadership p -> true;
      case SiteCommand.YieldLeadership y -> true;
      case SiteCommand.Propose p ->
          p.command() instanceof LedgerCommand.NoOp || p.command() instanceof LedgerCommand.Manage;
      default -> false;
    };
  }

  private static void onlyWatched(ObservedLab lab) {
    for (ObservedLab.Site s : List.of(lab.a, lab.b)) {
      s.commands.forEach(c -> assertTrue(harmless(c), () -> s.id + " ordered " + c));
    }
  }

  private static String order(ObservedLab.Site site, boolean act) {
    return order(site, new SiteEvent.OperatorManage(S, act, false, false, "ann", "why"));
  }

  private static String order(ObservedLab.Site site, SiteEvent order) {
    site.event(order);
    SiteCommand last =
        site.commands.stream()
            .filter(SiteCommand.Answered.class::isInstance)
            .reduce((x, y) -> y)
            .orElseThrow();
    return Answer.lines(((SiteCommand.Answered) last).answers());
  }

  @Test
  void aLostServerIsWrittenDownOnceWithWhoWouldHaveTakenOver() {
    ObservedLab lab = new ObservedLab(true);
    lab.run(5_000);
    assertEquals(State.ACTIVE, lab.a.controller.pool(S).nodes().getFirst().state());
    assertEquals(State.STANDBY, lab.b.controller.pool(S).nodes().getFirst().state());
    assertEquals(Optional.of(A), lab.ledger.entry(S).named());
    int before = lab.a.wouldHave().size();
    lab.primary.trouble = Optional.of(PollTrouble.REFUSED);
    lab.run(30_000);
    for (ObservedLab.Site s : List.of(lab.a, lab.b)) {
      List<String> said = s.wouldHave();
      assertEquals(before + 1, said.size(), said::toString);
      assertTrue(said.getLast().contains("a->b MPP would have failed over"), said.getLast());
      assertTrue(said.getLast().contains(REPLICA.toString()), said.getLast());
      assertTrue(said.getLast().contains("At risk: none known"), said.getLast());
    }
    lab.primary.trouble = Optional.empty();
    lab.run(2_000);
    assertTrue(
        lab.a.wouldHave().getLast().contains("takes writes 30"), lab.a.wouldHave()::toString);
    onlyWatched(lab);
  }

  @Test
  void onlyAMajorityThatThereWasIsLost() {
    ObservedLab lab = new ObservedLab(true);
    for (boolean majority : List.of(false, true)) {
      lab.majority = majority;
      lab.run(30_000);
    }
    for (ObservedLab.Site s : List.of(lab.a, lab.b)) {
      assertTrue(
          s.wouldHave().stream().noneMatch(l -> l.contains("MPP would")), s.wouldHave()::toString);
    }
    lab.majority = false;
    lab.run(30_000);
    assertTrue(
        lab.a.wouldHave().getLast().contains("had no majority"), lab.a.wouldHave()::toString);
  }

  @Test
  void aSilentSiteLosesTheRoleWhenItsLeaseWouldHaveEnded() {
    ObservedLab lab = new ObservedLab(true);
    lab.run(5_000);
    lab.a.up = false;
    lab.run(5_000);
    int before = lab.b.wouldHave().size();
    lab.run(5_000);
    assertEquals(before + 1, lab.b.wouldHave().size());
    assertTrue(lab.b.wouldHave().getLast().contains("its lease would have ended"));
    onlyWatched(lab);
  }

  @Test
  void whenNobodyCouldTakeOverItSaysWhy() {
    ObservedLab lab = new ObservedLab(true);
    lab.run(5_000);
    lab.replica.trouble = Optional.of(PollTrouble.REFUSED);
    lab.run(5_000);
    lab.primary.trouble = Optional.of(PollTrouble.REFUSED);
    lab.run(5_000);
    String said = lab.a.wouldHave().getLast();
    assertTrue(said.contains("a->nobody"), said);
    assertTrue(said.contains(REPLICA + " is FAILED_OFFLINE"), said);
    onlyWatched(lab);
  }

  /** A site that vanishes may have written for as long as its lease lasts. */
  @ParameterizedTest
  @CsvSource({
    "60, false, '', a->b MPP would have failed over",
    "2, false, '', beyond the bound of",
    "2, true, '', a->b MPP would have failed over",
    "60, true, replicate_ignore_db=shop, replicate_ignore_db=shop"
  })
  void itClaimsNoFailoverThatMppWouldRefuse(
      long seconds, boolean semiSync, String leavesOut, String expected) {
    var bound = new RpoBound(OptionalLong.of(seconds * 1_000_000_000L), OptionalLong.empty());
    ObservedLab lab = new ObservedLab(true, Optional.of(bound), semiSync);
    lab.replica.leavesOut = leavesOut;
    lab.run(5_000);
    lab.a.up = false;
    lab.run(10_000);
    String said = lab.b.wouldHave().getLast();
    assertTrue(said.contains(expected), said);
    assertEquals(!expected.contains("failed over"), said.contains("a->nobody"), said);
  }

  /** Polls tell it a few times, and no position shows it. */
  @ParameterizedTest
  @CsvSource({
    "true, false, a->nobody",
    "true, true, a->b",
    "false, false, a->nobody",
    "false, true, a->b"
  })
  void aSkippedTransactionCountsUntilAnOperatorRecoversTheServer(
      boolean readOnly, boolean recovers, String expected) {
    var bound = new RpoBound(OptionalLong.of(60_000_000_000L), OptionalLong.empty());
    ObservedLab lab = new ObservedLab(true, Optional.of(bound), true);
    var recover = new SiteEvent.OperatorRecover(S, Optional.of(REPLICA), false, false, "ann", "");
    assertTrue(order(lab.b, recover).startsWith("ERROR: MPP only observes"));
    lab.replica.readOnly = readOnly;
    lab.replica.leavesOut = "1 transaction was skipped";
    lab.run(1_000);
    lab.replica.leavesOut = "";
    lab.run(30_000);
    assertTrue(lab.b.commands.stream().anyMatch(SiteCommand.Remember.class::isInstance), "on disk");
    if (recovers) {
      assertTrue(order(lab.b, recover).startsWith("OK: MPP takes your word"));
    }
    lab.primary.trouble = Optional.of(PollTrouble.REFUSED);
    lab.run(10_000);
    for (ObservedLab.Site s : List.of(lab.a, lab.b)) {
      assertTrue(s.wouldHave().getLast().contains(expected), s.wouldHave()::toString);
    }
    onlyWatched(lab);
  }

  @Test
  void afterARecoverPollsDoNotTellTheSameSkipAgain() {
    ObservedLab lab = new ObservedLab(true);
    lab.replica.leavesOut = "1 transaction was skipped";
    lab.run(1_000);
    lab.b.event(new SiteEvent.OperatorRecover(S, Optional.of(REPLICA), false, false, "ann", ""));
    assertTrue(lab.b.commands.contains(new SiteCommand.Repaired(S, REPLICA)));
  }

  @ParameterizedTest
  @CsvSource({"a, true", "b, true", "b, false"})
  void whoFollowsAReplicaLacksWhatThatLeftOut(String site, boolean readOnly) {
    ObservedLab lab = new ObservedLab(true, Optional.empty(), false, Optional.of(new SiteId(site)));
    lab.replica.readOnly = readOnly;
    lab.run(5_000);
    assertEquals(Set.of(), lab.doubts(FOLLOWER));
    lab.replica.leavesOut = "replicate_ignore_db=shop";
    lab.run(2_000);
    assertEquals(Set.of(Doubt.LEFT_ROWS_OUT), lab.doubts(FOLLOWER));
    onlyWatched(lab);
  }

  @Test
  void aFilterOfThePrimaryIsNoDoubtAboutAnybody() {
    ObservedLab lab = new ObservedLab(true, Optional.empty(), false, Optional.of(A));
    lab.follower.source = Optional.of(PRIMARY);
    lab.primary.source = Optional.of(REPLICA);
    lab.primary.leavesOut = "replicate_ignore_db=shop";
    lab.run(5_000);
    assertEquals(Map.of(), lab.disk);
  }

  @Test
  void aWritableReplicaIsNotTrustedBecauseThePrimaryIsDown() {
    ObservedLab lab = new ObservedLab(true);
    lab.replica.leavesOut = "1 transaction was skipped";
    lab.run(5_000);
    lab.replica.leavesOut = "";
    lab.replica.readOnly = false;
    lab.replica.source = Optional.empty();
    lab.primary.trouble = Optional.of(PollTrouble.REFUSED);
    lab.run(5_000);
    assertEquals(Set.of(Doubt.LEFT_ROWS_OUT), lab.doubts(REPLICA));
    lab.primary.trouble = Optional.empty();
    lab.primary.readOnly = true;
    lab.primary.source = Optional.of(REPLICA);
    lab.run(5_000);
    assertEquals(Set.of(), lab.doubts(REPLICA), "now the other one has to have what it has");
  }

  /** The former primary stays down, and the new one had skipped a transaction long ago. */
  @Test
  void afterAFailoverByHandTheNewPrimaryIsWatched() {
    ObservedLab lab = new ObservedLab(true, Optional.empty(), false, Optional.of(A));
    lab.follower.source = Optional.of(PRIMARY);
    lab.replica.leavesOut = "1 transaction was skipped";
    lab.run(5_000);
    lab.replica.leavesOut = "";
    lab.primary.trouble = Optional.of(PollTrouble.REFUSED);
    lab.run(10_000);
    lab.replica.readOnly = false;
    lab.replica.source = Optional.empty();
    lab.run(2_000);
    assertTrue(lab.a.wouldHave().getLast().contains("takes writes 1"), lab.a.wouldHave()::toString);
    lab.follower.source = Optional.of(REPLICA);
    lab.run(5_000);
    assertEquals(Set.of(), lab.doubts(FOLLOWER));
    lab.replica.trouble = Optional.of(PollTrouble.REFUSED);
    lab.run(10_000);
    assertTrue(lab.a.wouldHave().getLast().contains(" b->"), lab.a.wouldHave()::toString);
    onlyWatched(lab);
  }

  @Test
  void aWritableReplicaIsNotTrustedBecauseItWasStopped() {
    ObservedLab lab = new ObservedLab(true);
    lab.replica.leavesOut = "1 transaction was skipped";
    lab.run(5_000);
    lab.replica.leavesOut = "";
    lab.replica.readOnly = false;
    lab.replica.source = Optional.empty();
    lab.primary.readOnly = true;
    lab.run(5_000);
    assertEquals(Set.of(Doubt.LEFT_ROWS_OUT), lab.doubts(REPLICA));
  }

  /** Found while MPP managed the service; no server takes writes at first. */
  @ParameterizedTest
  @ValueSource(strings = {"has it again", "takes the writes", "another takes the writes"})
  void anOlderCopyIsOneUntil(String end) {
    ObservedLab lab = new ObservedLab(true);
    lab.primary.readOnly = true;
    var had = Optional.of(GtidSet.parse("0-1-5000"));
    lab.disk.put(
        PRIMARY,
        new Kept(
            Map.of(Doubt.OLDER_COPY, "some"),
            "",
            List.of(),
            had,
            true,
            1,
            false,
            Optional.empty()));
    lab.a.event(new SiteEvent.Remembered(S, PRIMARY, lab.disk.get(PRIMARY)));
    lab.run(5_000);
    assertEquals(Set.of(Doubt.OLDER_COPY), lab.doubts(PRIMARY));
    switch (end) {
      case "has it again" -> lab.primary.sequence = 5_000;
      case "takes the writes" -> lab.primary.readOnly = false;
      default -> {
        lab.replica.source = Optional.empty();
        lab.replica.readOnly = false;
        lab.primary.source = Optional.of(REPLICA);
      }
    }
    lab.run(2_000);
    assertEquals(Set.of(), lab.doubts(PRIMARY));
    onlyWatched(lab);
  }

  @Test
  void aServerThatTurnsOnlyMppAwayIsNotLost() {
    ObservedLab lab = new ObservedLab(true);
    lab.run(5_000);
    int before = lab.a.wouldHave().size();
    lab.primary.trouble = Optional.of(PollTrouble.AUTHENTICATION);
    lab.run(10_000);
    assertEquals(before, lab.a.wouldHave().size(), lab.a.wouldHave()::toString);
  }

  /** Whatever happens: nothing but polls, words, and the sites' agreement about watching. */
  @Test
  void nothingThatHappensMakesItChangeAServer() {
    Random random = new Random(20261220);
    ObservedLab lab = new ObservedLab(true);
    for (int i = 0; i < 4_000; i++) {
      ObservedLab.Server server = random.nextBoolean() ? lab.primary : lab.replica;
      ObservedLab.Site site = random.nextBoolean() ? lab.a : lab.b;
      switch (random.nextInt(12)) {
        case 0 ->
            server.trouble =
                Optional.of(PollTrouble.values()[random.nextInt(PollTrouble.values().length)]);
        case 1, 2 -> server.trouble = Optional.empty();
        case 3 -> server.readOnly = random.nextBoolean();
        case 4 ->
            server.source =
                random.nextBoolean()
                    ? Optional.empty()
                    : Optional.of(server == lab.primary ? REPLICA : PRIMARY);
        case 5 -> site.up = !site.up;
        case 6 -> site.restart();
        case 7 -> server.prepared = random.nextBoolean();
        case 8 -> site.event(new SiteEvent.OperatorActivate(S, Optional.empty(), "ann", ""));
        case 9 ->
            site.event(new SiteEvent.OperatorRecover(S, Optional.empty(), false, false, "ann", ""));
        case 10 -> site.event(new SiteEvent.OperatorTakeover(S, "ann", "x"));
        default -> server.sequence += random.nextInt(5);
      }
      lab.run(50L * (1 + random.nextInt(40)));
    }
    onlyWatched(lab);
    assertEquals(List.of(), lab.fences);
  }

  @Test
  void itIsManagedOnlyWhenNothingIsMissingAndThePrimaryGoesOn() {
    ObservedLab lab = new ObservedLab(true);
    lab.run(5_000);
    String refused = order(lab.b, true);
    assertTrue(refused.startsWith("ERROR: "), refused);
    assertTrue(refused.contains(PRIMARY.toString()), refused);
    assertTrue(refused.contains(REPLICA.toString()), refused);
    lab.primary.prepared = true;
    lab.replica.prepared = true;
    lab.run(15_000);
    assertEquals("OK: managing " + S, order(lab.b, true));
    lab.run(30_000);
    assertTrue(lab.ledger.entry(S).serving(), lab.ledger::toString);
    assertEquals(Optional.of(A), lab.ledger.entry(S).holder());
    assertTrue(lab.primary.armed);
    assertFalse(lab.primary.readOnly, lab.fences::toString);
  }

  private static ObservedLab managed() {
    ObservedLab lab = new ObservedLab(false);
    lab.primary.prepared = true;
    lab.replica.prepared = true;
    lab.run(40_000);
    assertTrue(lab.ledger.entry(S).serving(), lab.ledger::toString);
    assertFalse(lab.primary.readOnly, lab.fences::toString);
    return lab;
  }

  @Test
  void aReleasedServerIsNobodysToFenceAlsoAfterARestartOfAll() {
    ObservedLab lab = managed();
    assertEquals("OK: releasing " + S, order(lab.b, false));
    lab.run(5_000);
    assertTrue(lab.ledger.entry(S).settings().is(Management.Mode.OBSERVED), lab.ledger::toString);
    assertFalse(lab.primary.armed);
    assertFalse(lab.primary.readOnly);
    lab.fences.clear();
    lab.a.up = false;
    lab.b.up = false;
    lab.run(20_000);
    lab.a.restart();
    lab.b.restart();
    lab.run(60_000);
    assertEquals(List.of(), lab.fences);
    assertFalse(lab.primary.readOnly);
    assertTrue(lab.a.controller.sentence(S, lab.now).startsWith("OBSERVING"));
    assertEquals("OK: managing " + S, order(lab.a, true));
    lab.run(30_000);
    assertTrue(lab.ledger.entry(S).serving(), lab.ledger::toString);
    assertFalse(lab.primary.readOnly, lab.fences::toString);
  }

  @Test
  void anOverrideEndsWithTheRelease() {
    ObservedLab lab = managed();
    NodeOverride never = NodeOverride.parse("weight", "0");
    lab.b.event(new SiteEvent.OperatorOverride(S, REPLICA, never, 0, 0, "ann", "a slow disk"));
    assertEquals(never, lab.b.controller.pool(S).nodes().getFirst().override());
    order(lab.a, false);
    lab.run(20_000);
    assertEquals("OK: managing " + S, order(lab.a, true));
    lab.run(30_000);
    assertEquals(NodeOverride.NONE, lab.b.controller.pool(S).nodes().getFirst().override());
  }

  /** Killed at every 50 ms of a release, and started again: the primary keeps taking writes. */
  @Test
  void aReleaseThatIsInterruptedAnywhereGoesOn() {
    for (int after = 0; after < 12; after++) {
      ObservedLab lab = managed();
      lab.fences.clear();
      String answer = order(lab.b, false);
      assertTrue(answer.startsWith("OK"), answer);
      lab.run(50L * after);
      lab.a.restart();
      lab.run(60_000);
      assertTrue(
          lab.ledger.entry(S).settings().is(Management.Mode.OBSERVED),
          "after " + after + ": " + lab.ledger);
      assertFalse(lab.primary.readOnly, "after " + after + ": " + lab.fences);
      assertFalse(lab.primary.armed);
      assertTrue(lab.replica.readOnly);
      assertTrue(lab.a.controller.view(lab.now, Map.of()).pool(S).isPresent());
    }
  }
}
