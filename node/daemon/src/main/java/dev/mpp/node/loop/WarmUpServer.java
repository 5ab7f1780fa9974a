package dev.mpp.node.loop;

import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.ReplicationIntegrity;
import dev.mpp.core.model.ServerFacts.ReplicationStatus;
import dev.mpp.core.model.ServerFacts.SemiSyncStatus;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One of the two imaginary servers of {@link FailoverWarmUp}. Commands succeed immediately, and a
 * connected replica has no lag. Not thread-safe.
 */
final class WarmUpServer {
  final ServerAddress address;

  private final String gtidPrefix;
  private long transactions = 1;
  private boolean crashed;
  private boolean writable;
  private boolean replicating;
  private boolean waitsForAcks;

  /**
   * Creates a read-only server with replication stopped.
   *
   * @param gtidPrefix the text of a GTID set without its last sequence number
   */
  WarmUpServer(ServerAddress address, String gtidPrefix) {
    this.address = address;
    this.gtidPrefix = gtidPrefix;
  }

  /** Commits a transaction if the server is writable, and sends it to a connected replica. */
  void commit(WarmUpServer other) {
    if (writable) {
      transactions++;
      other.transactions = other.replicating ? transactions : other.transactions;
    }
  }

  void crash() {
    crashed = true;
    writable = false;
    replicating = false;
  }

  FenceOutcome fence() {
    writable = false;
    return crashed ? FenceOutcome.DOWN : FenceOutcome.FENCED;
  }

  void makeWritable() {
    writable = true;
  }

  void startReplication(WarmUpServer source) {
    replicating = true;
    transactions = Math.max(transactions, source.transactions);
  }

  void stopReplication() {
    replicating = false;
  }

  void setWaitsForAcks(boolean enabled) {
    waitsForAcks = enabled;
  }

  GtidSet executed() {
    return GtidSet.parse(gtidPrefix + transactions);
  }

  /** Returns the result of a poll, or empty if the server has crashed. */
  Optional<ServerFacts> poll(WarmUpServer other) {
    if (crashed) {
      return Optional.empty();
    }
    ReplicationStatus replication =
        new ReplicationStatus(
            other.address.toString(),
            replicating,
            replicating && !other.crashed,
            !writable,
            "",
            OptionalLong.of(0),
            executed());
    SemiSyncStatus semiSync =
        new SemiSyncStatus(waitsForAcks, other.replicating ? 1 : 0, 0, waitsForAcks, true);
    ReplicationIntegrity integrity =
        new ReplicationIntegrity(new RelayLogId(1, "1", "2"), "", 0, Optional.empty(), "");
    return Optional.of(
        new ServerFacts("", !writable, executed(), Optional.of(replication), semiSync, true)
            .withIntegrity(integrity));
  }
}
