package dev.mpp.core.diagnosis;

import dev.mpp.core.model.BinlogProblem;
import dev.mpp.core.model.CommitDelay;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ReplicationIntegrity;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.Optional;

/**
 * Decides which fault explains a server's condition. A server has at most one fault: the first that
 * {@link #diagnose} finds. {@link ServerFaults} supplies the wording and the remedy.
 */
public final class ServerDiagnosis {
  private final ServerView view;
  private final ServerFaults faults;

  private ServerDiagnosis(ServerView view, ServerFaults faults) {
    this.view = view;
    this.faults = faults;
  }

  /**
   * Returns the most important fault of a server.
   *
   * @param displayName how the fault's description names the server
   */
  public static Optional<Fault> findFault(SiteId site, ServerView server, String displayName) {
    return new ServerDiagnosis(server, new ServerFaults(site, server, displayName)).diagnose();
  }

  /** Returns the most important fault of a server, for a caller that shows no description. */
  public static Optional<Fault> findFault(SiteId site, ServerView server) {
    return findFault(site, server, "");
  }

  /** Returns whether a failed server responds again and shows no other fault. */
  public static boolean isOnlyRecovering(SiteId site, ServerView server) {
    return server.state().isFailed()
        && findFault(site, server)
            .filter(fault -> fault.code() == FaultCode.RECOVERING)
            .isPresent();
  }

  private Optional<Fault> diagnose() {
    // Polls report missing privileges only if read_only is off.
    if (view.isForcedFailed()
        && view.pollFailure().equals(Optional.of(PollFailure.MISSING_PRIVILEGES))) {
      return Optional.of(faults.cannotBeFenced());
    }
    // A member blocks the cluster's commits even if an operator has taken it out of service.
    if (view.galeraAssessment().bottleneck()) {
      return Optional.of(faults.stallsCluster(view.galera().orElseThrow().progress()));
    }
    if (needsReseedAfterRevert()) {
      return faults.ofRisk(ConsistencyRisk.REVERT_MISMATCH, view.facts().orElseThrow().integrity());
    }
    if (view.isForcedFailed()) {
      return Optional.of(faults.forcedFailed());
    }
    if (view.isServingUnpolled()) {
      return Optional.of(faults.servingUnpolled());
    }
    if (view.galera().isPresent()) {
      return diagnoseClusterMember(view.galera().get())
          .or(() -> view.facts().flatMap(this::diagnoseDespiteSuccessfulPoll));
    }
    return view.pollFailure()
        .filter(this::isFault)
        .map(faults::ofPollFailure)
        .or(() -> view.facts().flatMap(this::diagnoseReportedCause))
        .or(this::diagnoseState)
        .or(() -> view.facts().flatMap(this::diagnoseServerInService));
  }

  /** No other remedy helps such a server, unless it is down or its reseed has begun. */
  private boolean needsReseedAfterRevert() {
    return view.state() != ServerState.ACTIVE
        && view.pollFailure().isEmpty()
        && view.holdPurpose().isEmpty()
        && view.facts()
            .filter(facts -> facts.integrity().risks().containsKey(ConsistencyRisk.REVERT_MISMATCH))
            .isPresent();
  }

  /** A server that refuses connections is down, whether or not its polls are critical yet. */
  private boolean isFault(PollFailure failure) {
    return isFailing()
        || failure == PollFailure.APPLIER_BUSY
        || (view.isInService() && failure.indicatesServerDown());
  }

  private boolean isFailing() {
    return view.state().isFailed() || view.measured().isAtLeastAsBadAs(HealthLevel.OK_CRITICAL);
  }

  /** Finds a cause that the server reports itself, which is more precise than its state. */
  private Optional<Fault> diagnoseReportedCause(ServerFacts facts) {
    if (facts.vitals().offlineMode()) {
      return Optional.of(faults.ofPollFailure(PollFailure.OFFLINE_MODE));
    }
    ReplicationIntegrity integrity = facts.integrity();
    if (integrity.hasUnloggedWrites() && view.cause().kind() == HealthCause.Kind.REJOIN_REQUIRED) {
      return Optional.of(faults.hasUnloggedRows(integrity));
    }
    if (integrity.isBinlogOff()) {
      return Optional.of(faults.ofBinlogProblem(integrity.binlogProblem().orElseThrow()));
    }
    if (isFailing() && view.state() != ServerState.FAILED_ONLINE) {
      if (facts.commitProbe().isStalledOrFailed()) {
        return diagnoseActive(facts);
      }
      if (!facts.vitals().unwritableReason().isEmpty()) {
        return diagnoseStandby(facts);
      }
    }
    return findApplierError(facts)
        .map(error -> faults.ofCause(HealthCause.Kind.OTHER.withDetail(error)));
  }

  /**
   * Returns the error of an applier that has stopped on a server which otherwise seems healthy.
   * Without a source a server counts as healthy, even if it cannot apply what it has acknowledged.
   */
  private Optional<String> findApplierError(ServerFacts facts) {
    if (view.state() == ServerState.ACTIVE
        || view.consecutiveFailures() > 0
        || !view.cause().equals(HealthCause.NONE)) {
      return Optional.empty();
    }
    return facts
        .replication()
        .filter(replication -> !facts.executed().contains(replication.received()))
        .filter(replication -> !replication.applierRunning())
        .map(ReplicationStatus::error)
        .filter(error -> !error.isEmpty());
  }

