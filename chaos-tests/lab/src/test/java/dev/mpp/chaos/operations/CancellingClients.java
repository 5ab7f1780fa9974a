package dev.mpp.chaos.operations;

import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.RepeatingTask;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Applications that cancel an insert after a second, as real drivers and users do. Each cancel logs
 * in again and sends {@code KILL}. Records the inserts that the clients saw succeed. Thread-safe.
 */
final class CancellingClients implements AutoCloseable {
  private static final int TIMEOUT_SECONDS = 1;
  private static final Duration LOGIN_PAUSE = Duration.ofMillis(200);
  private static final AtomicLong RUN_IDS = new AtomicLong(1_000);

  /**
   * A cancel releases only the leader of a commit group, and the other members then see success.
   * These clients must therefore outnumber all other writers.
   */
  private static final int CLIENTS_PER_KIND = 3;

  enum Cancel {
    /** Connector/J's query timeout. */
    QUERY_TIMEOUT,
    /** {@link Connection#abort} in MariaDB's driver. */
    ABORT,
    /** Ctrl-C in the {@code mariadb} client. */
    INTERRUPT,
    /** A bystander without a timeout. */
    NONE
  }

  private final DatabaseServer server;
  private final long runId = RUN_IDS.incrementAndGet();
  private final Set<RowKey> acknowledged = ConcurrentHashMap.newKeySet();
  private final Set<Cancel> usedCancels = ConcurrentHashMap.newKeySet();
  private final List<RepeatingTask> clients = new ArrayList<>();

  /** Starts the clients, which stay with this server, and pause for this time between inserts. */
  CancellingClients(NetworkContext network, DatabaseServer server, Duration pause) {
    this.server = server;
    for (Cancel cancel : Cancel.values()) {
      for (int i = 0; i < CLIENTS_PER_KIND; i++) {
        var client = new Client(clients.size(), cancel, pause);
        clients.add(
            network.runInside(
                () ->
                    new RepeatingTask(
                        "client-" + cancel, Duration.ZERO, client::insert, client::disconnect)));
      }
    }
  }

  /** Returns whether every client has an acknowledged insert. */
  boolean haveAllWritten() {
    return acknowledged.stream().map(RowKey::writer).distinct().count() == clients.size();
  }

  /** Returns the kinds of client whose insert has lasted long enough to be cancelled. */
  Set<Cancel> usedCancels() {
    return Set.copyOf(usedCancels);
  }

  int countAcknowledged() {
    return acknowledged.size();
  }

  /** Returns the acknowledged inserts that the other server lacks. */
  Set<RowKey> findLostOn(DatabaseServer other) {
    Set<RowKey> lost = new HashSet<>(acknowledged);
    for (List<String> row :
        other.rows("SELECT writer, seq FROM demo.ledger WHERE run = " + runId)) {
      lost.remove(new RowKey(Integer.parseInt(row.getFirst()), Long.parseLong(row.getLast())));
    }
    return lost;
  }

  @Override
  public void close() {
    clients.parallelStream().forEach(RepeatingTask::close);
  }

  /** Used only by its own thread. */
  private final class Client {
    private final int id;
    private final Cancel cancel;
    private final Duration pause;
    private long sequence;
    private @Nullable Connection connection;

    Client(int id, Cancel cancel, Duration pause) {
      this.id = id;
      this.cancel = cancel;
      this.pause = pause;
    }

    void insert() {
      String sql =
          "INSERT INTO demo.ledger (run, writer, seq) VALUES (%d, %d, %d)"
              .formatted(runId, id, ++sequence);
      if (cancel == Cancel.INTERRUPT ? runInConsole(sql) : runInDriver(sql)) {
        acknowledged.add(new RowKey(id, sequence));
      }
      Waits.pause(connection == null && pause.compareTo(LOGIN_PAUSE) < 0 ? LOGIN_PAUSE : pause);
    }

    private boolean runInConsole(String sql) {
      List<String> command =
          new ArrayList<>(
              List.of("timeout", "--foreground", "-s", "INT", "-k", "40", TIMEOUT_SECONDS + "s"));
      command.addAll(List.of("mariadb", "--no-defaults", "-vvv", "--unbuffered", "-uapp"));
      command.addAll(List.of("-h" + server.address(), "-e", sql));
      var result =
          SystemCommands.execute(
              command, Map.of("MYSQL_PWD", server.secret("app")), Path.of("."), "");
      if (result.exitCode() >= 124) { // The exit statuses of timeout(1) after it has sent a signal.
        usedCancels.add(cancel);
      }
      return result.output().contains("Query OK");
    }

    private boolean runInDriver(String sql) {
      try {
        if (connection == null) {
          String url =
              cancel == Cancel.ABORT ? "jdbc:mariadb://%s?sslMode=disable" : "jdbc:mysql://%s";
          connection =
              DriverManager.getConnection(
                  url.formatted(server.address()), "app", server.secret("app"));
        }
        execute(connection, sql);
        return true;
      } catch (SQLException unknownOutcome) {
        disconnect();
        return false;
      }
    }

    private void execute(Connection session, String sql) throws SQLException {
      // The thread is started here, so that it is in the clients' network namespace.
      var finished = new CompletableFuture<Boolean>();
      UncheckedIo.runInBackground(() -> cancelUnlessFinished(session, finished));
      try (Statement statement = session.createStatement()) {
        if (cancel == Cancel.QUERY_TIMEOUT) {
          statement.setQueryTimeout(TIMEOUT_SECONDS);
        }
        statement.executeUpdate(sql);
      } finally {
        finished.complete(true);
      }
    }

    private void cancelUnlessFinished(Connection session, Future<Boolean> finished)
        throws SQLException {
      if (!UncheckedIo.tryRun(() -> finished.get(TIMEOUT_SECONDS, TimeUnit.SECONDS))) {
        usedCancels.add(cancel);
        if (cancel == Cancel.ABORT) {
          session.abort(Runnable::run);
        }
      }
    }

    void disconnect() {
      Connection session = connection;
      connection = null;
      if (session != null) {
        UncheckedIo.tryRun(session::close);
      }
    }
  }
}
