package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TcpProxy;
import dev.mpp.node.mysql.account.LoginBarrierMode;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which logins the login barrier admits and holds back (R39). Each test has its own ACTIVE
 * server, whose semi-sync replica connects through a proxy.
 */
class MariaDbLoginBarrierIT extends RealServerTestBase {
  private static final String VOUCHES =
      "IS_USED_LOCK(CONCAT('mpp_acks_', FLOOR(@@timestamp * 10))) IS NOT NULL";
  private static final String COMMITTING = "USER = '%s' AND STATE REGEXP 'Commit|ACK'";
  private static final String STRICT_MODES =
      "sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES,EMPTY_STRING_IS_NULL,HIGH_NOT_PRECEDENCE,TRADITIONAL'";

  private ServerProcess source;
  private ServerProcess replica;
  private String baseDirectory;
  private TcpProxy link;
  private ManagedServerFixture server;
  private DeadManLockRenewer renewals;

  MariaDbLoginBarrierIT() {
    super(seconds(60));
  }

  /** A query timeout sends KILL QUERY, and the abort of MariaDB's driver sends KILL. */
  @ParameterizedTest
  @CsvSource({"KILL QUERY, ON", "KILL, ON", "KILL QUERY, OFF", "KILL, OFF"})
  void cancelLosesCommitOfBystanderOnlyWithoutBarrier(String kill, LoginBarrierMode mode)
      throws Exception {
    start(mode);
    List<Connection> clients = connectClients(4);
    List<String> ids = new ArrayList<>();
    for (Connection client : clients) {
      ids.add(Rows.queryValue(client, "SELECT CONNECTION_ID()"));
    }
    link.stall();
    // Behind a waiting and a queued group, the third commit leads a group with the fourth.
    List<Future<Boolean>> commits = startStalledCommits(clients);
    List<Future<Boolean>> cancels = new ArrayList<>();
    for (String id : ids.subList(0, 3)) {
      cancels.add(inBackground(() -> loginAndRun("app", kill + " " + id)));
    }
    if (mode == LoginBarrierMode.ON) {
      awaitWaitingLogins(cancels);
      server.fence();
      for (Future<Boolean> commit : commits) {
        assertFalse(commit.get(60, TimeUnit.SECONDS), "acknowledged without a replica");
      }
      await("the fence ends the wait", () -> cancels.stream().allMatch(Future::isDone));
    } else {
      assertTrue(commits.getLast().get(60, TimeUnit.SECONDS));
      assertEquals(0, replica.countRows("app.t"));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "false, one-thread-per-connection",
    "false, pool-of-threads",
    "true, one-thread-per-connection",
    "true, pool-of-threads"
  })
  void queryTimeoutsLoseNothingUntilDeadManFences(boolean freezes, String threads)
      throws Exception {
    start(LoginBarrierMode.ON, "--thread-handling=" + threads);
    WriteLoad load = closeLater(WriteLoad.withQueryTimeouts(source, 12));
    String releasedBefore = readStatus("Rpl_semi_sync_master_no_tx");
    if (freezes) {
      source.freeze();
      link.stall();
      sleep(seconds(3)); // The timeouts expire meanwhile.
      source.thaw();
    } else {
      link.stall();
      sleep(seconds(4));
      // Stalled commits occupy the whole thread pool, even without the barrier.
      if (!threads.equals("pool-of-threads")) {
        assertEquals(releasedBefore, readStatus("Rpl_semi_sync_master_no_tx"));
      }
    }
    renewals.close();
    server.close();
    await("the dead-man switch fences", source::isFenced);
    load.close();
    String received = replica.queryRows("SHOW SLAVE STATUS").getFirst().get("Gtid_IO_Pos");
    assertEquals("0", replica.queryValue("SELECT MASTER_GTID_WAIT('%s', 15)".formatted(received)));
    assertEquals(Set.of(), load.missingOn(replica));
  }

