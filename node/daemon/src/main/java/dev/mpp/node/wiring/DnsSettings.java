package dev.mpp.node.wiring;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.model.SiteId;
import dev.mpp.dns.DnsResponderConfig;
import dev.mpp.dns.answer.DnsServerIdentity;
import dev.mpp.dns.answer.ServerCookies;
import dev.mpp.dns.dnssec.KeyDirectory;
import dev.mpp.dns.dnssec.KeyFileException;
import dev.mpp.dns.dnssec.SigningPolicy;
import dev.mpp.dns.dnssec.ZoneSigner;
import dev.mpp.dns.limit.RateLimit;
import dev.mpp.dns.record.AccessList;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.transfer.TransferRule;
import dev.mpp.dns.transfer.TransferZones;
import dev.mpp.dns.transfer.TsigKey;
import dev.mpp.dns.zone.ExtraRecords;
import dev.mpp.dns.zonefile.ZoneFile;
import dev.mpp.dns.zonefile.ZoneFileException;
import dev.mpp.node.config.DnsConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.Secret;
import dev.mpp.node.dns.DnsOutbound;
import dev.mpp.node.dns.DnsTables;
import dev.mpp.node.dns.StaticRecordValidator;
import dev.mpp.node.resolve.HostPort;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Translates the {@code dns:} section into settings for the responder, the zone and external name
 * servers.
 */
public final class DnsSettings {
  private static final int COOKIE_SECRET_BYTES = 16;

  private DnsSettings() {}

  /** Returns this node's responder settings. Requires a {@code dns:} section. */
  public static DnsResponderConfig responderConfig(MppConfig config) {
    DnsConfig dns = config.dns().orElseThrow();
    int port = config.localSite().ports().dns();
    List<String> configured = dns.listenAddressesOf(config.site());
    List<InetSocketAddress> listen =
        configured.isEmpty()
            ? List.of(new InetSocketAddress(config.localSite().address(), port))
            : configured.stream()
                .map(a -> new InetSocketAddress(InetAddress.ofLiteral(a), port))
                .toList();
    String name = config.site().name() + config.instance().map(i -> "-" + i).orElse("");
    Optional<String> id = dns.limits().identify() ? Optional.of(name) : Optional.empty();
    return DnsResponderConfig.listeningOn(listen)
        .withCookies(randomCookies())
        .withIdentity(new DnsServerIdentity(id, dns.limits().version()))
        .withLimit(rateLimit(dns.limits()));
  }

  /** Converts the configured limit. A rate of 0 exempts all clients. */
  public static RateLimit rateLimit(DnsConfig.DnsLimits limits) {
    return limits.rateLimit() == 0
        ? rateLimit(RateLimit.DEFAULT.answersPerSecond(), List.of("0.0.0.0/0", "::/0"))
        : rateLimit(limits.rateLimit(), limits.rateLimitExempt());
  }

  /**
   * Creates DNS cookies with a new random secret. Clients with a cookie from an earlier run receive
   * a new one.
   */
  public static ServerCookies randomCookies() {
    byte[] secret = new byte[COOKIE_SECRET_BYTES];
    new SecureRandom().nextBytes(secret);
    return ServerCookies.of(List.of(secret));
  }

  /**
   * Builds a limit that exempts loopback and allows errors at a quarter of the answer rate, since
   * legitimate clients cause few errors.
   */
  public static RateLimit rateLimit(int answersPerSecond, List<String> exempt) {
    List<String> exemptNetworks = new ArrayList<>(List.of("127.0.0.0/8", "::1"));
    exemptNetworks.addAll(exempt);
    return new RateLimit(
        answersPerSecond,
        Math.max(1, answersPerSecond / 4),
        RateLimit.DEFAULT.allErrorsPerSecond(),
        RateLimit.DEFAULT.slip(),
        AccessList.of(exemptNetworks));
  }

  static DnsTables.Settings tableSettings(MppConfig config) {
    DnsConfig dns = config.dns().orElseThrow();
    Map<SiteId, List<String>> networksBySite = new HashMap<>();
    dns.readOnly().near().forEach(n -> networksBySite.put(n.site(), n.networks()));
    return new DnsTables.Settings(
        dns.zone(),
        dns.ttl().toSeconds(),
        dns.nameServers().stream()
            .map(n -> new DnsTables.NameServer(n.name(), n.address()))
            .toList(),
        config.lease().duration().toNanos(),
        dns.stale(),
        dns.contact(),
        dns.readOnly().label(),
        config.readLagLimit().toSeconds(),
        networksBySite,
        dns.stateReaders(),
        parseExtraRecords(dns),
        dns.secondaries()
            .map(s -> new DnsTables.Secondaries(s.expire().toSeconds(), s.serialOffset())));
  }

  /**
   * Creates the zone's tables and does a trial build, so that conflicting operator records fail
   * here rather than on the event loop.
   *
   * @param unixSeconds the wall clock for DNSSEC signatures
   * @throws IOException if records conflict with service names, or the keys are unusable
   */
  public static DnsTables createValidatedTables(MppConfig config, LongSupplier unixSeconds)
      throws IOException {
    return createValidatedTables(config, openSigner(config.dns().orElseThrow(), unixSeconds));
  }

