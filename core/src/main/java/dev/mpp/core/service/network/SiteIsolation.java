package dev.mpp.core.service.network;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.event.SiteConditions;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.NetworkAlert.Kind;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.reachability.ReachAssessment;
import dev.mpp.core.reachability.ReachAssessment.Level;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Tracks whether this site is isolated from the clients of one service (R21).
 *
 * <p>Isolation never fences a server and never prevents a failover. It starts a switchover away
 * from this site, prevents switchovers to this site, and makes the pool FAIL while another site
 * serves. The last two effects outlast the isolation by the hold-down, so that a flapping uplink
 * moves the role only once. A failing service address also separates the site from its clients; see
 * {@link #address}. Event-loop thread only.
 *
 * <p>Isolation alone never fences a server, because a writable server that only some clients reach
 * is better than none.
 */
public final class SiteIsolation {

  private final SiteId localSite;
  private final LeaseClock lease;
  private final ServiceAddressMonitor address;
  private ReachAssessment reach = ReachAssessment.SUFFICIENT;

  /** Another site was connected while this site was isolated, and the hold-down is not over. */
  private boolean outOfService;

  private long recoveredAtNanos = LeaseClock.NEVER;

  public SiteIsolation(SiteId localSite, LeaseClock lease, SiteConditions conditions) {
    address = new ServiceAddressMonitor(localSite, lease, conditions);
    this.localSite = localSite;
    this.lease = lease;
  }

  /** Returns the state of the site's service address. */
  public ServiceAddressMonitor address() {
    return address;
  }

  /** Whether clients cannot reach this site now, because it is isolated or its address fails. */
  public boolean isUnreachableForClients() {
    return isIsolated() || address.isFailing();
  }

  /** Applies the latest checkpoint and address probe results and advances the hold-down. */
  public void update(ReachAssessment latest, SiteSettings.Service service, long nowNanos) {
    address.update(service, nowNanos);
    reach = latest;
    for (SiteId site : reach.connectedSites()) {
      outOfService |= service.pools().containsKey(site);
    }
    boolean recovered = outOfService && reach.level() == Level.SUFFICIENT;
    recoveredAtNanos = LeaseClock.trackTrueSince(recovered, recoveredAtNanos, nowNanos);
    if (recovered) {
      boolean keptRole = lease.holdsLease(nowNanos) && lease.entry().switchover().isEmpty();
      boolean holdDownOver =
          service.pool().autoRecovery() && nowNanos - recoveredAtNanos >= service.holdDownNanos();
      outOfService = !keptRole && !holdDownOver;
    }
  }

  /** Whether the reach is below {@code require-reachability}. */
  public boolean isIsolated() {
    return reach.level() == Level.INSUFFICIENT;
  }

  /** Whether clients may be unable to reach this site, now or within the hold-down. */
  public boolean affectsClients() {
    return hasReachProblem() || address.affectsClients();
  }

  private boolean hasReachProblem() {
    return outOfService || reach.level() != Level.SUFFICIENT;
  }

  /** Whether that site's checkpoints kept succeeding while the local checkpoints failed. */
  public boolean isConnected(SiteId site) {
    return reach.connectedSites().contains(site);
  }

  /** Whether the pool status is FAIL. It is not while this site serves, or may have to. */
  public boolean failsPool(long nowNanos) {
    return outOfService
        && lease.entry().serving()
        && !lease.entry().isHeldBySite(localSite)
        && !lease.isClaimable(nowNanos);
  }

  /** The isolation as a sentence. Meaningful only while the checkpoints affect clients. */
  public String describe() {
    return isIsolated()
        ? localSite + " is isolated: " + reach.summary()
        : localSite + " is recovering from isolation";
  }

  /**
   * Ends the hold-down for {@code mpp recover --pool}.
   *
   * @return the answer to the operator; empty if isolation has not taken the pool out of service
   */
  public Optional<OperatorResult> recover(String pool, boolean dryRun) {
    if (!outOfService) {
      return address.recover(pool, dryRun);
    }
    if (reach.level() != Level.SUFFICIENT) {
      return Optional.of(
          OperatorResult.refused(
              "pool " + pool + " cannot return to service: " + reach.summary(),
              FaultCode.SITE_ISOLATED.remedyFor(localSite)));
    }
    if (!dryRun) {
      outOfService = false;
    }
    return address
        .recover(pool, dryRun)
        .or(() -> Optional.of(OperatorResult.done("pool " + pool + " returns to service")));
  }

  /**
   * Returns the alerts for the pool view.
   *
   * @param whyStillActive why an isolated ACTIVE site does not switch over; otherwise empty
   */
  public List<NetworkAlert> alerts(SiteSettings.Service service, String whyStillActive) {
    List<NetworkAlert> alerts = new ArrayList<>();
    reachAlert(service, whyStillActive).ifPresent(alerts::add);
    address.alert(service, isIsolated() ? "" : whyStillActive).ifPresent(alerts::add);
    return alerts;
  }

  private Optional<NetworkAlert> reachAlert(SiteSettings.Service service, String whyStillActive) {
    if (!hasReachProblem()) {
      return Optional.empty();
    }
    Remedy repair = FaultCode.SITE_ISOLATED.remedyFor(localSite);
    if (isIsolated()) {
      String staysActiveNote =
          whyStillActive.isEmpty() ? "" : "it stays ACTIVE because " + whyStillActive;
      return Optional.of(new NetworkAlert(Kind.ISOLATED, reach.summary(), repair, staysActiveNote));
    }
    if (reach.level() == Level.FAILING) {
      Kind kind = outOfService ? Kind.ISOLATION_HOLD_DOWN : Kind.CHECKPOINTS_FAILING;
      return Optional.of(new NetworkAlert(kind, reach.summary(), repair));
    }
    MppCommand recover = mpp("recover --pool", service.pool().name()).onHostOf(localSite);
    return Optional.of(
        service.pool().autoRecovery()
            ? new NetworkAlert(
                Kind.ISOLATION_HOLD_DOWN,
                "its checkpoints must succeed for the whole hold-down",
                Remedy.waitOrSkip(recover))
            : new NetworkAlert(
                Kind.ISOLATION_HOLD_DOWN,
                "its checkpoints succeed again, but recovery is manual",
                Remedy.of(recover)));
  }
}
