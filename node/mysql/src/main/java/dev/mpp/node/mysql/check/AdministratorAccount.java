package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The account of an administrator's session on one MariaDB server, if MPP would revoke its {@code
 * READ_ONLY ADMIN} once it is used over TCP. Listing the account in {@code
 * readiness.admin-accounts} prevents that, but also hides an application that uses the account. Any
 * doubt therefore counts as use by an application. Immutable.
 *
 * @param name the unquoted {@code user@host}
 * @param applicationEvidence why an application may be using the account; empty if nothing suggests
 *     that
 */
public record AdministratorAccount(String name, Optional<String> applicationEvidence) {
  /** Several looks at the process list find an application that connects for each request. */
  private static final long SAMPLING_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long SAMPLE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * Selects the accounts and roles that can write application data. Anonymous accounts and PUBLIC
   * are omitted, because a new server lets them write to the schema {@code test}.
   */
  private static final String WRITERS_QUERY =
      """
      SELECT User AS user, Host AS host, MIN(is_global) AS is_only_global FROM (
        SELECT User, Host, 0 AS is_global FROM mysql.db
        WHERE Db NOT IN ('mysql', 'mpp', 'sys') AND 'Y' IN (Insert_priv, Update_priv, Delete_priv)
        UNION SELECT User, Host, 0 FROM mysql.tables_priv
        WHERE Db NOT IN ('mysql', 'mpp', 'sys') AND Table_priv REGEXP 'Insert|Update|Delete'
        UNION SELECT User, Host, 1 FROM mysql.user WHERE 'Y' IN (Insert_priv, Update_priv, Delete_priv)
          AND Super_priv = 'N') AS writer
      WHERE User NOT IN ('', 'PUBLIC') GROUP BY User, Host\
      """;

  private static final String APPLICATION_SCHEMA_QUERY =
      """
      SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME NOT IN
        ('mysql', 'mpp', 'sys', 'test', 'information_schema', 'performance_schema', 'lost+found', '#mysql50#lost+found') LIMIT 1\
      """;

  /**
   * Examines the session's own account. Works on an unprepared server, and blocks for about a
   * second.
   *
   * @return empty on MySQL, or if the account lacks the privilege or is the local root
   * @throws IOException if the server fails; the message names it
   */
  public static Optional<AdministratorAccount> examine(ServerSession session) throws IOException {
    return session.query(
        connection -> {
          if (!session.isMariaDb()
              || !Privileges.currentUserHasAny(connection, "READ ONLY ADMIN")) {
            return Optional.empty();
          }
          String name = Rows.queryValue(connection, "SELECT CURRENT_USER()");
          if (ReadOnlyBypassCheck.isExempt(name, List.of())) {
            return Optional.empty();
          }
          Optional<String> evidence =
              ServerError.DENIED.defaultOnError(
                  Optional.of("it cannot read the grant tables"),
                  () -> findEvidenceInGrants(connection, name));
          return Optional.of(
              new AdministratorAccount(
                  name, evidence.isPresent() ? evidence : findOtherSession(connection, name)));
        });
  }

  private static Optional<String> findEvidenceInGrants(Connection connection, String name)
      throws SQLException {
    boolean hasOtherWriter = false;
    for (Map<String, String> writer : Rows.queryRows(connection, WRITERS_QUERY)) {
      if (!name.equals(Rows.text(writer, "user") + "@" + Rows.text(writer, "host"))) {
        hasOtherWriter = true;
      } else if (!Rows.isOn(writer, "is_only_global")) {
        return Optional.of("it has write privileges on an application schema");
      }
    }
    return hasOtherWriter || !Rows.exists(connection, APPLICATION_SCHEMA_QUERY)
        ? Optional.empty()
        : Optional.of("only administrators can write to the application's schemas");
  }

  private static Optional<String> findOtherSession(Connection connection, String name)
      throws SQLException {
    String user = name.substring(0, name.lastIndexOf('@'));
    long startNanos = System.nanoTime();
    do {
      for (Map<String, String> client : ReadOnlyBypassCheck.readClientRows(connection)) {
        if (Rows.text(client, "user").equals(user)) {
          return Optional.of("a client at %s uses it".formatted(Rows.text(client, "host")));
        }
      }
      LockSupport.parkNanos(SAMPLE_PAUSE_NANOS);
    } while (System.nanoTime() - startNanos < SAMPLING_NANOS);
    return Optional.empty();
  }
}
