package dev.mpp.chaos.lab;

import static dev.mpp.chaos.lab.ProcessKind.MYSQL;
import static dev.mpp.chaos.lab.ProcessKind.NODE;

import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.lab.ChaosCase.ExpectedRole;
import dev.mpp.chaos.lab.ChaosCase.Trait;
import dev.mpp.chaos.lab.LabTopology.Disks;
import dev.mpp.chaos.lab.ProcessKind.Action;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.RepeatingTask;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The catalog of chaos cases. Each entry gives a fault, its target and the expected outcome, so a
 * new case needs no change in other classes. Simple faults come from {@link RunContext}; the others
 * are defined at the end of this class.
 */
public final class ChaosCases {
  // Cross-site round trips on the critical path, as counted in docs/concepts/performance.md.
  private static final int FAILOVER_ROUND_TRIPS = 9;
  private static final int LOCAL_FAILOVER_ROUND_TRIPS = 4;
  private static final int SWITCHOVER_ROUND_TRIPS = 20;

  /** The speed target for a takeover that must wait for lease expiry: the lease plus 1.5 s. */
  static final long LEASE_TAKEOVER_MILLIS = 1_000L * LabTopology.LEASE_SECONDS + 1_500;

  /** The speed target in pair mode, where the peer must first be unreachable for a while. */
  static final long PAIR_TAKEOVER_MILLIS = 25_000;

  /**
   * A frozen server cannot be fenced, so MPP waits for its dead-man switch: detection 4.4 s, fence
   * 1.5 s, dead-man switch 4 s, takeover 1.5 s.
   */
  private static final long FROZEN_TAKEOVER_MILLIS = 11_400;

  /** From the last refresh of the dead-man's lock: time-out 2 s, period 1 s, kill budget 1 s. */
  static final long DEAD_MAN_MILLIS = 4_000;

  /** From the loss of the replica in failsafe mode: permit 3 s, period 1 s, kill budget 1 s. */
  static final long PERMIT_EXPIRY_MILLIS = 5_000;

  /** The default of {@code failsafe-takeover-delay}. */
  static final long FAILSAFE_DELAY_MILLIS = 60_000;

  /** The speed target from the loss of an uplink until another site accepts writes. */
  private static final long ISOLATION_MILLIS = 25_000;

  /** Longer than a clean shutdown of a server that still has clients. */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(90);

