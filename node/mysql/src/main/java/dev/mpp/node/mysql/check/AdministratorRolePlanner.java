package dev.mpp.node.mysql.check;

import dev.mpp.core.model.RemoteRejoinUser;
import dev.mpp.node.mysql.check.AdministratorRoles.Administrator;
import dev.mpp.node.mysql.check.PreparationPlan.OptionalFeature;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Plans the {@link AdministratorRoles} of one MariaDB server, and their removal. No plan, even if
 * interrupted, takes {@code READ_ONLY ADMIN} from a login. The statements must not be logged,
 * because other replicas lack the roles. Not thread-safe.
 */
public final class AdministratorRolePlanner {
  private static final String ROLES_QUERY =
      """
      SELECT User AS role, User IN (SELECT Role FROM mysql.roles_mapping) AS is_granted
      FROM mysql.global_priv WHERE Host = '' AND User REGEXP '^mpp_admin_[0-9a-f]{12}$' ORDER BY 1\
      """;

  /** Identifies a repair account that MPP has created; see {@link UserAccounts.Role}. */
  private static final int REPAIR_CONNECTION_LIMIT = 997;

  private static final String QUOTED_REPAIR_ACCOUNT =
      SqlQuoting.account(AdministratorRoles.REPAIR_ACCOUNT);

  private final AdministratorRoles roles;
  private final Set<String> grantedRoles = new HashSet<>();

  /** The roles of dropped accounts, and roles that were revoked from their accounts. */
  private final List<String> unusedRoles = new ArrayList<>();

  private final List<String> statements = new ArrayList<>();

  private AdministratorRolePlanner(Connection administrator) throws SQLException {
    this.roles = AdministratorRoles.readAsAdministrator(administrator);
    for (Map<String, String> row : Rows.queryRows(administrator, ROLES_QUERY)) {
      (Rows.isOn(row, "is_granted") ? grantedRoles : unusedRoles).add(Rows.text(row, "role"));
    }
  }

  /** Adds the missing roles and the repair account to the plan. */
  static void plan(
      Connection administrator, ServerCheck.Requirements requirements, PreparationPlan plan)
      throws SQLException {
    AdministratorRolePlanner planner = new AdministratorRolePlanner(administrator);
    if (!planner.planRepairAccount()) {
      plan.reportUnavailable(
          OptionalFeature.ADMINISTRATOR_ROLES,
          "mysql@localhost is not an administrator that can log in with unix_socket. Rename or drop"
              + " that account, and run the command again");
    }
    planner.planUnusedRoleRemoval();
    for (Administrator account : planner.roles.administrators()) {
      if (account.hasDirectGrant() && isEligible(account.name(), requirements)) {
        planner.planRole(account);
      } else if (account.keepsRevokedRole()) {
        planner.planIncludedRole(account.ownRole(), "");
      }
    }
    planner.statements.forEach(
        sql -> plan.addOptionalStep(OptionalFeature.ADMINISTRATOR_ROLES, sql));
  }

  /** Returns whether an account, as {@code user@host}, gets a role if it has the privilege. */
  static boolean isEligible(String account, ServerCheck.Requirements requirements) {
    List<String> ownUsers = new ArrayList<>(List.of(requirements.managerUser(), "mppfence"));
    requirements
        .rejoinAccount()
        .map(rejoin -> rejoin.account().user())
        .ifPresent(user -> ownUsers.addAll(List.of(user, RemoteRejoinUser.nameFor(user))));
    return !account.endsWith("@")
        && !account.equals(AdministratorRoles.REPAIR_ACCOUNT)
        && !ownUsers.contains(account.substring(0, account.lastIndexOf('@')));
  }

