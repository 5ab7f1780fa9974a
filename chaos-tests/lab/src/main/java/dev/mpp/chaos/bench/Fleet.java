package dev.mpp.chaos.bench;

import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.client.NameServerClient;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.ScrapedMetrics;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.SqlScripts;
import dev.mpp.chaos.process.Waits;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * A running lab with many services. Observes the services as a client does, and measures their
 * recovery from a site loss.
 */
record Fleet(Lab lab, FleetServers servers) {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(20);

  /**
   * The result of a site loss.
   *
   * @param failovers the number of services that were ACTIVE at the lost site
   * @param elapsed the time from the loss until the last of those services was writable
   */
  record Recovery(int failovers, Duration elapsed) {}

  /** Waits until every service has an ACTIVE server and a standby that can take over. */
  void awaitReady() {
    int services = lab.topology().serviceCount();
    Predicate<ScrapedMetrics> ready =
        metrics ->
            (int) metrics.sum("mpp_service_serving") == services
                && metrics.sum("mpp_pool_eligible") + metrics.sum("mpp_service_holding")
                    >= services;
    IntPredicate published =
        index -> lab.dataSites().stream().anyMatch(site -> resolvesTo(site, index));
    // Ask DNS first, because scraping metrics would slow down the starting nodes.
    BooleanSupplier allReady =
        () ->
            IntStream.range(0, services).allMatch(published)
                && lab.dataSites().stream().allMatch(site -> lab.metricsMatch(site, ready));
    if (!Waits.await(TIMEOUT, Duration.ofMillis(500 + 10L * services), allReady)) {
      throw new LabException(
          "not every service was ready within " + TIMEOUT.toMinutes() + " minutes", lab.describe());
    }
  }

  /** Returns the site with the most ACTIVE servers. */
  LabSite busiestSite() {
    return Collections.max(
        lab.dataSites(), Comparator.comparingInt(site -> servicesActiveAt(site).size()));
  }

  /**
   * Drops all packets of a site, kills its processes, and waits until the other site's name server
   * answers with the new address for every service. Real servers must also commit a write.
   *
   * @throws LabException if a service does not recover, or lacks a commit that was acknowledged
   *     before the loss
   */
  Recovery loseSite(LabSite lost) {
    LabSite survivor = lab.peer(lost);
    List<Integer> affected = servicesActiveAt(lost);
    affected.forEach(index -> awaitWritable(lost, index));
    lab.console().log("losing %s with %d ACTIVE servers".formatted(lost, affected.size()));
    // The frozen node cannot react while the links are cut one after another.
    lab.node(lost).running().orElseThrow().freeze();
    long startNanos = System.nanoTime();
    lab.isolate(lost);
    lab.node(lost).kill();
    servers.at(lost).forEach(DatabaseServer::kill);
    affected.forEach(index -> awaitWritable(survivor, index));
    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    if (!servers.at(survivor).isEmpty()) {
      String query = "SELECT COUNT(*) > 0 FROM demo.notes WHERE note = '" + lost + "'";
      for (int index : affected) {
        if (!servers.at(survivor).get(index).queryReturns(query, "1")) {
          throw new LabException(
              lab.topology().serviceName(index) + " lost an acknowledged commit");
        }
      }
    }
    return new Recovery(affected.size(), elapsed);
  }

  private List<Integer> servicesActiveAt(LabSite site) {
    return IntStream.range(0, lab.topology().serviceCount())
        .filter(index -> resolvesTo(site, index))
        .boxed()
        .toList();
  }

  private void awaitWritable(LabSite site, int index) {
    BooleanSupplier writable =
        () -> resolvesTo(site, index) && (servers.at(site).isEmpty() || tryCommit(site, index));
    if (!Waits.await(TIMEOUT, RETRY_INTERVAL, writable)) {
      throw new LabException(
          lab.topology().serviceName(index) + " did not become writable at " + site,
          lab.describe());
    }
  }

  private boolean resolvesTo(LabSite site, int index) {
    var nameServer =
        new NameServerClient(site.address(), lab.topology().ports().dns(), Duration.ofSeconds(2));
    return nameServer
        .lookUp(lab.topology().serviceName(index))
        .ip()
        .equals(Optional.of(site.address()));
  }

  /** Inserts a row with the site's name, using the application's account. */
  private boolean tryCommit(LabSite site, int index) {
    var login =
        ClientLogin.app(
            lab.topology().serverPort(index), servers.at(site).get(index).secret("app"));
    try (Connection connection = login.open(site.address())) {
      SqlScripts.run(connection, "INSERT INTO notes (note) VALUES ('" + site + "')");
      return true;
    } catch (SQLException e) {
      return false;
    }
  }
}
