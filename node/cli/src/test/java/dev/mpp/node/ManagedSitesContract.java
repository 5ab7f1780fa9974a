package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests managed replication on two sites with two initially unconfigured servers each, through a
 * switchover between the sites and a failover within one.
 */
@Tag("safety-deadline")
abstract class ManagedSitesContract extends LoopbackSitesTestBase {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(180);
  private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(90);
  private static final String SERVICE = "mysql.eraser.test";

  private final List<ServerProcess> servers = new ArrayList<>();
  private int nextRowId = 1000;

  abstract ServerProcess startServer(int id) throws Exception;

  private ServerProcess addServer(int id) throws Exception {
    servers.add(register(startServer(id)));
    return servers.getLast();
  }

  private Path writeConfig() throws Exception {
    ServerProcess.trustServers(dir, servers.stream().map(ServerProcess::address).toList());
    return writeConfig(
        pairYaml(100, 50)
            + """
            services:
              - name: %s
                rpo: availability
                poll: {interval: 500ms, timeout: 2s}
                heartbeat: {interval: 0ms}
                hold-down: 5s
                mysql: {user: mpp, password-file: secret}
                replication-account: {user: repl, password-file: repl}
                sites:
                  - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s;secondary:%s"}
                  - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:%s;secondary:%s"}
            """
                .formatted(
                    SERVICE,
                    servers.get(0).address(),
                    servers.get(1).address(),
                    servers.get(2).address(),
                    servers.get(3).address())
            + checkpointsYaml("a", "b"));
  }

  private void awaitReplicationSource(
      String description, ServerProcess server, ServerProcess source) throws Exception {
    awaitCondition(
        CHANGE_TIMEOUT,
        () ->
            "%s: %s%s follows %s, not %s"
                .formatted(
                    description,
                    describeServers(),
                    server.address(),
                    server.runningSource(),
                    source.address()),
        () -> server.runningSource().equals(source.address().toString()));
  }

  private static boolean isReplicationChain(
      ServerProcess source, ServerProcess first, ServerProcess second) {
    return first.runningSource().equals(source.address().toString())
        && second.runningSource().equals(first.address().toString());
  }

  private String describeServers() {
    return servers.stream().map(s -> s.address() + (isWritable(s) ? " (ACTIVE) " : " ")).toList()
        + " ";
  }

  private void assertWriteReplicates(ServerProcess active, List<ServerProcess> others)
      throws Exception {
    int id = nextRowId++;
    active.execute("INSERT INTO app.locks VALUES (" + id + ", 1)");
    for (ServerProcess s : others) {
      awaitCondition(
          CHANGE_TIMEOUT,
          () ->
              "a row of "
                  + active.address()
                  + " arrives at "
                  + s.address()
                  + " "
                  + describeServers(),
          () -> queryReturns(s, "SELECT COUNT(*) FROM app.locks WHERE id = " + id, "1"));
    }
  }

  @Test
  void reconfiguresReplicationAfterSwitchoverAndLocalFailover() throws Exception {
    ServerProcess a1 = addServer(61);
    ServerProcess a2 = addServer(62);
    ServerProcess b1 = addServer(63);
    ServerProcess b2 = addServer(64);
    Path file = writeConfig();
    for (String site : List.of("a", "b")) {
      resources.addFirst(
          startInProcess(file, Optional.of(site), MySqlServers::open, violations::add));
    }
    awaitCondition(START_TIMEOUT, "a site serves", () -> isWritable(a1) || isWritable(b1));

    if (isWritable(b1)) {
      awaitReplicationSource("at first", a1, b1);
      switchover("b", "a");
      awaitCondition(CHANGE_TIMEOUT, "a serves", () -> isWritable(a1));
    }
    awaitReplicationSource("at first", a2, a1);
    awaitReplicationSource("at first", b1, a1);
    awaitReplicationSource("at first", b2, b1);
    assertWriteReplicates(a1, List.of(a2, b1, b2));

    switchover("a", "b");
    awaitCondition(CHANGE_TIMEOUT, "b serves", () -> isWritable(b1));
    awaitReplicationSource("after the switchover", b2, b1);
    awaitReplicationSource("after the switchover", a1, b1);
    awaitReplicationSource("after the switchover", a2, a1);
    assertWriteReplicates(b1, List.of(a1, a2, b2));

    b1.kill();
    long killedAtNanos = System.nanoTime();
    awaitCondition(CHANGE_TIMEOUT, "the other server of b serves", () -> isWritable(b2));
    // Either server of site a may head the chain, because a server whose semi-sync assignment
    // failed is skipped.
    awaitCondition(
        CHANGE_TIMEOUT,
        () ->
            "one server of a follows b2, and the other that one: "
                + describeServers()
                + a1.runningSource()
                + " "
                + a2.runningSource(),
        () -> isReplicationChain(b2, a1, a2) || isReplicationChain(b2, a2, a1));
    System.out.printf(
        "in-site failover: the other site follows %.1f s after the kill%n",
        (System.nanoTime() - killedAtNanos) / 1e9);
    assertWriteReplicates(b2, List.of(a1, a2));

    b1.restart();
    awaitReplicationSource("come back", b1, b2);
    assertWriteReplicates(b2, List.of(a1, a2, b1));
    awaitCondition(
        CHANGE_TIMEOUT,
        "the status has one server of a behind the other",
        () -> {
          CliResult status = cliAt("a").run("status --all");
          // The status command exits with 1 while the service is degraded.
          assertTrue(status.exitCode() == 0 || status.exitCode() == 1, status::toString);
          return status
              .out()
              .contains("replicates from " + (isReplicationChain(b2, a1, a2) ? a1 : a2).address());
        });
  }

  private void switchover(String from, String to) throws Exception {
    String command = "switchover " + SERVICE + " --to " + to;
    awaitCondition(
        CHANGE_TIMEOUT,
        command + " could begin",
        () -> cliAt(from).run(command + " --dry-run").exitCode() == 0);
    cliAt(from).run(command + " --reason test").assertExit(0);
  }

  private void awaitCondition(
      Duration timeout, Supplier<String> description, Callable<Boolean> condition)
      throws Exception {
    try {
      Awaitility.await("").atMost(timeout).until(condition);
    } catch (AssertionError | ConditionTimeoutException e) {
      awaitCondition(Duration.ZERO, description.get(), () -> false); // fails with the servers' logs
    }
  }
}