  /** Site losses and network partitions. */
  public static final List<ChaosCase> SITE_FAULTS =
      List.of(
          new ChaosCase("isolate-active", "isolate the ACTIVE site completely until the failover")
              .injecting(s -> s.isolate(s.active()))
              .expectTakeover(LEASE_TAKEOVER_MILLIS),
          new ChaosCase(
                  "split-active",
                  "isolate the ACTIVE site from the other sites, but not from clients")
              .injecting(s -> s.partitionFromSites(s.active()))
              .with(Trait.NEEDS_WITNESS)
              .expectTakeover(LEASE_TAKEOVER_MILLIS),
          new ChaosCase("isolate-standby", "isolate the standby site for 10 s")
              .injecting(s -> s.isolate(s.standby()))
              .expectNoFence(10),
          new ChaosCase("isolate-witness", "isolate a witness for 10 s")
              .injecting(s -> s.isolate(s.witness(s.runIndex())))
              .expectNoFence(10),
          new ChaosCase(
                  "isolate-leader", "isolate the Raft leader (not at the ACTIVE site) for 10 s")
              .injecting(s -> s.isolate(s.leader()))
              .with(Trait.NON_ACTIVE_LEADER)
              .expectNoFence(10),
          new ChaosCase(
                  "partial",
                  "cut one link for 15 s, in turn: between the data sites, ACTIVE to witness,"
                      + " standby to witness")
              .injecting(ChaosCases::cutOneLink)
              .expectNoFence(15),
          new ChaosCase(
                  "one-way",
                  "drop one direction of a link for 15 s, in turn: to and from the standby, to"
                      + " and from the witness")
              .injecting(ChaosCases::cutOneDirection)
              .expectNoFence(15),
          new ChaosCase(
                  "partial-kill", "cut the link between the data sites and kill the ACTIVE mysqld")
              .injecting(ChaosCases::cutLinkAndKillServer)
              .with(Trait.NEEDS_WITNESS)
              .expectTakeover(LEASE_TAKEOVER_MILLIS)
              .withTarget(CaseTrial.NEW_ACTIVE, 3_500, 5_000),
          new ChaosCase(
                  "partial-isolated",
                  "let the semi-sync replica reach only the ACTIVE site, then isolate the"
                      + " ACTIVE site 10 s later; needs --data-sites 4 --servers 1")
              .injecting(ChaosCases::partitionAckerThenIsolateActive)
              .expectTakeover(0),
          new ChaosCase(
                  "private-link",
                  "the private link between the data sites fails for 60 s; both uplinks stay up")
              .injecting(ChaosCases::cutPrivateLink)
              .expectNoFence(60),
          new ChaosCase(
                  "external-targets-down", "the external checkpoints fail for every site for 45 s")
              .injecting(ChaosCases::cutExternalTargets)
              .expectRole(ExpectedRole.UNNOTICED)
              .lastingSeconds(45),
          new ChaosCase(
                  "firewall",
                  "partition the sites while the ACTIVE site's firewall rejects its peer;"
                      + " needs --sites 2")
              .injecting(ChaosCases::rejectAtFirewall)
              .expectNoFence(50),
          new ChaosCase("raft-port-blocked", "block the standby's Raft port, then kill its mysqld")
              .injecting(ChaosCases::blockRaftPortAndKillStandby)
              .expectNoFence(15),
          new ChaosCase("flap", "toggle the ACTIVE site's uplink every 2 s for 2 minutes")
              .injecting(s -> s.isolate(s.active()))
              .with(Trait.FLAPS)
              .lastingSeconds(120)
              .maxRoleChanges(1),
          new ChaosCase(
                  "flap-link", "toggle the link between the data sites every 2 s for 2 minutes")
              .injecting(s -> s.cutLink(s.active(), s.standby()))
              .with(Trait.FLAPS)
              .expectNoFence(120),
          new ChaosCase(
                  "heal-60s",
                  "isolate a site for 60 s and measure its catch-up time, in turn: witness,"
                      + " standby, ACTIVE")
              .injecting(
                  s -> s.isolate(s.variantForRun(s.witness(s.runIndex()), s.standby(), s.active())))
              .expectRole(ExpectedRole.TAKEOVER_IF_ACTIVE_HIT)
              .lastingSeconds(60),
          new ChaosCase("kill-active", "SIGKILL to mysqld and mpp node of the ACTIVE site at once")
              .injecting(s -> s.kill(s.active(), MYSQL, NODE))
              .with(Trait.NEEDS_WITNESS)
              .expectTakeover(LEASE_TAKEOVER_MILLIS),
          new ChaosCase("kill-active-node", "SIGKILL to the ACTIVE site's mpp node")
              .injecting(s -> s.kill(s.active(), NODE))
              .with(Trait.DEAD_MAN)
              .expectTakeover(LEASE_TAKEOVER_MILLIS)
              .unnoticedInFailsafeMode(),
          new ChaosCase("kill-active-mysql", "SIGKILL to the ACTIVE site's mysqld")
              .injecting(s -> s.kill(s.active(), MYSQL))
              .expectTakeover(LEASE_TAKEOVER_MILLIS)
              .withTarget(CaseTrial.NEW_ACTIVE, 700, 1_500, FAILOVER_ROUND_TRIPS),
          new ChaosCase(
                  "freeze-active-node",
                  "SIGSTOP to the ACTIVE site's mpp node; SIGCONT after the failover")
              .injecting(s -> s.freeze(s.active(), NODE))
              .with(Trait.DEAD_MAN)
              .expectTakeover(LEASE_TAKEOVER_MILLIS)
              .unnoticedInFailsafeMode(),
          new ChaosCase(
                  "freeze-active-mysql",
                  "SIGSTOP to the ACTIVE site's mysqld; SIGCONT after the takeover")
              .injecting(s -> s.freeze(s.active(), MYSQL))
              .with(Trait.SERVER_FROZEN)
              .expectTakeover(FROZEN_TAKEOVER_MILLIS),
          new ChaosCase(
                  "kill-standby",
                  "SIGKILL to mysqld and mpp node of the standby site; restart after 5 s")
              .injecting(s -> s.kill(s.standby(), MYSQL, NODE))
              .expectNoFence(5),
          new ChaosCase("kill-witness", "SIGKILL to a witness; restart after 5 s")
              .injecting(s -> s.kill(s.witness(s.runIndex()), NODE))
              .expectNoFence(5),
          new ChaosCase("kill-leader", "SIGKILL to the Raft leader (not at the ACTIVE site)")
              .injecting(s -> s.kill(s.leader(), NODE))
              .with(Trait.NON_ACTIVE_LEADER)
              .expectNoFence(5),
          new ChaosCase(
                  "hang-active-disk",
                  "the ACTIVE site's disk hangs, for mysqld and mpp node; needs a witness")
              .injecting(s -> s.hangDisk(s.active()))
              .onDisks(Disks.PER_SITE)
              .with(Trait.SERVER_FROZEN)
              .expectTakeover(0),
          new ChaosCase(
                  "hang-server-disk", "only mysqld's disk hangs; MPP must fail over by itself")
              .injecting(s -> s.hangDisk(s.active()))
              .onDisks(Disks.PER_SERVER)
              .with(Trait.SERVER_FROZEN)
              .expectTakeover(25_000),
          new ChaosCase("hang-standby-disk", "the standby site's disk hangs for 15 s")
              .injecting(s -> s.hangDisk(s.standby()))
              .onDisks(Disks.PER_SITE)
              .expectNoFence(15),
          new ChaosCase(
                  "hang-peer-disk",
                  "the standby site's disk hangs for 90 s, and its node must exit; needs --sites 2")
              .injecting(ChaosCases::hangDiskUntilNodeExits)
              .onDisks(Disks.PER_SITE)
              .expectNoFence(90),
          new ChaosCase(
                  "hang-leader-disk",
                  "the disk of the Raft leader (not at the ACTIVE site) hangs for 10 s")
              .injecting(s -> s.hangDisk(s.leader()))
              .onDisks(Disks.PER_SITE)
              .with(Trait.NON_ACTIVE_LEADER)
              .expectNoFence(10));

