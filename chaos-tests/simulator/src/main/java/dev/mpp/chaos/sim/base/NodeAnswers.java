package dev.mpp.chaos.sim.base;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.view.routing.DnsAnswerSelector;
import dev.mpp.view.routing.LoadBalancerCheck;
import dev.mpp.view.routing.RoutingResolver;
import dev.mpp.view.routing.ServiceAnswers;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What one node answers to clients until its next snapshot, according to the production code of the
 * module {@code view}. All times are on the node's own clock. Immutable.
 */
public record NodeAnswers(NodeSnapshot snapshot, Duration lease) {
  private static final Duration READ_LAG_LIMIT = Duration.ofSeconds(30);

  /** Returns the DNS answers of all services. */
  public List<ServiceAnswers> selectDnsAnswers() {
    return new DnsAnswerSelector(lease.toNanos(), READ_LAG_LIMIT.toSeconds(), false)
        .select(snapshot, _ -> true);
  }

  /** Runs a load balancer check of a server. */
  public LoadBalancerCheck.Verdict check(
      LoadBalancerCheck.Kind kind, ServerAddress server, long nowNanos) {
    return newCheck().evaluate(kind, server, Optional.empty(), snapshot, nowNanos);
  }

  /** Returns a resolver for the routing API's answers about one service. */
  public RoutingResolver newRoutingResolver() {
    return new RoutingResolver(newCheck());
  }

  private LoadBalancerCheck newCheck() {
    return new LoadBalancerCheck(lease, () -> READ_LAG_LIMIT);
  }
}
