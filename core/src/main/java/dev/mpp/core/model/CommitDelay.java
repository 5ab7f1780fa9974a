package dev.mpp.core.model;

/** Why the commits of a writable server are slow or stalled, as far as SQL can show it. */
public enum CommitDelay {
  /** Commits are not delayed, or the evidence is missing or ambiguous. */
  UNKNOWN,
  /** Commits take seconds, but the server makes progress. */
  SLOW,
  /** Another session holds a lock, such as a backup's global read lock. */
  LOCK,
  /** A large transaction is being written, committed or rolled back. */
  LARGE_TRANSACTION,
  /** InnoDB has been unable to flush its redo log for a long time. */
  DATA_VOLUME_HUNG,
  /** InnoDB works, but nothing has been written to the binary log for a long time. */
  BINLOG_VOLUME_HUNG;

  /** Returns whether the evidence shows a disk that has stopped completing writes. */
  public boolean isDiskHung() {
    return this == DATA_VOLUME_HUNG || this == BINLOG_VOLUME_HUNG;
  }
}
