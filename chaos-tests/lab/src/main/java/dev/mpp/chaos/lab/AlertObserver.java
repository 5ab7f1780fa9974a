package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.ClientHistory;
import dev.mpp.chaos.lab.LogTailer.Line;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.Waits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * Runs {@code mpp watch} at the data sites, and checks whether and how soon it shows the alert that
 * a case expects.
 */
final class AlertObserver implements TrialObserver {
  private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration ALERT_TIMEOUT = Duration.ofSeconds(60);

  private final Pattern expectedAlert;
  private final Pattern serverPattern;
  private final Map<LabSite, ChildProcess> watches = new LinkedHashMap<>();
  private final LogTailer output;

  /** Starts the watches and waits until each produces output. */
  AlertObserver(RunContext scene, Pattern expectedAlert, LabSite affectedSite) {
    this.expectedAlert = expectedAlert;
    this.serverPattern =
        Pattern.compile(Pattern.quote(scene.load().hostOf(affectedSite).address()) + ":\\d+\\b");
    Lab lab = scene.localLab();
    output = new LogTailer(lab.dataSites(), site -> LabDirectory.write(log(lab, site), ""));
    long startNanos = System.nanoTime();
    // Do not short-circuit, because checking a site also starts its watch.
    BooleanSupplier allWatching =
        () ->
            !lab.dataSites().stream()
                .map(site -> ensureWatching(lab, site, startNanos))
                .toList()
                .contains(false);
    if (!Waits.await(STARTUP_TIMEOUT, Trial.POLL_INTERVAL, allWatching)) {
      close();
      throw new LabException("mpp watch printed nothing", scene.lab().describe());
    }
  }

  /** Returns the path of the site's {@code watch.log}. */
  private static Path log(Lab lab, LabSite site) {
    return lab.hostOf(site).folder().resolve("watch.log");
  }

  /**
   * Returns whether the site's watch has produced output. Starts one if none is running, since a
   * watch exits if its node does not answer at first.
   */
  private boolean ensureWatching(Lab lab, LabSite site, long sinceNanos) {
    ChildProcess watch = watches.get(site);
    if (watch == null || !watch.isAlive()) {
      // Replay from the beginning, so that a working watch prints something.
      watches.put(site, lab.node(site).startCli(log(lab, site), "watch", "--after", "0"));
      return false;
    }
    return output.linesSince(sinceNanos).stream()
        .anyMatch(line -> line.site().equals(site) && line.text().matches("\\d\\d:\\d\\d.*"));
  }

  private boolean isExpectedAlert(Line line) {
    return serverPattern.matcher(line.text()).find() && expectedAlert.matcher(line.text()).find();
  }

  @Override
  public void onFaultInjected(Trial trial, long faultNanos) {
    if (output.await(ALERT_TIMEOUT, faultNanos, this::isExpectedAlert).isEmpty()) {
      Optional<Line> first =
          output.findFirst(faultNanos, line -> serverPattern.matcher(line.text()).find());
      trial.addViolation(
          "the expected alert was not sent; first output: " + first.map(Line::text).orElse("none"));
    }
  }

  @Override
  public void evaluate(Trial trial, ClientHistory history) {
    long faultNanos = history.faultAtNanos();
    Optional<Line> alert = output.findFirst(faultNanos, this::isExpectedAlert);
    trial.details.put("told", alert.map(line -> line.text().replaceAll("\\s+", " ")).orElse(""));
    trial.metrics.put(
        "namedMs",
        alert.stream().mapToLong(l -> Math.round((l.readAtNanos() - faultNanos) / 1e6)).min());
    output
        .linesSince(faultNanos)
        .forEach(line -> trial.note(line.readAtNanos(), line.site() + " says: " + line.text()));
  }

  @Override
  public void close() {
    watches.values().forEach(ChildProcess::kill);
    output.close();
  }
}
