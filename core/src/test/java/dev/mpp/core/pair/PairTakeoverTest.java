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

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pair.LeaseRegister.Version;
import dev.mpp.core.pair.PairWorld.Node;
import dev.mpp.core.reachability.CheckpointTiming;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Injects one fault at a time into a pair and checks which site becomes ACTIVE, and when. */
class PairTakeoverTest {
  private static final long TAKEOVER_SECONDS = TIMING.takeoverAfterNanos() / SECOND;

  private final PairWorld world = new PairWorld(7, 1);
  private final ServiceName service = world.services.getFirst();
  private final Node holder;
  private final Node other;

  PairTakeoverTest() {
    world.randomReleases = false;
    world.start();
    holder = world.node(world.actingSite(service).orElseThrow());
    other = holder.peer();
  }

  private void advanceSeconds(long seconds) {
    world.advance(seconds * SECOND);
  }

  private void cutFor(long seconds) {
    world.linked = false;
    advanceSeconds(seconds);
  }

  /**
   * Advances time and asserts that the node acts. The world fails the test if both sites ever act.
   */
  private void assertActsAfter(long seconds, Node node) {
    advanceSeconds(seconds);
    assertEquals(Optional.of(node.site), world.actingSite(service));
  }

  private void assertNoSiteActsAfter(long seconds) {
    advanceSeconds(seconds);
    assertEquals(Optional.empty(), world.actingSite(service));
  }

  /** Advances time until the condition holds and returns the elapsed nanoseconds. */
  private long await(long timeoutSeconds, BooleanSupplier condition) {
    long since = world.nowNanos;
    while (!condition.getAsBoolean()) {
      world.advance(SECOND / 20);
      assertTrue(world.nowNanos - since < timeoutSeconds * SECOND, "no instance took the role");
    }
    return world.nowNanos - since;
  }

  /**
   * Advances time until the condition holds or the time is up, without failing if both sites act.
   */
  private void advanceToleratingSplitBrain(int seconds, BooleanSupplier until) {
    for (int i = 0; i < 20 * seconds && !until.getAsBoolean(); i++) {
      try {
        world.advance(SECOND / 20);
      } catch (AssertionError bothAct) {
        assertContains(bothAct.getMessage(), "both act");
      }
    }
  }

  private void forceTakeoverAtOther(String reason) {
    other.deliver(new PairInput.ForceTakeover(service, "ann", reason));
  }

  private void crashHolderAndCutLink() {
    world.linked = false;
    holder.crash(false);
  }

  private void crashHolderAndItsUplink() {
    holder.crash(false);
    holder.uplinkUp = false;
  }

  /** Makes the holder set the in-sync sites and keep its current epoch. */
  private void proposeInSyncSet(Node... sites) {
    holder.proposeInSyncSet(service, sites);
    holder.claimsEnabled = false;
  }

  private void assertInSync(Node at, Node... sites) {
    assertEquals(PairWorld.sites(sites), at.clock(service).entry().inSyncSites());
  }

  @Test
  void keepsHolderWhenOnlyLinkIsCut() {
    world.linked = false;
    assertActsAfter(120, holder);
    world.linked = true;
    assertActsAfter(5, holder);
    assertTrue(world.overlaps.isEmpty());
  }

  /** The fault that caused the release may also have convinced the peer that this site is down. */
  @Test
  void doesNotReclaimLeaseReleasedDuringPartitionWithoutProof() {
    world.linked = false;
    assertActsAfter(60, holder);
    holder.release(service);
    assertNoSiteActsAfter(120);
    assertContains(holder.claimBlocker(service), "not proven down");
    world.linked = true;
    advanceSeconds(10);
    assertTrue(world.actingSite(service).isPresent());
    assertTrue(world.overlaps.isEmpty());
  }

  /** The holder has sequenced renewals that neither the peer nor its own reach could commit. */
  @Test
  void formerHolderClaimsAloneAfterOutageThatStrandedItsRenewals() {
    proposeInSyncSet(holder);
    advanceSeconds(2);
    holder.claimsEnabled = true;
    holder.uplinkUp = false;
    advanceSeconds(PairWorld.DETECTION_NANOS / SECOND);
    world.linked = false;
    other.crash(false);
    other.uplinkUp = false;
    assertNoSiteActsAfter(30);

    holder.uplinkUp = true;
    advanceSeconds(3 * TAKEOVER_SECONDS);
    assertEquals("", holder.claimBlocker(service));
    assertActsAfter(0, holder);
  }

