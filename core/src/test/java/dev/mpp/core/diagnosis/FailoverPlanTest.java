package dev.mpp.core.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.FailoverPlan.FailoverRole;
import dev.mpp.core.diagnosis.FailoverPlan.Outcome;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PoolViewBuilder;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServerViewBuilder;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.model.TrafficView;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests failover predictions for three data sites and two witnesses. The default policy is {@code
 * rpo: availability}.
 */
final class FailoverPlanTest {
  private static final long MS = 1_000_000;
  private static final ServiceName SERVICE = new ServiceName("mysql.example.com");
  private static final SiteId A = new SiteId("a");
  private static final SiteId B = new SiteId("b");
  private static final SiteId C = new SiteId("c");
  private static final SiteId V = new SiteId("v");
  private static final SiteId W = new SiteId("w");
  private static final List<SiteId> ALL = List.of(A, B, C, V, W);

  private final Map<SiteId, Long> progress = new HashMap<>(Map.of(A, 100L, B, 90L, C, 95L));
  private final Map<SiteId, List<PromotionBlocker>> blockers = new HashMap<>();
  private final Set<SiteId> unreachable = new HashSet<>();
  private final Set<Set<SiteId>> cuts = new HashSet<>();
  private boolean rpoZero;
  private long leaseStoreAgeNanos;
  private Set<SiteId> inSync = Set.of(A);
  private Optional<SiteId> active = Optional.of(A);

  private FailoverPlan plan(SiteId... lost) {
    Map<SiteId, SiteSettings.Member> members = new LinkedHashMap<>();
    ALL.forEach(s -> members.put(s, new SiteSettings.Member(s.equals(V) || s.equals(W), 100)));
    FailoverPlan.PlanSettings setting =
        new FailoverPlan.PlanSettings(
            SERVICE,
            members,
            Set.of(A, B, C),
            rpoZero,
            LeaseProfile.DEFAULT.timing(),
            2000 * MS,
            OptionalLong.of(1000 * MS),
            Optional.empty(),
            OptionalLong.empty(),
            Set.of(),
            OptionalLong.empty());
    Map<SiteId, SiteView> views = new HashMap<>();
    ALL.stream().filter(s -> !unreachable.contains(s)).forEach(s -> views.put(s, view(s)));
    LeaseEntry entry =
        LeaseEntry.unclaimed(SERVICE).toBuilder()
            .epoch(7)
            .holder(active, "run")
            .renewalCount(3)
            .serving(true)
            .lastActiveSite(Optional.of(A))
            .inSyncSites(inSync)
            .build();
    return FailoverPlanner.plan(
        setting,
        new FailoverPlan.KnownState(W, views, entry, active, Optional.of(A), leaseStoreAgeNanos),
        Set.of(lost));
  }

  private SiteView view(SiteId site) {
    List<SiteView.LinkView> links = new ArrayList<>();
    for (SiteId other : ALL) {
      if (!other.equals(site)) {
        boolean up = !unreachable.contains(other) && !cuts.contains(Set.of(site, other));
        links.add(new SiteView.LinkView(other, up, 100, 10, SiteView.ViewId.NONE));
      }
    }
    List<SiteView.PoolView> pools = progress.containsKey(site) ? List.of(pool(site)) : List.of();
    return new SiteView(
        site,
        "run",
        1,
        pools.isEmpty(),
        "",
        "",
        Reach.GLOBAL,
        List.of(),
        pools,
        links,
        List.of(),
        Optional.empty(),
        "",
        false,
        TrafficView.NONE,
        List.of(),
        "");
  }

