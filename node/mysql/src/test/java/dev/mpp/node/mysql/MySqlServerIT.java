package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs {@link ServerContract} against MySQL. */
@WithMySql
class MySqlServerIT extends ServerContract {

  /** A fence or a crash ends all of MPP's sessions, which use TLS on MySQL by default. */
  @Test
  void releasesAllSocketsOfTlsSessionThatServerEnded() throws Exception {
    server.close();
    Set<String> before = listOpenSockets();
    // The session stays reachable, so the garbage collector cannot close a socket for it.
    ServerSession session = closeLater(ServerSession.open(db.address(), MANAGER, DEFAULT_TIMEOUT));
    String cipher = "SHOW SESSION STATUS LIKE 'Ssl_cipher'";
    assertFalse(Rows.text(Rows.queryRow(session.connection(), cipher), "Value").isEmpty());

    db.killManagerSessions();
    assertThrows(SQLException.class, () -> Rows.query(session.connection(), "DO SLEEP(10)"));
    session.connection().close();

    await(seconds(5), "no new socket is open", () -> before.containsAll(listOpenSockets()));
  }

  private static Set<String> listOpenSockets() throws IOException {
    Set<String> targets = new HashSet<>();
    try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
      for (Path descriptor : descriptors.toList()) {
        try {
          targets.add(Files.readSymbolicLink(descriptor).toString());
        } catch (NoSuchFileException closed) {
          // The descriptor was closed after it was listed.
        }
      }
    }
    targets.removeIf(target -> !target.startsWith("socket:"));
    return targets;
  }

  @Test
  void readOnlyAloneAllowsAdministratorWrites() throws Exception {
    assertEquals(WriteAccess.NOBODY, facts().access());
    db.execute("SET GLOBAL super_read_only = 0");
    assertEquals(WriteAccess.ADMINISTRATORS, facts().access());
    db.execute("SET GLOBAL read_only = 0");
    assertEquals(WriteAccess.ALL, facts().access());
  }

  /**
   * The server required two ACKs before MPP was installed, but MPP assigns only one semi-sync
   * replica.
   */
  @Test
  void setsRequiredAckCountToOne() throws Exception {
    db.execute("SET GLOBAL rpl_semi_sync_source_wait_for_replica_count = 2");
    server.setSemiSyncSource(true);
    String count = "SELECT @@global.rpl_semi_sync_source_wait_for_replica_count";
    assertEquals("1", db.queryValue(count));
    db.execute("SET GLOBAL rpl_semi_sync_source_wait_for_replica_count = 2");
    assertEquals(
        "rpl_semi_sync_source_wait_for_replica_count=2", facts().semiSync().unsafeSettings());
    server.setSemiSyncSource(true);
    assertEquals("", facts().semiSync().unsafeSettings());
    server.setSemiSyncSource(false);
  }

  @Test
  void detectsSemiSyncPluginUnderEitherNameAtRunTime() throws Exception {
    assumeTrue(facts().version().startsWith("8."), "the old names are gone in 9");
    assertTrue(facts().semiSync().replicaEnabled());
    db.executeLocally("UNINSTALL PLUGIN rpl_semi_sync_replica");
    assertFalse(facts().semiSync().replicaEnabled());
    db.executeLocally(
        "INSTALL PLUGIN rpl_semi_sync_slave SONAME 'semisync_slave.so';"
            + " SET GLOBAL rpl_semi_sync_slave_enabled = ON");
    await("it is found", () -> facts().semiSync().replicaEnabled());
    db.executeLocally(
        "UNINSTALL PLUGIN rpl_semi_sync_slave;"
            + " INSTALL PLUGIN rpl_semi_sync_replica SONAME 'semisync_replica.so';"
            + " SET GLOBAL rpl_semi_sync_replica_enabled = ON");
  }
}
