package dev.mpp.chaos.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static dev.mpp.chaos.demo.DashboardScheme.HTTP;
import static dev.mpp.chaos.demo.DashboardScheme.HTTPS;
import static dev.mpp.chaos.lab.LabSite.SITE1;
import static dev.mpp.chaos.lab.LabSite.SITE2;
import static dev.mpp.chaos.lab.LabSite.WITNESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import dev.mpp.CloseableStack;
import dev.mpp.TcpProxy;
import dev.mpp.chaos.bench.StubServer;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabNode.Program;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks in a browser how users reach a service's page, log in and lose their session. All tests
 * share three real nodes, whose database servers are stubs.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(300)
class DashboardLoginIT {
  private static final LabPorts PORTS = LabPorts.demo(9_650);
  private static final CloseableStack FIXTURE = new CloseableStack();
  private static final Map<LabSite, String> ALICE = new HashMap<>();
  private static final String OPENID_LINK = "Log in with your organisation's account";
  private static final String SESSION_ENDED = "Your session has ended.";

  @TempDir private static Path folder;
  private static DashboardBrowser browser;
  private static Lab lab;
  private static String service;
  private static String bob;

  private final CloseableStack resources = new CloseableStack();
  private Page page;

  @BeforeAll
  static void startNodes() throws Exception {
    browser = FIXTURE.add(DashboardBrowser.start(Path.of("target", "dashboard")));
    LocalOpenIdProvider provider = FIXTURE.add(new LocalOpenIdProvider());
    // The witness is listed first, so that the order of mpp.yml does not favour a database site.
    LabTopology topology =
        LabTopology.demo(PORTS)
            .withSites(List.of(WITNESS, SITE1, SITE2))
            .withServices(2)
            .withoutFailsafe()
            .withExtraConfig(DashboardScheme.prepareHttps(folder, PORTS) + provider.renderConfig());
    List<String> options = List.of("-XX:TieredStopAtLevel=1");
    lab =
        FIXTURE.add(
            new Lab(
                new LabDirectory(folder),
                new LabConsole(System.out),
                topology,
                Optional.empty(),
                HostRequirements.findServer(Optional.empty()),
                site ->
                    site.witness()
                        ? Program.installed(options)
                        : StubServer.nodeProgram(topology, options)));
    lab.startAll();
    service = topology.serviceName(1);
    lab.sites().forEach(site -> HTTPS.awaitListening(browser.page(), lab, site));
    for (LabSite site : topology.dataSites()) {
      ALICE.put(site, DashboardScheme.createToken(lab, site, "alice", "operator"));
    }
    bob = DashboardScheme.createToken(lab, SITE1, "bob", "viewer");
  }

  @AfterAll
  static void stopNodes() throws Exception {
    FIXTURE.close();
  }

  @BeforeEach
  void resetBrowser() {
    page = browser.page();
    page.unrouteAll();
    page.navigate("about:blank");
    page.context().clearCookies();
  }

  @AfterEach
  void closeResources() throws Exception {
    resources.close();
  }

  @ParameterizedTest
  @EnumSource
  void linkOnAnotherSiteOpensServicePage(DashboardScheme scheme) {
    scheme.logIn(page, lab, SITE1, ALICE.get(SITE1));
    String wiki = "http://127.0.0.1:%d/wiki".formatted(PORTS.http());
    String link = "<a href=\"%s\">Database</a>".formatted(serviceUrl(scheme, SITE1));
    page.route(
        wiki, r -> r.fulfill(new Route.FulfillOptions().setContentType("text/html").setBody(link)));
    page.navigate(wiki);

    page.getByText("Database").click();
    assertShowsService(page, SITE1);
    assertThat(page).hasURL(serviceUrl(scheme, SITE1));
    assertThat(page.locator("#user")).containsText("alice");
    page.goBack();
    assertThat(page).hasURL(wiki);
  }

  @ParameterizedTest
  @EnumSource
  void movesToSameServiceAtDatabaseSiteWhenNodeDies(DashboardScheme scheme) {
    scheme.logIn(page, lab, SITE1, ALICE.get(SITE1));
    // The witness answers the page's probe first.
    page.route(
        scheme.url(lab, SITE2) + "dashboard/icon.svg?*",
        route -> {
          page.waitForTimeout(300);
          route.resume();
        });
    page.navigate(serviceUrl(scheme, SITE1));
    assertShowsService(page, SITE1);

    killNodeUntilEndOfTest(SITE1);
    assertThat(page).hasURL(scheme.url(lab, SITE2) + "?from=site1#" + service);
    if (scheme == HTTPS) {
      enterToken(page, ALICE.get(SITE2));
    }
    assertShowsService(page, SITE2);
    browser.inspect("moved-" + scheme);
  }