  /** Failure modes of a database server. */
  public static final List<ChaosCase> SERVER_FAULTS =
      List.of(
          new ChaosCase("killed", "SIGKILL to mysqld")
              .injecting(s -> s.kill(s.active(), MYSQL))
              .expectAlert("connection refused|connection lost")
              .expectTakeover(0),
          new ChaosCase("frozen", "SIGSTOP to mysqld")
              .injecting(s -> s.freeze(s.active(), MYSQL))
              .expectAlert("query timed out|handshake timed out")
              .with(Trait.SERVER_FROZEN)
              .expectTakeover(0),
          new ChaosCase("refused", "shut down mysqld manually")
              .injecting(ChaosCases::shutDown)
              .expectAlert("connection refused|shutting down|connection lost")
              .expectTakeover(0),
          new ChaosCase("reset", "reset all of MPP's sessions repeatedly (TCP RST)")
              .injecting(ChaosCases::resetMppConnections)
              .expectAlert("connection lost"),
          new ChaosCase("dropped", "drop only the packets between MPP and its server")
              .injecting(ChaosCases::dropMppPackets)
              .expectAlert("query timed out|packets are being dropped")
              .expectTakeover(0),
          new ChaosCase("exhausted", "exhaust max_connections while MPP stays connected")
              .injecting(s -> exhaustConnections(s, false))
              .expectAlert("connections are exhausted")
              .expectRole(ExpectedRole.KEPT),
          new ChaosCase(
                  "too-many-connections",
                  "exhaust max_connections and kill MPP's sessions repeatedly")
              .injecting(s -> exhaustConnections(s, true))
              .expectAlert("too many connections|session was killed|connection lost"),
          new ChaosCase("authentication", "change MPP's password and kill its sessions")
              .injecting(ChaosCases::changeMppPassword)
              .expectAlert("authentication failed")
              .with(Trait.LOCKED_OUT)
              .expectTakeover(0),
          new ChaosCase("read-only", "SET GLOBAL read_only=1 run manually")
              .injecting(ChaosCases::setReadOnlyManually)
              .expectAlert("found read-only"),
          new ChaosCase("applier", "stop the standby's applier with error 1032")
              .injecting(ChaosCases::breakSqlThread)
              .with(Trait.ALERT_AT_STANDBY)
              .expectAlert("SQL thread stopped")
              .expectRole(ExpectedRole.KEPT),
          new ChaosCase("lag", "block the standby's applier with LOCK TABLES")
              .injecting(s -> holdLock(s, s.standby(), "LOCK TABLES demo.ledger READ"))
              .with(Trait.ALERT_AT_STANDBY)
              .with(Trait.CATCHES_UP)
              .onDisks(Disks.SMALL)
              .expectAlert("replication lag is \\d+ s, above the limit")
              .expectRole(ExpectedRole.KEPT),
          new ChaosCase("disk-full", "fill mysqld's disk")
              .injecting(ChaosCases::fillDisk)
              .expectAlert("disk is full")
              .with(Trait.SERVER_FROZEN)
              .onDisks(Disks.SMALL)
              .expectTakeover(0),
          new ChaosCase("stalled", "FLUSH TABLES WITH READ LOCK held")
              .injecting(s -> holdLock(s, s.active(), "FLUSH TABLES WITH READ LOCK"))
              .expectAlert("commits have been stalled")
              .expectRole(ExpectedRole.KEPT));

  /** Failures of MPP itself, in failsafe mode. */
  public static final List<ChaosCase> MPP_OUTAGES =
      List.of(
          new ChaosCase(
                  "only-active-node", "SIGKILL to all nodes but the ACTIVE site's, for 2 minutes")
              .injecting(s -> killNodes(s, site -> !site.equals(s.active())))
              .expectFailsafeMode(120),
          new ChaosCase(
                  "only-standby-node", "SIGKILL to all nodes but the standby site's, for 2 minutes")
              .injecting(s -> killNodes(s, site -> !site.equals(s.standby())))
              .expectFailsafeMode(120),
          new ChaosCase("no-nodes", "SIGKILL to all nodes, and so to MPP's DNS, for 2 minutes")
              .injecting(s -> killNodes(s, _ -> true))
              .with(Trait.NO_DNS)
              .with(Trait.MAY_RESUME)
              .expectNoFence(120),
          new ChaosCase(
                  "failsafe-takeover",
                  "SIGKILL to the ACTIVE site's node until the standby takes over")
              .injecting(s -> s.kill(s.active(), NODE))
              .with(Trait.POSTPONED)
              .with(Trait.NO_ERRANT_TRANSACTIONS)
              .lastingSeconds((int) (FAILSAFE_DELAY_MILLIS / 1_000))
              .expectTakeover(FAILSAFE_DELAY_MILLIS + LEASE_TAKEOVER_MILLIS),
          new ChaosCase(
                  "failsafe-partition",
                  "SIGKILL to the ACTIVE site's node; 10 s later, cut the link between the data sites")
              .injecting(s -> duringFailsafeMode(s, s.cutLink(s.active(), s.standby())))
              .with(Trait.UNACKNOWLEDGED_HEARTBEAT)
              .expectTakeover(LEASE_TAKEOVER_MILLIS),
          new ChaosCase(
                  "failsafe-crash",
                  "SIGKILL to the ACTIVE site's node, and 10 s later to its mysqld")
              .injecting(s -> duringFailsafeMode(s, s.kill(s.active(), MYSQL)))
              .expectTakeover(LEASE_TAKEOVER_MILLIS));

