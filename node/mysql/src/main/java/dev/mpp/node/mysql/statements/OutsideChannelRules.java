package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether a channel from an outside source can follow the ACTIVE role without losing or
 * repeating transactions. The server checks report a rejected channel, and MPP does not start it.
 * See docs/safety.md.
 */
public final class OutsideChannelRules {
  /** The remedy for a MariaDB source that shares the application's GTID domain. */
  public static final String OWN_DOMAIN_REMEDY =
      "give the source its own gtid_domain_id, and remove the service's domain from its binary log"
          + " (docs/how-to/outside-channels.md)";

  private OutsideChannelRules() {}

  /** Finds a channel by its name, whose case both flavors ignore. */
  public static Optional<ReplicationChannel> find(List<ReplicationChannel> channels, String name) {
    return channels.stream().filter(channel -> channel.name().equalsIgnoreCase(name)).findFirst();
  }

  /**
   * Returns why the channel must not run on this server, or empty if it may.
   *
   * @param members the servers of the service
   * @return a problem whose description is the rest of a sentence that names the channel
   */
  public static Optional<Problem> check(
      Connection connection, ReplicationChannel channel, Set<ServerAddress> members)
      throws SQLException {
    Dialect dialect = Dialect.of(channel.mariaDb());
    if (members.stream().anyMatch(member -> member.matches(channel.sourceHostAndPort()))) {
      return reject(
          "replicates from a server of this service",
          "use the default channel for replication within the service");
    }
    if (!channel.usesGtid()) {
      return reject(
          "does not use GTIDs, so another server could not resume it",
          "set " + dialect.choose("MASTER_USE_GTID=slave_pos", "SOURCE_AUTO_POSITION=1"));
    }
    String logsUpdates = dialect.choose("log_slave_updates", "log_replica_updates");
    if (!Rows.isGlobalOn(connection, logsUpdates)) {
      return reject(
          "would not reach the standbys, because " + logsUpdates + " is OFF",
          "add " + logsUpdates + " to my.cnf and restart the server");
    }
    if (!channel.mariaDb()) {
      return Optional.empty();
    }
    String filters = describeFilters(channel, false);
    if (!filters.isEmpty()) {
      return reject(
          "is filtered (%s), so the standbys would wait for GTIDs that are never logged"
              .formatted(filters),
          "remove the filter, or filter on an intermediate server");
    }
    return writesInApplicationDomain(connection, channel)
        ? reject("has a source that writes in the service's GTID domain", OWN_DOMAIN_REMEDY)
        : Optional.empty();
  }

  /**
   * Lists the channel's filters as {@code name=value}, in a stable order; empty if it has none.
   *
   * @param withRewrites whether to include rules that rename a schema but drop nothing
   */
  public static String describeFilters(ReplicationChannel channel, boolean withRewrites) {
    return channel.row().entrySet().stream()
        .filter(column -> !column.getValue().isEmpty())
        .map(column -> column.getKey().toLowerCase(Locale.ROOT) + "=" + column.getValue())
        .filter(filter -> filter.startsWith("replicate_"))
        .filter(filter -> withRewrites || !filter.startsWith("replicate_rewrite_db"))
        .sorted()
        .collect(Collectors.joining(", "));
  }

  /**
   * Returns whether the source has sent a transaction in the application's domain that is unapplied
   * or the newest of the domain. An older one is history: the service may have been cloned from the
   * source. The source's ID is known only after the channel has connected.
   */
  private static boolean writesInApplicationDomain(
      Connection connection, ReplicationChannel channel) throws SQLException {
    Map<String, String> server =
        Rows.queryRow(
            connection,
            "SELECT @@global.gtid_domain_id AS domain, @@global.gtid_binlog_pos AS newest, "
                + Dialect.of(true).executedGtidsExpression()
                + " AS executed");
    String prefix = Rows.text(server, "domain") + "-" + channel.sourceField("Server_Id") + "-";
    List<String> newest = List.of(Rows.text(server, "newest").split(",", -1));
    GtidSet executed = GtidSet.parse(Rows.text(server, "executed"));
    return Stream.of(channel.receivedGtids().split(",", -1))
        .filter(gtid -> gtid.startsWith(prefix))
        .anyMatch(gtid -> newest.contains(gtid) || !executed.contains(GtidSet.parse(gtid)));
  }

  private static Optional<Problem> reject(String reason, String remedy) {
    return Optional.of(new Problem(FaultCode.READINESS_CHECK_FAILED, reason, Remedy.of(remedy)));
  }
}
