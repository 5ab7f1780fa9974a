package dev.mpp.node.mysql.sql;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Saves round trips while a server is inspected through {@link Rows}. A repeated query is answered
 * from memory, and the queries of {@linkplain #runTogether independent tasks} are sent in batches.
 * Code that waits for a change must not run in such a scope. Any statement that is not known to be
 * a read empties the cache.
 *
 * <p>Each task has a thread, but runs only while it holds this object's monitor, which it releases
 * to wait for a result. The last task that has to wait sends the batch.
 */
public final class ReadCache {
  private static final ScopedValue<ReadCache> CURRENT = ScopedValue.newInstance();

  /** Has one result set. A query with a time limit is excluded, because a batch may be repeated. */
  private static final Pattern BATCHABLE =
      Pattern.compile("\\s*(SELECT|SHOW|WITH)\\s(?!/\\*\\+)[^;]*");

  private static final Pattern OTHER_READ =
      Pattern.compile(
          "\\s*(SELECT\\s|SET STATEMENT \\w+ = \\d+ FOR SELECT\\s|CALL mpp\\.(describe|show)_)[^;]*");

  /** A part of an inspection. It must not change the session's variables. */
  public interface Task {
    void run() throws SQLException, IOException;
  }

  private record Query(String sql, List<Object> parameters) {}

  /** A query's result sets or its error, once it has been sent. */
  private static final class Reply {
    private final Query query;
    private @Nullable List<List<Map<String, String>>> results;
    private @Nullable SQLException failure;

    Reply(Query query) {
      this.query = query;
    }

    boolean hasArrived() {
      return results != null || failure != null;
    }
  }

  private final Connection connection;
  private final Map<Query, Reply> replies = new HashMap<>();
  private final List<Reply> unsent = new ArrayList<>();

  /** The condition of each thread that is in {@link #await}. */
  private final List<BooleanSupplier> awaited = new ArrayList<>();

  private int threads = 1;

  private ReadCache(Connection connection) {
    this.connection = connection;
  }

  /** Runs an inspection that changes nothing. Other connections are not affected. */
  public static <T> T during(
      Connection connection, ScopedValue.CallableOp<T, IOException> inspection) throws IOException {
    return isActiveFor(connection)
        ? inspection.call()
        : ScopedValue.where(CURRENT, new ReadCache(connection)).call(inspection);
  }

  /**
   * Runs tasks that change nothing and do not depend on each other, in as many round trips as the
   * longest of them needs. The tasks take turns, so they can share data without locks. When all
   * have ended, the failure of the first task in the list that has one is thrown.
   */
  public static void runTogether(Connection connection, List<Task> tasks)
      throws SQLException, IOException {
    ReadCache cache = isActiveFor(connection) ? CURRENT.get() : new ReadCache(connection);
    for (FutureTask<Boolean> finished : cache.runAll(tasks)) {
      if (finished.state() == Future.State.FAILED) {
        switch (finished.exceptionNow()) {
          case SQLException e -> throw e;
          case IOException e -> throw e;
          case RuntimeException e -> throw e;
          case Throwable e -> throw new IllegalStateException(e);
        }
      }
    }
  }

  /** Adds queries that will be needed soon to the next batch, if a cache is active. */
  public static void prefetch(Connection connection, List<String> queries) {
    if (isActiveFor(connection)) {
      queries.forEach(sql -> CURRENT.get().enqueue(new Query(sql, List.of())));
    }
  }

  static List<List<Map<String, String>>> query(
      Connection connection, String sql, Object... parameters) throws SQLException {
    return isActiveFor(connection)
        ? CURRENT.get().read(new Query(sql, Arrays.asList(parameters)))
        : Rows.queryUncached(connection, sql, parameters);
  }

  private synchronized List<FutureTask<Boolean>> runAll(List<Task> tasks) {
    List<FutureTask<Boolean>> futures = new ArrayList<>();
    for (Task task : tasks) {
      var future =
          new FutureTask<>(
              () -> {
                task.run();
                return true;
              });
      futures.add(future);
      threads++;
      Thread.startVirtualThread(() -> runExclusively(future));
    }
    await(() -> futures.stream().allMatch(FutureTask::isDone));
    return futures;
  }

  private synchronized void runExclusively(Runnable task) {
    ScopedValue.where(CURRENT, this).run(task);
    threads--;
    notifyAll();
  }

  private synchronized List<List<Map<String, String>>> read(Query query) throws SQLException {
    if (!BATCHABLE.matcher(query.sql()).matches() && !OTHER_READ.matcher(query.sql()).matches()) {
      replies.clear();
      return Rows.queryUncached(connection, query.sql(), query.parameters().toArray());
    }
    Reply reply = enqueue(query);
    await(reply::hasArrived);
    if (reply.failure != null) {
      throw reply.failure;
    }
    // Callers may change the lists.
    return Objects.requireNonNull(reply.results).stream()
        .<List<Map<String, String>>>map(ArrayList::new)
        .toList();
  }

  private synchronized Reply enqueue(Query query) {
    return replies.computeIfAbsent(
        query,
        _ -> {
          unsent.add(new Reply(query));
          return unsent.getLast();
        });
  }

  /** Like a query, this wait cannot be interrupted. */
  private synchronized void await(BooleanSupplier condition) {
    boolean interrupted = false;
    awaited.add(condition);
    try {
      while (!condition.getAsBoolean()) {
        if (awaited.size() == threads
            && awaited.stream().noneMatch(BooleanSupplier::getAsBoolean)) {
          sendUnsent();
          notifyAll();
        } else {
          try {
            wait();
          } catch (InterruptedException e) {
            interrupted = true;
          }
        }
      }
    } finally {
      awaited.remove(condition);
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void sendUnsent() {
    List<Reply> batch =
        unsent.stream().filter(reply -> BATCHABLE.matcher(reply.query.sql()).matches()).toList();
    if (batch.size() > 1) {
      sendBatch(batch);
    }
    for (Reply reply : unsent) {
      if (!reply.hasArrived()) {
        sendAlone(reply);
      }
    }
    unsent.clear();
  }

  /** If the server refuses one query, none has a reply, and each then gets its own error. */
  private void sendBatch(List<Reply> batch) {
    try {
      var results =
          Rows.queryUncached(
              connection,
              batch.stream().map(reply -> reply.query.sql()).collect(Collectors.joining("\n;")),
              batch.stream().flatMap(reply -> reply.query.parameters().stream()).toArray());
      for (int i = 0; i < batch.size() && results.size() == batch.size(); i++) {
        batch.get(i).results = List.of(results.get(i));
      }
    } catch (SQLException e) {
      if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        unsent.forEach(reply -> reply.failure = e);
      }
    }
  }

  private void sendAlone(Reply reply) {
    try {
      reply.results =
          Rows.queryUncached(connection, reply.query.sql(), reply.query.parameters().toArray());
    } catch (SQLException e) {
      reply.failure = e;
    }
  }

  @SuppressWarnings("ReferenceEquality") // Connections have no other equality.
  private static boolean isActiveFor(Connection connection) {
    return CURRENT.isBound() && CURRENT.get().connection == connection;
  }
}
