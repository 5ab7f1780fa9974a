package dev.mpp.view.status.evidence;

import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.Optional;

/** Decides from a site's view whether its ACTIVE server accepts commits. */
public final class WriterHealth {
  private WriterHealth() {}

  /** Returns the pool's ACTIVE server if it is known to accept commits. */
  public static Optional<ServerView> findWritableServer(PoolView pool) {
    if (pool.failoverPhase().equals(Optional.of(FailoverPhase.FENCE))) {
      return Optional.empty(); // A server stays ACTIVE until its fence completes.
    }
    return pool.servers().stream()
        .filter(serverView -> serverView.state() == ServerState.ACTIVE && !pool.isWriteSuspended())
        .filter(
            serverView ->
                pool.cluster().stream()
                    .allMatch(cluster -> cluster.writers().indexOf(serverView.address()) <= 0))
        .filter(
            serverView ->
                serverView.isServingUnpolled()
                    || (serverView.consecutiveFailures() == 0 && !isFailing(serverView)))
        .findFirst();
  }

  /**
   * Returns whether the server's polls are critical or MPP's heartbeat commits have stopped on it.
   */
  public static boolean isFailing(ServerView serverView) {
    return serverView.measured().isAtLeastAsBadAs(HealthLevel.OK_CRITICAL)
        || serverView.galeraAssessment().stalled()
        || serverView.facts().filter(facts -> facts.commitProbe().isStalledOrFailed()).isPresent();
  }

  /**
   * Returns whether the ACTIVE server has failed too few polls to show that clients cannot write.
   */
  public static boolean hasOnlyLatePolls(PoolView pool) {
    return !pool.isWriteSuspended()
        && pool.servers().stream()
            .anyMatch(
                server ->
                    server.state() == ServerState.ACTIVE
                        && server
                            .pollFailure()
                            .filter(failure -> !failure.indicatesServerDown())
                            .isPresent()
                        && !isFailing(server));
  }

  /** Returns whether writes are suspended, or commits wait for a semi-sync ACK. */
  public static boolean isWaitingForReplica(PoolView pool) {
    return pool.isWriteSuspended()
        || findWritableServer(pool).filter(WriterHealth::isWaitingForAck).isPresent();
  }

  public static boolean isWaitingForAck(ServerView server) {
    return server
        .facts()
        .filter(facts -> facts.commitProbe().outcome() == CommitProbe.Outcome.WAITS_FOR_REPLICA)
        .isPresent();
  }

  /** Returns whether the server shows no fault that could make it give up the ACTIVE role. */
  public static boolean isHealthy(ServerView server) {
    return server.isInService()
        && !isFailing(server)
        && server.pollFailure().filter(PollFailure::indicatesServerDown).isEmpty()
        && server.galera().stream().allMatch(galera -> galera.isUsable() && !galera.isDonor());
  }
}
