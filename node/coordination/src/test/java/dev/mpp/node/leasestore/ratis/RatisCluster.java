package dev.mpp.node.leasestore.ratis;

import static dev.mpp.Records.with;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.FreePorts;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.leasestore.LeaseStoreConfig;
import dev.mpp.node.leasestore.LeaseStoreMember;
import dev.mpp.proto.v1.ProgressMark;
import dev.mpp.proto.v1.RaftPosition;
import dev.mpp.proto.v1.StorageHistoryFile;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.MutualTls;
import dev.mpp.tls.RecordingRejectionListener;
import dev.mpp.tls.TestCertificates;
import dev.mpp.tls.TlsFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeer;
import org.awaitility.Awaitility;
import org.slf4j.LoggerFactory;

/**
 * Runs the members of one Raft lease store in this JVM, each on its own loopback address. Start and
 * stop members only from the test thread.
 */
public final class RatisCluster implements AutoCloseable {
  public static final ServiceName SERVICE = new ServiceName("mysql.eraser.com");

  /** Sees every command that any member applies, on that member's updater thread. */
  interface ApplyObserver {
    void onApplied(RatisLeaseStore member, LeaseCommand command, LeaseStoreState after);
  }

  /** One incarnation of a member. Records the replica's callbacks under this object's lock. */
  public static final class RunningMember implements LeaseStore.Listener {
    public final RatisLeaseStore leaseStore;
    private final List<String> applied = new ArrayList<>();
    private final List<LeaseStoreState> restored = new ArrayList<>();
    private final List<String> fatalErrors = new ArrayList<>();
    private LeaseStoreState state = LeaseStoreState.EMPTY;
    private long lastApplyDelayNanos;

    private final ApplyObserver observer;

    public RunningMember(LeaseStoreConfig config) {
      this(config, (_, _, _) -> {});
    }

    private RunningMember(LeaseStoreConfig config, ApplyObserver observer) {
      this.observer = observer;
      leaseStore = new RatisLeaseStore(config, this, this::recordFatalError);
    }

    private final List<String> membershipChanges = new ArrayList<>();

    @Override
    public synchronized void onMembersChanged(
        List<LeaseStore.Member> before, List<LeaseStore.Member> after, String leader) {
      membershipChanges.add(before.size() + " to " + after.size());
    }

    synchronized List<String> membershipChanges() {
      return List.copyOf(membershipChanges);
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
      if (restored.isEmpty()) {
        throw new AssertionError("applied before restored");
      }
      observer.onApplied(leaseStore, command, after);
      lastApplyDelayNanos = applyDelayNanos;
      applied.add(command + " -> " + outcome);
      state = after;
    }

    @Override
    public synchronized void onRestored(LeaseStoreState loaded) {
      restored.add(loaded);
      applied.clear();
      state = loaded;
    }

    public synchronized List<String> applied() {
      return List.copyOf(applied);
    }

    public synchronized List<LeaseStoreState> restored() {
      return List.copyOf(restored);
    }

    public synchronized List<String> fatalErrors() {
      return List.copyOf(fatalErrors);
    }

    /** Nanoseconds between the arrival of the last entry and its application. */
    synchronized long lastApplyDelayNanos() {
      return lastApplyDelayNanos;
    }

    public synchronized LeaseStoreState state() {
      return state;
    }
  }

  private final Path directory;
  private final List<LeaseStoreMember> members = new ArrayList<>();
  private final Map<SiteId, RunningMember> runningMembers = new TreeMap<>();
  private final AtomicLong sequence = new AtomicLong();
  private final long snapshotEvery;

  volatile ApplyObserver applyObserver = (_, _, _) -> {};

  /** How long a renewal blocks claims by other sites. */
  public Duration leaseDuration = Duration.ZERO;

  public Duration proposeTimeout = LeaseStoreConfig.Timings.DEFAULT.proposeTimeout();

  Duration electionMax = LeaseStoreConfig.Timings.DEFAULT.electionMax();

  /** The sites that have a pool for each service, as configured on all members. */
  public Map<ServiceName, Set<SiteId>> pools = Map.of();

  /** TLS settings by site. Sites without an entry use plaintext. */
  public final Map<SiteId, MutualTls> tls = new TreeMap<>();

  public RatisCluster(Path directory, int size, long snapshotEvery) {
    ((Logger) LoggerFactory.getLogger("org.apache.ratis")).setLevel(Level.ERROR);
    ((Logger) LoggerFactory.getLogger("io.netty")).setLevel(Level.WARN);
    this.directory = directory;
    this.snapshotEvery = snapshotEvery;
    for (int i = 0; i < size; i++) {
      addSite();
    }
  }

  public List<SiteId> sites() {
    return members.stream().map(LeaseStoreMember::site).toList();
  }

  public LeaseStoreConfig config(SiteId site, boolean bootstrap) {
    return config(site, bootstrap, false);
  }

