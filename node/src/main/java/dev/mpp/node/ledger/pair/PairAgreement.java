package dev.mpp.node.ledger.pair;

import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerOutcome;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pair.PairConfig;
import dev.mpp.core.pair.PairInput;
import dev.mpp.core.pair.PairLedger;
import dev.mpp.core.pair.PairOutput;
import dev.mpp.core.pair.PairSnapshot;
import dev.mpp.core.pair.PairStored;
import dev.mpp.core.pair.Target;
import dev.mpp.node.ledger.Agreement;
import dev.mpp.node.ledger.LedgerStartException;
import dev.mpp.node.ledger.PairCodec;
import dev.mpp.node.ledger.PairStorage;
import dev.mpp.node.ledger.UnreadableLedgerException;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.proto.v1.Health;
import dev.mpp.proto.v1.PairEnvelope;
import dev.mpp.proto.v1.PairLedgerGrpc;
import dev.mpp.proto.v1.PairReceipt;
import dev.mpp.tls.PeerRule;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ledger of two sites, or of one. Decides nothing: {@link PairLedger} does, and this carries
 * its messages, its disk and its looks. One thread of its own runs it, its streams and its clock.
 */
public final class PairAgreement implements Agreement {
  private static final Logger LOG = LoggerFactory.getLogger(PairAgreement.class);
  private static final long TICK_MILLIS = 50;

  /** Without a receipt for that long a stream is replaced. */
  private static final long STREAM_SILENCE = 1_500_000_000L;

  private static final int DISK_ATTEMPTS = 20;
  private static final long DISK_PAUSE_MILLIS = 200;

  private final Settings settings;
  private final PairConfig config;
  private final GrpcTransport transport;
  private final PeerRule peer;
  private final LongSupplier nanos;
  private final Events events;
  private final Lookout lookout;
  private final Consumer<String> onFatal;
  private final PairStorage storage;
  private final ScheduledThreadPoolExecutor thread;
  private final List<Way> ways;
  private final Map<Long, CompletableFuture<LedgerOutcome>> proposals = new HashMap<>();
  private volatile PairSnapshot snapshot = new PairSnapshot(false, false, false, Map.of());
  private volatile long applied;

  /** Told once, perhaps before the start. */
  private volatile Map<ServiceName, Long> reaches = Map.of();

  private volatile boolean closed;

  /** Of the file, now or last. */
  private volatile @Nullable Thread writer;

  private @Nullable PairLedger ledger;
  private @Nullable Server server;

  /** Told on the ledger's thread; must return quickly. */
  public interface Events extends Listener {
    void snapshot(PairSnapshot snapshot);

    void overlap(PairOutput.Overlap overlap);
  }

  /** Looks at the peer's addresses; blocks for at most a few seconds, on a thread of its own. */
  public interface Lookout {
    /**
     * @param fence whether servers that are found read-only shall be fenced
     */
    Map<Target, Target.Answer> look(boolean fence);
  }

  /**
   * @param bind address of the ledger's port
   * @param paths every address of the peer's ledger port, unresolved
   * @param storage directory of this member alone
   * @param bootstrap allows an empty {@code storage}
   */
  public record Settings(
      String deployment,
      InetSocketAddress bind,
      List<InetSocketAddress> paths,
      Path storage,
      boolean bootstrap) {
    public Settings {
      paths = List.copyOf(paths);
    }
  }

  /**
   * @param nanos the node's monotonic clock
   * @param onFatal told when the disk refuses for seconds, with a sentence; the process should
   *     fence and exit, so that its peer can go on alone
   */
  public PairAgreement(
      Settings settings,
      PairConfig config,
      GrpcTransport transport,
      LongSupplier nanos,
      Events events,
      Lookout lookout,
      Consumer<String> onFatal) {
    this.settings = settings;
    this.config = config;
    this.transport = transport;
    this.nanos = nanos;
    this.events = events;
    this.lookout = lookout;
    this.onFatal = onFatal;
    this.storage =
        new PairStorage(
            settings.storage(),
            settings.deployment(),
            config.self(),
            config.solo() ? "" : config.peer().name());
    this.thread =
        new ScheduledThreadPoolExecutor(
            1,
            Thread.ofPlatform().daemon().name("ledger").factory(),
            // gRPC may still hand in callbacks of calls that close() has cancelled.
            new ThreadPoolExecutor.DiscardPolicy());
    this.peer = PeerRule.site(settings.deployment(), config.peer().name());
    this.ways = settings.paths().stream().map(Way::new).toList();
  }

