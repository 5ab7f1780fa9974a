package dev.mpp.core.service.consistency;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.assertEndsWith;
import static dev.mpp.core.Asserts.assertStartsWith;
import static dev.mpp.core.Asserts.only;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.service.consistency.FirstActiveSelector.Verdict;
import dev.mpp.core.service.server.DataAtRisk;
import dev.mpp.core.service.server.ServerObservation;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the selection of the first ACTIVE server among servers that MPP has not managed before. */
final class FirstActiveSelectorTest {
  private static final long SECOND = 1_000_000_000L;
  private static final ServerAddress ONE = ServerAddress.parse("10.1.0.1:3306");
  private static final ServerAddress TWO = ServerAddress.parse("10.2.0.1:3306");
  private static final SiteId SITE1 = new SiteId("site1");
  private static final ServerObservation UNREACHABLE_SITE =
      new ServerObservation(SITE1, ONE, false, Optional.empty(), Optional.empty());

  private final FirstActiveSelector selector =
      new FirstActiveSelector("shop", false, () -> 8 * SECOND);

  private static ServerObservation server(ServerAddress address, FactsBuilder facts) {
    SiteId site = address.equals(ONE) ? SITE1 : new SiteId("site2");
    return new ServerObservation(
        site, address, true, Optional.of(facts.received("").build()), Optional.empty());
  }

  /** Returns the server of site1, which has no source. */
  private static ServerObservation site1Server(FactsBuilder facts) {
    return server(ONE, facts.noSource());
  }

  /** Returns the server of site2, which replicates from site1. */
  private static ServerObservation site2Server(FactsBuilder facts) {
    return server(TWO, facts.from(ONE));
  }

  /** Returns the server of site1 without any successful poll. */
  private static ServerObservation neverPolled(PollFailure failure) {
    return new ServerObservation(SITE1, ONE, true, Optional.empty(), Optional.of(failure));
  }

  private static ServerObservation wentDown(FactsBuilder before) {
    return new ServerObservation(
        SITE1, ONE, true, site1Server(before).facts(), Optional.of(PollFailure.REFUSED));
  }

  private Verdict select(ServerObservation... servers) {
    return selector.evaluate(List.of(servers), false, 0);
  }

  /** Selects as after {@code mpp takeover --force}. */
  private Verdict selectForced(ServerObservation... servers) {
    return selector.evaluate(List.of(servers), true, 0);
  }

  /** Asserts that no server may become ACTIVE and returns the reasons. */
  private static String assertRefused(Verdict verdict) {
    assertTrue(verdict.toAdopt().isEmpty() && verdict.promotable().isEmpty(), verdict.toString());
    return String.join(
        "\n", verdict.blockers().stream().map(PromotionBlocker::description).toList());
  }

  private static String remedy(Verdict verdict) {
    return verdict.blockers().getFirst().remedy().forSite(new SiteId("here")).toString();
  }

  /** No operator command makes MPP promote a server in observe mode. */
  @Test
  void recommendsRemovingLostServerInObserveMode() {
    List<ServerObservation> both =
        List.of(neverPolled(PollFailure.REFUSED), site2Server(stopped("0-1-499")));
    Verdict observed =
        new FirstActiveSelector("shop", true, () -> 8 * SECOND).evaluate(both, false, 0);
    assertEndsWith(remedy(observed), ONE + " is permanently lost, remove it from mpp.yml");
    assertEndsWith(remedy(selector.evaluate(both, false, 0)), "takeover shop --force --at here");
  }

  @Test
  void adoptsWritablePrimaryWithReplica() {
    assertEquals(
        ONE,
        only(select(site1Server(writable("0-1-500")), site2Server(replica("0-1-499"))).toAdopt())
            .address());
  }

  @Test
  void refusesWhenAnyServerCannotBePolled() {
    ServerObservation replica = site2Server(replica("0-1-499"));
    Verdict denied = select(neverPolled(PollFailure.AUTHENTICATION), replica);
    assertContains(assertRefused(denied), "10.1.0.1:3306 of site1 may be writable");
    assertContains(remedy(denied), "mpp mysql prepare 10.1.0.1:3306");
    for (PollFailure t : PollFailure.values()) {
      assertRefused(select(neverPolled(t), replica));
    }
  }

  /** Force applies only to lost servers. A responding server may have clients that write. */
  @Test
  void forceDoesNotOverrideRunningServer() {
    ServerObservation replica = site2Server(replica("0-1-499"));
    for (PollFailure t : PollFailure.values()) {
      Verdict verdict = selectForced(neverPolled(t), replica);
      if (t.provesServerAlive()) {
        assertContains(assertRefused(verdict), "10.1.0.1:3306 of site1 may be writable");
        assertEndsWith(remedy(verdict), "or stop that server");
      } else {
        assertEquals(List.of(TWO), verdict.promotable(), t.toString());
      }
    }
    ServerObservation unreachable =
        new ServerObservation(
            SITE1, ONE, false, Optional.empty(), Optional.of(PollFailure.AUTHENTICATION));
    assertEquals(List.of(TWO), selectForced(unreachable, replica).promotable());
  }

