package dev.mpp.core.diagnosis;

import static dev.mpp.core.text.ConnectFailureMessage.withoutHost;

import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.FaultCode.Condition;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.PromotionBlocker.Kind;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.text.ElapsedTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds the faults of one site: those of its servers, its promotion blockers and its network. */
public final class SiteDiagnosis {
  /**
   * Blockers that result from the current holder, an operator command or an already reported server
   * fault.
   */
  private static final Set<Kind> UNREPORTED_BLOCKERS =
      Set.of(
          Kind.LEASE_HELD,
          Kind.OUTRANKED,
          Kind.NOT_SEMI_SYNC_REPLICA,
          Kind.AWAITING_PEER_VIEWS,
          Kind.NO_CANDIDATE,
          Kind.OBSERVED,
          Kind.SITE_MAINTENANCE,
          Kind.PAUSED,
          Kind.SWITCHOVER_IN_PROGRESS);

  private SiteDiagnosis() {}

  /** Returns the fault for a site or witness without a recent view. */
  public static Fault ofUnreachableSite(SiteId site, boolean witness) {
    String displayName =
        site.name().equals("witness") && witness
            ? "the witness"
            : (witness && !site.name().startsWith("witness") ? "witness " : "") + site;
    FaultCode code = FaultCode.SITE_UNREACHABLE;
    return ofSite(site, code, "", code.remedyFor(site)).withDisplayName(displayName);
  }

  /** Like {@link #ofUnreachableSite}, with the cause if the observer's handshakes fail. */
  public static Fault ofUnreachableSite(SiteId site, boolean witness, SiteView observer) {
    Fault fault = ofUnreachableSite(site, witness);
    return observer
        .findHandshakeFailure(site)
        .map(failure -> fault.withDetails(failure.clauses()).withRemedy(failure.remedy()))
        .orElse(fault);
  }

  /** Returns the fault for a site that is drained or in maintenance. */
  public static Fault ofMaintenance(SiteId site, SiteMaintenance maintenance) {
    String detail =
        "by "
            + maintenance.requestedBy()
            + (maintenance.reason().isEmpty() ? "" : ": " + maintenance.reason());
    FaultCode code = FaultCode.SITE_MAINTENANCE;
    Fault fault = ofSite(site, code, detail, code.remedyFor(site));
    return maintenance.mode() == SiteMaintenance.Mode.DRAIN
        ? fault.withCondition(Condition.is("drained"))
        : fault;
  }

  private static Fault ofSite(SiteId site, FaultCode code, String detail, Remedy remedy) {
    return new Fault(site, Optional.empty(), code, site.name(), List.of(detail), remedy);
  }

  /** Returns the fault of a site whose problem supplies the code, the details and the remedy. */
  private static Fault ofSite(SiteId site, Problem problem) {
    return ofSite(site, problem.code(), "", problem.remedy())
        .withDetails(problem.clauses().stream().map(clause -> withoutHost(clause)).toList());
  }

  /**
   * Returns the faults of a site's pool, most severe first.
   *
   * @param isActiveSite whether the site is ACTIVE, in which case promotion blockers are not
   *     reported
   */
  public static List<Fault> ofPool(SiteId site, PoolView pool, boolean isActiveSite) {
    List<Fault> faults = new ArrayList<>();
    for (ServerView view : pool.servers()) {
      ServerDiagnosis.findFault(site, view, nameServer(site, pool, view)).ifPresent(faults::add);
    }
    faults.sort(Comparator.comparing(Fault::code));
    boolean hasServerFault = faults.stream().anyMatch(fault -> !fault.affectsOnlyReadiness());
    // The blockers would only repeat that the poll of a busy server failed.
    hasServerFault |=
        pool.servers().stream()
            .anyMatch(view -> view.pollFailure().equals(Optional.of(PollFailure.APPLIER_BUSY)));
    if (!isActiveSite
        && !pool.blockersFor(PromotionPurpose.FORECAST).isEmpty()
        && !hasServerFault) {
      // In that case the site has no server that could join the in-sync set.
      boolean allServersFaulty =
          faults.stream().filter(fault -> fault.code() != FaultCode.NEEDS_ATTENTION).count()
              == pool.servers().size();
      // Report only the first blocker, because the others follow from it.
      pool.blockers().stream()
          .filter(
              blocker ->
                  !UNREPORTED_BLOCKERS.contains(blocker.kind())
                      // The server's own fault reports its hold-down or its checks.
                      && !(blocker.kind() == Kind.HOLD_DOWN && blocker.server().isPresent())
                      && faults.stream()
                          .noneMatch(
                              fault ->
                                  fault.code() == FaultCode.RECOVERING
                                      && fault.server().equals(blocker.server()))
                      && !(allServersFaulty && blocker.kind() == Kind.NOT_IN_SYNC))
          .findFirst()
          .ifPresent(blocker -> faults.add(ofBlocker(site, pool, blocker)));
    }
    return faults;
  }

