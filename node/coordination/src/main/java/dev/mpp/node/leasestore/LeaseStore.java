package dev.mpp.node.leasestore;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * One member's interface to the replicated store that records which site holds each service's
 * lease. Implemented with Raft in quorum mode, and with a two-site protocol in pair and solo mode.
 */
public interface LeaseStore extends AutoCloseable {

  /** Receives everything that the local replica applies, in order, on the replica's thread. */
  interface Listener {
    /**
     * Called after a command was applied. Must return quickly and must not throw.
     *
     * @param waitedNanos the time since the entry arrived at this member; 0 if unknown
     */
    void onApplied(
        LeaseCommand command, LeaseCommandResult outcome, LeaseStoreState after, long waitedNanos);

    /**
     * Called when the state was loaded at startup or replaced by a snapshot. Every lease must then
     * be treated as just renewed.
     */
    void onRestored(LeaseStoreState state);

    /**
     * Called when the set of voters has changed, on a different thread than the other callbacks.
     *
     * @param leader the leader's site; empty if unknown
     */
    default void onMembersChanged(List<Member> before, List<Member> after, String leader) {}
  }

  /**
   * Starts the local replica. Throws an exception that includes the remedy if the storage is
   * damaged or belongs to another node.
   */
  void start();

  /**
   * Proposes a command without blocking. The future completes when some replica has applied the
   * command, or fails after a bounded time, in which case the command may still be applied later.
   * Only {@link Listener#onApplied} grants authority to act.
   */
  CompletableFuture<LeaseCommandResult> propose(LeaseCommand command);

  /** Requests, asynchronously and as a hint only, that this member become the leader. */
  void preferLeadership();

  /** Requests, asynchronously and as a hint only, that the given site become the leader. */
  default void yieldLeadership(SiteId target) {}

  /**
   * Pair mode: sets the services for which this site's connectivity suffices to serve alone, each
   * with the time it was observed.
   */
  default void updateReachability(Map<ServiceName, Long> seenAtNanos) {}

  /** Pair mode: records an operator's assurance that the peer site is not serving the service. */
  default void forceTakeover(ServiceName service, String requestedBy, String reason) {}

  /**
   * Pair mode: records contact with the peer outside the lease store's own connections.
   * Thread-safe.
   */
  default void recordPeerContact() {}

  /**
   * Returns whether the ID is that of a voter or potential voter, as opposed to a non-voting
   * standby instance.
   */
  static boolean isVoter(String memberId) {
    return RaftMemberIds.isVoter(memberId);
  }

  /** Returns the current voters as known locally, sorted by site. */
  default List<Member> voters() {
    return List.of();
  }

  /** Returns the ID under which this member votes, or will vote once it is added. */
  default String localMemberId() {
    return "";
  }

  /**
   * Replaces the configured members after a reload, without blocking. They determine the non-voters
   * and the sites that proposals may name, but never the voters.
   */
  default void setConfiguredMembers(List<LeaseStoreMember> members) {}

  /**
   * Changes the set of voters, blocking for at most 20 s. Requires a majority of both the old and
   * new voters, and each new voter must be running and catch up. On return, the added voters vote.
   *
   * @param expectedVoters the voters that the caller saw; the change is refused if they have
   *     changed
   * @throws IOException if the change was refused or not confirmed; an unconfirmed change may still
   *     take effect
   */
  default void changeVoters(List<Member> expectedVoters, List<Member> newVoters)
      throws IOException {
    throw new IOException("this lease store does not support membership changes");
  }

  /**
   * A voting member.
   *
   * @param id identifies the member's storage; a replacement storage at the same site has a
   *     different ID
   * @param address the {@code host:port} of its lease store
   */
  record Member(SiteId site, String id, String address) {}

  /** Returns warnings for operators about the members. */
  default List<NodeWarning> warnings() {
    return List.of();
  }

  /** The {@link #pendingDiskWriteTime} from which a disk counts as stalled instead of busy. */
  long DISK_STALL_SECONDS = 5;

  /** Returns how long the current disk write has been pending; zero if there is none. */
  default Duration pendingDiskWriteTime() {
    return Duration.ZERO;
  }

  /** Returns this member's replication status, for display only. */
  LeaseStoreHealth health();

  @Override
  void close();
}