  /** Firewalls on the ACTIVE server's host. */
  public static final List<ChaosCase> FIREWALL_FAULTS = FirewallFaults.CASES;

  /** Cases with several servers per site. */
  public static final List<ChaosCase> MULTI_SERVER_FAULTS =
      List.of(
          new ChaosCase("local-failover", "SIGKILL to an ACTIVE server that has a local replica")
              .injecting(s -> s.kill(s.active(), MYSQL))
              .expectRole(ExpectedRole.LOCAL_FAILOVER)
              .withTarget(CaseTrial.NEW_ACTIVE, 1_200, 3_000, LOCAL_FAILOVER_ROUND_TRIPS),
          new ChaosCase(
                  "local-failover-frozen",
                  "SIGSTOP to the ACTIVE server; SIGCONT after its local replica is promoted")
              .injecting(s -> s.freeze(s.active(), MYSQL))
              .with(Trait.SERVER_FROZEN)
              .expectRole(ExpectedRole.LOCAL_FAILOVER),
          new ChaosCase(
                  "semi-sync-replica-killed",
                  "SIGKILL to the semi-sync replica; another replica must replace it")
              .injecting(
                  s ->
                      new InjectedFault(
                          "kill the semi-sync replica",
                          () -> s.localLab().semiSyncReplica().kill()))
              .lastingSeconds(4)
              .expectRole(ExpectedRole.KEPT),
          new ChaosCase("site-down", "SIGKILL to every process at the ACTIVE site")
              .injecting(
                  s ->
                      new InjectedFault(
                          "kill all processes at " + s.active(),
                          () -> s.localLab().killSite(s.active())))
              .expectTakeover(LEASE_TAKEOVER_MILLIS),
          new ChaosCase(
                  "semi-sync-replica-first",
                  "SIGKILL to the semi-sync replica, and up to 4 s later to the ACTIVE server")
              .injecting(ChaosCases::killAckerThenActive)
              .lastingSeconds(8)
              .with(Trait.MAY_NEED_OPERATOR),
          new ChaosCase(
                  "slow-link",
                  "throttle the link to the other site below the write rate for 15 s, then"
                      + " SIGKILL to every process at the ACTIVE site")
              .injecting(ChaosCases::throttleLinkThenKillSite)
              .expectTakeover(0),
          new ChaosCase("all-servers", "SIGKILL to every server of every site at once")
              .injecting(s -> new InjectedFault("kill every server", s.localLab()::killServers))
              .lastingSeconds(3)
              .with(Trait.MAY_NEED_OPERATOR));

  /**
   * A large write, and faults during a switchover that was requested at a witness. The first five
   * runs inject at the start of each phase; later runs at a random time in the first 0.4 s.
   */
  public static final List<ChaosCase> SWITCHOVER_FAULTS =
      List.of(
          new ChaosCase("move-large-write", "a planned switchover during a large write")
              .injecting(ChaosCases::switchoverDuringLargeWrite)
              .with(Trait.NO_ERRANT_TRANSACTIONS)
              .expectTakeover(0),
          duringSwitchover(
              "move-kill-director",
              "SIGKILL to the witness that received the command",
              5_000,
              s -> s.kill(s.witness(0), NODE)),
          duringSwitchover(
              "move-kill-target-node",
              "SIGKILL to the target site's MPP node",
              LEASE_TAKEOVER_MILLIS,
              s -> s.kill(s.standby(), NODE)),
          duringSwitchover(
              "move-kill-target-mysql",
              "SIGKILL to the target site's mysqld",
              5_000,
              s -> s.kill(s.standby(), MYSQL)),
          duringSwitchover(
              "move-kill-source-node",
              "SIGKILL to the source site's MPP node",
              LEASE_TAKEOVER_MILLIS,
              s -> s.kill(s.active(), NODE)),
          duringSwitchover(
              "move-kill-source-mysql",
              "SIGKILL to the source site's mysqld",
              5_000,
              s -> s.kill(s.active(), MYSQL)),
          duringSwitchover(
              "move-cut-source-target",
              "cut the link between the source and target sites",
              5_000,
              s -> s.cutLink(s.active(), s.standby())),
          duringSwitchover(
              "move-cut-source-witness",
              "cut the link between the source site and the witness",
              5_000,
              s -> s.cutLink(s.active(), s.witness(0))),
          duringSwitchover(
              "move-cut-target-witness",
              "cut the link between the target site and the witness",
              5_000,
              s -> s.cutLink(s.standby(), s.witness(0))));

