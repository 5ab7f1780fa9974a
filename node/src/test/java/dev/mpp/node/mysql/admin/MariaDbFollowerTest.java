package dev.mpp.node.mysql.admin;

import dev.mpp.node.mysql.FollowerContract;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.sql.ServerProcess;

/** With MariaDB. The warehouse writes in the domain of its source, which is the harder case. */
class MariaDbFollowerTest extends FollowerContract {
  @Override
  protected ServerProcess server(int id) throws Exception {
    return MariaDbProcess.start(id);
  }

  @Override
  protected ServerProcess warehouse(int id, String filter) throws Exception {
    return MariaDbProcess.bare(id, filter, "--read-only=0", "--gtid-strict-mode=OFF");
  }
}
