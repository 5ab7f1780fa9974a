package dev.mpp.node.api;

import dev.mpp.core.journal.JournalQuery;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.proto.v1.JournalPage;

/** Builds the operator API's journal replies. */
final class JournalCodec {

  private JournalCodec() {}

  /**
   * Reads one page of matching entries.
   *
   * @param lastSequence the last entry on disk, captured before this read
   */
  static JournalPage readPage(NodeControl control, long lastSequence, JournalQuery query) {
    var entries = control.readJournal(query);
    // Unless the page filled up, non-matching entries up to the end were also scanned.
    boolean scannedToEnd = query.newest() || entries.size() < query.limit();
    long last = entries.isEmpty() ? query.afterSequence() : entries.getLast().getSequence();
    return JournalPage.newBuilder()
        .setSite(control.snapshot().localView().site().name())
        .setLastSequence(lastSequence)
        .setScannedThrough(scannedToEnd ? Math.max(last, lastSequence) : last)
        .addAllEntries(entries)
        .build();
  }
}
