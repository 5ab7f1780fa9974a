package dev.mpp.node.mysql.check;

import dev.mpp.core.Buildable;
import dev.mpp.core.check.Severity;
import dev.mpp.core.model.GtidSet;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import dev.mpp.node.mysql.statements.SemiSyncVariables;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A server's variables, and the settings that MPP relies on. The origin of each value matters,
 * because a value set at runtime hides what the option file says. Variables are read once, in the
 * constructor. Not thread-safe.
 */
final class ServerSettings {

  /** Variables that MPP sets at runtime, so their origin is meaningless. */
  private static final Set<String> SET_BY_MPP =
      Set.of(
          "rpl_semi_sync_slave_kill_conn_timeout",
          "rpl_semi_sync_master_wait_point",
          "rpl_semi_sync_source_wait_point");

  /**
   * Selects {@code name}, {@code value} and {@code origin} of every variable. The origin is {@code
   * SQL} for a value set at runtime.
   */
  private static final String MARIADB_VARIABLES =
      """
      SELECT VARIABLE_NAME AS name, GLOBAL_VALUE AS value, GLOBAL_VALUE_ORIGIN AS origin
      FROM information_schema.SYSTEM_VARIABLES WHERE GLOBAL_VALUE IS NOT NULL\
      """;

  /**
   * The equivalent for MySQL. A default relay log name counts as unset, because it depends on the
   * host name.
   */
  private static final String MYSQL_VARIABLES =
      """
      SELECT v.VARIABLE_NAME AS name, IF(v.VARIABLE_NAME = 'relay_log'
          AND i.VARIABLE_SOURCE = 'COMPILED', '', v.VARIABLE_VALUE) AS value,
        IF(i.VARIABLE_SOURCE = 'DYNAMIC', 'SQL', i.VARIABLE_SOURCE) AS origin
      FROM performance_schema.global_variables v
      LEFT JOIN performance_schema.variables_info i ON i.VARIABLE_NAME = v.VARIABLE_NAME\
      """;

  static final String MARIADB_FLUSH_OPTION = "innodb_flush_log_at_trx_commit=3";

  private static final long MAX_NET_TIMEOUT_SECONDS = 10;

  private final int serverCount;
  private final boolean rpoZero;
  private final Connection connection;
  private final Dialect dialect;
  private final boolean managed;
  private final boolean semiSync;
  private final Map<String, Map<String, String>> variables = new TreeMap<>();
  private final Map<String, String> persisted;
  private final List<Setting> settings;

  /** How a variable can safely be changed on a server that is in use. */
  private enum Change {
    SET_GLOBAL,
    RESTART
  }

  /**
   * A required setting and the server's value for it.
   *
   * @param name the variable name in lower case
   * @param value the current value
   * @param acceptedValues the preferred value first; an empty string accepts any non-empty value
   * @param dynamic whether SET GLOBAL can safely change the variable; otherwise it needs a restart
   * @param severity the severity of another value; PASSED if the service accepts any value
   * @param consequence the effect of another value, completing "is OFF: "
   */
  @Buildable
  record Setting(
      String name,
      String value,
      List<String> acceptedValues,
      boolean dynamic,
      String optionLine,
      Severity severity,
      String consequence)
      implements SettingBuilder.With {

    boolean isCorrect() {
      return accepts(value);
    }

    /**
     * Returns whether the value is acceptable, ignoring case. A rule without a specific value
     * accepts any non-empty value.
     */
    boolean accepts(String candidate) {
      return acceptedValues.getFirst().isEmpty()
          ? !candidate.isEmpty()
          : acceptedValues.stream().anyMatch(candidate::equalsIgnoreCase);
    }

    String displayValue() {
      return value.isEmpty() ? "not set" : value;
    }

    /** Returns the {@code SET GLOBAL} statement for the recommended value. */
    String setGlobalSql() {
      return "SET GLOBAL " + name + " = " + acceptedValues.getFirst();
    }
  }

