package dev.mpp.core.service;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.only;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.diagnosis.SiteDiagnosis;
import dev.mpp.core.event.SiteCommand.ChangeSource;
import dev.mpp.core.event.SiteCommand.FenceRemoteServer;
import dev.mpp.core.event.SiteCommand.FenceServer;
import dev.mpp.core.event.SiteCommand.MakeWritable;
import dev.mpp.core.event.SiteCommand.PreparePromotion;
import dev.mpp.core.event.SiteCommand.StartReplication;
import dev.mpp.core.event.SiteCommand.StopReplication;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.service.replication.ReplicationRepairRule;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the controller of a two-server site under {@code replication: managed}. */
final class ManagedReplicationTest extends ControllerFixture {
  private static final ServerAddress FORMER = ServerAddress.parse("10.9.9.9:3306");
  private static final String DUPLICATE_KEY_ERROR = "Duplicate entry '7' for key 'PRIMARY'";

  ManagedReplicationTest() {
    start(ControllerFixture::asynchronous, FIRST_SERVER, SECOND_SERVER);
  }

  /** Gives B the lease and delivers a view of its writable server. */
  private void makeBActive() {
    completeStartup();
    makeActive(nextOriginOfB());
    receiveViewOfB(false, ServerState.ACTIVE, writable("0-9-50").noSource());
  }

  private void pollBoth(String activeGtids, FactsBuilder second) {
    poll(writable(activeGtids).noSource());
    poll(SECOND_SERVER, second);
  }

  private static void assertFollows(
      ServerAddress replica, ServerAddress source, ChangeSource command) {
    assertEquals(List.of(replica, source), List.of(command.server(), command.source()));
  }

  @Test
  void pointsLocalReplicasAtLocalActive() {
    becomeActive();
    pollBoth("0-1-10", stopped().noSource());
    ChangeSource command = takeFirst(ChangeSource.class);
    assertFollows(SECOND_SERVER, FIRST_SERVER, command);
    tick();
    assertNo(ChangeSource.class, "one command at a time");

    complete(command);
    poll(SECOND_SERVER, replica().from(FIRST_SERVER));
    advanceWithRenewals(3_000);
    assertNo(ChangeSource.class);
    assertEquals(ServerState.STANDBY, poolServer(SECOND_SERVER).state());
  }

  @Test
  void chainsReplicasBehindOneCrossSiteStream() {
    makeBActive();
    poll(stopped("0-9-40").noSource());
    poll(SECOND_SERVER, stopped("0-9-40").noSource());
    List<ChangeSource> issued = take(ChangeSource.class);
    assertEquals(2, issued.size(), this::lastDecision);
    assertFollows(FIRST_SERVER, REMOTE_SERVER, issued.getFirst());
    assertFollows(SECOND_SERVER, FIRST_SERVER, issued.getLast());
  }

  @Test
  void movesCrossSiteStreamWhenIntermediateSourceFails() {
    makeBActive();
    for (int i = 0; i < 3; i++) {
      poll(replica("0-9-40"));
      poll(SECOND_SERVER, replica("0-9-40").from(FIRST_SERVER));
    }
    assertNo(ChangeSource.class);
    poll(
        SECOND_SERVER,
        replica("0-9-40").from(FIRST_SERVER).connecting().error("connection refused"));
    timeOutPolls(FIRST_SERVER, 3);
    assertNo(ChangeSource.class, "it may come back");
    timeOutPolls(FIRST_SERVER, 1);
    assertEquals(ServerState.FAILED_OFFLINE, state());
    assertFollows(SECOND_SERVER, REMOTE_SERVER, takeLast(ChangeSource.class));
  }

  /** MySQL assigns a GTID to FLUSH PRIVILEGES, which the downstream replica then receives. */
  @Test
  void toleratesFlushOnIntermediateSource() {
    String remoteGtids = "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-50";
    String flush = "8a94f357-aab4-11df-86ab-c80aa9429562:1";
    String withFlush = remoteGtids + "," + flush;
    completeStartup();
    makeActive(nextOriginOfB());
    for (int i = 0; i < 20; i++) {
      receiveViewOfB(false, ServerState.ACTIVE, writable(remoteGtids).noSource());
      renewAsB();
      pollAfter(500, replica(withFlush).harmless(flush));
      poll(SECOND_SERVER, replica(withFlush).from(FIRST_SERVER));
    }
    assertNo(StopReplication.class);
    assertEquals(
        ServerState.STANDBY,
        poolServer(SECOND_SERVER).state(),
        poolServer(SECOND_SERVER).message());
    assertContains(poolServer(FIRST_SERVER).message(), "mpp rejoin");

    poll(stopped(withFlush)); // The server was restarted.
    assertEquals(FIRST_SERVER, takeFirst(StartReplication.class).server());
    poll(SECOND_SERVER, stopped(withFlush).from(FORMER));
    assertFollows(SECOND_SERVER, FIRST_SERVER, takeLast(ChangeSource.class));
  }

