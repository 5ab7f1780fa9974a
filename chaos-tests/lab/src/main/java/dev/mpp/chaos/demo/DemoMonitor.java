package dev.mpp.chaos.demo;

import dev.mpp.chaos.client.NameServerClient;
import dev.mpp.chaos.client.ServerQueries;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.ScrapedMetrics;
import dev.mpp.chaos.lab.ServiceEndpoints;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.RepeatingTask;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints each change of the demo's checkpoints, pools, DNS answers and servers. Thread-safe. */
public final class DemoMonitor {
  private static final Duration CLIENT_INTERVAL = Duration.ofMillis(200);
  private static final Duration METRICS_INTERVAL = Duration.ofSeconds(1);

  private final Lab demo;
  private final Map<String, String> latest = Collections.synchronizedMap(new LinkedHashMap<>());

  public DemoMonitor(Lab demo) {
    this.demo = demo;
  }

  /** Starts polling in background threads, which stop with the demo. */
  public void start() {
    ServiceEndpoints stage = demo.endpoints();
    for (LabHost place : stage.siteHosts()) {
      NameServerClient dns = stage.nameServer(place, 500);
      poll(
          CLIENT_INTERVAL,
          () ->
              report(
                  "DNS at " + place.label(),
                  stage.service() + " → " + dns.lookUp(stage.service()).summary()));
    }
    for (LabHost place : stage.servers()) {
      ServerQueries server = stage.queries(place);
      poll(
          CLIENT_INTERVAL,
          () ->
              report(
                  "MySQL at " + place.label(),
                  server
                      .readOnly()
                      .map(on -> on ? "read-only" : "WRITABLE")
                      .orElse("unreachable")));
    }
    demo.dataSites().forEach(site -> poll(METRICS_INTERVAL, () -> reportPool(site)));
  }

  /** Returns the latest observation of each subject, one per line. */
  List<String> describe() {
    List<String> lines = new ArrayList<>();
    latest.forEach((subject, state) -> lines.add("%-18s %s".formatted(subject, state)));
    return lines;
  }

  private void reportPool(LabSite site) {
    report(
        "Pool at " + site, demo.metrics(site).map(DemoMonitor::describePool).orElse("unreachable"));
  }

  private static String describePool(ScrapedMetrics gauges) {
    String checkpoints =
        Stream.of("external", "edge", "internal")
            .map(kind -> kind + (gauges.haveCheckpointsFailed(kind) ? " FAIL" : " OK"))
            .collect(Collectors.joining(", "));
    return (gauges.isPoolFailed() ? "FAIL" : "OK") + "; checkpoints: " + checkpoints;
  }

  /** Runs the step periodically in the background until the lab closes. */
  private void poll(Duration interval, Runnable step) {
    demo.closeWithLab(new RepeatingTask("demo-monitor", interval, step));
  }

  /** Logs the subject's state if it differs from the last state reported. */
  private void report(String subject, String state) {
    if (!state.equals(latest.put(subject, state)) && !demo.isClosed()) {
      demo.console().log(subject + ": " + state);
    }
  }
}
