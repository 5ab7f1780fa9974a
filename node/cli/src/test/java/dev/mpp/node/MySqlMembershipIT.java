package dev.mpp.node;

import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.sql.ServerProcess;
import org.junit.jupiter.api.Tag;

/** Runs {@link MembershipContract} against MySQL. */
@Tag("safety-deadline")
class MySqlMembershipIT extends MembershipContract {
  @Override
  ServerProcess startServer(int id) throws Exception {
    ServerProcess server = MySqlProcess.start(id);
    // The test skips mpp server add, which would install this plugin on the new site's server.
    server.executeLocally("INSTALL PLUGIN auth_socket SONAME 'auth_socket.so'");
    return server;
  }
}
