package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.readiness.ReadinessReport;
import dev.mpp.view.status.verdict.ServiceVerdict;
import dev.mpp.view.status.verdict.WriteStatus;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Applies the injected bugs that falsify the verdicts on one service. Simulation thread only. */
final class VerdictBugInjector {
  private final BugSelection bugs;
  private @Nullable WriteStatus firstWriter;
  private @Nullable FailoverStatus lastPromise;
  private @Nullable ReadinessReport lastPositiveReport;

  VerdictBugInjector(BugSelection bugs) {
    this.bugs = bugs;
  }

  ServiceVerdict distort(ServiceVerdict verdict, NodeSnapshot snapshot) {
    WriteStatus.State writes = verdict.writes().state();
    if (bugs.isEnabled(InjectedBug.UNKNOWN_IS_OUTAGE) && writes == WriteStatus.State.UNKNOWN) {
      return withoutWriter(verdict, WriteStatus.State.NOT_WRITABLE);
    }
    if (bugs.isEnabled(InjectedBug.STALE_WRITER) && writes == WriteStatus.State.WRITABLE) {
      firstWriter = firstWriter == null ? verdict.writes() : firstWriter;
      return verdict.withWrites(firstWriter);
    }
    if (bugs.isEnabled(InjectedBug.STALE_PROMISE) && writes == WriteStatus.State.WRITABLE) {
      if (verdict.failover().state() == FailoverStatus.State.READY) {
        lastPromise = verdict.failover();
      }
      return lastPromise == null ? verdict : verdict.withFailover(lastPromise);
    }
    if (bugs.isEnabled(InjectedBug.ENDLESS_WAIT) && writes == WriteStatus.State.NOT_WRITABLE) {
      return verdict.withRecoversAutomatically(true);
    }
    if (bugs.isEnabled(InjectedBug.NEEDLESS_UNKNOWN)
        && verdict.level() != ServiceVerdict.Level.OK
        && snapshot.peers().stream().anyMatch(peer -> !peer.connected())) {
      return withoutWriter(verdict, WriteStatus.State.UNKNOWN);
    }
    return verdict;
  }

  ReadinessReport distort(ReadinessReport report) {
    if (bugs.isEnabled(InjectedBug.STALE_READINESS) && report.failover().isPossible()) {
      lastPositiveReport = report;
    }
    return lastPositiveReport == null ? report : lastPositiveReport;
  }

  private static ServiceVerdict withoutWriter(ServiceVerdict verdict, WriteStatus.State state) {
    return verdict.withWrites(
        new WriteStatus(
            state,
            Optional.empty(),
            List.of(),
            state + " (injected)",
            verdict.writes().evidenceAgeMillis()));
  }
}
