package dev.mpp.node.store;

import dev.mpp.core.text.PlainText;
import java.util.Optional;

/**
 * A state transition or decision to be recorded in the journal.
 *
 * @param wallMillis Unix time, for display only
 * @param service empty if the event concerns the whole process
 * @param kind a keyword such as {@code transition}, {@code lease} or {@code operator}
 * @param subject the server address, site or key that changed
 * @param from the previous state, or empty
 * @param to the new state, or empty
 * @param epoch the lease epoch, or 0 if none applies
 * @param reason a one-sentence explanation
 * @param requestedBy the operator, or empty for an automatic action
 * @param sinceMillis if the event ends a condition, the Unix time at which the condition began;
 *     otherwise 0
 * @param dataLoss a clause describing the loss of acknowledged commits; empty if not applicable
 */
public record JournalEvent(
    long wallMillis,
    String service,
    String kind,
    String subject,
    String from,
    String to,
    long epoch,
    String reason,
    String requestedBy,
    long sinceMillis,
    String dataLoss) {

  /** Creates an event without a start time or data-loss information. */
  public JournalEvent(
      long wallMillis,
      String service,
      String kind,
      String subject,
      String from,
      String to,
      long epoch,
      String reason,
      String requestedBy) {
    this(wallMillis, service, kind, subject, from, to, epoch, reason, requestedBy, 0, "");
  }

  /**
   * Returns an operator command's name and reason for display, or empty for other events. The
   * {@link #reason} of a command is stored as "reason — output", or as the output alone.
   */
  public Optional<String> describeCommand() {
    boolean isReload = kind.equals("configuration") && !requestedBy.isEmpty();
    if (!isReload && (!kind.equals("operator") || to.isEmpty())) {
      return Optional.empty();
    }
    int separator = reason.indexOf(" — ");
    boolean refused = reason.substring(separator + 1).contains("ERROR: ");
    String command = (isReload ? "reload" : to) + (refused ? " (refused)" : "");
    return Optional.of(separator < 0 ? command : command + ": " + reason.substring(0, separator));
  }

  /**
   * Returns a copy with each text reduced to one printable line. Some text comes from servers and
   * peers, and is later shown in terminals and reports.
   */
  JournalEvent sanitized() {
    return new JournalEvent(
        wallMillis,
        PlainText.sanitizeLine(service),
        PlainText.sanitizeLine(kind),
        PlainText.sanitizeLine(subject),
        PlainText.sanitizeLine(from),
        PlainText.sanitizeLine(to),
        epoch,
        PlainText.sanitizeLine(reason),
        PlainText.sanitizeLine(requestedBy),
        sinceMillis,
        PlainText.sanitizeLine(dataLoss));
  }
}
