package dev.mpp.node.galera;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code logic: cluster} with three real Galera members and real MPP processes. */
class GaleraIT {
  private static final String HEALTHY = "OK db.example.com Galera cluster";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  private GaleraCluster cluster;
  private GaleraDeployment mpp;

  @BeforeEach
  void startCluster() throws Exception {
    cluster = new GaleraCluster(directory);
    mpp = new GaleraDeployment(directory, cluster);
    cluster.start();
  }

  @AfterEach
  void stopProcesses() {
    mpp.close();
    cluster.close();
  }

  @Test
  void preparesOneClusterAndRefusesUnsupportedSetups() throws Exception {
    String third = cluster.host(3);
    mpp.init("--site a=%s --site b=%s,%s --pair".formatted(cluster.hosts().toArray()))
        .assertExit(2)
        .assertErrContains("garbd");
    mpp.init("")
        .assertExit(0)
        .assertOutContains(cluster.address(third), "Galera member, Synced")
        .assertOutOmits("observe");
    String config = " --config " + mpp.config(1);
    mpp.runAsAdmin("mysql prepare --all" + config).assertExit(0);
    mpp.runAsAdmin("mysql prepare --all" + config).assertExit(0).assertOutOmits("updated");
    assertEquals(
        List.of("USAGE"),
        cluster.query(
            third,
            "SELECT DISTINCT PRIVILEGE_TYPE FROM information_schema.USER_PRIVILEGES WHERE GRANTEE LIKE '_mpp%'"));
    assertEquals(List.of(), cluster.query(third, "SHOW DATABASES LIKE 'mpp'"));
    mpp.runAsAdmin("mysql rotate-password" + config).assertExit(0);
    mpp.runAsAdmin("mysql rotate-password --finish --ignore-unreachable" + config).assertExit(0);
    CliRunner.mpp("mysql check" + config).assertExit(0);
    for (String command : List.of("rejoin", "server errant", "server add")) {
      mpp.runAsAdmin(command + " " + cluster.address(third) + config)
          .assertExit(2)
          .assertErrContains("is a Galera cluster");
    }
    mpp.runAsAdmin("service release --dry-run" + config)
        .assertExit(2)
        .assertErrContains("is a Galera cluster");

    cluster.execute(third, "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = 1");
    mpp.init("--dry-run")
        .assertExit(2)
        .assertErrContains("asynchronous replication between clusters");
    mpp.runAsAdmin("mysql prepare --all" + config)
        .assertExit(1)
        .assertErrContains("asynchronous replication between clusters");
    cluster.execute(third, "START SLAVE");
    CliRunner.mpp("mysql check" + config)
        .assertExit(1)
        .assertOutContains("asynchronous replication between clusters");
    cluster.execute(third, "STOP SLAVE; RESET SLAVE ALL");

    mpp.editConfig(1, "logic: cluster", "replication: circular");
    mpp.editConfig(1, "active: 1..1", "rpo: availability");
    mpp.runAsAdmin("mysql prepare --all" + config)
        .assertExit(1)
        .assertErrContains("set logic: cluster");
    mpp.startNode(1, "--bootstrap");
    mpp.awaitStatus("set logic: cluster");
    assertEquals(List.of("0"), cluster.query(third, "SELECT @@read_only"));
  }

  @Test
  void clientsFollowWriterAtOneSite() throws Exception {
    deploy(1, "");
    mpp.run(1, "switchover --reason test --to " + cluster.address(cluster.host(3))).assertExit(0);
    mpp.restartNode(1);
    assertEquals(cluster.host(3), mpp.awaitWriterOtherThan());
    mpp.run(1, "service manage --reason test").assertExit(0).assertOutContains("no observe mode");
    String writer = partitionWriter(desyncWriter());

    cluster.kill(writer);
    mpp.assertNoCommitLost(mpp.awaitWriterOtherThan(writer));
    mpp.awaitStatus("DEGRADED", "server-down", "Galera would lose quorum");
  }

  @Test
  @Tag("safety-deadline")
  void clientsFollowWriterAcrossSites() throws Exception {
    deploy(
        3, "--site site1=%s --site site2=%s --site site3=%s".formatted(cluster.hosts().toArray()));
    mpp.run(2, "switchover --reason test --to site3").assertExit(0);
    mpp.awaitWriterOtherThan(cluster.host(1), cluster.host(2));
    mpp.restartNode(3);
    assertEquals(cluster.host(3), mpp.awaitWriterOtherThan());
    changeWriterRange("1..1", "1..2");
    assertTrue(mpp.awaitWriters(2).contains(cluster.host(3)));
    changeWriterRange("1..2", "1..1");
    String writer = partitionWriter(desyncWriter());

    cluster.kill(writer);
    String successor = mpp.awaitWriterOtherThan(writer);
    mpp.awaitStatus("DEGRADED", "server-down");

    mpp.killNode(cluster.hosts().indexOf(successor) + 1);
    mpp.assertNoCommitLost(mpp.awaitWriterOtherThan(writer, successor));
  }

