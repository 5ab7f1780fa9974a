package dev.mpp.node.mysql.check;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.readiness.ReadinessFinding;
import dev.mpp.node.mysql.sql.CheckFinding.Fix;
import dev.mpp.node.mysql.sql.CheckFinding.Level;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.ReplicaIntegrityMonitor;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import dev.mpp.node.mysql.statements.SemiSyncVariables;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Compares a server's variables with the settings that MPP relies on. The origin of each value
 * matters, because a value set at runtime hides what the option file says. Variables are read once,
 * in the constructor. Not thread-safe.
 */
final class SettingCheck {
  /**
   * The required settings, one per line, with these columns:
   *
   * <ol>
   *   <li>the variable name
   *   <li>the accepted values, the preferred one first; blank accepts any non-empty value
   *   <li>{@code live} if SET GLOBAL can safely change it on a server in use, otherwise it needs
   *       the option file and a restart
   *   <li>the severity of another value; see {@link #parseSeverity}
   *   <li>the consequence, completing "is OFF: "
   *   <li>the option file line, if it is not name=value
   * </ol>
   */
  private static final String MARIADB_SETTINGS =
      """
      log_bin                               | ON         | boot | error     | no server can replicate from this server | log_bin=binlog
      log_slave_updates                     | ON         | boot | error     | future replicas of this server miss the transactions it replicated
      binlog_format                         | ROW        | live | error     | replicas may end up with different rows
      gtid_strict_mode                      | ON         | %s | error     | a diverged server keeps replicating instead of stopping with an error
      event_scheduler                       | ON         | live | error     | the dead-man switch does not run
      sync_binlog                           | 1          | live | crash     | a crash of the host loses transactions from the binary log
      innodb_flush_log_at_trx_commit        | %s
      rpl_semi_sync_slave_enabled           | %s
      rpl_semi_sync_slave_kill_conn_timeout | 1          | live | semi-warn | failover from an unreachable site is delayed by this timeout
      rpl_semi_sync_master_wait_point       | AFTER_SYNC | live | semi-warn | other sessions see rows before they are acknowledged; MPP sets this when it enables semi-sync
      relay_log                             |            | boot | warn      | replication breaks when the host's name changes | relay-log=%s
      binlog_annotate_row_events            | ON         | live | warn      | mpp errant cannot show the statements
      """;

  private static final String MYSQL_SETTINGS =
      """
      log_bin                        | ON         | boot | error      | no server can replicate from this server | log_bin=binlog
      log_replica_updates            | ON         | boot | error      | future replicas of this server miss the transactions it replicated
      binlog_format                  | ROW        | boot | error      | replicas may end up with different rows
      binlog_error_action            | ABORT_SERVER | live | error    | after a binary log error, the server acknowledges commits that are not replicated
      gtid_mode                      | ON         | boot | error      | MPP cannot tell which transactions the server has
      enforce_gtid_consistency       | ON         | boot | error      | GTID-unsafe statements are allowed, and gtid_mode=ON cannot be set
      event_scheduler                | ON         | live | error      | the dead-man switch does not run
      skip_replica_start             | ON         | boot | error      | replication starts at boot, before MPP can check whether the server has diverged
      sync_binlog                    | 1          | live | crash      | a crash of the host loses transactions that a replica has, and their GTIDs are reused
      innodb_flush_log_at_trx_commit | 1          | live | crash      | a crash of the host loses committed transactions
      relay_log_recovery             | OFF        | boot | semi-crash | a restarted replica discards acknowledged transactions in its relay log
      replica_preserve_commit_order  | ON         | boot | warn       | the GTID set has temporary gaps, so the replica may be incomplete at failover
      %s_enabled                     | %s
      %s_wait_point                  | AFTER_SYNC | live | %s
      relay_log                      |            | boot | warn       | replication breaks when the host's name changes | relay_log=%s
      performance_schema             | ON         | boot | warn       | a failover in the middle of a transaction leaves its rows locked for a minute
      binlog_rows_query_log_events   | ON         | live | warn       | mpp errant cannot show the statements, only tables
      """;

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

  private static final String MARIADB_FLUSH_OPTION = "innodb_flush_log_at_trx_commit=3";

