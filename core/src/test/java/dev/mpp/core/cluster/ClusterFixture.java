package dev.mpp.core.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.InheritedLease;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.ClusterHistory;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.reachability.AddressProbeResult;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.site.CheckpointTracker;
import dev.mpp.core.site.SiteController;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Runs the site controllers of a cluster service on virtual time, with a shared lease store.
 * Members are named after their site: {@code a1} and {@code a2} are at site {@code a}. Any command
 * that would change a server fails the test.
 */
final class ClusterFixture {
  static final ServiceName SERVICE = new ServiceName("db.example.com");
  private static final long STEP_NANOS = 250_000_000L;
  private static final LeaseTiming TIMING = LeaseProfile.DEFAULT.timing();

  private final Map<SiteId, List<ServerAddress>> pools = new LinkedHashMap<>();
  private final Map<SiteId, SiteController> controllers = new LinkedHashMap<>();
  private final Map<String, GaleraStatus> statuses = new HashMap<>();
  private final Set<SiteId> partitioned = new HashSet<>();
  private final Deque<LeaseCommand> proposals = new ArrayDeque<>();
  private final Map<String, ClusterHistory> disks = new HashMap<>();
  private final RoleRule.Cluster range;
  private final Map<SiteId, Boolean> loadBalancerWorks = new LinkedHashMap<>();
  private final List<String> names;
  private LeaseStoreState store = LeaseStoreState.EMPTY;
  private PollFailure pollFailure = PollFailure.REFUSED;
  private long nowNanos = STEP_NANOS;

  ClusterFixture(int minWriters, int maxWriters, String... members) {
    range = new RoleRule.Cluster(minWriters, maxWriters);
    names = List.of(members);
    names.forEach(
        name ->
            pools
                .computeIfAbsent(new SiteId(name.substring(0, 1)), _ -> new ArrayList<>())
                .add(ServerAddress.parse(name)));
    setState(GaleraStatus.SYNCED, members);
    pools.keySet().forEach(site -> startNode(site.name()));
  }

  /** Starts the site's node, or replaces it as after a crash. */
  void startNode(String name) {
    startNode(name, Map.of());
  }

  private void startNode(String name, Map<ServiceName, InheritedLease> inherited) {
    SiteId site = new SiteId(name);
    Map<SiteId, SiteSettings.Member> sites = new LinkedHashMap<>();
    pools
        .keySet()
        .forEach(each -> sites.put(each, new SiteSettings.Member(false, 100 - sites.size())));
    var pool =
        new PoolConfig(
            name,
            SiteFixtures.members(pools.get(site)),
            range,
            FailureThresholds.DEFAULT,
            HealthLevel.FAIL,
            true);
    var settings =
        SiteSettings.of(
            site,
            name + nowNanos,
            "test",
            TIMING,
            sites,
            List.of(SiteSettings.Service.of(SERVICE, pool, pools, sites.size(), _ -> {})));
    controllers.put(
        site,
        new SiteController(
            settings, new CheckpointTracker(List.of(), true), Map.of(), inherited, nowNanos));
    if (disks.containsKey(name)) {
      send(name, new SiteEvent.ClusterHistoryRestored(SERVICE, disks.get(name)));
    }
    send(name, new SiteEvent.LeaseStoreRestored(store));
  }

  void setState(int localState, String... members) {
    for (String member : members) {
      statuses.put(member, status("original", localState, names));
    }
  }

  /** Makes the members a Primary component of their own. */
  void formComponent(String uuid, String... members) {
    for (String member : members) {
      statuses.put(member, status(uuid, GaleraStatus.SYNCED, List.of(members)));
    }
  }

  private static GaleraStatus status(String uuid, int localState, List<String> component) {
    return new GaleraStatus(
        uuid,
        true,
        localState,
        true,
        component.size(),
        1,
        component.size(),
        component,
        false,
        GaleraStatus.Progress.NONE,
        GaleraStatus.Assessment.NONE);
  }

  void setProgress(GaleraStatus.Progress progress, String... members) {
    for (String member : members) {
      statuses.put(member, statuses.get(member).with(progress, GaleraStatus.Assessment.NONE));
    }
  }

  void eraseDisk(String site) {
    disks.remove(site);
  }

  PoolView view(String site) {
    return controllers.get(new SiteId(site)).view(nowNanos, Map.of()).pool(SERVICE).orElseThrow();
  }

  void runSeconds(int seconds) {
    for (int i = 0; i < 4 * seconds; i++) {
      step();
    }
  }

  /** Lets the members' polls fail in this way, as well as those of killed members. */
  void failPolls(PollFailure failure, String... members) {
    pollFailure = failure;
    kill(members);
  }

  void kill(String... members) {
    List.of(members).forEach(statuses::remove);
  }

