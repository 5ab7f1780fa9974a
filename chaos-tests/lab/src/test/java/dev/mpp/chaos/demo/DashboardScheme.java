package dev.mpp.chaos.demo;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.RequestOptions;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.SystemCommands;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;

/** The two ways in which a browser reaches a lab's dashboards. */
enum DashboardScheme {
  /** From the node's own host. Reading needs no login. */
  HTTP,
  /** With a self-signed certificate. Reading needs a login at each site. */
  HTTPS;

  private static final Pattern TOKEN = Pattern.compile("mpp_\\S+");

  /** Returns the scheme that {@code -Dmpp.dashboard.scheme} selects, by default HTTP. */
  static DashboardScheme selected() {
    return valueOf(System.getProperty("mpp.dashboard.scheme", "http").toUpperCase(Locale.ROOT));
  }

  /** Creates a certificate in the lab's folder, and returns the {@code https} block of mpp.yml. */
  static String prepareHttps(Path folder, LabPorts ports) {
    String request =
        "openssl req -x509 -newkey rsa:2048 -nodes -keyout web.key -out web.crt -subj /CN=mpp";
    SystemCommands.execute(List.of(request.split(" ")), Map.of(), folder, "").orFail("openssl");
    return "https:\n  port: %d\n  certificate: ../web.crt\n  key: ../web.key"
        .formatted(HTTPS.port(ports));
  }

  /** Returns the topology with the configuration that this scheme needs. */
  LabTopology applyTo(LabTopology topology, Path folder) {
    return this == HTTP
        ? topology
        : topology.withExtraConfig(prepareHttps(folder, topology.ports()));
  }

  /** Creates an access token at a site, and returns its secret. */
  static String createToken(Lab lab, LabSite site, String user, String role) {
    String config = lab.node(site).configFile().toString();
    String output =
        lab.node(site)
            .runCli("token", "add", user, "--role", role, "--config", config)
            .orFail("mpp token add");
    return TOKEN.matcher(output).results().findFirst().orElseThrow().group();
  }

  int port(LabPorts ports) {
    return this == HTTP ? ports.http() : ports.exchange() + 43;
  }

  /** Returns the dashboard's address, which ends with a slash. */
  String url(String host, int port) {
    return "%s://%s:%d/".formatted(name().toLowerCase(Locale.ROOT), host, port);
  }

  String url(Lab lab, LabSite site) {
    return url(site.address(), port(lab.topology().ports()));
  }

  void awaitListening(Page page, Lab lab, LabSite site) {
    await()
        .pollInSameThread()
        .atMost(Duration.ofMinutes(2))
        .ignoreExceptions()
        .until(() -> page.request().get(url(lab, site)).ok());
  }

  /**
   * Waits until the page can read the site, and logs in as an operator if reading needs a login.
   */
  void grantAccess(Page page, Lab lab, LabSite site) {
    awaitListening(page, lab, site);
    if (this == HTTPS && !page.request().get(url(lab, site) + "api/v1/session").ok()) {
      String user = "user-" + UUID.randomUUID().toString().substring(0, 4);
      logIn(page, lab, site, createToken(lab, site, user, "operator"));
    }
  }

  /** Gives the page's browser a session at the site, without the login dialog. */
  void logIn(Page page, Lab lab, LabSite site, String token) {
    awaitListening(page, lab, site);
    RequestOptions login = RequestOptions.create().setData(Map.of("token", token));
    assertEquals(200, page.request().post(url(lab, site) + "api/v1/session", login).status());
  }
}
