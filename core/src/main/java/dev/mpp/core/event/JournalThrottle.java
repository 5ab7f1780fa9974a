package dev.mpp.core.event;

import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.text.ElapsedTime;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Prevents a persistent condition from flooding the journal. Entries that differ only in numbers
 * count as repetitions of one condition.
 *
 * <ul>
 *   <li>The first few entries are written unchanged.
 *   <li>Later entries are counted. A summary with the count and the newest entry is written after 1
 *       min, 10 min, 1 h, 6 h and then daily.
 *   <li>After 10 min without a repetition, the summary is written and the condition starts over.
 *   <li>Operator commands, failovers, switchovers, and entries on what an ACTIVE server had or
 *       lost, are always written.
 *   <li>The end of a fault is written if its start was. The summary of faults or write outages has
 *       the kind {@code repeated}, because it does not mark the start of another one.
 * </ul>
 *
 * <p>Two alternating conditions are throttled separately. Not thread-safe.
 */
public final class JournalThrottle {
  private static final long MINUTE_NANOS = 60_000_000_000L;
  private static final long[] SUMMARY_INTERVALS_NANOS = {
    MINUTE_NANOS, 10 * MINUTE_NANOS, 60 * MINUTE_NANOS, 360 * MINUTE_NANOS, 1_440 * MINUTE_NANOS
  };
  private static final long QUIET_PERIOD_NANOS = 10 * MINUTE_NANOS;

  /**
   * For role changes, faults and pacing: a bad day can have many, and the time of each one matters.
   */
  private static final int LARGE_BURST = 100;

  private static final int DEFAULT_BURST = 3;

  /** Beyond this number, the oldest conditions are summarized and evicted. */
  private static final int MAX_CONDITIONS = 2_000;

  private static final Set<JournalKind> UNTHROTTLED_KINDS =
      Set.of(
          JournalKind.OPERATOR,
          JournalKind.OVERRIDE,
          JournalKind.ERRANT,
          JournalKind.POSITION,
          JournalKind.SPLIT_BRAIN,
          JournalKind.SWITCHOVER,
          JournalKind.TRAFFIC,
          JournalKind.ADOPTION,
          JournalKind.FAILOVER,
          JournalKind.SWITCHOVER_COMPLETED,
          JournalKind.MISSED_ROLE_CHANGE,
          JournalKind.DATA_LOSS,
          JournalKind.TIMING);
  private static final Set<JournalKind> ROLE_CHANGE_KINDS =
      Set.of(
          JournalKind.CLAIM,
          JournalKind.RELEASE,
          JournalKind.LEASE_STORE,
          JournalKind.PROMOTION,
          JournalKind.FENCE,
          JournalKind.IN_SYNC,
          JournalKind.RESTART,
          JournalKind.INSTANCE,
          JournalKind.OBSERVE);
  private static final Set<JournalKind> INCIDENT_KINDS =
      Set.of(JournalKind.FAULT, JournalKind.WRITE_OUTAGE);
  private static final String ACTIVE = ServerState.ACTIVE.name();
  private static final Pattern TOKEN_WITH_DIGIT = Pattern.compile("[^\\s,;()]*[0-9][^\\s,;()]*");

  private static final class Condition {
    private AppendJournal lastEntry;
    private long lastAtNanos;
    private int writtenCount;
    private int suppressedCount;
    private long suppressedSinceNanos;
    private int intervalIndex;

    /** Whether the last entry started a fault that has neither been reported nor ended. */
    private boolean hasUnreportedFault;

    Condition(AppendJournal first, long nowNanos) {
      lastEntry = first;
      lastAtNanos = nowNanos;
    }

    /**
     * Returns whether entries were suppressed and the summary interval or the condition has ended.
     */
    boolean isSummaryDue(long nowNanos) {
      return suppressedCount > 0
          && (nowNanos - suppressedSinceNanos >= SUMMARY_INTERVALS_NANOS[intervalIndex]
              || hasEnded(nowNanos));
    }

    /** Returns whether a full quiet period has passed since the last occurrence. */
    boolean hasEnded(long nowNanos) {
      return nowNanos - lastAtNanos >= QUIET_PERIOD_NANOS;
    }

