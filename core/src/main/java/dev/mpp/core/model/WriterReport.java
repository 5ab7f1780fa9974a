package dev.mpp.core.model;

/**
 * A site's statement about a service's last confirmed writer, which every node passes on to its
 * routers. No decision of a controller depends on a report.
 *
 * @param epoch the epoch in which the server was confirmed
 * @param sequence orders the reports of one epoch. It is the number of the view in which the
 *     epoch's holder first made this report; for other processes, {@link #UNORDERED} or {@link
 *     #FINAL}
 */
public record WriterReport(
    ServiceName service, long epoch, ServerAddress server, WriterState state, long sequence) {
  public static final long UNORDERED = 0;

  /** Marks a fence by a successor of the epoch's holder. Writes resume only in a later epoch. */
  public static final long FINAL = Long.MAX_VALUE;
}
