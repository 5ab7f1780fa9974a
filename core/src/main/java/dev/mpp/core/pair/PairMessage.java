package dev.mpp.core.pair;

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pair.PairPersistentState.VersionedMaintenance;
import java.util.List;
import java.util.Set;

/**
 * A message between the two sites of a pair. Each message is self-contained, with every register
 * that the receiver is not known to have, so loss, duplication and reordering only cause delay.
 *
 * @param receiverIncarnation the receiver's process as known to the sender, or empty;
 *     acknowledgements and results apply only to that process
 * @param sequence increases with every message of the sending process
 * @param replyRequested whether the receiver should reply immediately
 * @param siteMaintenance all maintenance records, of which there are at most two
 * @param ackedSequences the receiver's messages whose registers the sender has, on disk where
 *     required
 * @param unacknowledgedServices services excluded from the acknowledgements because a superseded
 *     lease of the sender may still be running
 * @param forwardedCommands commands for registers that the receiver owns, repeated until they are
 *     answered
 */
public record PairMessage(
    SiteId senderSite,
    String incarnation,
    String receiverIncarnation,
    long sequence,
    boolean replyRequested,
    List<RegisterUpdate> updates,
    List<VersionedMaintenance> siteMaintenance,
    List<Long> ackedSequences,
    Set<ServiceName> unacknowledgedServices,
    List<LeaseCommand> forwardedCommands,
    List<CommandResult> commandResults) {
  public PairMessage {
    updates = List.copyOf(updates);
    siteMaintenance = List.copyOf(siteMaintenance);
    ackedSequences = List.copyOf(ackedSequences);
    unacknowledgedServices = Set.copyOf(unacknowledgedServices);
    forwardedCommands = List.copyOf(forwardedCommands);
    commandResults = List.copyOf(commandResults);
  }

  /**
   * A register version sent to the peer.
   *
   * @param claimAgeNanos the time since the sending process claimed the lease without its peer; -1
   *     if it did not
   */
  public record RegisterUpdate(LeaseRegister register, long claimAgeNanos) {}

  /** The result of the forwarded command with this origin sequence. */
  public record CommandResult(long sequence, LeaseCommandResult outcome) {}
}
