package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.check.PreparationPlan.OptionalFeature;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.GaleraStatusReader;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Runs a {@link PreparationPlan} in an administrator's session, and verifies that nothing was
 * written to the binary log. Not thread-safe.
 */
public final class PreparationExecutor {
  private final ServerSession server;
  private final Connection connection;
  private final PreparationPlan plan;

  /** The progress of {@link #apply}, for error messages. */
  private String currentStep = "";

  public PreparationExecutor(ServerSession administrator, PreparationPlan plan) {
    this.server = administrator;
    this.connection = administrator.connection();
    this.plan = plan;
  }

  /** Returns everything that {@link #apply} runs, in order and without passwords. */
  public List<String> redactedScript() throws IOException {
    ServerSession.MaintenanceWrapper bracket = server.query(_ -> server.maintenanceWrapper());
    List<String> script = new ArrayList<>(plan.sessionSetup());
    if (!plan.objectSteps().isEmpty()) {
      script.addAll(bracket.prologue());
      plan.objectSteps().forEach(step -> script.add(step.redactedSql()));
      script.addAll(bracket.epilogue());
    }
    plan.settingSteps().forEach(step -> script.add(step.redactedSql()));
    return List.copyOf(script);
  }

  /**
   * Runs the steps. Call once; after an interruption, create a new plan. If an optional feature
   * cannot be installed, its steps in the plan are replaced with advice.
   *
   * @return a description of the GTID state before and after
   * @throws IOException at the first failing step, or if a step was written to the binary log
   */
  public String apply() throws IOException {
    if (server.query(GaleraStatusReader::isMember)) {
      server.execute(_ -> Rows.executeVerbatim(connection, toSql(plan.objectSteps())));
      return "Galera replicates accounts to all members";
    }

    String stateQuery = buildStateQuery();
    try {
      Map<String, String> before = Rows.queryRow(connection, stateQuery);
      for (String sql : plan.sessionSetup()) {
        currentStep = sql;
        Rows.executeVerbatim(connection, List.of(sql));
      }
      currentStep = "MPP's accounts and schema";
      List<String> required = toSql(plan.requiredObjectSteps());
      if (!required.isEmpty()) {
        server.runMaintenance(List.of(String.join(";\n", required)));
      }
      for (OptionalFeature feature : OptionalFeature.values()) {
        tryOptionalSteps(feature);
      }
      for (SqlStep step : plan.settingSteps()) {
        currentStep = step.redactedSql();
        executeSettingStep(step);
      }
      return verifyNothingLogged(before, Rows.query(connection, stateQuery));
    } catch (SQLException e) {
      String line = currentStep.lines().findFirst().orElse("");
      String where = " (at: " + line + ")";
      String retryHint =
          "; MPP is currently fencing or promoting this server: run the command again";
      // MariaDB's read_only does not stop an administrator, so a retry would not help there.
      boolean wasFenced = !server.isMariaDb() && ServerError.READ_ONLY.matches(e);
      throw server.wrapFailure(e, where + (wasFenced ? retryHint : ""));
    }
  }

  /**
   * The column {@code own} changes if this session writes to the binary log. On MySQL that is
   * impossible as long as {@code sql_log_bin} stays 0. The second result set is the replication
   * status.
   */
  private String buildStateQuery() {
    Dialect dialect = server.dialect();
    String state =
        dialect.choose(
            "@@global.gtid_binlog_state AS state, @@session.last_gtid AS own",
            "@@global.gtid_executed AS state, '' AS own");
    return "SELECT %s, %s AS read_only;%s"
        .formatted(
            state, dialect.readOnlyExpression(), ReplicationChannel.statusQuery(dialect, false));
  }

  private void executeSettingStep(SqlStep step) throws SQLException {
    try {
      Rows.executeVerbatim(connection, List.of(step.sql()));
    } catch (SQLException e) {
      try {
        Rows.executeVerbatim(connection, step.recoverySql().stream().toList());
      } catch (SQLException recoveryFailure) {
        throw new SQLException(
            e.getMessage()
                + "; replication may be stopped: run "
                + step.recoverySql().orElse("mpp mysql check"),
            recoveryFailure);
      }
      throw e;
    }
  }

  private void tryOptionalSteps(OptionalFeature feature) throws SQLException {
    List<String> statements = toSql(plan.optionalSteps(feature));
    if (statements.isEmpty()) {
      return;
    }
    try {
      server.runMaintenance(statements);
    } catch (SQLException e) {
      if (e.getSuppressed().length > 0) {
        throw e; // The server may have been left writable.
      }
      plan.removeOptionalSteps(feature);
      plan.reportUnavailable(feature, String.valueOf(e.getMessage()));
    }
  }

  private static List<String> toSql(List<SqlStep> steps) {
    return steps.stream().map(SqlStep::sql).toList();
  }

  /**
   * Fails if the preparation may have written to the binary log; otherwise describes the GTID state
   * before and after.
   */
  private String verifyNothingLogged(
      Map<String, String> rowBefore, List<List<Map<String, String>>> after) throws IOException {
    Map<String, String> rowAfter = after.getFirst().getFirst();
    String gtidsBefore = Rows.text(rowBefore, "state");
    String gtidsAfter = Rows.text(rowAfter, "state");
    if (!Rows.text(rowAfter, "own").equals(Rows.text(rowBefore, "own"))) {
      throw new IOException(
          "%s: this session wrote %s to the binary log; inspect it with mpp server errant"
              .formatted(server.address(), Rows.text(rowAfter, "own")));
    }
    if (gtidsBefore.equals(gtidsAfter)) {
      return "GTID " + (gtidsAfter.isEmpty() ? "(empty)" : gtidsAfter) + " before and after";
    }
    boolean replicates =
        after.get(1).stream()
            .anyMatch(row -> new ReplicationChannel(server.isMariaDb(), row).isSqlThreadRunning());
    if (ReadOnlyFlag.of(rowAfter, "read_only") == ReadOnlyFlag.ON && !replicates) {
      throw new IOException(
          ("%s: the binary log advanced from %s to %s although the server is read-only"
                  + " and not replicating")
              .formatted(server.address(), gtidsBefore, gtidsAfter));
    }
    return "GTID advanced from "
        + gtidsBefore
        + " to "
        + gtidsAfter
        + " in other sessions; this session wrote no transactions";
  }
}
