package dev.mpp.chaos.process;

import dev.mpp.servers.InstalledServer;
import java.util.Locale;

/** What MariaDB and MySQL are told and asked differently. */
public enum Family {
  MARIADB,
  MYSQL;

  public static Family of(InstalledServer server) {
    return server.maker() == InstalledServer.Maker.MARIADB ? MARIADB : MYSQL;
  }

  /** In the names of its files. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** The first one for MariaDB, the second one for MySQL. */
  public <T> T pick(T mariaDb, T mySql) {
    return this == MARIADB ? mariaDb : mySql;
  }

  /** Statements, variables or columns of replication, as MariaDB has them, in its own words. */
  public String spell(String text) {
    String mySql = text.replace("CHANGE MASTER", "CHANGE REPLICATION SOURCE");
    mySql = mySql.replace("MASTER", "SOURCE").replace("master", "source");
    mySql = mySql.replace("SLAVE", "REPLICA").replace("Slave", "Replica");
    return pick(text, mySql.replace("slave", "replica"));
  }

  /** Follows a server by GTID from now on. */
  public String follow(String address, int port, String password) {
    String text =
        "CHANGE MASTER TO MASTER_HOST = '%s', MASTER_PORT = %d, MASTER_USER = 'repl',"
            + " MASTER_PASSWORD = '%s', MASTER_SSL = 0, MASTER_CONNECT_RETRY = 1, ";
    String mySql =
        "GET_SOURCE_PUBLIC_KEY = 1, SOURCE_AUTO_POSITION = 1, SOURCE_RETRY_COUNT = 86400";
    return spell(text).formatted(address, port, password)
        + pick("MASTER_USE_GTID = slave_pos", mySql);
  }

  /** Asks for {@code master_status}, {@code master_clients} or {@code slave_status}. */
  public String semiSync(String what) {
    return spell("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_" + what + "'");
  }

  public String position() {
    return "SELECT @@global." + pick("gtid_binlog_pos", "gtid_executed");
  }

  public String binlogState() {
    return "SELECT @@global." + pick("gtid_binlog_state", "gtid_executed");
  }

  /**
   * Answers 0 when everything up to the position is executed within 0.3 s.
   *
   * @param position of a server of this family
   * @throws IllegalArgumentException when it does not look like one
   */
  public String reached(String position) {
    if (!position.matches(pick("[0-9,-]*", "[0-9a-zA-Z_:,\\s-]*"))) {
      throw new IllegalArgumentException("not a position: " + position);
    }
    String wait = pick("MASTER_GTID_WAIT", "WAIT_FOR_EXECUTED_GTID_SET");
    return "SELECT " + wait + "('" + position + "', 0.3)";
  }
}
