package dev.mpp.node;

import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.sql.ServerProcess;
import org.junit.jupiter.api.Tag;

/** Runs {@link MembershipContract} against MySQL. */
@Tag("nightly")
@Tag("safety-deadline")
class MySqlMembershipIT extends MembershipContract {
  @Override
  ServerProcess startServer(int id) throws Exception {
    return MySqlProcess.start(id);
  }
}
