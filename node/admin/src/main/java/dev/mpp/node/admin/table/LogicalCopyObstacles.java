package dev.mpp.node.admin.table;

import dev.mpp.node.admin.table.TableDefinition.Storage;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;

/**
 * The reasons against a logical copy of a MariaDB table that its definition shows. No row is read,
 * so a node can ask at any time. The copy itself goes by the rows; see {@code UnloadableValues} and
 * {@code ComputedColumns}.
 *
 * @param isUtc whether the server's global time zone is that of the copy's sessions
 */
public record LogicalCopyObstacles(boolean isUtc) {
  /** Tests winter and summer. */
  private static final String IS_UTC_QUERY =
      """
      SELECT CONVERT_TZ('2026-01-15', '+00:00', @@GLOBAL.time_zone) = '2026-01-15'
        AND CONVERT_TZ('2026-07-15', '+00:00', @@GLOBAL.time_zone) = '2026-07-15'""";

  /** Queries the server's time zone. */
  public static LogicalCopyObstacles of(ServerSession server) throws SQLException {
    return new LogicalCopyObstacles(Rows.queryValue(server.connection(), IS_UTC_QUERY).equals("1"));
  }

  /** Returns a clause about why a logical copy is refused for ordinary contents of the table. */
  public Optional<String> findLikely(TableDefinition table) {
    return findCertain(table).or(() -> isUtc ? Optional.empty() : findLocalTimes(table));
  }

  /** Returns a clause about why a logical copy is refused whatever the table contains. */
  public static Optional<String> findCertain(TableDefinition table) {
    return table.columns().stream()
            .anyMatch(c -> c.storage() == Storage.SYSTEM_TIME && c.type().equals("bigint"))
        ? Optional.of(table.name() + " has transaction-precise history")
        : Optional.empty();
  }

  private static Optional<String> findLocalTimes(TableDefinition table) {
    if (table.columns().stream().allMatch(column -> column.storage() == Storage.PLAIN)) {
      return Optional.empty(); // A hash index alone is copied correctly in every time zone.
    }
    return ComputedValues.of(table, true).stream()
        .flatMap(value -> value.describeDependenceOn(Set.of(SessionSetting.TIME_ZONE)).stream())
        .findFirst()
        .map(clause -> clause + ", and the server does not use UTC");
  }
}
