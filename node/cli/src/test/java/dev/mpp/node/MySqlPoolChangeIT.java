package dev.mpp.node;

import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.WithMySql;
import dev.mpp.node.mysql.sql.ServerProcess;

/** Runs {@link PoolChangeContract} against MySQL. */
@WithMySql
class MySqlPoolChangeIT extends PoolChangeContract {
  @Override
  ServerProcess startPrepared(int id) throws Exception {
    return MySqlProcess.start(id);
  }

  @Override
  ServerProcess startEmpty(int id) throws Exception {
    return MySqlProcess.startUnprepared(id);
  }
}
