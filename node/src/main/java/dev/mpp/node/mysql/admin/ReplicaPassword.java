package dev.mpp.node.mysql.admin;

import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.Channel;
import dev.mpp.node.mysql.statements.Dialect;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;

/**
 * The password that a server itself sends to the one it follows. It is changed while its source
 * takes both, and only where nothing that was received can be lost by it: MariaDB throws its relay
 * log away when the source is configured anew, so that everything is applied first. Where that does
 * not come to an end the server is left as it was; MPP gives it the new password when its source
 * refuses the old one.
 */
public final class ReplicaPassword {
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private ReplicaPassword() {}

  /**
   * Gives it to a server that follows with this account.
   *
   * @param administrator may stop and start replication
   * @return what was done, as the end of a sentence that begins with the server
   */
  public static String update(ServerSession administrator, Credentials account) throws IOException {
    return administrator.ask(
        c -> administrator.mariaDb() ? mariaDb(c, account) : mySql(c, account));
  }

  /** With its applier running it keeps its relay log. */
  private static String mySql(Connection c, Credentials account) throws SQLException {
    Map<String, String> row = Channel.own(c, Dialect.of(false)).map(Channel::row).orElse(Map.of());
    if (!Rows.text(row, "Source_User").equals(account.user())) {
      return "follows nobody with this account";
    }
    if (!Rows.on(row, "Replica_SQL_Running")) {
      return "keeps the old password for its source, as its applier does not run";
    }
    boolean receives = !Rows.text(row, "Replica_IO_Running").equals("No");
    if (receives) {
      Rows.query(c, "STOP REPLICA IO_THREAD FOR CHANNEL ''");
    }
    try {
      Rows.query(
          c,
          "CHANGE REPLICATION SOURCE TO SOURCE_PASSWORD = ? FOR CHANNEL ''",
          account.password().get());
    } finally {
      if (receives) {
        Rows.query(c, "START REPLICA IO_THREAD FOR CHANNEL ''");
      }
    }
    return "has the new password for its source";
  }

  private static String mariaDb(Connection c, Credentials account) throws SQLException {
    Map<String, String> row = Rows.row(c, "SHOW SLAVE STATUS");
    if (!Rows.text(row, "Master_User").equals(account.user())) {
      return "follows nobody with this account";
    }
    if (!Rows.on(row, "Slave_SQL_Running") || !Rows.on(row, "Slave_IO_Running")) {
      return "keeps the old password for its source, as its replication does not run";
    }
    if (Rows.isSet(c, "general_log")) {
      return "keeps the old password for its source: general_log is ON and would have the new one";
    }
    Rows.query(c, "SET SESSION long_query_time = 31536000");
    Rows.query(c, "STOP SLAVE IO_THREAD");
    Map<String, String> stopped = Rows.row(c, "SHOW SLAVE STATUS");
    if (!Dialect.of(true)
        .applied(c, Rows.text(stopped, "Gtid_IO_Pos"), (double) PATIENCE.toSeconds())) {
      Rows.query(c, "START SLAVE IO_THREAD");
      return "keeps the old password for its source, as it did not apply all it had received within"
          + " "
          + PATIENCE.toSeconds()
          + " s";
    }
    Rows.query(c, "STOP SLAVE");
    try {
      Rows.query(c, "CHANGE MASTER TO MASTER_PASSWORD = ?", account.password().get());
    } finally {
      Rows.query(c, "START SLAVE");
    }
    return "has the new password for its source";
  }
}
