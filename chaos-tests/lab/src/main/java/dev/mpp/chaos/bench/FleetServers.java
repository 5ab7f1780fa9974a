package dev.mpp.chaos.bench;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.servers.InstalledServer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Pairs of real MariaDB servers, with one server of each pair at each data site. All servers are
 * copies of one prepared server, which is much faster than initializing each. Not thread-safe.
 */
final class FleetServers {
  private final int pairs;
  private final Map<LabSite, List<DatabaseServer>> servers = new HashMap<>();

  /**
   * @param pairs the number of pairs; 0 if the servers are simulated
   */
  FleetServers(int pairs) {
    this.pairs = pairs;
  }

  /**
   * Starts the servers read-only, with replication configured but stopped. Closing the lab kills
   * them.
   */
  void start(Lab lab) {
    if (pairs == 0) {
      return;
    }
    lab.console().log("starting " + 2 * pairs + " servers");
    InstalledServer installed = HostRequirements.findServer(Optional.empty());
    DatabaseServer template = define(lab, lab.dataSites().getFirst(), pairs, installed);
    template.initialize();
    for (LabSite site : lab.dataSites()) {
      servers.put(
          site,
          IntStream.range(0, pairs)
              .mapToObj(index -> define(lab, site, index, installed))
              .toList());
      at(site).parallelStream()
          .forEach(
              server -> {
                template.copyTo(server);
                server.writeOptionFile();
                server.start();
                server.configureSource(lab.peer(site).address());
              });
    }
  }

  /**
   * Returns the site's servers in the order of the services; empty for a witness or simulated
   * servers.
   */
  List<DatabaseServer> at(LabSite site) {
    return servers.getOrDefault(site, List.of());
  }

  private static DatabaseServer define(
      Lab lab, LabSite site, int index, InstalledServer installed) {
    LabHost siteHost = lab.hostOf(site);
    String name = "server" + index;
    LabHost host =
        new LabHost(
            site + " " + name, siteHost.folder().resolve(name), site.address(), siteHost.network());
    DatabaseServer server =
        new DatabaseServer(
            new LabDirectory(lab.folder()),
            host,
            lab.peer(site).address(),
            lab.topology().serverPort(index),
            site.serverId(),
            installed);
    lab.<AutoCloseable>closeWithLab(server::kill);
    return server;
  }
}
