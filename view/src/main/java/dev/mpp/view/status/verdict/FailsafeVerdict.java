package dev.mpp.view.status.verdict;

import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.model.FailsafeState;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.view.snapshot.FailsafeWriter;
import dev.mpp.view.status.evidence.ServiceEvidence;
import java.util.List;
import java.util.Optional;

/** Describes a service whose recorded writer needs no lease to stay writable (R28). */
record FailsafeVerdict(ServiceEvidence evidence, ServiceProblems problems, FailsafeWriter writer) {
  /**
   * Returns a warning for a service without an ACTIVE site whose last writer may still have a
   * permit, or an empty string if a reachable site shows that the writer or its replica has
   * stopped.
   */
  static String describeUnfencedWriter(ServiceEvidence evidence) {
    return evidence
        .entry()
        .failsafe()
        .filter(
            grant ->
                evidence.snapshot().freshViews(evidence.nowNanos()).stream()
                    .flatMap(view -> view.pool(evidence.name()).stream())
                    .flatMap(pool -> pool.servers().stream())
                    .noneMatch(server -> showsEndOfPermit(server, grant)))
        .map(grant -> grant.server() + " may still be writable in failsafe mode")
        .orElse("");
  }

  private static boolean showsEndOfPermit(SiteView.ServerView server, FailsafeGrant grant) {
    Optional<ServerFacts> facts = server.facts().filter(_ -> server.pollFailure().isEmpty());
    return server.address().equals(grant.server())
        ? facts.filter(ServerFacts::isReadOnly).isPresent()
            || server.pollFailure().filter(PollFailure::indicatesServerDown).isPresent()
        : server.address().equals(grant.replica())
            && facts.filter(replica -> !replica.isConnectedToSource()).isPresent();
  }

  ServiceVerdict describeRunning() {
    VerdictText text =
        VerdictText.of("running in failsafe mode: writable" + describeLocation())
            .withDetail(describeUnreachableSites())
            .withDetail(
                "writes stop if the replica %s or its replication link fails"
                    .formatted(writer.replica()))
            .withDetail(describeTakeover());
    boolean resuming = hasQuorum() && isWriterSiteReachable();
    return degraded(
        FaultCode.FAILSAFE_MODE,
        text,
        resuming ? Remedy.ifPersistent(MppCommand.LIST_SITES) : describeRepair());
  }

  private String describeTakeover() {
    if (!hasQuorum()) {
      return evidence.localSite() + " has no quorum, without which there is no automatic failover";
    }
    if (isWriterSiteReachable()) {
      return writer.site() + " resumes the ACTIVE role once its node has quorum";
    }
    if (evidence.entry().paused().isPresent()) {
      return "automatic failover is paused";
    }
    List<SiteId> targets = evidence.forecastLossOf(Optional.of(writer.site())).listEligibleSites();
    if (targets.isEmpty()) {
      return "no failover target is available";
    }
    // Only the waiting site knows for how long it has had a quorum.
    return evidence
        .pool(targets.getFirst())
        .filter(pool -> pool.failsafe() == FailsafeState.RUNNING)
        .stream()
        .flatMap(pool -> pool.blockers().stream())
        .filter(blocker -> blocker.kind() == PromotionBlocker.Kind.LEASE_HELD)
        .map(blocker -> blocker.problem().clauses().getLast())
        .findFirst()
        .orElse(targets.getFirst() + " takes over after failsafe-takeover-delay");
  }

  ServiceVerdict describeUnconfirmedLease() {
    boolean starting = evidence.service().leaseEndNanos() == Long.MIN_VALUE;
    return degraded(
        starting || hasQuorum() ? FaultCode.NODE_STARTING : FaultCode.QUORUM_LOST,
        VerdictText.of(evidence.localSite() + " cannot confirm the lease")
            .withDetail(
                "failsafe heartbeats show that the service is writable" + describeLocation()),
        Remedy.ifPersistent(MppCommand.LIST_SITES));
  }

  ServiceVerdict describeUnknown() {
    return degraded(
        hasQuorum() ? FaultCode.SITE_UNREACHABLE : FaultCode.QUORUM_LOST,
        VerdictText.of(
                "status unknown: "
                    + evidence.localSite()
                    + (hasQuorum() ? " sees no failsafe heartbeats" : " has lost quorum"))
            .withDetail(describeUnreachableSites())
            .withDetail(writer.server() + " may still be writable in failsafe mode"),
        Remedy.of("run mpp status at another site").then(describeRepair()));
  }

  private String describeLocation() {
    return LocationText.describe(writer.site(), Optional.of(writer.server()));
  }

  private String describeUnreachableSites() {
    return unreachableSites().isEmpty() ? "" : "cannot reach " + unreachableSites();
  }

  private Remedy describeRepair() {
    return Remedy.of(
        unreachableSites().isEmpty()
            ? "if this persists, " + PromotionBlocker.LEASE_STORE_PORT_REMEDY
            : "start MPP or restore its network connection at " + unreachableSites());
  }

  private String unreachableSites() {
    return String.join(" and ", evidence.unreachableSiteNames());
  }

  private boolean isWriterSiteReachable() {
    return evidence.snapshot().freshView(writer.site(), evidence.nowNanos()).isPresent();
  }

  private boolean hasQuorum() {
    return evidence.snapshot().hasQuorum(evidence.nowNanos());
  }

  /** Creates the verdict, with the faults of the servers that the queried node can see. */
  private ServiceVerdict degraded(FaultCode code, VerdictText text, Remedy remedy) {
    return problems.addOthers(
        ServiceVerdict.degraded(code, text, remedy), fault -> fault.server().isPresent());
  }
}
