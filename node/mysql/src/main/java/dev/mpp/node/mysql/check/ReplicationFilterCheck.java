package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.ReplicaIntegrityMonitor;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.TreeMap;

/** Reports replication filters. A MariaDB server can have filters before it has a source. */
final class ReplicationFilterCheck implements Check {
  @Override
  public CheckId id() {
    return CheckId.REPLICATION_FILTER;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    Connection connection = context.connection();
    Map<String, String> filters = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    ReplicationChannel.readDefault(connection, context.dialect())
        .ifPresent(channel -> filters.putAll(channel.row()));
    Map<String, String> otherVariables = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    if (context.isMariaDb()) {
      String variablesQuery =
          """
          SELECT LOWER(VARIABLE_NAME) AS name, GLOBAL_VALUE AS value
          FROM information_schema.SYSTEM_VARIABLES
          WHERE VARIABLE_NAME LIKE 'REPLICATE\\_%' OR VARIABLE_NAME LIKE 'SLAVE\\_%'\
          """;
      for (Map<String, String> row : Rows.queryRows(connection, variablesQuery)) {
        String name = Rows.text(row, "name");
        boolean filter = name.matches("replicate_.*_?(do|ignore|rewrite)_.*");
        (filter ? filters : otherVariables).put(name, Rows.text(row, "value"));
      }
    } else {
      otherVariables.putAll(
          Rows.queryRow(
              connection, "SELECT " + ReplicaIntegrityMonitor.variableColumns(context.dialect())));
    }
    String activeFilters = ReplicaIntegrityMonitor.describeLossySettings(otherVariables, filters);
    context.add(
        activeFilters.isEmpty()
            ? Finding.passed(CheckId.REPLICATION_FILTER, "none")
            : Finding.error(
                CheckId.REPLICATION_FILTER,
                "the server filters or rewrites replicated transactions: "
                    + activeFilters
                    + ". It acknowledges writes that it does not store, so its site is not in sync",
                "remove these settings and reseed the server (mpp rejoin --reseed), or list"
                    + " it under external-replicas: in mpp.yml"));
  }
}
