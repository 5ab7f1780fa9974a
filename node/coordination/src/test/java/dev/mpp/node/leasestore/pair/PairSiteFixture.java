package dev.mpp.node.leasestore.pair;

import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pair.PairConfig;
import dev.mpp.core.pair.PairOutput;
import dev.mpp.core.pair.PairSnapshot;
import dev.mpp.core.pair.PairTiming;
import dev.mpp.core.pair.PeerProbeTarget;
import dev.mpp.core.reachability.CheckpointTiming;
import dev.mpp.node.wire.GrpcTransport;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * One site of a pair, with real sockets and storage. Records the lease store's callbacks under this
 * object's lock.
 */
public final class PairSiteFixture implements PairLeaseStore.PairListener, AutoCloseable {
  public static final ServiceName SERVICE = new ServiceName("mysql.eraser.com");
  public static final SiteId A = new SiteId("a");
  public static final SiteId B = new SiteId("b");
  static final LeaseTiming LEASE =
      new LeaseTiming(
          Duration.ofSeconds(4).toNanos(),
          Duration.ofMillis(500).toNanos(),
          Duration.ofSeconds(1).toNanos(),
          0.001,
          Duration.ofMillis(100).toNanos(),
          Duration.ofSeconds(2).toNanos());

  private static final long SECOND_NANOS = Duration.ofSeconds(1).toNanos();
  private static final CheckpointTiming CHECKPOINTS =
      new CheckpointTiming(SECOND_NANOS / 2, SECOND_NANOS, SECOND_NANOS);
  private static final AtomicLong INCARNATION_COUNTER = new AtomicLong();
  private static final PeerProbeTarget INDEPENDENT_PATH =
      new PeerProbeTarget(PeerProbeTarget.Kind.INDEPENDENT_PATH, Optional.empty(), "edge");

  public final PairLeaseStore leaseStore;
  public final SiteId site;
  private final String incarnation;
  private final AtomicLong sequence = new AtomicLong();
  private final List<String> applied = new ArrayList<>();
  private final List<PairOutput.SplitBrain> overlaps = new ArrayList<>();
  private final List<String> fatalErrors = new ArrayList<>();
  private LeaseStoreState state = LeaseStoreState.EMPTY;
  private PairSnapshot snapshot = new PairSnapshot(false, false, false, Map.of());

  /** Whether probes of the peer's independent path succeed. */
  public volatile boolean independentPathReachable = true;

  public PairSiteFixture(
      SiteId site, int port, List<InetSocketAddress> paths, Path storage, boolean bootstrap) {
    this(site, site.equals(A) ? B : A, newIncarnation(site), port, paths, storage, bootstrap);
  }

  private static String newIncarnation(SiteId site) {
    return site + "-" + INCARNATION_COUNTER.incrementAndGet();
  }

  /** Creates this process as it was when it started, as a snapshot with memory would restore it. */
  PairSiteFixture rolledBackToStart(int port, List<InetSocketAddress> paths, Path storage) {
    return new PairSiteFixture(
        site, site.equals(A) ? B : A, incarnation, port, paths, storage, true);
  }

  /** Creates a site without a peer. */
  static PairSiteFixture solo(Path storage, boolean bootstrap) {
    return new PairSiteFixture(A, A, newIncarnation(A), 0, List.of(), storage, bootstrap);
  }

  private PairSiteFixture(
      SiteId site,
      SiteId peer,
      String incarnation,
      int port,
      List<InetSocketAddress> paths,
      Path storage,
      boolean bootstrap) {
    this.site = site;
    this.incarnation = incarnation;
    leaseStore =
        new PairLeaseStore(
            new PairLeaseStore.Settings(
                "demo", new InetSocketAddress("127.0.0.1", port), paths, storage, bootstrap),
            new PairConfig(
                site,
                peer,
                incarnation,
                A,
                Set.of(SERVICE),
                Set.of(),
                site.equals(peer) ? List.of() : List.of(INDEPENDENT_PATH),
                PairTiming.of(LEASE, CHECKPOINTS, CHECKPOINTS)),
            GrpcTransport.plaintext(),
            System::nanoTime,
            this,
            fence ->
                Map.of(
                    INDEPENDENT_PATH,
                    independentPathReachable
                        ? PeerProbeTarget.Response.ANSWERED
                        : PeerProbeTarget.Response.SILENT),
            this::recordFatalError);
  }

  private synchronized void recordFatalError(String reason) {
    fatalErrors.add(reason);
  }

  @Override
  public synchronized void onApplied(
      LeaseCommand command,
      LeaseCommandResult outcome,
      LeaseStoreState after,
      long applyDelayNanos) {
    applied.add(command.getClass().getSimpleName() + " of " + command.origin().site());
    state = after;
  }

  @Override
  public synchronized void onRestored(LeaseStoreState loaded) {
    state = loaded;
  }

  @Override
  public synchronized void onSnapshot(PairSnapshot next) {
    snapshot = next;
  }

  @Override
  public synchronized void onOverlap(PairOutput.SplitBrain overlap) {
    overlaps.add(overlap);
  }

  public synchronized LeaseStoreState state() {
    return state;
  }

  public synchronized PairSnapshot snapshot() {
    return snapshot;
  }

  synchronized List<String> applied() {
    return List.copyOf(applied);
  }

  public synchronized List<PairOutput.SplitBrain> overlaps() {
    return List.copyOf(overlaps);
  }

  synchronized List<String> fatalErrors() {
    return List.copyOf(fatalErrors);
  }

  public Optional<SiteId> holder() {
    return state().entry(SERVICE).holder();
  }

  public CompletableFuture<LeaseCommandResult> propose(
      Function<CommandOrigin, LeaseCommand> command) {
    return leaseStore.propose(
        command.apply(new CommandOrigin(site, incarnation, sequence.incrementAndGet())));
  }

  public CompletableFuture<LeaseCommandResult> claim() {
    long epoch = state().entry(SERVICE).epoch();
    long renewal = state().entry(SERVICE).renewalCount();
    return propose(origin -> new LeaseCommand.Claim(origin, SERVICE, epoch, renewal));
  }

  public CompletableFuture<LeaseCommandResult> renew() {
    long epoch = state().entry(SERVICE).epoch();
    return propose(
        origin ->
            new LeaseCommand.Renew(origin, List.of(new LeaseCommand.HeldLease(SERVICE, epoch))));
  }

  @Override
  public void close() {
    leaseStore.close();
  }
}
