package dev.mpp.core.model;

import dev.mpp.core.model.MariaDbGtidSet.Range;
import dev.mpp.core.model.MariaDbGtidSet.Stream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What a MariaDB server had before it first wrote after its restart. Crash recovery truncates
 * commits that a replica may have received, and a write before the next promotion takes the first
 * of their sequence numbers. See rule R11.
 *
 * @param kept the server's position at its start, and what it has replicated since
 */
public record RestartPosition(long serverId, MariaDbGtidSet kept) {

  /**
   * Returns what the server has written itself since its restart, apart from heartbeats.
   *
   * @param executed a position of the server from before its next promotion
   */
  public List<Range> findWrites(GtidSet executed) {
    List<Range> writes = new ArrayList<>();
    if (executed instanceof MariaDbGtidSet set) {
      set.lastSequences().forEach((stream, last) -> addIfWritten(stream, last, writes));
    }
    return List.copyOf(writes);
  }

  /**
   * Returns what the server wrote between its restart and its next promotion, which records the
   * server's position in its gaps. Returns empty if {@code executed} lacks that promotion.
   */
  public Optional<List<Range>> findWritesBeforePromotion(GtidSet executed) {
    List<GtidGap> laterGaps =
        executed instanceof MariaDbGtidSet set
            ? set.gaps().stream()
                // The gap of an adoption is empty, and may end just after the kept position.
                .filter(gap -> gap.nextSequence() > kept.lastSequenceIn(gap.domain()) + 1)
                .toList()
            : List.of();
    List<Range> writes = new ArrayList<>();
    for (GtidGap gap : laterGaps) {
      addIfWritten(new Stream(gap.domain(), serverId), gap.lastBeforeGap(serverId), writes);
    }
    return laterGaps.isEmpty() ? Optional.empty() : Optional.of(List.copyOf(writes));
  }

  private void addIfWritten(Stream stream, long last, List<Range> writes) {
    long first = kept.lastSequenceIn(stream.domain()) + 1;
    if (stream.serverId() == serverId && !HeartbeatGtids.isHeartbeat(stream) && last >= first) {
      writes.add(new Range(stream, first, last));
    }
  }
}
