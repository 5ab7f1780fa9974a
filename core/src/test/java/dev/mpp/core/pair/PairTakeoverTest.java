package dev.mpp.core.pair;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.only;
import static dev.mpp.core.pair.PairWorld.A;
import static dev.mpp.core.pair.PairWorld.B;
import static dev.mpp.core.pair.PairWorld.SECOND;
import static dev.mpp.core.pair.PairWorld.TIMING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.SiteOrder;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pair.PairWorld.Node;
import dev.mpp.core.pair.Register.Version;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One fault at a time: who is ACTIVE afterwards, and after how long. */
class PairTakeoverTest {
  private static final long TAKEOVER = TIMING.takeover() / SECOND;

  private final PairWorld w = new PairWorld(7, 1);
  private final ServiceName s = w.services.getFirst();
  private final Node holder;
  private final Node other;

  PairTakeoverTest() {
    w.releases = false;
    w.start();
    holder = w.node(w.actor(s).orElseThrow());
    other = holder.peer();
  }

  private void pass(long seconds) {
    w.pass(seconds * SECOND);
  }

  private void cutFor(long seconds) {
    w.linked = false;
    pass(seconds);
  }

  /** The world itself fails the test as soon as both act. */
  private void actsAfter(long seconds, Node node) {
    pass(seconds);
    assertEquals(Optional.of(node.site), w.actor(s));
  }

  private void nobodyActsAfter(long seconds) {
    pass(seconds);
    assertEquals(Optional.empty(), w.actor(s));
  }

  /** Returns how many nanoseconds it took until that holds. */
  private long await(long mostSeconds, BooleanSupplier condition) {
    long since = w.now;
    while (!condition.getAsBoolean()) {
      w.pass(SECOND / 20);
      assertTrue(w.now - since < mostSeconds * SECOND, "nobody took the role");
    }
    return w.now - since;
  }

  /** Until that holds, for so long at most, it is expected that both act. */
  private void whileBothMayAct(int seconds, BooleanSupplier until) {
    for (int i = 0; i < 20 * seconds && !until.getAsBoolean(); i++) {
      try {
        w.pass(SECOND / 20);
      } catch (AssertionError bothAct) {
        assertContains(bothAct.getMessage(), "both act");
      }
    }
  }

  private void otherIsForced(String reason) {
    other.in(new PairInput.Force(s, "ann", reason));
  }

  private void burnsDown() {
    w.linked = false;
    holder.crash(false);
  }

  /** Its process ends, and nothing of its site answers. */
  private void holderGoesDark() {
    holder.crash(false);
    holder.world = false;
  }

  /** The holder states who is in sync, and keeps its epoch from here on. */
  private void lists(Node... sites) {
    holder.lists(s, sites);
    holder.wants = false;
  }

  private void assertInSync(Node at, Node... sites) {
    assertEquals(PairWorld.sites(sites), at.clock(s).entry().inSync());
  }

  @Test
  void aCutLinkAloneChangesNothing() {
    w.linked = false;
    actsAfter(120, holder);
    w.linked = true;
    actsAfter(5, holder);
    assertTrue(w.overlaps.isEmpty());
  }

  /** What kept it from serving may have been the other's proof. */
  @Test
  void aRoleGivenUpAloneIsNotTakenAgainWithoutAProof() {
    w.linked = false;
    actsAfter(60, holder);
    holder.release(s);
    nobodyActsAfter(120);
    assertContains(holder.withheld(s), "does not prove");
    w.linked = true;
    pass(10);
    assertTrue(w.actor(s).isPresent());
    assertTrue(w.overlaps.isEmpty());
  }

  /** A message that waited in a suspended process's socket says what was true long ago. */
  @Test
  void aSuspendedHolderIsNotRevivedByAMessageFromBeforeItsSuspension() {
    holder.stalled = true;
    w.pass(3 * SECOND / 2);
    w.linked = false;
    w.lying = true; // its dead-man has fenced its server: the proof is true
    actsAfter(60, other);
    w.lying = false;
    holder.resume();
    actsAfter(60, other);
  }

