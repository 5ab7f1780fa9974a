package dev.mpp.view.status.history;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteId;
import dev.mpp.view.status.evidence.ActiveLocation;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.evidence.ServiceFaults;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Determines why one service's outage happened: through a switchover, or through which fault. Not
 * thread-safe.
 */
final class OutageCauseTracker {
  enum Kind {
    /** A switchover that the lease store has recorded. */
    SWITCHOVER,
    /** A switchover within a site, in which a healthy writer gave up its role. */
    STEP_DOWN,
    FAILURE
  }

  /**
   * Why an outage happened.
   *
   * @param description a clause, or an empty string if unknown
   * @param requestedBy who requested the switchover; empty after a failure
   * @param addressFailed whether the service address of the former ACTIVE site is failing
   * @param leftIsolatedSite whether a switchover moved the role away from an isolated site
   */
  record Cause(
      Kind kind,
      String description,
      Optional<String> requestedBy,
      boolean addressFailed,
      boolean leftIsolatedSite) {}

  private final FaultTracker faults;

  /** The most recent switchover that was seen in progress. */
  private @Nullable SwitchoverEntry switchover;

  private Optional<String> lastFinishedSwitchoverId = Optional.empty();

  /** Describes the fault behind the current outage; empty if none has been seen. */
  private String faultDescription = "";

  OutageCauseTracker(FaultTracker faults) {
    this.faults = faults;
  }

  void trackSwitchover(LeaseEntry entry) {
    entry.switchover().ifPresent(current -> switchover = current);
  }

  /** Prevents the last finished switchover from explaining a later outage. */
  void skipFinishedSwitchover(LeaseEntry entry) {
    lastFinishedSwitchoverId = entry.settings().lastSwitchover().map(SwitchoverEntry.Outcome::id);
  }

  /** Uses the reason for which a local server left the state ACTIVE, unless a fault is known. */
  void onServerDeactivated(String reason) {
    if (faultDescription.isEmpty()) {
      faultDescription = reason;
    }
  }

  /** Records the most severe fault at the previously writable site as the cause. */
  void trackFault(ServiceEvidence evidence, SiteId site) {
    long nowNanos = evidence.nowNanos();
    ServiceFaults.find(evidence.snapshot(), evidence.service(), site, nowNanos).stream()
        .findFirst()
        .filter(fault -> !fault.affectsOnlyReadiness())
        .ifPresent(
            fault ->
                faultDescription =
                    fault.describe(faults.durationMillis(evidence.name(), fault, nowNanos)));
  }

  void forgetFault() {
    faultDescription = "";
  }

  /**
   * Returns the cause of the outage that has just ended. Call it once for each outage.
   *
   * @param steppedDown whether the former writer became a STANDBY without a failure
   */
  Cause conclude(
      ServiceEvidence evidence, SiteId formerSite, ActiveLocation target, boolean steppedDown) {
    Optional<SwitchoverEntry.Outcome> finished =
        evidence
            .entry()
            .settings()
            .lastSwitchover()
            .filter(last -> last.succeeded() && last.target().equals(target.site()))
            .filter(last -> !lastFinishedSwitchoverId.equals(Optional.of(last.id())));
    skipFinishedSwitchover(evidence.entry());
    boolean addressFailed =
        evidence
            .snapshot()
            .findAlert(
                formerSite, evidence.name(), NetworkAlert.Kind.ADDRESS_FAILING, evidence.nowNanos())
            .isPresent();
    String description = steppedDown ? "" : describeFailure(evidence, formerSite);
    if (finished.isPresent()) {
      Optional<SwitchoverEntry> seen =
          Optional.ofNullable(switchover).filter(entry -> entry.id().equals(finished.get().id()));
      // An outside observer, such as the witness, loses contact with an isolated site.
      boolean leftIsolatedSite =
          evidence
              .pool(formerSite)
              .map(pool -> pool.hasAlert(NetworkAlert.Kind.ISOLATED))
              .orElse(seen.filter(SwitchoverEntry::automatic).isPresent());
      return new Cause(
          Kind.SWITCHOVER,
          seen.map(SwitchoverEntry::reason).orElse(description),
          Optional.of(seen.map(SwitchoverEntry::requestedBy).orElse("an operator")),
          addressFailed,
          leftIsolatedSite);
    }
    if (steppedDown) {
      Optional<String> requestedBy =
          evidence
              .findServer(target)
              .map(
                  server ->
                      server.type() == ServerType.PRIMARY
                          ? "an operator or the failback policy"
                          : "an operator");
      return new Cause(Kind.STEP_DOWN, description, requestedBy, addressFailed, false);
    }
    return new Cause(Kind.FAILURE, description, Optional.empty(), addressFailed, false);
  }

  /** Without an observed fault, uses the former ACTIVE site's own reason for being ineligible. */
  private String describeFailure(ServiceEvidence evidence, SiteId formerSite) {
    if (!faultDescription.isEmpty()) {
      return faultDescription;
    }
    return evidence
        .snapshot()
        .lastKnownPool(formerSite, evidence.name())
        .filter(
            pool -> !pool.eligible() && !evidence.entry().holder().equals(Optional.of(formerSite)))
        .map(pool -> formerSite + " reports: " + pool.reason())
        .orElse("");
  }
}
