package dev.mpp.node.wire;

import dev.mpp.core.check.CheckResult;
import dev.mpp.core.check.Severity;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.BinlogProblem;
import dev.mpp.core.model.CheckpointClass;
import dev.mpp.core.model.CommitAudit;
import dev.mpp.core.model.CommitDelay;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.ErrantInspection;
import dev.mpp.core.model.FailsafeState;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.WriterState;
import dev.mpp.core.pool.PoolMessage;
import dev.mpp.proto.v1.ApplyBacklogState;
import dev.mpp.proto.v1.BinlogProblemKind;
import dev.mpp.proto.v1.CommitOutcome;
import dev.mpp.proto.v1.CommitProtection;
import dev.mpp.proto.v1.ConsistencyRiskKind;
import dev.mpp.proto.v1.InspectionFinding;
import dev.mpp.proto.v1.LossVerdict;
import dev.mpp.proto.v1.NetworkAlertKind;
import dev.mpp.proto.v1.PoolMessageKind;
import dev.mpp.proto.v1.PromotionBlockerKind;
import dev.mpp.proto.v1.ReplacementBasis;
import dev.mpp.proto.v1.ReplicationErrorKind;

/**
 * Maps domain enums to protobuf enums. The switches are exhaustive, so a new constant does not
 * compile until it has a protobuf value.
 */
final class ProtoEnums {

  static final WireEnum<FailsafeState, dev.mpp.proto.v1.FailsafeState> FAILSAFE_STATE =
      new WireEnum<>(
          FailsafeState.NONE,
          dev.mpp.proto.v1.FailsafeState.FAILSAFE_STATE_UNSPECIFIED,
          state ->
              switch (state) {
                case NONE -> dev.mpp.proto.v1.FailsafeState.FAILSAFE_STATE_UNSPECIFIED;
                case READY -> dev.mpp.proto.v1.FailsafeState.FAILSAFE_STATE_READY;
                case RUNNING -> dev.mpp.proto.v1.FailsafeState.FAILSAFE_STATE_RUNNING;
              });

  static final WireEnum<WriterState, dev.mpp.proto.v1.WriterState> WRITER_STATE =
      new WireEnum<>(
          WriterState.UNKNOWN,
          dev.mpp.proto.v1.WriterState.WRITER_STATE_UNSPECIFIED,
          state ->
              switch (state) {
                case UNKNOWN -> dev.mpp.proto.v1.WriterState.WRITER_STATE_UNSPECIFIED;
                case SERVING -> dev.mpp.proto.v1.WriterState.WRITER_STATE_SERVING;
                case DOUBT -> dev.mpp.proto.v1.WriterState.WRITER_STATE_DOUBT;
                case FENCED -> dev.mpp.proto.v1.WriterState.WRITER_STATE_FENCED;
              });

  private ProtoEnums() {}

  static ApplyBacklogState encodeBacklogState(ApplyBacklog.State state) {
    return switch (state) {
      case UNREPORTED -> ApplyBacklogState.APPLY_BACKLOG_STATE_UNSPECIFIED;
      case ESTIMATED -> ApplyBacklogState.APPLY_BACKLOG_STATE_ESTIMATED;
      case MEASURING -> ApplyBacklogState.APPLY_BACKLOG_STATE_MEASURING;
      case STALLED -> ApplyBacklogState.APPLY_BACKLOG_STATE_STALLED;
      case STOPPED -> ApplyBacklogState.APPLY_BACKLOG_STATE_STOPPED;
    };
  }

  static dev.mpp.proto.v1.HealthLevel encodeHealthLevel(HealthLevel value) {
    return switch (value) {
      case OK -> dev.mpp.proto.v1.HealthLevel.HEALTH_LEVEL_OK;
      case OK_INFO -> dev.mpp.proto.v1.HealthLevel.HEALTH_LEVEL_OK_INFO;
      case OK_WARN -> dev.mpp.proto.v1.HealthLevel.HEALTH_LEVEL_OK_WARN;
      case OK_CRITICAL -> dev.mpp.proto.v1.HealthLevel.HEALTH_LEVEL_OK_CRITICAL;
      case FAIL -> dev.mpp.proto.v1.HealthLevel.HEALTH_LEVEL_FAIL;
    };
  }

