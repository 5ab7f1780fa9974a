package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.AvailabilityChecker;
import dev.mpp.chaos.check.ClientHistory;
import dev.mpp.chaos.check.StatusObservation;
import dev.mpp.chaos.client.RowWriter;
import dev.mpp.chaos.process.RepeatingTask;
import dev.mpp.chaos.process.UncheckedIo;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Records every node's status once a second, for comparison with the writes of a client that uses
 * the service name. Each node is polled on its own thread, so that a frozen node delays no other.
 * The methods are for the runner thread only.
 */
final class AvailabilityObserver implements TrialObserver {
  private final RowWriter client;
  private final long startNanos = System.nanoTime();
  private final Queue<StatusObservation> statuses = new ConcurrentLinkedQueue<>();
  private final List<RepeatingTask> pollers;
  private long endNanos = startNanos;

  AvailabilityObserver(Deployment lab, RowWriter client) {
    this.client = client;
    // A request throws when Ctrl-C removes the network namespaces.
    pollers =
        lab.sites().stream()
            .map(
                site ->
                    new RepeatingTask(
                        "status-" + site,
                        Duration.ofSeconds(1),
                        () -> UncheckedIo.tryRun(() -> recordStatus(lab, site))))
            .toList();
  }

  private void recordStatus(Deployment lab, LabSite site) {
    long askedNanos = System.nanoTime();
    lab.metrics(site)
        .flatMap(ScrapedMetrics::statusIsOk)
        .ifPresent(ok -> statuses.add(new StatusObservation(site.label(), askedNanos, ok)));
  }

  @Override
  public void beforeWritersStop() {
    endNanos = System.nanoTime();
    close();
  }

  @Override
  public void evaluate(Trial trial, ClientHistory history) {
    if (statuses.isEmpty()) {
      trial.addViolation("no node reported its status, so availability was not checked");
    }
    AvailabilityChecker.Result result =
        AvailabilityChecker.check(client.acks(), List.copyOf(statuses), startNanos, endNanos);
    long failed =
        client.failures().stream().filter(write -> write.sentNanos() >= startNanos).count();
    trial.metrics.put("clientFailedWrites", OptionalLong.of(failed));
    trial.metrics.put("clientPauseMs", OptionalLong.of(result.longestPauseMillis()));
    result.violations().forEach(trial::addViolation);

    Map<String, Boolean> wasOk = new HashMap<>();
    for (StatusObservation status : statuses) {
      if (wasOk.getOrDefault(status.site(), true) != status.ok()) {
        trial.note(
            status.atNanos(),
            "the status at " + status.site() + (status.ok() ? " is OK" : " is not OK"));
      }
      wasOk.put(status.site(), status.ok());
    }
  }

  @Override
  public void close() {
    pollers.forEach(RepeatingTask::close);
  }
}
