package dev.mpp.node.mysql.check;

import dev.mpp.core.diagnosis.GaleraQuorum;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.sql.CheckFinding;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.statements.GaleraStatusReader;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.sql.SQLException;
import java.util.List;

/** Checks that a server of a service with {@code logic: cluster} is a usable Galera member. */
final class GaleraCheck {
  private GaleraCheck() {}

  /** Returns the errors that rule out the server, or an empty list. */
  static List<CheckFinding> findErrors(CheckContext context) throws SQLException {
    GaleraStatus status = GaleraStatusReader.readStatus(context.connection());
    if (!status.isEnabled()) {
      return List.of(
          CheckFinding.of(
              "ERROR GALERA | logic: cluster requires Galera, which is not enabled on this server | join the server to the cluster, or use logic: failover"));
    }
    if (!status.isUsable()) {
      return List.of(
          CheckFinding.of(
              "ERROR GALERA | the member's state is %s | wait until it is Synced and in the Primary component",
              status.describeState()));
    }
    // Only an administrator can see a channel that is stopped.
    if (status.asyncReplica()
        || ServerError.DENIED.defaultOnError(
            false,
            () -> !ReplicationChannel.readAll(context.connection(), context.dialect()).isEmpty())) {
      return List.of(
          CheckFinding.of(
              "ERROR SOURCE | the member has a replication source, and MPP does not support asynchronous replication between clusters | remove the channel (STOP REPLICA; RESET REPLICA ALL), and stretch one cluster over the sites"));
    }
    return List.of();
  }

  /** Adds all findings to the context. */
  static void checkAll(CheckContext context, ServerCheck.Requirements requirements)
      throws SQLException {
    List<CheckFinding> errors = findErrors(context);
    if (!errors.isEmpty()) {
      context.findings().addAll(errors);
      return;
    }
    ServerFacts facts = GaleraStatusReader.readFacts(context.connection());
    GaleraStatus status = facts.galera().orElseThrow();
    context.addFinding(
        "OK GALERA | %s in cluster %s", status.describeState(), status.clusterUuid());
    if (2 * status.weight() >= status.clusterWeight()) {
      context.addFinding(
          "WARNING GALERA_QUORUM | the cluster loses quorum if this member crashes | %s",
          GaleraQuorum.REMEDY);
    }
    if (facts.isReadOnly() && requirements.usage() == ServerCheck.ServerUsage.CANDIDATE) {
      context.addFinding(
          "WARNING READ_ONLY | is ON, so the member cannot be a writer | turn read_only off, or list the member under read-only in mpp.yml");
    }
    if (Rows.queryValue(context.connection(), "SELECT @@global.wsrep_provider_options")
        .matches("(?s).*pc\\.ignore_(sb|quorum) = (true|1|yes|on).*")) {
      context.addFinding(
          "ERROR GALERA_QUORUM | the member ignores a loss of quorum, which allows split brain | remove pc.ignore_sb and pc.ignore_quorum from wsrep_provider_options");
    }
    String user = requirements.managerUser();
    if (ServerError.DENIED.defaultOnError(
        false, () -> new AccountCheck(context, user).accountHosts(user).isEmpty())) {
      context.addFinding(
          CheckFinding.Fix.PREPARE,
          "ERROR MANAGER | there is no account '%s'" + CheckContext.PREPARE_REMEDY,
          user);
    }
  }
}
