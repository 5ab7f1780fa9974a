package dev.mpp.chaos.sim;

import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** How one warning to routers turned out, or that a fence had none. Durations are in true time. */
public sealed interface FenceWarning {
  /**
   * A writable server began to be fenced.
   *
   * @param leadNanos how long a node had been warning of the fence; 0 if the warning came with the
   *     fence, and {@link #UNWARNED} if there was none
   */
  record Fence(String cause, long leadNanos) implements FenceWarning {
    static final long UNWARNED = -1;
  }

  /** Doubt ended, and the server was still the writer. */
  record FalseAlarm(String cause, long durationNanos) implements FenceWarning {}

  String cause();

  /** Prints the lead times and the false alarms, each by cause. */
  static void printReport(List<FenceWarning> warnings, PrintWriter out) {
    out.println("fences  unwarned  at fence   earlier  least ms  median ms  cause of the fence");
    groupByCause(warnings, Fence.class)
        .forEach(
            (cause, fences) -> {
              long[] leads =
                  fences.stream().mapToLong(Fence::leadNanos).filter(n -> n > 0).sorted().toArray();
              long unwarned = fences.stream().filter(f -> f.leadNanos() == Fence.UNWARNED).count();
              out.printf(
                  "%6d  %8d  %8d  %8d  %8s  %9s  %s%n",
                  fences.size(),
                  unwarned,
                  fences.size() - unwarned - leads.length,
                  leads.length,
                  millisAt(leads, 0),
                  millisAt(leads, leads.length / 2),
                  cause);
            });
    out.println("false alarms  median ms  longest ms  cause of the doubt");
    groupByCause(warnings, FalseAlarm.class)
        .forEach(
            (cause, alarms) -> {
              long[] times =
                  alarms.stream().mapToLong(FalseAlarm::durationNanos).sorted().toArray();
              out.printf(
                  "%12d  %9s  %10s  %s%n",
                  times.length,
                  millisAt(times, times.length / 2),
                  millisAt(times, times.length - 1),
                  cause);
            });
  }

  private static <T extends FenceWarning> Map<String, List<T>> groupByCause(
      List<FenceWarning> warnings, Class<T> kind) {
    return warnings.stream()
        .filter(kind::isInstance)
        .map(kind::cast)
        .collect(Collectors.groupingBy(FenceWarning::cause, TreeMap::new, Collectors.toList()));
  }

  private static String millisAt(long[] nanos, int index) {
    return nanos.length == 0 ? "-" : String.valueOf(nanos[index] / SimWorld.MS);
  }
}
