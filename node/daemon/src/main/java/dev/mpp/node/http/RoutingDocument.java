package dev.mpp.node.http;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.WriterState;
import dev.mpp.view.routing.Routing;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Formats a routing as the {@code key=value} lines of docs/reference/routing-api.md. */
final class RoutingDocument {
  private RoutingDocument() {}

  static String format(Routing routing, long nowNanos) {
    String deadlines =
        routing
            .hold()
            .map(
                hold ->
                    "drain-millis="
                        + millisUntil(hold.drainDeadlineNanos(), nowNanos)
                        + "\nhold-millis="
                        + millisUntil(hold.expiresAtNanos(), nowNanos)
                        + "\n")
            .orElse("");
    return "version=" + version(routing) + "\n" + formatState(routing) + deadlines;
  }

  /**
   * Returns a digest of the content, so that a version stays meaningful across nodes and restarts.
   */
  static String version(Routing routing) {
    return UUID.nameUUIDFromBytes(formatState(routing).getBytes(StandardCharsets.UTF_8)).toString();
  }

  private static String formatState(Routing routing) {
    Routing.Advice advice = routing.advice();
    return """
    epoch=%s
    sequence=%s
    site=%s
    servers=%s
    endpoints=%s
    writable=%s
    state=%s
    state-sequence=%s
    readers=%s
    pool=%s
    observed=%s
    galera=%s
    """
            .formatted(
                routing.epoch(),
                routing.sequence(),
                routing.site().map(SiteId::name).orElse(""),
                join(routing.servers()),
                join(routing.endpoints()),
                routing.writable(),
                nameOf(advice.state()),
                advice.stateSequence(),
                join(advice.readers()),
                join(advice.pool()),
                advice.observed(),
                advice.galera())
        + routing.hold().map(hold -> "hold=" + hold.id() + "\n").orElse("");
  }

  private static String nameOf(WriterState state) {
    return switch (state) {
      case SERVING -> "serving";
      case DOUBT -> "doubt";
      case FENCED -> "fenced";
      case UNKNOWN -> "unknown";
    };
  }

  private static String join(List<ServerAddress> addresses) {
    return addresses.stream().map(ServerAddress::toString).collect(Collectors.joining(","));
  }

  private static long millisUntil(long instantNanos, long nowNanos) {
    return Math.max(0, TimeUnit.NANOSECONDS.toMillis(instantNanos - nowNanos));
  }
}
