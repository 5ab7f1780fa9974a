package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.InitSqlMonitor;
import java.sql.SQLException;
import java.util.Map;

/** Warns about SQL that the server runs automatically. See {@link InitSqlMonitor}. */
final class InitSqlCheck implements Check {
  private static final CheckId HIDDEN_SQL = new CheckId("HIDDEN_SQL");

  @Override
  public CheckId id() {
    return HIDDEN_SQL;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    for (Map.Entry<String, String> variable :
        InitSqlMonitor.readVariables(context.connection()).entrySet()) {
      String name = variable.getKey();
      String effect =
          name.equals("init_connect")
              ? "it runs at the start of every unprivileged session"
              : "it runs in the replication thread without privilege checks";
      if (!variable.getValue().isEmpty()) {
        context.add(
            Finding.warning(
                HIDDEN_SQL,
                "%s is set: %s".formatted(name, effect),
                "verify that this is intended: SELECT @@GLOBAL." + name));
      }
    }
  }
}
