package dev.mpp.chaos.check;

/**
 * A row whose commit the server acknowledged to the writer.
 *
 * @param server the address the writer was connected to
 */
public record AcknowledgedWrite(RowKey row, String server, long sentNanos, long doneNanos) {

  WriteAttempt toAttempt() {
    return new WriteAttempt(server, sentNanos, doneNanos, WriteAttempt.Outcome.ACCEPTED);
  }
}
