package dev.mpp.core.pair;

import static dev.mpp.core.pair.PairWorld.A;
import static dev.mpp.core.pair.PairWorld.B;
import static dev.mpp.core.pair.PairWorld.SECOND;
import static dev.mpp.core.pair.PairWorld.TIMING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.SiteOrder;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pair.Register.Version;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One fault at a time: who is ACTIVE afterwards, and after how long. */
class PairTakeoverTest {
  private final PairWorld w = new PairWorld(7, 1);
  private final ServiceName s = w.services.getFirst();
  private SiteId holder = A;
  private SiteId other = B;

  @BeforeEach
  void oneOfThemHolds() {
    w.releases = false;
    w.node(A).boot();
    w.node(B).boot();
    w.run(15 * SECOND);
    holder = w.actor(s).orElseThrow();
    other = holder.equals(A) ? B : A;
  }

  private void pass(long seconds) {
    w.run(w.now + seconds * SECOND);
  }

  @Test
  void aCutLinkAloneChangesNothing() {
    w.linked = false;
    pass(120);
    assertEquals(Optional.of(holder), w.actor(s));
    w.linked = true;
    pass(5);
    assertEquals(Optional.of(holder), w.actor(s));
    assertTrue(w.overlaps.isEmpty());
  }

  /** What kept it from serving may have been the other's proof. */
  @Test
  void aRoleGivenUpAloneIsNotTakenAgainWithoutAProof() {
    w.linked = false;
    pass(60);
    assertEquals(Optional.of(holder), w.actor(s));
    w.node(holder).release(s);
    pass(120);
    assertEquals(Optional.empty(), w.actor(s));
    assertTrue(w.node(holder).withheld(s).contains("does not prove"), w.node(holder).withheld(s));
    w.linked = true;
    pass(10);
    assertTrue(w.actor(s).isPresent());
    assertTrue(w.overlaps.isEmpty());
  }

  /** A message that waited in a suspended process's socket says what was true long ago. */
  @Test
  void aSuspendedHolderIsNotRevivedByAMessageFromBeforeItsSuspension() {
    w.node(holder).stalled = true;
    w.run(w.now + 3 * SECOND / 2);
    w.linked = false;
    w.lying = true; // its dead-man has fenced its server: the proof is true
    pass(60);
    assertEquals(Optional.of(other), w.actor(s));
    w.lying = false;
    w.node(holder).resume();
    for (int i = 0; i < 600; i++) {
      w.run(w.now + SECOND / 10); // fails as soon as both act
    }
    assertEquals(Optional.of(other), w.actor(s));
  }

