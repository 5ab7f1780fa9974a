package dev.mpp.node.loop;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Delays a promotion until the service's risk of reused GTIDs is on disk, because the promotion
 * ends the evidence on the server (R11). No other write delays a promotion. Event-loop thread only.
 */
final class RiskStorageGate {
  private final Map<ServiceName, CompletableFuture<Void>> latestWrites = new HashMap<>();

  void onWrite(SiteCommand.PersistServerState command, CompletableFuture<Void> stored) {
    if (command.state().recordsGtidReuse()) {
      latestWrites.put(command.service(), stored);
    }
  }

  /** Returns work for another thread, which fails if the risk is not stored within the timeout. */
  Supplier<CommandResult> guard(
      ServiceName service, long timeoutNanos, Supplier<CommandResult> promotion) {
    CompletableFuture<Void> write = latestWrites.get(service);
    if (write == null) {
      return promotion;
    }
    return () ->
        awaitWrite(write, timeoutNanos)
            ? promotion.get()
            : CommandResult.of(
                false,
                "a replica's consistency risk is not stored yet; check the disk of data-dir");
  }

  private static boolean awaitWrite(CompletableFuture<Void> write, long timeoutNanos) {
    return write
        .handle((_, failure) -> failure == null)
        .completeOnTimeout(false, timeoutNanos, TimeUnit.NANOSECONDS)
        .join();
  }
}
