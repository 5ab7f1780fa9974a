package dev.mpp.chaos.sim;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;

/**
 * Counts needless fences by cause. A fence is needless if the server was healthy, and became
 * writable again before any other server of its service. The count measures availability and is no
 * check: many such fences are required for safety. Simulation thread only.
 */
final class NeedlessFenceCounter {
  /** A fence this soon after a freeze or a disk hang is a reaction to that fault. */
  private static final long HEALTHY_FOR_NANOS = 5_000 * SimWorld.MS;

  private static final Pattern PARENTHESES = Pattern.compile(" \\(.*\\)");
  private static final Pattern NUMBERS = Pattern.compile("\\d+([.:]\\d+)*");

  private record Fence(String cause, boolean wasHealthy, long bootCount) {}

  /** The first reason to fence each server since it became writable. */
  private final Map<SimServer, Fence> fences = new HashMap<>();

  private final Map<String, Integer> counts = new TreeMap<>();

  private final BiConsumer<SimServer, String> listener;

  /**
   * Starts without fences.
   *
   * @param listener receives the server and the cause of each first fence, needless or not
   */
  NeedlessFenceCounter(BiConsumer<SimServer, String> listener) {
    this.listener = listener;
  }

  /** Records that a node or the dead-man switch begins to fence the server. */
  void onFenceStarted(SimServer server, String reason) {
    if (server.up && !server.readOnly && !fences.containsKey(server)) {
      String cause = NUMBERS.matcher(PARENTHESES.matcher(reason).replaceAll("")).replaceAll("N");
      fences.put(
          server, new Fence(cause, server.hasBeenHealthyFor(HEALTHY_FOR_NANOS), server.bootCount));
      listener.accept(server, cause);
    }
  }

  /** Must be called just before the server is made writable. */
  void onPromoting(SimServer server) {
    Fence fence = fences.get(server);
    if (fence != null
        && server.readOnly
        && fence.wasHealthy()
        && fence.bootCount() == server.bootCount) {
      counts.merge(fence.cause(), 1, Integer::sum);
    }
    server.service.servers.forEach(fences::remove);
  }

  /** Returns the number of needless fences for each cause, in which numbers are replaced by N. */
  Map<String, Integer> counts() {
    return Map.copyOf(counts);
  }
}
