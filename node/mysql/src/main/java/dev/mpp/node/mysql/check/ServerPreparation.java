package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.PreparationPlan.OptionalFeature;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Plans the changes that a server needs before MPP can manage it, without changing anything. A
 * newer schema is replaced only on request. {@link PreparationExecutor} runs the plan.
 */
public final class ServerPreparation {
  private static final List<String> DISABLE_BINLOG = List.of("SET SESSION sql_log_bin = 0");

  private ServerPreparation() {}

  /**
   * The administrator's options.
   *
   * @param managerHosts the host parts for MPP's accounts; if empty, the existing accounts' hosts
   *     or else {@code nodeHosts}
   * @param nodeHosts the hosts of the MPP nodes
   * @param startEvents whether to enable the event scheduler even if application events would start
   *     running
   * @param switchEvents MySQL: whether MPP's account may alter application events, which a
   *     procedure cannot do; if empty, only when such events exist
   * @param repairLogs MariaDB: whether MPP's account may read the binary log and reset a replica's
   * @param narrow whether to remove MPP's unneeded privileges and accounts
   * @param allowDowngrade whether to replace a newer {@code mpp} schema
   */
  public record Choices(
      List<String> managerHosts,
      List<String> nodeHosts,
      boolean startEvents,
      Optional<Boolean> switchEvents,
      boolean repairLogs,
      boolean narrow,
      boolean allowDowngrade) {}

  /**
   * Determines what is missing, without changing anything.
   *
   * @param administrator a session that may create accounts and set global variables
   * @param managerLoginWorks whether MPP's account can log in with its password
   * @throws SchemaDowngradeException if the server has a newer schema, unless a downgrade is
   *     allowed
   */
  public static PreparationPlan plan(
      ServerSession administrator,
      Credentials manager,
      ServerCheck.Requirements requirements,
      boolean managerLoginWorks,
      Choices choices)
      throws IOException {
    IncompleteCopyMarker.requireAbsent(administrator);
    if (!choices.allowDowngrade()) {
      SchemaDowngradeException.throwIfNewer(administrator, requirements);
    }
    return administrator.inspect(
        _ -> buildPlan(administrator, manager, requirements, managerLoginWorks, choices));
  }

  /**
   * Plans only what observe mode needs: MPP's account, with the privilege to read the replication
   * status. A later {@link #plan} completes the account. On a Galera member, both are the same.
   */
  public static PreparationPlan planMonitoringAccount(
      ServerSession administrator,
      Credentials manager,
      ServerCheck.Requirements requirements,
      Choices choices)
      throws IOException {
    if (!requirements.kind().usesFencing()) {
      return plan(administrator, manager, requirements, true, choices);
    }
    return administrator.query(
        connection -> {
          PreparationPreconditions.requireNoGaleraMember(connection);
          PreparationPlan plan = new PreparationPlan();
          plan.addSessionSetup(PrepareSql.sessionSetup(administrator.isMariaDb()));
          new ManagerAccountPlanner(administrator, manager, choices, plan).planMonitoringAccounts();
          return plan;
        });
  }

  /**
   * Plans the accounts and objects that a prepared server needs after a change of sites. New
   * accounts get the optional privileges of the existing accounts. Server settings and MPP's own
   * password are not changed.
   *
   * @return empty if the server has never been prepared, or has an incomplete copy
   * @throws SchemaDowngradeException if the server has a newer schema
   */
  public static Optional<PreparationPlan> planNodeAccounts(
      ServerSession administrator,
      Credentials manager,
      ServerCheck.Requirements requirements,
      List<String> nodeHosts)
      throws IOException {
    SchemaDowngradeException.throwIfNewer(administrator, requirements);
    ServerAccounts accounts = new ServerAccounts(new CheckContext(administrator), manager.user());
    return administrator.inspect(
        _ -> {
          List<String> existing = accounts.accountHosts(manager.user());
          if (existing.isEmpty() || IncompleteCopyMarker.isSet(administrator)) {
            return Optional.empty();
          }
          boolean repairLogs = false;
          for (String host : existing) {
            repairLogs |= accounts.hasForgetGrant(host);
          }
          PreparationPlan plan =
              buildPlan(
                  administrator,
                  manager,
                  requirements,
                  true,
                  new Choices(
                      List.of(), nodeHosts, false, Optional.of(false), repairLogs, false, false));
          plan.removeSettingSteps();
          return Optional.of(plan);
        });
  }