  ServerSettings(CheckContext context, ServerCheck.Requirements requirements) throws SQLException {
    this.serverCount = requirements.servers().size();
    this.connection = context.connection();
    this.dialect = context.dialect();
    this.managed = StoredProcedures.hasBeenManaged(connection);
    this.semiSync = requirements.semiSync();
    this.rpoZero = requirements.rpoZero();
    this.persisted = dialect.readPersistedVariables(connection);
    for (var row : Rows.queryRows(connection, dialect.choose(MARIADB_VARIABLES, MYSQL_VARIABLES))) {
      variables.put(Rows.text(row, "name").toLowerCase(Locale.ROOT), row);
    }
    Map<String, String> replicaStatus = readReplicaStatus();
    this.settings =
        dialect.mariaDb() ? mariaDbSettings(replicaStatus) : mySqlSettings(replicaStatus);
  }

  private List<Setting> mariaDbSettings(Map<String, String> replicaStatus) throws SQLException {
    return List.of(
        require(
                "log_bin",
                "ON",
                Change.RESTART,
                Severity.ERROR,
                "no server can replicate from this server")
            .withOptionLine("log_bin=binlog"),
        require(
            "log_slave_updates",
            "ON",
            Change.RESTART,
            Severity.ERROR,
            "future replicas of this server miss the transactions it replicated"),
        require(
            "binlog_format",
            "ROW",
            Change.SET_GLOBAL,
            Severity.ERROR,
            "replicas may end up with different rows"),
        require(
            "gtid_strict_mode",
            "ON",
            hasLocalWritesAheadOfSource(replicaStatus) ? Change.RESTART : Change.SET_GLOBAL,
            Severity.ERROR,
            "a diverged server keeps replicating instead of stopping with an error"),
        require(
            "event_scheduler",
            "ON",
            Change.SET_GLOBAL,
            Severity.ERROR,
            "the dead-man switch does not run"),
        require(
            "sync_binlog",
            "1",
            Change.SET_GLOBAL,
            crashSeverity(),
            "a crash of the host loses transactions from the binary log"),
        mariaDbFlushSetting(),
        semiSyncReplicaSetting("rpl_semi_sync_slave_enabled"),
        require(
            "rpl_semi_sync_slave_kill_conn_timeout",
            "1",
            Change.SET_GLOBAL,
            ifSemiSync(Severity.WARNING),
            "failover from an unreachable site is delayed by this timeout"),
        waitPointSetting("rpl_semi_sync_master_wait_point", true),
        require(
                "relay_log",
                "",
                Change.RESTART,
                Severity.WARNING,
                "replication breaks when the host's name changes")
            .withOptionLine("relay-log=" + recommendRelayLogName(replicaStatus)),
        require(
            "binlog_annotate_row_events",
            "ON",
            Change.SET_GLOBAL,
            Severity.WARNING,
            "mpp server errant cannot show the statements"));
  }

