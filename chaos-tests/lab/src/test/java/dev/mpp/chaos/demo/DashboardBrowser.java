package dev.mpp.chaos.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Browser.NewContextOptions;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.BrowserType.LaunchOptions;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.ColorScheme;
import com.microsoft.playwright.options.ViewportSize;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Drives one page in the system's Chromium and provides accessibility checks, screenshots and load
 * timings. Not thread-safe.
 */
final class DashboardBrowser implements AutoCloseable {
  /** Long enough for a failover on a busy machine. */
  private static final double TIMEOUT_MILLIS = 90_000;

  private static final int VISITS = 15;
  private static final String EVENTS_URL_PATTERN = "**/api/v1/events";

  private static final ViewportSize DESKTOP = new ViewportSize(1400, 900);
  private static final ViewportSize PHONE = new ViewportSize(390, 844);

  private final Playwright playwright;
  private final com.microsoft.playwright.Browser chromium;
  private final Page page;
  private final Path screenshotDirectory;
  private final List<String> scriptErrors = new ArrayList<>();

  private DashboardBrowser(Playwright playwright, Path program, Path screenshotDirectory) {
    this.playwright = playwright;
    this.screenshotDirectory = screenshotDirectory;
    chromium =
        playwright
            .chromium()
            .launch(new LaunchOptions().setExecutablePath(program).setArgs(arguments()));
    page =
        chromium
            .newContext(
                new NewContextOptions()
                    .setViewportSize(DESKTOP)
                    .setIgnoreHTTPSErrors(true)
                    .setPermissions(List.of("clipboard-read", "clipboard-write")))
            .newPage();
    page.setDefaultTimeout(TIMEOUT_MILLIS);
    PlaywrightAssertions.setDefaultAssertionTimeout(TIMEOUT_MILLIS);
    page.onPageError(scriptErrors::add);
    page.onConsoleMessage(
        message -> {
          if (message.text().contains("Content Security Policy")) {
            scriptErrors.add(message.text());
          }
        });
  }

