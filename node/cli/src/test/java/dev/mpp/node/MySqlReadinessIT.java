package dev.mpp.node;

import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.WithMySql;
import dev.mpp.node.mysql.sql.ServerProcess;

/** Runs {@link ReadinessContract} against MySQL. */
@WithMySql
class MySqlReadinessIT extends ReadinessContract {
  @Override
  ServerProcess startServer(int id, String... options) throws Exception {
    return MySqlProcess.start(id, options);
  }
}
