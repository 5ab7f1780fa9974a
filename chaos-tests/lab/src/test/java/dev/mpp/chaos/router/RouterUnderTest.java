package dev.mpp.chaos.router;

import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.ScrapedMetrics;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.LabRouter;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.node.FreePorts;
import java.util.ArrayList;
import java.util.List;

/** An {@code mpp router} process with a write port, a read port and metrics. Thread-safe. */
final class RouterUnderTest implements AutoCloseable {
  private final int readPort = FreePorts.next();
  private final int metricsPort = FreePorts.next();
  private final LabRouter router;
  private final String password;

  /**
   * Starts the router and waits until it listens.
   *
   * @param nodes as {@code HOST:PORT}
   */
  RouterUnderTest(
      LabDirectory folder, NetworkContext network, List<String> nodes, String... options) {
    password = folder.secret("app");
    List<String> arguments = new ArrayList<>(List.of(options));
    arguments.addAll(List.of("--service", LabTopology.SERVICE, "--nodes", String.join(",", nodes)));
    arguments.addAll(List.of("--read-port=" + readPort, "--metrics-port=" + metricsPort));
    router = LabRouter.start(folder, network, LabNode.Program.small(), FreePorts.next(), arguments);
  }

  Endpoint writes() {
    return new Endpoint(LabRouter.ADDRESS, router.writePort(), password);
  }

  Endpoint reads() {
    return new Endpoint(LabRouter.ADDRESS, readPort, password);
  }

  /** Returns the number of new connections that wait for a server; 0 if there is no answer. */
  int countWaitingClients() {
    return ScrapedMetrics.read(LabRouter.ADDRESS, metricsPort)
        .map(metrics -> (int) metrics.sum("mpp_router_waiting_connections"))
        .orElse(0);
  }

  /** Stops the router, and prints the end of its log for the test's report. */
  @Override
  public void close() {
    router.close();
    System.out.println(LabDirectory.tail(router.log(), 200));
  }
}
