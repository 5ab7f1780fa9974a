package dev.mpp.chaos.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.util.regex.Pattern.CASE_INSENSITIVE;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import dev.mpp.chaos.bench.StubServer;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.lab.Workload;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.cli.Main;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.core.model.FaultCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Checks in a browser what the dashboard says about running deployments: where writes go, what is
 * broken, and whether another failure would be survived. Screenshots go to {@code
 * target/dashboard}; {@link DashboardPictures} captures further states.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(600)
class DashboardIT {
  static final String SERVICE = "db.example.com";

  private static final int PORT_OFFSET = 9_500;
  private static final LabPorts PORTS = LabPorts.demo(PORT_OFFSET);
  private static final Pattern POSITIVE_NUMBER = Pattern.compile("[1-9]");

  @TempDir private Path folder;

  private DashboardBrowser browser;
  private Page page;

  @BeforeEach
  void startBrowser() {
    browser = DashboardBrowser.start(Path.of("target", "dashboard"));
    page = browser.page();
  }

  @AfterEach
  void closeBrowser() {
    if (browser != null) {
      browser.close();
    }
  }

  @Test
  void showsFailoverAndPerformsSwitchover() {
    try (Lab demo = prepareDemo(1)) {
      demo.startAll();
      LabSite first = demo.awaitReady();
      LabSite second = demo.peer(first);
      open(second);
      try (Workload _ = startClients(demo)) {
        assertAnswers("OK", first, "Yes");
        assertThat(latestValue("Commit rate")).hasText(Pattern.compile("\\d\\d+/s"));
        assertThat(latestValue("ACK wait")).hasText(POSITIVE_NUMBER);
        assertThat(latestValue("Predicted failover")).hasText(POSITIVE_NUMBER);
        assertFalse(isOutageShaded());

        demo.control(ProcessKind.Action.KILL, ProcessKind.MYSQL, first);
        assertAnswers("DEGRADED", second, "No");
        assertThat(page.locator("#topology .server.DOWN")).containsText(first.address());
        assertThat(page.locator(".link-label")).containsText("not replicating");
        assertThat(page.locator(".blockers")).containsText(first.label());
        assertThat(page.locator(".recent-event").first()).containsText("Last failover");
        assertThat(page.locator("#markers .role")).hasText("Failover");
        assertThat(page.locator("#markers .fault")).not().hasCount(0);
        assertTrue(isOutageShaded());
        inspectService("database-down");
      }
      page.getByText("Runbook: server-down").click();
      assertThat(page.locator("dialog.manual")).containsText("Database server problems");
      browser.inspect("runbook");
      page.goBack();
      assertThat(page.locator("dialog.manual")).hasCount(0);
      Locator failover = page.locator("#timeline > .outage").first();
      assertThat(failover.locator("h3")).hasText("Failover");
      failover.locator("summary").click();
      assertThat(failover.locator("details li").first()).isVisible();

      demo.restore();
      assertAnswers("OK", second, "Yes");
      switchOver(page, createOperatorToken(demo, second), first);
      assertAnswers("OK", first, "Yes");
      assertThat(page.locator("#timeline")).containsText("by alice");
    }
  }

  @Test
  void showsIsolatedSite() {
    try (Lab demo = prepareDemo(1)) {
      demo.useRelays();
      demo.startAll();
      LabSite first = demo.awaitReady();
      open(demo.peer(first));
      try (Workload _ = startClients(demo)) {
        assertAnswers("OK", first, "Yes");
        assertThat(page.locator(".link-label")).containsText("semi-sync · lag 0 s");
        assertThat(page.locator("#connectors .vote.OK")).hasCount(2);
        assertThat(page.locator("#topology .checkpoints summary").first()).containsText("6/6 up");
        assertThat(page.locator("#topology .checkpoints li:visible")).hasCount(0);
        assertThat(page.locator(".blockers")).hasCount(0);
        assertThat(latestValue("Commit rate")).hasText(Pattern.compile("\\d\\d+/s"));
        inspectService("healthy");

        demo.cutUplink(first);
        assertAnswers("DEGRADED", demo.peer(first), "No");
        assertThat(siteBox(first).locator("h3")).containsText("isolated");
        assertThat(siteBox(first).getByText("External 0/2 up")).isVisible();
        assertThat(page.locator("#connectors .vote.DOWN")).hasCount(1);
        assertThat(page.locator(".link-label")).containsText("semi-sync");
        inspectService("site-isolated");
      }
    }
  }

