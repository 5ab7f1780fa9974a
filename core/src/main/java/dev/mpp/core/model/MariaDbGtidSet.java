package dev.mpp.core.model;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A MariaDB GTID list as in {@code gtid_binlog_state}: the highest sequence number of every domain
 * and server ID (MariaDB manual, "Global Transaction ID").
 *
 * @param gaps the sequence numbers that promotions skipped, oldest first; not part of the text form
 */
public record MariaDbGtidSet(Map<Stream, Long> lastSequences, List<GtidGap> gaps)
    implements GtidSet {

  /** The transactions that one server ID wrote in one domain. */
  public record Stream(long domain, long serverId) implements Comparable<Stream> {
    @Override
    public int compareTo(Stream other) {
      int byDomain = Long.compare(domain, other.domain);
      return byDomain != 0 ? byDomain : Long.compare(serverId, other.serverId);
    }
  }

  private static final long PROMOTION_JUMP_SIZE = 1_000_000;

  /**
   * Consecutive transactions of one stream.
   *
   * @param from the first number
   * @param to the last number, not below {@code from}
   */
  public record Range(Stream stream, long from, long to) {
    private static final String LOWER_BOUND_FORMAT = " (and any from %s on)";

    /** Derived from the format, so that the wording can change. */
    private static final Pattern LOWER_BOUND =
        Pattern.compile(Pattern.quote(LOWER_BOUND_FORMAT).formatted("\\E\\d+\\Q"));

    /**
     * Removes the lower bounds that {@link #toString} gives for long ranges from a list of ranges.
     */
    public static String omitLowerBounds(String ranges) {
      return LOWER_BOUND.matcher(ranges).replaceAll("");
    }

    public boolean contains(Stream other, long sequence) {
      return stream.equals(other) && from <= sequence && sequence <= to;
    }

    /**
     * Returns whether the position has the first GTID of the range or a later one of its stream.
     */
    public boolean isReachedBy(GtidSet position) {
      return position instanceof MariaDbGtidSet set
          && set.lastSequences.getOrDefault(stream, 0L) >= from;
    }

    /**
     * Formats the range. A promotion skips a million numbers, so of a longer range only the last
     * transaction is known to exist.
     */
    @Override
    public String toString() {
      String prefix = stream.domain() + "-" + stream.serverId() + "-";
      return to - from <= PROMOTION_JUMP_SIZE
          ? prefix + from + ".." + to
          : prefix + to + LOWER_BOUND_FORMAT.formatted(from);
    }
  }

  public MariaDbGtidSet {
    lastSequences = Collections.unmodifiableMap(new TreeMap<>(lastSequences));
    gaps = List.copyOf(gaps);
  }

  public MariaDbGtidSet(Map<Stream, Long> lastSequences) {
    this(lastSequences, List.of());
  }

  /** Returns the same position with the given gaps. */
  public MariaDbGtidSet withGaps(List<GtidGap> knownGaps) {
    return knownGaps.equals(gaps) ? this : new MariaDbGtidSet(lastSequences, knownGaps);
  }

  /**
   * Returns an equal set that reuses the gap list of {@code earlier} if the lists are equal. This
   * saves memory when many sets are kept: every received view has its own copy of the gaps, which
   * are most of a set's size.
   */
  public MariaDbGtidSet sharingGapsOf(GtidSet earlier) {
    return earlier instanceof MariaDbGtidSet earlierSet && earlierSet.gaps.equals(gaps)
        ? new MariaDbGtidSet(lastSequences, earlierSet.gaps)
        : this;
  }

  /**
   * Parses comma-separated {@code domain-server-sequence} GTIDs, keeping the highest sequence
   * number per domain and server.
   */
  static MariaDbGtidSet of(String text) {
    Map<Stream, Long> lastSequences = new TreeMap<>();
    for (String item : text.split(",", -1)) {
      if (item.isEmpty()) {
        continue;
      }
      String[] parts = item.split("-", -1);
      try {
        if (parts.length != 3) {
          throw new NumberFormatException(item);
        }
        Stream stream = new Stream(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
        long sequence = Long.parseLong(parts[2]);
        if (sequence != 0) { // Sequence numbers start at 1.
          lastSequences.merge(stream, sequence, Math::max);
        }
      } catch (NumberFormatException e) {
        throw new IllegalArgumentException(
            "\"" + item + "\" is not a MariaDB GTID (domain-server-sequence)", e);
      }
    }
    return new MariaDbGtidSet(lastSequences);
  }

  @Override
  public boolean isEmpty() {
    return lastSequences.isEmpty();
  }

  @Override
  public boolean contains(GtidSet other) {
    if (other.isEmpty()) {
      return true;
    }
    if (!(other instanceof MariaDbGtidSet otherSet)) {
      return false;
    }
    for (Map.Entry<Stream, Long> entry : otherSet.lastSequences.entrySet()) {
      if (lastSequences.getOrDefault(entry.getKey(), 0L) < entry.getValue()
          || findGapContaining(entry.getKey(), entry.getValue()) != null) {
        return false;
      }
    }
    return true;
  }

  @Override
  public boolean hasReached(GtidSet target) {
    return isComparableTo(target) && progress() >= target.progress();
  }

  /**
   * Returns the oldest gap that contains the sequence number, or null. A gap that covers this set's
   * own position is ignored, because it comes from a server from which this one diverged.
   */
  private @Nullable GtidGap findGapContaining(Stream stream, long sequence) {
    for (GtidGap gap : gaps) {
      if (gap.contains(stream, sequence)
          && !gap.contains(stream, lastSequences.getOrDefault(stream, 0L))) {
        return gap;
      }
    }
    return null;
  }

  /** Returns the domain's highest sequence number, or 0 if the set has none. */
  public long lastSequenceIn(long domain) {
    return lastSequences.entrySet().stream()
        .filter(last -> last.getKey().domain() == domain)
        .mapToLong(Map.Entry::getValue)
        .max()
        .orElse(0);
  }

  /** Returns the sum of each domain's highest sequence number. */
  @Override
  public long progress() {
    long sum = 0;
    long highest = 0;
    long domain = 0;
    for (Map.Entry<Stream, Long> entry : lastSequences.entrySet()) { // Sorted by domain.
      if (entry.getKey().domain() != domain) {
        domain = entry.getKey().domain();
        sum = GtidSet.saturatedAdd(sum, highest);
        highest = 0;
      }
      highest = Math.max(highest, entry.getValue());
    }
    return GtidSet.saturatedAdd(sum, highest);
  }

  @Override
  public String formatMissingFrom(GtidSet other) {
    return rangesMissingFrom(other).stream().map(Range::toString).collect(Collectors.joining(","));
  }

  /** Returns the ranges of this set that {@code other} lacks. A range may span gaps of this set. */
  public List<Range> rangesMissingFrom(GtidSet other) {
    MariaDbGtidSet otherSet =
        other instanceof MariaDbGtidSet mariaDbSet ? mariaDbSet : new MariaDbGtidSet(Map.of());
    List<Range> ranges = new ArrayList<>();
    lastSequences.forEach(
        (stream, sequence) -> {
          GtidGap gap = otherSet.findGapContaining(stream, sequence);
          long otherSequence = otherSet.lastSequences.getOrDefault(stream, 0L);
          long common =
              gap == null
                  ? otherSequence
                  : Math.min(otherSequence, gap.lastBeforeGap(stream.serverId()));
          if (common < sequence) {
            ranges.add(new Range(stream, common + 1, sequence));
          }
        });
    return List.copyOf(ranges);
  }

  /**
   * {@inheritDoc}
   *
   * <p>Sequence numbers only increase within a domain ({@code gtid_strict_mode}), so nothing is
   * missing below the highest common transaction.
   */
  @Override
  public Transactions transactionsMissingFrom(GtidSet other) {
    List<Range> exact = new ArrayList<>();
    for (Range range : rangesMissingFrom(other)) {
      long common = highestCommonSequence(other, range.stream().domain());
      long from = common < range.to() ? Math.max(range.from(), common + 1) : range.from();
      addRangeExcludingGaps(new Range(range.stream(), from, range.to()), exact);
    }
    long count = exact.stream().mapToLong(range -> range.to() - range.from() + 1).sum();
    return new Transactions(
        exact.stream().map(Range::toString).collect(Collectors.joining(",")), count);
  }

  /**
   * Returns the transactions that a former ACTIVE server lacks and would never receive as a
   * replica. Replication resumes after the replica's last transaction, and these ranges precede a
   * common transaction. This can happen only with {@code gtid_strict_mode=OFF}.
   *
   * @param formerActive the last position seen while that server was writable. It is assumed to
   *     also have its own later transactions in this set, unless there was a promotion in between
   */
  public List<Range> rangesNeverSentTo(MariaDbGtidSet formerActive) {
    Map<Stream, Long> replicaSequences = new TreeMap<>(formerActive.lastSequences);
    formerActive.lastSequences.forEach(
        (stream, lastSeen) -> {
          boolean newest =
              lastSeen == formerActive.highestCommonSequence(formerActive, stream.domain());
          if (newest
              && gaps.stream()
                  .noneMatch(
                      gap -> gap.domain() == stream.domain() && gap.nextSequence() > lastSeen)) {
            replicaSequences.merge(stream, lastSequences.getOrDefault(stream, 0L), Math::max);
          }
        });
    GtidSet replica = new MariaDbGtidSet(replicaSequences, formerActive.gaps);
    return rangesMissingFrom(replica).stream()
        .filter(range -> range.to() <= highestCommonSequence(replica, range.stream().domain()))
        .toList();
  }

  /**
   * Whether this set is {@code earlier} plus at least one transaction, all written by servers that
   * wrote the newest transaction of a domain in {@code earlier}. A write that somebody made
   * directly on a replica has another server ID and makes the result false.
   */
  public boolean extendsTailOf(MariaDbGtidSet earlier) {
    List<Long> lastWriters =
        earlier.lastSequences.entrySet().stream()
            .filter(
                entry ->
                    entry.getValue()
                        == earlier.highestCommonSequence(earlier, entry.getKey().domain()))
            .map(entry -> entry.getKey().serverId())
            .toList();
    List<Range> tail = rangesMissingFrom(earlier);
    return contains(earlier)
        && !tail.isEmpty()
        && tail.stream().allMatch(range -> lastWriters.contains(range.stream().serverId()));
  }

  /**
   * Returns the highest sequence number in the domain that both sets contain, or 0 if none is
   * known.
   */
  private long highestCommonSequence(GtidSet other, long domain) {
    long highest = 0;
    if (other instanceof MariaDbGtidSet otherSet) {
      for (Map.Entry<Stream, Long> entry : lastSequences.entrySet()) {
        Stream stream = entry.getKey();
        if (stream.domain() == domain) {
          long common = Math.min(entry.getValue(), otherSet.lastSequences.getOrDefault(stream, 0L));
          if (otherSet.findGapContaining(stream, common) == null
              && findGapContaining(stream, common) == null) {
            highest = Math.max(highest, common);
          }
        }
      }
    }
    return highest;
  }

  /**
   * Adds the parts of the range outside this set's gaps to {@code result}. The range's last
   * transaction exists, so a gap that covers it comes from a diverged server and is ignored.
   */
  private void addRangeExcludingGaps(Range range, List<Range> result) {
    List<Range> remaining = List.of(range);
    for (GtidGap gap : gaps) {
      long first = gap.lastBeforeGap(range.stream().serverId()) + 1;
      long end = gap.nextSequence() - 1;
      if (gap.domain() == range.stream().domain()
          && first <= end
          && !gap.contains(range.stream(), range.to())) {
        List<Range> next = new ArrayList<>();
        for (Range piece : remaining) {
          if (piece.from() < first) {
            next.add(new Range(piece.stream(), piece.from(), Math.min(piece.to(), first - 1)));
          }
          if (piece.to() > end) {
            next.add(new Range(piece.stream(), Math.max(piece.from(), end + 1), piece.to()));
          }
        }
        remaining = next;
      }
    }
    result.addAll(remaining);
  }

  @Override
  public String toString() {
    return lastSequences.entrySet().stream()
        .map(
            entry ->
                entry.getKey().domain() + "-" + entry.getKey().serverId() + "-" + entry.getValue())
        .collect(Collectors.joining(","));
  }
}
