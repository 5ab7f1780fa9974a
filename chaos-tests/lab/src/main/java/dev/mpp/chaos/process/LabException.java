package dev.mpp.chaos.process;

import java.util.List;
import java.util.function.Function;

/** An expected failure that is shown to the user with its remedy and without a stack trace. */
public final class LabException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public LabException(String problem) {
    super(problem);
  }

  public LabException(String problem, String remedy) {
    super(remedy.isEmpty() ? problem : problem + "\n  " + remedy.replace("\n", "\n  "));
  }

  /**
   * Returns the candidate with the given label.
   *
   * @param kind a singular noun for the candidates, used in the message
   * @throws LabException listing the valid labels if none matches
   */
  public static <T> T requireByLabel(
      String kind, List<T> candidates, Function<T, String> labelOf, String label) {
    List<String> labels = candidates.stream().map(labelOf).toList();
    if (!labels.contains(label)) {
      throw new LabException("no " + kind + " " + label, kind + "s: " + String.join(", ", labels));
    }
    return candidates.get(labels.indexOf(label));
  }

  /** Returns the candidates with the given labels, or all candidates if the list is empty. */
  public static <T> List<T> requireByLabel(
      String kind, List<T> candidates, Function<T, String> labelOf, List<String> labels) {
    return labels.isEmpty()
        ? candidates
        : labels.stream().map(label -> requireByLabel(kind, candidates, labelOf, label)).toList();
  }
}
