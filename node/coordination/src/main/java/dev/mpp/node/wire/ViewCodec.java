package dev.mpp.node.wire;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.CheckResult;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import dev.mpp.core.model.AckWaits;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.BinlogProblem;
import dev.mpp.core.model.CheckpointClass;
import dev.mpp.core.model.CommandContext;
import dev.mpp.core.model.CommitAudit;
import dev.mpp.core.model.CommitDelay;
import dev.mpp.core.model.CommitPacing;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.ErrantInspection;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.FailsafeState;
import dev.mpp.core.model.FailsafeStatus;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.GtidGap;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.LoginProbeResult;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ReplicationIntegrity;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerActivity;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.CheckpointView;
import dev.mpp.core.model.SiteView.LeaseStoreReplicaView;
import dev.mpp.core.model.SiteView.LinkView;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.model.Transactions;
import dev.mpp.core.model.Vitals;
import dev.mpp.core.model.XaCompletion;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.readiness.ServerProfile.Kind;
import dev.mpp.proto.v1.ApplyBacklogState;
import dev.mpp.proto.v1.BinlogProblemKind;
import dev.mpp.proto.v1.CommitOutcome;
import dev.mpp.proto.v1.CommitProtection;
import dev.mpp.proto.v1.ConsistencyRiskKind;
import dev.mpp.proto.v1.InspectionFinding;
import dev.mpp.proto.v1.LossVerdict;
import dev.mpp.proto.v1.NetworkAlertKind;
import dev.mpp.proto.v1.PromotionBlockerKind;
import dev.mpp.proto.v1.ReplacementBasis;
import dev.mpp.proto.v1.ReplicationErrorKind;
import dev.mpp.proto.v1.ServerProfileSection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Converts site views and server profiles to and from protobuf. GTID sets are sent as text, so an
 * empty set of either flavor decodes as the empty MariaDB set, which is a subset of every set.
 */
public final class ViewCodec {
  static final WireEnum<HealthLevel, dev.mpp.proto.v1.HealthLevel> HEALTH =
      new WireEnum<>(HealthLevel.FAIL, dev.mpp.proto.v1.HealthLevel.HEALTH_LEVEL_UNSPECIFIED);
  private static final WireEnum<ApplyBacklog.State, ApplyBacklogState> BACKLOG_STATE =
      new WireEnum<>(
          ApplyBacklog.State.UNREPORTED, ApplyBacklogState.APPLY_BACKLOG_STATE_UNSPECIFIED);
  private static final WireEnum<ServerState, dev.mpp.proto.v1.ServerState> STATE =
      new WireEnum<>(ServerState.UNKNOWN, dev.mpp.proto.v1.ServerState.SERVER_STATE_UNSPECIFIED);
  private static final WireEnum<ServerType, dev.mpp.proto.v1.ServerType> TYPE =
      new WireEnum<>(ServerType.SECONDARY, dev.mpp.proto.v1.ServerType.SERVER_TYPE_UNSPECIFIED);
  private static final WireEnum<Severity, dev.mpp.proto.v1.Severity> SEVERITY =
      new WireEnum<>(Severity.NOTICE, dev.mpp.proto.v1.Severity.SEVERITY_UNSPECIFIED);
  private static final WireEnum<Reach, dev.mpp.proto.v1.Reach> REACH =
      new WireEnum<>(Reach.NONE, dev.mpp.proto.v1.Reach.REACH_UNSPECIFIED);
  private static final WireEnum<CheckpointClass, dev.mpp.proto.v1.CheckpointClass> CLASS =
      new WireEnum<>(
          CheckpointClass.INTERNAL, dev.mpp.proto.v1.CheckpointClass.CHECKPOINT_CLASS_UNSPECIFIED);
  private static final WireEnum<PromotionBlocker.Kind, PromotionBlockerKind> BLOCKER_KIND =
      new WireEnum<>(
          PromotionBlocker.Kind.OTHER, PromotionBlockerKind.PROMOTION_BLOCKER_KIND_UNSPECIFIED);
  private static final WireEnum<NetworkAlert.Kind, NetworkAlertKind> ALERT =
      new WireEnum<>(NetworkAlert.Kind.OTHER, NetworkAlertKind.NETWORK_ALERT_KIND_UNSPECIFIED);

  private static final WireEnum<HealthCause.Kind, dev.mpp.proto.v1.HealthCause> CAUSE =
      new WireEnum<>(HealthCause.Kind.OTHER, dev.mpp.proto.v1.HealthCause.HEALTH_CAUSE_UNSPECIFIED);
  private static final WireEnum<CommitProbe.Outcome, CommitOutcome> COMMITS =
      new WireEnum<>(CommitProbe.Outcome.UNKNOWN, CommitOutcome.COMMIT_OUTCOME_UNSPECIFIED);
  private static final WireEnum<CommitDelay, dev.mpp.proto.v1.CommitDelay> COMMIT_DELAYS =
      new WireEnum<>(CommitDelay.UNKNOWN, dev.mpp.proto.v1.CommitDelay.COMMIT_DELAY_UNSPECIFIED);

  private static final WireEnum<LossReport.Verdict, LossVerdict> LOSS =
      new WireEnum<>(LossReport.Verdict.UNKNOWN, LossVerdict.LOSS_VERDICT_UNSPECIFIED);

  private static final WireEnum<ErrantInspection.Finding, InspectionFinding> INSPECTION =
      new WireEnum<>(
          ErrantInspection.Finding.UNREADABLE, InspectionFinding.INSPECTION_FINDING_UNSPECIFIED);

