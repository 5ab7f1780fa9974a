package dev.mpp.core.diagnosis;

import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Predicts whether a Galera cluster keeps its Primary component when members crash. */
public final class GaleraQuorum {
  /** How to make a cluster survive the loss of any one site or member. */
  public static final String REMEDY =
      "add a member, or garbd at a third site (docs/how-to/galera.md)";

  private GaleraQuorum() {}

  /**
   * Explains why the cluster would lose quorum if these servers failed together. Returns empty if
   * it would keep quorum, or if the servers are not Galera members. Arbitrators and members that
   * MPP does not poll are assumed to survive.
   */
  public static Optional<String> explainLossWithout(Stream<ServerView> lost) {
    List<GaleraStatus> voters =
        lost.flatMap(server -> server.galera().stream()).filter(GaleraStatus::primary).toList();
    int total = voters.stream().mapToInt(GaleraStatus::clusterWeight).max().orElse(0);
    int remaining = Math.max(0, total - voters.stream().mapToInt(GaleraStatus::weight).sum());
    return total == 0 || 2 * remaining > total
        ? Optional.empty()
        : Optional.of(
            "Galera would lose quorum, with %d of %d votes left".formatted(remaining, total));
  }
}
