package dev.mpp.node.wiring;

import dev.mpp.core.model.SiteId;
import dev.mpp.core.pair.PairConfig;
import dev.mpp.core.pair.PairTiming;
import dev.mpp.core.pair.Target;
import dev.mpp.core.reach.CheckpointSpec;
import dev.mpp.core.reach.ReachRule;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ProbeSpecs;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.SiteConfig;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;

/** From the configuration to what a pair takes, or a site alone. Pure. */
public final class PairWiring {
  private PairWiring() {}

  /** The other site; this one when there is none. */
  static SiteConfig peer(MppConfig config) {
    return config.peers().stream().findFirst().orElse(config.self());
  }

  public static PairConfig config(MppConfig config, String incarnation, List<Target> targets) {
    SiteConfig peer = peer(config);
    SiteId first =
        config.sites().stream()
            .min(
                Comparator.comparingInt(SiteConfig::priority)
                    .reversed()
                    .thenComparing(SiteConfig::id))
            .orElseThrow()
            .id();
    return new PairConfig(
        config.site(),
        peer.id(),
        incarnation,
        first,
        new HashSet<>(config.services().stream().map(ServiceConfig::name).toList()),
        new HashSet<>(
            config.services().stream()
                .filter(s -> s.rpo() == ServiceConfig.Rpo.ZERO)
                .map(ServiceConfig::name)
                .toList()),
        targets,
        timing(config, peer.id()));
  }

  /**
   * @param silent the site that the other one would take over from
   */
  static PairTiming timing(MppConfig config, SiteId silent) {
    return PairTiming.of(
        ServiceWiring.timing(config),
        detection(config, silent).toNanos(),
        detection(config, config.site()).toNanos(),
        glance(config).toNanos());
  }

  /** How long the site's slowest checkpoint needs, at worst, to be FAIL. */
  static Duration detection(MppConfig config, SiteId site) {
    return specs(config, site).stream()
        .map(CheckpointSpec::profile)
        .map(p -> p.interval().plus(p.timeout()).multipliedBy(p.ladder().fail()).plusSeconds(1))
        .max(Comparator.naturalOrder())
        .orElse(Duration.ZERO);
  }

  /** Of each service's fastest checkpoint that shows the reach it demands; the slowest of those. */
  private static Duration glance(MppConfig config) {
    List<CheckpointSpec> own = specs(config, config.site());
    return config.services().stream()
        .flatMap(
            s ->
                own.stream()
                    .filter(c -> ReachRule.of(c.kind()).sufficientFor(s.requireReach()))
                    .map(CheckpointSpec::profile)
                    .map(p -> p.interval().multipliedBy(11).dividedBy(10).plus(p.timeout()))
                    .min(Comparator.naturalOrder())
                    .stream())
        .max(Comparator.naturalOrder())
        .map(d -> d.plusMillis(500))
        .orElse(Duration.ZERO);
  }

  static List<CheckpointSpec> specs(MppConfig config, SiteId site) {
    return config
        .checkpointsOf(site)
        .map(
            c ->
                c.probes().stream()
                    .map(new ProbeSpecs(config.profiles(), c.interval())::parse)
                    .toList())
        .orElse(List.of());
  }
}
