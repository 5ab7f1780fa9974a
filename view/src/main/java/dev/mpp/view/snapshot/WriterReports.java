package dev.mpp.view.snapshot;

import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.WriterReport;
import dev.mpp.core.model.WriterState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Finds the {@link WriterReport}s of all nodes in a snapshot. */
public final class WriterReports {
  private static final Comparator<WriterReport> NEWEST_FIRST =
      Comparator.comparingLong(WriterReport::epoch)
          .thenComparingLong(WriterReport::sequence)
          .reversed();

  private WriterReports() {}

  /** Returns the reports about a service that still count, the newest first. */
  public static List<WriterReport> findCurrent(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    if (nowNanos - snapshot.takenAtNanos() > NodeSnapshot.STALE_AFTER_NANOS) {
      return List.of(); // The event loop is stalled.
    }
    List<WriterReport> reports = new ArrayList<>();
    for (SiteId site : snapshot.sites()) {
      Optional<SiteView> fresh = snapshot.freshView(site, nowNanos);
      fresh
          .or(() -> snapshot.peer(site).flatMap(NodeSnapshot.Peer::view))
          .flatMap(view -> view.traffic().findWriter(service.name()))
          .filter(report -> fresh.isPresent() || isStillFenced(report, snapshot, service, nowNanos))
          .ifPresent(reports::add);
    }
    reports.sort(NEWEST_FIRST);
    return reports;
  }

  /** A fence outlasts the node that reported it until some site confirms a writer again. */
  private static boolean isStillFenced(
      WriterReport report, NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    return report.state() == WriterState.FENCED
        && !service.entry().serving()
        && !snapshot.runsWithoutRaft()
        && snapshot.hasQuorum(nowNanos)
        && !snapshot.isObserveOnly(service);
  }

  /** Returns whether the newest report says that the writer is fenced or may be fenced soon. */
  public static boolean hasWarning(NodeSnapshot snapshot, NodeSnapshot.Service service) {
    List<WriterReport> reports = findCurrent(snapshot, service, snapshot.takenAtNanos());
    return !reports.isEmpty()
        && reports.getFirst().state().isWarning()
        && reports.getFirst().epoch() >= service.entry().epoch();
  }
}
