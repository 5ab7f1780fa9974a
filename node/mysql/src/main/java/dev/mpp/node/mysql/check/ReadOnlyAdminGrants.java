package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The grants of {@code READ_ONLY ADMIN} on one MariaDB server. Selects those that MPP may revoke:
 * every grant that an application account has, unless a listed administrator depends on it or no
 * account could grant it again. Immutable.
 */
public final class ReadOnlyAdminGrants {
  /** An account, or a role or {@code PUBLIC} if the host is empty. The names are unquoted. */
  public record Grantee(String user, String host) {
    /** Revokes the privilege on this server only. Open sessions keep the privilege. */
    public void revoke(Connection connection) throws SQLException {
      StoredProcedures.call(connection, "CALL mpp.revoke_read_only_admin(?, ?)", user, host);
    }

    @Override
    public String toString() {
      return host.isEmpty() ? "role " + user : user + "@" + host;
    }
  }

  /**
   * States that an account has the privilege through a grantee, which may be that account.
   *
   * @param hasGrantOption whether the account can pass the privilege on
   */
  private record Grant(Grantee account, Grantee source, boolean isLocked, boolean hasGrantOption) {
    Grant(Map<String, String> row) {
      this(
          new Grantee(Rows.text(row, "user"), Rows.text(row, "host")),
          new Grantee(Rows.text(row, "grantee_user"), Rows.text(row, "grantee_host")),
          Rows.isOn(row, "is_locked"),
          Rows.isOn(row, "has_grant_option"));
    }

    boolean isExempt(List<String> adminAccounts) {
      return ReadOnlyBypassCheck.isExempt(account.toString(), adminAccounts);
    }
  }

  private final List<Grant> grants;

  private ReadOnlyAdminGrants(List<Grant> grants) {
    this.grants = grants;
  }

  /** Reads the grants. Finds none if the server's {@code mpp} schema lacks the procedure. */
  public static ReadOnlyAdminGrants read(Connection connection) throws SQLException {
    List<Map<String, String>> rows =
        ServerError.NO_PROCEDURE_OR_SCHEMA.defaultOnError(
            List.of(),
            () -> Rows.query(connection, "CALL mpp.list_read_only_admin_grants()").getFirst());
    return new ReadOnlyAdminGrants(rows.stream().map(Grant::new).toList());
  }

  /**
   * Returns the grantees from which to revoke the privilege.
   *
   * @param applicationAccounts as {@code user@host}
   * @param adminAccounts accounts that must keep the privilege, as {@code user@host}, or as {@code
   *     user} for every host
   */
  public List<Grantee> selectRevocable(
      Set<String> applicationAccounts, List<String> adminAccounts) {
    Set<Grantee> revocable = new LinkedHashSet<>();
    grants.stream()
        .filter(grant -> applicationAccounts.contains(grant.account().toString()))
        .filter(grant -> !grant.isExempt(adminAccounts))
        .forEach(grant -> revocable.add(grant.source()));
    // An administrator with a grant of its own needs no role.
    grants.stream()
        .filter(grant -> grant.isExempt(adminAccounts) && !hasOwnGrant(grant.account()))
        .forEach(grant -> revocable.remove(grant.source()));
    // Only an account that has the privilege can undo a revocation.
    List<Grantee> sourcesOfGrantors =
        grants.stream()
            .filter(grant -> grant.hasGrantOption() && !grant.isLocked())
            .map(Grant::source)
            .toList();
    if (revocable.containsAll(sourcesOfGrantors)) {
      sourcesOfGrantors.forEach(revocable::remove);
    }
    return List.copyOf(revocable);
  }

  /**
   * Returns the unlocked accounts, as {@code user@host}, that can lose the privilege once they
   * connect over TCP.
   */
  public List<String> findUnlistedAccounts(List<String> adminAccounts) {
    return grants.stream()
        .filter(grant -> !grant.isLocked() && !grant.isExempt(adminAccounts))
        .map(grant -> grant.account().toString())
        // mariadb-install-db creates this account for the Unix socket only.
        .filter(account -> !account.equals(AdministratorRoles.REPAIR_ACCOUNT))
        .distinct()
        .toList();
  }

  private boolean hasOwnGrant(Grantee account) {
    return grants.stream().anyMatch(grant -> grant.source().equals(account));
  }
}