  private static final WireEnum<CommitAudit.Protection, CommitProtection> PROTECTION =
      new WireEnum<>(CommitAudit.Protection.BROKEN, CommitProtection.COMMIT_PROTECTION_UNSPECIFIED);

  private static final WireEnum<LossEvidence.Basis, ReplacementBasis> BASIS =
      new WireEnum<>(
          LossEvidence.Basis.NOT_IN_SYNC, ReplacementBasis.REPLACEMENT_BASIS_UNSPECIFIED);
  private static final WireEnum<HoldPurpose, dev.mpp.proto.v1.HoldPurpose> HOLD_PURPOSE =
      new WireEnum<>(HoldPurpose.ADD, dev.mpp.proto.v1.HoldPurpose.HOLD_PURPOSE_UNSPECIFIED);
  private static final WireEnum<ReplicationStatus.ErrorKind, ReplicationErrorKind>
      REPLICATION_ERROR =
          new WireEnum<>(
              ReplicationStatus.ErrorKind.OTHER,
              ReplicationErrorKind.REPLICATION_ERROR_KIND_UNSPECIFIED);

  private static final WireEnum<ConsistencyRisk, ConsistencyRiskKind> RISK =
      new WireEnum<>(ConsistencyRisk.OTHER, ConsistencyRiskKind.CONSISTENCY_RISK_KIND_UNSPECIFIED);
  private static final WireEnum<BinlogProblem.Kind, BinlogProblemKind> BINLOG_PROBLEM =
      new WireEnum<>(BinlogProblem.Kind.OTHER, BinlogProblemKind.BINLOG_PROBLEM_KIND_UNSPECIFIED);
  private static final WireEnum<FailsafeState, dev.mpp.proto.v1.FailsafeState> FAILSAFE_STATE =
      new WireEnum<>(FailsafeState.NONE, dev.mpp.proto.v1.FailsafeState.FAILSAFE_STATE_UNSPECIFIED);
  private static final WireEnum<CheckResult, dev.mpp.proto.v1.CheckResult> CHECK_RESULT =
      new WireEnum<>(
          CheckResult.NOT_CHECKED, dev.mpp.proto.v1.CheckResult.CHECK_RESULT_UNSPECIFIED);

  private ViewCodec() {}

  public static dev.mpp.proto.v1.SiteView encode(SiteView view) {
    return encode(view, ViewCodec::encode);
  }

  static dev.mpp.proto.v1.SiteView encode(
      SiteView view, Function<PoolView, dev.mpp.proto.v1.PoolView> poolEncoder) {
    var builder =
        dev.mpp.proto.v1.SiteView.newBuilder()
            .setSite(view.site().name())
            .setIncarnation(view.incarnation())
            .setSequence(view.sequence())
            .setWitness(view.witness())
            .setVersion(view.version())
            .setConfigHash(view.configHash())
            .setReach(REACH.encode(view.reach()))
            .setInstance(view.instance())
            .setPassive(view.passive())
            .setConfigFile(view.configFile());

    for (CheckpointView checkpoint : view.checkpoints()) {
      builder
          .addCheckpointsBuilder()
          .setSpec(checkpoint.spec())
          .setKind(CLASS.encode(checkpoint.kind()))
          .setConsecutiveFailures(checkpoint.consecutiveFailures())
          .setConsecutiveSuccesses(checkpoint.successes())
          .setSuccessAgeMillis(checkpoint.successAgeMillis())
          .setStatus(encode(checkpoint.status()))
          .setLastWallMillis(checkpoint.lastWallMillis())
          .setMessage(checkpoint.message());
    }
    view.pools().forEach(pool -> builder.addPools(poolEncoder.apply(pool)));
    TrafficCodec.encode(view.traffic(), builder);
    for (NodeFault problem : view.problems()) {
      builder
          .addProblemsBuilder()
          .setCode(problem.code().externalName())
          .setSummary(problem.summary())
          .setService(problem.service().map(ServiceName::name).orElse(""));
    }
    for (LinkView l : view.links()) {
      var link = builder.addLinksBuilder().setPeer(l.peer().name()).setUp(l.up());
      link.setRttMicros(l.rttMicros()).setAgeMillis(l.ageMillis());
      link.setSeenViewIncarnation(l.afterView().incarnation())
          .setSeenViewSequence(l.afterView().sequence());
      l.handshakeFailure()
          .ifPresent(
              f ->
                  link.setHandshakeProblem(f.describe()).setHandshakeRemedy(f.remedy().toString()));
    }
    view.roles()
        .forEach(r -> builder.addRolesBuilder().setService(r.service().name()).setEpoch(r.epoch()));
    if (view.leaseStore().orElse(null)
        instanceof
        LeaseStoreReplicaView(
            String leader,
            long index,
            long stalenessMillis,
            String votingProblem)) {
      builder
          .getLeaseStoreBuilder()
          .setLeader(leader)
          .setAppliedIndex(index)
          .setStalenessMillis(stalenessMillis)
          .setVotingProblem(votingProblem);
    }
    return builder.build();
  }

  /**
   * @throws IllegalArgumentException if a name, an address or a GTID set is malformed
   */
  public static SiteView decode(dev.mpp.proto.v1.SiteView view) {
    return decode(view, ViewCodec::decode);
  }