  @Test
  void movesToWitnessIfNoDatabaseSiteAnswers() {
    page.route(HTTP.url(lab, SITE2) + "**", _ -> {});
    page.navigate(serviceUrl(HTTP, SITE1));
    assertShowsService(page, SITE1);

    killNodeUntilEndOfTest(SITE1);
    assertThat(page.getByText("Open site2")).hasAttribute("href", serviceUrl(HTTP, SITE2));
    assertShowsService(page, WITNESS);
  }

  @ParameterizedTest
  @EnumSource
  void openIdLoginReturnsToServicePage(DashboardScheme scheme) {
    page.navigate(serviceUrl(scheme, SITE1));
    openLoginDialog(page, scheme);
    page.getByText(OPENID_LINK).click();
    assertThat(page.getByText(LocalOpenIdProvider.LOGIN_LINK)).isVisible();
    // Another tab's login dialog must not disturb the login in progress.
    Page other = openTab(scheme.url(lab, SITE1));
    openLoginDialog(other, scheme);
    assertThat(other.getByText(OPENID_LINK)).isVisible();

    page.getByText(LocalOpenIdProvider.LOGIN_LINK).click();
    assertShowsService(page, SITE1);
    assertThat(page).hasURL(serviceUrl(scheme, SITE1));
    assertThat(page.locator("#user")).containsText("openid:ann, operator");
    assertThat(other.locator("#user")).containsText("openid:ann, operator");
    assertThat(other.locator("dialog")).hasCount(0);
  }

  @Test
  void logoutClearsEveryTab() {
    page.navigate(serviceUrl(HTTPS, SITE1));
    enterToken(page, ALICE.get(SITE1));
    assertShowsService(page, SITE1);
    Page other = openTab(HTTPS.url(lab, SITE1));
    assertThat(other.locator("#services")).containsText(service);

    page.getByText("Log out").click();
    assertCleared(page, "You have logged out.");
    assertCleared(other, SESSION_ENDED);
    browser.inspect("logged-out");

    enterToken(page, bob);
    assertShowsService(page, SITE1);
    assertThat(other.locator("#services")).containsText(service);
  }

  @Test
  void backButtonShowsNothingAfterLogout() {
    HTTPS.logIn(page, lab, SITE1, ALICE.get(SITE1));
    page.navigate(serviceUrl(HTTPS, SITE1));
    assertShowsService(page, SITE1);
    page.navigate(HTTPS.url(lab, SITE1) + "?later");
    page.getByText("Log out").click();
    assertCleared(page, "You have logged out.");

    page.goBack();
    assertThat(page).hasURL(serviceUrl(HTTPS, SITE1));
    assertCleared(page, "Log in");
  }

  @Test
  void failedLogoutSaysSoAndCanBeRepeated() {
    HTTPS.logIn(page, lab, SITE1, ALICE.get(SITE1));
    page.navigate(serviceUrl(HTTPS, SITE1));
    assertShowsService(page, SITE1);
    page.route("**/api/v1/session", Route::abort);
    page.getByText("Log out").click();
    assertThat(page.locator("dialog")).containsText("Your session may still be valid");

    page.unrouteAll();
    page.locator("dialog button.primary").click();
    assertCleared(page, "You have logged out.");
  }

  @Test
  void revokedTokenClearsPageAndOffersLogin() {
    HTTPS.logIn(page, lab, SITE1, DashboardScheme.createToken(lab, SITE1, "carol", "operator"));
    page.navigate(serviceUrl(HTTPS, SITE1));
    page.getByText("Pause failover").click();
    assertThat(page.locator("dialog")).containsText(service);

    String config = lab.node(SITE1).configFile().toString();
    lab.node(SITE1).runCli("token", "remove", "carol", "--config", config).orFail("token remove");
    assertCleared(page, SESSION_ENDED);
    browser.inspect("session-ended");
    enterToken(page, ALICE.get(SITE1));
    assertShowsService(page, SITE1);
  }

  /** The browser deletes the cookie when the session expires. */
  @Test
  void expiredSessionClearsPage() {
    HTTPS.logIn(page, lab, SITE1, ALICE.get(SITE1));
    page.navigate(serviceUrl(HTTPS, SITE1));
    assertShowsService(page, SITE1);
    page.context().clearCookies();
    assertCleared(page, SESSION_ENDED);
  }

