package dev.mpp.chaos.sim.base;

import java.util.Arrays;
import java.util.Optional;
import java.util.Set;

/**
 * Deliberate bugs, each of which violates one assumption or rule of docs/safety.md. They are
 * implemented in the simulator, outside the production logic, and the checkers must detect each
 * one. The constant names determine the values of {@code --inject-bug}.
 */
public enum InjectedBug {
  CLOCK_DRIFT("A1", "clock rates differ by up to a third, far more than lease.drift allows"),
  CLOCK_STOPS("A1", "a suspended machine's clock stands still until it wakes"),
  FORKED_LEASE_STORE("A2", "a node without a majority commits its own proposals"),
  BLIND_CLAIM("A2", "a claim is granted without checking the lease state that the claimant saw"),
  UNEQUAL_LEASE("A3", "every second site is configured with half the lease"),
  DEAD_MAN_LIES("A4", "a server reports a working dead-man switch, but the event does nothing"),
  BOOTS_WRITABLE("A5", "a server that was writable boots writable"),
  FALSE_FENCE("A6", "a fence is reported before the server has carried it out"),
  UNCONDITIONAL_PROMOTION("A7", "a delayed promotion statement does not check the dead-man lock"),
  EARLY_ACK("A8", "a server reports that it waits for semi-sync ACKs, but does not wait"),
  LOST_RELAY("A8", "a replica discards acknowledged transactions when it is promoted"),
  SERVER_FREEZES("A9", "servers freeze and resume without semi-sync replication"),
  CLOCK_SET_BACK("A12", "a server's clock is set back by a minute as it loses MPP"),
  SKIP_UNSEEN("A13", "a replica skips a transaction undetectably"),
  RESET_UNSEEN("A13", "a reset binary log reaches its previous GTID position before the next poll"),
  FILTER_FORGOTTEN("R18", "a restarted node forgets which of its servers skipped transactions"),
  DELAY_UNSEEN("A13", "a replica's configured delay is undetectable"),
  DAMAGE_UNSEEN("A13", "a crash changes a server's rows undetectably"),
  OLDER_UNSEEN("A13", "a server restored from a backup reports its pre-restore GTID position"),
  UNKNOWN_REPLICA_UNSEEN("A13", "an unknown replica sends semi-sync ACKs undetectably"),
  PENDING_FENCE_LEAKS("A6", "a server with a hung disk acknowledges writes that are not durable"),
  COUNT_FROM_APPLY("R1", "the lease holder dates a renewal from its latest proposal"),
  COUNT_BEFORE("R2", "other sites date a lease 2 s before they received it"),
  LATE_FENCE("R3", "the lease holder fences and releases the lock only after the lease expires"),
  LONG_LOCK("R4", "the dead-man lock may be refreshed until the end of the lease"),
  NO_INCARNATION("R5", "every process of a site has the same incarnation"),
  STALE_RENEWAL("R6", "a lease renewal is granted for a past epoch"),
  EARLY_RELEASE("R7", "the role is released before the fence"),
  PAUSE_IGNORED("R8", "a site fails over to a local replica during a pause"),
  PAIR_FALSE_EVIDENCE(
      "P1",
      "both sites of a pair reach their external checkpoints, but the independent" + " path fails"),
  PAIR_FALSE_WORD("P2", "an operator forces a takeover while the other site is ACTIVE"),
  PAIR_OLD_DISK("P3", "a pair's lease store loses data that was flushed to disk"),
  PAIR_NO_EVIDENCE(
      "P4", "a site of a pair assumes without proof that its unreachable peer is down"),
  PAIR_HASTY("P5", "a peer is declared down before its checkpoints have had time to fail"),
  PAIR_NO_REACH(
      "P6", "a pair's lease holder continues alone without reaching its external checkpoints"),
  PAIR_DESERTS("P7", "a pair's lease holder continues alone without waiting, under rpo: zero"),
  PAIR_LETS_GO(
      "P7", "a lease holder without a server releases the lease despite an outdated in-sync set"),
  PAIR_OVERLAPS(
      "P10", "a site of a pair accepts the next epoch while its own lease may still be valid"),
  PAIR_TRUSTS_LINK("P11", "an address behind the private link counts as an independent path"),
  PAIR_BROKEN_PATH("P12", "an independent path that broke while the peer was up still counts"),
  ISOLATION_IGNORED("R21", "an ACTIVE site that reaches its peers ignores its failed checkpoints"),
  STALE_CHECKPOINTS("R22", "a peer's last successful probe counts as new in every view"),
  ISOLATED_TARGET("R23", "a switchover to an isolated site is allowed"),
  NO_ISOLATION_HOLD_DOWN("R24", "a site is a switchover target as soon as its uplink is back"),
  ADDRESS_IGNORED("R26", "the probes of a dead load balancer count as successful"),
  STALE_ADDRESS_PROBES(
      "R26", "a success from before the failure proves that another address works"),
  NO_ADDRESS_HOLD_DOWN("R26", "a site is a switchover target as soon as its address answers again"),
  DENIED_IS_FENCED(
      "R12", "before the first promotion, a server that denies access is treated as fenced"),
  NO_GRACE("R13", "claimants ignore the grace period of a planned restart"),
  LONG_TOLERANCE("R13", "a dead-man switch stays suspended beyond the restart grace period"),
  HASTY_ALONE("R14", "in a single site, a server reports a stopped I/O thread but keeps receiving"),
  LOST_RELAY_UNSEEN("R15", "an in-sync replica's relay log is reset undetectably"),
  MISDATED_RENEWAL(
      "R16", "a renewal that refers to a pool view counts as newer than the site's latest view"),
  NO_BOUND("R17", "sites take over regardless of data loss, under rpo: bounded"),
  UNDATED_VIEWS(
      "R17", "a delayed pool view is dated by when it was read instead of when it was sent"),
  ALL_REPLICAS_ACKNOWLEDGE(
      "R19", "every replica sends semi-sync ACKs undetectably, regardless of MPP's selection"),
  UNLISTED_ACKNOWLEDGES(
      "R19", "a former semi-sync replica undetectably keeps sending ACKs after it reconnects"),
  DISTANT_ACKS_STAY(
      "R19", "another region keeps sending the ACKs during a returning replica's hold-down"),
  IO_THREAD_CONTINUES("R20", "a server reports a stopped I/O thread but keeps sending ACKs"),
  READ_BEFORE_STOP("R20", "the position of a replica was read before it stopped receiving"),
  REFUSAL_IS_FENCE("R25", "a refused connection counts as a verified fence"),
  STALL_DISABLES_SEMI_SYNC(
      "R27", "semi-sync is disabled on a stalled server before its fence is verified"),
  PERMIT_WITHOUT_ACK("R28", "a server renews its failsafe permit because a replica is attached"),
  PERMIT_FROM_ACK_TIME(
      "R28", "a failsafe permit counts from the ACK instead of from before the commit"),
  PERMIT_FROM_ANY_REPLICA("R28", "the ACK of any replica renews a failsafe permit"),
  PERMIT_FROM_COMPLETED_COMMIT(
      "R28", "a heartbeat that completes without an ACK renews a failsafe permit"),
  ENABLED_BEFORE_RECORD("R28", "failsafe mode is enabled before the lease store records it"),
  RECORD_REMOVED_EARLY(
      "R28", "the failsafe record is removed while the mode is still enabled on the server"),
  PERMIT_IGNORED("R29", "a promotion waits only for the lease, and not for the failsafe permit"),
  RELEASE_IS_FENCE("R29", "a released lease counts as a verified fence in failsafe mode"),
  UNVERIFIED_FORCED_TAKEOVER(
      "R29", "an operator forces a takeover while the old server and its replica both run"),
  LAN_TAKEOVER("R32", "a standby instance that loses the LAN group acts without a commit"),
  HOOK_UNVERIFIED("R33", "a fence hook's exit status counts as a verified fence"),
  HOOK_LIES("A16", "a hook with unreachable-is-fenced exits with 0 but leaves the server running"),
  STOP_BEFORE_FENCE("R34", "a takeover stops the I/O thread before it has fenced a running writer"),
  FENCE_WITHOUT_LEASE("R34", "a site keeps fencing a former writer after it has lost the lease"),
  UNLOGGED_UNSEEN("R37", "a takeover does not read the old server's record of unlogged writes"),
  TRUNCATION_UNSEEN("R38", "a restarted server reports the position that it had before its crash"),
  EARLY_DNS("R9", "a site publishes its server before the lease store confirms the promotion"),
  REUSED_GTIDS(
      "R11", "promotion leaves no GTID gap, so the GTIDs of truncated transactions are reused"),
  RESTART_WRITES_UNSEEN("R11", "a restarted server hides that it wrote before its promotion"),
  LONG_TTL("R10", "a DNS answer is valid for a minute, regardless of the remaining lease time"),
  STALE_WRITE_CHECK("R36", "/check/rw repeats its last UP while the node cannot tell"),
  STALE_READ_CHECK("R36", "/check/ro repeats its last UP while the node cannot tell"),
  UNKNOWN_IS_DOWN("R36", "/check/rw answers DOWN while the node cannot tell"),
  UNKNOWN_IS_OUTAGE("S1", "a node that cannot know says that clients cannot write"),
  STALE_WRITER("S2", "the status keeps naming the former writer after a failover"),
  STALE_PROMISE("S2", "the status keeps promising a failover to a site that is lost"),
  ENDLESS_WAIT("S3", "the status announces a recovery although the service is paused"),
  NEEDLESS_UNKNOWN("S4", "a node calls the writer unknown whenever any site is unreachable"),
  STALE_READINESS("S5", "mpp ready keeps promising a failover that the status denies");

