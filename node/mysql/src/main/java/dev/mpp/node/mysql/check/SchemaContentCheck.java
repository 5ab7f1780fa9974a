package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.check.ServerInspector.LeaseSummary;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.math.BigInteger;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/**
 * Reports rows in MPP's tables that MPP cannot have written, and that would make a promotion fail
 * or suspend the dead-man switch. Polls report a missing row in {@code mpp.armed} or {@code
 * mpp.canary}, unreadable GTID gaps, and wrong allowed sources. One instance per server, confined
 * to one thread.
 */
final class SchemaContentCheck implements Check {
  private static final CheckId MPP_SCHEMA_CONTENTS = new CheckId("MPP_SCHEMA_CONTENTS");

  /** The limits are those of {@code mpp.set_restart_grace} and {@code mpp.set_failsafe}. */
  private static final String SUSPENSIONS_QUERY =
      """
      SELECT (SELECT COUNT(*) FROM mpp.armed) > 1 AS extra_rows,
        EXISTS (SELECT 1 FROM mpp.armed WHERE grace_until > grace_from + INTERVAL 10 MINUTE) AS long_grace,
        EXISTS (SELECT 1 FROM mpp.failsafe WHERE permit_micros > 61000000) AS long_permit,
        EXISTS (SELECT 1 FROM mpp.fence_exemption) AND %s AS exempt\
      """
          .formatted(ReadOnlyFlag.IS_OFF_SQL);

  private static final String UNLOGGED = " on that server, with sql_log_bin=0";

  /** The epoch in {@code mpp.canary} if the last run found it ahead of the lease, otherwise 0. */
  private BigInteger lastEpochAhead = BigInteger.ZERO;

  @Override
  public CheckId id() {
    return MPP_SCHEMA_CONTENTS;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    try {
      Rows.withShortLockWait(
          context.connection(),
          () -> {
            checkTables(context);
            return true;
          });
    } catch (SQLException e) {
      // InstalledSchemaCheck reports missing tables and privileges.
      if (!ServerError.UNPREPARED.matches(e)) {
        throw e;
      }
    }
  }

  private void checkTables(CheckContext context) throws SQLException {
    List<Map<String, String>> epochs =
        Rows.queryRows(
            context.connection(), "SELECT service, epoch FROM mpp.canary WHERE epoch > 0");
    Map<String, String> row = Rows.queryRow(context.connection(), SUSPENSIONS_QUERY);
    // Read the lease last, so that it is rarely older than the rows.
    LeaseSummary lease = context.requireInspection().expected().lease().get().orElse(null);
    if (lease != null) {
      epochs.stream()
          .filter(canary -> Rows.text(canary, "service").equals(lease.service()))
          .forEach(
              canary -> checkEpoch(context, new BigInteger(Rows.text(canary, "epoch")), lease));
    }
    if (Rows.isOn(row, "extra_rows")) {
      reportSuspension(
          context, "mpp.armed has several rows", "DELETE FROM mpp.armed WHERE id <> 1");
    }
    if (Rows.isOn(row, "long_grace")) {
      reportSuspension(
          context,
          "mpp.armed has a grace period of more than ten minutes",
          "UPDATE mpp.armed SET grace_until = NULL");
    }
    if (Rows.isOn(row, "long_permit")) {
      reportSuspension(
          context, "mpp.failsafe has a permit of more than 61 seconds", "DELETE FROM mpp.failsafe");
    }
    if (Rows.isOn(row, "exempt") && lease != null && !lease.singleSite()) {
      reportSuspension(
          context,
          "mpp.fence_exemption has a row although the deployment has several sites",
          "DELETE FROM mpp.fence_exemption");
    }
  }

  /** A promotion's row can arrive just before its lease, so the next epoch must be seen twice. */
  private void checkEpoch(CheckContext context, BigInteger epoch, LeaseSummary lease) {
    BigInteger lead = epoch.subtract(BigInteger.valueOf(lease.epoch()));
    boolean confirmed = lead.compareTo(BigInteger.ONE) > 0 || epoch.equals(lastEpochAhead);
    lastEpochAhead = lead.signum() > 0 ? epoch : BigInteger.ZERO;
    if (lead.signum() > 0 && confirmed) {
      context.add(
          Finding.error(
              id(),
              "mpp.canary has epoch %s, but the lease has only reached epoch %d, so this server would refuse a promotion"
                  .formatted(epoch, lease.epoch()),
              ("make sure that no other MPP deployment manages this server. Then run UPDATE mpp.canary"
                      + " SET epoch = %d WHERE service = %s on the ACTIVE server, or with sql_log_bin=0"
                      + " on this server if only this server is affected")
                  .formatted(lease.epoch(), SqlQuoting.literal(lease.service()))));
    }
  }

  private void reportSuspension(CheckContext context, String problem, String statement) {
    context.add(
        Finding.error(
            id(), problem + ", which suspends the dead-man switch", "run " + statement + UNLOGGED));
  }
}
