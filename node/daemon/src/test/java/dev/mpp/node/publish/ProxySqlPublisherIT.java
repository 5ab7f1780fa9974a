package dev.mpp.node.publish;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.CloseableStack;
import dev.mpp.TestProcesses;
import dev.mpp.node.reconcile.Reconciler;
import dev.mpp.tls.ClientSslContexts;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the ProxySQL adapter against {@link ProxySqlStandIn}. */
final class ProxySqlPublisherIT {

  @TempDir private Path directory;
  private final CloseableStack resources = new CloseableStack();

  private ProxySqlStandIn proxy;
  private String keys;
  private PublishingNode coordinator;
  private PublishingNode peer;

  @AfterEach
  void stop() throws Exception {
    resources.close();
  }

  @BeforeEach
  void start() throws Exception {
    proxy = resources.add(new ProxySqlStandIn());
    change(
        "INSERT INTO mysql_servers (hostgroup_id, hostname, use_ssl, comment) VALUES"
            + " (10, 'a', 1, 'rack 1'), (20, 'b', 1, 'rack 2'), (30, 'other', 0, '')");
    TestProcesses.writeSecret(directory.resolve("secret"), ProxySqlStandIn.PASSWORD);
    keys =
        "kind: proxysql, writer-hostgroup: 10, reader-hostgroup: 20, user: mpp,"
            + " password-file: secret, address: '127.0.0.1:"
            + proxy.port()
            + "'";
    coordinator = new PublishingNode(directory, "site1", keys).route(7, 1, "a");
    peer = new PublishingNode(directory, "site2", keys).route(7, 1, "a");
    coordinator.confirm();
  }

  private void change(String statement) throws SQLException {
    proxy.execute(statement);
    proxy.execute(ProxySqlStandIn.LOAD);
  }

  private String readHostgroup(int hostgroup, String columns) throws SQLException {
    return proxy
        .execute(
            "SELECT hostname, %s FROM runtime_mysql_servers WHERE hostgroup_id = %d ORDER BY 1"
                .formatted(columns, hostgroup))
        .stream()
        .skip(1)
        .map(row -> String.join(" ", row))
        .collect(Collectors.joining(", "));
  }

  private String readWriters() throws SQLException {
    return readHostgroup(10, "status");
  }

  @Test
  void movesWritersAndKeepsTheirSettings() throws Exception {
    peer.route(8, 1, "b").confirm();
    assertEquals("b ONLINE", readWriters());
    peer.route(8, 2, "b", "a").confirm();
    assertEquals("a 1 rack 1, b 1 rack 2", readHostgroup(10, "use_ssl, comment"));
    assertEquals("other ONLINE", readHostgroup(30, "status"));
  }

  @Test
  void rejectsStaleNodeAndDelayedUpdate() throws Exception {
    var delayed = coordinator.prepareDelayedUpdate(8, "b");
    peer.route(9, 1, "a").confirm();
    delayed.call();
    assertEquals("a ONLINE", readWriters());
    coordinator.route(8, 1, "b").run();
    assertEquals("a ONLINE", readWriters());
  }

  @Test
  void waitsForTransactionsAndReleasesAtNewWriter() throws Exception {
    proxy.execute("INSERT INTO stats_mysql_connection_pool VALUES (10, 1), (20, 5)");
    coordinator.startDrain("h1").run();
    peer.run();
    assertEquals("a OFFLINE_SOFT", readWriters());
    assertEquals(Set.of(), coordinator.acknowledged);
    proxy.execute("UPDATE stats_mysql_connection_pool SET ConnUsed = 0 WHERE hostgroup = 10");
    coordinator.run();
    assertEquals(Set.of("h1"), coordinator.acknowledged);
    peer.route(8, 1, "b").confirm();
    assertEquals("b ONLINE", readWriters());
    assertEquals("a ONLINE rack 1, b ONLINE rack 2", readHostgroup(20, "status, comment"));
  }

  @Test
  void survivorReleasesHold() throws Exception {
    coordinator.startDrain("h1").run();
    peer.startDrain("h1").loseContact().run();
    assertEquals("a ONLINE rack 1", readHostgroup(10, "status, comment"));
  }

  @Test
  void releasesHoldThatWasSavedBeforeRestart() throws Exception {
    coordinator.startDrain("h1").run();
    proxy.execute("DROP TABLE mpp_routing");
    peer.confirm();
    assertEquals("a ONLINE", readWriters());
  }

