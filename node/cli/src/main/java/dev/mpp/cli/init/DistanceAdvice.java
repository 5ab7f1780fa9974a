package dev.mpp.cli.init;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * States what the distances between the sites cost each commit, and proposes regions.
 *
 * @param hostsBySite the hosts of each site that could become ACTIVE, the sites in file order
 */
record DistanceAdvice(
    RoundTrips roundTrips, Regions regions, Map<String, List<String>> hostsBySite) {
  private static final CheckId LATENCY = new CheckId("LATENCY");
  private static final CheckId REGIONS = new CheckId("REGIONS");

  private static final String MANUAL = " (docs/how-to/regions.md)";

  /** Returns the findings for a service with {@code rpo: zero} and servers at these sites. */
  List<Finding> forService(String primarySite, List<String> standbySites) {
    List<String> measured = standbySites.stream().filter(roundTrips.bySite()::containsKey).toList();
    if (measured.isEmpty() || !roundTrips.bySite().containsKey(primarySite)) {
      return List.of();
    }
    List<Finding> findings = new ArrayList<>();
    String acknowledging =
        measured.stream()
            .min(
                Comparator.comparing((String site) -> !regions.areTogether(primarySite, site))
                    .thenComparing(site -> roundTrips.between(primarySite, site)))
            .orElseThrow();
    findings.add(Finding.passed(LATENCY, describeCost(primarySite, acknowledging)));
    if (regions.isEmpty()) {
      proposeRegions(primarySite).ifPresent(findings::add);
    }
    for (String site : measured) {
      if (regions.areTogether(primarySite, site) && areDistant(primarySite, site)) {
        findings.add(
            Finding.warning(
                REGIONS,
                "%s and %s are in one region, but %s apart"
                    .formatted(primarySite, site, describeDistance(primarySite, site)),
                "put only nearby sites into one --region" + MANUAL));
      }
    }
    return findings;
  }

  private boolean areDistant(String site, String other) {
    return roundTrips.between(site, other).compareTo(RoundTrips.REGION_LIMIT) > 0;
  }

  private String describeCost(String primarySite, String acknowledging) {
    String times =
        roundTrips.bySite().entrySet().stream()
            .map(site -> site.getKey() + " " + format(site.getValue()))
            .collect(Collectors.joining(", "));
    String rate =
        areDistant(primarySite, acknowledging)
            ? ", so one connection can commit at most %d times per second"
                .formatted(
                    Duration.ofSeconds(1).dividedBy(roundTrips.between(primarySite, acknowledging)))
            : "";
    String cost =
        roundTrips.isExactBetween(primarySite, acknowledging)
            ? "each commit at %s waits %s for %s%s"
                .formatted(
                    primarySite, describeDistance(primarySite, acknowledging), acknowledging, rate)
            : ("each commit at %s waits for a round trip to another site, which mpp init can measure"
                    + " only when it runs at %1$s")
                .formatted(primarySite);
    return "round trips from this host: " + times + "; " + cost;
  }

  private String describeDistance(String site, String other) {
    return (roundTrips.isExactBetween(site, other) ? "about " : "at least ")
        + format(roundTrips.between(site, other));
  }

  private static String format(Duration time) {
    double millis = time.toNanos() / 1e6;
    return String.format(Locale.ROOT, millis < 10 ? "%.1f ms" : "%.0f ms", millis);
  }

  private Optional<Finding> proposeRegions(String primarySite) {
    List<List<String>> groups = roundTrips.groupByDistance();
    if (groups.size() < 2) {
      return Optional.empty();
    }
    String description =
        "some sites are "
            + describeDistance(groups.getFirst().getFirst(), groups.getLast().getFirst())
            + " apart. With regions, commits wait only for a nearby server, and the distant"
            + " servers are asynchronous copies that take over on command";
    boolean hasNeighbour =
        groups.stream()
            .filter(group -> group.contains(primarySite))
            .anyMatch(group -> group.size() > 1 || hostsAt(primarySite).size() > 1);
    if (!hasNeighbour) {
      return Optional.of(
          Finding.passed(
              REGIONS, description + "; this needs a second server near " + primarySite + MANUAL));
    }
    List<String> siteOptions = new ArrayList<>();
    List<String> regionOptions = new ArrayList<>();
    List<List<String>> primaryFirst =
        groups.stream().sorted(Comparator.comparing(g -> !g.contains(primarySite))).toList();
    for (List<String> group : primaryFirst) {
      List<String> sites = new ArrayList<>();
      for (String site : group) {
        List<String> hosts = hostsAt(site);
        // A neighbour must be another site, so a region's only site is divided by host.
        boolean divide = group.size() == 1 && hosts.size() > 1;
        for (int i = 0; i < (divide ? hosts.size() : 1); i++) {
          sites.add(divide ? site + "-" + (i + 1) : site);
          siteOptions.add(
              "--site %s=%s"
                  .formatted(sites.getLast(), divide ? hosts.get(i) : String.join(",", hosts)));
        }
      }
      regionOptions.add(
          "--region region%d=%s".formatted(regionOptions.size() + 1, String.join(",", sites)));
    }
    return Optional.of(
        Finding.warning(
            REGIONS,
            description,
            "if the sites of each region are near one another, run mpp init again with --force"
                + " and a witness outside the regions%s: %s %s"
                    .formatted(
                        MANUAL, String.join(" ", siteOptions), String.join(" ", regionOptions))));
  }

  private List<String> hostsAt(String site) {
    return hostsBySite.getOrDefault(site, List.of());
  }
}
