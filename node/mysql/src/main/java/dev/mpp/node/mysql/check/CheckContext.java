package dev.mpp.node.mysql.check;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.sql.CheckFinding;
import dev.mpp.node.mysql.sql.CheckFinding.Fix;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.statements.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The connection and accumulated findings of one check of one server. Not thread-safe.
 *
 * @param findings the findings so far, in order
 */
record CheckContext(
    ServerAddress address, Connection connection, Dialect dialect, List<CheckFinding> findings) {
  /** The finding suffix for problems that the prepare SQL fixes. */
  static final String PREPARE_REMEDY = " | mpp mysql prepare --all";

  CheckContext(ServerSession server) {
    this(server.address(), server.connection(), server.dialect(), new ArrayList<>());
  }

  /** Adds a finding in the format of {@link CheckFinding#of}. */
  void addFinding(String template, Object... values) {
    findings.add(CheckFinding.of(template, values));
  }

  /** Adds a finding that the given onboarding step resolves; see {@link CheckFinding#of}. */
  void addFinding(Fix fix, String template, Object... values) {
    findings.add(CheckFinding.of(template, values).withFix(fix));
  }

  interface CheckStep {
    void run() throws SQLException;
  }

  /**
   * Runs one check. If access is denied or an MPP table is unusable, the check's findings are
   * replaced with a single finding that gives the remedy, so that other checks can continue.
   *
   * @param checkName the name under which that finding is reported
   */
  void runCheck(String checkName, CheckStep step) throws SQLException {
    int findingCount = findings.size();
    try {
      step.run();
    } catch (SQLException e) {
      String message = String.valueOf(e.getMessage());
      findings.subList(findingCount, findings.size()).clear();
      if (ServerError.DENIED.matches(e)) {
        addFinding(
            "UNSEEN %s | this account lacks the privileges for this check: %s | GRANT %s TO %s",
            checkName,
            message,
            Privileges.requiredByError(message),
            Privileges.currentAccount(connection));
      } else if (ServerError.UNPREPARED.matches(e)) {
        addFinding(
            Fix.PREPARE,
            "ERROR %s | the check could not run: %s" + PREPARE_REMEDY,
            checkName,
            message);
      } else {
        throw e;
      }
    }
  }

  boolean isMariaDb() {
    return dialect.mariaDb();
  }

  /** Reads the server ID, and the GTID domain (MariaDB) or server UUID (MySQL). */
  ServerCheck.Identity readIdentity() throws SQLException {
    String flavorColumns =
        dialect.choose(
            "@@global.gtid_domain_id AS domain, '' AS uuid",
            "0 AS domain, @@global.server_uuid AS uuid");
    Map<String, String> row =
        Rows.queryRow(connection, "SELECT @@global.server_id AS id, " + flavorColumns);
    return new ServerCheck.Identity(
        Rows.number(row, "id"), Rows.number(row, "domain"), Rows.text(row, "uuid"));
  }

  /** Names the Group Replication or NDB cluster that the server belongs to, if any. */
  Optional<String> findUnsupportedCluster() throws SQLException {
    if (isMariaDb()) {
      return Optional.empty();
    }
    String group =
        "SELECT 1 FROM information_schema.PLUGINS WHERE PLUGIN_NAME = 'group_replication' AND PLUGIN_STATUS = 'ACTIVE'";
    String ndb =
        "SELECT 1 FROM information_schema.ENGINES WHERE ENGINE = 'ndbcluster' AND SUPPORT IN ('YES', 'DEFAULT')";
    return Rows.exists(connection, group)
        ? Optional.of("a Group Replication cluster")
        : Rows.exists(connection, ndb) ? Optional.of("an NDB cluster") : Optional.empty();
  }
}