  static SiteView decode(
      dev.mpp.proto.v1.SiteView view, Function<dev.mpp.proto.v1.PoolView, PoolView> poolDecoder) {
    var r = view.getLeaseStore();
    LeaseStoreReplicaView replica =
        new LeaseStoreReplicaView(
            r.getLeader(), r.getAppliedIndex(), r.getStalenessMillis(), r.getVotingProblem());
    return new SiteView(
        new SiteId(view.getSite()),
        view.getIncarnation(),
        view.getSequence(),
        view.getWitness(),
        view.getVersion(),
        view.getConfigHash(),
        REACH.decode(view.getReach()),
        view.getCheckpointsList().stream().map(ViewCodec::decode).toList(),
        view.getPoolsList().stream().map(poolDecoder).toList(),
        view.getLinksList().stream().map(ViewCodec::decode).toList(),
        view.getRolesList().stream()
            .map(o -> new SiteView.RoleView(new ServiceName(o.getService()), o.getEpoch()))
            .toList(),
        view.hasLeaseStore() ? Optional.of(replica) : Optional.empty(),
        view.getInstance(),
        view.getPassive(),
        TrafficCodec.decode(view),
        view.getProblemsList().stream().map(ViewCodec::decode).toList(),
        view.getConfigFile());
  }

  private static NodeFault decode(dev.mpp.proto.v1.NodeFault problem) {
    return new NodeFault(
        // A newer version may report a code that this version does not know.
        FaultCode.fromExternalName(problem.getCode()).orElse(FaultCode.NEEDS_ATTENTION),
        problem.getSummary(),
        Optional.of(problem.getService()).filter(name -> !name.isEmpty()).map(ServiceName::new));
  }

  private static dev.mpp.proto.v1.PromotionBlocker encode(PromotionBlocker blocker) {
    var builder = encode(blocker, CommandContext.NONE).toBuilder();
    ProblemCodec.encode(blocker.problem()).ifPresent(builder::setParts);
    return builder.build();
  }

  /** Encodes a blocker for an operator, with a remedy that is ready to print. */
  public static dev.mpp.proto.v1.PromotionBlocker encode(
      PromotionBlocker blocker, CommandContext context) {
    return dev.mpp.proto.v1.PromotionBlocker.newBuilder()
        .setKind(BLOCKER_KIND.encode(blocker.kind()))
        .setDescription(blocker.description())
        .setRemedy(context.toLine(blocker.remedy()))
        .setServer(blocker.server().map(ServerAddress::toString).orElse(""))
        .build();
  }

  private static PromotionBlocker decode(dev.mpp.proto.v1.PromotionBlocker blocker) {
    PromotionBlocker.Kind kind = BLOCKER_KIND.decode(blocker.getKind());
    return new PromotionBlocker(
        kind,
        ProblemCodec.decode(
            kind.code(), blocker.getDescription(), blocker.getRemedy(), blocker.getParts()),
        blocker.getServer().isEmpty()
            ? Optional.empty()
            : Optional.of(ServerAddress.parse(blocker.getServer())));
  }

  private static NetworkAlert decode(dev.mpp.proto.v1.NetworkAlert alert) {
    NetworkAlert.Kind kind = ALERT.decode(alert.getKind());
    return new NetworkAlert(
        kind,
        ProblemCodec.decode(kind.code(), alert.getDetail(), alert.getRemedy(), alert.getParts()));
  }

  private static CheckpointView decode(dev.mpp.proto.v1.CheckpointView checkpoint) {
    return new CheckpointView(
        checkpoint.getSpec(),
        CLASS.decode(checkpoint.getKind()),
        checkpoint.getConsecutiveFailures(),
        HEALTH.decode(checkpoint.getStatus()),
        checkpoint.getLastWallMillis(),
        checkpoint.getMessage(),
        checkpoint.getConsecutiveSuccesses(),
        checkpoint.getSuccessAgeMillis());
  }

  static dev.mpp.proto.v1.PoolView encode(PoolView pool) {
    var builder =
        dev.mpp.proto.v1.PoolView.newBuilder()
            .setService(pool.service().name())
            .setName(pool.name())
            .setStatus(encode(pool.status()))
            .setEligible(pool.eligible())
            .setReason(pool.reason())
            .setCandidateProgress(pool.progress())
            .setSwitchoverPhase(pool.phase().code());
    pool.failoverPhase().ifPresent(phase -> builder.setFailoverPhase(phase.code()));
    pool.candidatePosition()
        .ifPresent(
            position ->
                builder
                    .setCandidateGtids(position.toString())
                    .addAllCandidateGtidGaps(encodeGaps(position)));
    pool.servers().forEach(server -> builder.addServers(encode(server)));
    pool.blockers().forEach(blocker -> builder.addBlockers(encode(blocker)));
    for (NetworkAlert alert : pool.alerts()) {
      var encoded =
          builder
              .addAlertsBuilder()
              .setKind(ALERT.encode(alert.kind()))
              .setDetail(alert.problem().describe())
              .setRemedy(alert.problem().remedy().toString());
      ProblemCodec.encode(alert.problem()).ifPresent(encoded::setParts);
    }

    pool.cluster().map(ClusterCodec::encode).ifPresent(builder::setCluster);
    pool.losses().audits().forEach(audit -> builder.addCommitAudits(encode(audit)));
    pool.losses().reports().forEach(report -> builder.addLossReports(encode(report)));
    pool.losses().replacements().forEach(item -> builder.addReplacements(encode(item)));
    pool.losses().inspections().forEach(item -> builder.addInspections(encode(item)));
    pool.losses().reverts().forEach(revert -> builder.addReverts(encode(revert)));
    pool.losses().xaCompletions().forEach(item -> builder.addXaCompletions(encode(item)));
    pool.stoppedReplicas().forEach(replica -> builder.addStoppedReplicas(replica.toString()));
    builder.setFailsafe(FAILSAFE_STATE.encode(pool.failsafe()));
    SiteView.SemiSyncAssignment assignment = pool.assignment().orElse(null);
    if (assignment != null) {
      builder
          .getSemiSyncAssignmentBuilder()
          .setServer(assignment.server().toString())
          .setSendAcks(assignment.acknowledges())
          .setSeenViewIncarnation(assignment.afterView().incarnation())
          .setSeenViewSequence(assignment.afterView().sequence())
          .setTimeoutMillis((int) (assignment.budgetNanos() / 1_000_000));
    }
    return builder.build();
  }

