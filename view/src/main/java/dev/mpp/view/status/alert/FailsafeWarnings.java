package dev.mpp.view.status.alert;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.view.snapshot.FailsafeCondition;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Warns when a service with an ACTIVE server stays without the failsafe mode for which it is
 * configured. The mode is briefly unavailable after every role change. Thread-safe.
 */
public final class FailsafeWarnings {
  private static final long DELAY_NANOS = Duration.ofSeconds(30).toNanos();

  private Map<ServiceName, Long> unavailableSinceNanos = Map.of();

  /**
   * Returns the current warnings. Must be called every few seconds, because it measures how long
   * the mode has been unavailable.
   *
   * @param isConfigured whether a service is configured for failsafe mode
   * @param nowNanos monotonic time
   */
  public synchronized List<NodeWarning> update(
      NodeSnapshot snapshot, Predicate<ServiceName> isConfigured, long nowNanos) {
    Map<ServiceName, Long> unavailable = new HashMap<>();
    List<NodeWarning> warnings = new ArrayList<>();
    for (NodeSnapshot.Service service : snapshot.services()) {
      SiteId site = service.activeSite(nowNanos).orElse(null);
      if (site == null
          || !service.entry().serving()
          || !isConfigured.test(service.name())
          || snapshot.isObserveOnly(service)
          || FailsafeCondition.of(snapshot, service, nowNanos) != FailsafeCondition.NOT_READY) {
        continue;
      }
      long sinceNanos = unavailableSinceNanos.getOrDefault(service.name(), nowNanos);
      unavailable.put(service.name(), sinceNanos);
      if (nowNanos - sinceNanos >= DELAY_NANOS) {
        warnings.add(
            new NodeWarning(service.name().name(), explain(snapshot, service, site, nowNanos)));
      }
    }
    unavailableSinceNanos = unavailable;
    return warnings;
  }

  /** Names the first of the steps of R28 that has not happened. */
  private static Problem explain(
      NodeSnapshot snapshot, NodeSnapshot.Service service, SiteId activeSite, long nowNanos) {
    if (service.entry().inSyncSites().size() < 2) {
      return toProblem(
          service,
          "no replica at another site is in sync",
          Remedy.of(MppCommand.blockers(service.name())));
    }
    FailsafeGrant grant = service.entry().failsafe().orElse(null);
    if (grant == null) {
      return toProblem(
          service,
          "the in-sync replica is unreachable, or is not the only replica that sends ACKs",
          Remedy.NONE);
    }
    Optional<ServerFacts> facts =
        snapshot
            .freshServers(activeSite, service.name(), nowNanos)
            .filter(server -> server.address().equals(grant.server()))
            .flatMap(server -> server.facts().stream())
            .findFirst();
    if (facts.isEmpty()) {
      return toProblem(service, "this node has no current poll of " + grant.server(), Remedy.NONE);
    }
    return facts.get().failsafe().enabled()
        ? toProblem(
            service,
            ("%s obtains no permit, because %s does not acknowledge its heartbeats, or because a"
                    + " session blocks its event scheduler or locks a table in the mpp schema")
                .formatted(grant.server(), grant.replica()),
            Remedy.NONE)
        : toProblem(
            service,
            grant.server() + " has not enabled the mode",
            Remedy.of(
                "for the server's answer, run",
                mpp("journal --kind unattended-writes --service", service.name()).at(activeSite)));
  }

  private static Problem toProblem(NodeSnapshot.Service service, String cause, Remedy remedy) {
    return new Problem(
        FaultCode.FAILSAFE_UNAVAILABLE,
        "%s: failsafe mode is unavailable, so writes would stop if MPP failed: %s"
            .formatted(service.name(), cause),
        remedy);
  }
}
