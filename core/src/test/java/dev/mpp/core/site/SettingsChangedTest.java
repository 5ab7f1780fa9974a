package dev.mpp.core.site;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.assertStartsWith;
import static dev.mpp.core.Asserts.only;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.FenceServer;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteEvent.SettingsChanged;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.reachability.CheckpointSpec;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.settings.SiteSettings.Member;
import dev.mpp.core.settings.SiteSettings.Service;
import dev.mpp.core.settings.StallPolicy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests reloading the settings of a running site. */
final class SettingsChangedTest extends ControllerFixture {
  private SiteSettings withAllReloadableSettingsChanged(
      FailureThresholds thresholds, long pollInterval) {
    Service s = settings.service(SERVICE);
    PoolConfig p = s.pool();
    Consumer<SiteSettings.ServiceOptions> changes =
        draft -> {
          draft.rpoZero = !s.rpoZero();
          draft.requireReachability = Reach.NONE;
          draft.classicPolicy = true;
          draft.lagLimitSeconds = 5;
          draft.holdDownNanos = 7000 * MS;
          draft.stallPolicy = StallPolicy.FAIL;
          draft.pollIntervalNanos = pollInterval;
        };
    PoolConfig pool =
        new PoolConfig(p.name(), p.servers(), p.roles(), thresholds, p.failAt(), false);
    var members =
        Map.of(A, new Member(false, 1), B, new Member(false, 900), W, new Member(true, 0));
    return settings(
        "new", members, List.of(Service.of(SERVICE, pool, s.pools(), members.size(), changes)));
  }

  private SiteSettings withAvailability(ServerAddress... servers) {
    return withServices(List.of(service(draft -> draft.rpoZero = false, pool(servers))));
  }

  /** Returns settings with these local servers, the PRIMARY first. */
  private SiteSettings withServers(ServerAddress... servers) {
    return withServices(List.of(service(_ -> {}, pool(servers))));
  }

  private SiteSettings withServices(List<Service> services) {
    return settings("", settings.members(), services);
  }

  private void assertAccepted(SiteSettings next, CheckpointSpec... checkpoints) {
    OperatorResult answer =
        sendOperatorCommand(new SettingsChanged(next, List.of(checkpoints), false));
    assertInstanceOf(OperatorResult.Done.class, answer, answer::toLine);
  }

  /** Asserts that the reload is refused and returns the reason. */
  private String assertRefused(SiteSettings next) {
    return assertInstanceOf(
            OperatorResult.Refused.class,
            sendOperatorCommand(new SettingsChanged(next, List.of(), false)))
        .reason();
  }

  private List<ServerAddress> servers() {
    return view().servers().stream().map(SiteView.ServerView::address).toList();
  }

  @Test
  void keepsServerActiveAndAppliesNewSettings() {
    becomeActive();
    long epoch = leaseEntry().epoch();
    assertAccepted(withAllReloadableSettingsChanged(FailureThresholds.parse("1,1,1,2"), 9000 * MS));
    assertEquals("new", controller.view(nowNanos, Map.of()).configHash());
    assertEquals(ServerState.ACTIVE, state());
    assertNo(FenceServer.class);
    assertNo(SiteCommand.SetReadOnly.class);
    assertNo(SiteCommand.ReleaseDeadManLock.class);
    commit();
    assertEquals(epoch, leaseEntry().epoch());
    assertTrue(leaseEntry().serving());

    commands.clear();
    poll(writable());
    assertEquals(9000 * MS, takeLast(SiteCommand.PollWithin.class).delayNanos());
    refusePolls(FIRST_SERVER, 2);
    assertEquals(
        ServerState.FAILED_OFFLINE, state(), "the ladder ends at two now, and not at four");
  }

  @Test
  void refusesSettingsThatRequireRestart() {
    becomeActive();
    timing = new LeaseTiming(9000 * MS, 500 * MS, 1500 * MS, 0.001, 300 * MS, 1000 * MS);
    assertRefused(withAllReloadableSettingsChanged(FailureThresholds.DEFAULT, 1000 * MS));
    assertRefused(SiteSettings.of(B, settings.incarnation(), "", TIMING, Map.of(), List.of()));
    assertEquals("", controller.view(nowNanos, Map.of()).configHash());
    assertEquals(ServerState.ACTIVE, state());
  }

