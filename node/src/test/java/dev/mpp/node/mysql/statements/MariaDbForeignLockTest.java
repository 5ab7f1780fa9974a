package dev.mpp.node.mysql.statements;

import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.sql.ForeignLockContract;
import dev.mpp.node.mysql.sql.ServerProcess;

/** With MariaDB. */
class MariaDbForeignLockTest extends ForeignLockContract {
  @Override
  protected ServerProcess start(int serverId) throws Exception {
    return MariaDbProcess.start(serverId);
  }
}
