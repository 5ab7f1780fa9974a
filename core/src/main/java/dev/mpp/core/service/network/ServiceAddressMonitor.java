package dev.mpp.core.service.network;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.event.SiteConditions;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreLimits;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.AddressObservation.State;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.NetworkAlert.Kind;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.reachability.AddressHealth;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.text.PlainText;
import java.util.Optional;

/**
 * Decides what the health of this site's service address means for one service (R26).
 *
 * <p>A failing address never fences a server, prevents a failover or makes the pool FAIL. It
 * permits a switchover away from this site, and prevents switchovers to this site until the address
 * has answered for the whole hold-down. Event-loop thread only.
 *
 * <p>A failing address does not make the pool FAIL. The health checks would then remove the read
 * port's server, and the address could never prove its recovery.
 */
public final class ServiceAddressMonitor {
  private final SiteId localSite;
  private final LeaseClock lease;
  private final SiteConditions conditions;
  private AddressHealth health = AddressHealth.NOT_PROBED;

  /** The errors of the last failure; present until the hold-down is over. */
  private Optional<String> failure = Optional.empty();

  /** The read port kept answering during that failure, so its answers do not prove a repair. */
  private boolean onlyWritePortFailed;

  private long workingSinceNanos = LeaseClock.NEVER;

  public ServiceAddressMonitor(SiteId localSite, LeaseClock lease, SiteConditions conditions) {
    this.localSite = localSite;
    this.lease = lease;
    this.conditions = conditions;
  }

  /** Reads the latest probe results and advances the hold-down. */
  public void update(SiteSettings.Service service, long nowNanos) {
    health = healthAt(localSite, nowNanos);
    workingSinceNanos = LeaseClock.trackTrueSince(health.isWorking(), workingSinceNanos, nowNanos);
    if (health.isFailing()) {
      failure = Optional.of(health.describeFailures());
      onlyWritePortFailed = health.isOnlyWritePortFailing();
    } else if (!health.isProbed() || (failure.isPresent() && hasRecovered(service, nowNanos))) {
      failure = Optional.empty();
    }
  }

  private boolean hasRecovered(SiteSettings.Service service, long nowNanos) {
    if (!health.isWorking()) {
      return false;
    }
    LeaseEntry entry = lease.entry();
    boolean hasRole = entry.isHeldBySite(localSite) && entry.switchover().isEmpty();
    return hasRole
        || entry.settings().hasMode(ManagementState.Mode.OBSERVED)
        || (canRecoverAutomatically(service)
            && nowNanos - workingSinceNanos >= service.holdDownNanos());
  }

  private boolean canRecoverAutomatically(SiteSettings.Service service) {
    return service.pool().autoRecovery() && !onlyWritePortFailed;
  }

  /** Returns whether the address has failed and does not answer now. */
  public boolean isFailing() {
    return failure.isPresent() && !health.isWorking();
  }

  /** Returns whether the address is failing or in its hold-down. */
  public boolean affectsClients() {
    return failure.isPresent();
  }

  /** Returns whether enough nodes currently confirm the failure to justify a switchover. */
  public boolean isFailureConfirmed() {
    return health.isFailureConfirmed(lease.entry().epoch());
  }

  /**
   * Returns whether the probes justify a switchover to that site. The caller checks its
   * eligibility.
   */
  public boolean canSwitchOverTo(SiteId site, long nowNanos) {
    AddressHealth target = healthAt(site, nowNanos);
    // A site without a load balancer is reached at its servers, which its node polls.
    return isFailureConfirmed()
        && (!target.isProbed()
            || (health.hasWorkingAlternative(site) && !target.hasState(State.SUSPECT)));
  }

  /**
   * Returns false if a failback would exchange a working address for one that is not known to work.
   * Restarted nodes have never reached an address that failed before their start.
   */
  public boolean canFailBackTo(SiteId site, long nowNanos) {
    AddressHealth target = healthAt(site, nowNanos);
    return !target.isProbed()
        || (target.isWorking() && !target.hasState(State.SUSPECT))
        || (target.evidence().isEmpty() && health.isProbed() && health.evidence().isEmpty());
  }