  @Test
  void waitsForUnreachableSiteUnlessForced() {
    assertStartsWith(
        assertRefused(select(UNREACHABLE_SITE, site2Server(stopped("0-1-21")))),
        "site1 is unreachable");
    assertEquals(
        List.of(TWO), selectForced(UNREACHABLE_SITE, site2Server(stopped("0-1-21"))).promotable());
  }

  @Test
  void describesDataAtRiskOfForcedSelection() {
    assertEquals(
        "the GTID position of 10.1.0.1:3306 of site1 is unknown", lossRisk(UNREACHABLE_SITE));
    assertEquals(
        "10.1.0.1:3306 of site1 has 0-1-431..452", lossRisk(site1Server(stopped("0-1-452"))));
    assertEquals("", lossRisk(site1Server(stopped("0-1-430"))));
    ServerObservation filtered = site2Server(stopped().withReplicationFilter("a filter"));
    assertContains(
        FirstActiveSelector.describeRisks(List.of(filtered), TWO),
        "may not have applied every replicated transaction",
        "a filter");
    assertEquals("unknown", DataAtRisk.forFirstActive("it may have more").summary());
    assertTrue(DataAtRisk.forFirstActive("").isLossless());
  }

  private static String lossRisk(ServerObservation other) {
    return FirstActiveSelector.describeRisks(List.of(other, site2Server(stopped("0-1-430"))), TWO);
  }

  /** The operator chooses a site, not the first server in its pool. */
  @Test
  void forceSelectsMostAdvancedServerOfSite() {
    ServerAddress other = ServerAddress.parse("10.2.0.2:3306");
    ServerObservation less = server(TWO, stopped("0-1-9").noSource());
    ServerObservation more = server(other, stopped("0-1-53").noSource());
    ServerObservation diverged = server(other, stopped("0-2-53").noSource());
    assertEquals(List.of(other), selectForced(less, more).promotable());
    assertEquals(List.of(TWO, other), selectForced(less, diverged).promotable());
    ServerObservation filtered = server(TWO, stopped("0-1-53").withReplicationFilter("a filter"));
    assertEquals(List.of(other), selectForced(filtered, more).promotable());
  }

  @Test
  void waitsForServerThatCrashedWhileWritable() {
    ServerObservation replica = site2Server(replica("0-1-500"));
    assertContains(
        assertRefused(select(wentDown(writable("0-1-500")), replica)),
        "was writable when last seen");
    assertEquals(List.of(TWO), select(wentDown(stopped("0-1-500")), replica).promotable());
  }

  @Test
  void doesNotAdoptWritableReplicaWhileMoreAdvancedServerIsDown() {
    Verdict verdict = select(wentDown(stopped("0-1-521")), site2Server(writable("0-1-21")));
    assertContains(assertRefused(verdict), "0-1-22..521");
  }

  @Test
  void doesNotPromoteServerWithMissingTransactions() {
    ServerObservation most = site1Server(stopped("0-1-521"));
    assertEquals(List.of(ONE), select(most, site2Server(stopped("0-1-21"))).promotable());
    assertContains(assertRefused(select(most, site2Server(stopped("0-1-21,0-2-30")))), "0-2-1..30");
  }

  /** The primary was omitted from mpp.yml or removed along with its site. */
  @Test
  void doesNotPromoteReplicaOfUnknownSource() {
    ServerAddress third = ServerAddress.parse("10.2.0.2:3306");
    ServerObservation receiving = site2Server(replica("0-1-10"));
    ServerObservation behindIt = server(third, replica("0-1-11").from(TWO));
    ServerObservation empty = server(third, stopped("").noSource());
    ServerObservation stoppedReplica = site2Server(stopped("0-1-10"));
    for (Verdict verdict :
        List.of(
            select(receiving),
            select(receiving, behindIt),
            select(receiving, empty),
            selectForced(receiving),
            selectForced(receiving, server(third, stopped("0-1-10").from(ONE))))) {
      assertStartsWith(
          assertRefused(verdict),
          TWO + " of site2 replicates from " + ONE + ", which is not in mpp.yml");
      assertContains(remedy(verdict), "add the source to every mpp.yml", "stop replication there");
    }
    assertEndsWith(
        remedy(select(stoppedReplica)),
        "if it is permanently lost, run mpp takeover shop --force --at site2");
    assertEquals(List.of(TWO), selectForced(stoppedReplica).promotable());
    assertEquals(
        "the GTID position of " + ONE + " is unknown",
        FirstActiveSelector.describeRisks(List.of(stoppedReplica), TWO));
  }

