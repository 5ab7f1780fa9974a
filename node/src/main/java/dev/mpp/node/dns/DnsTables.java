package dev.mpp.node.dns;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.Status;
import dev.mpp.dns.dnssec.ZoneSigner;
import dev.mpp.dns.record.AccessList;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Near;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.record.RrType;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.dns.zone.AnswerTtl;
import dev.mpp.dns.zone.ExtraRecords;
import dev.mpp.dns.zone.StalePolicy;
import dev.mpp.dns.zone.Zone;
import dev.mpp.dns.zone.ZoneBuilder;
import dev.mpp.node.snapshot.NodeSnapshot;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Turns the snapshot into DNS data: a pure function of the snapshot and the zone's settings.
 *
 * <p>A service's name answers with the addresses of the site that last confirmed a verified
 * writable server, for no longer than nobody else can have been granted the role; between two
 * confirmations with a TTL of 0; and not at all (SERVFAIL, unless the policy says otherwise) once
 * this site's replica of the ledger is older than a lease, before anything was learnt, or when the
 * answer would be this site although it knows itself to be cut off. Where clients use the servers'
 * own addresses, the site itself says which of them is ACTIVE ({@code ActiveServers}), and its word
 * has to be younger than {@link NodeSnapshot#SILENT_NANOS}. While MPP only observes a service its
 * name answers with the site whose server takes writes, as the sites agreed.
 *
 * <pre>
 * NAME                     A AAAA   the ACTIVE site; TXT epoch=… active=…
 * _mysql._tcp.NAME         SRV      NAME, for as long
 * ro.NAME                  A AAAA   the sites fit for reads ({@link ReadOnlySites})
 * _mysql._tcp.ro.NAME      SRV      those sites' names
 * SITE.NAME                A AAAA   the site's addresses, as configured
 * </pre>
 */
public final class DnsTables {
  private static final long SOA_TTL = 60;
  private static final long STATIC_TTL = 300;
  static final String SRV = "_mysql._tcp.";

  /** Of the lease, until a signed copy is signed anew: 17 minutes with one a second. */
  static final long RENEWALS_SIGNED = LeaseEntry.RENEWALS_KEPT;

  /**
   * Of the lease, until secondaries are given a new copy where the sites themselves say which of
   * their servers is ACTIVE: 4 s with two a second. No entry of the ledger tells of that.
   */
  static final long RENEWALS_SERVERS = 8;

  /** What a role counts for then: more than all the renewals that a power cut may take back. */
  private static final long ROLE_STEPS = 2 * LeaseEntry.RENEWALS_KEPT / RENEWALS_SERVERS;

  /**
   * @param zone apex without a final dot
   * @param ttl upper bound of an answer's TTL in seconds
   * @param nameServers name and address literal
   * @param leaseNanos lease duration: an older ledger is stale
   * @param stale what is answered then
   * @param contact mailbox of the SOA, as a name without a final dot
   * @param readOnlyLabel in front of a service's name: its name for reads
   * @param maxLagSeconds of a server that serves reads
   * @param near networks in CIDR notation by the site that is nearest to them
   * @param stateReaders networks that may read TXT; empty: everybody
   * @param extra static records beside those of the services
   * @param secondaries empty without any
   */
  public record Settings(
      String zone,
      long ttl,
      List<NameServer> nameServers,
      long leaseNanos,
      StalePolicy stale,
      String contact,
      String readOnlyLabel,
      long maxLagSeconds,
      Map<SiteId, List<String>> near,
      List<String> stateReaders,
      ExtraRecords extra,
      Optional<Secondaries> secondaries) {
    public Settings {
      nameServers = List.copyOf(nameServers);
      near = Map.copyOf(near);
      stateReaders = List.copyOf(stateReaders);
    }
  }

  /**
   * What the SOA tells secondaries.
   *
   * @param expireSeconds how long one answers without hearing from a site
   * @param serialOffset added to every serial
   */
  public record Secondaries(long expireSeconds, long serialOffset) {
    /** Often enough that an expiry is not the first sign of a lost NOTIFY. */
    long refreshSeconds() {
      return Math.clamp(expireSeconds / 6, 1, 60);
    }

    long retrySeconds() {
      return Math.clamp(expireSeconds / 12, 1, 15);
    }
  }

  /** A name server of the zone. */
  public record NameServer(String name, String address) {}

  private final Settings settings;
  private final Optional<AccessList> stateReaders;
  private final Optional<ZoneSigner> signer;

  public DnsTables(Settings settings) {
    this(settings, Optional.empty());
  }

  /**
   * @param signer of the zone; empty: it is not signed
   */
  public DnsTables(Settings settings, Optional<ZoneSigner> signer) {
    this.settings = settings;
    this.signer = signer;
    this.stateReaders =
        settings.stateReaders().isEmpty()
            ? Optional.empty()
            : Optional.of(AccessList.of(settings.stateReaders()));
  }

  /**
   * Whether {@link #table} would answer from {@code after} as it does from {@code before}, names
   * for reads apart: those follow with the next command that is applied, within a renewal interval.
   */
  public static boolean sameAnswers(NodeSnapshot before, NodeSnapshot after) {
    if (before.ledgerFreshAt() != after.ledgerFreshAt()
        || before.services().size() != after.services().size()
        || !failed(before).equals(failed(after))) {
      return false;
    }
    for (int i = 0; i < after.services().size(); i++) {
      NodeSnapshot.Service a = before.services().get(i);
      NodeSnapshot.Service b = after.services().get(i);
      if (a.holding() != b.holding()
          || a.leaseEnd() != b.leaseEnd()
          || !a.entry().equals(b.entry())
          || !a.addresses().equals(b.addresses())) {
        return false;
      }
    }
    return true;
  }

  private static Set<ServiceName> failed(NodeSnapshot snapshot) {
    Set<ServiceName> failed = new HashSet<>();
    for (SiteView.PoolView pool : snapshot.local().pools()) {
      if (pool.status() == Status.FAIL) {
        failed.add(pool.service());
      }
    }
    return failed;
  }

  /**
   * The zone.
   *
   * @throws IllegalArgumentException if the extra records contradict what the services need; a
   *     snapshot with the services and without anything learnt tells before it matters
   */
  public AnswerTable table(NodeSnapshot snapshot) {
    ZoneBuilder zone = empty(snapshot);
    ReadOnlySites readers = ReadOnlySites.of(snapshot, settings.maxLagSeconds());
    Set<String> services = new HashSet<>();
    snapshot.services().forEach(s -> services.add(s.name().name()));
    for (NodeSnapshot.Service s : snapshot.services()) {
      if (inZone(s.name().name())) {
        service(zone, s, snapshot);
        siteNames(zone, s, services);
        readOnly(zone, s, snapshot, readers, services);
      }
    }
    settings.extra().addTo(zone);
    return AnswerTable.builder().zone(made(zone)).build();
  }

  /** The zone, signed where there are keys. */
  Zone made(ZoneBuilder zone) {
    Zone made = zone.build();
    return signer.map(made::signedBy).orElse(made);
  }

  boolean signed() {
    return signer.isPresent();
  }

  /** Who signs the zone; empty where nobody does. */
  public Optional<ZoneSigner> signer() {
    return signer;
  }

  /** The zone with its name servers and nothing else. */
  ZoneBuilder empty(NodeSnapshot snapshot) {
    Optional<Secondaries> copies = settings.secondaries();
    Rdata.Soa soa =
        new Rdata.Soa(
            DnsName.of(settings.nameServers().getFirst().name() + "."),
            DnsName.of(settings.contact() + "."),
            serial(snapshot),
            copies.map(Secondaries::refreshSeconds).orElse(60L),
            copies.map(Secondaries::retrySeconds).orElse(15L),
            copies.map(Secondaries::expireSeconds).orElse(3600L),
            Math.max(1, settings.ttl()));
    ZoneBuilder zone = Zone.builder(settings.zone() + ".", SOA_TTL, soa);
    zone.ns(
        STATIC_TTL,
        settings.nameServers().stream().map(n -> n.name() + ".").toArray(String[]::new));
    for (NameServer n : settings.nameServers()) {
      if (inZone(n.name())) {
        zone.records(n.name() + ".", STATIC_TTL, Rdata.address(n.address()));
      }
    }
    return zone;
  }

  Settings settings() {
    return settings;
  }

  /**
   * The zone as secondaries get it: see {@link SecondaryZone}.
   *
   * @throws IllegalArgumentException as {@link #table}
   */
  public Zone copy(NodeSnapshot snapshot) {
    return SecondaryZone.of(this, snapshot);
  }

  /** Every name that the services have in the zone, with a final dot. */
  public Set<String> names(List<NodeSnapshot.Service> services) {
    Set<String> names = new HashSet<>();
    for (NodeSnapshot.Service s : services) {
      for (String name :
          List.of(s.name().name(), settings.readOnlyLabel() + "." + s.name().name())) {
        names.add(name + ".");
        names.add(SRV + name + ".");
      }
      s.addresses().forEach(a -> names.add(siteName(a.site(), s) + "."));
    }
    return names;
  }

  boolean inZone(String name) {
    return name.equals(settings.zone()) || name.endsWith("." + settings.zone());
  }

  /**
   * Grows with every epoch and every confirmation, alike at all sites; wraps as RFC 1982 allows.
   *
   * <p>Secondaries of a signed zone need new signatures and keys, too, when no role changes for
   * weeks. The ledger counts renewals, so it tells the time to all sites alike, whatever their
   * clocks say. Where a pair's sites counted apart, whoever takes over leaves out far more epochs.
   */
  long serial(NodeSnapshot snapshot) {
    long offset = 1 + settings.secondaries().map(Secondaries::serialOffset).orElse(0L);
    long sum = 0;
    long renewals = 0;
    for (NodeSnapshot.Service s : snapshot.services()) {
      sum +=
          s.entry().epoch() * 3 + (s.entry().holder().isEmpty() ? 2 : s.entry().serving() ? 1 : 0);
      renewals = Math.max(renewals, s.entry().renewal());
    }
    if (byServers(snapshot) && settings.secondaries().isPresent()) {
      sum = sum * ROLE_STEPS + renewals / RENEWALS_SERVERS;
    } else if (signed() && settings.secondaries().isPresent()) {
      sum += renewals / RENEWALS_SIGNED;
    }
    return (offset + sum) & 0xffff_ffffL;
  }

  /** Whether a site's word says where clients are sent, and not the ledger alone. */
  static boolean byServers(NodeSnapshot snapshot) {
    return snapshot.services().stream()
        .flatMap(s -> s.addresses().stream())
        .anyMatch(a -> a.servers().size() > 1);
  }

  private void service(ZoneBuilder zone, NodeSnapshot.Service s, NodeSnapshot snapshot) {
    String owner = s.name().name() + ".";
    Optional<NodeSnapshot.Serving> serving =
        snapshot
            .serving(s, settings.leaseNanos())
            // It renews its lease, so it lives: its own name servers know which server it is.
            .filter(v -> !v.unheard() || settings.stale() != StalePolicy.SERVFAIL);
    if (serving.isEmpty()) {
      zone.unknown(owner);
      zone.unknown(SRV + owner);
      return;
    }
    NodeSnapshot.Serving v = serving.get();
    SiteId site = v.at().site();
    AnswerTtl live = new AnswerTtl.Lease(v.leaseEnd(), v.staleAfter(), settings.stale());
    zone.live(owner, settings.ttl(), live, addresses(s, site));
    Optional<SiteId> active = v.agreed() ? Optional.of(site) : Optional.empty();
    zone.live(owner, settings.ttl(), live, state(s.entry(), active));
    stateReaders.ifPresent(who -> zone.readers(owner, RrType.TXT, who));
    zone.live(SRV + owner, settings.ttl(), live, srv(s, site, owner));
  }

  static Rdata state(LeaseEntry entry, Optional<SiteId> active) {
    return new Rdata.Txt(
        "epoch=" + entry.epoch() + " active=" + active.map(SiteId::name).orElse("none"));
  }

  static Rdata srv(NodeSnapshot.Service s, SiteId site, String target) {
    return new Rdata.Srv(0, 1, s.at(site).port(), DnsName.of(target));
  }

  static List<Rdata> addresses(NodeSnapshot.Service s, SiteId site) {
    return s.addresses().stream()
        .filter(a -> a.site().equals(site))
        .flatMap(a -> a.addresses().stream())
        .map(Rdata::address)
        .toList();
  }

  /** A service that is itself called so keeps the name. */
  void siteNames(ZoneBuilder zone, NodeSnapshot.Service s, Set<String> services) {
    for (NodeSnapshot.SiteAddress a : s.addresses()) {
      String name = siteName(a.site(), s);
      if (!services.contains(name)) {
        zone.records(
            name + ".", STATIC_TTL, a.all().stream().map(Rdata::address).toArray(Rdata[]::new));
      }
    }
  }

  static String siteName(SiteId site, NodeSnapshot.Service s) {
    return site.name() + "." + s.name().name();
  }

  /** Whether the name for reads is a service's or a site's already. */
  boolean readOnlyTaken(NodeSnapshot.Service s, Set<String> services) {
    return services.contains(settings.readOnlyLabel() + "." + s.name().name())
        || s.addresses().stream().anyMatch(a -> a.site().name().equals(settings.readOnlyLabel()));
  }

  /**
   * Reads need no lease, but the same knowledge: what this site has heard of the others is as old
   * as its replica of the ledger when it is cut off.
   */
  private void readOnly(
      ZoneBuilder zone,
      NodeSnapshot.Service s,
      NodeSnapshot snapshot,
      ReadOnlySites readers,
      Set<String> services) {
    if (readOnlyTaken(s, services)) {
      return;
    }
    String owner = settings.readOnlyLabel() + "." + s.name().name() + ".";
    Map<SiteId, List<Rdata>> sites = new LinkedHashMap<>();
    Set<Rdata> targets = new LinkedHashSet<>();
    for (SiteId id : readers.sites(s)) {
      NodeSnapshot.SiteAddress at = s.at(id);
      if (at.servers().isEmpty()) {
        sites.put(id, addresses(s, id));
        targets.add(srv(s, id, siteName(id, s) + "."));
      } else {
        List<NodeAddress> servers = readers.servers(s, at);
        sites.put(id, servers.stream().map(n -> Rdata.address(n.host())).distinct().toList());
        // The site's name has the others, too.
        servers.forEach(n -> targets.add(new Rdata.Srv(0, 1, n.port(), DnsName.of(owner))));
      }
    }
    List<Rdata> all = sites.values().stream().flatMap(List::stream).distinct().toList();
    if (all.isEmpty() || snapshot.ledgerFreshAt() == Long.MIN_VALUE) {
      zone.unknown(owner);
      zone.unknown(SRV + owner);
      return;
    }
    long staleAfter = snapshot.ledgerFreshAt() + settings.leaseNanos();
    AnswerTtl live = new AnswerTtl.Lease(staleAfter, staleAfter, settings.stale());
    zone.live(owner, settings.ttl(), live, all);
    zone.near(owner, near(sites));
    zone.live(SRV + owner, settings.ttl(), live, List.copyOf(targets));
  }

  private List<Near> near(Map<SiteId, List<Rdata>> sites) {
    List<Near> rules = new ArrayList<>();
    sites.forEach(
        (site, data) ->
            settings
                .near()
                .getOrDefault(site, List.of())
                .forEach(network -> rules.add(new Near(network, data))));
    return rules;
  }
}
