package dev.mpp.node;

import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.WithMySql;
import dev.mpp.node.mysql.sql.ServerProcess;
import org.junit.jupiter.api.Test;

/**
 * Runs {@link FormerActiveContract} against MySQL, which merges diverged histories without an
 * error.
 */
@WithMySql
class MySqlFormerActiveIT extends FormerActiveContract {
  @Override
  ServerProcess startServer(int serverId) throws Exception {
    return MySqlProcess.start(serverId);
  }

  @Override
  @Test
  void detectsErrantTransactionsDuringReconnect() throws Exception {
    super.detectsErrantTransactionsDuringReconnect();
  }

  @Override
  @Test
  void detectsErrantTransactionsAfterCleanRejoin() throws Exception {
    super.detectsErrantTransactionsAfterCleanRejoin();
  }

  @Override
  String bypassReadOnly(String sql) {
    return "DO GET_LOCK('mpp_lease', 1); SET GLOBAL super_read_only = 0; "
        + sql
        + "; SET GLOBAL super_read_only = 1";
  }
}