  static dev.mpp.proto.v1.ServerState encodeServerState(ServerState value) {
    return switch (value) {
      case UNKNOWN -> dev.mpp.proto.v1.ServerState.SERVER_STATE_UNKNOWN;
      case STANDBY -> dev.mpp.proto.v1.ServerState.SERVER_STATE_STANDBY;
      case ACTIVE -> dev.mpp.proto.v1.ServerState.SERVER_STATE_ACTIVE;
      case FAILED_ONLINE -> dev.mpp.proto.v1.ServerState.SERVER_STATE_FAILED_ONLINE;
      case FAILED_OFFLINE -> dev.mpp.proto.v1.ServerState.SERVER_STATE_FAILED_OFFLINE;
    };
  }

  static dev.mpp.proto.v1.ServerType encodeServerType(ServerType value) {
    return switch (value) {
      case PRIMARY -> dev.mpp.proto.v1.ServerType.SERVER_TYPE_PRIMARY;
      case SECONDARY -> dev.mpp.proto.v1.ServerType.SERVER_TYPE_SECONDARY;
      case READ_ONLY -> dev.mpp.proto.v1.ServerType.SERVER_TYPE_READ_ONLY;
    };
  }

  static dev.mpp.proto.v1.Reach encodeReach(Reach value) {
    return switch (value) {
      case GLOBAL -> dev.mpp.proto.v1.Reach.REACH_GLOBAL;
      case WAN -> dev.mpp.proto.v1.Reach.REACH_WAN;
      case LAN -> dev.mpp.proto.v1.Reach.REACH_LAN;
      case NONE -> dev.mpp.proto.v1.Reach.REACH_NONE;
    };
  }

  static dev.mpp.proto.v1.CheckpointClass encodeCheckpointClass(CheckpointClass value) {
    return switch (value) {
      case INTERNAL -> dev.mpp.proto.v1.CheckpointClass.CHECKPOINT_CLASS_INTERNAL;
      case EDGE -> dev.mpp.proto.v1.CheckpointClass.CHECKPOINT_CLASS_EDGE;
      case EXTERNAL -> dev.mpp.proto.v1.CheckpointClass.CHECKPOINT_CLASS_EXTERNAL;
    };
  }

  static PromotionBlockerKind encodeBlockerKind(PromotionBlocker.Kind value) {
    return switch (value) {
      case OTHER -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_OTHER;
      case UNREACHABLE -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_UNREACHABLE;
      case NO_POOL -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_NO_POOL;
      case STOPPING -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_STOPPING;
      case POOL_FAIL -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_POOL_FAIL;
      case ISOLATED -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_ISOLATED;
      case HOLD_DOWN -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_HOLD_DOWN;
      case NO_QUORUM -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_NO_QUORUM;
      case LEASE_STORE_NOT_CAUGHT_UP ->
          PromotionBlockerKind.PROMOTION_BLOCKER_KIND_LEASE_STORE_NOT_CAUGHT_UP;
      case FIRST_ACTIVE -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_FIRST_ACTIVE;
      case OBSERVED -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_OBSERVED;
      case PAUSED -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_PAUSED;
      case PROMOTION_FAILED -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_PROMOTION_FAILED;
      case NO_CANDIDATE -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_NO_CANDIDATE;
      case SERVER_INELIGIBLE -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_SERVER_INELIGIBLE;
      case NOT_FENCED -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_NOT_FENCED;
      case NO_DEAD_MAN -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_NO_DEAD_MAN;
      case NOT_IN_SYNC -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_NOT_IN_SYNC;
      case NOT_SEMI_SYNC_REPLICA ->
          PromotionBlockerKind.PROMOTION_BLOCKER_KIND_NOT_SEMI_SYNC_REPLICA;
      case RELAY_LOG_AT_RISK -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_RELAY_LOG_AT_RISK;
      case INCOMPLETE_DATA -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_INCOMPLETE_DATA;
      case RPO_BOUND -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_RPO_BOUND;
      case LEASE_HELD -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_LEASE_HELD;
      case AWAITING_PEER_VIEWS -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_AWAITING_PEER_VIEWS;
      case OUTRANKED -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_OUTRANKED;
      case PEER_NOT_PROVEN_DOWN -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_PEER_NOT_PROVEN_DOWN;
      case SITE_MAINTENANCE -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_SITE_MAINTENANCE;
      case SWITCHOVER_IN_PROGRESS ->
          PromotionBlockerKind.PROMOTION_BLOCKER_KIND_SWITCHOVER_IN_PROGRESS;
      case RELEASING -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_RELEASING;
      case FENCE_FAILED -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_FENCE_FAILED;
      case WRITES_SUSPENDED -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_WRITES_SUSPENDED;
      case PROMOTING -> PromotionBlockerKind.PROMOTION_BLOCKER_KIND_PROMOTING;
    };
  }

