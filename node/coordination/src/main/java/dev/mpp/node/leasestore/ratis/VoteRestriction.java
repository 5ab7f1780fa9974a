package dev.mpp.node.leasestore.ratis;

import dev.mpp.node.leasestore.RaftStorageDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the votes of a member that has discarded a {@link TornEntry}, until a leader has refilled
 * its log (assumption A2 of safety.md). Thread-safe.
 *
 * <p>The member may have acknowledged the entry, so its own log no longer shows which candidates
 * have every committed entry. Another voter still has such an entry. The member therefore votes,
 * also for itself, only after all other voters have reported the end of their logs, and only for a
 * log that is at least as advanced as each of them.
 */
final class VoteRestriction {
  /** Exists while the restriction applies. */
  static final String FILE = "torn-entry";

  private static final Logger LOG = LoggerFactory.getLogger(VoteRestriction.class);

  private final Path file;
  private final long lastIndexAtStart;
  private final Map<RaftPeerId, TermIndex> logEnds = new ConcurrentHashMap<>();
  private volatile boolean isActive;

  /** The term of the newest leader, and the index up to which that leader must refill the log. */
  private @Nullable TermIndex refillTarget;

  /** Reads the stored restriction of a storage whose log ends at {@code lastIndex}. */
  VoteRestriction(Path directory, long lastIndex) {
    this.file = directory.resolve(FILE);
    this.lastIndexAtStart = lastIndex;
    this.isActive = Files.exists(file);
    if (isActive) {
      LOG.warn(
          "Lease store: a half-written last entry was discarded. Until a leader has refilled the"
              + " log, this node votes only after all other voting nodes have answered");
    }
  }

  /** Durably restricts the storage's next runs. */
  static void store(Path directory) throws IOException {
    RaftStorageDirectory.replaceDurably(directory.resolve(FILE), new byte[0]);
  }

  boolean isActive() {
    return isActive;
  }

  /** Records a voter's answer. The latest counts, because a leader may shorten a voter's log. */
  void recordLogEnd(RaftPeerId voter, TermIndex logEnd) {
    logEnds.put(voter, logEnd);
  }

  /** Returns whether a candidate whose log ends at this entry may get this member's vote. */
  boolean permitsVote(TermIndex candidateLogEnd, Collection<RaftPeerId> otherVoters) {
    return !isActive
        || otherVoters.stream()
            .map(logEnds::get)
            .allMatch(logEnd -> logEnd != null && candidateLogEnd.compareTo(logEnd) >= 0);
  }

  /** Records the commit index of a leader, which may be this member. */
  synchronized void recordLeaderCommit(long term, long commitIndex) {
    if (refillTarget == null || term > refillTarget.getTerm()) {
      // The leader may count an acknowledgement of the discarded entry that is still in transit.
      refillTarget = TermIndex.valueOf(term, Math.max(commitIndex, lastIndexAtStart + 1));
    }
  }

  /**
   * Ends the restriction if the log has everything that the current leader had committed. A leader
   * knows that only once it has committed an entry of its own term. Blocks for a disk write.
   */
  void endIfRefilled(long currentTerm, TermIndex lastApplied) throws IOException {
    if (isActive && isRefilled(currentTerm, lastApplied)) {
      Files.deleteIfExists(file);
      isActive = false;
      LOG.info("Lease store: the leader has refilled the log, and this node votes normally again");
    }
  }

  private synchronized boolean isRefilled(long currentTerm, TermIndex lastApplied) {
    return refillTarget != null
        && refillTarget.getTerm() == currentTerm
        && lastApplied.getTerm() == currentTerm
        && lastApplied.getIndex() >= refillTarget.getIndex();
  }
}