  static PoolView decode(dev.mpp.proto.v1.PoolView pool) {
    return new PoolView(
        new ServiceName(pool.getService()),
        pool.getName(),
        HEALTH.decode(pool.getStatus()),
        pool.getEligible(),
        pool.getReason(),
        pool.hasCandidateGtids()
            ? Optional.of(decodeGtids(pool.getCandidateGtids(), pool.getCandidateGtidGapsList()))
            : Optional.empty(),
        pool.getCandidateProgress(),
        pool.getServersList().stream().map(ViewCodec::decode).toList(),
        SwitchoverPhase.of(pool.getSwitchoverPhase()),
        pool.getBlockersList().stream().map(ViewCodec::decode).toList(),
        pool.hasSemiSyncAssignment()
            ? Optional.of(decode(pool.getSemiSyncAssignment()))
            : Optional.empty(),
        pool.getAlertsList().stream().map(ViewCodec::decode).toList(),
        new LossEvidence(
            pool.getCommitAuditsList().stream().map(ViewCodec::decode).toList(),
            pool.getReplacementsList().stream().map(ViewCodec::decode).toList(),
            pool.getLossReportsList().stream().map(ViewCodec::decode).toList(),
            pool.getInspectionsList().stream().map(ViewCodec::decode).toList(),
            pool.getRevertsList().stream().map(ViewCodec::decode).toList(),
            pool.getXaCompletionsList().stream().map(ViewCodec::decode).toList()),
        FailoverPhase.of(pool.getFailoverPhase()),
        pool.hasCluster() ? Optional.of(ClusterCodec.decode(pool.getCluster())) : Optional.empty(),
        pool.getStoppedReplicasList().stream().map(ServerAddress::parse).toList(),
        FAILSAFE_STATE.decode(pool.getFailsafe()));
  }

  static dev.mpp.proto.v1.CommitAudit encode(CommitAudit audit) {
    var builder =
        dev.mpp.proto.v1.CommitAudit.newBuilder()
            .setServer(audit.server().toString())
            .setUnprotected(audit.unprotected().toString())
            .addAllUnprotectedGaps(encodeGaps(audit.unprotected()))
            .setReleasedCommits(audit.releasedCommits())
            .setLastInterval(PROTECTION.encode(audit.lastInterval()));
    audit
        .conclusion()
        .ifPresent(
            end ->
                builder
                    .setFinalPosition(end.position().toString())
                    .addAllFinalPositionGaps(encodeGaps(end.position()))
                    .setConclusion(PROTECTION.encode(end.protection())));
    return builder.build();
  }

  static CommitAudit decode(dev.mpp.proto.v1.CommitAudit audit) {
    var open =
        new CommitAudit(
            ServerAddress.parse(audit.getServer()),
            decodeGtids(audit.getUnprotected(), audit.getUnprotectedGapsList()),
            audit.getReleasedCommits(),
            PROTECTION.decode(audit.getLastInterval()),
            Optional.empty());
    return audit.hasFinalPosition()
        ? open.conclude(
            decodeGtids(audit.getFinalPosition(), audit.getFinalPositionGapsList()),
            PROTECTION.decode(audit.getConclusion()))
        : open;
  }

  static dev.mpp.proto.v1.Replacement encode(LossEvidence.Replacement replacement) {
    return dev.mpp.proto.v1.Replacement.newBuilder()
        .setFormer(replacement.former().toString())
        .setSuccessor(replacement.successor().toString())
        .setBasis(BASIS.encode(replacement.basis()))
        .build();
  }

  static LossEvidence.Replacement decode(dev.mpp.proto.v1.Replacement replacement) {
    return new LossEvidence.Replacement(
        ServerAddress.parse(replacement.getFormer()),
        ServerAddress.parse(replacement.getSuccessor()),
        BASIS.decode(replacement.getBasis()));
  }

  static dev.mpp.proto.v1.AutomaticRevert encode(LossEvidence.Revert revert) {
    return dev.mpp.proto.v1.AutomaticRevert.newBuilder()
        .setServer(revert.server().toString())
        .setErrant(revert.errant().gtids())
        .setErrantCount(revert.errant().count())
        .setFile(revert.file())
        .setWallMillis(revert.wallMillis())
        .build();
  }

  static LossEvidence.Revert decode(dev.mpp.proto.v1.AutomaticRevert revert) {
    return new LossEvidence.Revert(
        ServerAddress.parse(revert.getServer()),
        new Transactions(revert.getErrant(), revert.getErrantCount()),
        revert.getFile(),
        revert.getWallMillis());
  }

  static dev.mpp.proto.v1.ErrantInspection encode(ErrantInspection inspection) {
    return dev.mpp.proto.v1.ErrantInspection.newBuilder()
        .setServer(inspection.server().toString())
        .setPosition(inspection.position().toString())
        .addAllPositionGaps(encodeGaps(inspection.position()))
        .setCommits(inspection.commits().toString())
        .addAllCommitsGaps(encodeGaps(inspection.commits()))
        .setFinding(INSPECTION.encode(inspection.finding()))
        .build();
  }

