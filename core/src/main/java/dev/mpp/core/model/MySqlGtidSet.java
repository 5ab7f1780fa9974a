package dev.mpp.core.model;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A MySQL GTID set: for every source (server UUID, with its tag where there is one) the intervals
 * of executed transactions, sorted, disjoint and not adjacent (MySQL manual, "GTID Format and
 * Storage").
 */
public record MySqlGtidSet(Map<String, List<Interval>> intervals) implements GtidSet {

  /** Transactions {@code from} to {@code to}, both included, from 1 to 2^63 - 2, as in MySQL. */
  public record Interval(long from, long to) {
    public Interval {
      if (from < 1 || to < from) {
        throw new IllegalArgumentException("interval " + from + "-" + to + " is empty");
      }
      if (to == Long.MAX_VALUE) {
        throw new IllegalArgumentException("transaction number " + to + " is out of range");
      }
    }

    @Override
    public String toString() {
      return from == to ? Long.toString(from) : from + "-" + to;
    }
  }

  public MySqlGtidSet {
    Map<String, List<Interval>> copy = new TreeMap<>();
    intervals.forEach((source, list) -> copy.put(source, mergeIntervals(list)));
    intervals = Collections.unmodifiableMap(copy);
  }

  /** Parses a MySQL GTID set such as {@code uuid:1-5:7}, including tagged GTIDs. */
  static MySqlGtidSet of(String text) {
    Map<String, List<Interval>> sources = new TreeMap<>();
    for (String item : text.split(",", -1)) {
      if (item.isEmpty()) {
        continue;
      }
      int end = endOfPart(item, 0);
      String uuid = item.substring(0, end).toLowerCase(Locale.ROOT);
      String source = uuid;
      while (end < item.length()) {
        int start = end + 1;
        end = endOfPart(item, start);
        if (start < end && Character.isDigit(item.charAt(start))) {
          sources
              .computeIfAbsent(source, s -> new ArrayList<>())
              .add(parseInterval(item, start, end));
        } else {
          source = uuid + ":" + item.substring(start, end).toLowerCase(Locale.ROOT);
        }
      }
    }
    return new MySqlGtidSet(sources);
  }

  private static int endOfPart(String item, int start) {
    int colon = item.indexOf(':', start);
    return colon < 0 ? item.length() : colon;
  }

  /** Parses {@code N} or the inclusive range {@code N-M} within an element of a GTID set. */
  private static Interval parseInterval(String item, int start, int end) {
    try {
      int dash = item.indexOf('-', start, end);
      long from = Long.parseLong(item, start, dash < 0 ? end : dash, 10);
      return new Interval(from, dash < 0 ? from : Long.parseLong(item, dash + 1, end, 10));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("\"" + item + "\" is not a MySQL GTID set item", e);
    }
  }

  /** Takes linear time for intervals that are sorted already. */
  private static List<Interval> mergeIntervals(List<Interval> list) {
    List<Interval> sorted = new ArrayList<>(list);
    sorted.sort((a, b) -> Long.compare(a.from(), b.from()));
    List<Interval> result = new ArrayList<>();
    for (Interval next : sorted) {
      Interval previous = result.isEmpty() ? null : result.getLast();
      if (previous != null && next.from() <= previous.to() + 1) {
        result.set(
            result.size() - 1, new Interval(previous.from(), Math.max(previous.to(), next.to())));
      } else {
        result.add(next);
      }
    }
    return List.copyOf(result);
  }

  @Override
  public boolean isEmpty() {
    return intervals.isEmpty();
  }

  @Override
  public boolean contains(GtidSet other) {
    return other == this
        || other.isEmpty()
        || (other instanceof MySqlGtidSet otherSet && otherSet.without(this).isEmpty());
  }

  @Override
  public boolean hasReached(GtidSet target) {
    return contains(target);
  }

  @Override
  public long progress() {
    long count = 0;
    for (List<Interval> list : intervals.values()) {
      for (Interval interval : list) {
        count = GtidSet.saturatedAdd(count, interval.to() - interval.from() + 1);
      }
    }
    return count;
  }

  @Override
  public String formatMissingFrom(GtidSet other) {
    return without(other).toString();
  }

  @Override
  public Transactions transactionsMissingFrom(GtidSet other) {
    MySqlGtidSet rest = without(other);
    return new Transactions(rest.toString(), rest.progress());
  }

  /** The transactions of this set that {@code other} lacks, as {@code GTID_SUBTRACT} gives them. */
  public MySqlGtidSet without(GtidSet other) {
    if (!(other instanceof MySqlGtidSet otherSet)) {
      return this;
    }
    Map<String, List<Interval>> rest = new TreeMap<>();
    for (Map.Entry<String, List<Interval>> entry : intervals.entrySet()) {
      List<Interval> excluded = otherSet.intervals.getOrDefault(entry.getKey(), List.of());
      rest.put(entry.getKey(), subtract(entry.getValue(), excluded));
    }
    rest.values().removeIf(List::isEmpty);
    return new MySqlGtidSet(rest);
  }

  /** Subtracts in one pass over both lists, which may have thousands of intervals. */
  private static List<Interval> subtract(List<Interval> included, List<Interval> excluded) {
    List<Interval> remaining = new ArrayList<>();
    int next = 0;
    for (Interval interval : included) {
      long from = interval.from();
      while (next < excluded.size() && excluded.get(next).from() <= interval.to()) {
        Interval exclusion = excluded.get(next);
        if (exclusion.from() > from) {
          remaining.add(new Interval(from, exclusion.from() - 1));
        }
        from = Math.max(from, exclusion.to() + 1);
        if (exclusion.to() > interval.to()) {
          break; // It may cover the next interval too.
        }
        next++;
      }
      if (from <= interval.to()) {
        remaining.add(new Interval(from, interval.to()));
      }
    }
    return remaining;
  }

  /** Returns the transactions of both sets. */
  MySqlGtidSet with(MySqlGtidSet other) {
    Map<String, List<Interval>> both = new TreeMap<>(intervals);
    other.intervals.forEach(
        (source, list) ->
            both.merge(source, list, (a, b) -> Stream.concat(a.stream(), b.stream()).toList()));
    return new MySqlGtidSet(both);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    intervals.forEach(
        (source, list) -> {
          text.append(text.isEmpty() ? "" : ",").append(source);
          for (Interval interval : list) {
            text.append(':').append(interval.from());
            if (interval.to() > interval.from()) {
              text.append('-').append(interval.to());
            }
          }
        });
    return text.toString();
  }
}