  static NetworkAlertKind encodeAlertKind(NetworkAlert.Kind value) {
    return switch (value) {
      case OTHER -> NetworkAlertKind.NETWORK_ALERT_KIND_UNSPECIFIED;
      case CHECKPOINTS_FAILING -> NetworkAlertKind.NETWORK_ALERT_KIND_CHECKPOINTS_FAILING;
      case ISOLATED -> NetworkAlertKind.NETWORK_ALERT_KIND_ISOLATED;
      case ISOLATION_HOLD_DOWN -> NetworkAlertKind.NETWORK_ALERT_KIND_ISOLATION_HOLD_DOWN;
      case INDEPENDENT_PATH_DOWN -> NetworkAlertKind.NETWORK_ALERT_KIND_INDEPENDENT_PATH_DOWN;
      case SPLIT_BRAIN -> NetworkAlertKind.NETWORK_ALERT_KIND_SPLIT_BRAIN;
      case ADDRESS_FAILING -> NetworkAlertKind.NETWORK_ALERT_KIND_ADDRESS_FAILING;
      case ADDRESS_HOLD_DOWN -> NetworkAlertKind.NETWORK_ALERT_KIND_ADDRESS_HOLD_DOWN;
      case ADDRESS_PARTLY_FAILING -> NetworkAlertKind.NETWORK_ALERT_KIND_ADDRESS_PARTLY_FAILING;
      case ADDRESS_NOT_CHECKED -> NetworkAlertKind.NETWORK_ALERT_KIND_ADDRESS_NOT_CHECKED;
      case FORMER_WRITER_WRITABLE -> NetworkAlertKind.NETWORK_ALERT_KIND_FORMER_WRITER_WRITABLE;
    };
  }

  static dev.mpp.proto.v1.HealthCause encodeHealthCause(HealthCause.Kind value) {
    return switch (value) {
      case OTHER -> dev.mpp.proto.v1.HealthCause.HEALTH_CAUSE_UNSPECIFIED;
      case UNREACHABLE_BUT_SERVING ->
          dev.mpp.proto.v1.HealthCause.HEALTH_CAUSE_UNREACHABLE_BUT_SERVING;
      case ERRANT_TRANSACTIONS -> dev.mpp.proto.v1.HealthCause.HEALTH_CAUSE_ERRANT_TRANSACTIONS;
      case REJOIN_REQUIRED -> dev.mpp.proto.v1.HealthCause.HEALTH_CAUSE_REJOIN_REQUIRED;
      case REPLICATION_LAG -> dev.mpp.proto.v1.HealthCause.HEALTH_CAUSE_REPLICATION_LAG;
      case PROMOTION_FAILED -> dev.mpp.proto.v1.HealthCause.HEALTH_CAUSE_PROMOTION_FAILED;
      case SOURCE_UNREACHABLE -> dev.mpp.proto.v1.HealthCause.HEALTH_CAUSE_SOURCE_UNREACHABLE;
      case COMMITS_STALLED -> dev.mpp.proto.v1.HealthCause.HEALTH_CAUSE_COMMITS_STALLED;
      case UNEXPECTED_ACK -> dev.mpp.proto.v1.HealthCause.HEALTH_CAUSE_UNEXPECTED_ACK;
      case HOLD_DOWN -> dev.mpp.proto.v1.HealthCause.HEALTH_CAUSE_HOLD_DOWN;
      case MANUAL_RECOVERY -> dev.mpp.proto.v1.HealthCause.HEALTH_CAUSE_MANUAL_RECOVERY;
      case REPLICATION_PENDING -> dev.mpp.proto.v1.HealthCause.HEALTH_CAUSE_REPLICATION_PENDING;
    };
  }

