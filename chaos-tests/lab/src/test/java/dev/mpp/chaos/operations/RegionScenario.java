package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.OperationsLab.await;
import static dev.mpp.chaos.operations.RegionDeployment.ADMIN;
import static dev.mpp.chaos.operations.RegionDeployment.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.check.AcknowledgedWrite;
import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.check.SplitBrainDetector;
import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.client.RowWriter;
import dev.mpp.chaos.client.ServerQueries;
import dev.mpp.chaos.client.WritabilityProbe;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.ScrapedMetrics;
import dev.mpp.chaos.lab.ServiceEndpoints;
import dev.mpp.chaos.operations.RegionDeployment.Site;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.Waits;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The faults of {@link RegionsIT}, with one client that follows DNS. Each fault starts from a
 * healthy deployment with any site ACTIVE, and leaves one behind. Not thread-safe.
 */
final class RegionScenario implements AutoCloseable {

  private static final long RUN_ID = 1;
  private static final int LATENCY_SAMPLES = 150;
  private static final Duration SETTLE_TIME = Duration.ofSeconds(15);
  private static final Duration PARTITION = Duration.ofSeconds(43);
  private static final Duration FENCE_LIMIT = Duration.ofSeconds(10);

  /** Longer than an automatic rejoin takes to begin its revert. */
  private static final Duration REVERT_WATCH = Duration.ofSeconds(20);

  private static final String TAKEOVER =
      "mpp takeover %1$s --force --reason 'region lost' <<END\n%1$s\nEND".formatted(SERVICE);

  private final RegionDeployment deployment;
  private final NetworkContext network;
  private final ClientLogin login;
  private final RowWriter writer;
  private final List<WritabilityProbe> probes;

  /** The acknowledged commits that forced takeovers have given up. */
  private final Set<RowKey> abandoned = new HashSet<>();

  RegionScenario(RegionDeployment deployment) {
    this.deployment = deployment;
    ServiceEndpoints endpoints = deployment.endpoints();
    network = deployment.lab().clientNetwork();
    login = endpoints.login().withTimeouts(5_000, 15_000);
    writer =
        network.runInside(
            () -> new RowWriter(RUN_ID, 0, endpoints::resolve, false, login, new Random(0), 30));
    probes =
        network.runInside(
            () ->
                endpoints.servers().stream()
                    .map(host -> WritabilityProbe.readOnlyFlag(host.address(), login))
                    .toList());
    awaitWrites();
  }

  /** Returns the median duration of the client's next commits, in milliseconds. */
  double measureCommitMillis() {
    return awaitCommits(LATENCY_SAMPLES).stream()
        .mapToDouble(ack -> (ack.doneNanos() - ack.sentNanos()) / 1e6)
        .sorted()
        .toArray()[LATENCY_SAMPLES / 2];
  }

  /** Returns the client's next acknowledged commits, all of which it sends after this call. */
  private List<AcknowledgedWrite> awaitCommits(int count) {
    int first = writer.acks().size() + 1;
    await("the client has committed", () -> writer.acks().size() >= first + count);
    return writer.acks().subList(first, first + count);
  }

  /**
   * Checks that a commit waits for the neighbour's ACK and for nothing in the other region: while
   * no packet passes between the regions, commits succeed without a fallback from semi-sync.
   */
  void commitWithoutDistantRegion() {
    Site active = awaitProtectedWriter();
    long startNanos = awaitWrites();
    long unacknowledged = countCommitsWithoutAck(active);
    active.region().forEach(site -> cutFromRegion(site, active.distant()));

    Set<RowKey> rows = new HashSet<>();
    awaitCommits(LATENCY_SAMPLES).forEach(ack -> rows.add(ack.row()));
    assertEquals(unacknowledged, countCommitsWithoutAck(active), "commits without an ACK");
    assertTrue(deployment.isOnlySemiSyncReplica(active.neighbour()), "the neighbour sends ACKs");
    await("the neighbour has the commits", () -> findRowsOn(active.neighbour(), rows).equals(rows));
    for (Site site : active.distant().region()) {
      assertEquals(Set.of(), findRowsOn(site, rows), "commits that reached " + site);
    }
    assertNoFailedWriteSince(startNanos);

    deployment.lab().reconnect();
    for (Site site : active.distant().region()) {
      await(site + " catches up", () -> findRowsOn(site, rows).equals(rows));
    }
    log("%s acknowledged %d commits without the other region", active, rows.size());
  }

  private long countCommitsWithoutAck(Site active) {
    DatabaseServer server = deployment.server(active);
    assertTrue(
        server.queryReturns(server.flavor().semiSyncStatusSql("master_status"), "ON"),
        "commits wait for an ACK");
    return Long.parseLong(
        server.queryValue(server.flavor().semiSyncStatusSql("master_no_tx")).orElseThrow());
  }

  /** Switches over to the other region, and waits until the new ACTIVE server is protected. */
  void switchOverToOtherRegion() {
    Site target = awaitProtectedWriter().distant();
    deployment.awaitOk();
    deployment.runCommand(
        target, "mpp switchover %s --to %s --reason test".formatted(SERVICE, target), 0);
    assertEquals(target, awaitProtectedWriter());
    awaitWrites();
    assertNothingLost(target);
  }