  /** Its checkpoints answered before: whether they do now is not known before they are asked. */
  @Test
  void aSuspendedHolderThatIsAloneRenewsNothingByWhatItSawBefore() {
    w.linked = false;
    pass(20);
    PairWorld.Node node = w.node(holder);
    node.stalled = true;
    node.world = false;
    w.run(w.now + PairWorld.DETECTION + SECOND);
    long renewal = node.ledger().view().entry(s).renewal();
    node.resume();
    pass(2);
    assertEquals(renewal, node.ledger().view().entry(s).renewal());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whatThePeerOpensNextIsAgreedToOnlyWhenTheLeaseOfALowerEpochIsOver(boolean restarts) {
    w.linked = false;
    pass(20);
    PairWorld.Node taker = w.node(other);
    taker.in(new PairInput.Force(s, "ann", "wrong: the other one serves"));
    for (int i = 0; i < 400 && taker.ledger().view().entry(s).epoch() < 1_000_000; i++) {
      try {
        w.run(w.now + SECOND / 20);
      } catch (AssertionError bothAct) {
        assertTrue(bothAct.getMessage().contains("both act"), bothAct.getMessage());
      }
    }
    taker.wants = false;
    taker.release(s);
    for (int i = 0; i < 40 && taker.acts(s); i++) {
      try {
        w.run(w.now + SECOND / 20);
      } catch (AssertionError stillBoth) {
        assertTrue(stillBoth.getMessage().contains("both act"), stillBoth.getMessage());
      }
    }
    pass(1);
    assertEquals(Optional.of(holder), w.actor(s));
    w.node(holder).wants = false;
    taker.wants = true;
    w.linked = true;
    long since = w.now;
    if (restarts) {
      pass(2);
      w.node(holder).crash(false);
      w.node(holder).boot();
    }
    while (w.actor(s).filter(other::equals).isEmpty()) {
      w.run(w.now + SECOND / 20);
      assertTrue(w.now - since < 30 * SECOND, "nobody took it");
    }
    long waited = w.now - since;
    long most = (restarts ? 3 : 2) * TIMING.lease();
    assertTrue(waited > TIMING.lease() - SECOND && waited < most, waited + " ns");
  }

  /** Serials of zones for secondaries count renewals, and must not fall by what a week adds. */
  @Test
  void aPowerCutAtBothSitesForgetsFewRenewals() {
    w.node(holder).wants = false; // it only renews from here on
    w.node(other).wants = false;
    long renewals = 0;
    while (renewals < 2 * LeaseEntry.RENEWALS_KEPT + 500) {
      pass(60);
      renewals = w.node(holder).ledger().view().entry(s).renewal();
    }
    for (SiteId site : List.of(A, B)) {
      w.node(site).crash(false);
      long kept = w.node(site).disk.state().entry(s).renewal();
      assertTrue(
          renewals - kept < LeaseEntry.RENEWALS_KEPT, site + ": " + kept + " of " + renewals);
    }
  }

  @Test
  void aRestartedSiteRemembersThatALeaseOfItsFormerRunWasDisplaced() {
    PairStored stored = new PairStored(true, Map.of(), Map.of(), Set.of(), Set.of(s));
    PairLedger l =
        new PairLedger(
            new PairConfig(A, B, "a-2", A, Set.of(s), Set.of(), List.of(), TIMING), stored, 0);
    assertEquals(List.of(Set.of(s)), holds(l.on(new PairInput.Tick(), 0)));
    assertEquals(List.of(Set.of(s)), holds(l.on(new PairInput.Tick(), TIMING.lease() - 1)));
    assertEquals(List.of(Set.of()), holds(l.on(new PairInput.Tick(), 2 * TIMING.lease())));
    List<PairOutput> next = l.on(new PairInput.Tick(), 2 * TIMING.lease() + 1);
    assertTrue(
        next.stream()
            .anyMatch(o -> o instanceof PairOutput.Persist p && p.stored().displaced().isEmpty()),
        next.toString());
  }

  private static List<Set<ServiceName>> holds(List<PairOutput> outputs) {
    return outputs.stream()
        .filter(o -> o instanceof PairOutput.Send)
        .map(o -> ((PairOutput.Send) o).message().holds())
        .toList();
  }

  /** Before the first statement everybody counts as in sync, the silent peer too. */
  @Test
  void underRpoZeroTheFirstListAloneLeavesThePeerOutOnlyAsLateAsAnyOther() {
    w.linked = false;
    pass(3);
    state(Set.of(holder));
    pass(5);
    assertEquals(Set.of(), inSync(holder));
    pass(TIMING.desert() / SECOND);
    state(Set.of(holder));
    pass(1);
    assertEquals(Set.of(holder), inSync(holder));
  }

  @Test
  void aBlackHoledHolderStandsDownAndTheOtherTakesOverAfterIt() {
    w.linked = false;
    w.node(holder).world = false;
    pass(9);
    assertEquals(Optional.empty(), w.actor(s));
    pass(TIMING.takeover() / SECOND - 9 + 6);
    assertEquals(Optional.of(other), w.actor(s));
  }

  @Test
  void aLinkThatIsCutLongBeforeTheHolderLosesTheWorldBeginsTheWaitWithTheWorld() {
    w.zero = Set.of();
    w.node(other).crash(false);
    w.node(other).boot();
    pass(10);
    w.linked = false;
    pass(300);
    w.node(holder).world = false;
    long since = w.now;
    while (w.actor(s).filter(other::equals).isEmpty()) {
      w.run(w.now + SECOND / 10);
      assertTrue(w.now - since < 60 * SECOND, "nobody took over");
    }
    assertTrue(w.now - since >= TIMING.takeover() - SECOND);
  }

  /** Its own checkpoints have not failed yet, but what it saw as silence was its own. */
  @Test
  void whatLooksSilentWhileTheOtherIsBlindItselfProvesNothing() {
    w.zero = Set.of();
    w.node(other).crash(false);
    w.node(other).boot();
    pass(10);
    w.linked = false;
    pass(20);
    w.node(other).world = false;
    w.run(w.now + 9 * SECOND / 5);
    w.node(holder).world = false;
    w.node(other).world = true;
    long since = w.now;
    while (w.actor(s).filter(other::equals).isEmpty()) {
      w.run(w.now + SECOND / 20);
      assertTrue(w.now - since < 60 * SECOND, "nobody took over");
    }
    assertTrue(w.now - since >= TIMING.takeover(), (w.now - since) / SECOND + " s");
  }

  /** What is not on disk cannot be told yet; what was before, can. */
  @Test
  void aHolderThatRestartsLearnsOfTheTakeoverThoughTheOthersDiskIsSlow() {
    w.linked = false;
    w.node(holder).crash(false);
    w.node(holder).world = false;
    pass(TIMING.takeover() / SECOND + 8);
    assertEquals(Optional.of(other), w.actor(s));
    w.node(other).write = 20 * SECOND;
    for (int i = 0; i < 3; i++) {
      long epoch = w.node(other).clock(s).entry().epoch();
      w.node(other).propose(o -> new LedgerCommand.SetInSyncSites(o, s, epoch, Set.of(other)));
    }
    w.node(holder).world = true;
    w.node(holder).boot();
    w.linked = true;
    pass(20); // fails as soon as both act
    assertNotEquals(Optional.of(holder), w.actor(s));
  }

  /** A renewal of its former run that comes late must not pass for what this one did. */
  @Test
  void aRestartedSiteLeavesOutTheVersionsThatMayStillBeOnTheirWay() {
    long before = changes(other);
    w.node(holder).crash(false);
    w.node(holder).boot();
    pass(15);
    assertTrue(w.actor(s).isPresent());
    assertTrue(changes(other) > before + 500, before + ", then " + changes(other));
  }

  /** As many changes as a restarted site leaves out, but real ones: its lease may still run. */
  @Test
  void afterALongSilenceNoChangeCountsAsLeftOut() {
    PairConfig config = new PairConfig(A, B, "a-2", A, Set.of(s), Set.of(), List.of(), TIMING);
    PairLedger ledger = new PairLedger(config, PairStored.EMPTY, 0);
    Version afterRestart = new Version(1, 1_001);
    assertFalse(ledger.missed(Version.NONE, afterRestart, TIMING.lease()));
    assertTrue(ledger.missed(Version.NONE, afterRestart, 2 * TIMING.lease()));
    assertTrue(ledger.missed(Version.NONE, new Version(1, 2), 0));
  }

  private long changes(SiteId at) {
    return Objects.requireNonNull(w.node(at).disk.registers().get(s)).version().changes();
  }

  @Test
  void theOtherAloneWithoutTheWorldTakesNothing() {
    w.node(holder).crash(false);
    w.linked = false;
    w.node(other).world = false;
    pass(120);
    assertEquals(Optional.empty(), w.actor(s));
  }

  @Test
  void aHolderThatReturnsFollowsTheHigherEpoch() {
    w.linked = false;
    w.node(holder).world = false;
    pass(30);
    long epoch = w.node(other).clock(s).entry().epoch();
    long last = w.node(holder).clock(s).entry().epoch();
    long leftOut = TIMING.takeover() / SECOND * PairLedger.LEFT_OUT_PER_SECOND;
    assertTrue(epoch >= last + leftOut, last + ", then " + epoch);
    w.node(holder).world = true;
    w.linked = true;
    pass(3);
    assertEquals(epoch, w.node(holder).clock(s).entry().epoch());
    assertEquals(Optional.of(other), w.actor(s));
  }

  @Test
  void aHolderThatRestartsWhileTheOtherIsSilentWaitsForItOrForProof() {
    w.linked = false;
    w.node(holder).crash(false);
    w.node(holder).boot();
    pass(60);
    assertEquals(Optional.empty(), w.actor(s));
    w.linked = true;
    pass(15);
    assertTrue(w.actor(s).isPresent());
  }

  /** What its former run renewed alone is not on its disk, and the other one never knew it. */
  @Test
  void aFormerHolderThatRestartedGrantsNothingForALease() {
    w.linked = false;
    pass(20);
    w.node(holder).crash(false);
    w.node(holder).boot();
    w.linked = true;
    long since = w.now;
    while (w.actor(s).isEmpty()) {
      w.run(w.now + SECOND / 10);
      assertTrue(w.now - since < 30 * SECOND, "nobody took it");
    }
    assertTrue(w.now - since >= TIMING.lease(), (w.now - since) / SECOND + " s");
  }

  @Test
  void noneOfSeveralServicesTakesASilentPeerOffTheSitesInSyncEarly() {
    PairWorld two = new PairWorld(7, 2);
    two.node(A).boot();
    two.node(B).boot();
    two.run(15 * SECOND);
    PairWorld.Node node = two.node(two.actor(two.services.getFirst()).orElseThrow());
    assertEquals(Optional.of(node.site), two.actor(two.services.getLast()));
    state(two, node, Set.of(A, B));
    two.run(two.now + SECOND);
    two.linked = false;
    state(two, node, Set.of(node.site));
    two.run(two.now + 10 * SECOND);
    for (ServiceName name : two.services) {
      assertEquals(Set.of(A, B), node.ledger().view().entry(name).inSync(), name.toString());
    }
  }

  private static void state(PairWorld world, PairWorld.Node node, Set<SiteId> sites) {
    for (ServiceName name : world.services) {
      long epoch = node.clock(name).entry().epoch();
      node.propose(o -> new LedgerCommand.SetInSyncSites(o, name, epoch, sites));
    }
  }

  @Test
  void falseEvidenceIsTheHoleAndIsReportedWithItsWindow() {
    w.linked = false;
    w.lying = true;
    AssertionError both = assertThrows(AssertionError.class, () -> pass(60));
    assertTrue(both.getMessage().contains("both act"), both.getMessage());
    w.linked = true;
    w.lying = false;
    // The judge is told of the overlap; from here on only what the two say matters.
    long epochBefore = w.node(holder).clock(s).entry().epoch();
    for (int i = 0; i < 100 && w.overlaps.isEmpty(); i++) {
      try {
        w.run(w.now + SECOND / 20);
      } catch (AssertionError stillBoth) {
        assertTrue(w.now > 0);
      }
    }
    assertEquals(1, w.overlaps.size(), w.overlaps.toString());
    assertTrue(w.overlaps.getFirst().contains("ownEpoch=" + epochBefore), w.overlaps.getFirst());
    pass(2);
    assertEquals(Optional.of(other), w.actor(s));
  }

  private void state(Set<SiteId> sites) {
    long epoch = w.node(holder).clock(s).entry().epoch();
    w.node(holder).propose(o -> new LedgerCommand.SetInSyncSites(o, s, epoch, sites));
    w.node(holder).wants = false; // it keeps the epoch
  }

  private Set<SiteId> inSync(SiteId at) {
    return w.node(at).clock(s).entry().inSync();
  }

  @Test
  void underRpoZeroAHolderAloneDropsTheOtherOnlyWhenThatCannotRelyOnItAnyMore() {
    state(Set.of(A, B));
    pass(1);
    assertEquals(Set.of(A, B), inSync(other));
    w.linked = false;
    pass(3);
    state(Set.of(holder));
    pass(TIMING.desert() / SECOND - 5);
    assertEquals(Set.of(A, B), inSync(holder));
    pass(6);
    state(Set.of(holder));
    pass(1);
    assertEquals(Set.of(holder), inSync(holder));
    assertEquals(Set.of(A, B), inSync(other));

    w.node(holder).crash(false);
    w.node(holder).world = false;
    pass(120);
    assertEquals(Optional.empty(), w.actor(s), "it may lack acknowledged writes");
    w.node(other).in(new PairInput.Force(s, "ann", "they are given up"));
    pass(8);
    assertEquals(Optional.of(other), w.actor(s));
  }

  @Test
  void underRpoZeroTheOtherTakesOverAtOnceWhenTheProofIsThere() {
    state(Set.of(A, B));
    pass(1);
    w.node(holder).crash(false);
    w.node(holder).world = false;
    pass(TIMING.takeover() / SECOND + 6);
    assertEquals(Optional.of(other), w.actor(s));
  }

  private void burnsDown() {
    w.linked = false;
    w.node(holder).crash(false);
    w.node(other).wants = true;
  }

  @Test
  void anOperatorsWordReplacesTheProofButNotAHeardPeer() {
    w.node(other).in(new PairInput.Force(s, "ann", "drill"));
    pass(20);
    assertEquals(Optional.of(holder), w.actor(s), "it was heard");

    burnsDown();
    pass(5);
    assertEquals(Optional.empty(), w.actor(s));
    w.node(other).in(new PairInput.Force(s, "ann", "burnt down"));
    pass(8);
    assertEquals(Optional.of(other), w.actor(s));
    Register kept = w.node(other).disk.registers().get(s);
    assertEquals(
        Optional.of(new Register.Forced("ann", "burnt down")),
        Optional.ofNullable(kept).flatMap(Register::forced));
  }

  /** Who burnt down cannot resume it. */
  @Test
  void anOperatorsWordEndsAPauseThatOnlyTheLostSiteCouldEnd() {
    w.node(holder).propose(o -> new LedgerCommand.Pause(o, s, true, "bob", "firmware"));
    pass(2);
    burnsDown();
    w.lying = true; // there is a proof, and a pause outlives it
    pass(60);
    assertEquals(Optional.empty(), w.actor(s));
    w.node(other).in(new PairInput.Force(s, "ann", "burnt down"));
    pass(8);
    assertEquals(Optional.of(other), w.actor(s));
    Register kept = w.node(other).disk.registers().get(s);
    assertEquals(Optional.empty(), Objects.requireNonNull(kept).entry().paused());
  }

  /** On another way than the ledger's: nobody has to vouch for it any more, nor may. */
  @Test
  void anOperatorsWordEndsWhenThePeerIsHeardOnAnyWay() {
    burnsDown();
    pass(5);
    w.node(other).in(new PairInput.Force(s, "ann", "burnt down"));
    w.node(other).in(new PairInput.Heard());
    pass(20);
    assertEquals(Optional.empty(), w.actor(s));
  }

  @Test
  void anEmptyDiskTakesNothingBeforeItHasMetTheOther() {
    w.node(other).crash(true);
    w.node(holder).crash(false);
    w.node(other).boot();
    w.node(other).in(new PairInput.Force(s, "ann", "impatient"));
    pass(60);
    assertEquals(Optional.empty(), w.actor(s));
    assertEquals(0, w.node(other).clock(s).entry().epoch());
  }

  @Test
  void anOrderAboutASiteGoesWhereTheLinkDoes() {
    w.linked = false;
    SiteOrder order = new SiteOrder(SiteOrder.Mode.MAINTENANCE, "ann", "disk");
    w.node(A).propose(o -> new LedgerCommand.OrderSite(o, B, Optional.of(order), "ann", "disk"));
    pass(1);
    assertEquals(Optional.of(order), w.node(A).ledger().view().order(B));
    assertFalse(w.node(B).ledger().view().order(B).isPresent());
    w.linked = true;
    pass(1);
    assertEquals(Optional.of(order), w.node(B).ledger().view().order(B));
  }
}
