package dev.mpp.core.model;

import java.util.List;
import java.util.Optional;

/**
 * The additions that a command needs in order to copy a service's tables. Remedies are written
 * without knowledge of the schema, and this class completes them. Immutable.
 *
 * @param option an option for every command that may copy data; empty if the plain command works
 * @param prerequisite what the operator must do before a copy, as a clause; empty if nothing
 */
public record ReseedAdvice(String option, String prerequisite) {
  /** No advice: the reseed needs no option or preparation, or the server's tables are unknown. */
  public static final ReseedAdvice NONE = new ReseedAdvice("", "");

  /** Returns a copy that names no table. */
  public ReseedAdvice redacted() {
    return new ReseedAdvice(option, prerequisite.isEmpty() ? "" : "see mpp ready");
  }

  /** Adds the option to each command that may copy data, and the prerequisite before a reseed. */
  public Remedy complete(Remedy remedy) {
    List<String> options = option.isEmpty() ? List.of() : List.of(option.split(" "));
    Remedy completed = Remedy.NONE;
    for (Remedy.Step step : remedy.steps()) {
      Optional<MppCommand> copy = step.command().filter(MppCommand::mayCopyData);
      if (!prerequisite.isEmpty()
          && copy.filter(command -> command.kind() == MppCommand.Kind.RESEED).isPresent()) {
        completed = completed.then("before a reseed, " + prerequisite);
      }
      completed =
          completed.then(
              copy.map(command -> Remedy.of(step.text(), command.withOptions(options)))
                  .orElse(new Remedy(List.of(step))));
    }
    return completed;
  }
}
