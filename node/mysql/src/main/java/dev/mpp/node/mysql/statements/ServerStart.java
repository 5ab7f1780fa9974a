package dev.mpp.node.mysql.statements;

import dev.mpp.node.mysql.sql.Rows;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;

/**
 * When a server's process started.
 *
 * <p>Both flavors compute {@code Uptime} as the statement's wall-clock time minus the time of the
 * start, and show a negative result as an unsigned 64-bit number. A clock step therefore falsifies
 * the uptime, but the time of the start can always be recovered, and identifies the process.
 *
 * @param epochSeconds what the server's clock showed at the start
 * @param isRecent whether the server may have started within the last five minutes
 */
record ServerStart(long epochSeconds, boolean isRecent) {
  private static final long RECENT_SECONDS = 300;

  static ServerStart read(Connection connection, Dialect dialect) throws SQLException {
    String query =
        "SELECT UNIX_TIMESTAMP() AS now, VARIABLE_VALUE AS up, CONNECTION_ID() AS id FROM %s.global_status WHERE VARIABLE_NAME = 'Uptime'"
            .formatted(dialect.choose("information_schema", "performance_schema"));
    return parse(Rows.queryRow(connection, query));
  }

  static ServerStart parse(Map<String, String> row) {
    if (row.isEmpty()) {
      return new ServerStart(0, true);
    }
    long uptimeSeconds = new BigInteger(Rows.text(row, "up")).longValue();
    // Each run of the dead-man event takes a connection ID, so a low ID exposes a forward step.
    return new ServerStart(
        Rows.number(row, "now") - uptimeSeconds,
        Math.min(uptimeSeconds, Rows.number(row, "id")) < RECENT_SECONDS);
  }
}
