package dev.mpp.node.operator;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static dev.mpp.TextAssertions.collapseWhitespace;
import static dev.mpp.node.loop.InProcessSite.PRIMARY;
import static dev.mpp.node.loop.InProcessSite.SECONDARY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.JournalDetail;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.loop.InProcessSite;
import dev.mpp.node.store.JournalEntry;
import dev.mpp.node.store.OverrideRecord;
import dev.mpp.node.store.ServerRecord;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.OperatorRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests operator commands against the production controller, through the CLI, gRPC and the store.
 */
class LocalNodeControlTest {
  private static final ServerOverride ZERO_WEIGHT = ServerOverride.parse("weight", "0");
  @TempDir Path dir;

  private InProcessSite site;

  @BeforeEach
  void start() throws Exception {
    site = new InProcessSite(dir);
  }

  @AfterEach
  void stop() throws Exception {
    site.close();
    assertEquals(List.of(), site.violations);
  }

  private void restart() throws Exception {
    site.close();
    site = new InProcessSite(dir);
  }

  private CliResult runSuccessfully(String line, Object... values) {
    return site.mpp(line, values).assertExit(0);
  }

  @Test
  void overrideMovesActiveRoleWithoutSplitBrain() {
    site.awaitServer(ServerState.ACTIVE, PRIMARY);
    site.awaitServer(ServerState.STANDBY, SECONDARY);
    for (int round = 0; round < 3; round++) {
      CliResult set =
          runSuccessfully(
              "server set %s --state active --reason %s", SECONDARY, "PRIMARY is drained");
      assertStartsWith(set.out(), "OK: " + SECONDARY + " state=ACTIVE");
      site.awaitServer(ServerState.ACTIVE, SECONDARY);
      assertTrue(site.servers.get(PRIMARY).readOnly, "the former ACTIVE is fenced");
      site.mpp("server is-active %s", SECONDARY).assertExit(0);
      site.mpp("server is-active %s", PRIMARY).assertExit(1);
      site.mpp("server set %s --state ACTIVE --reason both", PRIMARY)
          .assertExit(1)
          .assertErrContains(SECONDARY + " is ACTIVE by an override");
      runSuccessfully("server unset %s", SECONDARY);
      runSuccessfully("server set %s --state ACTIVE --reason %s", PRIMARY, "and back");
      site.awaitServer(ServerState.ACTIVE, PRIMARY);
      assertTrue(site.servers.get(SECONDARY).readOnly);
      runSuccessfully("server unset %s", PRIMARY);
      site.awaitServer(ServerState.STANDBY, SECONDARY);
    }
  }

  @Test
  void anOverrideIsShownEverywhere() {
    site.awaitServer(ServerState.STANDBY, SECONDARY);
    runSuccessfully(
        "server set %s --status FAIL --weight 7 --for 1h --user ann --reason %s",
        SECONDARY, "slow\u001b[31m disk");
    ServerView n = site.awaitServer("FAIL", v -> v.status() == HealthLevel.FAIL, SECONDARY);
    assertEquals(HealthLevel.OK, n.measured());
    String status = site.mpp("status --all").out();
    assertContains(status, "[override status=FAIL weight=7 until ");
    assertContains(collapseWhitespace(status), "by ann: slow [31m disk; measured OK");
    runSuccessfully("list").assertOutContains("[override status=FAIL weight=7 until");
    runSuccessfully("status --json")
        .assertOutContains("\"weight\" : 7", "\"measuredStatus\" : \"HEALTH_LEVEL_OK\"");
    runSuccessfully("journal -n 50").assertOutContains("(by ann)");
    runSuccessfully("journal --json -n 50").assertOutContains("\"user\":\"ann\"");
  }

