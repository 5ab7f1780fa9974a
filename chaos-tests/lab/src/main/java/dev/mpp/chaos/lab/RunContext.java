package dev.mpp.chaos.lab;

import dev.mpp.chaos.lab.ProcessKind.Action;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.Waits;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A healthy deployment and its clients just before a fault, with factory methods for simple faults.
 *
 * @param active the site whose server accepts writes
 * @param leader the Raft leader's site
 * @param runIndex zero-based; some cases rotate through variants by it
 * @param seed the seed of all random choices
 */
public record RunContext(
    Deployment lab, Workload load, LabSite active, LabSite leader, int runIndex, long seed) {
  /** Allows for startup on a busy machine. */
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(5);

  private static final Duration THROTTLE_AFTER = Duration.ofSeconds(3);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final Duration ELECTED_WITHIN = Duration.ofSeconds(3);
  private static final double RENEWED_SECONDS = 0.6;

  /**
   * Waits until one server is writable and in DNS, the replicas are in sync, all writers succeed,
   * and the nodes report that a failover would lose nothing.
   *
   * @throws LabException on timeout
   */
  static RunContext awaitReady(Deployment lab, Workload load, int runIndex, long seed) {
    long startNanos = System.nanoTime();
    BooleanSupplier ready =
        () -> areClientsSteady(lab, load, startNanos) && lab.notReadyReason().isEmpty();
    boolean healthy = Waits.await(THROTTLE_AFTER, POLL_INTERVAL, ready);
    if (!healthy) {
      // On a small machine, lagging replicas would never catch up under full load.
      load.setThrottled(true);
      healthy = Waits.await(READY_TIMEOUT, POLL_INTERVAL, ready);
      load.setThrottled(false);
    }

    // One probe may be late.
    Optional<LabHost> active =
        healthy ? load.activeServer().or(load::activeServer) : Optional.empty();
    if (active.isEmpty()) {
      throw new LabException(
          "the deployment did not become healthy within %d s: %s; %s"
              .formatted(
                  READY_TIMEOUT.toSeconds(), load.describeState(), lab.notReadyReason().orElse("")),
          "the logs are in " + lab.folder());
    }
    LabSite site = lab.siteNamed(active.get().site());
    return new RunContext(lab, load, site, lab.agreedLeader().orElse(site), runIndex, seed);
  }

  /**
   * Returns whether the clients have written without errors for a second and all have a recent
   * acknowledged commit. Throws if a lab process has exited unexpectedly.
   */
  private static boolean areClientsSteady(Deployment lab, Workload load, long startNanos) {
    Optional<String> ended = lab.unexpectedExit();
    if (ended.isPresent()) {
      throw new LabException(ended.get());
    }
    long nowNanos = System.nanoTime();
    return nowNanos - startNanos > 1_000_000_000L
        && load.isSteady()
        && load.allAckedSince(nowNanos - 500_000_000L)
        && load.isErrorFreeSince(nowNanos - 1_000_000_000L);
  }

  /**
   * Moves Raft leadership away from the ACTIVE site by partitioning that site, well within its
   * lease, until the others elect a leader. Returns once it has renewed its lease. The ACTIVE site
   * requests leadership back about a second later.
   */
  RunContext withNonActiveLeader() {
    var _ = witness(0); // a pair has no leader
    RunContext next = this;
    for (int i = 0; i < 10; i++) {
      Optional<LabSite> other = next.forceElection();
      // On a busy machine the ACTIVE site may have lost its lease during the election. Retry in
      // that case.
      if (other.isPresent()
          && load.writableServer().equals(Optional.of(load.hostOf(next.active)))) {
        return new RunContext(lab, load, next.active, other.get(), runIndex, seed);
      }
      next = awaitReady(lab, load, runIndex, seed);
    }
    throw new LabException("could not transfer Raft leadership to another node", lab.describe());
  }

  private Optional<LabSite> forceElection() {
    nonActiveSites().forEach(site -> lab.cutBothWays(active, site));
    boolean elected = Waits.await(ELECTED_WITHIN, () -> leaderOfOthers().isPresent());
    lab.heal();
    BooleanSupplier fresh =
        () -> lab.metricsMatch(active, g -> g.leaseStoreAgeSeconds() < RENEWED_SECONDS);
    boolean renewed = elected && Waits.await(ELECTED_WITHIN, fresh);
    return renewed ? leaderOfOthers() : Optional.empty();
  }

  /** Returns a leader other than the ACTIVE site, as reported by any other member. */
  private Optional<LabSite> leaderOfOthers() {
    return nonActiveSites()
        .flatMap(site -> lab.metrics(site).flatMap(ScrapedMetrics::leader).stream())
        .map(lab::siteNamed)
        .filter(leader -> !leader.equals(active))
        .findFirst();
  }

  private Stream<LabSite> nonActiveSites() {
    return lab.sites().stream().filter(site -> !site.equals(active));
  }

  /** Selects a variant round-robin by run index. */
  @SafeVarargs
  final <T> T variantForRun(T... variants) {
    return variants[runIndex % variants.length];
  }

  DatabaseServer activeServer() {
    return localLab().server(active);
  }

  /** Returns a planned switchover to the standby site. */
  public InjectedFault switchover() {
    Runnable request =
        () -> {
          // The switchover waits for a lagging target, which on a small machine catches up only if
          // the writers slow down.
          var delayed = CompletableFuture.delayedExecutor(8, TimeUnit.SECONDS);
          var throttle = CompletableFuture.runAsync(() -> load.setThrottled(true), delayed);
          try {
            localLab().switchover(standby());
          } finally {
            throttle.cancel(false);
            load.setThrottled(false);
          }
        };
    return new InjectedFault("switchover", request);
  }

  public LabSite standby() {
    return lab.peer(active);
  }

  /** Selects a witness round-robin by the index. Throws if there is none. */
  public LabSite witness(int runIndex) {
    List<LabSite> witnesses = lab.sites().stream().filter(LabSite::witness).toList();
    if (witnesses.isEmpty()) {
      throw new LabException("this case needs a witness", "run it with --sites 3");
    }
    return witnesses.get(runIndex % witnesses.size());
  }

  /** Returns the deployment as a lab of local processes. Throws for other deployments. */
  public Lab localLab() {
    if (lab instanceof Lab localLab) {
      return localLab;
    }
    throw new LabException(
        "this fault can be injected only into local processes", "run it with ./mpp chaos");
  }

  /** Returns a fault that cuts all links of the site when injected. */
  public InjectedFault isolate(LabSite site) {
    return new InjectedFault("isolate " + site.label(), List.of(site), () -> lab.isolate(site));
  }

  /** Returns a fault that cuts the site off from other sites but not from clients. */
  InjectedFault partitionFromSites(LabSite site) {
    return new InjectedFault(
        "split " + site.label(), List.of(site), () -> lab.partitionFromSites(site));
  }

  /** Returns a fault that cuts both directions between two sites. */
  public InjectedFault cutLink(LabSite a, LabSite b) {
    return new InjectedFault("cut " + a + " - " + b, List.of(a, b), () -> lab.cutBothWays(a, b));
  }

  /** Returns a fault that drops only the packets from {@code from} to {@code to}. */
  public InjectedFault cutOneWay(LabSite from, LabSite to) {
    return new InjectedFault(
        "cut " + from + " -> " + to, List.of(from, to), () -> lab.cutOneWay(from, to));
  }

  /** Returns a fault that sends SIGKILL to the processes in order. */
  public InjectedFault kill(LabSite site, ProcessKind... parts) {
    String all = Stream.of(parts).map(ProcessKind::toString).collect(Collectors.joining(" and "));
    Runnable kill = () -> Stream.of(parts).forEach(part -> lab.control(Action.KILL, part, site));
    return new InjectedFault("kill " + all + " of " + site, kill);
  }

  /** Returns a fault that freezes the site's disk. Requires per-site disks. */
  InjectedFault hangDisk(LabSite site) {
    return new InjectedFault("disk of " + site + " hangs", localLab().disk(site)::hang);
  }

  /** Returns a fault that sends SIGSTOP to the process. */
  public InjectedFault freeze(LabSite site, ProcessKind part) {
    List<LabSite> disconnected = part == ProcessKind.NODE ? List.of(site) : List.of();
    return new InjectedFault(
        "freeze " + part + " of " + site,
        disconnected,
        () -> lab.control(Action.FREEZE, part, site));
  }
}
