package dev.mpp.node.mysql;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.server.PoolMembership;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the check that keeps {@code mpp server add} from overwriting a server that is in use. */
abstract class ServerInUseContract extends RealServerTestBase {
  @Test
  void refusesWritableServerAndServerWithClientsReplicasOrUnknownSource() throws Exception {
    ServerProcess server = startPrepared(1);
    ServerProcess replica = startPrepared(2);
    await("an idle read-only server is accepted", () -> describeUse(server).isEmpty());
    try (var _ = server.connectAsApp()) {
      assertContains(describeUse(server), "it has the client app@");
    }
    replica.configureSource(server);
    replica.executeInDialect("START SLAVE");
    await(
        "the replica is reported", () -> describeUse(server).contains("it has the replica repl@"));
    assertContains(describeUse(replica), "it replicates from " + server.address());
    await(
        "a source in the service is accepted",
        () -> describeUse(replica, server.address()).isEmpty());
    server.execute("SET GLOBAL read_only = 0");
    assertContains(describeUse(server), "it is writable");
  }

  private static String describeUse(ServerProcess server, ServerAddress... serviceServers) {
    try (ServerSession session = server.openAdminSession()) {
      new PoolMembership(session).requireUnused(MANAGER.user(), Set.of(serviceServers), false);
      return "";
    } catch (IOException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
