package dev.mpp.dns.zone;

import dev.mpp.dns.record.AccessList;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Near;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.record.RecordSet;
import dev.mpp.dns.record.Wire;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Type;

/**
 * Collects the records of a zone and refuses what could not be answered correctly.
 *
 * <p>Owner names are absolute ({@link DnsName#of}) and must lie at or below the apex. Every method
 * throws {@link IllegalArgumentException} with the name and the reason. Not thread-safe.
 */
public final class ZoneBuilder {
  /** Far more than a message has room for: what ends a flood while it is being read. */
  private static final int MOST_IN_A_SET = 4096;

  private final DnsName apex;
  private final SetDraft soa;
  private final Map<DnsName, Draft> drafts = new LinkedHashMap<>();

  public ZoneBuilder(DnsName apex, long soaTtl, Rdata soa) {
    Wire.requireTtl("SOA TTL", soaTtl);
    this.apex = apex;
    this.soa = new SetDraft(soaTtl, false, new ArrayList<>(List.of(soa)));
    draft(apex).sets.put(Type.SOA, this.soa);
  }

  /** Replaces the serial that the zone was started with, modulo 2^32. */
  public ZoneBuilder serial(long serial) {
    soa.data.replaceAll(old -> old.withSerial(serial));
    return this;
  }

  /** Adds the zone's name servers; at least one is needed (RFC 1035 section 5.2). */
  public ZoneBuilder ns(long ttlSeconds, String... hosts) {
    for (String host : hosts) {
      add(apex, ttlSeconds, false, Rdata.ns(DnsName.of(host)));
    }
    return this;
  }

  /**
   * Adds records that stay true until the next table.
   *
   * @param ttlSeconds 0 to 2^31-1; the same for all records of a type at a name (RFC 2181 section
   *     5.2)
   */
  public ZoneBuilder records(String owner, long ttlSeconds, Rdata... data) {
    for (Rdata one : data) {
      add(DnsName.of(owner), ttlSeconds, false, one);
    }
    return this;
  }

  /** As {@link #live(String, long, AnswerTtl, List)}. */
  public ZoneBuilder live(String owner, long maxTtlSeconds, AnswerTtl liveness, Rdata... data) {
    return live(owner, maxTtlSeconds, liveness, List.of(data));
  }

  /**
   * Makes {@code owner} a live name and adds records to it. Everything said about a live name is
   * bounded by its liveness, "no such type" included; only static records at the same name and its
   * SOA and NS are not. No data at all is allowed: the name is then known to have none.
   *
   * @param maxTtlSeconds the TTL while the lease has at least as long to run, 0 to 2^31-1; bounds
   *     negative answers about the name as well
   * @param liveness the same for every call with this owner
   * @param data anything but NS, CNAME and SOA
   */
  public ZoneBuilder live(String owner, long maxTtlSeconds, AnswerTtl liveness, List<Rdata> data) {
    DnsName name = DnsName.of(owner);
    if (name.isWildcard()) {
      throw new IllegalArgumentException(name + ": wildcards cannot be live");
    }
    Wire.requireTtl(name + " TTL", maxTtlSeconds);
    Draft draft = draft(name);
    if (draft.liveness != null && !draft.liveness.equals(liveness)) {
      throw new IllegalArgumentException(name + ": two different livenesses for one name");
    }
    draft.liveness = liveness;
    draft.liveTtl = Math.min(draft.liveTtl, maxTtlSeconds);
    for (Rdata one : data) {
      if (one.type() == Type.CNAME || one.type() == Type.NS) {
        throw new IllegalArgumentException(name + ": NS and CNAME cannot be live");
      }
      add(name, maxTtlSeconds, true, one);
    }
    return this;
  }

  /**
   * Shows the records of a type at a name to some clients only; others are REFUSED. Resolvers hand
   * on what they were told: an access list is about who asks, not about who reads it in the end.
   */
  public ZoneBuilder readers(String owner, int type, AccessList who) {
    draft(DnsName.of(owner)).readers.put(type, who);
    return this;
  }

