package dev.mpp.node.reconcile;

import dev.mpp.access.LogSanitizer;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.metrics.MetricSamples;
import dev.mpp.scheduling.PeriodicWorker;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Keeps one external target in a desired state. Makes an attempt whenever the desired state
 * changes, verifies each update by reading it back, retries with back-off, rechecks periodically,
 * and reports a target that stays out of date.
 *
 * <p>Each reconciler has its own virtual thread, so a hanging target delays neither the event loop
 * nor another target. The status methods are thread-safe. See docs/concepts/routing.md#publishers.
 *
 * @param <D> the desired state, an immutable value
 */
public abstract class Reconciler<D> extends PeriodicWorker {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration RECHECK_INTERVAL = Duration.ofSeconds(5);
  private static final Duration STANDBY_CHECK_INTERVAL = Duration.ofMinutes(1);
  private static final long WARNING_DELAY_NANOS = Duration.ofSeconds(5).toNanos();
  private static final int MAX_UNCONFIRMED_UPDATES = 3;
  private static final int MAX_ERROR_LENGTH = 500;

  /** The result of an attempt. */
  public enum Result {
    /** The target is in the desired state, or it responds and there is nothing to publish. */
    CONFIRMED("confirmed"),
    /** An update was accepted. */
    ACCEPTED("accepted"),
    /** The target or the desired state changed between the read and the update. */
    OVERTAKEN("overtaken"),
    /** No update was sent, because of a newer epoch or a conflict that needs an operator. */
    BLOCKED("blocked"),
    /** The target did not answer or refused. */
    FAILED("failed");

    private final String metricLabel;

    Result(String metricLabel) {
      this.metricLabel = metricLabel;
    }
  }

  /**
   * A result with its explanation.
   *
   * @param detail the reason for a failure, or the version that a confirmed target holds
   */
  public record Outcome(Result result, String detail) {
    public static final Outcome NOTHING_TO_PUBLISH = new Outcome(Result.CONFIRMED, "");
    public static final Outcome ACCEPTED = new Outcome(Result.ACCEPTED, "");
    public static final Outcome OVERTAKEN =
        new Outcome(Result.OVERTAKEN, "a concurrent change interrupted the update; retrying");
  }

  /**
   * The state shown in status output.
   *
   * @param sinceNanos the time of the last confirmation if confirmed; otherwise when confirmation
   *     was lost
   * @param error the last failure; empty if none is known
   */
  private record Progress<D>(
      Optional<D> desired, boolean confirmed, long sinceNanos, String error) {
    Progress<D> unconfirmed(Optional<D> nextDesired, long nowNanos, String reason) {
      return new Progress<>(nextDesired, false, confirmed ? nowNanos : sinceNanos, reason);
    }

    String errorSuffix() {
      return error.isEmpty() ? "" : ": " + error;
    }
  }

  private final LongSupplier nanoClock;
  private final Map<Result, Long> counts = new ConcurrentHashMap<>();
  private final AtomicBoolean attemptRequested = new AtomicBoolean();
  private volatile Progress<D> progress;
  private long nextAttemptNanos;
  private int failures;
  private int unconfirmedUpdates;
  private Optional<Result> lastJournaled = Optional.empty();

  protected Reconciler(String threadName, LongSupplier nanoClock) {
    super(Thread.ofVirtual().name(threadName));
    this.nanoClock = nanoClock;
    nextAttemptNanos = nanoClock.getAsLong();
    progress = new Progress<>(Optional.empty(), true, nextAttemptNanos, "");
  }

  /** Returns the state to publish now, or empty if this node must not publish. */
  protected abstract Optional<D> currentDesired();

  /**
   * Reads the target and updates it if necessary. Must check that the state is still desired just
   * before an update.
   *
   * @param desired the state to publish; if empty, only checks that the target responds, so that
   *     wrong credentials are noticed before a failover
   * @throws IOException if the target does not respond or refuses the request; the attempt is
   *     retried
   */
  protected abstract Outcome reconcile(Optional<D> desired) throws IOException;

  /** Names the service and the target. Called from any thread. */
  protected abstract String description();

  /** Returns the name of the target as in its metrics. Called from any thread. */
  protected abstract String warningSubject();

  /** Explains why {@link #currentDesired} is empty. Called from any thread. */
  protected abstract String describeIdleReason();

  /** Formats the epoch and the addresses. Called from any thread. */
  protected abstract String describe(D desired);

  /**
   * Records a confirmation or the first of a series of failures.
   *
   * @param version the version that the target holds, or an empty string
   */
  protected abstract void writeJournal(D desired, String version, String text);

  /** Returns an upper limit for the delay after the attempt that has just ended. */
  protected Duration maxDelay() {
    return STANDBY_CHECK_INTERVAL;
  }

  /** Returns whether the previous attempt was unsuccessful. Reconciler thread only. */
  protected final boolean isRetrying() {
    return failures > 0;
  }

  /** Starts an attempt without the usual delay. Thread-safe; never blocks. */
  protected final void requestAttempt() {
    attemptRequested.set(true);
    wake();
  }

