package dev.mpp.dns.zone;

import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Rdata;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Static records from a file that join a zone which is built otherwise. */
public record ExtraRecords(List<Placed> records) {
  /** None. */
  public static final ExtraRecords NONE = new ExtraRecords(List.of());

  /**
   * A record as it was read.
   *
   * @param place for problems: file and line
   */
  public record Placed(String place, DnsName owner, long ttl, Rdata data) {
    /**
     * @throws IllegalArgumentException if it contradicts what is there already, with its place
     */
    public void addTo(ZoneBuilder zone) {
      try {
        zone.add(owner, ttl, false, data);
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(place + ": " + e.getMessage(), e);
      }
    }
  }

  public ExtraRecords {
    records = List.copyOf(records);
  }

  /** Where a record of one of these types at that name stands, if there is one. */
  public Optional<String> at(String owner, Set<Integer> types) {
    DnsName name = DnsName.of(owner);
    return records.stream()
        .filter(r -> r.owner().equals(name) && types.contains(r.data().type()))
        .map(Placed::place)
        .findFirst();
  }

  /** As {@link Placed#addTo}, after everything else has been added. */
  public void addTo(ZoneBuilder zone) {
    records.forEach(r -> r.addTo(zone));
  }
}
