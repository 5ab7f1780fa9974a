package dev.mpp.node;

import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.WithMySql;
import dev.mpp.node.mysql.sql.ServerProcess;

/** Runs {@link SmokeContract} against MySQL, which {@link SmokeIT} uses only without MariaDB. */
@WithMySql
class MySqlSmokeIT extends SmokeContract {
  @Override
  ServerProcess startServer(int id) throws Exception {
    return MySqlProcess.start(id);
  }
}
