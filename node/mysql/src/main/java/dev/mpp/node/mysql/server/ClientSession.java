package dev.mpp.node.mysql.server;

import dev.mpp.node.mysql.sql.StatementSummary;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * One row of the process list. Its descriptions contain only SQL keywords of the statement, because
 * the rest may be application data or a password.
 *
 * @param seconds how long the statement has run, or the session has been idle
 * @param statement the start of the running statement; empty if there is none
 */
record ClientSession(
    long id, String user, String command, long seconds, String state, String statement) {
  /** The table scans of mysqldump, mariadb-dump, mydumper and MySQL Shell. */
  private static final Pattern DUMP =
      Pattern.compile("SELECT /\\*!40001 SQL_NO_CACHE \\*/|/\\* mysqlsh (dump|copy|export)");

  private static final Set<String> TABLE_CHANGES =
      Set.of("ALTER", "CREATE", "DROP", "RENAME", "TRUNCATE", "OPTIMIZE", "REPAIR", "LOAD");

  /** Reveal DDL whose keywords follow a long comment. */
  private static final Set<String> DDL_STATES =
      Set.of("altering table", "copy to tmp table", "preparing for alter table");

  /** Returns, for example, {@code session 7 of app}. */
  String name() {
    return "session " + id + " of " + user;
  }

  /** Returns, for example, {@code ALTER TABLE in session 7 of app (12 s)}. */
  String describe() {
    String keywords = keywords();
    return isIdle()
        ? "%s (idle for %d s)".formatted(name(), seconds)
        : "%s in %s (%d s)"
            .formatted(keywords.isEmpty() ? "a statement" : keywords, name(), seconds);
  }

  /** Returns whether the session runs DDL, table maintenance or a bulk load. */
  boolean isChangingTables() {
    return DDL_STATES.contains(state.toLowerCase(Locale.ROOT))
        || (TABLE_CHANGES.contains(verb()) && !keywords().endsWith(" TEMPORARY"));
  }

  /** Returns whether the statement has run for over a second; the process list rounds its time. */
  boolean isLongStatement() {
    return seconds >= 2;
  }

  /** Returns whether applications also run this kind of DDL constantly, on scratch tables. */
  boolean mayUseScratchTable() {
    return Set.of("CREATE", "DROP", "TRUNCATE").contains(verb());
  }

  /** Returns whether the statement is DDL that further steps of a migration may follow. */
  boolean mayBeMigrating() {
    return isChangingTables() && !Set.of("LOAD", "TRUNCATE").contains(verb());
  }

  boolean isDumping() {
    return DUMP.matcher(statement).find();
  }

  /** Returns whether the server is the donor of a MySQL clone in this session. */
  boolean isCloning() {
    return command.equalsIgnoreCase("clone");
  }

  boolean mayBeLongWrite() {
    return !isIdle() && seconds >= 1 && !keywords().equals("SELECT");
  }

  /** Returns whether the session waits for a table flush or a metadata lock. */
  boolean isWaitingForLock() {
    return state.startsWith("Waiting for ")
        && (state.endsWith(" metadata lock")
            || state.endsWith(" table flush")
            || state.endsWith(" global read lock")
            || state.endsWith(" backup lock"));
  }

  /** Returns whether later statements queue behind this one while it waits. */
  boolean needsExclusiveLock() {
    return isChangingTables() || keywords().startsWith("FLUSH") || keywords().startsWith("LOCK");
  }

  private boolean isIdle() {
    return command.equals("Sleep");
  }

  private String verb() {
    return keywords().split(" ", -1)[0];
  }

  /** Returns the statement's verb and, for DDL, the kind of object; empty if unknown. */
  private String keywords() {
    return StatementSummary.keywords(statement);
  }

  @Override
  public String toString() {
    return describe();
  }
}
