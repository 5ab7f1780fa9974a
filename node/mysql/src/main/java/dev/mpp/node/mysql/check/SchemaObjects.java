package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.sql.AllowedSources;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.ReadCache;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SchemaVersion;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.sql.TableDefinitionCheck;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Compares the objects on a server with those that the prepare SQL installs: the dead-man event,
 * procedures, tables and schema version.
 *
 * @param sql the expected definitions
 * @param version the installed version
 * @param allowedSources the servers that this server may be told to replicate from
 * @param event the server's metadata for the dead-man event; empty if there is none
 * @param changedProcedures the missing or changed procedures; empty if procedures are hidden from
 *     the account
 * @param procedureBodiesHidden whether the account sees procedures, but cannot compare their bodies
 * @param mismatchedTables the tables that differ, as far as the account can see
 */
record SchemaObjects(
    PrepareSql sql,
    SchemaVersion version,
    String allowedSources,
    Map<String, String> event,
    Optional<List<String>> changedProcedures,
    boolean procedureBodiesHidden,
    List<TableDefinitionCheck> mismatchedTables) {
  private static final String DEFINER = "mppfence@localhost";
  private static final String DEAD_MAN_EVENT = "mpp.dead_man";

  /** The event's time zone, which must not have daylight saving time. */
  private static final String UTC_ZONE = "+00:00";

  private static final String PROCEDURES_QUERY =
      "SELECT CONCAT('mpp.', ROUTINE_NAME) AS name, DEFINER AS definer, SECURITY_TYPE AS security,"
          + " ROUTINE_DEFINITION AS body FROM information_schema.ROUTINES"
          + " WHERE ROUTINE_SCHEMA = 'mpp' AND ROUTINE_TYPE = 'PROCEDURE'";

  /**
   * A schedule that began when the event was last altered is correct even if that time is in the
   * future: the clock was set back, and MPP restarts the schedule when the server needs it.
   */
  private static final String MARIADB_EVENT_QUERY =
      """
      SELECT definer, status, body, time_zone AS zone, last_executed IS NOT NULL AS executed,
        COALESCE(TIMESTAMPDIFF(SECOND, last_executed, UTC_TIMESTAMP()), 0) AS age,
        TIMESTAMPDIFF(SECOND, modified, UTC_TIMESTAMP()) AS since,
        NOT (INTERVAL_VALUE <=> '1' AND INTERVAL_FIELD <=> 'SECOND' AND ENDS IS NULL
          AND STARTS < GREATEST(UTC_TIMESTAMP(), modified) + INTERVAL 5 SECOND) AS rescheduled,
        @@global.event_scheduler AS scheduler
      FROM mysql.event WHERE db = 'mpp' AND name = 'dead_man'\
      """;

  private static final String MYSQL_EVENT_QUERY =
      """
      SELECT DEFINER AS definer, STATUS AS status, EVENT_DEFINITION AS body,
        TIME_ZONE AS zone, LAST_EXECUTED IS NOT NULL AS executed,
        COALESCE(TIMESTAMPDIFF(SECOND, LAST_EXECUTED, UTC_TIMESTAMP()), 0) AS age,
        TIMESTAMPDIFF(SECOND, LAST_ALTERED, UTC_TIMESTAMP()) AS since,
        NOT (INTERVAL_VALUE <=> '1' AND INTERVAL_FIELD <=> 'SECOND' AND ENDS IS NULL
          AND STARTS < GREATEST(UTC_TIMESTAMP(), LAST_ALTERED) + INTERVAL 5 SECOND) AS rescheduled,
        @@global.event_scheduler AS scheduler, @@global.super_read_only AS closed
      FROM information_schema.EVENTS
      WHERE EVENT_SCHEMA = 'mpp' AND EVENT_NAME = 'dead_man'\
      """;

  /**
   * Reads the server's MPP tables, procedures and dead-man event for comparison with the expected
   * SQL.
   */
  static SchemaObjects of(CheckContext context, PrepareSql sql) throws SQLException {
    SchemaVersion version = SchemaVersion.read(context.connection());
    String allowedSources = AllowedSources.read(context.connection()).orElse("");
    ReadCache.prefetch(
        context.connection(),
        sql.tableDefinitions().keySet().stream().map(TableDefinitionCheck::query).toList());
    List<TableDefinitionCheck> mismatchedTables = new ArrayList<>();
    for (Map.Entry<String, String> table : sql.tableDefinitions().entrySet()) {
      mismatchedTables.add(
          TableDefinitionCheck.read(context.connection(), table.getKey(), table.getValue()));
    }
    // Do not list every missing table of a server that was never prepared.
    mismatchedTables.removeIf(
        mismatch ->
            mismatch.matchesExpected()
                || (mismatch.actualDefinition().isEmpty() && !version.isCurrent()));
    List<Map<String, String>> procedures = Rows.queryRows(context.connection(), PROCEDURES_QUERY);
    Optional<List<String>> changedProcedures =
        readChangedProcedures(context.connection(), procedures, sql, version.isCurrent());
    return new SchemaObjects(
        sql,
        version,
        allowedSources,
        readDeadManEvent(context),
        changedProcedures,
        !procedures.isEmpty() && !hasAnyBody(procedures),
        mismatchedTables);
  }

  /** Returns the dead-man event's metadata, or an empty map if the event does not exist. */
  static Map<String, String> readDeadManEvent(CheckContext context) throws SQLException {
    if (context.isMariaDb()) {
      return Rows.queryRow(context.connection(), MARIADB_EVENT_QUERY);
    }
    boolean canCallShowStatus =
        StoredProcedures.listCallable(context.connection()).contains("show_status");
    return Rows.queryRow(
        context.connection(),
        canCallShowStatus ? "CALL mpp.show_status('text')" : MYSQL_EVENT_QUERY);
  }

  /**
   * Returns the missing or changed procedures, or empty if they are hidden. An account with only
   * EXECUTE sees no bodies and not all procedures.
   *
   * @param prepared whether the server reports an up-to-date MPP schema
   */
  private static Optional<List<String>> readChangedProcedures(
      Connection connection, List<Map<String, String>> rows, PrepareSql sql, boolean prepared)
      throws SQLException {

    // For example after restoring a dump made without --routines.
    boolean definitionsVisible = prepared && rows.isEmpty();
    if (definitionsVisible && areProceduresHidden(connection)) {
      return Optional.empty();
    }
    definitionsVisible |= hasAnyBody(rows);
    return Optional.of(definitionsVisible ? findChangedProcedures(rows, sql) : List.of());
  }

  private static boolean hasAnyBody(List<Map<String, String>> procedures) {
    return procedures.stream().anyMatch(row -> !Rows.text(row, "body").isEmpty());
  }

  /** Returns the names of the procedures that are missing from the rows, or defined differently. */
  static List<String> findChangedProcedures(List<Map<String, String>> rows, PrepareSql sql) {
    Map<String, String> changedProcedures = new LinkedHashMap<>(sql.routineBodies());
    changedProcedures.remove(DEAD_MAN_EVENT);
    Set<String> invokerProcedures = sql.invokerProcedures();
    for (Map<String, String> row : rows) {
      String body = Rows.text(row, "body");
      // As SQL SECURITY DEFINER these would give the manager privileges that it must not have.
      boolean invoker = invokerProcedures.contains(Rows.text(row, "name"));
      if (Rows.text(row, "definer").equals(DEFINER)
          && Rows.text(row, "security").equals(invoker ? "INVOKER" : "DEFINER")
          && PrepareSql.isSameBody(
              body, changedProcedures.getOrDefault(Rows.text(row, "name"), ""))) {
        changedProcedures.remove(Rows.text(row, "name"));
      }
    }
    return List.copyOf(changedProcedures.keySet());
  }

  /**
   * Returns whether the account lacks global SELECT and a test call does not prove that the
   * procedures are missing.
   */
  private static boolean areProceduresHidden(Connection connection) throws SQLException {
    return !Privileges.currentUserHasAny(connection, "SELECT")
        && ServerError.DENIED.defaultOnError(
            true,
            () ->
                ServerError.UNKNOWN_PROCEDURE.defaultOnError(
                    false, () -> Rows.exists(connection, "CALL mpp.show_status()")));
  }

  /** Returns false for an external replica, which has no dead-man switch. */
  boolean expectsDeadMan() {
    return sql.routineBodies().containsKey(DEAD_MAN_EVENT);
  }

  /** Returns whether running the prepare SQL would change nothing. */
  boolean isUpToDate() {
    return version.isCurrent()
        && allowedSources.equals(sql.allowedSources())
        && changedProcedures.equals(Optional.of(List.of()))
        && mismatchedTables.stream().allMatch(TableDefinitionCheck::needsOperator)
        && (!expectsDeadMan() || eventProblem().isEmpty());
  }

  /**
   * Describes how the dead-man event differs from its expected definition; empty if it does not.
   */
  String eventProblem() {
    return findEventProblem(event, sql, version);
  }

  /**
   * Describes how a row from {@link #readDeadManEvent} differs from the expected event; empty if it
   * does not. The event of a newer schema may have any body.
   */
  static String findEventProblem(Map<String, String> event, PrepareSql sql, SchemaVersion version) {
    String status = Rows.text(event, "status");
    String zone = Rows.text(event, "zone");
    if (event.isEmpty()) {
      return "there is no event mpp.dead_man";
    } else if (status.endsWith("SIDE_DISABLED")) {
      return "mpp.dead_man is "
          + status
          + ": it was replicated or copied from another server and does not run here";
    } else if (!status.equals("ENABLED")) {
      return "mpp.dead_man is " + status;
    } else if (!Rows.text(event, "definer").equals(DEFINER)) {
      return "mpp.dead_man runs as " + Rows.text(event, "definer") + ", not as " + DEFINER;
    } else if (!version.isNewer()
        && !PrepareSql.isSameBody(
            Rows.text(event, "body"), sql.routineBodies().getOrDefault(DEAD_MAN_EVENT, ""))) {
      return "mpp.dead_man does not match this version of MPP";
    } else if (Rows.isOn(event, "rescheduled") && zone.equals(UTC_ZONE)) {
      return "mpp.dead_man is not currently scheduled to run every second";
    }
    return zone.equals(UTC_ZONE)
        ? ""
        : ("mpp.dead_man is scheduled in time zone %s and would pause for an hour when"
                + " daylight saving time ends")
            .formatted(zone);
  }
}
