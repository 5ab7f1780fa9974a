package dev.mpp.chaos.client;

import dev.mpp.chaos.check.Row;
import dev.mpp.chaos.process.Family;
import dev.mpp.chaos.process.Sql;
import dev.mpp.chaos.process.Trouble;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Questions to one server that need no more than the application's account. */
public record Look(String server, Login login, Family family) {

  /** Empty when the server does not answer. */
  public Optional<Boolean> readOnly() {
    return ask(Sql.READ_ONLY).map(flag -> !Sql.open(flag));
  }

  /** Commits here wait for a replica, and one is there to answer. */
  public boolean semiSyncOn() {
    return ask(family.semiSync("master_status")).equals(Optional.of("ON"))
        && ask(family.semiSync("master_clients")).map(Integer::parseInt).orElse(0) >= 1;
  }

  /** As the server says it. */
  public Optional<String> version() {
    return ask("SELECT VERSION()");
  }

  /** MariaDB: the last transaction in the binary log; MySQL: all that were executed. */
  public Optional<String> position() {
    return ask(family.position());
  }

  /** Everything in this server's binary log; MariaDB: the newest of each domain and server. */
  public Optional<String> binlogState() {
    return ask(family.binlogState());
  }

  /** This server has applied everything up to the position of another one. */
  public boolean reached(String position) {
    return ask(family.reached(position)).equals(Optional.of("0"));
  }

  /**
   * All rows of one run.
   *
   * @throws Trouble with what the server said
   */
  public Set<Row> rows(long run) {
    for (int left = 2; ; left--) {
      try (Connection connection = login.patient(2_000, 30_000).open(server)) {
        return rows(connection, run);
      } catch (SQLException e) { // MPP sends the clients of a former ACTIVE server away
        if (left == 0) {
          throw new Trouble(String.valueOf(e.getMessage()));
        }
      }
    }
  }

  /** The same; empty unless the server took writes before and after it was asked. */
  Optional<Set<Row>> rowsWhereWritable(long run) {
    try (Connection connection = login.patient(2_000, 30_000).open(server)) {
      Set<Row> rows = writable(connection) ? rows(connection, run) : null;
      return rows != null && writable(connection) ? Optional.of(rows) : Optional.empty();
    } catch (SQLException wentAway) {
      return Optional.empty();
    }
  }

  static boolean writable(Connection connection) throws SQLException {
    return Sql.ask(connection, Sql.READ_ONLY).filter(Sql::open).isPresent();
  }

  private static Set<Row> rows(Connection connection, long run) throws SQLException {
    return Sql.rows(connection, "SELECT writer, seq FROM ledger WHERE run = " + run).stream()
        .map(row -> new Row(Integer.parseInt(row.getFirst()), Long.parseLong(row.getLast())))
        .collect(Collectors.toSet());
  }

  private Optional<String> ask(String query) {
    try (Connection connection = login.open(server)) {
      return Sql.ask(connection, query);
    } catch (SQLException e) {
      return Optional.empty();
    }
  }
}
