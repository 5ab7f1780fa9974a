package dev.mpp.node.peers;

import static dev.mpp.node.peers.PeerStream.NO_RTT;

import dev.mpp.core.model.HostName;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.node.wire.Caller;
import dev.mpp.node.wire.DeliveryState;
import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.node.wire.PoolViewCache;
import dev.mpp.node.wire.RiskPrefixes;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.ChangeHistory;
import dev.mpp.proto.v1.ConfigurationReply;
import dev.mpp.proto.v1.ConfigurationRequest;
import dev.mpp.proto.v1.Hello;
import dev.mpp.proto.v1.InspectServersReply;
import dev.mpp.proto.v1.InspectServersRequest;
import dev.mpp.proto.v1.PeerExchangeGrpc;
import dev.mpp.proto.v1.PeerMessage;
import dev.mpp.proto.v1.TestLoginsReply;
import dev.mpp.proto.v1.TestLoginsRequest;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.HandshakeFailures;
import dev.mpp.tls.PeerAuthorizer;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges site views with the peers. Each peer has one outbound and one inbound stream, and is up
 * while either is established. A stream that is silent for {@link #STREAM_TIMEOUT_NANOS} is closed
 * regardless of its TCP state and reopened on a new connection.
 *
 * <p>One dedicated thread does all the work, including gRPC callbacks. If it is starved, this site
 * and its peers appear unreachable to each other: information can be lost but is never invented.
 */
public final class PeerExchange implements AutoCloseable {

  /** Called on the exchange thread. Methods must return quickly and must not block. */
  public interface Listener {
    /**
     * Called for a newer view of a peer. Views of one peer incarnation arrive in sequence order and
     * at most once, but some may be skipped.
     */
    void onViewReceived(SiteView view);

    /**
     * Called when a peer comes up or goes down, or its round-trip time is first measured or changes
     * noticeably.
     *
     * @param rttMicros -1 if unknown
     */
    void onLinkChanged(SiteId peer, boolean up, long rttMicros);

    /**
     * Called each time a peer rejects this site because it is not in the peer's configuration.
     *
     * @param hasActiveServer whether that peer has an ACTIVE server
     */
    default void onRejectedAsUnknown(SiteId rejectingSite, boolean hasActiveServer) {}

    /**
     * Called when the reason why a peer cannot be connected changes.
     *
     * @param failure empty once the peer is up, or no longer answers
     */
    default void onHandshakeFailureChanged(SiteId peer, Optional<Problem> failure) {}

    /** Called when a peer sends the traits of one of its servers, initially and after changes. */
    default void onTraitsReceived(SiteId peer, ServerProfile traits) {}

    /** Called when a peer sends its notification delivery state, initially and after changes. */
    default void onDeliveriesReceived(SiteId peer, DeliveryState deliveries) {}

    /** Called when a peer sends its history of changes, initially and after changes. */
    default void onChangesReceived(SiteId peer, ChangeHistory changes) {}

    /** Called for each stream on which a peer's hello was accepted. */
    default void onHello(
        PeerExchangeConfig.Peer peer,
        String configHash,
        PeerExchangeConfig.Announcement announcement) {}

    /** Called when a stream of the peer has closed and no other one is established. */
    default void onDisconnected(PeerExchangeConfig.Peer peer) {}
  }

  private static final Logger LOG = LoggerFactory.getLogger(PeerExchange.class);
  private static final String ENDPOINT_NAME = "exchange";

  /** The protocol version that this node announces. */
  private static final int PROTOCOL_VERSION = 2;

  /** Must include the previous minor release, whose nodes are peers during a rolling upgrade. */
  private static final int OLDEST_ACCEPTED_PROTOCOL_VERSION = 2;

  /** Trailer of a refusal: the name of the site whose configuration does not list the caller. */
  private static final Metadata.Key<String> UNKNOWN_TO_SITE =
      Metadata.Key.of("mpp-unknown-to-site", Metadata.ASCII_STRING_MARSHALLER);

  /** Accompanies {@link #UNKNOWN_TO_SITE}: "true" if that site has an ACTIVE server. */
  private static final Metadata.Key<String> HAS_ACTIVE_SERVER =
      Metadata.Key.of("mpp-has-active-server", Metadata.ASCII_STRING_MARSHALLER);

  /** Trailer of a refusal: the caller's release is too old for a rolling upgrade. */
  private static final Metadata.Key<String> OUTDATED_RELEASE =
      Metadata.Key.of("mpp-outdated-release", Metadata.ASCII_STRING_MARSHALLER);

  private static final long HEARTBEAT_NANOS = 500_000_000L;

  /** A stream that receives nothing for this long is replaced. */
  private static final long STREAM_TIMEOUT_NANOS = 4 * HEARTBEAT_NANOS;

  private static final long TICK_NANOS = HEARTBEAT_NANOS / 2;

  /** Bridges attempts that end without a reason, or that go to the peer's other addresses. */
  private static final long HANDSHAKE_FAILURE_EXPIRY_NANOS = 3 * STREAM_TIMEOUT_NANOS;

  /** Allows one stream and one request. Incomplete calls occupy memory. */
  private static final int MAX_CALLS_PER_CONNECTION = 2;

  /** This many distinct warnings are remembered and not repeated when a peer retries. */
  private static final int MAX_REMEMBERED_WARNINGS = 200;

  private final PeerExchangeConfig config;
  private final GrpcTransport transport;
  private final LongSupplier clock;
  private final Listener listener;
  private final ScheduledThreadPoolExecutor executor;
  private final Map<String, PeerLink> links = new LinkedHashMap<>();
  private final AtomicReference<@Nullable SiteView> latestView = new AtomicReference<>();

  /** The latest traits of each local server and the latest delivery state, in publication order. */
  private final ConcurrentSkipListMap<Long, PeerMessage> backgroundMessages =
      new ConcurrentSkipListMap<>();

  private final Map<String, Long> messageNumberByKey = new HashMap<>();

  private final AtomicBoolean flushQueued = new AtomicBoolean();
  private volatile long flushNotBeforeNanos;
  private volatile List<PeerExchangeConfig.Peer> peers;

  private volatile Function<List<ServiceName>, CompletableFuture<List<ServerProfile>>> inspector =
      _ -> CompletableFuture.completedFuture(List.of());

  private volatile Function<TestLoginsRequest, CompletableFuture<TestLoginsReply>> loginTester =
      _ -> CompletableFuture.completedFuture(TestLoginsReply.getDefaultInstance());

  private @Nullable Server server;
  // Exchange thread only.
  private final Set<ExchangeStream> inbound = new LinkedHashSet<>();
  private final SequencedSet<String> warned = new LinkedHashSet<>();
  private @Nullable SiteView encodedView;

  private final PoolViewCache viewEncoder = new PoolViewCache();
  private @Nullable PeerMessage viewMessage;
  private long lastTickNanos;
  private long lastFlushNanos;
  private boolean useOutbound;
  private long timeoutsFromNanos;
  private List<X509Certificate> caCertificates;

  /**
   * @param clock the node's monotonic clock
   */
  public PeerExchange(
      PeerExchangeConfig config, GrpcTransport transport, LongSupplier clock, Listener listener) {
    this.config = config;
    this.peers = config.peers();
    this.transport = transport;
    this.clock = clock;
    this.listener = listener;
    this.flushNotBeforeNanos = clock.getAsLong();
    this.caCertificates = transport.trustedCas();

    this.executor = GrpcTransport.newServiceExecutor("exchange-" + config.self());
    executor.setRemoveOnCancelPolicy(true);
    peers.forEach(peer -> links.put(peer.name(), new PeerLink(peer)));
  }

  /**
   * Starts listening and connecting to the peers.
   *
   * @throws IOException if the address cannot be bound
   */
  public void start() throws IOException {
    server =
        transport
            .serverBuilder(
                config.bind(), ENDPOINT_NAME, PeerAuthorizer.anySite(config.deployment()))
            .executor(executor)
            .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
            .addService(transport.wrapService(ENDPOINT_NAME, new Service()))
            .build()
            .start();
    executor.execute(() -> links.values().forEach(PeerLink::dial));
    lastTickNanos = clock.getAsLong();
    timeoutsFromNanos = lastTickNanos;

    var unused =
        executor.scheduleAtFixedRate(this::tick, TICK_NANOS, TICK_NANOS, TimeUnit.NANOSECONDS);

    String endpoint = HostName.bracketed(config.bind().getHostString()) + ":" + port();
    LOG.info("exchanging views with {} peers, listening on {}", links.size(), endpoint);
  }

  /**
   * Replaces the peers of a started exchange, without blocking. A peer whose address changed keeps
   * its established streams, and the next connection attempt uses the new address.
   */
  public void setPeers(List<PeerExchangeConfig.Peer> newPeers) {
    peers = List.copyOf(newPeers);
    executor.execute(this::syncLinks);
  }

  private void syncLinks() {
    Map<String, PeerLink> obsolete = new HashMap<>(links);
    for (PeerExchangeConfig.Peer peer : peers) {
      PeerLink link = obsolete.remove(peer.name());
      if (link == null) {
        link = new PeerLink(peer);
        links.put(peer.name(), link);
        link.dial();
      } else {
        link.peer = peer;
      }
    }
    for (PeerLink link : obsolete.values()) {
      link.stop();
      if (link.inboundStream != null) {
        link.inboundStream.close(Status.UNAVAILABLE.withDescription("removed from mpp.yml"));
      }
      links.remove(link.peer.name());
    }
  }

  /** Returns the listening port, or -1 before the start. */
  public int port() {
    return server == null ? -1 : server.getPort();
  }

  /** Sets the view to send to the peers, without blocking. Intermediate views may be skipped. */
  public void publish(SiteView view) {
    latestView.set(view);
    if (flushQueued.compareAndSet(false, true)) {
      long delayNanos = Math.max(0, flushNotBeforeNanos - clock.getAsLong());
      var unused = executor.schedule(this::flushView, delayNanos, TimeUnit.NANOSECONDS);
    }
  }

  /** Queues a local server's traits for low-priority delivery to the peers, without blocking. */
  public void publish(ServerProfile traits) {

    PeerMessage message = PeerMessage.newBuilder().setProfile(ViewCodec.encode(traits)).build();
    publishInBackground(traits.service() + " " + traits.address(), message);
  }

  /** Queues the notification delivery state for the peers, without blocking. */
  public void publish(DeliveryState deliveries) {
    publishInBackground(
        "", PeerMessage.newBuilder().setNotificationDeliveries(deliveries.encode()).build());
  }

  /** Queues this node's history of changes for the peers, without blocking. */
  public void publish(ChangeHistory changes) {
    publishInBackground("changes", PeerMessage.newBuilder().setChangeHistory(changes).build());
  }

  /**
   * Queues a low-priority message for the peers, replacing any earlier message with the same key.
   */
  private void publishInBackground(String key, PeerMessage message) {
    synchronized (messageNumberByKey) {
      long number = backgroundMessages.isEmpty() ? 1 : backgroundMessages.lastKey() + 1;
      backgroundMessages.put(number, message);
      Long before = messageNumberByKey.put(key, number);
      if (before != null) {
        backgroundMessages.remove(before);
      }
    }
  }

  /** Requests every peer's configuration in parallel. Blocks for a few seconds at most. */
  public List<PeerConfiguration> fetchPeerConfigurations() {
    return peers.stream()
        .gather(
            Gatherers.mapConcurrent(
                Integer.MAX_VALUE, p -> PeerConfiguration.fetch(p, config.deployment(), transport)))
        .toList();
  }

  /** Sets the handler for a peer's {@link #inspectServers}. It must not block. */
  public void onInspectionRequest(
      Function<List<ServiceName>, CompletableFuture<List<ServerProfile>>> handler) {
    inspector = handler;
  }

  /**
   * Asks another site to inspect its servers now, at all of its addresses in parallel. Returns
   * immediately.
   *
   * @return completes with the first answer, or exceptionally when every call has failed or timed
   *     out
   */
  public CompletableFuture<List<ServerProfile>> inspectServers(
      SiteId site, List<ServiceName> services, Duration timeout) {
    var request =
        InspectServersRequest.newBuilder()
            .addAllServices(services.stream().map(ServiceName::name).toList())
            .build();
    CompletableFuture<List<ServerProfile>> first = new CompletableFuture<>();
    CompletableFuture<?>[] calls =
        peers.stream()
            .filter(peer -> peer.site().equals(site))
            .flatMap(peer -> peer.addresses().stream())
            .map(
                address ->
                    CompletableFuture.runAsync(
                        () -> first.complete(requestInspection(site, address, request, timeout)),
                        Thread::startVirtualThread))
            .toArray(CompletableFuture<?>[]::new);
    var _ =
        CompletableFuture.allOf(calls)
            .whenComplete(
                (_, failure) ->
                    first.completeExceptionally(
                        new IOException(site + " did not answer", failure)));
    return first;
  }

  private List<ServerProfile> requestInspection(
      SiteId site, InetSocketAddress address, InspectServersRequest request, Duration timeout) {
    return callPeer(site, address, timeout, stub -> stub.inspectServers(request))
        .getServersList()
        .stream()
        .map(ViewCodec::decode)
        .toList();
  }

  /** Sets the handler for a peer's {@link #testLogins}. It must not block. */
  public void onLoginTestRequest(
      Function<TestLoginsRequest, CompletableFuture<TestLoginsReply>> handler) {
    loginTester = handler;
  }

  /**
   * Asks one node to test its database logins, trying its addresses in turn. Blocks.
   *
   * @param timeout the limit for each address
   * @return a reply without results if the node did not answer
   */
  public TestLoginsReply testLogins(
      SiteId site, List<InetSocketAddress> addresses, TestLoginsRequest request, Duration timeout) {
    for (InetSocketAddress address : addresses) {
      try {
        return callPeer(site, address, timeout, stub -> stub.testLogins(request));
      } catch (StatusRuntimeException e) {
        LOG.info("{} at {} did not test its logins: {}", site, address, e.getMessage());
      }
    }
    return TestLoginsReply.getDefaultInstance();
  }

  private <T> T callPeer(
      SiteId site,
      InetSocketAddress address,
      Duration timeout,
      Function<PeerExchangeGrpc.PeerExchangeBlockingStub, T> call) {
    PeerAuthorizer rule = PeerAuthorizer.site(config.deployment(), site.name());
    ManagedChannel channel =
        transport.channelBuilder(address.getHostString(), address.getPort(), rule).build();
    try {
      return call.apply(
          PeerExchangeGrpc.newBlockingStub(channel)
              .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS));
    } finally {
      channel.shutdownNow();
    }
  }

  /** Stops listening and closes all streams. The listener is not called after this returns. */
  @Override
  public void close() {
    try {
      executor.submit(this::stop).get(2, TimeUnit.SECONDS);
      if (server != null) {
        transport.stopServer(server);
        server.awaitTermination(2, TimeUnit.SECONDS);
      }
      executor.shutdown();
      if (!executor.awaitTermination(2, TimeUnit.SECONDS)) {
        LOG.warn("the exchange thread did not stop in time");
      }
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn("the exchange did not stop cleanly", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      executor.shutdownNow();
    }
  }

  private void stop() {
    links.values().forEach(PeerLink::stop);
    Status reason = Status.UNAVAILABLE.withDescription(config.self() + " is shutting down");
    List.copyOf(inbound).forEach(s -> s.close(reason));
  }

  /**
   * Sends due heartbeats and background messages, closes streams that have timed out, and
   * reconnects after a CA change.
   */
  private void tick() {
    try {
      long nowNanos = clock.getAsLong();
      // After a pause of this process, read the backlog before timing out any peer.
      if (nowNanos - lastTickNanos > STREAM_TIMEOUT_NANOS / 2) {
        timeoutsFromNanos = nowNanos + 2 * TICK_NANOS;
      }
      lastTickNanos = nowNanos;

      // After a CA change, reconnect so that peers' certificates are verified again.
      List<X509Certificate> before = caCertificates;
      caCertificates = transport.trustedCas();
      if (!caCertificates.equals(before)) {
        Status reason = Status.UNAVAILABLE.withDescription("the trusted CAs changed");
        streams().stream().filter(s -> s.outbound).forEach(s -> s.close(reason));
      }
      links.values().forEach(link -> link.expireHandshakeFailure(nowNanos));
      for (ExchangeStream stream : streams()) {
        long silentNanos = stream.silentNanos(nowNanos);
        if (nowNanos - timeoutsFromNanos >= 0 && silentNanos > STREAM_TIMEOUT_NANOS) {
          String reason = "no message received for " + silentNanos / 1_000_000 + " ms";
          stream.close(Status.UNAVAILABLE.withDescription(reason));
        } else {
          stream.sendHeartbeatIfDue(
              nowNanos, HEARTBEAT_NANOS * (stream.hasBothDirections() ? 2 : 1));
          stream.flushBackgroundMessages(backgroundMessages);
        }
      }
    } catch (RuntimeException e) {
      LOG.error("exchange tick failed", e);
    }
  }

  private void flushView() {
    flushQueued.set(false);
    long startNanos = clock.getAsLong();
    // An early view reports a change and goes over both streams, because one may be stalled.
    // Periodic views alternate between the streams.
    boolean periodic = startNanos - lastFlushNanos >= HEARTBEAT_NANOS / 5 * 4;
    lastFlushNanos = startNanos;
    useOutbound = !useOutbound;
    for (ExchangeStream stream : streams()) {
      if (!periodic || !stream.hasBothDirections() || stream.outbound == useOutbound) {
        stream.flushView();
      }
    }
    long endNanos = clock.getAsLong();
    // A view of a thousand pools is a megabyte, so limit sending to half of this thread's time.
    flushNotBeforeNanos = endNanos + (endNanos - startNanos);
  }

  private List<ExchangeStream> streams() {
    List<ExchangeStream> all = new ArrayList<>(inbound);
    links.values().stream()
        .map(link -> link.outboundStream)
        .filter(Objects::nonNull)
        .forEach(all::add);
    return all;
  }

  private void warnOnce(String line) {
    if (warned.add(line)) {
      if (warned.size() > MAX_REMEMBERED_WARNINGS) {
        warned.removeFirst();
      }
      LOG.warn(line);
    }
  }

  private Hello localHello() {
    PeerExchangeConfig.Announcement announcement = config.announcement().get();
    return Hello.newBuilder()
        .setSite(config.self().name())
        .setIncarnation(config.incarnation())
        .setProtocolVersion(PROTOCOL_VERSION)
        .setDeployment(config.deployment())
        .setConfigHash(config.configuration().get().hash())
        .setInstance(config.instance())
        .setRaftMemberId(announcement.memberId())
        .setSupportedFeatureLevel(announcement.supportedFeatureLevel())
        .setActiveFeatureLevel(announcement.activeFeatureLevel())
        .build();
  }

  /**
   * Replaces everything except printable ASCII with question marks and truncates after 80
   * characters.
   */
  private static String printable(String text) {
    String clean = text.replaceAll("[^ -~]", "?");
    return clean.length() > 80 ? clean.substring(0, 80) + "…" : clean;
  }

  /** A stream that validates the peer's hello and routes its messages to the peer's link. */
  private final class ExchangeStream extends PeerStream {
    /** The remote address, including the port. */
    private final String address;

    private final boolean outbound;

    /**
     * The identity in the client certificate of an inbound TLS stream. For an outbound stream, the
     * handshake has already verified the site.
     */
    private final @Nullable CertificateIdentity certificateIdentity;

    private final ViewDeltaCodec deltaDecoder = new ViewDeltaCodec();

    /** For an inbound stream, null until its hello is accepted. */
    private @Nullable PeerLink link;

    private String incarnation = "";
    private boolean refused;

    ExchangeStream(
        String address,
        @Nullable PeerLink outboundLink,
        @Nullable CertificateIdentity certificateIdentity) {
      super(clock, localHello());
      this.address = address;
      this.link = outboundLink;
      this.outbound = outboundLink != null;
      this.certificateIdentity = certificateIdentity;
    }

    /** Returns whether the peer has an established stream in each direction. */
    boolean hasBothDirections() {
      return link != null
          && PeerExchange.isEstablished(link.inboundStream)
          && PeerExchange.isEstablished(link.outboundStream);
    }

    /** Returns the name by which inbound streams are counted; empty without TLS. */
    String certificateName() {
      return certificateIdentity == null ? "" : certificateIdentity.name();
    }

    private String host() {
      return address.replaceFirst(":\\d+$", "");
    }

    @Override
    Optional<Status> validateHello(Hello hello, Metadata trailers) {
      String name = PeerExchangeConfig.Peer.name(hello.getSite(), hello.getInstance());
      PeerLink known = links.get(name);
      Optional<String> incompatibility =
          FeatureLevel.findIncompatibility(hello.getSupportedFeatureLevel());
      Status status = Status.PERMISSION_DENIED;
      String reason;
      if (certificateIdentity != null && !certificateIdentity.name().equals(hello.getSite())) {
        reason =
            "the peer claims to be site \"%s\", but its certificate identifies %s"
                .formatted(printable(hello.getSite()), certificateIdentity);
      } else if (!hello.getDeployment().equals(config.deployment())) {
        reason =
            "the peer belongs to deployment \"%s\", not \"%s\""
                .formatted(printable(hello.getDeployment()), config.deployment());
      } else if (link != null && !link.equals(known)) {
        reason = "the peer is site \"" + printable(name) + "\", not " + link.peer.name();
      } else if (hello.getSite().equals(config.self().name())) {
        reason = "the peer uses this node's own site name, " + config.self();
      } else if (known == null
          && peers.stream().anyMatch(p -> p.site().name().equals(hello.getSite()))) {
        reason =
            "instance \"%s\" is not in the configuration of %s"
                .formatted(printable(name), config.self());
      } else if (known == null) {
        reason = "site \"" + printable(name) + "\" is not in the configuration of " + config.self();
        boolean active = hasActiveServer(latestView.get());
        reason += active ? ", which has an ACTIVE server" : "";
        trailers.put(UNKNOWN_TO_SITE, config.self().name());
        trailers.put(HAS_ACTIVE_SERVER, Boolean.toString(active));
      } else if (hello.getProtocolVersion() < OLDEST_ACCEPTED_PROTOCOL_VERSION) {
        status = Status.FAILED_PRECONDITION;
        reason =
            "the peer uses protocol %s, but at least %s is required"
                .formatted(hello.getProtocolVersion(), OLDEST_ACCEPTED_PROTOCOL_VERSION);
      } else if (incompatibility.isPresent()) {
        reason = name + " " + incompatibility.get();
        trailers.put(OUTDATED_RELEASE, "true");
        known.recordOutdatedRelease(reason);
      } else {
        link = known;
        reportHello(known.peer, hello);
        return Optional.empty();
      }
      refused = true;
      if (link != null && !trailers.containsKey(OUTDATED_RELEASE)) {
        link.recordHandshakeFailure(link.diagnosis.ofRefusal(config.self(), reason));
      }
      warnOnce("refused a peer at " + host() + ": " + reason);
      transport.reportRejection(ENDPOINT_NAME, host(), reason);
      return Optional.of(status.withDescription(reason));
    }

    private static boolean hasActiveServer(@Nullable SiteView localView) {
      return localView != null
          && localView.pools().stream()
              .flatMap(p -> p.servers().stream())
              .anyMatch(n -> n.state() == ServerState.ACTIVE);
    }

    private void reportHello(PeerExchangeConfig.Peer peer, Hello hello) {
      var announcement =
          new PeerExchangeConfig.Announcement(
              hello.getRaftMemberId(),
              hello.getSupportedFeatureLevel(),
              hello.getActiveFeatureLevel());
      listener.onHello(peer, hello.getConfigHash(), announcement);
      String localHash = config.configuration().get().hash();
      if (!hello.getConfigHash().equals(localHash)) {
        warnOnce(
            "peer %s runs a different configuration: hash %s, local hash %s"
                .formatted(hello.getSite(), hello.getConfigHash(), localHash));
      }
    }

    @Override
    void onAccepted(Hello hello) {
      incarnation = hello.getIncarnation();
      Objects.requireNonNull(link).attach(this);
    }

    @Override
    @Nullable PeerMessage latestViewMessage() {
      SiteView view = latestView.get();
      if (view != null && view != encodedView) {
        encodedView = view;
        IntSupplier level = () -> config.announcement().get().activeFeatureLevel();
        viewMessage =
            PeerMessage.newBuilder()
                .setView(RiskPrefixes.addIfNeeded(viewEncoder.encode(view), level))
                .build();
      }
      return viewMessage;
    }

    @Override
    void onMessage(PeerMessage received, long rttNanos) {
      PeerLink sourceLink = Objects.requireNonNull(link);
      sourceLink.updateLinkState(
          rttNanos == NO_RTT ? NO_RTT : sourceLink.roundTrips.addSample(rttNanos / 1_000), "");
      if (received.hasView()) {
        sourceLink.onView(this, received.getView());
      } else if (received.hasProfile()
          || received.hasNotificationDeliveries()
          || received.hasChangeHistory()) {
        sourceLink.onBackgroundMessage(received);
      }
    }

    @Override
    void onClosed(Status reason, Metadata trailers) {
      if (reason.getCode() == Status.Code.PERMISSION_DENIED
          && outbound
          && link != null
          && !refused) {
        warnOnce("peer " + link.site + " refuses this site: " + reason.getDescription());
        String description = String.valueOf(reason.getDescription());
        link.recordHandshakeFailure(
            trailers.containsKey(OUTDATED_RELEASE)
                ? link.diagnosis.ofOutdatedRelease(config.self(), description)
                : link.diagnosis.ofRefusal(link.site, description));
        if (link.site.name().equals(trailers.get(UNKNOWN_TO_SITE))) {
          listener.onRejectedAsUnknown(
              link.site, Boolean.parseBoolean(trailers.get(HAS_ACTIVE_SERVER)));
        }
      }
      inbound.remove(this);
      if (link != null) {
        link.detach(this, reason);
      }
      if (outbound && link != null && reason.getCause() != null) {
        link.diagnosis.ofException(reason.getCause()).ifPresent(link::recordHandshakeFailure);
        // Report an unexpected certificate at the peer's address.
        HandshakeFailures.certificateRejection(reason.getCause())
            .ifPresent(
                problem ->
                    transport.reportRejection(
                        ENDPOINT_NAME, host(), "outbound connection: " + problem));
      }
    }
  }

  /**
   * The state of one peer: its newest stream in each direction, the last view received and whether
   * it is up. Each connection attempt uses a new channel, so that no backoff state, stale DNS
   * result or half-open connection survives a failure.
   */
  private final class PeerLink {
    private static final long FIRST_BACKOFF_MILLIS = 50;
    private static final long MAX_BACKOFF_MILLIS = 500;
    private static final long MIN_RTT_CHANGE_MICROS = 500;

    private PeerExchangeConfig.Peer peer;
    private final SiteId site;
    private @Nullable ManagedChannel channel;

    /** Set as soon as the connection attempt starts. */
    private @Nullable ExchangeStream outboundStream;

    /** Set once its hello is accepted. */
    private @Nullable ExchangeStream inboundStream;

    private int failures;
    private int attempts;
    private boolean stopped;
    private String incarnation = "";
    private String viewIncarnation = "";
    private long viewSequence;

    /** Shared by both streams, because each of them carries every change. */
    private final PoolViewCache viewDecoder = new PoolViewCache();

    private boolean up;
    private long reportedRttMicros = NO_RTT;
    private final RoundTripFilter roundTrips = new RoundTripFilter();
    private final HandshakeDiagnosis diagnosis;
    private Optional<Problem> handshakeFailure = Optional.empty();
    private long handshakeFailedAtNanos;

    /**
     * An outdated peer is not dialed, because it would accept each call and see a flapping link.
     */
    private boolean isOutdated;

    PeerLink(PeerExchangeConfig.Peer peer) {
      this.peer = peer;
      this.site = peer.site();
      this.diagnosis = new HandshakeDiagnosis(config.self(), site);
    }

    void recordHandshakeFailure(Problem failure) {
      handshakeFailedAtNanos = clock.getAsLong();
      setHandshakeFailure(Optional.of(failure).filter(_ -> !up));
    }

    void recordOutdatedRelease(String reason) {
      isOutdated = true;
      recordHandshakeFailure(diagnosis.ofOutdatedRelease(site, reason));
    }

    void expireHandshakeFailure(long nowNanos) {
      if (up || nowNanos - handshakeFailedAtNanos > HANDSHAKE_FAILURE_EXPIRY_NANOS) {
        isOutdated = false;
        setHandshakeFailure(Optional.empty());
      }
    }

    private void setHandshakeFailure(Optional<Problem> failure) {
      if (!failure.equals(handshakeFailure)) {
        handshakeFailure = failure;
        Optional<Problem> ofAnyInstance =
            links.values().stream()
                .filter(link -> link.site.equals(site))
                .flatMap(link -> link.handshakeFailure.stream())
                .findFirst();
        notifyListener(
            "a failed handshake with",
            () -> listener.onHandshakeFailureChanged(site, ofAnyInstance));
      }
    }

    /** Opens an outbound stream to the peer, trying its next address on each attempt. */
    void dial() {
      if (stopped) {
        return;
      }
      if (isOutdated) {
        redial();
        return;
      }
      try {
        var endpoint = peer.addresses().get(Math.floorMod(attempts++, peer.addresses().size()));
        PeerAuthorizer rule = PeerAuthorizer.site(config.deployment(), site.name());
        channel =
            transport
                .channelBuilder(endpoint.getHostString(), endpoint.getPort(), rule)
                .executor(executor)
                .build();
        outboundStream =
            new ExchangeStream(
                HostName.bracketed(endpoint.getHostString()) + ":" + endpoint.getPort(),
                this,
                null);
        PeerExchangeGrpc.newStub(channel).exchange(outboundStream);
        outboundStream.sendHello();
      } catch (RuntimeException e) {
        LOG.error("cannot dial {}", site, e);
        redial();
      }
    }

    /** Schedules a new connection attempt after a backoff of at most half a second. */
    private void redial() {
      outboundStream = null;
      if (channel != null) {
        channel.shutdownNow();
        channel = null;
      }
      if (!stopped) {
        long backoffMillis =
            Math.min(MAX_BACKOFF_MILLIS, FIRST_BACKOFF_MILLIS << Math.min(failures++, 4));
        var unused = executor.schedule(this::dial, backoffMillis, TimeUnit.MILLISECONDS);
      }
    }

    void stop() {
      stopped = true;
      if (outboundStream != null) {
        outboundStream.close(Status.CANCELLED.withDescription("shutting down"));
      }
    }

    /**
     * Registers an established stream. A new inbound stream replaces the previous one, whose sender
     * has restarted it.
     */
    void attach(ExchangeStream stream) {
      incarnation = stream.incarnation;
      ExchangeStream before = inboundStream;
      if (stream.outbound) {
        failures = 0; // Reset the backoff.
      } else {
        inboundStream = stream;
        if (before != null) {
          before.close(Status.ABORTED.withDescription("replaced by a newer stream"));
        }
      }
      updateLinkState(NO_RTT, "connected through " + stream.address);
    }

    /**
     * Updates the link state after a stream has closed, and reconnects if it was the outbound
     * stream.
     */
    void detach(ExchangeStream stream, Status reason) {
      if (stream.equals(inboundStream)) {
        inboundStream = null;
      }
      String text = Objects.requireNonNullElse(reason.getDescription(), "");
      String cause = reason.getCause() == null ? null : reason.getCause().getMessage();
      String causeText = cause == null || cause.isEmpty() ? "" : " (" + cause + ")";
      updateLinkState(NO_RTT, reason.getCode() + (text.isEmpty() ? "" : ": " + text) + causeText);
      if (!up) {
        notifyListener("the disconnection of", () -> listener.onDisconnected(peer));
      }
      if (stream.equals(outboundStream)) {
        redial();
      }
    }

    /**
     * Delivers a view unless it is a duplicate from the other stream or from an earlier incarnation
     * of the peer.
     */
    void onView(ExchangeStream stream, dev.mpp.proto.v1.SiteView received) {
      boolean duplicate =
          received.getIncarnation().equals(viewIncarnation)
              && received.getSequence() <= viewSequence;
      // Decode a duplicate only if later deltas on its stream may depend on it.
      boolean neededForDeltas =
          received.getPoolsCount()
              >= (received.getPartial() ? 1 : ViewDeltaCodec.MIN_POOLS_FOR_DELTA);
      if (!received.getSite().equals(site.name()) || (duplicate && !neededForDeltas)) {
        return;
      }
      Optional<SiteView> view;
      try {
        view = stream.deltaDecoder.reconstruct(viewDecoder.decode(received), received.getPartial());
      } catch (IllegalArgumentException e) {
        stream.deltaDecoder.reset();
        warnOnce("peer " + site + ": its view is malformed and was ignored: " + e.getMessage());
        return;
      }
      if (view.isPresent() && !duplicate && stream.incarnation.equals(incarnation)) {
        viewIncarnation = received.getIncarnation();
        viewSequence = received.getSequence();
        notifyListener("a view of", () -> listener.onViewReceived(view.get()));
      }
    }

    /** Delivers server traits, notification delivery state or changes. Both streams carry them. */
    void onBackgroundMessage(PeerMessage received) {
      try {
        if (received.hasProfile()) {
          listener.onTraitsReceived(site, ViewCodec.decode(received.getProfile()));
        } else if (received.hasChangeHistory()) {
          listener.onChangesReceived(site, received.getChangeHistory());
        } else {
          listener.onDeliveriesReceived(
              site, DeliveryState.decode(received.getNotificationDeliveries()));
        }
      } catch (RuntimeException e) {
        String description =
            received.hasProfile()
                ? "server profile"
                : received.hasChangeHistory() ? "history of changes" : "notification state";
        warnOnce("peer " + site + ": ignored its " + description + ": " + e.getMessage());
      }
    }

    /**
     * Notifies the listener if the peer came up or went down, or if the round-trip time is new or
     * changed by more than a quarter.
     *
     * @param rttMicros the new measurement, or {@link PeerStream#NO_RTT}
     */
    void updateLinkState(long rttMicros, String reason) {
      boolean nowUp = isEstablished(inboundStream) || isEstablished(outboundStream);
      boolean differs =
          Math.abs(rttMicros - reportedRttMicros)
              > Math.max(MIN_RTT_CHANGE_MICROS, reportedRttMicros / 4);
      if (nowUp != up) {
        LOG.info("peer {} is {}: {}", site, nowUp ? "up" : "down", reason);
      } else if (rttMicros == NO_RTT || (reportedRttMicros != NO_RTT && !differs)) {
        return;
      }
      Optional<Long> before = siteRttMicros();
      up = nowUp;
      reportedRttMicros = rttMicros;
      Optional<Long> after = siteRttMicros();
      if (peer.instance().isEmpty() || !after.equals(before)) {
        notifyListener(
            "a change of the link to",
            () -> listener.onLinkChanged(site, after.isPresent(), after.orElse(NO_RTT)));
      }
    }

    /**
     * Returns the round-trip time of the site's first instance that is up, or empty if none is. Two
     * instances are reported as one site.
     */
    private Optional<Long> siteRttMicros() {
      return links.values().stream()
          .filter(link -> link.up && link.site.equals(site))
          .min(Comparator.comparing(link -> link.peer.instance()))
          .map(link -> link.reportedRttMicros);
    }

    /**
     * Runs the callback, logging any runtime exception with the description instead of propagating
     * it.
     */
    private void notifyListener(String description, Runnable callback) {
      try {
        callback.run();
      } catch (RuntimeException e) {
        LOG.error("{} {} could not be processed", description, site, e);
      }
    }
  }

  /** The gRPC service, which accepts a limited number of peer streams. */
  private final class Service extends PeerExchangeGrpc.PeerExchangeImplBase {
    @Override
    public StreamObserver<PeerMessage> exchange(StreamObserver<PeerMessage> responses) {
      var call = (ServerCallStreamObserver<PeerMessage>) responses;
      Caller caller = Caller.current();
      ExchangeStream stream =
          new ExchangeStream(caller.address(), null, caller.identity().orElse(null));
      // With a cancel handler set, writing to a cancelled call is ignored instead of thrown.
      call.setOnCancelHandler(
          () -> stream.close(Status.CANCELLED.withDescription("the peer dropped the stream")));
      stream.attachCall(call);
      inbound.add(stream);
      // Count by certificate name, so that one peer cannot use up the others' streams.
      long callerStreams =
          inbound.stream()
              .filter(s -> s.certificateName().equals(stream.certificateName()))
              .count();
      if (callerStreams > 2L * peers.size() + 8) {
        stream.close(Status.RESOURCE_EXHAUSTED.withDescription("too many streams"));
      }
      return stream;
    }

    @Override
    public void inspectServers(
        InspectServersRequest request, StreamObserver<InspectServersReply> responses) {
      var _ =
          inspector
              .apply(request.getServicesList().stream().map(ServiceName::new).toList())
              .thenAccept(
                  servers -> {
                    InspectServersReply.Builder reply = InspectServersReply.newBuilder();
                    servers.forEach(traits -> reply.addServers(ViewCodec.encode(traits)));
                    responses.onNext(reply.build());
                    responses.onCompleted();
                  });
    }

    @Override
    public void testLogins(TestLoginsRequest request, StreamObserver<TestLoginsReply> responses) {
      var _ =
          loginTester
              .apply(request)
              .thenAccept(
                  reply -> {
                    responses.onNext(reply);
                    responses.onCompleted();
                  });
    }

    @Override
    public void getConfiguration(
        ConfigurationRequest request, StreamObserver<ConfigurationReply> responses) {
      PeerExchangeConfig.SharedConfiguration local = config.configuration().get();
      ConfigurationReply.Builder reply =
          ConfigurationReply.newBuilder().setConfigHash(local.hash());
      local.keys().get().forEach((k, v) -> reply.addKeysBuilder().setKey(k).setValue(v));
      responses.onNext(reply.build());
      responses.onCompleted();
    }
  }

  private static boolean isEstablished(@Nullable PeerStream stream) {
    return stream != null && stream.isEstablished();
  }
}
