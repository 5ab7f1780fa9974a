package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.MariaDbGtidSet.Stream;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Detects a former ACTIVE MariaDB server that has written different transactions under GTIDs that
 * the ACTIVE server has. Crash recovery truncates commits that a replica may have received, and a
 * write after the restart, such as that of an administrator's event, takes the next free number. No
 * comparison of positions shows this. Methods block.
 */
public final class ReusedGtidCheck {
  private static final String STATE_QUERY =
      """
      SELECT @@global.server_id AS id, @@global.gtid_binlog_state AS logged,
        @@global.gtid_slave_pos AS replicated, VARIABLE_VALUE AS bytes_since_start
      FROM information_schema.GLOBAL_STATUS
      WHERE VARIABLE_NAME = 'Binlog_bytes_written' AND EXISTS (SELECT 1 FROM mpp.armed)\
      """;

  private ReusedGtidCheck() {}

  /**
   * Returns why the server must be reseeded, or empty if it has reused no GTID. Call this before
   * the server becomes a replica or its binary log is reset, because both destroy the evidence.
   */
  public static Optional<String> findReason(Connection connection, GtidSet activeGtids)
      throws SQLException {
    if (!(activeGtids instanceof MariaDbGtidSet active)) {
      return Optional.empty();
    }
    Map<String, String> state =
        ServerError.UNPREPARED.defaultOnError(
            Map.of(), () -> Rows.queryRow(connection, STATE_QUERY));
    List<Stream> ownStreams = state.isEmpty() ? List.of() : findStreamsNotReplicated(state);
    if (ownStreams.isEmpty()) {
      return Optional.empty();
    }
    Optional<String> atStart =
        readPositionAtStart(connection, Rows.number(state, "bytes_since_start"));
    if (atStart.isEmpty() || hasBeenActiveSince(connection, atStart.get())) {
      return Optional.empty();
    }
    Map<Stream, Long> logged = parse(Rows.text(state, "logged"));
    for (Stream stream : ownStreams) {
      long first = lastSequenceIn(atStart.get(), stream.domain()) + 1;
      if (logged.getOrDefault(stream, 0L) >= first
          && active.lastSequences().getOrDefault(stream, 0L) >= first) {
        return Optional.of(
            ("it wrote %d-%d-%d after its restart, and the ACTIVE server may have a different"
                    + " transaction with that GTID")
                .formatted(stream.domain(), stream.serverId(), first));
      }
    }
    return Optional.empty();
  }

  /** Returns the server's own streams whose last transaction did not arrive by replication. */
  private static List<Stream> findStreamsNotReplicated(Map<String, String> state) {
    String replicated = Rows.text(state, "replicated");
    return parse(Rows.text(state, "logged")).entrySet().stream()
        .filter(last -> last.getValue() > lastSequenceIn(replicated, last.getKey().domain()))
        .map(Map.Entry::getKey)
        .filter(stream -> stream.serverId() == Rows.number(state, "id"))
        .filter(stream -> !HeartbeatGtids.isHeartbeat(stream))
        .toList();
  }

  /**
   * Returns the position at the beginning of the current binary log file, if that file has all that
   * the server has logged since its start.
   */
  private static Optional<String> readPositionAtStart(Connection connection, long bytesSinceStart)
      throws SQLException {
    boolean canCallShowStatus = StoredProcedures.listCallable(connection).contains("show_status");
    Map<String, String> log = Dialect.of(true).readBinlogStatus(connection, canCallShowStatus);
    return log.isEmpty() || bytesSinceStart > Rows.number(log, "Position")
        ? Optional.empty()
        : Optional.of(
            Rows.queryValue(connection, "SELECT BINLOG_GTID_POS(?, 4)", Rows.text(log, "File")));
  }

  /** Every promotion and adoption records a gap. */
  private static boolean hasBeenActiveSince(Connection connection, String position)
      throws SQLException {
    return position.isEmpty()
        || GtidGapReader.read(connection).gaps().stream()
            .anyMatch(gap -> gap.nextSequence() > lastSequenceIn(position, gap.domain()));
  }

  private static long lastSequenceIn(String gtids, long domain) {
    return parse(gtids).entrySet().stream()
        .filter(last -> last.getKey().domain() == domain)
        .mapToLong(Map.Entry::getValue)
        .max()
        .orElse(0);
  }

  private static Map<Stream, Long> parse(String gtids) {
    return GtidSet.parse(gtids) instanceof MariaDbGtidSet set ? set.lastSequences() : Map.of();
  }
}
