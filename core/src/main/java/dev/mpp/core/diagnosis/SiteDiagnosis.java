package dev.mpp.core.diagnosis;

import static dev.mpp.core.text.ConnectFailureMessage.withoutHost;

import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.FaultCode.Condition;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.PromotionBlocker.Kind;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ServerFacts;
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
        !witness ? site.name() : site.name().equals("witness") ? "the witness" : "witness " + site;
    String remedy = FaultCode.SITE_UNREACHABLE.remedyFor(site);
    return new Fault(
        site, Optional.empty(), FaultCode.SITE_UNREACHABLE, displayName, "", remedy, false);
  }

  /** Like {@link #ofUnreachableSite}, with the cause if the observer's handshakes fail. */
  public static Fault ofUnreachableSite(SiteId site, boolean witness, SiteView observer) {
    Fault fault = ofUnreachableSite(site, witness);
    return observer
        .findHandshakeFailure(site)
        .map(failure -> fault.with().detail(failure.problem()).remedy(failure.remedy()).build())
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

  private static Fault ofSite(SiteId site, FaultCode code, String detail, String remedy) {
    return new Fault(site, Optional.empty(), code, site.name(), detail, remedy, false);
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
      String displayName =
          pool.servers().size() == 1 ? site + "'s database" : view.address() + " at " + site;
      ServerDiagnosis.findFault(site, view, displayName).ifPresent(faults::add);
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
                      // The server's own fault reports its hold-down.
                      && !(blocker.kind() == Kind.HOLD_DOWN && blocker.server().isPresent())
                      && !(allServersFaulty && blocker.kind() == Kind.NOT_IN_SYNC))
          .findFirst()
          .ifPresent(blocker -> faults.add(ofBlocker(site, pool, blocker)));
    }
    return faults;
  }

  /** Returns the faults for a pool's network alerts. A few failed probes are not a fault yet. */
  public static List<Fault> ofNetwork(SiteId site, PoolView pool) {
    return pool.alerts().stream().flatMap(alert -> ofAlert(site, alert).stream()).toList();
  }

  private static Optional<Fault> ofAlert(SiteId site, NetworkAlert alert) {
    String address = site + "'s service address";
    return switch (alert.kind()) {
      case SPLIT_BRAIN -> ofAlert(site, alert, FaultCode.SPLIT_BRAIN, site.name());
      case ISOLATED -> ofAlert(site, alert, FaultCode.SITE_ISOLATED, site.name());
      case ISOLATION_HOLD_DOWN ->
          ofAlert(site, alert, FaultCode.RECOVERING, site.name())
              .map(fault -> fault.withCondition(Condition.is("recovering from isolation")));
      case INDEPENDENT_PATH_DOWN ->
          ofAlert(site, alert, FaultCode.INDEPENDENT_PATH_DOWN, site.name());
      case OTHER -> ofAlert(site, alert, FaultCode.NEEDS_ATTENTION, site.name());
      case ADDRESS_FAILING -> ofAlert(site, alert, FaultCode.ADDRESS_FAILING, address);
      case ADDRESS_PARTLY_FAILING ->
          ofAlert(site, alert, FaultCode.ADDRESS_FAILING, address)
              .map(fault -> fault.withCondition(Condition.is("partly unreachable")));
      case ADDRESS_HOLD_DOWN -> ofAlert(site, alert, FaultCode.RECOVERING, address);
      case FORMER_WRITER_WRITABLE ->
          ofAlert(site, alert, FaultCode.FENCE_FAILED, "the former ACTIVE server")
              .map(fault -> fault.withCondition(Condition.is("still writable")));
      case CHECKPOINTS_FAILING, ADDRESS_NOT_CHECKED -> Optional.empty();
    };
  }

  private static Optional<Fault> ofAlert(
      SiteId site, NetworkAlert alert, FaultCode code, String displayName) {
    boolean needsLocalCommand = code == FaultCode.SPLIT_BRAIN;
    return Optional.of(
        new Fault(
            site,
            Optional.empty(),
            code,
            displayName,
            alert.detail(),
            alert.remedy(),
            needsLocalCommand));
  }

  private static Fault ofBlocker(SiteId site, PoolView pool, PromotionBlocker blocker) {
    return switch (blocker.kind()) {
      case NOT_IN_SYNC -> {
        String remedy = "if this persists, run mpp ready --blockers " + pool.service() + " " + site;
        yield pool.servers().stream()
                .flatMap(view -> view.facts().stream())
                .anyMatch(ServerFacts::isReplicating)
            ? ofSite(site, FaultCode.REPLICATION_LAG, describeLag(pool), remedy)
            : ofSite(
                site,
                FaultCode.SITE_NOT_ELIGIBLE,
                "it is not replicating and may be missing acknowledged commits",
                remedy);
      }
      case HOLD_DOWN ->
          ofSite(site, FaultCode.RECOVERING, withoutHost(blocker.description()), blocker.remedy());
      default -> {
        // The remedies of other blockers already name the site.
        boolean hasConsistencyRisk = blocker.kind() == Kind.INCOMPLETE_DATA;
        String detail = withoutHost(blocker.description());
        yield new Fault(
            site,
            Optional.empty(),
            FaultCode.SITE_NOT_ELIGIBLE,
            site.name(),
            detail,
            blocker.remedy(),
            hasConsistencyRisk);
      }
    };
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