  /** No commit waits before the freeze. The statement and its cancel both start at the thaw. */
  @Test
  void cancelThatWasSentDuringFreezeReleasesNoCommit() throws Exception {
    start(LoginBarrierMode.ON);
    Connection client = connectClients(1).getFirst();
    String id = Rows.queryValue(client, "SELECT CONNECTION_ID()");
    source.freeze();
    link.stall();
    Future<Boolean> commit = startCommit(client);
    sleep(millis(600));
    Future<Boolean> cancel = inBackground(() -> loginAndRun("app", "KILL QUERY " + id));
    sleep(millis(200));
    source.thaw();
    awaitWaitingLogins(List.of(cancel));
    server.fence();
    assertFalse(commit.get(60, TimeUnit.SECONDS), "acknowledged without a replica");
  }

  @Test
  void ctrlCReleasesNoCommit(@TempDir Path directory) throws Exception {
    start(LoginBarrierMode.ON);
    link.stall();
    Path output = directory.resolve("output");
    Process client =
        program("mariadb", "-vvv", "-n", "-e", "INSERT INTO app.t (v) VALUES (1)")
            .redirectOutput(output.toFile())
            .start();
    closeLater(client::destroyForcibly);
    awaitStall("app", 1);
    long loginsBefore = Long.parseLong(readStatus("Connections"));
    assertEquals(0, new ProcessBuilder("kill", "-INT", "" + client.pid()).start().waitFor());
    sleep(seconds(2));
    assertTrue(Long.parseLong(readStatus("Connections")) > loginsBefore + 1, "no cancel was sent");
    assertEquals("0", readStatus("Rpl_semi_sync_master_no_tx"));
    server.fence();
    assertTrue(client.waitFor(60, TimeUnit.SECONDS));
    assertFalse(Files.readString(output).contains("Query OK"), Files.readString(output));
  }

  /** A watcher that vouches without evidence, even once after its start, lets cancels through. */
  @Test
  void watcherNeverVouchesDuringStall() throws Exception {
    start(LoginBarrierMode.ON);
    List<Connection> clients = connectClients(1);
    link.stall();
    startStalledCommits(clients);
    Connection root = closeLater(source.connectAsRoot());
    assertNeverVouches(root);
    source.freeze();
    sleep(seconds(1));
    source.thaw();
    assertNeverVouches(root);
    String watcher = Rows.queryValue(root, "SELECT IS_USED_LOCK('mpp_ack_watcher')");
    Rows.query(root, "KILL " + watcher);
    await("the watcher exits", () -> source.countSessions("ID = " + watcher) == 0);
    Rows.query(root, "CALL mpp.set_login_barrier(1)");
    assertNeverVouches(root);
  }

  @Test
  void admitsValidLoginsWithoutPauseWhileAcksFlow(@TempDir Path directory) throws Throwable {
    Path temporary = Files.createDirectory(directory.resolve("tmp"));
    start(LoginBarrierMode.ON, "--tmpdir=" + temporary);
    closeLater(WriteLoad.throttled(source, 2));
    for (String setting :
        List.of(
            "max_prepared_stmt_count = 0",
            "sql_mode = 'ORACLE'",
            STRICT_MODES,
            "tx_read_only = 1",
            "max_join_size = 1",
            "sql_safe_updates = 1",
            "tmp_disk_table_size = 1024",
            "tmp_memory_table_size = 0",
            "time_zone = '+13:00'",
            "autocommit = 0")) {
      withGlobal(setting, () -> awaitLoginWithoutPause(setting));
    }
    for (String charset : List.of("latin1", "sjis", "binary")) {
      assertSucceeds(program("mariadb", "--default-character-set=" + charset, "-e", "DO 1"));
    }
    for (String lock : List.of("FLUSH TABLES WITH READ LOCK", "LOCK TABLES mysql.proc WRITE")) {
      try (Connection root = source.connectAsRoot()) {
        Rows.query(root, lock);
        awaitLoginWithoutPause(lock);
      }
    }
    source.executeUnlogged("CREATE USER old IDENTIFIED BY 'app' PASSWORD EXPIRE");
    assertSucceeds(
        program("mariadb", "-uold", "--connect-expired-password", "-e", "SET @allowed = 1"));
    assertSucceeds(
        program("mariadb-dump", "--all-databases", "--events", "--routines", "--no-data"));
    // Like a full tmpdir, a missing one fails every temporary table on disk.
    Path hidden = Files.move(temporary, directory.resolve("hidden"));
    awaitLoginWithoutPause("no tmpdir");
    Files.move(hidden, temporary);
    // An old dump drops MPP's objects.
    source.executeUnlogged("DROP EVENT mpp.ack_watcher; DROP PROCEDURE mpp.watch_acks");
    awaitLoginWithoutPause("no objects");
    source.execute("KILL " + source.queryValue("SELECT IS_USED_LOCK('mpp_ack_watcher')"));
    await("the watcher exits", () -> !source.evaluatesTrue(VOUCHES));
    assertTrue(loginAndRun("app", "DO 1"));
  }

