package dev.mpp.core.model;

/**
 * An immutable set of transactions in the notation of one flavor. A MariaDB GTID list ({@code
 * 0-21021-24542,…}) covers every transaction of a domain and server ID up to that sequence number.
 * A MySQL GTID set ({@code uuid:1-5:7,…}) lists intervals.
 */
public sealed interface GtidSet permits MariaDbGtidSet, MySqlGtidSet {

  /**
   * Parses either notation. An empty text yields the empty MariaDB list, which every set contains.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  static GtidSet parse(String text) {
    String compact = text.replace("\n", "").replace("\r", "").replace("\t", "").replace(" ", "");
    return compact.indexOf(':') >= 0 ? MySqlGtidSet.of(compact) : MariaDbGtidSet.of(compact);
  }

  /**
   * Adds two non-negative counts, capped at {@link Long#MAX_VALUE}, because a server may report
   * more transactions than a long can hold.
   */
  static long saturatedAdd(long first, long second) {
    return first > Long.MAX_VALUE - second ? Long.MAX_VALUE : first + second;
  }

  boolean isEmpty();

  /** Returns the text for a journal entry, without its middle if it has thousands of intervals. */
  default String abbreviate() {
    String text = toString();
    int half = 5_000;
    return text.length() <= 2 * half
        ? text
        : text.substring(0, half) + " ... " + text.substring(text.length() - half);
  }

  /**
   * Returns whether this set has every transaction of {@code other}. A non-empty set of the other
   * flavor is never contained.
   */
  boolean contains(GtidSet other);

  /** Returns whether either set is empty or both have the same flavor. */
  default boolean isComparableTo(GtidSet other) {
    return isEmpty() || other.isEmpty() || getClass() == other.getClass();
  }

  /**
   * Returns whether this received position has reached the target. MySQL requires every transaction
   * of the target. MariaDB compares sequence numbers, because its I/O thread reports only the last
   * transaction of each domain. Returns false for different flavors.
   */
  boolean hasReached(GtidSet target);

  /** Returns the union of both sets, or this set if the flavors differ. */
  default GtidSet union(GtidSet other) {
    if (!isComparableTo(other) || contains(other)) {
      return this;
    }
    if (this instanceof MySqlGtidSet first && other instanceof MySqlGtidSet second) {
      return first.with(second);
    }
    GtidSet merged = parse(this + (isEmpty() ? "" : ",") + other);
    return this instanceof MariaDbGtidSet mariaDbSet
            && merged instanceof MariaDbGtidSet mergedMariaDbSet
        ? mergedMariaDbSet.withGaps(mariaDbSet.gaps())
        : merged;
  }

  /**
   * Returns a number that grows as transactions are added, comparable only within one replication
   * topology. For MySQL it is the transaction count, for MariaDB the sum of each domain's highest
   * sequence number.
   */
  long progress();

  /**
   * Formats the transactions of this set that {@code other} lacks, or returns an empty string.
   * MariaDB uses one {@code domain-server-from..to} item per server ID.
   */
  String formatMissingFrom(GtidSet other);

  /**
   * Returns exactly the transactions of this set that {@code other} lacks. Unlike {@link
   * #formatMissingFrom}, it excludes sequence numbers that this set skipped. A set of the other
   * flavor lacks all transactions.
   */
  Transactions transactionsMissingFrom(GtidSet other);
}
