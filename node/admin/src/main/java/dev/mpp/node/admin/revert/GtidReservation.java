package dev.mpp.node.admin.revert;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.MariaDbGtidSet.Range;
import dev.mpp.core.model.MySqlGtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.server.DivergedReplicaCheck;
import dev.mpp.node.admin.server.OutsideTransactions;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.binlog.HarmlessErrantTransactions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Makes the ACTIVE server use up discarded GTIDs, so that new data never gets one of them. A reader
 * that has seen the old transaction would skip the new one. Methods block and can be repeated.
 *
 * <ul>
 *   <li>MySQL: the ACTIVE server commits an empty transaction for each GTID. This waits until no
 *       pool server has the rows, because such a server would then look consistent.
 *   <li>MariaDB: the ACTIVE server skips past the sequence numbers, unless its promotion has done
 *       so. A server that has the rows still looks errant, because they have another server ID.
 * </ul>
 *
 * <p>A new UUID would need a restart, and would not protect GTIDs that the server had only
 * replicated.
 *
 * @param active a session on the ACTIVE server, of an administrator or of automatic rejoin
 * @param otherServers the pool servers other than the ACTIVE server and the one that is repaired
 */
public record GtidReservation(
    ServerSession active,
    Map<ServerAddress, AdminSessionFactory> otherServers,
    DivergedReplicaCheck externalReplicas) {

  /**
   * Reserves MySQL GTIDs, including those that other servers reverted earlier, unless some server
   * may still have their rows.
   *
   * @param discarded GTIDs of the service's own servers, whose rows the repaired server has lost
   * @return the servers that prevent the reservation, each with the reason
   */
  public Map<ServerAddress, String> commitEmptyTransactions(MySqlGtidSet discarded)
      throws IOException {
    Map<ServerAddress, String> awaited = new LinkedHashMap<>();
    Map<ServerAddress, MySqlGtidSet> unrevertedByServer = new LinkedHashMap<>();
    List<String> revertedSets = new ArrayList<>(List.of(discarded.toString()));
    for (Map.Entry<ServerAddress, AdminSessionFactory> other : otherServers.entrySet()) {
      try (ServerSession session = other.getValue().open()) {
        Connection connection = session.connection();
        MySqlGtidSet revertedAndPurged =
            intersection(
                union(List.of(RevertRecord.readMySqlGtids(connection).toString())),
                union(List.of(Rows.queryValue(connection, "SELECT @@gtid_purged"))));
        MySqlGtidSet receivedOrExecuted =
            union(
                List.of(
                    ErrantTransactionReverter.receivedGtids(session),
                    session.dialect().readExecutedGtids(connection).toString()));
        MySqlGtidSet errant = receivedOrExecuted.without(readActiveGtids());
        revertedSets.add(intersection(errant, revertedAndPurged).toString());
        unrevertedByServer.put(other.getKey(), errant.without(revertedAndPurged));
      } catch (IOException | SQLException e) {
        awaited.put(other.getKey(), "may also have these transactions (" + e.getMessage() + ")");
      }
    }
    MySqlGtidSet all = union(revertedSets).without(readActiveGtids());
    unrevertedByServer.values().removeIf(errant -> intersection(errant, all).isEmpty());
    unrevertedByServer.keySet().forEach(other -> awaited.put(other, "also has these transactions"));
    if (awaited.isEmpty()) {
      externalReplicas.run(new ErrantGtidSet.OfMySql(HeartbeatGtids.without(all)));
      HarmlessErrantTransactions.resolve(active, active, new ErrantGtidSet.OfMySql(all));
    }
    return awaited;
  }

  /**
   * Reserves MariaDB GTIDs. A promotion skips only a million numbers, and after a failover only in
   * the default domain.
   *
   * @param server a session on the server that discards them
   */
  public void skipSequenceNumbers(ServerSession server, List<Range> discarded) throws IOException {
    List<Range> ranges =
        discarded.stream().filter(range -> !HeartbeatGtids.isHeartbeat(range.stream())).toList();
    externalReplicas.run(new ErrantGtidSet.OfMariaDb(ranges));
    List<Range> heads = new ArrayList<>();
    if (GtidSet.parse(active.query(c -> Rows.queryValue(c, "SELECT @@global.gtid_binlog_pos")))
        instanceof MariaDbGtidSet position) {
      position.lastSequences().forEach((stream, last) -> heads.add(new Range(stream, last, last)));
    }
    Map<Long, Long> lastByDomain = new TreeMap<>();
    ranges.forEach(range -> lastByDomain.merge(range.stream().domain(), range.to(), Math::max));
    heads.forEach(
        head ->
            lastByDomain.computeIfPresent(
                head.stream().domain(), (_, last) -> last > head.to() ? last : null));
    lastByDomain.keySet().removeAll(findDomainsThatWouldHideRows(ranges));
    if (lastByDomain.isEmpty()) {
      return;
    }
    // A gap in the domain of an outside source would stop its channel.
    heads.addAll(ranges);
    OutsideTransactions origins =
        OutsideTransactions.find(new ErrantGtidSet.OfMariaDb(heads), server, active, otherServers);
    if (origins.channelExists() && origins.outside() instanceof ErrantGtidSet.OfMariaDb outside) {
      outside.ranges().forEach(range -> lastByDomain.remove(range.stream().domain()));
    }
    for (Map.Entry<Long, Long> last : lastByDomain.entrySet()) {
      active.execute(
          c -> Rows.query(c, "CALL mpp.skip_gtids(?, ?)", last.getKey(), last.getValue()));
    }
  }

  /**
   * The skip has the ACTIVE server's ID. After a restore of that server, another server may have
   * discarded transactions with the same ID, and would then look consistent. Its rejoin skips them.
   */
  private List<Long> findDomainsThatWouldHideRows(List<Range> discarded) throws IOException {
    long activeId = Long.parseLong(active.query(c -> Rows.queryValue(c, "SELECT @@server_id")));
    return discarded.stream()
        .filter(range -> range.stream().serverId() == activeId)
        .filter(range -> otherServers.values().stream().anyMatch(other -> mayHave(other, range)))
        .map(range -> range.stream().domain())
        .toList();
  }

  private static boolean mayHave(AdminSessionFactory server, Range range) {
    try (ServerSession session = server.open()) {
      return DivergedReplicaCheck.hasAny(session, new ErrantGtidSet.OfMariaDb(List.of(range)));
    } catch (IOException | SQLException e) {
      return true;
    }
  }

  public GtidSet readActiveGtids() throws IOException {
    return active.query(active.dialect()::readExecutedGtids);
  }

  /** Parses and merges MySQL GTID sets. */
  public static MySqlGtidSet union(Collection<String> parts) {
    return GtidSet.parse(String.join(",", parts)) instanceof MySqlGtidSet typedSet
        ? typedSet
        : new MySqlGtidSet(Map.of());
  }

  private static MySqlGtidSet intersection(MySqlGtidSet first, MySqlGtidSet other) {
    return first.without(first.without(other));
  }
}
