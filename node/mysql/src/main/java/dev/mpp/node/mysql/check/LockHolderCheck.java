package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.SQLException;
import java.util.Map;

/** Reports an error if an account other than MPP's holds the dead-man lock. */
final class LockHolderCheck implements Check {
  private static final CheckId LOCK = new CheckId("LOCK");

  private static final String LOCK_HOLDER_QUERY =
      "SELECT ID AS id, USER AS user, HOST AS host FROM information_schema.PROCESSLIST"
          + " WHERE ID = IS_USED_LOCK(?)";

  @Override
  public CheckId id() {
    return LOCK;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    Map<String, String> row = Rows.queryRow(context.connection(), LOCK_HOLDER_QUERY, "mpp_lease");
    String user = Rows.text(row, "user");
    if (row.isEmpty() && !Privileges.currentUserHasAny(context.connection(), "PROCESS")) {
      context.addNotVisible(LOCK, "the holder of mpp_lease");
    } else if (row.isEmpty()
        || user.equals(requirements.managerUser())
        || user.equals("mppfence")) {
      context.add(
          Finding.passed(LOCK, "%s holds mpp_lease".formatted(row.isEmpty() ? "nobody" : user)));
    } else {
      context.add(
          Finding.error(
              LOCK,
              ("session %s of %s@%s holds the lock mpp_lease, which is reserved for MPP; the"
                      + " dead-man switch kills such sessions")
                  .formatted(Rows.text(row, "id"), user, Rows.text(row, "host")),
              "find out which client takes that lock, and why"));
    }
  }
}
