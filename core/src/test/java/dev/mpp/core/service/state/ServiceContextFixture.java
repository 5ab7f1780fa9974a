package dev.mpp.core.service.state;

import static dev.mpp.core.fixture.ControllerFixture.A;
import static dev.mpp.core.fixture.ControllerFixture.B;
import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.REMOTE_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static dev.mpp.core.fixture.ControllerFixture.THIRD_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.TIMING;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PoolViewBuilder;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.pool.PoolMessage;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * A {@link ServiceContext} without a controller, for testing single components. The local site A
 * has three servers and site B has one, under {@code rpo: zero}.
 */
public abstract class ServiceContextFixture {
  protected static final long SECOND = 1_000_000_000L;

  protected final ServiceContext context = createContext();
  protected long nowNanos = SECOND;

  private final PeerState peer = new PeerState(B);
  private long viewSequence;

  private static ServiceContext createContext() {
    var service =
        ControllerFixture.service(
            _ -> {}, ControllerFixture.pool(FIRST_SERVER, SECOND_SERVER, THIRD_SERVER));
    var members =
        Map.of(
            A,
            new SiteSettings.Member(false, 100),
            B,
            new SiteSettings.Member(false, 50),
            ControllerFixture.W,
            new SiteSettings.Member(true, 0));
    var settings =
        new SiteSettings(
            A,
            "a1",
            false,
            "test",
            "",
            TIMING,
            members,
            List.of(service),
            List.of(),
            Optional.empty(),
            Set.of());
    var lease = new LeaseClock(SERVICE, A, "a1", TIMING);
    lease.markCaughtUp(0, 0);
    return ServiceContext.create(
        settings,
        service,
        PoolState.initial(service.pool()),
        lease,
        new CommandIds(),
        new SiteMaintenanceRegistry(),
        new PersistentServerStates(SERVICE));
  }

  protected final StepContext step() {
    return new StepContext(
        nowNanos, Map.of(B, peer), () -> new CommandOrigin(A, "a1", 1), _ -> LeaseClock.NEVER);
  }

  /** Replaces the lease entry and starts a lease period now. */
  protected final void changeLease(UnaryOperator<LeaseEntry.Builder> change) {
    LeaseEntry entry = change.apply(context.lease().entry().toBuilder()).build();
    var origin = new CommandOrigin(entry.holder().orElse(A), entry.incarnation(), 1);
    context
        .lease()
        .onCommandApplied(
            new LeaseCommand.Renew(origin, List.of()), entry, nowNanos, nowNanos, nowNanos);
  }

  /** Records the server as the writer of a new epoch, with both sites in the in-sync set. */
  protected final void confirmActive(ServerAddress server) {
    SiteId site = siteOf(server);
    changeLease(
        entry ->
            entry
                .epoch(context.lease().entry().epoch() + 1)
                .holder(site, site.name() + 1)
                .serving(true)
                .lastActiveSite(Optional.of(site))
                .inSyncSites(Set.of(A, B))
                .writer(Optional.of(server)));
  }

  protected final LocalServerState server(ServerAddress address) {
    return context.localPool().localServer(address);
  }

  /** Records a successful poll of a local server that begins and ends now. */
  protected final LocalServerState poll(ServerAddress address, FactsBuilder facts) {
    LocalServerState server = server(address);
    server.recordSuccessfulPoll(facts.build(), nowNanos, SiteView.ViewId.NONE, nowNanos, 0);
    context.directory().invalidateLocalObservations();
    return server;
  }

  /** Makes the first server the writer in the lease entry and ACTIVE in the pool. */
  protected final void activateFirstServer(FactsBuilder facts) {
    confirmActive(FIRST_SERVER);
    PoolState pool = context.localPool().pool();
    var servers = new ArrayList<>(pool.servers());
    servers.set(
        0,
        PoolState.Server.of(
            FIRST_SERVER,
            ServerType.PRIMARY,
            0,
            HealthLevel.OK,
            HealthLevel.OK,
            ServerState.ACTIVE,
            PoolMessage.NONE));
    context.localPool().applyPoolState(PoolState.inherited(pool.config(), servers, "test"));
    poll(FIRST_SERVER, facts);
  }

  protected final void receiveViewOfB(ServerState state, FactsBuilder facts) {
    receiveViewOfB(1, state, facts);
  }

  protected final void receiveViewOfB(int incarnation, ServerState state, FactsBuilder facts) {
    var server =
        SiteFixtures.serverView(REMOTE_SERVER, state, facts, ++viewSequence, SiteView.ViewId.NONE);
    var pool =
        PoolViewBuilder.builder()
            .service(SERVICE)
            .name("p")
            .status(HealthLevel.OK)
            .eligible(true)
            .progress(0)
            .servers(List.of(server))
            .phase(SwitchoverPhase.NONE)
            .build();
    peer.recordView(
        SiteFixtures.view(B, incarnation, viewSequence, List.of(pool), List.of()), nowNanos);
  }

  /** Creates an observation made now, without recording it. A writable server is ACTIVE. */
  protected final ServerObservation observation(ServerAddress address, FactsBuilder builder) {
    ServerFacts facts = builder.build();
    return new ServerObservation(
        siteOf(address),
        address,
        true,
        ServerType.PRIMARY,
        facts.isReadOnly() ? ServerState.STANDBY : ServerState.ACTIVE,
        0,
        Optional.of(facts),
        Optional.empty(),
        nowNanos,
        0,
        nowNanos,
        false);
  }

  protected final Set<ConsistencyRisk> storedRisks(ServerAddress address) {
    return context.persistentStates().get(address).risks().keySet();
  }

  private static SiteId siteOf(ServerAddress address) {
    return address.equals(REMOTE_SERVER) ? B : A;
  }
}
