package dev.mpp.chaos.lab;

import java.util.Locale;

/** The faults that a soak round combines. Roles are those at the moment of the injection. */
enum RandomFault {
  KILL_ACTIVE_SERVER,
  FREEZE_ACTIVE_SERVER,
  KILL_ACTIVE_NODE,
  FREEZE_ACTIVE_NODE,
  KILL_ACTIVE_SITE,
  FREEZE_ACTIVE_SITE,
  KILL_SEMI_SYNC_REPLICA,
  FREEZE_SEMI_SYNC_REPLICA,
  /** The replica receives and acknowledges transactions, but cannot apply them. */
  LAG_SEMI_SYNC_REPLICA,
  KILL_STANDBY_NODE,
  FREEZE_STANDBY_NODE,
  FREEZE_WITNESS,
  ISOLATE_ACTIVE_SITE,
  ISOLATE_STANDBY_SITE,
  DROP_FROM_ACTIVE_SITE,
  DROP_TO_ACTIVE_SITE,
  CUT_DATA_SITE_LINK,
  DROP_ACTIVE_TO_STANDBY,
  /** The ACTIVE site's node cannot reach the ACTIVE server. */
  BLOCK_POLLS,
  BLOCK_REPLICATION,
  /** The ACTIVE server's firewall resets the connections of all nodes and replicas. */
  ADMIT_ONLY_CLIENTS;

  /**
   * Returns whether the former ACTIVE server may show {@code read_only=0} after a promotion. It
   * must still acknowledge no commit. See "Limits of the guarantees" in docs/safety.md.
   */
  boolean canDelayReadOnlyFlag() {
    return this == FREEZE_ACTIVE_SERVER || this == FREEZE_ACTIVE_SITE || this == ADMIT_ONLY_CLIENTS;
  }

  /** Returns whether the ACTIVE site's node cannot fence its server. */
  boolean leavesFenceToServer() {
    return this == KILL_ACTIVE_NODE || this == FREEZE_ACTIVE_NODE || this == BLOCK_POLLS;
  }

  /** Returns whether the ACTIVE server's commits wait for a semi-sync ACK that does not arrive. */
  boolean withholdsAcks() {
    return switch (this) {
      case KILL_SEMI_SYNC_REPLICA,
          FREEZE_SEMI_SYNC_REPLICA,
          ISOLATE_ACTIVE_SITE,
          ISOLATE_STANDBY_SITE,
          DROP_FROM_ACTIVE_SITE,
          DROP_TO_ACTIVE_SITE,
          CUT_DATA_SITE_LINK,
          DROP_ACTIVE_TO_STANDBY,
          BLOCK_REPLICATION ->
          true;
      default -> false;
    };
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
