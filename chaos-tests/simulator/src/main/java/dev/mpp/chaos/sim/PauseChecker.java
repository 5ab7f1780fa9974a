package dev.mpp.chaos.sim;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that one node does not move the role during a pause (R8), from the node's events and
 * commands alone. A server whose relay log was applied during the pause may become the writer only
 * if an operator has pinned it since the pause began, or a switchover had handed the role over.
 * Simulation thread only.
 */
final class PauseChecker {
  private final Map<ServerAddress, ServiceName> pinned = new HashMap<>();
  private final Map<ServerAddress, ServiceName> prepared = new HashMap<>();
  private LeaseStoreState store = LeaseStoreState.EMPTY;

  /** Returns the server that the commands promote in violation of a pause, if any. */
  Optional<ServerAddress> findViolation(SiteEvent event, List<SiteCommand> commands) {
    switch (event) {
      case SiteEvent.LeaseStoreRestored restored -> observe(restored.state());
      case SiteEvent.LeaseCommandApplied applied -> observe(applied.newState());
      case SiteEvent.OperatorOverride command
          when command.override().pinsActive() && isPaused(command.service()) ->
          pinned.put(command.server(), command.service());
      case SiteEvent.PrepareDone done when isPaused(done.service()) ->
          prepared.put(done.server(), done.service());
      default -> {}
    }
    for (SiteCommand command : commands) {
      // Every promotion records its server first, even one that leaves it read-only in strict mode.
      if (command instanceof SiteCommand.Propose propose
          && propose.command() instanceof LeaseCommand.SetInSyncSites update
          && isForbidden(update)) {
        return update.writer();
      }
    }
    return Optional.empty();
  }

  /** Adds the pins of the site's other instance, whose heartbeats carry its overrides. */
  void inheritPins(PauseChecker other) {
    pinned.putAll(other.pinned);
  }

  private boolean isForbidden(LeaseCommand.SetInSyncSites update) {
    LeaseEntry entry = store.entry(update.service());
    return update
            .writer()
            .filter(server -> prepared.containsKey(server) && !pinned.containsKey(server))
            .isPresent()
        && entry.writer().isPresent()
        && !entry.writer().equals(update.writer())
        && !entry.settings().isHandedOver();
  }

  private void observe(LeaseStoreState state) {
    store = state;
    pinned.values().removeIf(service -> !isPaused(service));
    prepared.values().removeIf(service -> !isPaused(service));
  }

  private boolean isPaused(ServiceName service) {
    return store.entry(service).paused().isPresent();
  }
}