  static ErrantInspection decode(dev.mpp.proto.v1.ErrantInspection inspection) {
    return new ErrantInspection(
        ServerAddress.parse(inspection.getServer()),
        decodeGtids(inspection.getPosition(), inspection.getPositionGapsList()),
        decodeGtids(inspection.getCommits(), inspection.getCommitsGapsList()),
        INSPECTION.decode(inspection.getFinding()));
  }

  private static dev.mpp.proto.v1.XaCompletion encode(XaCompletion completion) {
    return dev.mpp.proto.v1.XaCompletion.newBuilder()
        .setServer(completion.server().toString())
        .setGtid(completion.gtid())
        .setPrepareGtid(completion.prepareGtid())
        .setCommit(completion.isCommit())
        .setRepaired(completion.isRepaired())
        .build();
  }

  private static XaCompletion decode(dev.mpp.proto.v1.XaCompletion completion) {
    return new XaCompletion(
        ServerAddress.parse(completion.getServer()),
        completion.getGtid(),
        completion.getPrepareGtid(),
        completion.getCommit(),
        completion.getRepaired());
  }

  static dev.mpp.proto.v1.LossReport encode(LossReport report) {
    return dev.mpp.proto.v1.LossReport.newBuilder()
        .setServer(report.server().toString())
        .setPosition(report.position().toString())
        .addAllPositionGaps(encodeGaps(report.position()))
        .setErrant(report.errant().gtids())
        .setErrantCount(report.errant().count())
        .setVerdict(LOSS.encode(report.verdict()))
        .build();
  }

  static LossReport decode(dev.mpp.proto.v1.LossReport report) {
    return new LossReport(
        ServerAddress.parse(report.getServer()),
        decodeGtids(report.getPosition(), report.getPositionGapsList()),
        new Transactions(report.getErrant(), report.getErrantCount()),
        LOSS.decode(report.getVerdict()));
  }

  private static SiteView.SemiSyncAssignment decode(
      dev.mpp.proto.v1.SemiSyncAssignment assignment) {
    return new SiteView.SemiSyncAssignment(
        ServerAddress.parse(assignment.getServer()),
        assignment.getSendAcks(),
        new SiteView.ViewId(assignment.getSeenViewIncarnation(), assignment.getSeenViewSequence()),
        assignment.getTimeoutMillis() * 1_000_000L);
  }

  private static dev.mpp.proto.v1.ServerView encode(ServerView server) {
    var builder =
        dev.mpp.proto.v1.ServerView.newBuilder()
            .setHost(server.address().host())
            .setPort(server.address().port())
            .setType(TYPE.encode(server.type()))
            .setConsecutiveFailures(server.consecutiveFailures())
            .setStatus(encode(server.status()))
            .setState(encode(server.state()))
            .setMessage(server.message())
            .setLastWallMillis(server.lastWallMillis())
            .setSkippedPolls(server.skippedPolls())
            .setMeasuredStatus(encode(server.measured()));
    server.override().ifPresent(o -> builder.setOverride(encode(o)));
    server.facts().ifPresent(facts -> builder.setFacts(encode(facts)));
    server.pollFailure().ifPresent(t -> builder.setPollFailure(t.code()));
    builder.setCause(CAUSE.encode(server.cause().kind())).setCauseDetail(server.cause().detail());
    builder
        .setSeenViewIncarnation(server.afterView().incarnation())
        .setSeenViewSequence(server.afterView().sequence())
        .setAdmitted(server.admitted())
        .setAssessed(server.blockers().isPresent());
    server.blockers().orElse(List.of()).forEach(blocker -> builder.addBlockers(encode(blocker)));
    if (!server.backlog().equals(ApplyBacklog.UNREPORTED)) {
      builder.setBacklog(encode(server.backlog()));
    }
    return builder.build();
  }

  private static ServerView decode(dev.mpp.proto.v1.ServerView server) {
    return new ServerView(
        new ServerAddress(server.getHost(), server.getPort()),
        TYPE.decode(server.getType()),
        server.getConsecutiveFailures(),
        HEALTH.decode(server.getStatus()),
        HEALTH.decode(server.getMeasuredStatus()),
        STATE.decode(server.getState()),
        server.getMessage(),
        server.getLastWallMillis(),
        server.getSkippedPolls(),
        server.hasFacts() ? Optional.of(decode(server.getFacts())) : Optional.empty(),
        server.hasOverride() ? Optional.of(decode(server.getOverride())) : Optional.empty(),
        PollFailure.of(server.getPollFailure()),
        CAUSE.decode(server.getCause()).withDetail(server.getCauseDetail()),
        new SiteView.ViewId(server.getSeenViewIncarnation(), server.getSeenViewSequence()),
        decode(server.getBacklog()),
        server.getAdmitted(),
        server.getAssessed()
            ? Optional.of(server.getBlockersList().stream().map(ViewCodec::decode).toList())
            : Optional.empty());
  }

  private static dev.mpp.proto.v1.ApplyBacklog encode(ApplyBacklog backlog) {
    return dev.mpp.proto.v1.ApplyBacklog.newBuilder()
        .setState(BACKLOG_STATE.encode(backlog.state()))
        .setTransactions(backlog.transactions())
        .setCatchUpMillis(backlog.catchUpMillis())
        .setPersistent(backlog.persistent())
        .setApplyRate(backlog.applyRate())
        .build();
  }

  private static ApplyBacklog decode(dev.mpp.proto.v1.ApplyBacklog backlog) {
    return new ApplyBacklog(
        BACKLOG_STATE.decode(backlog.getState()),
        backlog.getTransactions(),
        backlog.getCatchUpMillis(),
        backlog.getPersistent(),
        backlog.getApplyRate());
  }

