package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.MariaDbGtidSet.Stream;
import dev.mpp.core.model.RestartPosition;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;

/**
 * Detects a former ACTIVE MariaDB server that has written different transactions under GTIDs that
 * another server has. Crash recovery truncates commits that a replica may have received, and a
 * write after the restart, such as that of an administrator's event, takes the next free number. No
 * comparison of positions shows this. Methods block.
 */
public final class ReusedGtidCheck {
  private static final String STATE_QUERY =
      """
      SELECT @@global.server_id AS id, @@global.gtid_domain_id AS domain,
        @@global.gtid_binlog_state AS logged, @@global.gtid_slave_pos AS replicated\
      """;

  private static final String BYTES_QUERY =
      """
      SELECT VARIABLE_VALUE AS bytes_since_start FROM information_schema.GLOBAL_STATUS
      WHERE VARIABLE_NAME = 'Binlog_bytes_written' AND EXISTS (SELECT 1 FROM mpp.armed)\
      """;

  /**
   * A server's GTID state.
   *
   * @param own the stream in which its promotions leave their gaps
   */
  private record State(Stream own, MariaDbGtidSet logged, MariaDbGtidSet replicated) {
    static State read(Connection connection) throws SQLException {
      Map<String, String> row = Rows.queryRow(connection, STATE_QUERY);
      return new State(
          new Stream(Rows.number(row, "domain"), Rows.number(row, "id")),
          parse(Rows.text(row, "logged")),
          parse(Rows.text(row, "replicated")));
    }

    /** Returns whether the server wrote the last transaction of its domain in that position. */
    boolean wroteLastOf(MariaDbGtidSet position) {
      return position.lastSequences().getOrDefault(own, -1L)
          == position.lastSequenceIn(own.domain());
    }

    RestartPosition restartedAt(MariaDbGtidSet atStart) {
      return new RestartPosition(own.serverId(), parse(atStart + "," + replicated));
    }
  }

  private ReusedGtidCheck() {}

  /**
   * Returns why the server must be reseeded, or empty if it has reused no GTID. Call this before
   * the server becomes a replica or its binary log is reset, because both destroy the evidence.
   */
  public static Optional<String> findReason(Connection connection, GtidSet activeGtids)
      throws SQLException {
    if (activeGtids.isEmpty() || !(activeGtids instanceof MariaDbGtidSet)) {
      return Optional.empty();
    }
    State state = State.read(connection);
    if (state.restartedAt(parse("")).findWrites(state.logged()).isEmpty()) {
      return Optional.empty(); // Its last transactions all arrived by replication.
    }
    return readPositionAtStart(connection, state).stream()
        .flatMap(atStart -> state.restartedAt(atStart).findWrites(state.logged()).stream())
        .filter(writes -> writes.isReachedBy(activeGtids))
        .findFirst()
        .map(
            writes ->
                ("it wrote %d-%d-%d after its restart, and the ACTIVE server may have a different"
                        + " transaction with that GTID")
                    .formatted(writes.stream().domain(), state.own().serverId(), writes.from()));
  }

  /**
   * Returns where a MariaDB server restarted, if it was the last writer then and has not been
   * promoted since. Call this before its promotion, which ends the evidence.
   */
  public static Optional<RestartPosition> readRestartOfLastWriter(Connection connection)
      throws SQLException {
    State state = State.read(connection);
    // A failover to a replica must not wait for the slower queries.
    return state.wroteLastOf(state.logged())
        ? readPositionAtStart(connection, state).filter(state::wroteLastOf).map(state::restartedAt)
        : Optional.empty();
  }

  /**
   * Returns the position at the beginning of the current binary log file, if that file has all that
   * a former ACTIVE server has logged since its start, and no promotion is among it.
   */
  private static Optional<MariaDbGtidSet> readPositionAtStart(Connection connection, State state)
      throws SQLException {
    Map<String, String> written =
        ServerError.UNPREPARED.defaultOnError(
            Map.of(), () -> Rows.queryRow(connection, BYTES_QUERY));
    if (written.isEmpty()) {
      return Optional.empty();
    }
    boolean canCallShowStatus = StoredProcedures.listCallable(connection).contains("show_status");
    Map<String, String> log = Dialect.of(true).readBinlogStatus(connection, canCallShowStatus);
    if (log.isEmpty() || Rows.number(written, "bytes_since_start") > Rows.number(log, "Position")) {
      return Optional.empty();
    }
    MariaDbGtidSet atStart =
        parse(Rows.queryValue(connection, "SELECT BINLOG_GTID_POS(?, 4)", Rows.text(log, "File")));
    return atStart.isEmpty() || hasBeenActiveSince(connection, state.own().domain(), atStart)
        ? Optional.empty()
        : Optional.of(atStart);
  }

  /**
   * Every promotion and adoption records a gap in the server's domain. The gap that an adoption
   * records for an idle domain stays above that domain's position, and so proves nothing.
   */
  private static boolean hasBeenActiveSince(
      Connection connection, long domain, MariaDbGtidSet position) throws SQLException {
    return GtidGapReader.read(connection).gaps().stream()
        .anyMatch(
            gap -> gap.domain() == domain && gap.nextSequence() > position.lastSequenceIn(domain));
  }

  private static MariaDbGtidSet parse(String gtids) {
    return GtidSet.parse(gtids) instanceof MariaDbGtidSet set ? set : new MariaDbGtidSet(Map.of());
  }
}
