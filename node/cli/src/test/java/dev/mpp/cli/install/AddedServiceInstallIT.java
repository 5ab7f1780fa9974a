package dev.mpp.cli.install;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliRunner;
import dev.mpp.node.config.BundleLayout;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code mpp config install} for a real server that {@code mpp init} has never seen. */
class AddedServiceInstallIT {
  @TempDir Path dir;
  private Path configFile;
  private Path fragment;

  @BeforeEach
  void createDirectories() throws IOException {
    configFile = Files.createDirectory(dir.resolve("etc")).resolve("mpp.yml");
    Path options = Files.createDirectory(dir.resolve("conf.d")).toRealPath();
    fragment = options.resolve("zz-mpp-after-adoption.cnf");
    Files.writeString(dir.resolve("my.cnf"), "!includedir " + options + "\n");
    TestProcesses.writeSecret(configFile.resolveSibling("secret"), "a-password-for-tests");
  }

  @Test
  void mariaDbStartsReadOnlyAndGetsOptionsOfChangedService() throws Exception {
    try (ServerProcess server = MariaDbProcess.startUnprepared(1)) {
      assertStartsReadOnlyOnceManaged(server);
      assertContains(Files.readString(fragment), "skip-slave-start", "slave_net_timeout=10");
      assertNotContains(Files.readString(fragment), "init-rpl-role");

      writeConfig(server, true);
      install("--managed").assertExit(0);
      assertContains(
          Files.readString(fragment), "init-rpl-role=SLAVE", "innodb_flush_log_at_trx_commit=3");
    }
  }

  @Test
  void mySqlStartsReadOnlyAndKeepsShorterTimeout() throws Exception {
    Files.writeString(fragment.resolveSibling("own.cnf"), "[mysqld]\nreplica_net_timeout=4\n");
    try (ServerProcess server = MySqlProcess.startUnprepared(1)) {
      assertStartsReadOnlyOnceManaged(server);
      assertEquals(
          "1 4",
          server.queryValue("SELECT CONCAT(@@skip_replica_start, ' ', @@replica_net_timeout)"));
    }
  }

  private void assertStartsReadOnlyOnceManaged(ServerProcess server) throws Exception {
    server.restartWithOptionFile(dir.resolve("my.cnf"));
    assertFalse(server.isReadOnly());
    writeConfig(server, false);
    Path marker = configFile.resolveSibling(BundleLayout.pendingMarkerOf(server.address()));

    install("--no-managed").assertExit(0).assertOutContains("Once mpp service manage has run");
    assertFalse(Files.exists(fragment));
    assertTrue(Files.exists(marker));

    install("--managed").assertExit(0).assertOutOmits("warning");
    install("--managed").assertExit(0).assertOutContains("Nothing to change");
    assertFalse(Files.exists(marker));
    assertFalse(Files.exists(fragment.resolveSibling("zz-mpp.cnf")));
    Path location = configFile.resolveSibling(BundleLayout.fragmentLocationOf(server.address()));
    assertEquals(fragment.toString(), Files.readString(location).strip());
    server.restart();
    assertTrue(server.isFenced());
  }

  /** The other site's server has a loopback address too, but does not belong to this host. */
  private void writeConfig(ServerProcess server, boolean semiSync) throws IOException {
    Files.writeString(
        configFile,
        """
        deployment: added
        site: a
        insecure: true
        data-dir: data
        sites:
          - {name: a, address: 127.0.1.1}
          - {name: b, address: 127.0.2.1}
          - {name: w, address: 127.0.3.1, witness: true}
        services:
          - name: db.example.com
            rpo: availability
            semi-sync: %s
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: secret}
            sites:
              - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s"}
              - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:127.0.2.1:1"}
        """
            .formatted(semiSync, server.address()));
  }

  private CliResult install(String mode) {
    return CliRunner.mpp(
        "config install %s --user %s --config %s",
        mode, System.getProperty("user.name"), configFile);
  }
}
