package dev.mpp.node.leasestore.ratis;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.leasestore.LeaseStoreConfig;
import dev.mpp.node.leasestore.LeaseStoreMember;
import dev.mpp.node.leasestore.LeaseStoreStartException;
import dev.mpp.node.leasestore.RaftMemberIds;
import dev.mpp.node.leasestore.RaftStorageDirectory;
import dev.mpp.node.leasestore.UnreadableLeaseDataException;
import dev.mpp.tls.HandshakeFailures;
import java.io.IOException;
import java.net.BindException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.io.CorruptedFileException;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.ChecksumException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.util.ExitUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lease store replicated with Apache Ratis. Voters have equal priority, and the second
 * instances of sites are non-voters.
 *
 * <pre>{@code
 * try (var store = new RatisLeaseStore(config, listener, reason -> exitProcess(reason))) {
 *   store.start();
 *   store.propose(new LeaseCommand.NoOp(origin));
 * }
 * }</pre>
 *
 * <p>{@link #propose}, {@link #preferLeadership} and {@link #health} are thread-safe and never
 * block. {@link #start} and {@link #close} block for a few seconds at most. Applied commands reach
 * the listener only on the replica's thread; the initial {@code onRestored} call happens before
 * them, during the start.
 */
public final class RatisLeaseStore implements LeaseStore {
  private static final Logger LOG = LoggerFactory.getLogger(RatisLeaseStore.class);
  private static final long APPLIED_INDEX_INTERVAL_NANOS = 2_000_000_000L;
  private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(2500);

  private final LeaseStoreConfig config;
  private final RaftServerSocket serverSocket;

  private final RaftAdmissionPolicy policy;
  private final Listener listener;
  private final Consumer<String> onFatal;
  private final AtomicBoolean closing = new AtomicBoolean();
  private final AtomicBoolean failed = new AtomicBoolean();
  private final AtomicBoolean leadershipRequestInFlight = new AtomicBoolean();
  private volatile long lastLeadershipRequestNanos = Long.MIN_VALUE;
  private volatile @Nullable LocalRaftMember running;
  private volatile String writeProblem = "";
  private volatile @Nullable Thread monitorThread;

  /** Returns the local member, or null before the start, after a rollback and while closing. */
  @Nullable LocalRaftMember runningMember() {
    LocalRaftMember raft = running;
    return raft == null || closing.get() || raft.rollbackDetector.isRolledBack() ? null : raft;
  }

  /**
   * @param onFatal called once with an operator message if the replica cannot continue: an
   *     unreadable entry, a failed log or a listener exception. It runs on a replica thread and so
   *     must not call {@link #close}. The process should fence and exit.
   */
  public RatisLeaseStore(LeaseStoreConfig config, Listener listener, Consumer<String> onFatal) {
    this.config = config;
    this.serverSocket = new RaftServerSocket(config.tls());
    this.policy = new RaftAdmissionPolicy(config);
    this.listener = listener;
    this.onFatal = onFatal;
  }

  /**
   * {@inheritDoc} Returns once the local replica runs, even if no leader is known yet.
   *
   * @throws LeaseStoreStartException with the remedy, if the storage is missing without bootstrap,
   *     damaged, foreign or in use, or the port is taken
   */
  @Override
  public void start() {
    if (running != null || closing.get()) {
      throw new IllegalStateException("started before");
    }
    disableRatisSystemExit();
    RaftGroup initialGroup = configuredGroup();
    RaftStorageDirectory storage =
        new RaftStorageDirectory(config, initialGroup.getGroupId().getUuid());
    boolean recover = storage.prepare();
    // A joining member starts with no peers, so it neither votes nor campaigns until a leader sends
    // the membership.
    RaftGroup group =
        storage.isReplacement() ? RaftGroup.valueOf(initialGroup.getGroupId()) : initialGroup;
    RaftProperties properties = RatisSettings.properties(config, storage);
    RollbackDetector rollbackDetector = new RollbackDetector(storage.memberId(), config);
    Parameters parameters =
        RatisSettings.parameters(
            config, storage.memberId(), serverSocket, policy, rollbackDetector);
    LeaseStateMachine.StorageOpenedCallback onStorageOpened =
        (raftStorage, log) -> {
          storage.verifyAndMarkInUse(log.lastIndex());
          log.discardTornEntry(raftStorage);
          rollbackDetector.onStorageOpened(raftStorage, log.lastIndex());
        };
    LeaseStateMachine replica =
        new LeaseStateMachine(listener, policy, onStorageOpened, this::fatal);
    RaftServer server = null;
    try {
      server =
          RaftServer.newBuilder()
              .setServerId(storage.memberId())
              .setGroup(group)
              .setOption(recover ? StartupOption.RECOVER : StartupOption.FORMAT)
              .setStateMachine(replica)
              .setProperties(properties)
              .setParameters(parameters)
              .build();
      server.start();

      RaftServer.Division division = server.getDivision(group.getGroupId());
      if (!division.getInfo().isAlive()) {
        throw new IOException("the replica stopped while it started");
      }
      rollbackDetector.attach(division);
      policy.attach(division);
      var rpc = new GrpcFactory(parameters).newRaftClientRpc(ClientId.randomId(), properties);
      rpc.addRaftPeers(group.getPeers());
      LocalRaftMember raft = new LocalRaftMember(division, rpc, rollbackDetector, config.timings());
      // A periodically sleeping platform thread costs one CPU wake-up per cycle; a virtual thread
      // costs three.
      monitorThread =
          Thread.ofPlatform().daemon().name("lease-store-watch").start(() -> runMonitor(raft));
      Thread.ofPlatform()
          .daemon()
          .name("lease-store-applied-index")
          .start(() -> saveProgressPeriodically(raft, storage));
      warnIfMembersDiffer(group, raft);
      running = raft;
    } catch (IOException | RuntimeException e) {
      closing.set(true);
      if (server != null) {
        closeQuietly(server);
      }
      serverSocket.close();
      throw toStartException(config, e);
    }
    LOG.info(
        "Lease store: {} runs on {} with {} node(s), storage {} {}",
        config.localMemberName(),
        config.localMember().endpoint(),
        policy.configuredMembers().size(),
        config.storageDirectory(),
        recover ? "recovered" : "new");
  }

  /** Converts a failure to open the storage into an exception that states the remedy. */
  static LeaseStoreStartException toStartException(LeaseStoreConfig config, Exception thrown) {
    for (Throwable cause : HandshakeFailures.causeChain(thrown)) {
      if (cause instanceof LeaseStoreStartException explained) {
        return explained;
      }
      if (cause instanceof UnreadableLeaseDataException.UnsupportedFormat) {
        return LeaseStoreStartException.writtenByNewerVersion(
            config.storageDirectory(), String.valueOf(cause.getMessage()));
      }
    }
    return new LeaseStoreStartException(explainStartFailure(config, thrown), thrown);
  }

  private static String explainStartFailure(LeaseStoreConfig config, Exception thrown) {
    List<Throwable> chain = HandshakeFailures.causeChain(thrown);
    String detail =
        chain.getLast().getClass().getSimpleName() + ": " + chain.getLast().getMessage();
    Predicate<Class<?>> hasCause = type -> chain.stream().anyMatch(type::isInstance);
    Predicate<String> mentions =
        text -> chain.stream().anyMatch(t -> String.valueOf(t.getMessage()).contains(text));
    if (hasCause.test(BindException.class) || mentions.test("Failed to bind to address")) {
      return "%s cannot listen on port %d of \"%s\" (%s). Stop the other process, or correct the node's address, port or bind address."
          .formatted(
              config.localMemberName(),
              config.localMember().port(),
              config.listenAddress(),
              detail);
    }
    if (hasCause.test(OverlappingFileLockException.class) || mentions.test("already locked")) {
      return ("the lease store directory %s is in use by another process (%s). Stop that"
              + " process; nodes must not share a directory.")
          .formatted(config.storageDirectory(), detail);
    }
    if (hasCause.test(ChecksumException.class)
        || hasCause.test(CorruptedFileException.class)
        || hasCause.test(UnreadableLeaseDataException.class)
        || Stream.of("Failed to initRaftLog", "MD5", "checksum", "not found in properties")
            .anyMatch(mentions)) {
      return ("the Raft log in %s is damaged (%s). This node must not vote with an"
              + " incomplete log. %s")
          .formatted(
              config.storageDirectory(), detail, RaftStorageDirectory.rejoinInstructions(config));
    }
    return "the lease store of %s did not start with storage %s: %s"
        .formatted(config.localMemberName(), config.storageDirectory(), detail);
  }

  static UUID groupId(LeaseStoreConfig config) {
    String name = "mpp-lease-store:" + config.deployment();
    return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
  }

  /** Returns the configured group with which a new Raft cluster is bootstrapped. */
  private RaftGroup configuredGroup() {
    List<RaftPeer> peers = new ArrayList<>();
    for (LeaseStoreMember member : policy.configuredMembers()) {
      RaftPeerRole role = member.isVoter() ? RaftPeerRole.FOLLOWER : RaftPeerRole.LISTENER;
      peers.add(
          peer(RaftMemberIds.initialId(member).toString(), member.endpoint())
              .setStartupRole(role)
              .build());
    }
    return RaftGroup.valueOf(RaftGroupId.valueOf(groupId(config)), peers);
  }

  private static RaftPeer.Builder peer(String id, String address) {
    return RaftPeer.newBuilder().setId(id).setAddress(address).setPriority(1);
  }

  /**
   * Keeps Ratis from exiting the JVM, which it does if its port is taken and, once ExitUtils is
   * loaded, on any thread's uncaught exception. Only the daemon decides to exit.
   */
  private static synchronized void disableRatisSystemExit() {
    Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
    ExitUtils.disableSystemExit();
    ExitUtils.setTerminateOnUncaughtException(false);
    Thread.setDefaultUncaughtExceptionHandler(before);
  }

  /**
   * Warns if the configured voters differ from those in the log, which take precedence, including
   * their addresses.
   */
  private static void warnIfMembersDiffer(RaftGroup configured, LocalRaftMember raft) {
    List<String> configuredVoters = addresses(peersWithRole(RaftPeerRole.FOLLOWER, configured));
    List<String> stored = addresses(raft.voters());
    if (!stored.isEmpty() && !stored.equals(configuredVoters)) {
      LOG.warn(
          "Lease store: the configured voting nodes {} differ from the committed voting nodes {},"
              + " which take precedence",
          configuredVoters,
          stored);
    }
  }

  /**
   * On the leader, makes the non-voters match the configuration. This cannot endanger committed
   * entries. Voters are never changed here.
   */
  private static void syncNonVoters(RaftGroup configured, LocalRaftMember raft) throws IOException {
    List<RaftPeer> nonVoters = peersWithRole(RaftPeerRole.LISTENER, configured);
    List<RaftPeer> agreed = raft.nonVoters();
    if (raft.info().isLeaderReady() && !addresses(nonVoters).equals(addresses(agreed))) {
      LOG.info(
          "Lease store: changing the non-voting nodes to {} (previously {})", nonVoters, agreed);
      raft.setNonVoters(agreed, nonVoters);
    }
  }

  private static List<RaftPeer> peersWithRole(RaftPeerRole role, RaftGroup group) {
    return group.getPeers().stream().filter(peer -> peer.getStartupRole() == role).toList();
  }

  /** Returns the members as sorted {@code id=address} strings. */
  private static List<String> addresses(List<RaftPeer> peers) {
    return peers.stream().map(peer -> peer.getId() + "=" + peer.getAddress()).sorted().toList();
  }

  /**
   * Runs until closed. Reports membership changes, gives up leadership if this member cannot
   * commit, refreshes connections, and stops the replica if its storage was rolled back.
   */
  private void runMonitor(LocalRaftMember raft) {
    Duration reconnectInterval = config.timings().electionMin();
    Duration tick = Duration.ofMillis(Math.min(250, reconnectInterval.toMillis()));
    long lastReconnectNanos = System.nanoTime();
    List<Member> voters = voters();
    RaftConfiguration known = null;
    while (!closing.get()) {
      try {
        Thread.sleep(tick);
      } catch (InterruptedException e) {
        return;
      }
      Optional<String> rollback = raft.rollbackDetector.rollbackEvidence();
      if (rollback.isPresent()) {
        // The process keeps running, so that its status can show the remedy.
        LOG.error("Lease store: {}", describeRollback(rollback.get()));
        raft.stop();
        closeQuietly(raft.server);
        return;
      }
      DivisionInfo info = raft.info();
      if (!info.isAlive() || raft.server.getLifeCycleState().isClosingOrClosed()) {
        fatal(
            "the Raft replica shut down: check whether this node was removed (run mpp"
                + " node list on another node), or see the log for the cause");
        return;
      }
      try {
        RaftConfiguration agreed = raft.division.getRaftConf();
        if (!agreed.equals(known) || voters.isEmpty()) {
          known = agreed;
          raft.rpc.addRaftPeers(agreed.getAllPeers());
          List<Member> currentVoters = voters();
          if (!voters.isEmpty() && !currentVoters.isEmpty() && !currentVoters.equals(voters)) {
            listener.onMembersChanged(voters, currentVoters, health().leader());
          }
          voters = currentVoters;
        }
        raft.rollbackDetector.endRestrictionIfRefilled();
        raft.rollbackDetector.probeMembersIfDue();
        raft.sampleDiskProgress();
        if (info.isLeader() && (raft.hasLostMajority() || raft.isUnableToCommit())) {
          LOG.warn(
              "Lease store: leader {} cannot commit and is stepping down",
              config.localMemberName());
          raft.transferLeadership(null);
        } else if (raft.isDiskStalled()) {
          // Another holder's lease would expire during the stall. Name a successor, because a
          // leader that just steps down is the first to campaign again.
          boolean anyVoterWillDo =
              raft.pendingDiskWriteTime().compareTo(config.timings().electionMax()) > 0;
          raft.votersAheadOfDisk()
              .filter(site -> anyVoterWillDo || policy.holdsAnyLease(site))
              .findFirst()
              .ifPresent(this::yieldLeadership);
        }
        if (System.nanoTime() - lastReconnectNanos >= reconnectInterval.toNanos()) {
          lastReconnectNanos = System.nanoTime();
          raft.reconnectUnresponsiveFollowers();
          raft.probeVoters();
          syncNonVoters(configuredGroup(), raft);
        }
      } catch (IOException | RuntimeException e) {
        LOG.debug("Lease store: the role changed meanwhile", e);
      }
    }
  }

  private Optional<String> rollbackEvidence() {
    return Optional.ofNullable(running).flatMap(raft -> raft.rollbackDetector.rollbackEvidence());
  }

  private String describeRollback(String evidence) {
    return ("the data directory of %s was rolled back, for example to a snapshot or backup (%s)."
            + " This node no longer votes. To replace it, %s")
        .formatted(
            config.localMemberName(),
            evidence,
            RaftStorageDirectory.replacementSteps(config, "rolled back"));
  }

  /**
   * Saves the applied index and the other voters' progress marks. Runs on its own thread because
   * the disk may hang. A failed write is reported in {@link #health}.
   */
  private void saveProgressPeriodically(LocalRaftMember raft, RaftStorageDirectory storage) {
    while (!closing.get()) {
      try {
        storage.recordAppliedIndex(raft.info().getLastAppliedIndex());
        raft.rollbackDetector.savePeerMarks();
        writeProblem = "";
      } catch (IOException e) {
        String reason = e instanceof FileSystemException f ? f.getReason() : e.getMessage();
        writeProblem = "cannot write its lease store (" + (reason == null ? e : reason) + ")";
      }
      LockSupport.parkNanos(APPLIED_INDEX_INTERVAL_NANOS);
    }
  }

  /** Logs the first fatal error and passes it to the handler, unless the store is closing. */
  private void fatal(String reason) {
    if (!closing.get() && failed.compareAndSet(false, true)) {
      LOG.error("Lease store: {}", reason);
      onFatal.accept(reason);
    }
  }

  /**
   * {@inheritDoc} Covers a rollback of the local storage, and configured voters that differ from
   * the actual ones.
   */
  @Override
  public List<NodeWarning> warnings() {
    LocalRaftMember raft = runningMember();
    if (raft == null) {
      return rollbackEvidence().stream()
          .map(
              evidence ->
                  new NodeWarning(
                      FaultCode.DATA_ROLLED_BACK,
                      config.localMemberName(),
                      describeRollback(evidence)))
          .toList();
    }
    List<NodeWarning> warnings = new ArrayList<>();
    Set<String> agreed = new TreeSet<>();
    voters().forEach(member -> agreed.add(member.site() + "=" + member.address()));
    Set<String> configured = new TreeSet<>();
    policy.configuredMembers().stream()
        .filter(LeaseStoreMember::isVoter)
        .forEach(member -> configured.add(member.site() + "=" + member.endpoint()));
    if (!agreed.isEmpty() && !agreed.equals(configured)) {
      warnings.add(
          new NodeWarning(
              FaultCode.VOTING_NODES_DIFFER,
              "mpp.yml lists the voting nodes %s, but the Raft cluster has %s (mpp node --help)"
                  .formatted(configured, agreed)));
    }
    return warnings;
  }

  @Override
  public List<Member> voters() {
    LocalRaftMember raft = running;
    return raft == null
        ? List.of()
        : raft.voters().stream()
            .map(
                peer ->
                    new Member(
                        RaftMemberIds.siteOf(peer.getId()),
                        peer.getId().toString(),
                        peer.getAddress()))
            .sorted(Comparator.comparing(Member::site))
            .toList();
  }

  @Override
  public Duration pendingDiskWriteTime() {
    LocalRaftMember raft = runningMember();
    return raft == null ? Duration.ZERO : raft.pendingDiskWriteTime();
  }

  @Override
  public String localMemberId() {
    LocalRaftMember raft = running;
    return raft == null ? "" : raft.server.getId().toString();
  }

  @Override
  public void setConfiguredMembers(List<LeaseStoreMember> members) {
    policy.setConfiguredMembers(members);
  }

  @Override
  public void changeVoters(List<Member> expectedVoters, List<Member> newVoters) throws IOException {
    LocalRaftMember raft = runningMember();
    if (raft == null) {
      throw new IllegalStateException("the lease store is not running");
    }
    if (!raft.info().isLeader() && !policy.mayLead(config.localMember().site().name())) {
      throw new IllegalStateException(
          ("only the Raft leader can add or remove nodes: send this command to a node of %s"
                  + " (mpp --node HOST:PORT node …)")
              .formatted(health().leader().isEmpty() ? "the leader's site" : health().leader()));
    }

    raft.changeVoters(peers(expectedVoters), peers(newVoters));
  }

  private static List<RaftPeer> peers(List<Member> members) {
    return members.stream().map(member -> peer(member.id(), member.address()).build()).toList();
  }

  /**
   * {@inheritDoc} Fails immediately if the store is not running. A command that every member would
   * reject is refused without being sent.
   */
  @Override
  public CompletableFuture<LeaseCommandResult> propose(LeaseCommand command) {
    LocalRaftMember raft = runningMember();
    if (raft == null) {
      return CompletableFuture.failedFuture(new IOException("the lease store is not running"));
    }
    Optional<String> limitViolation = policy.checkLimits(command);
    if (limitViolation.isPresent()) {
      LOG.warn("Lease store: not proposed: {}", limitViolation.get());
      return CompletableFuture.completedFuture(
          new LeaseCommandResult.Refused(limitViolation.get()));
    }
    return raft.propose(command);
  }

  /** {@inheritDoc} Sends at most one request per configured interval. Failures are only logged. */
  @Override
  public void preferLeadership() {
    LocalRaftMember raft = runningMember();
    long nowNanos = System.nanoTime();
    if (raft == null
        || !config.localMember().isVoter()
        || raft.info().isLeader()
        || raft.isDiskStalled()
        || (lastLeadershipRequestNanos != Long.MIN_VALUE
            && nowNanos - lastLeadershipRequestNanos
                < config.timings().leadershipRequestInterval().toNanos())
        || !leadershipRequestInFlight.compareAndSet(false, true)) {
      return;
    }
    lastLeadershipRequestNanos = nowNanos;

    Thread.ofVirtual().name("lease-store-leadership").start(() -> askForLeadership(raft));
  }

  private void askForLeadership(LocalRaftMember raft) {
    try {
      RaftPeerId leader = raft.info().getLeaderId();
      if (leader != null) {
        raft.requestLeadership(leader);
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("Lease store: the leadership was not handed over", e);
    } finally {
      leadershipRequestInFlight.set(false);
    }
  }

  /** {@inheritDoc} Does nothing unless this member is the leader. */
  @Override
  public void yieldLeadership(SiteId target) {
    LocalRaftMember raft = runningMember();
    if (raft == null || !raft.info().isLeader()) {
      return;
    }
    try {

      for (RaftPeer voter : raft.voters()) {
        if (RaftMemberIds.siteOf(voter.getId()).equals(target)) {
          policy.inviteToLead(target);
          raft.transferLeadership(voter.getId());
          return;
        }
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("Lease store: the leadership was not handed over", e);
    }
  }

  @Override
  public LeaseStoreHealth health() {
    LocalRaftMember raft = runningMember();
    if (rollbackEvidence().isPresent()) {
      return new LeaseStoreHealth(
          "", "ROLLED_BACK", 0, 0, "", LeaseStoreHealth.Participation.RAFT_ROLLED_BACK);
    }
    if (raft == null) {
      return new LeaseStoreHealth(
          "", "CLOSED", 0, 0, "", LeaseStoreHealth.Participation.RAFT_VOTER);
    }
    DivisionInfo info = raft.info();
    RaftPeerId leader = info.getLeaderId();
    return new LeaseStoreHealth(
        leader == null ? "" : RaftMemberIds.siteOf(leader).name(),
        info.isAlive() ? info.getCurrentRole().name() : "CLOSED",
        info.getCurrentTerm(),
        info.getLastAppliedIndex(),
        raft.pendingDiskWriteTime().toSeconds() >= DISK_STALL_SECONDS
            ? "has a stalled disk"
            : writeProblem,
        info.isAlive() && info.isListener()
            ? LeaseStoreHealth.Participation.RAFT_LISTENER
            : LeaseStoreHealth.Participation.RAFT_VOTER);
  }

  /**
   * {@inheritDoc} Takes a snapshot first, so that the next start need not replay the log. Returns
   * within 3 s. Connections to unresponsive peers finish closing in the background.
   */
  @Override
  public void close() {

    LocalRaftMember raft = closing.getAndSet(true) ? null : running;
    if (raft == null) {
      return;
    }
    Optional.ofNullable(monitorThread).ifPresent(Thread::interrupt);
    raft.stop();
    Runnable closeAll =
        () ->
            closeQuietly(raft.rollbackDetector::savePeerMarks, raft.server, raft.rpc, serverSocket);
    try {
      if (!Thread.ofPlatform()
          .daemon()
          .name("lease-store-close")
          .start(closeAll)
          .join(CLOSE_TIMEOUT)) {
        LOG.info("Lease store: still closing connections in the background");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void closeQuietly(AutoCloseable... resources) {
    for (AutoCloseable resource : resources) {
      try {
        resource.close();
      } catch (Exception e) {
        LOG.debug("Lease store: closing failed", e);
      }
    }
  }
}