  private List<Setting> mySqlSettings(Map<String, String> replicaStatus) throws SQLException {
    // The current plugins and those from before 8.0.26 are equivalent. SettingsPlanner loads a
    // missing plugin at runtime.
    SemiSyncVariables loaded = SemiSyncVariables.read(connection);
    SemiSyncVariables names = loaded.withDefaultsForMissing();
    return List.of(
        require(
                "log_bin",
                "ON",
                Change.RESTART,
                Severity.ERROR,
                "no server can replicate from this server")
            .withOptionLine("log_bin=binlog"),
        require(
            "log_replica_updates",
            "ON",
            Change.RESTART,
            Severity.ERROR,
            "future replicas of this server miss the transactions it replicated"),
        require(
            "binlog_format",
            "ROW",
            Change.RESTART,
            Severity.ERROR,
            "replicas may end up with different rows"),
        require(
            "binlog_error_action",
            "ABORT_SERVER",
            Change.SET_GLOBAL,
            Severity.ERROR,
            "after a binary log error, the server acknowledges commits that are not replicated"),
        require(
            "gtid_mode",
            "ON",
            Change.RESTART,
            Severity.ERROR,
            "MPP cannot tell which transactions the server has"),
        require(
            "enforce_gtid_consistency",
            "ON",
            Change.RESTART,
            Severity.ERROR,
            "GTID-unsafe statements are allowed, and gtid_mode=ON cannot be set"),
        require(
            "event_scheduler",
            "ON",
            Change.SET_GLOBAL,
            Severity.ERROR,
            "the dead-man switch does not run"),
        require(
            "skip_replica_start",
            "ON",
            Change.RESTART,
            Severity.ERROR,
            "replication starts at boot, before MPP can check whether the server has diverged"),
        require(
            "sync_binlog",
            "1",
            Change.SET_GLOBAL,
            crashSeverity(),
            "a crash of the host loses transactions that a replica has, and their GTIDs"
                + " are reused"),
        require(
            "innodb_flush_log_at_trx_commit",
            "1",
            Change.SET_GLOBAL,
            crashSeverity(),
            "a crash of the host loses committed transactions"),
        require(
            "relay_log_recovery",
            "OFF",
            Change.RESTART,
            ifSemiSync(crashSeverity()),
            "a restarted replica discards acknowledged transactions in its relay log"),
        require(
            "replica_preserve_commit_order",
            "ON",
            Change.RESTART,
            Severity.WARNING,
            "the GTID set has temporary gaps, so the replica may be incomplete at failover"),
        semiSyncReplicaSetting(names.replicaPrefix() + "_enabled"),
        waitPointSetting(names.sourcePrefix() + "_wait_point", !loaded.sourcePrefix().isEmpty()),
        require(
                "relay_log",
                "",
                Change.RESTART,
                Severity.WARNING,
                "replication breaks when the host's name changes")
            .withOptionLine("relay_log=" + recommendRelayLogName(replicaStatus)),
        require(
            "performance_schema",
            "ON",
            Change.RESTART,
            Severity.WARNING,
            "a failover in the middle of a transaction leaves its rows locked for a minute"),
        require(
            "binlog_rows_query_log_events",
            "ON",
            Change.SET_GLOBAL,
            Severity.WARNING,
            "mpp server errant cannot show the statements, only tables"));
  }

  private Setting mariaDbFlushSetting() {
    String name = "innodb_flush_log_at_trx_commit";
    // With 1, a commit is durable only in the binary log, which the next start may truncate. That
    // depends on the option file at that time, so the running value must be 3 before
    // init-rpl-role is added.
    if (semiSync && value(name).equals("1")) {
      return require(
          name,
          "3",
          Change.SET_GLOBAL,
          Severity.WARNING,
          "a crash loses the latest acknowledged commits once my.cnf has init-rpl-role=SLAVE");
    }
    return new Setting(
        name,
        value(name),
        List.of("3", "1"),
        true,
        MARIADB_FLUSH_OPTION,
        crashSeverity(),
        "a crash of the host loses committed transactions");
  }

  private Setting semiSyncReplicaSetting(String name) {
    // If there is only one standby, it always sends ACKs.
    return serverCount < 3
        ? require(
            name,
            "ON",
            Change.SET_GLOBAL,
            ifSemiSync(Severity.ERROR),
            "the server sends no semi-sync ACKs, so its site is never in sync")
        : require(
            name,
            "OFF",
            Change.RESTART,
            ifSemiSync(Severity.WARNING),
            "this server would send ACKs whenever replication is started outside MPP, but"
                + " with more than two servers MPP chooses the semi-sync replica");
  }

  private Setting waitPointSetting(String name, boolean pluginLoaded) {
    return require(
        name,
        "AFTER_SYNC",
        Change.SET_GLOBAL,
        ifSemiSync(pluginLoaded ? Severity.WARNING : Severity.ERROR),
        pluginLoaded
            ? "other sessions see rows before they are acknowledged; MPP sets this when it"
                + " enables semi-sync"
            : "the server cannot wait for semi-sync ACKs when it is ACTIVE");
  }