  /** A message that waited in a suspended process's socket is out of date. */
  @Test
  void staleMessageDoesNotReviveSuspendedHolder() {
    holder.stalled = true;
    world.advance(3 * SECOND / 2);
    world.linked = false;
    // The dead-man switch has fenced the holder's server, so the proof is correct.
    world.falseEvidence = true;
    assertActsAfter(60, other);
    world.falseEvidence = false;
    holder.resume();
    assertActsAfter(60, other);
  }

  /** The checkpoints answered before the suspension and must be probed again. */
  @Test
  void resumedHolderDoesNotRenewOnStaleCheckpoints() {
    cutFor(20);
    holder.stalled = true;
    holder.uplinkUp = false;
    world.advance(PairWorld.DETECTION_NANOS + SECOND);
    long renewal = holder.entry(service).renewalCount();
    holder.resume();
    advanceSeconds(2);
    assertEquals(renewal, holder.entry(service).renewalCount());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void acknowledgesNewEpochOnlyAfterOwnOlderLeaseExpires(boolean restarts) {
    cutFor(20);
    forceTakeoverAtOther("wrong: the other one serves");
    advanceToleratingSplitBrain(20, () -> other.entry(service).epoch() >= 1_000_000);
    other.claimsEnabled = false;
    other.release(service);
    advanceToleratingSplitBrain(2, () -> !other.mayAct(service));
    assertActsAfter(1, holder);

    holder.claimsEnabled = false;
    other.claimsEnabled = true;
    world.linked = true;
    long since = world.nowNanos;
    if (restarts) {
      advanceSeconds(2);
      holder.restart();
    }
    await(30, () -> other.mayAct(service));
    long waited = world.nowNanos - since;
    long most = (restarts ? 3 : 2) * TIMING.leaseNanos();
    assertTrue(waited > TIMING.leaseNanos() - SECOND && waited < most, waited + " ns");
  }

  /** Zone serials for secondary name servers count renewals and must not drop by a week's worth. */
  @Test
  void losesFewRenewalsWhenBothSitesCrash() {
    holder.claimsEnabled = false; // From now on the holder only renews.
    other.claimsEnabled = false;
    while (holder.entry(service).renewalCount() < 2 * LeaseEntry.RENEWAL_PERSIST_INTERVAL + 500) {
      advanceSeconds(60);
    }
    long renewals = holder.entry(service).renewalCount();
    for (Node node : List.of(holder, other)) {
      node.crash(false);
      long kept = node.disk.toLeaseStoreState().entry(service).renewalCount();
      assertTrue(renewals - kept < LeaseEntry.RENEWAL_PERSIST_INTERVAL, kept + " of " + renewals);
    }
  }

  private PairLeaseProtocol restartedWith(PairPersistentState stored) {
    return new PairLeaseProtocol(
        new PairConfig(A, B, "a-2", A, Set.of(service), Set.of(), List.of(), TIMING), stored, 0);
  }

  @Test
  void remembersSupersededLeaseAcrossRestart() {
    PairLeaseProtocol protocol =
        restartedWith(
            new PairPersistentState(true, false, Map.of(), Map.of(), Set.of(), Set.of(service)));
    assertEquals(Set.of(service), unacknowledgedServices(protocol, 0));
    assertEquals(Set.of(service), unacknowledgedServices(protocol, TIMING.leaseNanos() - 1));
    assertEquals(Set.of(), unacknowledgedServices(protocol, 2 * TIMING.leaseNanos()));
    List<PairOutput> next = protocol.handle(new PairInput.Tick(), 2 * TIMING.leaseNanos() + 1);
    assertTrue(
        next.stream()
            .anyMatch(
                o ->
                    o instanceof PairOutput.Persist p && p.stored().supersededServices().isEmpty()),
        next.toString());
  }

  /** Ticks the protocol and reads the services from the single message that it sends. */
  private static Set<ServiceName> unacknowledgedServices(PairLeaseProtocol protocol, long now) {
    var sent =
        protocol.handle(new PairInput.Tick(), now).stream()
            .filter(PairOutput.Send.class::isInstance);
    return ((PairOutput.Send) only(sent.toList())).message().unacknowledgedServices();
  }

  /**
   * Before the first in-sync set is recorded, every site counts as in sync, including an
   * unreachable peer.
   */
  @Test
  void delaysExcludingUnreachablePeerFromFirstInSyncSet() {
    cutFor(3);
    proposeInSyncSet(holder);
    advanceSeconds(5);
    assertInSync(holder);
    advanceSeconds(TIMING.dropPeerAfterNanos() / SECOND);
    proposeInSyncSet(holder);
    advanceSeconds(1);
    assertInSync(holder, holder);
  }

  @Test
  void isolatedHolderStopsBeforePeerTakesOver() {
    world.linked = false;
    holder.uplinkUp = false;
    assertNoSiteActsAfter(9);
    assertActsAfter(TAKEOVER_SECONDS - 9 + 6, other);
  }

  private void restartOtherWithRpoAvailability() {
    world.rpoZeroServices = Set.of();
    other.restart();
    advanceSeconds(10);
  }

  /** Makes the other site ACTIVE and the only in-sync site, and disables automatic claims. */
  private void activateOtherWithRpoAvailability() {
    restartOtherWithRpoAvailability();
    holder.claimsEnabled = false;
    holder.release(service);
    await(10, () -> other.mayAct(service));
    other.claimsEnabled = false;
    other.propose(o -> new LeaseCommand.ConfirmActive(o, service, other.epoch(service)));
    other.proposeInSyncSet(service, other);
    advanceSeconds(1);
    assertEquals(Set.of(), other.snapshot.possiblyBehind());
  }

  @Test
  void assumesOutOfSyncPeerMayHaveWrittenUnderRpoAvailability() {
    activateOtherWithRpoAvailability();
    other.uplinkUp = false;
    cutFor(TIMING.dropPeerAfterNanos() / SECOND);
    assertEquals(Set.of(service), other.snapshot.possiblyBehind());
  }

  @Test
  void assumesUnreachableLeaseHolderMayHavePromoted() {
    activateOtherWithRpoAvailability();
    other.release(service);
    advanceSeconds(1);
    holder.propose(
        o ->
            new LeaseCommand.Claim(
                o, service, holder.epoch(service), holder.entry(service).renewalCount()));
    assertActsAfter(1, holder);
    cutFor(3);
    assertEquals(Set.of(service), other.snapshot.possiblyBehind());
  }

  @Test
  void startsTakeoverDelayAtUplinkLossAfterEarlierLinkCut() {
    restartOtherWithRpoAvailability();
    cutFor(300);
    holder.uplinkUp = false;
    assertTrue(await(60, () -> other.mayAct(service)) >= TIMING.takeoverAfterNanos() - SECOND);
  }

  /** The standby's checkpoints have not failed yet, but its own uplink caused the timeouts. */
  @Test
  void ignoresProbeTimeoutsWhileOwnUplinkIsDown() {
    restartOtherWithRpoAvailability();
    cutFor(20);
    other.uplinkUp = false;
    world.advance(9 * SECOND / 5);
    holder.uplinkUp = false;
    other.uplinkUp = true;
    assertTrue(await(60, () -> other.mayAct(service)) >= TIMING.takeoverAfterNanos());
  }

  /** The standby's own outage is too short for its checkpoints to notice. */
  @Test
  void startsTakeoverDelayOnlyOnceOwnUplinkIsConfirmed() {
    world.timing =
        PairTiming.of(
            PairWorld.LEASE,
            new CheckpointTiming(SECOND, PairWorld.DETECTION_NANOS, PairWorld.DETECTION_NANOS),
            PairWorld.CHECKPOINTS);
    restartOtherWithRpoAvailability();
    cutFor(20);
    other.uplinkUp = false;
    world.advance(9 * SECOND / 5);
    holder.uplinkUp = false;
    other.uplinkUp = true;
    assertTrue(await(60, () -> other.mayAct(service)) >= TIMING.takeoverAfterNanos());
  }

  @Test
  void distrustsBrokenPathOneTakeoverDelayAfterFirstMiss() {
    world.falseEvidence = true;
    long waited = await(60, () -> other.snapshot.independentPathsDown());
    assertTrue(waited >= TIMING.takeoverAfterNanos(), waited + " ns");
    assertTrue(waited <= TIMING.takeoverAfterNanos() + 12 * SECOND, waited + " ns");
  }

  /** The peer cannot send unpersisted state, but can send what it persisted earlier. */
  @Test
  void restartedHolderLearnsOfTakeoverDespiteSlowPeerDisk() {
    world.linked = false;
    crashHolderAndItsUplink();
    assertActsAfter(TAKEOVER_SECONDS + 8, other);
    other.maxDiskWriteNanos = 20 * SECOND;
    for (int i = 0; i < 3; i++) {
      other.proposeInSyncSet(service, other);
    }
    holder.uplinkUp = true;
    holder.boot();
    world.linked = true;
    advanceSeconds(20); // Fails if both sites act.
    assertFalse(holder.mayAct(service));
  }

  /** A late renewal from the previous process must not be mistaken for one from the new process. */
  @Test
  void skipsPossiblyInFlightVersionsAfterRestart() {
    long before = registerOnOtherDisk().version().changeCount();
    holder.restart();
    advanceSeconds(15);
    assertTrue(world.actingSite(service).isPresent());
    long after = registerOnOtherDisk().version().changeCount();
    assertTrue(after > before + 500, before + ", then " + after);
  }

  private LeaseRegister registerOnOtherDisk() {
    return Objects.requireNonNull(other.disk.registers().get(service));
  }

  /**
   * The gap is as large as after a restart, but the changes may be real, so the lease may still be
   * valid.
   */
  @Test
  void treatsVersionGapAsMissedChangesAfterLongPartition() {
    PairLeaseProtocol protocol = restartedWith(PairPersistentState.EMPTY);
    Version afterRestart = new Version(1, 1_001);
    Version mine = new Version(1, 0);
    assertFalse(protocol.hasMissedChanges(mine, afterRestart, TIMING.leaseNanos()));
    assertTrue(protocol.hasMissedChanges(mine, afterRestart, 2 * TIMING.leaseNanos()));
    assertTrue(protocol.hasMissedChanges(mine, new Version(1, 2), 0));
    assertTrue(
        protocol.hasMissedChanges(new Version(1, 9), new Version(8, 3), 0),
        "each changed it alone");
  }

  @Test
  void isolatedStandbyDoesNotTakeOver() {
    crashHolderAndCutLink();
    other.uplinkUp = false;
    assertNoSiteActsAfter(120);
  }

  @Test
  void returningHolderAdoptsHigherEpoch() {
    holder.uplinkUp = false;
    cutFor(30);
    long epoch = other.epoch(service);
    long last = holder.epoch(service);
    assertTrue(
        epoch >= last + TAKEOVER_SECONDS * PairLeaseProtocol.EPOCHS_SKIPPED_PER_SECOND,
        last + ", then " + epoch);
    holder.uplinkUp = true;
    world.linked = true;
    assertActsAfter(3, other);
    assertEquals(epoch, holder.epoch(service));
  }

  @Test
  void holderRestartedDuringPartitionWaitsForPeer() {
    world.linked = false;
    holder.restart();
    assertNoSiteActsAfter(60);
    world.linked = true;
    advanceSeconds(15);
    assertTrue(world.actingSite(service).isPresent());
  }

  /** Renewals made during the partition were neither persisted nor sent to the peer. */
  @Test
  void restartedHolderGrantsNothingForOneLeaseDuration() {
    cutFor(20);
    holder.restart();
    world.linked = true;
    assertTrue(await(30, () -> world.actingSite(service).isPresent()) >= TIMING.leaseNanos());
  }

  @Test
  void delaysRemovingUnreachablePeerForEveryService() {
    PairWorld two = new PairWorld(7, 2);
    two.start();
    Node node = two.node(two.actingSite(two.services.getFirst()).orElseThrow());
    assertTrue(node.mayAct(two.services.getLast()));
    two.services.forEach(name -> node.proposeInSyncSet(name, node, node.peer()));
    two.advance(SECOND);
    two.linked = false;
    two.services.forEach(name -> node.proposeInSyncSet(name, node));
    two.advance(10 * SECOND);
    two.services.forEach(name -> assertEquals(Set.of(A, B), node.entry(name).inSyncSites()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void reportsSplitBrainCausedByFalseEvidence(boolean givenUpSince) {
    world.falseEvidence = true;
    assertContains(assertThrows(AssertionError.class, () -> cutFor(60)).getMessage(), "both act");
    if (givenUpSince) {
      long until = world.nowNanos + 2 * SECOND;
      advanceToleratingSplitBrain(5, () -> world.nowNanos > until);
      holder.release(service);
      advanceToleratingSplitBrain(5, () -> holder.entry(service).holder().isEmpty());
    }
    world.linked = true;
    world.falseEvidence = false;
    long epochBefore = holder.epoch(service);
    advanceToleratingSplitBrain(5, () -> !world.overlaps.isEmpty());
    assertContains(only(world.overlaps), "ownEpoch=" + epochBefore);
    assertActsAfter(2, other);
  }

  @Test
  void removesPeerFromInSyncSetOnlyAfterPeerStopsRelyingOnIt() {
    proposeInSyncSet(holder, other);
    advanceSeconds(1);
    assertInSync(other, holder, other);
    cutFor(3);
    proposeInSyncSet(holder);
    advanceSeconds(TIMING.dropPeerAfterNanos() / SECOND - 5);
    assertInSync(holder, holder, other);
    advanceSeconds(6);
    proposeInSyncSet(holder);
    advanceSeconds(1);
    assertInSync(holder, holder);
    assertInSync(other, holder, other);

    crashHolderAndItsUplink();
    assertNoSiteActsAfter(120); // The standby may lack acknowledged writes.
    assertEquals(Set.of(service), other.snapshot.possiblyBehind());
    forceTakeoverAtOther("they are given up");
    assertActsAfter(8, other);
  }

  @Test
  void removesPeerFromInSyncSetWhenOnlyViewsArrive() {
    proposeInSyncSet(holder, other);
    advanceSeconds(1);
    for (long i = 0; i <= TIMING.dropPeerAfterNanos() / SECOND; i++) {
      world.nodes.forEach(n -> n.deliver(new PairInput.PeerContact()));
      cutFor(1);
    }
    proposeInSyncSet(holder);
    advanceSeconds(1);
    assertInSync(holder, holder);
    crashHolderAndItsUplink();
    assertNoSiteActsAfter(120);
  }

  /** The link may heal at any moment, and the peer must not then consider itself in sync. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void removesPeerFromInSyncSetWhenLinkIsOneWay(boolean hearsForAMoment) {
    proposeInSyncSet(holder, other);
    advanceSeconds(1);
    world.nonReceivingNode = Optional.of(other);
    for (long i = 0; i <= TIMING.dropPeerAfterNanos() / SECOND + 5; i++) {
      proposeInSyncSet(holder);
      advanceSeconds(1);
    }
    assertInSync(holder, holder);
    if (hearsForAMoment) {
      world.nonReceivingNode = Optional.empty();
      advanceSeconds(1);
      assertInSync(other, holder);
    } else {
      crashHolderAndItsUplink();
      assertNoSiteActsAfter(120);
    }
  }

  @Test
  void inSyncPeerTakesOverOnceHolderIsProvenDown() {
    proposeInSyncSet(holder, other);
    advanceSeconds(1);
    crashHolderAndItsUplink();
    assertActsAfter(TAKEOVER_SECONDS + 6, other);
  }

  @Test
  void forcedTakeoverSucceedsOnlyWhenPeerIsUnreachable() {
    forceTakeoverAtOther("drill");
    assertActsAfter(20, holder); // The holder was reachable.
    crashHolderAndCutLink();
    assertNoSiteActsAfter(5);
    forceTakeoverAtOther("burnt down");
    assertActsAfter(8, other);
    assertEquals(
        Optional.of(new LeaseRegister.ForcedTakeover("ann", "burnt down")),
        registerOnOtherDisk().forcedTakeover());
  }

  /** The first site waited longer for its takeover and therefore skipped more epochs. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void activeSiteKeepsLeaseAfterBothSitesWereForced(boolean firstGaveUp) {
    crashHolderAndCutLink();
    advanceSeconds(60);
    forceTakeoverAtOther("burnt down");
    assertActsAfter(8, other);
    other.claimsEnabled = false;
    if (firstGaveUp) {
      other.release(service);
      advanceSeconds(1);
    }
    other.crash(false);
    holder.boot();
    advanceSeconds(5);
    holder.deliver(new PairInput.ForceTakeover(service, "bob", "the other one, too"));
    assertActsAfter(8, holder);
    holder.claimsEnabled = false;
    long tenure = holder.epoch(service);
    holder.propose(o -> new LeaseCommand.ConfirmActive(o, service, tenure));
    advanceSeconds(1);
    other.claimsEnabled = true;
    other.boot();
    assertTrue(other.epoch(service) > holder.epoch(service));
    world.linked = true;
    for (long until = world.nowNanos + 30 * SECOND;
        world.nowNanos < until;
        world.advance(SECOND / 20)) {
      assertActsAfter(0, holder);
      assertTrue(
          holder.clock(service).earliestLeaseEndNanos() > world.nowNanos,
          "its name server goes on answering");
    }
    assertEquals(tenure, holder.clock(service).grantedEpoch());
    assertEquals(holder.epoch(service), other.epoch(service));
  }

  /** A destroyed site cannot resume the service. */
  @Test
  void forcedTakeoverEndsPause() {
    holder.propose(o -> new LeaseCommand.Pause(o, service, true, "bob", "firmware"));
    advanceSeconds(2);
    crashHolderAndCutLink();
    world.falseEvidence = true; // The holder is proven down, but the pause still applies.
    assertNoSiteActsAfter(60);
    forceTakeoverAtOther("burnt down");
    assertActsAfter(8, other);
    assertEquals(Optional.empty(), registerOnOtherDisk().entry().paused());
  }

  /**
   * Contact outside the lease protocol also invalidates the operator's claim that the peer is down.
   */
  @Test
  void anyPeerContactCancelsForcedTakeover() {
    crashHolderAndCutLink();
    advanceSeconds(5);
    forceTakeoverAtOther("burnt down");
    other.deliver(new PairInput.PeerContact());
    assertNoSiteActsAfter(20);
  }

  @Test
  void siteWithEmptyDiskClaimsNothingBeforePeerContact() {
    other.crash(true);
    holder.crash(false);
    other.boot();
    forceTakeoverAtOther("impatient");
    assertNoSiteActsAfter(60);
    assertEquals(0, other.epoch(service));
  }

  @Test
  void replicatesSiteMaintenanceWhenLinkHeals() {
    world.linked = false;
    var order = Optional.of(new SiteMaintenance(SiteMaintenance.Mode.MAINTENANCE, "ann", "disk"));
    world.node(A).propose(o -> new LeaseCommand.SetSiteMaintenance(o, B, order, "ann", "disk"));
    advanceSeconds(1);
    assertEquals(order, world.node(A).protocol().committedState().maintenance(B));
    assertEquals(Optional.empty(), world.node(B).protocol().committedState().maintenance(B));
    world.linked = true;
    advanceSeconds(1);
    assertEquals(order, world.node(B).protocol().committedState().maintenance(B));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void reportsSplitBrainAfterEitherNodeWasRestarted(boolean formerHolder) {
    holder.propose(
        origin -> new LeaseCommand.ConfirmActive(origin, service, holder.epoch(service)));
    advanceSeconds(1);
    world.falseEvidence = true;
    assertThrows(AssertionError.class, () -> cutFor(60));
    other.propose(origin -> new LeaseCommand.ConfirmActive(origin, service, other.epoch(service)));
    long peerMayBeRemovedAt = world.nowNanos + 20 * SECOND;
    advanceToleratingSplitBrain(25, () -> world.nowNanos > peerMayBeRemovedAt);
    holder.proposeInSyncSet(service, holder);
    advanceToleratingSplitBrain(
        5, () -> holder.entry(service).inSyncSites().equals(Set.of(holder.site)));

    (formerHolder ? holder : other).restart();
    world.linked = true;
    world.falseEvidence = false;
    advanceToleratingSplitBrain(5, () -> !world.overlaps.isEmpty());
    assertContains(only(world.overlaps), "startedAgoNanos=" + PairOutput.SplitBrain.UNKNOWN);
  }
}
