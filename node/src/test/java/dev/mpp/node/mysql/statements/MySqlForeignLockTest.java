package dev.mpp.node.mysql.statements;

import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.WithMySql;
import dev.mpp.node.mysql.sql.ForeignLockContract;
import dev.mpp.node.mysql.sql.ServerProcess;

/** With MySQL. */
@WithMySql
class MySqlForeignLockTest extends ForeignLockContract {
  @Override
  protected ServerProcess start(int serverId) throws Exception {
    return MySqlProcess.start(serverId);
  }
}
