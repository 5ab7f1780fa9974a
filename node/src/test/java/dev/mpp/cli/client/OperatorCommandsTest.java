package dev.mpp.cli.client;

import static dev.mpp.Records.with;
import static dev.mpp.cli.Shell.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.AtBench;
import dev.mpp.cli.OperatorBench.Result;
import dev.mpp.cli.Screen;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.NodeOverride;
import dev.mpp.core.model.NodeType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.node.api.FakeControl;
import dev.mpp.node.api.Snapshots;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.proto.v1.ConfiguredPool;
import dev.mpp.proto.v1.OrderAnswer;
import dev.mpp.proto.v1.OrderAnswer.Outcome;
import dev.mpp.proto.v1.OrderReply;
import dev.mpp.proto.v1.Setting;
import java.io.StringWriter;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The operators' orders and questions, word for word, against a real server on loopback. */
final class OperatorCommandsTest extends AtBench {

  @BeforeEach
  void start() throws Exception {
    control.answer = FakeControl.done("done");
  }

  @Test
  void anOverrideGoesThroughAsWritten() {
    Result done =
        mpp(
            "server",
            "set",
            "10.1.0.2",
            "--state",
            "fail_online",
            "--status",
            "ok_warn",
            "--type",
            "primary",
            "--weight",
            "7",
            "--for",
            "90s",
            "--user",
            "ann",
            "--reason",
            "disk\nis slow");
    assertEquals(new Result(0, "OK: done\n", ""), done);
    NodeOverride what =
        NodeOverride.parse("state", "FAILED_ONLINE")
            .with(NodeOverride.parse("status", "OK_WARN"))
            .with(NodeOverride.parse("type", "PRIMARY"))
            .with(NodeOverride.parse("weight", "7"));
    assertEquals(
        new SiteEvent.OperatorOverride(
            Snapshots.SERVICE,
            Snapshots.S1,
            what,
            TimeUnit.SECONDS.toNanos(90),
            Snapshots.WALL + 90_000,
            "ann",
            "disk is slow"),
        control.orders.getFirst());
    assertEquals(0, mpp("server", "unset", "10.1.0.2:3306", "--user", "ann").exit());
    assertEquals(
        new SiteEvent.OperatorLift(Snapshots.SERVICE, Snapshots.S1, "ann", ""),
        control.orders.get(1));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          switchovr           | mpp: there is no command switchovr (did you mean switchover?); see mpp --help
          switchovr --help    | mpp: there is no command switchovr (did you mean switchover?); see mpp --help
          server mvoe --help  | mpp server: there is no command mvoe; see mpp server --help
          node restrat --help | mpp node: there is no command restrat (did you mean restart?); see mpp node --help
          """)
  void helpForACommandThatThereIsNot(String args, String message) {
    Result wrong = mpp(args);
    assertEquals(new Result(2, "", message + "\n"), wrong);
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
  void wrongInputNamesTheFlagTheValueAndTheRemedy(String args, String message) {
    Result wrong = mpp("server set 10.1.0.2 " + args);
    assertEquals(2, wrong.exit());
    assertTrue(wrong.err().startsWith("mpp: " + message), wrong.err());
    assertEquals(List.of(), control.orders);
  }

  @Test
  void anotherSitesNodeIsRefusedSayingWhomToAsk() {
    assertEquals(
        new Result(
            1,
            "",
            "mpp: refused: 10.2.0.1:3306 is not a server of site1; it is a server of site2: run this"
                + " on the MPP host of that site, or ask its node (--node)\n"),
        mpp("server", "set", "10.2.0.1", "--weight", "0", "--reason", "x"));
    assertTrue(
        mpp("recover", "--pool", "nowhere").err().contains("nowhere is not a pool or service of"));
    assertEquals(2, mpp("recover").exit());
    assertTrue(mpp("recover", "--pool", "x", "--copied").err().contains("said of one server"));
    assertEquals(List.of(), control.orders);
  }

  @Test
  void theDaemonsCommandStaysWhatItWas() {
    Result missing = mpp("node");
    assertEquals(2, missing.exit());
    assertTrue(missing.err().contains("Missing required option: '--config=FILE'"), missing.err());
    Result none = mpp("node", "--config", "/nonexistent/mpp.yml", "--check");
    assertEquals(2, none.exit());
    String help = mpp("node", "--help").out();
    for (String word : List.of("--bootstrap", "restart", "stop", "SIGTERM")) {
      assertTrue(help.contains(word), help);
    }
  }

  @Test
  void everyCommandExplainsItself() {
    for (String command :
        List.of(
            "server set",
            "server unset",
            "pause",
            "resume",
            "activate-primary",
            "recover",
            "forget",
            "is-active",
            "checkpoint",
            "plan timing")) {
      Result help = mpp(command + " --help");
      assertEquals(0, help.exit(), command);
      assertTrue(help.out().contains("Exit status"), help.out());
      assertTrue(help.out().lines().allMatch(l -> l.length() <= 100), help.out());
    }
    for (String group : List.of("server", "site", "simulate", "plan")) {
      assertEquals(2, mpp(group).exit());
      assertEquals(0, mpp(group, "--help").exit());
    }
  }

  private static NodeSnapshot twoServices() {
    NodeSnapshot s = Snapshots.standard();
    NodeSnapshot.Service v = s.services().getFirst();
    var shop =
        new NodeSnapshot.Service(
            new ServiceName("shop.eraser.com"),
            v.entry(),
            v.leaseEnd(),
            false,
            Long.MIN_VALUE,
            "",
            List.of());
    return with(s, "services", List.of(v, shop));
  }

  @Test
  void aPauseOfOneOfSeveralServicesNamesIt() {
    assertEquals(2, mpp("pause").exit());
    control.snapshot = twoServices();
    assertEquals(
        new Result(
            1,
            "",
            "mpp: refused: there are several services; name one: mysql.eraser.com,"
                + " shop.eraser.com\n"),
        mpp("pause", "--reason", "x"));
    assertTrue(
        mpp("pause", "shop.eraser.org", "--reason", "x")
            .err()
            .contains("there is no service shop.eraser.org; there is mysql.eraser.com, shop"));
    control.answer = FakeControl.done("mysql.eraser.com is not paused");
    assertEquals(
        new Result(0, "OK: mysql.eraser.com is not paused\n", ""),
        mpp("resume", "MYSQL.eraser.com"));
    assertEquals(0, mpp("resume", "--all").exit());
    assertEquals(3, control.orders.size());
    assertEquals(List.of(), control.watchers);
  }

  @Test
  void onlyTheHolderSaysYes() {
    assertEquals(new Result(0, "10.1.0.1:3306 is ACTIVE\n", ""), mpp("is-active", "10.1.0.1"));
    assertEquals(new Result(0, "", ""), mpp("is-active", "10.1.0.1", "--quiet"));
    assertEquals(
        new Result(1, "10.1.0.2:3306 is not ACTIVE: it is FAILED_OFFLINE\n", ""),
        mpp("is-active", "10.1.0.2"));
    Result foreign = mpp("is-active", "10.2.0.1");
    assertEquals(1, foreign.exit());
    assertTrue(foreign.err().contains("ask a node of its own site"), foreign.err());
    control.snapshot = Snapshots.lease(Snapshots.standard(), Snapshots.NOW + 1_000_000_000L);
    assertEquals(
        "10.1.0.1:3306 is not ACTIVE: site1 does not hold the lease\n",
        mpp("is-active", "10.1.0.1").out());
    control.snapshot =
        Snapshots.snapshot(
            List.of(Snapshots.node(Snapshots.P1, NodeType.PRIMARY, 0, Status.OK, State.ACTIVE, "")),
            true,
            Status.OK,
            Snapshots.NOW - 3_500_000_000L);
    assertEquals(
        new Result(
            1, "10.1.0.1:3306 is not ACTIVE: the asked node decided nothing for 3.5 s\n", ""),
        mpp("is-active", "10.1.0.1"));
    assertEquals(1, mpp("is-active", "10.1.0.1", "-q").exit());
    assertEquals(2, mpp("is-active", "2001:db8::1").exit());
  }

  @Test
  void aCheckpointIsProbed() {
    assertEquals(
        new Result(0, "OK external:http:www.google.com:default after 12.3 ms: HTTP 200\n", ""),
        mpp("checkpoint", "external:http:www.google.com:default"));
    Result fail = mpp("checkpoint", "edge:simple:router.site1.eraser.com:default");
    assertEquals(1, fail.exit());
    assertTrue(fail.out().startsWith("FAIL edge:simple:router"), fail.out());
    Result nonsense = mpp("checkpoint", "nonsense");
    assertEquals(
        new Result(1, "", "mpp: refused: \"nonsense\" is not class:method:target:profile\n"),
        nonsense);
  }

  @Test
  void anOrderThatIsRefusedInPartSaysBoth() {
    StringWriter out = new StringWriter();
    Terminal terminal = Screen.of(out, out);
    OrderReply reply =
        OrderReply.newBuilder()
            .addAnswers(OrderAnswer.newBuilder().setOutcome(Outcome.DONE).setText("a is paused"))
            .addAnswers(OrderAnswer.newBuilder().setOutcome(Outcome.REFUSED).setText("b is not"))
            .build();
    CliFailure failure =
        assertThrows(CliFailure.class, () -> Answers.print(terminal, reply, false));
    assertEquals("OK: a is paused\n", out.toString());
    assertEquals("refused: b is not", failure.getMessage());
    assertEquals(1, failure.exitCode());
  }

  @Test
  void aPoolIsShownAsConfigured() {
    for (String site : List.of("site1", "site2", "site4")) {
      control.pools.add(
          ConfiguredPool.newBuilder()
              .setSite(site)
              .setService(Snapshots.SERVICE.name())
              .setName("pool_" + site)
              .setLogic("failover")
              .setLine("name:pool_" + site + ";primary:10.1.0.1")
              .setYaml("pool:\n  name: pool_" + site + "\n")
              .addAllPolicies(
                  List.of(Setting.newBuilder().setKey("fail-at").setValue("FAIL").build()))
              .addNodes(Snapshots.P1.toString())
              .build());
    }
    control.snapshot = Snapshots.silent(Snapshots.standard());
    String all = mpp("list", "pool", "site1", "--all").out();
    assertTrue(all.contains("line: name:pool_site1;primary:10.1.0.1\n"), all);
    assertTrue(all.contains("fail-at: FAIL\n"), all);
  }

  @Test
  void aRefusalSaysWhy() {
    assertFalse(mpp("activate-primary", "mysql.eraser.com", "--user", "ann").out().isEmpty());
    assertEquals(
        new SiteEvent.OperatorActivate(Snapshots.SERVICE, Optional.empty(), "ann", ""),
        control.orders.getFirst());
    control.answer =
        FakeControl.refused(
            "the PRIMARY is not STANDBY but FAILED_OFFLINE", "recover it first: mpp recover H");
    assertEquals(
        new Result(
            1,
            "",
            "mpp: refused: the PRIMARY is not STANDBY but FAILED_OFFLINE\n"
                + "  -> recover it first: mpp recover H\n"),
        mpp("activate-primary"));
  }
}
