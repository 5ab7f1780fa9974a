package dev.mpp.chaos.check;

import static java.util.function.Function.identity;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks a client program's log against the database. The log has one tab-separated line per write
 * attempt: {@code milliseconds worker ok|failed server note error}. Each attempt inserts a unique
 * note. Not thread-safe.
 */
public final class ClientLog {
  private static final Pattern LINE =
      Pattern.compile("([0-9]{1,18})\t(\\w+)\t(ok|failed)\t\\S+\t([0-9a-f-]+)\t(.*)");
  private static final Pattern READ_ONLY_ERROR = Pattern.compile("\\b(1290|1836)\\b|read-only");

  /**
   * One write attempt.
   *
   * @param atMillis Unix time of completion
   */
  private record Attempt(long atMillis, String worker, boolean ok, String note, String error) {}

  private final List<Attempt> unchecked = new ArrayList<>();
  private final Map<String, Attempt> latestByWorker = new HashMap<>();

  /** Adds lines, ignoring those in other formats, such as library output. */
  public void append(List<String> lines) {
    for (String text : lines) {
      Matcher line = LINE.matcher(text);
      if (line.matches()) {
        Attempt attempt =
            new Attempt(
                Long.parseLong(line.group(1)),
                line.group(2),
                line.group(3).equals("ok"),
                line.group(4),
                line.group(5));
        unchecked.add(attempt);
        latestByWorker.put(attempt.worker, attempt);
      }
    }
  }

  /** Returns whether every worker's last attempt succeeded, and ended after the Unix time. */
  public boolean hasEveryWorkerWrittenSince(long unixMillis) {
    return !latestByWorker.isEmpty()
        && latestByWorker.values().stream().allMatch(last -> last.ok && last.atMillis > unixMillis);
  }

  /** Returns the notes of all attempts since the last {@link #check}. */
  public List<String> uncheckedNotes() {
    return unchecked.stream().map(Attempt::note).toList();
  }

  /**
   * Checks the attempts since the last call. The pause is that of the worker that waited longest
   * between the two Unix times.
   *
   * @param storedNotes one entry for each row that has one of the {@link #uncheckedNotes}
   */
  public ApplicationOutcome check(long faultMillis, long endMillis, List<String> storedNotes) {
    Map<String, Long> rows = storedNotes.stream().collect(groupingBy(identity(), counting()));
    List<String> errors = unchecked.stream().filter(a -> !a.ok).map(Attempt::error).toList();
    long pauseMillis =
        latestByWorker.keySet().stream()
            .map(worker -> unchecked.stream().filter(a -> a.ok && a.worker.equals(worker)))
            .map(successes -> successes.mapToLong(Attempt::atMillis))
            .mapToLong(
                times -> ApplicationOutcome.longestPauseMillis(times, faultMillis, endMillis))
            .max()
            .orElse(endMillis - faultMillis);
    var outcome =
        new ApplicationOutcome(
            errors.size(),
            errors.stream().filter(READ_ONLY_ERROR.asPredicate()).count(),
            unchecked.stream().filter(a -> a.ok && !rows.containsKey(a.note)).count(),
            rows.values().stream().filter(count -> count > 1).count(),
            pauseMillis,
            errors.isEmpty() ? "" : errors.getLast());
    unchecked.clear();
    return outcome;
  }
}
