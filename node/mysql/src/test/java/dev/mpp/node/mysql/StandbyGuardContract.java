package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.FenceDoneBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.site.CheckpointTracker;
import dev.mpp.core.site.SiteController;
import dev.mpp.node.PreviouslyActiveState;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests that the production controller fences a real STANDBY server that was made writable, and
 * records this in the journal.
 */
abstract class StandbyGuardContract extends RealServerTestBase {
  private static final long NANOS_PER_MILLI = 1_000_000L;
  private static final ServiceName SERVICE = new ServiceName("orders.example.com");
  private static final SiteId LOCAL_SITE = new SiteId("site1");
  private static final SiteId REMOTE_SITE = new SiteId("site2");

  private final List<SiteCommand.AppendJournal> journal = new ArrayList<>();

  private static SiteController controller(ManagedServerFixture server) {
    PoolConfig pool =
        PoolConfig.failover(
            "p", List.of(new PoolConfig.Member(server.delegate.address(), ServerType.PRIMARY)));
    return new SiteController(
        SiteSettings.of(
            LOCAL_SITE,
            "run-1",
            "test",
            LeaseProfile.DEFAULT.timing(),
            Map.of(
                LOCAL_SITE,
                new SiteSettings.Member(false, 2),
                REMOTE_SITE,
                new SiteSettings.Member(false, 1)),
            List.of(
                SiteSettings.Service.of(
                    SERVICE,
                    pool,
                    Map.of(LOCAL_SITE, List.of(server.delegate.address()), REMOTE_SITE, List.of()),
                    2,
                    _ -> {}))),
        new CheckpointTracker(List.of(), true),
        Map.of(),
        Map.of(),
        System.nanoTime());
  }

  /** Hands the event to the controller and carries out the fences it asks for. */
  private void dispatch(SiteController controller, ManagedServerFixture server, SiteEvent event) {
    for (SiteCommand command : controller.handle(event, System.nanoTime())) {
      if (command instanceof SiteCommand.AppendJournal j) {
        journal.add(j);
      } else if (command instanceof SiteCommand.Propose p
          && p.command() instanceof LeaseCommand.NoOp noOp) {
        // Commit the proposal, so that the controller is caught up with the lease store.
        LeaseStoreState.Applied applied =
            PreviouslyActiveState.lastActiveAt(SERVICE, LOCAL_SITE).apply(noOp);
        dispatch(
            controller,
            server,
            new SiteEvent.LeaseCommandApplied(noOp, applied.outcome(), applied.state()));
      } else if (command instanceof SiteCommand.FenceServer f) {
        CommandResult result =
            server.perform(
                new ServerCommand.Fence(f.reason(), false), Duration.ofNanos(f.budgetNanos()));
        dispatch(
            controller,
            server,
            FenceDoneBuilder.builder()
                .service(SERVICE)
                .server(f.server())
                .commandId(f.commandId())
                .outcome(result.fenceOutcome())
                .micros(result.elapsedMicros())
                .detail(result.detail())
                .build());
      }
    }
  }

  private void poll(SiteController controller, ManagedServerFixture server) throws Exception {
    dispatch(
        controller,
        server,
        new SiteEvent.PollSucceeded(
            SERVICE, server.delegate.address(), server.facts(), System.nanoTime(), 0));
  }

  @Test
  void fencesAndJournalsWritableStandby() throws Exception {
    ServerProcess db = startPrepared(75);
    ManagedServerFixture server = wrap(db.manage(seconds(3)));
    SiteController controller = controller(server);
    server.awaitSessions(db);
    dispatch(
        controller,
        server,
        new SiteEvent.LeaseStoreRestored(PreviouslyActiveState.lastActiveAt(SERVICE, LOCAL_SITE)));
    poll(controller, server);
    assertTrue(journal.stream().noneMatch(j -> j.kind().equals("safety-check")));

    // Disable the dead-man switch, which would also fence within a second or two.
    db.execute("SET GLOBAL event_scheduler = OFF; SET GLOBAL read_only = 0");
    long startNanos = System.nanoTime();
    poll(controller, server);
    await(
        "its fence is verified",
        () -> {
          dispatch(controller, server, new SiteEvent.Tick());
          return journal.stream()
              .anyMatch(j -> j.kind().equals("fence") && j.reason().startsWith("found writable"));
        });
    TestMeasurements.printElapsed("standby found writable: poll and fence", startNanos);

    assertTrue(db.isReadOnly());
    Statement s = closeLater(db.connectAsApp()).createStatement();
    SQLException refused =
        assertThrows(SQLException.class, () -> s.execute("INSERT INTO app.t (v) VALUES (1)"));
    assertEquals(1290, refused.getErrorCode());
    List<String> entries =
        journal.stream()
            .filter(j -> j.kind().equals("safety-check") || j.kind().equals("fence"))
            .map(j -> j.kind() + " " + j.subject() + ": " + j.reason())
            .toList();
    assertTrue(
        entries.contains(
            "safety-check " + server.delegate.address() + ": found writable without being ACTIVE"),
        entries::toString);
    assertTrue(
        entries.getLast().startsWith("fence " + server.delegate.address() + ": found writable"),
        entries::toString);
  }
}
