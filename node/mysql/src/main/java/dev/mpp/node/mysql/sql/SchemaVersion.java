package dev.mpp.node.mysql.sql;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * The version of a server's {@code mpp} schema, and the one decision about what that version means
 * to this build. The poll, the checks and every command that installs the schema act on {@link
 * #compatibility()}. Immutable.
 *
 * @param number the value in {@code mpp.version}; 0 if the server has none that the account can
 *     read
 */
public record SchemaVersion(int number) {
  /** The version that this build installs. */
  public static final SchemaVersion PACKAGED = new SchemaVersion(PrepareSql.VERSION);

  /** The schema of the previous release, on which this build must still fence and promote. */
  private static final int OLDEST_USABLE = 34;

  /** How an installed schema relates to this build. */
  public enum Compatibility {
    /** Missing, or too old for this build's nodes. A promotion may fail. */
    UNUSABLE,
    /**
     * From the previous release. Nodes fence and fail over, but cannot verify the schema and lack
     * its new procedures, so they ask for {@code mpp mysql prepare}.
     */
    OLDER,
    /** Every object must match the packaged SQL. */
    CURRENT,
    /**
     * From a later release, which keeps everything that this build uses. A differing definition is
     * no damage, and only an explicit downgrade may replace the schema.
     */
    NEWER
  }

  /** Reads the server's version. */
  public static SchemaVersion read(Connection connection) throws SQLException {
    String sql = "SELECT version FROM mpp.version WHERE id = 1";
    String installed =
        ServerError.UNPREPARED.defaultOnError("", () -> Rows.queryValue(connection, sql));
    return new SchemaVersion(installed.matches("\\d{1,9}") ? Integer.parseInt(installed) : 0);
  }

  public Compatibility compatibility() {
    if (number == PACKAGED.number) {
      return Compatibility.CURRENT;
    } else if (number > PACKAGED.number) {
      return Compatibility.NEWER;
    }
    return number >= OLDEST_USABLE ? Compatibility.OLDER : Compatibility.UNUSABLE;
  }

  public boolean isCurrent() {
    return compatibility() == Compatibility.CURRENT;
  }

  public boolean isNewer() {
    return compatibility() == Compatibility.NEWER;
  }

  /** Names this version and the packaged version, as a sentence without a final period. */
  public String describe() {
    return "the mpp schema has version %d, which is %s than version %d of this MPP release"
        .formatted(number, isNewer() ? "newer" : "older", PACKAGED.number);
  }
}
