package dev.mpp.core.model;

/** The acknowledged commits that a server is known to lack. */
public sealed interface WriteLoss {
  /** The server has every acknowledged commit. */
  record None() implements WriteLoss {}

  /** The server is a Galera member, whose data MPP does not compare. */
  record ProtectedByCluster() implements WriteLoss {}

  /** The server lacks exactly these transactions. */
  record Known(Transactions missing) implements WriteLoss {}

  /**
   * The loss cannot be determined because no source of evidence is reachable.
   *
   * @param reason a clause that explains why
   */
  record Unknown(String reason) implements WriteLoss {}

  /**
   * The promoted server has every commit that received a semi-sync ACK. That is no proof that
   * nothing was lost, because both flavors can acknowledge a commit without an ACK. Only failover
   * reports use this value.
   */
  record Unverified(OldServer oldServer) implements WriteLoss {}

  /** The observed state of the old ACTIVE server since the failover. */
  enum OldServer {
    UNCHECKED,
    /** It has errant transactions that MPP has not inspected. */
    ERRANT,
    /** It replicates again, and this node has seen no verdict on the errant transactions it had. */
    REJOINED,
    /** Nothing indicates that it acknowledged its errant transactions. */
    INSPECTED,
    /** Its only errant transactions are writes of scheduled events after a restart. */
    STRAY_WRITES,
    REPLICATING
  }

  /** Describes the loss as a clause for operators. */
  default String describe() {
    return switch (this) {
      case None none -> "no acknowledged commit was lost";
      case ProtectedByCluster _ -> "no data loss is expected within a Galera cluster";
      case Known known ->
          known.missing().describeCount() + " may be lost: " + known.missing().gtids();
      case Unknown unknown -> "data loss is unknown: " + unknown.reason();
      case Unverified unknown ->
          switch (unknown.oldServer()) {
            case UNCHECKED -> "no data loss is known, but the old server has not been checked yet";
            case ERRANT ->
                "no data loss is known, but the old server's errant transactions have not been checked";
            case REJOINED ->
                "no data loss is expected: the old server has rejoined without its errant transactions (see mpp journal --kind rejoin)";
            case INSPECTED ->
                "no data loss is expected: nothing indicates that a client saw the old server's errant transactions succeed";
            case STRAY_WRITES ->
                "no data loss found: the old server returned with only stray writes of scheduled events";
            case REPLICATING ->
                "no data loss found: the old server returned without errant transactions";
          };
    };
  }
}
