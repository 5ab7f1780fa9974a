package dev.mpp.node.wire;

import dev.mpp.core.model.Reach;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.TrafficView;
import java.util.List;
import java.util.Optional;

/** Site views for tests. */
public final class SiteViews {
  private SiteViews() {}

  /** Returns the view of a site without pools, checkpoints or peers. */
  public static SiteView bare(SiteId site, String incarnation, long sequence) {
    return new SiteView(
        site,
        incarnation,
        sequence,
        false,
        "",
        "hash",
        Reach.GLOBAL,
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        Optional.empty(),
        "",
        false,
        TrafficView.NONE,
        List.of(),
        "");
  }
}