  static dev.mpp.proto.v1.Severity encodeSeverity(Severity value) {
    return switch (value) {
      case ERROR -> dev.mpp.proto.v1.Severity.SEVERITY_ERROR;
      case WARNING -> dev.mpp.proto.v1.Severity.SEVERITY_WARNING;
      case NOTICE -> dev.mpp.proto.v1.Severity.SEVERITY_NOTICE;
      case NOT_CHECKED -> dev.mpp.proto.v1.Severity.SEVERITY_NOT_CHECKED;
      case PASSED -> dev.mpp.proto.v1.Severity.SEVERITY_PASSED;
    };
  }

  static dev.mpp.proto.v1.CheckResult encodeCheckResult(CheckResult value) {
    return switch (value) {
      case PASSED -> dev.mpp.proto.v1.CheckResult.CHECK_RESULT_PASSED;
      case FAILED -> dev.mpp.proto.v1.CheckResult.CHECK_RESULT_FAILED;
      case NOT_CHECKED -> dev.mpp.proto.v1.CheckResult.CHECK_RESULT_NOT_CHECKED;
    };
  }

  static CommitOutcome encodeCommitOutcome(CommitProbe.Outcome value) {
    return switch (value) {
      case UNKNOWN -> CommitOutcome.COMMIT_OUTCOME_UNSPECIFIED;
      case DONE -> CommitOutcome.COMMIT_OUTCOME_DONE;
      case WAITS_FOR_REPLICA -> CommitOutcome.COMMIT_OUTCOME_WAITS_FOR_REPLICA;
      case STALLED -> CommitOutcome.COMMIT_OUTCOME_STALLED;
      case FAILED -> CommitOutcome.COMMIT_OUTCOME_FAILED;
    };
  }

  static dev.mpp.proto.v1.CommitDelay encodeCommitDelay(CommitDelay value) {
    return switch (value) {
      case UNKNOWN -> dev.mpp.proto.v1.CommitDelay.COMMIT_DELAY_UNSPECIFIED;
      case SLOW -> dev.mpp.proto.v1.CommitDelay.COMMIT_DELAY_SLOW;
      case LOCK -> dev.mpp.proto.v1.CommitDelay.COMMIT_DELAY_LOCK;
      case LARGE_TRANSACTION -> dev.mpp.proto.v1.CommitDelay.COMMIT_DELAY_LARGE_TRANSACTION;
      case DATA_VOLUME_HUNG -> dev.mpp.proto.v1.CommitDelay.COMMIT_DELAY_DATA_VOLUME_HUNG;
      case BINLOG_VOLUME_HUNG -> dev.mpp.proto.v1.CommitDelay.COMMIT_DELAY_BINLOG_VOLUME_HUNG;
    };
  }

  static InspectionFinding encodeInspectionFinding(ErrantInspection.Finding finding) {
    return switch (finding) {
      case NO_EVIDENCE -> InspectionFinding.INSPECTION_FINDING_NO_EVIDENCE;
      case STRAY_WRITES -> InspectionFinding.INSPECTION_FINDING_STRAY_WRITES;
      case SHUTDOWN -> InspectionFinding.INSPECTION_FINDING_SHUTDOWN;
      case SURVIVED_CRASH -> InspectionFinding.INSPECTION_FINDING_SURVIVED_CRASH;
      case WROTE_AFTER_RESTART -> InspectionFinding.INSPECTION_FINDING_WROTE_AFTER_RESTART;
      case UNREADABLE -> InspectionFinding.INSPECTION_FINDING_UNREADABLE;
    };
  }