    /** Returns the summary entry, resets the count and moves to the next longer interval. */
    AppendJournal takeSummary(long nowNanos) {
      String within =
          ElapsedTime.formatWholeUnits((lastAtNanos - suppressedSinceNanos) / 1_000_000);
      String times = "repeated %d times in %s, most recently".formatted(suppressedCount, within);
      String ago = ElapsedTime.formatWholeUnits((nowNanos - lastAtNanos) / 1_000_000);
      String text =
          "%s %s ago: %s"
              .formatted(suppressedCount == 1 ? "repeated once," : times, ago, lastEntry.message());
      suppressedCount = 0;
      intervalIndex = Math.min(intervalIndex + 1, SUMMARY_INTERVALS_NANOS.length - 1);
      hasUnreportedFault = false;
      JournalKind kind =
          INCIDENT_KINDS.contains(lastEntry.type()) ? JournalKind.REPEATED : lastEntry.type();
      return lastEntry
          .with()
          .type(kind)
          .message(text)
          .durationNanos(0)
          .writeLoss(Optional.empty())
          .build();
    }
  }

  private final Map<List<String>, Condition> conditions = new LinkedHashMap<>();

  /**
   * Records an entry and decides whether to write it.
   *
   * @return true if the caller should write the entry; false if it was counted for a later summary
   */
  public boolean admit(AppendJournal entry, long nowNanos) {
    if (UNTHROTTLED_KINDS.contains(entry.type())
        || !entry.requestedBy().isEmpty()
        || entry.to().equals(AppendJournal.WRITABLE)) {
      return true;
    }
    if (entry.type() == JournalKind.FAULT && entry.to().equals(AppendJournal.FAULT_ENDS)) {
      return !endUnreportedFault(entry);
    }
    String reason = TOKEN_WITH_DIGIT.matcher(entry.reason()).replaceAll("#");
    List<String> key =
        List.of(entry.service(), entry.kind(), entry.subject(), entry.from(), entry.to(), reason);
    Condition condition = conditions.get(key);
    if (condition == null || (condition.hasEnded(nowNanos) && condition.suppressedCount == 0)) {
      condition = new Condition(entry, nowNanos);
      conditions.put(key, condition);
    }
    condition.lastEntry = entry;
    condition.lastAtNanos = nowNanos;
    if (condition.writtenCount < (hasLargeBurst(entry) ? LARGE_BURST : DEFAULT_BURST)) {
      condition.writtenCount++;
      return true;
    }
    if (condition.suppressedCount++ == 0) {
      condition.suppressedSinceNanos = nowNanos;
    }
    condition.hasUnreportedFault = entry.type() == JournalKind.FAULT;
    return false;
  }

  /** Returns whether the entry ends a fault whose start was only counted. */
  private boolean endUnreportedFault(AppendJournal end) {
    for (Condition condition : conditions.values()) {
      if (condition.hasUnreportedFault
          && condition.lastEntry.service().equals(end.service())
          && condition.lastEntry.subject().equals(end.subject())) {
        condition.hasUnreportedFault = false;
        return true;
      }
    }
    return false;
  }

  private static boolean hasLargeBurst(AppendJournal entry) {
    return ROLE_CHANGE_KINDS.contains(entry.type())
        || INCIDENT_KINDS.contains(entry.type())
        || entry.type() == JournalKind.PACING
        || entry.from().equals(ACTIVE)
        || entry.to().equals(ACTIVE);
  }

  /** Returns the summaries to write now and evicts ended conditions. Call it every few seconds. */
  public List<AppendJournal> takeDueSummaries(long nowNanos) {
    List<AppendJournal> summaries = new ArrayList<>();
    Iterator<Condition> iterator = conditions.values().iterator();
    int excess = conditions.size() - MAX_CONDITIONS;
    while (iterator.hasNext()) {
      Condition condition = iterator.next();
      boolean evict = excess-- > 0 || condition.hasEnded(nowNanos);
      if (condition.isSummaryDue(nowNanos) || (evict && condition.suppressedCount > 0)) {
        summaries.add(condition.takeSummary(nowNanos));
      }
      if (evict) {
        iterator.remove();
      }
    }
    return summaries;
  }

  /** Returns all outstanding summaries at shutdown. */
  public List<AppendJournal> flushSummaries(long nowNanos) {
    List<AppendJournal> summaries =
        conditions.values().stream()
            .filter(condition -> condition.suppressedCount > 0)
            .map(condition -> condition.takeSummary(nowNanos))
            .toList();
    conditions.clear();
    return summaries;
  }
}
