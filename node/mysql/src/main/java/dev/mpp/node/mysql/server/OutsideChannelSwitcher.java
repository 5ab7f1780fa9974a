package dev.mpp.node.mysql.server;

import dev.mpp.core.model.ReplicationStatus.ErrorKind;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.account.OutsideChannels;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.OutsideChannelRules;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import dev.mpp.node.mysql.statements.SemiSyncVariables;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the configured channels from outside sources on the ACTIVE server, and stops them on a
 * standby. A round follows every poll, on its own thread and session, so it neither delays nor
 * fails a promotion. The methods are thread-safe. See docs/safety.md.
 *
 * <pre>
 * server                               channel
 * -----------------------------------  -------------------------------------------------
 * confirmed as ACTIVE                  started, and restarted unless the service is paused
 * read-only and not being promoted     stopped
 * otherwise, such as before adoption   unchanged
 * </pre>
 */
final class OutsideChannelSwitcher {
  private static final Logger log = LoggerFactory.getLogger(OutsideChannelSwitcher.class);
  private static final Duration ROUND_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration IDLE_INTERVAL = Duration.ofMinutes(1);
  private static final long RESTART_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

  /** How long a channel may be interrupted, for example to connect, before status reports it. */
  private static final long GRACE_NANOS = Duration.ofSeconds(5).toNanos();

  private static final int MAX_ERROR_LENGTH = 400;

  /** The errors of both flavors for a relay log that cannot be opened or read. */
  private static final Set<Long> RELAY_LOG_ERROR_CODES = Set.of(1201L, 1594L, 1872L, 13121L);

  private static final String RUNNING_STOP_QUERY =
      "SELECT 1 FROM information_schema.PROCESSLIST"
          + " WHERE USER = 'mppfence' AND STATE IN ('Killing slave', 'Killing replica')";

  /** Returns a row if an applier waits for a semi-sync ACK and no client is committing. */
  private static final String ONLY_APPLIER_WAITS_QUERY =
      """
      SELECT 1 FROM information_schema.PROCESSLIST
      HAVING MAX(USER = 'system user' AND STATE LIKE '%semi-sync ACK%')
        AND NOT MAX(USER <> 'system user' AND COMMAND <> 'Killed'
          AND STATE REGEXP '^Commit$|semi-sync ACK|handler commit')\
      """;

  private final ManagedServerContext context;
  private final Runnable wake;
  private final AtomicBoolean interruptRequested = new AtomicBoolean();
  private final AtomicBoolean startRequested = new AtomicBoolean();
  private final AtomicBoolean pollBlocked = new AtomicBoolean();
  private volatile String problem = "";

  /** The promotion to which the two maps refer. All three belong to the switcher's thread. */
  private long promotionId;

  private final Map<String, Long> startedAtNanos = new HashMap<>();
  private final Map<String, Interruption> interruptions = new HashMap<>();

  /**
   * @param startError why the last start failed; empty if it did not
   */
  private record Interruption(long sinceNanos, String startError) {}

  OutsideChannelSwitcher(ManagedServerContext context) {
    this.context = context;
    this.wake =
        context.schedulePeriodic(
            context.virtualThreadBuilder("channels"), () -> IDLE_INTERVAL, this::runRound);
  }

  /** Schedules a round if there is anything to do. Never blocks. */
  void onPoll() {
    if (!context.options.outsideChannels().get().names().isEmpty() || !problem.isEmpty()) {
      wake.run();
    }
  }

  /**
   * Schedules a round even without configured channels, because a fence also stops unlisted ones,
   * and an applier that waits for an ACK can block MariaDB's polls. Never blocks.
   */
  void onPollBlocked() {
    pollBlocked.set(true);
    wake.run();
  }

  /** Schedules a start, because making a server writable stops all of its channels. */
  void onMadeWritable() {
    startRequested.set(true);
    onPoll();
  }

  /** Schedules killing the appliers whose statements keep a fence waiting. Never blocks. */
  void onFenceBlocked() {
    if (!context.options.outsideChannels().get().names().isEmpty() && !context.commitsStalled) {
      interruptRequested.set(true);
      wake.run();
    }
  }

