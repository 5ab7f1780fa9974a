package dev.mpp.node.mysql.server;

import dev.mpp.node.mysql.connection.JdbcSession;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.statements.ScheduledEventStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enables the application's scheduled events while the server is ACTIVE and disables them
 * otherwise. The work runs on its own thread and session after a promotion or fence, so it neither
 * delays nor fails them. The server is also checked every ten seconds, because a restarted or
 * reseeded server may have the events enabled.
 */
final class ApplicationEventSwitcher {
  private static final Logger log = LoggerFactory.getLogger(ApplicationEventSwitcher.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);
  private static final Duration FIRST_RETRY_DELAY = Duration.ofMillis(250);
  private static final int MAX_EARLY_RETRIES = 6;
  private static final int MAX_LISTED_EVENTS = 20;
  private static final Duration SWITCH_TIMEOUT = Duration.ofSeconds(10);

  /** The most that disabling events may delay a fence. */
  private static final long PRE_FENCE_TIMEOUT_NANOS = Duration.ofMillis(100).toNanos();

  private static final String WRITABLE_AND_LOCK_HELD =
      ReadOnlyFlag.IS_OFF_SQL + " AND IS_USED_LOCK('mpp_lease') = ?";

  private final ManagedServerContext context;
  private final Runnable wake;
  private volatile boolean serverWritable;
  private final AtomicBoolean roleChangePending = new AtomicBoolean();

  /** Consecutive rounds that were skipped or failed. */
  private final AtomicInteger incompleteRounds = new AtomicInteger();

  private volatile String problem = "";
  private volatile List<String> failoverNotes = List.of();

  ApplicationEventSwitcher(ManagedServerContext context) {
    this.context = context;
    this.wake =
        context.schedulePeriodic(
            context.virtualThreadBuilder("events"), this::delayBeforeNextRound, this::runRound);
  }

  /**
   * Schedules enabling or disabling the application's scheduled events.
   *
   * @param writable true after a promotion, false after a fence
   */
  void onWritabilityChanged(boolean writable) {
    serverWritable = writable;
    incompleteRounds.set(0);
    roleChangePending.set(true);
    wake.run();
  }

  /**
   * Disables the events of a standby that responds again. It may have restarted with them enabled,
   * and MariaDB lets root's events write.
   */
  void onServerReachable() {
    if (context.isStandby() && !failoverNotes.isEmpty()) {
      onWritabilityChanged(false);
    }
  }

  /** Returns the current problem and its remedy for operators, or an empty string. */
  String problem() {
    return problem;
  }

  /**
   * Describes what happens to the events if another server becomes ACTIVE; empty if there are no
   * events.
   */
  List<String> failoverNotes() {
    return failoverNotes;
  }

  private ScheduledEventStatements events() {
    return new ScheduledEventStatements(context.dialect());
  }

  /**
   * Disables the events on MySQL, which refuses to do so once it is read-only. Takes at most 100
   * ms, including any wait for the admin session.
   */
  void disableBeforeFence(long deadlineNanos) {
    if (!context.flavor.isKnownMySql() || context.adminSession.connectionId() == 0) {
      return;
    }
    try {
      long nowNanos = context.clock.getAsLong();
      long limitNanos = Math.min(deadlineNanos, nowNanos + PRE_FENCE_TIMEOUT_NANOS);
      reportResult(
          context.adminSession.call(
              limitNanos, nowNanos, connection -> events().switchEvents(connection, false)),
          false);
    } catch (ServerCallException e) {
      log.debug(
          "{}: could not disable events before fencing: {}",
          context.options.address(),
          e.getMessage());
    }
  }

  /**
   * Retries an incomplete round with exponential backoff. Other periodic tasks share the admin
   * session, so a retry after the full period would tend to collide with the same task again.
   */
  private Duration delayBeforeNextRound() {
    int retries = incompleteRounds.get();
    return retries == 0 || retries > MAX_EARLY_RETRIES
        ? CHECK_INTERVAL
        : FIRST_RETRY_DELAY.multipliedBy(1L << (retries - 1));
  }