  static LossVerdict encodeLossVerdict(LossReport.Verdict value) {
    return switch (value) {
      case UNACKNOWLEDGED -> LossVerdict.LOSS_VERDICT_UNACKNOWLEDGED;
      case UNKNOWN -> LossVerdict.LOSS_VERDICT_UNKNOWN;
      case STRAY_WRITES -> LossVerdict.LOSS_VERDICT_STRAY_WRITES;
      case UNCHECKED -> LossVerdict.LOSS_VERDICT_UNCHECKED;
      case UNVERIFIED -> LossVerdict.LOSS_VERDICT_UNVERIFIED;
      case UNREADABLE -> LossVerdict.LOSS_VERDICT_UNREADABLE;
      case SHUTDOWN -> LossVerdict.LOSS_VERDICT_SHUTDOWN;
      case SURVIVED_CRASH -> LossVerdict.LOSS_VERDICT_SURVIVED_CRASH;
      case UNLOGGED -> LossVerdict.LOSS_VERDICT_UNLOGGED;
      case UNPROTECTED -> LossVerdict.LOSS_VERDICT_UNPROTECTED;
    };
  }

  static CommitProtection encodeProtection(CommitAudit.Protection protection) {
    return switch (protection) {
      case VERIFIED -> CommitProtection.COMMIT_PROTECTION_VERIFIED;
      case UNVERIFIED -> CommitProtection.COMMIT_PROTECTION_UNVERIFIED;
      case BROKEN -> CommitProtection.COMMIT_PROTECTION_BROKEN;
    };
  }

  static ReplacementBasis encodeReplacementBasis(LossEvidence.Basis basis) {
    return switch (basis) {
      case FINAL_POSITION -> ReplacementBasis.REPLACEMENT_BASIS_FINAL_POSITION;
      case IN_SYNC -> ReplacementBasis.REPLACEMENT_BASIS_IN_SYNC;
      case NOT_IN_SYNC -> ReplacementBasis.REPLACEMENT_BASIS_NOT_IN_SYNC;
    };
  }

  static BinlogProblemKind encodeBinlogProblemKind(BinlogProblem.Kind value) {
    return switch (value) {
      case OTHER -> BinlogProblemKind.BINLOG_PROBLEM_KIND_UNSPECIFIED;
      case DISABLED_AFTER_ERROR -> BinlogProblemKind.BINLOG_PROBLEM_KIND_DISABLED_AFTER_ERROR;
      case LOG_BIN_OFF -> BinlogProblemKind.BINLOG_PROBLEM_KIND_LOG_BIN_OFF;
      case GTID_MODE_OFF -> BinlogProblemKind.BINLOG_PROBLEM_KIND_GTID_MODE_OFF;
      case FILTERED -> BinlogProblemKind.BINLOG_PROBLEM_KIND_FILTERED;
      case STATEMENT_FORMAT -> BinlogProblemKind.BINLOG_PROBLEM_KIND_STATEMENT_FORMAT;
    };
  }

