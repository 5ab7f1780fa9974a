package dev.mpp.node.admin.copy;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.MySqlGtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.FenceRetry;
import dev.mpp.node.admin.revert.GtidReservation;
import dev.mpp.node.admin.revert.RevertRecord;
import dev.mpp.node.admin.server.DivergedReplicaCheck;
import dev.mpp.node.admin.server.OutsideTransactions;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Reserves the GTIDs that a reseed discards; see {@link GtidReservation}. The recipient keeps its
 * UUID or server ID but forgets its GTIDs, and would use them again. Methods block.
 *
 * <p>On MySQL this includes heartbeats, because Debezium refuses to start from a position that the
 * server lacks.
 *
 * <p>MySQL GTIDs are reserved after the copy, when the rows are gone. The command may be
 * interrupted before that, so the table {@code mpp.discarded} of the ACTIVE server and the donor
 * holds them meanwhile, and the copy brings that table to the recipient.
 *
 * @param servers the service's pool servers
 * @param administrator opens an administrator's sessions on a server
 */
public record ReseedReservation(
    ServerAddress recipient,
    List<ServerAddress> servers,
    Function<ServerAddress, AdminSessionFactory> administrator,
    DivergedReplicaCheck externalReplicas) {

  /** Each GTID needs a commit that waits for an ACK. A new UUID is quicker for more. */
  private static final long MAX_RESERVED_GTIDS = 100_000;

  /**
   * Runs before any data is erased. Reserves MariaDB GTIDs, and records MySQL GTIDs.
   *
   * @param server a session on the recipient
   * @param isNewServer whether the data may belong to another service, so that only the GTIDs of
   *     origins known to the ACTIVE server matter
   */
  public void beforeCopy(
      ErrantGtidSet errant,
      ServerSession server,
      ServerAddress active,
      ServerAddress donor,
      boolean isNewServer)
      throws IOException {
    if (errant.isEmpty()) {
      return;
    }
    try (ServerSession activeSession = administrator.apply(active).open()) {
      GtidReservation reservation = reservationOn(activeSession);
      GtidSet known = reservation.readActiveGtids();
      if (errant instanceof ErrantGtidSet.OfMariaDb set) {
        reservation.skipSequenceNumbers(
            server,
            set.ranges().stream()
                .filter(range -> !isNewServer || hasServerId(known, range.stream().serverId()))
                .toList());
      } else if (OutsideTransactions.find(errant, server, activeSession, reservation.otherServers())
              .own()
          instanceof ErrantGtidSet.OfMySql own) {
        MySqlGtidSet discarded =
            select(
                own.set(),
                source ->
                    !isNewServer
                        || (known instanceof MySqlGtidSet knownSet
                            && knownSet.intervals().containsKey(uuidOf(source))));
        if (discarded.progress() > MAX_RESERVED_GTIDS) {
          discarded = selectWrittenBy(server, discarded); // Their writer reserves the others.
        }
        if (discarded.progress() > MAX_RESERVED_GTIDS) {
          throw new IOException(
              ("%s would reuse the GTIDs of %d discarded transactions, which are too many to"
                      + " reserve. Nothing was erased. Give it a new server_uuid (stop it, delete"
                      + " auto.cnf in its data directory, and start it), then run the command again")
                  .formatted(recipient, discarded.progress()));
        }
        for (ServerAddress keeper : new LinkedHashSet<>(List.of(active, donor))) {
          record(keeper, discarded);
        }
      }
    }
  }

  private static boolean hasServerId(GtidSet gtids, long serverId) {
    return gtids instanceof MariaDbGtidSet set
        && set.lastSequences().keySet().stream().anyMatch(stream -> stream.serverId() == serverId);
  }

  private void record(ServerAddress keeper, MySqlGtidSet discarded) throws IOException {
    List<String> statements = new ArrayList<>();
    for (String range : new ErrantGtidSet.OfMySql(discarded).rangeStrings()) {
      statements.add(
          "INSERT IGNORE INTO mpp.discarded VALUES (%s, %s)"
              .formatted(SqlQuoting.literal(recipient.toString()), SqlQuoting.literal(range)));
    }
    if (!statements.isEmpty()) {
      statements.addFirst(
          "CREATE TABLE IF NOT EXISTS mpp.discarded (server VARCHAR(270), gtid VARCHAR(200),"
              + " PRIMARY KEY (server, gtid)) ENGINE = InnoDB");
      runMaintenance(keeper, statements);
    }
  }

  /**
   * The result of {@link #afterCopy}.
   *
   * @param awaited the servers that may still have the rows, each with the reason
   * @param reusable the unreserved GTIDs that the recipient could assign again
   */
  public record Pending(Map<ServerAddress, String> awaited, MySqlGtidSet reusable) {}

  /**
   * Reserves the MySQL GTIDs that this or an interrupted reseed recorded.
   *
   * @return what {@link #keepUnpromotable} must cover
   */
  public Pending afterCopy(ServerAddress active) throws IOException {
    try (ServerSession server = administrator.apply(recipient).open();
        ServerSession activeSession = administrator.apply(active).open()) {
      GtidReservation reservation = reservationOn(activeSession);
      List<String> recorded = new ArrayList<>(readRecorded(server));
      recorded.addAll(readRecorded(activeSession));
      MySqlGtidSet discarded =
          GtidReservation.union(recorded).without(reservation.readActiveGtids());
      Map<ServerAddress, String> awaited =
          discarded.isEmpty() ? Map.of() : reservation.commitEmptyTransactions(discarded);
      return new Pending(
          awaited,
          awaited.isEmpty() ? new MySqlGtidSet(Map.of()) : selectWrittenBy(server, discarded));
    }
  }

  private List<String> readRecorded(ServerSession server) throws IOException {
    String sql = "SELECT gtid FROM mpp.discarded WHERE server = ?";
    return server.query(
        c ->
            ServerError.NO_TABLE.defaultOnError(
                List.of(), () -> Rows.queryColumn(c, sql, recipient.toString())));
  }

  /**
   * Gives the recipient the GTIDs back without their rows, as after a revert. It cannot reuse them,
   * and counts as errant until the rejoin of the last other server reserves them.
   */
  public void keepUnpromotable(MySqlGtidSet reusable) throws IOException {
    List<String> statements = new ArrayList<>(List.of(RevertRecord.CREATE_SQL));
    new ErrantGtidSet.OfMySql(reusable)
        .rangeStrings()
        .forEach(range -> statements.add(RevertRecord.addRangeSql(range)));
    statements.add(
        "SET GLOBAL gtid_purged = CONCAT('+', GTID_SUBTRACT(%s, @@global.gtid_executed))"
            .formatted(SqlQuoting.literal(reusable.toString())));
    runMaintenance(recipient, statements);
  }

  private void runMaintenance(ServerAddress server, List<String> statements) throws IOException {
    FenceRetry.runWithRetry(
        administrator.apply(server),
        session -> {
          session.runMaintenance(statements);
          return true;
        });
  }

  private GtidReservation reservationOn(ServerSession active) {
    Map<ServerAddress, AdminSessionFactory> others = new LinkedHashMap<>();
    servers.stream()
        .filter(server -> !server.equals(recipient) && !server.equals(active.address()))
        .forEach(server -> others.put(server, administrator.apply(server)));
    return new GtidReservation(active, others, externalReplicas);
  }

  private static MySqlGtidSet selectWrittenBy(ServerSession server, MySqlGtidSet gtids)
      throws IOException {
    String uuid = server.query(c -> Rows.queryValue(c, "SELECT @@global.server_uuid"));
    return select(gtids, source -> uuidOf(source).equals(uuid));
  }

  private static MySqlGtidSet select(MySqlGtidSet gtids, Predicate<String> source) {
    var selected = new TreeMap<>(gtids.intervals());
    selected.keySet().removeIf(source.negate());
    return new MySqlGtidSet(selected);
  }

  /** Removes the tag from the source of a GTID. */
  private static String uuidOf(String source) {
    return source.split(":", -1)[0];
  }
}