  private Setting require(
      String name, String expected, Change change, Severity severity, String consequence) {
    return new Setting(
        name,
        value(name),
        List.of(expected),
        change == Change.SET_GLOBAL,
        name + "=" + expected,
        severity,
        consequence);
  }

  /** Returns the severity of a setting that loses transactions in a crash. */
  private Severity crashSeverity() {
    return rpoZero ? Severity.ERROR : Severity.WARNING;
  }

  /** Returns the severity of a setting that matters only with semi-sync. */
  private Severity ifSemiSync(Severity severity) {
    return semiSync ? severity : Severity.PASSED;
  }

  /**
   * Returns the name in use, or the name that a primary would use as a replica. Any other name
   * would break replication.
   */
  private String recommendRelayLogName(Map<String, String> replicaStatus) {
    String byPidFile = value("pid_file").replaceFirst("(\\.[^/]*)?$", "-relay-bin");
    String futureRelayLog =
        dialect.choose(byPidFile, value("relay_log_basename")).replaceFirst(".*/", "");
    return relayLogBaseName(replicaStatus).isEmpty()
        ? futureRelayLog
        : relayLogBaseName(replicaStatus);
  }

  List<Setting> all() {
    return settings;
  }

  /** Returns whether MPP manages the server, or has managed it. */
  boolean isManaged() {
    return managed;
  }

  /** Returns the value stored by SET PERSIST, or an empty string. */
  String persistedValue(String name) {
    return persisted.getOrDefault(name, "");
  }

  /** Returns the relay log name without its file number, or an empty string if there is none. */
  static String relayLogBaseName(Map<String, String> replicaStatus) {
    return Rows.text(replicaStatus, "Relay_Log_File").replaceFirst("\\.\\d+$", "");
  }

  /**
   * Returns the default replication channel's status by column name, or an empty map if there is no
   * such channel.
   */
  private Map<String, String> readReplicaStatus() throws SQLException {
    return ReplicationChannel.readDefault(connection, dialect)
        .map(ReplicationChannel::row)
        .orElse(Map.of());
  }

  /**
   * Returns whether a MariaDB replica has local writes that would stop replication immediately
   * under gtid_strict_mode. Waits for up to a second, and only while that mode is off.
   */
  private boolean hasLocalWritesAheadOfSource(Map<String, String> replicaStatus)
      throws SQLException {
    Map<String, String> row =
        Rows.queryRow(
            connection,
            "SELECT @@global.gtid_binlog_state AS log, @@global.gtid_slave_pos AS applied");
    // The applier logs a transaction just before it advances its position, so let it finish.
    return !replicaStatus.isEmpty()
        && !Rows.isGlobalOn(connection, "gtid_strict_mode")
        && GtidSet.parse(Rows.text(row, "log")).progress()
            > GtidSet.parse(Rows.text(row, "applied")).progress()
        && !Rows.queryValue(connection, "SELECT MASTER_GTID_WAIT(@@global.gtid_binlog_pos, 1)")
            .equals("0");
  }

  /**
   * Returns the option file lines to add once MPP manages the server. Added earlier, they would
   * leave a restarted primary read-only and a replica stopped.
   *
   * <p>Without the last two semi-sync lines, a crashed MariaDB primary usually returns with
   * unacknowledged transactions and needs a reseed. They must be used together; see
   * docs/getting-started/install.md.
   *
   * @param semiSync whether the service uses semi-sync
   */
  static List<String> optionLinesOnceManaged(boolean mariaDb, boolean semiSync) {
    return !mariaDb
        ? List.of("super_read_only=1", "skip_replica_start=ON")
        : semiSync
            ? List.of(
                "read_only=1", "skip-slave-start", "init-rpl-role=SLAVE", MARIADB_FLUSH_OPTION)
            : List.of("read_only=1", "skip-slave-start");
  }