  void crashActiveServer(int times) {
    for (int round = 1; round <= times; round++) {
      Site active = awaitProtectedWriter();
      long crashedAtNanos = System.nanoTime();
      deployment.server(active).kill();
      assertEquals(active.neighbour(), deployment.awaitWriter(), "the successor");
      awaitWrites();
      log(
          "crash %d: %s took over in %d ms",
          round, active.neighbour(), Waits.millisSince(crashedAtNanos));
      assertNothingLost(active.neighbour());
      deployment.server(active).start();
    }
    assertNoSplitBrain();
  }

  /** Cuts the link between the regions, and then also the ACTIVE region's link to the witness. */
  void partitionRegions() {
    Site active = awaitProtectedWriter();
    survivePartition(
        active, () -> active.region().forEach(site -> cutFromRegion(site, active.distant())));
    survivePartition(active, () -> deployment.isolateRegion(active));
  }

  private void survivePartition(Site active, Runnable cut) {
    long startNanos = awaitWrites();
    cut.run();
    Waits.pause(PARTITION);
    deployment.lab().reconnect();
    assertEquals(active, awaitProtectedWriter());
    awaitWrites();
    assertNoFailedWriteSince(startNanos);
    List<AcknowledgedWrite> acks =
        writer.acks().stream().filter(ack -> ack.sentNanos() >= startNanos).toList();
    assertTrue(acks.stream().allMatch(ack -> ack.server().equals(active.host.address)));
    assertNoSplitBrain();
    assertNothingLost(active);
    log(
        "partition: %d commits, none failed, the slowest took %d ms",
        acks.size(),
        acks.stream().mapToLong(ack -> ack.doneNanos() - ack.sentNanos()).max().orElseThrow()
            / 1_000_000);
  }

  /**
   * Powers the ACTIVE region off while the other region's servers lag by different amounts. The
   * operator gives the command at the site that lags more.
   */
  void loseRegion() {
    Site active = awaitProtectedWriter();
    Site behind = active.distant();
    Site ahead = behind.neighbour();
    for (Site site : List.of(behind, ahead)) {
      cutFromRegion(site, active);
      int count = writer.acks().size();
      await("the client has committed", () -> writer.acks().size() >= count + 30);
    }
    active.region().forEach(deployment::powerOff);

    String output = forceTakeover(behind);
    assertEquals(ahead, deployment.awaitWriter(), "the most advanced server");
    assertTrue(output.contains("is powered off and stays off"), output);
    awaitWrites();
    await("the neighbour sends ACKs", () -> deployment.server(behind).isSendingAcks());
    Set<RowKey> lost = findLostRows(ahead);
    assertFalse(lost.isEmpty(), "the test lost nothing");

    // Only now, because the kernel still delivers what a killed server had sent.
    deployment.lab().reconnect();
    // The replica returns first, as if the former ACTIVE server were destroyed.
    for (Site site : active.region().reversed()) {
      deployment.powerOn(site);
      awaitLossReport(ahead, site, findRowsOn(site, lost).size());
    }
    assertNoSplitBrain();
    assertFalse(hasSplitBrainAlert(), "a region that was off caused no split brain");
    reconcile(active, ahead, lost);
  }

  /**
   * Forces a takeover although the ACTIVE region is only partitioned and keeps writing.
   *
   * @param withoutNodes whether that region's nodes are down when the partition ends
   */
  void takeOverFromPartitionedRegion(boolean withoutNodes) {
    Site active = awaitProtectedWriter();
    DatabaseServer former = deployment.server(active);
    deployment.isolateRegion(active);
    forceTakeover(active.distant());
    List<Site> others = active.distant().region();
    await("the takeover ends", () -> others.stream().anyMatch(this::isWritable));
    Site successor = others.stream().filter(this::isWritable).findFirst().orElseThrow();
    if (withoutNodes) {
      active.region().forEach(deployment::killNode);
    }
    Waits.pause(SETTLE_TIME);
    assertTrue(former.isWritable(), "the partitioned region keeps writing");

    deployment.lab().reconnect();
    long healedAtNanos = System.nanoTime();
    Waits.require(FENCE_LIMIT, former::isReadOnly, "the former ACTIVE server was not fenced");
    log("split brain: fenced %d ms after the partition ended", Waits.millisSince(healedAtNanos));
    await("MPP reports the split brain", this::hasSplitBrainAlert);
    String status = deployment.runCommand(successor, "mpp status", 2);
    assertTrue(status.contains("split brain"), status);
    if (withoutNodes) {
      active.region().forEach(deployment::startNode);
    }
    awaitWrites();
    Set<RowKey> lost = findLostRows(successor);
    awaitLossReport(successor, active, lost.size());
    reconcile(active, successor, lost);
    await("the report ends", () -> !hasSplitBrainAlert());
  }