  @Test
  void noPageContradictsTheServersWhileASiteIsCutOff() {
    try (Lab demo = prepareDemo(1)) {
      demo.useRelays();
      demo.startAll();
      LabSite first = demo.awaitReady();
      LabSite second = demo.peer(first);

      demo.isolate(second);
      assertEveryPageDuringIsolation(demo, second, first, "standby-cut-off");
      demo.healNetwork();
      assertAnswers("OK", first, "Yes");
      assertEquals(first, demo.awaitReady());

      demo.isolate(first);
      assertEveryPageDuringIsolation(demo, first, second, "active-cut-off");
    }
  }

  /** Reads every node's page, and leaves the isolated site's page open. */
  private void assertEveryPageDuringIsolation(
      Lab demo, LabSite isolated, LabSite writer, String name) {
    await().atMost(Duration.ofMinutes(1)).until(() -> demo.server(writer).isWritable());
    for (LabSite site : List.of(writer, LabSite.WITNESS)) {
      open(site);
      assertThat(siteBox(isolated).locator("h3")).containsText("unreachable from " + site.label());
      assertThat(page.locator("#writes .level.OK")).containsText(writer.label());
      assertThat(page.locator("#topology .writer")).containsText(writer.address());
      assertThat(page.locator("#resilience .level")).hasText("No");
      assertThat(page.locator("#topology .route")).not().containsText("not writable");
      assertThat(page).hasTitle("DEGRADED · " + SERVICE + " · MPP");
      browser.inspect(name + "-at-" + site.label());
    }

    open(isolated);
    assertThat(page.locator("#writes .level")).hasText("Unknown");
    assertThat(page.locator("#writes")).containsText(Pattern.compile("Last evidence .* ago"));
    assertThat(page.locator("#resilience .level")).hasText("Unknown");
    assertThat(page).hasTitle("UNKNOWN · " + SERVICE + " · MPP");
    assertThat(page.locator("#topology .writer")).hasCount(0);
    assertThat(page.locator("#connectors .write.DOWN")).hasCount(0);
    assertThat(page.locator("#main"))
        .not()
        .containsText(Pattern.compile("cannot write|not writable|cannot vote", CASE_INSENSITIVE));
    assertThat(page.locator("#action .actions > button:enabled")).hasCount(0);
    assertThat(page.locator(".chart canvas").first()).isVisible();
    browser.inspect(name + "-at-" + isolated.label());
    assertFalse(isOutageShaded());
    assertTrue(demo.server(writer).isWritable());
  }

  @Test
  void groupsSitesByRegion() {
    LabTopology topology = LabTopology.demo(PORTS).withManagedReplication();
    String sites =
        """
          - {name: site1, address: %s, priority: 100, region: east}
          - {name: site2, address: %s, priority: 50, region: west}
          - {name: witness, address: %s, witness: true}\
        """
            .formatted(topology.sites().stream().map(LabSite::address).toArray());
    try (Lab lab =
        new Lab(
            new LabDirectory(folder),
            new LabConsole(System.out),
            topology.withSetting("sites", sites),
            Optional.empty(),
            HostRequirements.findServer(Optional.empty()),
            _ -> Program.installed(List.of("-XX:TieredStopAtLevel=1")))) {
      lab.startAll();
      open(topology.dataSites().getFirst());
      Locator regions = page.locator("#topology .region");
      assertThat(regions.locator(".region-name"))
          .hasText(new String[] {"Region east", "Region west"});
      assertThat(regions.locator(".site h3")).hasText(new String[] {"site1", "site2"});
      assertThat(page.locator("#topology .region:has(.writer)")).hasCount(1);
      assertThat(page.locator(".summary .level")).hasText("OK");
      assertThat(page.locator("#topology .region:not(:has(.writer)) .region-state"))
          .containsText(Pattern.compile("Region (east|west) "));
      inspectService("regions");

      browser.replayStatus(copyStandbySiteIntoEachRegion());
      assertThat(regions.first().locator(".site")).hasCount(2);
      assertThat(regions.last().locator(".site")).hasCount(2);
      assertThat(page.locator("#connectors .replication")).hasCount(3);
      browser.inspect("regions-of-two-sites");
    }
  }

