package dev.mpp.chaos.sim.base;

import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.core.settings.RpoBound;
import dev.mpp.core.settings.ServiceDefaults;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The topology and configuration of one seed's deployment, limited to what {@code mpp config check}
 * accepts.
 *
 * @param dataSites the number of sites with servers, at least 1
 * @param witnessesObserve whether witnesses exchange views and track services, as real ones do
 * @param rpoZero whether replication between sites is semi-synchronous
 * @param managed whether MPP manages the replication topology
 * @param rpoBound the most that an automatic failover may lose; empty with {@code rpoZero}
 * @param drift the clock rates lie between 1 and 1 + drift
 * @param writeIntervalNanos the time between two client commits of a service
 * @param lateCommitOneIn one in this many proposals is committed up to seconds late; 0 for none
 * @param statementFailureOneIn one in this many statements fails; 0 for none
 * @param slowFences whether fences may exceed their timeout
 * @param siteFailback whether the ACTIVE role returns to the preferred site automatically
 * @param pathCount the number of network paths between the sites of a pair; otherwise 1
 * @param probeIntervalNanos the time between two probes of the external checkpoint
 */
public record SimDeployment(
    int dataSites,
    int witnesses,
    int services,
    int serversPerPool,
    boolean witnessesObserve,
    boolean rpoZero,
    boolean managed,
    Optional<RpoBound> rpoBound,
    LeaseTiming timing,
    double drift,
    long pollIntervalNanos,
    long holdDownNanos,
    long writeIntervalNanos,
    int lateCommitOneIn,
    int statementFailureOneIn,
    boolean slowFences,
    boolean siteFailback,
    int pathCount,
    long probeIntervalNanos,
    long probeTimeoutNanos) {
  private static final long MS = 1_000_000L;
  private static final long DEFAULT_PROBE_INTERVAL_NANOS = 2000 * MS;
  private static final long DEFAULT_PROBE_TIMEOUT_NANOS = 4000 * MS;

  /** Returns whether there are two sites and no witness. */
  public boolean isPair() {
    return dataSites == 2 && witnesses == 0;
  }

  public int memberCount() {
    return dataSites + witnesses;
  }

  /**
   * Draws the sizes and values that the scenario leaves open. Other settings have their defaults.
   */
  public static SimDeployment of(Scenario scenario, BugSelection bugs) {
    SimRandom random = new SimRandom(scenario.seed(), "deployment");
    int sites = scenario.sites();
    boolean managed = !scenario.has(Feature.CIRCULAR_REPLICATION);
    boolean onlyTwoServers = scenario.isRpoZero() && !managed;
    int dataSites = sites <= 3 || onlyTwoServers ? Math.min(2, sites) : 2 + random.nextInt(3);
    if (scenario.has(Feature.REGIONS)) {
      dataSites = 4;
    }
    int mostServers = sites == 1 ? 4 : managed ? 3 : 2;
    boolean shortTimers = scenario.has(Feature.SHORT_TIMERS);
    return new SimDeployment(
        dataSites,
        sites - dataSites,
        scenario.has(Feature.TWO_SERVICES) ? 2 : 1,
        scenario.has(Feature.LOCAL_REPLICAS) ? 2 + random.nextInt(mostServers - 1) : 1,
        scenario.has(Feature.OBSERVING_WITNESSES),
        scenario.isRpoZero(),
        managed,
        scenario.has(Feature.RPO_BOUNDED) ? Optional.of(randomRpoBound(random)) : Optional.empty(),
        scenario.has(Feature.LEASE_PROFILE)
            ? random.pick(List.of(LeaseProfile.FAST, LeaseProfile.WAN)).timing()
            : LeaseProfile.DEFAULT.timing(),
        bugs.isEnabled(InjectedBug.CLOCK_DRIFT) ? 0.33 : LeaseProfile.DRIFT,
        shortTimers && random.oneIn(3) ? 500 * MS : ServiceDefaults.POLL_INTERVAL.toNanos(),
        shortTimers ? random.pick(List.of(3000, 8000)) * MS : ServiceDefaults.HOLD_DOWN.toNanos(),
        random.nanosBetweenMillis(20, 300),
        scenario.has(Feature.LATE_COMMITS) ? random.pick(List.of(4, 4, 40)) : 0,
        scenario.has(Feature.FAILING_STATEMENTS) ? random.pick(List.of(4, 30)) : 0,
        scenario.has(Feature.SLOW_FENCES),
        scenario.has(Feature.SITE_FAILBACK),
        sites == 2 ? 1 + random.nextInt(3) : 1,
        shortTimers ? random.pick(List.of(500, 1000)) * MS : DEFAULT_PROBE_INTERVAL_NANOS,
        shortTimers ? 500 * MS : DEFAULT_PROBE_TIMEOUT_NANOS);
  }

  private static RpoBound randomRpoBound(SimRandom random) {
    OptionalLong nanos = OptionalLong.of(random.nanosBetweenMillis(1_000, 20_000));
    OptionalLong transactions = OptionalLong.of(random.nextInt(200));
    return switch (random.nextInt(3)) {
      case 0 -> new RpoBound(nanos, OptionalLong.empty());
      case 1 -> new RpoBound(OptionalLong.empty(), transactions);
      default -> new RpoBound(nanos, transactions);
    };
  }

  /** Returns two data sites and an observing witness, without random failures. */
  public static SimDeployment faultFree() {
    return faultFree(2, 1);
  }

  /** Returns a deployment of the given size without random failures. */
  public static SimDeployment faultFree(int dataSites, int serversPerPool) {
    return faultFree(dataSites, serversPerPool, 3000 * MS);
  }

  /** Returns a deployment of the given size and hold-down without random failures. */
  public static SimDeployment faultFree(int dataSites, int serversPerPool, long holdDownNanos) {
    return new SimDeployment(
        dataSites,
        dataSites == 1 ? 0 : 1 + dataSites % 2,
        1,
        serversPerPool,
        true,
        true,
        dataSites * serversPerPool > 2 || dataSites == 1,
        Optional.empty(),
        LeaseProfile.DEFAULT.timing(),
        LeaseProfile.DRIFT,
        ServiceDefaults.POLL_INTERVAL.toNanos(),
        holdDownNanos,
        100 * MS,
        0,
        0,
        false,
        false,
        1,
        1000 * MS,
        500 * MS);
  }

  /**
   * Returns the dead-man lock's timeout: the dead-man duration minus the event period and the kill
   * budget.
   */
  public long lockTimeoutNanos() {
    return timing.deadManWorstCaseNanos()
        - LeaseProfile.DEAD_MAN_PERIOD.plus(LeaseProfile.DEAD_MAN_KILL_BUDGET).toNanos();
  }
}