  private static String nameServer(SiteId site, PoolView pool, ServerView view) {
    return pool.servers().size() == 1 ? site + "'s database" : view.address() + " at " + site;
  }

  /**
   * Returns a fault for each STANDBY server that has lost the connection to its source, and has not
   * failed yet. These are faults only while the source works.
   */
  public static List<Fault> ofDisconnectedReplicas(SiteId site, PoolView pool) {
    return pool.servers().stream()
        .filter(view -> view.state() == ServerState.STANDBY && view.pollFailure().isEmpty())
        .filter(
            view ->
                view.facts()
                    .filter(
                        facts -> facts.replication().isPresent() && !facts.isConnectedToSource())
                    .isPresent())
        .map(view -> new ServerFaults(site, view, nameServer(site, pool, view)).disconnected())
        .toList();
  }

  /** Returns the faults for a pool's network alerts. A few failed probes are not a fault yet. */
  public static List<Fault> ofNetwork(SiteId site, PoolView pool) {
    return pool.alerts().stream().flatMap(alert -> ofAlert(site, alert).stream()).toList();
  }

  private static Optional<Fault> ofAlert(SiteId site, NetworkAlert alert) {
    Fault fault = ofSite(site, alert.problem());
    Fault ofAddress = fault.withDisplayName(site + "'s service address");
    return switch (alert.kind()) {
      case SPLIT_BRAIN, ISOLATED, INDEPENDENT_PATH_DOWN, OTHER -> Optional.of(fault);
      case ISOLATION_HOLD_DOWN ->
          Optional.of(fault.withCondition(Condition.is("recovering from isolation")));
      case ADDRESS_FAILING, ADDRESS_HOLD_DOWN -> Optional.of(ofAddress);
      case ADDRESS_PARTLY_FAILING ->
          Optional.of(ofAddress.withCondition(Condition.is("partly unreachable")));
      case FORMER_WRITER_WRITABLE ->
          Optional.of(
              fault
                  .withDisplayName("the former ACTIVE server")
                  .withCondition(new Condition("is still writable", "has stayed writable")));
      case CHECKPOINTS_FAILING, ADDRESS_NOT_CHECKED -> Optional.empty();
    };
  }

  private static Fault ofBlocker(SiteId site, PoolView pool, PromotionBlocker blocker) {
    if (blocker.kind() != Kind.NOT_IN_SYNC) {
      return ofSite(site, blocker.problem());
    }
    Remedy remedy = Remedy.ifPersistent(MppCommand.blockers(pool.service(), site));
    boolean replicates =
        pool.servers().stream()
            .filter(view -> view.pollFailure().isEmpty())
            .flatMap(view -> view.facts().stream())
            .anyMatch(ServerFacts::isReplicating);
    return replicates
        ? ofSite(site, FaultCode.REPLICATION_LAG, describeLag(pool), remedy)
        : ofSite(site, FaultCode.SITE_NOT_ELIGIBLE, "", remedy)
            .withCondition(Condition.is("not replicating"));
  }

  /**
   * Describes the replication lag of the first server that is more than one second behind, or
   * returns an empty string if there is none.
   */
  private static String describeLag(PoolView pool) {
    return pool.servers().stream()
        .flatMap(view -> view.facts().stream())
        .flatMap(facts -> facts.replication().stream())
        .flatMapToLong(replication -> replication.lagSeconds().stream())
        .filter(s -> s > 1)
        .mapToObj(s -> ElapsedTime.formatWholeUnits(s * 1_000) + " behind")
        .findFirst()
        .orElse("");
  }
}