  /**
   * Returns the option that makes a replica notice a dead connection within 10 s; empty if the
   * server starts with at most that timeout. It belongs to a managed server: an existing channel
   * keeps its heartbeat period, by default 30 s, and would reconnect to an idle source every 10 s
   * without MPP's heartbeat commits.
   */
  Optional<String> netTimeoutOptionLine() {
    String name = netTimeoutVariable(dialect.mariaDb());
    return netTimeoutOptionLine(dialect.mariaDb(), value(name), origin(name).equals("SQL"));
  }

  /** Like {@link #netTimeoutOptionLine()}, for a given value. An empty value means the default. */
  static Optional<String> netTimeoutOptionLine(
      boolean mariaDb, String value, boolean wasSetAtRuntime) {
    long seconds = value.matches("\\d{1,18}") ? Long.parseLong(value) : Long.MAX_VALUE;
    return seconds > MAX_NET_TIMEOUT_SECONDS || wasSetAtRuntime
        ? Optional.of(
            netTimeoutVariable(mariaDb) + "=" + Math.min(seconds, MAX_NET_TIMEOUT_SECONDS))
        : Optional.empty();
  }

  private static String netTimeoutVariable(boolean mariaDb) {
    return mariaDb ? "slave_net_timeout" : "replica_net_timeout";
  }

  /** Returns {@link #optionLinesOnceManaged(boolean, boolean)} for this server. */
  List<String> optionLinesOnceManaged(boolean semiSync) {
    return optionLinesOnceManaged(dialect.mariaDb(), semiSync);
  }

  /**
   * Returns the settings that appear to be missing from the option file and should be added now.
   */
  List<Setting> missingFromOptionFile() {
    return settings.stream()
        .filter(
            setting ->
                setting.severity() != Severity.PASSED
                    && !isDeferredUntilManaged(setting)
                    && (!setting.isCorrect()
                        || wasSetAtRuntime(setting)
                        || isOverriddenByPersist(setting)))
        .toList();
  }

  /**
   * Returns whether SET PERSIST will apply a wrong value at the next start, regardless of the
   * option file.
   */
  boolean isOverriddenByPersist(Setting setting) {
    String candidate = persisted.get(setting.name());
    if (candidate != null
        && candidate.matches("\\d+")
        && setting.acceptedValues().getFirst().matches("\\D+")) {
      // PERSIST_ONLY stores a numeric enum value as it was typed.
      return setting.accepts(candidate.equals("0") ? "ON" : "OFF");
    }
    return candidate != null && !setting.accepts(candidate);
  }

  /**
   * Returns the persisted variables that would start the server writable or replicating, regardless
   * of the option file.
   */
  List<String> unsafePersistedVariables() {
    return Stream.of("read_only", "super_read_only", "skip_replica_start")
        .filter(name -> persisted.getOrDefault(name, "ON").matches("OFF|0"))
        .toList();
  }

  /** Returns whether the setting would be harmful before MPP manages the server. */
  boolean isDeferredUntilManaged(Setting setting) {
    return !setting.dynamic() && optionLinesOnceManaged(true).contains(setting.optionLine());
  }

  /** Returns whether an operator set the value at runtime, so that it may not survive a restart. */
  boolean wasSetAtRuntime(Setting setting) {
    boolean switchedOff =
        setting.name().endsWith("_enabled") && setting.acceptedValues().contains("OFF");
    return origin(setting.name()).equals("SQL")
        && !SET_BY_MPP.contains(setting.name())
        && !switchedOff;
  }

  ReadOnlyFlag readOnlyFlag() {
    return ReadOnlyFlag.parse(value("read_only"));
  }

  /** Returns the server variable's value, or an empty string if it is unknown. */
  String value(String name) {
    return Rows.text(variables.getOrDefault(name, Map.of()), "value");
  }

  /**
   * Returns where the server says that the variable was set, or an empty string if that is unknown.
   */
  String origin(String name) {
    return Rows.text(variables.getOrDefault(name, Map.of()), "origin");
  }
}
