package dev.mpp.cli.client;

import static dev.mpp.TextAssertions.assertStartsWith;
import static dev.mpp.cli.CliRunner.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliTestBase;
import dev.mpp.cli.TestTerminals;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.core.event.OperatorOverrideBuilder;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.api.FakeNodeControl;
import dev.mpp.proto.v1.ConfiguredPool;
import dev.mpp.proto.v1.OperatorReply;
import dev.mpp.proto.v1.OperatorResult;
import dev.mpp.proto.v1.OperatorResult.Outcome;
import dev.mpp.proto.v1.Setting;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.ServiceBuilder;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.io.StringWriter;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the exact output of operator commands and queries against an operator server on loopback.
 */
final class OperatorCommandsTest extends CliTestBase {

  @BeforeEach
  void start() throws Exception {
    control.nextResults = FakeNodeControl.done("done");
  }

  @Test
  void forwardsServerOverride() {
    String options = "--state fail_online --status ok_warn --type primary --weight 7";
    mpp("server set 10.1.0.2 " + options + " --for 90s --user ann --reason %s", "disk\nis slow")
        .assertExactly(0, "OK: done\n", "");
    ServerOverride override =
        ServerOverride.parse("state", "FAILED_ONLINE")
            .mergedWith(ServerOverride.parse("status", "OK_WARN"))
            .mergedWith(ServerOverride.parse("type", "PRIMARY"))
            .mergedWith(ServerOverride.parse("weight", "7"));
    assertEquals(
        OperatorOverrideBuilder.builder()
            .service(SnapshotFixtures.SERVICE)
            .server(SnapshotFixtures.SITE1_SECONDARY)
            .override(override)
            .requestedBy("ann")
            .reason("disk is slow")
            .durationNanos(TimeUnit.SECONDS.toNanos(90))
            .untilWallMillis(SnapshotFixtures.WALL_MILLIS + 90_000)
            .build(),
        control.submittedEvents.getFirst());
    mpp("server unset 10.1.0.2:3306 --user ann").assertExit(0);
    assertEquals(
        new SiteEvent.OperatorClearOverride(
            SnapshotFixtures.SERVICE, SnapshotFixtures.SITE1_SECONDARY, "ann", ""),
        control.submittedEvents.get(1));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          switchovr           | mpp: unknown command switchovr (did you mean switchover?); see mpp --help
          switchovr --help    | mpp: unknown command switchovr (did you mean switchover?); see mpp --help
          server mvoe --help  | mpp server: unknown command mvoe; see mpp server --help
          node restrat --help | mpp node: unknown command restrat (did you mean restart?); see mpp node --help
          """)
  void reportsUnknownCommand(String args, String message) {
    mpp(args).assertExactly(2, "", message + "\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --reason x                    | nothing to set: give --state, --status, --type or --weight
          --weight 7                    | mpp server set needs --reason "…"
          --state up --reason x         | --state up is not one of ACTIVE, STANDBY, FAILED_ONLINE, FAILED_OFFLINE
          --state unknown --reason x    | --state unknown: a server cannot be held UNKNOWN
          --status good --reason x      | --status good is not one of OK, OK_INFO, OK_WARN, OK_CRITICAL, FAIL
          --type master --reason x      | --type master is not one of PRIMARY, SECONDARY
          --weight 1001 --reason x      | --weight 1001 is not a whole number from 0 to 1000
          --weight -1 --reason x        | --weight -1 is not a whole number from 0 to 1000
          --weight 1 --for 5 --reason x | --for 5 is not a duration; write 90s, 30m, 2h or 3d
          --weight 1 --for 31d --reason x | --for 31d is outside 1s to 30d
          --weight 1 --for 0s --reason x | --for 0s is outside 1s to 30d
          """)
  void invalidInputReportsFlagValueAndRemedy(String args, String message) {
    CliResult wrong = mpp("server set 10.1.0.2 " + args).assertExit(2);
    assertStartsWith(wrong.err(), "mpp: " + message);
    assertEquals(List.of(), control.submittedEvents);
  }

