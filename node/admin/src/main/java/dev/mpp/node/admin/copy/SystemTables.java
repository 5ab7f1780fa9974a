package dev.mpp.node.admin.copy;

import dev.mpp.core.model.ServerVersion;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * MariaDB's own tables in the {@code mysql} schema, during a logical copy to a newer release
 * series. The recipient keeps its definitions and gets the donor's rows, because {@code
 * mariadb-upgrade} would not notice that the tables had been replaced by older ones. Methods block.
 */
final class SystemTables {
  static final String SCHEMA = "mysql";

  private static final Set<String> CONFIGURATION =
      Set.of(
          "columns_priv",
          "db",
          "func",
          "global_priv",
          "plugin",
          "procs_priv",
          "proxies_priv",
          "roles_mapping",
          "servers",
          "tables_priv",
          "time_zone",
          "time_zone_leap_second",
          "time_zone_name",
          "time_zone_transition",
          "time_zone_transition_type");

  private static final Set<String> STATISTICS =
      Set.of("column_stats", "index_stats", "table_stats");

  private static final Set<String> MAINTAINED_BY_SERVER =
      Set.of(
          "event",
          "general_log",
          "help_category",
          "help_keyword",
          "help_relation",
          "help_topic",
          "innodb_index_stats",
          "innodb_table_stats",
          "proc",
          "slow_log",
          "transaction_registry",
          "user");

  /** How {@code mariadb-upgrade} fills the columns that were added after 10.11. */
  private static final Map<String, String> UPGRADE_SQL_BY_COLUMN =
      Map.of(
          "db.Show_create_routine_priv",
          """
          UPDATE mysql.db SET Show_create_routine_priv = 'Y' WHERE 'N' NOT IN (Select_priv, Insert_priv,
            Update_priv, Delete_priv, Create_priv, Drop_priv, References_priv, Index_priv, Alter_priv,
            Create_tmp_table_priv, Lock_tables_priv, Create_view_priv, Show_view_priv, Create_routine_priv,
            Alter_routine_priv, Execute_priv, Event_priv, Trigger_priv, Delete_history_priv)""",
          "servers.Options",
          """
          UPDATE mysql.servers SET Options = JSON_MERGE_PATCH('{}', JSON_OBJECT('host', NULLIF(Host, ''),
            'database', NULLIF(Db, ''), 'username', NULLIF(Username, ''),
            'port', CONCAT(Port), 'socket', NULLIF(Socket, ''), 'owner', NULLIF(Owner, '')))""");

  private static final String COLUMNS_QUERY =
      "SELECT TABLE_NAME, COLUMN_NAME FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = 'mysql'";

  /** The donor's tables in the schema, including those that users have created. */
  private final List<TableName> tables;

  private final List<String> upgradeStatements = new ArrayList<>();

  /**
   * @throws IOException if the recipient's tables cannot take the donor's rows
   */
  SystemTables(ServerSession donor, ServerSession recipient) throws IOException {
    Map<String, List<String>> donorColumns = readColumns(donor);
    Map<String, List<String>> recipientColumns = readColumns(recipient);
    tables = donorColumns.keySet().stream().sorted().map(n -> new TableName(SCHEMA, n)).toList();
    for (TableName table : tables.stream().filter(SystemTables::takesDonorRows).toList()) {
      List<String> sent = donorColumns.getOrDefault(table.name(), List.of());
      List<String> own = recipientColumns.getOrDefault(table.name(), List.of());
      if (!own.containsAll(sent)) {
        throw new IOException(
            "%s on %s lacks columns that the donor has. Run mariadb-upgrade --force on both servers"
                .formatted(table, recipient.address()));
      }
      for (String column : own) {
        String sql = UPGRADE_SQL_BY_COLUMN.get(table.name() + "." + column);
        if (sql != null && !sent.contains(column)) {
          upgradeStatements.add(sql);
        }
      }
    }
  }

  private static Map<String, List<String>> readColumns(ServerSession server) throws IOException {
    return server.query(connection -> Rows.queryRows(connection, COLUMNS_QUERY)).stream()
        .collect(
            Collectors.groupingBy(
                row -> Rows.text(row, "TABLE_NAME"),
                Collectors.mapping(row -> Rows.text(row, "COLUMN_NAME"), Collectors.toList())));
  }

  /** Refuses a copy to an older series, which does not understand the donor's privileges. */
  static void requireNoDowngrade(ServerSession donor, ServerSession recipient) throws IOException {
    ServerVersion from = ServerVersion.parse(donor.version());
    ServerVersion to = ServerVersion.parse(recipient.version());
    if (!ServerReseeder.isSameSeries(donor, recipient)
        && ServerVersion.OLDEST_FIRST.compare(to, from) < 0) {
      throw new IOException(
          ("%s runs %s, which cannot use the accounts of %s, so nothing was erased. Upgrade it to"
                  + " %3$s first, or choose a --donor that runs %2$s")
              .formatted(recipient.address(), to.describeSeries(), from.describeSeries()));
    }
  }

  /** Returns whether the table holds accounts or other settings that all servers share. */
  static boolean isConfiguration(TableName table) {
    return table.schema().equals(SCHEMA) && CONFIGURATION.contains(table.name());
  }

  /** Returns whether the table's rows may differ between a server and its exact copy. */
  static boolean isLocal(TableName table) {
    return table.schema().equals(SCHEMA)
        && (STATISTICS.contains(table.name())
            || MAINTAINED_BY_SERVER.contains(table.name())
            || table.name().startsWith("gtid_slave_pos"));
  }

  private static boolean takesDonorRows(TableName table) {
    return isConfiguration(table) || STATISTICS.contains(table.name());
  }

  /** Returns the options that restrict a dump of the schema to the tables that users created. */
  List<String> userTablesOptions() {
    return tables.stream()
        .filter(table -> isConfiguration(table) || isLocal(table))
        .map(SystemTables::ignoreOption)
        .toList();
  }

  /** Returns the options that restrict a dump of the schema to the rows of the server's tables. */
  List<String> rowsOptions() {
    List<String> options =
        new ArrayList<>(List.of("--no-create-db", "--no-create-info", "--complete-insert"));
    tables.stream().filter(t -> !takesDonorRows(t)).forEach(t -> options.add(ignoreOption(t)));
    return options;
  }

  private static String ignoreOption(TableName table) {
    return "--ignore-table=" + SCHEMA + "." + table.name();
  }

  /** Returns the statements that must precede the dump with {@link #rowsOptions}. */
  String deleteScript() {
    return tables.stream()
        .filter(SystemTables::takesDonorRows)
        .map(table -> "DELETE FROM " + table.sql() + ";\n")
        .collect(Collectors.joining());
  }

  /** Completes the donor's rows. Call this when all of them have been loaded. */
  void upgradeRows(ServerSession recipient) throws IOException {
    recipient.execute(
        connection -> {
          Rows.executeVerbatim(connection, upgradeStatements);
          Rows.query(connection, "FLUSH PRIVILEGES");
        });
  }
}