  /** Returns why a channel does not run on the ACTIVE server, with the remedy; otherwise empty. */
  String problem() {
    return context.isPromoted() ? problem : "";
  }

  /**
   * Stops the configured channels of a read-only server. This must precede the start of the default
   * channel, which would deliver the same transactions.
   */
  static void stopChannels(Connection connection, ManagedServerContext context)
      throws SQLException {
    OutsideChannels configured = context.options.outsideChannels().get();
    if (configured.names().isEmpty()) {
      return;
    }
    for (ReplicationChannel channel : ReplicationChannel.readAll(connection, context.dialect())) {
      if (configured.contains(channel.name())
          && (channel.isIoThreadStarted() || channel.isSqlThreadRunning())
          && !context.isPromoted()) {
        control(connection, channel.name(), "stop");
        log.info("{}: stopped the outside channel {}", context.options.address(), channel);
      }
    }
  }

  private void runRound() {
    boolean blocked = pollBlocked.getAndSet(false) && !context.isPromoted();
    if (context.options.outsideChannels().get().names().isEmpty()) {
      problem = "";
      if (!blocked) {
        return;
      }
    }
    // A blocked STOP statement can also block the polls, whose last results are then outdated.
    if (context.isPromoted() && (context.commitsStalled || !context.reachable)) {
      return;
    }
    try {
      boolean unused =
          context.channelSession.callWithoutLoginRetry(
              ROUND_TIMEOUT,
              connection -> {
                reconcile(connection);
                return true;
              });
    } catch (ServerCallException e) {
      log.debug("{}: outside channels: {}", context.options.address(), e.getMessage());
    }
  }

  private void reconcile(Connection connection) throws SQLException {
    if (interruptRequested.getAndSet(false) && context.runningFences.get() > 0) {
      StoredProcedures.call(connection, "CALL mpp.interrupt_outside_channels()");
      return;
    }
    if (startRequested.getAndSet(false) || promotionId != context.promotionId.get()) {
      promotionId = context.promotionId.get();
      startedAtNanos.clear();
      interruptions.clear();
      problem = "";
    }
    OutsideChannels configured = context.options.outsideChannels().get();
    if (context.isPromoted()) {
      if (configured.active()) {
        runChannels(connection, configured);
      }
    } else if (context.runningFences.get() == 0 && ReadOnlyFlag.isOn(connection)) {
      if (Rows.exists(connection, RUNNING_STOP_QUERY)) {
        releaseStoppingApplier(connection);
      } else if (context.reachable) {
        stopChannels(connection, context);
      }
    }
  }

  /**
   * Switches semi-sync off on a fenced server whose applier cannot stop, because its last commit
   * waits for an ACK that no replica will send. No client waits for that commit.
   */
  private void releaseStoppingApplier(Connection connection) throws SQLException {
    if (Rows.exists(connection, ONLY_APPLIER_WAITS_QUERY) && !context.isPromoted()) {
      boolean unused = SemiSyncVariables.configureSource(connection, false);
      log.info(
          "{}: switched semi-sync off, so that its outside channels can stop",
          context.options.address());
    }
  }

  private void runChannels(Connection connection, OutsideChannels configured) throws SQLException {
    List<ReplicationChannel> channels = ReplicationChannel.readAll(connection, context.dialect());
    List<String> problems = new ArrayList<>();
    for (String name : configured.names()) {
      // OutsideChannelCheck reports a channel that is missing or rejected.
      ReplicationChannel channel = OutsideChannelRules.find(channels, name).orElse(null);
      if (channel != null && isAccepted(connection, channel)) {
        startIfDue(connection, channel, configured.paused());
        describeInterruption(channel).ifPresent(problems::add);
      }
    }
    String current = String.join("; ", problems);
    if (!current.isEmpty() && problem.isEmpty()) {
      log.warn("{}: {}", context.options.address(), current);
    }
    problem = current;
  }

