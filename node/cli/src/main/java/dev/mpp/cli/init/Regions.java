package dev.mpp.cli.init;

import dev.mpp.core.model.SiteId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The {@code --region NAME=SITE,SITE} arguments.
 *
 * @param bySite the region of each site that has one
 */
record Regions(Map<String, String> bySite) {
  /**
   * Parses the arguments.
   *
   * @throws IllegalArgumentException if one is malformed, or a site is in two regions
   */
  static Regions parse(List<String> arguments) {
    Map<String, String> bySite = new LinkedHashMap<>();
    for (String argument : arguments) {
      String[] parts = argument.split("=", 2);
      if (parts.length < 2 || parts[0].isEmpty() || parts[1].isEmpty()) {
        throw new IllegalArgumentException("\"" + argument + "\" is not NAME=SITE,SITE");
      }
      var _ = new SiteId(parts[0]); // Regions are named like sites.
      for (String site : parts[1].split(",", -1)) {
        String other = bySite.put(new SiteId(site).name(), parts[0]);
        if (other != null && !other.equals(parts[0])) {
          throw new IllegalArgumentException(
              "%s is in both %s and %s".formatted(site, other, parts[0]));
        }
      }
    }
    return new Regions(bySite);
  }

  boolean isEmpty() {
    return bySite.isEmpty();
  }

  Optional<String> of(String site) {
    return Optional.ofNullable(bySite.get(site));
  }

  /** Returns whether the sites are the same or share a region. */
  boolean areTogether(String site, String other) {
    return site.equals(other) || (bySite.containsKey(site) && of(site).equals(of(other)));
  }
}