  static ConsistencyRiskKind encodeConsistencyRiskKind(ConsistencyRisk value) {
    return switch (value) {
      case OTHER, UNVERIFIED_REVERT, REVERT_MISMATCH ->
          ConsistencyRiskKind.CONSISTENCY_RISK_KIND_UNSPECIFIED;
      case FILTERING_CHANGES -> ConsistencyRiskKind.CONSISTENCY_RISK_KIND_FILTERING_CHANGES;
      case SKIPPED_CHANGES -> ConsistencyRiskKind.CONSISTENCY_RISK_KIND_SKIPPED_CHANGES;
      case GTID_REUSE -> ConsistencyRiskKind.CONSISTENCY_RISK_KIND_GTID_REUSE;
      case FORCED_RECOVERY -> ConsistencyRiskKind.CONSISTENCY_RISK_KIND_FORCED_RECOVERY;
      case BINLOG_GAP -> ConsistencyRiskKind.CONSISTENCY_RISK_KIND_BINLOG_GAP;
      case GTID_STRICT_MODE_OFF -> ConsistencyRiskKind.CONSISTENCY_RISK_KIND_GTID_STRICT_MODE_OFF;
      case UNLOGGED_WRITES -> ConsistencyRiskKind.CONSISTENCY_RISK_KIND_UNLOGGED_WRITES;
      case RECOVERED_XA -> ConsistencyRiskKind.CONSISTENCY_RISK_KIND_RECOVERED_XA;
      case REPLICATION_DELAY -> ConsistencyRiskKind.CONSISTENCY_RISK_KIND_REPLICATION_DELAY;
      case OLDER_COPY -> ConsistencyRiskKind.CONSISTENCY_RISK_KIND_OLDER_COPY;
    };
  }

  static ReplicationErrorKind encodeReplicationErrorKind(ReplicationStatus.ErrorKind value) {
    return switch (value) {
      case OTHER -> ReplicationErrorKind.REPLICATION_ERROR_KIND_UNSPECIFIED;
      case DIVERGED -> ReplicationErrorKind.REPLICATION_ERROR_KIND_DIVERGED;
      case BINLOG_PURGED -> ReplicationErrorKind.REPLICATION_ERROR_KIND_BINLOG_PURGED;
      case NO_GTID -> ReplicationErrorKind.REPLICATION_ERROR_KIND_NO_GTID;
    };
  }

  static dev.mpp.proto.v1.HoldPurpose encodeHoldPurpose(HoldPurpose value) {
    return switch (value) {
      case ADD -> dev.mpp.proto.v1.HoldPurpose.HOLD_PURPOSE_ADD;
      case ADD_COPY -> dev.mpp.proto.v1.HoldPurpose.HOLD_PURPOSE_ADD_COPY;
      case RESEED -> dev.mpp.proto.v1.HoldPurpose.HOLD_PURPOSE_RESEED;
      case REMOVE -> dev.mpp.proto.v1.HoldPurpose.HOLD_PURPOSE_REMOVE;
    };
  }

  static PoolMessageKind encodePoolMessageKind(PoolMessage.Kind value) {
    return switch (value) {
      case OTHER -> PoolMessageKind.POOL_MESSAGE_KIND_UNSPECIFIED;
      case INSTATED -> PoolMessageKind.POOL_MESSAGE_KIND_INSTATED;
      case TAKEOVER -> PoolMessageKind.POOL_MESSAGE_KIND_TAKEOVER;
      case READY_TO_RELINQUISH -> PoolMessageKind.POOL_MESSAGE_KIND_READY_TO_RELINQUISH;
      case RELINQUISH -> PoolMessageKind.POOL_MESSAGE_KIND_RELINQUISH;
      case WAITING_FOR_SECONDARY -> PoolMessageKind.POOL_MESSAGE_KIND_WAITING_FOR_SECONDARY;
      case RECOVERED -> PoolMessageKind.POOL_MESSAGE_KIND_RECOVERED;
      case REINSTATED -> PoolMessageKind.POOL_MESSAGE_KIND_REINSTATED;
      case HOSTILE -> PoolMessageKind.POOL_MESSAGE_KIND_HOSTILE;
      case ADOPTED -> PoolMessageKind.POOL_MESSAGE_KIND_ADOPTED;
      case PINNED -> PoolMessageKind.POOL_MESSAGE_KIND_PINNED;
      case SWITCHED -> PoolMessageKind.POOL_MESSAGE_KIND_SWITCHED;
      case YIELDED -> PoolMessageKind.POOL_MESSAGE_KIND_YIELDED;
      case HELD_BY_OVERRIDE -> PoolMessageKind.POOL_MESSAGE_KIND_HELD_BY_OVERRIDE;
      case OVERRIDE_LIFTED -> PoolMessageKind.POOL_MESSAGE_KIND_OVERRIDE_LIFTED;
    };
  }
}
