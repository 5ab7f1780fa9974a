package dev.mpp.view.status.evidence;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import java.util.Optional;
import java.util.OptionalLong;

/** Describes work on a server that an operator should know about before acting. */
public final class WorkInProgress {
  /** Automatic rejoin has made its first attempt within this time. */
  private static final long FIRST_REPAIR_MILLIS = 10_000;

  private WorkInProgress() {}

  /** Replaces the manual remedy for errant transactions if automatic rejoin decides on them. */
  public static Fault withRejoinRemedy(NodeSnapshot snapshot, Service service, Fault fault) {
    ServerAddress server = fault.server().orElse(null);
    if (server == null || fault.code() != FaultCode.ERRANT_TRANSACTIONS) {
      return fault;
    }
    return findRejoinRemedy(snapshot, service, fault.site(), server)
        .map(fault::withRemedy)
        .orElse(fault);
  }

  /** Like {@link #withRejoinRemedy(NodeSnapshot, Service, Fault)}, for a blocker of this site. */
  public static PromotionBlocker withRejoinRemedy(
      NodeSnapshot snapshot, Service service, SiteId site, PromotionBlocker blocker) {
    return blocker
        .server()
        .flatMap(server -> findRejoinRemedy(snapshot, service, site, server))
        .map(blocker::withRemedy)
        .orElse(blocker);
  }

  private static Optional<Remedy> findRejoinRemedy(
      NodeSnapshot snapshot, Service service, SiteId site, ServerAddress server) {
    return describePendingRejoin(snapshot, service, site, server)
        .or(() -> describeRefusedRejoin(snapshot, service, site, server));
  }

  /**
   * Returns the fault's remedy, preceded by advice to wait while automatic rejoin may not have
   * looked at the server yet. Views do not show that it repairs harmless errant transactions.
   */
  public static Remedy deferManualRepair(
      NodeSnapshot snapshot, Service service, Fault fault, OptionalLong durationMillis) {
    boolean advisesRejoin =
        fault.remedy().steps().stream()
            .flatMap(step -> step.command().stream())
            .anyMatch(command -> command.words().getFirst().equals("rejoin"));
    boolean mayRepair =
        (fault.code() == FaultCode.ERRANT_TRANSACTIONS
                || fault.code() == FaultCode.REPLICATION_STOPPED)
            && allowsAutomaticRevert(snapshot, service, fault.site())
            && snapshot.possibleLosses(service).isEmpty();
    return advisesRejoin && mayRepair && durationMillis.orElse(Long.MAX_VALUE) < FIRST_REPAIR_MILLIS
        ? Remedy.of("wait a few seconds while MPP checks whether it can repair the server")
            .then(fault.remedy().withPrefix("if this persists,"))
        : fault.remedy();
  }

  /**
   * Returns what to tell an operator about a server whose errant transactions automatic rejoin is
   * checking or reverting, or empty if the operator has to act.
   */
  public static Optional<Remedy> describePendingRejoin(
      NodeSnapshot snapshot, Service service, SiteId site, ServerAddress server) {
    ServerView view = findErrantServer(snapshot, service, site, server).orElse(null);
    if (view == null || !allowsAutomaticRevert(snapshot, service, site)) {
      return Optional.empty();
    }
    return findReportWithoutLoss(snapshot, service, site, server)
        .map(report -> report.isRevertible() ? "save and revert" : "check")
        .or(() -> Optional.of("check").filter(_ -> awaitsReport(snapshot, service, view)))
        .map(
            step ->
                Remedy.of("wait for automatic rejoin to %s the errant transactions".formatted(step))
                    .then("if this persists, read the warnings:", mpp("status").at(site)))
        .or(() -> describeXaRepair(snapshot, service, site, server));
  }

  /**
   * Returns whether the ACTIVE site is about to report on the server: on a former ACTIVE server
   * whose successor was in sync, or on a replica whose transactions such a server has.
   */
  private static boolean awaitsReport(NodeSnapshot snapshot, Service service, ServerView server) {
    return snapshot.lossReports(service).stream()
            .noneMatch(report -> report.server().equals(server.address()))
        && service.entry().lastActiveSite().stream()
            .flatMap(site -> snapshot.lastKnownPool(site, service.name()).stream())
            .flatMap(pool -> pool.losses().replacements().stream())
            .filter(replacement -> replacement.basis() != LossEvidence.Basis.NOT_IN_SYNC)
            .map(LossEvidence.Replacement::former)
            .anyMatch(
                former ->
                    former.equals(server.address())
                        || isCoveredBy(snapshot, service, server, former));
  }