  private final String rule;
  private final String description;

  InjectedBug(String rule, String description) {
    this.rule = rule;
    this.description = description;
  }

  /** Returns the violated assumption or rule of docs/safety.md. */
  public String rule() {
    return rule;
  }

  public String description() {
    return description;
  }

  /** Returns the bug's name on the command line. */
  public String optionValue() {
    return switch (this) {
      case CLOCK_DRIFT -> "clock-drift";
      case CLOCK_STOPS -> "clock-stops";
      case FORKED_LEASE_STORE -> "forked-lease-store";
      case BLIND_CLAIM -> "blind-claim";
      case UNEQUAL_LEASE -> "unequal-lease";
      case DEAD_MAN_LIES -> "dead-man-lies";
      case BOOTS_WRITABLE -> "boots-writable";
      case FALSE_FENCE -> "false-fence";
      case UNCONDITIONAL_PROMOTION -> "unconditional-promotion";
      case EARLY_ACK -> "early-ack";
      case LOST_RELAY -> "lost-relay";
      case SERVER_FREEZES -> "server-freezes";
      case CLOCK_SET_BACK -> "clock-set-back";
      case SKIP_UNSEEN -> "skip-unseen";
      case RESET_UNSEEN -> "reset-unseen";
      case FILTER_FORGOTTEN -> "filter-forgotten";
      case DELAY_UNSEEN -> "delay-unseen";
      case DAMAGE_UNSEEN -> "damage-unseen";
      case OLDER_UNSEEN -> "older-unseen";
      case UNKNOWN_REPLICA_UNSEEN -> "unknown-replica-unseen";
      case PENDING_FENCE_LEAKS -> "pending-fence-leaks";
      case COUNT_FROM_APPLY -> "count-from-apply";
      case COUNT_BEFORE -> "count-before";
      case LATE_FENCE -> "late-fence";
      case LONG_LOCK -> "long-lock";
      case NO_INCARNATION -> "no-incarnation";
      case STALE_RENEWAL -> "stale-renewal";
      case EARLY_RELEASE -> "early-release";
      case PAUSE_IGNORED -> "pause-ignored";
      case PAIR_FALSE_EVIDENCE -> "pair-false-evidence";
      case PAIR_FALSE_WORD -> "pair-false-word";
      case PAIR_OLD_DISK -> "pair-old-disk";
      case PAIR_NO_EVIDENCE -> "pair-no-evidence";
      case PAIR_HASTY -> "pair-hasty";
      case PAIR_NO_REACH -> "pair-no-reach";
      case PAIR_DESERTS -> "pair-deserts";
      case PAIR_LETS_GO -> "pair-lets-go";
      case PAIR_OVERLAPS -> "pair-overlaps";
      case PAIR_TRUSTS_LINK -> "pair-trusts-link";
      case PAIR_BROKEN_PATH -> "pair-broken-path";
      case ISOLATION_IGNORED -> "isolation-ignored";
      case STALE_CHECKPOINTS -> "stale-checkpoints";
      case ISOLATED_TARGET -> "isolated-target";
      case NO_ISOLATION_HOLD_DOWN -> "no-isolation-hold-down";
      case ADDRESS_IGNORED -> "address-ignored";
      case STALE_ADDRESS_PROBES -> "stale-address-probes";
      case NO_ADDRESS_HOLD_DOWN -> "no-address-hold-down";
      case DENIED_IS_FENCED -> "denied-is-fenced";
      case NO_GRACE -> "no-grace";
      case LONG_TOLERANCE -> "long-tolerance";
      case HASTY_ALONE -> "hasty-alone";
      case LOST_RELAY_UNSEEN -> "lost-relay-unseen";
      case MISDATED_RENEWAL -> "misdated-renewal";
      case NO_BOUND -> "no-bound";
      case UNDATED_VIEWS -> "undated-views";
      case ALL_REPLICAS_ACKNOWLEDGE -> "all-replicas-acknowledge";
      case UNLISTED_ACKNOWLEDGES -> "unlisted-acknowledges";
      case DISTANT_ACKS_STAY -> "distant-acks-stay";
      case IO_THREAD_CONTINUES -> "io-thread-continues";
      case READ_BEFORE_STOP -> "read-before-stop";
      case REFUSAL_IS_FENCE -> "refusal-is-fence";
      case STALL_DISABLES_SEMI_SYNC -> "stall-disables-semi-sync";
      case PERMIT_WITHOUT_ACK -> "permit-without-ack";
      case PERMIT_FROM_ACK_TIME -> "permit-from-ack-time";
      case PERMIT_FROM_ANY_REPLICA -> "permit-from-any-replica";
      case PERMIT_FROM_COMPLETED_COMMIT -> "permit-from-completed-commit";
      case ENABLED_BEFORE_RECORD -> "enabled-before-record";
      case RECORD_REMOVED_EARLY -> "record-removed-early";
      case PERMIT_IGNORED -> "permit-ignored";
      case RELEASE_IS_FENCE -> "release-is-fence";
      case UNVERIFIED_FORCED_TAKEOVER -> "unverified-forced-takeover";
      case LAN_TAKEOVER -> "lan-takeover";
      case HOOK_UNVERIFIED -> "hook-unverified";
      case HOOK_LIES -> "hook-lies";
      case STOP_BEFORE_FENCE -> "stop-before-fence";
      case FENCE_WITHOUT_LEASE -> "fence-without-lease";
      case UNLOGGED_UNSEEN -> "unlogged-unseen";
      case TRUNCATION_UNSEEN -> "truncation-unseen";
      case EARLY_DNS -> "early-dns";
      case REUSED_GTIDS -> "reused-gtids";
      case RESTART_WRITES_UNSEEN -> "restart-writes-unseen";
      case LONG_TTL -> "long-ttl";
      case STALE_WRITE_CHECK -> "stale-write-check";
      case STALE_READ_CHECK -> "stale-read-check";
      case UNKNOWN_IS_DOWN -> "unknown-is-down";
      case UNKNOWN_IS_OUTAGE -> "unknown-is-outage";
      case STALE_WRITER -> "stale-writer";
      case STALE_PROMISE -> "stale-promise";
      case ENDLESS_WAIT -> "endless-wait";
      case NEEDLESS_UNKNOWN -> "needless-unknown";
      case STALE_READINESS -> "stale-readiness";
    };
  }

