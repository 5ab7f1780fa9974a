package dev.mpp.node.replica;

import dev.mpp.core.model.RemoteRejoinUser;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.server.RepairServers;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.time.Duration;

/**
 * Logs in for automatic rejoin: as the configured user at this node's own site, and as the {@link
 * RemoteRejoinUser} at the other sites.
 *
 * @param localServer a server of this node's own site
 */
record RejoinConnector(ServiceConfig service, ServerAddress localServer)
    implements RepairServers.Connector {
  @Override
  public ServerSession open(ServerAddress server, Credentials configured, Duration timeout)
      throws IOException {
    Credentials login = isAtOwnSite(server) ? configured : configured.forRemoteRejoin();
    return ServerSession.openProtected(server, login, timeout);
  }

  private boolean isAtOwnSite(ServerAddress server) {
    return service.sites().stream()
        .anyMatch(site -> site.servers().contains(localServer) && site.servers().contains(server));
  }
}
