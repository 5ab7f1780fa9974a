package dev.mpp.node.monitor;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.PublishConfig;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.tls.SiteTls;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Selects the node's warnings that contradict the status OK, and adds them to the node's view. The
 * warning about an expiring certificate contradicts OK only in the last 7 days. Runs on its own
 * thread.
 */
public final class NodeFaultMonitor extends PeriodicWorker {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration MIN_CERTIFICATE_VALIDITY = Duration.ofDays(7);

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
    Stream<NodeFault> certificate =
        certificateValidity.stream()
            .filter(remaining -> remaining.compareTo(MIN_CERTIFICATE_VALIDITY) <= 0)
            .map(
                remaining ->
                    new NodeFault(
                        FaultCode.CERTIFICATE_EXPIRING,
                        remaining.isNegative()
                            ? "has an expired certificate"
                            : "has a certificate that expires within 7 days",
                        Optional.empty()));
    return Stream.concat(
            certificate,
            warnings.stream()
                .filter(warning -> warning.code().isNodeFault())
                .map(warning -> toFault(config, warning)))
        .distinct()
        .toList();
  }

  private static NodeFault toFault(MppConfig config, NodeWarning warning) {
    return new NodeFault(
        warning.code(),
        warning.code() == FaultCode.TARGET_OUT_OF_DATE
            ? findPublishedService(config, warning.subject())
            : Optional.empty());
  }

  /** Returns empty for a name server, which several services may share. */
  private static Optional<ServiceName> findPublishedService(MppConfig config, String target) {
    return config.publish().stream()
        .filter(publisher -> publisher.name().equals(target))
        .map(PublishConfig::service)
        .findFirst();
  }
}