  @Test
  void fencesNewWritablePrimaryAndKeepsActiveServer() {
    becomeActive();
    assertAccepted(withServers(SECOND_SERVER, FIRST_SERVER));
    assertEquals(List.of(SECOND_SERVER), takeImmediatePolls());
    assertNo(FenceServer.class);
    poll(SECOND_SERVER, writable());
    assertEquals(SECOND_SERVER, only(take(FenceServer.class)).server());

    for (int i = 0; i < 5; i++) {
      nowNanos += 1000 * MS;
      poll(SECOND_SERVER, replica());
      poll(writable());
      commit();
    }
    assertEquals(ServerState.ACTIVE, state());
    assertTrue(take(FenceServer.class).stream().noneMatch(f -> f.server().equals(FIRST_SERVER)));
  }

  @Test
  void refusesToRemoveActiveServer() {
    becomeActive();
    assertEquals(
        FIRST_SERVER + " is ACTIVE and cannot be removed from pool p",
        assertRefused(withServers(SECOND_SERVER)));
    assertEquals(List.of(FIRST_SERVER), servers());
    dispatch(new SettingsChanged(withServers(FIRST_SERVER, SECOND_SERVER), List.of(), true));
    assertEquals(List.of(FIRST_SERVER), servers(), "a trial changes nothing");

    assertAccepted(withServers(FIRST_SERVER, SECOND_SERVER));
    assertAccepted(withServers(FIRST_SERVER));
    assertEquals(List.of(FIRST_SERVER), servers());
    poll(SECOND_SERVER, replica()); // A late poll result for the removed server.
    // A late command result for the removed server.
    dispatch(new SiteEvent.ChangeDone(SERVICE, SECOND_SERVER, 1, true, ""));

    assertEquals(ServerState.ACTIVE, state());
  }

  @Test
  void refusesToRemoveOnlyCopyOfAcknowledgedWrites() {
    leaseState =
        LeaseStoreState.EMPTY.withEntries(
            List.of(leaseEntry().toBuilder().inSyncSites(Set.of(A)).build()));
    becomeStandby(stopped().noDeadMan()); // The missing dead-man switch prevents a promotion.
    SiteSettings next = withServers(SECOND_SERVER);
    assertStartsWith(assertRefused(next), FIRST_SERVER + " has acknowledged writes");

    claim(nextOriginOfB());
    setInSyncSitesAsB(B);
    poll(replica());
    assertStartsWith(assertRefused(next), FIRST_SERVER + " is still replicating");

    apply(new LeaseCommand.Pause(nextOriginOfB(), SERVICE, true, "dba", "a new server"));
    poll(stopped());
    assertAccepted(next);
  }

  @Test
  void allowsReplacingReplicaOfLastWriter() {
    assertAccepted(withServers(FIRST_SERVER, SECOND_SERVER));
    LeaseEntry last =
        leaseEntry().toBuilder().inSyncSites(Set.of(A)).writer(Optional.of(FIRST_SERVER)).build();
    leaseState = LeaseStoreState.EMPTY.withEntries(List.of(last));
    completeStartup();
    poll(stopped().noDeadMan());
    poll(SECOND_SERVER, stopped().noDeadMan());
    assertRefused(withServers(SECOND_SERVER, THIRD_SERVER));
    assertAccepted(withServers(FIRST_SERVER, THIRD_SERVER));
  }

  @Test
  void removesBusyAndUnpolledStandbys() {
    start(FIRST_SERVER, SECOND_SERVER, THIRD_SERVER);
    becomeActive();
    poll(writable());
    repeat(2, () -> poll(SECOND_SERVER, stopped()));
    assertEquals(SECOND_SERVER, takeLast(SiteCommand.ChangeSource.class).server());
    assertAccepted(withServers(FIRST_SERVER));
    assertEquals(List.of(FIRST_SERVER), servers());
  }

