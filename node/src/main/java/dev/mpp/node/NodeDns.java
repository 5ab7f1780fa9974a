package dev.mpp.node;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.dns.DnsResponder;
import dev.mpp.dns.dnssec.ZoneSigner;
import dev.mpp.dns.socket.DnsBindException;
import dev.mpp.dns.transfer.TransferZones;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.dns.DnsOutbound;
import dev.mpp.node.dns.DnsTables;
import dev.mpp.node.http.CounterSource;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.node.reload.LiveSettings;
import dev.mpp.node.resolve.DnsServers;
import dev.mpp.node.resolve.KeyWatch;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.wiring.DnsMetrics;
import dev.mpp.node.wiring.DnsOutboundSettings;
import dev.mpp.node.wiring.DnsSettings;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xbill.DNS.Name;

/**
 * The names of this site: its own name server, the others that it tells, and the zone's keys. Made
 * whole before anything is started, so that a wrong key or zone file ends the start.
 */
final class NodeDns implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeDns.class);

  private final LiveSettings live;
  private final DnsResponder responder;
  private final @Nullable DnsOutbound outbound;
  private final @Nullable KeyWatch keys;
  private volatile AnswerTable table = AnswerTable.empty();

  /** From whose tables the answers were made last; the loop's. */
  private @Nullable DnsTables answered;

  /**
   * @param config of a site with {@code dns}
   */
  NodeDns(
      MppConfig config,
      LiveSettings live,
      SystemTime time,
      Supplier<@Nullable NodeSnapshot> snapshot,
      Consumer<SiteCommand.Journal> journal)
      throws IOException {
    this.live = live;
    DnsTables tables = DnsSettings.verified(config, () -> time.wallMillis() / 1000);
    live.answers(tables);
    Optional<TransferZones> transfers = DnsOutboundSettings.transfers(config.dns().orElseThrow());
    outbound =
        DnsOutboundSettings.outbound(
                config.dns().orElseThrow(),
                () -> live.now().zone().orElseThrow(),
                transfers,
                snapshot,
                time::nanos,
                journal)
            .orElse(null);
    keys = tables.signer().map(signer -> keys(config, signer, time, journal)).orElse(null);
    responder =
        new DnsResponder(
            DnsSettings.responder(config),
            () -> table,
            time::nanos,
            () -> time.wallMillis() / 1000,
            transfers.orElse(null));
  }

  private static KeyWatch keys(
      MppConfig config,
      ZoneSigner signer,
      InstantSource wall,
      Consumer<SiteCommand.Journal> journal) {
    Name zone = Name.fromConstantString(signer.zone().toString());
    List<DnsServers.Server> servers = DnsServers.of(config);
    return new KeyWatch(signer, wall, () -> KeyWatch.published(zone, servers), journal);
  }

  /** Makes the answers anew if the snapshot or the zone's settings changed them. */
  void snapshot(@Nullable NodeSnapshot before, NodeSnapshot next) {
    DnsTables zone = live.now().zone().orElse(null);
    if (zone == null
        || (before != null && zone == answered && DnsTables.sameAnswers(before, next))) {
      return;
    }
    Runnable told = outbound == null ? () -> {} : outbound.snapshot(next);
    try {
      table = zone.table(next);
      answered = zone;
      told.run();
    } catch (IllegalArgumentException e) {
      // Made while the configuration was replaced: a service of before, and records of now.
      LOG.info("DNS answers as before for a moment: {}", e.getMessage());
      answered = null;
    }
  }

  DnsResponder responder() {
    return responder;
  }

  List<CounterSource> counters() {
    List<CounterSource> all = new ArrayList<>(DnsMetrics.of(responder));
    if (outbound != null) {
      all.addAll(outbound.counters());
    }
    return all;
  }

  void gauge(MeterRegistry registry) {
    if (keys != null) {
      keys.gauge(registry);
    }
  }

  List<String> alarms() {
    List<String> all = new ArrayList<>();
    if (outbound != null) {
      all.addAll(outbound.alarms());
    }
    if (keys != null) {
      all.addAll(keys.alarms());
    }
    return all;
  }

  /** How the other name servers are, a line each. */
  List<String> lines() {
    return outbound == null ? List.of() : outbound.lines();
  }

  /** Once there is a snapshot to answer from. */
  void start() throws DnsBindException {
    responder.start();
    if (outbound != null) {
      outbound.start();
    }
    if (keys != null) {
      keys.start();
    }
  }

  @Override
  public void close() {
    if (keys != null) {
      keys.close();
    }
    if (outbound != null) {
      outbound.close();
    }
    responder.close();
  }
}