  @ParameterizedTest
  @ValueSource(strings = {"OFFLINE_SOFT", "OFFLINE_HARD"})
  void keepsServerOfflineUntilOperatorEnablesIt(String status) throws Exception {
    change("UPDATE mysql_servers SET status = '" + status + "' WHERE hostname = 'b'");
    coordinator.startDrain("h1").run();
    assertContains(coordinator.route(8, 1, "b").run(), "an operator has set b:3306 offline");
    coordinator.startDrain("h2").run();
    coordinator.route(8, 1, "b").run();
    assertFalse(readWriters().contains("ONLINE"), readWriters());
    change("UPDATE mysql_servers SET status = 'ONLINE'");
    coordinator.confirm();
    assertEquals("b ONLINE", readWriters());
  }

  @Test
  void leavesManualHostgroupUnchanged() throws Exception {
    change("UPDATE mysql_servers SET comment = 'mpp:manual' WHERE hostgroup_id = 10");
    coordinator.startDrain("h1").run();
    assertEquals("a ONLINE", readWriters());
    assertContains(coordinator.route(8, 1, "b").run(), "an operator controls hostgroup 10");
    assertEquals("a ONLINE", readWriters());
  }

  @Test
  void removesUnfitReaderAndReturnsItOnlyWhenFit() throws Exception {
    change("INSERT INTO mysql_servers (hostgroup_id, hostname) VALUES (20, 'external'), (30, 'b')");
    coordinator.checkReaders("a=UP", "b=DOWN").confirm();
    assertEquals("external ONLINE", readHostgroup(20, "status"));
    assertEquals("b ONLINE, other ONLINE", readHostgroup(30, "status"));
    peer.checkReaders("a=UP", "b=UNKNOWN").confirm();
    assertEquals("external ONLINE", readHostgroup(20, "status"));
    peer.checkReaders("a=UP", "b=UP").confirm();
    coordinator.checkReaders("a=DOWN", "b=UNKNOWN").confirm();
    assertEquals("b ONLINE rack 2, external ONLINE ", readHostgroup(20, "status, comment"));
    assertEquals("a ONLINE", readWriters());
  }

  @Test
  void promotesRemovedReaderWithoutItsLagLimit() throws Exception {
    change("UPDATE mysql_servers SET max_replication_lag = 10 WHERE hostname = 'b'");
    coordinator.checkReaders("b=DOWN").confirm();
    peer.route(8, 1, "b").confirm();
    proxy.checkStoppedChannel("b");
    assertEquals("b ONLINE 1 rack 2", readHostgroup(10, "status, use_ssl, comment"));
    assertEquals("a ONLINE", readHostgroup(20, "status"));
  }

  @Test
  void finishesReaderUpdateThatWasNotLoaded() throws Exception {
    proxy.execute(
        "UPDATE mysql_servers SET status = 'OFFLINE_HARD', comment = 'mpp:unfit;' WHERE hostname = 'b'");
    coordinator.checkReaders("b=DOWN").confirm();
    assertEquals("", readHostgroup(20, "status"));
    proxy.execute("UPDATE mysql_servers SET status = 'ONLINE', comment = '' WHERE hostname = 'b'");
    coordinator.checkReaders("b=UP").confirm();
    assertEquals("b ONLINE", readHostgroup(20, "status"));
  }

  @Test
  void keepsOperatorOverridesOfReaders() throws Exception {
    change("UPDATE mysql_servers SET status = 'OFFLINE_HARD' WHERE hostname = 'b'");
    coordinator.checkReaders("b=DOWN").confirm();
    coordinator.checkReaders("b=UP").confirm();
    assertEquals("", readHostgroup(20, "status"));
    change(
        "UPDATE mysql_servers SET status = 'ONLINE', comment = 'mpp:manual' WHERE hostname = 'b'");
    coordinator.checkReaders("b=DOWN").confirm();
    assertEquals("b ONLINE", readHostgroup(20, "status"));
    coordinator.route(8, 1, "b").confirm();
    assertEquals("b ONLINE", readWriters());
  }

  @Test
  void doesNotConfirmWriterShunnedForLag() throws Exception {
    change("UPDATE mysql_servers SET max_replication_lag = 10");
    proxy.ping("a", true);
    proxy.checkStoppedChannel("a");
    assertContains(coordinator.recheck(), "not confirmed: ProxySQL has SHUNNED a:3306");
    assertContains(coordinator.recheckSettings(), "set max_replication_lag=0 in hostgroup 10");
    change("UPDATE mysql_servers SET max_replication_lag = 0");
    coordinator.confirm();
  }