  /**
   * Returns the statements that restore the direct grants and default roles, and then drop the
   * roles and a repair account that MPP has created. They must run after the {@code mpp} schema has
   * been dropped, so that no node can revoke a grant again.
   */
  public static List<String> planRemoval(Connection administrator) throws SQLException {
    AdministratorRolePlanner planner = new AdministratorRolePlanner(administrator);
    List<Administrator> accounts = planner.roles.administrators();
    List<String> removal = new ArrayList<>();
    for (Administrator account : accounts) {
      // Also if the account has the grant now, because a node may be about to revoke it.
      if (account.roleHasPrivilege()) {
        removal.add(account.grantSql());
      }
      if (account.isDefaultOurs()) {
        removal.add(account.restoreDefaultRoleSql());
      }
    }
    Stream.concat(planner.grantedRoles.stream(), planner.unusedRoles.stream())
        .sorted()
        .forEach(role -> removal.add("DROP ROLE " + role));
    boolean isRepairAccountNeeded =
        accounts.stream().anyMatch(account -> account.hasLostRole() && !account.roleHasPrivilege())
            || ServerAccounts.isSessionUser(administrator, "mysql");
    if (!isRepairAccountNeeded
        && planner
            .findRepairAccount()
            .filter(own -> own.isSocketOnly() && own.connectionLimit() == REPAIR_CONNECTION_LIMIT)
            .isPresent()) {
      removal.add("DROP USER " + QUOTED_REPAIR_ACCOUNT);
    }
    return removal;
  }

  private Optional<Administrator> findRepairAccount() {
    return roles.find(AdministratorRoles.REPAIR_ACCOUNT);
  }

  /** A default role that names a dropped role would make a deliberate REVOKE look like a loss. */
  private void planUnusedRoleRemoval() {
    for (Administrator account : roles.administrators()) {
      if (unusedRoles.contains(account.defaultRole()) && !account.hasLostRole()) {
        statements.add(account.restoreDefaultRoleSql());
      }
    }
    unusedRoles.forEach(role -> statements.add("DROP ROLE " + role));
  }

  /** The default role changes last, because a node may revoke the direct grant from then on. */
  private void planRole(Administrator account) {
    String role = account.ownRole();
    if (role.isEmpty()) {
      role = chooseRoleName(account);
      statements.add("CREATE ROLE %s WITH ADMIN %s".formatted(role, account.quoted()));
    }
    if (!account.roleHasPrivilege()) {
      statements.add("GRANT READ_ONLY ADMIN ON *.* TO " + role);
    }
    if (!account.includedRole().equals(account.formerRole())) {
      planIncludedRole(role, account.formerRole());
    }
    if (account.ownRole().isEmpty() || !account.defaultRole().equals(role)) {
      statements.add("SET DEFAULT ROLE %s FOR %s".formatted(role, account.quoted()));
    }
  }

  /**
   * Derives a name that is the same on every server, and is short and plain for any account. A
   * renamed account keeps its role, so the first choice may be taken.
   */
  private String chooseRoleName(Administrator account) {
    String role = account.name();
    do {
      UUID digest = UUID.nameUUIDFromBytes(role.getBytes(StandardCharsets.UTF_8));
      role = "mpp_admin_%012x".formatted(digest.getMostSignificantBits() >>> 16);
    } while (!grantedRoles.add(role));
    return role;
  }

  /**
   * Changes the grant table, because GRANT and REVOKE need the admin option of the included role,
   * which even root lacks unless it created that role.
   *
   * @param included empty for none
   */
  private void planIncludedRole(String role, String included) {
    statements.add(
        "DELETE FROM mysql.roles_mapping WHERE Host = '' AND User = " + SqlQuoting.literal(role));
    if (!included.isEmpty()) {
      statements.add(
          "INSERT INTO mysql.roles_mapping (Host, User, Role) VALUES ('', %s, %s)"
              .formatted(SqlQuoting.literal(role), SqlQuoting.literal(included)));
    }
    statements.add("FLUSH LOCAL PRIVILEGES");
  }

  /**
   * Plans the account as {@code mariadb-install-db} creates it. An existing account that is locked
   * or has a password never gains privileges.
   *
   * @return false if such an account is in the way
   */
  private boolean planRepairAccount() {
    if (roles.hasRepairAccount()) {
      return true;
    }
    Optional<Administrator> existing = findRepairAccount();
    if (existing.isEmpty()) {
      statements.add(
          "CREATE USER %s IDENTIFIED VIA unix_socket WITH MAX_USER_CONNECTIONS %d PASSWORD EXPIRE NEVER"
              .formatted(QUOTED_REPAIR_ACCOUNT, REPAIR_CONNECTION_LIMIT));
    } else if (!existing.get().isSocketOnly()) {
      return false;
    }
    statements.add(
        "GRANT ALL PRIVILEGES ON *.* TO " + QUOTED_REPAIR_ACCOUNT + " WITH GRANT OPTION");
    return true;
  }
}
