package dev.mpp.view.status.verdict;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.view.status.evidence.ServiceEvidence;
import java.util.List;
import java.util.Optional;

/** Words the place of a server as a suffix for messages, such as " at site1 (db1)". */
final class LocationText {
  private LocationText() {}

  /** Names the site, and the host if the ACTIVE server is known or the site has only one server. */
  static String describe(ServiceEvidence evidence, SiteId site) {
    List<ServerView> servers = evidence.snapshot().lastKnownServers(site, evidence.name()).toList();
    Optional<ServerAddress> active =
        evidence
            .snapshot()
            .activeServer(evidence.name(), evidence.nowNanos())
            .map(StandbyReadiness.ActiveServer::server);
    return describe(
        site,
        active.isEmpty() && servers.size() == 1
            ? Optional.of(servers.getFirst().address())
            : active);
  }

  /** Names the site and, if known, the server's host. */
  static String describe(SiteId site, Optional<ServerAddress> server) {
    return " at " + site + server.map(address -> " (" + address.host() + ")").orElse("");
  }
}
