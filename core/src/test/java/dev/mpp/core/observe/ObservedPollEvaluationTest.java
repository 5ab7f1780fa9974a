package dev.mpp.core.observe;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.core.observe.ObserveModeFixture.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.SemiSyncStatusBuilder;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.settings.SiteSettings;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests that observe mode evaluates polls like the controller of a managed service. */
final class ObservedPollEvaluationTest {
  private static final UnaryOperator<ServerFacts> DISK_FULL =
      facts ->
          facts.withVitals(
              facts
                  .vitals()
                  .withCommitProbe(
                      new CommitProbe(
                          CommitProbe.Outcome.STALLED, 2_000, "the disk is full", true)));

  private final ObserveModeFixture fixture = new ObserveModeFixture(true);

  @Test
  void warnsAboutNonDurableSettingsUnderRpoZero() {
    fixture.primary.changeFacts =
        facts -> facts.withIntegrity(facts.integrity().withNonDurableSettings("sync_binlog=0"));
    fixture.run(2_000);
    assertEquals("", view(fixture.a).message());
    configure(ObservedPollEvaluationTest::requireRpoZero);
    assertContains(
        view(fixture.a).message(), "a host crash would lose acknowledged commits (sync_binlog=0)");
  }

  @Test
  void predictsOneFailoverWhenDiskStaysFull() {
    fixture.run(2_000);
    fixture.primary.changeFacts = DISK_FULL;
    fixture.run(2_500);
    assertEquals(ServerState.ACTIVE, view(fixture.a).state());
    int stateChanges = fixture.a.journal("state").size();
    fixture.run(20_000);
    assertEquals(ServerState.FAILED_OFFLINE, view(fixture.a).state());
    assertEquals(stateChanges + 1, fixture.a.journal("state").size());
    assertContains(
        fixture.b.predictedActions().getLast(), "MPP would have failed over", "the disk is full");
    fixture.primary.changeFacts = facts -> facts;
    fixture.run(2_000);
    assertEquals(ServerState.ACTIVE, view(fixture.a).state());
  }

  @Test
  void keepsServerWithFullDiskActiveWithoutSuccessor() {
    fixture.run(2_000);
    fixture.replica.pollFailure = Optional.of(PollFailure.REFUSED);
    fixture.primary.changeFacts = DISK_FULL;
    fixture.run(20_000);
    assertEquals(ServerState.ACTIVE, view(fixture.a).state());
  }

  @Test
  void warnsAboutSemiSyncReplicaOutsideService() {
    configure(ObservedPollEvaluationTest::requireRpoZero);
    fixture.replica.changeFacts = semiSync(0);
    fixture.primary.changeFacts = semiSync(2);
    fixture.run(15_000);
    assertContains(view(fixture.a).message(), "1 unexpected replica sends semi-sync ACKs");
    assertEquals(HealthCause.Kind.UNEXPECTED_ACK, view(fixture.a).cause().kind());
    fixture.primary.changeFacts = semiSync(1);
    fixture.run(10_000);
    assertEquals("", view(fixture.a).message());
  }

  /** MPP limits the ACKs to one of the service's replicas only when it manages them. */
  @Test
  void acceptsSeveralSemiSyncReplicasOfService() {
    ObserveModeFixture sites = ObserveModeFixture.withThreeSites(true);
    sites.reconfigure(ObservedPollEvaluationTest::requireRpoZero);
    sites.replica.changeFacts = semiSync(0);
    sites.replicaAtC.changeFacts = semiSync(0);
    sites.primary.changeFacts = semiSync(2);
    sites.run(15_000);
    assertEquals("", sites.a.controller.pool(SERVICE).servers().getFirst().message());
  }

  @Test
  void treatsReplicaWhoseApplierBlocksPollsAsLaggingUntilLagLimit() {
    configure(draft -> draft.lagLimitSeconds = 20);
    fixture.replica.pollFailure = Optional.of(PollFailure.APPLIER_BUSY);
    fixture.run(15_000);
    assertEquals(ServerState.STANDBY, view(fixture.b).state());
    assertEquals(1, view(fixture.b).consecutiveFailures());
    fixture.run(15_000);
    assertEquals(ServerState.FAILED_OFFLINE, view(fixture.b).state());
  }

  @Test
  void givesReplicaWithoutSourceGracePeriod() {
    fixture.replica.lag = 20; // A stopped replica that is ahead of its source would be errant.
    configure(draft -> draft.managedReplication = true);
    fixture.replica.source = Optional.empty();
    fixture.run(2_500);
    assertEquals("", view(fixture.b).message());
    fixture.run(10_000);
    assertEquals(ServerState.FAILED_ONLINE, view(fixture.b).state());
  }

  /** The primary has heartbeats while its own site still manages the service. */
  @Test
  void measuresLagByHeartbeats() {
    configure(draft -> draft.lagLimitSeconds = 5);
    fixture.primary.changeFacts =
        facts -> facts.withExecuted(facts.executed().union(heartbeat(fixture.primary.sequence)));
    fixture.run(15_000);
    assertContains(view(fixture.b).message(), "above the limit of 5 s");
  }

  @Test
  void remembersErrantTransactionsUntilReplicaBecomesPrimary() {
    fixture.replica.changeFacts =
        facts -> facts.withExecuted(facts.executed().union(GtidSet.parse("7-2-1")));
    fixture.run(15_000);
    assertEquals(HealthCause.Kind.ERRANT_TRANSACTIONS, view(fixture.b).cause().kind());
    fixture.primary.pollFailure = Optional.of(PollFailure.REFUSED);
    fixture.run(5_000);
    assertEquals(HealthCause.Kind.ERRANT_TRANSACTIONS, view(fixture.b).cause().kind());
    fixture.replica.readOnly = false;
    fixture.replica.source = Optional.empty();
    fixture.run(2_000);
    assertEquals(ServerState.ACTIVE, view(fixture.b).state());
    assertEquals(HealthCause.NONE, view(fixture.b).cause());
  }

  private void configure(Consumer<SiteSettings.ServiceOptions> options) {
    fixture.reconfigure(options);
    fixture.run(2_000);
  }

  private static void requireRpoZero(SiteSettings.ServiceOptions draft) {
    draft.rpoZero = true;
    draft.semiSync = true;
    draft.managedReplication = true;
  }

  private static GtidSet heartbeat(long number) {
    return GtidSet.parse("1700000001-1-" + number);
  }

  /**
   * Makes a server a source with this many semi-sync clients or, with none, a semi-sync replica.
   */
  private static UnaryOperator<ServerFacts> semiSync(int clients) {
    var status =
        SemiSyncStatusBuilder.builder()
            .sourceEnabled(clients > 0)
            .clients(clients)
            .waitingSessions(0)
            .operational(clients > 0)
            .replicaEnabled(clients == 0)
            .acknowledging(clients == 0)
            .build();
    return facts -> facts.withSemiSync(status);
  }

  private ServerView view(ObserveModeFixture.Site site) {
    return site.controller
        .view(fixture.nowNanos, Map.of())
        .pool(SERVICE)
        .orElseThrow()
        .servers()
        .getFirst();
  }
}
