package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.GtidGap;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.MySqlGtidSet;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Keeps a server from replicating transactions that its data already contains, after it has lost
 * its GTID state. The evidence is {@code mpp.canary}: its row comes from a promotion or adoption,
 * which a correct GTID state therefore includes. Methods block.
 */
public final class GtidStateGuard {
  /** Why a server must be reseeded if {@link #restoreState} fails. */
  public static final String STATE_LOST =
      "it has data but has lost its GTID state, so replication would apply old transactions again";

  /** ER_GTID_STRICT_OUT_OF_ORDER, with which {@code mpp.finish_binlog_reset} gives up. */
  private static final int RESET_IS_OUTDATED = 1950;

  /** The sequence numbers that a promotion skips after the service has restarted its numbering. */
  private static final long RENUMBERING_JUMP = 1_000_000_000_000L;

  private static final String PROMOTION_QUERY = "SELECT 1 FROM mpp.canary WHERE epoch > 0";

  private GtidStateGuard() {}

  /**
   * Completes a reset of MariaDB's binary log that a crash has interrupted, if there is one.
   *
   * @return false if the server has logged transactions since, which makes its state unknown
   */
  public static boolean finishInterruptedReset(Connection connection, Dialect dialect)
      throws SQLException {
    try {
      if (dialect.mariaDb()) {
        Rows.query(connection, "CALL mpp.finish_binlog_reset()");
      }
      return true;
    } catch (SQLException e) {
      if (e.getErrorCode() == RESET_IS_OUTDATED) {
        return false;
      }
      if (ServerError.NO_PROCEDURE_OR_SCHEMA.matches(e)) {
        return true; // An older schema records no resets.
      }
      throw e;
    }
  }

  /**
   * Completes an interrupted reset, and returns why the server's GTID state does not describe its
   * data, if that is so. Call this before starting replication.
   *
   * @param activeGtids the ACTIVE server's transactions, if known
   */
  public static Optional<String> findReseedReason(
      Connection connection, Dialect dialect, Optional<GtidSet> activeGtids) throws SQLException {
    if (!restoreState(connection, dialect, activeGtids)) {
      return Optional.of(STATE_LOST);
    }
    return activeGtids.isEmpty()
        ? Optional.empty()
        : ReusedGtidCheck.findReason(connection, activeGtids.get());
  }

  /**
   * Completes an interrupted reset, and returns whether the server's GTID state then covers its
   * data.
   *
   * @param activeGtids the ACTIVE server's transactions, if known
   */
  public static boolean restoreState(
      Connection connection, Dialect dialect, Optional<GtidSet> activeGtids) throws SQLException {
    if (!finishInterruptedReset(connection, dialect)) {
      return false;
    }
    if (!ServerError.UNPREPARED.defaultOnError(
        false, () -> Rows.exists(connection, PROMOTION_QUERY))) {
      return true;
    }
    List<GtidGap> gaps = dialect.mariaDb() ? GtidGapReader.read(connection).gaps() : List.of();
    GtidSet executed = dialect.readExecutedGtids(connection);
    boolean isBehindData =
        executed.isEmpty()
            || (executed instanceof MySqlGtidSet own
                && activeGtids.orElse(null) instanceof MySqlGtidSet active
                && lacksStartOfHistory(withoutWritesSinceReset(connection, own, active), active))
            || (!gaps.isEmpty()
                && activeGtids.isPresent()
                && isBeforePromotion(connection, gaps.getLast(), executed, activeGtids.get()));
    // A running applier commits a row just before it advances its position.
    return !isBehindData
        || ReplicationChannel.readDefault(connection, dialect)
            .filter(ReplicationChannel::isSqlThreadRunning)
            .isPresent();
  }

  /**
   * Leaves out a MySQL server's own transactions if they cannot explain its data. After a reset,
   * even a {@code FLUSH} starts that history again at 1. The transactions are no evidence if the
   * server was never ACTIVE, or if the ACTIVE server has later ones.
   */
  private static MySqlGtidSet withoutWritesSinceReset(
      Connection connection, MySqlGtidSet executed, MySqlGtidSet active) throws SQLException {
    String uuid = Rows.queryValue(connection, "SELECT @@global.server_uuid");
    boolean wasActive =
        ServerError.UNPREPARED.defaultOnError(
            true, () -> Rows.exists(connection, "SELECT 1 FROM mpp.armed"));
    if (wasActive && !active.without(executed).intervals().containsKey(uuid)) {
      return executed;
    }
    var others = new TreeMap<>(executed.intervals());
    others.remove(uuid);
    return new MySqlGtidSet(others);
  }

  /**
   * Detects a MySQL server that kept replicating after a reset of its GTID state. Such a server
   * lacks the first transaction of every source, whereas an ordinary gap is near the end of the
   * history. Heartbeats prove nothing, because their streams may have begun after the reset.
   */
  private static boolean lacksStartOfHistory(MySqlGtidSet executed, MySqlGtidSet active) {
    return HeartbeatGtids.without(executed).intervals().entrySet().stream()
        .allMatch(
            source ->
                active.intervals().getOrDefault(source.getKey(), List.of()).stream()
                    .anyMatch(known -> known.from() < source.getValue().getFirst().from()));
  }

  /**
   * Detects a former ACTIVE MariaDB server that has only the position from its time as a replica.
   * If the ACTIVE server is also before the promotion, or has made the jump that follows a reset,
   * the service has restarted its numbering.
   */
  private static boolean isBeforePromotion(
      Connection connection, GtidGap promotion, GtidSet executed, GtidSet activeGtids)
      throws SQLException {
    return !hasReached(executed, promotion, 0)
        && hasReached(activeGtids, promotion, 0)
        && !hasReached(activeGtids, promotion, RENUMBERING_JUMP)
        // The gaps of other domains are not written by the transaction that records them.
        && Long.parseLong(Rows.queryValue(connection, "SELECT @@global.gtid_domain_id"))
            == promotion.domain();
  }

  private static boolean hasReached(GtidSet gtids, GtidGap gap, long offset) {
    return gtids instanceof MariaDbGtidSet set
        && set.lastSequences().entrySet().stream()
            .anyMatch(
                last ->
                    last.getKey().domain() == gap.domain()
                        && last.getValue() >= gap.nextSequence() + offset);
  }
}
