package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.check.AdministratorRoles.Administrator;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Explains to an administrator that MPP revokes {@code READ_ONLY ADMIN}, and how to get it back.
 * The server's own errors do not even name the privilege.
 */
public final class RevokedPrivilegeAdvice {
  private RevokedPrivilegeAdvice() {}

  /** Returns {@link #describe} if the missing privilege can cause the error, or an empty string. */
  public static String describeFor(ServerSession session, SQLException error) {
    boolean isPossibleCause =
        ServerError.READ_ONLY.matches(error)
            || ServerError.GRANT_DENIED.matches(error)
            || (ServerError.NO_PRIVILEGE.matches(error)
                && String.valueOf(error.getMessage()).contains("READ_ONLY ADMIN"));
    return isPossibleCause ? describe(session) : "";
  }

  /**
   * Returns a clause to append to an error message. Returns an empty string unless the session
   * belongs to a MariaDB administrator who lacks the privilege, on a prepared server.
   */
  public static String describe(ServerSession session) {
    Connection connection = session.connection();
    try {
      if (!session.isMariaDb()
          || Privileges.currentUserHasAny(connection, "READ ONLY ADMIN")
          || !Privileges.currentUserHasAny(connection, "SUPER", "CREATE USER", "RELOAD")
          || !Rows.exists(
              connection, "SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = 'mpp'")) {
        return "";
      }
      String account = Rows.queryValue(connection, "SELECT CURRENT_USER()");
      Optional<Administrator> lost =
          ServerError.DENIED.defaultOnError(
              Optional.empty(),
              () ->
                  AdministratorRoles.readAsAdministrator(connection)
                      .find(account)
                      .filter(Administrator::hasLostRole));
      if (lost.isPresent()) {
        return "; %s has lost the default role that gave it READ_ONLY ADMIN. To restore it, %s"
            .formatted(account, lost.get().describeRepair());
      }
      return ("; MPP revokes READ_ONLY ADMIN from an unlisted account that is used over TCP, and %s"
              + " lacks it (mpp journal --kind privilege shows the revocations). To restore it, add"
              + " %1$s to readiness.admin-accounts at every site, run mpp reload --all, and then, as"
              + " the local root on the ACTIVE server, run GRANT READ_ONLY ADMIN ON *.* TO %2$s")
          .formatted(account, SqlQuoting.account(account));
    } catch (SQLException e) {
      return ""; // The original error matters more.
    }
  }
}
