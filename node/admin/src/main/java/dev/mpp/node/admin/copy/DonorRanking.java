package dev.mpp.node.admin.copy;

import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Ranks the donors for a copy, and describes what the copy means for the service. Has no state. */
public final class DonorRanking {
  private DonorRanking() {}

  /**
   * Returns the healthy standbys, best first. A server that sends no semi-sync ACKs cannot delay
   * commits, and one at the recipient's site does not load the link between the sites.
   *
   * @param others the service's servers except the recipient
   * @param sameSite the servers at the recipient's site
   */
  static List<ServerAddress> rankStandbys(List<ServerView> others, List<ServerAddress> sameSite) {
    return others.stream()
        .filter(DonorRanking::isHealthyStandby)
        .sorted(
            Comparator.comparing(DonorRanking::isSendingAcks)
                .thenComparing(view -> !sameSite.contains(view.address()))
                .thenComparing(ServerView::isPromotable))
        .map(ServerView::address)
        .toList();
  }

  private static boolean isHealthyStandby(ServerView view) {
    return view.state() == ServerState.STANDBY
        && view.pollFailure().isEmpty()
        && view.consecutiveFailures() == 0
        && view.facts()
            .filter(facts -> facts.isReplicating() && facts.integrity().risks().isEmpty())
            .isPresent();
  }

  public static boolean isSendingAcks(ServerView view) {
    return view.pollFailure().isEmpty()
        && view.facts()
            .filter(facts -> facts.isIoThreadStarted() && facts.semiSync().acknowledging())
            .isPresent();
  }

  /**
   * Returns whether the service would lose its semi-sync replica with no replacement. In strict
   * mode, MPP then fences the ACTIVE server, which disconnects a copy from it.
   *
   * @param others the service's servers except the recipient
   */
  static boolean isOnlySemiSyncReplica(ServerView recipient, List<ServerView> others) {
    return isSendingAcks(recipient)
        && recipient.facts().filter(ServerFacts::isReplicating).isPresent()
        && others.stream()
            .noneMatch(other -> other.blockersFor(PromotionPurpose.SWITCHOVER).isEmpty());
  }

  /**
   * Describes the effects on commits and on failover, one per line.
   *
   * @param others the service's servers except the recipient
   * @param strict whether the service uses strict mode
   */
  static List<String> describeEffects(
      List<ServerView> others, ServerAddress donor, ServerAddress active, boolean strict) {
    List<String> lines = new ArrayList<>();
    if (donor.equals(active)) {
      lines.add(
          "the donor is the ACTIVE server: the copy adds load to it, and a failover or switchover ends the copy");
    } else if (others.stream()
        .anyMatch(view -> view.address().equals(donor) && isSendingAcks(view))) {
      lines.add(
          "the donor is the semi-sync replica: its load can slow commits, and its replication lag can delay a failover");
    } else {
      lines.add(
          "the donor is a standby that sends no semi-sync ACKs, so commits do not wait for it");
    }
    List<String> candidates =
        others.stream()
            .filter(other -> other.blockersFor(PromotionPurpose.SWITCHOVER).isEmpty())
            .map(view -> view.address().toString())
            .toList();
    if (candidates.isEmpty()) {
      lines.add("NO FAILOVER is possible during the copy, because no other standby is ready");
      if (strict) {
        lines.add(
            "WRITES ARE SUSPENDED meanwhile by strict mode, unless you run mpp service allow-async");
      }
    } else {
      lines.add(
          "failover candidates during the copy: " + String.join(", ", candidates) + " (mpp ready)");
    }
    return lines;
  }
}
