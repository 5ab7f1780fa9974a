package dev.mpp.node;

import dev.mpp.node.config.MppConfig;
import java.util.Optional;

/** Keeps a node from starting with more services than its heap can hold. */
final class HeapRequirement {
  /** A service with one server keeps about 60 KB alive; the rest is room for the collector. */
  private static final long MIN_BYTES_PER_SERVICE = 96 << 10;

  private HeapRequirement() {}

  /** Returns why this process's heap is too small for the services of the local site. */
  static Optional<String> findShortage(MppConfig config) {
    return findShortage(
        config.services().stream().filter(s -> s.findSite(config.site()).isPresent()).count(),
        Runtime.getRuntime().maxMemory());
  }

  static Optional<String> findShortage(long services, long heapBytes) {
    long limit = heapBytes / MIN_BYTES_PER_SERVICE;
    return services <= limit
        ? Optional.empty()
        : Optional.of(
            ("this site has %d services, but a heap of %d MiB holds at most %d: set"
                    + " MPP_JAVA_OPTS=-Xmx%dm in /etc/default/mpp")
                .formatted(services, heapBytes >> 20, limit, services));
  }
}
