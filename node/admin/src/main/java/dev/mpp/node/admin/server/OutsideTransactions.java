package dev.mpp.node.admin.server;

import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.MySqlGtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The errant transactions that a server outside the service wrote, and that arrived through a named
 * replication channel. They must never be reverted, and their GTIDs must never be reserved: the
 * ACTIVE server would skip them when the source sends them, and no server would have the rows. See
 * docs/safety.md.
 *
 * <p>The origin of a GTID decides, so the result does not depend on {@code mpp.yml} naming the
 * channel. An origin that cannot be matched to a server of the service counts as outside. The
 * exception is MariaDB's application domain if no server has a named channel, so that the replicas
 * of a dead ACTIVE server can rejoin.
 *
 * @param outside the errant transactions of outside or unknown origin
 * @param own the remaining errant transactions, which the service's servers wrote
 * @param channelExists whether any server that was queried has a named channel
 * @param activeChannels the named channels of the ACTIVE server
 */
public record OutsideTransactions(
    ServerAddress server,
    ServerAddress active,
    ErrantGtidSet outside,
    ErrantGtidSet own,
    boolean channelExists,
    List<ReplicationChannel> activeChannels) {

  /**
   * Splits a server's errant transactions by their origin. MPP's own account is sufficient. Blocks.
   *
   * @param otherServers the service's remaining servers; queried only if an origin is still
   *     unknown, and skipped if unreachable
   * @throws IOException if the server or the ACTIVE server fails; the message names the server
   */
  public static OutsideTransactions find(
      ErrantGtidSet errant,
      ServerSession server,
      ServerSession active,
      Map<ServerAddress, AdminSessionFactory> otherServers)
      throws IOException {
    Origins origins = new Origins(otherServers.keySet(), server.address(), active.address());
    List<ReplicationChannel> activeChannels = origins.learnFrom(active);
    var _ = origins.learnFrom(server);
    long applicationDomain =
        active.isMariaDb()
            ? Long.parseLong(
                active.query(c -> Rows.queryValue(c, "SELECT @@global.gtid_domain_id")))
            : -1;
    for (AdminSessionFactory other : otherServers.values()) {
      if (!origins.select(errant, false, -1).isEmpty()) {
        try (ServerSession session = other.open()) {
          var _ = origins.learnFrom(session);
        } catch (IOException e) {
          // The transactions of that server stay unidentified.
        }
      }
    }
    long trustedDomain = origins.channelExists ? -1 : applicationDomain;
    return new OutsideTransactions(
        server.address(),
        active.address(),
        origins.select(errant, false, trustedDomain),
        origins.select(errant, true, trustedDomain),
        origins.channelExists,
        activeChannels);
  }

  /** Returns whether the service's servers wrote all errant transactions. */
  public boolean isEmpty() {
    return outside.isEmpty();
  }

  /** Returns whether there are outside transactions that a named channel may still deliver. */
  public boolean isAwaitingChannel() {
    return channelExists && !isEmpty();
  }

  /** Explains to an operator why the server cannot rejoin yet, and what to do. */
  public String describe() {
    String reseed =
        "mpp rejoin %s --reseed --discard-errant --out discarded.sql --admin root"
            .formatted(server);
    String gtids = String.join(",", outside.rangeStrings());
    if (!channelExists) {
      return ("%s has transactions that ACTIVE %s lacks and that no reachable server of the service"
              + " wrote: %s. They may come from an outside source, so MPP does not revert them."
              + " Start the server that wrote them, let the ACTIVE server fetch them from their"
              + " source, or run %s")
          .formatted(server, active, gtids, reseed);
    }
    return ("%s has transactions of an outside source that ACTIVE %s has not fetched: %s. MPP does"
            + " not revert them; do not apply them manually. %s. If the source can no longer send"
            + " them, run %s")
        .formatted(server, active, gtids, describeActiveChannels(), reseed);
  }

  private String describeActiveChannels() {
    List<ReplicationChannel> broken =
        activeChannels.stream().filter(channel -> !channel.isReplicating()).toList();
    if (broken.isEmpty()) {
      return activeChannels.isEmpty()
          ? "The ACTIVE server has no channel to fetch them: define and start it there"
          : "Wait until the ACTIVE server has fetched them";
    }
    return broken.stream()
        .map(channel -> "channel " + channel + " " + channel.describeInterruption())
        .collect(Collectors.joining("; ", "They cannot be fetched: on the ACTIVE server, ", ""));
  }

  /** Collects the identities of the service's servers: UUIDs on MySQL, server IDs on MariaDB. */
  private static final class Origins {
    private final Set<String> members = new HashSet<>();
    private final Set<String> identities = new HashSet<>();
    private boolean channelExists;

    Origins(Set<ServerAddress> others, ServerAddress server, ServerAddress active) {
      others.forEach(other -> members.add(other.toString()));
      members.addAll(List.of(server.toString(), active.toString()));
    }

    /**
     * Records the identities of a server and of its source within the service, which may be down.
     *
     * @return the server's named channels
     */
    List<ReplicationChannel> learnFrom(ServerSession session) throws IOException {
      String variable = session.dialect().choose("server_id", "server_uuid");
      identities.add(session.query(c -> Rows.queryValue(c, "SELECT @@global." + variable)));
      List<ReplicationChannel> named = new ArrayList<>();
      for (ReplicationChannel channel :
          session.query(c -> ReplicationChannel.readAll(c, session.dialect()))) {
        if (members.contains(channel.sourceHostAndPort())) {
          identities.add(channel.sourceField(session.dialect().choose("Server_Id", "UUID")));
        } else if (channel.isNamed()) {
          named.add(channel);
        }
      }
      channelExists |= !named.isEmpty();
      return named;
    }

    /**
     * Returns the transactions that the service wrote, or with {@code own} false, all others.
     *
     * @param trustedDomain a MariaDB domain in which every origin counts as the service; -1 if none
     */
    ErrantGtidSet select(ErrantGtidSet errant, boolean own, long trustedDomain) {
      return switch (errant) {
        case ErrantGtidSet.OfMariaDb set ->
            new ErrantGtidSet.OfMariaDb(
                set.ranges().stream()
                    .filter(range -> isOwn(range.stream(), trustedDomain) == own)
                    .toList());
        case ErrantGtidSet.OfMySql set -> {
          var sources = new TreeMap<>(HeartbeatGtids.without(set.set()).intervals());
          sources.keySet().removeIf(source -> identities.contains(source.split(":", -1)[0]));
          MySqlGtidSet outside = new MySqlGtidSet(sources);
          yield new ErrantGtidSet.OfMySql(own ? set.set().without(outside) : outside);
        }
      };
    }

    private boolean isOwn(MariaDbGtidSet.Stream stream, long trustedDomain) {
      return identities.contains(Long.toString(stream.serverId()))
          || stream.domain() == trustedDomain
          || HeartbeatGtids.isHeartbeat(stream);
    }
  }
}
