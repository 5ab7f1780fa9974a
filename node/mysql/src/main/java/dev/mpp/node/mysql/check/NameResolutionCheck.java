package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Warns if the server resolves each client's host name on login. While DNS is unresponsive, no
 * client can log in, including MPP.
 */
final class NameResolutionCheck implements Check {
  private static final CheckId SKIP_NAME_RESOLVE = new CheckId("SKIP_NAME_RESOLVE");

  @Override
  public CheckId id() {
    return SKIP_NAME_RESOLVE;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    if (Rows.isGlobalOn(context.connection(), "skip_name_resolve")) {
      context.add(Finding.passed(SKIP_NAME_RESOLVE, "is ON"));
      return;
    }
    String warning =
        "is OFF: logins, including MPP's, wait for"
            + " reverse DNS, so a DNS outage blocks logins and can stall a failover";
    String line = "add skip-name-resolve to my.cnf and restart when convenient";
    // Only IPv6 addresses contain letters, and they also contain colons.
    String byName =
        "SELECT CONCAT(QUOTE(User), '@', QUOTE(Host)) AS account FROM "
            + new ServerAccounts(context, requirements.managerUser()).accountTable
            + " WHERE Host REGEXP '[a-zA-Z]' AND Host NOT LIKE '%:%' AND Host <> 'localhost' ORDER BY User, Host";
    Optional<List<String>> hostNameAccounts =
        ServerError.DENIED.defaultOnError(
            Optional.empty(), () -> Optional.of(Rows.queryColumn(context.connection(), byName)));
    if (hostNameAccounts.isEmpty()) {
      context.add(
          Finding.warning(
              SKIP_NAME_RESOLVE,
              warning,
              line + ", unless accounts are defined by host name (--admin USER lists them)"));
    } else if (hostNameAccounts.get().isEmpty()) {
      context.add(
          Finding.warning(
              SKIP_NAME_RESOLVE,
              warning,
              line + "; 'localhost' accounts can then log in only through the socket"));
    } else {
      List<String> named = hostNameAccounts.get();
      context.add(
          Finding.warning(
              SKIP_NAME_RESOLVE,
              ("%s. Enabling it now would lock out these accounts, which are defined by host"
                      + " name: %s%s")
                  .formatted(
                      warning,
                      named.stream().limit(10).collect(Collectors.joining(", ")),
                      named.size() > 10 ? " and " + (named.size() - 10) + " more" : ""),
              "change these accounts to IP addresses (RENAME USER … TO 'user'@'10.0.0.%%'), then %s"
                  .formatted(line)));
    }
  }
}
