package dev.mpp.core.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The steps and alternatives with which an operator solves a problem. {@link CommandContext} words
 * a remedy for the place where it is shown. Immutable.
 */
public record Remedy(List<Step> steps) {
  /** The remedy of a problem that clears by itself, or that has no separate advice. */
  public static final Remedy NONE = new Remedy(List.of());

  public Remedy {
    steps = List.copyOf(steps);
  }

  /**
   * One step or alternative. A command always ends its step, so that an operator can copy it.
   *
   * @param text the instruction, or the words that lead to the command; may be empty before one
   */
  public record Step(String text, Optional<MppCommand> command) {}

  /** Creates a remedy of steps without a command, and omits the empty ones. */
  public static Remedy of(String... steps) {
    return new Remedy(
        Stream.of(steps)
            .filter(text -> !text.isEmpty())
            .map(text -> new Step(text, Optional.empty()))
            .toList());
  }

  public static Remedy of(MppCommand command) {
    return of("", command);
  }

  /** Creates a single step, in which the command follows the text. */
  public static Remedy of(String text, MppCommand command) {
    return new Remedy(List.of(new Step(text, Optional.of(command))));
  }

  /** Creates the advice for a condition that usually ends by itself. */
  public static Remedy ifPersistent(MppCommand command) {
    return of("if this persists, run", command);
  }

  /** Creates the advice for a hold-down that the command ends early. */
  public static Remedy waitOrSkip(MppCommand recover) {
    return of("wait, or skip the wait:", recover);
  }

  /** Appends a step without a command, unless the text is empty. */
  public Remedy then(String text) {
    return then(of(text));
  }

  public Remedy then(String text, MppCommand command) {
    return then(of(text, command));
  }

  /** Appends the steps that this remedy does not have yet. */
  public Remedy then(Remedy next) {
    return new Remedy(Stream.concat(steps.stream(), next.steps.stream()).distinct().toList());
  }

  /** Appends an alternative. */
  public Remedy or(Remedy alternative) {
    return isEmpty() ? alternative : then(alternative.withPrefix("or"));
  }

  /** Puts words such as "if this persists," before the first step, if there is one. */
  public Remedy withPrefix(String prefix) {
    List<Step> prefixed = new ArrayList<>(steps);
    if (!isEmpty()) {
      Step first = steps.getFirst();
      String text = first.text().isEmpty() ? "run" : first.text();
      prefixed.set(0, new Step(prefix + " " + text, first.command()));
    }
    return new Remedy(prefixed);
  }

  public Remedy forService(ServiceName service) {
    return replace(MppCommand.SERVICE, service.name());
  }

  public Remedy forSite(SiteId site) {
    return replace(MppCommand.SITE, site.name());
  }

  public Remedy forServer(SiteId site, ServerAddress server) {
    return forSite(site).forServer(server);
  }

  /** Leaves the site open, for a text that names no host. */
  public Remedy forServer(ServerAddress server) {
    return replace(MppCommand.SERVER, server.toString());
  }

  private Remedy replace(String placeholder, String value) {
    return new Remedy(
        steps.stream()
            .map(
                step ->
                    new Step(
                        step.text().replace(placeholder, value),
                        step.command().map(command -> command.replace(placeholder, value))))
            .toList());
  }

  /** Returns a copy with the same length limit as {@link Problem#truncated}. */
  public Remedy truncated() {
    return new Remedy(
        steps.stream()
            .map(step -> new Step(Problem.truncate(step.text()), step.command()))
            .toList());
  }

  public boolean isEmpty() {
    return steps.isEmpty();
  }

  /** Returns the remedy in one line, for a text whose reader is unknown, such as the journal. */
  @Override
  public String toString() {
    return CommandContext.NONE.toLine(this);
  }
}
