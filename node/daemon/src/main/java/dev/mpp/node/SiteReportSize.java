package dev.mpp.node;

import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.SiteConfig;
import java.util.Optional;

/**
 * Predicts whether a site's report on its servers exceeds the largest message that the other nodes
 * accept. The sizes are those of healthy pools. MySQL's GTID sets dominate a report, but the
 * configuration does not name the flavor, so they cause only a warning.
 */
final class SiteReportSize {
  private static final long LIMIT_BYTES = 4 << 20;
  private static final long POOL_BYTES = 210;
  private static final long SERVER_BYTES = 140;

  /** Each MySQL server that has been ACTIVE adds three UUIDs to its service's GTID sets. */
  private static final long GTID_BYTES_PER_WRITER = 125;

  private static final String REMEDY = "divide the services among several deployments";

  private SiteReportSize() {}

  /** Returns why a report is too large even without its GTID sets. */
  static Optional<String> findError(MppConfig config) {
    return findOversizedSite(config, 0)
        .map(
            site ->
                "%s has too many servers: its report to the other nodes would exceed 4 MiB; %s"
                    .formatted(site, REMEDY));
  }

  /** Returns why a report becomes too large once every MySQL server has been ACTIVE. */
  static Optional<String> findWarning(MppConfig config) {
    return findOversizedSite(config, GTID_BYTES_PER_WRITER)
        .map(
            site ->
                "with MySQL's GTID sets, the report of %s on its servers can exceed 4 MiB, and the other nodes then refuse it; %s"
                    .formatted(site, REMEDY));
  }

  private static Optional<SiteId> findOversizedSite(MppConfig config, long gtidBytesPerWriter) {
    if (config.sites().size() == 1) {
      return Optional.empty();
    }
    return config.sites().stream()
        .map(SiteConfig::id)
        .filter(
            site ->
                config.services().stream()
                        .mapToLong(s -> estimatePoolBytes(s, site, gtidBytesPerWriter))
                        .sum()
                    > LIMIT_BYTES)
        .findFirst();
  }

  /** A pool reports its candidate's GTID set, and each server its executed and received sets. */
  private static long estimatePoolBytes(
      ServiceConfig service, SiteId site, long gtidBytesPerWriter) {
    int servers = service.serversAt(site).size();
    long gtidSetBytes = gtidBytesPerWriter * service.servers().size();
    return servers == 0
        ? 0
        : POOL_BYTES + gtidSetBytes + servers * (SERVER_BYTES + 2 * gtidSetBytes);
  }
}
