package dev.mpp.node.admin.copy;

import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.admin.server.RepairServers;
import dev.mpp.node.mysql.check.ApplicationTable;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Decides whether a copy uses the seed command of {@code mpp.yml}. Changes nothing. Blocks. */
record CopyMethodSelector(RepairServers servers, ReseedSupervisor supervisor) {

  /** Returns the options, without a default seed command if that could not make this copy. */
  ReseedOptions select(ReseedOptions options, ServerSession active) throws IOException {
    if (!options.isSeedCommandDefault() || options.seedCommand().isEmpty()) {
      return options;
    }
    Optional<String> obstacle = findObstacle(options, active);
    obstacle.ifPresent(reason -> supervisor.report("seed-command is not used, because " + reason));
    return obstacle.isEmpty() ? options : options.withSeedCommand(Optional.empty());
  }

  private Optional<String> findObstacle(ReseedOptions options, ServerSession active)
      throws IOException {
    if (!active.isMariaDb()) {
      return Optional.of("MySQL servers are copied with CLONE");
    }
    try (ServerSession donor =
        servers.privilegedSessions(options.donor().orElse(active.address())).open()) {
      try (ServerSession recipient = servers.privilegedSessions(servers.server()).open()) {
        if (!ServerReseeder.isSameSeries(recipient, donor)) {
          return Optional.of("the servers run different release series");
        }
      } catch (IOException e) {
        if (supervisor.findServerView(servers.server()).filter(ServerView::isSeeding).isEmpty()) {
          throw e;
        }
        return Optional.empty(); // Only the seed command can start the server again.
      }
      Map<String, String> engineByTable = new HashMap<>();
      for (ApplicationTable table : ApplicationTable.list(donor)) {
        if (table.storage() == ApplicationTable.Storage.DISK
            || (table.storage() == ApplicationTable.Storage.MEMORY
                && !options.allowsEmptyMemoryTables())) {
          engineByTable.put(table.quoted(), table.engine());
        }
      }
      return ReseedPlan.choose(true, engineByTable, Optional.empty(), true).method()
              == CopyMethod.PHYSICAL
          ? Optional.empty()
          : Optional.of("a physical copy would omit the rows of some tables");
    }
  }
}