  @Test
  void holdsBackLoginsInEverySqlModeAndUnderEveryName() throws Throwable {
    start(LoginBarrierMode.ON);
    source.executeUnlogged(
        """
        CREATE USER 'shop@eu' IDENTIFIED BY 'app'; GRANT INSERT ON app.* TO 'shop@eu';
        GRANT PROCESS ON *.* TO app;
        CREATE USER ''@'%' IDENTIFIED BY 'app'; GRANT INSERT ON app.* TO ''@'%'\
        """);
    List<String> users = List.of("app", "shop@eu", "guest");
    List<Connection> clients = new ArrayList<>();
    for (String user : users) {
      clients.add(closeLater(source.connect(user, "app")));
    }
    replica.freeze();
    List<Future<Boolean>> logins = new ArrayList<>();
    for (int i = 0; i < users.size(); i++) {
      String user = users.get(i);
      var _ = startCommit(clients.get(i));
      awaitStall(user, 1);
      logins.add(inBackground(() -> loginAndRun(user, "DO 1")));
    }
    for (String setting :
        List.of("sql_mode = 'ORACLE'", STRICT_MODES, "max_join_size = 1", "sql_select_limit = 0")) {
      withGlobal(
          setting,
          () -> {
            for (String charset : List.of("utf8mb4", "binary")) {
              Process login =
                  program("mariadb", "--default-character-set=" + charset, "-e", "DO 1").start();
              closeLater(login::destroyForcibly);
              logins.add(inBackground(() -> login.waitFor() == 0));
            }
            awaitWaitingLogins(logins);
          });
    }
    replica.thaw();
    for (Future<Boolean> login : logins) {
      assertTrue(login.get(60, TimeUnit.SECONDS));
    }
  }

  @Test
  void keepsConnectionsForOthersAndFailsLoginsOfLongStall() throws Exception {
    start(LoginBarrierMode.ON, "--max-connections=60");
    source.executeUnlogged("CREATE USER reader IDENTIFIED BY 'app'");
    List<Connection> clients = connectClients(1);
    link.stall();
    startStalledCommits(clients);
    Future<Integer> first = inBackground(() -> program("mariadb", "-e", "DO 1").start().waitFor());
    awaitWaitingLogins(List.of(first));
    List<Future<Boolean>> flood = new ArrayList<>();
    for (int i = 0; i < 70; i++) {
      flood.add(inBackground(() -> loginAndRun("app", "DO 1")));
    }
    await("logins are refused", () -> source.log().contains("few connections are left"));
    await("others get in", () -> canLogIn("reader", "app") && canLogIn("repl", "repl"));
    source.connectAs(MANAGER).close();
    assertNotEquals(0, first.get(120, TimeUnit.SECONDS));
    for (Future<Boolean> login : flood) {
      assertThrows(ExecutionException.class, () -> login.get(120, TimeUnit.SECONDS));
    }
    await("a login times out", () -> source.log().contains("commits have waited 30 s"));
    assertEquals("0", readStatus("Rpl_semi_sync_master_no_tx"));
  }