  /** Explains a failed state, a failed promotion, or critical polls of the ACTIVE server. */
  private Optional<Fault> diagnoseState() {
    boolean hasNoCause = view.cause().equals(HealthCause.NONE);
    if (view.state().isFailed()
        && view.consecutiveFailures() == 0
        && (view.hasFailedPromotion() || hasNoCause)) {
      return Optional.of(diagnoseRisks().orElseGet(faults::respondsAgain));
    }
    // A server that is back keeps this state for a few polls, during which its replication may
    // fail.
    if (view.state() == ServerState.FAILED_OFFLINE && hasNoCause) {
      return Optional.of(faults.down());
    }
    if (view.state().isFailed() || view.hasFailedPromotion()) {
      return Optional.of(faults.ofCause(view.cause()));
    }
    return view.state() == ServerState.ACTIVE && isFailing()
        ? Optional.of(faults.unresponsive())
        : Optional.empty();
  }

  private Optional<Fault> diagnoseServerInService(ServerFacts facts) {
    // Existing sessions keep working and hide a login problem.
    String loginProblem = facts.vitals().login().problem();
    if (facts.vitals().login().refused()) {
      return Optional.of(faults.of(FaultCode.LOGIN_REFUSED, loginProblem));
    }
    return (view.state() == ServerState.ACTIVE ? diagnoseActive(facts) : diagnoseStandby(facts))
        .or(() -> diagnoseDespiteSuccessfulPoll(facts))
        .or(
            () ->
                loginProblem.isEmpty()
                    ? Optional.empty()
                    : Optional.of(faults.needsAttention(loginProblem)));
  }

  /** Finds problems that affect clients or replicas, but not MPP's established sessions. */
  private Optional<Fault> diagnoseDespiteSuccessfulPoll(ServerFacts facts) {
    if (facts.vitals().isAtConnectionLimit()) {
      return Optional.of(faults.ofPollFailure(PollFailure.TOO_MANY_CONNECTIONS));
    }
    return facts
        .integrity()
        .binlogProblem()
        .filter(
            problem ->
                view.state() == ServerState.ACTIVE && problem.kind() == BinlogProblem.Kind.FILTERED)
        .map(faults::ofBinlogProblem);
  }

  /** Diagnoses a Galera member that answered its last poll. */
  private Optional<Fault> diagnoseClusterMember(GaleraStatus status) {
    if (status.assessment().outdated()) {
      return Optional.of(faults.of(FaultCode.CLUSTER_OUTDATED, view.message()));
    }
    if (!status.isEnabled() || view.isOutsideCluster()) {
      return Optional.of(faults.of(FaultCode.CLUSTER_MISMATCH, view.message()));
    }
    if (!status.primary()) {
      return Optional.of(faults.of(FaultCode.CLUSTER_NOT_PRIMARY, status.describeState()));
    }
    if (!status.isUsable() || status.isDonor()) {
      return Optional.of(faults.of(FaultCode.CLUSTER_NOT_SYNCED, status.describeState()));
    }
    if (status.asyncReplica()) {
      return Optional.of(faults.replicatesIntoCluster());
    }
    return view.state().isFailed()
        ? Optional.of(faults.awaitsManualRecovery(view.message()))
        : Optional.empty();
  }

  private Optional<Fault> diagnoseActive(ServerFacts facts) {
    CommitProbe probe = facts.commitProbe();
    String lockQueue = facts.vitals().activity().lockQueue();
    if (probe.outcome() == CommitProbe.Outcome.DONE && probe.delay() == CommitDelay.SLOW) {
      return Optional.of(faults.of(FaultCode.COMMITS_SLOW, probe.detail()));
    }
    return switch (probe.outcome()) {
      case STALLED, FAILED -> Optional.of(faults.cannotCommit(probe, lockQueue));
      case WAITS_FOR_REPLICA -> Optional.of(faults.of(FaultCode.WAITING_FOR_ACK, ""));
      case UNKNOWN, DONE -> {
        if (view.isActiveWithoutDeadMan()) {
          yield Optional.of(faults.lacksDeadManSwitch());
        }
        if (!lockQueue.isEmpty()) {
          yield Optional.of(faults.of(FaultCode.SESSIONS_BLOCKED, lockQueue));
        }
        yield probe.isPreventedByLock()
            ? Optional.of(faults.of(FaultCode.COMMITS_UNTESTED, probe.detail()))
            : Optional.empty();
      }
    };
  }

  private Optional<Fault> diagnoseStandby(ServerFacts facts) {
    if (!facts.vitals().unwritableReason().isEmpty()) {
      return Optional.of(faults.of(FaultCode.CANNOT_PROMOTE, facts.vitals().unwritableReason()));
    }
    // The facts of a server that is being checked again may predate a repair.
    if (view.state() == ServerState.UNKNOWN && view.consecutiveFailures() >= 0) {
      return Optional.of(faults.beingChecked());
    }
    return diagnoseRisks();
  }

  private Optional<Fault> diagnoseRisks() {
    return view.facts().map(ServerFacts::integrity).stream()
        .flatMap(
            integrity ->
                integrity.risks().keySet().stream()
                    .flatMap(risk -> faults.ofRisk(risk, integrity).stream()))
        .findFirst();
  }
}
