package dev.mpp.node.http;

import dev.mpp.core.text.Digests;
import dev.mpp.node.http.login.HttpProblemException;
import io.micronaut.context.annotation.Requires;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.PathVariable;
import io.micronaut.http.annotation.Produces;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Properties;
import java.util.Set;

/**
 * Serves the dashboard's self-contained static files. They reveal nothing about the deployment and
 * need no login over HTTPS. For authorized users, the page may load other sites' icons to find a
 * reachable node if this one fails.
 */
@Controller
@Requires(beans = OperatorGateway.class)
@ExecuteOn(NodeHttpServer.BLOCKING_ROUTES)
final class DashboardController {
  private static final Set<String> SCRIPTS =
      Set.of(
          "api.js",
          "charts.js",
          "command-dialog.js",
          "commands.js",
          "copy.js",
          "dashboard.js",
          "dialog.js",
          "dom.js",
          "fallback.js",
          "manual.js",
          "model.js",
          "outcomes.js",
          "reload.js",
          "session.js",
          "topology.js",
          "views.js");

  private static final String SCRIPT_TYPE = "text/javascript; charset=utf-8";

  /** Names the version of the chart library's WebJar, which is part of the paths of its files. */
  private static final String UPLOT_PROPERTIES =
      "/META-INF/maven/org.webjars.npm/uplot/pom.properties";

  /** A cross-origin navigation carries no session cookie, but a reload from this page does. */
  private static final String RELOAD_PAGE =
      "<!doctype html><html lang=\"en\"><title>MPP</title>"
          + "<script src=\"dashboard/reload.js\"></script><a href=\"/\">MPP</a>";

  private static final String RELOAD_PAGE_POLICY =
      "default-src 'none'; script-src 'self'; base-uri 'none'; frame-ancestors 'none'";

  /** Replaced by the inlined stylesheet, so that browsers can render without another request. */
  private static final String STYLE_PLACEHOLDER = "<style></style>";

  private static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'sha256-%s'; connect-src 'self'; base-uri"
          + " 'none'; form-action 'none'; frame-ancestors 'none'; img-src 'self'%s";

  private final HttpAccessPolicy accessPolicy;
  private final DashboardData dashboardData;

  DashboardController(HttpAccessPolicy accessPolicy, DashboardData dashboardData) {
    this.accessPolicy = accessPolicy;
    this.dashboardData = dashboardData;
  }

  /**
   * Serves the dashboard's HTML with its Content Security Policy. A cross-origin request receives
   * only a page that reloads.
   */
  @Get("/")
  @Produces(MediaType.ALL)
  HttpResponse<String> page(HttpRequest<?> request) throws IOException {
    accessPolicy.authorizePage(request);
    if (HttpAccessPolicy.isCrossOrigin(request)) {
      return HttpResponse.ok(RELOAD_PAGE)
          .header("Content-Security-Policy", RELOAD_PAGE_POLICY)
          .contentType(MediaType.TEXT_HTML_TYPE);
    }
    String style = readChartLibrary("uPlot.min.css") + readResource("dashboard.css");
    String hash = Base64.getEncoder().encodeToString(Digests.sha256(style));
    return HttpResponse.ok(
            readResource("index.html").replace(STYLE_PLACEHOLDER, "<style>" + style + "</style>"))
        .header(HttpHeaders.CACHE_CONTROL, "no-cache")
        .header(
            "Content-Security-Policy",
            CONTENT_SECURITY_POLICY.formatted(hash, peerOrigins(request)))
        .header(HttpHeaders.CONTENT_TYPE, "text/html; charset=utf-8");
  }

  /**
   * Serves a script, the icon, or a page of the manual.
   *
   * @param name one of the known file names, or {@code manual} for the page whose path is in the
   *     query parameter {@code page}
   */
  @Get("/dashboard/{name}")
  @Produces(MediaType.ALL)
  HttpResponse<String> asset(HttpRequest<?> request, @PathVariable("name") String name)
      throws IOException {
    accessPolicy.authorizePage(request);
    return switch (name) {
      case "manual" -> {
        String path = request.getParameters().getFirst("page").orElse("");
        yield respond(
            ManualPages.read(path).orElseThrow(HttpProblemException::notFound),
            "text/plain; charset=utf-8");
      }
      case "icon.svg" -> respond(readResource(name), "image/svg+xml");
      case "uplot.js" -> respond(readChartLibrary("uPlot.iife.min.js"), SCRIPT_TYPE);
      case String script when SCRIPTS.contains(script) -> respond(readResource(name), SCRIPT_TYPE);
      default -> throw HttpProblemException.notFound();
    };
  }

  private static HttpResponse<String> respond(String content, String contentType) {
    return HttpResponse.ok(content)
        .header(HttpHeaders.CACHE_CONTROL, "no-cache")
        .header(HttpHeaders.CONTENT_TYPE, contentType);
  }

  /**
   * Returns the other sites' origins for the content security policy, but only to authorized
   * readers.
   */
  private String peerOrigins(HttpRequest<?> request) {
    var urls = dashboardData.peerUrls(request.isSecure()).values();
    return accessPolicy.canRead(request) && !urls.isEmpty() ? " " + String.join(" ", urls) : "";
  }

  private static String readChartLibrary(String file) throws IOException {
    Properties webJar = new Properties();
    webJar.load(new StringReader(readResource(UPLOT_PROPERTIES)));
    return readResource(
        "/META-INF/resources/webjars/uplot/%s/dist/%s"
            .formatted(webJar.getProperty("version"), file));
  }

  private static String readResource(String name) throws IOException {
    try (InputStream file = DashboardController.class.getResourceAsStream(name)) {
      if (file == null) {
        throw new IOException(name + " is missing in this build of MPP");
      }
      return new String(file.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