  @Test
  void refusesRemoteServerAndNamesItsSite() {
    mpp("server set 10.2.0.1 --weight 0 --reason x")
        .assertExactly(
            1,
            "",
            "mpp: refused: 10.2.0.1:3306 is not a server of site1; it is a server of site2: use"
                + " --at site2, or run the command on the MPP host of that site\n");
    mpp("recover --pool nowhere").assertErrContains("nowhere is not a pool or service of");
    mpp("recover").assertExit(2);
    mpp("recover --pool x --reseeded").assertErrContains("requires a single server");
    assertEquals(List.of(), control.submittedEvents);
  }

  @Test
  void nodeCommandKeepsDaemonOptions() {
    mpp("node").assertExit(2).assertErrContains("Missing required option: '--config=FILE'");
    mpp("node --help").assertOutContains("--bootstrap", "restart", "stop", "SIGTERM");
  }

  @ParameterizedTest
  @CsvSource({
    "ready --blockers --timing, use only one of",
    "ready --blockers --site-lost site1, use only one of",
    "ready mysql.eraser.com site2, --blockers SERVICE SITE",
    "ready --blockers --site site2, --blockers SERVICE SITE",
    "switchover --to-primary --to site2, --to-primary excludes",
    "switchover --to-primary --cancel, --to-primary excludes",
    "site drain site1 --keep-active --force --reason x, which --keep-active omits",
  })
  void rejectsConflictingOptions(String command, String message) {
    mpp(command).assertExit(2).assertErrContains(message);
    assertEquals(List.of(), control.submittedEvents);
  }

  @Test
  void commandsProvideHelp() {
    for (String command :
        List.of(
            "server set",
            "server unset",
            "pause",
            "resume",
            "switchover",
            "recover",
            "service forget",
            "server is-active",
            "site checkpoint",
            "config check",
            "ready")) {
      CliResult help = mpp(command + " --help");
      assertEquals(0, help.exitCode(), command);
      help.assertOutContains("Exit status").assertMaxWidth(100);
    }
    for (String group : List.of("server", "site", "service", "config")) {
      mpp(group).assertExit(2);
      mpp(group, "--help").assertExit(0);
    }
  }

  private static NodeSnapshot twoServices() {
    NodeSnapshot snapshot = SnapshotFixtures.standard();
    NodeSnapshot.Service service = snapshot.services().getFirst();
    var shop =
        ServiceBuilder.builder()
            .name(new ServiceName("shop.eraser.com"))
            .entry(service.entry())
            .leaseEndNanos(service.leaseEndNanos())
            .holdsLease(false)
            .validUntilNanos(Long.MIN_VALUE)
            .summary("")
            .addresses(List.of())
            .build();
    return snapshot.withServices(List.of(service, shop));
  }

  @Test
  void pauseRequiresServiceNameWhenAmbiguous() {
    mpp("pause").assertExit(2);
    control.snapshot = twoServices();
    mpp("pause --reason x")
        .assertExactly(
            1,
            "",
            "mpp: refused: there are several services; name one: mysql.eraser.com,"
                + " shop.eraser.com\n");
    mpp("pause shop.eraser.org --reason x")
        .assertErrContains(
            "there is no service shop.eraser.org; available services: mysql.eraser.com, shop");
    control.nextResults = FakeNodeControl.done("mysql.eraser.com is not paused");
    mpp("resume MYSQL.eraser.com").assertExactly(0, "OK: mysql.eraser.com is not paused\n", "");
    mpp("resume --all").assertExit(0);
    assertEquals(3, control.submittedEvents.size());
    assertEquals(List.of(), control.watchers);
  }

