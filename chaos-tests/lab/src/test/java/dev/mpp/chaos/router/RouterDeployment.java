package dev.mpp.chaos.router;

import dev.mpp.CloseableStack;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.NetworkContext;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;

/** Real nodes and servers on loopback, with TLS on offer, and a router in front of them. */
final class RouterDeployment implements AutoCloseable {
  private final CloseableStack resources = new CloseableStack();
  private final LabDirectory folder;
  private final Lab lab;

  /** Prepares the deployment without starting any process. */
  RouterDeployment(Path directory, LabTopology topology, LabFlavor flavor, Program nodeProgram) {
    folder = new LabDirectory(directory);
    lab =
        resources.add(
            new Lab(
                folder,
                new LabConsole(System.out),
                topology.withSetting("hold-down", "1s"),
                Optional.empty(),
                TestServers.find(flavor),
                _ -> nodeProgram));
  }

  /** Starts the servers and nodes, and returns once a switchover is possible. */
  void startNodes() {
    lab.servers().parallelStream().forEach(TestServers::initializeWithTls);
    lab.startAll();
    var _ = lab.awaitReady();
  }

  /** Starts everything, and returns a router that watches all nodes. */
  RouterUnderTest start(String... routerOptions) {
    startNodes();
    List<String> nodes = lab.sites().stream().map(this::nodeAddress).toList();
    return resources.add(new RouterUnderTest(folder, NetworkContext.CURRENT, nodes, routerOptions));
  }

  Lab lab() {
    return lab;
  }

  /** Returns the way to a server that bypasses the router. */
  Endpoint direct(DatabaseServer server) {
    return new Endpoint(server.address(), lab.topology().ports().mysql(), server.secret("app"));
  }

  /** Returns what the routing API of the site's node reports; nothing if it does not answer. */
  Properties readRouting(LabSite site) {
    Properties routing = new Properties();
    URI uri = URI.create("http://%s/routing/%s".formatted(nodeAddress(site), LabTopology.SERVICE));
    try (InputStream body = uri.toURL().openStream()) {
      routing.load(body);
    } catch (IOException noAnswer) {
      routing.clear();
    }
    return routing;
  }

  private String nodeAddress(LabSite site) {
    return site.address() + ":" + lab.topology().ports().http();
  }

  /** Stops everything, and prints the end of each node's log for the test's report. */
  @Override
  public void close() throws Exception {
    resources.close();
    for (LabSite site : lab.sites()) {
      System.out.println("--- " + site);
      LabDirectory.tail(lab.node(site).log(), 100)
          .lines()
          .filter(line -> !line.contains(" o.a.r."))
          .forEach(System.out::println);
    }
  }
}