  /** Returns the current status with four sites, because the loopback lab has room for only two. */
  private String copyStandbySiteIntoEachRegion() {
    return (String)
        page.evaluate(
            """
            async () => {
              const status = await (await fetch("api/v1/status")).json();
              const [{verdict, addresses, activeSite}] = status.services;
              const standby = [status.local, ...status.peers.map(({view}) => view)].find(view => !view.witness && view.site !== activeSite);
              verdict.regions.forEach((region, i) => {
                const [site, host] = [`site${i + 3}`, `127.0.${i + 4}.1`];
                const view = {...structuredClone(standby), site};
                view.pools[0].servers[0].host = host;
                status.peers.push({site, witness: false, stale: false, view});
                addresses.push({site, addresses: [host]});
                region.sites.push(site);
              });
              return JSON.stringify(status);
            }
            """);
  }

  @Test
  void showsFailsafeModeAndLostSite() {
    try (Lab demo = prepareDemo(1)) {
      demo.startAll();
      LabSite first = demo.awaitReady();
      LabSite second = demo.peer(first);
      open(first);
      try (Workload _ = startClients(demo)) {
        assertAnswers("OK", first, "Yes");
        open(first); // The page leaves a node that is slow to respond while it starts.
        assertThat(page.locator("#queried-site")).hasText("Connected to " + first.label());
        demo.control(ProcessKind.Action.KILL, ProcessKind.NODE, first);
        demo.control(ProcessKind.Action.KILL, ProcessKind.NODE, LabSite.WITNESS);
        assertThat(page.locator("#queried-site"))
            .containsText(first.label() + "'s node is unreachable");
        assertThat(page.locator("article h2")).containsText("failsafe mode");
        assertAnswers("DEGRADED", first, "Unknown"); // The queried node has no quorum.
        assertThat(page.locator(".summary"))
            .containsText("MPP node at " + first.label() + " is unreachable");
        assertThat(page.locator("#writes")).containsText("writes continue");
        assertThat(page.locator("#topology .route"))
            .containsText("1 of 2 name servers unreachable");
        assertThat(siteBox(first)).containsText("Writable in failsafe mode");
        assertThat(siteBox(LabSite.WITNESS)).containsText("unreachable");
        inspectService("failsafe");

        demo.start(ProcessKind.NODE, LabSite.WITNESS);
        demo.control(ProcessKind.Action.KILL, ProcessKind.MYSQL, first);
        assertAnswers("DEGRADED", second, "No");
        assertThat(siteBox(first)).containsText("unreachable");
        assertThat(page.locator("#writes"))
            .containsText(Pattern.compile("Failover .* ago, from " + first.label()));
        assertThat(page.locator("#action")).containsText("a failover would NOT work now");
        assertThat(siteBox(first).locator(".server")).containsText("was ACTIVE");
        assertThat(page.locator("#connectors .vote.OK")).hasCount(1);
        inspectService("site-lost");

        demo.start(ProcessKind.NODE, first);
        assertThat(page.locator("#queried-site")).hasText("Connected to " + second.label());
        browser.simulateUnreachableNodes();
        page.evaluate("stop()"); // Ends the open event stream.
        assertThat(page).hasTitle("STALE · " + SERVICE + " · MPP");
      }
    }
  }

  @Test
  void showsFourServers() {
    try (Lab demo = prepareDemo(2)) {
      demo.startAll();
      LabSite active = demo.awaitReady();
      open(active);
      assertAnswers("OK", active, "Yes");
      assertThat(page.locator("#topology .server")).hasCount(4);
      assertThat(page.locator("#connectors .replication.OK")).hasCount(3);
      assertThat(page.locator(".link-label", pageText("semi-sync · lag"))).hasCount(1);
      assertThat(page.locator(".link-label", pageText("async · lag"))).hasCount(2);
      inspectService("four-servers");
    }
  }

