package dev.mpp.node.monitor;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.PublishConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.tls.SiteTls;
import dev.mpp.view.status.alert.NodeFaultSelector;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Adds the faults that {@link NodeFaultSelector} finds to the node's view. Runs on its own thread.
 */
public final class NodeFaultMonitor extends PeriodicWorker {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final RunningNode node;
  private final Optional<SiteTls> tls;
  private final Supplier<List<NodeWarning>> warnings;

  /**
   * Creates a monitor without starting it; {@code tls} is empty for a node without certificates.
   */
  public NodeFaultMonitor(
      RunningNode node, Optional<SiteTls> tls, Supplier<List<NodeWarning>> warnings) {
    super(Thread.ofVirtual().name("node-faults"));
    this.node = node;
    this.tls = tls;
    this.warnings = warnings;
  }

  @Override
  protected Duration runOnce() {
    Optional<Duration> validity =
        tls.map(site -> Duration.between(node.time().instant(), site.expiresAt()));
    node.replaceProblems(findFaults(node.config(), warnings.get(), validity));
    return INTERVAL;
  }

  static List<NodeFault> findFaults(
      MppConfig config, List<NodeWarning> warnings, Optional<Duration> certificateValidity) {
    return NodeFaultSelector.select(
        warnings,
        certificateValidity,
        subject ->
            findServiceOfServer(config, subject).or(() -> findPublishedService(config, subject)));
  }

  private static Optional<ServiceName> findServiceOfServer(MppConfig config, String server) {
    return config.services().stream()
        .filter(service -> service.servers().stream().anyMatch(s -> s.toString().equals(server)))
        .map(ServiceConfig::name)
        .findFirst();
  }

  /** Returns empty for a name server, which several services may share. */
  private static Optional<ServiceName> findPublishedService(MppConfig config, String target) {
    return config.publish().stream()
        .filter(publisher -> publisher.name().equals(target))
        .map(PublishConfig::service)
        .findFirst();
  }
}
