package dev.mpp.chaos.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows a failover in the dashboard: the ACTIVE server is killed, the other site takes over, the
 * server returns, the user switches back, and the node serving the page is killed. Screenshots go
 * to {@code target/dashboard}; {@link DashboardPictures} captures the remaining states.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(400)
@Tag("nightly")
class DashboardIT {
  static final String SERVICE = "db.example.com";

  @TempDir private Path folder;

  @Test
  void showsFailoverAndPerformsSwitchover() throws Exception {
    LabDirectory home = new LabDirectory(folder);
    LabPorts ports = LabPorts.demo(9_500);
    try (DashboardBrowser browser = DashboardBrowser.start(Path.of("target", "dashboard"));
        Lab demo = Demo.prepare(home, 9_500, Optional.empty(), new LabConsole(System.out))) {
      demo.startAll();
      LabSite initialActive = demo.awaitReady();
      LabSite initialStandby = demo.peer(initialActive);
      Page page = browser.page();
      page.navigate("http://%s:%d/".formatted(initialStandby.address(), ports.http()));
      assertDashboardShows(page, "OK", initialActive);
      assertThat(page.locator("#topology")).containsText("Pool OK");
      assertThat(page.locator("#topology .checkpoints.OK")).hasCount(6);
      assertThat(page.locator("#servers figure").first()).containsText("Replication lag (s)");
      browser.assertAccessibleAndErrorFree("healthy");
      browser.takeScreenshots("healthy");

      demo.control(ProcessKind.Action.KILL, ProcessKind.MYSQL, initialActive);
      assertDashboardShows(page, "DEGRADED", initialStandby);
      Locator failover = page.locator("#timeline > .outage").first();
      assertThat(page.locator(".recent-event").first()).containsText("Last failover");
      assertThat(page.locator("#topology")).containsText("Pool down");
      page.locator("article").getByText("docs/runbooks/servers.md#server-down").click();
      assertThat(page.locator("dialog.manual")).containsText("Database server problems");
      page.keyboard().press("Escape");
      assertThat(failover.locator("h3")).hasText("Failover " + SERVICE);
      failover.locator("summary").click();
      assertThat(failover).containsText("ConfirmActive epoch 2");
      browser.assertAccessibleAndErrorFree("after a failover");
      browser.takeScreenshots("failover");

      demo.start(ProcessKind.MYSQL, initialActive);
      assertDashboardShows(page, "OK", initialStandby);
      switchOver(page, createOperatorToken(demo, initialStandby), initialActive);
      assertDashboardShows(page, "OK", initialActive);
      assertThat(page.locator("#timeline")).containsText("by alice");

      demo.control(ProcessKind.Action.KILL, ProcessKind.NODE, initialStandby);
      assertThat(page.locator("#queried-site"))
          .containsText(initialStandby.label() + " is unreachable");
      assertDashboardShows(page, "DEGRADED", initialActive);
    }
  }

  /** Starts a switchover from the dashboard, logging in with the token when prompted. */
  private static void switchOver(Page page, String token, LabSite target) {
    page.getByText("Switch over to " + target.label()).click();
    page.getByLabel("Token").fill(token);
    page.keyboard().press("Enter");
    page.getByLabel("Reason").fill("disk replacement");
    Locator dialog = page.locator("dialog");
    dialog.locator("button", containing("Switch %s over to".formatted(SERVICE))).click();
    dialog.locator("button", containing("Close")).click();
  }

  private static Locator.LocatorOptions containing(String text) {
    return new Locator.LocatorOptions().setHasText(text);
  }

  static String createOperatorToken(Lab demo, LabSite site) {
    String config = demo.node(site).configFile().toString();
    return demo.node(site)
        .runCliWithInput("", "token", "add", "alice", "--role", "operator", "--config", config)
        .lines()
        .filter(line -> !line.contains(" ")) // The other lines are explanatory text.
        .findFirst()
        .orElseThrow();
  }

  /** Asserts the status level in the headline and the ACTIVE server in the topology diagram. */
  static void assertDashboardShows(Page page, String level, LabSite active) {
    assertThat(page.locator("article > .level")).containsText(level);
    assertThat(page.locator("#topology .ACTIVE.OK")).containsText(active.address());
  }
}