  @Test
  void listsTenServicesWorstFirst() {
    // Twenty real servers would not fit on a CI machine. A stub commits no failsafe heartbeats.
    LabTopology topology = LabTopology.demo(PORTS).withServices(10).withoutFailsafe();
    List<String> options = List.of("-XX:TieredStopAtLevel=1");
    try (Lab lab =
        new Lab(
            new LabDirectory(folder),
            new LabConsole(System.out),
            topology,
            Optional.empty(),
            HostRequirements.findServer(Optional.empty()),
            site ->
                site.witness()
                    ? Program.installed(options)
                    : StubServer.nodeProgram(topology, options))) {
      lab.startAll();
      LabSite queried = topology.dataSites().getFirst();
      open(queried);
      assertThat(page.locator("#services tr.OK")).hasCount(10);
      assertCommandsOfRemediesAreComplete();
      assertThat(page.locator("#sites button[data-key*='services move to another site']").first())
          .hasAttribute("data-key", Pattern.compile("^Drain site\\d: \\d+ services move"));

      String down = topology.serviceName(3);
      String paused = topology.serviceName(6);
      var _ = lab.node(queried).runCli("pause", paused, "--reason", "switch firmware");
      for (LabSite site : topology.dataSites().reversed()) {
        String server = site.address() + ":" + topology.serverPort(3);
        var _ =
            lab.node(site)
                .runCli("server", "set", server, "--state", "FAILED_OFFLINE", "--reason", "disks");
      }
      Locator rows = page.locator("#services tbody tr");
      assertThat(rows.nth(0)).containsText(Pattern.compile("DOWN" + down + ".*Nowhere"));
      assertThat(rows.nth(1)).containsText("DEGRADED" + paused);
      assertThat(page.locator("#writes")).containsText("Nowhere for 1 service");
      assertThat(rows.nth(1)).containsText("switch firmware");
      assertThat(page.locator("#resilience")).containsText("Yes for 8 services");
      browser.assertOnFirstScreen("article", "#services");
      browser.inspect("ten-services");

      rows.nth(1).locator(".command").click();
      assertThat(rows.nth(1).locator(".command.copied")).isVisible();
      assertEquals("mpp resume " + paused, page.evaluate("navigator.clipboard.readText()"));

      page.locator("#services th.service button").focus();
      page.keyboard().press("Enter");
      assertThat(rows.first()).containsText(topology.serviceName(0));
      page.keyboard().press("Enter");
      assertThat(rows.first()).containsText(topology.serviceName(9));
      page.reload();
      assertThat(rows.first()).containsText(topology.serviceName(9));
      assertStoppedReplicationSortsAsWorstLag();

      page.locator("#services a", pageText(paused)).press("Enter");
      assertThat(page.locator("#resilience")).containsText("paused");
      assertThat(page.locator("#topology .route")).containsText(paused);
      assertThat(latestValue("Replication lag")).hasText("0 s");
      inspectService("one-of-ten-services");
      page.goBack();
      assertThat(rows.first()).isVisible();

      page.evaluate("location.hash = 'gone.example.com'");
      assertThat(page.locator("#notice")).containsText("no service named gone.example.com");
      page.evaluate("location.hash = ''");
      assertThat(page.locator("#notice")).isHidden();
    }
  }

  /** The stub servers cannot lag, so this changes the replication facts in a real status. */
  private void assertStoppedReplicationSortsAsWorstLag() {
    Object order =
        page.evaluate(
            """
            async () => {
              const model = await import("./dashboard/model.js");
              const status = await (await import("./dashboard/api.js")).fetchJson("status");
              const sites = model.listSites(status);
              const names = status.services.map(({service}) => service);
              const change = (index, facts) => sites.flatMap(site => site.pools).filter(pool => pool.service === names[index])
                .flatMap(pool => pool.servers).forEach(server => Object.assign(server.facts.replication ?? {}, facts));
              change(1, {lagSeconds: 900});
              change(2, {sqlThreadRunning: false, lagSeconds: undefined});
              const services = model.listServices(status, sites, []).filter(({service}) => names.indexOf(service) < 3);
              return model.sortServices(services, {column: "lag", reversed: false}).map(({service}) => names.indexOf(service));
            }
            """);
    assertEquals(List.of(2, 1, 0), order);
  }

  /**
   * The dashboard finds commands in prose. Asserts for the remedy of every fault code that no
   * option is cut off, and that the CLI understands every word.
   */
  private void assertCommandsOfRemediesAreComplete() {
    int commands = 0;
    for (FaultCode code : FaultCode.values()) {
      String remedy = code.remedy().toString().replaceAll("\\{}|HOST:PORT", "10.1.0.1:3306");
      List<?> pieces =
          (List<?>)
              page.evaluate(
                  "async text => (await import('./dashboard/copy.js')).splitCommands(text)",
                  remedy);
      for (Object piece : pieces) {
        if (piece instanceof List<?> parts && parts.getFirst().toString().startsWith("mpp ")) {
          commands++;
          String command = parts.stream().map(Object::toString).collect(Collectors.joining(" "));
          assertCliUnderstands(command.substring("mpp ".length()).split(" "), remedy);
        } else {
          assertFalse(piece.toString().startsWith(" --"), remedy);
        }
      }
    }
    assertTrue(commands > 20, "commands found: " + commands);
  }

