package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Reports accounts, other than MPP's, that can bypass a fence. */
final class FenceBypassCheck implements Check {
  private static final CheckId BYPASS = new CheckId("BYPASS");

  /** Selects accounts and roles with READ ONLY ADMIN, directly or through a role. */
  private static final String MARIADB_BYPASS_HOLDERS_CTE =
      """
      WITH RECURSIVE holder (User, Host) AS (
        SELECT User, Host FROM (%s) AS granted
        UNION SELECT r.User, r.Host FROM mysql.roles_mapping r JOIN holder h ON r.Role = h.User AND h.Host = '')
      """
          .formatted(PrepareSql.readOnlyAdminGranteesQuery());

  private static final String MYSQL_BYPASS_HOLDERS_CTE =
      """
      WITH RECURSIVE holder (User, Host) AS (
        SELECT User, Host FROM mysql.user WHERE Super_priv = 'Y'
        UNION SELECT USER, HOST FROM mysql.global_grants WHERE PRIV = 'SYSTEM_VARIABLES_ADMIN'
        UNION SELECT TO_USER, TO_HOST FROM mysql.role_edges JOIN holder ON FROM_USER = User AND FROM_HOST = Host)
      """;

  @Override
  public CheckId id() {
    return BYPASS;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    ServerAccounts accounts = new ServerAccounts(context, requirements.managerUser());
    // MySQL's super_read_only also stops administrators, but they can turn it off.
    List<String> bypassPrivileges =
        context.isMariaDb()
            ? List.of("READ_ONLY ADMIN")
            : List.of("SYSTEM_VARIABLES_ADMIN", "SUPER");
    String consequence =
        context.isMariaDb() ? "can write on a fenced server" : "can disable super_read_only";
    if (!accounts.canListAccounts()) {
      context.add(
          Finding.notChecked(
              BYPASS,
              ("the list of accounts that have %s, and therefore %s, is not visible to this"
                      + " account")
                  .formatted(String.join(" or ", bypassPrivileges), consequence),
              CheckContext.ADMIN_REMEDY));
      return;
    }
    Set<String> bypassAccounts = new TreeSet<>();
    String holders = context.isMariaDb() ? MARIADB_BYPASS_HOLDERS_CTE : MYSQL_BYPASS_HOLDERS_CTE;
    String query =
        """
        SELECT CONCAT('''', User, '''@''', Host, '''') AS account, User AS user
        FROM %s JOIN holder USING (User, Host)
        WHERE NOT (%s) AND User NOT IN (?, 'mppfence') AND (Host <> '' OR User = 'PUBLIC')\
        """
            .formatted(accounts.accountTable, accounts.lockedExpression);
    for (Map<String, String> row :
        Rows.queryRows(context.connection(), holders + query, accounts.managerUser)) {
      if (requirements
          .rejoinAccount()
          .filter(own -> own.account().user().equals(Rows.text(row, "user")))
          .isPresent()) {
        continue;
      }
      // These accounts have the privileges on every prepared MySQL server.
      if (context.isMariaDb()
          || !List.of("root", "mysql.session", StopHookCheck.ACCOUNT)
              .contains(Rows.text(row, "user"))) {
        bypassAccounts.add(Rows.text(row, "account"));
      }
    }
    if (bypassAccounts.isEmpty()) {
      context.add(
          Finding.passed(BYPASS, "no other account has " + String.join(" or ", bypassPrivileges)));
    } else {
      context.add(
          Finding.warning(
              BYPASS,
              "these accounts %s: %s".formatted(consequence, String.join(", ", bypassAccounts)),
              (context.isMariaDb()
                      ? "list administrators and backup tools in readiness.admin-accounts, or MPP"
                          + " revokes the privilege once they connect over TCP"
                      : "administrators need no change")
                  + "; for any other account, run REVOKE "
                  + String.join(", ", bypassPrivileges)
                  + " ON *.* FROM … (affects new sessions only)"
                  + (context.isMariaDb()
                      ? ", and remove its role mpp_admin_… (docs/concepts/security.md)"
                      : "")));
    }
  }
}
