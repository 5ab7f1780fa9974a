package dev.mpp.core.service.replication;

/** One step in maintaining semi-sync and the in-sync set. */
sealed interface SemiSyncAction {
  /** Does nothing until the next event. */
  record Wait() implements SemiSyncAction {}

  /** Polls the ACTIVE server early, because the replica is expected to make progress. */
  record AwaitProgress() implements SemiSyncAction {}

  /** Polls the ACTIVE server before a problem is attributed to the replica. */
  record VerifyActiveServer() implements SemiSyncAction {}

  /** Kills the replication sessions on the ACTIVE server if any of them sends ACKs. */
  record KillAckSessions() implements SemiSyncAction {}

  /** Makes the best candidate the semi-sync replica. */
  record AssignReplica() implements SemiSyncAction {}

  /**
   * Completes the waiting commits that the new replica already has, while semi-sync stays on (R35).
   */
  record UnblockCommits() implements SemiSyncAction {}

  /** Ends a replacement whose blocked commits have completed. */
  record CompleteReplacement() implements SemiSyncAction {}

  /** Withdraws the assignment of a replica that is not in the in-sync set. */
  record DropAssignment(SemiSyncProblem cause) implements SemiSyncAction {}

  /** Makes commits wait for ACKs, with MPP's settings. */
  record EnableSemiSync() implements SemiSyncAction {}

  /** Takes the ACTIVE server's position as the target that the replica must reach. */
  record ReadCatchUpTarget() implements SemiSyncAction {}

  /** Forgets the target position, because later commits may not have waited for the replica. */
  record DiscardCatchUpTarget() implements SemiSyncAction {}

  /** Proposes an in-sync set that includes the replica. */
  record AddReplica() implements SemiSyncAction {}

  /**
   * Proposes an in-sync set that contains only this site.
   *
   * @param mayLackCommits whether the replica may already lack acknowledged commits; the lease is
   *     then not released until the removal is committed
   */
  record RemoveReplica(SemiSyncProblem cause, boolean mayLackCommits) implements SemiSyncAction {}

  /** Ends a phase-out. If semi-sync is enabled again, it is the administrator's setting. */
  record CompletePhaseOut() implements SemiSyncAction {}

  /** Invalidates the in-sync set and fences a server that is unprotected despite strict mode. */
  record FenceUnprotectedServer(SemiSyncProblem cause) implements SemiSyncAction {}

  /** Fences the server, which fails the commits that strict mode does not allow to be released. */
  record FenceInstead(ReleaseCommits withheld) implements SemiSyncAction {}

  /** A step that completes commits without an ACK. No replica may be in the in-sync set. */
  sealed interface ReleaseCommits extends SemiSyncAction {}

  /** Falls back to asynchronous replication and delays the next attempt. */
  record DisableSemiSync(SemiSyncProblem cause) implements ReleaseCommits {}

  /** Withdraws the new replica's assignment and falls back to asynchronous replication. */
  record AbandonReplacement(SemiSyncProblem cause) implements ReleaseCommits {}

  /** Turns semi-sync off and on again, which releases the commits that are waiting. */
  record RestartSemiSync() implements ReleaseCommits {}

  /** Disables semi-sync for a service that no longer uses a semi-sync replica. */
  record PhaseOutSemiSync() implements ReleaseCommits {}
}