  /** Creates and validates the zone's tables with an existing signer. */
  public static DnsTables createValidatedTables(MppConfig config, Optional<ZoneSigner> signer)
      throws IOException {
    DnsTables tables = new DnsTables(tableSettings(config), signer);
    try {
      StaticRecordValidator.validate(tables, config.site(), ServiceWiring.addresses(config));
    } catch (IllegalArgumentException e) {
      throw new IOException("the DNS zone cannot be served: " + e.getMessage(), e);
    }
    return tables;
  }

  private static Optional<ZoneSigner> openSigner(DnsConfig dns, LongSupplier unixSeconds)
      throws IOException {
    if (dns.dnssec().isEmpty()) {
      return Optional.empty();
    }
    DnsConfig.Dnssec dnssec = dns.dnssec().get();
    SigningPolicy policy =
        new SigningPolicy(dnssec.validity(), SigningPolicy.DEFAULT.denialsPerSecond());
    try {
      return Optional.of(
          ZoneSigner.open(
              new KeyDirectory(dnssec.keys()), DnsName.of(dns.zone()), policy, unixSeconds));
    } catch (KeyFileException e) {
      throw new IOException(
          "the DNS zone cannot be signed (dns.dnssec): " + String.join("; ", e.problems()), e);
    }
  }

  private static ExtraRecords parseExtraRecords(DnsConfig dns) {
    try {
      return ZoneFile.parseExtraRecords("dns.records", dns.records(), dns.zone() + ".");
    } catch (ZoneFileException e) {
      throw new IllegalStateException("dns.records failed to parse after passing validation", e);
    }
  }

  /**
   * Returns the zone transfer rules; empty if no secondaries are configured.
   *
   * @throws IOException if a key cannot be read, or two keys with the same name differ
   */
  public static Optional<TransferZones> transferZones(DnsConfig dns) throws IOException {
    if (dns.secondaries().isEmpty()) {
      return Optional.empty();
    }
    DnsConfig.Secondaries secondaries = dns.secondaries().get();
    List<TransferRule> rules = new ArrayList<>();
    for (DnsConfig.Secondary s : secondaries.servers()) {
      Optional<TsigKey> key =
          s.key().isPresent() ? Optional.of(parseTsigKey(s.key().get())) : Optional.empty();
      Optional<AccessList> networks =
          s.networks().isEmpty() ? Optional.empty() : Optional.of(AccessList.of(s.networks()));
      rules.add(new TransferRule(networks, key));
    }
    try {
      return Optional.of(new TransferZones(rules, List.of(), secondaries.transfers()));
    } catch (IllegalArgumentException e) {
      throw new IOException("dns.secondaries: " + e.getMessage(), e);
    }
  }

  /**
   * Creates the sender of NOTIFY and dynamic UPDATE messages; empty without secondaries and push
   * targets.
   *
   * @param tables supplies the zone's current tables
   */
  public static Optional<DnsOutbound> createOutbound(
      DnsConfig dns,
      Supplier<DnsTables> tables,
      Optional<TransferZones> zones,
      Supplier<@Nullable NodeSnapshot> snapshot,
      LongSupplier nanoClock,
      Consumer<SiteCommand.AppendJournal> journal)
      throws IOException {
    List<DnsOutbound.Secondary> notifyTargets = new ArrayList<>();
    for (DnsConfig.Secondary s : dns.secondaries().map(d -> d.servers()).orElse(List.of())) {
      // Use the same fixed key as for transfers. A secondary with another key refuses the NOTIFY,
      // which status reports.
      TsigKey tsigKey = s.key().isPresent() ? parseTsigKey(s.key().get()) : null;
      Optional<DnsOutbound.KeySource> key = Optional.ofNullable(tsigKey).map(k -> _ -> k);
      s.notified()
          .forEach(
              address ->
                  notifyTargets.add(
                      new DnsOutbound.Secondary(HostPort.parseLiteral(address, 53), key)));
    }
    List<DnsOutbound.Push> pushes = new ArrayList<>();
    for (DnsConfig.Push p : dns.push()) {
      InetSocketAddress address = HostPort.parseLiteral(p.server(), 53);
      long ttl = p.ttl().toSeconds();
      DnsOutbound.KeySource key = keySource(p.key());
      pushes.add(
          new DnsOutbound.Push(address, p.zone(), p.service(), p.name(), ttl, p.withdraw(), key));
    }
    return zones.isEmpty() && pushes.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new DnsOutbound(tables, zones, notifyTargets, pushes, snapshot, nanoClock, journal));
  }

  /** Returns a TSIG key source that asks the secret to reload after a failed use. */
  static DnsOutbound.KeySource keySource(Secret secret) {
    return failed -> {
      boolean unused = failed && secret.refreshAfterRejection(secret.reveal());
      return parseTsigKey(secret);
    };
  }

  static TsigKey parseTsigKey(Secret secret) throws IOException {
    try {
      return TsigKey.parse(secret.reveal());
    } catch (IllegalArgumentException e) {
      throw new IOException("the key from " + secret.describeOrigin() + ": " + e.getMessage(), e);
    }
  }
}
