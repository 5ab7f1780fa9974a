package dev.mpp.node.admin.table;

import java.util.Set;

/**
 * A property of a session that can change the result of a generated column or an indexed
 * expression. Each flag of {@code sql_mode} is a setting of its own.
 */
public enum SessionSetting {
  UNKNOWN("may depend on the session", "UUID()"),
  TIME_ZONE("depends on the session time zone", "@@session.time_zone"),
  /** A {@code TIME} that is used as a date gets today's date. */
  CURRENT_DATE("depends on the current date", "UUID()"),
  NO_ZERO_DATE("NO_ZERO_DATE"),
  NO_ZERO_IN_DATE("NO_ZERO_IN_DATE"),
  ALLOW_INVALID_DATES("ALLOW_INVALID_DATES"),
  /** MySQL converts a text that ends with an offset to the session's time zone. */
  TIME_ZONE_FOR_OFFSETS("depends on the session time zone", "@@session.time_zone"),
  FRACTION_ROUNDING(
      "depends on how sql_mode rounds fractional seconds",
      "FIND_IN_SET('TIME_ROUND_FRACTIONAL', @@session.sql_mode) + FIND_IN_SET('TIME_TRUNCATE_FRACTIONAL', @@session.sql_mode) > 0"),
  PAD_CHAR_TO_FULL_LENGTH("PAD_CHAR_TO_FULL_LENGTH"),
  NO_UNSIGNED_SUBTRACTION("NO_UNSIGNED_SUBTRACTION"),
  NO_BACKSLASH_ESCAPES("NO_BACKSLASH_ESCAPES"),
  DIV_PRECISION_INCREMENT(
      "depends on the session's div_precision_increment", "@@session.div_precision_increment"),
  DEFAULT_WEEK_FORMAT(
      "depends on the session's default_week_format", "@@session.default_week_format"),
  LC_TIME_NAMES("depends on the session's lc_time_names", "@@session.lc_time_names"),
  /** MariaDB only. */
  DEFAULT_REGEX_FLAGS(
      "depends on the session's default_regex_flags", "@@session.default_regex_flags");

  /** The flags that decide what becomes of a zero, partly zero or invalid date. */
  static final Set<SessionSetting> DATE_MODES =
      Set.of(NO_ZERO_DATE, NO_ZERO_IN_DATE, ALLOW_INVALID_DATES);

  private final String predicate;
  private final String valueSql;

  SessionSetting(String sqlModeFlag) {
    this(
        "depends on the session's sql_mode (" + sqlModeFlag + ")",
        "FIND_IN_SET('" + sqlModeFlag + "', @@session.sql_mode) > 0");
  }

  SessionSetting(String predicate, String valueSql) {
    this.predicate = predicate;
    this.valueSql = valueSql;
  }

  /** Returns the rest of a sentence whose subject is a column or an index. */
  String predicate() {
    return predicate;
  }

  /**
   * Returns an SQL expression for the session's value. {@link #UNKNOWN} and {@link #CURRENT_DATE}
   * never have the same value twice. The time zone {@code SYSTEM} stands for the server's {@code
   * system_time_zone}.
   */
  String valueSql() {
    return valueSql;
  }
}
