package dev.mpp.chaos.demo;

import dev.mpp.chaos.client.Look;
import dev.mpp.chaos.client.Responder;
import dev.mpp.chaos.lab.Gauges;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.lab.Stage;
import dev.mpp.chaos.process.Place;
import dev.mpp.chaos.process.Repeated;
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
    Stage stage = demo.stage();
    for (Place place : stage.places()) {
      Responder dns = stage.responder(place, 500);
      poll(
          CLIENT_INTERVAL,
          () ->
              report(
                  "DNS at " + place.label(),
                  stage.service() + " → " + dns.ask(stage.service()).said()));
    }
    for (Place place : stage.servers()) {
      Look server = stage.look(place);
      poll(
          CLIENT_INTERVAL,
          () ->
              report(
                  "MySQL at " + place.label(),
                  server.readOnly().map(on -> on ? "read-only" : "WRITABLE").orElse("no answer")));
    }
    demo.data().forEach(site -> poll(METRICS_INTERVAL, () -> reportPool(site)));
  }

  /** Returns the latest observation of each subject, one per line. */
  List<String> describe() {
    List<String> lines = new ArrayList<>();
    latest.forEach((subject, state) -> lines.add("%-18s %s".formatted(subject, state)));
    return lines;
  }

  private void reportPool(Site site) {
    report("Pool at " + site, demo.gauges(site).map(DemoMonitor::describePool).orElse("no answer"));
  }

  private static String describePool(Gauges gauges) {
    String checkpoints =
        Stream.of("external", "edge", "internal")
            .map(kind -> kind + (gauges.haveCheckpointsFailed(kind) ? " FAIL" : " OK"))
            .collect(Collectors.joining(", "));
    return (gauges.isPoolFailed() ? "FAIL" : "OK") + "; checkpoints: " + checkpoints;
  }

  private void poll(Duration interval, Runnable step) {
    demo.endsWithIt(new Repeated("demo-monitor", interval, step));
  }

  private void report(String subject, String state) {
    if (!state.equals(latest.put(subject, state)) && !demo.closed()) {
      demo.console().say(subject + ": " + state);
    }
  }
}