  private LeaseStoreConfig config(SiteId site, boolean bootstrap, boolean join) {
    LeaseStoreMember localMember = members.get(sites().indexOf(site));
    var timings =
        with(
            LeaseStoreConfig.Timings.DEFAULT,
            "electionMax",
            electionMax,
            "proposeTimeout",
            proposeTimeout,
            "leaseDuration",
            leaseDuration);
    return new LeaseStoreConfig(
        "test",
        localMember,
        localMember.address(),
        members,
        storage(site),
        bootstrap,
        join,
        timings,
        snapshotEvery,
        Optional.ofNullable(tls.get(site)),
        () -> pools);
  }

  public RunningMember start(SiteId site, boolean bootstrap) {
    return start(site, config(site, bootstrap));
  }

  /** Starts a member with empty storage that waits for the others to add it. */
  RunningMember join(SiteId site) {
    return start(site, config(site, false, true));
  }

  /** Defines another site without adding it to the voters of a running cluster. */
  SiteId addSite() {
    return addSite("127.0." + (members.size() + 1) + ".1");
  }

  SiteId addSite(String address) {
    SiteId site = new SiteId("site" + (members.size() + 1));
    members.add(new LeaseStoreMember(site, address, FreePorts.next(address)));
    return site;
  }

  Path storage(SiteId site) {
    return directory.resolve(site.name());
  }

  LeaseStore.Member asMember(SiteId site) {
    return new LeaseStore.Member(
        site,
        member(site).leaseStore.localMemberId(),
        config(site, false).localMember().endpoint());
  }

  private RunningMember start(SiteId site, LeaseStoreConfig config) {
    RunningMember member =
        new RunningMember(
            config, (at, command, after) -> applyObserver.onApplied(at, command, after));
    member.leaseStore.start();
    runningMembers.put(site, member);
    return member;
  }

  public RatisCluster startAll(boolean bootstrap) {
    sites().forEach(s -> start(s, bootstrap));
    return this;
  }

  public void stop(SiteId site) {
    RunningMember member = runningMembers.remove(site);
    if (member != null) {
      member.leaseStore.close();
    }
  }

  /** Stops the member without a final snapshot, so that it replays its log as after a crash. */
  void stopWithoutSnapshot(SiteId site) {
    try {
      Object division = member(site).leaseStore.runningMember().division;
      Object state = field(division, "state").get(division);
      Object updater = ((Supplier<?>) field(state, "stateMachineUpdater").get(state)).get();
      field(updater, "triggerSnapshotWhenStopEnabled").set(updater, false);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("adapt this method to the new version of Ratis", e);
    }
    stop(site);
  }