  /**
   * The application wrote to this server before MPP was installed, and it has been read-only since
   * a restart.
   */
  @Test
  void refusesToRemoveMostAdvancedServerBeforeFirstActive() {
    assertAccepted(withServers(FIRST_SERVER, SECOND_SERVER));
    poll(stopped("0-1-20"));
    poll(SECOND_SERVER, stopped("0-1-10"));
    assertContains(
        assertRefused(withServers(SECOND_SERVER)),
        "that no other server of its pool has, and this node has not read the lease"
            + " store since it started");
    poll(SECOND_SERVER, stopped("0-1-20"));
    // Under rpo: zero, the server also stays until the node has read the lease store.
    assertContains(assertRefused(withServers(SECOND_SERVER)), "may have the latest writes");
    assertAccepted(withAvailability(FIRST_SERVER, SECOND_SERVER));
    assertAccepted(withAvailability(SECOND_SERVER));
  }

  /** The node's disk may record that the server was left writable. */
  @Test
  void singleSiteRefusesRemovalWithoutActiveServer() {
    var alone = Map.of(A, new Member(false, 100));
    settings = settings("", alone, withServers(FIRST_SERVER, SECOND_SERVER).services());
    controller =
        new SiteController(
            settings, new CheckpointTracker(List.of(), true), Map.of(), Map.of(), nowNanos);
    completeStartup();
    poll(stopped().noDeadMan());
    poll(SECOND_SERVER, stopped().noDeadMan());
    completePendingFences(true);
    assertContains(
        assertRefused(withServers(FIRST_SERVER)),
        "would wait for " + SECOND_SERVER + " to fence itself");
  }

  @Test
  void refusesToAddAnotherSitesServer() {
    becomeStandby(replica());
    receiveViewOfB(true, ServerState.ACTIVE, writable());
    assertEquals(
        REMOTE_SERVER + " is still a server of " + B,
        assertRefused(withServers(FIRST_SERVER, REMOTE_SERVER)));
    assertEquals(List.of(FIRST_SERVER), servers());
  }

  @Test
  void addedServiceRunsStartupSequence() {
    becomeActive();
    ServiceName added = new ServiceName("log.eraser.test");
    ServerAddress server = ServerAddress.parse("10.0.0.9:3306");
    apply(new LeaseCommand.Claim(nextOriginOfB(), added, 0, 0));
    apply(new LeaseCommand.ConfirmActive(nextOriginOfB(), added, 1));
    PoolConfig pool = PoolConfig.failover("q", SiteFixtures.members(List.of(server)));
    var pools = Map.of(A, List.of(server), B, List.of(ServerAddress.parse("10.0.1.9:3306")));

    assertAccepted(
        withServices(
            List.of(settings.service(SERVICE), Service.of(added, pool, pools, 3, draft -> {}))));
    assertEquals(Set.of(server), Set.copyOf(takeImmediatePolls()));
    assertNo(FenceServer.class, "the lease state is not known yet");
    tick(600);
    commit();
    tick(300);
    assertEquals(server, only(take(FenceServer.class)).server());
    tick(5000);
    assertTrue(
        takeProposals(LeaseCommand.Claim.class).stream().noneMatch(c -> c.service().equals(added)),
        "another site has it");
    assertEquals(ServerState.ACTIVE, state());

    assertAccepted(withServices(settings.services()));
    dispatch(new SiteEvent.PollSucceeded(added, server, replica().build(), nowNanos, 0));
    assertFalse(controller.hasService(added));
    assertContains(assertRefused(withServices(List.of())), "cannot be removed");
  }

  @Test
  void retainedCheckpointsKeepProbeResults() {
    CheckpointSpec one = CheckpointSpec.parse("external:simple:192.0.2.1:7", Map.of());
    CheckpointSpec two = CheckpointSpec.parse("external:simple:192.0.2.2:7", Map.of());
    assertAccepted(settings, one);
    dispatch(new SiteEvent.CheckpointResult(one.toString(), false, "silent", nowNanos, 77));
    assertAccepted(settings, two, one);
    var shown = controller.view(nowNanos, Map.of()).checkpoints().stream();
    assertEquals(
        List.of(two + " 0", one + " 77"),
        shown.map(c -> c.spec() + " " + c.lastWallMillis()).toList());
  }
}