  /**
   * Puts the records of a site first for clients that are near it, by the network of the client
   * where its resolver tells it (RFC 7871), else by the resolver's. The others follow in turns.
   */
  public ZoneBuilder near(String owner, List<Near> rules) {
    draft(DnsName.of(owner)).near = List.copyOf(rules);
    return this;
  }

  /** Makes {@code owner} a live name of which nothing is known. */
  public ZoneBuilder unknown(String owner, StalePolicy answer) {
    return live(owner, 0, new AnswerTtl.Unknown(answer), List.of());
  }

  /**
   * The zone; the builder may be used further. What lies at or below a cut is only told in
   * referrals and to secondaries (RFC 5936 section 3.5), as with other name servers.
   */
  public Zone build() {
    requireNameServers();
    Map<DnsName, Owner> owners = new LinkedHashMap<>();
    Map<DnsName, Delegation> delegations = new LinkedHashMap<>();
    List<RecordSet> hidden = new ArrayList<>();
    for (Draft draft : drafts.values()) {
      DnsName name = draft.name;
      DnsName cut = cutAbove(name);
      if (cut != null && draft.liveness != null) {
        throw new IllegalArgumentException(
            name + " is live but lies at or below " + cut + ", which NS records delegate");
      }
      draft.requireLoneAlias(); // also of what is hidden: it must make sense
      if (cut == null) {
        requireNoDnameAbove(name);
        owners.put(name, new Owner(draft.encode(type -> true), draft.liveness, draft.liveTtl));
      } else if (cut.equals(name)) {
        requireNoDnameAbove(name);
        delegations.put(name, delegation(draft.encode(type -> type == Type.NS).getFirst()));
        // At a cut the parent answers for DS alone (RFC 4035 section 3.1.4.1).
        owners.put(name, new Owner(draft.encode(type -> type == Type.DS), null, 0));
        hidden.addAll(draft.encode(type -> type != Type.NS && type != Type.DS));
      } else {
        hidden.addAll(draft.encode(type -> true));
      }
    }
    RecordSet start = RecordSet.of(apex, Type.SOA, soa.ttl, soa.data, apex);
    return new Zone(start, owners, delegations, hidden, Set.of(), null);
  }

  private boolean has(DnsName name, int type) {
    Draft draft = drafts.get(name);
    return draft != null && draft.sets.containsKey(type);
  }

  /** The cut at or above a name, the uppermost if there are several; null if it is the zone's. */
  private @Nullable DnsName cutAbove(DnsName name) {
    DnsName found = null;
    for (DnsName up = name; up != null && !up.equals(apex); up = up.parent()) {
      found = has(up, Type.NS) ? up : found;
    }
    return found;
  }

  /** Glue are the addresses of hosts below this cut or another: its own zone may need them. */
  private Delegation delegation(RecordSet servers) {
    DnsName cut = servers.owner();
    List<DnsName> hosts = servers.data().stream().map(Rdata::target).toList();
    List<Delegation.Glue> glue = new ArrayList<>();
    for (DnsName host : hosts) {
      Draft draft = drafts.get(host);
      if (draft != null && cutAbove(host) != null) {
        for (RecordSet set : draft.encode(type -> type == Type.A || type == Type.AAAA)) {
          glue.add(new Delegation.Glue(host.prefix(apex), set));
        }
      }
    }
    if (glue.isEmpty() && hosts.stream().allMatch(host -> host.isAtOrBelow(cut))) {
      throw new IllegalArgumentException(
          "name server %s lies in the delegated %s but has no A or AAAA here: nobody could find it"
              .formatted(hosts.getLast(), cut));
    }
    return new Delegation(cut, servers, glue);
  }

  private void requireNoDnameAbove(DnsName name) {
    for (DnsName up = name.parent(); up != null && up.isAtOrBelow(apex); up = up.parent()) {
      if (has(up, Type.DNAME)) {
        throw new IllegalArgumentException(
            name + " lies below " + up + ", whose DNAME replaces all names there; remove one");
      }
    }
  }

