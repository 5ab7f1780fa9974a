package dev.mpp.chaos.bench.table;

import static dev.mpp.chaos.bench.table.BenchDeployment.SITES;

import dev.mpp.chaos.check.WriteAttempt;
import dev.mpp.chaos.check.WritePause;
import dev.mpp.chaos.client.RowWriter;
import dev.mpp.chaos.client.WritabilityProbe;
import dev.mpp.chaos.operations.OperationsLab;
import dev.mpp.chaos.operations.OperationsLab.Host;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** A write probe for each site's server, and clients that write wherever a probe succeeds. */
final class WriteClients implements AutoCloseable {
  private final List<WritabilityProbe> probes = new ArrayList<>();
  private final List<RowWriter> writers = new ArrayList<>();

  /** Each writer pauses for 10 ms on average after a commit. */
  WriteClients(BenchDeployment deployment, int writerCount) {
    long runId = System.nanoTime();
    var network = deployment.lab.clientNetwork();
    for (Host host : SITES) {
      probes.add(
          network.runInside(() -> WritabilityProbe.writes(host.address, deployment.login())));
    }
    for (int i = 0; i < writerCount; i++) {
      int id = i;
      writers.add(
          network.runInside(
              () ->
                  new RowWriter(
                      runId,
                      id,
                      this::findWritable,
                      false,
                      deployment.login(),
                      new Random(id),
                      0)));
    }
  }

  private Optional<String> findWritable() {
    return SITES.stream()
        .filter(host -> probe(host).isAccepting())
        .map(host -> host.address)
        .findFirst();
  }

  private WritabilityProbe probe(Host host) {
    return probes.get(SITES.indexOf(host));
  }

  /** Runs an action that moves the writes to the target, and returns the pause in seconds. */
  double measurePause(Host target, Runnable action) {
    OperationsLab.await("a server accepts writes", () -> findWritable().isPresent());
    long startNanos = System.nanoTime();
    action.run();
    OperationsLab.await(target.address + " accepts writes", probe(target)::isAccepting);
    long endNanos = System.nanoTime();
    List<WriteAttempt> attempts = probes.stream().flatMap(p -> p.attempts().stream()).toList();
    return WritePause.longestNanos(attempts, startNanos, endNanos) / 1e9;
  }

  @Override
  public void close() {
    writers.parallelStream().forEach(RowWriter::close);
    probes.forEach(WritabilityProbe::close);
  }
}
