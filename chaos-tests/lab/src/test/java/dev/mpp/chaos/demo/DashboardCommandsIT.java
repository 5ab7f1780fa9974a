package dev.mpp.chaos.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabNode.Program;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks in a browser that the dialog of a command ends with the outcome that the database servers
 * confirm. The tests share a deployment with {@code site-failback}, so site1 is ACTIVE at the start
 * of each. They are ordered to avoid the wait between two automatic switchovers.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DashboardCommandsIT {
  private static final DashboardScheme SCHEME = DashboardScheme.selected();
  private static final LabPorts PORTS = LabPorts.demo(9_560);
  private static final LabTopology TOPOLOGY =
      LabTopology.demo(PORTS).withManagedReplication().withExtraConfig("    site-failback: auto");
  private static final LabSite SITE1 = TOPOLOGY.dataSites().getFirst();
  private static final LabSite SITE2 = TOPOLOGY.dataSites().getLast();

  private DashboardBrowser browser;
  private Page page;
  private Lab lab;
  private String operatorToken;

  @BeforeAll
  void startDeployment(@TempDir Path folder) {
    browser = DashboardBrowser.start(Path.of("target", "dashboard"));
    page = browser.page();
    lab =
        new Lab(
            new LabDirectory(folder),
            new LabConsole(System.out),
            SCHEME.applyTo(TOPOLOGY, folder),
            Optional.empty(),
            HostRequirements.findServer(Optional.empty()),
            _ -> Program.installed(List.of("-XX:TieredStopAtLevel=1")));
    lab.startAll();
    LabSite active = lab.awaitReady();
    lab.server(active).run("CREATE DATABASE shop");
    lab.server(active).run("CREATE TABLE shop.orders (id INT AUTO_INCREMENT PRIMARY KEY)");
    operatorToken = DashboardIT.createOperatorToken(lab, SITE2);
  }

  @AfterAll
  void stopDeployment() {
    if (browser != null) {
      browser.close();
    }
    if (lab != null) {
      lab.close();
    }
  }

  @BeforeEach
  void openDashboard() {
    page.unrouteAll();
    page.context().clearCookies();
    // On a busy machine, the page would otherwise move to a site where the user has no session.
    page.context().route("**/dashboard/icon.svg*", route -> route.abort());
    SCHEME.grantAccess(page, lab, SITE2);
    page.navigate(SCHEME.url(lab, SITE2));
    assertThat(page.locator("#writes .level")).containsText("site1");
    assertThat(page.locator("#resilience .level")).hasText("Yes");
  }

  @Test
  @Order(1)
  void offersNoCommandsToViewer() {
    assertThat(button("Drain site1…")).isEnabled();
    logIn(DashboardIT.createToken(lab, SITE2, "victor", "viewer"));
    assertThat(page.locator("#action .actions")).hasText("Your role, viewer, cannot run commands.");
    if (SCHEME == DashboardScheme.HTTP) {
      button("Log out").click();
      assertThat(button("Drain site1…")).isEnabled();
    }
  }

  @Test
  @Order(2)
  void cancelsRunningSwitchover() throws SQLException {
    logIn(operatorToken);
    preview("Switch over to site2…");
    try (Connection _ = blockApplierOfSite2()) {
      confirm();
      assertOutcome("In progress");
      page.locator("dialog").getByText("Cancel the switchover").click();
      assertOutcome("Cancelled");
      assertThat(page.locator(".outcome")).containsText("alice: cancelled in the dashboard");
      assertWriter(SITE1);
    }
    browser.inspect("switchover-cancelled");
  }

  @Test
  @Order(3)
  void followsDrainAndReturnToTheirOutcomes() throws SQLException {
    logIn(operatorToken);
    preview("Pause failover…");
    confirm();
    assertOutcome("Done");
    button("Close").click();
    assertThat(button("Switch over to site2…")).isDisabled();
    assertThat(page.locator(".obstacle")).containsText("automatic failover is paused");
    browser.inspect("paused");

    preview("Drain site1…");
    confirm();
    assertOutcome("Blocked");
    assertThat(page.locator(".outcome")).containsText("because the service is paused");
    try (Connection _ = blockApplierOfSite2()) {
      var _ = lab.node(SITE1).runCli("resume");
      assertThat(page.locator(".outcome")).containsText("is switching over to site2");
      var _ = lab.node(SITE1).runCli("switchover", "--cancel", "--reason", "not now");
      assertOutcome("Rolled back");
      assertThat(page.locator(".outcome")).containsText("Do not stop site1 yet");
      assertWriter(SITE1);
    }
    browser.inspect("drain-rolled-back");
    assertOutcome("Done");
    assertWriter(SITE2);
    button("Close").click();

    assertThat(button("Switch over to site1…")).isDisabled();
    assertThat(page.locator(".obstacle", hasText("Switch over"))).containsText("site1 is drained");
    preview("Return site1…");
    assertThat(page.locator(".preview")).containsText("will switch over to site1");
    browser.inspect("return-preview");
    confirm();
    assertOutcome("Done");
    assertWriter(SITE1);
  }

  @Test
  @Order(4)
  void reportsOutcomeOfSwitchoverWhenRequestOrReplyIsLost() {
    String command = "**/api/v1/commands/switchover";
    logIn(operatorToken);
    preview("Switch over to site2…");
    page.route(command, route -> route.abort());
    confirm();
    assertOutcome("No effect so far");
    assertWriter(SITE1);
    page.route("**/api/v1/status", route -> route.abort());
    assertOutcome("Outcome unknown");
    button("Close").click();
    page.unrouteAll();

    preview("Switch over to site2…");
    page.route(
        command,
        route -> {
          route.fetch();
          route.abort();
        });
    confirm();
    assertOutcome("Done");
    assertWriter(SITE2);
    assertThat(page.locator(".outcome")).containsText("The reply was lost");
    browser.inspect("reply-lost");
  }

  /** Keeps a switchover to site2 in its catch-up phase until the connection is closed. */
  private Connection blockApplierOfSite2() {
    Connection lock = lab.server(SITE2).runInOpenSession("LOCK TABLES shop.orders READ");
    lab.server(SITE1).run("INSERT INTO shop.orders VALUES ()");
    return lock;
  }

  private void logIn(String token) {
    // Over HTTPS, the login dialog opens by itself after a logout.
    button(SCHEME == DashboardScheme.HTTP ? "Log in" : "Log out").click();
    page.locator("input[name=token]").fill(token);
    page.keyboard().press("Enter");
    assertThat(button("Log out")).isVisible();
    assertThat(page.locator("#main")).isVisible();
  }

  /** Opens a command's dialog, again if the deployment is not ready for the command yet. */
  private void preview(String label) {
    Awaitility.await()
        .pollInSameThread()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> {
              page.keyboard().press("Escape");
              button(label).click();
              return page.locator(".preview b").textContent().equals("Dry run");
            });
  }

  private void confirm() {
    page.getByLabel("Reason").fill("rack move");
    page.locator("dialog button.primary").click();
  }

  private void assertOutcome(String title) {
    assertThat(page.locator(".outcome-title")).hasText(title);
  }

  private void assertWriter(LabSite site) {
    assertTrue(lab.server(site).isWritable(), site + " is writable");
    assertTrue(lab.server(lab.peer(site)).isReadOnly(), "the other site is read-only");
  }

  private Locator button(String name) {
    return page.getByRole(
        AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name).setExact(true));
  }

  private static Page.LocatorOptions hasText(String text) {
    return new Page.LocatorOptions().setHasText(text);
  }
}