  void add(DnsName name, long ttl, boolean live, Rdata data) {
    Wire.requireTtl(name + " TTL", ttl);
    if (data.type() == Type.SOA) {
      throw new IllegalArgumentException(name + ": the SOA is given when the zone is started");
    }
    SetDraft set =
        draft(name)
            .sets
            .computeIfAbsent(data.type(), t -> new SetDraft(ttl, live, new ArrayList<>()));
    if (set.live != live) {
      throw refused(
          name, data, "are live, and others are written down; remove those that are written down");
    }
    if (set.ttl != ttl) {
      throw refused(
          name,
          data,
          "have two TTLs, %s and %s; give all of them the same".formatted(set.ttl, ttl));
    }
    if (!set.data.contains(data)) {
      set.data.add(data);
    }
    if (set.data.size() > MOST_IN_A_SET) {
      throw refused(name, data, "are too many for a message; remove some");
    }
  }

  private static IllegalArgumentException refused(DnsName name, Rdata data, String why) {
    return new IllegalArgumentException(
        name + ": its " + Type.string(data.type()) + " records " + why);
  }

  private Draft draft(DnsName name) {
    if (!name.isAtOrBelow(apex)) {
      throw new IllegalArgumentException(name + " is not in zone " + apex);
    }
    return drafts.computeIfAbsent(name, Draft::new);
  }

  private void requireNameServers() {
    SetDraft ns = draft(apex).sets.get(Type.NS);
    if (ns == null) {
      throw new IllegalArgumentException("zone " + apex + " has no NS");
    }
    Set<DnsName> existing = new HashSet<>();
    for (DnsName name : drafts.keySet()) {
      for (DnsName up = name; up != null && existing.add(up); up = up.parent()) {
        // Whatever is above one that is there already is there, too.
      }
    }
    for (Rdata one : ns.data) {
      DnsName host = one.target();
      if (host.isAtOrBelow(apex) && !hasAddress(host, existing)) {
        throw new IllegalArgumentException(
            "name server " + host + " lies in zone " + apex + " but has no A or AAAA there");
      }
    }
  }

  /** Of its own, or by a wildcard at its closest encloser (RFC 4592 section 3.3.1). */
  private boolean hasAddress(DnsName host, Set<DnsName> existing) {
    DnsName source = host;
    for (DnsName up = host; !existing.contains(up); source = up.child("*")) {
      up = Objects.requireNonNull(up.parent()); // the apex exists
    }
    return has(source, Type.A) || has(source, Type.AAAA);
  }

  /** Records of one type, not encoded yet. */
  private record SetDraft(long ttl, boolean live, List<Rdata> data) {}

  /** What was said about one name so far. */
  private final class Draft {
    /** RFC 4035 section 2.5. */
    private static final Set<Integer> BESIDE_CNAME = Set.of(Type.CNAME, Type.RRSIG, Type.NSEC);

    final DnsName name;
    final Map<Integer, SetDraft> sets = new TreeMap<>();
    final Map<Integer, AccessList> readers = new TreeMap<>();
    List<Near> near = List.of();
    @Nullable AnswerTtl liveness;
    long liveTtl = Integer.MAX_VALUE;

    Draft(DnsName name) {
      this.name = name;
    }

    void requireLoneAlias() {
      SetDraft alias = sets.get(Type.CNAME);
      boolean alone = BESIDE_CNAME.containsAll(sets.keySet()) && liveness == null;
      if (alias != null && (!alone || alias.data.size() > 1)) {
        throw new IllegalArgumentException(
            name + ": a CNAME must be alone at its name (RFC 2181 section 10.1)");
      }
      SetDraft redirection = sets.get(Type.DNAME);
      if (redirection != null && redirection.data.size() > 1) {
        throw new IllegalArgumentException(name + ": two DNAME records; remove one (RFC 6672)");
      }
    }

    List<RecordSet> encode(IntPredicate types) {
      List<RecordSet> encoded = new ArrayList<>();
      sets.forEach(
          (type, set) -> {
            if (types.test(type)) {
              encoded.add(
                  new RecordSet(
                      name, type, set.ttl, set.live, set.data, apex, readers.get(type), near));
            }
          });
      return encoded;
    }
  }
}
