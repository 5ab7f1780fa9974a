package dev.mpp.cli.show;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.TextAssertions.collapseWhitespace;
import static dev.mpp.cli.CliRunner.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliRunner;
import dev.mpp.cli.CliTestBase;
import dev.mpp.cli.OperatorQueriesTest;
import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code mpp ready} and the readiness information in other commands. */
final class ReadyCommandTest extends CliTestBase {

  @BeforeEach
  void setUpConnectedIdenticalServers() {
    control.snapshot =
        OperatorQueriesTest.fullyConnected(
            SnapshotFixtures.snapshot(
                List.of(
                    SnapshotFixtures.healthyServer(
                        SnapshotFixtures.SITE1_PRIMARY, ServerState.ACTIVE)),
                true));
    setStandbySqlMode("STRICT_TRANS_TABLES");
  }

  private void setStandbySqlMode(String mode) {
    control.setServerSetting(
        "11.4.5-MariaDB-log",
        "sql_mode",
        server -> server.equals(SnapshotFixtures.SITE1_PRIMARY) ? "STRICT_TRANS_TABLES" : mode);
  }

  @Test
  void drillAbortsWhenStandbyIsLostDuringPrompt() {
    StringWriter out =
        new StringWriter() {
          @Override
          public void flush() {
            if (toString().contains("Type the name")) {
              control.snapshot = control.snapshot.withPeers(List.of());
            }
          }
        };
    CliRunner confirmingCli = fixture.shell().withInput(SERVICE + "\n");
    confirmingCli
        .run(out, new StringWriter(), "drill --reason x")
        .assertExit(1)
        .assertErrContains("changed since the drill was planned");
    assertEquals(List.of(), control.submittedEvents);
  }

  @Test
  void identicalStandbyIsReady() {
    mpp("ready")
        .assertOutContains(": READY\n", "10.2.0.1:3306 STANDBY: matches the ACTIVE server")
        .assertExit(0);
    mpp("status").assertOutOmits("Detail:", "to review");
  }

  @Test
  void statusOnlyCountsAdviceAndCountsSharedFindingsOnce() {
    var access = Finding.warning(new CheckId("MPP_SCHEMA_ACCESS"), "w can change mpp.*", "revoke");
    var identical = control.profiles;
    control.profiles =
        (site, service, server) ->
            identical
                .findProfile(site, service, server)
                .map(p -> p.withSection(ServerProfile.Kind.ENGINE, Map.of("app.t", "MyISAM")))
                .map(p -> p.withFindings(List.of(access)));
    mpp("status")
        .assertExit(0)
        .assertOutContains("! 2 readiness findings to review")
        .assertOutOmits("differ", "MyISAM");
    mpp("ready").assertExit(4).unwrapped().assertOutContains("uses MyISAM", access.description());
  }

  @Test
  void listsNotesOfAllSitesOnceAndStaysReady() {
    var cascade = Finding.passed(new CheckId("NEEDS_RESEED"), "a delete from t cascades");
    var identical = control.profiles;
    control.profiles =
        (site, service, server) -> {
          var file = Finding.passed(new CheckId("SAVED_FILES"), site + " keeps a file");
          return identical
              .findProfile(site, service, server)
              .map(p -> p.withFindings(List.of(cascade, file)));
        };
    mpp("status").assertExit(0).assertOutOmits("to review");
    mpp("ready")
        .assertExit(0)
        .assertOutContains(": READY\n", "STANDBY: matches the ACTIVE server")
        .unwrapped()
        .assertOutContains(
            "Notes NEEDS_RESEED a delete from t cascades SAVED_FILES site1 keeps a file SAVED_FILES site2 keeps a file");
  }

  @Test
  void inspectionFromBeforeReseedEndedIsNotCompared() {
    var identical = control.profiles;
    control.profiles =
        (site, service, server) ->
            identical
                .findProfile(site, service, server)
                .map(
                    profile ->
                        server.equals(SnapshotFixtures.SITE1_PRIMARY)
                            ? profile.withSection(ServerProfile.Kind.SCHEMA, Map.of("app", ""))
                            : profile
                                .withSection(ServerProfile.Kind.SCHEMA, Map.of())
                                .withMeasurement(ServerProfile.BEHIND, 1));
    mpp("status").assertExit(0).assertOutOmits("is missing", "--reseed");
    mpp("ready").unwrapped().assertOutContains("not compared with the ACTIVE server yet");
  }

