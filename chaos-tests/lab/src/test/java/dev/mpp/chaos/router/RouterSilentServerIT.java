package dev.mpp.chaos.router;

import static dev.mpp.chaos.router.SqlClient.assertLosesConnection;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.CloseableStack;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.NamespaceNetwork;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.SqlScripts;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import dev.mpp.chaos.router.Endpoint.Driver;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drops all packets of the writer and of the only node, so that only TCP can tell the router that
 * the server is gone. With the kernel's defaults, the clients would wait for 15 minutes or 2 hours.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(300)
class RouterSilentServerIT {
  private static final String BLOCKED_QUERY = "SELECT COUNT(*) FROM notes";

  @TempDir private Path folder;
  @AutoClose private final CloseableStack resources = new CloseableStack();

  @Test
  void silentServerEndsTheWaitButSlowServerDoesNot() throws Exception {
    assumeTrue(HostRequirements.IS_ROOT, "creating network namespaces requires root");
    LabSite site = LabTopology.ofSites(1).sites().getFirst();
    NamespaceNetwork network =
        resources.add(NamespaceNetwork.build(Map.of(site.label(), site.address())));
    NetworkContext clients = network.namespace(NamespaceNetwork.CLIENTS);
    NetworkContext servers = network.namespace(site.label());
    List<String> addresses = List.of(site.address(), site.internalTarget());
    ScriptedService service =
        resources.add(new ScriptedService(folder, LabFlavor.MARIADB, servers, addresses, clients));
    DatabaseServer server = service.server();
    RouterUnderTest router = service.router();
    Connection blocker = resources.add(server.runInOpenSession("LOCK TABLES demo.notes WRITE"));
    Future<String> slow = start(connect(clients, router.reads(), false));
    List<Future<?>> waiting =
        List.of(
            startLosing(connect(clients, router.writes(), false)),
            startLosing(connect(clients, router.writes(), true)));
    Connection idle = connect(clients, router.writes(), false);
    String countQuery =
        "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO = '%s'"
            .formatted(BLOCKED_QUERY);
    await().until(() -> server.queryReturns(countQuery, "3"));

    long startNanos = System.nanoTime();
    SystemCommands.run(
        servers.wrapCommand(List.of("nft", "-f", "-")),
        """
        table inet silence {
          chain in { type filter hook input priority 0; ip daddr %1$s drop; }
          chain out { type filter hook output priority 0; ip saddr %1$s drop; }
        }
        """
            .formatted(site.address()));

    // Unacknowledged data suspends keepalives, so this request needs TCP_USER_TIMEOUT.
    startLosing(idle).get(2, TimeUnit.MINUTES);
    for (Future<?> client : waiting) {
      client.get(2, TimeUnit.MINUTES);
    }
    System.out.printf("the clients waited %.1f s%n", Waits.secondsSince(startNanos));
    assertFalse(slow.isDone(), "the query at the reachable address still waits");
    blocker.close();
    assertEquals("0", slow.get(30, TimeUnit.SECONDS));
  }

  private Connection connect(NetworkContext network, Endpoint endpoint, boolean tls) {
    return resources.add(
        network.runInside(
            () -> {
              try {
                return endpoint.connect(Driver.MYSQL, tls, "");
              } catch (SQLException e) {
                throw new IllegalStateException(e);
              }
            }));
  }

  private static Future<String> start(Connection connection) {
    var query =
        new FutureTask<>(() -> SqlScripts.queryValue(connection, BLOCKED_QUERY).orElseThrow());
    UncheckedIo.THREADS.execute(query);
    return query;
  }

  private static Future<?> startLosing(Connection connection) {
    return CompletableFuture.runAsync(
        () -> assertLosesConnection(() -> SqlScripts.run(connection, BLOCKED_QUERY)),
        UncheckedIo.THREADS);
  }
}
