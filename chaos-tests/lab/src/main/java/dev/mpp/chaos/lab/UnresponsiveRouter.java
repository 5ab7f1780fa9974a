package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.RepeatingTask;
import dev.mpp.chaos.process.Waits;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;

/**
 * A watcher that stays registered at one node and never acknowledges a hold, so that the drain
 * phase lasts until its deadline.
 */
public final class UnresponsiveRouter implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 2_000;

  private final Lab lab;
  private final LabSite site;
  private final RepeatingTask renewals;

  /**
   * Registers the watcher, and blocks for up to 30 seconds until the site's node accepts it. A
   * background thread renews the registration until {@link #close}.
   */
  public UnresponsiveRouter(Lab lab, LabSite site) {
    this.lab = lab;
    this.site = site;
    Waits.require(Duration.ofSeconds(30), () -> send("PUT"), site + " did not register a watcher");
    renewals = new RepeatingTask("router", Duration.ofSeconds(1), () -> send("PUT"));
  }

  /** Returns whether the node accepted the request. */
  private boolean send(String method) {
    URI uri =
        URI.create(
            "http://%s:%d/routing/%s/watchers/unresponsive"
                .formatted(
                    site.address(), lab.topology().ports().http(), lab.topology().service()));
    return lab.hostOf(site)
        .network()
        .runInside(
            () -> {
              try {
                var connection = (HttpURLConnection) uri.toURL().openConnection();
                connection.setRequestMethod(method);
                connection.setConnectTimeout(TIMEOUT_MILLIS);
                connection.setReadTimeout(TIMEOUT_MILLIS);
                connection.getInputStream().close();
                return true;
              } catch (IOException e) {
                return false;
              }
            });
  }

  @Override
  public void close() {
    renewals.close();
    send("DELETE");
  }
}
