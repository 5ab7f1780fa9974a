package dev.mpp.node.mysql.sql;

import java.sql.SQLException;
import java.util.Set;

/** Groups of MySQL and MariaDB error codes that MPP handles. */
public enum ServerError {
  /**
   * ER_OPTION_PREVENTS_STATEMENT: the server is read-only, possibly because of a concurrent fence.
   */
  READ_ONLY(1290),
  /** ER_SP_DOES_NOT_EXIST, which is reported only to an account that could call the procedure. */
  UNKNOWN_PROCEDURE(1305),
  /**
   * ER_SP_DOES_NOT_EXIST or ER_PROCACCESS_DENIED_ERROR: the procedure is missing or not permitted.
   */
  NO_PROCEDURE(1305, 1370),
  /**
   * {@link #NO_PROCEDURE}, or the same for its schema: ER_DBACCESS_DENIED_ERROR or ER_BAD_DB_ERROR.
   */
  NO_PROCEDURE_OR_SCHEMA(1044, 1049, 1305, 1370),
  /** ER_BAD_DB_ERROR, ER_NO_SUCH_TABLE. */
  NO_TABLE(1049, 1146),
  /** A schema, table or column of the prepare SQL is missing or not accessible. */
  UNPREPARED(1044, 1049, 1054, 1142, 1143, 1146),
  /** ER_NONEXISTING_GRANT, ER_CANNOT_USER. */
  NO_ACCOUNT(1141, 1396),
  /** ER_DBACCESS_DENIED, TABLEACCESS, COLUMNACCESS, SPECIFIC_ACCESS, PROCACCESS. */
  DENIED(1044, 1142, 1143, 1227, 1370),
  /** ER_SPECIFIC_ACCESS_DENIED_ERROR. */
  NO_PRIVILEGE(1227),
  /**
   * ER_ACCESS_DENIED_ERROR or ER_ACCESS_DENIED_NO_PASSWORD_ERROR, which an open session gets if it
   * grants a global privilege that it lacks.
   */
  GRANT_DENIED(1045, 1698),
  /** ER_UNKNOWN_SYSTEM_VARIABLE: a plugin is not loaded, or has another name. */
  UNKNOWN_VARIABLE(1193),
  /** ER_PARSE_ERROR: the statement has another name in this version. */
  UNKNOWN_STATEMENT(1064),
  /**
   * ER_RPL_CANT_STOP_REPLICA_WHILE_LOCKED_BACKUP: MySQL fails instead of waiting for the backup
   * lock.
   */
  BACKUP_IN_PROGRESS(3857),
  /** ER_QUERY_TIMEOUT (MySQL), ER_STATEMENT_TIMEOUT (MariaDB). */
  QUERY_TIMEOUT(3024, 1969),
  /** ER_LOCK_WAIT_TIMEOUT. */
  LOCK_WAIT_TIMEOUT(1205);

  @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable.
  private final Set<Integer> codes;

  ServerError(Integer... codes) {
    this.codes = Set.of(codes);
  }

  public boolean matches(int code) {
    return codes.contains(code);
  }

  public boolean matches(SQLException e) {
    return matches(e.getErrorCode());
  }

  /** A supplier that may throw {@link SQLException}. */
  public interface SqlSupplier<T> {
    T get() throws SQLException;
  }

  /**
   * Returns the action's result, or the fallback value if it fails with this error. Other errors
   * propagate.
   */
  public <T> T defaultOnError(T fallback, SqlSupplier<T> action) throws SQLException {
    return fallbackOnError(action, () -> fallback);
  }

  /**
   * Returns the action's result, or runs the fallback if it fails with this error. Other errors
   * propagate.
   */
  public <T> T fallbackOnError(SqlSupplier<T> action, SqlSupplier<T> fallback) throws SQLException {
    try {
      return action.get();
    } catch (SQLException e) {
      if (!matches(e)) {
        throw e;
      }
      return fallback.get();
    }
  }
}
