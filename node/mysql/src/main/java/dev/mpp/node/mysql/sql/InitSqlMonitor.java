package dev.mpp.node.mysql.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Monitors the SQL that a server runs automatically: {@code init_connect} in every unprivileged
 * session, and {@code init_slave} or {@code init_replica} in replication, without privilege checks.
 * An attacker who can set these controls the server. Not thread-safe.
 */
public final class InitSqlMonitor {
  private static final String VARIABLES_QUERY =
      "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('init_connect', 'init_slave', 'init_replica')";

  /** One day at one check per minute. */
  private static final int CHECKS_PER_BASELINE = 24 * 60;

  private @Nullable Map<String, String> baseline;
  private int checkCount;

  /**
   * Returns a warning if a variable differs from the baseline, otherwise an empty string. The first
   * call sets the baseline, which is renewed daily.
   */
  public String describeChanges(Connection connection) throws SQLException {
    Map<String, String> current = readVariables(connection);
    Map<String, String> before = baseline;
    if (before == null) {
      baseline = current;
      return "";
    }
    if (++checkCount > CHECKS_PER_BASELINE) {
      baseline = current; // The change has been reported long enough and may be intended.
      checkCount = 0;
    }
    List<String> changed =
        current.keySet().stream()
            .filter(name -> !Objects.equals(current.get(name), before.get(name)))
            .toList();
    return changed.isEmpty()
        ? ""
        : "the SQL in "
            + String.join(" and ", changed)
            + ", which the server runs automatically, was changed: review it and find out"
            + " who changed it; mpp mysql check explains the effect";
  }

  /**
   * Returns the monitored variables by name, without MPP's login barrier. The value of an unset
   * variable is empty.
   */
  public static Map<String, String> readVariables(Connection connection) throws SQLException {
    Map<String, String> variables =
        new TreeMap<>(Rows.toVariableMap(Rows.queryRows(connection, VARIABLES_QUERY)));
    for (Map.Entry<String, String> variable : variables.entrySet()) {
      variable.setValue(
          LoginBarrierText.omitFromVariable(connection, variable.getKey(), variable.getValue()));
    }
    return variables;
  }
}
