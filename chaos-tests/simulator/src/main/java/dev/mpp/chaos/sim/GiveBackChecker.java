package dev.mpp.chaos.sim;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that a successor gives the role back only for a server that has everything in the
 * successor's relay log (R38). It reads the simulated logs, not what the polls reported. A server
 * that loses data after its poll is no violation, because its own site checks it again. Simulation
 * thread only.
 */
final class GiveBackChecker {
  /** The transactions that each server really had when it answered a poll while read-only. */
  private final Map<SimServer, GtidSet> polledPositions = new HashMap<>();

  void onPolled(SimServer server) {
    if (server.readOnly) {
      polledPositions.merge(server, server.log.gtids(server.applied), GtidSet::union);
    }
  }

  /** Checks the journal entries among a node's commands. */
  void check(SimWorld world, List<SiteCommand> commands) {
    for (SiteCommand command : commands) {
      if (command instanceof SiteCommand.AppendJournal entry
          && entry.type() == JournalKind.PROMOTION
          && entry.to().equals("GIVING BACK")) {
        SimServer successor = world.server(ServerAddress.parse(entry.subject()));
        GtidSet received = successor.log.gtids(successor.log.total());
        if (polledPositions.entrySet().stream()
            .noneMatch(
                other ->
                    other.getKey() != successor
                        && other.getKey().service == successor.service
                        && other.getValue().contains(received))) {
          world.checker.recordIncompleteGiveBack(successor.address, world.time.now());
        }
      }
    }
  }
}
