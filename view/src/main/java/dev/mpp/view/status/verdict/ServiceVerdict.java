package dev.mpp.view.status.verdict;

import dev.mpp.core.Buildable;
import dev.mpp.core.model.CommandContext;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.Remedy;
import dev.mpp.view.snapshot.FailsafeCondition;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.history.RecentOutage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The status summary of a service: what is broken, for how long, whether data is at risk, and what
 * to do. Every screen, API and notification shows this summary. Immutable.
 *
 * <p>{@link VerdictEvaluator} computes the verdict. docs/concepts/status.md lists what each level
 * promises.
 *
 * @param code identifies the problem and its runbook; empty if the level is OK or OBSERVING
 * @param text the fault, if any, the writable server and the failover targets
 * @param durationMillis how long the condition has lasted, or empty if unknown
 * @param dataRisks what was lost or is at risk, one fact per entry
 * @param action what the operator should do
 * @param context words the action for the reader
 * @param recentOutages the outages that are still worth showing, oldest first
 * @param writes where writes go; unlike the level, it tells an outage from missing knowledge
 * @param failover whether another failure would be survived
 * @param recoversAutomatically whether the text tells the operator that MPP is about to restore
 *     writes
 */
@Buildable
public record ServiceVerdict(
    Level level,
    Optional<FaultCode> code,
    VerdictText text,
    OptionalLong durationMillis,
    List<String> dataRisks,
    Remedy action,
    CommandContext context,
    List<RecentOutage> recentOutages,
    WriteStatus writes,
    FailoverStatus failover,
    boolean recoversAutomatically)
    implements ServiceVerdictBuilder.With {

  public ServiceVerdict {
    dataRisks = List.copyOf(dataRisks);

    recentOutages = List.copyOf(recentOutages);
  }

  /** Service health in order of increasing severity. */
  public enum Level {
    /** Writable, and another site or server is ready to take over. */
    OK,
    /** No fault is known, but MPP only observes the service and would not fail over. */
    OBSERVING,
    /** Writable, but the next failure may need an operator. */
    DEGRADED,
    /** Not writable, or the queried node cannot know; {@link #writes()} tells which. */
    DOWN
  }

  /** Creates a verdict without a fault, whose level is OK or OBSERVING. */
  static ServiceVerdict healthy(Level level, VerdictText text) {
    return create(level, Optional.empty(), text, Remedy.NONE);
  }

  /** Creates a DEGRADED verdict of unknown duration. */
  static ServiceVerdict degraded(FaultCode code, VerdictText text, Remedy action) {
    return create(Level.DEGRADED, Optional.of(code), text, action);
  }

  static ServiceVerdict down(
      FaultCode code, VerdictText text, OptionalLong durationMillis, Remedy action) {
    return create(Level.DOWN, Optional.of(code), text, action)
        .withDurationMillis(durationMillis)
        .withRecoversAutomatically(action.isEmpty());
  }

  /** {@link VerdictEvaluator} fills in the write status and the failover status last. */
  private static ServiceVerdict create(
      Level level, Optional<FaultCode> code, VerdictText text, Remedy action) {
    return new ServiceVerdict(
        level,
        code,
        text,
        OptionalLong.empty(),
        List.of(),
        action,
        CommandContext.NONE,
        List.of(),
        WriteStatus.NOT_EVALUATED,
        FailoverStatus.NOT_EVALUATED,
        false);
  }

  /** Returns the remedy in one line, or an empty string if there is nothing to do. */
  public String remedy() {
    return context.toLine(action);
  }

  /** Returns the remedy, with one step or alternative per entry. */
  public List<String> remedySteps() {
    return context.render(action);
  }

  /** Returns a copy for a reader who may be at any site. */
  public ServiceVerdict forNotification() {
    return withContext(context.forNotification());
  }

  /**
   * Joins all parts for notifications and other one-line messages, without the service name or a
   * final period. A DOWN verdict omits earlier outages, which would seem to describe the current
   * one.
   */
  public String toSingleLine() {
    List<String> clauses = new ArrayList<>(text.clauses());
    clauses.addAll(dataRisks);
    if (level != Level.DOWN) {
      recentOutages.forEach(outage -> clauses.add(outage.toSingleLine()));
    }
    return String.join("; ", clauses) + (action.isEmpty() ? "" : " -> " + remedy());
  }

  /** Like {@link #toSingleLine}, with the cause of the failover status in place of the text. */
  public String describeFailoverProblem() {
    return withText(VerdictText.of(failover.cause())).toSingleLine();
  }

  ServiceVerdict withDetails(List<String> details) {
    return withText(text.withDetails(details));
  }

  /** Adds a caveat to an OK verdict if a service that is configured for failsafe mode lacks it. */
  public ServiceVerdict withFailsafeReadiness(FailsafeCondition condition) {
    return level == Level.OK && condition != FailsafeCondition.READY
        ? withDetails(List.of("failsafe mode not ready"))
        : this;
  }
}
