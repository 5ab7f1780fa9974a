package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.Opened;
import dev.mpp.Programs;
import dev.mpp.node.mysql.Eventually;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.Writers;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A service gets its second server while clients write to the first; then the first one dies. */
final class NewReplicaTest {
  private static final Duration LIMIT = Duration.ofSeconds(90);

  @TempDir private Path dir;
  @AutoClose private final Opened opened = new Opened();
  private final List<String> violations = new CopyOnWriteArrayList<>();
  private final String ports = LoopbackSites.yaml(LoopbackSites.freePorts());

  private static boolean writable(ServerProcess server) throws Exception {
    return server.ask("SELECT @@global.read_only").equals("0");
  }

  private void configure(String pool) throws Exception {
    Files.writeString(
        dir.resolve("mpp.yml"),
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
            mysql: {user: mpp, password-file: manager}
            replication: managed
            replication-account: {user: repl, password-file: repl, tls: false}
            sites: [{site: one, addresses: [192.0.2.1], pool: "name:p;%s"}]
        """
            .formatted(ports, pool));
  }

  @Test
  void itFollowsWithoutARestartAndTakesOver() throws Exception {
    ServerProcess first = opened.add(MariaDbProcess.start(71));
    ServerProcess second = opened.add(MariaDbProcess.start(72));

    Programs.secret(dir.resolve("manager"), ServerProcess.MANAGER.password().get());
    Programs.secret(dir.resolve("repl"), "repl");
    configure("primary:" + first.address());
    NodeProcess node =
        opened.add(
            LoopbackSites.inside(
                dir.resolve("mpp.yml"), Optional.empty(), MySqlServers::open, violations::add));
    Eventually.within(LIMIT, "the only server takes writes", () -> writable(first));

    try (Writers writers = new Writers(first, 4)) {
      configure("primary:%s;secondary:%s".formatted(first.address(), second.address()));
      node.reload("SIGHUP");
      Eventually.within(
          LIMIT, "it follows", () -> second.follows().equals(first.address().toString()));
      int before = writers.count();
      Eventually.within(LIMIT, "clients write on", () -> writers.count() > before + 100);
      writers.close();
      assertEquals(0, writers.failures(), "no client has noticed");
      Eventually.within(
          LIMIT, "it has every row", () -> writers.missingOn(second).equals(Set.of()));
    }
    first.kill();
    Eventually.within(LIMIT, "the new one takes writes", () -> writable(second));
    assertEquals(List.of(), violations);
  }
}
