package dev.mpp.json;

import dev.mpp.core.text.PlainText;
import dev.mpp.proto.v1.JournalEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A journal entry of interest to operators, with the entries that led to it.
 *
 * @param relatedEntries the service's other entries during the event, in order
 */
public record NotableEvent(JournalEntry entry, List<JournalEntry> relatedEntries) {
  /** The causes of an outage start shortly before clients notice it. */
  private static final long LEAD_TIME_MILLIS = 1_000;

  public NotableEvent {
    relatedEntries = List.copyOf(relatedEntries);
  }

  /**
   * Extracts the notable events.
   *
   * @param journal one node's entries, oldest first
   */
  public static List<NotableEvent> of(List<JournalEntry> journal) {
    List<NotableEvent> events = new ArrayList<>();
    Map<String, List<JournalEntry>> pendingByService = new HashMap<>();
    for (JournalEntry e : journal) {
      List<JournalEntry> pending =
          pendingByService.computeIfAbsent(e.getService(), s -> new ArrayList<>());
      if (!e.getNotable()) {
        pending.add(e);
      } else if (e.getSinceWallMillis() == 0) {
        events.add(new NotableEvent(e, List.of()));
      } else {
        long startMillis = e.getSinceWallMillis() - LEAD_TIME_MILLIS;
        // An event that this node learned of late is dated before the entries that precede it.
        events.add(
            new NotableEvent(
                e,
                pending.stream()
                    .filter(b -> b.getWallMillis() >= startMillis)
                    .filter(b -> b.getWallMillis() <= e.getWallMillis() + LEAD_TIME_MILLIS)
                    .toList()));
        pending.clear();
      }
    }
    return List.copyOf(events);
  }

  /** Returns one line with the service, the text and the requesting user. */
  public String summary() {
    return PlainText.sanitizeLine(
        (entry.getService().isEmpty() ? "" : entry.getService() + ": ")
            + entry.getText()
            + (entry.getUser().isEmpty() ? "" : " (by " + entry.getUser() + ")"));
  }

  /** Returns one line per related entry, without timestamps. */
  public List<String> detailLines() {
    return relatedEntries.stream().map(NotableEvent::formatEntry).toList();
  }

  private static String formatEntry(JournalEntry e) {
    String subject = e.getSubject().isEmpty() ? "" : e.getSubject() + " ";
    return PlainText.sanitizeLine(
        "#" + e.getSequence() + " " + subject + e.getKind() + ": " + e.getText());
  }
}
