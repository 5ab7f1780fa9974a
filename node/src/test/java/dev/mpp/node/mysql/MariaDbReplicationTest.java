package dev.mpp.node.mysql;

import dev.mpp.node.mysql.sql.ServerProcess;

/** With MariaDB. */
class MariaDbReplicationTest extends ReplicationContract {

  @Override
  void importFrom(ServerProcess source) throws Exception {
    source.run("SET GLOBAL gtid_domain_id = 7; FLUSH BINARY LOGS");
    String log = source.ask("SHOW MASTER STATUS");
    first.run(
        "RESET SLAVE ALL; CHANGE MASTER 'import' TO MASTER_HOST = '127.0.0.1', MASTER_PORT = "
            + source.address().port()
            + ", MASTER_USER = 'repl', MASTER_PASSWORD = 'repl', MASTER_USE_GTID = no,"
            + " MASTER_SSL = 0, MASTER_SSL_VERIFY_SERVER_CERT = 0, MASTER_LOG_FILE = '"
            + log
            + "', MASTER_LOG_POS = 4; START SLAVE 'import'");
  }
}