  /** Launches Chromium, or skips the test if Chromium or the Playwright driver is missing. */
  static DashboardBrowser start(Path screenshotDirectory) {
    Optional<Path> program =
        Stream.of(System.getenv("PATH").split(":"))
            .map(folder -> Path.of(folder, "chromium"))
            .filter(Files::isExecutable)
            .findFirst();
    assumeTrue(program.isPresent(), "the dashboard is not tested: no chromium on the PATH");
    assumeTrue(
        DashboardBrowser.class.getResource("/driver/linux/node") != null
            || System.getenv("PLAYWRIGHT_NODEJS_PATH") != null,
        "the dashboard is not tested: build with -Pbrowser, which gets Playwright's driver");
    return new DashboardBrowser(
        Playwright.create(
            new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1"))),
        program.get(),
        screenshotDirectory);
  }

  private static List<String> arguments() {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync"));
    if ("root".equals(System.getProperty("user.name"))) {
      // Chromium does not start as root with the sandbox enabled.
      arguments.add("--no-sandbox");
    }
    return arguments;
  }

  Page page() {
    return page;
  }

  /**
   * Returns the status JSON of a state that is too brief for a screenshot.
   *
   * @param level the level of the first service to wait for
   * @param trigger causes the state
   */
  String captureStatus(String level, Runnable trigger) {
    page.evaluate(
        """
        level => { window.passing = (async () => {
          for (;;) {
            const status = await (await fetch("api/v1/status")).json();
            if (status.services[0].verdict.level === level) return JSON.stringify(status);
            await new Promise(next => setTimeout(next, 50));
          }
        })(); }
        """,
        level);
    trigger.run();
    return (String) page.evaluate("window.passing");
  }

  /** Reloads the dashboard with a captured status, presented as current. */
  void replayStatus(String status) {
    page.route(
        EVENTS_URL_PATTERN,
        route -> {
          String now = "\"wallMillis\":\"" + System.currentTimeMillis() + "\"";
          String event = status.replaceFirst("\"wallMillis\":\"\\d+\"", now);
          route.fulfill(
              new Route.FulfillOptions()
                  .setContentType("text/event-stream")
                  .setBody("retry: 500\nevent: status\ndata: " + event + "\n\n"));
        });
    page.reload();
  }

  void simulateUnreachableNodes() {
    page.unroute(EVENTS_URL_PATTERN);
    page.route("**/dashboard/icon.svg*", Route::abort);
    page.route(EVENTS_URL_PATTERN, Route::abort);
  }

  /**
   * The measurements of one page load with an empty cache.
   *
   * @param firstPaintMillis the time from navigation to the first contentful paint
   * @param contentMillis the time from navigation until the awaited element appears; on the
   *     dashboard, the services with their status
   * @param transferredBytes the bytes transferred until then
   */
  private record PageLoad(double firstPaintMillis, double contentMillis, double transferredBytes) {}

  /**
   * Returns report lines with the dashboard's load time for a node's first visitor and for later
   * visitors. A one-line page serves as the baseline for browser and machine overhead.
   */
  List<String> measureFirstPaint(String url) {
    PageLoad first = measurePageLoad(url, "", "article");
    List<PageLoad> dashboardLoads = new ArrayList<>();
    List<PageLoad> baselineLoads = new ArrayList<>();
    for (int i = 0; i < VISITS; i++) {
      dashboardLoads.add(measurePageLoad(url, "", "article"));
      baselineLoads.add(measurePageLoad(url, "health?again", "body"));
    }
    return List.of(
        "first visit: first paint after %.0f ms, service status after %.0f ms"
            .formatted(first.firstPaintMillis(), first.contentMillis()),
        "later visits: first paint after %.0f ms, service status after %.0f ms; %.0f bytes"
            .formatted(
                median(dashboardLoads, PageLoad::firstPaintMillis),
                median(dashboardLoads, PageLoad::contentMillis),
                median(dashboardLoads, PageLoad::transferredBytes)),
        "one-line baseline page: first paint after %.0f ms (medians of %d)"
            .formatted(median(baselineLoads, PageLoad::firstPaintMillis), VISITS));
  }

  /** Loads a page with an empty cache, in a tab that has already shown another page of the node. */
  private PageLoad measurePageLoad(String url, String path, String contentSelector) {
    try (BrowserContext context = chromium.newContext(new NewContextOptions().setBypassCSP(true))) {
      context.setDefaultTimeout(TIMEOUT_MILLIS);
      context.addInitScript(
          """
          window.there = new Promise(done => {
            const look = () => document.querySelector("%s") ? done(performance.now()) : requestAnimationFrame(look);
            look();
          });
          """
              .formatted(contentSelector));
      Page tab = context.newPage();
      // Makes the browser start its process for this origin before the measurement.
      tab.navigate(url + "health");
      tab.navigate(url + path);
      double contentMillis = number(tab.evaluate("window.there"));
      tab.waitForFunction("performance.getEntriesByName('first-contentful-paint').length");
      return new PageLoad(
          number(
              tab.evaluate("performance.getEntriesByName('first-contentful-paint')[0].startTime")),
          contentMillis,
          number(
              tab.evaluate(
                  "performance.getEntries().reduce((all, e) => all + (e.transferSize || 0), 0)")));
    }
  }

  private static double number(Object evaluated) {
    return ((Number) evaluated).doubleValue();
  }

  private static double median(List<PageLoad> loads, ToDoubleFunction<PageLoad> metric) {
    return loads.stream().mapToDouble(metric).sorted().toArray()[loads.size() / 2];
  }

  /**
   * Asserts that axe-core finds no accessibility violations and that no script error or violation
   * of the content security policy has occurred.
   */
  private void assertAccessibleAndErrorFree(String description) {
    if (!page.evaluate("'axe' in window").equals(true)) {
      page.evaluate(loadAxeScript());
    }
    Object violations =
        page.evaluate(
            "async () => (await axe.run()).violations.flatMap(v => v.nodes.map(n =>"
                + " `${v.id}: ${n.target} ${n.failureSummary}`))");
    assertEquals(List.of(), violations, description);
    assertEquals(List.of(), scriptErrors, description);
  }

  private static String loadAxeScript() {
    try (InputStream script = DashboardBrowser.class.getResourceAsStream("/axe.min.js")) {
      return new String(script.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Takes screenshots at 390 px and at 1400 × 900 in light and dark mode. Asserts that the page is
   * accessible, does not scroll horizontally, and wraps no command inside an option.
   */
  void inspect(String name) {
    for (ViewportSize size : List.of(PHONE, DESKTOP)) {
      page.setViewportSize(size.width, size.height);
      for (ColorScheme scheme : List.of(ColorScheme.DARK, ColorScheme.LIGHT)) {
        page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(scheme));
        String file = "%s-%d-%s.png".formatted(name, size.width, scheme).toLowerCase(Locale.ROOT);
        page.screenshot(
            new Page.ScreenshotOptions()
                .setFullPage(size == PHONE && page.locator("dialog").count() == 0)
                .setPath(screenshotDirectory.resolve(file)));
        // One colour scheme at each width covers both layouts and both palettes.
        if ((size == PHONE) == (scheme == ColorScheme.DARK)) {
          assertAccessibleAndErrorFree(file);
        }
      }
      assertEquals(true, page.evaluate("document.documentElement.scrollWidth <= innerWidth"), name);
      assertEquals(
          List.of(),
          page.locator(".command code > span")
              .evaluateAll(
                  "parts => parts.filter(p => p.getClientRects().length > 1).map(p => p.textContent)"),
          name);
    }
  }

  /** Asserts that the elements are completely visible without scrolling. */
  void assertOnFirstScreen(String... selectors) {
    for (String selector : selectors) {
      assertEquals(
          true,
          page.locator(selector)
              .evaluate(
                  "e => e.offsetHeight > 0 && e.getBoundingClientRect().bottom + scrollY <= innerHeight"),
          selector);
    }
  }

  @Override
  public void close() {
    chromium.close();
    playwright.close();
  }
}