  @Test
  void endsShunOnlyAfterWriterAnswersAgain() throws Exception {
    proxy.ping("a", true);
    proxy.ping("a", false);
    assertContains(coordinator.recheck(), "not confirmed: ProxySQL has SHUNNED a:3306");
    assertEquals("a SHUNNED", readWriters());
    proxy.ping("a", true);
    coordinator.confirm();
    assertEquals("a ONLINE", readWriters());
  }

  @Test
  void undoesMonitorMovesAndWarnsAboutReplicationHostgroup() throws Exception {
    proxy.execute("INSERT INTO runtime_mysql_replication_hostgroups VALUES (10, 20)");
    proxy.checkReadOnly("b", false);
    assertEquals("a ONLINE, b ONLINE", readWriters());
    assertContains(coordinator.recheckSettings(), "hostgroup 10 from mysql_replication_hostgroups");
    assertEquals("a ONLINE", readWriters());

    coordinator.route(8, 1, "b").checkReaders("a=UP", "b=UP").confirm();
    proxy.checkReadOnly("b", false);
    long updates = coordinator.publisher.count(Reconciler.Result.ACCEPTED);
    coordinator.confirm();
    assertEquals(updates, coordinator.publisher.count(Reconciler.Result.ACCEPTED));
  }

  @Test
  void warnsAboutUnsafeSettingsUntilTheyAreCorrected() throws Exception {
    proxy.execute("INSERT INTO runtime_mysql_query_rules VALUES (1, 10, 1, 500), (2, 20, 2, 500)");
    proxy.setVariable("mysql-default_query_timeout", "5000");
    String warning = coordinator.recheckSettings();
    assertContains(warning, "set mysql-query_retries_on_failure=0");
    assertContains(warning, "set mysql-kill_backend_connection_when_disconnect=false");
    assertContains(warning, "raise mysql-default_query_timeout");
    assertContains(warning, "query rule 1 can store a write twice");
    assertContains(warning, "query rule 1 sends KILL");
    assertContains(warning, "set mysql-server_version='5.5.5-10.11.6-MariaDB'");

    proxy.execute("DELETE FROM runtime_mysql_query_rules WHERE rule_id = 1");
    proxy.setVariable("mysql-query_retries_on_failure", "0");
    assertEquals("", peer.withServerVersion("8.4.6").recheckSettings());
    proxy.setVariable("mysql-default_query_timeout", "12000");
    proxy.setVariable("mysql-kill_backend_connection_when_disconnect", "false");
    proxy.setVariable("mysql-server_version", "5.5.5-10.11.0-MariaDB");
    change("UPDATE mysql_servers SET max_replication_lag = 10");
    proxy.execute(
        "INSERT INTO runtime_mysql_hostgroup_attributes VALUES (10, '{\"monitor_slave_lag_when_null\": 0}')");
    assertEquals("", coordinator.recheckSettings());
    assertContains(peer.recheckSettings(), "set mysql-server_version='8.4.6'");
  }

  @Test
  void warnsAboutMissingServerBeforeFailover() throws Exception {
    String warning = coordinator.checkReaders("a=UP", "b=DOWN", "c=UNKNOWN").recheckSettings();
    assertContains(warning, "writes cannot follow a failover to c:3306 (add it to hostgroup 20)");
    assertFalse(warning.contains("a:3306") || warning.contains("b:3306"), warning);
  }

  @Test
  void reportsUnknownWriter() throws Exception {
    assertContains(peer.route(8, 1, "c").run(), "no row for c:3306");
    assertEquals("a ONLINE", readWriters());
  }

  @Test
  void authenticatesOverTlsAndRefusesPlaintext() throws Exception {
    TargetCertificates.create(directory);
    String secured = keys + ", " + TargetCertificates.TLS;
    var node = new PublishingNode(directory, "site1", secured).route(8, 1, "b");
    assertContains(node.run(), "does not offer TLS");
    proxy.enableTls(
        ClientSslContexts.presenting(
            directory.resolve("host.pem"),
            directory.resolve("host.pem.key"),
            Optional.of(directory.resolve("ca.pem"))));
    node.confirm();
    TargetCertificates.assertWrongSettingsFail(directory, secured);
    TestProcesses.writeSecret(directory.resolve("secret"), "outdated-secret");
    assertContains(node.recheck(), "Access denied");
  }
}
