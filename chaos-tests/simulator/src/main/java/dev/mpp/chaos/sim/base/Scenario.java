package dev.mpp.chaos.sim.base;

import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The features of one run. Each feature is drawn independently, so that every combination occurs
 * unless this class excludes it (Groce et al., "Swarm Testing", ISSTA 2012). Immutable.
 *
 * @param seed the source of all random streams of the run
 * @param sites the number of members, including witnesses
 */
public record Scenario(long seed, int sites, Set<Feature> features) {
  /** No feature of {@code these} runs together with a feature of {@code those}. */
  private record Exclusion(Set<Feature> these, Set<Feature> those, String reason) {}

  private static final Set<Feature> ASYNCHRONOUS =
      EnumSet.of(Feature.RPO_AVAILABILITY, Feature.RPO_BOUNDED);

  private static final List<Exclusion> EXCLUSIONS =
      List.of(
          new Exclusion(
              EnumSet.of(Feature.RPO_AVAILABILITY),
              EnumSet.of(Feature.RPO_BOUNDED),
              "a service has one rpo"),
          new Exclusion(
              ASYNCHRONOUS,
              EnumSet.of(
                  Feature.FAILSAFE,
                  Feature.STRICT_MODE,
                  Feature.RPO_CHANGES,
                  Feature.ALL_SERVERS_CRASH,
                  Feature.FORCED_TAKEOVER,
                  Feature.SITE_LOSS,
                  Feature.ACTIVE_RESTARTS_FIRST),
              "the latter requires rpo: zero"),
          new Exclusion(
              EnumSet.of(Feature.RPO_CHANGES),
              EnumSet.of(Feature.STRICT_MODE),
              "strict mode requires rpo: zero"),
          new Exclusion(
              EnumSet.of(Feature.RPO_AVAILABILITY, Feature.RPO_BOUNDED, Feature.RPO_CHANGES),
              EnumSet.of(Feature.HUNG_DISKS),
              "only semi-sync stops the commits of a server that resumes (A9)"),
          new Exclusion(
              EnumSet.of(Feature.CIRCULAR_REPLICATION),
              EnumSet.of(Feature.RPO_CHANGES, Feature.ALL_SERVERS_CRASH, Feature.REGIONS),
              "the latter requires managed replication"),
          new Exclusion(
              EnumSet.of(Feature.STRICT_MODE),
              EnumSet.of(
                  Feature.LOAD_BALANCERS,
                  Feature.NETWORK_SCENARIO,
                  Feature.FORCED_TAKEOVER,
                  Feature.SITE_LOSS,
                  Feature.PERMANENT_FAULTS),
              "the latter expects writes on a server without replicas"),
          new Exclusion(
              EnumSet.of(Feature.SITE_LOSS),
              EnumSet.of(Feature.PERMANENT_FAULTS),
              "each needs an intact deployment and destroys it"),
          new Exclusion(
              EnumSet.of(Feature.SERVER_PARTITIONS),
              EnumSet.complementOf(
                  EnumSet.of(
                      Feature.SERVER_PARTITIONS,
                      Feature.SELECTIVE_EVALUATION,
                      Feature.SHORT_TIMERS)),
              "the former is a separate model with its own faults"));

  public Scenario {
    Set<Feature> ordered = EnumSet.noneOf(Feature.class);
    ordered.addAll(features);
    features = Collections.unmodifiableSet(ordered);
  }

  /**
   * Draws the features of a seed. Of two drawn features that exclude each other, a random one
   * stays.
   *
   * @param required features that every seed has, along with their prerequisites
   * @param forbidden features that no seed has
   * @throws IllegalArgumentException if no scenario meets these conditions
   */
  public static Scenario draw(long seed, int sites, Set<Feature> required, Set<Feature> forbidden) {
    Set<Feature> chosen = EnumSet.noneOf(Feature.class);
    chosen.addAll(required);
    List<Feature> drawn =
        Stream.of(Feature.values())
            .filter(Feature::isDrawn)
            .filter(feature -> new SimRandom(seed, "feature " + feature).oneIn(feature.oneIn()))
            .sorted(Comparator.comparingDouble(feature -> drawRank(seed, feature)))
            .toList();
    findConflict(sites, chosen, forbidden)
        .ifPresent(
            conflict -> {
              throw new IllegalArgumentException(conflict);
            });
    for (Feature feature : drawn) {
      if (chosen.add(feature) && findConflict(sites, chosen, forbidden).isPresent()) {
        chosen.remove(feature);
      }
    }
    return new Scenario(seed, sites, withPrerequisites(sites, chosen));
  }

  /**
   * Returns the position at which a drawn feature is added; the earlier feature wins a conflict.
   */
  private static double drawRank(long seed, Feature feature) {
    return switch (feature) {
      case SERVER_PARTITIONS -> -1; // It would otherwise lose against almost any feature.
      default -> new SimRandom(seed, "rank " + feature).nextDouble();
    };
  }

  /** Returns whether some scenario with this many members has both features. */
  public static boolean canCombine(int sites, Feature first, Feature second) {
    // Circular replication of more than two servers needs a third feature.
    return Stream.of(first, Feature.RPO_AVAILABILITY)
        .anyMatch(
            third -> findConflict(sites, EnumSet.of(first, second, third), Set.of()).isEmpty());
  }

  /** Returns the features together with those that they cannot run without. */
  public static Set<Feature> withPrerequisites(int sites, Set<Feature> features) {
    Set<Feature> all = EnumSet.noneOf(Feature.class);
    all.addAll(features);
    if (all.contains(Feature.POOL_RELOADS)
        || (sites == 1 && !all.contains(Feature.SERVER_PARTITIONS))) {
      all.add(Feature.LOCAL_REPLICAS);
    }
    if (all.contains(Feature.PERMANENT_FAULTS) || all.contains(Feature.REGIONS)) {
      all.add(Feature.OBSERVING_WITNESSES);
    }
    if (all.contains(Feature.NODE_OUTAGES)) {
      all.add(Feature.FAILSAFE);
    }
    if (all.contains(Feature.ALONE_IN_TURN)) {
      all.add(Feature.RPO_AVAILABILITY);
    }
    return all;
  }

  /** Returns why the features and their prerequisites cannot run together, if they cannot. */
  private static Optional<String> findConflict(
      int sites, Set<Feature> features, Set<Feature> forbidden) {
    Set<Feature> all = withPrerequisites(sites, features);
    for (Feature feature : all) {
      if (!feature.supportsSiteCount(sites)) {
        return Optional.of(feature + " is not available with --sites " + sites);
      }
      if (forbidden.contains(feature)) {
        return Optional.of(feature + " is both needed and disabled");
      }
    }
    for (Exclusion exclusion : EXCLUSIONS) {
      Optional<Feature> first = exclusion.these.stream().filter(all::contains).findFirst();
      Optional<Feature> second = exclusion.those.stream().filter(all::contains).findFirst();
      if (first.isPresent() && second.isPresent()) {
        return Optional.of(first.get() + " excludes " + second.get() + ": " + exclusion.reason);
      }
    }
    return all.contains(Feature.CIRCULAR_REPLICATION)
            && all.contains(Feature.LOCAL_REPLICAS)
            && Collections.disjoint(all, ASYNCHRONOUS)
        ? Optional.of("circular-replication excludes local-replicas under rpo: zero")
        : Optional.empty();
  }

  public boolean has(Feature feature) {
    return features.contains(feature);
  }

  public boolean isRpoZero() {
    return Collections.disjoint(features, ASYNCHRONOUS);
  }
}
