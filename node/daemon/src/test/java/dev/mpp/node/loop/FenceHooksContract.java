package dev.mpp.node.loop;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.FenceConfig.Hook;
import dev.mpp.node.config.FenceConfig.HookWhen;
import dev.mpp.node.mysql.BlackHoleHost;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests fence hooks against a real server that the other fencing tiers could not fence. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class FenceHooksContract {
  private static final SiteId SELF = new SiteId("paris");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private final FenceHookRunner hooks = new FenceHookRunner(SELF);
  private ServerProcess db;
  private MySqlServer server;
  @TempDir Path dir;

  public abstract ServerProcess startServer(int serverId) throws Exception;

  @BeforeAll
  void start() throws Exception {
    db = startServer(61);
  }

  @AfterAll
  void stop() {
    db.close();
  }

  @BeforeEach
  void promoteServer() throws Exception {
    server = db.manage(Duration.ofMillis(1000));
    Awaitility.await("the server answers a poll")
        .atMost(Duration.ofSeconds(30))
        .until(() -> server.poll() instanceof MySqlServer.PollResult.Answered);
    server.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(300).toNanos());
    MySqlServer.CommandResult promoted =
        server.execute(
            new ServerCommand.MakeWritable("orders", 7, "paris", false), Duration.ofSeconds(10));
    assertTrue(promoted.isOk(), promoted.detail());
  }

  @AfterEach
  void restart() throws Exception {
    server.close();
    db.restart();
  }

  private Hook hook(String script, Duration deadline) throws Exception {
    Path file = TestProcesses.writeScript(dir.resolve("hook-" + System.nanoTime()), script + "\n");
    return new Hook(List.of(file.toString()), deadline, HookWhen.FAILED, false);
  }

  private static SiteCommand.RunFenceHooks command(ServerAddress address, boolean fenceFailed) {
    return new SiteCommand.RunFenceHooks(
        new ServiceName("mysql.eraser.test"),
        SELF,
        address,
        1,
        7,
        fenceFailed,
        fenceFailed ? FenceOutcome.FAILED : FenceOutcome.FENCED);
  }

  private SiteEvent.HookDone runHooks(Hook... configuredHooks) {
    return hooks.run(command(db.address(), true), List.of(configuredHooks), server);
  }

  private void freeze() throws Exception {
    db.freeze();
    assertEquals(
        MySqlServer.CommandResult.Outcome.FAILED,
        server.execute(new ServerCommand.Fence("test", false), Duration.ofMillis(700)).outcome(),
        "a frozen server is what the other tiers cannot fence");
  }

  @Test
  void verifiesKilledServerByRefusedConnection() throws Exception {
    freeze();
    SiteEvent.HookDone result = runHooks(hook("echo cutting power; kill -9 " + db.pid(), TIMEOUT));
    assertEquals(FenceOutcome.DOWN, result.outcome(), result.detail());
    assertContains(result.detail(), "nothing is listening at the address", "output: cutting power");
  }

  @Test
  void doesNotTrustExitCodeAlone() throws Exception {
    freeze();
    SiteEvent.HookDone result = runHooks(hook("echo fenced it, honestly; exit 0", TIMEOUT));
    assertFalse(result.outcome().isSafe(), result.detail());
    assertContains(result.detail(), "exited with status 0", "but the server is not fenced (FAILED");
    db.thaw();
    assertTrue(db.isAlive());
  }

  @Test
  void killsHungHookAndTriesNext() throws Exception {
    freeze();
    Path pids = dir.resolve("pids");
    SiteEvent.HookDone result =
        runHooks(
            hook("sleep 1000 & echo $! > " + pids + "; wait", Duration.ofSeconds(2)),
            hook("echo no credentials; exit 4", TIMEOUT),
            hook("kill -9 " + db.pid(), TIMEOUT),
            hook("touch " + dir.resolve("never"), TIMEOUT));
    assertTrue(result.outcome().isSafe(), result.detail());
    assertContains(
        result.detail(),
        "ran longer than 2s and was killed with its children",
        "exited with status 4, output: no credentials");
    assertFalse(Files.exists(dir.resolve("never")), "one was enough");
    String child = Files.readString(pids).strip();
    Awaitility.await("its child is gone")
        .atMost(Duration.ofSeconds(10))
        .until(
            () -> ProcessHandle.of(Long.parseLong(child)).filter(ProcessHandle::isAlive).isEmpty());
  }

  @Test
  void verifiesFenceWhenServerIsReadOnly() throws Exception {
    SiteEvent.HookDone result = runHooks(hook("exit 0", TIMEOUT));
    assertTrue(result.outcome().isSafe(), result.detail());
    assertContains(result.detail(), "=1 verified");
  }

  @Test
  void passesEnvironmentWithoutSecrets() throws Exception {
    db.freeze();
    Path out = dir.resolve("env");
    SiteEvent.HookDone result =
        runHooks(hook("env | sort > " + out + "; kill -9 " + db.pid(), TIMEOUT));
    assertTrue(result.outcome().isSafe(), result.detail());
    List<String> env =
        Files.readAllLines(out).stream()
            .filter(l -> !l.startsWith("_=") && !l.startsWith("PWD=") && !l.startsWith("OLDPWD="))
            .toList();
    ServerAddress address = db.address();
    assertEquals(
        List.of(
            "LANG=C",
            "MPP_BY=paris",
            "MPP_EPOCH=7",
            "MPP_HOST=" + address.host(),
            "MPP_PORT=" + address.port(),
            "MPP_RESULT=FAILED",
            "MPP_SERVER=" + address,
            "MPP_SERVICE=mysql.eraser.test",
            "MPP_SITE=paris"),
        env.stream().filter(l -> !l.startsWith("PATH=")).toList());
  }

  @Test
  void runsOnlyAlwaysHooksAfterSuccessfulFence() throws Exception {
    Hook failed = hook("touch " + dir.resolve("failed"), TIMEOUT);
    Hook always = hook("touch " + dir.resolve("always"), TIMEOUT);
    SiteEvent.HookDone result =
        hooks.run(
            command(db.address(), false),
            List.of(failed, new Hook(always.command(), always.deadline(), HookWhen.ALWAYS, false)),
            server);
    assertTrue(result.outcome().isSafe(), result.detail());
    assertTrue(Files.exists(dir.resolve("always")));
    assertFalse(Files.exists(dir.resolve("failed")));
  }

  @Test
  void unreachableCountsAsFencedOnlyWhenConfigured() throws Exception {
    freeze();
    try (BlackHoleHost unreachableHost = BlackHoleHost.open()) {
      ServerAddress unreachable = new ServerAddress("127.0.0.1", unreachableHost.port());
      Hook plain = hook("exit 0", TIMEOUT);
      Hook powerOffHook = new Hook(plain.command(), plain.deadline(), plain.when(), true);
      assertFalse(hooks.run(command(unreachable, true), List.of(plain), server).outcome().isSafe());
      SiteEvent.HookDone result =
          hooks.run(command(unreachable, true), List.of(powerOffHook), server);
      assertTrue(result.outcome().isSafe(), result.detail());
      assertFalse(
          hooks.run(command(db.address(), true), List.of(powerOffHook), server).outcome().isSafe(),
          "a frozen server's kernel still accepts");
    }
    db.thaw();
  }
}
