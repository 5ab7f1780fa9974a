package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Finding.Fix;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.check.ServerCheck.ServerUsage;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SchemaVersion;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks the privileges of MPP's account, the dead-man event's account and the replication account.
 */
final class AccountCheck implements Check {
  private static final CheckId ACCOUNTS = new CheckId("ACCOUNTS");
  private static final CheckId REPLICATION_ACCOUNT = new CheckId("REPLICATION_ACCOUNT");

  private static final String FENCE_ACCOUNT = "'mppfence'@'localhost'";

  @Override
  public CheckId id() {
    return ACCOUNTS;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    ServerAccounts accounts = new ServerAccounts(context, requirements.managerUser());
    PrepareSql sql = requirements.prepareSql(context.isMariaDb());
    Optional<String> replicationUser =
        requirements.usage() == ServerUsage.EXTERNAL_REPLICA
            ? Optional.empty()
            : requirements.replication().map(login -> login.account().user());
    if (accounts.canListAccounts()) {
      checkManagerAccounts(context, accounts, sql);
      checkFenceAccount(context, accounts, sql);
      if (replicationUser.isPresent()) {
        checkReplicationAccounts(context, accounts, sql, replicationUser.get());
      }
    } else {
      checkManagerAccount(context, accounts, sql, "");
      context.add(
          Finding.notChecked(
              CheckId.FENCE_ACCOUNT,
              "the account that runs the dead-man switch is not visible to this account",
              CheckContext.ADMIN_REMEDY));
      replicationUser.ifPresent(
          user ->
              context.add(
                  Finding.notChecked(
                      REPLICATION_ACCOUNT,
                      "the account '" + user + "' is not visible to this account",
                      CheckContext.ADMIN_REMEDY)));
    }
  }

  /**
   * Returns {@code account} and {@code plugin} for each account of the user. Adds a finding if
   * there is none or a password can expire.
   */
  private static List<Map<String, String>> readAndCheckAccounts(
      CheckContext context, ServerAccounts accounts, CheckId check, String user)
      throws SQLException {
    String lifetime =
        context.isMariaDb()
            ? "NULLIF(JSON_VALUE(Priv, '$.password_lifetime'), -1)"
            : "password_lifetime";
    var rows =
        Rows.queryRows(
            context.connection(),
            "SELECT CONCAT('''', User, '''@''', Host, '''') AS account, %s AS plugin, COALESCE(%s, @@default_password_lifetime) AS days FROM %s WHERE User = ? ORDER BY Host"
                .formatted(context.isMariaDb() ? "''" : "plugin", lifetime, accounts.accountTable),
            user);
    Privileges.prefetchGranted(
        context.connection(), rows.stream().map(row -> Rows.text(row, "account")).toList());
    for (Map<String, String> row : rows) {
      if (Rows.number(row, "days") > 0) {
        context.add(
            Finding.warning(
                check,
                "the password of %s expires after %s days, on all servers at once"
                    .formatted(Rows.text(row, "account"), Rows.text(row, "days")),
                "ALTER USER … PASSWORD EXPIRE NEVER, or rotate it before it expires"));
      }
    }
    if (rows.isEmpty()) {
      context.addUnprepared(check, "there is no account '" + user + "'@…");
    }
    return rows;
  }

  private static void checkManagerAccounts(
      CheckContext context, ServerAccounts accounts, PrepareSql sql) throws SQLException {
    for (Map<String, String> row :
        readAndCheckAccounts(context, accounts, CheckId.MANAGER, accounts.managerUser)) {
      checkManagerAccount(context, accounts, sql, Rows.text(row, "account"));
      if (Rows.text(row, "plugin").equals("mysql_native_password")) {
        context.add(
            Finding.warning(
                CheckId.MANAGER,
                Rows.text(row, "account")
                    + " uses mysql_native_password, which is disabled in MySQL 8.4 and removed in 9",
                "ALTER USER … IDENTIFIED WITH caching_sha2_password BY …, with sql_log_bin=0"));
      }
    }
  }

