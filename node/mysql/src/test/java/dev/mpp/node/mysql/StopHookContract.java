package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Stops a server as systemd does, with the stop hook and then SIGTERM. The host has no node and the
 * server has no replica, so a commit that succeeds would be lost in a failover.
 */
abstract class StopHookContract extends RealServerTestBase {
  private static final Path HOOK = Path.of("../../deploy/dist/mpp-stop-hook");

  ServerProcess db;
  ManagedServerFixture managed;
  private final List<Future<?>> commits = new ArrayList<>();

  StopHookContract() {
    super(seconds(60));
  }

  /** Starts a server with the accounts that the hook expects. */
  abstract ServerProcess startServer() throws Exception;

  /** Makes the server refuse the hook's login. */
  abstract void lockHookAccount() throws Exception;

  @BeforeEach
  void startActiveServer() throws Exception {
    assumeTrue("root".equals(System.getProperty("user.name")), "the hook runs as root");
    assumeTrue(Files.notExists(Path.of("/etc/mpp/mpp.yml")), "the hook would call a real node");
    db = startServer();
    managed = manage(db).awaitReachable();
    managed.promote(1);
    // The dead-man switch must not do the hook's work.
    db.executeUnlogged("DELETE FROM mpp.armed");
    managed.setSemiSyncSource(true);
  }

  /** Starts commits, and waits until each is blocked. */
  final void startWaitingCommits(String user, String password) throws Exception {
    for (int i = 0; i < 6; i++) {
      Connection client = closeLater(db.connect(user, password));
      String id = Rows.queryValue(client, "SELECT CONNECTION_ID()");
      var commit = new FutureTask<>(() -> Rows.query(client, "INSERT INTO app.t (v) VALUES (1)"));
      Thread.startVirtualThread(commit);
      commits.add(commit);
      await("it commits", () -> db.countSessions("STATE REGEXP 'ommit|ACK' AND ID = " + id) == 1);
    }
  }

  /** Runs the hook and then SIGTERM, asserts that no commit succeeded, and returns the output. */
  final String stopServer() throws Exception {
    String output = runHook();
    terminateServer();
    return output;
  }

  /** Returns the hook's output. */
  final String runHook() throws Exception {
    Process hook =
        new ProcessBuilder(HOOK.toString(), Long.toString(db.pid()))
            .redirectErrorStream(true)
            .start();
    String output = new String(hook.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    hook.waitFor();
    return output;
  }

  /** Sends SIGTERM, and asserts that no commit succeeded. */
  final void terminateServer() throws Exception {
    ProcessHandle.of(db.pid()).ifPresent(ProcessHandle::destroy);
    await("every commit ends", () -> commits.stream().allMatch(Future::isDone));
    assertEquals(
        0,
        commits.stream().filter(commit -> commit.state() == Future.State.SUCCESS).count(),
        "acknowledged commits");
    await("the server exits", () -> !db.isAlive());
  }

  final void assertCleanShutdown(String hookOutput) throws Exception {
    assertFalse(hookOutput.contains("mpp-stop-hook:"), hookOutput);
    assertTrue(db.log().contains("Shutdown complete"), db.log());
  }

  @Test
  void killsServerThatRefusesItsLogin() throws Exception {
    lockHookAccount();
    startWaitingCommits("app", "app");
    String output = stopServer();
    assertContains(output, "cannot log in");
    assertContains(output, "killing the server");
  }

  @Test
  void killsServerThatDoesNotRespond() throws Exception {
    startWaitingCommits("app", "app");
    db.freeze();
    assertContains(stopServer(), "killing the server");
  }
}
