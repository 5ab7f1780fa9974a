package dev.mpp.chaos.sim.base;

/**
 * An optional part of a simulation. A run without features has one server per site, and the common
 * crashes, partitions and operator commands. It uses the shipped defaults, with two exceptions:
 * failsafe mode needs {@link #FAILSAFE}, and {@code server-failback} is {@code auto}. {@link
 * Scenario} combines features.
 */
public enum Feature {
  RPO_AVAILABILITY("rpo-availability", Kind.SETTING, 5, "rpo: availability"),
  RPO_BOUNDED("rpo-bounded", Kind.SETTING, 6, "rpo: bounded"),
  STRICT_MODE("strict-mode", Kind.SETTING, 4, "semi-sync-strict, except while recovery is checked"),
  FAILSAFE("failsafe", Kind.SETTING, 3, "failsafe, with additional faults of nodes and firewalls"),
  CIRCULAR_REPLICATION(
      "circular-replication", Kind.SETTING, 3, "replication is configured outside MPP"),
  SITE_FAILBACK("site-failback", Kind.SETTING, 4, "site-failback: auto"),
  LEASE_PROFILE("lease-profile", Kind.SETTING, 2, "lease.profile is fast or wan"),
  SHORT_TIMERS(
      "short-timers",
      Kind.SETTING,
      2,
      "the hold-down and the poll and checkpoint intervals are shorter"),
  SLOW_CRASH_DETECTION("slow-crash-detection", Kind.SETTING, 8, "poll.fast-crash-detection is off"),
  LOCAL_REPLICAS("local-replicas", Kind.DEPLOYMENT, 4, "sites have several servers"),
  REGIONS(
      "regions",
      Kind.DEPLOYMENT,
      0,
      "two regions of two sites are 80 ms apart, and fail as a whole"),
  TWO_SERVICES("two-services", Kind.DEPLOYMENT, 6, "the sites run two services"),
  OBSERVING_WITNESSES(
      "observing-witnesses",
      Kind.DEPLOYMENT,
      6,
      "witnesses exchange views, and lagging nodes receive snapshots"),
  NO_INDEPENDENT_PATH("no-independent-path", Kind.DEPLOYMENT, 4, "a pair has no independent-paths"),
  SELECTIVE_EVALUATION(
      "selective-evaluation",
      Kind.DEPLOYMENT,
      4,
      "nodes evaluate only the services that an event affects"),
  STANDBY_INSTANCES(
      "standby-instances",
      Kind.DEPLOYMENT,
      5,
      "sites run two instances, which also fail separately"),
  FENCE_HOOKS(
      "fence-hooks", Kind.DEPLOYMENT, 5, "fence hooks cut servers off, fail, hang or act late"),
  ROUTERS("routers", Kind.DEPLOYMENT, 6, "routers drain traffic during frequent switchovers"),
  ONBOARDING(
      "onboarding", Kind.DEPLOYMENT, 4, "MPP takes over servers that are already in production"),
  SERVER_PARTITIONS(
      "server-partitions",
      Kind.DEPLOYMENT,
      3,
      "a separate model of one site, in which links between its hosts fail"),
  LATE_COMMITS("late-commits", Kind.NOISE, 2, "proposals are committed seconds late, or twice"),
  FAILING_STATEMENTS("failing-statements", Kind.NOISE, 2, "statements fail or lose their replies"),
  SLOW_FENCES("slow-fences", Kind.NOISE, 3, "fences exceed their timeout"),
  MANUAL_STATEMENTS(
      "manual-statements",
      Kind.FAULT,
      8,
      "administrators set read_only, stop replication or kill MPP's sessions"),
  POOL_RELOADS(
      "pool-reloads", Kind.FAULT, 8, "operators add and remove servers, one site at a time"),
  RPO_CHANGES(
      "rpo-changes", Kind.FAULT, 6, "operators temporarily switch a site to rpo: availability"),
  UPLINK_FAULTS("uplink-faults", Kind.FAULT, 6, "uplinks and private links fail separately"),
  ALONE_IN_TURN("alone-in-turn", Kind.FAULT, 8, "each site of a pair runs alone in turn"),
  HUNG_DISKS("hung-disks", Kind.FAULT, 8, "a server's disk hangs or is full"),
  SKIPPED_TRANSACTIONS("skipped-transactions", Kind.FAULT, 10, "a replica skips a transaction"),
  BINLOG_RESETS(
      "binlog-resets", Kind.FAULT, 8, "the ACTIVE server's binary log is reset or disabled"),
  REPLICATION_FILTERS("replication-filters", Kind.FAULT, 10, "a replica has a filter for a while"),
  REPLICATION_DELAYS("replication-delays", Kind.FAULT, 10, "a replica is delayed by an hour"),
  CORRUPT_ROWS("corrupt-rows", Kind.FAULT, 8, "a crash changes a row on a replica"),
  RESTORED_BACKUPS(
      "restored-backups", Kind.FAULT, 8, "a server's data is replaced with an older backup"),
  UNKNOWN_REPLICAS("unknown-replicas", Kind.FAULT, 8, "an unknown replica sends semi-sync ACKs"),
  REVOKED_PRIVILEGES("revoked-privileges", Kind.FAULT, 12, "a server denies MPP's polls"),
  REPLICATION_RESTARTS(
      "replication-restarts", Kind.FAULT, 10, "an administrator restarts replication"),
  LARGE_TRANSACTIONS(
      "large-transactions", Kind.FAULT, 10, "replicas need up to a minute for one transaction"),
  FAILING_PROMOTIONS(
      "failing-promotions",
      Kind.FAULT,
      10,
      "the ACTIVE server crashes while other promotions fail"),
  NODE_OUTAGES(
      "node-outages",
      Kind.FINALE,
      8,
      "nodes fail in failsafe mode, and the ACTIVE server must stay writable"),
  RETURNING_SERVERS(
      "returning-servers",
      Kind.FINALE,
      4,
      "a server or site returns, and the ACTIVE server must stay writable"),
  FIREWALL("firewall", Kind.FINALE, 10, "a firewall rejects MPP at the ACTIVE server"),
  ALL_SERVERS_CRASH(
      "all-servers-crash", Kind.FINALE, 6, "all servers crash, and replication must resume"),
  LOAD_BALANCERS(
      "load-balancers", Kind.FINALE, 8, "the load balancers at the sites' addresses fail"),
  NETWORK_SCENARIO(
      "network-scenario",
      Kind.FINALE,
      4,
      "one lasting network fault, watched by an outside client"),
  FORCED_TAKEOVER(
      "forced-takeover",
      Kind.FINALE,
      6,
      "an operator accepts the loss of the ACTIVE site's last commits"),
  SITE_LOSS(
      "site-loss",
      Kind.FINALE,
      3,
      "the ACTIVE site fails after a last server fault that is not repaired"),
  PERMANENT_FAULTS(
      "permanent-faults",
      Kind.FINALE,
      8,
      "links, servers and sites fail permanently, one after another"),
  ACTIVE_RESTARTS_FIRST(
      "active-restarts-first",
      Kind.FINALE,
      10,
      "all servers crash, and the ACTIVE server returns first"),
  SUSPENDED_NODE(
      "suspended-node",
      Kind.FINALE,
      12,
      "the ACTIVE node is suspended and isolated until after the failover");

