package dev.mpp.node.admin.copy;

import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.admin.RepairRefusedException;
import dev.mpp.node.admin.RepairRefusedException.Reason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps the recipient of a {@link Reseed} out of service. The hold journals the discarded GTIDs,
 * and tells a later run that a copy was interrupted. Not thread-safe.
 */
final class ReseedHold {
  /** Leaves room for a prefix within the journal's 500-character limit for reasons. */
  private static final int MAX_GTID_TEXT_LENGTH = 380;

  private final ServerAddress recipient;
  private final ReseedSupervisor supervisor;
  private final ReseedSupervisor.HoldRelease release;
  private final Optional<String> earlierOverride;
  private final Set<String> submittedReasons = new HashSet<>();

  /** Remembers the recipient's overrides, without holding it yet. */
  ReseedHold(ServerAddress recipient, ReseedSupervisor supervisor) {
    this.recipient = recipient;
    this.supervisor = supervisor;
    this.release = supervisor.prepareRelease();
    this.earlierOverride = describeOperatorOverride();
  }

  /** Holds the recipient, with as many requests as the journal needs for all discarded GTIDs. */
  void acquire(HoldPurpose purpose, ServerAddress donor, List<String> discardedRanges) {
    String reason = purpose.toReason("donor " + donor);
    List<String> chunks = joinIntoChunks(discardedRanges);
    if (chunks.isEmpty()) {
      submittedReasons.add(supervisor.holdServer(purpose, reason));
    }
    for (int i = 0; i < chunks.size(); i++) {
      String part = chunks.size() == 1 ? "" : "(" + (i + 1) + "/" + chunks.size() + ") ";
      submittedReasons.add(
          supervisor.holdServer(purpose, reason + ", discards " + part + chunks.get(i)));
    }
  }

  /** Returns the recipient to service, unless an operator has set an override meanwhile. */
  void release() throws RepairRefusedException {
    Optional<String> override = describeOperatorOverride();
    if (override.isPresent() && !override.equals(earlierOverride)) {
      throw new RepairRefusedException(
          Reason.NOT_IN_SERVICE,
          ("%s is replicating but keeps the override that was set during the reseed (%s). To clear"
                  + " it, run mpp recover %1$s --reseeded")
              .formatted(recipient, override.get()));
    }
    release.returnToService();
  }

  /** Returns the author and reason of the recipient's override, unless it is this hold. */
  private Optional<String> describeOperatorOverride() {
    return supervisor
        .findServerView(recipient)
        .flatMap(ServerView::override)
        .filter(o -> o.holdPurpose().isEmpty() || !submittedReasons.contains(o.reason()))
        .map(o -> o.requestedBy() + ": " + o.reason());
  }

  /**
   * Joins the items into comma-separated strings of about {@link #MAX_GTID_TEXT_LENGTH} characters
   * at most.
   */
  static List<String> joinIntoChunks(List<String> items) {
    List<String> chunks = new ArrayList<>();
    for (String item : items) {
      boolean fits =
          !chunks.isEmpty() && chunks.getLast().length() + item.length() <= MAX_GTID_TEXT_LENGTH;
      chunks.add(fits ? chunks.removeLast() + ", " + item : item);
    }
    return chunks;
  }
}