  /** Describes the failure as the reason for a switchover. */
  public String describe() {
    return PlainText.sanitizeLine(
        localSite + "'s service address is failing: " + failure.orElse(""),
        LeaseStoreLimits.MAX_TEXT_LENGTH - 1);
  }

  /**
   * Ends the hold-down for {@code mpp recover --pool}, unless probes show that the address still
   * fails.
   *
   * @return the answer to the operator; empty if the address has not failed
   */
  public Optional<OperatorResult> recover(String pool, boolean dryRun) {
    if (failure.isEmpty()) {
      return Optional.empty();
    }
    if (health.isFailing()) {
      return Optional.of(
          OperatorResult.refused(
              "pool " + pool + " cannot return to service: " + describe(), repairRemedy()));
    }
    if (!dryRun) {
      failure = Optional.empty();
    }
    return Optional.of(OperatorResult.done("pool " + pool + " returns to service"));
  }

  /**
   * Returns the alert for the pool view.
   *
   * @param whyStillActive why the ACTIVE site does not switch over; otherwise empty
   */
  public Optional<NetworkAlert> alert(SiteSettings.Service service, String whyStillActive) {
    if (failure.isPresent()) {
      return Optional.of(failureAlert(failure.get(), service, whyStillActive));
    }
    if (health.isWorking() && health.hasState(State.FAILING)) {
      return Optional.of(
          new NetworkAlert(Kind.ADDRESS_PARTLY_FAILING, health.describeFailures(), repairRemedy()));
    }
    if (!health.isProbed() || health.isWorking()) {
      return Optional.empty();
    }
    if (health.suspension().orElse(null) instanceof Problem suspension) {
      return Optional.of(
          new NetworkAlert(
              Kind.ADDRESS_NOT_CHECKED,
              "the probes are suspended because " + suspension.describe(),
              suspension.remedy()));
    }
    String hosts = String.join(", ", health.hosts());
    return Optional.of(
        health.evidence().isEmpty()
            ? new NetworkAlert(
                Kind.ADDRESS_NOT_CHECKED,
                "no node has reached " + hosts,
                Remedy.of(
                    "let the nodes connect to its write and read ports, or set address-probe in mpp.yml"))
            : new NetworkAlert(
                Kind.ADDRESS_NOT_CHECKED,
                "waiting for " + hosts + " to answer",
                Remedy.of("if this persists, check the site's servers:", mpp("status"))));
  }

  private NetworkAlert failureAlert(
      String errors, SiteSettings.Service service, String whyStillActive) {
    MppCommand recover = mpp("recover --pool", service.pool().name()).onHostOf(localSite);
    if (!health.isWorking()) {
      return new NetworkAlert(
          Kind.ADDRESS_FAILING,
          errors,
          health.evidence().isEmpty() ? repairRemedy().then("then run", recover) : repairRemedy(),
          whyStillActive.isEmpty() ? "" : "the site stays ACTIVE because " + whyStillActive);
    }
    if (canRecoverAutomatically(service)) {
      return new NetworkAlert(
          Kind.ADDRESS_HOLD_DOWN,
          "it must answer for the whole hold-down",
          Remedy.waitOrSkip(recover));
    }
    return onlyWritePortFailed
        ? new NetworkAlert(
            Kind.ADDRESS_HOLD_DOWN,
            "its write port failed, and cannot be probed at a standby site",
            Remedy.of("repair the write port, and then run", recover))
        : new NetworkAlert(
            Kind.ADDRESS_HOLD_DOWN, "it answers again, but recovery is manual", Remedy.of(recover));
  }

  private Remedy repairRemedy() {
    return FaultCode.ADDRESS_FAILING.remedyFor(localSite);
  }

  private AddressHealth healthAt(SiteId site, long nowNanos) {
    return conditions.addressHealth(lease.entry().service(), site, nowNanos);
  }
}
