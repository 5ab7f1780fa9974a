package dev.mpp.chaos.process;

import java.util.List;
import java.util.function.Function;

/** Something the user can do something about: what is wrong and the remedy, no stack trace. */
public final class Trouble extends RuntimeException {
  private static final long serialVersionUID = 1;

  public Trouble(String what) {
    super(what);
  }

  public Trouble(String what, String remedy) {
    super(remedy.isEmpty() ? what : what + "\n  " + remedy.replace("\n", "\n  "));
  }

  /**
   * The one of {@code all} with this label.
   *
   * @param kind what they are, one of them
   * @throws Trouble when there is none; it names those that there are
   */
  public static <T> T unlessNamed(
      String kind, List<T> all, Function<T, String> name, String label) {
    List<String> labels = all.stream().map(name).toList();
    if (!labels.contains(label)) {
      throw new Trouble("no " + kind + " " + label, kind + "s: " + String.join(", ", labels));
    }
    return all.get(labels.indexOf(label));
  }

  /** The same of several; without a label all of them. */
  public static <T> List<T> unlessNamed(
      String kind, List<T> all, Function<T, String> name, List<String> labels) {
    return labels.isEmpty()
        ? all
        : labels.stream().map(one -> unlessNamed(kind, all, name, one)).toList();
  }
}