  /** Returns whether the bug falsifies only what the nodes tell operators. */
  public boolean distortsVerdicts() {
    return switch (this) {
      case UNKNOWN_IS_OUTAGE,
          STALE_WRITER,
          STALE_PROMISE,
          ENDLESS_WAIT,
          NEEDLESS_UNKNOWN,
          STALE_READINESS ->
          true;
      default -> false;
    };
  }

  public boolean supportsSiteCount(int sites) {
    return switch (this) {
      case HASTY_ALONE -> sites == 1;
      case UNKNOWN_IS_OUTAGE,
          STALE_WRITER,
          STALE_PROMISE,
          ENDLESS_WAIT,
          NEEDLESS_UNKNOWN,
          STALE_READINESS ->
          sites == 3;
      // These need a third site with servers.
      case MISDATED_RENEWAL, UNLISTED_ACKNOWLEDGES, DISTANT_ACKS_STAY, UNVERIFIED_FORCED_TAKEOVER ->
          sites > 3;
      case CLOCK_STOPS,
          NO_BOUND,
          UNDATED_VIEWS,
          FORKED_LEASE_STORE,
          BLIND_CLAIM,
          COUNT_FROM_APPLY,
          COUNT_BEFORE,
          STALE_RENEWAL,
          NO_GRACE,
          LONG_TOLERANCE,
          PERMIT_WITHOUT_ACK,
          PERMIT_FROM_ACK_TIME,
          PERMIT_FROM_ANY_REPLICA,
          PERMIT_FROM_COMPLETED_COMMIT,
          ENABLED_BEFORE_RECORD,
          RECORD_REMOVED_EARLY,
          PERMIT_IGNORED,
          RELEASE_IS_FENCE,
          STOP_BEFORE_FENCE,
          UNLOGGED_UNSEEN,
          LAN_TAKEOVER,
          STALE_WRITE_CHECK,
          STALE_READ_CHECK,
          UNKNOWN_IS_DOWN,
          HOOK_UNVERIFIED,
          HOOK_LIES ->
          sites > 2;
      case PAUSE_IGNORED,
          DELAY_UNSEEN,
          ALL_REPLICAS_ACKNOWLEDGE,
          STALL_DISABLES_SEMI_SYNC,
          IO_THREAD_CONTINUES,
          READ_BEFORE_STOP ->
          sites == 3;
      case SKIP_UNSEEN,
          RESET_UNSEEN,
          FILTER_FORGOTTEN,
          DAMAGE_UNSEEN,
          OLDER_UNSEEN,
          UNKNOWN_REPLICA_UNSEEN,
          LOST_RELAY_UNSEEN,
          TRUNCATION_UNSEEN,
          PENDING_FENCE_LEAKS ->
          sites == 2 || sites == 3;
      case PAIR_FALSE_EVIDENCE,
          PAIR_FALSE_WORD,
          PAIR_OLD_DISK,
          PAIR_NO_EVIDENCE,
          PAIR_HASTY,
          PAIR_NO_REACH,
          PAIR_DESERTS,
          PAIR_LETS_GO,
          PAIR_OVERLAPS,
          PAIR_TRUSTS_LINK,
          PAIR_BROKEN_PATH ->
          sites == 2;
      default -> sites > 1;
    };
  }

