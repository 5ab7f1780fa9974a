package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Names the accounts that can change or lock the {@code mpp} schema, and so disable the dead-man
 * switch or prevent a failover. Exempts the same accounts as {@link ReadOnlyBypassCheck}, including
 * administrators that no application appears to use. See docs/concepts/security.md.
 */
final class SchemaAccessCheck implements Check {
  private static final CheckId MPP_SCHEMA_ACCESS = new CheckId("MPP_SCHEMA_ACCESS");

  @Override
  public CheckId id() {
    return MPP_SCHEMA_ACCESS;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    List<Map<String, String>> grants;
    try {
      grants = Rows.queryRows(context.connection(), "CALL mpp.describe_schema_writers()");
    } catch (SQLException e) {
      if (ServerError.UNKNOWN_PROCEDURE.matches(e) || ServerError.NO_TABLE.matches(e)) {
        return; // Other checks report that the server is not prepared.
      }
      if (!ServerError.DENIED.matches(e)) {
        throw e;
      }
      context.addNotVisible(id(), "the list of accounts that can write to mpp.*");
      return;
    }
    Map<String, Set<String>> grantsByAccount = new LinkedHashMap<>();
    for (Map<String, String> grant : grants) {
      String account = Rows.text(grant, "user") + "@" + Rows.text(grant, "host");
      if (!ReadOnlyBypassCheck.isExempt(account, requirements.adminAccounts())
          && !isLeftToOtherChecks(context, grant)) {
        grantsByAccount.computeIfAbsent(account, _ -> new LinkedHashSet<>()).add(describe(grant));
      }
    }
    grantsByAccount.forEach((account, sources) -> context.add(toFinding(account, sources)));
    if (grantsByAccount.isEmpty()) {
      context.add(Finding.passed(id(), "only MPP and administrators can write to mpp.*"));
    }
  }

  /**
   * {@link FenceBypassCheck} lists all administrators. {@link ReadOnlyBypassCheck} reports those
   * that are in use, but only on MariaDB.
   */
  private static boolean isLeftToOtherChecks(CheckContext context, Map<String, String> grant) {
    return Rows.isOn(grant, "is_administrator")
        && (context.isMariaDb() || !Rows.isOn(grant, "has_session"));
  }

  private static String describe(Map<String, String> grant) {
    String grantee = Rows.text(grant, "grantee_user");
    return Rows.text(grant, "object")
        + (grantee.equals(Rows.text(grant, "user")) ? "" : " through the role " + grantee);
  }

  private Finding toFinding(String account, Set<String> grants) {
    if (account.startsWith("@")) {
      return Finding.warning(
          id(),
          "the anonymous account %s can log in under any user name, including MPP's"
              .formatted(account),
          "DROP USER " + SqlQuoting.account("", account.substring(1)));
    }
    return Finding.warning(
        id(),
        "account %s can change or lock mpp.* with its privileges on %s, and so disable the dead-man switch or prevent a failover"
            .formatted(account, String.join(", ", grants)),
        "replace these grants with grants on the application's schemas. If only administrators or backups use the account, add %s to readiness.admin-accounts"
            .formatted(account));
  }
}
