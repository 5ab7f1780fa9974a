package dev.mpp.chaos.process;

import dev.mpp.servers.InstalledServer;
import java.util.Locale;

/** The SQL differences between MariaDB and MySQL that the lab needs. */
public enum LabFlavor {
  MARIADB,
  MYSQL;

  public static LabFlavor of(InstalledServer server) {
    return server.vendor() == InstalledServer.Vendor.MARIADB ? MARIADB : MYSQL;
  }

  /** Returns the lowercase name used in file names. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns the argument for this flavor. */
  public <T> T pick(T mariaDb, T mySql) {
    return this == MARIADB ? mariaDb : mySql;
  }

  /**
   * Translates replication statements, variables or column names from MariaDB's terminology to this
   * flavor's.
   */
  public String translate(String text) {
    String mySql = text.replace("CHANGE MASTER", "CHANGE REPLICATION SOURCE");
    mySql = mySql.replace("MASTER", "SOURCE").replace("master", "source");
    mySql = mySql.replace("SLAVE", "REPLICA").replace("Slave", "Replica");
    return pick(text, mySql.replace("slave", "replica"));
  }

  /** Returns the statement that configures GTID replication from a source. */
  public String changeSourceSql(String address, int port, String password) {
    String text =
        "CHANGE MASTER TO MASTER_HOST = '%s', MASTER_PORT = %d, MASTER_USER = 'repl',"
            + " MASTER_PASSWORD = '%s', MASTER_SSL = 0, MASTER_CONNECT_RETRY = 1, ";
    String mySql =
        "GET_SOURCE_PUBLIC_KEY = 1, SOURCE_AUTO_POSITION = 1, SOURCE_RETRY_COUNT = 86400";
    return translate(text).formatted(address, port, password)
        + pick("MASTER_USE_GTID = slave_pos", mySql);
  }

  /**
   * Returns the query for the semi-sync variable {@code master_status}, {@code master_clients} or
   * {@code slave_status}.
   */
  public String semiSyncStatusSql(String suffix) {
    return translate("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_" + suffix + "'");
  }

  /** Returns the query for the server's current GTID position. */
  public String positionSql() {
    return "SELECT @@global." + pick("gtid_binlog_pos", "gtid_executed");
  }

  /**
   * Returns the query for the server's full GTID state, which on MariaDB has an entry per domain
   * and server ID.
   */
  public String binlogStateSql() {
    return "SELECT @@global." + pick("gtid_binlog_state", "gtid_executed");
  }

  /**
   * Returns a query that yields 0 if the GTID position is reached within 0.3 s.
   *
   * @throws IllegalArgumentException if the position is malformed for this flavor
   */
  public String waitForPositionSql(String position) {
    if (!position.matches(pick("[0-9,-]*", "[0-9a-zA-Z_:,\\s-]*"))) {
      throw new IllegalArgumentException("not a position: " + position);
    }
    String wait = pick("MASTER_GTID_WAIT", "WAIT_FOR_EXECUTED_GTID_SET");
    return "SELECT " + wait + "('" + position + "', 0.3)";
  }
}
