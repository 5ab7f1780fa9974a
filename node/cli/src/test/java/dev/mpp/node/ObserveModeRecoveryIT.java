package dev.mpp.node;

import static dev.mpp.TextAssertions.assertContains;

import dev.mpp.cli.Main;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that {@code observe: true} can stay in the configuration after observe mode has ended. */
class ObserveModeRecoveryIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(120);

  @Test
  void staysManagedAfterRestartAndLossOfLeaseStore() throws Exception {
    ServerProcess server = register(MariaDbProcess.start(71, "--ssl"));
    server.execute("SET GLOBAL read_only = 0");
    Path file =
        writeConfig(
            commonYaml("solo")
                + "sites:\n"
                + siteYaml("a", "127.0.1.1", "")
                + """
       services:
         - name: db.example.com
           observe: true
           rpo: availability
           semi-sync: false
           poll: {interval: 500ms, timeout: 3s}
           hold-down: 5s
           mysql: {user: mpp, password-file: secret}
           sites: [{site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s"}]
       """
                    .formatted(server.address())
                + checkpointsYaml("a"));
    Process node = startNodeProcess("a", file);
    awaitStatus("OBSERVING");
    awaitCondition(
        TIMEOUT,
        "observe mode ends",
        () -> cliAt("a").run("service manage --reason test").exitCode() == 0);
    awaitManaged(server);

    node.destroy(); // SIGTERM is a planned restart, in which the next process inherits the lease.
    node.waitFor();
    node = startNodeProcess(Main.class, "a", file, List.of());
    awaitManaged(server);

    node.destroyForcibly().waitFor();
    Files.move(dir.resolve("data/a/lease-store"), dir.resolve("lost-lease-store"));
    node = startNodeProcess("a", file);
    awaitManaged(server);

    node.destroyForcibly().waitFor();
    Files.move(dir.resolve("data/a"), dir.resolve("lost-data"));
    Process refused = startNodeProcess("a", file);
    awaitCondition(TIMEOUT, "the start is refused", () -> !refused.isAlive());
    assertContains(readLog("a"), "--bootstrap --manage");
    startNodeProcess(Main.class, "a", file, List.of("--bootstrap", "--manage"));
    awaitManaged(server);
  }

  private void awaitManaged(ServerProcess server) throws Exception {
    awaitStatus("ACTIVE at a, serving");
    awaitCondition(TIMEOUT, "the server is writable", () -> isWritable(server));
  }

  private void awaitStatus(String text) throws Exception {
    awaitCondition(
        TIMEOUT, text, () -> cliAt("a").run("status --all").combinedOutput().contains(text));
  }
}