  private void runRound() {
    if (reconcileEvents() || !context.reachable) {
      incompleteRounds.set(0);
    } else {
      incompleteRounds.incrementAndGet();
    }
  }

  /** Returns false if the admin session was busy or an event could not be switched. */
  private boolean reconcileEvents() {
    boolean standby = context.reachable && context.isStandby();
    boolean active = context.deadManLock.sessionId() != 0 && !standby;
    boolean roleChanged = roleChangePending.getAndSet(false);
    try {
      if (roleChanged) {
        switchEvents(serverWritable);
        return problem.isEmpty();
      }
      if (active || standby) {
        if (!context.adminSession.isIdle()) {
          return false;
        }
        checkEvents(active);
      }
      return true;
    } catch (ServerCallException e) {
      if (roleChanged) {
        roleChangePending.set(true);
      }
      log.debug("{}: events: {}", context.options.address(), e.getMessage());
      return false;
    }
  }

  /** Runs the work in the events session and then disconnects it. */
  private <T> T callInDedicatedSession(JdbcSession.SqlWork<T> work) throws ServerCallException {
    try {
      return context.eventsSession.callWithoutLoginRetry(SWITCH_TIMEOUT, work);
    } finally {
      context.eventsSession.disconnect();
    }
  }

  /**
   * Enables the application's scheduled events if {@code writable} is true, and otherwise disables
   * them. On MySQL only {@code disableBeforeFence} disables them, because success here would mean
   * that the server is writable again.
   */
  private void switchEvents(boolean writable) throws ServerCallException {
    boolean canSwitch = writable || !context.flavor.isKnownMySql();
    reportResult(
        canSwitch
            ? callInDedicatedSession(connection -> events().switchEvents(connection, writable))
            : ScheduledEventStatements.SwitchResult.NOTHING,
        writable);
  }

  /**
   * Corrects events whose status does not match the server's role. On the ACTIVE server, also
   * records which events are disabled deliberately.
   */
  private void checkEvents(boolean active) throws ServerCallException {
    List<Map<String, String>> events =
        context.adminSession.callWithPollTimeout(
            connection ->
                Rows.withShortLockWait(connection, () -> events().listEvents(connection, true)));
    List<String> names =
        events.stream()
            .filter(ApplicationEventSwitcher::shouldRunOnActive)
            .map(e -> Rows.text(e, "name"))
            .toList();
    String wrongStatusPattern = active ? ".*SIDE_DISABLED" : "ENABLED";
    boolean hasWrongStatus =
        events.stream().anyMatch(e -> Rows.text(e, "status").matches(wrongStatusPattern));
    Optional<String> switchBlocker =
        names.isEmpty() && !hasWrongStatus
            ? Optional.empty()
            : context.adminSession.callWithPollTimeout(
                connection -> events().findSwitchBlocker(connection, context.managerUser()));
    String blockerMessage =
        switchBlocker.map(ScheduledEventStatements::switchBlockedMessage).orElse("");
    failoverNotes =
        names.isEmpty() ? List.of() : List.of(formatFailoverNote(names, blockerMessage));
    if (switchBlocker.isPresent()) {
      reportResult(new ScheduledEventStatements.SwitchResult("", blockerMessage), active);
    } else if (hasWrongStatus) {
      switchEvents(active);
    } else {
      problem = "";
    }
    if (active && !events.isEmpty() && !context.options.heartbeatInterval().isZero()) {
      recordDisabledEvents(events, hasWrongStatus);
    }
  }

