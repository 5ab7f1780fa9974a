package dev.mpp.node.loop;

import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.ServiceName;
import dev.mpp.proto.v1.RoleChangeTiming;
import dev.mpp.view.status.evidence.ActiveLocation;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The phases of one completed failover or switchover.
 *
 * @param leaseExpired whether the old site lost its lease instead of giving it up
 * @param endedAtNanos when the last phase ended, on the node's monotonic clock
 * @param wallMillis the same instant in milliseconds since the Unix epoch; for display only
 * @param segments consecutive periods in chronological order
 */
public record FailoverTimeline(
    ServiceName service,
    Kind kind,
    ActiveLocation from,
    ActiveLocation to,
    boolean leaseExpired,
    long endedAtNanos,
    long wallMillis,
    List<Segment> segments) {
  public FailoverTimeline {
    segments = List.copyOf(segments);
  }

  /** Whether a change of the ACTIVE server was planned. */
  public enum Kind {
    FAILOVER("failover"),
    SWITCHOVER("switchover");

    private final String code;

    Kind(String code) {
      this.code = code;
    }

    /** Returns the name in the journal, metrics and the API. */
    public String code() {
      return code;
    }
  }

  /** An uninterrupted period in one phase. */
  public record Segment(FailoverPhase phase, long durationNanos) {}

  /** Returns the time spent in the matching phases. */
  public long nanosIn(Predicate<FailoverPhase> phases) {
    return segments.stream()
        .filter(segment -> phases.test(segment.phase()))
        .mapToLong(Segment::durationNanos)
        .sum();
  }

  public long totalNanos() {
    return nanosIn(_ -> true);
  }

  /** Returns an entry of kind {@code timing} that lists the phases. */
  public SiteCommand.AppendJournal toJournalEntry() {
    String phases =
        segments.stream()
            .map(
                segment -> segment.phase().code() + " " + toMillis(segment.durationNanos()) + " ms")
            .collect(Collectors.joining(", "));
    String text = kind.code() + " phases: " + phases;
    return AppendJournalBuilder.builder()
        .service(service.name())
        .type(JournalKind.TIMING)
        .subject(to.site().name())
        .epoch(to.epoch())
        .message(text)
        .from(from.toString())
        .to(to.toString())
        .build();
  }

  RoleChangeTiming toProto() {
    RoleChangeTiming.Builder change =
        RoleChangeTiming.newBuilder()
            .setService(service.name())
            .setKind(kind.code())
            .setFrom(from.toString())
            .setTo(to.toString())
            .setWallMillis(wallMillis);
    for (Segment segment : segments) {
      change
          .addPhasesBuilder()
          .setPhase(segment.phase().code())
          .setDurationMillis(toMillis(segment.durationNanos()));
    }
    return change.build();
  }

  static long toMillis(long nanos) {
    return Math.round(nanos / 1e6);
  }
}
