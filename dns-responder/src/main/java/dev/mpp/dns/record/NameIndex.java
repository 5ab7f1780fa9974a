package dev.mpp.dns.record;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An immutable open-addressed map from names, searched without allocating. */
public final class NameIndex<T> {
  private final @Nullable DnsName[] names;
  private final @Nullable Object[] values;
  private final boolean empty;

  public NameIndex(Map<DnsName, ? extends T> entries) {
    int capacity = Integer.highestOneBit(Math.max(4, entries.size() * 4));
    names = new @Nullable DnsName[capacity];
    values = new @Nullable Object[capacity];
    empty = entries.isEmpty();
    entries.forEach(this::put);
  }

  private void put(DnsName name, T value) {
    int slot = slot(name.hashCode());
    while (names[slot] != null) {
      slot = (slot + 1) & (names.length - 1);
    }
    names[slot] = name;
    values[slot] = value;
  }

  private int slot(int hash) {
    return (hash ^ (hash >>> 16)) & (names.length - 1);
  }

  /** What is stored under the given suffix of {@code name} (0: the whole name), or null. */
  @SuppressWarnings("unchecked")
  public @Nullable T find(LookupName name, int suffix) {
    int hash = name.hash(suffix);
    int slot = slot(hash);
    for (DnsName at = names[slot]; at != null; at = names[slot]) {
      if (at.hashCode() == hash && name.matches(at, suffix)) {
        return (T) values[slot];
      }
      slot = (slot + 1) & (names.length - 1);
    }
    return null;
  }

  /**
   * What is stored under the longest suffix of {@code name} from number {@code from} on, or null.
   */
  public @Nullable T enclosing(LookupName name, int from) {
    for (int suffix = from; !empty && suffix < name.suffixes(); suffix++) {
      T found = find(name, suffix);
      if (found != null) {
        return found;
      }
    }
    return null;
  }

  public boolean isEmpty() {
    return empty;
  }
}
