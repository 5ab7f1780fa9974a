package dev.mpp.node.mysql.server;

import dev.mpp.core.model.CommitPacing;
import dev.mpp.core.model.GtidSet;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Sets the delay of a server's group commits through {@code mpp.pace_commits}; see {@code
 * pacing.sql}. It has a session of its own, so that no fence or promotion waits for it.
 * Thread-safe.
 */
final class GroupCommitDelay {
  /** The dead-man event ends a delay that is not renewed for this long. */
  private static final long VALIDITY_NANOS = Duration.ofSeconds(4).toNanos();

  /** A single timeout on a busy server is not worth a warning. */
  private static final int FAILURES_TO_REPORT = 3;

  private final ManagedServerContext context;
  private volatile Report report;

  /** The delay that the last call left on the server; empty if it left none or failed. */
  private volatile OptionalLong previousMicros = OptionalLong.empty();

  /** Initially true, because an earlier process may have left a delay. */
  private volatile boolean mayBeSet = true;

  private record Report(CommitPacing pacing, int failures, long atNanos) {}

  GroupCommitDelay(ManagedServerContext context) {
    this.context = context;
    this.report = new Report(CommitPacing.NONE, 0, context.clock.getAsLong());
  }

  /** Returns the pacing in force. Never blocks. */
  CommitPacing current() {
    Report last = report;
    return context.readOnly || context.clock.getAsLong() - last.atNanos() > VALIDITY_NANOS
        ? CommitPacing.NONE
        : last.pacing();
  }

  OptionalLong readCommitCount() {
    return context
        .pacingSession
        .tryCall(
            context.options.pollTimeout(),
            connection -> {
              String query = "SELECT " + context.dialect().executedGtidsExpression();
              return OptionalLong.of(GtidSet.parse(Rows.queryValue(connection, query)).progress());
            })
        .orElse(OptionalLong.empty());
  }

  boolean set(CommitPacing pacing) {
    mayBeSet |= pacing.isDelaying();
    try {
      boolean delaying =
          mayBeSet
              && context.pacingSession.callWithPollTimeout(
                  connection -> call(connection, pacing.delayMicros()));
      boolean done = delaying == pacing.isDelaying();
      report = new Report(done ? pacing : CommitPacing.NONE, 0, context.clock.getAsLong());
      return done;
    } catch (ServerCallException e) {
      previousMicros = OptionalLong.empty();
      int failures = report.failures() + 1;
      String remedy =
          ServerError.NO_PROCEDURE.matches(e.errorCode()) ? "; run mpp mysql prepare for it" : "";
      report =
          failures >= FAILURES_TO_REPORT && pacing.isDelaying()
              ? new Report(
                  new CommitPacing(0, false, e.getMessage() + remedy),
                  failures,
                  context.clock.getAsLong())
              : new Report(report.pacing(), failures, report.atNanos());
      return false;
    }
  }

  /**
   * Removes a delay from a read-only server, where it would slow down the applier. MySQL runs no
   * events there, so the delay would not end by itself.
   */
  void removeLeftover() {
    if (mayBeSet) {
      var _ =
          context.adminSession.tryCall(
              context.options.pollTimeout(), connection -> call(connection, 0));
    }
  }

  /** Returns whether the server now delays commits. */
  private boolean call(Connection connection, long micros) throws SQLException {
    OptionalLong previous = previousMicros;
    String sql =
        "CALL mpp.pace_commits(%s, %s)"
            .formatted(micros, previous.isPresent() ? previous.getAsLong() : "NULL");
    String result =
        Rows.withShortLockWait(
            connection, () -> Rows.text(Rows.queryRow(connection, sql), "micros"));
    previousMicros =
        result.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(result));
    mayBeSet = !result.isEmpty();
    return mayBeSet;
  }
}
