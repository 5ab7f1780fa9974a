package dev.mpp.chaos.story;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.chaos.check.AcknowledgedWrite;
import dev.mpp.chaos.check.ClientHistory;
import dev.mpp.chaos.check.Expectation;
import dev.mpp.chaos.check.HistoryChecker;
import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.check.RunFindings;
import dev.mpp.chaos.client.RowAudit;
import dev.mpp.chaos.client.RowWriter.FailedWrite;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.ServiceEndpoints;
import dev.mpp.chaos.lab.Workload;
import dev.mpp.chaos.process.LabHost;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Writes to the service from before its adoption until the end of the {@link Story}, and judges the
 * whole history from what clients saw: no two servers are writable at once, and a writable server
 * has every acknowledged commit. Never asks MPP anything but the service's address. Used by one
 * thread, which must be in the clients' network.
 */
final class StoryChecker implements AutoCloseable {
  private static final long SEED = 1;
  private static final int APPLICATION_WRITERS = 2;

  private final StoryDeployment deployment;
  private final Lab lab;
  private final Workload workload;
  private final List<RowAudit> audits;
  private volatile boolean followsDns;

  /** Starts an application that writes to the first server, and probes that write to both. */
  StoryChecker(StoryDeployment deployment) {
    this.deployment = deployment;
    lab = deployment.lab();
    ServiceEndpoints endpoints = lab.endpoints();
    workload = new Workload(endpoints, SEED, new Workload.Clients(0, 1, true));
    Optional<String> primary = Optional.of(endpoints.servers().getFirst().address());
    workload.addApplicationWriters(
        APPLICATION_WRITERS,
        () -> followsDns ? endpoints.resolve() : primary,
        endpoints.login().withTimeouts(10_000, 10_000));
    workload.throttleAllWrites();
    audits = endpoints.servers().stream().map(this::startAudit).toList();
  }

  private RowAudit startAudit(LabHost host) {
    return workload.query(
        host,
        server -> new RowAudit(server, workload.runId(), workload.flagProbe(host), this::allAcks));
  }

  private List<AcknowledgedWrite> allAcks() {
    return Stream.concat(workload.acks().stream(), workload.localAcks().stream()).toList();
  }

  /** Makes the application resolve the service name from its next connection on. */
  void followDns() {
    followsDns = true;
  }

  /** Waits until each of the application's writers has a new acknowledged commit. */
  void awaitCommits() {
    long startNanos = System.nanoTime();
    deployment.await("the application writes", () -> workload.allAckedSince(startNanos));
  }

  /** Returns why the application's writes since this monotonic time have failed. */
  List<String> listFailuresSince(long startNanos) {
    return workload.failedSince(startNanos).stream().map(FailedWrite::reason).toList();
  }

  /**
   * Waits until the application writes at the site, and checks the history so far.
   *
   * @param changeNanos the monotonic time just before the event that made the site ACTIVE
   */
  void verifyServedBy(LabSite site, long changeNanos) {
    LabHost active = lab.hostOf(site);
    deployment.await(
        "only " + site + " accepts writes",
        () -> workload.writableServer().equals(Optional.of(active)));
    awaitCommits();
    // The rows are read last, so that they include every commit that is counted.
    List<AcknowledgedWrite> acks = workload.acks();
    List<AcknowledgedWrite> localAcks = workload.localAcks();
    Set<RowKey> rows = workload.rows(active);
    RunFindings findings =
        HistoryChecker.check(
            new ClientHistory(
                changeNanos,
                lab.peer(site).address(),
                active.address(),
                acks,
                localAcks,
                workload.serverHistories(),
                workload.dnsObservations(Optional.empty()),
                rows),
            new Expectation(true, Optional.empty()));
    assertEquals(List.of(), findings.violations());
    audits.forEach(
        audit -> assertEquals(Set.of(), audit.missing(), "commits that a writable server lacked"));
    lab.console()
        .log(
            "CHECKED: %d acknowledged commits, %d lost, %d ms with two writers, %d role changes"
                .formatted(
                    findings.ackedRows(),
                    findings.ackedRowsLost(),
                    findings.dualWritableMs(),
                    findings.roleChanges()));
  }

  /** Waits until both name servers return the only writable server, and its standby sends ACKs. */
  void awaitSteadyState() {
    deployment.await("both name servers agree", () -> workload.activeServer().isPresent());
    deployment.await(
        "the standby acknowledges commits",
        () -> workload.activeServer().filter(workload::areReplicasInSync).isPresent());
  }

  /** Requires the server of a site to have every commit that was acknowledged before this call. */
  void verifyStandbyHasAllCommits(LabSite standby) {
    List<AcknowledgedWrite> acks = allAcks();
    deployment.awaitCatchUp(deployment.server(lab.peer(standby)), deployment.server(standby));
    assertEquals(
        List.of(), HistoryChecker.findLostWrites(acks, workload.rows(lab.hostOf(standby))));
  }

  /** Stops all writes. Idempotent. */
  @Override
  public void close() {
    audits.forEach(RowAudit::close);
    workload.close();
  }
}
