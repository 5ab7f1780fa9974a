package dev.mpp.cli.show;

import dev.mpp.cli.terminal.CliText;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.proto.v1.HealthCause;
import dev.mpp.proto.v1.PeerStatus;
import dev.mpp.proto.v1.PoolView;
import dev.mpp.proto.v1.RouterReport;
import dev.mpp.proto.v1.ServerView;
import dev.mpp.proto.v1.SiteView;
import dev.mpp.proto.v1.StatusReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A site's own view together with its freshness.
 *
 * @param stale whether the site is unreachable or the queried node's event loop is stuck
 * @param ageMillis the age of the view, or -1 if unknown
 */
public record ReportedSiteView(SiteView view, boolean stale, long ageMillis) {
  /** The age beyond which lease store information counts as outdated. */
  public static final long STALE_AFTER_MILLIS = 3_000;

  /**
   * Returns the responding node's view, followed by the last known view of each peer that has sent
   * one.
   */
  public static List<ReportedSiteView> of(StatusReply reply) {
    List<ReportedSiteView> sites = new ArrayList<>(List.of(local(reply)));
    for (PeerStatus p : reply.getPeersList()) {
      if (p.hasView()) {
        long age = p.hasLastContactAgeMillis() ? p.getLastContactAgeMillis() : -1;
        sites.add(new ReportedSiteView(p.getView(), p.getStale(), age));
      }
    }
    return sites;
  }

  public static ReportedSiteView local(StatusReply reply) {
    return new ReportedSiteView(reply.getLocal(), reply.getStale(), reply.getAgeMillis());
  }

  public Optional<PoolView> pool(String service) {
    return view.getPoolsList().stream().filter(p -> p.getService().equals(service)).findFirst();
  }

  public List<ServerView> servers(String service) {
    return pool(service).map(PoolView::getServersList).orElse(List.of());
  }

  /**
   * Describes the service's routers at this site. Returns empty if there are none or the view is
   * stale.
   */
  public Optional<String> describeRouters(String service) {
    return view.getRoutersList().stream()
        .filter(report -> !stale && report.getService().equals(service))
        .findFirst()
        .map(
            report ->
                "drain participants at %s: %d (%s)"
                    .formatted(view.getSite(), report.getCount(), describeProgress(report)));
  }

  private static String describeProgress(RouterReport report) {
    String names = String.join(", ", report.getPendingList());
    if (report.getHoldId().isEmpty()) {
      return report.getCount() > report.getPendingCount() ? names + " and others" : names;
    }
    return names.isEmpty() ? "holding traffic" : "not yet drained: " + names;
  }

  /** Returns the server's {@code HOST:PORT}. */
  public static String address(ServerView server) {
    return CliText.hostPort(server.getHost(), server.getPort());
  }

  /** Returns the site's servers across all services. */
  public Stream<ServerView> servers() {
    return view.getPoolsList().stream().flatMap(p -> p.getServersList().stream());
  }

  /** Returns the state name or SEEDING, in the past tense if the view is stale. */
  public String formatState(ServerView server) {
    return markIfStale(
        server.getOverride().getSeeding() ? "SEEDING" : CliText.enumName(server.getState()));
  }

  /** Formats the state for status screens, which show a server in its hold-down as RECOVERING. */
  public String formatStateForDisplay(ServerView server) {
    return isInHoldDown(server) ? markIfStale("RECOVERING") : formatState(server);
  }

  /** Returns whether a failed server is healthy again and returns to service by itself. */
  public static boolean isInHoldDown(ServerView server) {
    return server.getCause() == HealthCause.HEALTH_CAUSE_HOLD_DOWN;
  }

  /** Another site may have taken over, and two ACTIVE servers would look like split brain. */
  private String markIfStale(String state) {
    return stale ? "was " + state : state;
  }

  /** Prefixes the message with the view's age if the view is stale. */
  public String withAgeIfStale(String message) {
    if (!stale) {
      return message;
    }
    String age = ageMillis < 0 ? "old" : ElapsedTime.formatMillis(ageMillis) + " old";
    return message.isEmpty() ? age : age + ": " + message;
  }
}
