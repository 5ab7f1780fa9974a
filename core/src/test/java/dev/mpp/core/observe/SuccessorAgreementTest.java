package dev.mpp.core.observe;

import static dev.mpp.core.observe.ObserveModeFixture.A;
import static dev.mpp.core.observe.ObserveModeFixture.B;
import static dev.mpp.core.observe.ObserveModeFixture.C;
import static dev.mpp.core.observe.ObserveModeFixture.CHAINED_REPLICA;
import static dev.mpp.core.observe.ObserveModeFixture.REPLICA;
import static dev.mpp.core.observe.ObserveModeFixture.REPLICA_AT_C;
import static dev.mpp.core.observe.ObserveModeFixture.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.diagnosis.FailoverPlanner;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.settings.SiteSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Loses the ACTIVE site A of three sites, once managed and once observed, and compares the server
 * that the controllers promote with the failover plan and the journal of observe mode.
 */
final class SuccessorAgreementTest {
  private static final CommandOrigin OPERATOR = new CommandOrigin(A, "operator", 1);

  /** The state before the loss, and the expected successor. B has a higher priority than C. */
  enum Situation {
    EQUAL_SITES(B, REPLICA, _ -> {}),
    SITE_LAGS(C, REPLICA_AT_C, fixture -> fixture.replica.lag = fixture.chainedReplica.lag = 50),
    /** A site competes with its first candidate, even if another of its servers is ahead. */
    FIRST_SERVER_LAGS(C, REPLICA_AT_C, fixture -> fixture.replica.lag = 50),
    OTHER_SITE_PREFERRED(
        C,
        REPLICA_AT_C,
        fixture ->
            fixture.propose(
                new LeaseCommand.SetPreferredSite(OPERATOR, SERVICE, Optional.of(C), "ann", ""))),
    SITE_IN_MAINTENANCE(
        C,
        REPLICA_AT_C,
        fixture ->
            fixture.propose(
                new LeaseCommand.SetSiteMaintenance(
                    OPERATOR,
                    B,
                    Optional.of(new SiteMaintenance(SiteMaintenance.Mode.MAINTENANCE, "ann", "")),
                    "ann",
                    ""))),
    SITE_UNWRITABLE(
        C,
        REPLICA_AT_C,
        fixture ->
            fixture.replica.unwritableReason =
                fixture.chainedReplica.unwritableReason = "the disk is full"),
    FIRST_SERVER_UNWRITABLE(
        B, CHAINED_REPLICA, fixture -> fixture.replica.unwritableReason = "the disk is full"),
    FIRST_SERVER_LAGS_AND_MISSES_ROWS(
        B,
        CHAINED_REPLICA,
        fixture -> {
          fixture.replica.lag = 50;
          fixture.replica.skippedRowsReason = "sql_slave_skip_counter was set";
        }),
    FIRST_SERVER_DOWN(
        B,
        CHAINED_REPLICA,
        fixture -> fixture.replica.pollFailure = Optional.of(PollFailure.REFUSED));

    final SiteId site;
    final ServerAddress server;
    final Consumer<ObserveModeFixture> arrange;

    Situation(SiteId site, ServerAddress server, Consumer<ObserveModeFixture> arrange) {
      this.site = site;
      this.server = server;
      this.arrange = arrange;
    }
  }

  @ParameterizedTest
  @EnumSource
  void controllerPromotesTheSuccessorThatThePlanNames(Situation situation) {
    ObserveModeFixture fixture = start(false, situation);
    assertEquals(Optional.of(A), fixture.leaseState.entry(SERVICE).holder());
    assertEquals(Optional.of(situation.site), planLossOfA(fixture));
    loseSiteA(fixture);
    assertEquals(
        List.of(situation.server),
        fixture.sites.stream()
            .filter(site -> site.up)
            .flatMap(site -> site.commands.stream())
            .filter(SiteCommand.MakeWritable.class::isInstance)
            .map(command -> ((SiteCommand.MakeWritable) command).server())
            .limit(1)
            .toList());
  }

  @ParameterizedTest
  @EnumSource
  void observeModeNamesTheSameSuccessor(Situation situation) {
    ObserveModeFixture fixture = start(true, situation);
    assertEquals(Optional.of(situation.site), planLossOfA(fixture));
    loseSiteA(fixture);
    for (ObserveModeFixture.Site site : fixture.sites.subList(1, 3)) {
      String prediction = site.predictedActions().getLast();
      assertTrue(
          prediction.contains("a->" + situation.site + " MPP would have failed over")
              && prediction.contains(situation.server.toString()),
          prediction);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "false, false, a->c MPP would have failed over",
    "false, true, takes over only on command",
    "true, true, a->b MPP would have failed over"
  })
  void observeModeLeavesTheRegionOnlyIfNoNeighbourWouldHaveSentTheAcks(
      boolean neighbourWasDown, boolean neighbourIsDown, String expected) {
    ObserveModeFixture fixture = ObserveModeFixture.withRegions();
    fixture.reconfigure(options -> options.rpoZero = true);
    ObserveModeFixture.Site neighbour = fixture.sites.getLast();
    fixture.run(8_000);
    neighbour.up = !neighbourWasDown;
    fixture.run(20_000);
    neighbour.up = !neighbourIsDown;
    loseSiteA(fixture);
    String prediction = fixture.b.predictedActions().getLast();
    assertTrue(prediction.contains(expected), prediction);
  }

  private static ObserveModeFixture start(boolean observe, Situation situation) {
    ObserveModeFixture fixture = ObserveModeFixture.withThreeSites(observe);
    List.of(fixture.primary, fixture.replica, fixture.chainedReplica, fixture.replicaAtC)
        .forEach(server -> server.prepared = true);
    fixture.run(8_000);
    situation.arrange.accept(fixture);
    fixture.run(4_000);
    return fixture;
  }

  private static void loseSiteA(ObserveModeFixture fixture) {
    fixture.primary.pollFailure = Optional.of(PollFailure.UNREACHABLE);
    fixture.a.up = false;
    fixture.run(10_000);
  }

  private static Optional<SiteId> planLossOfA(ObserveModeFixture fixture) {
    SiteSettings settings = fixture.b.settings;
    Map<SiteId, SiteView> views = new HashMap<>();
    fixture.sites.forEach(
        site -> views.put(site.id, site.controller.view(fixture.nowNanos, Map.of())));
    return FailoverPlanner.plan(
            new FailoverPlan.PlanSettings(
                SERVICE,
                settings.members(),
                settings.members().keySet(),
                false,
                settings.timing(),
                0,
                OptionalLong.empty(),
                Optional.empty(),
                OptionalLong.empty(),
                Set.of(),
                OptionalLong.empty()),
            new FailoverPlan.KnownState(
                B, views, fixture.leaseState.entry(SERVICE), Optional.of(A), Optional.of(B), 0),
            Set.of(A))
        .nextActiveSite();
  }
}