  /** The cases of {@code ./mpp demo --script}. */
  public static final List<ChaosCase> DEMO =
      List.of(
          new ChaosCase("failover", "SIGKILL to the ACTIVE site's mariadbd")
              .injecting(s -> s.kill(s.active(), MYSQL))
              .expectTakeover(0),
          new ChaosCase("node-kill", "SIGKILL to the ACTIVE site's MPP")
              .injecting(s -> s.kill(s.active(), NODE))
              .expectTakeover(LEASE_TAKEOVER_MILLIS + 500)
              .unnoticedInFailsafeMode(),
          new ChaosCase(
                  "node-freeze", "SIGSTOP to the ACTIVE site's MPP; SIGCONT after the failover")
              .injecting(s -> s.freeze(s.active(), NODE))
              .expectTakeover(LEASE_TAKEOVER_MILLIS + 500)
              .unnoticedInFailsafeMode(),
          new ChaosCase("isolate", "the ACTIVE site loses its uplink and the private link")
              .injecting(
                  s ->
                      new InjectedFault("isolate " + s.active(), () -> s.lab().isolate(s.active())))
              .with(Trait.ISOLATES)
              .expectTakeover(ISOLATION_MILLIS),
          new ChaosCase(
                  "uplink-down", "the ACTIVE site loses its uplink; the private link stays up")
              .injecting(
                  s ->
                      new InjectedFault(
                          "uplink of " + s.active() + " down",
                          () -> s.localLab().cutUplink(s.active())))
              .with(Trait.ISOLATES)
              .expectTakeover(ISOLATION_MILLIS),
          new ChaosCase(
                  "node-restart",
                  "SIGTERM to the ACTIVE site's MPP and an immediate restart, as with systemd")
              .injecting(
                  s -> new InjectedFault("restart MPP", () -> s.localLab().restartNode(s.active())))
              .with(Trait.NEXT_EPOCH)
              .expectRole(ExpectedRole.UNNOTICED)
              .lastingSeconds(10),
          new ChaosCase("reload", "reload mpp.yml after each of 100 valid and invalid edits")
              .injecting(
                  s ->
                      new InjectedFault(
                          "100 edits", () -> ConfigEdits.run(s.localLab(), s.seed(), 100)))
              .expectRole(ExpectedRole.UNNOTICED)
              .lastingSeconds(10),
          new ChaosCase("all-kill", "SIGKILL to every process in turn, then to all at once")
              .injecting(ChaosCases::killEachProcessInTurn),
          new ChaosCase(
                  "power-loss",
                  "SIGKILL to everything at once; then everything starts together on a busy"
                      + " machine")
              .injecting(
                  s ->
                      new InjectedFault(
                          "power loss", s.localLab()::killAll, s.localLab()::startTogether))
              .recoverOnBusyMachine(15_000),
          new ChaosCase("switchover", "a planned switchover without faults")
              .injecting(RunContext::switchover)
              .with(Trait.NO_ERRANT_TRANSACTIONS)
              .expectTakeover(0)
              .withTarget(CaseTrial.PAUSE, 1_000, 1_000, SWITCHOVER_ROUND_TRIPS)
              // Includes the DNS TTL and killing the sessions on the former ACTIVE server.
              .withTarget(RunResult.POOLED_PAUSE_METRIC, 3_000, 3_000, SWITCHOVER_ROUND_TRIPS));

  /** Faults after steps of the wall clocks. Two runs cover both directions. */
  public static final List<ChaosCase> CLOCK_STEPS =
      List.of(
          new ChaosCase("clock-restart", "step all clocks, then restart the data sites' nodes")
              .injecting(ClockFaults.afterSteps(ClockFaults::restartNodes))
              .with(Trait.ENDS_OK)
              .expectRole(ExpectedRole.KEPT),
          new ChaosCase("clock-crash", "step all clocks, then SIGKILL to the ACTIVE site's mysqld")
              .injecting(ClockFaults.afterSteps(s -> s.kill(s.active(), MYSQL)))
              .with(Trait.ENDS_OK)
              .expectTakeover(0),
          new ChaosCase("clock-partition", "step all clocks, then isolate the ACTIVE site")
              .injecting(ClockFaults.afterSteps(s -> s.isolate(s.active())))
              .with(Trait.ENDS_OK)
              .expectTakeover(0));

  /**
   * The faults of {@code mpp compatibility}. The only time limit is the dead-man switch's, on which
   * safety depends.
   */
  public static final List<ChaosCase> COMPATIBILITY =
      List.of(
          new ChaosCase(
                  "switchover", "mpp switchover fenced the ACTIVE server and promoted the standby")
              .injecting(RunContext::switchover)
              .with(Trait.NO_ERRANT_TRANSACTIONS)
              .expectTakeover(0),
          new ChaosCase(
                  "dead-man-switch",
                  "with its MPP node frozen, the ACTIVE server stayed writable in failsafe mode,"
                      + " and fenced itself when its replica's connection was lost")
              .injecting(FailsafeFaults::loseReplicaConnection)
              .with(Trait.PERMIT_EXPIRES)
              .expectTakeover(0),
          new ChaosCase(
                  "failover",
                  "the standby took over from a killed server, which restarted read-only")
              .injecting(s -> s.kill(s.active(), MYSQL))
              .expectTakeover(0));

  /**
   * Random combinations of manual replication commands and process kills. Lost rows stay lost, so
   * use a disposable lab. The clients are lightweight: they use no DNS and retry on the same
   * session.
   */
  public static final ChaosScript MANUAL_ACTIONS =
      new ChaosScript("manual-changes", new Workload.Clients(0, 2, false), ManualActionTrial::new);

  private ChaosCases() {}

  /** Returns all cases that {@code ./mpp chaos} accepts by name. */
  public static List<ChaosCase> all() {
    return Stream.of(
            SITE_FAULTS,
            SERVER_FAULTS,
            FIREWALL_FAULTS,
            MPP_OUTAGES,
            CLOCK_STEPS,
            DEMO,
            MULTI_SERVER_FAULTS,
            SWITCHOVER_FAULTS)
        .flatMap(List::stream)
        .toList();
  }

