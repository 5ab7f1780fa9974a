package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.AckWaits;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Names, reads and sets a server's semi-sync variables. For each side MySQL has two plugins, with
 * the current names and those from before 8.0.26, of which at most one is loaded. MariaDB has the
 * old names built in.
 *
 * @param sourcePrefix {@code rpl_semi_sync_source}, {@code rpl_semi_sync_master}, or empty if not
 *     loaded
 * @param replicaPrefix {@code rpl_semi_sync_replica}, {@code rpl_semi_sync_slave}, or empty if not
 *     loaded
 */
public record SemiSyncVariables(String sourcePrefix, String replicaPrefix) {
  static final SemiSyncVariables NONE = new SemiSyncVariables("", "");
  static final SemiSyncVariables MARIADB =
      new SemiSyncVariables("rpl_semi_sync_master", "rpl_semi_sync_slave");

  /** Returns one result set. It scans all variables, which is too expensive for every poll. */
  static final String ENABLED_VARIABLES_QUERY =
      "SHOW GLOBAL VARIABLES LIKE 'rpl_semi_sync_%_enabled'";

  /** Enables or disables waiting for ACKs without changing the other settings. */
  private static final String SET_SOURCE_ENABLED_SQL =
      "CALL mpp.set_semi_sync_source(?, NULL, NULL, NULL, NULL, ?)";

  /** The largest accepted timeout, 49 days. Only MPP may fall back to asynchronous replication. */
  private static final long MAX_TIMEOUT_MILLIS = 4_294_967_295L;

  /** Detects which semi-sync plugins are loaded and which variable names they use. */
  public static SemiSyncVariables read(Connection connection) throws SQLException {
    return of(Rows.queryRows(connection, ENABLED_VARIABLES_QUERY), new TreeMap<>());
  }

  /** Returns whether semi-sync is enabled on the source side; false if its plugin is not loaded. */
  public static boolean isSourceEnabled(Connection connection) throws SQLException {
    Map<String, String> values = new TreeMap<>();
    var _ = of(Rows.queryRows(connection, ENABLED_VARIABLES_QUERY), values);
    return Rows.isOn(values, "source_enabled");
  }

  /**
   * Derives the prefixes from the result of {@link #ENABLED_VARIABLES_QUERY}.
   *
   * @param values receives {@code source_enabled} and {@code replica_enabled} for the loaded
   *     plugins
   */
  static SemiSyncVariables of(List<Map<String, String>> variables, Map<String, String> values) {
    SemiSyncVariables names = NONE;
    for (Map<String, String> row : variables) {
      String name = Rows.text(row, "Variable_name").replace("_enabled", "");
      boolean isSource = name.endsWith("source") || name.endsWith("master");
      values.put(isSource ? "source_enabled" : "replica_enabled", Rows.text(row, "Value"));
      names =
          isSource
              ? new SemiSyncVariables(name, names.replicaPrefix)
              : new SemiSyncVariables(names.sourcePrefix, name);
    }
    return names;
  }

  /**
   * Fills in the prefix of a missing plugin, using the same naming generation as the loaded one.
   */
  public SemiSyncVariables withDefaultsForMissing() {
    boolean legacyNames = replicaPrefix.endsWith("slave") || sourcePrefix.endsWith("master");
    return new SemiSyncVariables(
        sourcePrefix.isEmpty()
            ? "rpl_semi_sync_" + (legacyNames ? "master" : "source")
            : sourcePrefix,
        replicaPrefix.isEmpty()
            ? "rpl_semi_sync_" + (legacyNames ? "slave" : "replica")
            : replicaPrefix);
  }

  /**
   * Returns the columns for a poll's first statement, which {@link #toFacts} interprets.
   *
   * @param includeAckCount whether to read the required number of ACKs, which only MySQL has
   */
  String pollColumns(boolean includeAckCount) {
    return (sourcePrefix.isEmpty()
            ? ""
            : ", @@global.%1$s_enabled AS source_enabled, @@global.%1$s_timeout AS semi_timeout, @@global.%1$s_wait_point AS semi_point, @@global.%2$s AS semi_alone"
                .formatted(sourcePrefix, waitNoReplicaVariable()))
        + (sourcePrefix.isEmpty() || !includeAckCount
            ? ""
            : ", @@global." + ackCountVariable() + " AS semi_count")
        + (replicaPrefix.isEmpty() ? "" : ", " + replicaEnabledColumn());
  }

  /** Returns the SELECT expression for the semi-sync replica setting. */
  String replicaEnabledColumn() {
    return "@@global." + replicaPrefix + "_enabled AS replica_enabled";
  }

  /** This query sums the counters of all sessions and is expensive when there are thousands. */
  String sourceCountersQuery() {
    return "SHOW GLOBAL STATUS LIKE '" + sourcePrefix + "_%'";
  }

  /**
   * Returns the query for one of the counters of {@link #sourceCountersQuery}, at the same cost.
   */
  String releasedCommitsQuery() {
    return "SHOW GLOBAL STATUS LIKE '" + sourcePrefix + "_no_tx'";
  }

