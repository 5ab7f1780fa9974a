package dev.mpp.node.store;

import dev.mpp.core.Buildable;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.wire.StoredTextRedactor;
import io.soabase.recordbuilder.core.RecordBuilder.Initializer;

/**
 * A state transition or decision to be recorded in the journal.
 *
 * @param wallMillis Unix time, for display only
 * @param service empty if the event concerns the whole process
 * @param kind the stored name of a {@code JournalKind}
 * @param subject the server address, site or key that changed
 * @param from the previous state, or empty
 * @param to the new state, or empty
 * @param epoch the lease epoch, or 0 if none applies
 * @param reason a one-sentence explanation
 * @param requestedBy the operator, or empty for an automatic action
 * @param sinceMillis if the event ends a condition, the Unix time at which the condition began;
 *     otherwise 0
 * @param dataLoss a clause describing the loss of acknowledged commits; empty if not applicable
 * @param summary a shorter text for event lists; empty if they show the reason
 */
@Buildable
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
    @Initializer(source = Buildable.class, value = "ZERO_LONG") long sinceMillis,
    @Initializer(source = Buildable.class, value = "EMPTY") String dataLoss,
    @Initializer(source = Buildable.class, value = "EMPTY") String summary) {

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
        PlainText.sanitizeLine(dataLoss),
        PlainText.sanitizeLine(summary));
  }

  /** Returns a copy without the application data that an earlier release may have stored. */
  JournalEvent redacted() {
    return JournalEventBuilder.builder(this)
        .reason(StoredTextRedactor.redact(reason))
        .dataLoss(StoredTextRedactor.redact(dataLoss))
        .summary(StoredTextRedactor.redact(summary))
        .build();
  }
}
