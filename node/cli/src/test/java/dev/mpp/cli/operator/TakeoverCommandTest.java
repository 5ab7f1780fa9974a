package dev.mpp.cli.operator;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.collapseWhitespace;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliRunner;
import dev.mpp.cli.CliTestBase;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.FailsafeState;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.node.api.FakeNodeControl;
import dev.mpp.view.snapshot.FailsafeSnapshots;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that {@code mpp takeover --force} executes nothing without typed confirmation. */
final class TakeoverCommandTest extends CliTestBase {

  private static final SiteEvent TAKEOVER =
      new SiteEvent.OperatorTakeover(SnapshotFixtures.SERVICE, "alice", "site2 burnt down", true);

  /** Before prompting, the CLI sends one dry run to learn whether the site would refuse. */
  private static final SiteEvent DRY_RUN =
      new SiteEvent.DryRun(
          new SiteEvent.OperatorTakeover(SnapshotFixtures.SERVICE, "alice", "site2 burnt down"));

  @BeforeEach
  void start() {

    control.nextResults = FakeNodeControl.done("site1 claims it");
  }

  private CliRunner withInput(String typed) {
    return fixture.shell().withInput(typed);
  }

  private CliResult takeover(String typed) {
    return withInput(typed)
        .run("takeover %s --force --reason %s --user alice", SERVICE, "site2 burnt down");
  }

  @Test
  void showsRisksAndRequiresServiceName() {
    takeover(SERVICE + "\n")
        .assertExit(0)
        .assertOutContains(
            "site1 would take over " + SERVICE,
            "last contact with site2",
            "acknowledged commit",
            "If you continue:\n  site1 claims it",
            "causes split brain\nType the service name to continue:");
    assertEquals(List.of(DRY_RUN, TAKEOVER), control.submittedEvents);
  }

  @Test
  void asksToConfirmWhatTheTakeoverAssumes() {
    control.nextResults =
        CompletableFuture.completedFuture(
            List.of(
                OperatorResult.started("site1 claims it"),
                new OperatorResult.Assumption("a or b is powered off")));
    takeover(SERVICE + "\n")
        .assertExit(0)
        .assertOutContains(
            "Type the service name to confirm that a or b is powered off:",
            "OK: site1 claims it\nThe takeover has started");
    assertEquals(
        new SiteEvent.OperatorTakeover(
            SnapshotFixtures.SERVICE, "alice", "site2 burnt down", false),
        control.submittedEvents.getLast());
  }

  @Test
  void abortsOnWrongConfirmation() {
    for (String typed : List.of("", "\n", "yes\n", "y\n", SERVICE + "x\n", "mysql\n")) {
      CliResult result = takeover(typed);
      assertEquals(1, result.exitCode(), typed);
      result.assertErrContains("not confirmed; nothing was done");
      assertEquals(List.of(DRY_RUN), control.submittedEvents, typed);
      control.submittedEvents.clear();
    }
  }

  @Test
  void requiresForceAndReason() {
    CliRunner confirming = withInput(SERVICE + "\n");
    confirming.run("takeover %s --reason x", SERVICE).assertExit(2).assertErrContains("--force");
    confirming.run("takeover %s --force", SERVICE).assertExit(2).assertErrContains("--reason");
    assertEquals(List.of(), control.submittedEvents);
  }

  @Test
  void rejectsUnknownServiceBeforePrompt() {
    withInput("x\n")
        .run("takeover mysql.eraser.org --force --reason gone")
        .assertExit(1)
        .assertErrContains("mysql.eraser.org")
        .assertOutOmits("Type the");
    assertEquals(List.of(), control.submittedEvents);
  }

  @Test
  void reportsRefusalBeforePrompt() {
    control.nextResults = FakeNodeControl.refused("the other site is heard, so it is asked", "");
    CliResult result = takeover(SERVICE + "\n").assertExit(1);
    assertContains(result.combinedOutput(), "the other site is heard");
    result.assertOutOmits("Type the");
    assertEquals(List.of(DRY_RUN), control.submittedEvents);
  }

  /** Most voters are lost, so the lease store cannot commit anything. */
  @Test
  void refusesWithRemedyWithoutQuorum() {

    control.snapshot = control.snapshot.withLeaseStoreFreshAtNanos(Long.MIN_VALUE);
    CliResult result = takeover(SERVICE + "\n").assertExit(1);
    String output = collapseWhitespace(result.combinedOutput());
    assertContains(output, "has no quorum", "permanent-quorum-loss.md");
    assertEquals(List.of(), control.submittedEvents);
  }

  @Test
  void warnsOfFailsafeWriterBeforePrompt() {
    control.snapshot =
        FailsafeSnapshots.expired(
            FailsafeSnapshots.standbySite(FailsafeState.RUNNING), FailsafeSnapshots.witness());
    control.nextResults = FakeNodeControl.done("Make sure that one of them is down");
    takeover("no\n")
        .assertExit(1)
        .assertOutContains(
            "The server at site1 is still writable in failsafe mode",
            "If you continue:\n  Make sure that one of them is down")
        .assertOutOmits("No other site is ACTIVE");
  }

  @Test
  void statusShowsFailsafeModeAndItsReadiness() {
    control.failsafeConfigured = true;
    control.snapshot =
        FailsafeSnapshots.expired(FailsafeSnapshots.writerSite(FailsafeState.RUNNING));
    fixture
        .shell()
        .run("status --all")
        .assertExit(1)
        .assertOutContains("ACTIVE at site1, in failsafe mode")
        .assertOutOmits("NO ACTIVE SITE");
    control.snapshot =
        FailsafeSnapshots.leased(
            FailsafeSnapshots.writerSite(FailsafeState.READY),
            FailsafeSnapshots.standbySite(FailsafeState.READY),
            FailsafeSnapshots.witness());
    fixture.shell().run("status").assertExit(0).assertOutOmits("failsafe mode");
    control.snapshot =
        FailsafeSnapshots.leased(
            FailsafeSnapshots.writerSite(FailsafeState.NONE),
            FailsafeSnapshots.standbySite(FailsafeState.NONE),
            FailsafeSnapshots.witness());
    fixture.shell().run("status").assertExit(0).assertOutContains("failsafe mode not ready");
  }
}
