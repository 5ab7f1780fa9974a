package dev.mpp.chaos.lab;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.check.Findings;
import dev.mpp.chaos.process.Trouble;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What came of a case, run by run.
 *
 * @param server version of the servers
 * @param wanted how many runs were asked for
 */
public record Report(
    String script, String server, int sites, int wanted, List<Target> targets, List<Run> runs) {

  /**
   * Of the figures that there are.
   *
   * @param p99 the nearest rank: of up to 100 figures the largest or last but one
   */
  record Spread(int count, long median, long p99, long max) {
    /** Empty when there is none. */
    static Optional<Spread> of(Collection<OptionalLong> figures) {
      long[] sorted = figures.stream().flatMapToLong(OptionalLong::stream).sorted().toArray();
      int count = sorted.length;
      return count == 0
          ? Optional.empty()
          : Optional.of(new Spread(count, rank(sorted, 50), rank(sorted, 99), rank(sorted, 100)));
    }

    private String text() {
      return "median %6d  p99 %6d  max %6d  (%d runs)".formatted(median, p99, max, count);
    }

    private static long rank(long[] sorted, int percent) {
      return sorted[Math.max(0, Math.ceilDiv(sorted.length * percent, 100) - 1)];
    }
  }

  /** What a figure of all runs must not exceed, in milliseconds. */
  record Target(String figure, long median, long p99) {
    String text() {
      return "%s: median at most %d ms, p99 at most %d ms".formatted(figure, median, p99);
    }

    /** What is wrong; empty when it is met. */
    private Optional<String> missed(Optional<Spread> spread) {
      boolean met = spread.filter(s -> s.p99 <= p99 && s.median <= median).isPresent();
      Optional<String> seen = spread.map(s -> "median %d, p99 %d".formatted(s.median, s.p99));
      return met ? Optional.empty() : Optional.of(text() + "; " + seen.orElse("it never happened"));
    }
  }

  /** Every run that was asked for was begun. */
  boolean complete() {
    return runs.size() == wanted;
  }

  /** A run never came to its fault: on the same deployment the next one would not either. */
  public boolean brokeOff() {
    return !runs.stream().allMatch(Run::played);
  }

  public boolean passed() {
    return complete()
        && runs.stream().allMatch(run -> run.findings().passed())
        && missed().isEmpty();
  }

  private List<String> missed() {
    return targets.stream()
        .flatMap(target -> target.missed(spread(target.figure())).stream())
        .toList();
  }

  /** Of every run: one that was not run has none. */
  private Set<String> figures() {
    Set<String> names = new LinkedHashSet<>();
    runs.forEach(run -> names.addAll(run.figures().keySet()));
    return names;
  }

  private Optional<Spread> spread(String figure) {
    return Spread.of(runs.stream().map(run -> run.figure(figure)).toList());
  }

  private Run.Repairs repairs() {
    return runs.stream().map(Run::repairs).reduce(Run.Repairs.NONE, Run.Repairs::and);
  }

  /** How often each reason occurred, without what differs each time. */
  private Map<String, Long> reasons() {
    return runs.stream()
        .map(run -> run.word(Run.WHY).replaceAll("[0-9]+(\\.[0-9]+)*(:[0-9]+)?", "N"))
        .filter(word -> !word.isEmpty())
        .collect(Collectors.groupingBy(Function.identity(), TreeMap::new, Collectors.counting()));
  }

  /**
   * Of runs each of which may need new servers for the next one.
   *
   * @param from runs as many as one deployment is good for, from this number on
   */
  public static Report onNewServers(IntFunction<Report> from) {
    Report all = from.apply(0);
    while (!all.complete()) {
      try {
        all = all.and(from.apply(all.runs.size()).runs);
      } catch (Trouble e) {
        return all.and(List.of(Run.notRun(0, String.valueOf(e.getMessage()))));
      }
    }
    return all;
  }

  private Report and(List<Run> more) {
    List<Run> all = Stream.concat(runs.stream(), more.stream()).toList();
    return new Report(script, server, sites, wanted, targets, all);
  }

  /** One JSON object on one line; a figure that never happened is null. */
  public String toJson() {
    ObjectNode root = Table.row("script", script).put("server", server).put("sites", sites);
    root.put("verdict", passed() ? "pass" : "fail");
    root.put("takenBack", repairs().takenBack()).put("copied", repairs().copied());
    ObjectNode spreads = root.putObject("figures");
    figures().forEach(name -> spread(name).ifPresent(s -> spreads.putPOJO(name, s)));
    root.putPOJO("counts", reasons());
    missed().forEach(root.putArray("missedTargets")::add);
    var list = root.putArray("runs");
    runs.forEach(run -> object(list.addObject(), run));
    return root.toString();
  }

  private void object(ObjectNode node, Run run) {
    Findings found = run.findings();
    node.put("seed", run.seed());
    run.words().forEach(node::put);
    for (String name : figures()) {
      OptionalLong value = run.figure(name);
      node.put(name, value.isPresent() ? Long.valueOf(value.getAsLong()) : null);
    }
    node.put("ackedRows", found.ackedRows());
    node.put("ackedRowsLost", found.ackedRowsLost());
    node.put("dualWritableMs", found.dualWritableMs());
    node.put("roleChanges", found.roleChanges());
    node.put("takenBack", run.repairs().takenBack()).put("copied", run.repairs().copied());
    found.violations().forEach(node.putArray("violations")::add);
  }

  /** For people: each run, what was wrong, and what the runs have in common. */
  public String toText() {
    StringBuilder text = new StringBuilder();
    int number = 0;
    for (Run run : runs) {
      text.append("%5d  %s%n".formatted(++number, run.text()));
      if (!run.findings().passed()) {
        text.append("       seed %d%n".formatted(run.seed()));
      }
      run.findings().violations().forEach(what -> text.append("       ! %s%n".formatted(what)));
    }
    for (String name : runs.size() > 1 ? figures() : Set.<String>of()) {
      spread(name).ifPresent(s -> text.append("%-18s %s%n".formatted(name, s.text())));
    }
    reasons().forEach((what, count) -> text.append("%5d  %s%n".formatted(count, what)));
    if (!repairs().equals(Run.Repairs.NONE)) {
      text.append(repairs().text()).append('\n');
    }
    missed().forEach(target -> text.append("missed target: ").append(target).append('\n'));
    String verdict = passed() ? "pass" : "FAIL";
    return text.append("%s, %s, %d sites: %s".formatted(script, server, sites, verdict)).toString();
  }

  /** A table for documents: a row for each report, the median of each figure (and its maximum). */
  public static String markdown(List<Report> reports) {
    Set<String> figures = new LinkedHashSet<>();
    reports.forEach(report -> figures.addAll(report.figures()));
    StringBuilder text = new StringBuilder("| | " + String.join(" | ", figures) + " | |\n");
    text.append("|---|").append("---|".repeat(figures.size() + 1)).append('\n');
    for (Report report : reports) {
      String words = String.join("; ", report.runs.getFirst().words().values());
      text.append("| %s, %s | ".formatted(report.script, words.replace("|", "\\|")));
      figures.forEach(
          name -> text.append(report.spread(name).map(Report::cell).orElse("-") + " | "));
      text.append(report.passed() ? "|\n" : "**FAILED** |\n");
    }
    return text.toString().stripTrailing();
  }

  private static String cell(Spread s) {
    return s.count == 1 ? Long.toString(s.median) : "%d (%d)".formatted(s.median, s.max);
  }
}