  @Test
  void doesNotPromoteReplicaOfUnknownSourceOnNamedChannel() {
    ServerAddress outside = ServerAddress.parse("10.9.0.1:3306");
    ServerObservation stoppedReplica =
        server(TWO, stopped("0-1-10").noSource().withNamedChannel(outside, false));
    ServerObservation receiving =
        server(
            TWO,
            stopped("0-1-10")
                .from(ONE)
                .withNamedChannel(ONE, false)
                .withNamedChannel(outside, true));
    ServerObservation ring = server(ONE, stopped("0-1-10").from(TWO));
    for (Verdict verdict :
        List.of(select(stoppedReplica), select(ring, receiving), selectForced(ring, receiving))) {
      assertStartsWith(assertRefused(verdict), TWO + " of site2 replicates from " + outside);
      assertContains(remedy(verdict), "if that named channel only imports data, stop it");
    }
    assertEquals(List.of(TWO), selectForced(stoppedReplica).promotable());
    ServerObservation inside =
        server(TWO, stopped("0-1-10").noSource().withNamedChannel(ONE, true));
    assertEquals(List.of(ONE, TWO), select(site1Server(stopped("0-1-10")), inside).promotable());
  }

  @Test
  void allowsSourceAliasAndCircularReplication() {
    ServerObservation byName = server(TWO, replica("0-1-10").from(ServerAddress.parse("db1:3306")));
    assertEquals(List.of(ONE, TWO), select(site1Server(stopped("0-1-10")), byName).promotable());
    ServerObservation back = server(ONE, replica("0-1-10").from(TWO));
    assertEquals(List.of(ONE, TWO), select(back, site2Server(replica("0-1-10"))).promotable());
  }

  @Test
  void doesNotPromoteFilteredReplica() {
    ServerObservation filtered =
        site2Server(replica("0-1-10").withReplicationFilter("replicate_ignore_table=a.t"));
    assertEquals(List.of(ONE), select(site1Server(stopped("0-1-10")), filtered).promotable());
    String reason = assertRefused(select(site1Server(stopped("0-1-9")), filtered));
    assertStartsWith(reason, TWO + " of site2 may not have applied every replicated transaction");
  }

  @Test
  void refusesWhenTwoPrimariesAreWritable() {
    Verdict apart =
        select(site1Server(writable("0-1-521")), server(TWO, writable("0-2-21").noSource()));
    assertStartsWith(assertRefused(apart), "2 servers are writable");
    assertContains(
        assertRefused(selectInRing(writable("0-1-521").replicating())),
        "replicate from each other");
  }

  /** Selects when site1's server is writable and the two servers replicate from each other. */
  private Verdict selectInRing(FactsBuilder other) {
    return select(server(ONE, writable("0-1-521").replicating().from(TWO)), site2Server(other));
  }

  @Test
  void makesWritableReplicaReadOnlyFirst() {
    Verdict verdict = select(site1Server(writable("0-1-521")), site2Server(writable("0-1-21")));
    assertEquals(TWO, only(verdict.toMakeReadOnly()).address());
    assertTrue(verdict.toAdopt().isEmpty());
  }

  @Test
  void reportsReplicaWithErrantTransactions() {
    List<ServerObservation> both =
        List.of(site1Server(writable("0-1-521")), site2Server(writable("0-1-521,0-2-17")));
    assertContains(assertRefused(selector.evaluate(both, false, 0)), "are being compared");
    Verdict later = selector.evaluate(both, false, 8 * SECOND);
    assertContains(assertRefused(later), "is missing transactions that 10.2.0.1:3306 of site2 has");
  }

  @Test
  void doesNotAdoptServerWritableOnlyByAdministrators() {
    ServerObservation behind = site2Server(writable("0-1-21").writableByAdministratorsOnly());
    Verdict restarted = select(site1Server(stopped("0-1-521")), behind);
    assertEquals(TWO, only(restarted.toMakeReadOnly()).address());
    assertEquals("wait for MPP to make it read-only", remedy(restarted));
    assertEquals(List.of(behind), select(site1Server(stopped("0-1-21")), behind).toMakeReadOnly());

    ServerObservation other =
        server(TWO, writable("0-2-5").writableByAdministratorsOnly().noSource());
    Verdict apart = select(site1Server(stopped("0-1-521")), other);
    assertStartsWith(assertRefused(apart), "no server has every transaction");
    assertEquals(List.of(), apart.toMakeReadOnly(), "an operator has to choose");
    assertEquals(List.of(), select(site1Server(writable("0-1-521")), other).toMakeReadOnly());
  }

  @Test
  void forceDoesNotOverrideSecondWritableServer() {
    ServerObservation primary = site1Server(writable("0-1-521"));
    Verdict open = selectForced(primary, site2Server(writable("0-1-521,0-2-17")));
    assertTrue(open.toAdopt().isEmpty() && open.toMakeReadOnly().isEmpty());
    assertContains(remedy(open), "SET GLOBAL read_only=1");
    Verdict mySql = selectForced(primary, site2Server(writable("0-1-521").version("8.4.3")));
    assertContains(remedy(mySql), "SET GLOBAL super_read_only=1");
    assertEquals(
        ONE,
        only(selectForced(primary, site2Server(stopped("0-1-521,0-2-17"))).toAdopt()).address());
  }

  @Test
  void adoptsWritableServerInCircularReplication() {
    assertEquals(ONE, only(selectInRing(replica("0-1-521")).toAdopt()).address());
    Verdict verdict =
        select(site1Server(stopped("0-1-521")), site2Server(writable("0-1-521").replicating()));
    assertContains(assertRefused(verdict), "may be a replica without read_only");
  }
}