  @Override
  public void start() {
    PairStored stored = storage.open(settings.bootstrap());
    PairLedger l = new PairLedger(config, stored, nanos.getAsLong());
    ledger = l;
    events.restored(l.view());
    if (!config.solo()) {
      listen();
    }
    in(new PairInput.Reaches(reaches));
    var unused =
        thread.scheduleAtFixedRate(guarded(this::tick), 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
    LOG.info(
        "Ledger: {}, storage {}, {} way(s)",
        config.solo()
            ? config.self() + " is alone"
            : config.self() + " and " + config.peer() + " are a pair",
        settings.storage(),
        ways.size());
  }

  private void listen() {
    try {
      server =
          transport
              .server(settings.bind(), "ledger", peer)
              .addService(transport.service("ledger", new Inbound()))
              .build()
              .start();
    } catch (IOException e) {
      throw new LedgerStartException(
          ("%s cannot listen on %s for the ledger (%s). Stop the other process, or correct the"
                  + " site's address or port.")
              .formatted(config.self(), settings.bind(), e.getMessage()),
          e);
    }
  }

  private void tick() {
    long now = nanos.getAsLong();
    ways.forEach(p -> p.tend(now));
    handle(new PairInput.Tick());
  }

  private void in(PairInput input) {
    thread.execute(guarded(() -> handle(input)));
  }

  /** What fails on the ledger's thread ends the process. */
  private Runnable guarded(Runnable work) {
    return () -> {
      try {
        work.run();
      } catch (RuntimeException e) {
        LOG.error("the ledger failed", e);
        fatal("the ledger failed: " + e);
      }
    };
  }

  private void fatal(String why) {
    if (!closed) {
      closed = true;
      onFatal.accept(why);
    }
  }

  private void handle(PairInput input) {
    PairLedger l = ledger;
    if (l == null || closed) {
      return;
    }
    for (PairOutput output : l.on(input, nanos.getAsLong())) {
      perform(output);
    }
  }

  private void perform(PairOutput output) {
    switch (output) {
      case PairOutput.Send s -> {
        PairEnvelope e = PairCodec.encode(settings.deployment(), s.message());
        ways.forEach(p -> p.send(e));
      }
      case PairOutput.Persist p ->
          writer = Thread.ofVirtual().name("ledger-disk").start(() -> keep(p));
      case PairOutput.Applied a -> {
        applied++;
        events.applied(a.command(), a.outcome(), a.after(), 0);
        CompletableFuture<LedgerOutcome> f =
            a.own() ? proposals.remove(a.command().origin().sequence()) : null;
        if (f != null) {
          f.complete(a.outcome());
        }
      }
      case PairOutput.GivenUp g -> {
        CompletableFuture<LedgerOutcome> f = proposals.remove(g.sequence());
        if (f != null) {
          f.completeExceptionally(new IOException(g.reason()));
        }
      }
      case PairOutput.Look l -> Thread.ofVirtual().name("ledger-look").start(() -> look(l.fence()));
      case PairOutput.Overlap o -> events.overlap(o);
      case PairOutput.Snapshot p -> {
        snapshot = p.snapshot();
        events.snapshot(p.snapshot());
      }
    }
  }

  /** A disk that refuses for seconds ends the process: its silence frees the peer. */
  private void keep(PairOutput.Persist p) {
    for (int attempt = 1; !closed; attempt++) {
      try {
        storage.write(p.stored());
        in(new PairInput.Persisted());
        return;
      } catch (IOException e) {
        LOG.error(
            "Ledger: cannot write {} (attempt {}): {}", settings.storage(), attempt, e.toString());
        if (attempt == DISK_ATTEMPTS) {
          fatal("the ledger cannot be written to " + settings.storage() + ": " + e);
          return;
        }
      }
      try {
        Thread.sleep(Duration.ofMillis(DISK_PAUSE_MILLIS));
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private void look(boolean fence) {
    long startedAt = nanos.getAsLong();
    Map<Target, Target.Answer> answers = Map.of();
    try {
      answers = lookout.look(fence);
    } catch (RuntimeException e) {
      LOG.error("looking at {} failed", config.peer(), e);
    }
    in(new PairInput.Looked(startedAt, answers));
  }

  @Override
  public CompletableFuture<LedgerOutcome> propose(LedgerCommand command) {
    CompletableFuture<LedgerOutcome> result = new CompletableFuture<>();
    if (ledger == null || closed) {
      result.completeExceptionally(new IOException("the ledger is not running"));
      return result;
    }
    thread.execute(
        () -> {
          proposals.put(command.origin().sequence(), result);
          guarded(() -> handle(new PairInput.Propose(command))).run();
        });
    return result.orTimeout(config.timing().lease() * 2, TimeUnit.NANOSECONDS);
  }

  @Override
  public void reaches(Map<ServiceName, Long> seenAt) {
    reaches = seenAt;
    in(new PairInput.Reaches(seenAt));
  }

  @Override
  public void force(ServiceName service, String by, String reason) {
    in(new PairInput.Force(service, by, reason));
  }

  @Override
  public void peerHeard() {
    in(new PairInput.Heard());
  }

  /** Nobody leads: each register has its owner. */
  @Override
  public void preferLeadership() {}

  @Override
  public Health health() {
    return config.solo()
        ? new Health(config.self().name(), "solo", 0, applied)
        : new Health("", "pair: " + config.peer() + " " + snapshot.word(), 0, applied);
  }

  @Override
  public void close() {
    closed = true;
    Server s = server;
    if (s != null) {
      s.shutdownNow();
    }
    thread.execute(
        () -> {
          ways.forEach(Way::close);
          List<CompletableFuture<LedgerOutcome>> open = new ArrayList<>(proposals.values());
          proposals.clear();
          open.forEach(f -> f.completeExceptionally(new IOException("the ledger is closed")));
        });
    thread.shutdown();
    try {
      if (!thread.awaitTermination(2, TimeUnit.SECONDS)) {
        thread.shutdownNow();
      }
      Thread last = writer;
      if (last != null) {
        last.join(Duration.ofSeconds(2));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** The peer's messages; each is confirmed on its stream when it was taken. */
  private final class Inbound extends PairLedgerGrpc.PairLedgerImplBase {
    @Override
    public StreamObserver<PairEnvelope> deliver(StreamObserver<PairReceipt> receipts) {
      return new StreamObserver<>() {
        private boolean refused;

        @Override
        public void onNext(PairEnvelope e) {
          if (refused) {
            return;
          }
          if (!e.getDeployment().equals(settings.deployment())
              || !e.getFrom().equals(config.peer().name())) {
            refuse(
                Status.PERMISSION_DENIED,
                "this is deployment %s and its peer is %s, not %s of %s"
                    .formatted(
                        settings.deployment(), config.peer(), e.getFrom(), e.getDeployment()));
            return;
          }
          try {
            in(new PairInput.Received(PairCodec.message(e)));
            receipts.onNext(PairReceipt.getDefaultInstance());
          } catch (UnreadableLedgerException wrong) {
            refuse(Status.INVALID_ARGUMENT, String.valueOf(wrong.getMessage()));
          }
        }

        private void refuse(Status status, String why) {
          refused = true;
          LOG.warn("Ledger: a stream was refused: {}", why);
          receipts.onError(status.withDescription(why).asRuntimeException());
        }

        @Override
        public void onError(Throwable t) {
          LOG.debug("Ledger: an inbound stream ended: {}", t.toString());
        }

        @Override
        public void onCompleted() {
          if (!refused) {
            receipts.onCompleted();
          }
        }
      };
    }
  }

  /**
   * One way to the peer. It queues nothing: what cannot be sent now is dropped, because the next
   * message says it again. A stream without receipts is dead, whatever TCP says, and is replaced by
   * one over a fresh connection. Confined to the ledger's thread.
   */
  private final class Way {
    private final InetSocketAddress address;
    private @Nullable ManagedChannel channel;
    private @Nullable Stream stream;
    private boolean up;
    private boolean told;

    /** One stream; callbacks of a former one are recognised by it. */
    private final class Stream implements ClientResponseObserver<PairEnvelope, PairReceipt> {
      private @Nullable ClientCallStreamObserver<PairEnvelope> call;
      private long heardAt;

      Stream(long now) {
        heardAt = now;
      }

      @Override
      public void beforeStart(ClientCallStreamObserver<PairEnvelope> started) {
        call = started;
      }

      @Override
      public void onNext(PairReceipt receipt) {
        heardAt = nanos.getAsLong();
        state(true, "");
      }

      @Override
      public void onError(Throwable t) {
        ended(this, String.valueOf(t.getMessage()));
      }

      @Override
      public void onCompleted() {
        ended(this, "the other end closed it");
      }
    }

    Way(InetSocketAddress address) {
      this.address = address;
    }

    /** Opens the stream if there is none, replaces it if it is silent. */
    void tend(long now) {
      Stream s = stream;
      if (s != null && now - s.heardAt > STREAM_SILENCE) {
        ended(s, "nothing came back");
      }
      if (stream == null) {
        Stream fresh = new Stream(now);
        ManagedChannel c =
            transport
                .channel(address.getHostString(), address.getPort(), peer)
                .executor(thread)
                .build();
        channel = c;
        stream = fresh;
        var unused = PairLedgerGrpc.newStub(c).deliver(fresh);
      }
    }

    void send(PairEnvelope message) {
      Stream s = stream;
      ClientCallStreamObserver<PairEnvelope> call = s == null ? null : s.call;
      if (call != null && call.isReady()) {
        call.onNext(message);
      }
    }

    private void ended(Stream s, String why) {
      if (s.equals(stream)) {
        state(false, why);
        close();
      }
    }

    private void state(boolean now, String why) {
      if (up != now || !told) {
        up = now;
        told = true;
        LOG.info("Ledger: the way to {} {}", address, now ? "is up" : "is down: " + why);
      }
    }

    void close() {
      stream = null;
      ManagedChannel c = channel;
      channel = null;
      if (c != null) {
        c.shutdownNow();
      }
    }
  }
}
