package dev.mpp.view.status.history;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.status.evidence.ServiceEvidence;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Learns from a local semi-sync replica that the writer still commits, also when the writer's own
 * node is silent. Other sites' polls are ignored, because their age is unknown. Not thread-safe.
 */
final class AckProgressTracker {
  private record Poll(ServerAddress replica, long wallMillis, GtidSet received) {}

  /** The latest poll of a replica that was sending ACKs. */
  private @Nullable Poll last;

  /**
   * Returns a wall-clock time after which the replica has acknowledged a commit, if a new poll
   * shows one.
   */
  OptionalLong update(ServiceEvidence evidence, ServerAddress writer) {
    Poll previous = last;
    last = null;
    OptionalLong acknowledgedAfter = OptionalLong.empty();
    for (ServerView server : evidence.servers(evidence.localSite()).toList()) {
      ServerFacts facts = server.facts().filter(f -> f.hasSource(writer)).orElse(null);
      if (facts == null || server.pollFailure().isPresent()) {
        continue;
      }
      GtidSet received = facts.replication().orElseThrow().received();
      if (previous != null
          && previous.replica().equals(server.address())
          && previous.wallMillis() != server.lastWallMillis()
          && !previous.received().contains(received)) {
        acknowledgedAfter = OptionalLong.of(previous.wallMillis());
      }
      if (facts.isConnectedToSource() && facts.semiSync().acknowledging()) {
        last = new Poll(server.address(), server.lastWallMillis(), received);
      }
    }
    return acknowledgedAfter;
  }
}