  @Test
  void doesNotConfigureServerWithErrantTransactions() {
    FactsBuilder errant = stopped("0-1-10,0-7-3").from(FORMER);
    becomeActive();
    for (int i = 0; i < 30; i++) {
      pollBoth("0-1-1000", errant);
      advanceWithRenewals(500);
    }
    assertNo(ChangeSource.class);
    assertEquals(ServerState.FAILED_ONLINE, poolServer(SECOND_SERVER).state());
    assertContains(poolServer(SECOND_SERVER).message(), "0-7-1..3");

    pollBoth("0-1-1000,0-7-3", errant);
    tick();
    assertEquals(FIRST_SERVER, takeFirst(ChangeSource.class).source(), "the ACTIVE has them now");
  }

  @Test
  void reportsErrantTransactionsUntilServerIsPromoted() {
    start(ControllerFixture::asynchronous, FIRST_SERVER);
    makeBActive();
    FactsBuilder errant = stopped("0-9-50,0-7-3").from(REMOTE_SERVER);
    for (int i = 0; i < 30; i++) {
      receiveViewOfB(false, ServerState.ACTIVE, writable("0-9-" + (50 + i)).noSource());
      renewAsB();
      pollAfter(500, errant);
    }
    release(nextOriginOfB());
    receiveViewOfB(false, ServerState.FAILED_OFFLINE, stopped("0-9-80"));
    repeat(8, () -> pollAfter(1_000, errant));
    assertEquals(
        FaultCode.ERRANT_TRANSACTIONS, SiteDiagnosis.ofPool(A, view(), false).getFirst().code());

    recover(FIRST_SERVER, DataDeclaration.NONE);
    for (int i = 0; i < 60 && state() != ServerState.ACTIVE; i++) {
      advanceWithRenewals(200);
      poll(errant);
      List.of(
              FenceServer.class,
              FenceRemoteServer.class,
              PreparePromotion.class,
              MakeWritable.class)
          .forEach(this::completeAll);
    }
    assertEquals(ServerState.ACTIVE, state(), this::lastDecision);
    poll(writable("0-9-50,0-7-3").noSource());
    assertEquals(HealthCause.NONE, view().servers().getFirst().cause());
  }

  @Test
  void stopsComparesAndRepointsReplicaOfUnknownSource() {
    becomeActive();
    pollBoth("0-1-1000", replica().from(FORMER));
    StopReplication stop = takeFirst(StopReplication.class);
    assertEquals(SECOND_SERVER, stop.server());
    assertNo(ChangeSource.class);
    complete(stop);
    poll(SECOND_SERVER, stopped("0-1-12").from(FORMER));
    assertEquals(FIRST_SERVER, takeFirst(ChangeSource.class).source());
  }

  @Test
  void stopsRetryingFailedSqlThreadUntilRecover() {
    FactsBuilder broken =
        stopped().from(FIRST_SERVER).threads(true, true, false).error(DUPLICATE_KEY_ERROR);
    becomeActive();
    int tries = 0;
    for (int i = 0; i < 600; i++) {
      pollBoth("0-1-1000", broken);
      for (StartReplication s : take(StartReplication.class)) {
        tries++;
        complete(s, false, DUPLICATE_KEY_ERROR);
      }
      advanceWithRenewals(500);
    }
    assertEquals(ReplicationRepairRule.MAX_ATTEMPTS, tries);
    assertContains(poolServer(SECOND_SERVER).message(), DUPLICATE_KEY_ERROR, "mpp recover");

    recover(SECOND_SERVER, DataDeclaration.NONE);
    poll(SECOND_SERVER, broken);
    tick();
    assertFalse(take(StartReplication.class).isEmpty());
  }

  @Test
  void stopsReplicationOnActiveServer() {
    becomeActive();
    poll(writable().noSource());
    for (int i = 0; i < 2; i++) {
      poll(writable("0-1-11").replicating());
      tick();
    }
    assertEquals(FIRST_SERVER, only(take(StopReplication.class)).server());
  }

  @Test
  void changesNothingWithoutActiveServer() {
    completeStartup();
    poll(stopped("0-9-40").noSource());
    poll(SECOND_SERVER, replica("0-9-40").from(FORMER));
    repeat(10, () -> tick(100));
    assertNo(ChangeSource.class);
    assertNo(StopReplication.class);
  }

  @Test
  void startsButDoesNotRepointServerFailedByOverride() {
    becomeActive();
    overrideState(SECOND_SERVER, ServerState.FAILED_ONLINE);
    pollBoth("0-1-1000", replica().from(FORMER));
    tick();
    assertNo(StopReplication.class);
    poll(SECOND_SERVER, stopped().from(FORMER));
    tick();
    assertNo(ChangeSource.class);
    assertNo(StartReplication.class); // A clone inherits this source from its donor.
    poll(SECOND_SERVER, stopped().from(FIRST_SERVER));
    tick();
    assertEquals(SECOND_SERVER, takeFirst(StartReplication.class).server());
  }
}
