package dev.mpp.node.mysql.check;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Finding.Fix;
import dev.mpp.core.model.Remedy;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.EventInventory;
import dev.mpp.node.mysql.statements.EventPlan;
import dev.mpp.node.mysql.statements.EventPlan.Verdict;
import dev.mpp.node.mysql.statements.ScheduledEventStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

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
    EventInventory inventory =
        EventInventory.read(
            connection, context.dialect(), requirements.servers(), requirements.outsideChannels());
    EventPlan plan = new EventPlan(inventory, Optional.empty());
    String replicaDisabled =
        EventPlan.formatNames(plan.events(Verdict.TO_ENABLE, Verdict.UNDECIDED));
    String running = EventPlan.formatNames(plan.events(Verdict.RUNNING));
    boolean readOnly = !inventory.writable();
    plan.findConflict()
        .ifPresent(c -> context.add(Finding.warning(EVENTS, c.description(), c.remedy())));
    if (!plan.events(Verdict.OUTSIDE).isEmpty()) {
      context.add(
          Finding.passed(
              EVENTS,
              "these events stay disabled, because the service does not run them: "
                  + EventPlan.formatNames(plan.events(Verdict.OUTSIDE))));
    }
    if (replicaDisabled.isEmpty() && running.isEmpty()) {
      addPassedIfAllVisible(context, "no application events are enabled");
    } else if (switchBlocker.isPresent()) {
      context.add(
          Finding.warning(
                  EVENTS,
                  "these events would stop running after a failover, because %s: %s"
                      .formatted(
                          switchBlocker.get(), running.isEmpty() ? replicaDisabled : running),
                  Remedy.of(mpp("mysql prepare --all --switch-events")))
              .withFix(Fix.PREPARE));
    } else if (readOnly && !running.isEmpty()) {
      context.add(
          Finding.warning(
              EVENTS,
              "these events are enabled on a read-only server, where they fail or bypass"
                  + " read_only: "
                  + running,
              context.isMariaDb()
                  ? "MPP disables them within a minute on a managed server; or run ALTER DEFINER"
                      + " = … EVENT … DISABLE ON SLAVE with sql_log_bin=0"
                  : "none is needed on a managed server, because super_read_only keeps them from"
                      + " writing; otherwise run ALTER DEFINER = … EVENT … DISABLE ON SLAVE with"
                      + " sql_log_bin=0"));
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
}