  /**
   * Returns the query for whether the replica's current connection sends ACKs. It is as expensive
   * as {@link #sourceCountersQuery}.
   */
  String replicaStatusQuery() {
    return "SHOW GLOBAL STATUS LIKE '" + replicaPrefix + "_status'";
  }

  /**
   * Returns whether the server's current replication connection sends semi-sync ACKs, which can
   * differ from the configured setting.
   */
  public boolean isConnectionAcking(Connection connection) throws SQLException {
    return Rows.isOn(Rows.queryRow(connection, replicaStatusQuery()), "Value");
  }

  /**
   * Returns the number of connected semi-sync replicas, whether or not the server waits for them.
   */
  public long countAckingReplicas(Connection connection) throws SQLException {
    String sql = "SHOW GLOBAL STATUS LIKE '" + sourcePrefix + "_clients'";
    return sourcePrefix.isEmpty() ? 0 : Rows.number(Rows.queryRow(connection, sql), "Value");
  }

  /** Toggles semi-sync off and on, so that waiting commits complete and later ones wait again. */
  public static void releaseWaitingCommits(Connection connection) throws SQLException {
    String prefix = read(connection).sourcePrefix();
    setSourceEnabled(connection, prefix, false);
    setSourceEnabled(connection, prefix, true);
  }

  /**
   * @param counters the rows from {@link #sourceCountersQuery} and {@link #replicaStatusQuery}
   */
  SemiSyncStatus toFacts(Map<String, String> row, List<Map<String, String>> counters) {
    Map<String, String> values = Rows.toVariableMap(counters);
    boolean sourceEnabled = Rows.isOn(row, "source_enabled");
    return new SemiSyncStatus(
        sourceEnabled,
        (int) Rows.number(values, sourcePrefix + "_clients"),
        (int) Rows.number(values, sourcePrefix + "_wait_sessions"),
        Rows.isOn(values, sourcePrefix + "_status"),
        Rows.isOn(row, "replica_enabled"),
        (int) Math.max(0, Rows.number(values, sourcePrefix + "_no_times")),
        sourceEnabled && row.containsKey("semi_timeout") ? describeUnsafeSettings(row) : "",
        Rows.isOn(row, "replica_enabled") || Rows.isOn(values, replicaPrefix + "_status"),
        Math.max(0, Rows.number(values, sourcePrefix + "_no_tx")),
        new AckWaits(
            Math.max(0, Rows.number(values, sourcePrefix + "_tx_waits")),
            Math.max(0, Rows.number(values, sourcePrefix + "_tx_wait_time"))));
  }

  /**
   * Lists settings with which the source could acknowledge a commit that no replica has, or would
   * wait for more than the one ACK that MPP expects; empty if none.
   */
  private String describeUnsafeSettings(Map<String, String> row) {
    List<String> settings = new ArrayList<>();
    // A timeout of a month or a year is meant as "never".
    // Parsed as a double because the value can need all 64 bits.
    if (Double.parseDouble(Rows.text(row, "semi_timeout")) < MAX_TIMEOUT_MILLIS / 2) {
      settings.add(sourcePrefix + "_timeout=" + Rows.text(row, "semi_timeout"));
    }
    if (!Rows.text(row, "semi_point").equals("AFTER_SYNC")) {
      settings.add(sourcePrefix + "_wait_point=" + Rows.text(row, "semi_point"));
    }
    if (!Rows.isOn(row, "semi_alone")) {
      settings.add(waitNoReplicaVariable() + "=OFF");
    }
    if (Rows.number(row, "semi_count") > 1) {
      settings.add(ackCountVariable() + "=" + Rows.text(row, "semi_count"));
    }
    return String.join(", ", settings);
  }

  /** Returns the name of the variable that sets how many ACKs a commit needs. */
  private String ackCountVariable() {
    return sourcePrefix
        + (sourcePrefix.endsWith("source") ? "_wait_for_replica_count" : "_wait_for_slave_count");
  }

  /**
   * Returns the name of the variable that keeps commits waiting when no semi-sync replica is
   * connected.
   */
  private String waitNoReplicaVariable() {
    return sourcePrefix + (sourcePrefix.endsWith("source") ? "_wait_no_replica" : "_wait_no_slave");
  }

  /**
   * Enables semi-sync on the source, with AFTER_SYNC and no effective timeout, or disables it.
   *
   * @return whether it is enabled afterwards
   */
  public static boolean configureSource(Connection connection, boolean enabled)
      throws SQLException {
    String prefix = read(connection).sourcePrefix();
    if (prefix.isEmpty() && enabled) {
      throw new SQLException(
          "the plugin semisync_source is not loaded: plugin-load-add=semisync_source.so",
          "HY000",
          1193); // ER_UNKNOWN_SYSTEM_VARIABLE
    }
    if (prefix.isEmpty()) {
      return false;
    }
    if (enabled) {
      StoredProcedures.call(
          connection,
          "CALL mpp.set_semi_sync_source(?, ?, 'AFTER_SYNC', 1, 1, NULL)",
          prefix,
          MAX_TIMEOUT_MILLIS);
    }
    setSourceEnabled(connection, prefix, enabled);
    return Rows.queryValue(connection, "SELECT @@global." + prefix + "_enabled").equals("1");
  }

