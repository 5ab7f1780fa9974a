package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Reports a PRIVILEGE_CHECKS_USER on the default channel. MySQL shows it only to administrators.
 */
final class ApplierAccountCheck implements Check {
  private static final CheckId APPLIER_ACCOUNT = new CheckId("APPLIER_ACCOUNT");

  @Override
  public CheckId id() {
    return APPLIER_ACCOUNT;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    if (context.isMariaDb()) {
      return;
    }
    String sql =
        "SELECT PRIVILEGE_CHECKS_USER FROM performance_schema.replication_applier_configuration WHERE CHANNEL_NAME = '' AND PRIVILEGE_CHECKS_USER IS NOT NULL";
    Optional<String> account =
        ServerError.DENIED.defaultOnError(
            Optional.empty(), () -> Optional.of(Rows.queryValue(context.connection(), sql)));
    if (account.isEmpty()) {
      context.addNotVisible(APPLIER_ACCOUNT, "the account that runs the SQL thread");
    } else if (!account.get().isEmpty()) {
      context.add(
          Finding.error(
              APPLIER_ACCOUNT,
              "the SQL thread runs as "
                  + account.get()
                  + ": a fence kills it like a client session, so a failover may fail",
              "STOP REPLICA; CHANGE REPLICATION SOURCE TO PRIVILEGE_CHECKS_USER = NULL;"
                  + " START REPLICA"));
    }
  }
}