  /** Covers the controller's promotion blockers, the store's journal and the configured values. */
  @Test
  void queriesUseRealControllerAndStore() throws Exception {
    site.awaitServer(ServerState.ACTIVE, PRIMARY);
    site.awaitServer(ServerState.STANDBY, SECONDARY);
    String service = "mysql.eraser.test";
    runSuccessfully("ready --blockers %s site1", service).assertOutContains(": ACTIVE in epoch ");
    site.mpp("ready --blockers %s witness", service).assertExit(1);
    String states = runSuccessfully("journal --since 1 --kind state --json").out();
    assertTrue(states.lines().allMatch(l -> l.contains("\"service\":\"" + service)), states);
    assertContains(states, "STANDBY -> ACTIVE");
    CliResult plan = site.mpp("ready --site-lost witness").assertExit(1);
    assertTrue(
        plan.out().contains("1 of 3 nodes would remain"), "no other voter is up: " + plan.out());
    runSuccessfully("list site").assertOutContains("no contact since");
  }

  @Test
  void pauseIsEffectiveOnceConfirmed() {
    site.awaitServer(ServerState.ACTIVE, PRIMARY);
    site.awaitServer(ServerState.STANDBY, SECONDARY);
    assertEquals(
        "OK: mysql.eraser.test is paused\n",
        runSuccessfully("pause --user ann --reason firmware").out());
    String status = site.mpp("status --all").out();
    assertContains(status, "! PAUSED by ann: firmware");
    assertEquals(2, status.split("PAUSED", -1).length, "once is enough: " + status);
    runSuccessfully("pause --reason again").assertOutContains("is already paused by ann: firmware");
    site.servers.get(PRIMARY).kill();
    site.awaitServer("seen to fail for long", n -> n.consecutiveFailures() >= 8, PRIMARY);
    assertEquals(ServerState.STANDBY, site.serverView(SECONDARY).state());
    // An in-memory server could otherwise be promoted between two snapshots, in no measurable time.
    site.servers.get(SECONDARY).beforeMakeWritable = () -> site.awaitPhase(FailoverPhase.PROMOTION);
    assertEquals("OK: mysql.eraser.test is resumed\n", runSuccessfully("resume --all").out());
    site.awaitServer(ServerState.ACTIVE, SECONDARY);
    site.mpp("status --all").assertOutOmits("PAUSED");
    var times = runSuccessfully("ready --timing --config %s", dir.resolve("mpp.yml")).out();
    assertContains(
        times,
        "first failed poll to FAILED at site1 (" + PRIMARY + ")",
        "ACTIVE server FAILED to ACTIVE at site1 (" + SECONDARY + ")");
  }

  @Test
  void restartWithoutGraceNeedsForceOnlyWhileHoldingLease() throws Exception {
    site.awaitServer(ServerState.ACTIVE, PRIMARY);
    site.mpp("node restart --dry-run").assertExit(1).assertErrContains("--force");
    site.servers.values().forEach(s -> s.kill());
    Awaitility.await("it holds nothing")
        .atMost(Duration.ofSeconds(30))
        .until(() -> site.mpp("node restart --dry-run").exitCode() == 0);
  }

  @Test
  void reportsUncommittedPauseAsUnknown() {
    site.awaitServer(ServerState.ACTIVE, PRIMARY);
    site.leaseStore.stalled = true;
    CliResult result = site.mpp("--timeout 5 pause --reason x").assertExit(1);
    assertTrue(
        result
            .err()
            .matches(
                "(?s).*UNKNOWN: the lease store did not confirm the command within 4\\.\\d s"
                    + " .quorum may be lost.*"),
        result.err());
  }

