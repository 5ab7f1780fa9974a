package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The administrators of one MariaDB server, and the roles through which MPP gives their sessions,
 * but not their stored programs, {@code READ_ONLY ADMIN}. See {@code administrator-roles.sql}.
 * Everything is derived from the grant tables, so it survives any copy of them. Immutable.
 */
public record AdministratorRoles(List<Administrator> administrators) {
  /** The socket-only account that keeps its direct grant, so that it can repair a lost role. */
  static final String REPAIR_ACCOUNT = "mysql@localhost";

  /** One row of {@code administrators.sql}, which explains the values. Names are unquoted. */
  public record Administrator(
      String user,
      String host,
      String defaultRole,
      String ownRole,
      String includedRole,
      String formerRole,
      boolean hasDirectGrant,
      boolean roleHasPrivilege,
      boolean isSupplied,
      boolean isDefaultOurs,
      boolean isDefaultDropped,
      boolean canRepair,
      boolean isSocketOnly,
      long connectionLimit) {
    Administrator(Map<String, String> row) {
      this(
          Rows.text(row, "User"),
          Rows.text(row, "Host"),
          Rows.text(row, "default_role"),
          Rows.text(row, "own_role"),
          Rows.text(row, "included_role"),
          Rows.text(row, "former_role"),
          Rows.isOn(row, "has_direct_grant"),
          Rows.isOn(row, "role_has_privilege"),
          Rows.isOn(row, "is_supplied"),
          Rows.isOn(row, "is_default_ours"),
          Rows.isOn(row, "is_default_dropped"),
          Rows.isOn(row, "can_repair"),
          Rows.isOn(row, "is_socket_only"),
          Rows.number(row, "connection_limit"));
    }

    /** Returns the unquoted {@code user@host}. */
    String name() {
      return user + "@" + host;
    }

    String quoted() {
      return SqlQuoting.account(user, host);
    }

    /**
     * Returns whether logins lack the privilege because the role was dropped or is no longer the
     * default. A REVOKE of the role or of its privilege is deliberate, except for the local root.
     */
    boolean hasLostRole() {
      boolean isLocalRoot = ReadOnlyBypassCheck.isExempt(name(), List.of());
      return !hasDirectGrant
          && !isSupplied
          && (isDefaultDropped || roleHasPrivilege || isLocalRoot);
    }

    /** Returns whether the account still has a revoked role through its administrator role. */
    boolean keepsRevokedRole() {
      return isDefaultOurs && !includedRole.equals(formerRole);
    }

    /** Returns the statement after which the account has the default role it had without MPP. */
    String restoreDefaultRoleSql() {
      return "SET DEFAULT ROLE %s FOR %s"
          .formatted(formerRole.isEmpty() ? "NONE" : SqlQuoting.identifier(formerRole), quoted());
    }

    /** Returns the statement that gives the account the privilege directly. */
    String grantSql() {
      return "GRANT READ_ONLY ADMIN ON *.* TO " + quoted();
    }

    /** Returns the steps that give an account with a lost role its privilege back. */
    String describeRepair() {
      return ("on the server's host, log in with sudo -u mysql mariadb, and run SET STATEMENT"
              + " sql_log_bin = 0 FOR %s; then run %s")
          .formatted(grantSql(), CheckContext.PREPARE_REMEDY);
    }
  }

  /** Reads the grant tables, which needs an administrator's session. */
  static AdministratorRoles readAsAdministrator(Connection connection) throws SQLException {
    return of(Rows.queryRows(connection, PrepareSql.administratorsQuery()));
  }

  /** Reads with MPP's account. Finds nothing if the {@code mpp} schema lacks the procedure. */
  static AdministratorRoles readAsManager(Connection connection) throws SQLException {
    return of(
        ServerError.NO_PROCEDURE_OR_SCHEMA.defaultOnError(
            List.of(), () -> Rows.queryRows(connection, "CALL mpp.describe_administrators()")));
  }

  /** Reads in the way that the check's account permits. Finds nothing if neither way works. */
  static AdministratorRoles read(CheckContext context, String managerUser) throws SQLException {
    if (context.inspection().isPresent()) {
      return readAsManager(context.connection());
    }
    return new ServerAccounts(context, managerUser).canListAccounts()
        ? readAsAdministrator(context.connection())
        : of(List.of());
  }

  private static AdministratorRoles of(List<Map<String, String>> rows) {
    return new AdministratorRoles(rows.stream().map(Administrator::new).toList());
  }

  /**
   * Revokes the direct grants that let procedures and events bypass {@code read_only}, on this
   * server only. Does nothing if the {@code mpp} schema lacks the procedure.
   *
   * @return the affected accounts as text for a message; empty if there are none
   */
  public static String revokeDefinerGrants(Connection connection) throws SQLException {
    return ServerError.NO_PROCEDURE_OR_SCHEMA.defaultOnError(
        "", () -> Rows.queryValue(connection, "CALL mpp.revoke_definer_grants()"));
  }

  /** Finds an account by its unquoted {@code user@host}. */
  Optional<Administrator> find(String name) {
    return administrators.stream().filter(account -> account.name().equals(name)).findFirst();
  }

  boolean hasRepairAccount() {
    return administrators.stream().anyMatch(Administrator::canRepair);
  }

  /**
   * Returns the statements that must follow a REVOKE of the privilege from the account, each with a
   * leading semicolon. They replicate safely to a server that lacks the role.
   */
  String describeRoleRemoval(String name) {
    return find(name)
        .filter(Administrator::roleHasPrivilege)
        .map(
            account ->
                "; %s; DROP ROLE IF EXISTS %s"
                    .formatted(account.restoreDefaultRoleSql(), account.ownRole()))
        .orElse("");
  }
}
