package dev.mpp.node.leasestore.pair;

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pair.PairConfig;
import dev.mpp.core.pair.PairInput;
import dev.mpp.core.pair.PairLeaseProtocol;
import dev.mpp.core.pair.PairMessage;
import dev.mpp.core.pair.PairOutput;
import dev.mpp.core.pair.PairPersistentState;
import dev.mpp.core.pair.PairSnapshot;
import dev.mpp.core.pair.PeerProbeTarget;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.leasestore.LeaseStoreStartException;
import dev.mpp.node.leasestore.PairCodec;
import dev.mpp.node.leasestore.PairStorage;
import dev.mpp.node.leasestore.UnreadableLeaseDataException;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.proto.v1.PairEnvelope;
import dev.mpp.proto.v1.PairLeaseReplicationGrpc;
import dev.mpp.proto.v1.PairReceipt;
import dev.mpp.tls.PeerAuthorizer;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lease store for two sites or a single site. {@link PairLeaseProtocol} makes all decisions;
 * this class performs its messaging, disk writes and peer probes. The protocol, the outbound
 * streams and the timer are confined to one dedicated thread.
 */
public final class PairLeaseStore implements LeaseStore {
  private static final Logger LOG = LoggerFactory.getLogger(PairLeaseStore.class);
  private static final long TICK_MILLIS = 50;

  /** A stream is replaced after this time without a receipt. */
  private static final long STREAM_TIMEOUT_NANOS = 1_500_000_000L;

  private static final String MEMORY_ROLLBACK_MESSAGE =
      "this process was rolled back, for example to a snapshot of its virtual machine. Start MPP"
          + " again while the other site is running; it then copies that site's lease store";

  private static final int MAX_WRITE_ATTEMPTS = 20;
  private static final long WRITE_RETRY_MILLIS = 200;

  private final Settings settings;
  private final PairConfig config;
  private final GrpcTransport transport;
  private final PeerAuthorizer peerRule;
  private final LongSupplier clock;
  private final PairListener listener;
  private final PeerProber prober;
  private final Consumer<String> onFatal;
  private final PairStorage storage;
  private final ScheduledThreadPoolExecutor executor =
      GrpcTransport.newServiceExecutor("lease-store");
  private final List<PeerPath> peerPaths;
  private final Map<Long, CompletableFuture<LeaseCommandResult>> proposals = new HashMap<>();
  private volatile PairSnapshot snapshot = new PairSnapshot(false, false, false, Map.of());
  private volatile long appliedCount;
  private volatile Collection<LeaseEntry> entries = List.of();

  /** Retained because it is reported only once, possibly before the start. */
  private volatile Map<ServiceName, Long> reachability = Map.of();

  private volatile boolean closed;

  /** The thread of the current or last file write. */
  private volatile @Nullable Thread writer;

  private volatile long writeStartNanos;

  /** The sequence number of the last message that this process has sent. */
  private volatile long lastSentSequence;

  private @Nullable PairLeaseProtocol protocol;
  private @Nullable Server server;

  /** Called on the lease store's thread. Methods must return quickly. */
  public interface PairListener extends Listener {
    void onSnapshot(PairSnapshot snapshot);

    void onOverlap(PairOutput.SplitBrain overlap);
  }

  /** Probes the peer site's addresses. Runs on its own thread and may block for a few seconds. */
  public interface PeerProber {
    /**
     * @param fence whether to fence servers that are found read-only
     */
    Map<PeerProbeTarget, PeerProbeTarget.Response> probe(boolean fence);
  }

  /**
   * @param bind the local lease store address
   * @param paths all addresses of the peer's lease store, unresolved
   * @param storage a directory used only by this member
   * @param bootstrap whether {@code storage} may be empty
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
   * @param clock the node's monotonic clock in nanoseconds
   * @param onFatal receives a message if the disk fails or stalls for seconds. The process should
   *     then fence and exit, so that the peer can continue alone.
   */
  public PairLeaseStore(
      Settings settings,
      PairConfig config,
      GrpcTransport transport,
      LongSupplier clock,
      PairListener listener,
      PeerProber prober,
      Consumer<String> onFatal) {
    this.settings = settings;
    this.config = config;
    this.transport = transport;
    this.clock = clock;
    this.listener = listener;
    this.prober = prober;
    this.onFatal = onFatal;
    String peerName = config.isSingleSite() ? "" : config.peer().name();
    this.storage =
        new PairStorage(settings.storage(), settings.deployment(), config.localSite(), peerName);
    this.peerRule = PeerAuthorizer.site(settings.deployment(), config.peer().name());
    this.peerPaths = settings.paths().stream().map(PeerPath::new).toList();
  }