  @Test
  void anOverrideSurvivesARestart() throws Exception {
    site.awaitServer(ServerState.STANDBY, SECONDARY);
    runSuccessfully("server set %s --weight 5 --reason slow --user ann", PRIMARY);
    runSuccessfully("server set %s --state STANDBY --for 2h --reason backup", SECONDARY);
    var originalOverride =
        site.awaitServer("overridden", n -> n.override().isPresent(), SECONDARY)
            .override()
            .orElseThrow();
    restart();
    ServerView restored = site.awaitServer("overridden", n -> n.override().isPresent(), SECONDARY);
    assertEquals(originalOverride, restored.override().orElseThrow());
    site.awaitServer(ServerState.ACTIVE, PRIMARY);
    site.servers.get(PRIMARY).kill();
    site.awaitServer(ServerState.FAILED_OFFLINE, PRIMARY);
    assertEquals(ServerState.STANDBY, site.serverView(SECONDARY).state(), "held there");
    runSuccessfully("server unset %s", SECONDARY);
    site.awaitServer(ServerState.ACTIVE, SECONDARY);
    restart();
    assertEquals(List.of("weight=5"), storedOverrides());
  }

  /** With the purpose ADD_COPY, {@code mpp server add} deletes the server's data without asking. */
  @Test
  void holdPurposeSurvivesARestartAndIgnoresTheReason() throws Exception {
    site.awaitServer(ServerState.STANDBY, SECONDARY);
    var request = OperatorRequest.newBuilder().setUser("ann").setReason("any words");
    request
        .getSetServerBuilder()
        .setServer(SECONDARY.toString())
        .getOverrideBuilder()
        .setState(ViewCodec.encode(ServerState.FAILED_ONLINE))
        .setHoldPurpose(ViewCodec.encode(HoldPurpose.ADD_COPY));
    site.execute(request.build());
    site.awaitServer("held", ServerView::isForcedFailed, SECONDARY);
    restart();
    assertEquals(
        Optional.of(HoldPurpose.ADD_COPY),
        site.awaitServer("held", ServerView::isForcedFailed, SECONDARY).holdPurpose());

    runSuccessfully("recover %s --reseeded", SECONDARY);
    String imitation = HoldPurpose.ADD_COPY.toReason("");
    runSuccessfully("server set %s --state FAILED_OFFLINE --reason %s", SECONDARY, imitation);
    assertEquals(
        Optional.empty(), site.awaitServer(ServerState.FAILED_OFFLINE, SECONDARY).holdPurpose());
  }

  @Test
  void overrideExpires() throws Exception {
    site.awaitServer(ServerState.STANDBY, SECONDARY);
    runSuccessfully("server set %s --weight 0 --for 1s --reason %s", SECONDARY, "a moment");
    site.awaitServer("overridden", n -> n.override().isPresent(), SECONDARY);
    site.awaitServer("without an override", n -> n.override().isEmpty(), SECONDARY);
    assertEquals(List.of(), storedOverrides());
    assertTrue(
        journalReasons().stream()
            .anyMatch(r -> r.startsWith("the override expired; it was set by ")),
        journalReasons().toString());
  }

  @Test
  void dropsExpiredAndInvalidOverridesOnRestart() throws Exception {
    var service = site.config.services().getFirst().name();
    site.store.save(
        new OverrideRecord(service, SECONDARY, override(ZERO_WEIGHT, 1_000, "long ago")));
    site.store.save(
        new OverrideRecord(service, PRIMARY, override(ServerOverride.NONE, 0, "from the future")));
    site.store.flush();
    restart();
    site.awaitServer(ServerState.STANDBY, SECONDARY);
    assertTrue(site.serverView(SECONDARY).override().isEmpty());
    assertEquals(List.of(), storedOverrides());
    assertTrue(
        journalReasons()
            .contains("the override expired while the node was down; set by ann: long ago"));
    assertTrue(
        journalReasons().stream().anyMatch(r -> r.startsWith("the stored override is invalid: ")));
  }

