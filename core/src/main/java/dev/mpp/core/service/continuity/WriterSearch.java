package dev.mpp.core.service.continuity;

import dev.mpp.core.service.server.LocalServerState;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the server that one kind of {@link WriterContinuity} has left writable. Only {@link
 * WriterDiscovery} calls it. Event-loop thread only.
 */
public interface WriterSearch {
  /** The result of one step of the search. */
  sealed interface Result {
    /** The servers stay unchanged until more is known. */
    record Undecided() implements Result {}

    /** The server continues as the ACTIVE server. The reason is for the journal. */
    record Found(LocalServerState writer, String reason) implements Result {}

    /** All servers must be fenced. The reason is for the journal. */
    record Failed(String reason) implements Result {}
  }

  /** Returns whether the previous process can have left a server writable. */
  boolean mayFindWriter();

  /**
   * Returns whether the server may stay writable during the search.
   *
   * @param found the writer that was found earlier, or null
   */
  boolean mayStayWritable(LocalServerState server, @Nullable LocalServerState found);

  /**
   * Evaluates the latest polls. The search continues after {@code Found}, until the server is
   * ACTIVE.
   *
   * @param hasFound whether an earlier step has found a writer
   * @param elapsedNanos the time since the first step
   */
  Result search(boolean hasFound, long elapsedNanos, long nowNanos);
}
