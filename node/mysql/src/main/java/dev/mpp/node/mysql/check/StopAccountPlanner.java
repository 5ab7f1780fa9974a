package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Plans the account with which the stop hook disconnects MySQL's clients. It has no password: the
 * server admits only root, and only through its Unix socket.
 */
public final class StopAccountPlanner {
  private StopAccountPlanner() {}

  /** Returns the missing statements. Needs an administrator's connection to MySQL. */
  public static List<String> plan(Connection connection) throws SQLException {
    List<String> statements = new ArrayList<>();
    String account = SqlQuoting.account(StopHookCheck.ACCOUNT, "localhost");
    if (!Rows.exists(
        connection, "SELECT 1 FROM information_schema.PLUGINS WHERE PLUGIN_NAME = 'auth_socket'")) {
      statements.add("INSTALL PLUGIN auth_socket SONAME 'auth_socket.so'");
    }
    String login = account + " IDENTIFIED WITH auth_socket AS 'root' ACCOUNT UNLOCK";
    String usable =
        "SELECT plugin = 'auth_socket' AND authentication_string = 'root' AND account_locked = 'N'"
            + " FROM mysql.user WHERE User = ? AND Host = 'localhost'";
    List<String> existing = Rows.queryColumn(connection, usable, StopHookCheck.ACCOUNT);
    if (!existing.contains("1")) {
      statements.add((existing.isEmpty() ? "CREATE USER " : "ALTER USER ") + login);
    }
    // PROCESS and SYSTEM_USER let the hook find and kill administrators, whom offline_mode spares.
    String grant =
        "GRANT PROCESS, SYSTEM_VARIABLES_ADMIN, CONNECTION_ADMIN, SYSTEM_USER ON *.* TO " + account;
    if (!Privileges.isGranted(connection, grant)) {
      statements.add(grant);
    }
    return statements;
  }
}
