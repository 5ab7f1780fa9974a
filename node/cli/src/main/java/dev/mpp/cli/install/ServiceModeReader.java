package dev.mpp.cli.install;

import dev.mpp.cli.install.FragmentInstaller.Mode;
import dev.mpp.proto.v1.StatusReply;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Asks the local node whether MPP manages a service. "Observed" leaves a server that starts
 * writable, so that answer counts only if the node cannot have missed an {@code mpp service manage}
 * that ended before this reader was created. Not thread-safe.
 */
final class ServiceModeReader {
  private final Supplier<Optional<StatusReply>> node;
  private final LongSupplier clockNanos;
  private final Runnable pause;
  private final Duration timeout;
  private final long startNanos;

  /**
   * Creates a reader.
   *
   * @param timeout how long all reads together may repeat their request
   */
  ServiceModeReader(
      Supplier<Optional<StatusReply>> node,
      LongSupplier clockNanos,
      Runnable pause,
      Duration timeout) {
    this.node = node;
    this.clockNanos = clockNanos;
    this.pause = pause;
    this.timeout = timeout;
    this.startNanos = clockNanos.getAsLong();
  }

  /** Returns the service's mode, or {@link Mode#UNKNOWN} after the timeout. */
  Mode read(String service) {
    while (true) {
      Duration elapsed = Duration.ofNanos(clockNanos.getAsLong() - startNanos);
      Mode mode = node.get().map(reply -> findMode(reply, service, elapsed)).orElse(Mode.UNKNOWN);
      if (mode != Mode.UNKNOWN || elapsed.compareTo(timeout) >= 0) {
        return mode;
      }
      pause.run();
    }
  }

  private static Mode findMode(StatusReply reply, String service, Duration elapsed) {
    if (!reply.getLeaseStore().hasStalenessMillis()) {
      return Mode.UNKNOWN;
    }
    boolean isCurrent = reply.getLeaseStore().getStalenessMillis() <= elapsed.toMillis();
    return reply.getServicesList().stream()
        .filter(s -> s.getService().equals(service) && s.getReleasingSite().isEmpty())
        .filter(s -> isCurrent || !s.getObserved())
        .map(s -> s.getObserved() ? Mode.OBSERVED : Mode.MANAGED)
        .findFirst()
        .orElse(Mode.UNKNOWN);
  }
}
