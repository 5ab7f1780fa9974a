package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.lease.LeaseStoreLimits;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.SQLException;

/** Reports a MySQL GTID set that is too long for the lease store to record a switchover. */
final class GtidLengthCheck implements Check {
  private static final CheckId GTID_LENGTH = new CheckId("GTID_LENGTH");

  @Override
  public CheckId id() {
    return GTID_LENGTH;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    if (context.isMariaDb()) {
      return;
    }
    String sql = "SELECT LENGTH(REPLACE(@@global.gtid_executed, CHAR(10 USING ascii), ''))";
    LeaseStoreLimits.explainUnusablePosition(
            Long.parseLong(Rows.queryValue(context.connection(), sql)))
        .map(problem -> Finding.warning(GTID_LENGTH, problem, LeaseStoreLimits.POSITION_REMEDY))
        .ifPresent(context::add);
  }
}