  /**
   * Looks up cases by label. {@code clocks}, {@code failures}, {@code firewalls}, {@code
   * mpp-outages}, {@code servers} and {@code switchover-faults} select whole groups.
   */
  public static List<ChaosCase> named(List<String> labels) {
    List<ChaosCase> found = new ArrayList<>();
    for (String label : labels) {
      switch (label) {
        case "failures" -> found.addAll(SERVER_FAULTS);
        case "switchover-faults" -> found.addAll(SWITCHOVER_FAULTS);
        case "clocks" -> found.addAll(CLOCK_STEPS);
        case "firewalls" -> found.addAll(FIREWALL_FAULTS);
        case "mpp-outages" -> found.addAll(MPP_OUTAGES);
        case "servers" -> found.addAll(MULTI_SERVER_FAULTS);
        default -> found.add(LabException.requireByLabel("case", all(), ChaosCase::label, label));
      }
    }
    return found;
  }

  public static ChaosCase named(List<ChaosCase> catalog, String label) {
    return LabException.requireByLabel("script", catalog, ChaosCase::label, label);
  }

  /**
   * Returns the soak test's rotation for two sites with two servers each. No case kills an MPP
   * node.
   */
  public static List<ChaosCase> soakCases() {
    List<ChaosCase> all =
        named(List.of("local-failover", "semi-sync-replica-killed", "local-failover-frozen"));
    all.addAll(named(List.of("all-servers", "semi-sync-replica-first")));
    all.add(
        new ChaosCase("site-isolation", "isolation of the ACTIVE site")
            .injecting(
                s -> new InjectedFault("isolate " + s.active(), () -> s.lab().isolate(s.active())))
            .expectTakeover(0));
    all.add(
        new ChaosCase("planned-switchover", "a planned switchover")
            .injecting(RunContext::switchover)
            .expectTakeover(0));
    return all;
  }

  /**
   * Defines a case that injects a fault for 10 seconds during a switchover.
   *
   * @param pauseMillis the speed target for the write outage
   */
  private static ChaosCase duringSwitchover(
      String label,
      String fault,
      long pauseMillis,
      Function<RunContext, InjectedFault> faultFactory) {
    return new ChaosCase(label, fault + " during a switchover; repaired after 10 s")
        .injecting(s -> SwitchoverFaults.duringSwitchover(s, faultFactory.apply(s)))
        .lastingSeconds(
            10) // Longer than a lease, so that an unrenewed lease expires during the run.
        .maxRoleChanges(2)
        .expectPauseAtMost(pauseMillis);
  }

  /** The large write is never committed, so no replica has to apply it. */
  private static InjectedFault switchoverDuringLargeWrite(RunContext s) {
    String ten = "JSON_TABLE('[0,1,2,3,4,5,6,7,8,9]', '$[*]' COLUMNS (v INT PATH '$')) AS ";
    String rows = "UUID() FROM %1$sa, %1$sb, %1$sc, %1$sd, %1$se, %1$sf";
    String progressQuery =
        "SELECT 1 FROM information_schema.INNODB_TRX WHERE trx_rows_modified > 700000";
    Runnable begin =
        () -> {
          s.load().setThrottled(true); // Otherwise the standby falls far behind on a small machine.
          s.activeServer().run("CREATE TABLE IF NOT EXISTS demo.large (v CHAR(36))");
          String insert = "BEGIN; INSERT INTO demo.large SELECT " + rows.formatted(ten);
          var running = CompletableFuture.runAsync(() -> s.activeServer().run(insert));
          while (!s.activeServer().queryReturns(progressQuery, "1")) {
            if (running.isDone()) {
              running.join();
              throw new LabException("the large write did not appear in INNODB_TRX");
            }
            // More frequent queries would keep getting a cached INNODB_TRX result.
            Waits.pause(Duration.ofMillis(300));
          }
        };
    return new InjectedFault(
        "large write, switchover", List.of(), begin, s.switchover().inject(), () -> {});
  }

  private static InjectedFault killNodes(RunContext s, Predicate<LabSite> affected) {
    List<LabSite> sites = s.lab().sites().stream().filter(affected).toList();
    return new InjectedFault(
        "kill the nodes of " + sites,
        () -> sites.forEach(site -> s.lab().control(Action.KILL, NODE, site)));
  }

  /** Injects the fault after the ACTIVE site's node has been dead for longer than its lease. */
  private static InjectedFault duringFailsafeMode(RunContext s, InjectedFault fault) {
    InjectedFault kill = s.kill(s.active(), NODE);
    Runnable enterFailsafeMode =
        () -> {
          kill.inject().run();
          Waits.pause(Duration.ofSeconds(10));
        };
    return new InjectedFault(
        kill.description() + ", " + fault.description(),
        List.of(),
        enterFailsafeMode,
        fault.inject(),
        fault.heal());
  }

  private static InjectedFault cutOneLink(RunContext s) {
    LabSite witness = s.witness(s.runIndex() / 3);
    return s.variantForRun(
        s.cutLink(s.active(), s.standby()),
        s.cutLink(s.active(), witness),
        s.cutLink(s.standby(), witness));
  }

  private static InjectedFault cutLinkAndKillServer(RunContext s) {
    InjectedFault cut = s.cutLink(s.active(), s.standby());
    InjectedFault kill = s.kill(s.active(), MYSQL);
    Runnable both = () -> List.of(cut, kill).forEach(i -> i.inject().run());
    return new InjectedFault(
        cut.description() + ", " + kill.description(), cut.disconnectedSites(), both);
  }

