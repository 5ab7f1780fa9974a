package dev.mpp.chaos.bench.table;

import static dev.mpp.chaos.bench.table.BenchDeployment.SITE1;
import static dev.mpp.chaos.bench.table.BenchDeployment.SITE2;

import dev.mpp.chaos.bench.table.Table.Baseline;
import dev.mpp.chaos.bench.table.Table.Target;
import dev.mpp.chaos.bench.table.TableCommand.Size;
import dev.mpp.chaos.check.WriteAttempt;
import dev.mpp.chaos.client.WritabilityProbe;
import dev.mpp.chaos.process.Waits;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Measures MySQL services whose {@code gtid_executed} has more and more gaps. */
final class GtidRows {
  private static final Duration IDLE_TIME = Duration.ofSeconds(15);

  private final TableCommand options;

  /** The results so far, by feature and number of intervals. */
  private final Map<String, Map<Integer, Double>> results = new HashMap<>();

  GtidRows(TableCommand options) {
    this.options = options;
  }

  void run(Build build) {
    // The first size is the baseline of the others.
    for (int intervals : options.includes(Size.large) ? List.of(10, 1_000, 10_000) : List.of(10)) {
      options.reportFailure(intervals + " GTID intervals", () -> measure(build, intervals));
    }
  }

  private void measure(Build build, int intervals) {
    try (BenchDeployment deployment = options.createHosts("gtid-" + intervals, build)) {
      deployment.startServers(options.mySql(), 1);
      // MPP would report a later change of gtid_purged as skipped transactions.
      String purge =
          IntStream.range(0, intervals)
              .mapToObj(n -> ":%d-%d".formatted(100_000_001 + 10 * n, 100_000_009 + 10 * n))
              .collect(
                  Collectors.joining(
                      "", "SET GLOBAL gtid_purged = '+11111111-1111-1111-1111-111111111111", "'"));
      List.of(SITE2, SITE1).forEach(host -> deployment.server(host).run(purge));
      try (WritabilityProbe flag =
          deployment
              .lab
              .clientNetwork()
              .runInside(() -> WritabilityProbe.readOnlyFlag(SITE1.address, deployment.login()))) {
        long startNanos = System.nanoTime();
        deployment.adopt();
        print("Adoption on MySQL", intervals, Waits.secondsSince(startNanos), "s");
        double cpuSeconds = deployment.node(SITE1).cpuSeconds();
        Waits.pause(IDLE_TIME);
        cpuSeconds = deployment.node(SITE1).cpuSeconds() - cpuSeconds;
        print(
            "Idle CPU on MySQL, just after adoption",
            intervals,
            100 * cpuSeconds / IDLE_TIME.toSeconds(),
            "%");
        double fencedSeconds =
            flag.attempts().stream()
                    .filter(a -> a.outcome() == WriteAttempt.Outcome.REFUSED)
                    .count()
                * 0.02;
        options.table.print(
            "Time fenced on MySQL",
            label(intervals),
            fencedSeconds,
            "s",
            Optional.empty(),
            new Target("No fence", fencedSeconds == 0));
      }
      try (var clients = new WriteClients(deployment, 0)) {
        double pause =
            clients.measurePause(
                SITE2, () -> deployment.run(BenchDeployment.switchoverCommand(SITE2), 0));
        print("Switchover pause on MySQL", intervals, pause, "s");
      }
    }
  }

  /** Linear cost extends the first two sizes, whose difference counts as at least 10% for noise. */
  private void print(String feature, int intervals, double value, String unit) {
    Map<Integer, Double> earlier = results.computeIfAbsent(feature, _ -> new HashMap<>());
    Optional<Baseline> first =
        Optional.ofNullable(earlier.get(10)).map(v -> new Baseline(label(10), v));
    Double second = earlier.get(1_000);
    Target target = Target.NONE;
    if (first.isPresent() && second != null) {
      double base = first.get().value();
      double limit = base + intervals / 1_000.0 * Math.max(second - base, base / 10);
      target = new Target("Linear: %s %s".formatted(Table.round(limit), unit), value <= limit);
    }
    options.table.print(feature, label(intervals), value, unit, first, target);
    earlier.put(intervals, value);
  }

  private static String label(int intervals) {
    return "%,d intervals".formatted(intervals);
  }
}