  @Test
  void isActiveSucceedsOnlyAtLeaseHolder() {
    mpp("server is-active 10.1.0.1").assertExactly(0, "10.1.0.1:3306 is ACTIVE\n", "");
    mpp("server is-active 10.1.0.1 --quiet").assertExactly(0, "", "");
    mpp("server is-active 10.1.0.2")
        .assertExactly(1, "10.1.0.2:3306 is not ACTIVE: it is FAILED_OFFLINE\n", "");
    mpp("server is-active 10.2.0.1")
        .assertExit(3)
        .assertErrContains("cannot reach the node of site2");
    mpp("server is-active 10.2.0.1 --at site1")
        .assertExit(1)
        .assertErrContains("ask a node of its own site");
    control.snapshot =
        SnapshotFixtures.withLeaseEnd(
            SnapshotFixtures.standard(), SnapshotFixtures.NOW_NANOS + 1_000_000_000L);
    assertEquals(
        "10.1.0.1:3306 is not ACTIVE: site1 does not hold the lease\n",
        mpp("server is-active 10.1.0.1").out());
    control.snapshot =
        SnapshotFixtures.snapshot(
            List.of(
                SnapshotFixtures.healthyServer(SnapshotFixtures.SITE1_PRIMARY, ServerState.ACTIVE)),
            true,
            HealthLevel.OK,
            SnapshotFixtures.NOW_NANOS - 3_500_000_000L);
    mpp("server is-active 10.1.0.1")
        .assertExactly(
            1, "10.1.0.1:3306 is not ACTIVE: the contacted node has been stalled for 3.5 s\n", "");
    mpp("server is-active 10.1.0.1 -q").assertExit(1);
    mpp("server is-active 2001:db8::1").assertExit(2);
  }

  @Test
  void probesCheckpoint() {
    mpp("site checkpoint external:http:www.google.com:default")
        .assertExactly(0, "OK external:http:www.google.com:default after 12.3 ms: HTTP 200\n", "");
    CliResult fail =
        mpp("site checkpoint edge:simple:router.site1.eraser.com:default").assertExit(1);
    assertStartsWith(fail.out(), "FAIL edge:simple:router");
    mpp("site checkpoint nonsense")
        .assertExactly(1, "", "mpp: refused: \"nonsense\" is not class:method:target:profile\n");
  }

  @Test
  void partialRefusalReportsBothResults() {
    StringWriter out = new StringWriter();
    Terminal terminal = TestTerminals.of(out, out);
    OperatorReply reply =
        OperatorReply.newBuilder()
            .addResults(OperatorResult.newBuilder().setOutcome(Outcome.DONE).setText("a is paused"))
            .addResults(OperatorResult.newBuilder().setOutcome(Outcome.REFUSED).setText("b is not"))
            .build();
    CliFailure failure =
        assertThrows(CliFailure.class, () -> OperatorRequests.printReply(terminal, reply, false));
    assertEquals("OK: a is paused\n", out.toString());
    assertEquals("refused: b is not", failure.getMessage());
    assertEquals(1, failure.exitCode());
  }

  @Test
  void listsPoolConfiguration() {
    for (String site : List.of("site1", "site2", "site4")) {
      control.pools.add(
          ConfiguredPool.newBuilder()
              .setSite(site)
              .setService(SnapshotFixtures.SERVICE.name())
              .setName("pool_" + site)
              .setLogic("failover")
              .setSpec("name:pool_" + site + ";primary:10.1.0.1")
              .addAllPolicies(
                  List.of(Setting.newBuilder().setKey("fail-at").setValue("FAIL").build()))
              .build());
    }
    control.snapshot = SnapshotFixtures.withUnreachableSite2(SnapshotFixtures.standard());
    mpp("list pool site1 --all")
        .assertOutContains("line: name:pool_site1;primary:10.1.0.1\n", "fail-at: FAIL\n");
  }

  @Test
  void refusalIncludesReasonAndRemedy() {
    control.nextResults = FakeNodeControl.started("the PRIMARY is being made ACTIVE");
    assertFalse(mpp("switchover --to-primary mysql.eraser.com --user ann").out().isEmpty());
    assertEquals(
        new SiteEvent.OperatorActivate(SnapshotFixtures.SERVICE, Optional.empty(), "ann", ""),
        control.submittedEvents.getLast());
    control.nextResults =
        FakeNodeControl.refused(
            "the PRIMARY is not STANDBY but FAILED_OFFLINE", "recover it first: mpp recover H");
    mpp("switchover --to-primary")
        .assertExactly(
            1,
            "",
            "mpp: refused: the PRIMARY is not STANDBY but FAILED_OFFLINE\n"
                + "  -> recover it first: mpp recover H\n");
  }
}
