package dev.mpp.core.plan;

import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.model.Cause;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.NodeType;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.LinkView;
import dev.mpp.core.model.SiteView.NodeView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.site.CheckpointBoard;
import dev.mpp.core.site.SiteController;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Settings, views and ledgers, with what no test cares about filled in. */
public final class Sites {
  private Sites() {}

  /**
   * A ledger in which nobody holds the role, and {@code site} was ACTIVE last: what is special
   * about the first ACTIVE is over.
   */
  public static LedgerState servedLastBy(ServiceName service, SiteId site) {
    LeaseEntry entry = LeaseEntry.none(service).change().servedBy(Optional.of(site)).build();
    return LedgerState.EMPTY.with(List.of(entry));
  }

  /** The first is the PRIMARY. */
  public static List<PoolConfig.Member> members(Collection<NodeAddress> servers) {
    List<PoolConfig.Member> all = new ArrayList<>();
    for (NodeAddress n : servers) {
      all.add(new PoolConfig.Member(n, all.isEmpty() ? NodeType.PRIMARY : NodeType.SECONDARY));
    }
    return all;
  }

  /** A process at its start, without checkpoints. */
  static SiteController controller(SiteSettings settings, long now) {
    var board = new CheckpointBoard(List.of(), true);
    return new SiteController(settings, board, Map.of(), Map.of(), now);
  }

  /** Of a site without pools it is a witness's. */
  public static SiteView view(
      SiteId site, long sequence, List<PoolView> pools, List<LinkView> links) {
    return view(site, 1, sequence, pools, links);
  }

  public static SiteView view(
      SiteId site, int run, long sequence, List<PoolView> pools, List<LinkView> links) {
    return view(site, run, sequence, pools, links, "");
  }

  static SiteView view(
      SiteId site,
      int run,
      long sequence,
      List<PoolView> pools,
      List<LinkView> links,
      String instance) {
    return new SiteView(
        site,
        site.name() + run,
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
        false);
  }

  /** A server that answers its polls. */
  public static NodeView node(
      NodeAddress server, State state, Facts facts, long polledAt, SiteView.Name after) {
    return new NodeView(
        server,
        NodeType.PRIMARY,
        0,
        Status.OK,
        Status.OK,
        state,
        "",
        polledAt,
        0,
        Optional.of(facts.build()),
        Optional.empty(),
        Optional.empty(),
        Cause.NONE,
        after);
  }
}
