package dev.mpp.node.inspection;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.revert.ReseedForecast;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Keeps the {@link ReseedForecast} of one server up to date. A forecast reads the metadata of all
 * tables, so it runs on its own thread, where it delays no inspection or switchover, and for at
 * most 0.5% of the time. Confined to the thread of the inspections.
 */
final class CachedReseedForecast {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final long MIN_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();
  private static final long MAX_INTERVAL_NANOS = Duration.ofHours(6).toNanos();
  private static final long INTERVAL_TO_COST_RATIO = 200;

  /** Long, because failed logins can lock the account. */
  private static final long RETRY_DELAY_NANOS = Duration.ofMinutes(10).toNanos();

  private record Result(ReseedForecast forecast, long dueNanos) {}

  private final ServerAddress server;
  private final LongSupplier nanos;
  private CompletableFuture<Result> newest;
  private ReseedForecast last = ReseedForecast.UNKNOWN;

  /** Whether the last forecast failed. Only one forecast runs at a time. */
  private boolean hasFailed;

  CachedReseedForecast(ServerAddress server, LongSupplier nanos) {
    this.server = server;
    this.nanos = nanos;
    this.newest = CompletableFuture.completedFuture(new Result(last, nanos.getAsLong()));
  }

  /**
   * Returns the last complete forecast at once, and starts the next one if it is due.
   *
   * @param account the account of automatic rejoin; MPP's own account cannot see the tables
   */
  ReseedForecast refresh(Credentials account) {
    if (newest.isDone()) {
      Result result = newest.join();
      last = result.forecast();
      if (nanos.getAsLong() - result.dueNanos() >= 0) {
        newest =
            CompletableFuture.supplyAsync(
                    () -> forecast(account), Thread.ofVirtual().name("reseed-forecast")::start)
                .exceptionally(e -> retryLater(new IOException(e.getMessage(), e)));
      }
    }
    return last;
  }

  private Result forecast(Credentials account) {
    try (ServerSession session = ServerSession.open(server, account, CONNECT_TIMEOUT)) {
      long startNanos = nanos.getAsLong();
      ReseedForecast found = ReseedForecast.of(session);
      hasFailed = false;
      long endNanos = nanos.getAsLong();
      long intervalNanos = (endNanos - startNanos) * INTERVAL_TO_COST_RATIO;
      return new Result(
          found, endNanos + Math.clamp(intervalNanos, MIN_INTERVAL_NANOS, MAX_INTERVAL_NANOS));
    } catch (IOException e) {
      return retryLater(e);
    }
  }

  private Result retryLater(IOException failure) {
    boolean isRejected = ServerSession.isRejectedByServer(failure);
    // A fence or a restart ends one forecast, and leaves the previous one valid.
    boolean keepsNotes = !isRejected && !hasFailed;
    hasFailed = true;
    return new Result(
        keepsNotes
            ? last
            : new ReseedForecast(
                List.of(ReseedForecast.describeFailure(failure)), last.logicalObstacle()),
        nanos.getAsLong() + (isRejected ? RETRY_DELAY_NANOS : MIN_INTERVAL_NANOS));
  }
}
