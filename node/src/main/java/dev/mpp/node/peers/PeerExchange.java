package dev.mpp.node.peers;

import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.ready.ServerTraits;
import dev.mpp.node.wire.Caller;
import dev.mpp.node.wire.Deliveries;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.node.wire.TraitsCodec;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.ConfigKey;
import dev.mpp.proto.v1.ConfigurationReply;
import dev.mpp.proto.v1.ConfigurationRequest;
import dev.mpp.proto.v1.Hello;
import dev.mpp.proto.v1.PeerExchangeGrpc;
import dev.mpp.proto.v1.PeerMessage;
import dev.mpp.tls.Identity;
import dev.mpp.tls.PeerRule;
import dev.mpp.tls.Refusal;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the peers what this site sees and hears what they see. One stream is kept open to every
 * peer and one is accepted from every peer; a peer is up while either lives. A stream on which
 * nothing is heard for {@link #SILENCE} is closed whatever TCP says, and dialled again over a fresh
 * connection.
 *
 * <p>One thread of its own does everything, gRPC's callbacks included. If it is starved, peers look
 * silent to this site and this site to them: evidence is lost, never invented.
 */
public final class PeerExchange implements AutoCloseable {

  /** Told on the exchange thread; must return quickly and must not block. */
  public interface Listener {
    /**
     * A newer view of a peer arrived. Views of one run of a peer come in the order of their
     * sequence, each at most once; some may be skipped.
     *
     * @param arrivalNanos monotonic instant of arrival
     */
    void viewReceived(SiteView view, long arrivalNanos);

    /**
     * A peer came up or went down, or the first round trip to it was measured.
     *
     * @param rttMicros -1 when unknown
     */
    void linkChanged(SiteId peer, boolean up, long rttMicros);

    /** A peer told what one of its servers is like; again when that changed. */
    default void traitsReceived(SiteId peer, ServerTraits traits) {}

    /** A peer told of which events it knows that people heard; again when that changed. */
    default void deliveriesReceived(SiteId peer, Deliveries deliveries) {}

    /**
     * A peer was let in and has said who it is; again with every stream.
     *
     * @param configHash of its configuration
     * @param ledger how it takes part in the ledger
     */
    default void greeted(
        ExchangeConfig.Peer peer, String configHash, ExchangeConfig.Ledger ledger) {}
  }

  private static final Logger LOG = LoggerFactory.getLogger(PeerExchange.class);
  private static final String DOOR = "exchange";

  /** Nanoseconds between heartbeats. */
  private static final long HEARTBEAT = 500_000_000L;

  /** A stream on which nothing was heard for so many nanoseconds is rebuilt. */
  private static final long SILENCE = 4 * HEARTBEAT;

  private static final long TICK = HEARTBEAT / 2;

  /** Of one connection: a stream, and a question. What waits for its end is in memory. */
  private static final int MOST_CALLS = 2;

  private final ExchangeConfig config;
  private final GrpcTransport transport;
  private final LongSupplier nanos;
  private final Listener listener;
  private final LogOnce once = new LogOnce();
  private final ScheduledThreadPoolExecutor thread;
  private final Map<String, PeerLink> links = new LinkedHashMap<>();
  private final List<Dialler> diallers = new ArrayList<>();
  private final InboundStreams inbound = new InboundStreams();
  private final AtomicReference<@Nullable SiteView> newest = new AtomicReference<>();

  /** The newest about each server of this site, and about what people were told, as they came. */
  private final ConcurrentSkipListMap<Long, PeerMessage> traits = new ConcurrentSkipListMap<>();

  private final Map<String, Long> numbers = new HashMap<>();

  private final AtomicBoolean flushQueued = new AtomicBoolean();
  private volatile long flushNotBefore;

  private @Nullable Server server;
  // Exchange thread only.
  private final Map<SiteId, Map<String, Link>> told = new HashMap<>();
  private @Nullable SiteView encoded;
  private @Nullable PeerMessage message;
  private long tickedAt;
  private long flushedAt;
  private boolean outboundsTurn;
  private long judgeFrom;
  private List<X509Certificate> authority;

  /**
   * @param nanos the node's monotonic clock
   */
  public PeerExchange(
      ExchangeConfig config, GrpcTransport transport, LongSupplier nanos, Listener listener) {
    this.config = config;
    this.transport = transport;
    this.nanos = nanos;
    this.listener = listener;
    this.flushNotBefore = nanos.getAsLong();
    this.authority = transport.authority();
    this.thread =
        new ScheduledThreadPoolExecutor(
            1,
            Thread.ofPlatform().daemon().name("exchange-" + config.self()).factory(),
            // gRPC may still hand in callbacks of calls that close() has cancelled.
            new ThreadPoolExecutor.DiscardPolicy());
    thread.setRemoveOnCancelPolicy(true);

    for (ExchangeConfig.Peer peer : config.peers()) {
      links.put(peer.name(), new PeerLink(peer.site(), listener, now -> changed(peer, now), once));
      diallers.add(new Dialler(peer));
    }
  }

  /** The links to the two processes of a site are told as one: the site is up while either is. */
  private void changed(ExchangeConfig.Peer peer, Link now) {
    Map<String, Link> processes = told.computeIfAbsent(peer.site(), site -> new TreeMap<>());
    Link before = best(processes, peer.site());
    processes.put(peer.instance(), now);
    Link after = best(processes, peer.site());
    if (peer.instance().isEmpty()
        || before.up() != after.up()
        || before.rttMicros() != after.rttMicros()) {
      listener.linkChanged(peer.site(), after.up(), after.rttMicros());
    }
  }

  private static Link best(Map<String, Link> processes, SiteId site) {
    return processes.values().stream().filter(Link::up).findFirst().orElse(Link.down(site));
  }

  /**
   * Listens and starts to dial.
   *
   * @throws IOException if the address cannot be bound
   */
  public void start() throws IOException {
    server =
        transport
            .server(config.bind(), DOOR, PeerRule.anySite(config.deployment()))
            .executor(thread)
            .maxConcurrentCallsPerConnection(MOST_CALLS)
            .addService(transport.service(DOOR, inbound))
            .build()
            .start();
    thread.execute(() -> diallers.forEach(Dialler::dial));
    tickedAt = nanos.getAsLong();
    judgeFrom = tickedAt;

    var unused = thread.scheduleAtFixedRate(this::tick, TICK, TICK, TimeUnit.NANOSECONDS);
    LOG.info(
        "exchanging views with {} peers, listening on {}:{}",
        links.size(),
        config.bind().getHostString(),
        port());
  }

  /** The port it listens on, -1 before the start. */
  public int port() {
    return server == null ? -1 : server.getPort();
  }

  /** Makes this the view that peers get; returns at once. Views in between may be skipped. */
  public void publish(SiteView own) {
    newest.set(own);
    if (flushQueued.compareAndSet(false, true)) {
      long pause = Math.max(0, flushNotBefore - nanos.getAsLong());
      var unused = thread.schedule(this::flush, pause, TimeUnit.NANOSECONDS);
    }
  }

  /** Tells the peers what a server of this site is like, when they have time; returns at once. */
  public void publish(ServerTraits own) {
    publish(
        own.service() + " " + own.address(),
        PeerMessage.newBuilder().setTraits(TraitsCodec.encode(own)).build());
  }

  /** Asks every peer for its configuration; blocks, a few seconds at most. */
  public List<PeerConfiguration> configurations() {
    return PeerConfiguration.ofAll(config, transport);
  }

  /** Tells the peers of which events people heard; returns at once. */
  public void publish(Deliveries own) {
    publish("", PeerMessage.newBuilder().setTold(own.encode()).build());
  }

  private void publish(String about, PeerMessage message) {
    synchronized (numbers) {
      long number = traits.isEmpty() ? 1 : traits.lastKey() + 1;
      traits.put(number, message);
      Long before = numbers.put(about, number);
      if (before != null) {
        traits.remove(before);
      }
    }
  }

  /** The connections as they are now, one for every configured peer. */
  public List<Link> links() {
    return links.values().stream().map(PeerLink::state).toList();
  }

  /** Stops listening and drops every stream; nothing is delivered after it returns. */
  @Override
  public void close() {
    try {
      thread.submit(this::stop).get(2, TimeUnit.SECONDS);
      if (server != null) {
        server.shutdownNow().awaitTermination(2, TimeUnit.SECONDS);
      }
      thread.shutdown();
      if (!thread.awaitTermination(2, TimeUnit.SECONDS)) {
        LOG.warn("the exchange thread did not stop in time");
      }
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn("the exchange did not stop cleanly", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      thread.shutdownNow();
    }
  }

  private void stop() {
    diallers.forEach(Dialler::stop);
    Status why = Status.UNAVAILABLE.withDescription(config.self() + " is shutting down");
    List.copyOf(inbound.open.keySet()).forEach(s -> s.close(why));
  }

  private boolean paired(PeerStream stream) {
    return links.values().stream()
        .anyMatch(link -> link.rests(stream, true) || link.rests(stream, false));
  }

  private void tick() {
    try {
      long now = nanos.getAsLong();
      // After a pause of this process the backlog is read first: it was us, not them.
      if (now - tickedAt > SILENCE / 2) {
        judgeFrom = now + 2 * TICK;
      }
      tickedAt = now;
      judgeAnew();
      for (PeerStream stream : streams()) {
        if (now - judgeFrom >= 0 && stream.silentNanos(now) > SILENCE) {
          stream.close(
              Status.UNAVAILABLE.withDescription(
                  "nothing heard for " + stream.silentNanos(now) / 1_000_000 + " ms"));
        } else {
          stream.heartbeat(now, HEARTBEAT * (paired(stream) ? 2 : 1));
          stream.flushTraits();
        }
      }
    } catch (RuntimeException e) {
      LOG.error("exchange tick failed", e);
    }
  }

  /** Whoever was dialled under another authority shows his certificate again. */
  private void judgeAnew() {
    List<X509Certificate> now = transport.authority();
    if (!now.equals(authority)) {
      authority = now;
      for (Dialler dialler : diallers) {
        PeerStream stream = dialler.stream;
        if (stream != null) {
          stream.close(Status.UNAVAILABLE.withDescription("the authority was changed"));
        }
      }
    }
  }

  private void flush() {
    flushQueued.set(false);
    long begin = nanos.getAsLong();
    // Views come at a steady pace, and before their time when they tell of a change. Those go by
    // both streams of a peer, as one of them may hang; the others by each in turn.
    boolean steady = begin - flushedAt >= HEARTBEAT / 5 * 4;
    flushedAt = begin;
    outboundsTurn = !outboundsTurn;
    for (PeerStream stream : streams()) {
      if (!steady || links.values().stream().noneMatch(l -> l.rests(stream, outboundsTurn))) {
        stream.flush();
      }
    }
    long end = nanos.getAsLong();
    // A view of a thousand pools is a megabyte: sending takes at most half of this thread's time.
    flushNotBefore = end + (end - begin);
  }

  private List<PeerStream> streams() {
    List<PeerStream> all = new ArrayList<>(inbound.open.keySet());
    for (Dialler dialler : diallers) {
      Optional.ofNullable(dialler.stream).ifPresent(all::add);
    }
    return all;
  }

  /**
   * What a stream is tied to.
   *
   * @param dialler that opened it, null for an inbound stream
   * @param certified of an inbound stream, what its certificate says; the handshake of an outbound
   *     one has seen to it that the dialled site answers
   */
  private final class Ends implements PeerStream.Owner {
    private final @Nullable Dialler dialler;
    private @Nullable PeerLink link;
    private final Optional<Identity> certified;
    private boolean refused;

    Ends(@Nullable Dialler dialler, Optional<Identity> certified) {
      this.dialler = dialler;
      this.certified = certified;
    }

    @Override
    public Optional<Status> hello(PeerStream stream, Hello theirs) {
      Optional<ExchangeConfig.Peer> dialled = Optional.ofNullable(dialler).map(d -> d.peer);
      Optional<Status> refusal = HelloCheck.refusal(config, theirs, dialled, certified);
      if (refusal.isPresent()) {
        refused = true;
        String host = stream.remote().replaceFirst(":\\d+$", "");
        String why = String.valueOf(refusal.get().getDescription());
        once.warn("refused a peer at " + host + ": " + why);
        transport.rejected(DOOR, host, why);
        return refusal;
      }
      link = links.get(ExchangeConfig.Peer.name(theirs.getSite(), theirs.getInstance()));
      ExchangeConfig.Ledger ledger =
          new ExchangeConfig.Ledger(theirs.getLedgerFormat(), theirs.getLedgerMember());
      config.peers().stream()
          .filter(p -> p.isThe(theirs.getSite(), theirs.getInstance()))
          .forEach(p -> listener.greeted(p, theirs.getConfigHash(), ledger));
      if (!theirs.getConfigHash().equals(config.configuration().get().hash())) {
        once.warn(
            "peer %s runs another configuration of the deployment: its hash is %s, here %s"
                .formatted(
                    theirs.getSite(), theirs.getConfigHash(), config.configuration().get().hash()));
      }
      return Optional.empty();
    }

    @Override
    public void established(PeerStream stream) {
      if (dialler != null) {
        dialler.failures = 0; // the next one is a first one
      }
      if (link != null) {
        link.attach(stream, dialler != null);
      }
    }

    @Override
    public @Nullable PeerMessage view() {
      SiteView view = newest.get();
      if (view != null && view != encoded) {
        encoded = view;
        PeerMessage before = message;
        dev.mpp.proto.v1.SiteView next = ViewCodec.encode(view);
        message =
            PeerMessage.newBuilder()
                .setView(before == null ? next : ViewParts.sharing(before.getView(), next))
                .build();
      }
      return message;
    }

    @Override
    public SortedMap<Long, PeerMessage> traits() {
      return Collections.unmodifiableSortedMap(traits);
    }

    @Override
    public void told(PeerMessage message) {
      if (link != null) {
        link.told(message);
      }
    }

    @Override
    public void received(PeerStream stream, dev.mpp.proto.v1.SiteView view, long arrival) {
      if (link != null) {
        link.received(stream, view, arrival);
      }
    }

    @Override
    public void heard(PeerStream stream, long arrival, long rttNanos) {
      if (link != null) {
        link.heard(arrival, rttNanos);
      }
    }

    @Override
    public void closed(PeerStream stream, Status why) {
      if (why.getCode() == Status.Code.PERMISSION_DENIED && dialler != null && !refused) {
        once.warn("peer " + dialler.peer.site() + " refuses this site: " + why.getDescription());
      }
      if (link != null) {
        link.detach(stream, why);
      }
      if (dialler != null) {
        impostor(stream, why);
        dialler.closed(stream);
      } else {
        inbound.open.remove(stream);
      }
    }

    /** Somebody else answers at a peer's address. */
    private void impostor(PeerStream stream, Status why) {
      Optional.ofNullable(why.getCause())
          .flatMap(Refusal::judged)
          .ifPresent(
              said ->
                  transport.rejected(
                      DOOR, stream.remote().replaceFirst(":\\d+$", ""), "dialled, " + said));
    }
  }

  /**
   * Keeps one outbound stream to a peer. Every attempt uses a fresh channel: no back-off state, no
   * stale name resolution and no half-dead connection survives a failure. Confined to the exchange
   * thread.
   */
  private final class Dialler {
    private static final long FIRST_BACKOFF_MILLIS = 50;
    private static final long MAX_BACKOFF_MILLIS = 500;

    private final ExchangeConfig.Peer peer;
    private final PeerRule rule;

    private @Nullable ManagedChannel channel;
    private @Nullable PeerStream stream;
    private int failures;
    private int attempts;
    private boolean stopped;

    Dialler(ExchangeConfig.Peer peer) {
      this.peer = peer;
      this.rule = PeerRule.site(config.deployment(), peer.site().name());
    }

    void dial() {
      if (stopped || stream != null) {
        return;
      }
      try {
        open();
      } catch (RuntimeException e) {
        LOG.error("cannot dial {}", peer.site(), e);
        drop();
        retry();
      }
    }

    private void open() {
      InetSocketAddress address =
          peer.addresses().get(Math.floorMod(attempts++, peer.addresses().size()));
      String remote = address.getHostString() + ":" + address.getPort();
      ManagedChannel fresh =
          transport
              .channel(address.getHostString(), address.getPort(), rule)
              .executor(thread)
              .build();
      channel = fresh;
      PeerExchangeGrpc.newStub(fresh).exchange(new Answers(remote));
      if (stream != null) {
        stream.sendHello();
      }
    }

    /** Makes the stream once gRPC has made its call, which is before anything is heard. */
    private final class Answers implements ClientResponseObserver<PeerMessage, PeerMessage> {
      private final String remote;
      private @Nullable PeerStream opened;

      Answers(String remote) {
        this.remote = remote;
      }

      @Override
      public void beforeStart(ClientCallStreamObserver<PeerMessage> call) {
        Consumer<Status> closer = why -> call.cancel(why.getDescription(), why.getCause());
        Ends ends = new Ends(Dialler.this, Optional.empty());
        opened = new PeerStream(ends, nanos, HelloCheck.own(config), remote, call, closer);
        call.setOnReadyHandler(opened::flush);
        stream = opened;
      }

      @Override
      public void onNext(PeerMessage message) {
        Objects.requireNonNull(opened).onNext(message);
      }

      @Override
      public void onError(Throwable t) {
        Objects.requireNonNull(opened).onError(t);
      }

      @Override
      public void onCompleted() {
        Objects.requireNonNull(opened).onCompleted();
      }
    }

    /** The stream has ended: a fresh channel after a pause of at most half a second. */
    void closed(PeerStream ended) {
      if (!ended.equals(stream)) {
        return;
      }
      drop();
      retry();
    }

    private void retry() {
      if (!stopped) {
        long pause = Math.min(MAX_BACKOFF_MILLIS, FIRST_BACKOFF_MILLIS << Math.min(failures++, 4));
        var unused = thread.schedule(this::dial, pause, TimeUnit.MILLISECONDS);
      }
    }

    private void drop() {
      stream = null;
      if (channel != null) {
        channel.shutdownNow();
        channel = null;
      }
    }

    void stop() {
      stopped = true;
      if (stream != null) {
        stream.close(Status.CANCELLED.withDescription("shutting down"));
      }
      drop();
    }
  }

  /** Accepts the peers' streams, a bounded number of them. Confined to the exchange thread. */
  private final class InboundStreams extends PeerExchangeGrpc.PeerExchangeImplBase {
    /** With the names in their certificates: who has too many refuses nobody else's. */
    private final Map<PeerStream, String> open = new LinkedHashMap<>();

    @Override
    public StreamObserver<PeerMessage> exchange(StreamObserver<PeerMessage> responses) {
      var call = (ServerCallStreamObserver<PeerMessage>) responses;
      Caller caller = Caller.current();
      Consumer<Status> closer =
          why -> {
            if (!call.isCancelled()) {
              call.onError(why.asRuntimeException());
            }
          };
      Ends ends = new Ends(null, caller.certified());
      PeerStream stream =
          new PeerStream(ends, nanos, HelloCheck.own(config), caller.address(), call, closer);
      // With a cancel handler set, writing to a cancelled call is ignored instead of thrown.
      call.setOnCancelHandler(
          () -> stream.close(Status.CANCELLED.withDescription("the peer dropped the stream")));
      call.setOnReadyHandler(stream::flush);
      String owner = caller.certified().map(Identity::name).orElse("");
      open.put(stream, owner);
      if (Collections.frequency(open.values(), owner) > 2 * config.peers().size() + 8) {
        stream.close(Status.RESOURCE_EXHAUSTED.withDescription("too many streams"));
      }
      return stream;
    }

    @Override
    public void configuration(
        ConfigurationRequest request, StreamObserver<ConfigurationReply> responses) {
      ExchangeConfig.Configuration own = config.configuration().get();
      ConfigurationReply.Builder reply = ConfigurationReply.newBuilder().setConfigHash(own.hash());
      own.keys()
          .get()
          .forEach((k, v) -> reply.addKeys(ConfigKey.newBuilder().setKey(k).setValue(v)));
      responses.onNext(reply.build());
      responses.onCompleted();
    }
  }

  /**
   * Says each thing once, however often a peer retries, until it is forgotten or pushed out by
   * newer ones. Confined to the exchange thread.
   */
  static final class LogOnce {
    private static final int REMEMBERED = 200;

    private final Set<String> said = new LinkedHashSet<>();

    void warn(String line) {
      if (said.add(line)) {
        if (said.size() > REMEMBERED) {
          said.remove(said.iterator().next());
        }
        LOG.warn(line);
      }
    }
  }
}
