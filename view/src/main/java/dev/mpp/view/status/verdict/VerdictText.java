package dev.mpp.view.status.verdict;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.model.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * The wording of a {@link ServiceVerdict}, for screens and for one-line messages.
 *
 * @param headline the main condition, without error text
 * @param details the cause, the failover outlook and other faults, one fact per entry
 * @param clauses the headline and the details as one-line messages state them, which keeps a
 *     fault's error text in the clause of that fault; never empty
 */
public record VerdictText(String headline, List<String> details, List<String> clauses) {
  public VerdictText {
    details = List.copyOf(details);
    clauses = List.copyOf(clauses);
  }

  /** Creates a text whose headline consists of the given clauses. */
  static VerdictText of(String... headline) {
    return new VerdictText(String.join("; ", headline), List.of(), List.of(headline));
  }

  static VerdictText of(Problem problem) {
    return of(problem.description()).withDetails(problem.details());
  }

  static VerdictText of(Fault fault, OptionalLong durationMillis) {
    return new VerdictText(
        fault.summarize(durationMillis), fault.details(), List.of(fault.describe(durationMillis)));
  }

  /** Returns the headline and the details in one line. */
  public String description() {
    return String.join("; ", clauses);
  }

  VerdictText withPrefix(String prefix) {
    List<String> prefixed = new ArrayList<>(clauses);
    prefixed.set(0, prefix + clauses.getFirst());
    return new VerdictText(prefix + headline, details, prefixed);
  }

  /** Appends a detail, unless it is empty. */
  VerdictText withDetail(String detail) {
    return detail.isEmpty() ? this : withDetails(List.of(detail));
  }

  VerdictText withDetails(List<String> more) {
    return new VerdictText(
        headline,
        Stream.concat(details.stream(), more.stream()).toList(),
        Stream.concat(clauses.stream(), more.stream()).toList());
  }
}