  /** At this distance, the account has a committing session at all times. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void loginsProceedAfterStallAtRoundTripOf300Millis(boolean hasWatcher) throws Exception {
    start(LoginBarrierMode.ON);
    if (!hasWatcher) {
      keepWatcherFromRunning();
    }
    startWriters(6);
    link.delayRequests(millis(300));
    replica.freeze();
    awaitStall("app", 6);
    sleep(seconds(1)); // The proxy still delivers ACKs.
    List<Future<Boolean>> logins = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      logins.add(inBackground(() -> loginAndRun("app", "DO 1")));
    }
    awaitWaitingLogins(logins);
    replica.thaw();
    for (Future<Boolean> login : logins) {
      assertTrue(login.get(60, TimeUnit.SECONDS));
    }
    assertTrue(loginAndRun("app", "DO 1"));
  }

  @Test
  void fallbackToAsynchronousReplicationEndsTheWait() throws Exception {
    start(LoginBarrierMode.ON);
    keepWatcherFromRunning();
    startWriters(4);
    link.stall();
    awaitStall("app", 4);
    Future<Boolean> login = inBackground(() -> loginAndRun("app", "DO 1"));
    awaitWaitingLogins(List.of(login));
    server.setSemiSyncSource(false);
    assertTrue(login.get(60, TimeUnit.SECONDS));
    awaitLoginWithoutPause("asynchronous replication");
  }

  @Test
  void loginProceedsWithoutAckOnceItsAccountHasNoCommit() throws Exception {
    start(LoginBarrierMode.ON);
    keepWatcherFromRunning();
    List<Connection> clients = connectClients(1);
    String id = Rows.queryValue(clients.getFirst(), "SELECT CONNECTION_ID()");
    link.stall();
    startStalledCommits(clients);
    Future<Boolean> login = inBackground(() -> loginAndRun("app", "DO 1"));
    awaitWaitingLogins(List.of(login));
    source.execute("KILL " + id);
    assertTrue(login.get(60, TimeUnit.SECONDS));
  }

  private void start(LoginBarrierMode mode, String... options) throws Exception {
    source = startPrepared(71, options);
    replica = startPrepared(72);
    closeLater(replica::thaw);
    baseDirectory = source.queryValue("SELECT @@basedir");
    link = closeLater(new TcpProxy(source.address().port()));
    replica.configureSource(source);
    replica.changeSourcePort(link.port());
    replica.execute("START SLAVE");
    server =
        manage(
                ServerOptions.of(source.address(), "orders", MANAGER, seconds(1))
                    .withLoginBarrier(() -> mode))
            .awaitReachable();
    server.promote(1);
    renewals = closeLater(new DeadManLockRenewer(server));
    await("the replica has caught up", () -> replica.binlogGtids().equals(source.binlogGtids()));
    server.setSemiSyncSource(true);
    server.awaitFacts("the replica sends ACKs", facts -> facts.semiSync().clients() == 1);
    if (mode == LoginBarrierMode.ON) {
      await("the watcher vouches", () -> source.evaluatesTrue(VOUCHES));
    }
  }

  private void keepWatcherFromRunning() throws Exception {
    source.executeUnlogged("DROP PROCEDURE mpp.watch_acks");
    String watcher = source.queryValue("SELECT IS_USED_LOCK('mpp_ack_watcher')");
    source.execute("KILL " + watcher);
    await("the watcher exits", () -> source.countSessions("ID = " + watcher) == 0);
  }

  private void startWriters(int count) throws Exception {
    closeLater(WriteLoad.throttled(source, count));
    await("all are past the barrier", () -> source.countSessions("USER = 'app'") == count);
  }

  private List<Connection> connectClients(int count) throws SQLException {
    List<Connection> clients = new ArrayList<>();
    while (clients.size() < count) {
      clients.add(closeLater(source.connectAsApp()));
    }
    return clients;
  }

  /** Each result says whether the client saw its commit succeed. */
  private List<Future<Boolean>> startStalledCommits(List<Connection> clients) throws Exception {
    List<Future<Boolean>> commits = new ArrayList<>();
    for (Connection client : clients) {
      commits.add(startCommit(client));
      awaitStall("app", commits.size());
    }
    return commits;
  }

