package dev.mpp.node.mysql.sql;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Answers repeated queries of {@link Rows} from memory while one thread inspects a server, so that
 * independent checks can ask for the same facts without another round trip. Code that waits for a
 * change must not run in such a scope. Any statement other than a single query empties the cache.
 */
public final class ReadCache {
  private static final ScopedValue<ReadCache> CURRENT = ScopedValue.newInstance();
  private static final Pattern SINGLE_QUERY = Pattern.compile("\\s*(SELECT|SHOW|WITH)\\s[^;]*");

  private record Query(String sql, List<Object> parameters) {}

  private final Connection connection;
  private final Map<Query, List<List<Map<String, String>>>> results = new HashMap<>();

  private ReadCache(Connection connection) {
    this.connection = connection;
  }

  /** Runs an inspection that changes nothing. Other connections are not affected. */
  public static <T> T during(
      Connection connection, ScopedValue.CallableOp<T, IOException> inspection) throws IOException {
    return isActiveFor(connection)
        ? inspection.call()
        : ScopedValue.where(CURRENT, new ReadCache(connection)).call(inspection);
  }

  /**
   * Reads the results of several queries in one round trip, if a cache is active. If the server
   * refuses one of them, each will run when it is asked for, and report its own error.
   */
  public static void prefetch(Connection connection, List<String> queries) throws SQLException {
    if (!isActiveFor(connection) || queries.isEmpty()) {
      return;
    }
    try {
      var all = Rows.queryUncached(connection, String.join(";", queries));
      for (int i = 0; i < queries.size(); i++) {
        CURRENT.get().results.put(new Query(queries.get(i), List.of()), List.of(all.get(i)));
      }
    } catch (SQLException e) {
      if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
    }
  }

  static List<List<Map<String, String>>> query(
      Connection connection, String sql, Object... parameters) throws SQLException {
    if (!isActiveFor(connection)) {
      return Rows.queryUncached(connection, sql, parameters);
    }
    var results = CURRENT.get().results;
    if (!SINGLE_QUERY.matcher(sql).matches()) {
      results.clear();
      return Rows.queryUncached(connection, sql, parameters);
    }
    var query = new Query(sql, Arrays.asList(parameters));
    var result = results.get(query);
    if (result == null) {
      result = Rows.queryUncached(connection, sql, parameters);
      results.put(query, result);
    }
    // Callers may change the lists.
    return result.stream().<List<Map<String, String>>>map(ArrayList::new).toList();
  }

  @SuppressWarnings("ReferenceEquality") // Connections have no other equality.
  private static boolean isActiveFor(Connection connection) {
    return CURRENT.isBound() && CURRENT.get().connection == connection;
  }
}