  /** Makes an attempt if one is due. */
  @Override
  public final Duration runOnce() {
    boolean due = attemptRequested.getAndSet(false);
    Optional<D> desired = currentDesired();
    long nowNanos = nanoClock.getAsLong();
    if (!desired.equals(progress.desired())) {
      progress = progress.unconfirmed(desired, nowNanos, progress.error());
      lastJournaled = Optional.empty();
      failures = 0;
      unconfirmedUpdates = 0;
      due = true;
    }
    if (due || nextAttemptNanos - nowNanos <= 0) {
      Outcome outcome = attempt(desired);
      if (isClosed()) {
        return Duration.ZERO;
      }
      nowNanos = nanoClock.getAsLong();
      nextAttemptNanos =
          nowNanos + Math.min(recordOutcome(desired, outcome, nowNanos), maxDelay().toNanos());
    }
    return Duration.ofNanos(Math.min(nextAttemptNanos - nowNanos, POLL_INTERVAL.toNanos()));
  }

  private Outcome attempt(Optional<D> desired) {
    try {
      Outcome outcome = reconcile(desired);
      unconfirmedUpdates = outcome.result() == Result.ACCEPTED ? unconfirmedUpdates + 1 : 0;
      return unconfirmedUpdates > MAX_UNCONFIRMED_UPDATES
          ? new Outcome(
              Result.FAILED,
              "the target accepts updates but does not keep them; check whether another tool changes it")
          : outcome;
    } catch (IOException e) {
      return new Outcome(Result.FAILED, Objects.requireNonNullElse(e.getMessage(), e.toString()));
    } catch (RuntimeException e) {
      return new Outcome(Result.FAILED, "internal error: " + e);
    }
  }

  /** Updates the counters, status and journal. Returns the nanoseconds until the next attempt. */
  private long recordOutcome(Optional<D> desired, Outcome outcome, long nowNanos) {
    Result result = outcome.result();
    if (desired.isPresent() || result != Result.CONFIRMED) {
      counts.merge(result, 1L, Long::sum);
    }
    return switch (result) {
      case ACCEPTED -> {
        lastJournaled = Optional.empty(); // Also journal the repair of an external change.
        yield 0;
      }
      case CONFIRMED -> {
        desired.ifPresent(
            d ->
                journalOnce(
                    result, d, outcome.detail(), "confirmed by the target: " + describe(d)));
        progress = new Progress<>(desired, true, nowNanos, "");
        failures = 0;
        yield (desired.isPresent() ? RECHECK_INTERVAL : STANDBY_CHECK_INTERVAL).toNanos();
      }
      case OVERTAKEN, BLOCKED, FAILED -> {
        String reason =
            PlainText.sanitizeLine(LogSanitizer.sanitize(outcome.detail()), MAX_ERROR_LENGTH);
        progress = progress.unconfirmed(desired, nowNanos, reason);
        if (result != Result.OVERTAKEN) { // Losing a race is expected.
          desired.ifPresent(d -> journalOnce(result, d, "", "not confirmed: " + reason));
        }
        yield backoffNanos(failures++, 200, 10_000);
      }
    };
  }

  /**
   * Skips a repeated result, since a failure can last for days. The status shows the current error.
   */
  private void journalOnce(Result result, D desired, String version, String text) {
    if (!lastJournaled.equals(Optional.of(result))) {
      lastJournaled = Optional.of(result);
      writeJournal(desired, version, text);
    }
  }

  /** Returns how many attempts have ended with this result. */
  public final long count(Result result) {
    return counts.getOrDefault(result, 0L);
  }

  /** Emits one counter per result, including those with a count of zero. */
  public final void collectResultCounts(String name, String help, MetricSamples samples) {
    for (Result result : Result.values()) {
      samples.withLabel("result", result.metricLabel).counter(name, help, count(result));
    }
  }

  /** Emits whether the {@link #warning} is raised. */
  public final void collectOutOfDateGauge(MetricSamples samples) {
    samples.gauge(
        "mpp_publish_out_of_date",
        "1 if this node cannot confirm that the target has the current routing",
        warning().isPresent() ? 1 : 0);
  }

  /** Describes the desired state and whether the target has confirmed it. */
  public final String statusLine() {
    Progress<D> current = progress;
    if (current.desired().isEmpty()) {
      return description() + ": " + describeIdleReason() + current.errorSuffix();
    }
    String state =
        current.confirmed()
            ? "confirmed " + secondsSince(current.sinceNanos()) + " s ago"
            : "not confirmed" + current.errorSuffix();
    return description() + ": " + describe(current.desired().get()) + ", " + state;
  }

  /** Returns a warning once the target has been unconfirmed for more than 5 seconds. */
  public final Optional<NodeWarning> warning() {
    Progress<D> current = progress;
    if (current.confirmed()
        || nanoClock.getAsLong() - current.sinceNanos() <= WARNING_DELAY_NANOS
        || (current.desired().isEmpty() && current.error().isEmpty())) {
      return Optional.empty();
    }
    String state =
        current.desired().isPresent()
            ? " has been unconfirmed for " + secondsSince(current.sinceNanos()) + " s"
            : " would fail here after a failover";
    return Optional.of(
        new NodeWarning(
            FaultCode.TARGET_OUT_OF_DATE,
            warningSubject(),
            description() + state + current.errorSuffix()));
  }

  private long secondsSince(long sinceNanos) {
    return Duration.ofNanos(nanoClock.getAsLong() - sinceNanos).toSeconds();
  }
}