  private static InjectedFault cutPrivateLink(RunContext s) {
    return new InjectedFault(
        "private link down", () -> s.localLab().links().cutBetweenSites(s.active(), s.standby()));
  }

  private static InjectedFault cutExternalTargets(RunContext s) {
    return new InjectedFault(
        "external targets down",
        () ->
            s.localLab()
                .links()
                .cutBothWays(NamespaceNetwork.EXTERNAL_TARGET, NamespaceNetwork.ALL));
  }

  private static InjectedFault rejectAtFirewall(RunContext s) {
    InjectedFault cut = s.cutLink(s.active(), s.standby());
    Runnable reject =
        () ->
            s.localLab()
                .links()
                .addRule(s.standby().address(), s.active().publicAddress(), "prohibit");
    return new InjectedFault(
        cut.description() + " by a firewall",
        cut.disconnectedSites(),
        reject,
        cut.inject(),
        cut.heal());
  }

  private static InjectedFault blockRaftPortAndKillStandby(RunContext s) {
    String port = "ipproto tcp dport %d blackhole".formatted(LabPorts.DEFAULT.leaseStore());
    Runnable block =
        () -> s.localLab().links().addRule(s.active().address(), s.standby().address(), port);
    InjectedFault kill = s.kill(s.standby(), MYSQL);
    Runnable before =
        () -> {
          block.run();
          Waits.pause(Duration.ofSeconds(5));
        };
    return new InjectedFault(
        "Raft port blocked, " + kill.description(), List.of(), before, kill.inject(), kill.heal());
  }

  private static InjectedFault partitionAckerThenIsolateActive(RunContext s) {
    if (s.lab().dataSites().size() < 4) {
      throw new LabException(
          "this case needs five nodes", "run it with --data-sites 4 --servers 1");
    }
    DatabaseServer server = s.localLab().semiSyncReplica();
    LabSite alone =
        s.lab().dataSites().stream()
            .filter(d -> s.localLab().server(d) == server)
            .findAny()
            .orElseThrow();
    List<LabSite> rest =
        s.lab().sites().stream().filter(o -> !List.of(alone, s.active()).contains(o)).toList();
    Runnable before =
        () -> {
          rest.forEach(other -> s.lab().cutBothWays(alone, other));
          Waits.pause(Duration.ofSeconds(10));
        };
    InjectedFault isolation = s.isolate(s.active());
    return new InjectedFault(
        "partition " + alone + ", then " + isolation.description(),
        isolation.disconnectedSites(),
        before,
        isolation.inject(),
        isolation.heal());
  }

  private static InjectedFault cutOneDirection(RunContext s) {
    LabSite other = s.runIndex() % 4 < 2 ? s.standby() : s.witness(s.runIndex() / 4);
    return s.variantForRun(s.cutOneWay(s.active(), other), s.cutOneWay(other, s.active()));
  }

  private static InjectedFault killEachProcessInTurn(RunContext s) {
    return switch (s.runIndex() % 6) {
      case 0, 1 -> s.kill(s.lab().dataSites().getFirst(), s.variantForRun(MYSQL, NODE));
      case 2, 3 -> s.kill(s.lab().dataSites().getLast(), s.variantForRun(MYSQL, NODE));
      case 4 -> s.kill(s.witness(0), NODE);
      default -> new InjectedFault("kill everything", s.localLab()::killAll);
    };
  }

  private static InjectedFault killAckerThenActive(RunContext s) {
    long pauseMillis = new Random(s.seed()).nextLong(4_000);
    return new InjectedFault(
        "kill the semi-sync replica, and %d ms later the ACTIVE server".formatted(pauseMillis),
        () -> {
          s.localLab().semiSyncReplica().kill();
          Waits.pause(Duration.ofMillis(pauseMillis));
          s.lab().control(Action.KILL, MYSQL, s.active());
        });
  }

  private static InjectedFault throttleLinkThenKillSite(RunContext s) {
    NamespaceNetwork links = s.localLab().links();
    return new InjectedFault(
        "slow link to %s, then kill all processes at %s".formatted(s.standby(), s.active()),
        List.of(),
        () -> {
          links.limitBandwidth(s.standby().label(), 256_000);
          Waits.pause(Duration.ofSeconds(15));
        },
        () -> {
          s.localLab().killSite(s.active());
          // Otherwise the site's kernel would keep sending queued data for a minute.
          s.lab().isolate(s.active());
        },
        () -> links.removeBandwidthLimit(s.standby().label()));
  }

  private static InjectedFault hangDiskUntilNodeExits(RunContext s) {
    InjectedFault hang = s.hangDisk(s.standby());
    Runnable heal =
        () -> {
          s.localLab().disk(s.standby()).thaw();
          Waits.await(Duration.ofSeconds(5), () -> s.lab().unexpectedExit().isPresent());
          s.localLab().start(NODE, s.standby()); // as systemd does
        };
    return new InjectedFault(hang.description(), hang.inject(), heal);
  }

  private static InjectedFault shutDown(RunContext s) {
    ChildProcess server = s.activeServer().running().orElseThrow();
    Runnable stop = () -> server.stop(SHUTDOWN_TIMEOUT);
    return InjectedFault.untilHealed(
        "shutdown of " + s.active(), () -> CompletableFuture.runAsync(stop)::join);
  }

