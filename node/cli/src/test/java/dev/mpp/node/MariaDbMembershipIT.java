package dev.mpp.node;

import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.sql.ServerProcess;
import org.junit.jupiter.api.Tag;

/** Runs {@link MembershipContract} against MariaDB. */
@Tag("safety-deadline")
class MariaDbMembershipIT extends MembershipContract {
  @Override
  ServerProcess startServer(int id) throws Exception {
    return MariaDbProcess.start(id, "--ssl");
  }
}