  /** Its checkpoints answered before: whether they do now is not known before they are asked. */
  @Test
  void aSuspendedHolderThatIsAloneRenewsNothingByWhatItSawBefore() {
    cutFor(20);
    holder.stalled = true;
    holder.world = false;
    w.pass(PairWorld.DETECTION + SECOND);
    long renewal = holder.entry(s).renewal();
    holder.resume();
    pass(2);
    assertEquals(renewal, holder.entry(s).renewal());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whatThePeerOpensNextIsAgreedToOnlyWhenTheLeaseOfALowerEpochIsOver(boolean restarts) {
    cutFor(20);
    otherIsForced("wrong: the other one serves");
    whileBothMayAct(20, () -> other.entry(s).epoch() >= 1_000_000);
    other.wants = false;
    other.release(s);
    whileBothMayAct(2, () -> !other.acts(s));
    actsAfter(1, holder);

    holder.wants = false;
    other.wants = true;
    w.linked = true;
    long since = w.now;
    if (restarts) {
      pass(2);
      holder.restart();
    }
    await(30, () -> other.acts(s));
    long waited = w.now - since;
    long most = (restarts ? 3 : 2) * TIMING.lease();
    assertTrue(waited > TIMING.lease() - SECOND && waited < most, waited + " ns");
  }

  /** Serials of zones for secondaries count renewals, and must not fall by what a week adds. */
  @Test
  void aPowerCutAtBothSitesForgetsFewRenewals() {
    holder.wants = false; // it only renews from here on
    other.wants = false;
    while (holder.entry(s).renewal() < 2 * LeaseEntry.RENEWALS_KEPT + 500) {
      pass(60);
    }
    long renewals = holder.entry(s).renewal();
    for (Node node : List.of(holder, other)) {
      node.crash(false);
      long kept = node.disk.state().entry(s).renewal();
      assertTrue(renewals - kept < LeaseEntry.RENEWALS_KEPT, kept + " of " + renewals);
    }
  }

  private PairLedger restartedWith(PairStored stored) {
    return new PairLedger(
        new PairConfig(A, B, "a-2", A, Set.of(s), Set.of(), List.of(), TIMING), stored, 0);
  }

  @Test
  void aRestartedSiteRemembersThatALeaseOfItsFormerRunWasDisplaced() {
    PairLedger l =
        restartedWith(new PairStored(true, false, Map.of(), Map.of(), Set.of(), Set.of(s)));
    assertEquals(Set.of(s), holds(l, 0));
    assertEquals(Set.of(s), holds(l, TIMING.lease() - 1));
    assertEquals(Set.of(), holds(l, 2 * TIMING.lease()));
    List<PairOutput> next = l.on(new PairInput.Tick(), 2 * TIMING.lease() + 1);
    assertTrue(
        next.stream()
            .anyMatch(o -> o instanceof PairOutput.Persist p && p.stored().displaced().isEmpty()),
        next.toString());
  }

  /** By the one message that it sends then. */
  private static Set<ServiceName> holds(PairLedger ledger, long now) {
    var sent =
        ledger.on(new PairInput.Tick(), now).stream().filter(PairOutput.Send.class::isInstance);
    return ((PairOutput.Send) only(sent.toList())).message().holds();
  }

  /** Before the first statement everybody counts as in sync, the silent peer too. */
  @Test
  void underRpoZeroTheFirstListAloneLeavesThePeerOutOnlyAsLateAsAnyOther() {
    cutFor(3);
    lists(holder);
    pass(5);
    assertInSync(holder);
    pass(TIMING.desert() / SECOND);
    lists(holder);
    pass(1);
    assertInSync(holder, holder);
  }

  @Test
  void aBlackHoledHolderStandsDownAndTheOtherTakesOverAfterIt() {
    w.linked = false;
    holder.world = false;
    nobodyActsAfter(9);
    actsAfter(TAKEOVER - 9 + 6, other);
  }

  private void otherGoesOnUnderRpoAvailability() {
    w.zero = Set.of();
    other.restart();
    pass(10);
  }

  /** Nobody else is listed, and nobody claims by himself from here on. */
  private void otherServesUnderRpoAvailability() {
    otherGoesOnUnderRpoAvailability();
    holder.wants = false;
    holder.release(s);
    await(10, () -> other.acts(s));
    other.wants = false;
    other.propose(o -> new LedgerCommand.ConfirmActive(o, s, other.epoch(s)));
    other.lists(s, other);
    pass(1);
    assertEquals(Set.of(), other.snapshot.behind());
  }

  @Test
  void underRpoAvailabilityAPeerThatIsNotListedMayHaveGoneOnAlone() {
    otherServesUnderRpoAvailability();
    other.world = false;
    cutFor(TIMING.desert() / SECOND);
    assertEquals(Set.of(s), other.snapshot.behind());
  }

  @Test
  void andOneThatWasGrantedTheRoleMayOpenItsServerUnheard() {
    otherServesUnderRpoAvailability();
    other.release(s);
    pass(1);
    holder.propose(o -> new LedgerCommand.Claim(o, s, holder.epoch(s), holder.entry(s).renewal()));
    actsAfter(1, holder);
    cutFor(3);
    assertEquals(Set.of(s), other.snapshot.behind());
  }

  @Test
  void aLinkThatIsCutLongBeforeTheHolderLosesTheWorldBeginsTheWaitWithTheWorld() {
    otherGoesOnUnderRpoAvailability();
    cutFor(300);
    holder.world = false;
    assertTrue(await(60, () -> other.acts(s)) >= TIMING.takeover() - SECOND);
  }

  /** Its own checkpoints have not failed yet, but what it saw as silence was its own. */
  @Test
  void whatLooksSilentWhileTheOtherIsBlindItselfProvesNothing() {
    otherGoesOnUnderRpoAvailability();
    cutFor(20);
    other.world = false;
    w.pass(9 * SECOND / 5);
    holder.world = false;
    other.world = true;
    assertTrue(await(60, () -> other.acts(s)) >= TIMING.takeover());
  }

  /** What is not on disk cannot be told yet; what was before, can. */
  @Test
  void aHolderThatRestartsLearnsOfTheTakeoverThoughTheOthersDiskIsSlow() {
    w.linked = false;
    holderGoesDark();
    actsAfter(TAKEOVER + 8, other);
    other.write = 20 * SECOND;
    for (int i = 0; i < 3; i++) {
      other.lists(s, other);
    }
    holder.world = true;
    holder.boot();
    w.linked = true;
    pass(20); // fails as soon as both act
    assertFalse(holder.acts(s));
  }

  /** A renewal of its former run that comes late must not pass for what this one did. */
  @Test
  void aRestartedSiteLeavesOutTheVersionsThatMayStillBeOnTheirWay() {
    long before = keptByOther().version().changes();
    holder.restart();
    pass(15);
    assertTrue(w.actor(s).isPresent());
    long after = keptByOther().version().changes();
    assertTrue(after > before + 500, before + ", then " + after);
  }

  private Register keptByOther() {
    return Objects.requireNonNull(other.disk.registers().get(s));
  }

  /** As many changes as a restarted site leaves out, but real ones: its lease may still run. */
  @Test
  void afterALongSilenceNoChangeCountsAsLeftOut() {
    PairLedger ledger = restartedWith(PairStored.EMPTY);
    Version afterRestart = new Version(1, 1_001);
    Version mine = new Version(1, 0);
    assertFalse(ledger.missed(mine, afterRestart, TIMING.lease()));
    assertTrue(ledger.missed(mine, afterRestart, 2 * TIMING.lease()));
    assertTrue(ledger.missed(mine, new Version(1, 2), 0));
    assertTrue(ledger.missed(new Version(1, 9), new Version(8, 3), 0), "each changed it alone");
  }

  @Test
  void theOtherAloneWithoutTheWorldTakesNothing() {
    burnsDown();
    other.world = false;
    nobodyActsAfter(120);
  }

  @Test
  void aHolderThatReturnsFollowsTheHigherEpoch() {
    holder.world = false;
    cutFor(30);
    long epoch = other.epoch(s);
    long last = holder.epoch(s);
    assertTrue(epoch >= last + TAKEOVER * PairLedger.LEFT_OUT_PER_SECOND, last + ", then " + epoch);
    holder.world = true;
    w.linked = true;
    actsAfter(3, other);
    assertEquals(epoch, holder.epoch(s));
  }

  @Test
  void aHolderThatRestartsWhileTheOtherIsSilentWaitsForItOrForProof() {
    w.linked = false;
    holder.restart();
    nobodyActsAfter(60);
    w.linked = true;
    pass(15);
    assertTrue(w.actor(s).isPresent());
  }

  /** What its former run renewed alone is not on its disk, and the other one never knew it. */
  @Test
  void aFormerHolderThatRestartedGrantsNothingForALease() {
    cutFor(20);
    holder.restart();
    w.linked = true;
    assertTrue(await(30, () -> w.actor(s).isPresent()) >= TIMING.lease());
  }

  @Test
  void noneOfSeveralServicesTakesASilentPeerOffTheSitesInSyncEarly() {
    PairWorld two = new PairWorld(7, 2);
    two.start();
    Node node = two.node(two.actor(two.services.getFirst()).orElseThrow());
    assertTrue(node.acts(two.services.getLast()));
    two.services.forEach(name -> node.lists(name, node, node.peer()));
    two.pass(SECOND);
    two.linked = false;
    two.services.forEach(name -> node.lists(name, node));
    two.pass(10 * SECOND);
    two.services.forEach(name -> assertEquals(Set.of(A, B), node.entry(name).inSync()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void falseEvidenceIsTheHoleAndIsReportedWithItsWindow(boolean givenUpSince) {
    w.lying = true;
    assertContains(assertThrows(AssertionError.class, () -> cutFor(60)).getMessage(), "both act");
    if (givenUpSince) {
      long until = w.now + 2 * SECOND;
      whileBothMayAct(5, () -> w.now > until);
      holder.release(s);
      whileBothMayAct(5, () -> holder.entry(s).holder().isEmpty());
    }
    w.linked = true;
    w.lying = false;
    long epochBefore = holder.epoch(s);
    whileBothMayAct(5, () -> !w.overlaps.isEmpty());
    assertContains(only(w.overlaps), "ownEpoch=" + epochBefore);
    actsAfter(2, other);
  }

  @Test
  void underRpoZeroAHolderAloneDropsTheOtherOnlyWhenThatCannotRelyOnItAnyMore() {
    lists(holder, other);
    pass(1);
    assertInSync(other, holder, other);
    cutFor(3);
    lists(holder);
    pass(TIMING.desert() / SECOND - 5);
    assertInSync(holder, holder, other);
    pass(6);
    lists(holder);
    pass(1);
    assertInSync(holder, holder);
    assertInSync(other, holder, other);

    holderGoesDark();
    nobodyActsAfter(120); // it may lack acknowledged writes
    assertEquals(Set.of(s), other.snapshot.behind());
    otherIsForced("they are given up");
    actsAfter(8, other);
  }

  @Test
  void viewsAloneKeepNobodyOnTheListForWhomCommitsWouldWaitForEver() {
    lists(holder, other);
    pass(1);
    for (long i = 0; i <= TIMING.desert() / SECOND; i++) {
      w.nodes.forEach(n -> n.in(new PairInput.Heard()));
      cutFor(1);
    }
    lists(holder);
    pass(1);
    assertInSync(holder, holder);
    holderGoesDark();
    nobodyActsAfter(120);
  }

  /** Its link may be whole again at any instant, and it must not find itself in sync then. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void norDoMessagesOfOneThatHearsNothing(boolean hearsForAMoment) {
    lists(holder, other);
    pass(1);
    w.deaf = Optional.of(other);
    for (long i = 0; i <= TIMING.desert() / SECOND + 5; i++) {
      lists(holder);
      pass(1);
    }
    assertInSync(holder, holder);
    if (hearsForAMoment) {
      w.deaf = Optional.empty();
      pass(1);
      assertInSync(other, holder);
    } else {
      holderGoesDark();
      nobodyActsAfter(120);
    }
  }

  @Test
  void underRpoZeroTheOtherTakesOverAtOnceWhenTheProofIsThere() {
    lists(holder, other);
    pass(1);
    holderGoesDark();
    actsAfter(TAKEOVER + 6, other);
  }

  @Test
  void anOperatorsWordReplacesTheProofButNotAHeardPeer() {
    otherIsForced("drill");
    actsAfter(20, holder); // it was heard
    burnsDown();
    nobodyActsAfter(5);
    otherIsForced("burnt down");
    actsAfter(8, other);
    assertEquals(Optional.of(new Register.Forced("ann", "burnt down")), keptByOther().forced());
  }

  /** The first one waited longer for its order, and so left out more epochs. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void ofTwoThatWereForcedInTurnTheOneThatServesGoesOn(boolean firstGaveUp) {
    burnsDown();
    pass(60);
    otherIsForced("burnt down");
    actsAfter(8, other);
    other.wants = false;
    if (firstGaveUp) {
      other.release(s);
      pass(1);
    }
    other.crash(false);
    holder.boot();
    pass(5);
    holder.in(new PairInput.Force(s, "bob", "the other one, too"));
    actsAfter(8, holder);
    holder.wants = false;
    long tenure = holder.epoch(s);
    holder.propose(o -> new LedgerCommand.ConfirmActive(o, s, tenure));
    pass(1);
    other.wants = true;
    other.boot();
    assertTrue(other.epoch(s) > holder.epoch(s));
    w.linked = true;
    for (long until = w.now + 30 * SECOND; w.now < until; w.pass(SECOND / 20)) {
      actsAfter(0, holder);
      assertTrue(holder.clock(s).leaseEnd() > w.now, "its name server goes on answering");
    }
    assertEquals(tenure, holder.clock(s).tenure());
    assertEquals(holder.epoch(s), other.epoch(s));
  }

  /** Who burnt down cannot resume it. */
  @Test
  void anOperatorsWordEndsAPauseThatOnlyTheLostSiteCouldEnd() {
    holder.propose(o -> new LedgerCommand.Pause(o, s, true, "bob", "firmware"));
    pass(2);
    burnsDown();
    w.lying = true; // there is a proof, and a pause outlives it
    nobodyActsAfter(60);
    otherIsForced("burnt down");
    actsAfter(8, other);
    assertEquals(Optional.empty(), keptByOther().entry().paused());
  }

  /** On another way than the ledger's: nobody has to vouch for it any more, nor may. */
  @Test
  void anOperatorsWordEndsWhenThePeerIsHeardOnAnyWay() {
    burnsDown();
    pass(5);
    otherIsForced("burnt down");
    other.in(new PairInput.Heard());
    nobodyActsAfter(20);
  }

  @Test
  void anEmptyDiskTakesNothingBeforeItHasMetTheOther() {
    other.crash(true);
    holder.crash(false);
    other.boot();
    otherIsForced("impatient");
    nobodyActsAfter(60);
    assertEquals(0, other.epoch(s));
  }

  @Test
  void anOrderAboutASiteGoesWhereTheLinkDoes() {
    w.linked = false;
    var order = Optional.of(new SiteOrder(SiteOrder.Mode.MAINTENANCE, "ann", "disk"));
    w.node(A).propose(o -> new LedgerCommand.OrderSite(o, B, order, "ann", "disk"));
    pass(1);
    assertEquals(order, w.node(A).ledger().view().order(B));
    assertEquals(Optional.empty(), w.node(B).ledger().view().order(B));
    w.linked = true;
    pass(1);
    assertEquals(order, w.node(B).ledger().view().order(B));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void reportsSplitBrainAfterEitherNodeWasRestarted(boolean formerHolder) {
    holder.propose(origin -> new LedgerCommand.ConfirmActive(origin, s, holder.epoch(s)));
    pass(1);
    w.lying = true;
    assertThrows(AssertionError.class, () -> cutFor(60));
    other.propose(origin -> new LedgerCommand.ConfirmActive(origin, s, other.epoch(s)));
    long peerMayBeRemovedAt = w.now + 20 * SECOND;
    whileBothMayAct(25, () -> w.now > peerMayBeRemovedAt);
    holder.lists(s, holder);
    whileBothMayAct(5, () -> holder.entry(s).inSync().equals(Set.of(holder.site)));

    (formerHolder ? holder : other).restart();
    w.linked = true;
    w.lying = false;
    whileBothMayAct(5, () -> !w.overlaps.isEmpty());
    assertContains(only(w.overlaps), "fromAgo=" + PairOutput.Overlap.UNKNOWN);
  }
}
