package dev.mpp.chaos.check;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Checks the values that a Zabbix server accepted against its history table. Each value is the Unix
 * time in milliseconds at which it was sent. Thread-safe.
 *
 * <p>Zabbix accepts a value into its memory, and stores the values of an item in order. A missing
 * value is therefore lost if a later one is stored, or if Zabbix has exited. Other missing values
 * stay for the next check.
 */
public final class ZabbixHistory {
  /** A row of the history table, and the Unix time of its insertion. */
  public record StoredValue(long value, long storedAtMillis) {}

  /** Whether Zabbix accepted each value. */
  private final NavigableMap<Long, Boolean> unchecked = new TreeMap<>();

  public synchronized void recordSent(long value, boolean accepted) {
    unchecked.put(value, accepted);
  }

  /** Forgets the unchecked values, because the lab has killed the server. */
  public synchronized void clear() {
    unchecked.clear();
  }

  /** Returns the value from which {@link #check} needs the rows. */
  public synchronized long oldestUncheckedValue() {
    return unchecked.isEmpty() ? Long.MAX_VALUE : unchecked.firstKey();
  }

  /**
   * Checks the values since the last call. Pauses and refused values count from the fault.
   *
   * @param hasExited whether Zabbix had exited before the rows were read
   * @param log the lines of Zabbix's log since the last call
   */
  public synchronized ApplicationOutcome check(
      long faultMillis,
      long endMillis,
      List<StoredValue> stored,
      boolean hasExited,
      List<String> log) {
    Map<Long, Long> rows = stored.stream().collect(groupingBy(StoredValue::value, counting()));
    long newest = stored.stream().mapToLong(StoredValue::value).max().orElse(0);
    Map<Long, Boolean> settled = hasExited ? unchecked : unchecked.headMap(newest, true);
    List<String> errors = log.stream().filter(line -> line.contains(" failed: [")).toList();
    var outcome =
        new ApplicationOutcome(
            unchecked.subMap(faultMillis, endMillis).values().stream().filter(ok -> !ok).count(),
            errors.stream().filter(line -> line.matches(".* failed: \\[(1290|1836)].*")).count(),
            settled.entrySet().stream()
                .filter(sent -> sent.getValue() && !rows.containsKey(sent.getKey()))
                .count(),
            rows.values().stream().filter(count -> count > 1).count(),
            ApplicationOutcome.longestPauseMillis(
                stored.stream().mapToLong(StoredValue::storedAtMillis), faultMillis, endMillis),
            errors.isEmpty() ? "" : errors.getLast());
    settled.clear();
    return outcome;
  }
}
