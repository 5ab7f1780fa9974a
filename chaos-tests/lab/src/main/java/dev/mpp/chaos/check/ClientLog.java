package dev.mpp.chaos.check;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A client program's log, with one tab-separated line per write attempt: {@code milliseconds worker
 * ok|failed server error}. Each worker starts its next attempt about 50 ms after the previous one.
 *
 * @param lines by worker, in chronological order
 */
public record ClientLog(Map<String, List<Line>> lines) {
  /** A worker that logs nothing for this long is considered blocked. */
  private static final long STALL_MILLIS = 1_000;

  /** The period at the end that determines the final state. */
  private static final long FINAL_WINDOW_MILLIS = 2_000;

  private static final int MAX_ERROR_LENGTH = 600;

  /**
   * One write attempt.
   *
   * @param atMillis Unix time of completion
   * @param server the server's ID, or {@code -} if there was no connection
   */
  public record Line(long atMillis, String worker, boolean ok, String server, String error) {}

  /**
   * How a program recovered from a fault.
   *
   * @param recoveryMillis the time from the fault until all workers wrote steadily again; 0 if none
   *     was affected, empty if not recovered by the end
   * @param failed failed attempts since the fault
   * @param refused attempts in the last two seconds that reached a server and were rejected
   * @param lastError the last error and its server; empty if there was none
   */
  public record Recovery(
      OptionalLong recoveryMillis, long failed, long refused, String lastError) {}

  /** Parses the log, ignoring lines in other formats, such as library output. */
  public static ClientLog parse(List<String> text) {
    List<Line> lines = new ArrayList<>();
    for (String raw : text) {
      String[] fields = raw.split("\t", 5);
      if (fields.length == 5 && fields[0].matches("[0-9]{1,18}")) {
        lines.add(
            new Line(
                Long.parseLong(fields[0]),
                fields[1],
                fields[2].equals("ok"),
                fields[3],
                fields[4]));
      }
    }
    lines.sort(Comparator.comparingLong(Line::atMillis));
    return new ClientLog(
        lines.stream()
            .collect(Collectors.groupingBy(Line::worker, TreeMap::new, Collectors.toList())));
  }

  /** Returns whether every worker's last attempt succeeded and no worker is blocked. */
  public boolean isWritingNormally(long nowMillis) {
    return !lines.isEmpty()
        && lines.values().stream()
            .map(List::getLast)
            .allMatch(last -> last.ok() && nowMillis - last.atMillis() < STALL_MILLIS);
  }

  /** Evaluates the log between two Unix times. */
  public Recovery recoveryBetween(long faultMillis, long endMillis) {
    OptionalLong recovery = OptionalLong.of(0);
    List<Line> failed = new ArrayList<>();
    for (List<Line> worker : lines.values()) {
      OptionalLong workerRecovery = workerRecoveryMillis(worker, faultMillis, endMillis);
      recovery =
          workerRecovery.isPresent() && recovery.isPresent()
              ? OptionalLong.of(Math.max(workerRecovery.getAsLong(), recovery.getAsLong()))
              : OptionalLong.empty();
      worker.stream()
          .filter(
              line -> !line.ok() && line.atMillis() >= faultMillis && line.atMillis() <= endMillis)
          .forEach(failed::add);
    }
    long refused =
        failed.stream()
            .filter(
                line ->
                    line.atMillis() > endMillis - FINAL_WINDOW_MILLIS && !line.server().equals("-"))
            .count();
    String lastError =
        failed.stream()
            .max(Comparator.comparingLong(Line::atMillis))
            .map(line -> "server " + line.server() + ": " + truncate(line.error()))
            .orElse("");
    return new Recovery(
        lines.isEmpty() ? OptionalLong.empty() : recovery, failed.size(), refused, lastError);
  }

  private static String truncate(String error) {
    return error.length() <= MAX_ERROR_LENGTH ? error : error.substring(0, MAX_ERROR_LENGTH) + "…";
  }

  /**
   * Returns the time from the fault to the first success after the worker's last failure or stall;
   * empty if it has not recovered.
   */
  private static OptionalLong workerRecoveryMillis(
      List<Line> worker, long faultMillis, long endMillis) {
    long previousMillis = faultMillis;
    boolean disrupted = false;
    long recovery = 0;
    for (Line line : worker) {
      if (line.atMillis() < faultMillis) {
        continue;
      }
      if (line.atMillis() > endMillis) {
        break;
      }
      disrupted |= !line.ok() || line.atMillis() - previousMillis > STALL_MILLIS;
      if (line.ok() && disrupted) {
        recovery = line.atMillis() - faultMillis;
        disrupted = false;
      }
      previousMillis = line.atMillis();
    }
    return disrupted || endMillis - previousMillis > STALL_MILLIS
        ? OptionalLong.empty()
        : OptionalLong.of(recovery);
  }
}
