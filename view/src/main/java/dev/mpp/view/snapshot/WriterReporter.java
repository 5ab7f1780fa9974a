package dev.mpp.view.snapshot;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.WriterFacts;
import dev.mpp.core.model.WriterReport;
import dev.mpp.core.model.WriterState;
import dev.mpp.core.site.SiteController;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Makes the {@link WriterReport}s of one process. An epoch is reported from its first warning on,
 * so healthy services add nothing to a view. Event-loop thread only.
 */
final class WriterReporter {
  private final SiteController controller;
  private final Predicate<ServerAddress> isLockOverdue;
  private final Map<ServiceName, WriterReport> lastReports = new HashMap<>();

  WriterReporter(SiteController controller, Predicate<ServerAddress> isLockOverdue) {
    this.isLockOverdue = isLockOverdue;
    this.controller = controller;
  }

  /** Returns the view with the current reports. A report keeps its number while it is true. */
  SiteView addReports(SiteView view, long nowNanos) {
    List<WriterReport> reports = new ArrayList<>();
    for (SiteView.PoolView pool : view.pools()) {
      report(pool.service(), view.sequence(), nowNanos).ifPresent(reports::add);
    }
    reports.forEach(report -> lastReports.put(report.service(), report));
    return reports.isEmpty() ? view : view.withTraffic(view.traffic().withWriters(reports));
  }

  /** Returns whether the next view would have a new report about the service. */
  boolean hasNewReport(ServiceName service, long nowNanos) {
    return report(service, WriterReport.UNORDERED, nowNanos)
        .filter(report -> !report.equals(lastReports.get(service)))
        .isPresent();
  }

  private Optional<WriterReport> report(ServiceName service, long viewSequence, long nowNanos) {
    WriterFacts facts = controller.writerFacts(service, nowNanos).orElse(null);
    if (facts == null) {
      return Optional.empty();
    }
    WriterFacts.Writer writer = facts.writer();
    WriterState state =
        FenceForecast.stateOf(facts, controller.timing(), isLockOverdue.test(writer.server()));
    WriterReport last = lastReports.get(service);
    if (last == null || last.epoch() != writer.epoch()) {
      if (!state.isWarning()) {
        return Optional.empty();
      }
    } else if (last.state() == state && last.server().equals(writer.server())) {
      return Optional.of(last);
    }
    long foreignSequence =
        state == WriterState.FENCED ? WriterReport.FINAL : WriterReport.UNORDERED;
    long sequence = writer.ownEpoch() ? viewSequence : foreignSequence;
    return Optional.of(new WriterReport(service, writer.epoch(), writer.server(), state, sequence));
  }
}
