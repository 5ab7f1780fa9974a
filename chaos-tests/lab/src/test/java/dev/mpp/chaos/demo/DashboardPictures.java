package dev.mpp.chaos.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes dashboard screenshots for manual review. {@code chaos-tests/bench/dashboard-first-paint.sh}
 * measures the load time. This class is not part of any build; run it with:
 *
 * <pre>
 * ./mvnw test -pl chaos-tests/lab -am -Pbrowser -Dtest=DashboardPictures
 * </pre>
 */
class DashboardPictures {
  private static final Path SCREENSHOT_DIRECTORY = Path.of("target", "dashboard");
  private static final int PORT_OFFSET = 9_500;
  private static final LabPorts PORTS = LabPorts.demo(PORT_OFFSET);

  @TempDir private Path folder;

  /** Operations that cause or fix a problem in a running demo. */
  private record DemoActions(Lab demo, LabSite active) {

    LabSite standby() {
      return demo.peer(active);
    }

    DemoActions kill(ProcessKind part, LabSite... sites) {
      List.of(sites).forEach(site -> demo.control(ProcessKind.Action.KILL, part, site));
      return this;
    }

    void executeWithoutBinlog(LabSite site, String statements) {
      demo.server(site).runWithoutBinlog(statements);
    }

    void executeOnActive(String statements) {
      String unused = demo.server(active).run(statements);
    }

    String runCli(String... arguments) {
      return demo.node(standby()).runCli(arguments).output();
    }
  }

  /**
   * A deployment state to capture.
   *
   * @param undo any cleanup needed besides restarting killed processes
   */
  private record Situation(String name, Consumer<DemoActions> inject, Consumer<DemoActions> undo) {

    Situation(String name, Consumer<DemoActions> inject) {
      this(name, inject, p -> {});
    }
  }

  private static final List<Situation> SITUATIONS =
      List.of(
          new Situation("healthy", p -> {}),
          new Situation("database", p -> p.kill(ProcessKind.MYSQL, p.active())),
          new Situation(
              "site",
              p -> p.kill(ProcessKind.NODE, p.active()).kill(ProcessKind.MYSQL, p.active())),
          new Situation(
              "isolated", p -> p.demo().cutUplink(p.active()), p -> p.demo().healNetwork()),
          new Situation("witness", p -> p.kill(ProcessKind.NODE, LabSite.WITNESS)),
          new Situation("both databases", p -> p.kill(ProcessKind.MYSQL, p.active(), p.standby())),
          new Situation(
              "witness and standby",
              p -> p.kill(ProcessKind.NODE, LabSite.WITNESS).kill(ProcessKind.MYSQL, p.standby())),
          new Situation(
              "drained",
              p -> p.runCli("site", "drain", p.standby().label(), "--reason", "new disks"),
              p -> p.runCli("site", "return", p.standby().label(), "--reason", "done")),
          new Situation(
              "paused",
              p -> p.runCli("pause", "--reason", "switch firmware"),
              p -> p.runCli("resume", "--reason", "done")),
          new Situation(
              "password refused",
              p -> p.executeWithoutBinlog(p.active(), "ALTER USER mpp IDENTIFIED BY 'another'"),
              p ->
                  p.executeWithoutBinlog(
                      p.active(),
                      "ALTER USER mpp IDENTIFIED BY '"
                          + p.demo().server(p.active()).secret("mpp")
                          + "'")),
          new Situation(
              "replication broken",
              p -> {
                p.executeOnActive("CREATE DATABASE d; CREATE TABLE d.t (n INT PRIMARY KEY)");
                p.executeWithoutBinlog(p.standby(), "DO SLEEP(2); INSERT INTO d.t VALUES (1)");
                p.executeOnActive("INSERT INTO d.t VALUES (1)");
              },
              p -> p.executeWithoutBinlog(p.standby(), "DELETE FROM d.t; START SLAVE")),
          new Situation(
              "observed",
              p ->
                  p.runCli(
                      "service",
                      "release",
                      "--keep-accounts",
                      "--config",
                      "mpp.yml",
                      "--reason",
                      "test"),
              p -> p.runCli("service", "manage", "--reason", "done")));

  @Test
  void firstPaint() throws Exception {
    LabConsole console = new LabConsole(System.out);
    try (DashboardBrowser browser = DashboardBrowser.start(SCREENSHOT_DIRECTORY);
        Lab demo = Demo.prepare(new LabDirectory(folder), PORT_OFFSET, Optional.empty(), console)) {
      demo.startAll();
      LabSite queriedSite = demo.peer(demo.awaitReady());
      browser
          .measureFirstPaint("http://%s:%d/".formatted(queriedSite.address(), PORTS.http()))
          .forEach(console::log);
    }
  }

  /**
   * Also writes the CLI and dashboard text of each situation to {@code situations.md} for
   * comparison.
   */
  @Test
  void everySituation() throws Exception {
    try (DashboardBrowser browser = DashboardBrowser.start(SCREENSHOT_DIRECTORY);
        Lab demo =
            Demo.prepare(
                new LabDirectory(folder),
                PORT_OFFSET,
                Optional.empty(),
                new LabConsole(System.out))) {
      demo.useRelays();
      demo.startAll();
      Page page = browser.page();
      for (Situation situation : SITUATIONS) {
        DemoActions actions = new DemoActions(demo, demo.awaitReady());
        page.navigate("http://%s:%d/".formatted(actions.standby().address(), PORTS.http()));
        situation.inject().accept(actions);
        page.waitForTimeout(15_000); // Lets the deployment reach a steady state.
        browser.inspect(situation.name().replace(' ', '-'));
        String markdown =
            "## %s%n%n```%n%s%n```%n%n%s%n%n"
                .formatted(
                    situation.name(),
                    actions.runCli("status").strip(),
                    (page.locator("article").innerText()
                            + "\n"
                            + page.locator("#action").innerText())
                        .replaceAll("\\n+", "\n\n"));
        Files.writeString(
            SCREENSHOT_DIRECTORY.resolve("situations.md"),
            markdown,
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
        situation.undo().accept(actions);
        demo.heal();
      }
    }
  }

  @Test
  void loginCommandAndStaleData() throws Exception {
    try (DashboardBrowser browser = DashboardBrowser.start(SCREENSHOT_DIRECTORY);
        Lab demo =
            Demo.prepare(
                new LabDirectory(folder),
                PORT_OFFSET,
                Optional.empty(),
                new LabConsole(System.out))) {
      demo.startAll();
      LabSite first = demo.awaitReady();
      LabSite second = demo.peer(first);
      Page page = browser.page();
      page.navigate("http://%s:%d/".formatted(second.address(), PORTS.http()));
      page.getByText("Drain " + first.label()).click();
      browser.inspect("login");
      page.locator("input[name=token]").fill(DashboardIT.createOperatorToken(demo, second));
      page.keyboard().press("Enter");
      assertThat(page.locator("dialog")).containsText("Dry run");
      browser.inspect("command");
      page.keyboard().press("Escape");

      browser.replayStatus(
          browser.captureStatus(
              "DOWN", () -> demo.control(ProcessKind.Action.KILL, ProcessKind.MYSQL, first)));
      browser.inspect("failover");
      browser.simulateUnreachableNodes();
      assertThat(page.getByRole(AriaRole.ALERT)).containsText("Stale data");
      browser.inspect("stale");
    }
  }
}