  private SiteView.PoolView pool(SiteId site) {
    boolean serves = active.equals(Optional.of(site));
    List<PromotionBlocker> siteBlockers =
        serves
            ? List.of()
            : blockers.getOrDefault(
                site,
                List.of(
                    new PromotionBlocker(
                        PromotionBlocker.Kind.LEASE_HELD, "a holds the lease", "")));
    GtidSet gtids = GtidSet.parse("0-1-" + progress.get(site));
    SiteView.ServerView server =
        ServerViewBuilder.builder()
            .address(new ServerAddress("10.0.0.1", 3306))
            .type(ServerType.PRIMARY)
            .consecutiveFailures(0)
            .status(HealthLevel.OK)
            .measured(HealthLevel.OK)
            .state(serves ? ServerState.ACTIVE : ServerState.STANDBY)
            .lastWallMillis(0)
            .cause(HealthCause.NONE)
            .afterView(SiteView.ViewId.NONE)
            .facts(
                Optional.of(
                    ServerFactsBuilder.builder()
                        .version("")
                        .access(WriteAccess.ofReadOnly(!serves))
                        .executed(gtids)
                        .semiSync(SemiSyncStatus.OFF)
                        .deadMan(DeadManStatus.of(true))
                        .build()))
            .build();
    boolean eligible = !serves && !blockers.containsKey(site);
    return PoolViewBuilder.builder()
        .service(SERVICE)
        .name("p")
        .status(HealthLevel.OK)
        .eligible(eligible)
        .progress(eligible ? progress.get(site) : -1)
        .servers(List.of(server))
        .phase(SwitchoverPhase.NONE)
        .candidatePosition(Optional.of(gtids))
        .blockers(siteBlockers)
        .build();
  }

  private static FailoverRole roleOf(FailoverPlan plan, SiteId site) {
    return plan.sites().stream()
        .filter(s -> s.site().equals(site))
        .findFirst()
        .orElseThrow()
        .role();
  }

  @Test
  void predictsMostAdvancedSiteWithConfiguredTimings() {
    FailoverPlan plan = plan(A);
    assertEquals(Outcome.FAILS_OVER, plan.outcome());
    assertEquals(Optional.of(C), plan.nextActiveSite());
    assertEquals(FailoverRole.LOST, roleOf(plan, A));
    assertEquals(FailoverRole.STANDBY, roleOf(plan, B));
    assertEquals(FailoverRole.WITNESS, roleOf(plan, V));
    assertEquals(
        List.of("election", "lease expiry", "claim", "promotion", "DNS caches"),
        plan.steps().stream().map(FailoverPlan.Step::name).toList());
    assertEquals((2000 + 6006 + 500 + 1000) * MS, plan.worstCaseNanos());
    assertTrue(plan.dataLoss().contains("may be lost (rpo: availability)"), plan.dataLoss());
    assertTrue(plan.dataLoss().contains("had not yet received 5 transactions"), plan.dataLoss());
    assertEquals(4, plan.remainingVoters());
    assertTrue(plan.summary().startsWith("c takes over in epoch 8, within 9.5 s"), plan.summary());
    progress.put(B, 99L);
    assertEquals(Optional.of(B), plan(A).nextActiveSite());
    progress.put(C, 99L);
    assertEquals(Optional.of(B), plan(A).nextActiveSite(), "equal in all: by name");
  }

  @Test
  void warnsWhenLeaseStoreIsOlderThanLease() {
    leaseStoreAgeNanos = 5_900 * MS;
    assertFalse(plan(A).notes().toString().contains("This node's copy of the lease store"));
    leaseStoreAgeNanos = 43_000 * MS;
    assertTrue(
        plan(A).notes().getFirst().startsWith("This node's copy of the lease store is 43.0 s old"),
        plan(A).notes().toString());
    leaseStoreAgeNanos = Long.MAX_VALUE;
    assertTrue(plan(A).notes().getFirst().contains("is from before its last start"));
  }

  @Test
  void keepsActiveAfterStandbyLossUnlessQuorumIsLost() {
    assertEquals(Outcome.UNCHANGED, plan(B, W).outcome());
    assertEquals(Optional.of(A), plan(B, W).nextActiveSite());
    assertEquals(List.of(), plan(B).steps());
    assertTrue(
        plan(B, W).notes().toString().contains("3 of 5 nodes would remain: one more failure"),
        plan(B, W).notes().toString());
    FailoverPlan minority = plan(B, C, V);
    assertEquals(Outcome.NO_QUORUM, minority.outcome());
    assertEquals(Optional.empty(), minority.nextActiveSite());
    assertTrue(minority.summary().startsWith("a fences itself"), minority.summary());
    assertEquals(2, minority.remainingVoters());
    assertEquals(Outcome.NO_QUORUM, plan(A, B, V).outcome());
  }