  /** Excludes the settings that MPP changes with the role, and those that every poll checks. */
  private static final Set<String> READINESS_SETTINGS =
      Set.of(
          "sync_binlog",
          "innodb_flush_log_at_trx_commit",
          "binlog_format",
          "binlog_error_action",
          "gtid_strict_mode",
          "relay_log_recovery",
          "log_slave_updates",
          "log_replica_updates");

  private final CheckContext context;
  private final boolean rpoZero;
  private final Connection connection;
  private final Dialect dialect;
  private final boolean managed;
  private final boolean semiSync;
  private final Map<String, Map<String, String>> variables = new TreeMap<>();
  private final Map<String, String> persisted;
  private final List<Setting> settings = new ArrayList<>();

  /**
   * A required setting and the server's value for it.
   *
   * @param name the variable name in lower case
   * @param value the current value
   */
  record Setting(
      String name,
      String value,
      List<String> acceptedValues,
      boolean dynamic,
      String optionLine,
      Level severity,
      String consequence) {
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

  SettingCheck(CheckContext context, ServerCheck.Requirements requirements) throws SQLException {
    this.context = context;
    this.connection = context.connection();
    this.dialect = context.dialect();
    this.managed = StoredProcedures.hasBeenManaged(connection);
    this.semiSync = requirements.semiSync();
    this.rpoZero = requirements.rpoZero();
    this.persisted = dialect.readPersistedVariables(connection);
    for (var row : Rows.queryRows(connection, dialect.choose(MARIADB_VARIABLES, MYSQL_VARIABLES))) {
      variables.put(Rows.text(row, "name").toLowerCase(Locale.ROOT), row);
    }
    for (String row : settingsTable(requirements).lines().toList()) {
      String[] fields = row.strip().split(" *\\| *", -1);
      List<String> acceptedValues = List.of(fields[1].split(" ", -1));
      String optionLine =
          fields.length > 5 ? fields[5] : fields[0] + "=" + acceptedValues.getFirst();
      Level severity = parseSeverity(fields[3], requirements);
      settings.add(
          new Setting(
              fields[0],
              value(fields[0]),
              acceptedValues,
              fields[2].equals("live"),
              optionLine,
              severity,
              fields[4]));
    }
  }

  /**
   * Returns the rules for this server's variables as text, with one rule per line and columns
   * separated by {@code |}.
   */
  private String settingsTable(ServerCheck.Requirements requirements) throws SQLException {
    Map<String, String> replicaStatus = readReplicaStatus();
    // Recommend the name in use, or the one a primary would use as a replica. Any other name would
    // break replication.
    String byPidFile = value("pid_file").replaceFirst("(\\.[^/]*)?$", "-relay-bin");
    String futureRelayLog =
        dialect.choose(byPidFile, value("relay_log_basename")).replaceFirst(".*/", "");
    String relayLogName =
        relayLogBaseName(replicaStatus).isEmpty()
            ? futureRelayLog
            : relayLogBaseName(replicaStatus);
    // If there is only one standby, it always sends ACKs.
    String semiSyncReplicaRule =
        requirements.servers().size() < 3
            ? "ON | live | semi | the server sends no semi-sync ACKs, so its site is never in sync"
            : "OFF | boot | semi-warn | this server would send ACKs whenever replication"
                + " is started outside MPP, but with more than two servers MPP chooses the"
                + " semi-sync replica";
    if (dialect.mariaDb()) {
      // With 1, a commit is durable only in the binary log, which the next start may truncate. That
      // depends on the option file at that time, so the running value must be 3 before
      // init-rpl-role is added.
      String flush =
          requirements.semiSync() && value("innodb_flush_log_at_trx_commit").equals("1")
              ? "3 | live | warn | a crash loses the latest acknowledged commits once my.cnf"
                  + " has init-rpl-role=SLAVE"
              : "3 1 | live | crash | a crash of the host loses committed transactions";
      String strict = hasLocalWritesAheadOfSource(replicaStatus) ? "boot" : "live";
      return MARIADB_SETTINGS.formatted(strict, flush, semiSyncReplicaRule, relayLogName);
    }
    // The current plugins and those from before 8.0.26 are equivalent. ServerPreparation loads a
    // missing plugin at runtime.
    SemiSyncVariables loaded = SemiSyncVariables.read(connection);
    SemiSyncVariables names = loaded.withDefaultsForMissing();
    String waitPointRule =
        loaded.sourcePrefix().isEmpty()
            ? "semi | the server cannot wait for semi-sync ACKs when it is ACTIVE"
            : "semi-warn | other sessions see rows before they are acknowledged; MPP sets"
                + " this when it enables semi-sync";
    return MYSQL_SETTINGS.formatted(
        names.replicaPrefix(),
        semiSyncReplicaRule,
        names.sourcePrefix(),
        waitPointRule,
        relayLogName);
  }

  /**
   * Maps a severity code to a level. Codes starting with {@code semi} apply only with semi-sync.
   * {@code warn} is a warning, {@code crash} is an error only under {@code rpo: zero}, and the rest
   * are errors.
   */
  private static Level parseSeverity(String severityCode, ServerCheck.Requirements requirements) {
    boolean mild =
        severityCode.endsWith("warn")
            || (severityCode.endsWith("crash") && !requirements.rpoZero());
    return severityCode.startsWith("semi") && !requirements.semiSync()
        ? Level.OK
        : mild ? Level.WARNING : Level.ERROR;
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
   * under gtid_strict_mode.
   */
  private boolean hasLocalWritesAheadOfSource(Map<String, String> replicaStatus)
      throws SQLException {
    Map<String, String> row =
        Rows.queryRow(
            connection,
            "SELECT @@global.gtid_binlog_state AS log, @@global.gtid_slave_pos AS applied");
    return !replicaStatus.isEmpty()
        && GtidSet.parse(Rows.text(row, "log")).progress()
            > GtidSet.parse(Rows.text(row, "applied")).progress();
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
  List<String> optionLinesOnceManaged(boolean semiSync) {
    return !dialect.mariaDb()
        ? List.of("super_read_only=1", "skip_replica_start=ON")
        : semiSync
            ? List.of(
                "read_only=1", "skip-slave-start", "init-rpl-role=SLAVE", MARIADB_FLUSH_OPTION)
            : List.of("read_only=1", "skip-slave-start");
  }

  /**
   * Returns the settings that appear to be missing from the option file and should be added now.
   */
  List<Setting> missingFromOptionFile() {
    return settings.stream()
        .filter(
            setting ->
                setting.severity() != Level.OK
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
  private boolean isDeferredUntilManaged(Setting setting) {
    return !setting.dynamic() && optionLinesOnceManaged(true).contains(setting.optionLine());
  }

  /** Returns whether an operator set the value at runtime, so that it may not survive a restart. */
  private boolean wasSetAtRuntime(Setting setting) {
    boolean switchedOff =
        setting.name().endsWith("_enabled") && setting.acceptedValues().contains("OFF");
    return origin(setting.name()).equals("SQL")
        && !SET_BY_MPP.contains(setting.name())
        && !switchedOff;
  }

  private ReadOnlyFlag readOnlyFlag() {
    return ReadOnlyFlag.parse(value("read_only"));
  }

  /** Returns the server variable's value, or an empty string if it is unknown. */
  private String value(String name) {
    return Rows.text(variables.getOrDefault(name, Map.of()), "value");
  }

  /**
   * Returns where the server says that the variable was set, or an empty string if that is unknown.
   */
  private String origin(String name) {
    return Rows.text(variables.getOrDefault(name, Map.of()), "origin");
  }

  /** The durability and binary log settings that are wrong now, or would be after a restart. */
  List<ReadinessFinding> findUnsafeSettings() {
    List<ReadinessFinding> findings = new ArrayList<>();
    // MPP raises MariaDB's 1 to 3 when it enables semi-sync, so a 1 was set afterwards.
    boolean mariaDbSource =
        dialect.mariaDb()
            && managed
            && readOnlyFlag() == ReadOnlyFlag.OFF
            && value("rpl_semi_sync_master_enabled").equals("ON");
    for (Setting setting : settings) {
      boolean required =
          setting.severity() == Level.ERROR
              || (mariaDbSource && rpoZero && setting.optionLine().equals(MARIADB_FLUSH_OPTION));
      if (!required || !READINESS_SETTINGS.contains(setting.name()) || setting.value().isEmpty()) {
        continue;
      }
      String name = setting.name().toUpperCase(Locale.ROOT);
      if (!setting.isCorrect()) {
        // A setting that needs a restart must not block the switchover that allows the restart.
        boolean fixedAfterSwitchover = !setting.dynamic() && readOnlyFlag() == ReadOnlyFlag.OFF;
        findings.add(
            new ReadinessFinding(
                fixedAfterSwitchover
                    ? ReadinessFinding.Severity.DIFFERS
                    : ReadinessFinding.Severity.BREAKS,
                name,
                "%s is %s: %s".formatted(setting.name(), setting.value(), setting.consequence()),
                setting.dynamic()
                    ? setting.setGlobalSql()
                    : "set "
                        + setting.optionLine()
                        + " in the option file, and restart the server"));
      } else if (isOverriddenByPersist(setting)) {
        findings.add(
            ReadinessFinding.blocking(
                name,
                "SET PERSIST changes %s at the next restart: %s"
                    .formatted(setting.name(), setting.consequence()),
                "RESET PERSIST " + setting.name()));
      }
    }
    return findings;
  }

  void checkAll() throws SQLException {
    settings.forEach(this::checkSetting);
    context.addFinding(readOnlyAtBootFinding(), dialect.readOnlyVariable());
    if (semiSync
        && value("thread_handling").equals("pool-of-threads")
        && !value("thread_pool_stall_limit").equals("10")) {
      context.addFinding(
          "WARNING THREAD_POOL | commits waiting for an unreachable standby occupy the"
              + " thread pool and block MPP's sessions for many seconds |"
              + " thread_pool_stall_limit=10, or thread_handling=one-thread-per-connection");
    }
    context.runCheck("APPLIER_ACCOUNT", this::checkApplierAccount);
    context.runCheck("BINLOG_FILTER", this::checkBinlogFilters);
    context.runCheck("REPLICATION_FILTER", this::checkReplicationFilters);
  }

  private void checkSetting(Setting setting) {
    String check = setting.name().toUpperCase(Locale.ROOT);
    if (!managed && isDeferredUntilManaged(setting) && !setting.isCorrect()) {
      context.addFinding(
          "UNSEEN %s | is %s, which is correct until MPP manages the server, because"
              + " replication must start automatically after a restart | set %s in my.cnf"
              + " once MPP has adopted the primary (not in observe mode)",
          check, setting.value(), setting.optionLine());
    } else if (setting.severity() == Level.OK) {
      context.addFinding("OK %s | is %s; this service does not need it", check, setting.value());
    } else if (isOverriddenByPersist(setting)) {
      context.addFinding(
          "%s %s | is %s after every restart because of SET PERSIST: %s | RESET"
              + " PERSIST %s (or run mpp mysql prepare), and set %s in my.cnf",
          setting.severity(),
          check,
          persisted.getOrDefault(setting.name(), ""),
          setting.consequence(),
          setting.name(),
          setting.optionLine());
    } else if (!setting.isCorrect()) {
      boolean pluginMissing =
          setting.value().isEmpty() && setting.name().startsWith("rpl_semi_sync");
      String remedy =
          pluginMissing
              ? "run mpp mysql prepare --all to load the plugin (no restart required)"
              : (setting.dynamic() ? setting.setGlobalSql() + ", and " : "")
                  + setting.optionLine()
                  + " in my.cnf";
      context.addFinding(
          pluginMissing ? Fix.PREPARE : Fix.OTHER,
          "%s %s | is %s: %s | %s",
          setting.severity(),
          check,
          setting.displayValue(),
          setting.consequence(),
          remedy);
    } else if (wasSetAtRuntime(setting)) {
      context.addFinding(
          "UNSEEN %s | was set to %s at runtime; MPP cannot see the startup value |"
              + " make sure that my.cnf has %s",
          check, setting.value(), setting.optionLine());
    } else {
      context.addFinding("OK %s | is %s", check, setting.value());
    }
  }

  /**
   * Determines whether the server starts read-only. MPP changes the flags at runtime, so their
   * origin matters more than their value. Clearing {@code read_only} also clears {@code
   * super_read_only}, so both origins are considered.
   *
   * @return a finding template with a placeholder for the variable name
   */
  private String readOnlyAtBootFinding() throws SQLException {
    String origin = origin(dialect.readOnlyVariable());
    List<String> persistedOff =
        unsafePersistedVariables().stream().filter(name -> name.endsWith("read_only")).toList();
    if (!persistedOff.isEmpty()) {
      return (managed ? "ERROR" : "WARNING")
          + " READ_ONLY_AT_BOOT | SET PERSIST disabled a read-only flag and overrides %s"
          + " in my.cnf: a crash could cause split brain | RESET PERSIST "
          + persistedOff.getFirst();
    } else if (origin.equals("SQL")) {
      return "UNSEEN READ_ONLY_AT_BOOT | %s was set at runtime (normally by MPP), so the"
          + " startup value is unknown | make sure that my.cnf has %1$s=1";
    } else if (readOnlyFlag() == ReadOnlyFlag.ON
        && (dialect.mariaDb() || value("super_read_only").equals("ON"))) {
      return "OK READ_ONLY_AT_BOOT | %s has been ON since the server started";
    } else if (origin("read_only").equals("SQL") && !origin.equals("COMPILED")) {
      return "OK READ_ONLY_AT_BOOT | %s is set in my.cnf; the server was made writable"
          + " later (normally by MPP)";
    }
    return managed
        ? "ERROR READ_ONLY_AT_BOOT | the server booted writable: a crash could cause"
            + " split brain | set %s=1 in my.cnf"
        : "WARNING READ_ONLY_AT_BOOT | the server boots writable, which is correct"
            + " until MPP manages it; after that, a crash could cause split brain | set"
            + " %s=1 in my.cnf once MPP has adopted the primary (not in observe mode)";
  }

  /**
   * Reports a PRIVILEGE_CHECKS_USER on the default channel. MySQL shows it only to administrators.
   */
  private void checkApplierAccount() throws SQLException {
    String sql =
        "SELECT PRIVILEGE_CHECKS_USER FROM performance_schema.replication_applier_configuration WHERE CHANNEL_NAME = '' AND PRIVILEGE_CHECKS_USER IS NOT NULL";
    String account =
        dialect.mariaDb()
            ? ""
            : ServerError.DENIED.defaultOnError("", () -> Rows.queryValue(connection, sql));
    if (!account.isEmpty()) {
      context.addFinding(
          "ERROR APPLIER_ACCOUNT | the SQL thread runs as %s: a fence kills it like a"
              + " client session, so a failover may fail | STOP REPLICA; CHANGE REPLICATION"
              + " SOURCE TO PRIVILEGE_CHECKS_USER = NULL; START REPLICA",
          account);
    }
  }

  private void checkBinlogFilters() throws SQLException {
    Map<String, String> log =
        dialect.readBinlogStatus(
            connection, StoredProcedures.listCallable(connection).contains("show_status"));
    List<String> includedSchemas = splitNames(Rows.text(log, "Binlog_Do_DB"));
    List<String> ignoredSchemas = splitNames(Rows.text(log, "Binlog_Ignore_DB"));
    if ((!includedSchemas.isEmpty() && !includedSchemas.contains("mpp"))
        || ignoredSchemas.contains("mpp")) {
      context.addFinding(
          "ERROR BINLOG_FILTER | binlog_do_db or binlog_ignore_db excludes the mpp"
              + " schema, so the server cannot be promoted | remove the filters from my.cnf");
    } else if (includedSchemas.isEmpty() && ignoredSchemas.isEmpty()) {
      context.addFinding("OK BINLOG_FILTER | none");
    } else {
      context.addFinding(
          "ERROR BINLOG_FILTER | the binary log excludes schemas (binlog_do_db %s,"
              + " binlog_ignore_db %s): they are not replicated, so no replica can be in"
              + " sync | remove the filters from my.cnf",
          includedSchemas, ignoredSchemas);
    }
  }

  private static List<String> splitNames(String list) {
    return list.isEmpty() ? List.of() : List.of(list.split(",", -1));
  }

  /** Reports replication filters. A MariaDB server can have filters before it has a source. */
  private void checkReplicationFilters() throws SQLException {
    Map<String, String> filters = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    filters.putAll(readReplicaStatus());
    Map<String, String> otherVariables = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    if (dialect.mariaDb()) {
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
          Rows.queryRow(connection, "SELECT " + ReplicaIntegrityMonitor.variableColumns(dialect)));
    }
    String activeFilters = ReplicaIntegrityMonitor.describeLossySettings(otherVariables, filters);
    context.addFinding(
        activeFilters.isEmpty()
            ? "OK REPLICATION_FILTER | none"
            : "ERROR REPLICATION_FILTER | the server filters or rewrites replicated"
                + " transactions: %s. It acknowledges writes that it does not store, so its"
                + " site is not in sync | remove these settings and reseed the server (mpp"
                + " rejoin --reseed), or list it under external-replicas: in mpp.yml",
        activeFilters);
  }
}
