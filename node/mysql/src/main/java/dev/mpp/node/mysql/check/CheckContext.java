package dev.mpp.node.mysql.check;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Finding.Fix;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.statements.Dialect;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The connection and accumulated findings of one check of one server. Not thread-safe.
 *
 * @param inspection present only during the readiness checks
 * @param findings the findings so far, in order
 */
record CheckContext(
    ServerSession session,
    Optional<ServerInspector.Inspection> inspection,
    List<Finding> findings) {
  /** The remedy for problems that the prepare SQL fixes. */
  static final Remedy PREPARE_REMEDY = Remedy.of(mpp("mysql prepare --all"));

  /** The remedy for a check that needs more privileges than MPP's account has. */
  static final Remedy ADMIN_REMEDY = Remedy.of(mpp("mysql check --admin USER"));

  CheckContext(ServerSession server) {
    this(server, Optional.empty(), new ArrayList<>());
  }

  ServerAddress address() {
    return session.address();
  }

  Connection connection() {
    return session.connection();
  }

  Dialect dialect() {
    return session.dialect();
  }

  /** Returns the node's input to a check that is registered only for readiness. */
  ServerInspector.Inspection requireInspection() {
    return inspection.orElseThrow(
        () -> new IllegalStateException("register this check only with Scope.READINESS"));
  }

  void add(Finding finding) {
    findings.add(finding);
  }

  /** Adds an error that {@code mpp mysql prepare} resolves. */
  void addUnprepared(CheckId check, String description) {
    add(Finding.error(check, description, PREPARE_REMEDY).withFix(Fix.PREPARE));
  }

  /** Reports that the check needs an administrator's account to see the subject. */
  void addNotVisible(CheckId check, String subject) {
    add(Finding.notChecked(check, subject + " is not visible to this account", ADMIN_REMEDY));
  }

  /** Returns whether the session belongs to an account with this user name. */
  boolean isLoggedInAs(String user) throws SQLException {
    String account = Rows.queryValue(connection(), "SELECT CURRENT_USER()");
    return account.substring(0, account.lastIndexOf('@')).equals(user);
  }

  interface CheckStep {
    void run() throws SQLException, IOException;
  }

  /**
   * Runs one check. If access is denied or an MPP table is unusable, the check's findings are
   * replaced with a single finding that gives the remedy, so that other checks can continue.
   *
   * @param check the identifier under which that finding is reported
   */
  void runCheck(CheckId check, CheckStep step) throws SQLException, IOException {
    int findingCount = findings.size();
    try {
      step.run();
    } catch (SQLException e) {
      String message = String.valueOf(e.getMessage());
      findings.subList(findingCount, findings.size()).clear();
      if (ServerError.DENIED.matches(e)) {
        add(
            Finding.notChecked(
                check,
                "this account lacks the privileges for this check: " + message,
                "GRANT %s TO %s"
                    .formatted(
                        Privileges.requiredByError(message),
                        Privileges.currentAccount(connection()))));
      } else if (ServerError.UNPREPARED.matches(e)) {
        addUnprepared(check, "the check could not run: " + message);
      } else {
        throw e;
      }
    }
  }

  boolean isMariaDb() {
    return dialect().mariaDb();
  }

  /** Reads the server ID, and the GTID domain (MariaDB) or server UUID (MySQL). */
  ServerCheck.Identity readIdentity() throws SQLException {
    String flavorColumns =
        dialect()
            .choose(
                "@@global.gtid_domain_id AS domain, '' AS uuid",
                "0 AS domain, @@global.server_uuid AS uuid");
    Map<String, String> row =
        Rows.queryRow(connection(), "SELECT @@global.server_id AS id, " + flavorColumns);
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
    return Rows.exists(connection(), group)
        ? Optional.of("a Group Replication cluster")
        : Rows.exists(connection(), ndb) ? Optional.of("an NDB cluster") : Optional.empty();
  }
}