  @Test
  void excludesBlockedSiteAndListsItsBlockers() {
    PromotionBlocker down =
        new PromotionBlocker(
            PromotionBlocker.Kind.NO_CANDIDATE, "no server here is ready", "repair");
    blockers.put(
        C, List.of(new PromotionBlocker(PromotionBlocker.Kind.LEASE_HELD, "a holds", ""), down));
    FailoverPlan plan = plan(A);
    assertEquals(Optional.of(B), plan.nextActiveSite());
    assertEquals(FailoverRole.INELIGIBLE, roleOf(plan, C));
    assertEquals(
        List.of(down), plan.sites().get(2).blockers(), "without what passes with the holder");
    assertEquals(OptionalLong.empty(), plan.sites().get(2).missingTransactions());
    blockers.put(B, List.of(down));
    assertEquals(Outcome.NO_ELIGIBLE_SITE, plan(A).outcome());
    assertTrue(plan(A).steps().isEmpty());
  }

  @Test
  void countsThirdSiteAsStandbyWhileItCanBecomeSemiSyncReplica() {
    rpoZero = true;
    inSync = Set.of(A, B);
    blockers.put(
        C,
        List.of(
            new PromotionBlocker(PromotionBlocker.Kind.NOT_SEMI_SYNC_REPLICA, "it follows", "")));
    assertEquals(Optional.of(B), plan(A).nextActiveSite());
    assertEquals(FailoverRole.STANDBY, roleOf(plan(A), C));
    assertEquals(List.of(), plan(B).notes());
    assertEquals(Outcome.NO_ELIGIBLE_SITE, plan(A, B).outcome());
    assertEquals(FailoverRole.INELIGIBLE, roleOf(plan(A, B), C));
    String forecast = plan(A, B).sites().toString();
    assertTrue(forecast.contains("mpp takeover mysql.example.com --force"), forecast);
  }

  @Test
  void predictsNoLossForInSyncSiteUnderRpoZero() {
    rpoZero = true;
    inSync = Set.of(A, B);
    blockers.put(
        C, List.of(new PromotionBlocker(PromotionBlocker.Kind.NOT_IN_SYNC, "may be missing", "")));
    FailoverPlan plan = plan(A);
    assertEquals(Optional.of(B), plan.nextActiveSite());
    assertTrue(plan.dataLoss().startsWith("no acknowledged commit would be lost"), plan.dataLoss());
    assertTrue(plan.notes().contains("No failover target would remain."));
  }

  @Test
  void excludesUnreachableAndIsolatedSites() {
    unreachable.add(C);
    FailoverPlan plan = plan(A);
    assertEquals(Optional.of(B), plan.nextActiveSite());
    assertEquals(FailoverRole.UNREACHABLE, roleOf(plan, C));
    assertEquals(3, plan.remainingVoters());
    unreachable.clear();
    cuts.add(Set.of(C, B));
    cuts.add(Set.of(C, V));
    cuts.add(Set.of(C, W));
    FailoverPlan cut = plan(A);
    assertEquals(Optional.of(B), cut.nextActiveSite());
    assertEquals(FailoverRole.INELIGIBLE, roleOf(cut, C));
    assertEquals(PromotionBlocker.Kind.NO_QUORUM, cut.sites().get(2).blockers().getFirst().kind());
    cuts.clear();
    cuts.add(Set.of(B, C));
    assertEquals(Optional.of(C), plan(A).nextActiveSite(), "both reach a majority");
  }

  @Test
  void omitsLeaseExpiryWhenRoleIsVacant() {
    active = Optional.empty();
    blockers.put(
        A,
        List.of(
            new PromotionBlocker(PromotionBlocker.Kind.HOLD_DOWN, "it returns in 3 s", "wait")));
    FailoverPlan plan = plan();
    assertEquals(Outcome.FAILS_OVER, plan.outcome());
    assertEquals(
        List.of("claim", "promotion", "DNS caches"),
        plan.steps().stream().map(FailoverPlan.Step::name).toList());
    assertEquals(Outcome.NO_QUORUM, plan(A, B, C).outcome());
  }

  @Test
  void rejectsUnknownSite() {
    var refused = assertThrows(IllegalArgumentException.class, () -> plan(new SiteId("nowhere")));
    assertTrue(refused.getMessage().contains("unknown site nowhere"), refused.getMessage());
  }
}
