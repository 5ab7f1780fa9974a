package dev.mpp.dns.zone;

import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.LookupName;
import dev.mpp.dns.record.NameIndex;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Everything the responder may answer, at one moment. Immutable.
 *
 * <p>Publish a new one whenever something changes, through a volatile reference: readers see the
 * old or the new table, never a mixture. Building costs a few microseconds a record.
 */
public final class AnswerTable {
  /** The longest chain of CNAMEs that is followed; resolvers ask on. */
  public static final int MAX_ALIASES = 8;

  private static final AnswerTable EMPTY = builder().build();

  private final NameIndex<Zone> zones;
  private final List<Zone> all;

  private AnswerTable(Map<DnsName, Zone> zones) {
    this.zones = new NameIndex<>(zones);
    this.all = List.copyOf(zones.values());
  }

  /** No zone at all: every question is REFUSED. What to serve before anything is known. */
  public static AnswerTable empty() {
    return EMPTY;
  }

  public static Builder builder() {
    return new Builder();
  }

  /** The zones, in the order given. */
  public List<Zone> zones() {
    return all;
  }

  /** The zone that a name belongs to: of all that enclose it, the longest. */
  public @Nullable Zone zone(LookupName name) {
    return zones.enclosing(name, 0);
  }

  /** The zone above the one whose apex the name is, or null if it is not ours. */
  public @Nullable Zone parent(LookupName name) {
    return zones.enclosing(name, 1);
  }

  /** Not thread-safe. */
  public static final class Builder {
    private final Map<DnsName, Zone> zones = new LinkedHashMap<>();

    private Builder() {}

    /**
     * Adds a zone.
     *
     * @throws IllegalArgumentException if the table has a zone of that name
     */
    public Builder zone(Zone zone) {
      if (zones.putIfAbsent(zone.apex(), zone) != null) {
        throw new IllegalArgumentException("zone " + zone.apex() + " given twice");
      }
      return this;
    }

    /**
     * The table.
     *
     * @throws IllegalArgumentException if a zone has records that belong to a zone below it
     */
    public AnswerTable build() {
      Map<DnsName, List<DnsName>> below = new HashMap<>();
      for (DnsName apex : zones.keySet()) {
        for (DnsName up = apex.parent(); up != null; up = up.parent()) {
          below.computeIfAbsent(up, u -> new ArrayList<>()).add(apex);
        }
      }
      Map<DnsName, Zone> linked = new LinkedHashMap<>();
      zones.forEach(
          (apex, zone) ->
              linked.put(apex, below.containsKey(apex) ? zone.above(below.get(apex)) : zone));
      return new AnswerTable(linked);
    }
  }
}
