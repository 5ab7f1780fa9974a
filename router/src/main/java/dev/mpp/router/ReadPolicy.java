package dev.mpp.router;

import dev.mpp.router.session.Port;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a service's read port on one server for as long as that server is fit for reads, whatever
 * happens to the writer. Connections to a former reader are closed when they are idle, so that a
 * running report can finish. Event-loop thread only.
 */
final class ReadPolicy {
  private final Port port;
  private @Nullable String reader;

  ReadPolicy(Port port) {
    this.port = port;
  }

  /**
   * Brings the port in line with the readers. Call it after every change, and regularly.
   *
   * @param readers the allowed servers for reads, the best first; empty to keep the last reader
   */
  void apply(List<String> readers, Predicate<String> isAllowed, long nowNanos) {
    int index = reader == null ? -1 : readers.indexOf(reader);
    if (!readers.isEmpty() && (index < 0 || (port.isFailing() && readers.size() > 1))) {
      if (reader != null) {
        port.markServerChange();
      }
      reader = readers.get((index + 1) % readers.size());
    }
    port.drain(session -> !session.serverAddress().equals(reader), nowNanos);
    port.routeTo(reader != null && isAllowed.test(reader) ? reader : null, nowNanos);
  }
}