  @Test
  void reportsDriftWithoutBlockingFailover() {
    setStandbySqlMode("ANSI");
    mpp("ready %s", SERVICE)
        .assertExit(4)
        .unwrapped()
        .assertOutContains("ERROR SQL_MODE sql_mode is ANSI, but");
    mpp("ready --json").assertOutContains("\"check\" : \"SQL_MODE\"");
    mpp("status")
        .unwrapped()
        .assertOutContains("10.2.0.1:3306: sql_mode is ANSI")
        .assertOutOmits("to review");
    mpp("ready --blockers %s site2", SERVICE)
        .unwrapped()
        .assertOutContains("After a takeover: 10.2.0.1:3306: sql_mode is");
  }

  @Test
  void skippedComparisonIsNotReportedAsMatch() {
    var complete = control.profiles;
    control.profiles =
        (site, service, server) ->
            complete
                .findProfile(site, service, server)
                .map(profile -> profile.withSkippedCheck("accounts", "mpp mysql prepare"));
    mpp("ready")
        .assertExit(0)
        .unwrapped()
        .assertOutContains("NOT_CHECKED COMPARISON 10.2.0.1:3306: accounts not compared")
        .assertOutOmits("matches the ACTIVE server");
    mpp("ready --json").assertOutContains("CHECK_RESULT_NOT_CHECKED");
  }

  private void addSlowStandby(boolean persistent) {
    var backlog = new ApplyBacklog(ApplyBacklog.State.ESTIMATED, 9_000, 19_000, persistent);
    var active = SnapshotFixtures.healthyServer(SnapshotFixtures.SITE1_PRIMARY, ServerState.ACTIVE);
    var standby =
        SnapshotFixtures.healthyServer(SnapshotFixtures.SITE1_SECONDARY, ServerState.STANDBY);
    control.snapshot =
        OperatorQueriesTest.fullyConnected(
            SnapshotFixtures.snapshot(List.of(active, standby.withBacklog(backlog)), true));
  }

  @Test
  void warnsOnlyWhenPredictedFailoverTimeStaysHigh() {
    String prediction = "predicted failover time: about 20 s (10.1.0.2:3306 has 9000 transactions";
    addSlowStandby(false);
    mpp("ready").assertExit(0).unwrapped().assertOutContains(prediction);
    mpp("status").unwrapped().assertOutContains(prediction).assertOutOmits("slow-failover");
    addSlowStandby(true);
    mpp("ready").assertExit(4).unwrapped().assertOutContains(prediction, "enable parallel apply");
    mpp("status").unwrapped().assertOutContains("enable parallel apply", "[slow-failover]");
  }

  @Test
  void uncomparedServerIsNotReady() {
    control.profiles = (site, service, server) -> Optional.empty();
    mpp("ready").assertExit(4).assertOutContains("not compared with the ACTIVE server yet");
  }

  @Test
  void pairCanFailOverWithoutQuorum() {
    NodeSnapshot snapshot = SnapshotFixtures.standard();
    var pair =
        new LeaseStoreHealth("", "pair: site2 up", 0, 1, "", LeaseStoreHealth.Participation.PAIR);
    control.snapshot =
        snapshot.withPeers(snapshot.peers().subList(0, 1)).withLeaseStoreHealth(pair);
    CliResult result = mpp("ready");
    result.unwrapped().assertOutContains("if site1 is unreachable, it must first be proven down");
    result.assertOutContains("site2     would take over");
    assertEquals(4, result.exitCode(), "a server of site1 is down");

    CliResult plan = mpp("ready --site-lost site1").assertExit(0);
    String text = collapseWhitespace(plan.out());
    assertContains(
        text,
        "site2 takes over once site1 is proven down",
        "failure detection 9.0 s site1 must be unreachable");
    assertNotContains(text, "election");
  }

  @Test
  void forecastsLossOfRegion() {
    var members =
        Map.of(
            new SiteId("site1"), new SiteSettings.Member(false, 100, Optional.of("west")),
            new SiteId("site2"), new SiteSettings.Member(false, 90, Optional.of("east")),
            new SiteId("site3"), new SiteSettings.Member(true, 0, Optional.of("west")));
    control.snapshot = control.snapshot.withMembers(members);

    mpp("ready").unwrapped().assertOutContains("if region west were lost, only 1 of 3 nodes");
    mpp("ready --region-lost west").assertExit(1).assertOutContains("If region west were lost now");
    assertContains(
        collapseWhitespace(mpp("ready --region-lost north").assertExit(1).err()),
        "unknown region north; the configured regions are [east, west]");
    mpp("status").assertOutContains("Region: region west is ACTIVE");
  }

