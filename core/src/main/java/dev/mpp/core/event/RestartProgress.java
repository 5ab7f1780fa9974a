package dev.mpp.core.event;

/** How far one service is prepared for a planned restart of the process (R13). */
public sealed interface RestartProgress {
  /** This process has no lease to keep. */
  record NoLease() implements RestartProgress {}

  /** The ACTIVE server of a single-site deployment stays writable without MPP (R14). */
  record WritableUnattended() implements RestartProgress {}

  /** The lease is reserved for the next process. */
  record LeaseKept() implements RestartProgress {}

  /** The lease is being reserved. */
  record Pending() implements RestartProgress {}

  /** This process holds the lease and cannot keep it. The reason is for the operator. */
  record Failed(String reason) implements RestartProgress {}
}
