package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Finding.Fix;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.ScheduledEventStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Checks that the application's events run on the writable server and nowhere else. */
final class ApplicationEventCheck implements Check {
  private static final CheckId EVENTS = new CheckId("EVENTS");

  @Override
  public CheckId id() {
    return EVENTS;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    Connection connection = context.connection();
    ScheduledEventStatements events = new ScheduledEventStatements(context.dialect());
    Optional<String> switchBlocker =
        events.findSwitchBlocker(connection, requirements.managerUser());
    List<Map<String, String>> eventRows = events.listEvents(connection, false);
    String replicaDisabled = eventNamesWithStatus(eventRows, "SIDE_DISABLED");
    String running = eventNamesWithStatus(eventRows, "ENABLED");
    boolean readOnly = ReadOnlyFlag.isOn(connection);
    if (replicaDisabled.isEmpty() && running.isEmpty()) {
      addPassedIfAllVisible(context, "no application events are enabled");
    } else if (switchBlocker.isPresent()) {
      context.add(
          Finding.warning(
                  EVENTS,
                  "these events would stop running after a failover, because %s: %s"
                      .formatted(
                          switchBlocker.get(), running.isEmpty() ? replicaDisabled : running),
                  "mpp mysql prepare --all --switch-events")
              .withFix(Fix.PREPARE));
    } else if (readOnly && !running.isEmpty()) {
      context.add(
          Finding.warning(
              EVENTS,
              "these events are enabled on a read-only server, where they fail or bypass"
                  + " read_only: "
                  + running,
              "MPP disables them within a minute on a managed server; or run ALTER DEFINER"
                  + " = … EVENT … DISABLE ON SLAVE with sql_log_bin=0"));
    } else if (!readOnly && !replicaDisabled.isEmpty()) {
      context.add(
          Finding.warning(
              EVENTS,
              "these events are replica-side disabled, so they do not run on any server: "
                  + replicaDisabled,
              "ALTER DEFINER = … EVENT … ENABLE, with sql_log_bin=0"));
    } else {
      addPassedIfAllVisible(
          context,
          "these events run on this server"
              + (readOnly ? " after promotion: " + replicaDisabled : ": " + running));
    }
  }

  /** MySQL silently omits the events of schemas on which the account lacks the EVENT privilege. */
  private static void addPassedIfAllVisible(CheckContext context, String description)
      throws SQLException {
    if (context.isMariaDb()
        || Privileges.currentUserHasAny(context.connection(), "EVENT")
        || StoredProcedures.listCallable(context.connection()).contains("show_status")) {
      context.add(Finding.passed(EVENTS, description));
    } else {
      context.addNotVisible(EVENTS, "the complete list of application events");
    }
  }

  /**
   * Returns the comma-separated names of the scheduled events with a matching status.
   *
   * @param statusSuffix the end of the status, because versions report either SLAVESIDE_DISABLED or
   *     REPLICA_SIDE_DISABLED
   */
  private static String eventNamesWithStatus(
      List<Map<String, String>> events, String statusSuffix) {
    return events.stream()
        .filter(row -> Rows.text(row, "status").endsWith(statusSuffix))
        .map(row -> Rows.text(row, "name"))
        .collect(Collectors.joining(", "));
  }
}
