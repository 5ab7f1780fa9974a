package dev.mpp.core.pool;

import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.ServerAddress;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A deliberately simple second implementation of the pool rules, which shares only the events with
 * the production code. This base class holds the rules common to both kinds of pool. Not
 * thread-safe.
 */
abstract class PoolReferenceModel extends ModelServerSet {
  static final String MANUAL_RECOVERY = "Manual Recovery Initiated.";
  static final String PINNED = "Made ACTIVE by an operator's override.";
  static final String YIELDED = "Standing down for a server that an operator makes ACTIVE.";
  static final String HELD = "Held by an operator's override.";
  static final String LIFTED = "The operator's override was removed.";

  final int failureLimit;
  final boolean automaticRecovery;
  boolean allowed;
  boolean paused;

  /** Hosts that stay ACTIVE while the pool is paused. */
  final TreeSet<String> keepers = new TreeSet<>();

  /** The result of the last event: "OK", "ERROR", or empty if it was not an operator command. */
  String answer = "";

  PoolReferenceModel(PoolConfig config) {
    FailureThresholds l = config.thresholds();
    int[] thresholds = {l.info(), l.warn(), l.critical(), l.fail()};
    failureLimit = thresholds[config.failAt().ordinal() - 1];
    automaticRecovery = config.autoRecovery();
    for (PoolConfig.Member member : config.servers()) {
      servers.add(new ModelServer(member.address().toString(), servers.size(), thresholds));
    }
    choosePrimary();
  }

  static PoolReferenceModel of(PoolConfig config) {
    return new FailoverPoolModel(config);
  }

  // Rules specific to each kind of pool

  abstract void onFailedPoll(ModelServer server, boolean connectFailure, String error);

  /** Handles a healthy poll after the common updates to the counter, message and health floor. */
  abstract void onHealthyPoll(ModelServer server, String before, String prefix);

  abstract void afterPoll(ModelServer server, boolean wasUnknown, String prefix);

  abstract void onPromoted(ModelServer server);

  abstract void onPromotionFailed(ModelServer server);

  /** Handles a fenced server for which no override or recovery is pending. */
  abstract void onDemoted(ModelServer server, String reason);

  abstract void afterFence(String reason);

  abstract void onLeaseGranted();

  abstract void onResumed();

  /**
   * Handles an operator's activation and returns "OK" or "ERROR".
   *
   * @param server the server to activate, or null for the PRIMARY
   */
  abstract String activate(@Nullable ModelServer server);

  abstract int maxPinned();

  /** Called at the end of every event that was not refused. */
  abstract void afterEvent(PoolEvent event);

  // Events

  void apply(PoolEvent event) {
    commands.clear();
    journal.clear();
    answer = "";
    switch (event) {
      case PoolEvent.Polled e -> onPolled(e.results());
      case PoolEvent.WritePermission e -> setPermission(e.allowed(), e.reason());
      case PoolEvent.Promoted e -> {
        ModelServer server = find(e.server());
        if (server.promoting) {
          onPromoted(server);
        }
      }
      case PoolEvent.Adopted e -> throw new AssertionError("not among the searched events: " + e);
      case PoolEvent.PromotionFailed e -> {
        ModelServer server = find(e.server());
        if (server.promoting) {
          server.promoting = false;
          server.pendingReason = "";
          countFailure(server, "never", "Promotion failed: " + e.error());
          onPromotionFailed(server);
        }
      }
      case PoolEvent.Fenced e -> onFenced(find(e.server()));
      case PoolEvent.ProvenClean e -> {
        ModelServer server = find(e.server());
        if (automaticRecovery
            && server.isFailed()
            && server.isHealthy()
            && !server.isHeld()
            && !server.isBusy()) {
          resetToUnknown(server, "Automatic recovery: " + e.proof() + ".");
        }
      }
      case PoolEvent.PoolRecovered e -> {
        for (ModelServer server : inPriorityOrder()) {
          if (server.hasState("STANDBY") && !server.isBusy() && !server.isHeld()) {
            resetToUnknown(server, "Automatic recovery: " + e.proof() + ".");
          }
        }
      }
      case PoolEvent.Paused e -> setPaused(e.paused());
      case PoolEvent.Recover e -> answer = recover(find(e.server()));
      case PoolEvent.RecoverPool _ -> {
        for (ModelServer server : inPriorityOrder()) {
          if (server.isFailed()) {
            String result = recover(server);
            answer = answer.equals("OK") ? answer : result;
          }
        }
        answer = answer.isEmpty() ? "OK" : answer;
      }
      case PoolEvent.Activate e -> answer = activate(e.server().map(this::find).orElse(null));
      case PoolEvent.SetOverride e -> answer = override(find(e.server()), e);
    }
    if (!answer.equals("ERROR")) {
      afterEvent(event);
    }
  }

