package dev.mpp.core.pool;

import dev.mpp.core.model.ServerAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds the reference model's servers, ranks them and records their commands and transitions. Not
 * thread-safe.
 */
abstract class ModelServerSet {
  /** In configuration order. */
  final List<ModelServer> servers = new ArrayList<>();

  final List<String> commands = new ArrayList<>();
  final List<String> journal = new ArrayList<>();

  /**
   * Chooses as PRIMARY the server overridden to that type, or else the first that is not overridden
   * to SECONDARY.
   */
  void choosePrimary() {
    ModelServer chosen = null;
    for (ModelServer server : servers) {
      server.primary = false;
      if (server.typeOverride.equals("PRIMARY")) {
        chosen = server;
      }
    }
    if (chosen == null && !servers.getFirst().typeOverride.equals("SECONDARY")) {
      chosen = servers.getFirst();
    }
    if (chosen == null) {
      for (ModelServer server : inPriorityOrder()) {
        if (chosen == null && !server.typeOverride.equals("SECONDARY")) {
          chosen = server;
        }
      }
    }
    if (chosen == null) {
      throw new AssertionError("no server is PRIMARY");
    }
    chosen.primary = true;
  }

  /** Returns the PRIMARY first, then the others by descending weight and configuration order. */
  List<ModelServer> inPriorityOrder() {
    List<ModelServer> order = new ArrayList<>(servers);
    order.sort(
        (a, b) -> {
          if (a.primary != b.primary) {
            return a.primary ? -1 : 1;
          }
          return a.weight() != b.weight() ? b.weight() - a.weight() : a.configIndex - b.configIndex;
        });
    return order;
  }

  ModelServer primary() {
    return inPriorityOrder().getFirst();
  }

  int countWriters() {
    int count = 0;
    for (ModelServer server : servers) {
      count += server.mayWrite() ? 1 : 0;
    }
    return count;
  }

  void resetToUnknown(ModelServer server, String message) {
    server.consecutiveFailures = 0;
    server.healthFloor = 2;
    server.message = message;
    server.lastPoll = "never";
    server.pendingReason = server.isBusy() ? server.pendingReason : "";
    transition(server, "UNKNOWN");
  }

  /** Moves a server that an operator pinned as ACTIVE to STANDBY from any state. */
  void forceStandby(ModelServer server) {
    if (!server.hasState("STANDBY")) {
      transition(server, "UNKNOWN");
      server.healthFloor = 0;
      transition(server, "STANDBY");
    }
  }

  void transition(ModelServer server, String state) {
    if (!server.hasState(state)) {
      journal.add(server.host + " " + server.state + ">" + state);
      server.state = state;
    }
  }

  void promote(ModelServer server, String reason) {
    server.promoting = true;
    server.pendingReason = reason;
    commands.add("promote " + server.host + " " + ModelServer.stripRecoveringPrefix(reason));
  }

  void fence(ModelServer server, String reason) {
    if (!server.fencing) {
      commands.add("fence " + server.host + " " + ModelServer.stripRecoveringPrefix(reason));
    }
    server.promoting = false;
    server.fencing = true;
    server.pendingReason = reason;
  }

  ModelServer find(ServerAddress address) {
    for (ModelServer server : servers) {
      if (server.host.equals(address.toString())) {
        return server;
      }
    }
    throw new AssertionError(address);
  }
}
