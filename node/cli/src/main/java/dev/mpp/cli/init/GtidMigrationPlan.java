package dev.mpp.cli.init;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.DiscoveredServer;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the steps for an online migration from file and position replication to GTIDs. MySQL
 * follows the manual's "Enabling GTID Transactions Online", completing each step on all servers
 * before the next. MariaDB always assigns GTIDs, so each replica can switch independently.
 */
final class GtidMigrationPlan {
  private static final List<String> MODES = List.of("OFF", "OFF_PERMISSIVE", "ON_PERMISSIVE", "ON");

  private final SurveyedTopology topology;
  private final List<SurveyedServer> inspected;
  private final List<String> steps = new ArrayList<>();

  private GtidMigrationPlan(SurveyedTopology topology) {
    this.topology = topology;
    this.inspected = topology.members().stream().filter(m -> m.details.isPresent()).toList();
  }

  /**
   * Adds a finding with the migration steps. Returns false if all inspected servers already use
   * GTIDs.
   */
  static boolean reportIfNeeded(SurveyedTopology topology, InitFindings findings) {
    GtidMigrationPlan plan = new GtidMigrationPlan(topology);
    // The servers that replicate by file and position.
    List<SurveyedServer> positional =
        plan.inspected.stream()
            .filter(m -> m.sources().stream().anyMatch(s -> !s.byGtid()))
            .toList();
    boolean gtidModeOff = plan.inspected.stream().anyMatch(m -> !gtidMode(m).equals("ON"));
    if (positional.isEmpty() && !gtidModeOff) {
      return false;
    }
    if (plan.inspected.getFirst().details.orElseThrow().mariaDb()) {
      positional.forEach(plan::addMariaDbSteps);
    } else {
      plan.addMySqlSteps(positional, gtidModeOff);
    }
    String problem =
        positional.isEmpty()
            ? "GTIDs are disabled; MPP needs them to compare the servers' transactions"
            : "the server replicates by file and position; MPP needs GTIDs to repoint"
                + " replicas after a failover";
    findings.add(
        positional.isEmpty() ? plan.inspected : positional,
        Finding.error(
            CheckId.GTID, problem, "run the following steps in order; no downtime is needed"),
        plan.steps);
    return true;
  }

  /** Returns the server's {@code gtid_mode}, assuming ON if the server could not be inspected. */
  private static String gtidMode(SurveyedServer m) {
    return m.details.map(DiscoveredServer::gtidMode).orElse("ON");
  }

  /**
   * Switches one server to GTIDs. The primary must count its own writes as received, or it would
   * request them all again.
   */
  private void addMariaDbSteps(SurveyedServer m) {
    String demote = m.equals(topology.primary()) ? ", MASTER_DEMOTE_TO_SLAVE=1" : "";
    addStep(
        List.of(m),
        "STOP SLAVE; CHANGE MASTER TO MASTER_USE_GTID=slave_pos" + demote + "; START SLAVE;");
  }

  /**
   * Adds the steps for an online MySQL migration to GTID auto-positioning.
   *
   * @param positional the replicas that use binary log file positions
   * @param gtidModeOff whether {@code gtid_mode} must be enabled first
   */
  private void addMySqlSteps(List<SurveyedServer> positional, boolean gtidModeOff) {
    if (gtidModeOff) {
      addStep(inspected, "SET GLOBAL enforce_gtid_consistency = WARN;");
      steps.add(
          "-- run the applications for a day, and fix any GTID consistency warnings"
              + " from the error log before you continue");
      addStep(inspected, "SET GLOBAL enforce_gtid_consistency = ON;");
      addGtidModeStep("OFF_PERMISSIVE");
      addGtidModeStep("ON_PERMISSIVE");
      addStep(
          inspected, "SHOW STATUS LIKE 'Ongoing_anonymous_transaction_count';  -- until it is 0");
      addStep(
          List.of(topology.primary()),
          binlogStatusStatement(topology.primary()) + ";  -- File and Position");
      List<SurveyedServer> replicas =
          positional.stream().filter(m -> !m.equals(topology.primary())).toList();
      addStep(
          replicas, "SELECT SOURCE_POS_WAIT('File', Position);  -- values from the previous step");
      addGtidModeStep("ON");
      steps.add(
          "-- add to section [mysqld] of my.cnf on every server: gtid_mode=ON and"
              + " enforce_gtid_consistency=ON");
    }
    addStep(
        positional,
        "STOP REPLICA; CHANGE REPLICATION SOURCE TO SOURCE_AUTO_POSITION=1; START REPLICA;");
  }

  /** Adds a step for the servers that have not reached the mode yet. */
  private void addGtidModeStep(String mode) {
    var behind =
        inspected.stream().filter(m -> MODES.indexOf(gtidMode(m)) < MODES.indexOf(mode)).toList();
    addStep(behind, "SET GLOBAL gtid_mode = " + mode + ";");
  }

  /** The new statement exists since MySQL 8.2, and the old one was removed in 8.4. */
  private static String binlogStatusStatement(SurveyedServer m) {
    String version = m.details.map(DiscoveredServer::version).orElse("8.0");
    return version.startsWith("8.0.") || version.startsWith("8.1.")
        ? "SHOW MASTER STATUS"
        : "SHOW BINARY LOG STATUS";
  }

  private void addStep(List<SurveyedServer> servers, String sql) {
    servers.forEach(m -> steps.add("on " + m.name() + ": " + sql));
  }
}
