package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.sql.Finding;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.Channel;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.SemiSyncNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** All that is asked of the settings and the replication of a follower outside of the pools. */
final class FollowerCheck {
  private static final String SHARED_DOMAIN =
      "SELECT @@global.log_bin AND @@global.gtid_strict_mode AND NOT @@global.read_only AND"
          + " CONCAT(',', @@global.gtid_slave_pos) LIKE CONCAT('%,', @@global.gtid_domain_id, '-%')";

  private FollowerCheck() {}

  /** The line that belongs into its own file; empty when it acknowledges nothing. */
  static String silence(Connection c) throws SQLException {
    return SemiSyncNames.acknowledges(c).orElse(false)
        ? SemiSyncNames.read(c).replica() + "_enabled=OFF"
        : "";
  }

  static List<Finding> of(Connection c, Dialect d) throws SQLException {
    List<Finding> findings = new ArrayList<>();
    String line = silence(c);
    findings.add(
        line.isEmpty()
            ? Finding.of("OK ACKNOWLEDGES | it acknowledges nothing")
            : Finding.of(
                "ERROR ACKNOWLEDGES | after each of its starts it confirms commits, until MPP"
                    + " switches that off; a failover may lose those | %s in the configuration",
                line));
    Channel own = Channel.own(c, d).filter(Channel::byGtid).orElse(null);
    findings.add(
        own == null
            ? Finding.of(
                "ERROR SOURCE | its default channel has no source by GTID, and MPP only changes one"
                    + " that is there | have it follow the ACTIVE server once, with %s",
                d.either("MASTER_USE_GTID=slave_pos", "SOURCE_AUTO_POSITION=1"))
            : own.applies()
                ? Finding.of("OK SOURCE | it follows %s by GTID", own.source())
                : Finding.of(
                    "WARNING REPLICATION | its applier does not run, and MPP leaves it so%s | %s",
                    own.error().isEmpty() ? "" : ": " + own.error(),
                    d.either("START SLAVE", "START REPLICA")));
    if (d.mariaDb() && Rows.value(c, SHARED_DOMAIN).equals("1")) {
      findings.add(
          Finding.of(
              "WARNING GTID_DOMAIN_ID | is that of its source: under gtid_strict_mode the first"
                  + " write of its own stops its applier | a gtid_domain_id of its own"));
    }
    return findings;
  }
}