  @Test
  void notReadyWhenFailoverWouldLoseQuorum() {
    control.snapshot = SnapshotFixtures.standard();
    mpp("ready")
        .assertExit(1)
        .unwrapped()
        .assertOutContains("NOT READY a failover would NOT work now");
    mpp("ready no.such.service").assertExit(1);
  }

  @Test
  void statusReadyAndSwitchoverNameSkippedChecks() {
    String switchover = "switchover --to site2 --dry-run";
    mpp(switchover).unwrapped().assertOutContains("ok checks");
    mpp(switchover + " --force").unwrapped().assertOutContains("WARN checks");

    mapProfiles(profile -> profile.withSkippedCheck("accounts", ""));
    mpp("ready").assertExit(0).assertOutContains(": READY, PARTLY CHECKED\n");
    mpp("status").assertExit(0).unwrapped().assertOutContains("not checked: COMPARISON");
    mpp(switchover)
        .assertExit(0)
        .unwrapped()
        .assertOutContains("WARN checks", "not checked: COMPARISON");

    setStandbySqlMode("ANSI");
    mpp(switchover + " --force")
        .assertExit(0)
        .unwrapped()
        .assertOutContains("WARN checks", "overridden by --force");
  }

  private void mapProfiles(UnaryOperator<ServerProfile> change) {
    var before = control.profiles;
    control.profiles =
        (site, service, server) -> before.findProfile(site, service, server).map(change);
  }

  private void addChannel(ServerAddress server, ServerProfile.Kind state) {
    mapProfiles(
        profile ->
            profile.address().equals(server)
                ? profile.withSection(state, Map.of("shop", "old:3306"))
                : profile);
  }

  @Test
  void externalChannelDegradesOnlyWhileActiveServerDoesNotRunIt() {
    // The last profile of a former ACTIVE server that crashed.
    addChannel(SnapshotFixtures.SITE2_PRIMARY, ServerProfile.Kind.CHANNEL);
    mpp("status")
        .assertExit(1)
        .unwrapped()
        .assertOutContains("old:3306", "not running on the ACTIVE server");
    mpp("switchover --to site2 --dry-run").assertExit(0);

    addChannel(SnapshotFixtures.SITE1_PRIMARY, ServerProfile.Kind.CHANNEL);
    mpp("status").assertExit(0);
    mpp("ready").assertExit(4).unwrapped().assertOutContains("WARNING CHANNEL");
    mpp("switchover --to site2 --dry-run").assertExit(1);
  }

  private void changeOperatorSettings(UnaryOperator<OperatorSettings> change) {
    control.snapshot =
        SnapshotFixtures.mapLeases(
            control.snapshot, entry -> entry.withSettings(change.apply(entry.settings())));
  }

  @Test
  void observedServiceIsNeitherOkNorReady() {
    changeOperatorSettings(
        before ->
            before.withManagement(
                Optional.of(
                    new ManagementState(
                        ManagementState.Mode.OBSERVED,
                        Optional.of(new SiteId("site1")),
                        "ann",
                        "trial"))));
    mpp("status --short").assertExit(1).assertOutContains("OBSERVING " + SERVICE);
    mpp("ready")
        .assertExit(1)
        .assertOutContains(": OBSERVING\n")
        .unwrapped()
        .assertOutOmits("would work now");
  }

  @Test
  void notReadyWhileActiveServerIsPinned() {
    var pin = new SiteView.OverrideView(ServerOverride.parse("state", "ACTIVE"), 0, "ann", "");
    var pinned =
        SnapshotFixtures.healthyServer(SnapshotFixtures.SITE1_PRIMARY, ServerState.ACTIVE)
            .withOverride(Optional.of(pin));
    control.snapshot =
        OperatorQueriesTest.fullyConnected(SnapshotFixtures.snapshot(List.of(pinned), true));
    mpp("ready").assertExit(1).unwrapped().assertOutContains("NOT READY", "is pinned ACTIVE");
  }

  @Test
  void degradedServiceIsNotReady() {
    var problem =
        new NodeFault(
            FaultCode.CERTIFICATE_EXPIRING, "has an expired certificate", Optional.empty());
    control.snapshot =
        control.snapshot.withLocalView(control.snapshot.localView().withProblems(List.of(problem)));
    mpp("ready").assertExit(4).unwrapped().assertOutContains("has an expired certificate");
  }
}
