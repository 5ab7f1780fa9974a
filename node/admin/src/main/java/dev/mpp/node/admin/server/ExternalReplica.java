package dev.mpp.node.admin.server;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.MySqlGtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.AllowedSources;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.GtidGapReader;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import dev.mpp.node.mysql.statements.SemiSyncVariables;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a replica outside the pools, such as a data warehouse, replicating from the ACTIVE server.
 * The replica may be writable and have filters, a delay, other channels and local transactions.
 * Only the source of its default channel is changed; the account and other settings are kept.
 *
 * <pre>
 * Condition of the replica                    Action
 * ------------------------------------------  -------------------------------------------
 * semi-sync ACKs are enabled                  always disable them
 * no GTID source, or SQL thread stopped       warn only; an operator may be working on it
 * source is not the ACTIVE server             stop, compare GTID sets, repoint
 * needs transactions purged on ACTIVE         warn, and wait until it has applied them
 * applied only heartbeats that ACTIVE lacks   repeat them on the ACTIVE server, repoint
 * applied transactions that ACTIVE lacks      leave replication stopped and warn
 * login with the service's account rejected   set the current password, once
 * </pre>
 *
 * <p>Only one thread at a time may call {@link #reconcile}. Any thread may call {@link #warning}.
 */
public final class ExternalReplica implements AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  private static final long ER_ACCESS_DENIED_ERROR = 1045;

  /** The replica's state. The constant names are written to the journal. */
  private enum State {
    REPLICATING("REPLICATING"),
    /** The I/O thread is trying to connect, or the SQL thread has to catch up. */
    WAITING("WAITING"),
    /** Replication is stopped and needs an operator. */
    STOPPED("STOPPED"),
    /** MPP stopped replication because of errant transactions. */
    DIVERGED("DIVERGED"),
    /** MPP could not inspect or reconfigure the replica and will retry. */
    FAILED("FAILED");

    private final String externalName;

    State(String externalName) {
      this.externalName = externalName;
    }

    /** Returns the stable name used in the journal. */
    public String externalName() {
      return externalName;
    }

    @Override
    public String toString() {
      return externalName();
    }
  }

  private final ServerAddress address;
  private final Credentials manager;
  private final ServerSession.Factory logins;
  private final Map<ServerAddress, ServerSession.Factory> sourceLogins = new HashMap<>();
  private final Optional<Credentials> replication;
  private final BiConsumer<String, String> journal;
  private volatile @Nullable ServerSession session;
  private volatile String warning = "";
  private State state = State.REPLICATING;

  /** Whether MPP stopped replication and has not yet managed to restart it. */
  private boolean restartPending;

  /**
   * Whether MPP stopped the I/O thread until the replica can be repointed. The old source may
   * become ACTIVE again first.
   */
  private boolean ioThreadPaused;

  private String lastConfiguredPassword = "";

  /**
   * @param replication the service's replication account, which this replica may also use
   * @param journal receives the new state or new source, and the reason
   */
  public ExternalReplica(
      ServerAddress address,
      Credentials manager,
      Optional<Credentials> replication,
      BiConsumer<String, String> journal) {
    this.address = address;
    this.manager = manager;
    this.logins = new ServerSession.Factory(address, manager, CONNECT_TIMEOUT);
    this.replication = replication;
    this.journal = journal;
  }

  /**
   * Returns the problem and remedy found by the last {@link #reconcile}, or an empty string if
   * replication is healthy.
   */
  public String warning() {
    return warning;
  }

  /**
   * Inspects the replica and takes the actions in the class comment. Blocks, for a minute if a
   * server is frozen.
   *
   * @param active the desired source; empty to leave the source unchanged
   * @return whether the servers responded
   */
  public boolean reconcile(Optional<ServerAddress> active) {
    try {
      ServerSession replica = session;
      replica = replica == null ? logins.open() : replica;
      session = replica;
      disableSemiSyncAcks(replica);
      if (active.isPresent()) {
        ensureReplicatesFrom(replica, active.get());
      }
      return true;
    } catch (IOException | SQLException | RuntimeException e) {
      close();
      transitionTo(
          State.FAILED,
          ("MPP cannot keep it replicating from the ACTIVE server: %s; if it is"
                  + " running, see mpp mysql check %s")
              .formatted(e.getMessage(), address));
      return false;
    }
  }

  /**
   * Disables semi-sync on the replica. The ACTIVE server accepts an ACK from any replica, but an
   * external replica cannot be used for failover.
   */
  private void disableSemiSyncAcks(ServerSession replica) throws SQLException {
    Connection connection = replica.connection();
    if (SemiSyncVariables.readReplicaEnabled(connection).orElse(false)) {
      Optional<ReplicationChannel> receiving =
          ReplicationChannel.readDefault(connection, replica.dialect())
              .filter(ReplicationChannel::isIoThreadStarted);
      if (receiving.isPresent()) {
        restartPending |= receiving.get().isSqlThreadRunning();
        // The setting takes effect when the I/O thread connects.
        StoredProcedures.controlReplication(connection, "stop receiver");
      }
      SemiSyncVariables.setReplicaEnabled(connection, false);
      if (receiving.filter(ReplicationChannel::isSqlThreadRunning).isPresent()) {
        StoredProcedures.controlReplication(connection, "start");
        restartPending = false;
      }
      journal.accept(
          "",
          ("disabled semi-sync, because an external replica must not send ACKs; remove"
                  + " rpl_semi_sync_%s_enabled from its my.cnf")
              .formatted(replica.dialect().choose("slave", "replica")));
    }
  }

  private void ensureReplicatesFrom(ServerSession replica, ServerAddress active)
      throws SQLException, IOException {
    ReplicationChannel channel = replica.defaultChannel().orElse(null);
    // The I/O thread would fetch transactions that only a former ACTIVE server has. MPP repoints
    // the replica once its SQL thread runs.
    boolean hasFormerSource = channel != null && !channel.sourceAddress().equals(active);
    String startStatement =
        replica.dialect().startReplicaStatement() + (hasFormerSource ? " SQL_THREAD" : "");
    if (channel == null || !channel.usesGtid()) {
      transitionTo(
          State.STOPPED,
          "its default channel is not configured for GTID replication; configure it to"
              + " replicate from "
              + active);
    } else if (!channel.isSqlThreadRunning() && !restartPending) {
      if (state != State.DIVERGED || channel.sourceAddress().equals(active)) {
        transitionTo(
            State.STOPPED, "its SQL thread is not running" + restartHint(channel, startStatement));
      }
    } else {
      Optional<Credentials> newCredentials = findReplacementCredentials(channel);
      if (restartPending || newCredentials.isPresent() || !channel.sourceAddress().equals(active)) {
        repoint(replica, channel, active, newCredentials);
      } else if (!channel.isIoThreadStarted() && ioThreadPaused) {
        StoredProcedures.controlReplication(replica.connection(), "start");
        ioThreadPaused = false;
      } else if (!channel.isIoThreadStarted()) {
        transitionTo(
            State.STOPPED, "its I/O thread is not running" + restartHint(channel, startStatement));
      } else if (!channel.ioThreadState().equals("Yes") && !channel.lastError().isEmpty()) {
        transitionTo(
            State.WAITING,
            "it cannot connect or log in to ACTIVE " + active + ": " + channel.lastError());
      } else {
        transitionTo(State.REPLICATING, "");
      }
    }
  }

  /**
   * Returns a message suffix with the channel's error, if any, and the statement that restarts it.
   */
  private static String restartHint(ReplicationChannel channel, String startStatement) {
    String prefix =
        channel.lastError().isEmpty()
            ? "; "
            : ": " + channel.lastError() + "; fix the error, then ";
    return prefix + startStatement + " on that replica";
  }

  /**
   * Returns the service's replication account if the source rejected the replica's login and the
   * current password has not been tried yet, as after {@code mpp mysql rotate-password}.
   */
  private Optional<Credentials> findReplacementCredentials(ReplicationChannel channel) {
    Optional<Credentials> refused =
        replication
            .filter(account -> account.user().equals(channel.sourceField("User")))
            .filter(
                account -> Rows.number(channel.row(), "Last_IO_Errno") == ER_ACCESS_DENIED_ERROR);
    refused.ifPresent(
        account -> account.password().refreshAfterRejection(account.password().get()));
    return refused.filter(account -> !account.password().get().equals(lastConfiguredPassword));
  }

  /**
   * Points the replica at the ACTIVE server, unless that server is read-only, has purged needed
   * transactions, or lacks transactions of the replica. Unapplied relay log is discarded and
   * fetched again from the new source.
   */
  private void repoint(
      ServerSession replica,
      ReplicationChannel channel,
      ServerAddress active,
      Optional<Credentials> newCredentials)
      throws SQLException, IOException {
    Connection connection = replica.connection();
    String refusal = AllowedSources.describeDisallowed(connection, List.of(active));
    if (!refusal.isEmpty()) {
      throw new IOException(refusal);
    }
    var activeLogins =
        sourceLogins.computeIfAbsent(
            active,
            sourceAddress -> new ServerSession.Factory(sourceAddress, manager, CONNECT_TIMEOUT));
    try (ServerSession source = activeLogins.inheritLoginThrottling(logins).open()) {
      if (ReadOnlyFlag.isOn(source.connection())) {
        return; // The ACTIVE role is moving to another server.
      }
      GtidSet purged = readPurgedGtids(source);
      if (!restartPending && !hasReached(readAppliedGtids(replica), purged)) {
        boolean relayLogSuffices =
            hasReached(
                GtidSet.parse(readAppliedGtids(replica) + "," + channel.receivedGtids()), purged);
        if (relayLogSuffices && channel.isIoThreadStarted()) {
          ioThreadPaused = true;
          // It would fetch transactions that only a former ACTIVE server has.
          StoredProcedures.controlReplication(connection, "stop receiver");
        }
        transitionTo(
            State.WAITING,
            ("the binary log of ACTIVE %s starts after %s, so MPP repoints the replica"
                    + " only once it has applied those transactions; %s")
                .formatted(
                    active,
                    purged,
                    relayLogSuffices
                        ? "they are in its relay log, so do not restart the replica or its replication"
                        : "unless another source provides them, the replica must be reseeded"));
        return;
      }
      restartPending = true;
      StoredProcedures.controlReplication(connection, "stop");
      Comparison comparison = compare(replica, channel, source);
      List<String> heartbeats =
          HeartbeatGtids.findIfOnlyMissing(comparison.replica(), comparison.source());
      if (!heartbeats.isEmpty()) {
        String problem = StoredProcedures.repeatHeartbeats(source.connection(), heartbeats);
        if (!problem.isEmpty()) {
          throw new IOException(problem);
        }
        comparison = compare(replica, channel, source);
        if (!HeartbeatGtids.findIfOnlyMissing(comparison.replica(), comparison.source())
            .isEmpty()) {
          return; // The next call repeats the next batch.
        }
      }
      String errant = comparison.errant();
      if (!errant.isEmpty()) {
        restartPending = false;
        state = State.STOPPED; // Forces a journal entry each time.
        transitionTo(
            State.DIVERGED,
            ("it has applied transactions that ACTIVE %s lacks (%s), so MPP stopped its"
                    + " replication; reseed it, or keep its data with: %s")
                .formatted(active, errant, keepErrantInstructions(replica, active)));
        return;
      }
    }
    ReplicationChannel.changeSource(
        connection, active, newCredentials, channel.sourceField("SSL_Allowed").equals("Yes"));
    lastConfiguredPassword =
        newCredentials.map(account -> account.password().get()).orElse(lastConfiguredPassword);
    // Do not use the channel's usual start logic, which makes MariaDB count local transactions as
    // received.
    StoredProcedures.controlReplication(connection, "start");
    restartPending = false;
    ioThreadPaused = false;
    state = State.REPLICATING;
    warning = "";
    journal.accept(
        active.toString(),
        newCredentials.isPresent()
            ? "external replica: its login was rejected, so MPP configured the current"
                + " replication password"
            : "external replica: repointed from "
                + channel.sourceHostAndPort()
                + " to ACTIVE "
                + active);
  }

  /**
   * Returns the GTIDs that precede the source's oldest binary log file, or an empty set if unknown.
   */
  private static GtidSet readPurgedGtids(ServerSession source) throws SQLException {
    Connection connection = source.connection();
    if (!source.isMariaDb()) {
      return GtidSet.parse(Rows.queryValue(connection, "SELECT @@global.gtid_purged"));
    }
    return BinlogReader.previousGtids(Rows.queryRows(connection, "CALL mpp.show_status('oldest')"));
  }

  /**
   * Returns whether the replica's position includes the target. MariaDB reports only the last
   * transaction of each domain.
   */
  private static boolean hasReached(GtidSet replicaGtids, GtidSet target) {
    if (replicaGtids instanceof MariaDbGtidSet replicaSet
        && target instanceof MariaDbGtidSet sourceSet) {
      Map<Long, Long> lastSequenceByDomain = new HashMap<>();
      replicaSet
          .lastSequences()
          .forEach(
              (stream, sequence) ->
                  lastSequenceByDomain.merge(stream.domain(), sequence, Math::max));
      // The replica may be configured to ignore a domain of which it has no transactions.
      return sourceSet.lastSequences().entrySet().stream()
          .allMatch(
              e ->
                  lastSequenceByDomain.getOrDefault(e.getKey().domain(), e.getValue())
                      >= e.getValue());
    }
    return replicaGtids.contains(target);
  }

  private static GtidSet readAppliedGtids(ServerSession replica) throws SQLException {
    String variable = replica.dialect().choose("gtid_slave_pos", "gtid_executed");
    return GtidSet.parse(Rows.queryValue(replica.connection(), "SELECT @@global." + variable));
  }

  /**
   * Returns instructions for resuming replication without removing the replica's errant
   * transactions.
   */
  private static String keepErrantInstructions(ServerSession replica, ServerAddress active) {
    return replica.isMariaDb()
        ? "SET GLOBAL gtid_slave_pos to the last GTID that both have; START SLAVE"
        : "CHANGE REPLICATION SOURCE TO SOURCE_HOST='%s', SOURCE_PORT=%d; START REPLICA"
            .formatted(active.host(), active.port());
  }

  /**
   * @param replica the service's transactions that the replica has applied
   * @param source the transactions of the ACTIVE server
   */
  private record Comparison(GtidSet replica, GtidSet source) {
    /** Returns the transactions that only the replica has, or an empty string. */
    String errant() {
      return replica.transactionsMissingFrom(source).gtids();
    }
  }

  /**
   * Reads the transactions of both servers. Replication must be stopped, and the source is read
   * last. Without this check MySQL would silently merge the two histories, as would MariaDB without
   * {@code gtid_strict_mode}.
   */
  private static Comparison compare(
      ServerSession replica, ReplicationChannel channel, ServerSession source) throws SQLException {
    GtidSet replicaGtids = readAppliedGtids(replica);
    GtidSet sourceGtids = source.dialect().readExecutedGtids(source.connection());
    if (replicaGtids instanceof MariaDbGtidSet replicaSet
        && sourceGtids instanceof MariaDbGtidSet sourceSet) {
      MariaDbGtidSet known = GtidGapReader.read(source.connection()).applyTo(sourceSet);
      Map<MariaDbGtidSet.Stream, Long> serviceGtids = new HashMap<>(replicaSet.lastSequences());
      serviceGtids
          .keySet()
          .removeIf(
              stream ->
                  known.lastSequences().keySet().stream()
                      .noneMatch(knownStream -> knownStream.domain() == stream.domain()));
      return new Comparison(new MariaDbGtidSet(serviceGtids), known);
    }
    if (replicaGtids instanceof MySqlGtidSet replicaSet
        && sourceGtids instanceof MySqlGtidSet sourceSet) {
      var serviceGtids = new HashMap<>(replicaSet.intervals());
      serviceGtids
          .keySet()
          .removeIf(
              id ->
                  !sourceSet.intervals().containsKey(id)
                      && !id.equals(channel.sourceField("UUID")));
      serviceGtids.remove(Rows.queryValue(replica.connection(), "SELECT @@global.server_uuid"));
      return new Comparison(new MySqlGtidSet(serviceGtids), sourceSet);
    }
    return new Comparison(sourceGtids, sourceGtids);
  }

  /** Sets the warning and writes a journal entry if the state changes. */
  private void transitionTo(State next, String reason) {
    warning = reason;
    if (next != state) {
      state = next;
      journal.accept(
          next.externalName(),
          "external replica: " + (reason.isEmpty() ? "replicating again" : reason));
    }
  }

  /** Closes the session from any thread. A running {@link #reconcile} fails. */
  @Override
  public void close() {
    ServerSession replica = session;
    session = null;
    if (replica != null) {
      replica.close();
    }
  }
}
