package dev.mpp.core.plan;

import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.LinkView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.TrafficView;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.site.CheckpointTracker;
import dev.mpp.core.site.SiteController;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Creates settings, views and lease store states with defaults for values that tests do not care
 * about.
 */
public final class SiteFixtures {
  private SiteFixtures() {}

  /**
   * Returns a state with a vacant lease in which the site was ACTIVE last, so the rules for the
   * first ACTIVE server no longer apply.
   */
  public static LeaseStoreState vacantLeaseLastActiveAt(ServiceName service, SiteId site) {
    LeaseEntry entry =
        LeaseEntry.unclaimed(service).toBuilder().lastActiveSite(Optional.of(site)).build();
    return LeaseStoreState.EMPTY.withEntries(List.of(entry));
  }

  /** Returns pool members of which the first is the PRIMARY. */
  public static List<PoolConfig.Member> members(Collection<ServerAddress> servers) {
    List<PoolConfig.Member> all = new ArrayList<>();
    for (ServerAddress n : servers) {
      all.add(new PoolConfig.Member(n, all.isEmpty() ? ServerType.PRIMARY : ServerType.SECONDARY));
    }
    return all;
  }

  /** Creates a newly started controller without checkpoints. */
  static SiteController controller(SiteSettings settings, long nowNanos) {
    var board = new CheckpointTracker(List.of(), true);
    return new SiteController(settings, board, Map.of(), Map.of(), nowNanos);
  }

  /** Creates a site view. A site without pools is a witness. */
  public static SiteView view(
      SiteId site, long sequence, List<PoolView> pools, List<LinkView> links) {
    return view(site, 1, sequence, pools, links);
  }

  public static SiteView view(
      SiteId site, int incarnation, long sequence, List<PoolView> pools, List<LinkView> links) {
    return view(site, incarnation, sequence, pools, links, "");
  }

  static SiteView view(
      SiteId site,
      int incarnation,
      long sequence,
      List<PoolView> pools,
      List<LinkView> links,
      String instance) {
    return new SiteView(
        site,
        site.name() + incarnation,
        sequence,
        pools.isEmpty(),
        "test",
        "",
        Reach.GLOBAL,
        List.of(),
        pools,
        links,
        List.of(),
        Optional.empty(),
        Optional.empty(),
        instance,
        false,
        TrafficView.NONE);
  }

  /** Creates the view of a server that answers polls. */
  public static ServerView serverView(
      ServerAddress server,
      ServerState state,
      FactsBuilder facts,
      long polledAt,
      SiteView.ViewId seenView) {
    return new ServerView(
        server,
        ServerType.PRIMARY,
        0,
        HealthLevel.OK,
        HealthLevel.OK,
        state,
        "",
        polledAt,
        0,
        Optional.of(facts.build()),
        Optional.empty(),
        Optional.empty(),
        HealthCause.NONE,
        seenView);
  }

  static SiteView withTraffic(SiteView view, TrafficView traffic) {
    return new SiteView(
        view.site(),
        view.incarnation(),
        view.sequence(),
        view.witness(),
        view.version(),
        view.configHash(),
        view.reach(),
        view.checkpoints(),
        view.pools(),
        view.links(),
        view.roles(),
        view.leaseStore(),
        view.journal(),
        view.instance(),
        view.passive(),
        traffic);
  }
}
