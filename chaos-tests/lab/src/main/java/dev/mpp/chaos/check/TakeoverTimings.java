package dev.mpp.chaos.check;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The timeline of a failover in milliseconds since the fault. A value is empty if its event never
 * occurred.
 *
 * @param byNameMs the new server's first acknowledgement to a writer that follows DNS
 * @param byNameAllMs when every such writer had an acknowledgement
 * @param lastWriteMs the old server's last acknowledged write
 * @param readOnlyMs when the old server first reported read-only; empty if that was after the fault
 *     was healed
 * @param returnedReadOnlyMs the first such report after healing, counted from the healing
 */
public record TakeoverTimings(
    OptionalLong byNameMs,
    OptionalLong byNameAllMs,
    OptionalLong lastWriteMs,
    OptionalLong readOnlyMs,
    OptionalLong returnedReadOnlyMs) {

  /**
   * Measures when clients resumed writing at the new ACTIVE server and when the old ACTIVE server
   * stopped accepting writes.
   */
  public static TakeoverTimings measure(ClientHistory history, long healedAtNanos) {
    long faultNanos = history.faultAtNanos();
    Collection<Long> first = firstAcksAtTarget(history);
    long writers = history.acks().stream().map(ack -> ack.row().writer()).distinct().count();
    boolean allWritersRecovered = first.size() == writers;
    return new TakeoverTimings(
        millis(first.stream().min(Long::compare), faultNanos),
        millis(
            allWritersRecovered ? first.stream().max(Long::compare) : Optional.empty(), faultNanos),
        millis(lastWriteAtOldActive(history), faultNanos),
        millis(
            firstReadOnlySince(history, faultNanos).filter(at -> at - healedAtNanos < 0),
            faultNanos),
        millis(firstReadOnlySince(history, healedAtNanos), healedAtNanos));
  }

  /** For each writer that has one: its first acknowledgement at the new server after the fault. */
  private static Collection<Long> firstAcksAtTarget(ClientHistory history) {
    return history.acks().stream()
        .filter(
            ack ->
                ack.server().equals(history.failoverTarget())
                    && ack.doneNanos() >= history.faultAtNanos())
        .collect(
            Collectors.toMap(ack -> ack.row().writer(), AcknowledgedWrite::doneNanos, Math::min))
        .values();
  }

  private static Optional<Long> lastWriteAtOldActive(ClientHistory history) {
    return Stream.concat(
            history.allAcks().stream().map(AcknowledgedWrite::toAttempt),
            history.oldActiveProbes().stream())
        .filter(write -> write.accepted() && write.server().equals(history.oldActive()))
        .map(WriteAttempt::doneNanos)
        .max(Long::compare);
  }

  private static Optional<Long> firstReadOnlySince(ClientHistory history, long fromNanos) {
    return history.oldActiveFlags().stream()
        .filter(
            attempt ->
                attempt.outcome() == WriteAttempt.Outcome.REFUSED
                    && attempt.sentNanos() - fromNanos >= 0)
        .map(WriteAttempt::doneNanos)
        .min(Long::compare);
  }

  /**
   * Returns the relative time, which is slightly negative for a last write just before the fault.
   */
  private static OptionalLong millis(Optional<Long> at, long fromNanos) {
    return at.map(instant -> OptionalLong.of(Math.round((instant - fromNanos) / 1e6)))
        .orElse(OptionalLong.empty());
  }

  /**
   * Returns when the old server was effectively fenced: the later of its last write and its first
   * read-only report.
   */
  public OptionalLong fencedMs() {
    return readOnlyMs.isEmpty() || lastWriteMs.isEmpty()
        ? readOnlyMs
        : OptionalLong.of(Math.max(readOnlyMs.getAsLong(), lastWriteMs.getAsLong()));
  }

  /** Returns a violation unless the old server was fenced within {@code budgetMs} of the fault. */
  public Collection<String> checkFencedWithin(long budgetMs) {
    OptionalLong fenced = fencedMs();
    if (fenced.isEmpty()) {
      return List.of("the old ACTIVE was never seen read-only before the fault was repaired");
    }
    return fenced.getAsLong() <= budgetMs
        ? List.of()
        : List.of(
            "the old ACTIVE was read-only %s ms after the fault and acknowledged its last write at %s ms; the budget is %d ms"
                .formatted(
                    readOnlyMs.getAsLong(),
                    lastWriteMs.isPresent() ? Long.toString(lastWriteMs.getAsLong()) : "-",
                    budgetMs));
  }
}