  private static boolean isCoveredBy(
      NodeSnapshot snapshot, Service service, ServerView replica, ServerAddress former) {
    return snapshot.possibleLosses(service).stream().noneMatch(r -> r.server().equals(former))
        && snapshot.sites().stream()
            .flatMap(site -> snapshot.freshServers(site, service.name(), snapshot.takenAtNanos()))
            .filter(view -> view.address().equals(former) && view.pollFailure().isEmpty())
            .flatMap(view -> view.facts().stream())
            .anyMatch(
                facts ->
                    replica
                        .facts()
                        .filter(f -> facts.executed().contains(f.executed()))
                        .isPresent());
  }

  /** Views do not say whether the ACTIVE site has refused a repair, so the advice covers both. */
  private static Optional<Remedy> describeXaRepair(
      NodeSnapshot snapshot, Service service, SiteId site, ServerAddress server) {
    boolean hasErrantXa =
        snapshot.lastKnownPool(site, service.name()).stream()
            .flatMap(pool -> pool.losses().xaCompletions().stream())
            .anyMatch(completion -> completion.server().equals(server) && !completion.isRepaired());
    return service
        .entry()
        .lastActiveSite()
        .filter(_ -> hasErrantXa)
        .map(
            active ->
                Remedy.of(
                        "MPP repairs errant XA commits itself, so first run",
                        mpp("journal --kind rejoin").at(active))
                    .then(
                        FaultCode.ERRANT_TRANSACTIONS
                            .remedyFor(site, server)
                            .withPrefix(
                                "only for what it has refused, or for other transactions,")));
  }

  private static Optional<ServerView> findErrantServer(
      NodeSnapshot snapshot, Service service, SiteId site, ServerAddress server) {
    return snapshot
        .lastKnownServers(site, service.name())
        .filter(view -> view.address().equals(server) && !view.isForcedFailed())
        .filter(view -> view.cause().kind() == HealthCause.Kind.ERRANT_TRANSACTIONS)
        .findFirst();
  }

  /** Returns the command that repairs a server whose automatic rejoin was refused, if it was. */
  private static Optional<Remedy> describeRefusedRejoin(
      NodeSnapshot snapshot, Service service, SiteId site, ServerAddress server) {
    return findReportWithoutLoss(snapshot, service, site, server)
        .filter(_ -> hasRefusedRejoin(snapshot, service, site))
        .map(_ -> FaultCode.AUTO_REJOIN_REFUSED.remedyFor(site, server));
  }

  /** Returns the loss report of an errant server, unless an operator must review the server. */
  private static Optional<LossReport> findReportWithoutLoss(
      NodeSnapshot snapshot, Service service, SiteId site, ServerAddress server) {
    boolean errant = findErrantServer(snapshot, service, site, server).isPresent();
    return snapshot.lossReports(service).stream()
        .filter(report -> errant && report.server().equals(server) && !report.isPossibleLoss())
        .findFirst();
  }

  /** A pause or maintenance means that an operator is at work, and a refusal that one is needed. */
  private static boolean allowsAutomaticRevert(
      NodeSnapshot snapshot, Service service, SiteId site) {
    return service.autoRejoin()
        && service.entry().paused().isEmpty()
        && !snapshot.siteRestrictions().containsKey(site)
        && !hasRefusedRejoin(snapshot, service, site);
  }

  private static boolean hasRefusedRejoin(NodeSnapshot snapshot, Service service, SiteId site) {
    return snapshot.lastKnownViews().stream()
        .filter(view -> view.site().equals(site))
        .flatMap(view -> view.problems().stream())
        .anyMatch(
            fault ->
                fault.code() == FaultCode.AUTO_REJOIN_REFUSED && fault.affects(service.name()));
  }

  /** Lists the work that a fence of the service's ACTIVE server would interrupt; empty if none. */
  public static String describeRunningWork(NodeSnapshot snapshot, ServiceName name) {
    return snapshot.service(name).entry().holder().stream()
        .flatMap(site -> snapshot.freshServers(site, name, snapshot.takenAtNanos()))
        .flatMap(server -> server.facts().stream())
        .map(facts -> facts.vitals().activity().runningWork())
        .filter(work -> !work.isEmpty())
        .findFirst()
        .orElse("");
  }
}
