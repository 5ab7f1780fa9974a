package dev.mpp.node.peers;

import dev.mpp.core.model.Problem;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.node.wire.DeliveryState;
import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.node.wire.SiteViews;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.awaitility.Awaitility;

/** Runs one site's peer exchange and records its callbacks in thread-safe collections. */
final class PeerExchangeFixture implements AutoCloseable, PeerExchange.Listener {
  private static final AtomicLong RUNS = new AtomicLong();

  final PeerExchange exchange;
  final SiteId site;
  final String incarnation = "run-" + RUNS.incrementAndGet();
  final Map<SiteId, SiteView> views = new ConcurrentHashMap<>();
  final Map<SiteId, Boolean> linkUp = new ConcurrentHashMap<>();
  final Map<SiteId, Long> rttMicrosByPeer = new ConcurrentHashMap<>();
  final List<String> linkChanges = new CopyOnWriteArrayList<>();
  final List<SiteId> removalReporters = new CopyOnWriteArrayList<>();
  final List<SiteView> receivedViews = new CopyOnWriteArrayList<>();
  final Map<Integer, String> profileVersions = new ConcurrentHashMap<>();
  final Map<SiteId, DeliveryState> deliveries = new ConcurrentHashMap<>();
  volatile String handshakeAdvice = "";
  private final AtomicLong sequence = new AtomicLong();

  PeerExchangeFixture(String name, String deployment, int port, List<PeerExchangeConfig.Peer> peers)
      throws IOException {
    this(name, deployment, port, peers, GrpcTransport.plaintext());
  }

  PeerExchangeFixture(
      String name,
      String deployment,
      int port,
      List<PeerExchangeConfig.Peer> peers,
      GrpcTransport transport)
      throws IOException {
    this(name, deployment, port, peers, transport, announcement(name));
  }

  PeerExchangeFixture(
      String name,
      String deployment,
      int port,
      List<PeerExchangeConfig.Peer> peers,
      GrpcTransport transport,
      Supplier<PeerExchangeConfig.Announcement> announcement)
      throws IOException {
    site = new SiteId(name);
    exchange =
        new PeerExchange(
            new PeerExchangeConfig(
                site,
                "",
                incarnation,
                deployment,
                () ->
                    new PeerExchangeConfig.SharedConfiguration(
                        "hash", () -> Map.of("dns.ttl", name)),
                announcement,
                loopback(port),
                peers),
            transport,
            System::nanoTime,
            this);
    exchange.start();
  }

  static Supplier<PeerExchangeConfig.Announcement> announcement(String name) {
    return () -> new PeerExchangeConfig.Announcement(name, FeatureLevel.CURRENT.number(), 0);
  }

  static InetSocketAddress loopback(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  static PeerExchangeConfig.Peer peer(String name, InetSocketAddress address) {
    return new PeerExchangeConfig.Peer(new SiteId(name), List.of(address));
  }

  /**
   * Publishes a view with {@code text} in its version field and returns the view's sequence number.
   */
  long publishView(String text) {
    long number = sequence.incrementAndGet();
    exchange.publish(SiteViews.bare(site, incarnation, number).withVersion(text));
    return number;
  }

  boolean hasViewFrom(String peer, String text) {
    SiteView view = views.get(new SiteId(peer));
    return view != null && view.version().equals(text);
  }

  boolean isConnectedTo(String peer) {
    return linkUp.getOrDefault(new SiteId(peer), false);
  }

  @Override
  public void onViewReceived(SiteView view) {
    receivedViews.add(view);
    views.put(view.site(), view);
  }

  @Override
  public void onHandshakeFailureChanged(SiteId peer, Optional<Problem> failure) {
    handshakeAdvice = failure.map(f -> f.description() + " -> " + f.remedy()).orElse("");
  }

  @Override
  public void onRejectedAsUnknown(SiteId peer, boolean writes) {
    removalReporters.add(peer);
  }

  @Override
  public void onTraitsReceived(SiteId peer, ServerProfile profile) {
    profileVersions.put(profile.address().port(), profile.version());
  }

  @Override
  public void onDeliveriesReceived(SiteId peer, DeliveryState state) {
    deliveries.put(peer, state);
  }

  @Override
  public void onLinkChanged(SiteId peer, boolean isUp, long rttMicros) {
    rttMicrosByPeer.put(peer, rttMicros);
    linkUp.put(peer, isUp);
    linkChanges.add(peer + (isUp ? " up" : " down"));
  }

  /** Waits for a condition and returns how many milliseconds it took. */
  static long await(String description, long limitMillis, BooleanSupplier condition) {
    long startNanos = System.nanoTime();
    Awaitility.await(description)
        .atMost(Duration.ofMillis(limitMillis))
        .until(condition::getAsBoolean);
    return (System.nanoTime() - startNanos) / 1_000_000;
  }

  @Override
  public void close() {
    exchange.close();
  }
}
