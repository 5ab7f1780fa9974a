package dev.mpp.core.service.promotion;

import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.service.server.ServerObservation;
import org.jspecify.annotations.Nullable;

/**
 * What this node has seen of one server since that server last worked as the ACTIVE server. A poll
 * after the server's return shows neither how it failed nor the settings that it had. Event-loop
 * thread only.
 */
final class LastWriterHistory {
  private @Nullable ServerFacts lastWritableFacts;
  private boolean commitsStalled;
  private boolean unresponsive;
  private boolean restarted;

  void record(ServerObservation writer) {
    if (writer.isWritable()) {
      lastWritableFacts = writer.requireFacts();
      if (writer.state() == ServerState.ACTIVE) {
        commitsStalled = false;
        unresponsive = false;
        restarted = false;
      }
      // A fence or a shutdown also makes a heartbeat fail, so a failure alone is no stall.
      CommitProbe probe = lastWritableFacts.commitProbe();
      commitsStalled |= probe.outcome() == CommitProbe.Outcome.STALLED || probe.diskFull();
    } else if (writer.pollFailure().isPresent()) {
      unresponsive |= writer.pollFailure().get() == PollFailure.NO_ANSWER;
      restarted |= writer.pollFailure().get().indicatesServerDown();
    } else if (writer.isReachable() && lastWritableFacts != null) {
      restarted |= writer.requireFacts().hasRestartedSince(lastWritableFacts);
    }
  }

  /** Returns whether the server was seen down, or with a new start time. */
  boolean hasRestarted() {
    return restarted;
  }

  /**
   * Returns whether the server could not commit, or was frozen. Silence that ends with a restart
   * counts as a crash of the host.
   */
  boolean hasStalled() {
    return commitsStalled || (unresponsive && !restarted);
  }

  /** Returns whether a crash could lose commits when the server was last seen writable. */
  boolean hadNonDurableSettings() {
    return lastWritableFacts != null
        && !lastWritableFacts.integrity().nonDurableSettings().isEmpty();
  }
}
