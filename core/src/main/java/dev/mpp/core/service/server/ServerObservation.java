package dev.mpp.core.service.server;

import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The last known state of a server at any site, from a local poll or from its site's latest view.
 * These are the core's only sources of information about servers.
 *
 * @param siteReachable whether the server's site has sent a recent view; always true for the local
 *     site
 * @param state the state that its own site has assigned
 * @param consecutiveFailures failed polls in a row, as counted by its site
 * @param facts the result of the last successful poll; empty before the first
 * @param pollFailure why the last poll failed; empty after a success and before the first poll
 * @param receivedAtNanos when this process received the information
 * @param wallMillis the time of the last poll by its site's wall clock, for display
 * @param polledAfterNanos a lower bound, on this process's clock, on when the poll of {@code facts}
 *     began; {@link dev.mpp.core.lease.LeaseClock#NEVER} if unknown
 * @param admitted whether the server is in its hold-down and has an {@link EarlyAdmission}
 */
public record ServerObservation(
    SiteId site,
    ServerAddress address,
    boolean siteReachable,
    ServerType type,
    ServerState state,
    int consecutiveFailures,
    Optional<ServerFacts> facts,
    Optional<PollFailure> pollFailure,
    long receivedAtNanos,
    long wallMillis,
    long polledAfterNanos,
    boolean admitted) {
  /** Creates an observation with only a poll result, without pool state or times. */
  public ServerObservation(
      SiteId site,
      ServerAddress address,
      boolean siteReachable,
      Optional<ServerFacts> facts,
      Optional<PollFailure> pollFailure) {
    this(
        site,
        address,
        siteReachable,
        ServerType.SECONDARY,
        ServerState.UNKNOWN,
        0,
        facts,
        pollFailure,
        0,
        0,
        LeaseClock.NEVER,
        false);
  }

  /** Creates an observation of a reachable ACTIVE server, without times. */
  public static ServerObservation ofActive(SiteId site, ServerAddress address, ServerFacts facts) {
    return new ServerObservation(
        site,
        address,
        true,
        ServerType.PRIMARY,
        ServerState.ACTIVE,
        0,
        Optional.of(facts),
        Optional.empty(),
        0,
        0,
        LeaseClock.NEVER,
        false);
  }

  /**
   * Returns the servers in another site's view plus those configured for it locally. The lists can
   * differ during a configuration change.
   *
   * @param peer null if the site is unreachable
   * @param viewCreationTimes see {@link StepContext#viewCreatedAtNanos}
   */
  public static List<ServerObservation> ofRemoteSite(
      SiteId site,
      List<ServerAddress> configured,
      @Nullable PeerState peer,
      ServiceName service,
      ToLongFunction<SiteView.ViewId> viewCreationTimes) {
    PoolView pool = peer == null ? null : peer.pool(service).orElse(null);
    List<ServerObservation> observations = new ArrayList<>(configured.size());
    List<ServerView> reported = pool == null ? List.of() : pool.servers();
    for (ServerView view : reported) {
      observations.add(
          new ServerObservation(
              site,
              view.address(),
              true,
              view.type(),
              view.state(),
              view.consecutiveFailures(),
              view.facts(),
              view.pollFailure(),
              peer == null ? 0 : peer.lastContactAtNanos(),
              view.lastWallMillis(),
              viewCreationTimes.applyAsLong(view.afterView()),
              view.admitted()));
    }
    for (ServerAddress address : configured) {
      if (reported.stream().noneMatch(view -> view.address().equals(address))) {
        observations.add(
            new ServerObservation(site, address, pool != null, Optional.empty(), Optional.empty()));
      }
    }
    return observations;
  }

  /** Returns whether both observations have the same server, reachability and poll result. */
  public boolean hasSameContent(ServerObservation other) {
    return this == other
        || (address.equals(other.address)
            && siteReachable == other.siteReachable
            && pollFailure.equals(other.pollFailure)
            && facts.equals(other.facts));
  }

  /** Returns whether the server's site is reachable and its last poll succeeded. */
  public boolean isReachable() {
    return siteReachable && pollFailure.isEmpty() && facts.isPresent();
  }

  /**
   * Returns whether the server could be promoted if it had the only copy of some commits: it has
   * been polled, is not configured read-only and {@linkplain #isExcludedAsFailed is not failed}.
   */
  public boolean isPotentialSuccessor() {
    return facts.isPresent() && type != ServerType.READ_ONLY && !isExcludedAsFailed();
  }

  /** Returns whether the server is in a failed state and has not been admitted early. */
  public boolean isExcludedAsFailed() {
    return state.isFailed() && !admitted;
  }

  /** Returns whether the server is reachable and applications can write to it. */
  public boolean isWritable() {
    return isReachable() && requireFacts().access() == ServerFacts.WriteAccess.ALL;
  }

  /** Returns whether a source is configured, whether or not replication is running. */
  public boolean hasConfiguredSource() {
    return requireFacts().replication().isPresent();
  }

  /**
   * Returns whether the I/O thread is started, so that the server's transactions may come from
   * another server.
   */
  public boolean isIoThreadStarted() {
    return requireFacts().isIoThreadStarted();
  }

  /** Returns whether {@code other} is this server's configured replication source. */
  public boolean hasSource(ServerObservation other) {
    return requireFacts().hasSource(other.address);
  }

  /** Returns the facts, and throws if the server has never been polled successfully. */
  public ServerFacts requireFacts() {
    return facts.orElseThrow();
  }

  @Override
  public String toString() {
    return address + " of " + site;
  }
}