  @Override
  public void start() {
    PairPersistentState stored = storage.open(settings.bootstrap());
    protocol = new PairLeaseProtocol(config, stored, clock.getAsLong());
    listener.onRestored(protocol.committedState());
    if (!config.isSingleSite()) {
      listen();
    }
    submit(new PairInput.ReachUpdate(reachability));
    var unused =
        executor.scheduleAtFixedRate(
            fatalOnException(this::tick), 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
    String description =
        config.localSite()
            + (config.isSingleSite()
                ? " runs in solo mode"
                : " and " + config.peer() + " are a pair");
    LOG.info(
        "Lease store: {}, storage {}, {} network path(s)",
        description,
        settings.storage(),
        peerPaths.size());
  }

  private void listen() {
    try {
      var builder = transport.serverBuilder(settings.bind(), "lease-store", peerRule);
      server =
          builder.addService(transport.wrapService("lease-store", new Inbound())).build().start();
    } catch (IOException e) {
      throw new LeaseStoreStartException(
          ("%s cannot listen on %s for the lease store (%s). Stop the other process, or"
                  + " correct the site's address or port.")
              .formatted(config.localSite(), settings.bind(), e.getMessage()),
          e);
    }
  }

  /**
   * Reconnects to the peer as needed and advances the protocol's timers. In pair mode, a disk write
   * that outlasts a lease is a fatal error.
   */
  private void tick() {
    long nowNanos = clock.getAsLong();
    peerPaths.forEach(path -> path.ensureConnected(nowNanos));
    // The peer keeps waiting for a reachable site even if it acknowledges nothing, so this site
    // must exit.
    if (!config.isSingleSite() && pendingDiskWriteTime().toNanos() > config.timing().leaseNanos()) {
      fatal(
          "disk writes to %s are stalled. Repair the disk, then start MPP again"
              .formatted(settings.storage()));
    }
    handle(new PairInput.Tick());
  }

  @Override
  public Duration pendingDiskWriteTime() {
    Thread lastWriter = writer;
    return Duration.ofNanos(
        lastWriter != null && lastWriter.isAlive() ? clock.getAsLong() - writeStartNanos : 0);
  }

  /** Queues the input for processing on the protocol's executor. */
  private void submit(PairInput input) {
    executor.execute(fatalOnException(() -> handle(input)));
  }

  /** Wraps work so that an unexpected exception terminates the process. */
  private Runnable fatalOnException(Runnable work) {
    return () -> {
      try {
        work.run();
      } catch (RuntimeException e) {
        LOG.error("the lease store failed", e);
        fatal("the lease store failed: " + e);
      }
    };
  }

  /** Stops processing input and calls the fatal error handler, unless already closed. */
  private void fatal(String reason) {
    if (!closed) {
      closed = true;
      onFatal.accept(reason);
    }
  }

  private void handle(PairInput input) {
    if (protocol != null && !closed) {
      protocol.handle(input, clock.getAsLong()).forEach(this::perform);
    }
  }

  private void perform(PairOutput output) {
    switch (output) {
      case PairOutput.Send send -> {
        lastSentSequence = send.message().sequence();
        PairEnvelope envelope = PairCodec.encode(settings.deployment(), send.message());
        peerPaths.forEach(path -> path.send(envelope));
      }
      case PairOutput.Persist persist -> {
        writeStartNanos = clock.getAsLong();
        writer =
            Thread.ofVirtual()
                .name("lease-store-disk")
                .start(fatalOnException(() -> persist(persist)));
      }
      case PairOutput.Applied applied -> {
        appliedCount++;
        entries = applied.newState().entries().values();
        listener.onApplied(applied.command(), applied.outcome(), applied.newState(), 0);
        if (applied.proposedLocally()) {
          removeProposal(applied.command().origin().sequence())
              .ifPresent(future -> future.complete(applied.outcome()));
        }
      }
      case PairOutput.ProposalAbandoned givenUp ->
          removeProposal(givenUp.sequence())
              .ifPresent(future -> future.completeExceptionally(new IOException(givenUp.reason())));
      case PairOutput.ProbePeer probe ->
          Thread.ofVirtual().name("lease-store-tick").start(() -> probePeer(probe.fence()));
      case PairOutput.SplitBrain overlap -> listener.onOverlap(overlap);
      case PairOutput.Snapshot update -> {
        snapshot = update.snapshot();
        listener.onSnapshot(update.snapshot());
      }
    }
  }

  private Optional<CompletableFuture<LeaseCommandResult>> removeProposal(long sequence) {
    return Optional.ofNullable(proposals.remove(sequence));
  }

  /**
   * Writes the state, with retries. Persistent failure is fatal, because the peer can proceed only
   * once this process is gone.
   */
  private void persist(PairOutput.Persist request) {
    for (int attempt = 1; !closed; attempt++) {
      try {
        storage.write(request.stored());
        submit(new PairInput.Persisted());
        return;
      } catch (IOException e) {
        LOG.error(
            "Lease store: cannot write {} (attempt {}): {}",
            settings.storage(),
            attempt,
            e.toString());
        if (attempt == MAX_WRITE_ATTEMPTS) {
          fatal("the lease store cannot be written to " + settings.storage() + ": " + e);
          return;
        }
      }
      try {
        Thread.sleep(Duration.ofMillis(WRITE_RETRY_MILLIS));
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  /**
   * Probes the peer site and submits the responses to the protocol. An exception yields no
   * responses.
   *
   * @param fence whether to also try to fence the peer's database servers
   */
  private void probePeer(boolean fence) {
    long startNanos = clock.getAsLong();
    Map<PeerProbeTarget, PeerProbeTarget.Response> answers = Map.of();
    try {
      answers = prober.probe(fence);
    } catch (RuntimeException e) {
      LOG.error("probing {} failed", config.peer(), e);
    }
    submit(new PairInput.ProbeResults(startNanos, answers));
  }

  @Override
  public CompletableFuture<LeaseCommandResult> propose(LeaseCommand command) {
    if (protocol == null || closed) {
      return CompletableFuture.failedFuture(new IOException("the lease store is not running"));
    }
    CompletableFuture<LeaseCommandResult> result = new CompletableFuture<>();
    executor.execute(
        () -> {
          proposals.put(command.origin().sequence(), result);
          fatalOnException(() -> handle(new PairInput.Propose(command))).run();
        });
    return result.orTimeout(config.timing().leaseNanos() * 2, TimeUnit.NANOSECONDS);
  }

  @Override
  public void updateReachability(Map<ServiceName, Long> seenAtNanos) {
    reachability = seenAtNanos;
    submit(new PairInput.ReachUpdate(seenAtNanos));
  }

  @Override
  public void forceTakeover(ServiceName service, String requestedBy, String reason) {
    submit(new PairInput.ForceTakeover(service, requestedBy, reason));
  }

  @Override
  public void recordPeerContact() {
    submit(new PairInput.PeerContact());
  }

  /** Does nothing. Pair mode has no leader; each register has its own owner. */
  @Override
  public void preferLeadership() {}

  @Override
  public LeaseStoreHealth health() {
    return config.isSingleSite()
        ? new LeaseStoreHealth(
            config.localSite().name(),
            "solo",
            0,
            appliedCount,
            "",
            LeaseStoreHealth.Participation.SOLO)
        : new LeaseStoreHealth(
            "",
            "pair: " + config.peer() + " " + snapshot.statusLabel(),
            0,
            appliedCount,
            "",
            LeaseStoreHealth.Participation.PAIR);
  }

  /**
   * Returns whether the peer is taking over the service from this site. It would wait a long time
   * unless this site acknowledges its in-sync set.
   */
  private boolean isBeingTakenOverByPeer(LeaseEntry lease) {
    return !lease.serving() && lease.lastActiveSite().equals(Optional.of(config.localSite()));
  }

  @Override
  public void close() {
    for (int i = 0;
        i < 3_000 / TICK_MILLIS
            && !closed
            && snapshot.peerReachable()
            && entries.stream().anyMatch(this::isBeingTakenOverByPeer);
        i++) {
      LockSupport.parkNanos(TICK_MILLIS * 1_000_000);
    }
    closed = true;
    if (server != null) {
      transport.stopServer(server);
    }
    executor.execute(
        () -> {
          peerPaths.forEach(PeerPath::close);
          IOException reason = new IOException("the lease store is closed");
          proposals.values().forEach(future -> future.completeExceptionally(reason));
          proposals.clear();
        });
    executor.shutdown();
    try {
      if (!executor.awaitTermination(2, TimeUnit.SECONDS)) {
        executor.shutdownNow();
      }
      Thread lastWriter = writer;
      if (lastWriter != null) {
        lastWriter.join(Duration.ofSeconds(2));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Returns whether the peer acknowledges a message that this process has not sent yet. The peer
   * would never repeat the registers that the process has forgotten. It sends all of them to a new
   * process, which is why a rollback of the disk alone needs no detection.
   */
  private boolean provesMemoryRollback(PairMessage message) {
    return message.receiverIncarnation().equals(config.incarnation())
        && message.ackedSequences().stream().anyMatch(sequence -> sequence > lastSentSequence);
  }

  /** Receives the peer's messages and sends a receipt for each accepted one. */
  private final class Inbound extends PairLeaseReplicationGrpc.PairLeaseReplicationImplBase {
    @Override
    public StreamObserver<PairEnvelope> deliver(StreamObserver<PairReceipt> receipts) {
      return new StreamObserver<>() {
        private boolean refused;

        @Override
        public void onNext(PairEnvelope envelope) {
          if (refused) {
            return;
          }
          if (!envelope.getDeployment().equals(settings.deployment())
              || !envelope.getSenderSite().equals(config.peer().name())) {
            String expected =
                "this is deployment " + settings.deployment() + " and its peer is " + config.peer();
            refuse(
                Status.PERMISSION_DENIED,
                expected + ", not " + envelope.getSenderSite() + " of " + envelope.getDeployment());
            return;
          }
          try {
            PairMessage message = PairCodec.decodeMessage(envelope);
            if (provesMemoryRollback(message)) {
              executor.execute(() -> fatal(MEMORY_ROLLBACK_MESSAGE));
            }
            submit(new PairInput.Received(message));
            receipts.onNext(PairReceipt.getDefaultInstance());
          } catch (UnreadableLeaseDataException invalid) {
            refuse(Status.INVALID_ARGUMENT, String.valueOf(invalid.getMessage()));
          }
        }

        private void refuse(Status status, String reason) {
          refused = true;
          LOG.warn("Lease store: a stream was refused: {}", reason);
          receipts.onError(status.withDescription(reason).asRuntimeException());
        }

        @Override
        public void onError(Throwable t) {
          LOG.debug("Lease store: an inbound stream ended: {}", t.toString());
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
   * One network path to the peer. Messages that cannot be sent immediately are dropped, because the
   * next message repeats their content. A stream without receipts is replaced on a new connection,
   * regardless of its TCP state. Confined to the lease store's thread.
   */
  private final class PeerPath {
    private final InetSocketAddress address;
    private @Nullable Stream stream;

    /** The last logged state; null before the first. */
    private @Nullable Boolean up;

    /** One gRPC stream. Its identity distinguishes callbacks from replaced streams. */
    private final class Stream implements StreamObserver<PairReceipt> {
      private final ManagedChannel channel;
      private final ClientCallStreamObserver<PairEnvelope> call;
      private long lastReceiptNanos;

      Stream(long nowNanos) {
        lastReceiptNanos = nowNanos;
        var builder =
            transport.channelBuilder(address.getHostString(), address.getPort(), peerRule);
        channel = builder.executor(executor).build();
        call =
            (ClientCallStreamObserver<PairEnvelope>)
                PairLeaseReplicationGrpc.newStub(channel).deliver(this);
      }

      @Override
      public void onNext(PairReceipt receipt) {
        lastReceiptNanos = clock.getAsLong();
        logStateChange(true, "");
      }

      @Override
      public void onError(Throwable t) {
        onStreamEnded(this, String.valueOf(t.getMessage()));
      }

      @Override
      public void onCompleted() {
        onStreamEnded(this, "the other end closed it");
      }
    }

    PeerPath(InetSocketAddress address) {
      this.address = address;
    }

    /** Opens the stream if there is none, and replaces it if receipts have stopped. */
    void ensureConnected(long nowNanos) {
      if (stream != null && nowNanos - stream.lastReceiptNanos > STREAM_TIMEOUT_NANOS) {
        onStreamEnded(stream, "no response");
      }
      if (stream == null) {
        stream = new Stream(nowNanos);
      }
    }

    /** Sends the message if the stream is ready, and otherwise drops it. */
    void send(PairEnvelope message) {
      if (stream != null && stream.call.isReady()) {
        stream.call.onNext(message);
      }
    }

    private void onStreamEnded(Stream endedStream, String reason) {
      if (endedStream.equals(stream)) {
        logStateChange(false, reason);
        close();
      }
    }

    private void logStateChange(boolean nowUp, String reason) {
      if (up == null || up != nowUp) {
        up = nowUp;
        LOG.info(
            "Lease store: the connection to {} {}",
            address,
            nowUp ? "is up" : "is down: " + reason);
      }
    }

    void close() {
      if (stream != null) {
        stream.channel.shutdownNow();
        stream = null;
      }
    }
  }
}