  @Test
  void commandOffersLoginAfterSessionEndedOverHttp() {
    HTTP.logIn(page, lab, SITE1, ALICE.get(SITE1));
    page.navigate(serviceUrl(HTTP, SITE1));
    assertThat(page.locator("#user")).containsText("alice");
    page.getByText("Pause failover").click();
    page.getByLabel("Reason").fill("firmware");
    Locator submit = page.locator("dialog button.primary").first();
    assertThat(submit).isEnabled();

    page.context().clearCookies();
    assertThat(page.locator("#user")).containsText(SESSION_ENDED);
    assertShowsService(page, SITE1);
    submit.click();
    enterToken(page, ALICE.get(SITE1));
    assertThat(page.locator("#user")).containsText("alice");
    assertThat(page.locator("dialog")).containsText("The command was not run");
    assertThat(page.getByLabel("Reason")).hasValue("firmware");
    assertThat(submit).isEnabled();
    browser.inspect("command-after-new-login");
  }

  @ParameterizedTest
  @EnumSource
  void secondTabNoticesChangeOfUser(DashboardScheme scheme) {
    scheme.logIn(page, lab, SITE1, ALICE.get(SITE1));
    page.navigate(serviceUrl(scheme, SITE1));
    Page other = openTab(serviceUrl(scheme, SITE1));
    assertThat(other.locator("#user")).containsText("alice");
    other.getByText("Pause failover").click();

    page.getByText("Log out").click();
    openLoginDialog(page, scheme);
    enterToken(page, bob);
    assertThat(other.locator("#user")).containsText("bob, viewer");
    assertThat(other.locator("dialog")).hasCount(0);
    assertShowsService(other, SITE1);
  }

  @ParameterizedTest
  @EnumSource
  void tunnelsToTwoNodesKeepSeparateSessions(DashboardScheme scheme) throws IOException {
    Page first = logInThroughTunnel(scheme, SITE1, bob);
    Page second = logInThroughTunnel(scheme, SITE2, ALICE.get(SITE2));
    assertThat(second.locator("#user")).containsText("alice");
    assertEquals(200, first.evaluate("async () => (await fetch('api/v1/session')).status"));

    second.getByText("Log out").click();
    assertThat(second.locator("#user")).hasText("Log in");
    first.reload();
    assertThat(first.locator("#user")).containsText("bob");
  }

  private Page logInThroughTunnel(DashboardScheme scheme, LabSite site, String token)
      throws IOException {
    TcpProxy tunnel =
        resources.add(new TcpProxy(new InetSocketAddress(site.address(), scheme.port(PORTS))));
    Page tab = openTab(scheme.url("localhost", tunnel.port()) + "#" + service);
    openLoginDialog(tab, scheme);
    enterToken(tab, token);
    assertThat(tab.getByText("Log out")).isVisible();
    assertShowsService(tab, site);
    return tab;
  }

  private void killNodeUntilEndOfTest(LabSite site) {
    lab.control(ProcessKind.Action.KILL, ProcessKind.NODE, site);
    resources.add(
        () -> {
          lab.start(ProcessKind.NODE, site);
          HTTPS.awaitListening(page, lab, site);
        });
  }

  private Page openTab(String url) {
    Page tab = resources.add(page.context().newPage());
    tab.navigate(url);
    return tab;
  }

  private static String serviceUrl(DashboardScheme scheme, LabSite site) {
    return scheme.url(lab, site) + "#" + service;
  }

  /** Over HTTPS, the dialog opens by itself. */
  private static void openLoginDialog(Page tab, DashboardScheme scheme) {
    if (scheme == HTTP) {
      tab.locator("#user").getByText("Log in").click();
    }
  }

  private static void enterToken(Page tab, String token) {
    tab.locator("input[name=token]").fill(token);
    tab.locator("input[name=token]").press("Enter");
  }

  private static void assertShowsService(Page tab, LabSite site) {
    assertThat(tab.locator("#queried-site")).containsText("Connected to " + site.label());
    assertThat(tab.locator("#breadcrumb b")).hasText(service);
    assertThat(tab.locator("#topology")).isVisible();
  }

  /** Asserts that the tab offers a login, and that not even a hidden element describes a site. */
  private static void assertCleared(Page tab, String notice) {
    assertThat(tab.locator("dialog")).containsText(notice);
    assertThat(tab.locator("input[name=token]")).isVisible();
    assertThat(tab).hasTitle("MPP");
    for (String secret : List.of(service, SITE1.label(), SITE1.address())) {
      assertFalse(tab.content().contains(secret), secret);
    }
  }
}