  /** Gives the command as soon as the lease has expired, and returns its output. */
  private String forceTakeover(Site site) {
    await(
        "the takeover is possible",
        () -> deployment.succeeds(site, "mpp takeover " + SERVICE + " --force --dry-run"));
    return deployment.runCommand(site, TAKEOVER, 0);
  }

  private void awaitLossReport(Site active, Site returned, int lostCount) {
    Pattern report =
        Pattern.compile(
            "may be lost: "
                + Pattern.quote(returned.serverAddress())
                + " .*?\\((\\d+) transactions");
    await(
        "the loss report of %s covers %d commits".formatted(returned, lostCount),
        () -> {
          Waits.pause(Duration.ofSeconds(2));
          // The command can time out (status 3) while the starting nodes use every core.
          Matcher match = report.matcher(deployment.runCommand(active, "mpp journal", 3));
          return match.results().anyMatch(found -> Integer.parseInt(found.group(1)) >= lostCount);
        });
    log("%s has %d lost commits, and its loss report covers them", returned, lostCount);
  }

  /** Checks that the lost commits stay on the returned servers, and then follows the runbook. */
  private void reconcile(Site former, Site active, Set<RowKey> lost) {
    Set<RowKey> onReplica = findRowsOn(former.neighbour(), lost);
    Waits.pause(REVERT_WATCH);
    deployment.runCommand(active, "mpp status", 2);
    assertEquals(lost, findRowsOn(former, lost));
    assertEquals(onReplica, findRowsOn(former.neighbour(), lost));
    abandoned.addAll(lost);
    boolean waitsForNeighbour = deployment.server(former).flavor().pick(false, true);
    String output = rejoin(former, waitsForNeighbour ? 1 : 0);
    assertTrue(
        !waitsForNeighbour || output.contains(former.neighbour().serverAddress() + " also has"),
        output);
    rejoin(former.neighbour(), 0);
    assertEquals(active, awaitProtectedWriter());
    assertNothingLost(active);
  }

  private String rejoin(Site site, int maxExitCode) {
    return deployment.runCommand(
        site,
        "mpp rejoin %s --discard-errant --out discarded-%d.sql --yes%s"
            .formatted(site.serverAddress(), abandoned.size(), ADMIN),
        maxExitCode);
  }

  /** Waits until all replicas run and the neighbour is in sync, and returns the ACTIVE site. */
  Site awaitProtectedWriter() {
    Site active = deployment.awaitWriter();
    for (Site site : Site.values()) {
      await(
          site + " replicates",
          () -> site == active || ProfileDeployment.isReplicating(deployment.server(site)));
    }
    BooleanSupplier isProtected =
        () ->
            deployment.isOnlySemiSyncReplica(active.neighbour())
                && readMetrics(active).sum("mpp_service_failsafe") == 1
                && readMetrics(active).sum("mpp_service_without_standby") == 0;
    await("the neighbour of " + active + " is in sync", isProtected);
    return active;
  }

  private void cutFromRegion(Site site, Site member) {
    member.region().forEach(other -> deployment.lab().cut(site.host, other.host));
  }

  private boolean isWritable(Site site) {
    return deployment.server(site).isWritable();
  }

  private boolean hasSplitBrainAlert() {
    return List.of(Site.values()).stream()
        .anyMatch(site -> readMetrics(site).sum("mpp_service_split_brain") > 0);
  }

  /** Returns no samples if the node does not answer. */
  private ScrapedMetrics readMetrics(Site site) {
    return network
        .runInside(() -> ScrapedMetrics.read(site.host.address, LabPorts.DEFAULT.http()))
        .orElse(new ScrapedMetrics(Map.of()));
  }

  private long awaitWrites() {
    long startNanos = System.nanoTime();
    await("the client writes", () -> writer.hasAckSince(startNanos));
    return System.nanoTime();
  }

  private Set<RowKey> findLostRows(Site active) {
    Set<RowKey> lost = new HashSet<>();
    writer.acks().forEach(ack -> lost.add(ack.row()));
    lost.removeAll(abandoned);
    lost.removeAll(findRowsOn(active, lost));
    return lost;
  }

  private Set<RowKey> findRowsOn(Site site, Set<RowKey> wanted) {
    var queries = new ServerQueries(site.host.address, login, deployment.server(site).flavor());
    Set<RowKey> found = new HashSet<>(network.runInside(() -> queries.rows(RUN_ID)));
    found.retainAll(wanted);
    return found;
  }

  private void assertNoFailedWriteSince(long startNanos) {
    assertEquals(
        List.of(),
        writer.failures().stream().filter(failure -> failure.sentNanos() >= startNanos).toList());
  }

  private void assertNothingLost(Site active) {
    assertEquals(Set.of(), findLostRows(active), "acknowledged commits that " + active + " lacks");
  }

  private void assertNoSplitBrain() {
    var readings = probes.stream().map(WritabilityProbe::attempts).toList();
    assertEquals(0, SplitBrainDetector.measure(readings, List.of()).millis(), "ms of split brain");
  }

  static void log(String format, Object... arguments) {
    System.out.println("RESULT " + format.formatted(arguments));
  }

  @Override
  public void close() {
    writer.close();
    probes.forEach(WritabilityProbe::close);
  }
}