  /** Returns whether semi-sync is enabled on the replica side; empty without the plugin. */
  public static Optional<Boolean> readReplicaEnabled(Connection connection) throws SQLException {
    Map<String, String> values = new TreeMap<>();
    return of(Rows.queryRows(connection, ENABLED_VARIABLES_QUERY), values).replicaPrefix().isEmpty()
        ? Optional.empty()
        : Optional.of(Rows.isOn(values, "replica_enabled"));
  }

  /** Enables or disables sending ACKs, effective when the I/O thread next connects. */
  public static void setReplicaEnabled(Connection connection, boolean enabled) throws SQLException {
    StoredProcedures.call(
        connection,
        "CALL mpp.set_semi_sync_replica(?, ?)",
        read(connection).replicaPrefix(),
        enabled ? 1 : 0);
  }

  /**
   * Enables or disables waiting for semi-sync ACKs.
   *
   * @param prefix {@code rpl_semi_sync_source} or {@code rpl_semi_sync_master}
   */
  private static void setSourceEnabled(Connection connection, String prefix, boolean enabled)
      throws SQLException {
    StoredProcedures.call(connection, SET_SOURCE_ENABLED_SQL, prefix, enabled ? 1 : 0);
  }

  /**
   * Enables or disables semi-sync on a MySQL source during a fence, trying both names instead of
   * scanning all variables.
   */
  static void setSourceEnabledFast(Connection connection, boolean enabled) throws SQLException {
    ServerError.UNKNOWN_VARIABLE.fallbackOnError(
        () ->
            StoredProcedures.call(
                connection, SET_SOURCE_ENABLED_SQL, "rpl_semi_sync_source", enabled ? 1 : 0),
        () ->
            StoredProcedures.call(
                connection, SET_SOURCE_ENABLED_SQL, "rpl_semi_sync_master", enabled ? 1 : 0));
  }

  /**
   * Encodes the current source settings for {@link #restoreSourceSettings}; empty without the
   * plugin.
   */
  public static String captureSourceSettings(Connection connection) throws SQLException {
    SemiSyncVariables names = read(connection);
    if (names.sourcePrefix.isEmpty()) {
      return "";
    }
    String ackCountQuery =
        "SHOW GLOBAL VARIABLES LIKE '" + names.sourcePrefix + "_wait_for_%_count'";
    Map<String, String> row =
        Rows.queryRow(connection, "SELECT 1 AS one" + names.pollColumns(false));
    return "%s %s %s %s %d"
        .formatted(
            Rows.isOn(row, "source_enabled") ? "ON" : "OFF",
            Rows.text(row, "semi_timeout"),
            Rows.text(row, "semi_point"),
            Rows.isOn(row, "semi_alone") ? "ON" : "OFF",
            Rows.number(Rows.queryRow(connection, ackCountQuery), "Value"));
  }

  /**
   * Returns the settings saved from {@link #captureSourceSettings}. The result is absent if the
   * dead-man switch is not armed, and blank unless the server was adopted.
   */
  public static Optional<String> readSavedSourceSettings(Connection connection)
      throws SQLException {
    return Rows.queryRows(connection, "SELECT semi_sync FROM mpp.armed").stream()
        .map(row -> Rows.text(row, "semi_sync"))
        .findAny();
  }

  /**
   * Restores saved source settings, or the defaults if there are none. Waiting commits are
   * released. Semi-sync stays disabled on a read-only server, where the applier would wait.
   *
   * @return how long the server now waits for ACKs, for operators
   */
  public static String restoreSourceSettings(Connection connection, String saved)
      throws SQLException {
    boolean useDefaults =
        !saved.matches("(ON|OFF) \\d{1,20} AFTER_(SYNC|COMMIT) (ON|OFF) \\d{1,5}");
    String[] parts = (useDefaults ? "OFF 10000 AFTER_SYNC ON 1" : saved).split(" ", -1);
    boolean enabled = parts[0].equals("ON") && !ReadOnlyFlag.isOn(connection);
    String prefix = read(connection).sourcePrefix();
    if (!prefix.isEmpty()) {
      String call = "CALL mpp.set_semi_sync_source(?, ?, ?, ?, ?, NULL)";
      int waitNoReplica = parts[3].equals("ON") ? 1 : 0;
      int ackCount = Math.max(1, Integer.parseInt(parts[4]));
      StoredProcedures.call(
          connection, call, prefix, new BigDecimal(parts[1]), parts[2], waitNoReplica, ackCount);
      setSourceEnabled(connection, prefix, false);
      if (enabled) {
        setSourceEnabled(connection, prefix, true);
      }
    }
    return enabled ? "for " + parts[1] + " ms" : "no";
  }
}