  /** Returns whether the channel is safe to run, and stops its I/O thread if it is not. */
  private boolean isAccepted(Connection connection, ReplicationChannel channel)
      throws SQLException {
    var rejection = OutsideChannelRules.check(connection, channel, context.options.servers());
    // A running channel without GTIDs is correct on this server, so it may continue.
    if (rejection.isPresent() && channel.isIoThreadStarted() && channel.usesGtid()) {
      control(connection, channel.name(), "stop receiver");
      log.warn(
          "{}: stopped the outside channel {}, which {}",
          context.options.address(),
          channel,
          rejection.get().description());
    }
    return rejection.isEmpty();
  }

  /**
   * Starts the channel once after each promotion, even if it is running, because that makes it
   * known to the dead-man switch. Later, restarts it whenever a thread has stopped.
   */
  private void startIfDue(Connection connection, ReplicationChannel channel, boolean paused)
      throws SQLException {
    long nowNanos = context.clock.getAsLong();
    Long lastStartNanos = startedAtNanos.get(channel.name());
    Interruption interruption =
        interruptions.getOrDefault(channel.name(), new Interruption(nowNanos, ""));
    boolean running = channel.isIoThreadStarted() && channel.isSqlThreadRunning();
    boolean due =
        lastStartNanos == null
            || ((!running || !interruption.startError().isEmpty())
                && !paused
                && nowNanos - lastStartNanos >= RESTART_INTERVAL_NANOS);
    if (due && context.promotionId.get() == promotionId) {
      startedAtNanos.put(channel.name(), nowNanos);
      interruption = new Interruption(interruption.sinceNanos(), start(connection, channel));
      if (lastStartNanos == null && interruption.startError().isEmpty()) {
        log.info("{}: started the outside channel {}", context.options.address(), channel);
      }
      if (!context.isPromoted()) { // A fence has overtaken the start.
        control(connection, channel.name(), "stop");
      }
    }
    if (channel.isReplicating() && interruption.startError().isEmpty()) {
      interruptions.remove(channel.name());
    } else {
      interruptions.put(channel.name(), interruption);
    }
  }

  /**
   * Starts both threads, with a new relay log if a crash or a clone has damaged the old one.
   *
   * @return the server's error; empty on success
   */
  private static String start(Connection connection, ReplicationChannel channel)
      throws SQLException {
    try {
      if (RELAY_LOG_ERROR_CODES.contains(Rows.number(channel.row(), "Last_SQL_Errno"))
          && !channel.isSqlThreadRunning()) {
        startWithNewRelayLog(connection, channel.name());
        return "";
      }
      try {
        control(connection, channel.name(), "start");
      } catch (SQLException e) {
        if (!RELAY_LOG_ERROR_CODES.contains((long) e.getErrorCode())) {
          throw e;
        }
        startWithNewRelayLog(connection, channel.name());
      }
      return "";
    } catch (SQLException e) {
      if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
      return String.valueOf(e.getMessage());
    }
  }

  private static void startWithNewRelayLog(Connection connection, String name) throws SQLException {
    for (String action : List.of("stop receiver", "reset", "start")) {
      control(connection, name, action);
    }
  }

  private Optional<String> describeInterruption(ReplicationChannel channel) {
    Interruption interruption = interruptions.get(channel.name());
    if (interruption == null
        || context.clock.getAsLong() - interruption.sinceNanos() < GRACE_NANOS) {
      return Optional.empty();
    }
    String state =
        interruption.startError().isEmpty()
            ? channel.describeInterruption()
            : "cannot be started (" + interruption.startError() + ")";
    String remedy =
        channel.mariaDb() && channel.errorKind() == ErrorKind.DIVERGED
            ? "if the source's binary log has the service's GTID domain, "
                + OutsideChannelRules.OWN_DOMAIN_REMEDY
            : "repair the channel or its source";
    return Optional.of(
        ("the outside channel %s %s: %s. A server that has more of its transactions rejoins once"
                + " they are fetched; if that is impossible, reseed it with mpp rejoin --reseed")
            .formatted(channel, PlainText.sanitizeLine(state, MAX_ERROR_LENGTH), remedy));
  }

  private static void control(Connection connection, String name, String action)
      throws SQLException {
    StoredProcedures.call(connection, "CALL mpp.control_outside_channel(?, ?)", name, action);
  }
}
