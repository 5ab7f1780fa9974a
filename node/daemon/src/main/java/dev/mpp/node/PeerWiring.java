package dev.mpp.node;

import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.pair.PairConfig;
import dev.mpp.core.pair.PairOutput;
import dev.mpp.core.pair.PairSnapshot;
import dev.mpp.core.pair.PeerProbeTarget;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.history.ChangeHistoryKeeper;
import dev.mpp.node.inspection.ServerProfileRegistry;
import dev.mpp.node.instance.InstanceGroup;
import dev.mpp.node.instance.InstanceGroupConfig;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.leasestore.LeaseStoreConfig;
import dev.mpp.node.leasestore.LeaseStoreMember;
import dev.mpp.node.leasestore.PairStorage;
import dev.mpp.node.leasestore.pair.PairLeaseStore;
import dev.mpp.node.leasestore.ratis.RaftStorageVerifier;
import dev.mpp.node.leasestore.ratis.RatisLeaseStore;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.monitor.PeerConfigTracker;
import dev.mpp.node.notify.Notifier;
import dev.mpp.node.operator.RaftMembershipManager;
import dev.mpp.node.peers.PeerExchange;
import dev.mpp.node.peers.PeerExchangeConfig;
import dev.mpp.node.upgrade.FeatureGate;
import dev.mpp.node.wire.DeliveryState;
import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.proto.v1.ChangeHistory;
import dev.mpp.tls.MutualTls;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Creates the components that communicate with other nodes, and converts their callbacks to site
 * events.
 *
 * @param config the startup configuration
 * @param listenAddress where this node accepts connections from other sites
 * @param startMode how to treat an empty data directory
 * @param onFatalError called if the lease store cannot continue
 */
