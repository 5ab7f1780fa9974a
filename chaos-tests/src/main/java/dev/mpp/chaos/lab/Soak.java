package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.History;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Tool;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Hours on one deployment, with a fault every three minutes. No MPP is killed, so that what one of
 * them keeps adds up: after half an hour neither its heap nor its ledger may grow any more.
 */
public final class Soak implements Observer {
  private static final Duration EVERY = Duration.ofMinutes(3);
  private static final Duration SETTLED = Duration.ofMinutes(30);

  /** The ledger drops its log a segment at a time: 512 KB, and its snapshots. */
  private static final long SEGMENT_KB = 600;

  /** Compiled code, and what is under way, differ by so much. */
  private static final double NOISE = 1.1;

  /** A line of jcmd's histogram: rank, instances, bytes, class. */
  private static final Pattern LIVE_BYTES = Pattern.compile("\\d+: +\\d+ +(\\d+) +(\\S+)");

  private final List<Case> faults = Cases.forHours();
  private final long begun = System.nanoTime();
  private final Map<String, Long> settled = new HashMap<>();
  private final Map<Site, Map<String, Long>> settledHeaps = new HashMap<>();
  private int played;

  private Soak() {}

  /**
   * @param writers that follow DNS
   */
  public static Script script(int writers) {
    return new Script("soak", new Load.Clients(writers, 1, true), new Soak()::trial);
  }

  private Trial trial(Scene scene) {
    Deadline.pause(EVERY.multipliedBy(++played).minusNanos(System.nanoTime() - begun));
    Scene now = Scene.begin(scene.lab(), scene.load(), scene.turn(), scene.seed());
    return new CaseTrial(now, faults.get(scene.turn() % faults.size()), List.of(this));
  }

  @Override
  public void judge(Trial trial, History history) {
    Lab lab = trial.scene.own();
    for (Site site : lab.sites()) {
      Path ledger = lab.place(site).folder().resolve("data/ledger");
      weigh(trial, site.label() + "LedgerKb", Folder.bytes(ledger), "");
      Map<String, Long> heap = liveBytes(lab, site);
      if (settling()) {
        settledHeaps.put(site, heap);
      }
      long bytes = heap.values().stream().mapToLong(b -> b).sum();
      weigh(
          trial,
          site.label() + "HeapKb",
          bytes,
          grown(settledHeaps.getOrDefault(site, heap), heap));
    }
  }

  private boolean settling() {
    return EVERY.multipliedBy(played).compareTo(SETTLED) <= 0;
  }

  private void weigh(Trial trial, String figure, long bytes, String detail) {
    long kb = bytes / 1_024;
    trial.figures.put(figure, OptionalLong.of(kb));
    if (bytes == 0) {
      trial.trouble(figure + " could not be measured");
    }
    if (settling()) {
      settled.merge(figure, kb, Math::max);
    } else if (kb > Math.max(SEGMENT_KB, NOISE * settled.getOrDefault(figure, 0L))) {
      trial.trouble(
          "%s: %d, in the first half hour %d%s".formatted(figure, kb, settled.get(figure), detail));
    }
  }

  private static String grown(Map<String, Long> before, Map<String, Long> now) {
    return now.entrySet().stream()
        .map(
            t ->
                Map.entry(t.getKey(), (t.getValue() - before.getOrDefault(t.getKey(), 0L)) / 1_024))
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .limit(8)
        .map(more -> more.getKey() + " +" + more.getValue())
        .collect(Collectors.joining(", ", "; since then ", ""));
  }

  /** By class, what is left of a node's heap after a full collection, by the word of its JVM. */
  private static Map<String, Long> liveBytes(Lab lab, Site site) {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    long pid = lab.running(Part.NODE, site).orElseThrow().pid();
    return LIVE_BYTES
        .matcher(Tool.ask(jcmd, Long.toString(pid), "GC.class_histogram").orElse(""))
        .results()
        // The serial collector leaves dead space in place, but for every fourth time: up to 3 MB.
        .filter(m -> !m.group(2).contains("jdk.internal.vm.Filler"))
        .collect(Collectors.toMap(m -> m.group(2), m -> Long.valueOf(m.group(1)), Long::sum));
  }

  @Override
  public void close() {}
}
