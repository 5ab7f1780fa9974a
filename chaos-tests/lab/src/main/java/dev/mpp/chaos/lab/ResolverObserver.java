package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.ClientHistory;
import dev.mpp.chaos.check.ResolverAnswer;
import dev.mpp.chaos.check.StaleAddressResult;
import dev.mpp.chaos.client.ResolverRecorder;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.Template;
import dev.mpp.chaos.process.Waits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Runs two fresh unbound resolvers that know only the zone's name servers. One is among the
 * clients; the other is inside the ACTIVE site and reaches only the local name server once that
 * site is isolated. After the lease ends, neither resolver nor its clients may still cache the lost
 * site's address.
 */
public final class ResolverObserver implements TrialObserver {
  private static final int PORT = 5300;
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(20);

  private final RunContext scene;
  private final Map<String, ChildProcess> processes = new LinkedHashMap<>();
  private final Map<String, ResolverRecorder> recorders = new LinkedHashMap<>();
  private long leaseEndNanos;

  ResolverObserver(RunContext scene) {
    this.scene = scene;
    start("clients", NetworkContext.CURRENT);
    start("site", scene.localLab().hostOf(scene.active()).network());
    recorders.forEach(this::awaitAnswer);
  }

  /** Waits until the resolver has cached the ACTIVE server's address, and throws on timeout. */
  private void awaitAnswer(String location, ResolverRecorder recorder) {
    Predicate<ResolverAnswer> hasCachedActive =
        a -> a.fromCache() && a.answer().equals(scene.load().hostOf(scene.active()).address());
    if (!Waits.await(ANSWER_LIMIT, () -> recorder.answers().stream().anyMatch(hasCachedActive))) {
      close();
      String message = "the resolver of the " + location + " does not answer";
      throw new LabException(message, "its log is in " + folder());
    }
  }

  /**
   * Locates unbound.
   *
   * @throws LabException with installation instructions if it is missing
   */
  public static Path findUnbound() {
    String remedy =
        "--resolvers requires unbound. Debian, Ubuntu: apt-get install unbound;"
            + " Fedora, RHEL: dnf install unbound (its service does not need to run)";
    return SystemCommands.require("unbound", Optional.empty(), remedy);
  }

  private Path folder() {
    return scene.lab().folder().resolve("resolvers");
  }

  /**
   * Starts an Unbound resolver and a recorder of its answers in the network.
   *
   * @param location the label used in file names and reports
   */
  private void start(String location, NetworkContext network) {
    LabTopology topology = scene.localLab().topology();
    Path file = LabDirectory.write(folder().resolve(location + ".conf"), renderConfig(topology));
    List<String> command = List.of(findUnbound().toString(), "-c", file.toString());
    processes.put(
        location,
        scene.localLab().startAuxiliary("unbound-" + location, network, command, folder()));
    recorders.put(
        location,
        network.runInside(() -> new ResolverRecorder(PORT, topology.service(), topology.zone())));
  }

  static String renderConfig(LabTopology topology) {
    String lines =
        topology.dataSites().stream()
            .map(s -> "  stub-addr: %s@%d".formatted(s.address(), topology.ports().dns()))
            .collect(Collectors.joining("\n"));
    return Template.fill(
        "/lab/unbound.conf", Map.of("port", PORT, "zone", topology.zone(), "servers", lines));
  }

  /** Estimates the end of the lease: never too early, and at most one renewal interval too late. */
  @Override
  public void onFaultInjected(Trial trial, long injectedNanos) {
    leaseEndNanos = System.nanoTime() + Duration.ofSeconds(LabTopology.LEASE_SECONDS).toNanos();
  }

  @Override
  public void evaluate(Trial trial, ClientHistory history) {
    recorders.forEach(
        (location, recorder) -> {
          StaleAddressResult found =
              StaleAddressResult.measure(
                  recorder.answers(), history.oldActive(), history.failoverTarget(), leaseEndNanos);
          trial.metrics.put(location + "KeptMs", found.keptMs());
          trial.metrics.put(location + "SaidMs", found.saidMs());
          trial.metrics.put(location + "NewMs", found.newMs());
          found.violation("of the " + location).ifPresent(trial::addViolation);
        });
  }

  /** Saves every answer, with times in milliseconds relative to the end of the lease. */
  @Override
  public void saveEvidence(Path evidence) {
    for (var recorder : recorders.entrySet()) {
      StringBuilder text = new StringBuilder();
      for (ResolverAnswer a : recorder.getValue().answers()) {
        String time = String.format(Locale.ROOT, "%.1f", (a.askedNanos() - leaseEndNanos) / 1e6);
        text.append(
            "%s %s %s %d%n"
                .formatted(time, a.fromCache() ? "held" : "asked", a.answer(), a.ttlSeconds()));
      }
      LabDirectory.write(
          evidence.resolve("resolver-" + recorder.getKey() + ".txt"), text.toString());
    }
  }

  @Override
  public void close() {
    recorders.values().forEach(ResolverRecorder::close);
    processes.values().forEach(ChildProcess::kill);
  }
}