  @Test
  void refusesMemberThatWasBootstrappedSeparately() throws Exception {
    deploy(1, "");
    String stray = cluster.host(1);
    cluster.setIsolated(stray, true);
    mpp.awaitStatus("cluster-not-primary");
    String writer = mpp.awaitWriterOtherThan(stray);
    cluster.execute(stray, "SET GLOBAL wsrep_provider_options = 'pc.bootstrap=1'");
    mpp.awaitStatus("cluster-mismatch");
    mpp.init("--dry-run --from " + cluster.address(writer))
        .assertExit(2)
        .assertErrContains("different Galera clusters");
    CliRunner.mpp("mysql check --config", mpp.config(1))
        .assertExit(1)
        .assertOutContains("different Galera clusters");

    cluster.kill(cluster.host(2));
    cluster.kill(cluster.host(3));
    mpp.awaitStatus("DOWN", "cluster-no-writer");
    mpp.awaitWriters(0);
  }

  @Test
  void holdsRoutingAfterBootstrapFromOutdatedMember() throws Exception {
    deploy(
        3, "--site site1=%s --site site2=%s --site site3=%s".formatted(cluster.hosts().toArray()));
    String outdated = cluster.host(1);
    cluster.stop(outdated);
    mpp.awaitWriterOtherThan(outdated);
    cluster.stop(cluster.host(2));
    String advanced = mpp.awaitWriterOtherThan(outdated, cluster.host(2));
    cluster.stop(advanced);
    mpp.awaitStatus("DOWN", "--wsrep-recover", "that " + cluster.address(advanced));

    cluster.forceBootstrap(outdated);
    mpp.awaitStatus("DOWN", "cluster-outdated");
    mpp.restartNode(1);
    mpp.awaitStatus("DOWN", "cluster-outdated");
    mpp.awaitWriters(0);

    mpp.run(1, "recover --force " + cluster.address(outdated))
        .assertExit(0)
        .assertOutContains("transactions are lost");
    assertEquals(outdated, mpp.awaitWriterOtherThan());
  }

  private void deploy(int sites, String initOptions) throws IOException {
    mpp.init(initOptions).assertExit(0);
    mpp.runAsAdmin("mysql prepare --all --config " + mpp.config(1)).assertExit(0);
    for (int site = 1; site <= sites; site++) {
      mpp.startNode(site, "--bootstrap");
    }
    mpp.awaitStatus(HEALTHY);
    mpp.run(1, "ready").assertExit(sites == 1 ? 4 : 0).assertOutContains(": READY");
  }

  private void changeWriterRange(String from, String to) throws IOException {
    for (int site = 1; site <= 3; site++) {
      mpp.editConfig(site, "active: " + from, "active: " + to);
      mpp.run(site, "reload --reason test").assertExit(0);
    }
  }

  /** Desyncs the writer and resyncs it, and returns the new writer. */
  private String desyncWriter() throws SQLException {
    String writer = mpp.awaitWriterOtherThan();
    cluster.execute(writer, "SET GLOBAL wsrep_desync = ON");
    String successor = mpp.awaitWriterOtherThan(writer);
    mpp.awaitNoReadsFrom(writer);
    mpp.awaitStatus("DEGRADED", "cluster-not-synced");
    cluster.execute(writer, "SET GLOBAL wsrep_desync = OFF");
    mpp.awaitStatus(HEALTHY);
    assertEquals(successor, mpp.awaitWriterOtherThan());
    return successor;
  }

  /** Isolates the writer from the majority, reconnects it, and returns the new writer. */
  private String partitionWriter(String writer) throws SQLException {
    cluster.setIsolated(writer, true);
    String successor = mpp.awaitWriterOtherThan(writer);
    mpp.awaitNoReadsFrom(writer);
    mpp.awaitStatus("DEGRADED", "cluster-not-primary");
    cluster.setIsolated(writer, false);
    mpp.awaitStatus(HEALTHY);
    assertEquals(successor, mpp.awaitWriterOtherThan());
    assertEquals(List.of("0"), cluster.query(writer, "SELECT @@read_only"));
    return successor;
  }

  @Test
  void reportsExhaustedConnectionsAndTestsNodeLogins() throws Exception {
    deploy(1, "");
    mpp.run(1, "mysql check --verbose --config " + mpp.config(1))
        .assertExit(0)
        .assertOutContains("the node of")
        .assertOutOmits("was not tested");

    cluster.execute(cluster.host(3), "SET GLOBAL max_connections = 10");
    List<Connection> sessions = new ArrayList<>();
    try {
      assertThrows(
          SQLException.class,
          () -> {
            for (int i = 0; i < 12; i++) {
              sessions.add(cluster.connect(cluster.host(3)));
            }
          });
      mpp.awaitStatus("DEGRADED", "connections-exhausted");
    } finally {
      for (Connection session : sessions) {
        session.close();
      }
    }
    mpp.awaitStatus(HEALTHY);
  }
}
