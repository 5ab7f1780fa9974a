package dev.mpp.core.service.replication;

/**
 * The values, apart from the phase, on which the next semi-sync step depends.
 *
 * @param usesAssignments whether the service has more than two servers (R19)
 * @param semiSyncOn whether the ACTIVE server's last poll showed that commits wait for ACKs
 * @param readyToEnable whether the replica is healthy and has nearly caught up, and no backoff is
 *     running; used while semi-sync is off
 */
record SemiSyncAssessment(
    boolean usesAssignments,
    boolean semiSyncOn,
    PollValidity poll,
    Strictness strictness,
    Problems problems,
    Replacement replacement,
    boolean readyToEnable,
    CatchUp catchUp) {
  /** Whether the ACTIVE server's last poll reflects the commands sent to that server. */
  enum PollValidity {
    /** A command is unanswered. */
    COMMAND_PENDING,
    /** The poll began before the last command's answer or before a change of the replica. */
    OUTDATED,
    /** The poll is outdated, but the last command changed no setting. */
    OUTDATED_SAME_SETTINGS,
    /** The poll is new enough, but a command with an unknown result may still take effect. */
    UNSETTLED,
    CURRENT;

    boolean isAfterLastChange() {
      return this == UNSETTLED || this == CURRENT;
    }
  }

  /** The current effect of {@code semi-sync-strict}. */
  enum Strictness {
    /** Strict mode is off or overridden, or writes are suspended. */
    ASYNC_ALLOWED,
    /** A newly adopted server may still be asynchronous, but MPP must not release commits. */
    ADOPTION_GRACE,
    SEMI_SYNC_REQUIRED
  }

  /**
   * The reasons not to rely on the replica.
   *
   * @param active why semi-sync is unreliable with any replica, or {@link SemiSyncProblem#NONE}
   * @param replica why this replica is unsuitable, or {@link SemiSyncProblem#NONE}
   * @param awaitsActivePoll whether an assigned replica's problem is newer than the ACTIVE server's
   *     last poll
   * @param betterReplicaAvailable whether a better replica is ready to replace the assigned replica
   * @param unknownReplicas whether a replica that MPP does not know may be sending ACKs
   */
  record Problems(
      SemiSyncProblem active,
      SemiSyncProblem replica,
      boolean awaitsActivePoll,
      boolean betterReplicaAvailable,
      boolean unknownReplicas) {
    /** Returns the replica's problem, or else the ACTIVE server's problem. */
    SemiSyncProblem first() {
      return replica.isNone() ? active : replica;
    }
  }

  /**
   * The progress of a change of the semi-sync replica.
   *
   * @param killDue whether the rate limit allows another attempt to kill the old sessions
   * @param elapsedNanos the time since the change began; 0 if none is in progress
   * @param planned whether the change is a {@link PlannedReplacement}
   */
  record Replacement(
      Candidate candidate,
      boolean killDue,
      BlockedCommits blockedCommits,
      long elapsedNanos,
      boolean planned) {}

  /** The availability of a next semi-sync replica. */
  enum Candidate {
    NONE,
    /** A replica may become assignable, for example when it has caught up. */
    NOT_READY,
    READY
  }

  /** The state of the commits that waited during an assignment. */
  enum BlockedCommits {
    COMPLETED,
    WAITING,
    /** The replica received them on an earlier connection and will not acknowledge them. */
    ACK_WILL_NOT_COME
  }

  /** The proof that the replica has the commits that did not wait for it (R19). */
  enum CatchUp {
    /** There is no target position, and an earlier assignment could still take effect. */
    NOT_EXCLUSIVE,
    /** There is no target position, and the last poll can supply one. */
    TARGET_READABLE,
    /** The replica has not been seen at the target position, or the next proposal is not due. */
    WAITING,
    TARGET_REACHED
  }

  /**
   * The values on which the next step depends when the service no longer uses a semi-sync replica.
   *
   * @param blockedWithoutReplica whether commits wait under MPP's settings with no replica
   *     connected
   */
  record PhaseOut(
      boolean mayReplicaBeRecorded,
      boolean semiSyncOn,
      boolean enabledByMpp,
      boolean blockedWithoutReplica,
      PollValidity poll,
      Strictness strictness) {}
}
