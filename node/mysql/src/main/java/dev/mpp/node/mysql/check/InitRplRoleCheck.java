package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import java.sql.SQLException;

/** Reports MariaDB's {@code init-rpl-role}, which semi-sync needs and SQL does not show. */
final class InitRplRoleCheck implements Check {
  private static final CheckId INIT_RPL_ROLE = new CheckId("INIT_RPL_ROLE");

  @Override
  public CheckId id() {
    return INIT_RPL_ROLE;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    if (context.isMariaDb() && requirements.semiSync()) {
      context.add(
          Finding.notChecked(
              INIT_RPL_ROLE,
              "MPP cannot read the server's option file",
              "make sure that my.cnf has init-rpl-role=SLAVE, always together with"
                  + " innodb_flush_log_at_trx_commit=3"));
    }
  }
}