  /** Puts a working load balancer in front of each site, which all nodes probe. */
  void addLoadBalancers() {
    Map<SiteId, List<String>> hosts = new HashMap<>();
    pools.keySet().forEach(site -> hosts.put(site, List.of(site.name())));
    for (SiteId site : pools.keySet()) {
      loadBalancerWorks.put(site, true);
      send(site.name(), new SiteEvent.AddressProbesConfigured(SERVICE, hosts));
      broadcast(site, new SiteEvent.PeerLinkChanged(site, true, 1_000));
    }
  }

  void killLoadBalancer(String site) {
    loadBalancerWorks.put(new SiteId(site), false);
  }

  private void probeLoadBalancer(SiteId site, boolean works) {
    var lease = store.entry(SERVICE);
    var route =
        new AddressProbeResult.ExpectedRoute(
            lease.epoch(), lease.isHeldBySite(site), pools.get(site));
    broadcast(
        site,
        new SiteEvent.AddressProbed(
            SERVICE,
            new AddressProbeResult(site, site.name(), route, works, works, "refused", nowNanos)));
  }

  void disableGalera(String member) {
    statuses.put(member, GaleraStatus.DISABLED);
  }

  /** Restarts the lease holder's node with a grace period of 15 seconds. */
  void restartNode(String site) {
    long graceNanos = 15_000_000_000L;
    send(site, new SiteEvent.OperatorRestart(graceNanos, false, "dba", ""));
    step();
    startNode(
        site,
        Map.of(
            SERVICE,
            new InheritedLease(
                store.entry(SERVICE).epoch(),
                graceNanos,
                controllers.get(new SiteId(site)).pool(SERVICE))));
  }

  /** Cuts the site's node off from the other nodes and the lease store. */
  void partition(String site) {
    partitioned.add(new SiteId(site));
  }

  List<OperatorResult> send(String site, SiteEvent event) {
    List<OperatorResult> results = new ArrayList<>();
    for (SiteCommand command : controllers.get(new SiteId(site)).handle(event, nowNanos)) {
      switch (command) {
        case SiteCommand.Propose propose -> proposals.add(propose.command());
        case SiteCommand.ReplyToOperator reply -> results.addAll(reply.results());
        case SiteCommand.PersistClusterHistory persist -> disks.put(site, persist.history());
        case SiteCommand.PollWithin _,
            SiteCommand.ExitProcess _,
            SiteCommand.AppendJournal _,
            SiteCommand.PersistOverride _,
            SiteCommand.PublishSnapshot _ -> {}
        default -> throw new AssertionError("a cluster service emitted " + command);
      }
    }
    return results;
  }

  /**
   * Runs for twelve seconds, and asserts that these members are then ACTIVE and stay so for three
   * more.
   */
  void assertWriters(String... expected) {
    for (int i = 0; i < 60; i++) {
      step();
      if (i >= 48) {
        assertEquals(
            List.of(expected),
            controllers.values().stream()
                .flatMap(controller -> controller.pool(SERVICE).servers().stream())
                .filter(server -> server.state() == ServerState.ACTIVE)
                .map(server -> server.address().host())
                .toList());
      }
    }
    assertTrue(expected.length == 0 || store.entry(SERVICE).serving());
  }

  private void step() {
    nowNanos += STEP_NANOS;
    loadBalancerWorks.forEach(this::probeLoadBalancer);
    controllers.forEach(
        (site, controller) -> {
          pools.get(site).forEach(member -> send(site.name(), poll(member)));
          broadcast(site, new SiteEvent.PeerViewReceived(controller.view(nowNanos, Map.of())));
        });
    while (!proposals.isEmpty()) {
      LeaseCommand command = proposals.remove();
      if (!partitioned.contains(command.origin().site())) {
        LeaseStoreState.Applied applied = store.apply(command);
        store = applied.state();
        broadcast(
            command.origin().site(),
            new SiteEvent.LeaseCommandApplied(command, applied.outcome(), store));
      }
    }
  }

  private void broadcast(SiteId from, SiteEvent event) {
    controllers.keySet().stream()
        .filter(to -> !partitioned.contains(from) && !partitioned.contains(to))
        .forEach(to -> send(to.name(), event));
  }

  private SiteEvent poll(ServerAddress member) {
    GaleraStatus status = statuses.get(member.host());
    var facts =
        ServerFactsBuilder.builder()
            .version("MariaDB")
            .access(WriteAccess.ALL)
            .executed(GtidSet.parse(""))
            .semiSync(SemiSyncStatus.OFF)
            .deadMan(DeadManStatus.of(false))
            .build();
    return status == null
        ? new SiteEvent.PollFailed(SERVICE, member, pollFailure, "failed", 1)
        : new SiteEvent.PollSucceeded(SERVICE, member, facts.withGalera(status), nowNanos, 1);
  }
}