  /** Returns the topology, options and faults that the bug's rule concerns. */
  public Set<Feature> neededFeatures() {
    return switch (this) {
      case CLOCK_STOPS, STALE_WRITE_CHECK -> Set.of(Feature.SUSPENDED_NODE);
      case SERVER_FREEZES, PAIR_FALSE_EVIDENCE, PAIR_NO_EVIDENCE, PAIR_HASTY, PAIR_NO_REACH ->
          Set.of(Feature.RPO_AVAILABILITY);
      case PAIR_OVERLAPS -> Set.of(Feature.ALONE_IN_TURN);
      case SKIP_UNSEEN -> Set.of(Feature.SKIPPED_TRANSACTIONS, Feature.SITE_LOSS);
      case RESET_UNSEEN -> Set.of(Feature.BINLOG_RESETS, Feature.SITE_LOSS);
      case FILTER_FORGOTTEN -> Set.of(Feature.REPLICATION_FILTERS, Feature.SITE_LOSS);
      case DELAY_UNSEEN -> Set.of(Feature.REPLICATION_DELAYS, Feature.SITE_LOSS);
      case DAMAGE_UNSEEN -> Set.of(Feature.CORRUPT_ROWS, Feature.SITE_LOSS);
      case OLDER_UNSEEN -> Set.of(Feature.RESTORED_BACKUPS);
      case UNKNOWN_REPLICA_UNSEEN, PAIR_LETS_GO ->
          Set.of(Feature.UNKNOWN_REPLICAS, Feature.SITE_LOSS);
      case PENDING_FENCE_LEAKS -> Set.of(Feature.HUNG_DISKS, Feature.SITE_LOSS);
      case LOST_RELAY_UNSEEN -> Set.of(Feature.REPLICATION_RESTARTS, Feature.SITE_LOSS);
      case COUNT_FROM_APPLY, STALE_RENEWAL, BLIND_CLAIM -> Set.of(Feature.LATE_COMMITS);
      case PAIR_TRUSTS_LINK -> Set.of(Feature.NETWORK_SCENARIO, Feature.NO_INDEPENDENT_PATH);
      case PAIR_BROKEN_PATH, ISOLATION_IGNORED, STALE_CHECKPOINTS, ISOLATED_TARGET ->
          Set.of(Feature.NETWORK_SCENARIO);
      case NO_ISOLATION_HOLD_DOWN -> Set.of(Feature.NETWORK_SCENARIO, Feature.SITE_FAILBACK);
      case ADDRESS_IGNORED, STALE_ADDRESS_PROBES -> Set.of(Feature.LOAD_BALANCERS);
      case NO_ADDRESS_HOLD_DOWN -> Set.of(Feature.LOAD_BALANCERS, Feature.SITE_FAILBACK);
      case DENIED_IS_FENCED -> Set.of(Feature.ONBOARDING);
      case HASTY_ALONE -> Set.of(Feature.SERVER_PARTITIONS);
      case NO_BOUND, UNDATED_VIEWS -> Set.of(Feature.RPO_BOUNDED);
      case PAUSE_IGNORED,
          ALL_REPLICAS_ACKNOWLEDGE,
          UNLISTED_ACKNOWLEDGES,
          IO_THREAD_CONTINUES,
          READ_BEFORE_STOP ->
          Set.of(Feature.LOCAL_REPLICAS);
      case DISTANT_ACKS_STAY -> Set.of(Feature.REGIONS);
      case REFUSAL_IS_FENCE -> Set.of(Feature.FIREWALL);
      case PERMIT_WITHOUT_ACK,
          PERMIT_FROM_ACK_TIME,
          PERMIT_FROM_ANY_REPLICA,
          PERMIT_FROM_COMPLETED_COMMIT,
          ENABLED_BEFORE_RECORD,
          RECORD_REMOVED_EARLY,
          PERMIT_IGNORED,
          RELEASE_IS_FENCE,
          STOP_BEFORE_FENCE,
          UNLOGGED_UNSEEN,
          UNVERIFIED_FORCED_TAKEOVER ->
          Set.of(Feature.FAILSAFE);
      case STALE_READ_CHECK -> Set.of(Feature.LOCAL_REPLICAS, Feature.FORCED_TAKEOVER);
      case UNKNOWN_IS_DOWN -> Set.of(Feature.NODE_OUTAGES);
      // A witness that only votes counts as unreachable, so no node promises a failover.
      case STALE_PROMISE, NEEDLESS_UNKNOWN, STALE_READINESS -> Set.of(Feature.OBSERVING_WITNESSES);
      case LAN_TAKEOVER -> Set.of(Feature.STANDBY_INSTANCES);
      // Without a permit, the dead-man switch is usually faster than a hook.
      case HOOK_UNVERIFIED, HOOK_LIES ->
          Set.of(Feature.FENCE_HOOKS, Feature.FAILSAFE, Feature.LOCAL_REPLICAS);
      default -> Set.of();
    };
  }

  public static Optional<InjectedBug> of(String optionValue) {
    return Arrays.stream(values()).filter(b -> b.optionValue().equals(optionValue)).findFirst();
  }
}
