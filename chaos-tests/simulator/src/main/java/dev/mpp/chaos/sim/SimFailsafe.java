package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.model.FailsafeStatus;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One server's side of failsafe mode, with the guards of {@code failsafe.sql}: its heartbeats,
 * their ACKs and the permit. Simulation thread only.
 */
final class SimFailsafe {
  private static final long MS = SimWorld.MS;

  /** Replication is computed lazily, so a waiting heartbeat has it computed at this interval. */
  private static final long REPLICATION_STEP_NANOS = 150 * MS;

  /** The row in {@code mpp.failsafe}. */
  private static final class Row {
    /** The replica whose connection existed at enabling; null for the unknown replica. */
    final @Nullable SimServer replica;

    final long connectionId;
    boolean connectionKilled;
    long permitUntilNanos = Long.MIN_VALUE;

    Row(@Nullable SimServer replica) {
      this.replica = replica;
      this.connectionId = replica == null ? 0 : replica.connectionId;
    }
  }

  /** A heartbeat that waits for its ACK. */
  private record Heartbeat(Row row, long number, long beganAtNanos, long releasedCommitsBefore) {}

  private final SimWorld world;
  private final SimServer server;
  private final SimRandom random;

  /** The heartbeats in the binary log. */
  SimHeartbeatLog executed = SimHeartbeatLog.EMPTY;

  /** The executed heartbeats and those in the relay log. */
  SimHeartbeatLog received = SimHeartbeatLog.EMPTY;

  /** Delays the ACKs of this server's heartbeats, in addition to the network's latency. */
  long ackDelayNanos;

  private List<String> notedConnections = List.of();
  private @Nullable Row row;
  private @Nullable Heartbeat waiting;
  private boolean ackSent;
  private boolean eventScheduled;

  SimFailsafe(SimWorld world, SimServer server) {
    this.world = world;
    this.server = server;
    this.random = world.randomStream("heartbeats");
  }

  // Statements

  /** Remembers the connections to which the next {@link #enable} may bind the permit. */
  void noteConnections() {
    server.service.catchUp();
    notedConnections = listConnections();
  }

  private List<String> listConnections() {
    return Stream.concat(
            server.service.servers.stream()
                .filter(replica -> replica.isSemiSyncClientOf(server))
                .map(replica -> replica.id + "/" + replica.connectionId),
            Stream.of("unknown").filter(_ -> server.hasUnknownReplica()))
        .toList();
  }

  /** Binds the permit to the only semi-sync connection. Returns false if there is none. */
  boolean enable() {
    server.service.catchUp();
    if (!server.isWritable()
        || !server.semiSync
        || server.countSemiSyncClients() != 1
        || !notedConnections.containsAll(listConnections())) {
      return false;
    }
    row =
        new Row(
            server.service.servers.stream()
                .filter(replica -> replica.isSemiSyncClientOf(server))
                .findFirst()
                .orElse(null));
    scheduleEvent();
    return true;
  }

  void disable() {
    row = null;
  }

  /** Commits other servers' heartbeats, given as MariaDB GTIDs. */
  void repeat(List<String> gtids) {
    server.service.catchUp();
    for (String gtid : gtids) {
      String[] parts = gtid.split("-", -1);
      int origin = Integer.parseInt(parts[1]);
      long number = Math.max(Long.parseLong(parts[2]), executed.latestOf(origin));
      replaceLog(executed.withLatest(origin, number));
    }
  }

  /** Simulates {@code KILL QUERY}, after which MariaDB completes the heartbeat without an ACK. */
  void killWaitingHeartbeat() {
    Heartbeat heartbeat = waiting;
    if (heartbeat != null) {
      server.releasedCommits++;
      complete(heartbeat);
    }
  }

  /** Replaces the heartbeats in the binary log, and discards those in the relay log. */
  void replaceLog(SimHeartbeatLog heartbeats) {
    executed = heartbeats;
    received = heartbeats;
  }

  // Events of the server

  /** A waiting heartbeat stays in the binary log, and may become an errant transaction. */
  void onFenced() {
    waiting = null;
  }

  /** The restart truncates a waiting heartbeat, which a replica may already have. */
  void onCrashed() {
    Heartbeat heartbeat = waiting;
    replaceLog(
        heartbeat == null || executed.latestOf(server.id) != heartbeat.number()
            ? executed
            : executed.withLatest(server.id, heartbeat.number() - 1));
    waiting = null;
    onReplicasDisconnected();
  }

  void onReplicasDisconnected() {
    if (row != null) {
      row.connectionKilled = true;
    }
  }

