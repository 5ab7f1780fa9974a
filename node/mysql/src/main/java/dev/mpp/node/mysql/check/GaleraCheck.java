package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.diagnosis.GaleraQuorum;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.statements.GaleraStatusReader;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Checks that a server of a service with {@code logic: cluster} is a usable Galera member. */
final class GaleraCheck implements Check {
  private static final CheckId READ_ONLY = new CheckId("READ_ONLY");

  @Override
  public CheckId id() {
    return CheckId.GALERA;
  }

  @Override
  public boolean isEssential() {
    return true;
  }

  /** Returns the errors that rule out the server, or an empty list. */
  static List<Finding> findErrors(CheckContext context) throws SQLException {
    GaleraStatus status = GaleraStatusReader.readStatus(context.connection());
    if (!status.isEnabled()) {
      return List.of(
          Finding.error(
              CheckId.GALERA,
              "logic: cluster requires Galera, which is not enabled on this server",
              "join the server to the cluster, or use logic: failover"));
    }
    if (!status.isUsable()) {
      return List.of(
          Finding.error(
              CheckId.GALERA,
              "the member's state is " + status.describeState(),
              "wait until it is Synced and in the Primary component"));
    }
    if (status.asyncReplica() || hasChannel(context).orElse(false)) {
      return List.of(
          Finding.error(
              CheckId.SOURCE,
              "the member has a replication source, and MPP does not support asynchronous"
                  + " replication between clusters",
              "remove the channel (STOP REPLICA; RESET REPLICA ALL), and stretch one"
                  + " cluster over the sites"));
    }
    return List.of();
  }

  /**
   * Returns empty if the account cannot list channels. Only an administrator sees a stopped
   * channel.
   */
  private static Optional<Boolean> hasChannel(CheckContext context) throws SQLException {
    return ServerError.DENIED.defaultOnError(
        Optional.empty(),
        () ->
            Optional.of(
                !ReplicationChannel.readAll(context.connection(), context.dialect()).isEmpty()));
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    List<Finding> errors = findErrors(context);
    if (!errors.isEmpty()) {
      context.findings().addAll(errors);
      return;
    }
    ServerFacts facts = GaleraStatusReader.readFacts(context.connection());
    GaleraStatus status = facts.galera().orElseThrow();
    context.add(
        Finding.passed(
            CheckId.GALERA,
            "%s in cluster %s".formatted(status.describeState(), status.clusterUuid())));
    if (2 * status.weight() >= status.clusterWeight()) {
      context.add(
          Finding.warning(
              CheckId.GALERA_QUORUM,
              "the cluster loses quorum if this member crashes",
              GaleraQuorum.REMEDY));
    }
    if (facts.isReadOnly() && requirements.usage() == ServerCheck.ServerUsage.CANDIDATE) {
      context.add(
          Finding.warning(
              READ_ONLY,
              "is ON, so the member cannot be a writer",
              "turn read_only off, or list the member under read-only in mpp.yml"));
    }
    if (Rows.queryValue(context.connection(), "SELECT @@global.wsrep_provider_options")
        .matches("(?s).*pc\\.ignore_(sb|quorum) = (true|1|yes|on).*")) {
      context.add(
          Finding.error(
              CheckId.GALERA_QUORUM,
              "the member ignores a loss of quorum, which allows split brain",
              "remove pc.ignore_sb and pc.ignore_quorum from wsrep_provider_options"));
    }
    if (hasChannel(context).isEmpty()) {
      context.addNotVisible(CheckId.SOURCE, "the list of stopped replication channels");
    }
    String user = requirements.managerUser();
    if (context.isLoggedInAs(user)) {
      return;
    }
    ServerAccounts accounts = new ServerAccounts(context, user);
    if (!accounts.canListAccounts()) {
      context.addNotVisible(CheckId.MANAGER, "the manager account");
    } else if (accounts.accountHosts(user).isEmpty()) {
      context.addUnprepared(CheckId.MANAGER, "there is no account '" + user + "'");
    }
  }
}
