package dev.mpp.node;

import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.sql.ServerProcess;

/** Runs {@link PoolChangeContract} against MariaDB. */
class MariaDbPoolChangeIT extends PoolChangeContract {
  @Override
  ServerProcess startPrepared(int id) throws Exception {
    return MariaDbProcess.start(id);
  }

  @Override
  ServerProcess startEmpty(int id) throws Exception {
    return MariaDbProcess.startUnprepared(id);
  }
}
