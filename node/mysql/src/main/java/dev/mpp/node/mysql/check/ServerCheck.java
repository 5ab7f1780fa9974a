package dev.mpp.node.mysql.check;

import dev.mpp.core.Buildable;
import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.ReadCache;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.statements.GaleraStatusReader;
import io.soabase.recordbuilder.core.RecordBuilder.Initializer;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks one server for missing or dangerous configuration, without changing it. Runs the checks of
 * {@link CheckRegistry} together, so that their queries share round trips.
 */
public final class ServerCheck {

  /** How a server is used, according to the key under which {@code mpp.yml} lists it. */
  public enum ServerUsage {
    /** The server may become ACTIVE. */
    CANDIDATE,
    READ_ONLY,
    /** A replica outside the pools. */
    EXTERNAL_REPLICA
  }

  /**
   * What a service requires of a server.
   *
   * @param semiSync whether commits wait for semi-sync ACKs
   * @param rpoZero whether no acknowledged commit may be lost
   * @param blocksAccounts whether a fence locks accounts
   * @param replication the replication account, if MPP configures replication
   * @param rejoinAccount the account of automatic rejoin, if the server needs one
   * @param kind the kind of the server's service
   * @param servers all servers in the service's pools
   * @param outsideChannels the named channels that follow the ACTIVE role
   * @param allowedUntestedSeries the untested release series to accept, such as {@code 12.3}
   * @param adminAccounts the accounts that may bypass {@code read_only} and change the {@code mpp}
   *     schema, as {@code user@host}, or as {@code user} for every host
   * @param hasAddressProbes whether nodes probe the server through a load balancer
   */
  @Buildable
  public record Requirements(
      String managerUser,
      boolean semiSync,
      boolean rpoZero,
      boolean blocksAccounts,
      Optional<ReplicationLogin> replication,
      Optional<RejoinLogin> rejoinAccount,
      ServiceKind kind,
      Set<ServerAddress> servers,
      ServerUsage usage,
      List<String> allowedUntestedSeries,
      List<String> adminAccounts,
      List<String> outsideChannels,
      @Initializer(source = Buildable.class, value = "FALSE") boolean hasAddressProbes) {

    /** Returns the expected prepare SQL with placeholder passwords. */
    PrepareSql prepareSql(boolean mariaDb) {
      return prepareSql(
          mariaDb, masked(managerUser), List.of("%"), replication.map(ReplicationLogin::masked));
    }

    /**
     * Builds the SQL that prepares a server for these requirements.
     *
     * @param manager MPP's own account
     * @param hosts the hosts from which MPP may log in
     * @param login the replication account to create, if any
     */
    PrepareSql prepareSql(
        boolean mariaDb,
        Credentials manager,
        List<String> hosts,
        Optional<ReplicationLogin> login) {
      PrepareSql base = PrepareSql.of(mariaDb, manager, hosts).withAllowedSources(servers);
      if (usage == ServerUsage.EXTERNAL_REPLICA) {
        return base.forExternalReplica();
      }
      PrepareSql sql = blocksAccounts ? base.withAccountBlocking() : base;
      return login
          .map(
              replicationLogin ->
                  sql.withReplicationAccount(replicationLogin.account(), replicationLogin.hosts()))
          .orElse(sql);
    }
  }

  /**
   * A replication account.
   *
   * @param hosts the account host parts from which the other servers connect
   */
  public record ReplicationLogin(Credentials account, List<String> hosts) {
    /** Returns a copy with a placeholder instead of the password. */
    ReplicationLogin masked() {
      return new ReplicationLogin(ServerCheck.masked(account.user()), hosts);
    }
  }

  /**
   * The account of automatic rejoin on one server. The lists hold host parts of account names.
   *
   * @param account the configured user, which has all privileges
   * @param managerUser the user of MPP's own account
   * @param siteHosts the server's own host and the nodes of its site
   * @param remoteNodeHosts the nodes of the other sites, except witnesses
   * @param otherServerHosts the service's other servers, whose accounts a copy can bring along
   */
  public record RejoinLogin(
      Credentials account,
      String managerUser,
      List<String> siteHosts,
      List<String> remoteNodeHosts,
      List<String> otherServerHosts) {}

