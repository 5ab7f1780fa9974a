package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.node.admin.server.PasswordRotation;
import dev.mpp.node.config.PasswordFile;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code mpp mysql rotate-password} on two read-only servers. */
abstract class RotatePasswordContract extends RealServerTestBase {
  private static final String OLD_PASSWORD = MANAGER.password().get();

  @TempDir private Path dir;
  private ServerProcess first;
  private ServerProcess second;
  private MppCliFixture mpp;
  private Path file;

  @BeforeEach
  void start() throws Exception {
    first = startPrepared(51);
    second = startPrepared(52);
    mpp =
        new MppCliFixture(
            dir, MppCliFixture.MANAGED_REPLICATION, first.address(), second.address());
    file = dir.resolve("password");
  }

  private List<ServerProcess> servers() {
    return List.of(first, second);
  }

  private static boolean acceptsLogin(ServerProcess server, String user, String password) {
    try (var c = server.connect(user, password)) {
      return c.isValid(20);
    } catch (SQLException e) {
      assertEquals(1045, e.getErrorCode(), e.getMessage());
      return false;
    }
  }

  private String currentPassword() throws IOException {
    return Files.readString(file).lines().findFirst().orElseThrow();
  }

  private CliResult rotate(int expectedExitCode, String... extraArgs) {
    String[] command = {"mysql", "rotate-password", "--ignore-unreachable"};
    return mpp.runAsRoot(MppCliFixture.appendArgs(command, extraArgs))
        .assertExit(expectedExitCode)
        .assertNeverPrints(OLD_PASSWORD);
  }

  @Test
  void oldPasswordWorksUntilRotationIsFinished() throws Exception {
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    String position = first.binlogGtids();
    first.execute("SET GLOBAL log_output = 'TABLE'; SET GLOBAL general_log = ON");

    rotate(0, "--dry-run").assertOutContains("ALTER USER 'mpp'@'%'");
    assertEquals(OLD_PASSWORD, currentPassword());

    CliResult result = rotate(0);
    String generated = currentPassword();
    assertNotEquals(OLD_PASSWORD, generated);
    result.assertNeverPrints(generated).assertOutContains("--finish");
    assertFalse(Files.exists(dir.resolve("password.new")));
    assertEquals("rw-r-----", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
    for (ServerProcess s : servers()) {
      assertTrue(acceptsLogin(s, "mpp", OLD_PASSWORD) && acceptsLogin(s, "mpp", generated), "both");
    }
    assertTrue(rotate(1).err().contains("--finish"), "a third password would displace one");
    Files.writeString(
        file, OLD_PASSWORD); // Simulate a host that has not received the new file yet.
    rotate(1, "--finish").assertErrContains("copy it from the host where the rotation was started");
    Files.writeString(file, generated);
    mpp.runAsRoot("mysql", "rotate-password", "--finish")
        .assertExit(1)
        .assertErrContains("did not confirm the new password: a, b");

    rotate(0, "--finish");
    for (ServerProcess s : servers()) {
      assertTrue(acceptsLogin(s, "mpp", generated));
      assertFalse(acceptsLogin(s, "mpp", OLD_PASSWORD));
      assertTrue(s.isReadOnly());
    }
    rotate(0, "--finish").assertOutContains("(unchanged)");
    assertEquals(position, first.binlogGtids(), "nothing in the binary log");
    assertEquals(
        0,
        first.countRows(
            "mysql.general_log WHERE LOCATE('"
                + generated
                + "', CONVERT(argument USING utf8mb4)) > 0 AND argument NOT LIKE '%LOCATE%'"));
  }

  @Test
  void changesNothingWhenServerIsUnreachable() throws Exception {
    second.kill();
    rotate(3).assertErrContains("nothing was changed");
    assertEquals(OLD_PASSWORD, currentPassword());
    assertTrue(acceptsLogin(first, "mpp", OLD_PASSWORD));
  }

  @Test
  void resumesInterruptedRotationWithSamePassword() throws Exception {
    new PasswordFile(file).stageNewPassword("Half-way-1234");
    try (ServerSession root = first.openAdminSession()) {
      PasswordRotation change = PasswordRotation.read(root, "mpp");
      change.apply(change.planAdd("Half-way-1234"));
    }
    rotate(1, "--finish").assertErrContains("interrupted");
    rotate(0);
    assertEquals("Half-way-1234", currentPassword());
    Path third = Files.writeString(dir.resolve("third"), "A-third-5678");
    rotate(mariaDb ? 0 : 1, "--new-password-file", third.toString());
    for (ServerProcess s : servers()) {
      assertTrue(
          acceptsLogin(s, "mpp", OLD_PASSWORD) && acceptsLogin(s, "mpp", "Half-way-1234"), "both");
    }
    rotate(0, "--finish");
    assertFalse(acceptsLogin(first, "mpp", OLD_PASSWORD));
  }

  @Test
  void updatesReplicationPasswordOnReplicas() throws Exception {
    second.configureSource(first);
    second.executeInDialect("START SLAVE");
    await(seconds(60), "it follows", () -> !second.runningSource().isEmpty());
    second.execute(
        "SET GLOBAL log_output = 'TABLE', general_log = ON" + byFlavor("", ", log_raw = ON"));
    Path next = Files.writeString(dir.resolve("next"), "Next-s3cret-1234");
    rotate(0, "--replication", "--new-password-file", next.toString())
        .assertOutContains(second + " now replicates with the new password");
    second.execute("SET GLOBAL general_log = OFF");
    assertEquals(0, second.countRows("mysql.general_log WHERE argument LIKE '%s3cret%'"));
    rotate(0, "--replication", "--finish");
    assertFalse(acceptsLogin(first, "repl", "repl"));
    second.executeInDialect("STOP SLAVE; START SLAVE");
    await(seconds(60), "it logs in with it", () -> !second.runningSource().isEmpty());
  }
}
