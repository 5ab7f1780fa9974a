package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.AdministratorRoles.Administrator;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import java.sql.SQLException;

/** Reports {@link AdministratorRoles} that no longer give an account what it had without MPP. */
final class AdministratorRoleCheck implements Check {
  private static final CheckId ADMIN_ROLES = new CheckId("ADMIN_ROLES");

  @Override
  public CheckId id() {
    return ADMIN_ROLES;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    if (!context.isMariaDb()) {
      return;
    }
    AdministratorRoles roles = AdministratorRoles.read(context, requirements.managerUser());
    for (Administrator account : roles.administrators()) {
      if (account.hasLostRole()) {
        context.add(
            Finding.warning(
                ADMIN_ROLES,
                "%s has lost the default role that gave it READ_ONLY ADMIN"
                    .formatted(account.name()),
                account.describeRepair()));
      } else if (account.keepsRevokedRole()) {
        context.add(
            Finding.warning(
                ADMIN_ROLES,
                "%s still has the revoked role %s, because its default role %s includes it"
                    .formatted(account.name(), account.includedRole(), account.ownRole()),
                CheckContext.PREPARE_REMEDY));
      }
    }
    if (!roles.hasRepairAccount()
        && roles.administrators().stream().anyMatch(a -> a.isSupplied() && !a.hasDirectGrant())) {
      context.add(
          Finding.warning(
              ADMIN_ROLES,
              "mysql@localhost is missing or cannot grant READ_ONLY ADMIN, so it could not repair an"
                  + " administrator's lost role",
              CheckContext.PREPARE_REMEDY));
    }
  }
}