  /**
   * The identifiers of a server. Server IDs start at 1.
   *
   * @param domain MariaDB's GTID domain
   * @param uuid MySQL's server UUID; empty for MariaDB
   */
  public record Identity(long serverId, long domain, String uuid) {
    /** The identity of a server that was not checked. */
    public static final Identity NONE = new Identity(0, 0, "");
  }

  /** The result of checking one server. */
  public record Report(Identity identity, List<Finding> findings) {}

  private ServerCheck() {}

  /**
   * Runs all checks that apply to the server.
   *
   * @throws IOException if the server fails; the message names it
   */
  public static Report run(ServerSession session, Requirements requirements) throws IOException {
    try {
      return session.inspect(
          _ -> {
            Identity identity = new CheckContext(session).readIdentity();
            return new Report(identity, runChecks(session, requirements));
          });
    } catch (IOException e) {
      String remedy =
          "; grant that privilege or, for the manager account, run mpp mysql prepare --all";
      throw e.getCause() instanceof SQLException cause && ServerError.DENIED.matches(cause)
          ? session.wrapFailure(cause, remedy)
          : e;
    }
  }

  /**
   * Reads a server's identifiers, which needs no privileges.
   *
   * @throws IOException if the server fails; the message names it
   */
  public static Identity readIdentity(ServerSession session) throws IOException {
    return session.query(_ -> new CheckContext(session).readIdentity());
  }

  private static List<Finding> runChecks(ServerSession session, Requirements requirements)
      throws SQLException, IOException {
    CheckRegistry.Scope scope = CheckRegistry.Scope.of(requirements);
    if (scope == CheckRegistry.Scope.POOL_MEMBER
        && GaleraStatusReader.isMember(session.connection())) {
      // The advice for a replication pool would harm a cluster member.
      return List.of(Finding.error(CheckId.CLUSTER, GaleraStatusReader.NEEDS_CLUSTER_LOGIC, ""));
    }
    List<CheckContext> contexts = new ArrayList<>();
    List<ReadCache.Task> tasks = new ArrayList<>();
    for (Check check : CheckRegistry.createChecks(scope)) {
      CheckContext context = new CheckContext(session);
      contexts.add(context);
      tasks.add(
          check.isEssential()
              ? () -> check.run(context, requirements)
              : () -> context.runCheck(check.id(), () -> check.run(context, requirements)));
    }
    ReadCache.runTogether(session.connection(), tasks);
    return contexts.stream().flatMap(context -> context.findings().stream()).toList();
  }

  /** Returns credentials with a placeholder password that is safe to display. */
  static Credentials masked(String user) {
    return new Credentials(user, () -> "***");
  }

  /**
   * Reports servers that share a server ID or UUID with {@code self}, or use a different GTID
   * domain.
   *
   * @param externalReplicas replicas outside the pools, which may have their own domain
   */
  public static List<Finding> checkIdentityConflicts(
      ServerAddress self,
      Map<ServerAddress, Identity> servers,
      List<ServerAddress> externalReplicas) {
    Identity identity = servers.get(self);
    List<Finding> findings = new ArrayList<>();
    for (Map.Entry<ServerAddress, Identity> entry : servers.entrySet()) {
      ServerAddress other = entry.getKey();
      Identity otherIdentity = entry.getValue();
      if (identity == null || other.equals(self)) {
        continue;
      }
      if (otherIdentity.serverId() == identity.serverId()) {
        findings.add(
            Finding.error(
                CheckId.SERVER_ID,
                ("server_id %d is also used by %s: the servers cannot replicate from each"
                        + " other, and their GTIDs collide")
                    .formatted(identity.serverId(), other),
                "set a unique server_id in my.cnf"));
      }
      if (!identity.uuid().isEmpty() && otherIdentity.uuid().equals(identity.uuid())) {
        findings.add(
            Finding.error(
                CheckId.SERVER_UUID,
                "server_uuid is also used by " + other + ": their GTIDs collide",
                "remove auto.cnf from the copied data directory and restart"));
      }
      if (otherIdentity.domain() != identity.domain()
          && !externalReplicas.contains(self)
          && !externalReplicas.contains(other)) {
        findings.add(
            Finding.warning(
                CheckId.GTID_DOMAIN_ID,
                "is %d, but %d on %s: MPP is tested only with a single domain"
                    .formatted(identity.domain(), otherIdentity.domain(), other),
                "use the same gtid_domain_id on all servers"));
      }
    }
    return findings;
  }
}
