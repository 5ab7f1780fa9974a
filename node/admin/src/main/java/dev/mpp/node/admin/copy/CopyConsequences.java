package dev.mpp.node.admin.copy;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Tells an operator what a reseed deletes and how it affects the service.
 *
 * @param isStrict whether the service uses strict mode
 */
record CopyConsequences(
    ServerAddress recipient,
    ServerAddress donor,
    ServerAddress active,
    CopyMethod method,
    boolean isStrict) {

  /**
   * Returns a heading and one line for each consequence.
   *
   * @param others the service's servers except the recipient
   */
  List<String> describe(
      Optional<ServerView> recipientView, List<ServerView> others, CopyEstimate estimate) {
    List<String> effects = new ArrayList<>();
    effects.add("all data and accounts on " + recipient + " are replaced");
    effects.add("all its binary logs are deleted");
    effects.add(
        "it "
            + (method == CopyMethod.LOGICAL ? "" : "restarts, and ")
            + "serves no reads and cannot be promoted until the copy is complete");
    if (recipientView.filter(DonorRanking::isSendingAcks).isPresent()) {
      effects.add("it stops being the semi-sync replica, which can pause commits briefly");
    }
    effects.addAll(DonorRanking.describeEffects(others, donor, active, isStrict));
    if (method == CopyMethod.LOGICAL) {
      effects.add("DDL or an account change during the copy makes the copy fail");
    } else if (method == CopyMethod.PHYSICAL && donor.equals(active)) {
      effects.add("the backup pauses commits briefly at its end");
    }
    effects.addAll(estimate.describe());
    String tool =
        switch (method) {
          case CLONE -> "CLONE";
          case LOGICAL -> "mariadb-dump";
          case PHYSICAL -> "the seed command";
        };
    List<String> lines = new ArrayList<>();
    lines.add("Copying %s to %s with %s has these consequences:".formatted(donor, recipient, tool));
    effects.forEach(effect -> lines.add("  - " + effect));
    return lines;
  }
}
