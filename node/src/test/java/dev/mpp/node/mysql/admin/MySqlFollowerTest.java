package dev.mpp.node.mysql.admin;

import dev.mpp.node.mysql.FollowerContract;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.WithMySql;
import dev.mpp.node.mysql.sql.ServerProcess;

/** With MySQL. */
@WithMySql
class MySqlFollowerTest extends FollowerContract {
  @Override
  protected ServerProcess server(int id) throws Exception {
    return MySqlProcess.start(id);
  }

  @Override
  protected ServerProcess warehouse(int id, String filter) throws Exception {
    return MySqlProcess.bare(id, filter, "--super-read-only=0");
  }
}
