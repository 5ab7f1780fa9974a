package dev.mpp.node.store;

/**
 * A journal event with its position in the journal.
 *
 * @param sequence starts at 1 and increases without gaps, in the order of {@link NodeStore#append}
 *     calls
 */
public record JournalEntry(long sequence, JournalEvent event) {}