  /** Sends the replica's ACK if it has received the waiting heartbeat. */
  void onReplicaAcknowledges(SimServer replica) {
    Heartbeat heartbeat = waiting;
    if (heartbeat != null
        && !ackSent
        && replica.failsafe.received.latestOf(server.id) >= heartbeat.number()) {
      ackSent = true;
      world.time.after(
          ackDelayNanos + world.net.extraLatencyNanos(replica.site, server.site),
          () -> complete(heartbeat));
    }
  }

  // The dead-man event

  boolean hasPermit() {
    return row != null && world.time.now() < row.permitUntilNanos;
  }

  boolean hasWaitingHeartbeat() {
    return waiting != null;
  }

  private void scheduleEvent() {
    if (!eventScheduled) {
      eventScheduled = true;
      world.time.at(server.nextEventRunNanos(world.time.now() + MS), this::runEvent);
    }
  }

  private void runEvent() {
    eventScheduled = false;
    Row current = row;
    if (current == null || server.readOnly || !server.up) {
      return; // A promotion deletes the row.
    }
    scheduleEvent();
    if (server.frozen || server.isDiskHung() || !(server.isLocked() || hasPermit())) {
      return;
    }
    server.service.catchUp();
    if (world.bugs.isEnabled(InjectedBug.PERMIT_WITHOUT_ACK) && hasOnlyBoundConnection(current)) {
      grantPermit(current, world.time.now());
    }
    if (waiting == null && verifyConnection(current)) {
      long number = executed.latestOf(server.id) + 1;
      replaceLog(executed.withLatest(server.id, number));
      Heartbeat heartbeat =
          new Heartbeat(current, number, world.time.now(), server.releasedCommits);
      waiting = heartbeat;
      ackSent = false;
      world.time.after(random.nanosBetweenMillis(1, 40), () -> awaitAck(heartbeat));
    }
  }

  private void awaitAck(Heartbeat heartbeat) {
    if (!heartbeat.equals(waiting)) {
      return;
    }
    server.service.catchUp();
    if (server.hasUnknownReplica()) {
      complete(heartbeat);
    } else if (!ackSent) {
      world.time.after(REPLICATION_STEP_NANOS, () -> awaitAck(heartbeat));
    }
  }

  private void complete(Heartbeat heartbeat) {
    if (!heartbeat.equals(waiting)) {
      return;
    }
    if (server.frozen) {
      world.time.after(REPLICATION_STEP_NANOS, () -> complete(heartbeat));
      return;
    }
    waiting = null;
    boolean acknowledged =
        server.releasedCommits == heartbeat.releasedCommitsBefore()
            || world.bugs.isEnabled(InjectedBug.PERMIT_FROM_COMPLETED_COMMIT);
    if (heartbeat.row() == row && verifyConnection(heartbeat.row()) && acknowledged) {
      grantPermit(
          heartbeat.row(),
          world.bugs.isEnabled(InjectedBug.PERMIT_FROM_ACK_TIME)
              ? world.time.now()
              : heartbeat.beganAtNanos());
    }
  }

  private void grantPermit(Row target, long fromNanos) {
    target.permitUntilNanos =
        fromNanos + server.lockTimeoutNanos() + server.toTrueNanos(1_000 * MS);
  }

  /** Ends failsafe mode unless commits wait for the connection that existed at enabling. */
  private boolean verifyConnection(Row current) {
    boolean trusted =
        hasOnlyBoundConnection(current)
            || (server.semiSync && world.bugs.isEnabled(InjectedBug.PERMIT_FROM_ANY_REPLICA));
    if (!trusted) {
      disable();
    }
    return trusted;
  }

  private boolean hasOnlyBoundConnection(Row current) {
    SimServer replica = current.replica;
    if (!server.semiSync
        || current.connectionKilled
        || server.hasUnknownReplica() != (replica == null)
        || server.service.servers.stream().anyMatch(s -> s != replica && s.sendsAcksTo(server))) {
      return false;
    }
    // The dump thread outlives a connection whose end the server cannot notice.
    return replica == null
        || replica.frozen
        || !world.net.canConnect(replica.site, server.site)
        || (replica.sendsAcksTo(server) && replica.connectionId == current.connectionId);
  }

  FailsafeStatus status() {
    boolean readable = !server.readOnly && server.semiSync;
    SimServer source = server.source;
    return new FailsafeStatus(
        readable && row != null,
        readable && hasPermit(),
        source == null ? 0 : received.latestOf(source.id));
  }
}