  /**
   * Describes where the named scheduled events would run after a failover.
   *
   * @param blockerMessage why MPP cannot switch them, or an empty string
   */
  private static String formatFailoverNote(List<String> names, String blockerMessage) {
    return "application events %s%s would run %s"
        .formatted(
            names.stream().limit(MAX_LISTED_EVENTS).collect(Collectors.joining(", ")),
            names.size() > MAX_LISTED_EVENTS
                ? " and %d more".formatted(names.size() - MAX_LISTED_EVENTS)
                : "",
            blockerMessage.isEmpty()
                ? "only on the new ACTIVE server"
                : "on no server afterwards: " + blockerMessage);
  }

  /**
   * Returns whether the scheduled event is neither DISABLED nor marked as deliberately disabled.
   */
  private static boolean shouldRunOnActive(Map<String, String> event) {
    return !Rows.text(event, "status").equals("DISABLED") && !Rows.isOn(event, "unwanted");
  }

  /**
   * Records deliberately disabled events as rows of {@code mpp.canary}, because a replica cannot
   * tell which events were disabled on its source. Commits only when the set changes, and never if
   * the application has no events.
   *
   * @param intentUnknown whether some events are replica-side disabled, so that only earlier
   *     records show whether that is deliberate
   */
  private void recordDisabledEvents(List<Map<String, String>> events, boolean intentUnknown)
      throws ServerCallException {
    Set<String> desiredKeys = new TreeSet<>(Set.of(ScheduledEventStatements.MARKERS_PRESENT_KEY));
    events.stream()
        .filter(e -> !Rows.text(e, "status").equals("ENABLED") && !shouldRunOnActive(e))
        .forEach(e -> desiredKeys.add(Rows.text(e, "noted")));
    String keysQuery = "SELECT service FROM mpp.canary WHERE service LIKE 'event%'";
    Set<String> storedKeys =
        context.adminSession.callWithPollTimeout(
            connection ->
                new TreeSet<>(
                    Rows.withShortLockWait(
                        connection, () -> Rows.queryColumn(connection, keysQuery))));
    if (!desiredKeys.equals(storedKeys)
        && (!intentUnknown || storedKeys.contains(ScheduledEventStatements.MARKERS_PRESENT_KEY))) {
      boolean unused =
          callInDedicatedSession(connection -> syncMarkerRows(connection, desiredKeys, storedKeys));
    }
  }

  /**
   * Updates the rows in {@code mpp.canary} that mark deliberately disabled events, from {@code
   * storedKeys} to {@code desiredKeys}. Like a heartbeat, the statements take effect only while
   * this process holds the dead-man lock.
   *
   * @return always true
   */
  private boolean syncMarkerRows(
      Connection connection, Set<String> desiredKeys, Set<String> storedKeys) throws SQLException {
    String insertSql =
        "INSERT IGNORE INTO mpp.canary (service, epoch, site) SELECT ?, 0, '' FROM DUAL";
    for (String key : desiredKeys) {
      if (!storedKeys.contains(key)) {
        Rows.query(
            connection,
            insertSql + " WHERE " + WRITABLE_AND_LOCK_HELD,
            key,
            context.deadManLock.sessionId());
      }
    }
    for (String key : storedKeys) {
      if (!desiredKeys.contains(key)) {
        Rows.query(
            connection,
            "DELETE FROM mpp.canary WHERE service = ? AND " + WRITABLE_AND_LOCK_HELD,
            key,
            context.deadManLock.sessionId());
      }
    }
    return true;
  }

  /**
   * Logs the switched events and any new problem, and stores that problem.
   *
   * @param writable true if the events were being enabled, false if disabled
   */
  private void reportResult(ScheduledEventStatements.SwitchResult result, boolean writable) {
    if (!result.switchedNames().isEmpty()) {
      String stateText = writable ? "enabled" : "disabled";
      log.info(
          "{}: application events {}: {}",
          context.options.address(),
          stateText,
          result.switchedNames());
    }
    if (!result.problem().isEmpty() && !result.problem().equals(problem)) {
      log.warn("{}: {}", context.options.address(), result.problem());
    }
    problem = result.problem();
  }
}
