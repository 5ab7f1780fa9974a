package dev.mpp.node.monitor;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.NodeProblem;
import dev.mpp.core.model.NodeProblem.Kind;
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
 * Selects the node's warnings that contradict the status OK, and adds them to the node's view. Runs
 * on its own thread.
 */
public final class NodeProblemMonitor extends PeriodicWorker {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration MIN_CERTIFICATE_VALIDITY = Duration.ofDays(7);

  private final RunningNode node;
  private final Optional<SiteTls> tls;
  private final Supplier<List<NodeWarning>> warnings;

  /**
   * Creates a monitor without starting it; {@code tls} is empty for a node without certificates.
   */
  public NodeProblemMonitor(
      RunningNode node, Optional<SiteTls> tls, Supplier<List<NodeWarning>> warnings) {
    super(Thread.ofVirtual().name("node-problems"));
    this.node = node;
    this.tls = tls;
    this.warnings = warnings;
  }

  @Override
  protected Duration runOnce() {
    Optional<Duration> validity =
        tls.map(site -> Duration.between(node.time().instant(), site.expiresAt()));
    node.replaceProblems(findProblems(node.config(), warnings.get(), validity));
    return INTERVAL;
  }

  static List<NodeProblem> findProblems(
      MppConfig config, List<NodeWarning> warnings, Optional<Duration> certificateValidity) {
    Stream<NodeProblem> certificate =
        certificateValidity.stream()
            .filter(remaining -> remaining.compareTo(MIN_CERTIFICATE_VALIDITY) <= 0)
            .flatMap(
                remaining ->
                    forAllServices(
                        remaining.isNegative()
                            ? Kind.CERTIFICATE_EXPIRED
                            : Kind.CERTIFICATE_EXPIRING));
    return Stream.concat(
            certificate, warnings.stream().flatMap(warning -> toProblems(config, warning)))
        .distinct()
        .toList();
  }

  private static Stream<NodeProblem> toProblems(MppConfig config, NodeWarning warning) {
    return switch (warning.code()) {
      case DISK_FAILING, DISK_STALLED, JOURNAL_UNWRITABLE -> forAllServices(Kind.DISK_FAILING);
      case DNSSEC_CLOCK_WRONG, DNSSEC_SIGNING_FAILED -> forAllServices(Kind.DNSSEC_FAILING);
      case DUPLICATE_SERVER -> forAllServices(Kind.DUPLICATE_SERVER);
      case TARGET_OUT_OF_DATE ->
          Stream.of(
              new NodeProblem(
                  Kind.TARGET_OUT_OF_DATE, findPublishedService(config, warning.subject())));
      default -> Stream.empty();
    };
  }

  /** Returns empty for a name server, which several services may share. */
  private static Optional<ServiceName> findPublishedService(MppConfig config, String target) {
    return config.publish().stream()
        .filter(publisher -> publisher.name().equals(target))
        .map(PublishConfig::service)
        .findFirst();
  }

  private static Stream<NodeProblem> forAllServices(Kind kind) {
    return Stream.of(new NodeProblem(kind, Optional.empty()));
  }
}
