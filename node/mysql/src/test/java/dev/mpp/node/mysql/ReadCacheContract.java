package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ServiceKind;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.connection.JdbcSession;
import dev.mpp.node.mysql.sql.ReadCache;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that inspections share round trips, and that each task gets its own results. */
abstract class ReadCacheContract extends RealServerTestBase {
  private final AtomicInteger roundTrips = new AtomicInteger();
  private final Map<String, String> results = new TreeMap<>();
  private ServerProcess db;
  private ServerSession session;

  @BeforeAll
  void startServer() throws Exception {
    db = startPrepared(73);
  }

  @BeforeEach
  void openCountingSession() throws Exception {
    ServerSession real = closeLater(db.openAdminSession());
    InvocationHandler counter =
        (_, method, arguments) -> {
          if (method.getName().endsWith("Statement")) {
            roundTrips.incrementAndGet();
          }
          return method.invoke(real.connection(), arguments);
        };
    var connection =
        (Connection)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, counter);
    session =
        new ServerSession(
            real.address(),
            new JdbcSession(connection, real.session().id(), real.version()),
            real.dialect());
    roundTrips.set(0);
    results.clear();
  }

  @Test
  void needsAsManyRoundTripsAsTheLongestTask() throws Exception {
    session.inspectTogether(
        List.of(
            () -> results.put("a", value("SELECT CONCAT(?, '?')", value("SELECT ?", "it's; a"))),
            () -> results.put("b", value("SELECT '?' -- a comment")),
            () ->
                session.inspectTogether(
                    List.of(read("c", "SELECT 1 FROM DUAL WHERE 0"), read("d", "SELECT 4"))),
            read("e", "SELECT 4")));

    assertEquals(Map.of("a", "it's; a?", "b", "?", "c", "", "d", "4", "e", "4"), results);
    assertEquals(2, roundTrips.get());
  }

  @Test
  void reportsAnErrorOnlyToTheTaskThatCausedIt() throws Exception {
    session.inspectTogether(
        List.of(
            read("a", "SELECT 1"),
            () ->
                results.put(
                    "b",
                    ServerError.NO_TABLE.defaultOnError("none", () -> value("SELECT 1 FROM no.t"))),
            read("c", "SELECT 3")));

    assertEquals(Map.of("a", "1", "b", "none", "c", "3"), results);
  }

  @Test
  void throwsTheFirstTasksFailureAfterAllHaveEnded() {
    List<ReadCache.Task> tasks =
        List.of(
            () -> value("SELECT first" + value("SELECT 1")),
            () -> value("SELECT second"),
            () -> results.put("c", value("SELECT HEX(?)", value("SELECT 2"))));

    var failure = assertThrows(IOException.class, () -> session.inspectTogether(tasks));

    assertContains(failure.getMessage(), "first1");
    assertEquals(Map.of("c", "32"), results);
  }

  @Test
  void failsEveryTaskWhenTheSessionIsLost() throws Exception {
    db.execute("KILL " + session.session().id());

    assertThrows(
        IOException.class,
        () -> session.inspectTogether(List.of(read("a", "SELECT 1"), read("b", "SELECT 2"))));

    assertEquals(Map.of(), results);
  }

  @Test
  void readsAgainAfterAChange() throws Exception {
    String values =
        session.inspect(
            connection -> {
              String before = value("SELECT @v");
              Rows.query(connection, "SET @v = 'new'");
              return before + "," + value("SELECT @v") + "," + value("SELECT @v");
            });

    assertEquals(",new,new", values);
    assertEquals(3, roundTrips.get());
  }

  @Test
  void checksAServerInFewRoundTrips() throws Exception {
    var requirements =
        new ServerCheck.Requirements(
            "mpp",
            true,
            true,
            false,
            Optional.empty(),
            Optional.empty(),
            ServiceKind.FAILOVER,
            Set.of(db.address()),
            ServerCheck.ServerUsage.CANDIDATE,
            List.of(),
            List.of(),
            List.of(),
            false);

    int findings = ServerCheck.run(session, requirements).findings().size();

    assertTrue(findings > 20, findings + " findings");
    assertTrue(roundTrips.get() <= 22, roundTrips + " round trips");
  }

  private ReadCache.Task read(String name, String sql) {
    return () -> results.put(name, value(sql));
  }

  private String value(String sql, Object... parameters) throws SQLException {
    return Rows.queryValue(session.connection(), sql, parameters);
  }
}