  /**
   * Records findings for missing or excess privileges of MPP's account.
   *
   * @param account the quoted account name, or an empty string for the current account
   */
  private static void checkManagerAccount(
      CheckContext context, ServerAccounts accounts, PrepareSql sql, String account)
      throws SQLException {
    Privileges granted = Privileges.readGranted(context.connection(), account);
    String missing = ServerAccounts.missingPrivileges(granted, sql, accounts.managerUser);
    // The privileges of another account prove nothing about the manager account.
    if (account.isEmpty() && !context.isLoggedInAs(accounts.managerUser)) {
      context.addNotVisible(CheckId.MANAGER, "the manager account");
      return;
    }
    String name = account.isEmpty() ? "the manager account" : account;
    String remedy = "mpp mysql prepare --all --narrow";
    reportPrivileges(
        context,
        CheckId.MANAGER,
        name,
        missing,
        accounts.excessPrivileges(granted),
        remedy,
        Fix.PREPARE);
  }

  /** Checks that the replication accounts, which can read all data, have no other privileges. */
  private static void checkReplicationAccounts(
      CheckContext context, ServerAccounts accounts, PrepareSql sql, String user)
      throws SQLException {
    for (Map<String, String> row :
        readAndCheckAccounts(context, accounts, REPLICATION_ACCOUNT, user)) {
      String account = Rows.text(row, "account");
      Privileges granted = Privileges.readGranted(context.connection(), account);
      Set<String> excess = new TreeSet<>(granted.global());
      excess.removeAll(Set.of("REPLICATION SLAVE", "USAGE"));
      String remedy = "REVOKE " + String.join(", ", excess) + " ON *.* FROM it";
      reportPrivileges(
          context,
          REPLICATION_ACCOUNT,
          account,
          ServerAccounts.missingPrivileges(granted, sql, user),
          excess,
          remedy,
          Fix.OTHER);
    }
  }

  /**
   * Adds an ERROR finding for missing privileges, a WARNING for excess privileges, or PASSED.
   *
   * @param remedy how to remove the excess
   */
  private static void reportPrivileges(
      CheckContext context,
      CheckId check,
      String name,
      String missingPrivileges,
      Set<String> excess,
      String remedy,
      Fix fix) {
    if (!missingPrivileges.isEmpty()) {
      context.addUnprepared(check, "%s lacks %s".formatted(name, missingPrivileges));
    } else if (excess.isEmpty()) {
      context.add(Finding.passed(check, name + " has the required privileges"));
    } else {
      context.add(
          Finding.warning(
                  check,
                  "%s has unnecessary privileges: %s ON *.*"
                      .formatted(name, String.join(", ", excess)),
                  remedy)
              .withFix(fix));
    }
  }

  private static void checkFenceAccount(
      CheckContext context, ServerAccounts accounts, PrepareSql sql) throws SQLException {
    Map<String, String> row =
        Rows.queryRow(
            context.connection(),
            "SELECT %s AS locked FROM %s WHERE User = 'mppfence' AND Host = 'localhost'"
                .formatted(accounts.lockedExpression, accounts.accountTable));
    if (row.isEmpty()) {
      context.addUnprepared(CheckId.FENCE_ACCOUNT, "there is no account " + FENCE_ACCOUNT);
      return;
    }
    String missingPrivileges =
        ServerAccounts.missingPrivileges(
            Privileges.readGranted(context.connection(), FENCE_ACCOUNT), sql, "mppfence");
    // The procedures of a newer schema may need other privileges.
    if (!missingPrivileges.isEmpty() && !SchemaVersion.read(context.connection()).isNewer()) {
      context.addUnprepared(
          CheckId.FENCE_ACCOUNT, "%s lacks %s".formatted(FENCE_ACCOUNT, missingPrivileges));
    } else if (Rows.text(row, "locked").equals("0")) {
      context.add(
          Finding.error(
              CheckId.FENCE_ACCOUNT,
              FENCE_ACCOUNT + " is not locked: a client that logs in with it can bypass fencing",
              "ALTER USER " + FENCE_ACCOUNT + " ACCOUNT LOCK"));
    } else {
      context.add(
          Finding.passed(
              CheckId.FENCE_ACCOUNT, FENCE_ACCOUNT + " is locked and has the required privileges"));
    }
  }
}