  /**
   * Plans to give the accounts of automatic rejoin this server's privileges, after a copy has
   * replaced them with the donor's.
   */
  public static PreparationPlan planRejoinAccount(
      ServerSession administrator, ServerCheck.RejoinLogin rejoin) throws IOException {
    PreparationPlan plan = new PreparationPlan();
    plan.addSessionSetup(DISABLE_BINLOG);
    administrator
        .query(_ -> new RejoinAccountPlanner(administrator, rejoin).plan(List.of(), false, false))
        .forEach(plan::addObjectStep);
    return plan;
  }

  /**
   * Plans to drop one of MPP's accounts for exactly this host. The plan is empty if there is none,
   * or if the administrator is that user.
   */
  public static PreparationPlan planAccountRemoval(
      ServerSession administrator, String managerUser, String host) throws IOException {
    PreparationPlan plan = new PreparationPlan();
    ServerAccounts accounts = new ServerAccounts(new CheckContext(administrator), managerUser);
    if (administrator.query(_ -> accounts.accountHosts(managerUser)).contains(host)
        && !administrator.query(
            connection -> ServerAccounts.isSessionUser(connection, managerUser))) {
      plan.addSessionSetup(DISABLE_BINLOG);
      plan.addObjectStep("DROP USER IF EXISTS " + SqlQuoting.account(managerUser, host));
    }
    return plan;
  }

  /** Returns whether the user has an account that matches the session's client host. */
  public static boolean hasAccountForThisHost(ServerSession administrator, String name)
      throws IOException {
    return administrator.query(
        connection ->
            new ServerAccounts(new CheckContext(administrator), name)
                .hasAccountForThisHost(name, administrator.isEncrypted()));
  }

  private static PreparationPlan buildPlan(
      ServerSession server,
      Credentials manager,
      ServerCheck.Requirements requirements,
      boolean managerLoginWorks,
      Choices choices)
      throws SQLException {
    CheckContext context = new CheckContext(server);
    PreparationPreconditions.requireSupportedServer(context, requirements);
    PreparationPlan plan = new PreparationPlan();
    ManagerAccountPlanner managerAccounts =
        new ManagerAccountPlanner(server, manager, choices, plan);
    if (!requirements.kind().usesFencing()) {
      managerAccounts.planClusterAccounts(managerLoginWorks);
      return plan;
    }
    SchemaPlanner schema = new SchemaPlanner(context, requirements, manager, plan);
    boolean reinstallsSchema = schema.planSchema(managerAccounts.hosts(), managerLoginWorks);
    boolean externalReplica = requirements.usage() == ServerCheck.ServerUsage.EXTERNAL_REPLICA;
    if (!externalReplica) {
      managerAccounts.planOptionalGrants();
    }
    if (requirements.rejoinAccount().isPresent()) {
      new RejoinAccountPlanner(server, requirements.rejoinAccount().get())
          .plan(managerAccounts.hosts(), choices.narrow(), reinstallsSchema)
          .forEach(plan::addObjectStep);
    }
    managerAccounts.planTlsRequirement();
    managerAccounts.planNarrowing();
    if (externalReplica) {
      // No settings change, because commits may depend on this replica's ACKs until MPP takes over.
      schema.planDeadManRemoval();
      plan.addOptionFileLines(OptionFilePlanner.externalReplicaOptions(server.connection()));
      return plan;
    }
    if (server.isMariaDb()) {
      AdministratorRolePlanner.plan(server.connection(), requirements, plan);
    } else {
      StopAccountPlanner.plan(server.connection())
          .forEach(sql -> plan.addOptionalStep(OptionalFeature.STOP_HOOK, sql));
      planProbeAccount(server.connection(), requirements, plan);
    }
    new SettingsPlanner(server, context, plan).planSettings(requirements, choices.startEvents());
    return plan;
  }

  private static void planProbeAccount(
      Connection connection, ServerCheck.Requirements requirements, PreparationPlan plan)
      throws SQLException {
    boolean needed = ProbeAccountPlanner.isNeeded(connection, requirements);
    ProbeAccountPlanner.plan(connection, needed)
        .forEach(sql -> plan.addOptionalStep(OptionalFeature.ADDRESS_PROBES, sql));
    if (needed && ProbeAccountPlanner.hasSharedPrivileges(connection)) {
      plan.reportUnavailable(
          OptionalFeature.ADDRESS_PROBES, ProbeAccountPlanner.SHARED_PRIVILEGES_PROBLEM);
    }
  }
}
