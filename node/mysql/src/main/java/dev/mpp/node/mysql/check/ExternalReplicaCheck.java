package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import dev.mpp.node.mysql.statements.SemiSyncVariables;
import java.sql.Connection;
import java.sql.SQLException;

/** Checks the semi-sync, channel and GTID settings of an external replica. */
final class ExternalReplicaCheck implements Check {
  private static final CheckId ACKNOWLEDGES = new CheckId("ACKNOWLEDGES");
  private static final CheckId GTID_STRICT_MODE = new CheckId("GTID_STRICT_MODE");

  private static final String SHARED_DOMAIN_QUERY =
      "SELECT @@global.log_bin AND @@global.gtid_strict_mode AND "
          + ReadOnlyFlag.IS_OFF_SQL
          + " AND"
          + " CONCAT(',', @@global.gtid_slave_pos) LIKE CONCAT('%,', @@global.gtid_domain_id, '-%')";

  @Override
  public CheckId id() {
    return CheckId.SOURCE;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    Connection connection = context.connection();
    Dialect dialect = context.dialect();
    String line = disableAcksOptionLine(connection);
    context.add(
        line.isEmpty()
            ? Finding.passed(ACKNOWLEDGES, "the replica sends no semi-sync ACKs")
            : Finding.error(
                ACKNOWLEDGES,
                "after every restart the replica sends semi-sync ACKs until MPP disables"
                    + " them; a failover may lose those commits",
                line + " in my.cnf"));
    ReplicationChannel channel =
        ReplicationChannel.readDefault(connection, dialect)
            .filter(ReplicationChannel::usesGtid)
            .orElse(null);
    if (channel == null) {
      context.add(
          Finding.error(
              CheckId.SOURCE,
              "the default channel is not configured for GTID replication, and MPP only"
                  + " repoints an existing channel",
              "set up replication from the ACTIVE server once, with "
                  + dialect.choose("MASTER_USE_GTID=slave_pos", "SOURCE_AUTO_POSITION=1")));
    } else if (channel.isSqlThreadRunning()) {
      context.add(
          Finding.passed(
              CheckId.SOURCE, "replicates from " + channel.sourceHostAndPort() + " using GTID"));
    } else {
      context.add(
          Finding.warning(
              CheckId.REPLICATION,
              "the SQL thread is not running, and MPP will not start it%s"
                  .formatted(channel.lastError().isEmpty() ? "" : ": " + channel.lastError()),
              dialect.startReplicaStatement()));
    }
    if (context.isMariaDb() && !Rows.isGlobalOn(connection, "gtid_strict_mode")) {
      context.add(
          Finding.warning(
              GTID_STRICT_MODE,
              "is OFF: the replica may silently keep transactions that the ACTIVE server"
                  + " lost in a crash",
              "gtid_strict_mode=ON"));
    }
    if (context.isMariaDb() && Rows.queryValue(connection, SHARED_DOMAIN_QUERY).equals("1")) {
      context.add(
          Finding.warning(
              CheckId.GTID_DOMAIN_ID,
              "is the same as on the source: with gtid_strict_mode, the first local write"
                  + " stops the SQL thread",
              "set a unique gtid_domain_id"));
    }
  }

  /**
   * Returns the option file line that disables semi-sync on an external replica, or an empty string
   * if it is already disabled.
   */
  static String disableAcksOptionLine(Connection connection) throws SQLException {
    boolean acknowledges = SemiSyncVariables.readReplicaEnabled(connection).orElse(false);
    return acknowledges ? SemiSyncVariables.read(connection).replicaPrefix() + "_enabled=OFF" : "";
  }
}
