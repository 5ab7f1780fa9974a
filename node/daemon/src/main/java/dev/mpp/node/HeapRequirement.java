package dev.mpp.node;

import dev.mpp.node.config.MppConfig;
import java.util.Optional;

/** Keeps a node from starting with more servers than its heap can hold. */
final class HeapRequirement {
  /**
   * A server keeps 50 KB alive, or 60 KB with its own service; the rest is room for the collector.
   */
  private static final long MIN_BYTES_PER_SERVER = 96 << 10;

  private HeapRequirement() {}

  /** Returns why this process's heap is too small for the servers of the local site. */
  static Optional<String> findShortage(MppConfig config) {
    return findShortage(
        config.services().stream().mapToLong(s -> s.serversAt(config.site()).size()).sum(),
        Runtime.getRuntime().maxMemory());
  }

  static Optional<String> findShortage(long servers, long heapBytes) {
    long limit = heapBytes / MIN_BYTES_PER_SERVER;
    return servers <= limit
        ? Optional.empty()
        : Optional.of(
            ("this site has %d servers, but a heap of %d MiB holds at most %d: set"
                    + " MPP_JAVA_OPTS=-Xmx%dm in /etc/default/mpp")
                .formatted(servers, heapBytes >> 20, limit, servers));
  }
}