  @Test
  void listsAndForgetsRemovedPool() throws Exception {
    var service = site.config.services().getFirst().name();
    ServerAddress old = ServerAddress.parse("127.0.1.9:3306");
    site.store.save(
        new ServerRecord(
            service,
            "closed",
            old,
            4,
            HealthLevel.FAIL,
            HealthLevel.OK,
            ServerState.FAILED_OFFLINE,
            "",
            1));
    site.store.save(new OverrideRecord(service, old, override(ZERO_WEIGHT, 0, "slow")));
    site.store.flush();
    runSuccessfully("list").assertOutContains("not in mpp.yml any more: mpp service forget closed");
    site.mpp("service forget eraser")
        .assertExit(1)
        .assertErrContains("take it out of mpp.yml first");
    assertEquals(
        "OK: deleted the stored state of 127.0.1.9:3306\n",
        runSuccessfully("service forget closed").out());
    assertEquals(List.of(), storedOverrides());
    runSuccessfully("list").assertOutOmits("closed");
    site.mpp("service forget closed").assertExit(1);
    runSuccessfully("list pool --all")
        .assertOutContains(
            "name:eraser;primary:127.0.1.1:13306;secondary:127.0.1.1:13307",
            " poll.interval: 200ms\n");
  }

  @Test
  void recoverAndActivatePrimary() throws Exception {
    site.awaitServer(ServerState.ACTIVE, PRIMARY);
    site.servers.get(PRIMARY).kill();
    site.awaitServer(ServerState.ACTIVE, SECONDARY);
    CliResult recovered = runSuccessfully("recover --pool eraser --reason %s", "power is back");
    assertTrue(
        recovered
            .out()
            .matches(
                "OK: Cached level reset from FAIL/\\d+ \\(FAILED_OFFLINE\\) to OK_WARN/0"
                    + " \\(UNKNOWN\\) for "
                    + PRIMARY
                    + "\nOK: MPP checks each failed server again and returns it to service if it"
                    + " is healthy .*\n"),
        recovered.out());
    site.servers.get(PRIMARY).alive = true;
    site.awaitServer(ServerState.STANDBY, PRIMARY);
    Awaitility.await("it has caught up, and the order is accepted")
        .atMost(Duration.ofSeconds(10))
        .until(
            () ->
                site.mpp("switchover --to-primary --reason %s", "it is the better machine")
                        .exitCode()
                    == 0);
    site.awaitServer(ServerState.ACTIVE, PRIMARY);
    assertTrue(site.servers.get(SECONDARY).readOnly);
    assertEquals(
        "OK: no server of pool eraser is FAILED\n", runSuccessfully("recover --pool eraser").out());
  }

  private static OverrideView override(
      ServerOverride settings, long untilWallMillis, String reason) {
    return new OverrideView(settings, untilWallMillis, "ann", reason, Optional.empty());
  }

  /** Flushes pending writes and returns the stored overrides. */
  private List<String> storedOverrides() throws Exception {
    site.store.flush();
    return site.store.readOverrides().stream()
        .map(stored -> stored.override().settings().toString())
        .toList();
  }

  private List<String> journalReasons() throws Exception {
    site.store.flush();
    return site.store.readJournal(0, 1_000).stream()
        .map(JournalEntry::event)
        .map(e -> e.reason())
        .toList();
  }

  @Test
  void statusAnnouncesEntriesFromOtherThreadsAndJournalDatesLateOnes() throws Exception {
    site.awaitServer(ServerState.ACTIVE, PRIMARY);
    site.awaitServer(ServerState.STANDBY, SECONDARY);
    for (int i = 0; i < 5; i++) {
      site.journal(
          AppendJournalBuilder.builder()
              .service("")
              .type(JournalKind.FAILOVER)
              .subject("site2")
              .epoch(1)
              .message("missed")
              .detail(new JournalDetail.Reported(Duration.ofHours(1).toNanos()))
              .build());
      long sequence = site.store.lastSequence();
      site.awaitCondition(
          "entry " + sequence + " in the status",
          () -> site.snapshot().lastEventSequence() >= sequence);
    }

    runSuccessfully("journal --kind failover --since 30m").assertOutOmits("missed");
    runSuccessfully("journal --kind failover --since 2h").assertOutContains("missed");
  }
}