  public static dev.mpp.proto.v1.ServerOverride encode(OverrideView o) {
    dev.mpp.proto.v1.ServerOverride.Builder builder =
        dev.mpp.proto.v1.ServerOverride.newBuilder()
            .setSeeding(o.isSeeding())
            .setRequestedBy(o.requestedBy())
            .setReason(o.reason());
    o.settings().state().ifPresent(s -> builder.setState(encode(s)));
    o.settings().status().ifPresent(s -> builder.setStatus(encode(s)));
    o.settings().type().ifPresent(t -> builder.setType(TYPE.encode(t)));
    o.settings().weight().ifPresent(builder::setWeight);
    o.holdPurpose().map(ViewCodec::encode).ifPresent(builder::setHoldPurpose);
    return builder.setUntilWallMillis(o.untilWallMillis()).build();
  }

  /**
   * Decodes an override.
   *
   * @throws IllegalArgumentException if a field is invalid; the message names the field
   */
  public static OverrideView decode(dev.mpp.proto.v1.ServerOverride o) {
    ServerOverride override =
        new ServerOverride(
            STATE.decodeIfSpecified(o.getState()),
            HEALTH.decodeIfSpecified(o.getStatus()),
            TYPE.decodeIfKnown(o.getType()),
            o.hasWeight() ? OptionalInt.of(o.getWeight()) : OptionalInt.empty());
    return new OverrideView(
        override,
        o.getUntilWallMillis(),
        o.getRequestedBy(),
        o.getReason(),
        HOLD_PURPOSE.decodeIfKnown(o.getHoldPurpose()));
  }

  private static dev.mpp.proto.v1.ServerFacts encode(ServerFacts facts) {
    var builder =
        dev.mpp.proto.v1.ServerFacts.newBuilder()
            .setVersion(facts.version())
            .setReadOnly(facts.isReadOnly())
            .setExecutedGtids(facts.executed().toString())
            .setWritableByAdministrators(facts.access() == WriteAccess.ADMINISTRATORS)
            .setDeadManSwitch(facts.deadManWorking())
            .setLoginBlock(facts.loginBlock());

    facts.galera().map(ClusterCodec::encode).ifPresent(builder::setGalera);
    SemiSyncStatus s = facts.semiSync();
    builder
        .getSemiSyncBuilder()
        .setSourceEnabled(s.sourceEnabled())
        .setClients(s.clients())
        .setWaitingSessions(s.waitingSessions())
        .setOperational(s.operational())
        .setReplicaEnabled(s.replicaEnabled())
        .setAsyncFallbacks(s.asyncFallbacks())
        .setUnsafeSettings(s.unsafeSettings())
        .setReleasedCommits(s.releasedCommits())
        .setFailsafeEnabled(facts.failsafe().enabled())
        .setFailsafePermitValid(facts.failsafe().permitValid())
        .setFailsafeSourceHeartbeat(facts.failsafe().sourceHeartbeat())
        .setAckWaitCommits(s.ackWaits().commits())
        .setAckWaitMicros(s.ackWaits().totalMicros())
        .setAcknowledging(s.acknowledging());
    facts
        .deadMan()
        .releasedBeforeFence()
        .ifPresent(builder.getSemiSyncBuilder()::setReleasedBeforeDeadMan);
    Vitals vitals = facts.vitals();
    if (!vitals.equals(Vitals.NONE) || facts.bootTimeSeconds() != 0) {
      builder
          .getVitalsBuilder()
          .setConnections(vitals.connections())
          .setConnectionLimit(vitals.connectionLimit())
          .setCommitOutcome(COMMITS.encode(vitals.commitProbe().outcome()))
          .setCommitMillis(vitals.commitProbe().millis())
          .setCommitDetail(vitals.commitProbe().detail())
          .setDiskFull(vitals.commitProbe().diskFull())
          .setCommitDelay(COMMIT_DELAYS.encode(vitals.commitProbe().delay()))
          .setWriteBlocker(vitals.unwritableReason())
          .setOfflineMode(vitals.offlineMode())
          .setBootTimeSeconds(facts.bootTimeSeconds())
          .setLargeWrite(vitals.activity().largeWrite())
          .setRunningWork(vitals.activity().runningWork())
          .setLockQueue(vitals.activity().lockQueue())
          .setPreparedXa(vitals.activity().preparedXa())
          .setXaCommittedWhileReadOnly(vitals.activity().xaCommittedWhileReadOnly())
          .setPacingDelayMicros(vitals.pacing().delayMicros())
          .setPacingInsufficient(vitals.pacing().insufficient())
          .setPacingError(vitals.pacing().error())
          .setLoginRefused(vitals.login().refused())
          .setLoginProblem(vitals.login().problem());
    }
    ReplicationIntegrity source = facts.integrity();
    if (!source.equals(ReplicationIntegrity.INTACT)) {
      var integrity =
          builder
              .getIntegrityBuilder()
              .setRelayLogId(source.relayLog().toString())
              .putAllNamedChannels(source.namedChannelSources());
      source.binlogProblem().map(ViewCodec::encode).ifPresent(integrity::setBinlogProblem);
      integrity
          .setNonDurableSettings(source.nonDurableSettings())
          .setHarmlessGtids(source.harmlessGtids());
      source
          .unnotifiedServers()
          .forEach(server -> integrity.addUnnotifiedReplicas(server.toString()));
      integrity.addAllConsistencyRisks(encodeRisks(source.risks()));
    }
    ReplicationStatus r = facts.replication().orElse(null);
    if (r != null) {
      builder
          .getReplicationBuilder()
          .setSource(r.source())
          .setIoThreadStarted(r.ioThreadStarted())
          .setIoThreadRunning(r.ioThreadConnected())
          .setSqlThreadRunning(r.applierRunning())
          .setErrorKind(REPLICATION_ERROR.encode(r.errorKind()))
          .setError(r.error())
          .setReceivedGtids(r.received().toString());

      r.lagSeconds().ifPresent(builder.getReplicationBuilder()::setLagSeconds);
    }
    builder.addAllGtidGaps(encodeGaps(facts.executed()));
    return builder.build();
  }