record PeerWiring(
    MppConfig config,
    String listenAddress,
    RunningNode node,
    String incarnation,
    Optional<MutualTls> tls,
    PeerConfigTracker versions,
    NodeProcess.StartMode startMode,
    Consumer<String> onFatalError) {

  /** Creates the lease store for three or more sites. */
  LeaseStore createRaftLeaseStore() {
    LeaseStoreConfig storeConfig = raftConfig(config, listenAddress, startMode, tls, node::config);
    return new RatisLeaseStore(storeConfig, new LeaseStoreEventAdapter(node), onFatalError);
  }

  /**
   * Throws a {@code LeaseStoreStartException} if the lease store could not use its existing data.
   * Changes nothing.
   */
  static void verifyLeaseStore(MppConfig config) {
    if (config.mode() == MppConfig.Mode.QUORUM) {
      RaftStorageVerifier.verify(
          raftConfig(
              config,
              config.localSite().address(),
              NodeProcess.StartMode.EXISTING_MEMBER,
              Optional.empty(),
              () -> config));
    } else {
      String peer = config.peers().isEmpty() ? "" : config.peers().getFirst().id().name();
      new PairStorage(
              DataDirectory.leaseStore(config.dataDir()), config.deployment(), config.site(), peer)
          .verify();
    }
  }

  private static LeaseStoreConfig raftConfig(
      MppConfig config,
      String listenAddress,
      NodeProcess.StartMode startMode,
      Optional<MutualTls> tls,
      Supplier<MppConfig> currentConfig) {
    LeaseStoreConfig.Timings defaults = LeaseStoreConfig.Timings.DEFAULT;
    return new LeaseStoreConfig(
        config.deployment(),
        raftMembers(config.site(config.site())).get(config.isVoter() ? 0 : 1),
        listenAddress,
        allRaftMembers(config),
        DataDirectory.leaseStore(config.dataDir()),
        startMode == NodeProcess.StartMode.BOOTSTRAP,
        startMode == NodeProcess.StartMode.JOIN,
        new LeaseStoreConfig.Timings(
            config.election().min(),
            config.election().max(),
            defaults.proposeTimeout(),
            defaults.leadershipRequestInterval(),
            config.lease().duration()),
        2000,
        tls,
        () ->
            currentConfig.get().services().stream()
                .collect(Collectors.toMap(ServiceConfig::name, ServiceConfig::siteIds)));
  }

  /** Applies the sites of a reloaded configuration. The Raft voters do not change. */
  static void updatePeers(MppConfig next, LeaseStore leaseStore, PeerExchange exchange) {
    leaseStore.setConfiguredMembers(allRaftMembers(next));
    exchange.setPeers(allPeerProcesses(next));
  }

  private static List<LeaseStoreMember> allRaftMembers(MppConfig config) {
    return config.sites().stream().flatMap(site -> raftMembers(site).stream()).toList();
  }

  private static List<PeerExchangeConfig.Peer> allPeerProcesses(MppConfig config) {
    return config.peers().stream().flatMap(PeerWiring::peerProcesses).toList();
  }

  /**
   * Returns the names of all nodes except this one: the configured nodes, and the voters that
   * {@code mpp.yml} no longer lists.
   */
  static SortedSet<String> otherNodeNames(MppConfig config, List<LeaseStore.Member> voters) {
    SortedSet<String> names = new TreeSet<>();
    allPeerProcesses(config).forEach(peer -> names.add(peer.name()));
    config.peerInstance().ifPresent(other -> names.add(localInstanceName(config, other)));
    voters.stream()
        .map(LeaseStore.Member::site)
        .filter(site -> config.sites().stream().map(SiteConfig::id).noneMatch(site::equals))
        .forEach(site -> names.add(site.name()));
    return names;
  }

  private static String localInstanceName(MppConfig config, SiteConfig.Instance instance) {
    return PeerExchangeConfig.Peer.name(config.site().name(), instance.name());
  }

  /** Returns the site's voter, followed by its non-voting member if the site has two instances. */
  private static List<LeaseStoreMember> raftMembers(SiteConfig s) {
    LeaseStoreMember voter = new LeaseStoreMember(s.id(), s.address(), s.ports().leaseStore());
    if (s.instances().isEmpty()) {
      return List.of(voter);
    }
    SiteConfig.Instance i = s.instances().getLast();
    return List.of(
        voter, new LeaseStoreMember(s.id(), i.name(), i.address(), s.ports().leaseStore()));
  }

  /**
   * Creates the lease store for one or two sites.
   *
   * @param targets the other site's addresses
   * @param peerProbe probes those addresses when the other node is unreachable
   */
  LeaseStore createPairLeaseStore(
      GrpcTransport transport, List<PeerProbeTarget> targets, PairLeaseStore.PeerProber peerProbe) {
    PairLeaseStore.Settings settings =
        new PairLeaseStore.Settings(
            config.deployment(),
            new InetSocketAddress(listenAddress, config.localSite().ports().leaseStore()),
            config.peers().stream()
                .flatMap(p -> socketAddresses(p, p.ports().leaseStore()).stream())
                .toList(),
            DataDirectory.leaseStore(config.dataDir()),
            startMode == NodeProcess.StartMode.BOOTSTRAP);
    PairConfig pair = ServiceWiring.pairConfig(config, incarnation, targets);
    return new PairLeaseStore(
        settings,
        pair,
        transport,
        node::nanos,
        new LeaseStoreEventAdapter(node),
        peerProbe,
        onFatalError);
  }

  RaftMembershipManager createMembershipManager(LeaseStore leaseStore) {
    Supplier<Map<SiteId, String>> addresses =
        () ->
            node.config().sites().stream()
                .collect(
                    Collectors.toMap(
                        SiteConfig::id, site -> raftMembers(site).getFirst().endpoint()));
    return new RaftMembershipManager(
        config.site(), leaseStore, versions, addresses, node::requireSnapshot, node::journal);
  }

  /** Creates the connection to this site's other instance. */
  InstanceGroup createInstanceGroup(SiteConfig.Instance peerInstance, FeatureGate gate) {
    int port = config.localSite().ports().instance();
    InstanceGroup group =
        new InstanceGroup(
            new InstanceGroupConfig(
                config.deployment(),
                config.site(),
                config.instance().orElseThrow(),
                InetSocketAddress.createUnresolved(config.localSite().address(), port),
                InetSocketAddress.createUnresolved(peerInstance.address(), port)),
            tls,
            node::post);
    String name = localInstanceName(config, peerInstance);
    group.connectFeatureGate(
        gate::activeLevel,
        level ->
            level.ifPresentOrElse(
                supported -> gate.onAnnounced(name, supported, FeatureLevel.V0_1.number()),
                () -> gate.onDisconnected(name)));
    return group;
  }

  /** Creates the exchange of site views with the other sites. */
  PeerExchange createPeerExchange(
      GrpcTransport transport,
      LeaseStore leaseStore,
      FeatureGate gate,
      ServerProfileRegistry serverProfiles,
      Notifier notifier,
      ChangeHistoryKeeper changes) {
    PeerExchangeConfig exchange =
        new PeerExchangeConfig(
            config.site(),
            config.instance().orElse(""),
            incarnation,
            config.deployment(),
            () -> node.settings().shared(),
            () ->
                new PeerExchangeConfig.Announcement(
                    leaseStore.localMemberId(), FeatureLevel.CURRENT.number(), gate.activeLevel()),
            new InetSocketAddress(listenAddress, config.localSite().ports().exchange()),
            allPeerProcesses(config));
    PeerEventAdapter events =
        new PeerEventAdapter(node, leaseStore, gate, versions, serverProfiles, notifier, changes);
    return new PeerExchange(exchange, transport, node::nanos, events);
  }

  private static Stream<PeerExchangeConfig.Peer> peerProcesses(SiteConfig p) {
    int port = p.ports().exchange();
    return p.instances().isEmpty()
        ? Stream.of(new PeerExchangeConfig.Peer(p.id(), socketAddresses(p, port)))
        : p.instances().stream()
            .map(
                i ->
                    new PeerExchangeConfig.Peer(
                        p.id(), i.name(), socketAddresses(p.withInstanceAddress(i), port)));
  }

  private static List<InetSocketAddress> socketAddresses(SiteConfig site, int port) {
    return site.allAddresses().stream()
        .map(a -> InetSocketAddress.createUnresolved(a, port))
        .toList();
  }

  private record LeaseStoreEventAdapter(RunningNode node) implements PairLeaseStore.PairListener {
    /** Journals the change at every site, so that no membership change goes unrecorded. */
    @Override
    public void onMembersChanged(
        List<LeaseStore.Member> before, List<LeaseStore.Member> after, String leader) {
      String text =
          "the voting nodes changed; the leader is " + (leader.isEmpty() ? "unknown" : leader);
      node.journal(
          AppendJournalBuilder.builder()
              .service("")
              .type(JournalKind.MEMBER)
              .subject("lease-store")
              .epoch(0)
              .message(text)
              .from(ids(before))
              .to(ids(after))
              .build());
    }

    /** Returns the members' IDs, separated by commas. */
    private static String ids(List<LeaseStore.Member> members) {
      return members.stream().map(LeaseStore.Member::id).collect(Collectors.joining(", "));
    }

    @Override
    public void onApplied(
        LeaseCommand command, LeaseCommandResult outcome, LeaseStoreState after, long waited) {
      node.post(new SiteEvent.LeaseCommandApplied(command, outcome, after, waited));
    }

    @Override
    public void onRestored(LeaseStoreState state) {
      node.post(new SiteEvent.LeaseStoreRestored(state));
    }

    @Override
    public void onSnapshot(PairSnapshot snapshot) {
      node.post(new SiteEvent.PairChanged(snapshot));
    }

    @Override
    public void onOverlap(PairOutput.SplitBrain o) {
      Instant now = node.time().instant().truncatedTo(ChronoUnit.MILLIS);
      long fromAgoMillis = o.startedAgoNanos() / 1_000_000;
      long untilAgoMillis = o.endedAgoNanos() / 1_000_000;
      String when =
          o.startedAgoNanos() == PairOutput.SplitBrain.UNKNOWN
              ? "while they were disconnected, before " + now
              : "from %s to %s, %d ms"
                  .formatted(
                      now.minusMillis(fromAgoMillis),
                      now.minusMillis(untilAgoMillis),
                      fromAgoMillis - untilAgoMillis);
      String forced = o.forcedTakeover().map(f -> f.requestedBy() + ": " + f.reason()).orElse("");
      node.post(
          new SiteEvent.SplitBrainDetected(o.service(), o.ownEpoch(), o.peerEpoch(), when, forced));
    }
  }

  private record PeerEventAdapter(
      RunningNode node,
      LeaseStore leaseStore,
      FeatureGate gate,
      PeerConfigTracker versions,
      ServerProfileRegistry serverProfiles,
      Notifier notifier,
      ChangeHistoryKeeper changes)
      implements PeerExchange.Listener {
    @Override
    public void onChangesReceived(SiteId peer, ChangeHistory history) {
      changes.onPeerHistory(peer, history);
    }

    @Override
    public void onDeliveriesReceived(SiteId peer, DeliveryState deliveries) {
      notifier.onPeerDeliveries(peer, deliveries);
    }

    @Override
    public void onTraitsReceived(SiteId peer, ServerProfile profile) {
      serverProfiles.put(peer, profile);
    }

    @Override
    public void onHello(
        PeerExchangeConfig.Peer peer,
        String configHash,
        PeerExchangeConfig.Announcement announced) {
      gate.onAnnounced(
          peer.name(), announced.supportedFeatureLevel(), announced.activeFeatureLevel());
      versions.onHello(peer.site(), peer.name(), configHash, announced.memberId());
    }

    @Override
    public void onDisconnected(PeerExchangeConfig.Peer peer) {
      gate.onDisconnected(peer.name());
    }

    @Override
    public void onViewReceived(SiteView view) {
      leaseStore.recordPeerContact();
      versions.onConfigHash(
          PeerExchangeConfig.Peer.name(view.site().name(), view.instance()), view.configHash());
      node.post(new SiteEvent.PeerViewReceived(view));
    }

    @Override
    public void onLinkChanged(SiteId peer, boolean up, long rttMicros) {
      node.post(new SiteEvent.PeerLinkChanged(peer, up, rttMicros));
    }

    @Override
    public void onHandshakeFailureChanged(SiteId peer, Optional<Problem> failure) {
      node.post(new SiteEvent.PeerHandshakeChanged(peer, failure));
    }

    @Override
    public void onRejectedAsUnknown(SiteId peer, boolean writes) {
      node.post(new SiteEvent.RejectedByPeer(peer, writes));
    }
  }
}
