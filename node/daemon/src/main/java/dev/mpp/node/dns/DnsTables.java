package dev.mpp.node.dns;

import dev.mpp.core.model.SiteId;
import dev.mpp.dns.dnssec.ZoneSigner;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.dns.zone.ExtraRecords;
import dev.mpp.dns.zone.StalePolicy;
import dev.mpp.dns.zone.Zone;
import dev.mpp.view.routing.DnsAnswerSelector;
import dev.mpp.view.routing.ServiceAnswers;
import dev.mpp.view.routing.ZoneSerial;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Builds the zones of one configuration from snapshots: {@link DnsAnswerSelector} chooses the
 * answers, and the encoders translate them into records. Immutable.
 *
 * <pre>
 * NAME                  A AAAA   the ACTIVE site; TXT epoch=… active=…
 * _mysql._tcp.NAME      SRV      the ACTIVE site's or server's name ({@link StableNames})
 * ro.NAME               A AAAA   the sites eligible for reads
 * _mysql._tcp.ro.NAME   SRV      the names of those sites or of their eligible servers
 * SITE.NAME             A AAAA   the site's configured addresses
 * ADDRESS.SITE.NAME     A AAAA   one server, if clients use the servers' own addresses
 * </pre>
 */
public final class DnsTables {
  /**
   * The zone's settings.
   *
   * @param zone the apex without a trailing dot
   * @param ttl the maximum TTL in seconds
   * @param nameServers the name servers and their IP literals
   * @param leaseNanos the lease duration; older lease state is stale
   * @param stale how to answer with stale lease state
   * @param contact the SOA mailbox without a trailing dot
   * @param readOnlyLabel prepended to a service name to form its read-only name
   * @param maxLagSeconds the maximum lag of a server that serves reads
   * @param near client networks (CIDR) by their nearest site
   * @param stateReaders networks allowed to read TXT records; empty for all
   * @param extra additional static records
   * @param secondaries empty if there are none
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
      Optional<Secondaries> secondaries) {}

  /**
   * SOA settings for secondaries.
   *
   * @param expireSeconds how long a secondary answers without reaching a site
   * @param serialOffset added to every serial
   */
  public record Secondaries(long expireSeconds, long serialOffset) {}

  /** A name server of the zone. */
  public record NameServer(String name, String address) {}

  private final Settings settings;
  private final DnsAnswerSelector selector;
  private final ZoneSerial zoneSerial;
  private final SharedRecords shared;
  private final LiveZoneEncoder liveEncoder;
  private final TransferZoneEncoder transferEncoder;
  private final Optional<ZoneSigner> signer;

  /**
   * Creates the builder for a zone.
   *
   * @param signer empty for an unsigned zone
   */
  public DnsTables(Settings settings, Optional<ZoneSigner> signer) {
    this.settings = settings;
    this.selector =
        new DnsAnswerSelector(
            settings.leaseNanos(),
            settings.maxLagSeconds(),
            settings.stale() == StalePolicy.LAST_KNOWN);
    this.signer = signer;
    this.zoneSerial =
        new ZoneSerial(settings.secondaries().map(Secondaries::serialOffset), signer.isPresent());
    this.shared = new SharedRecords(settings, signer);
    this.liveEncoder = new LiveZoneEncoder(settings, shared);
    this.transferEncoder = new TransferZoneEncoder(settings, shared, signer.isPresent());
  }

  /**
   * Builds the answers that this node serves.
   *
   * @throws IllegalArgumentException if static records conflict with generated ones; {@link
   *     StaticRecordValidator} detects this in advance
   */
  public AnswerTable buildAnswerTable(NodeSnapshot snapshot) {
    return AnswerTable.builder()
        .zone(liveEncoder.encode(serial(snapshot), selectAnswers(snapshot)))
        .build();
  }

  /** Decides how to answer for each service in the zone. */
  List<ServiceAnswers> selectAnswers(NodeSnapshot snapshot) {
    return selector.select(snapshot, service -> shared.isInZone(service.name()));
  }

  /**
   * Builds the zone for secondaries.
   *
   * @throws IllegalArgumentException as for {@link #buildAnswerTable}
   */
  Zone buildTransferZone(NodeSnapshot snapshot) {
    return transferEncoder.encode(serial(snapshot), snapshot.services());
  }

  /** Returns the zone's signer, or empty if the zone is unsigned. */
  public Optional<ZoneSigner> signer() {
    return signer;
  }

  Settings settings() {
    return settings;
  }

  LiveZoneEncoder liveEncoder() {
    return liveEncoder;
  }

  long serial(NodeSnapshot snapshot) {
    return zoneSerial.compute(snapshot);
  }

  /** Returns whether the zone for secondaries can change while its serial cannot. */
  boolean isSerialStuck(NodeSnapshot snapshot) {
    return zoneSerial.isStuck(snapshot);
  }
}
