package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.cli.CliResult;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Replaces, adds and removes nodes while the other nodes and their servers keep running. */
abstract class MembershipContract extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String SERVICE = "mysql.eraser.test";
  private final Map<String, String> sites = new LinkedHashMap<>();
  private final Map<String, ServerProcess> servers = new LinkedHashMap<>();
  private final Map<String, NodeProcess> nodes = new LinkedHashMap<>();
  private String nameServerAddress = "127.0.2.1";
  private int rows;

  abstract ServerProcess startServer(int id) throws Exception;

  @Test
  void changesNodesWithoutRestartingTheOthers() throws Exception {
    servers.put("a", register(startServer(71)));
    servers.put("b", register(startServer(72)));
    for (ServerProcess server : servers.values()) {
      try (var session =
          ServerSession.openProtected(server.address(), ServerProcess.ROOT, TIMEOUT)) {
        session.runMaintenance(
            List.of(
                "SET sql_log_bin = 0",
                "RENAME USER mpp@'%' TO mpp@'127.0.0.1'",
                "CREATE USER mpp@'127.0.2.1'",
                "CREATE USER mpp_rejoin@'127.0.2.1' IDENTIFIED BY "
                    + SqlQuoting.literal(ServerProcess.MANAGER.password().get())));
      }
    }
    TestProcesses.writeSecret(dir.resolve("root"), "");
    sites.put("a", siteYaml("a", "127.0.1.1", ", priority: 200"));
    sites.put("b", siteYaml("b", "127.0.2.1", ""));
    sites.put("w", siteYaml("w", "127.0.3.1", ", witness: true"));
    distributeConfig();
    for (String site : sites.keySet()) {
      startNode(site, NodeProcess.StartMode.BOOTSTRAP);
    }
    awaitCondition(TIMEOUT, "a is ACTIVE", () -> isWritable(servers.get("a")));
    awaitSwitchoverReady("b");

    // A fence would kill this session.
    try (Connection session = servers.get("a").connectAsRoot()) {
      replaceStandbyNode();
      replaceRolledBackNode();
      addSite();
      assertTrue(session.isValid(30));
    }
    switchOver("b");
    // Site c is briefly not ready while MPP points its server at the new ACTIVE server.
    awaitCondition(
        TIMEOUT,
        "c replicates from b",
        () -> servers.get("c").runningSource().equals(servers.get("b").address().toString()));
    switchOver("c");
    removeSite();
  }

  private void replaceStandbyNode() throws Exception {
    member("replace b").assertExit(1).assertErrContains("not created with --join");
    sites.put("b", sites.get("b").replace("127.0.2.1", "127.0.2.2"));
    writeSiteConfig("a");
    member("replace b").assertExit(1).assertErrContains("still running at 127.0.2.1");
    nodes.get("b").close();
    awaitCondition(
        TIMEOUT,
        "the old name server is reported",
        () -> member("replace b").err().contains("dns.name-servers still lists"));
    nameServerAddress = "127.0.2.2";
    writeSiteConfig("a");
    member("replace b").assertExit(1).assertErrContains("w has a different mpp.yml");
    distributeConfig();
    member("replace b --admin nobody").assertErrContains("Check --admin");
    assertRefusesMistypedPassword();
    member("replace b --dry-run")
        .assertExit(0)
        .assertOutContains("drop MPP's account for 127.0.2.1");
    assertAccountHosts("mpp", "127.0.0.1,127.0.2.1");
    cliAt("a").run("node list").assertOutOmits("127.0.2.2");

    member("replace b --wait 1").assertExit(1).assertErrContains("with --join");
    Files.move(dir.resolve("data-b"), dir.resolve("lost-disk"));
    moveNode("b", "127.0.2.2");
    startNode("b", NodeProcess.StartMode.JOIN);
    member("replace b --wait 40").assertExit(0).assertOutContains("ns.eraser.test. A 127.0.2.2");
    member("replace b --wait 40").assertExit(0).assertOutContains("already votes");
    assertAccountHosts("mpp", "127.0.0.1");
    assertAccountHosts("mpp_rejoin", "127.0.0.0/255.0.0.0");
  }

  /** The running nodes do not need the replication password meanwhile. */
  private void assertRefusesMistypedPassword() throws IOException {
    Path file = dir.resolve("repl");
    String password = Files.readString(file);
    Files.writeString(file, "mistyped");
    CliResult result = member("replace b --wait 1");
    Files.writeString(file, password);
    result
        .assertExit(2)
        .unwrapped()
        .assertErrContains("has another password", "nothing was changed");
  }

  private void replaceRolledBackNode() throws Exception {
    Path leaseStore = dir.resolve("data-b").resolve("lease-store");
    Path backup = dir.resolve("backup");
    nodes.get("b").close();
    assertEquals(
        0,
        new ProcessBuilder("cp", "-a", leaseStore.toString(), backup.toString()).start().waitFor());
    startNode("b", NodeProcess.StartMode.EXISTING_MEMBER);
    awaitSwitchoverReady("b");
    nodes.get("b").close();
    Files.move(leaseStore, dir.resolve("overwritten"));
    Files.move(backup, leaseStore);
    startNode("b", NodeProcess.StartMode.EXISTING_MEMBER);

    for (String site : List.of("a", "b")) {
      Awaitility.await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(500))
          .untilAsserted(
              () ->
                  cliAt(site)
                      .run("status")
                      .unwrapped()
                      .assertOutContains("data-rolled-back", "--join", "mpp node replace b"));
    }
    member("replace b --wait 1").assertExit(1).assertErrContains("--join");
    nodes.get("b").close();
    Files.move(leaseStore, dir.resolve("rolled-back"));
    startNode("b", NodeProcess.StartMode.JOIN);
    member("replace b --wait 40").assertExit(0).assertOutContains("now votes with its new storage");
  }

  private void addSite() throws Exception {
    servers.put("c", register(startServer(73)));
    sites.put("c", siteYaml("c", "127.0.4.1", ""));
    distributeConfig();
    startNode("c", NodeProcess.StartMode.JOIN);
    member("add c --wait 40").assertExit(0).assertOutContains("voting nodes: a, b, c, w");
    member("add c --wait 40").assertExit(0).assertOutContains("already votes");
  }

  private void removeSite() throws Exception {
    member("remove c").assertExit(1).assertErrContains("still in mpp.yml");
    sites.remove("c");
    ServerProcess removed = servers.remove("c");
    distributeConfig();
    member("remove c").assertExit(1).assertErrContains("holds the lease");
    cliAt("a")
        .run("reload --dry-run")
        .assertExit(1)
        .unwrapped()
        .assertOutContains("c cannot be removed");
    // A dry run can pass just before MPP stops the replica to repoint it.
    awaitCondition(
        TIMEOUT,
        "a replicates from the ACTIVE server",
        () -> servers.get("a").runningSource().equals(removed.address().toString()));
    switchOver("a");
    cliAt("a").run("site drain c --reason test").assertExit(0);
    awaitCommand("reload --dry-run");
    nodes.get("c").close();
    assertFalse(isWritable(removed));
    awaitCondition(TIMEOUT, "c can be removed", () -> member("remove c --dry-run").exitCode() == 0);
    member("remove c --wait 40").assertExit(0).assertOutContains("voting nodes: a, b, w");
    member("remove c").assertExit(0).assertOutContains("is not a voting node");
    cliAt("a").run("config diff").assertExit(0);
    cliAt("a").run("status --all").assertOutOmits("restart pending", "lists the voting nodes");
    switchOver("b");
  }

  private void assertAccountHosts(String user, String expected) throws Exception {
    for (ServerProcess server : servers.values()) {
      assertEquals(
          expected,
          server.queryValue(
              "SELECT GROUP_CONCAT(Host ORDER BY Host) FROM mysql.user WHERE User = '%s'"
                  .formatted(user)));
    }
  }

  private void awaitCommand(String command) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> cliAt("a").run(command).assertExit(0));
  }

  private void awaitSwitchoverReady(String site) {
    awaitCommand("switchover " + SERVICE + " --dry-run --to " + site);
  }

  private void switchOver(String site) throws Exception {
    awaitSwitchoverReady(site);
    cliAt("a").run("switchover " + SERVICE + " --reason test --to " + site).assertExit(0);
    ServerProcess active = servers.get(site);
    active.execute("INSERT INTO app.locks VALUES (" + (1000 + rows++) + ", 1)");
    assertEquals(
        String.valueOf(rows), active.queryValue("SELECT COUNT(*) FROM app.locks WHERE id >= 1000"));
  }

  private CliResult member(String arguments) {
    return cliAt("a")
        .run(
            "node " + arguments + " --reason test --config %s --admin-password-file %s",
            dir.resolve("a.yml"),
            dir.resolve("root"));
  }

  private void startNode(String site, NodeProcess.StartMode mode) throws Exception {
    nodes.put(
        site,
        startInProcess(
            dir.resolve(site + ".yml"),
            Optional.empty(),
            MySqlServers::open,
            violations::add,
            mode));
    resources.addFirst(nodes.get(site));
  }

  private void distributeConfig() throws IOException {
    ServerProcess.trustServers(dir, servers.values().stream().map(ServerProcess::address).toList());
    for (String site : sites.keySet()) {
      writeSiteConfig(site);
    }
  }

  private void writeSiteConfig(String site) throws IOException {
    StringBuilder yaml = new StringBuilder(commonYaml("quorum"));
    yaml.append("sites:\n").append(String.join("", sites.values()));
    yaml.append(checkpointsYaml(servers.keySet().toArray(String[]::new)));
    yaml.append(
        """
        site: %1$s
        data-dir: data-%1$s
        dns: {zone: eraser.test, name-servers: [{name: ns.eraser.test, address: %2$s}]}
        services:
          - name: %3$s
            poll: {interval: 500ms, timeout: 2s}
            hold-down: 5s
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: repl}
            auto-rejoin: {user: mpp_rejoin, password-file: secret}
            sites:
        """
            .formatted(site, nameServerAddress, SERVICE));
    servers.forEach(
        (name, server) ->
            yaml.append(
                "      - {site: %1$s, addresses: [127.0.99.%3$d], pool: \"name:%1$s;primary:%2$s\"}\n"
                    .formatted(name, server.address(), (int) name.charAt(0))));
    Files.writeString(dir.resolve(site + ".yml"), yaml);
  }
}
