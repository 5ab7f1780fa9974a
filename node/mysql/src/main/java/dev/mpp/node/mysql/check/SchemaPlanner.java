package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerCheck.ReplicationLogin;
import dev.mpp.node.mysql.sql.LoginBarrierText;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.TableDefinitionCheck;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Selects the statements of the packaged SQL that a server needs. All of them run if any object
 * differs or is from another version, except that a working password is never set again. Not
 * thread-safe.
 */
final class SchemaPlanner {
  private final CheckContext context;
  private final Connection connection;
  private final ServerCheck.Requirements requirements;
  private final Credentials manager;
  private final ServerAccounts accounts;
  private final PreparationPlan plan;

  SchemaPlanner(
      CheckContext context,
      ServerCheck.Requirements requirements,
      Credentials manager,
      PreparationPlan plan) {
    this.context = context;
    this.connection = context.connection();
    this.requirements = requirements;
    this.manager = manager;
    this.accounts = new ServerAccounts(context, manager.user());
    this.plan = plan;
  }

  /**
   * Adds the missing accounts, grants, tables and stored programs to the plan.
   *
   * @param hosts the host parts of MPP's accounts
   * @param managerLoginWorks whether MPP can already log in, so that its password need not be reset
   * @return whether the plan reinstalls the whole schema
   */
  boolean planSchema(List<String> hosts, boolean managerLoginWorks) throws SQLException {
    Optional<ReplicationLogin> login = findReplicationLogin();
    boolean mariaDb = context.isMariaDb();
    List<String> statements =
        requirements.prepareSql(mariaDb, manager, hosts, login).objectStatements();
    Credentials masked = ServerCheck.masked(manager.user());
    List<String> redactedSql =
        requirements
            .prepareSql(mariaDb, masked, hosts, login.map(ReplicationLogin::masked))
            .objectStatements();
    SchemaObjects objects = SchemaObjects.of(context, requirements.prepareSql(mariaDb));
    for (TableDefinitionCheck table : objects.mismatchedTables()) {
      table.repairStatements().forEach(plan::addObjectStep);
      if (table.needsOperator()) {
        plan.setPendingDecision(table.problem() + ": " + table.remedy());
      }
    }
    boolean reinstallAll = !objects.isUpToDate();
    plan.addSessionSetup(PrepareSql.sessionSetup(mariaDb));
    for (int i = 0; i < statements.size(); i++) {
      if (isStatementNeeded(redactedSql.get(i), reinstallAll, managerLoginWorks)) {
        plan.addObjectStep(new SqlStep(redactedSql.get(i), statements.get(i)));
      }
    }
    return reinstallAll;
  }

  /**
   * Plans the removal of the dead-man switch from an external replica, which may be a former pool
   * member or a copy of one.
   */
  void planDeadManRemoval() throws SQLException {
    if (!SchemaObjects.readDeadManEvent(context).isEmpty()) {
      plan.addObjectStep("DROP EVENT IF EXISTS mpp.dead_man");
      plan.addObjectStep("DROP TABLE IF EXISTS mpp.armed");
      LoginBarrierText.planRemoval(connection).ifPresent(plan::addObjectStep);
    }
  }

  /** Keeps the existing replication accounts, and adds one for each host that they do not match. */
  private Optional<ReplicationLogin> findReplicationLogin() throws SQLException {
    if (requirements.replication().isEmpty()) {
      return Optional.empty();
    }
    ReplicationLogin configured = requirements.replication().get();
    List<String> existing = accounts.accountHosts(configured.account().user());
    return Optional.of(
        new ReplicationLogin(
            configured.account(),
            ServerAccounts.mergeHosts(existing, List.of(), configured.hosts())));
  }

  /**
   * Returns whether a preparation statement must run, given the existing accounts and grants.
   *
   * @param reinstallAll whether all schema and grant statements run regardless
   * @param managerLoginWorks whether MPP can already log in, so that its password need not be reset
   */
  private boolean isStatementNeeded(String sql, boolean reinstallAll, boolean managerLoginWorks)
      throws SQLException {
    Optional<AccountStatement> statement = AccountStatement.parse(sql);
    if (statement.isPresent()) {
      AccountStatement account = statement.get();
      boolean missing =
          accounts.accountHosts(account.user()).stream()
              .noneMatch(account.host()::equalsIgnoreCase);
      // The working login may belong to an account for another host. Setting a new account's
      // password again would violate password_history.
      return account.isCreation() ? missing : !missing && !managerLoginWorks;
    }
    return reinstallAll || (sql.startsWith("GRANT ") && !Privileges.isGranted(connection, sql));
  }
}