  private static void assertCliUnderstands(String[] arguments, String remedy) {
    try {
      var _ = Main.commandLine(Terminal.system(), arguments).parseArgs(arguments);
    } catch (CommandLine.MissingParameterException e) {
      // A remedy may name a command without its arguments, but not an option without its value.
      assertFalse(e.getMessage().contains("parameter for option"), remedy);
    }
  }

  private Lab prepareDemo(int serversPerSite) {
    return Demo.prepare(
        new LabDirectory(folder),
        PORT_OFFSET,
        serversPerSite,
        Optional.empty(),
        new LabConsole(System.out));
  }

  private static Workload startClients(Lab demo) {
    return new Workload(demo.endpoints(), 1, new Workload.Clients(1, 0, false));
  }

  /** Opens a site's dashboard as soon as its node is listening. */
  private void open(LabSite site) {
    String url = "http://%s:%d/".formatted(site.address(), PORTS.http());
    // Chromium reloads a page that failed to load, which would interrupt the next navigation.
    await()
        .pollInSameThread()
        .atMost(Duration.ofMinutes(2))
        .ignoreExceptions()
        .until(() -> page.request().get(url).ok());
    page.navigate(url);
  }

  private Locator siteBox(LabSite site) {
    return page.locator("#topology .site[data-box=%s]".formatted(site.label()));
  }

  private Locator latestValue(String series) {
    return page.locator(".chart", pageText(series)).locator("b");
  }

  /**
   * Returns whether the commit rate's canvas has pixels in the colour of a period without writes.
   */
  private boolean isOutageShaded() {
    return (Boolean)
        page.evaluate(
            """
            () => {
              const canvas = document.querySelector(".chart canvas");
              const color = getComputedStyle(document.querySelector(".palette .outage")).color;
              const {data} = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
              return data.some((red, i) => i % 4 === 0 && `rgb(${red}, ${data[i + 1]}, ${data[i + 2]})` === color);
            }
            """);
  }

  /** Asserts the verdict band, and that the diagram leads through DNS to the same server. */
  private void assertAnswers(String level, LabSite writer, String survivesFailure) {
    assertThat(page.locator("#writes .level")).containsText(writer.label());
    assertThat(page.locator("#topology .writer")).containsText(writer.address());
    assertThat(page.locator("#topology .hop").last()).containsText(writer.address());
    assertThat(page.locator("#connectors .write.OK")).hasCount(2);
    assertThat(page.locator(".summary .level")).hasText(level);
    assertThat(page.locator("#resilience .level")).hasText(survivesFailure);
  }

  private void inspectService(String name) {
    browser.assertOnFirstScreen("article", "#topology-section", "#action .steps");
    browser.inspect(name);
  }

  private static Page.LocatorOptions pageText(String text) {
    return new Page.LocatorOptions().setHasText(text);
  }

  /** Starts a switchover from the dashboard, logging in with the token when prompted. */
  private static void switchOver(Page page, String token, LabSite target) {
    page.getByText("Switch over to " + target.label()).click();
    page.locator("input[name=token]").fill(token);
    page.keyboard().press("Enter");
    page.getByLabel("Reason").fill("disk replacement");
    Locator dialog = page.locator("dialog");
    dialog.locator("button", containing("Switch %s over to".formatted(SERVICE))).click();
    assertThat(dialog.locator(".outcome-title")).hasText("Done");
    dialog.locator("button", containing("Close")).click();
  }

  private static Locator.LocatorOptions containing(String text) {
    return new Locator.LocatorOptions().setHasText(text);
  }

  static String createOperatorToken(Lab demo, LabSite site) {
    return createToken(demo, site, "alice", "operator");
  }

  static String createToken(Lab demo, LabSite site, String name, String role) {
    String config = demo.node(site).configFile().toString();
    return demo.node(site)
        .runCliWithInput("", "token", "add", name, "--role", role, "--config", config)
        .lines()
        .filter(line -> !line.contains(" ")) // The other lines are explanatory text.
        .findFirst()
        .orElseThrow();
  }
}