  /** Copies the storage of a stopped member, and returns the copy. */
  Path backUp(SiteId site) {
    Path backup = directory.resolve("backup-" + sequence.incrementAndGet());
    try (Stream<Path> tree = Files.walk(storage(site))) {
      for (Path path : tree.toList()) {
        Files.copy(path, backup.resolve(storage(site).relativize(path)));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return backup;
  }

  /** Stops the member if it is running, and replaces its storage with a backup. */
  void stopAndRestore(SiteId site, Path backup) throws IOException {
    stop(site);
    Files.move(storage(site), directory.resolve("replaced-" + sequence.incrementAndGet()));
    Files.move(backup, storage(site));
  }

  boolean isRolledBack(SiteId site) {
    return member(site).leaseStore.health().participation()
        == LeaseStoreHealth.Participation.RAFT_ROLLED_BACK;
  }

  /**
   * Returns the mark that a member in its first run would issue after a million more entries. A
   * second history with the same key and run ID stands in for the process's later memory.
   */
  ProgressMark markFromFuture(SiteId site) throws IOException {
    var division = member(site).leaseStore.runningMember().division;
    Path file = division.getRaftStorage().getStorageDir().getRoot().toPath();
    var stored =
        StorageHistoryFile.parseFrom(Files.readAllBytes(file.resolve(StorageHistory.FILE)));
    RandomGenerator sameRandomness =
        new RandomGenerator() {
          @Override
          public long nextLong() {
            return stored.getRuns(0).getId();
          }

          @Override
          public void nextBytes(byte[] key) {
            stored.getKey().copyTo(key, 0);
          }
        };
    StorageHistory future =
        StorageHistory.startRun(
            Files.createTempDirectory(directory, "future"),
            site.name(),
            stored.getRuns(0).getStart(),
            sameRandomness);
    long term = division.getInfo().getCurrentTerm();
    future.advance(RaftPosition.newBuilder().setTerm(term).setLogLength(1_000_000).build());
    return future.latestMark();
  }

  /** Returns the length of a log segment without the zeros that Ratis preallocates. */
  static int lengthWithoutPadding(byte[] segment) {
    int length = segment.length;
    while (segment[length - 1] == 0) {
      length--;
    }
    return length;
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  public RunningMember member(SiteId site) {
    RunningMember member = runningMembers.get(site);
    if (member == null) {
      throw new IllegalStateException(site + " is down");
    }
    return member;
  }

  public List<SiteId> runningSites() {
    return List.copyOf(runningMembers.keySet());
  }

  /** Returns one line for each running member, with the state that decides an election. */
  String describeMembers() {
    StringBuilder lines = new StringBuilder();
    runningMembers.forEach(
        (site, member) -> {
          LocalRaftMember raft = member.leaseStore.runningMember();
          lines.append(site).append(": ").append(member.leaseStore.health());
          if (raft != null) {
            lines.append(
                ", last entry %s, committed %d, voters %s, may vote: %s"
                    .formatted(
                        raft.division.getRaftLog().getLastEntryTermIndex(),
                        raft.division.getRaftLog().getLastCommittedIndex(),
                        raft.voters().stream().map(RaftPeer::getId).toList(),
                        raft.rollbackDetector.canParticipate()));
          }
          lines.append('\n');
        });
    return lines.toString();
  }

  public CommandOrigin origin(SiteId site) {
    return new CommandOrigin(site, "run-1", sequence.incrementAndGet());
  }

  /** Waits for a running member that reports itself as leader, and returns its site. */
  public SiteId leader() {
    Awaitility.await("a leader")
        .atMost(Duration.ofSeconds(10))
        .until(
            () ->
                runningMembers.values().stream()
                    .anyMatch(r -> r.leaseStore.health().role().equals("LEADER")));
    return runningMembers.entrySet().stream()
        .filter(e -> e.getValue().leaseStore.health().role().equals("LEADER"))
        .findFirst()
        .orElseThrow()
        .getKey();
  }

  public SiteId follower() {
    SiteId leader = leader();
    return runningSites().stream().filter(s -> !s.equals(leader)).findFirst().orElseThrow();
  }

  /**
   * Retries the proposal until it is applied. Retrying is safe because commands are
   * compare-and-set.
   */
  public LeaseCommandResult commit(SiteId from, LeaseCommand command, Duration timeout) {
    return Awaitility.await("the command is committed")
        .atMost(timeout)
        .ignoreExceptionsMatching(
            e -> e instanceof ExecutionException || e instanceof TimeoutException)
        .until(
            () -> member(from).leaseStore.propose(command).get(10, TimeUnit.SECONDS),
            Objects::nonNull);
  }

  /** Proposes a no-op once, without waiting for the result. */
  public CompletableFuture<LeaseCommandResult> proposeNoOp(SiteId from) {
    return member(from).leaseStore.propose(new LeaseCommand.NoOp(origin(from)));
  }

  /** Commits the service's first claim. */
  public LeaseCommandResult claim(SiteId from) {
    return commit(
        from, new LeaseCommand.Claim(origin(from), SERVICE, 0, 0), Duration.ofSeconds(10));
  }

  /** Issues a certificate to every member and returns the files. */
  public Map<SiteId, TlsFiles> enableTls(
      TestCertificates ca, RecordingRejectionListener rejections) {
    Map<SiteId, TlsFiles> files = new TreeMap<>();
    for (SiteId site : sites()) {
      files.put(site, ca.issueSite(site.name()));
      CertificateIdentity identity = CertificateIdentity.site(ca.deployment(), site.name());
      tls.put(site, new MutualTls(TestCertificates.open(files.get(site), identity), rejections));
    }
    return files;
  }

  public LeaseCommandResult commitNoOp(SiteId from) {
    return commit(from, new LeaseCommand.NoOp(origin(from)), Duration.ofSeconds(10));
  }

  /** Waits until all running replicas have the same applied index and state. */
  public void awaitConvergence() {
    awaitConvergence(Duration.ofSeconds(10));
  }

  void awaitConvergence(Duration timeout) {
    Awaitility.await("equal replicas")
        .atMost(timeout)
        .until(
            () ->
                allAgreeOn(r -> r.leaseStore.health().appliedIndex())
                    && allAgreeOn(RunningMember::state));
  }

  private boolean allAgreeOn(Function<RunningMember, ?> property) {
    return runningMembers.values().stream().map(property).distinct().count() == 1;
  }

  @Override
  public void close() {
    List.copyOf(runningMembers.values()).forEach(r -> r.leaseStore.close());
    runningMembers.clear();
  }

  /**
   * Returns a plaintext configuration with default timings and a snapshot every 2000 commands,
   * bound to the member's own address.
   *
   * @param self the site of the local voter
   */
  public static LeaseStoreConfig config(
      String deployment,
      SiteId self,
      List<LeaseStoreMember> members,
      Path storage,
      boolean bootstrap) {
    LeaseStoreMember localMember =
        members.stream()
            .filter(m -> m.isVoter() && m.site().equals(self))
            .findFirst()
            .orElseThrow(
                () -> new IllegalArgumentException(self + " is not one of the members " + members));
    return new LeaseStoreConfig(
        deployment,
        localMember,
        localMember.address(),
        members,
        storage,
        bootstrap,
        false,
        LeaseStoreConfig.Timings.DEFAULT,
        2000,
        Optional.empty(),
        Map::of);
  }
}