  /**
   * Resets MPP's connections continuously (ss(8), --kill). A single reset would be repaired within
   * the same poll and raise no alert.
   */
  private static InjectedFault resetMppConnections(RunContext s) {
    String[] command =
        "ss -K state established src %1$s:%2$d dst %3$s"
            .formatted(s.activeServer().address(), LabPorts.DEFAULT.mysql(), s.active().address())
            .split(" ");
    NetworkContext namespace = s.localLab().serverNamespace(s.active());
    return InjectedFault.repeated(
        "TCP resets at " + s.active(), 20, () -> SystemCommands.tryRun(namespace, command));
  }

  /**
   * Silently drops packets from the site's own address to its server (ip-xfrm(8), action block).
   * Policies must first be enabled on the loopback device.
   */
  private static InjectedFault dropMppPackets(RunContext s) {
    NetworkNamespace site = s.localLab().serverNamespace(s.active());
    String policy =
        "dir in src %1$s/32 dst %3$s/32 proto tcp dport %2$d"
            .formatted(s.active().address(), LabPorts.DEFAULT.mysql(), s.activeServer().address());
    return new InjectedFault(
        "packets dropped at " + s.active(),
        () -> {
          site.setSysctls("0", "conf/all/disable_policy", "conf/lo/disable_policy");
          site.ip("xfrm policy add " + policy + " action block");
        },
        () -> site.ip("xfrm policy delete " + policy));
  }

  /**
   * Returns a fault that occupies all connections of the ACTIVE server.
   *
   * @param killMppSessions whether to also keep killing MPP's sessions and taking the freed slots
   */
  private static InjectedFault exhaustConnections(RunContext s, boolean killMppSessions) {
    DatabaseServer server = s.activeServer();
    ClientLogin login = s.lab().endpoints().login();
    List<Connection> taken = new CopyOnWriteArrayList<>();
    List<RepeatingTask> loops = new ArrayList<>();
    Runnable takeAll =
        () -> {
          while (UncheckedIo.tryRun(() -> taken.add(login.open(server.address())))) {
            // Connect until the server refuses.
          }
        };
    return new InjectedFault(
        "no connections left at " + s.active(),
        () -> {
          takeAll.run();
          loops.add(new RepeatingTask("connection-flood", Duration.ofMillis(5), takeAll));
          if (killMppSessions) { // A shorter interval would hit the sessions only during login.
            Runnable killSessions = () -> server.killSessionsOf("mpp");
            loops.add(new RepeatingTask("session-killer", Duration.ofMillis(100), killSessions));
          }
        },
        () -> {
          loops.forEach(RepeatingTask::close);
          taken.forEach(ClientLogin::abort);
        });
  }

  private static InjectedFault changeMppPassword(RunContext s) {
    DatabaseServer server = s.activeServer();
    List<List<String>> hosts = server.rows("SELECT Host FROM mysql.user WHERE User = 'mpp'");
    Function<String, String> change =
        password ->
            hosts.stream()
                .map(
                    row ->
                        "ALTER USER 'mpp'@'%s' IDENTIFIED BY '%s';"
                            .formatted(row.getFirst(), password))
                .collect(Collectors.joining("\n"));
    return new InjectedFault(
        "password changed at " + s.active(),
        () -> {
          server.runWithoutBinlog(change.apply("changed by somebody"));
          server.killSessionsOf("mpp");
        },
        () -> server.runWithoutBinlog(change.apply(server.secret("mpp"))));
  }

  private static InjectedFault setReadOnlyManually(RunContext s) {
    DatabaseServer server = s.activeServer();
    return new InjectedFault(
        "read_only at " + s.active(), () -> server.run("SET GLOBAL read_only = 1;"));
  }

  /** Deletes a row that only the ACTIVE server has. The standby is reseeded afterwards. */
  private static InjectedFault breakSqlThread(RunContext s) {
    String sql =
        """
        SET SESSION sql_log_bin = 0;
        INSERT INTO demo.probe (server, n) VALUES ('only here', 1);
        SET SESSION sql_log_bin = 1;
        DELETE FROM demo.probe WHERE server = 'only here';
        """;
    String description = "delete a row that exists only at " + s.active();
    return new InjectedFault(description, () -> s.activeServer().run(sql));
  }

  /** Holds the lock in a session until the fault is healed. */
  private static InjectedFault holdLock(RunContext s, LabSite site, String lock) {
    return InjectedFault.untilHealed(
        lock + " at " + site,
        () -> {
          Connection session = s.localLab().server(site).runInOpenSession(lock);
          return () -> ClientLogin.abort(session);
        });
  }

  /**
   * Fills the disk. Healing frees space and restarts the server, as an operator would: the server
   * otherwise hangs for minutes on piled-up sessions, and MariaDB may have crashed in a rollback
   * that needed space.
   */
  private static InjectedFault fillDisk(RunContext s) {
    FaultyDisk disk = s.localLab().disk(s.active());
    return new InjectedFault(
        "disk full at " + s.active(),
        disk::fill,
        () -> {
          disk.freeSpace();
          UncheckedIo.tryRun(() -> s.lab().control(Action.KILL, MYSQL, s.active()));
          s.localLab().start(MYSQL, s.active());
        });
  }
}
