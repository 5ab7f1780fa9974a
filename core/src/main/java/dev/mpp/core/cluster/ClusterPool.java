package dev.mpp.core.cluster;

import dev.mpp.core.event.ObserverContext;
import dev.mpp.core.event.OverrideRegistry;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolMessage;
import dev.mpp.core.pool.PoolState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The cluster members at this site, with their overrides. Event-loop thread only. */
final class ClusterPool {
  private final Map<ServerAddress, LocalMember> members = new HashMap<>();
  private final OverrideRegistry overrides;
  private Set<ServerAddress> writers;
  private PoolState state;

  ClusterPool(PoolState restored, OverrideRegistry overrides) {
    this.overrides = overrides;
    state = restored;
    writers =
        restored.servers().stream()
            .filter(server -> server.state() == ServerState.ACTIVE)
            .map(PoolState.Server::address)
            .collect(Collectors.toSet());
    restored.servers().forEach(server -> members.put(server.address(), new LocalMember(server)));
  }

  /** Returns the state as of the last {@link #update}, in the form in which it is stored. */
  PoolState state() {
    return state;
  }

  OverrideRegistry overrides() {
    return overrides;
  }

  Optional<LocalMember> findMember(ServerAddress address) {
    return Optional.ofNullable(members.get(address));
  }

  boolean areAllEvaluated() {
    return members.values().stream().allMatch(LocalMember::isEvaluated);
  }

  void applyConfig(PoolConfig config) {
    state = state.withConfig(config);
    members.keySet().retainAll(config.addresses());
    state
        .servers()
        .forEach(server -> members.putIfAbsent(server.address(), new LocalMember(server)));
    overrides.retainOnly(members.keySet());
  }

  /** Makes these members ACTIVE for as long as they are usable. Remote members are ignored. */
  void setWriters(List<ServerAddress> newWriters) {
    writers = Set.copyOf(newWriters);
  }

  /** Fails members that the polls of other members have just shown to be in another cluster. */
  void rejectForeignMembers(ClusterIdentity identity) {
    for (ServerView view : views(Map.of())) {
      view.galera()
          .flatMap(status -> identity.checkMember(view.address(), status))
          .ifPresent(findMember(view.address()).orElseThrow()::reject);
    }
  }

  /** Takes outdated members out of service, and returns the others to service. */
  void applyHolds(BootstrapVerifier verifier) {
    members.forEach((address, member) -> member.setHold(verifier.explainHold(address)));
  }

  /** Removes expired overrides, and journals the state changes since the last call. */
  void update(ObserverContext context) {
    for (ServerAddress address : overrides.expiredServers(context.nowNanos())) {
      String settings = overrides.remove(address).orElseThrow().settings().toString();
      context.deleteStoredOverride(address);
      context.journal(
          JournalKind.OVERRIDE, address.toString(), settings, "", "the override expired");
    }
    List<PoolState.Server> servers = new ArrayList<>();
    for (ServerView view : views(Map.of())) {
      ServerState previous = state.findServer(view.address()).orElseThrow().state();
      if (previous != view.state()) {
        context.journal(
            JournalKind.STATE,
            view.address().toString(),
            previous.name(),
            view.state().name(),
            explainState(view));
      }
      servers.add(
          PoolState.Server.of(
              view.address(),
              view.type(),
              view.consecutiveFailures(),
              view.measured(),
              HealthLevel.OK,
              view.state(),
              PoolMessage.of(view.message())));
    }
    state = PoolState.inherited(state.config(), servers, "");
  }

  private static String explainState(ServerView view) {
    if (!view.message().isEmpty()) {
      return view.message();
    }
    return view.override()
        .map(override -> "override " + override.settings())
        .orElse(
            view.state() == ServerState.ACTIVE ? "chosen as a writer" : "not chosen as a writer");
  }

  /** Returns the members in configured order. */
  List<ServerView> views(Map<ServerAddress, Long> skippedPolls) {
    List<ServerView> views = new ArrayList<>();
    for (PoolConfig.Member member : state.config().servers()) {
      ServerAddress address = member.address();
      views.add(
          findMember(address)
              .orElseThrow()
              .toView(
                  state.config(),
                  member.type(),
                  writers.contains(address),
                  overrides.find(address),
                  skippedPolls.getOrDefault(address, 0L)));
    }
    return views;
  }
}