  private static Future<Boolean> startCommit(Connection client) {
    return inBackground(
        () -> {
          try (Statement statement = client.createStatement()) {
            return statement.executeUpdate("INSERT INTO app.t (v) VALUES (1)") == 1;
          } catch (SQLException e) {
            return false;
          }
        });
  }

  /** Waits until the commits are beyond the first 400 ms, in which nothing protects them. */
  private void awaitStall(String user, int commitCount) throws Exception {
    await(
        "commits are stalled",
        () ->
            source.countSessions(COMMITTING.formatted(user)) == commitCount
                && source.countSessions("STATE LIKE '%semi-sync ACK%' AND TIME_MS > 500") == 1);
  }

  /** Asserts that the logins stay in the barrier for several of its rounds. */
  private static void awaitWaitingLogins(List<? extends Future<?>> logins) {
    sleep(millis(1500));
    for (int i = 0; i < logins.size(); i++) {
      assertFalse(logins.get(i).isDone(), "login " + i + " did not wait");
    }
  }

  /** Samples for two seconds, and until a watcher is running. */
  private static void assertNeverVouches(Connection root) throws SQLException {
    long startNanos = System.nanoTime();
    String hasWatcher = "SELECT IS_USED_LOCK('mpp_ack_watcher') IS NOT NULL";
    while (System.nanoTime() - startNanos < seconds(2).toNanos()
        || Rows.queryValue(root, hasWatcher).equals("0")) {
      assertEquals("0", Rows.queryValue(root, "SELECT " + VOUCHES));
      assertTrue(System.nanoTime() - startNanos < seconds(60).toNanos(), "no watcher");
      sleep(millis(5));
    }
  }

  /** A busy machine can starve the watcher for a moment, so one login is enough. */
  private void awaitLoginWithoutPause(String situation) throws Exception {
    String query =
        "SELECT @@in_transaction + @@warning_count AS leftovers, @mpp_login IS NULL AS immediate";
    await(
        "a login without a pause: " + situation,
        () -> {
          try (Connection client = source.connectAsApp()) {
            var row = Rows.queryRow(client, query);
            assertEquals("0", row.get("leftovers"));
            return Rows.isOn(row, "immediate");
          } catch (SQLException e) {
            return false;
          }
        });
  }

  private boolean loginAndRun(String user, String sql) throws SQLException {
    try (Connection client = source.connect(user, "app")) {
      return Rows.query(client, sql).isEmpty();
    }
  }

  private boolean canLogIn(String user, String password) {
    try (Connection client = source.connect(user, password)) {
      return client.isValid(20);
    } catch (SQLException e) {
      return false;
    }
  }

  private void withGlobal(String setting, Executable work) throws Throwable {
    try (Connection root = source.connectAsRoot()) {
      Rows.query(root, "SET GLOBAL " + setting);
      work.execute();
      Rows.query(root, "SET GLOBAL " + setting.replaceFirst("=.*", "= DEFAULT"));
    }
  }

  private String readStatus(String name) throws SQLException {
    return Rows.text(
        source.queryRows("SHOW GLOBAL STATUS LIKE '" + name + "'").getFirst(), "Value");
  }

  /** Returns a client program of the server or on the PATH, which logs in as the application. */
  private ProcessBuilder program(String name, String... arguments) {
    Path bundled = Path.of(baseDirectory, "bin", name);
    String path = Files.exists(bundled) ? bundled.toString() : name;
    String port = "-P" + source.address().port();
    var builder =
        new ProcessBuilder(
            path, "--no-defaults", "--skip-ssl", "-uapp", "-papp", "-h127.0.0.1", port);
    builder.command().addAll(List.of(arguments));
    return builder.redirectErrorStream(true);
  }

  private static void assertSucceeds(ProcessBuilder program) throws Exception {
    Process process = program.start();
    String output = process.inputReader().readAllAsString();
    assertEquals(0, process.waitFor(), output);
  }

  private static <T> Future<T> inBackground(Callable<T> work) {
    FutureTask<T> task = new FutureTask<>(work);
    Thread.ofPlatform().daemon().start(task);
    return task;
  }
}
