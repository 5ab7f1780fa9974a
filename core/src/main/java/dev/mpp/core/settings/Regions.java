package dev.mpp.core.settings;

import dev.mpp.core.model.SiteId;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The grouping of sites by their {@code region} key. A site without the key, or one that is not a
 * member, belongs to no region and shares it with no site.
 *
 * <p>Regions decide only among choices that are equally safe. No safety rule depends on them.
 */
public record Regions(Map<SiteId, SiteSettings.Member> members) {
  public Optional<String> regionOf(SiteId site) {
    return Optional.ofNullable(members.get(site)).flatMap(SiteSettings.Member::region);
  }

  /** Returns whether both sites have a region, and it is the same. */
  public boolean areInSameRegion(SiteId first, SiteId second) {
    return regionOf(first).isPresent() && regionOf(first).equals(regionOf(second));
  }

  /** Returns the names of the regions in alphabetical order, including those of witnesses. */
  public List<String> names() {
    return members.values().stream()
        .flatMap(member -> member.region().stream())
        .distinct()
        .sorted()
        .toList();
  }

  /** Returns the region's sites and witnesses in alphabetical order. */
  public List<SiteId> sitesIn(String region) {
    return members.keySet().stream()
        .filter(site -> regionOf(site).equals(Optional.of(region)))
        .sorted()
        .toList();
  }
}