  private static ServerFacts decode(dev.mpp.proto.v1.ServerFacts facts) {
    GtidSet executed = decodeGtids(facts.getExecutedGtids(), facts.getGtidGapsList());
    var semiSync = facts.getSemiSync();
    return new ServerFacts(
        facts.getVersion(),
        facts.getVitals().getBootTimeSeconds(),
        facts.getReadOnly()
            ? WriteAccess.NOBODY
            : facts.getWritableByAdministrators() ? WriteAccess.ADMINISTRATORS : WriteAccess.ALL,
        executed,
        facts.hasReplication() ? Optional.of(decode(facts.getReplication())) : Optional.empty(),
        decode(semiSync),
        new DeadManStatus(
            facts.getDeadManSwitch(),
            semiSync.hasReleasedBeforeDeadMan()
                ? OptionalLong.of(semiSync.getReleasedBeforeDeadMan())
                : OptionalLong.empty()),
        new FailsafeStatus(
            semiSync.getFailsafeEnabled(),
            semiSync.getFailsafePermitValid(),
            semiSync.getFailsafeSourceHeartbeat()),
        facts.getLoginBlock(),
        facts.hasVitals() ? decode(facts.getVitals()) : Vitals.NONE,
        facts.hasIntegrity() ? decode(facts.getIntegrity()) : ReplicationIntegrity.INTACT,
        facts.hasGalera() ? Optional.of(ClusterCodec.decode(facts.getGalera())) : Optional.empty());
  }

  private static ReplicationIntegrity decode(dev.mpp.proto.v1.ReplicationIntegrity integrity) {
    Map<ConsistencyRisk, String> risks = decodeRisks(integrity.getConsistencyRisksList());
    RelayLogId log = RelayLogId.parse(integrity.getRelayLogId());
    var unnotifiedReplicas =
        integrity.getUnnotifiedReplicasList().stream().map(ServerAddress::parse).toList();
    return new ReplicationIntegrity(
        log,
        risks,
        integrity.hasBinlogProblem()
            ? Optional.of(decode(integrity.getBinlogProblem()))
            : Optional.empty(),
        integrity.getNonDurableSettings(),
        integrity.getHarmlessGtids(),
        unnotifiedReplicas,
        integrity.getNamedChannelsMap());
  }

  /** Returns the gaps of a MariaDB position, which its text form omits. */
  static List<String> encodeGaps(GtidSet position) {
    return position instanceof MariaDbGtidSet mariaDbSet
        ? mariaDbSet.gaps().stream().map(GtidGap::toString).toList()
        : List.of();
  }

  static GtidSet decodeGtids(String gtids, List<String> gaps) {
    GtidSet position = GtidSet.parse(gtids);
    return position instanceof MariaDbGtidSet mariaDbSet
        ? mariaDbSet.withGaps(gaps.stream().map(GtidGap::parse).toList())
        : position;
  }

  static List<dev.mpp.proto.v1.ConsistencyRisk> encodeRisks(Map<ConsistencyRisk, String> risks) {
    return risks.entrySet().stream()
        .map(
            risk ->
                dev.mpp.proto.v1.ConsistencyRisk.newBuilder()
                    .setKind(RISK.encode(risk.getKey()))
                    .setCause(risk.getValue())
                    .build())
        .toList();
  }

  /** Returns a mutable map in which all unknown risks are {@link ConsistencyRisk#OTHER}. */
  static Map<ConsistencyRisk, String> decodeRisks(List<dev.mpp.proto.v1.ConsistencyRisk> encoded) {
    Map<ConsistencyRisk, String> risks = new TreeMap<>();
    for (dev.mpp.proto.v1.ConsistencyRisk received : encoded) {
      dev.mpp.proto.v1.ConsistencyRisk risk = RiskPrefixes.remove(received);
      risks.merge(
          RISK.decode(risk.getKind()),
          StoredTextRedactor.redact(risk.getCause()),
          (first, next) -> first + "; " + next);
    }
    return risks;
  }

  private static dev.mpp.proto.v1.BinlogProblem encode(BinlogProblem problem) {
    return dev.mpp.proto.v1.BinlogProblem.newBuilder()
        .setKind(BINLOG_PROBLEM.encode(problem.kind()))
        .setSettings(problem.settings())
        .build();
  }

  private static BinlogProblem decode(dev.mpp.proto.v1.BinlogProblem problem) {
    return new BinlogProblem(BINLOG_PROBLEM.decode(problem.getKind()), problem.getSettings());
  }

  private static Vitals decode(dev.mpp.proto.v1.ServerVitals vitals) {
    var commits =
        new CommitProbe(
            COMMITS.decode(vitals.getCommitOutcome()),
            vitals.getCommitMillis(),
            vitals.getCommitDetail(),
            vitals.getDiskFull(),
            COMMIT_DELAYS.decode(vitals.getCommitDelay()));
    var login = new LoginProbeResult(vitals.getLoginRefused(), vitals.getLoginProblem());
    return new Vitals(
        vitals.getConnections(),
        vitals.getConnectionLimit(),
        commits,
        login,
        vitals.getWriteBlocker(),
        vitals.getOfflineMode(),
        new ServerActivity(
            vitals.getLargeWrite(),
            vitals.getRunningWork(),
            vitals.getLockQueue(),
            vitals.getPreparedXa(),
            vitals.getXaCommittedWhileReadOnly()),
        new CommitPacing(
            vitals.getPacingDelayMicros(),
            vitals.getPacingInsufficient(),
            vitals.getPacingError()));
  }

