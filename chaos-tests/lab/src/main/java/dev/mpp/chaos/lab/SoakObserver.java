package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.ClientHistory;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.Waits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs one deployment for hours with a fault every three minutes. No node is killed, so leaks
 * accumulate. After the first half hour, neither a node's heap nor its Raft storage may keep
 * growing. Used by the runner thread only.
 */
public final class SoakObserver implements TrialObserver {
  private static final Duration FAULT_INTERVAL = Duration.ofMinutes(3);
  private static final Duration BASELINE_PERIOD = Duration.ofMinutes(30);

  /** Raft purges its log in segments of 512 KB. The remainder allows for snapshots. */
  private static final long SEGMENT_KB = 600;

  /** Allows for variation from compiled code and in-flight work. */
  private static final double GROWTH_TOLERANCE = 1.1;

  /** A line of jcmd's histogram: rank, instances, bytes, class. */
  private static final Pattern LIVE_BYTES = Pattern.compile("\\d+: +\\d+ +(\\d+) +(\\S+)");

  private final List<ChaosCase> faults = ChaosCases.soakCases();
  private final long startNanos = System.nanoTime();
  private final Map<String, Long> baselineKb = new HashMap<>();
  private final Map<LabSite, Map<String, Long>> baselineHeaps = new HashMap<>();
  private int runCount;

  private SoakObserver() {}

  /** Returns the soak script with this many writers that follow DNS. */
  public static ChaosScript script(int writers) {
    return new ChaosScript(
        "soak", new Workload.Clients(writers, 1, true), new SoakObserver()::nextTrial);
  }

  private Trial nextTrial(RunContext scene) {
    Waits.pause(FAULT_INTERVAL.multipliedBy(++runCount).minusNanos(System.nanoTime() - startNanos));
    RunContext current =
        RunContext.awaitReady(scene.lab(), scene.load(), scene.runIndex(), scene.seed());
    return new CaseTrial(current, faults.get(scene.runIndex() % faults.size()), List.of(this));
  }

  @Override
  public void evaluate(Trial trial, ClientHistory history) {
    Lab lab = trial.scene.localLab();
    for (LabSite site : lab.sites()) {
      Path raftDirectory = lab.hostOf(site).folder().resolve("data/lease-store");
      recordAndCheckSize(
          trial, site.label() + "LeaseStoreKb", LabDirectory.totalBytes(raftDirectory), "");
      Map<String, Long> heap = liveBytes(lab, site);
      if (isInBaselinePeriod()) {
        baselineHeaps.put(site, heap);
      }
      long bytes = heap.values().stream().mapToLong(b -> b).sum();
      recordAndCheckSize(
          trial,
          site.label() + "HeapKb",
          bytes,
          describeLargestGrowth(baselineHeaps.getOrDefault(site, heap), heap));
    }
  }

  private boolean isInBaselinePeriod() {
    return FAULT_INTERVAL.multipliedBy(runCount).compareTo(BASELINE_PERIOD) <= 0;
  }

  /**
   * Records a size in KiB. During the baseline period the size updates the baseline; afterwards,
   * excessive growth is a violation, as is a size of 0 at any time.
   *
   * @param detail text appended to the message about excessive growth
   */
  private void recordAndCheckSize(Trial trial, String metric, long bytes, String detail) {
    long kb = bytes / 1_024;
    trial.metrics.put(metric, OptionalLong.of(kb));
    if (bytes == 0) {
      trial.addViolation(metric + " could not be measured");
    }
    if (isInBaselinePeriod()) {
      baselineKb.merge(metric, kb, Math::max);
    } else if (kb > Math.max(SEGMENT_KB, GROWTH_TOLERANCE * baselineKb.getOrDefault(metric, 0L))) {
      trial.addViolation(
          "%s: %d, in the first half hour %d%s"
              .formatted(metric, kb, baselineKb.get(metric), detail));
    }
  }

  /**
   * Lists the eight classes whose heap usage grew most, with their growth in KiB, as a suffix for a
   * violation message.
   *
   * @param before the baseline heap usage in bytes, by class name; a missing class counts as 0
   * @param current the current heap usage in bytes, by class name
   */
  private static String describeLargestGrowth(Map<String, Long> before, Map<String, Long> current) {
    return current.entrySet().stream()
        .map(
            t ->
                Map.entry(t.getKey(), (t.getValue() - before.getOrDefault(t.getKey(), 0L)) / 1_024))
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .limit(8)
        .map(growth -> growth.getKey() + " +" + growth.getValue())
        .collect(Collectors.joining(", ", "; since then ", ""));
  }

  /** Returns a node's live heap bytes by class after a full GC, as reported by jcmd. */
  private static Map<String, Long> liveBytes(Lab lab, LabSite site) {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    long pid = lab.running(ProcessKind.NODE, site).orElseThrow().pid();
    return LIVE_BYTES
        .matcher(SystemCommands.tryRun(jcmd, Long.toString(pid), "GC.class_histogram").orElse(""))
        .results()
        // Except in every fourth collection, the serial collector leaves up to 3 MB of filler
        // objects.
        .filter(m -> !m.group(2).contains("jdk.internal.vm.Filler"))
        .collect(Collectors.toMap(m -> m.group(2), m -> Long.valueOf(m.group(1)), Long::sum));
  }

  @Override
  public void close() {}
}
