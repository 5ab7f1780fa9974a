package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.WriteLoad;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Adds a second server to a service while clients write to the first, and then kills the first. */
@Tag("safety-deadline")
final class NewReplicaIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private final String ports = yaml(freePorts());

  private Path configure(String pool) throws Exception {
    return writeConfig(
        """
        deployment: shop
        site: one
        mode: solo
        data-dir: data
        sites:
          - name: one
            address: 127.0.0.1
            ports: %s
        services:
          - name: db.shop.test
            rpo: availability
            poll: {interval: 500ms, timeout: 2s}
            mysql: {user: mpp, password-file: secret}
            replication: managed
            replication-account: {user: repl, password-file: repl, tls: false}
            sites: [{site: one, addresses: [127.0.99.1], pool: "name:p;%s"}]
        """
            .formatted(ports, pool));
  }

  @Test
  void replicaAddedByReloadReplicatesAndTakesOver() throws Exception {
    ServerProcess first = register(MariaDbProcess.start(71));
    ServerProcess second = register(MariaDbProcess.start(72));

    Path file = configure("primary:" + first.address());
    NodeProcess node = startInProcess(file, Optional.empty(), MySqlServers::open, violations::add);
    resources.addFirst(node);
    awaitCondition(TIMEOUT, "the only server is writable", () -> isWritable(first));

    try (WriteLoad writers = WriteLoad.throttled(first, 4)) {
      configure("primary:%s;secondary:%s".formatted(first.address(), second.address()));
      node.reload("SIGHUP");
      awaitCondition(
          TIMEOUT, "it follows", () -> second.runningSource().equals(first.address().toString()));
      int before = writers.acknowledgedCount();
      awaitCondition(TIMEOUT, "clients write on", () -> writers.acknowledgedCount() > before + 100);
      writers.close();
      assertEquals(0, writers.failureCount(), "no client has noticed");
      awaitCondition(TIMEOUT, "it has every row", () -> writers.missingOn(second).equals(Set.of()));
    }
    first.kill();
    awaitCondition(TIMEOUT, "the new server is writable", () -> isWritable(second));
  }
}