  /**
   * Simulates an MPP restart, which retains only failures and, for a paused pool, which servers
   * were ACTIVE.
   */
  void restart() {
    commands.clear();
    journal.clear();
    answer = "";
    keepers.clear();
    for (ModelServer server : servers) {
      if (server.hasState("ACTIVE")) {
        keepers.add(server.host);
      }
      server.promoting = false;
      server.fencing = false;
      server.pendingReason = "";
      server.stateOverride = "";
      server.statusOverride = -1;
      server.typeOverride = "";
      server.weightOverride = -1;
      server.lastPoll = "never";
      if (!server.isFailed()) {
        server.state = "UNKNOWN";
        server.message = "";
        server.healthFloor = 0;
        server.consecutiveFailures = server.consecutiveFailures < 0 ? -1 : 0;
      }
    }
    choosePrimary();
  }

  private void onPolled(Map<ServerAddress, PollResult> results) {
    for (ModelServer server : inPriorityOrder()) {
      PollResult result = results.get(ServerAddress.parse(server.host));
      boolean wasUnknown = server.hasState("UNKNOWN") && result != null;
      String prefix = "";
      if (result instanceof PollResult.NeverReached f) {
        String error = "Could not connect to mysql host " + server.host + ": " + f.error();
        boolean starts = server.hasState("UNKNOWN") && !server.isBusy() && !server.isHeld();
        countFailure(server, starts ? "none since the start" : "connect", error);
        if (starts) {
          server.healthFloor = server.consecutiveFailures >= failureLimit ? 4 : server.healthFloor;
        } else {
          onFailedPoll(server, true, error);
        }
      } else if (result instanceof PollResult.ConnectFailure f) {
        String error = "Could not connect to mysql host " + server.host + ": " + f.error();
        countFailure(server, "connect", error);
        server.servingPerReplica =
            !f.reasonToKeep().isEmpty() && server.hasState("ACTIVE") && !server.isBusy();
        onFailedPoll(server, true, error);
        if (server.servingPerReplica
            && server.consecutiveFailures >= failureLimit
            && trustsReplicaEvidence()) {
          server.message = error + "; kept ACTIVE: " + f.reasonToKeep();
        }
        server.servingPerReplica = false;
      } else if (result instanceof PollResult.ReplicationFailure f) {
        countFailure(server, "replication", f.error());
        onFailedPoll(server, false, f.error());
      } else if (result != null) {
        prefix = server.consecutiveFailures >= 1 ? ModelServer.RECOVERING_PREFIX : "";
        recordHealthyPoll(server, prefix);
        String warning = ((PollResult.Healthy) result).warning();
        if (!warning.isEmpty()
            && !server.isHeld()
            && (server.hasState("ACTIVE") || server.hasState("STANDBY"))) {
          server.healthFloor = Math.max(server.healthFloor, 2);
          server.message = server.message.isEmpty() ? warning : server.message;
        }
      }
      afterPoll(server, wasUnknown, prefix);
    }
  }

  static void countFailure(ModelServer server, String poll, String error) {
    if (server.lastPoll.equals("none since the start") && !poll.equals("none since the start")) {
      server.consecutiveFailures = 0;
      server.healthFloor = 0;
    }
    server.consecutiveFailures =
        server.consecutiveFailures < 0 ? 1 : server.consecutiveFailures + 1;
    server.lastPoll = poll;
    server.message = error;
  }

  /** Returns whether an unreachable server stays ACTIVE while a replica still receives from it. */
  abstract boolean trustsReplicaEvidence();

  private void recordHealthyPoll(ModelServer server, String prefix) {
    String before = server.message;
    boolean bareBefore = !before.isEmpty() && !before.startsWith(ModelServer.RECOVERING_PREFIX);
    server.consecutiveFailures = 0;
    server.lastPoll = "healthy";
    server.message = !prefix.isEmpty() && bareBefore ? prefix + before : "";
    if (!(server.hasState("UNKNOWN") && server.isBusy())) {
      server.healthFloor = 0;
    }
    if (server.isHeld()) {
      return;
    }
    if (server.hasState("UNKNOWN")) {
      String bare = ModelServer.stripRecoveringPrefix(before);
      server.message = bare.isEmpty() ? "" : prefix + bare;
      if (!server.isBusy()) {
        transition(server, "STANDBY");
      }
    } else if (server.isFailed()) {
      server.message =
          prefix
              + (server.primary ? "FAILED PRIMARY" : "FAILED")
              + " server is reporting recovery. "
              + (automaticRecovery
                  ? "Waiting for hold-down and proof of clean data."
                  : "Manual intervention required.");
    }
    onHealthyPoll(server, before, prefix);
  }