  /** How a feature takes part in a run. */
  public enum Kind {
    /** A configuration value that differs from the shipped default. */
    SETTING,
    /** A property of the topology or its initial state. */
    DEPLOYMENT,
    /** Delays and failures of single operations, throughout the faults. */
    NOISE,
    /** A kind of fault that is mixed with the common faults. */
    FAULT,
    /** A script that runs after the deployment has recovered from the random faults. */
    FINALE
  }

  private final String optionValue;
  private final Kind kind;
  private final int oneIn;
  private final String description;

  Feature(String optionValue, Kind kind, int oneIn, String description) {
    this.optionValue = optionValue;
    this.kind = kind;
    this.oneIn = oneIn;
    this.description = description;
  }

  public Kind kind() {
    return kind;
  }

  /** Returns whether seeds draw the feature. If not, it runs only on request. */
  public boolean isDrawn() {
    return oneIn > 0;
  }

  /** Returns n such that one seed in n draws the feature, before exclusions apply. */
  public int oneIn() {
    return oneIn;
  }

  public String description() {
    return description;
  }

  /** Returns whether the feature waits for a suitable moment, which a run may never reach. */
  public boolean isConditional() {
    return kind == Kind.FAULT || kind == Kind.FINALE;
  }

  /** Returns whether the feature exists with this many members: 1, 2, 3 or 5. */
  public boolean supportsSiteCount(int sites) {
    return switch (this) {
      case SERVER_PARTITIONS -> sites == 1;
      case REGIONS -> sites == 5;
      case NO_INDEPENDENT_PATH, ALONE_IN_TURN -> sites == 2;
      case POOL_RELOADS, RPO_CHANGES, LATE_COMMITS -> sites != 2;
      case RPO_AVAILABILITY,
          CIRCULAR_REPLICATION,
          SITE_FAILBACK,
          UPLINK_FAULTS,
          LOAD_BALANCERS,
          NETWORK_SCENARIO,
          SITE_LOSS ->
          sites > 1;
      case RPO_BOUNDED,
          FAILSAFE,
          NODE_OUTAGES,
          OBSERVING_WITNESSES,
          STANDBY_INSTANCES,
          FORCED_TAKEOVER,
          PERMANENT_FAULTS,
          SUSPENDED_NODE ->
          sites > 2;
      default -> true;
    };
  }

  /** Returns the name on the command line, which also selects the feature's random stream. */
  @Override
  public String toString() {
    return optionValue;
  }
}
