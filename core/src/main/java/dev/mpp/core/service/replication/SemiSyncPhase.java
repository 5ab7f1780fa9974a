package dev.mpp.core.service.replication;

/**
 * How far the ACTIVE server is on its way to having an in-sync replica, in the normal order. The
 * first four phases occur only with more than two servers.
 *
 * <p>The phase is derived for each decision and never stored. The lease store and the server change
 * without this node's involvement, so a stored phase could contradict them.
 */
enum SemiSyncPhase {
  /** No replica is assigned, and a former semi-sync replica may still send ACKs. */
  UNASSIGNED,
  /** No session sends ACKs any longer, so the next replica may be assigned (R19). */
  SESSIONS_KILLED,
  /** A replica is assigned but has not been seen sending ACKs. */
  ASSIGNED,
  /** The new replica sends ACKs, but commits from before its assignment may still be blocked. */
  UNBLOCKING,
  /** The semi-sync replica is determined, but commits do not wait for it. */
  ASYNCHRONOUS,
  /** Commits wait for ACKs, but MPP has not applied its own semi-sync settings. */
  ENABLED_EXTERNALLY,
  /** Commits wait for the replica, which may still lack earlier commits. */
  CATCHING_UP,
  /** The replica is proposed for the in-sync set, or recorded without its current relay log. */
  JOINING,
  /** The lease store records the replica. The phase lasts until a removal is committed. */
  IN_SYNC;

  /** The replica's relation to the lease store's in-sync set. */
  enum Membership {
    /** No replica is recorded, and no proposal that adds one can still be committed. */
    NONE,
    /** A proposal may still be committed, or the recorded relay log is outdated. */
    PENDING,
    RECORDED
  }

  /** The progress in choosing the one replica that sends ACKs. */
  enum Assignment {
    NONE,
    SESSIONS_KILLED,
    UNCONFIRMED,
    /** Confirmed while commits were waiting for an ACK. */
    CONFIRMED_WHILE_BLOCKED,
    /** Confirmed, or unnecessary because the service has only two servers. */
    SETTLED
  }

  /**
   * Derives the phase. Membership takes precedence, because a failover relies on it.
   *
   * @param enabledByMpp whether this site enabled semi-sync and has not decided to disable it since
   */
  static SemiSyncPhase of(
      Membership membership, Assignment assignment, boolean semiSyncOn, boolean enabledByMpp) {
    return switch (membership) {
      case RECORDED -> IN_SYNC;
      case PENDING -> JOINING;
      case NONE ->
          switch (assignment) {
            case NONE -> UNASSIGNED;
            case SESSIONS_KILLED -> SESSIONS_KILLED;
            case UNCONFIRMED -> ASSIGNED;
            case CONFIRMED_WHILE_BLOCKED -> semiSyncOn ? UNBLOCKING : ASYNCHRONOUS;
            case SETTLED ->
                !semiSyncOn ? ASYNCHRONOUS : enabledByMpp ? CATCHING_UP : ENABLED_EXTERNALLY;
          };
    };
  }

  /** Returns whether a semi-sync replica has yet to be assigned or confirmed. */
  boolean isSelectingReplica() {
    return this == UNASSIGNED || this == SESSIONS_KILLED || this == ASSIGNED;
  }
}
