package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mpp.TestProcesses;
import dev.mpp.node.admin.copy.PhysicalCopy;
import dev.mpp.node.mysql.check.IncompleteCopyMarker;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests seed commands, including {@code mpp-seed-ssh} with a real sshd and {@code mariadb-backup}.
 */
class PhysicalCopyIT extends CopyTestBase {
  private static final Path SCRIPT = Path.of("../../deploy/dist/mpp-seed-ssh").toAbsolutePath();

  @TempDir private Path dir;

  /** Each connection starts its own sshd in inetd mode, so no port is opened. */
  @BeforeEach
  void configureSsh() throws Exception {
    Path key = dir.resolve("key");
    TestProcesses.runForOutput(
        0, new ProcessBuilder("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key.toString()));
    if (System.getProperty("user.name").equals("root")) {
      Files.createDirectories(Path.of("/run/sshd"));
    }
    Files.writeString(
        dir.resolve("known_hosts"), "127.0.0.1 " + Files.readString(dir.resolve("key.pub")));
    Files.writeString(
        dir.resolve("config"),
        """
        IdentityFile %s/key
        UserKnownHostsFile %1$s/known_hosts
        KexAlgorithms curve25519-sha256
        ProxyCommand /usr/sbin/sshd -i -f /dev/null -h %1$s/key -o AuthorizedKeysFile=%1$s/key.pub -o StrictModes=no
        """
            .formatted(dir));
  }

  @Test
  void copiesOverSshWhileClientsAndEventsWrite() throws Exception {
    assertRejected("echo no route >&2; exit 7", "status 7: no route");
    assertRejected("true", "did not replace");
    assertEquals(1, recipient.countRows("old.t"));

    donor.execute(
        """
        CREATE TABLE app.places (north FLOAT);
        CREATE EVENT app.tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO app.places VALUES (48.858372)""");
    try (var _ = WriteLoad.throttled(donor, 2)) {
      copy(sshCommand());
    }
    assertEquals(1, recipient.countRows("mysql.event WHERE status = 'SLAVESIDE_DISABLED'"));
    donor.execute("DROP EVENT app.tick");
    await(
        "the event has ended",
        () -> donor.countSessions("COMMAND = 'Connect' AND DB = 'app'") == 0);
    assertEqualAfterReplication();
  }

  @Test
  void rejectsWrongPositionAndStartsAgainOnStoppedServer() throws Exception {
    donor.execute("INSERT INTO app.t (v) VALUES (1)");
    assertRejected(sshCommand() + " && echo 0-1-1 >$MPP_SEED_POSITION_FILE", "do not match");
    assertRecipientCannotBePromoted();

    String command =
        sshCommand() + " --stop true --datadir " + recipient.queryValue("SELECT @@datadir");
    recipient.kill();
    copy(command);
    assertEqualAfterReplication();
  }

  @Test
  void copiesTablesOfEveryEngineOrRefuses() throws Exception {
    donor.execute(
        """
        USE app; CREATE TABLE cache (v INT) ENGINE = MEMORY;
        CREATE TABLE plain ENGINE = MyISAM SELECT 1 AS v; CREATE TABLE crash_safe ENGINE = Aria SELECT 1 AS v;
        CREATE TABLE text ENGINE = CSV SELECT 1 AS v; CREATE TABLE merged (v INT NOT NULL) ENGINE = MERGE UNION (plain)""");
    assertContains(
        assertThrows(IOException.class, () -> copy(sshCommand())).getMessage(),
        "nothing was erased: app.cache (MEMORY).",
        "make a logical copy with --seed-command ''");
    assertEquals(1, recipient.countRows("old.t"));

    donor.execute("DROP TABLE app.cache");
    String directory = recipient.queryValue("SELECT @@datadir");
    assertRejected(
        sshCommand()
            + " --start 'rm %s/app/crash_safe.*; touch %s/start'".formatted(directory, dir),
        "in the copy: app.crash_safe (Aria).");
    assertRecipientCannotBePromoted();

    copy(sshCommand());
    assertEqualAfterReplication();
  }

  /** A report delays the first transaction, so the following ones wait in the prepared state. */
  @Test
  void rollsBackTransactionsOfTheApplierAndKeepsThoseOfTheApplication() throws Exception {
    ServerProcess source = startPrepared(3, "--gtid-domain-id=7");
    source.execute("SET GLOBAL read_only = 0");
    donor.configureSource(source);
    donor.execute(
        """
        SET GLOBAL read_only = 1, GLOBAL slave_parallel_threads = 4, GLOBAL slave_parallel_mode = optimistic,
          GLOBAL innodb_lock_wait_timeout = 600; START SLAVE""");
    prepareXa(source, "early");
    awaitDonorReaches(source);

    try (Connection report = donor.connectAsRoot()) {
      Rows.query(report, "BEGIN; SELECT * FROM app.locks WHERE id = 1 LOCK IN SHARE MODE");
      source.execute("UPDATE app.locks SET v = 1 WHERE id = 1; INSERT INTO app.t (v) VALUES (1)");
      prepareXa(source, "late");
      await(
          "two transactions wait",
          () -> donor.countSessions("STATE = 'Waiting for prior transaction to commit'") == 2);
      copy(sshCommand());
    }
    assertEquals(
        List.of("early"),
        recipient.queryRows("XA RECOVER").stream().map(row -> row.get("data")).toList());
    assertEquals(0, recipient.countRows("app.t"));

    source.execute("XA COMMIT 'early'; XA COMMIT 'late'");
    awaitDonorReaches(source);
    assertEqualAfterReplication();
    assertEquals(3, recipient.countRows("app.t"));
  }

  private void prepareXa(ServerProcess server, String xid) throws Exception {
    String id;
    try (Connection session = server.connectAsRoot()) {
      id = Rows.queryValue(session, "SELECT CONNECTION_ID()");
      Rows.query(
          session,
          "XA START ?; INSERT INTO app.t (v) VALUES (2); XA END ?; XA PREPARE ?",
          xid,
          xid,
          xid);
    }
    await("the transaction is detached", () -> server.countSessions("ID = " + id) == 0);
  }

  private void awaitDonorReaches(ServerProcess source) throws Exception {
    String position = source.queryValue("SELECT @@gtid_binlog_pos");
    await(
        "the donor has caught up",
        () -> donor.evaluatesTrue("MASTER_GTID_WAIT('" + position + "', 0) = 0"));
  }

  @Test
  void refusesBeforeTouchingTheRecipient() throws Exception {
    recipient.configureSource(donor);
    Path knownHosts = dir.resolve("known_hosts");
    Files.move(knownHosts, dir.resolve("hidden"));
    assertRefusedEarly(sshCommand(), "Host key verification failed");
    Files.move(dir.resolve("hidden"), knownHosts);

    assertRefusedEarly(
        "MPP_RECIPIENT_SOCKET=$MPP_DONOR_SOCKET " + sshCommand(),
        "does not run the server with server_id 2");
    assertRefusedEarly(sshCommand() + " --sud", "unknown option --sud");

    Path keys = Files.writeString(dir.resolve("keys"), "1;" + "0".repeat(64));
    donor.restartWith(
        "--plugin-dir=" + findPlugins(),
        "--plugin-load-add=file_key_management;ha_archive",
        "--file-key-management-filename=" + keys);
    assertRefusedEarly(sshCommand(), "encryption plugin file_key_management");

    donor.executeUnlogged("CREATE TABLE app.archived (v INT) ENGINE = ARCHIVE");
    assertContains(
        assertThrows(IOException.class, () -> copy("true")).getMessage(),
        "nothing was erased: archive.");
  }

  /** Both the first checks and those after a prompt must refuse. */
  private void assertRefusedEarly(String command, String reason) throws Exception {
    var copy = new PhysicalCopy(reseeder, command);
    try (ServerSession session = recipient.openAdminSession()) {
      for (Executable step :
          List.<Executable>of(
              () ->
                  copy.run(
                      Optional.of(session),
                      COPY_TIMEOUT,
                      COPY_TIMEOUT,
                      () -> fail("the recipient was taken out of service")),
              () -> copy.checkPreconditions(session, COPY_TIMEOUT))) {
        assertContains(
            assertThrows(IOException.class, step).getMessage(), "nothing was erased", reason);
      }
      assertFalse(IncompleteCopyMarker.isSet(session));
      assertEquals(1, recipient.queryRows("SHOW SLAVE STATUS").size());
    }
  }

  /** Debian has the plugins in a package that {@code ./mpp test --full} unpacks into the cache. */
  private Path findPlugins() throws SQLException {
    String cache =
        System.getenv().getOrDefault("XDG_CACHE_HOME", System.getenv("HOME") + "/.cache");
    return Stream.of(
            Path.of(donor.queryValue("SELECT @@plugin_dir")),
            Path.of(cache, "mpp/mariadb-plugins/usr/lib/mysql/plugin"))
        .filter(directory -> Files.exists(directory.resolve("ha_archive.so")))
        .findFirst()
        .orElseGet(() -> fail("MariaDB's plugins are missing; run ./mpp test --full"));
  }

  private String sshCommand() {
    return "%s --ssh-config %s/config --start 'touch %2$s/start' --stop 'kill %d; while kill -0 %3$d; do sleep 0.1; done'"
        .formatted(SCRIPT, dir, recipient.pid());
  }

  private void assertRejected(String command, String reason) {
    assertContains(
        assertThrows(ExecutionException.class, () -> copy(command)).getMessage(), reason);
  }

  /** Runs the copy, and starts the recipient when the command asks for it. */
  private void copy(String command) throws Exception {
    var copy = new PhysicalCopy(reseeder, command);
    try (ServerSession session = recipient.isAlive() ? recipient.openAdminSession() : null) {
      if (session != null) {
        copy.checkPreconditions(session, COPY_TIMEOUT);
      }
      var running =
          new FutureTask<>(
              () -> copy.run(Optional.ofNullable(session), COPY_TIMEOUT, COPY_TIMEOUT, () -> {}));
      Thread.startVirtualThread(running);
      Path startRequest = dir.resolve("start");
      await("the files are replaced", () -> running.isDone() || Files.exists(startRequest));
      if (Files.deleteIfExists(startRequest)) {
        recipient.restart();
      }
      assertContains(running.get(), "has a verified copy");
    }
  }
}