  private void setPermission(boolean value, String reason) {
    allowed = value;
    if (value) {
      onLeaseGranted();
      return;
    }
    for (ModelServer server : inPriorityOrder()) {
      if (!server.isBusy()) {
        server.pendingReason = "";
      }
      if (server.promoting || (server.hasState("ACTIVE") && !server.fencing)) {
        fence(server, reason);
      }
    }
  }

  private void onFenced(ModelServer server) {
    if (!server.fencing) {
      return;
    }
    server.fencing = false;
    String reason = server.pendingReason;
    server.pendingReason = "";
    if (server.isHeld()) {
      applyHeldState(server);
    } else if (reason.equals(MANUAL_RECOVERY) || reason.equals(LIFTED)) {
      resetToUnknown(server, reason);
    } else if (server.hasState("ACTIVE") || server.hasState("STANDBY")) {
      onDemoted(server, reason);
    }
    afterFence(reason);
  }

  private void setPaused(boolean value) {
    if (value == paused) {
      return;
    }
    paused = value;
    if (!paused) {
      keepers.clear();
      onResumed();
      return;
    }
    TreeSet<String> holders = new TreeSet<>();
    for (ModelServer server : servers) {
      if (server.hasState("ACTIVE") || server.promoting) {
        holders.add(server.host);
      }
    }
    if (!holders.isEmpty()) {
      keepers.clear();
      keepers.addAll(holders);
    }
  }

  boolean keepsRoleWhilePaused(ModelServer server) {
    return keepers.isEmpty() ? server.primary : keepers.contains(server.host);
  }

  // Operator commands

  private String recover(ModelServer server) {
    if (!server.stateOverride.isEmpty()) {
      return "ERROR";
    }
    if (server.hasState("ACTIVE") || (server.hasState("STANDBY") && server.isBusy())) {
      fence(server, MANUAL_RECOVERY);
    } else {
      resetToUnknown(server, MANUAL_RECOVERY);
    }
    return "OK";
  }

  private String override(ModelServer server, PoolEvent.SetOverride e) {
    String state = e.override().state().map(Enum::name).orElse("");
    String type = e.override().type().map(Enum::name).orElse("");
    boolean pin = state.equals("ACTIVE");
    int pins = 0;
    int otherPrimaries = 0;
    int otherSecondaries = 0;
    for (ModelServer o : servers) {
      pins += o != server && o.isPinned() ? 1 : 0;
      otherPrimaries += o != server && o.typeOverride.equals("PRIMARY") ? 1 : 0;
      otherSecondaries += o != server && o.typeOverride.equals("SECONDARY") ? 1 : 0;
    }
    if ((type.equals("PRIMARY") && otherPrimaries > 0)
        || (type.equals("SECONDARY") && otherSecondaries == servers.size() - 1)
        || (pin && pins >= maxPinned())
        || (pin && !server.isPinned() && !server.isResponsive() && !server.hasState("ACTIVE"))) {
      return "ERROR";
    }
    String stateBefore = server.stateOverride;
    server.stateOverride = state;
    server.statusOverride = e.override().status().map(Enum::ordinal).orElse(-1);
    server.typeOverride = type;
    server.weightOverride = e.override().weight().orElse(-1);
    choosePrimary();
    if (!stateBefore.equals(state)) {
      onStateOverrideChanged(server, stateBefore);
    }
    return "OK";
  }

  private void onStateOverrideChanged(ModelServer server, String before) {
    if (before.equals("ACTIVE") && !server.isBusy()) {
      server.pendingReason = "";
    }
    boolean wasHeld = !before.isEmpty() && !before.equals("ACTIVE");
    if (server.isHeld() && server.mayWrite()) {
      fence(server, HELD);
    } else if (server.isHeld()) {
      applyHeldState(server);
    } else if (wasHeld && server.isBusy() && !server.isFailed()) {
      server.pendingReason = LIFTED;
    } else if (wasHeld) {
      resetToUnknown(server, LIFTED);
    }
  }

  private void applyHeldState(ModelServer server) {
    server.healthFloor = 0;
    server.message = HELD;
    server.pendingReason = "";
    if (server.isFailed() && server.stateOverride.equals("STANDBY")) {
      transition(server, "UNKNOWN");
    }
    transition(server, server.stateOverride);
  }
}