  private static ReplicationStatus decode(dev.mpp.proto.v1.ReplicationStatus r) {
    return new ReplicationStatus(
        r.getSource(),
        r.getIoThreadStarted(),
        r.getIoThreadRunning(),
        r.getSqlThreadRunning(),
        REPLICATION_ERROR.decode(r.getErrorKind()),
        r.getError(),
        r.hasLagSeconds() ? OptionalLong.of(r.getLagSeconds()) : OptionalLong.empty(),
        GtidSet.parse(r.getReceivedGtids()));
  }

  private static SemiSyncStatus decode(dev.mpp.proto.v1.SemiSyncStatus s) {
    return new SemiSyncStatus(
        s.getSourceEnabled(),
        s.getClients(),
        s.getWaitingSessions(),
        s.getOperational(),
        s.getReplicaEnabled(),
        s.getAsyncFallbacks(),
        s.getUnsafeSettings(),
        s.getReplicaEnabled() || s.getAcknowledging(),
        s.getReleasedCommits(),
        new AckWaits(s.getAckWaitCommits(), s.getAckWaitMicros()));
  }

  private static LinkView decode(dev.mpp.proto.v1.LinkView l) {
    var after = new SiteView.ViewId(l.getSeenViewIncarnation(), l.getSeenViewSequence());
    return new LinkView(
        new SiteId(l.getPeer()),
        l.getUp(),
        l.getRttMicros(),
        l.getAgeMillis(),
        after,
        Optional.of(
                new Problem(
                    FaultCode.SITE_UNREACHABLE,
                    l.getHandshakeProblem(),
                    Remedy.of(l.getHandshakeRemedy())))
            .filter(_ -> l.hasHandshakeProblem()));
  }

  public static dev.mpp.proto.v1.ServerProfile encode(ServerProfile profile) {
    var builder =
        dev.mpp.proto.v1.ServerProfile.newBuilder()
            .setService(profile.service().name())
            .setHost(profile.address().host())
            .setPort(profile.address().port())
            .setVersion(profile.version());

    profile
        .sections()
        .forEach(
            (kind, list) ->
                builder.addSectionsBuilder().setKind(kind.externalName()).putAllValues(list));
    profile.findings().forEach(finding -> builder.addFindings(encode(finding)));
    return builder.build();
  }

  /**
   * @throws IllegalArgumentException if a name or an address is malformed
   */
  public static ServerProfile decode(dev.mpp.proto.v1.ServerProfile profile) {
    Map<Kind, Map<String, String>> sections = new EnumMap<>(Kind.class);
    for (ServerProfileSection list : profile.getSectionsList()) {
      for (Kind kind : Kind.values()) {
        if (kind.externalName().equals(list.getKind())) {
          sections.put(kind, list.getValuesMap());
        }
      }
    }

    ServiceName service = new ServiceName(profile.getService());
    return new ServerProfile(
        service,
        new ServerAddress(profile.getHost(), profile.getPort()),
        profile.getVersion(),
        sections,
        profile.getFindingsList().stream().map(ViewCodec::decode).toList());
  }

  public static dev.mpp.proto.v1.Finding encode(Finding finding) {
    return encode(finding, CommandContext.NONE).toBuilder()
        .addAllRemedySteps(ProblemCodec.encode(finding.remedy()))
        .build();
  }

  /** Encodes a finding for an operator, with a remedy that is ready to print. */
  public static dev.mpp.proto.v1.Finding encode(Finding finding, CommandContext context) {
    return dev.mpp.proto.v1.Finding.newBuilder()
        .setCheck(finding.check().name())
        .setResult(CHECK_RESULT.encode(finding.result()))
        .setSeverity(SEVERITY.encode(finding.severity()))
        .setDescription(finding.description())
        .setRemedy(context.toLine(finding.remedy()))
        .build();
  }

  /** Decodes a finding. An unknown severity from a newer version neither blocks nor passes. */
  public static Finding decode(dev.mpp.proto.v1.Finding finding) {
    return new Finding(
        SEVERITY.decode(finding.getSeverity()),
        new CheckId(finding.getCheck()),
        finding.getDescription(),
        ProblemCodec.decode(finding.getRemedy(), finding.getRemedyStepsList()),
        Finding.Fix.OTHER);
  }

  public static dev.mpp.proto.v1.HealthLevel encode(HealthLevel status) {
    return HEALTH.encode(status);
  }

  public static dev.mpp.proto.v1.ServerState encode(ServerState state) {
    return STATE.encode(state);
  }

  /**
   * Decodes a health level without a fallback.
   *
   * @throws IllegalArgumentException if the level is unspecified or unknown
   */
  public static HealthLevel decodeKnown(dev.mpp.proto.v1.HealthLevel status) {
    return HEALTH.decodeKnown(status, "health level");
  }

  /**
   * Decodes a server state without a fallback.
   *
   * @throws IllegalArgumentException if the state is unspecified or unknown
   */
  public static ServerState decodeKnown(dev.mpp.proto.v1.ServerState state) {
    return STATE.decodeKnown(state, "server state");
  }

  public static dev.mpp.proto.v1.HoldPurpose encode(HoldPurpose purpose) {
    return HOLD_PURPOSE.encode(purpose);
  }
}
