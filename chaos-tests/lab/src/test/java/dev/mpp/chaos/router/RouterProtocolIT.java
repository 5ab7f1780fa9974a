package dev.mpp.chaos.router;

import static dev.mpp.chaos.router.DriverFeatures.errorCodeOf;
import static dev.mpp.chaos.router.SqlClient.assertLosesConnection;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.CloseableStack;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.ScriptedNode;
import dev.mpp.chaos.process.SqlScripts;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.router.DriverFeatures.Feature;
import dev.mpp.chaos.router.DriverFeatures.Kind;
import dev.mpp.chaos.router.DriverFeatures.Session;
import dev.mpp.chaos.router.Endpoint.Driver;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Shows by the router's behavior that it follows the protocol of real drivers and servers. A router
 * that had lost its place in a connection would close a busy one, keep an idle one, or miss an
 * error.
 */
@ParameterizedClass
@EnumSource(LabFlavor.class)
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RouterProtocolIT {
  private static final Duration DRAIN_TIME = Duration.ofSeconds(30);

  /** Only idleness can close a connection within this time. */
  private static final Duration BEFORE_DRAIN_DEADLINE = DRAIN_TIME.minusSeconds(5);

  private static final String INSERT = "INSERT INTO marks VALUES ('')";
  private static final int OPTION_PREVENTS_STATEMENT = 1290;
  private static final int ABORTED_CONNECTION = 1184;

  @TempDir private static Path folder;
  private static ScriptedService service;
  private static DatabaseServer server;
  private static ScriptedNode node;
  private static DriverFeatures features;

  @Parameter private LabFlavor flavor;
  private final CloseableStack resources = new CloseableStack();

  /** The name of each session that this test has opened, by its ID at the server. */
  private final Map<String, String> sessionNames = new HashMap<>();

  @BeforeParameterizedClassInvocation
  static void startService(LabFlavor flavor) {
    service = new ScriptedService(folder.resolve(flavor.label()), flavor);
    server = service.server();
    node = service.node();
    features = new DriverFeatures(service);
  }

  @AfterParameterizedClassInvocation
  static void stopService() throws Exception {
    if (service != null) {
      service.close();
    }
  }

  @AfterEach
  void restoreService() throws Exception {
    resources.close();
    server.run("SET GLOBAL read_only = 0, lc_messages = en_US");
    node.reportState("serving");
  }

  @Test
  void everyFeatureGivesTheSameResultAsDirectly() throws Exception {
    for (Feature feature : features.all()) {
      Session direct = feature.open(service.direct());
      Session routed = feature.open(service.router().writes());
      try (var _ = direct.client();
          var _ = routed.client()) {
        assertEquals(direct.feature().call(), routed.feature().call(), feature.name());
      }
    }
  }

  @Test
  void holdClosesIdleConnections() throws Exception {
    forEach(open(service.router().writes(), _ -> true), session -> session.feature().call());
    awaitDrained(node.startHold(DRAIN_TIME));
  }

  @Test
  void holdLetsOpenTransactionsCommit() throws Exception {
    server.run("TRUNCATE demo.marks");
    List<Session> sessions = open(service.router().writes(), kind -> kind != Kind.OPAQUE);
    forEach(
        sessions,
        session -> {
          session.feature().call();
          session.client().execute("BEGIN");
          session.client().execute(INSERT);
          if (session.kind() != Kind.RESETS_SESSION) {
            session.feature().call();
          }
        });
    String hold = startHoldAndAwaitClosingOfIdleConnections();

    forEach(sessions, session -> session.client().execute("COMMIT"));

    assertEquals(
        List.of(List.of(String.valueOf(sessions.size()))),
        server.rows("SELECT COUNT(*) FROM demo.marks"));
    awaitDrained(hold);
  }

  @Test
  void holdLetsRunningStatementsFinish() throws Exception {
    List<Session> sessions = open(service.router().writes(), _ -> true);
    forEach(sessions, session -> session.feature().call());
    Connection blocker = resources.add(server.runInOpenSession("LOCK TABLES demo.marks WRITE"));
    Map<Session, Future<String>> inserts = new HashMap<>();
    sessions.forEach(s -> inserts.put(s, startCall(() -> s.client().execute(INSERT))));
    await().until(() -> countStatements(INSERT) == sessions.size());
    String hold = startHoldAndAwaitClosingOfIdleConnections();

    blocker.close();

    forEach(sessions, session -> inserts.get(session).get(30, TimeUnit.SECONDS));
    awaitDrained(hold);
  }

  @Test
  void readOnlyErrorBecomesLostConnection() throws Exception {
    List<Session> sessions = open(service.router().writes(), kind -> kind != Kind.OPAQUE);
    forEach(sessions, session -> session.feature().call());
    fence();
    forEach(sessions, session -> assertLosesConnection(() -> session.client().execute(INSERT)));
  }

  @Test
  void readOnlyErrorOfPreparedStatementOrCommitBecomesLostConnection() throws Exception {
    for (Driver driver : Driver.values()) {
      server.run("SET GLOBAL read_only = 0");
      Endpoint endpoint = service.router().writes();
      PreparedStatement insert =
          keep(endpoint.connect(driver, false, "useServerPrepStmts=true"))
              .prepareStatement("INSERT INTO marks VALUES (?)");
      insert.setString(1, "prepared");
      insert.execute();
      Connection transaction = keep(endpoint.connect(driver, false, ""));
      SqlScripts.run(transaction, "BEGIN;\n" + INSERT);
      Connection several = keep(endpoint.connect(driver, false, "allowMultiQueries=true"));

      fence();

      assertLosesConnection(insert::execute);
      assertLosesConnection(() -> SqlScripts.run(transaction, "COMMIT"));
      assertLosesConnection(() -> SqlScripts.run(several, "SELECT n FROM numbers; " + INSERT));
    }
  }

  @Test
  void translatedReadOnlyErrorBecomesLostConnection() throws Exception {
    List<Connection> connections = new ArrayList<>();
    for (String locale : List.of("de_DE", "es_ES", "pt_BR", "ja_JP", "zh_CN")) {
      connections.add(keep(service.router().writes().connect()));
      SqlScripts.run(connections.getLast(), "SET lc_messages = " + locale);
    }
    fence();
    assertAll(connections.stream().map(c -> () -> assertLosesConnection(() -> insert(c))));
  }

  @Test
  void otherRefusalsReachTheClient() throws Exception {
    String export = "SELECT 1 INTO OUTFILE '%s'".formatted(folder.resolve("read-only"));
    forEach(
        open(service.router().writes(), _ -> true),
        session -> {
          SqlClient client = session.client();
          assertEquals(OPTION_PREVENTS_STATEMENT, errorCodeOf(() -> client.execute(export)));
          client.execute("START TRANSACTION READ ONLY");
          assertEquals(1792, errorCodeOf(() -> client.execute(INSERT)));
          client.execute("ROLLBACK");
        });
  }

  @Test
  void readOnlyErrorOnReadPortReachesTheClient() throws Exception {
    List<Session> sessions = open(service.router().reads(), _ -> true);
    fence();
    forEach(
        sessions,
        session -> {
          SqlClient client = session.client();
          assertEquals(OPTION_PREVENTS_STATEMENT, errorCodeOf(() -> client.execute(INSERT)));
          client.execute("SELECT 1");
        });
  }

  /** The barrier refuses at once when a commit is stalled and few connections are left. */
  @Test
  void refusalByLoginBarrierBecomesLostConnection() throws Exception {
    assumeTrue(flavor == LabFlavor.MARIADB, "only MariaDB has the login barrier");
    Connection root = resources.add(server.connectAsRoot());
    Connection writer = keep(service.direct().connect());
    for (int i = 0; i < 20; i++) {
      keep(service.direct().connect());
    }
    resources.<AutoCloseable>add(
        () ->
            SqlScripts.run(
                root,
                "SET GLOBAL max_connections = 100, rpl_semi_sync_master_enabled = 0,"
                    + " init_connect = ''"));
    SqlScripts.run(
        root, "SET GLOBAL rpl_semi_sync_master_enabled = 1;\nCALL mpp.write_login_barrier(1)");
    var _ = startCall(() -> insert(writer));
    await().until(() -> service.status("Rpl_semi_sync_master_wait_sessions") == 1);
    List<Feature> followed = select(kind -> kind == Kind.FOLLOWED, "errors");

    for (Feature feature : followed) {
      await().until(() -> countConnections(root) == 22);
      SqlScripts.run(root, "SET GLOBAL max_connections = 24");
      assertEquals(
          ABORTED_CONNECTION,
          findServerErrorCode(() -> logIn(feature, service.direct())),
          feature.name());
      await().until(() -> countConnections(root) == 22);
      assertEquals(
          0, findServerErrorCode(() -> logIn(feature, service.router().writes())), feature.name());
    }
  }

  /**
   * A driver cancels by logging in again. If that login waits through a change of writer, its KILL
   * names a session of the former writer, and would hit an unrelated one.
   */
  @Test
  void lateKillDoesNotReachTheNewWriter() throws Exception {
    Endpoint endpoint = service.router().writes();
    resources.add(server.runInOpenSession("LOCK TABLES demo.marks WRITE"));
    String victim = connectionId(new SqlClient.Jdbc(keep(service.direct().connect())));
    List<Callable<Object>> cancels = new ArrayList<>();
    for (Driver driver : Driver.values()) {
      Statement statement = keep(endpoint.connect(driver, false, "")).createStatement();
      var _ = startCall(() -> statement.execute(INSERT));
      cancels.add(() -> UncheckedIo.tryRun(statement::cancel));
    }
    await().until(() -> countStatements(INSERT) == cancels.size());
    cancels.add(() -> assertKillIsRefused(DriverFeatures.startPyMySql(endpoint), "kill " + victim));
    for (String kill : List.of("KILL QUERY ", "/* cancel */ kill ", "\tKill CONNECTION ")) {
      cancels.add(
          () ->
              assertKillIsRefused(
                  features.startCommandLine(endpoint, false, "--comments"), kill + victim));
    }
    long killCount = service.status("Com_kill");

    node.reportState("doubt");
    List<Future<Object>> running = cancels.stream().map(RouterProtocolIT::startCall).toList();
    await().until(() -> service.router().countWaitingClients() == cancels.size());
    node.changeWriter();
    for (Future<Object> cancel : running) {
      cancel.get(60, TimeUnit.SECONDS);
    }

    assertEquals(killCount, service.status("Com_kill"));
    try (Connection later = endpoint.connect()) {
      SqlScripts.run(later, "KILL " + victim);
    }
    assertEquals(killCount + 1, service.status("Com_kill"), "a later connection may kill");
  }

  /** Aborts the connection after the test, which is possible even if it is lost or busy. */
  private Connection keep(Connection connection) {
    return resources.add(new SqlClient.Jdbc(connection)).connection();
  }

  private List<Feature> select(Predicate<Kind> kinds, String nameSuffix) {
    return features.all().stream()
        .filter(feature -> kinds.test(feature.kind()) && feature.name().endsWith(nameSuffix))
        .toList();
  }

  private List<Session> open(Endpoint endpoint, Predicate<Kind> kinds) throws Exception {
    List<Session> sessions = new ArrayList<>();
    for (Feature feature : select(kinds, "")) {
      Session session = feature.open(endpoint);
      sessionNames.put(connectionId(resources.add(session.client())), session.name());
      sessions.add(session);
    }
    return sessions;
  }

  /** Runs the step for every session, and reports all that fail. */
  private static void forEach(List<Session> sessions, ThrowingConsumer<Session> step) {
    assertAll(
        sessions.stream()
            .map(session -> () -> assertAll(session.name(), () -> step.accept(session))));
  }

  /**
   * Starts a hold, and waits until the router has closed two idle connections that are younger than
   * all others. By then it has closed every connection that it takes for idle.
   */
  private String startHoldAndAwaitClosingOfIdleConnections() throws SQLException {
    List<String> ids = new ArrayList<>();
    for (boolean tls : List.of(false, true)) {
      Connection idle = service.router().writes().connect(Driver.MYSQL, tls, "");
      ids.add(connectionId(resources.add(new SqlClient.Jdbc(idle))));
    }
    String hold = node.startHold(DRAIN_TIME);
    await()
        .atMost(BEFORE_DRAIN_DEADLINE)
        .until(() -> listConnectionIds().stream().noneMatch(ids::contains));
    assertFalse(node.isDrained(hold), "busy connections remain");
    return hold;
  }

  private void awaitDrained(String hold) {
    await()
        .atMost(BEFORE_DRAIN_DEADLINE)
        .untilAsserted(
            () -> {
              List<String> open =
                  listConnectionIds().stream()
                      .filter(sessionNames::containsKey)
                      .map(sessionNames::get)
                      .toList();
              assertEquals(List.of(), open);
              assertTrue(node.isDrained(hold), "the router acknowledges the hold");
            });
  }

  /** Makes the server read-only before any node reports it. */
  private void fence() {
    server.run(flavor.pick("SET GLOBAL read_only = 1", "SET GLOBAL super_read_only = 1"));
  }

  private static String connectionId(SqlClient client) throws SQLException {
    return client.execute("SELECT CONNECTION_ID()").lines().toList().getLast();
  }

  private static List<String> listConnectionIds() {
    return server.run("SELECT ID FROM information_schema.PROCESSLIST").lines().toList();
  }

  private static long countStatements(String sql) {
    return server.rows("SELECT INFO FROM information_schema.PROCESSLIST").stream()
        .filter(row -> row.getFirst().startsWith(sql))
        .count();
  }

  private static int countConnections(Connection root) throws SQLException {
    return Integer.parseInt(
        SqlScripts.queryValue(root, "SHOW STATUS LIKE 'Threads_connected'").orElseThrow());
  }

  private static String insert(Connection connection) throws SQLException {
    return SqlScripts.run(connection, INSERT);
  }

  private static String logIn(Feature feature, Endpoint endpoint) throws Exception {
    try (SqlClient client = feature.open(endpoint).client()) {
      return client.execute("SELECT 1");
    }
  }

  /** Requires the call to fail, and returns the server's error code; 0 for a lost connection. */
  private static int findServerErrorCode(Callable<String> call) throws Exception {
    try {
      throw new AssertionError("the call has succeeded: " + call.call());
    } catch (SQLException e) {
      SQLException cause = e;
      while (cause.getCause() instanceof SQLException deeper && cause.getErrorCode() <= 0) {
        cause = deeper;
      }
      return SqlClient.isLostConnection(cause) ? 0 : cause.getErrorCode();
    }
  }

  private static boolean assertKillIsRefused(SqlClient.Program client, String sql) {
    try (client) {
      assertLosesConnection(() -> client.execute(sql));
      return true;
    }
  }

  private static <T> Future<T> startCall(Callable<T> call) {
    FutureTask<T> task = new FutureTask<>(call);
    UncheckedIo.THREADS.execute(task);
    return task;
  }
}
