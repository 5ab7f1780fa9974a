package dev.mpp.node;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/**
 * Takes a primary and its replica from observed to managed to released under continuous writes, and
 * kills and restarts every MPP process. No write may fail.
 */
class ObservedSitesIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(240);
  private static final String SERVICE = "mysql.eraser.test";

  private final List<String> failures = Collections.synchronizedList(new ArrayList<>());
  private final AtomicLong written = new AtomicLong();
  private volatile boolean stop;

  private CliResult mpp(String line, Object... values) {
    return cliAt("a").run("--timeout 30 " + line, values);
  }

  private Path writeConfig(ServerProcess a, ServerProcess b) throws Exception {
    return writeConfig(
        pairYaml(50, 100)
            + """
            services:
              - name: %s
                observe: true
                rpo: availability
                semi-sync: false
                poll: {interval: 500ms, timeout: 3s}
                hold-down: 5s
                mysql: {user: mpp, password-file: secret}
                sites:
                  - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s"}
                  - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:%s"}
            """
                .formatted(SERVICE, a.address(), b.address())
            + checkpointsYaml("a", "b"));
  }

  private void writeUntilStopped(ServerProcess server) {
    while (!stop) {
      try (Connection c = server.connectAsRoot();
          Statement s = c.createStatement()) {
        while (!stop) {
          s.execute("INSERT INTO app.t (v) VALUES (1)");
          written.incrementAndGet();
          Thread.sleep(20);
        }
      } catch (SQLException e) {
        failures.add(e.getErrorCode() + " " + e.getMessage());
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private void awaitWrites() throws Exception {
    long goal = written.get() + 50;
    awaitCondition(TIMEOUT, "writes go on: " + failures, () -> written.get() >= goal);
    assertEquals(List.of(), List.copyOf(failures));
  }

  @Test
  void noWriteFailsFromObserveThroughManageToRelease() throws Exception {
    ServerProcess primary = register(MariaDbProcess.start(71, "--ssl"));
    ServerProcess replica = register(MariaDbProcess.start(72, "--ssl"));
    primary.execute("SET GLOBAL read_only = 0");
    replica.configureSource(primary);
    replica.execute("START SLAVE");
    Thread writer = Thread.ofPlatform().daemon().start(() -> writeUntilStopped(primary));
    awaitWrites();

    Path file = writeConfig(primary, replica);
    replica.execute("SET GLOBAL event_scheduler = OFF");
    Process a = startNodeProcess("a", file);
    Process b = startNodeProcess("b", file);
    awaitCondition(
        TIMEOUT,
        "it watches",
        () ->
            mpp("status --all")
                .combinedOutput()
                .contains(primary.address() + " of a is the primary"));
    String status = mpp("status --all").combinedOutput();
    assertContains(status, ", OBSERVING");
    CliResult refused = mpp("service manage --dry-run").assertExit(1);
    assertContains(refused.combinedOutput(), replica.address().toString());
    awaitWrites();

    replica.execute("SET GLOBAL event_scheduler = ON");
    awaitCondition(
        TIMEOUT, "nothing is missing", () -> mpp("service manage --dry-run").exitCode() == 0);
    mpp("service manage %s --reason test", SERVICE).assertExit(0);
    awaitCondition(
        TIMEOUT,
        "a serves",
        () -> mpp("status --all").combinedOutput().contains("ACTIVE at a, serving"));
    awaitWrites();

    Path siteAConfig =
        Files.writeString(dir.resolve("a.yml"), "site: a\n" + Files.readString(file));
    String release = "service release --config %s --admin-password-file /dev/null --reason x";
    awaitCondition(
        TIMEOUT,
        "the release is accepted, once the lease store has confirmed the adoption",
        () -> mpp(release + " --keep-accounts", siteAConfig).exitCode() == 0);
    // A primary whose node is down stays armed, and stays writable in failsafe mode.
    primary.execute(
        "SET GLOBAL event_scheduler = OFF; SET SESSION sql_log_bin = 0;"
            + " INSERT INTO mpp.armed (id, semi_sync) VALUES (1, 'OFF 10000')");
    assertContains(mpp(release, siteAConfig).assertExit(1).combinedOutput(), "still armed");
    assertEquals("1", replica.queryValue("SELECT COUNT(*) FROM mpp.canary"));
    primary.execute("SET SESSION sql_log_bin = 0; DELETE FROM mpp.armed");
    mpp(release, siteAConfig).assertExit(0);
    assertEquals(0, mpp(release, siteAConfig).exitCode(), "again");
    awaitWrites();
    a.destroyForcibly().waitFor();
    b.destroyForcibly().waitFor();
    Process restartedA = startNodeProcess("a", file);
    Process restartedB = startNodeProcess("b", file);
    awaitCondition(
        TIMEOUT,
        "it watches again",
        () -> mpp("status --all").combinedOutput().contains("OBSERVING"));
    awaitWrites();
    assertTrue(restartedA.isAlive() && restartedB.isAlive());
    assertEquals("1", replica.queryValue("SELECT @@global.read_only"));
    assertEquals(primary.address().toString(), replica.runningSource());
    assertEquals(
        "0",
        primary.queryValue("SELECT COUNT(*) FROM mysql.user WHERE User IN ('mpp', 'mppfence')"));
    stop = true;
    writer.join();
    System.out.printf("observed, managed, released: %d writes, none failed%n", written.get());
  }
}
