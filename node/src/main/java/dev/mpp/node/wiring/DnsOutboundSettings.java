package dev.mpp.node.wiring;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.dns.record.AccessList;
import dev.mpp.dns.transfer.TransferRule;
import dev.mpp.dns.transfer.TransferZones;
import dev.mpp.dns.transfer.TsigKey;
import dev.mpp.node.config.DnsConfig;
import dev.mpp.node.config.Secret;
import dev.mpp.node.dns.DnsOutbound;
import dev.mpp.node.dns.DnsTables;
import dev.mpp.node.resolve.HostPort;
import dev.mpp.node.snapshot.NodeSnapshot;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What {@code dns.secondaries} and {@code dns.push} mean to the responder and to the pushes. */
public final class DnsOutboundSettings {
  private DnsOutboundSettings() {}

  /**
   * Who may fetch the zone; empty without secondaries.
   *
   * @throws IOException if a key cannot be read, or two of one name differ
   */
  public static Optional<TransferZones> transfers(DnsConfig dns) throws IOException {
    if (dns.secondaries().isEmpty()) {
      return Optional.empty();
    }
    DnsConfig.Secondaries secondaries = dns.secondaries().get();
    List<TransferRule> rules = new ArrayList<>();
    for (DnsConfig.Secondary s : secondaries.servers()) {
      Optional<TsigKey> key =
          s.key().isPresent() ? Optional.of(key(s.key().get())) : Optional.empty();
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
   * What is told to others; empty where there is nobody to tell.
   *
   * @param tables of the zone at the moment
   */
  public static Optional<DnsOutbound> outbound(
      DnsConfig dns,
      Supplier<DnsTables> tables,
      Optional<TransferZones> zones,
      Supplier<@Nullable NodeSnapshot> snapshot,
      LongSupplier nanos,
      Consumer<SiteCommand.Journal> journal) {
    List<DnsOutbound.Secondary> told = new ArrayList<>();
    for (DnsConfig.Secondary s : dns.secondaries().map(d -> d.servers()).orElse(List.of())) {
      Optional<DnsOutbound.KeySource> key = s.key().map(DnsOutboundSettings::source);
      s.notified()
          .forEach(at -> told.add(new DnsOutbound.Secondary(HostPort.literal(at, 53), key)));
    }
    List<DnsOutbound.Push> pushes = dns.push().stream().map(DnsOutboundSettings::push).toList();
    return zones.isEmpty() && pushes.isEmpty()
        ? Optional.empty()
        : Optional.of(new DnsOutbound(tables, zones, told, pushes, snapshot, nanos, journal));
  }

  private static DnsOutbound.Push push(DnsConfig.Push p) {
    InetSocketAddress server = HostPort.literal(p.server(), 53);
    return new DnsOutbound.Push(
        server,
        p.zone(),
        p.service(),
        p.name(),
        p.ttl().toSeconds(),
        p.withdraw(),
        source(p.key()));
  }

  /** Read anew each time: a key is needed seldom, and may have been changed. */
  private static DnsOutbound.KeySource source(Secret secret) {
    return () -> {
      secret.forget();
      return key(secret);
    };
  }

  static TsigKey key(Secret secret) throws IOException {
    try {
      return TsigKey.parse(secret.reveal());
    } catch (IllegalArgumentException e) {
      throw new IOException("the key from " + secret.origin() + ": " + e.getMessage(), e);
    }
  }
}
