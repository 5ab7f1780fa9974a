package dev.mpp.node.mysql.sql;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Detects a binary log that is stored in a storage engine, which MariaDB offers from 12.3. Such a
 * server supports neither semi-sync with AFTER_SYNC nor {@code init-rpl-role}, and has no binary
 * log file positions. No setting makes MPP accept it.
 */
public final class BinlogEngineCheck {
  private static final CheckId BINLOG_STORAGE_ENGINE = new CheckId("BINLOG_STORAGE_ENGINE");

  private static final int ER_NOT_SUPPORTED_YET = 1235;

  private BinlogEngineCheck() {}

  /** Returns an error finding if {@code binlog_storage_engine} exists and is set. */
  public static Optional<Finding> findProblem(Connection connection) throws SQLException {
    String engine =
        ServerError.UNKNOWN_VARIABLE.defaultOnError(
            "", () -> Rows.queryValue(connection, "SELECT @@global.binlog_storage_engine"));
    return engine.isEmpty()
        ? Optional.empty()
        : Optional.of(
            Finding.error(
                BINLOG_STORAGE_ENGINE,
                "binlog_storage_engine="
                    + engine
                    + " is not supported, because the server would commit before a replica's ACK",
                "remove that option from my.cnf and restart the server"));
  }

  /** Throws the finding of {@link #findProblem} with its remedy, if there is one. */
  public static void requireFileBasedBinlog(Connection connection) throws SQLException {
    Optional<Finding> problem = findProblem(connection);
    if (problem.isPresent()) {
      throw new SQLException(
          problem.get().description() + "; " + problem.get().remedy(),
          "42000",
          ER_NOT_SUPPORTED_YET);
    }
  }
}
